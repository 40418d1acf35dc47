"""A router that was away for longer than the log is kept gets snapshots of its shards and catches up while load goes on, whoever dies
meanwhile. Undisturbed, and measured: test_catchup.py."""
import os
import random
import shutil
import time

import pytest

from conftest import EFFORT, SLOW, run, wait_until
from replicas import data, leaders, rebuilt
from traffic import compare, drain_all, people, start_senders

ROUTERS = ["router-1", "router-2", "router-3"]
AWAY = "router-2"
# Nothing is kept of the log for those who are away, and state reaches the disk often, so that the log can be cut.
SETTINGS = {router: {"limits.mailbox_messages_max": 1000000, "storage.log_keep_bytes": 0,
                     "storage.write_buffer_bytes": 1 << 20} for router in ROUTERS}
SEED = int(os.environ.get("WP_SEED", time.time_ns() % 1_000_000))
ROUNDS = 2 if EFFORT == "soak" and SLOW == 1 else 1  # for a minute after a snapshot the log is not cut: the second takes longer


@pytest.fixture
def cluster(make_playground):
    return make_playground("--routers", "3", settings=SETTINGS)


def shards(playground, router):
    return {row["shard"]: row for row in playground.admin("GET", "/v1/status", node=router)["shards"]}


def in_step(playground):
    """Every replica has applied what its leader had applied a moment ago."""
    try:
        rows = [shards(playground, router) for router in ROUTERS]
    except OSError:
        return False
    if any(set(row) != set(rows[0]) for row in rows):
        return False
    return all(max(row[shard]["applied"] for row in rows) - min(row[shard]["applied"] for row in rows) < 200 for shard in rows[0])


def installed(playground, router=AWAY):
    return playground.metric(router, "wardpost_router_snapshots_installed_total")


def load_while_away(playground):
    """The log of most shards is cut beyond what the absent router holds. More than the machine can do would make entries larger, not
    more of them."""
    def all_of(field):  # whichever of the others leads the shard
        rows = [shards(playground, router) for router in ROUTERS if router != AWAY]
        return {shard: min(row[shard][field] for row in rows) for shard in rows[0]}

    wait_until(lambda: len(leaders(playground)) == 8, 30, "leaders of all shards")
    held = all_of("applied")  # a moment after the other died: at least what it holds
    for _ in range(40):
        run("wardpost-bench", "accept", "--playground", playground.dir, "--users", 300, "--seconds", 3, "--warmup", 1,
            "--rate", 1000 // SLOW, check=0, timeout_s=120)
        if sum(first > held[shard] for shard, first in all_of("log_first").items()) >= 6:
            return
    pytest.fail(f"the log is not cut: {held} held, {all_of('log_first')} kept, {all_of('applied')} applied")


def led_by(playground, router):
    """Every shard is led by that router."""
    for shard in shards(playground, router):
        playground.ctl("shard", "transfer", shard, router, check=None)
    return all(row["role"] == "leader" for row in shards(playground, router).values())


def check_all_on(playground, router, senders, receiving):
    """What was acknowledged is all there when that router alone leads."""
    for sender in senders:
        sender.finish()
    wait_until(lambda: in_step(playground), 60, "all in step")
    wait_until(lambda: led_by(playground, router), 60, f"leadership of {router}")
    return compare(senders, drain_all(playground, receiving))


@pytest.mark.full
def test_an_emptied_disk_is_filled_by_snapshots_under_load(cluster):
    """The node gets new raft ids; the log of no group reaches back to its beginning."""
    sending, receiving = people(cluster, 4, 5)
    senders = start_senders(cluster, sending, receiving, pause_s=0.01)
    cluster.kill(AWAY)
    shutil.rmtree(data(cluster, AWAY))
    load_while_away(cluster)
    cluster.start(AWAY)
    rebuilt(cluster, AWAY, senders, receiving)
    assert installed(cluster) >= 4  # of a quiet shard the log may still reach back


@pytest.mark.full
def test_snapshots_survive_kills_of_either_side(cluster):
    generator = random.Random(SEED)
    print(f"WP_SEED={SEED}")
    sending, receiving = people(cluster, 4, 5)
    senders = start_senders(cluster, sending, receiving, pause_s=0.01)
    for _ in range(ROUNDS):
        cluster.kill(AWAY)
        load_while_away(cluster)
        cluster.start(AWAY)
        for _ in range(5):
            time.sleep(generator.uniform(0.0, 0.4))
            router = generator.choice([AWAY, AWAY, "router-1", "router-3"])
            cluster.kill(router)
            cluster.start(router)
        wait_until(lambda: in_step(cluster), 120, "all in step under load")
    acknowledged = check_all_on(cluster, AWAY, senders, receiving)
    # What one of them pulled, the log may have brought before it was there.
    assert any("event=snapshot_installed" in cluster.log(router) for router in ROUTERS)
    print(f"{acknowledged} acknowledged")
