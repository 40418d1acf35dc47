"""Leaders that die or stand still under load: how long a shard is away, and that nothing is lost, reordered or served by the old one."""
import os
import random
import re
import signal
import time

import pytest

from conftest import EFFORT, SLOW, await_stopped, rounds, wait_until
from failover import SHARDS, measure, summary
from replicas import ROOMY, ROUTERS, leaders
from traffic import Receiver, await_acknowledged, compare, finish_all, people, start_senders

SEED = int(os.environ.get("WP_SEED", time.time_ns() % 1_000_000))
KILLS = rounds(full=8, soak=30)
GATEWAYS = ["gateway-1", "gateway-2"]


@pytest.fixture
def cluster(make_playground):
    return make_playground("--routers", "3", "--gateways", "2", settings=ROOMY)


def check_times(rows):
    """At most one kill in fifty over 2 s, none over 4 s; sanitizers get their factor. All shards that a router led are away together."""
    print(summary(rows))
    assert all(seconds <= 4 * SLOW for _, _, seconds, _ in rows), rows
    kills = {number for _, _, _, number in rows}
    assert len({number for _, _, seconds, number in rows if seconds > 2 * SLOW}) <= -(-len(kills) // 50), rows


def test_killed_leaders_are_replaced_in_time(cluster):
    print(f"WP_SEED={SEED}")
    rows, refused = measure(cluster, KILLS, seed=SEED)
    assert len(rows) >= KILLS
    check_times(rows)
    assert refused == 0


def test_a_stopped_leader_is_replaced_in_time(cluster):
    rows, refused = measure(cluster, 1, seed=SEED, how="STOP", stop_s=15 if EFFORT in ("full", "soak") else 6)
    check_times(rows)
    assert refused == 0


@pytest.mark.full
def test_routers_and_gateways_killed_under_load_lose_nothing(cluster):
    generator = random.Random(SEED)
    print(f"WP_SEED={SEED}")
    sending, receiving = people(cluster, 4, 4)
    receivers = [Receiver(cluster, person, GATEWAYS[i % 2:] + GATEWAYS[:i % 2]) for i, person in enumerate(receiving)]
    for receiver in receivers:
        receiver.start()
    senders = [start_senders(cluster, [person], receiving, gateways=GATEWAYS[i % 2:] + GATEWAYS[:i % 2], pause_s=0.002)[0]
               for i, person in enumerate(sending)]
    for _ in range(KILLS):
        time.sleep(generator.uniform(0.1, 0.6))
        nodes = [generator.choice(ROUTERS)] + ([generator.choice(GATEWAYS)] if generator.random() < 0.4 else [])
        for node in nodes:
            cluster.kill(node)
        time.sleep(generator.uniform(0, 1.2))
        for node in nodes:
            cluster.start(node)
    await_acknowledged(senders, 50 * KILLS)
    for sender in senders:
        sender.finish()
    received = finish_all(receivers)
    acknowledged = compare(senders, received)
    print(f"{KILLS} kills, {acknowledged} acknowledged messages, 0 lost")
    assert acknowledged > 50 * KILLS


def led_at_the_end_of(log):
    """The shards that a router led when it wrote the last line of its log; leaders still move for seconds after a start."""
    leading = dict(re.findall(r"event=leadership shard=(\d+) leading=(\d)", log))
    return [shard for shard, does in leading.items() if does == "1"]


@pytest.mark.full
def test_a_leader_that_returns_after_15_s_serves_nothing(cluster):
    """While it stood still others took over. What its sockets held and what it was told as leader counts no more."""
    sending, receiving = people(cluster, 3, 4)
    receivers = [Receiver(cluster, person, GATEWAYS) for person in receiving]
    for receiver in receivers:
        receiver.start()
    senders = start_senders(cluster, sending, receiving)
    wait_until(lambda: all(len(sender.acknowledged) > 50 for sender in senders), 60, "load")
    led = list(leaders(cluster).values())
    old = max(ROUTERS, key=led.count)
    pid = cluster.pid(old)
    os.kill(pid, signal.SIGSTOP)
    try:
        await_stopped(pid)
        log = cluster.log(old)
        time.sleep(0.5)
        before = sum(len(sender.acknowledged) for sender in senders)
        wait_until(lambda: sum(len(sender.acknowledged) for sender in senders) > before + 200, 30, "service without it")
        time.sleep(14)
        others = [router for router in ROUTERS if router != old]

        def terms_of_all():
            """Leaders are still being moved to their preferred routers."""
            found = {shard["shard"]: shard["term"] for router in others
                     for shard in cluster.admin("GET", "/v1/status", node=router)["shards"] if shard["role"] == "leader"}
            return len(found) == SHARDS and found
        terms = wait_until(terms_of_all, 30, "a leader of each shard")
    finally:
        os.kill(pid, signal.SIGCONT)
    wait_until(lambda: all(shard["term"] >= terms[shard["shard"]] for shard in cluster.admin("GET", "/v1/status", node=old)["shards"]),
               30, "the old leader knows the later terms")
    for shard in led_at_the_end_of(log):  # it gave up what it led before it did anything else there
        wait_until(lambda: f"event=leadership shard={shard} leading=0" in cluster.log(old)[len(log):], what=f"the end of its lead of {shard}")
    await_acknowledged(senders, 500)
    for sender in senders:
        sender.finish()
    received = finish_all(receivers)
    assert compare(senders, received) > 500
