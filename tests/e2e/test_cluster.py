"""Three routers: what was accepted survives any of them, in order, once; the service goes on when one dies."""
import os
import random
import time

import pytest

from conftest import SLOW, rounds, wait_until
from rawmqtt import DISCONNECT, PUBACK, Device
from replicas import ROOMY, ROUTERS, leaders
from traffic import Receiver, await_acknowledged, compare, drain, drain_all, finish_all, finish_and_compare, people, start_senders

SEED = int(os.environ.get("WP_SEED", time.time_ns() % 1_000_000))
KILLS = rounds(full=6, soak=20)
KILLS_OF_ALL = rounds(full=6, soak=20)


@pytest.fixture
def cluster(make_playground):
    return make_playground("--routers", "3", settings=ROOMY)


def test_any_router_takes_the_operators_commands(cluster):
    for i, router in enumerate(ROUTERS):
        answer = cluster.admin("POST", "/v1/provision", {"users": [{"user": f"u{i}-{n}", "devices": ["d"]} for n in range(20)]}, node=router)
        assert not answer["errors"] and len(answer["devices"]) == 20
    wait_until(lambda: len(leaders(cluster)) == 8, what="a leader of each shard")  # One may be changing hands.


def test_a_router_killed_under_load_loses_nothing(cluster):
    generator = random.Random(SEED)
    print(f"WP_SEED={SEED}")
    sending, receiving = people(cluster, 3, 4)
    receivers = [Receiver(cluster, person) for person in receiving]
    for receiver in receivers:
        receiver.start()
    senders = start_senders(cluster, sending, receiving)
    for _ in range(KILLS):
        time.sleep(generator.uniform(0.2, 1.0))
        router = generator.choice(ROUTERS)
        cluster.kill(router)
        time.sleep(generator.uniform(0.0, 1.5))
        cluster.start(router)
    await_acknowledged(senders, 20 * KILLS)
    for sender in senders:
        sender.finish()
    received = finish_all(receivers)
    acknowledged = compare(senders, received)
    print(f"{KILLS} kills, {acknowledged} acknowledged messages, 0 lost")
    assert acknowledged > 20 * KILLS


def test_all_routers_killed_at_once_lose_nothing(cluster):
    generator = random.Random(SEED + 1)
    print(f"WP_SEED={SEED}")
    sending, receiving = people(cluster, 2, 3)
    senders = start_senders(cluster, sending, receiving)
    for _ in range(KILLS_OF_ALL):
        time.sleep(generator.uniform(0.2, 0.8))
        for router in ROUTERS:
            cluster.kill(router)
        cluster.up("--routers", "3")
    time.sleep(0.3)
    await_acknowledged(senders, 20 * KILLS_OF_ALL)
    acknowledged = finish_and_compare(cluster, senders, receiving)
    print(f"{KILLS_OF_ALL} kills of all, {acknowledged} acknowledged messages, 0 lost")
    assert acknowledged > 20 * KILLS_OF_ALL


def test_without_a_majority_nothing_is_acknowledged(cluster):
    """PUBACKs keep their order, so one for a message that was committed in time can come seconds after the majority is lost.
    The load's windows may be full by then, so a further device submits to many shards."""
    print(f"WP_SEED={SEED}")
    (probe, *sending), receiving = people(cluster, 3, 32)
    loaded, probed = receiving[:2], [person[0].split("/")[0] for person in receiving[2:]]
    with Device(cluster.endpoint(), *probe) as device:
        for user in probed:
            assert device.publish(user, "with a majority").code == 0
        senders = start_senders(cluster, sending, loaded)
        wait_until(lambda: all(len(sender.acknowledged) > 20 for sender in senders), 60, "load")
        survivor = random.Random(SEED).choice(sorted(wait_until(lambda: leaders(cluster), 30, "a leader").values()))
        for router in ROUTERS:
            if router != survivor:
                cluster.kill(router)
        earlier = {message for sender in senders for message, _ in sender.sent}
        for user in probed:
            device.submit(user, "without a majority")
        for _ in probed:
            answer = device.receive(60 * SLOW)
            if answer.kind == DISCONNECT:  # The gateway has had no lease for too long.
                assert answer.code == 0x8B, answer
                break
            assert (answer.kind, answer.code) == (PUBACK, 0x83), answer
    assert all(sender.acknowledged <= earlier for sender in senders)
    cluster.up("--routers", "3")
    wait_until(lambda: all(sender.acknowledged - earlier for sender in senders), 60, "service again")
    finish_and_compare(cluster, senders, loaded)


