"""Power cuts under load: the disk after a cut holds what a completed fsync or fdatasync covered, and nothing else.

The router runs under tests/shim, which keeps that image beside the real files. Each round kills it, puts the image in the place
of its data directory and starts it again. The last test runs a router that acknowledges before the sync: if that one passed too,
this file would prove nothing.
"""
import os
import random
import time

import pytest

from conftest import SLOW, rounds, wait_until
from power import BUG, BUG_SLOW_MS, SLOW_MS, power_make
from traffic import await_acknowledged, compare, drain, drain_all, people, start_senders

CUTS = rounds(full=6, soak=20)
CUTS_TO_FIND_THE_BUG = 2
SEED = int(os.environ.get("WP_SEED", time.time_ns() % 1_000_000))


@pytest.fixture
def power(request, make_playground):
    return power_make(make_playground, getattr(request, "param", 0))


def cut_under_load(power, cuts, generator):
    """Load over that many power cuts; answers the senders and the recipients when all is answered or given up."""
    playground = power.playground
    sending, receiving = people(playground, 3, 3)
    senders = start_senders(playground, sending, receiving)
    changed = 0

    def acknowledged():
        return sum(len(sender.acknowledged) for sender in senders)
    for _ in range(cuts):
        before = acknowledged()  # a cut while the senders still connect could take nothing from them
        wait_until(lambda: acknowledged() > before, 30, "an acknowledgement since the start")
        time.sleep(generator.uniform(0.1, 0.6) * SLOW)
        changed += power.cut()
        power.on()
    assert changed > 0, "the cuts took nothing away: the image is no image of the synced bytes"
    return senders, receiving


@pytest.mark.parametrize("power", [0, SLOW_MS], ids=["fast-disk", "slow-disk"], indirect=True)
def test_acknowledged_messages_survive_power_cuts(power):
    generator = random.Random(SEED)
    print(f"WP_SEED={SEED}")
    senders, receiving = cut_under_load(power, CUTS, generator)
    await_acknowledged(senders, 10 * CUTS)
    for sender in senders:
        sender.finish()
    power.cut()  # once more, with everything acknowledged and nothing on its way
    power.on()
    received = drain_all(power.playground, receiving)
    acknowledged = compare(senders, received)
    print(f"{CUTS + 1} power cuts, {acknowledged} acknowledged messages, 0 lost")
    assert acknowledged > 10 * CUTS


@pytest.mark.full
def test_devices_and_users_survive_a_power_cut(power):
    """What the operator was told to be done is on the disk too."""
    person = power.playground.add_person("eve")
    power.cut()
    power.on()
    assert drain(power.playground, person) == []
    assert power.playground.ctl_json("user", "list")["users"]


@pytest.mark.full
def test_cursor_that_is_lost_only_repeats(power):
    """Acknowledged by the device, then cut: a delivery may come again, none is missing, and none comes a third time."""
    playground = power.playground
    sending, receiving = people(playground, 1, 1)
    senders = start_senders(playground, sending, receiving)
    await_acknowledged(senders, 50)
    for sender in senders:
        sender.finish()
    first = drain(playground, receiving[0])
    power.cut()
    power.on()
    again = drain(playground, receiving[0])
    assert compare(senders, {"recipient-0": first + again}) > 0
    assert len({row[0] for row in first}) == len(first)
    assert drain(playground, receiving[0]) == []


def test_router_that_acknowledges_before_the_sync_is_found(make_playground):
    """The tester tested: seeded bug 1 must lose acknowledged messages here."""
    generator = random.Random(SEED)
    power = power_make(make_playground, BUG_SLOW_MS, BUG)
    with pytest.raises(AssertionError, match="acknowledged messages of .* are lost") as found:
        senders, receiving = cut_under_load(power, CUTS_TO_FIND_THE_BUG, generator)
        for sender in senders:
            sender.stopping.set()
        time.sleep(1)
        received = drain_all(power.playground, receiving)
        compare(senders, received)
    print(found.value)
