"""A device of 0.1.0 may stamp a message with its own wrong clock."""
import time

from conftest import wait_until

from .versions import CURRENT, V0_1, only

HOUR_MS = 3600_000


@only(V0_1)
def test_a_slow_clock_of_a_released_sender_does_not_misdate_its_message(released, make_home, monkeypatch):
    ann, bob = make_home(V0_1, released.link("ann")), make_home(CURRENT, released.link("bob"))
    ann.stop()
    released.kill("gateway-1")
    with monkeypatch.context() as patch:
        patch.setenv("WARDPOST_CLOCK_SKEW_MS", str(-3 * HOUR_MS))
        ann.start()
    claimed_ms = ann.send("bob", "come now", lane="urgent")["time"]
    assert claimed_ms < time.time() * 1000 - 2 * HOUR_MS
    released.start("gateway-1")

    message, = wait_until(lambda: bob.chat("@ann"), 40, "the message")
    assert message["written"] == message["time"] > claimed_ms + 2 * HOUR_MS
    assert message["claimed"] == claimed_ms and "late" not in message
    note = time.strftime("[Written at %Y-%m-%d %H:%M]", time.localtime(claimed_ms // 1000))
    assert note in bob.wardpost("history", "ann").stdout
