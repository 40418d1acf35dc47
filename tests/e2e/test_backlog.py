"""A person who was offline for long: what waits on the device and in the cluster is there within seconds."""
import time

import pytest

from conftest import SLOW, wait_until
from enrolled import effort


def drained(agent, what):
    """Seconds until `what()` is true of its state; asked rarely, since each question costs the agent time."""
    begin = time.monotonic()
    wait_until(lambda: time.sleep(0.2) or what(agent.ask("state")), 300, "nothing waits")
    return time.monotonic() - begin


@pytest.mark.full
def test_a_backlog_is_gone_within_seconds(playground, people, record_property):
    count = effort("WP_AGENT_BACKLOG", 1000)
    ann, bob = people("ann"), people("bob")
    ann.online(), bob.online()
    ann.send("bob", "hello")
    wait_until(lambda: ann.states("@bob") == ["delivered"], 20, "they know each other")
    bob.stop()
    playground.kill("gateway-1")
    wait_until(lambda: not ann.ask("state")["online"], 20, "ann is offline")
    for number in range(count):
        ann.send("bob", str(number))
    playground.start("gateway-1")
    ann.online()
    left = drained(ann, lambda state: state["waiting"] == 0)
    bob.start()
    came = drained(bob, lambda state: state["unread"] == count + 1)
    assert bob.texts("@ann") == ["hello", *map(str, range(count))]
    record_property("left_s", left)
    record_property("came_s", came)
    print(f"{count} messages: left after {left:.1f} s, came after {came:.1f} s")
    assert left + came < 30 * SLOW
