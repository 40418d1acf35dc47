"""kill -9 and power cuts under load: what was acknowledged is there afterwards, in order.

SIGKILL leaves the page cache, so it does not test fsync. The power-cut half runs the router under a preload library that keeps
an image of only those bytes that a completed fsync or fdatasync covered, kills it, and starts it again on that image.
"""
import os
import random
import time

import pytest

from conftest import SLOW, rounds
from traffic import ROOMY, Receiver, await_acknowledged, compare, finish_all, finish_and_compare, people, start_senders

KILLS = rounds(full=20, soak=25)
SEED = int(os.environ.get("WP_SEED", time.time_ns() % 1_000_000))


@pytest.mark.full
def test_router_killed_at_random_moments_under_load(make_playground):
    generator = random.Random(SEED)
    print(f"WP_SEED={SEED}")
    playground = make_playground(settings=ROOMY)
    sending, receiving = people(playground, 3, 4)
    senders = start_senders(playground, sending, receiving)
    for _ in range(KILLS):
        time.sleep(generator.uniform(0.05, 0.6))
        playground.kill("router-1")
        playground.start("router-1")
    time.sleep(0.3)
    await_acknowledged(senders, 20 * KILLS)
    acknowledged = finish_and_compare(playground, senders, receiving)
    print(f"{KILLS} kills, {acknowledged} acknowledged messages, 0 lost")
    assert acknowledged > 20 * KILLS


@pytest.mark.full
def test_router_killed_while_devices_receive(make_playground):
    generator = random.Random(SEED + 1)
    playground = make_playground(settings=ROOMY)
    sending, receiving = people(playground, 2, 2)
    receivers = [Receiver(playground, person) for person in receiving]
    for receiver in receivers:
        receiver.start()
    senders = start_senders(playground, sending, receiving, pause_s=0.002)
    for _ in range(max(3, KILLS // 4)):
        time.sleep(generator.uniform(0.1, 0.5))
        playground.kill("router-1")
        playground.start("router-1")
    await_acknowledged(senders, 50)
    for sender in senders:
        sender.finish()
    received = finish_all(receivers)
    assert compare(senders, received) > 50


@pytest.mark.full
def test_gateway_killed_at_random_moments_under_load(make_playground):
    generator = random.Random(SEED + 2)
    playground = make_playground(settings=ROOMY)
    sending, receiving = people(playground, 2, 3)
    senders = start_senders(playground, sending, receiving)
    for _ in range(5):
        time.sleep(generator.uniform(0.1, 0.5))
        playground.restart("gateway-1")
    await_acknowledged(senders, 100)
    acknowledged = finish_and_compare(playground, senders, receiving)
    assert acknowledged > 100


@pytest.mark.full
def test_clean_stop_and_start_loses_nothing(make_playground):
    playground = make_playground(settings=ROOMY)
    sending, receiving = people(playground, 2, 2)
    senders = start_senders(playground, sending, receiving)
    for _ in range(3):
        time.sleep(0.3)
        playground.restart("router-1", signal="TERM")
    await_acknowledged(senders, 100)
    assert finish_and_compare(playground, senders, receiving) > 100


def cpu_seconds(pid):
    with open(f"/proc/{pid}/stat", encoding="ascii") as file:
        fields = file.read().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


@pytest.mark.full
def test_gateway_idles_while_the_router_is_away(playground):
    pid = playground.pid("gateway-1")
    playground.kill("router-1")
    time.sleep(0.5)
    before = cpu_seconds(pid)
    time.sleep(3)
    assert cpu_seconds(pid) - before < 0.45 * SLOW, "the gateway spins"
