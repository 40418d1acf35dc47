"""Nodes that come, go and forget: nothing that was accepted is lost, order is kept, and nobody has to help."""
import re
import shutil

import pytest

from conftest import SLOW, wait_until
from replicas import ROOMY, ROUTERS, data, logs, rebuilt, whole
from traffic import await_progress, finish_and_compare, people, start_senders


@pytest.fixture
def cluster(make_playground):
    made = make_playground("--routers", "3", settings=ROOMY)
    made.ctl("cluster", "await-safe")
    return made


def under_load(playground):
    sending, receiving = people(playground, 2, 3)
    senders = start_senders(playground, sending, receiving, pause_s=0.02)  # a router that is added has the usual bounds
    await_progress(senders, "load")
    return senders, receiving


def test_a_copy_of_a_running_disk_that_is_put_back_is_noticed_by_what_was_acknowledged(cluster):
    """As a snapshot of a virtual machine does: the directory knows of no later start, only the others know of entries."""
    cluster.expected = "how=holds-less-than-it-acknowledged"
    senders, receiving = under_load(cluster)
    for shard in cluster.ctl_json("shard", "list")["shards"]:  # who leads after its death knows of no acknowledgement
        if shard["shard"] and shard["leader"] == "router-3":
            cluster.ctl("shard", "transfer", shard["shard"], "router-1")
    copy = cluster.dir / "copy-of-data"
    cluster.kill("router-3", signal="STOP")
    shutil.copytree(data(cluster, "router-3"), copy)
    cluster.kill("router-3", signal="CONT")
    await_progress(senders, "more to forget")
    wait_until(lambda: whole(cluster), 30, "the third has it")
    cluster.kill("router-3")
    shutil.rmtree(data(cluster, "router-3"))
    copy.rename(data(cluster, "router-3"))
    cluster.start("router-3")
    rebuilt(cluster, "router-3", senders, receiving)
    assert cluster.expected in logs(cluster)


def replicas(playground):
    """Replicas that are wanted on each router."""
    return {node["node"]: node["replicas"] for node in playground.admin("GET", "/v1/cluster")["nodes"]}


@pytest.mark.full
def test_a_fourth_router_comes_and_the_first_one_goes_under_load(cluster):
    senders, receiving = under_load(cluster)
    cluster.ctl_json("playground", "router-add", timeout_s=120)
    wait_until(lambda: whole(cluster) and set(replicas(cluster).values()) == {6}, 90, "an even share for the fourth")
    assert max(int(n) for n in re.findall(r"move_planned shard=\d+ from=\d+ to=(\d+)", logs(cluster))) == 4
    before = [len(sender.acknowledged) for sender in senders]
    cluster.ctl("node", "drain", "router-1")
    wait_until(lambda: whole(cluster) and replicas(cluster)["router-1"] == 0, 90, "the first is drained")

    def removed():  # under load the meta group may be slow to answer; then it is asked again
        cluster.ctl("node", "remove", "router-1", check=None)
        nodes = cluster.admin("GET", "/v1/cluster", node="router-2")["nodes"]
        return all(node["state"] == "removed" for node in nodes if node["node"] == "router-1")
    wait_until(removed, 30, "the first is removed")
    cluster.kill("router-1", signal="TERM")
    after = [len(sender.acknowledged) for sender in senders]
    assert all(n > m for n, m in zip(after, before))
    await_progress(senders, "service of three")
    finish_and_compare(cluster, senders, receiving)


@pytest.mark.full
def test_each_of_the_first_routers_is_removed_emptied_and_added_again(make_playground):
    """In the end none of them has the number that the others' files give it."""
    cluster = make_playground("--routers", "3", "--shards", "2")
    cluster.ctl("cluster", "await-safe")
    cluster.ctl("playground", "router-add", "--wait", "--timeout", 90 * SLOW, timeout_s=120 * SLOW)
    for router in ROUTERS:
        endpoint, key = re.search(rf"node: '{router}'\n.*endpoint: '(.*)'\n.*key: '(.*)'\n", (cluster.dir / router / "router.yaml").read_text()).groups()
        for verb in ("drain", "remove"):
            cluster.ctl("node", verb, router, "--wait", "--timeout", 90 * SLOW, timeout_s=120 * SLOW)
        cluster.kill(router)
        shutil.rmtree(data(cluster, router))
        data(cluster, router).with_suffix(".vault").unlink()
        cluster.ctl("node", "add", router, "--endpoint", endpoint, "--key", key.replace("''", "'"))
        cluster.start(router)
        wait_until(lambda: whole(cluster) and replicas(cluster)[router] > 0, 90, "its share of the shards")
