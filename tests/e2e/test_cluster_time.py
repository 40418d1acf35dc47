"""The way back after a start with a wrong clock. Unit tests and the simulator cover the rest in fake time."""
import time

import polls
from conftest import wait_until

AHEAD_MS = 3 * 3600_000


def test_deadlines_run_while_the_time_is_ahead_and_an_operator_sets_it_back(playground, people):
    def alarms():
        return {row["alarm"]: row["text"] for row in polls.alarms(playground)}

    ann, bob = people("ann"), people("bob")
    playground.restart("router-1", "--env", f"WARDPOST_CLOCK_SKEW_MS={AHEAD_MS}", signal="TERM")
    playground.ctl("policy", "set", "stat_deadline_s", "1")
    playground.restart("router-1", signal="TERM")
    assert "ahead of the routers' clocks" in wait_until(lambda: alarms().get("time-off"), 20, "the alarm")
    # Any reactor raises the alarm, but only the first sets the gauge.
    wait_until(lambda: playground.metric("router-1", "wardpost_router_time_off_seconds")
               > AHEAD_MS / 1000 - 60, 20, "the gauge")
    assert "event=time_off" in playground.log("router-1")
    wait_until(lambda: min(agent.ask("state")["clock_offset"] for agent in (ann, bob)) > AHEAD_MS / 2, 30,
               "the devices have the cluster's time")

    bob.stop()
    ann.send("bob", "while it was ahead", lane="stat")
    wait_until(lambda: "stat-overdue" in alarms(), 20, "the deadline")
    assert "set back by" in playground.ctl("cluster", "set-time").stdout
    wait_until(lambda: abs(ann.ask("state")["clock_offset"]) < 5000, 30, "the sender has the new time")
    ann.send("bob", "afterwards", lane="stat")
    bob.start()
    wait_until(lambda: bob.texts("@ann") == ["while it was ahead", "afterwards"], 30, "both messages")
    assert all(abs(message["time"] / 1000 - time.time()) < 120 for message in bob.chat("@ann"))
    wait_until(lambda: "time-off" not in alarms(), 10, "the end of the alarm")
    assert "already agrees" in playground.ctl("cluster", "set-time").stdout
