"""Messages keep the time at which they were written, whatever the device's clock says."""
import time

import pytest

from conftest import run, wait_until
from enrolled import skewed
from library import library_program

HOUR_MS = 3600_000
PRINT_WRITTEN = """
#include <stdio.h>
#include "client/lib/wardpost.h"

static void print(void *line, const struct wardpost_message *message)
{
    printf("%lld %s", (long long)wardpost_written_ms(line), message->text);
}

int main(int argc, char **argv)
{
    struct wardpost *line;
    char why[256];
    return wardpost_open(argv[argc - 1], &line, why, sizeof why) ||
           wardpost_history(line, "@ann", 0, 1, print, line);
}
"""


def now_ms():
    return time.time() * 1000


def is_about(time_ms, expected_ms):
    return abs(time_ms - expected_ms) < HOUR_MS / 6


def simulate_reboot(agent):
    """Changes the boot id with which the agent's offset was saved."""
    path = agent.home / "clock-offset"
    path.write_bytes(b"\xff" * 8 + path.read_bytes()[8:])


@pytest.mark.full
def test_a_wrong_clock_neither_expires_nor_misdates_messages_written_offline(playground, people):
    bob = people("bob")
    senders = {"slow": people("slow", skew_ms=-3 * HOUR_MS), "set": people("set"), "lost": people("lost")}
    playground.kill("gateway-1")
    for agent in senders.values():
        agent.stop()
    senders["set"].skew_ms = senders["lost"].skew_ms = -5 * HOUR_MS
    (senders["lost"].home / "clock-offset").unlink(missing_ok=True)
    for name, agent in senders.items():
        agent.start()
        message = agent.send("bob", "give it now", ttl=3600)
        assert is_about(message["time"], now_ms() - (5 * HOUR_MS if name == "lost" else 0)), name

    senders["lost"].restart()
    playground.start("gateway-1")
    for name, agent in senders.items():
        wait_until(lambda: agent.states("@bob") == ["delivered"], 40, f"bob has {name}'s message")
        assert is_about(agent.chat("@bob")[0]["time"], now_ms())
        assert is_about(bob.chat("@" + name)[0]["written"], now_ms())


def test_the_offset_survives_a_reboot(playground, people):
    ann = people("ann", skew_ms=9 * HOUR_MS)
    ann.stop()
    playground.kill("gateway-1")
    simulate_reboot(ann)
    ann.start()
    assert is_about(ann.ask("state")["clock_offset"], -9 * HOUR_MS)
    assert is_about(ann.send("bob", "hello")["time"], now_ms())


@pytest.mark.full
def test_commands_wait_for_the_connection_of_a_device_with_a_fast_clock(people):
    ann, bob = people("ann", skew_ms=3 * HOUR_MS), people("bob")
    ann.stop()
    bob.send("ann", "are you there?")
    wait_until(lambda: bob.states("@ann") == ["sent"], 20, "the cluster has the message")
    try:
        shown = run("wardpost", "inbox", "--home", ann.home, check=0, env=skewed(ann.skew_ms))
    finally:
        run("wardpost", "stop", "--home", ann.home, check=0)
    assert shown.stdout.endswith("bob: are you there?\n") and "offline" not in shown.stderr


def test_a_message_that_waited_for_hours_is_marked_as_late(playground, people, tmp_path):
    ann, bob = people("ann"), people("bob")
    ann.online()
    playground.kill("gateway-1")
    written_ms = ann.send("bob", "give it now", lane="stat")["time"]
    playground.kill("router-1")
    for node in ("router-1", "gateway-1"):
        playground.start(node, "--env", f"WARDPOST_CLOCK_SKEW_MS={3 * HOUR_MS + HOUR_MS // 2}")
    wait_until(lambda: bob.texts("@ann") == ["give it now"], 40, "bob has the message")

    written = time.strftime("%Y-%m-%d %H:%M", time.localtime(written_ms // 1000))
    assert f"(Written at {written}) give it" in run("wardpost", "chats", "--home", bob.home, check=0).stdout
    assert run("wardpost", "history", "ann", "--home", bob.home, check=0).stdout == (
        f"{written}  ann: STAT give it now  [Waiting for you]  [Written at {written}]\n")

    assert library_program(tmp_path, PRINT_WRITTEN)(bob.home) == f"{written_ms} give it now"