@pytest.mark.full
def test_a_router_that_was_away_gets_large_messages_too(cluster):
    """Each is an entry of its own; two of them are more than a frame between routers may hold."""
    (sender,), (receiver,) = people(cluster, 1, 1)
    sizes = [1 << 20, 1 << 20, 700_000, 10, 1 << 20, 300_000, 300_000, 300_000, 1 << 20, 1 << 20, 1 << 20]
    cluster.kill("router-2")
    with Device(cluster.endpoint(), *sender) as device:
        for size in sizes:
            assert device.publish(receiver[0].split("/")[0], b"x" * size).code == 0

    def applied(router):
        return {shard["shard"]: shard["applied"] for shard in cluster.admin("GET", "/v1/status", node=router)["shards"]}

    cluster.start("router-2")
    wait_until(lambda: applied("router-2") == applied("router-1") == applied("router-3"), 60, "all in step")
    assert cluster.metric("router-2", "wardpost_router_snapshots_installed_total") == 0
    assert "deduplication_short" not in cluster.log("router-2")  # although it did not know the time when it started


@pytest.mark.parametrize("skew_ms", [3_600_000, -3_600_000])
def test_a_router_with_a_wrong_clock_expires_nothing_early_and_says_so(cluster, skew_ms):
    """Its clock counts for at most 500 ms beyond the median: a message of 60 s lives, one of 2 s goes."""
    (sender,), (receiver,) = people(cluster, 1, 1)
    cluster.kill("router-1", signal="TERM")
    cluster.start("router-1", "--env", f"WARDPOST_CLOCK_SKEW_MS={skew_ms}")
    wait_until(lambda: cluster.metric("router-1", "wardpost_router_clock_off") == 1, 30, "the alarm")
    assert cluster.metric("router-2", "wardpost_router_clock_off") == 0
    with Device(cluster.endpoint(), *sender) as device:
        for ttl_s in [60, 2]:
            assert device.publish(receiver[0].split("/")[0], f"for {ttl_s} s", extra=[(0x02, ttl_s)]).code == 0
    time.sleep(4)
    payloads = [payload for _, payload, _ in drain(cluster, receiver)]
    assert payloads == ["for 60 s"]


@pytest.mark.full
def test_a_router_that_returns_with_a_wrong_clock_leads_nothing(cluster):
    """Others give a router its shards back once they led them for 10 s. It learns from them that its clock is wrong, and not at once."""
    (sender,), receivers = people(cluster, 1, 8)
    cluster.kill("router-1", signal="TERM")
    time.sleep(11)
    before = len(cluster.log("router-1"))
    cluster.start("router-1", "--env", "WARDPOST_CLOCK_SKEW_MS=3600000")
    with Device(cluster.endpoint(), *sender) as device:
        for n in range(30):
            for receiver in receivers:
                assert device.publish(receiver[0].split("/")[0], f"{n}", extra=[(0x02, 600)]).code == 0
            time.sleep(0.1)
    wait_until(lambda: cluster.metric("router-1", "wardpost_router_clock_off") == 1, 30, "the alarm")
    assert "leading=1" not in cluster.log("router-1")[before:]
    for receiver in receivers[:2]:
        assert [payload for _, payload, _ in drain(cluster, receiver)] == [f"{n}" for n in range(30)]


@pytest.mark.full
def test_a_cluster_that_starts_with_a_wrong_clock_expires_nothing_early(cluster):
    """After a power failure one router's clock is an hour ahead, and that router is the first to stand for election."""
    (sender,), receivers = people(cluster, 1, 16)
    with Device(cluster.endpoint(), *sender) as device:
        for receiver in receivers:
            assert device.publish(receiver[0].split("/")[0], "for ten minutes", extra=[(0x02, 600)]).code == 0
    for router in ROUTERS:
        cluster.kill(router)
    cluster.ctl("playground", "start", "--node", "router-1", "--timeout", 1, "--env", "WARDPOST_CLOCK_SKEW_MS=3600000", check=69)
    cluster.up("--routers", "3")
    received = drain_all(cluster, receivers)
    assert [[payload for _, payload, _ in got] for got in received.values()] == [["for ten minutes"]] * 16
