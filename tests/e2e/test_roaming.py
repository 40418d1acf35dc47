"""A device that changes its network, as a phone does between two Wi-Fis: its machine is a network namespace of its own."""
import re
import time
from datetime import datetime

import pytest

from conftest import BIN, wait_until
from enrolled import Way
from netns import make_lab

HERE, THERE, GATEWAY = "10.77.0.1", "10.77.0.3", "10.77.0.2"


@pytest.fixture
def lab():
    lab = make_lab()
    yield lab
    lab.close()


@pytest.mark.full
def test_a_change_of_the_network_is_noticed_within_seconds(playground, people, lab, tmp_path):
    """The old connection is dead and says nothing; without a hint that takes up to 18 s."""
    machine = lab.machine("phone", HERE)
    port = "12345"[:len(str(playground.endpoint()[1]))]  # as long as the other, for redirect()
    way = Way(playground.endpoint(), lab.machine("far", GATEWAY).listen(int(port)))
    ann = people("ann")
    ann.online()
    ann.stop()
    way.redirect(ann.home)
    lab.start("phone", [BIN / "wardpost", "agent", "--home", ann.home], tmp_path / "out")
    wait_until(lambda: "ready" in (tmp_path / "out").read_text(), 20, "the agent is there")
    ann.online()
    lab.cut("phone", "far")  # by the address that it has now
    time.sleep(2)
    before = ann.ask("state")
    assert before["online"]  # nobody told it
    lab.inside("phone", "ip", "address", "delete", f"{HERE}/24", "dev", "eth0")
    lab.inside("phone", "ip", "address", "add", f"{THERE}/24", "dev", "eth0")

    def reconnected():
        state = ann.ask("state")
        return state["online"] and state["since"] > before["since"]
    wait_until(reconnected, 10, "it has a new connection")
    # Its address is gone, so it drops the connection without waiting 3 s for the answer to a ping.
    log = ann.log() + (tmp_path / "out").read_text()
    until_offline = log[:log.rindex(" event=offline")] + " event=offline"
    changed, dropped = (datetime.fromisoformat(re.findall(rf"(\S+)Z level=.* event={event}", until_offline)[-1])
                        for event in ("network_changed", "offline"))
    assert (dropped - changed).total_seconds() < 2.5
    ann.ask("stop")
    way.close()
