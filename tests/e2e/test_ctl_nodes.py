"""Routers come and go by the operator's verbs, while people are there: added, drained, revived, removed, replaced."""
import json
import re
import shutil

import pytest

from conftest import SLOW, run, wait_until
from frozen import Frozen, thread_of
from replicas import await_loss

REFUSED, UNAVAILABLE, TEMPORARY = 65, 69, 75
PATIENCE = str(60 * SLOW)


@pytest.fixture
def cluster(make_playground):
    made = make_playground("--routers", "3", "--shards", "4")
    made.ctl("cluster", "await-safe")
    made.people = made.provision({f"u{i}": ["phone"] for i in range(40)})
    return made


def waiting(cluster, *words, **options):
    """A verb with --wait."""
    return cluster.ctl(*words, "--wait", "--timeout", PATIENCE, timeout_s=120, **options)


def nodes(cluster):
    return {node["node"]: node for node in cluster.ctl_json("node", "list")["nodes"]}


def everybody_is_there(cluster):
    assert {row["user"] for row in cluster.ctl_json("user", "list")["users"]} == {f"u{i}" for i in range(40)}


def send_and_receive(cluster, text):
    """One message over the gateway, to somebody who comes for it later."""
    for user in ("u1", "u2"):
        path = cluster.dir / "devices" / user / "phone"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch(mode=0o600)
        path.write_text(cluster.people[f"{user}/phone"] + "\n")
    cluster.wardpost("u1/phone", "send", "u2", text, timeout_s=30)
    assert text in cluster.wardpost("u2/phone", "inbox", timeout_s=30).stdout


@pytest.mark.full
def test_a_fourth_router_is_one_command_and_goes_again(cluster):
    done = waiting(cluster, "playground", "router-add")
    assert "router-4" in done.stdout and "shards are rebalanced" in done.stdout
    found = nodes(cluster)
    assert [found[node]["replicas"] for node in sorted(found)] == [3, 3, 3, 3]
    everybody_is_there(cluster)
    send_and_receive(cluster, "with four")
    assert "is drained" in waiting(cluster, "node", "drain", "router-2").stdout
    found = nodes(cluster)
    assert found["router-2"]["state"] == "draining" and found["router-2"]["replicas"] == 0 and found["router-2"]["leads"] == 0
    itself = cluster.admin("POST", "/v1/nodes/router-2/remove", node="router-2", check=421)  # it would not hear the answer
    assert "router-2 cannot remove itself" in itself["message"] and itself["leader"] in ("router-1", "router-3", "router-4")
    assert cluster.ctl_json("node", "remove", "router-2") == {"node": "router-2", "did": "remove"}
    assert nodes(cluster)["router-2"]["state"] == "removed"
    assert "router-2" not in cluster.ctl("cluster", "status").stdout.split("SHARD")[0]
    cluster.kill("router-2", signal="TERM")
    everybody_is_there(cluster)
    send_and_receive(cluster, "without the second")
    assert cluster.status()["router-2"]["state"] == "removed"
    cluster.ctl("playground", "status")
    cluster.down()
    cluster.up()
    assert cluster.status()["router-2"]["pid"] is None
    cluster.ctl("cluster", "await-safe")
    everybody_is_there(cluster)


def test_a_router_whose_disk_hangs_does_not_deny_a_new_one(cluster):
    """Who hears that a router is none of the cluster may switch it off."""
    leaders = [shard["leader"] for shard in cluster.ctl_json("shard", "list")["shards"]]
    behind = min({"router-1", "router-2", "router-3"} - {leaders[0]}, key=leaders.count)
    with Frozen(thread_of(cluster.pid(behind), "wp-committer")):
        cluster.admin("POST", "/v1/nodes", {"node": "router-4", "endpoint": "tcp://127.0.0.1:9", "key": "x" * 40}, node=leaders[0])
        assert "has not caught up" in cluster.admin("POST", "/v1/nodes/router-4/remove", node=behind, check=503)["message"]
        assert 'router "router-5" not found' in cluster.admin("POST", "/v1/nodes/router-5/remove", node=behind, check=404)["message"]


def test_a_dead_router_is_replaced(cluster):
    waiting(cluster, "playground", "router-add")
    cluster.kill("router-1")
    await_loss(cluster, "router-1")
    assert "was replaced and removed" in waiting(cluster, "node", "replace", "router-1", "--by", "router-4").stdout
    assert cluster.ctl("cluster", "await-safe").stdout == "all 4 shards have 3 of 3 replicas in sync\n"
    found = nodes(cluster)
    assert found["router-1"]["state"] == "removed" and [found[f"router-{i}"]["replicas"] for i in (2, 3, 4)] == [4, 4, 4]
    everybody_is_there(cluster)
    send_and_receive(cluster, "over the rest")


@pytest.mark.full
def test_one_of_the_first_routers_comes_back_as_a_new_one(cluster):
    waiting(cluster, "playground", "router-add")
    waiting(cluster, "node", "drain", "router-2")
    cluster.ctl("node", "remove", "router-2")
    cluster.kill("router-2", signal="TERM")
    shutil.rmtree(cluster.dir / "router-2/data")
    row = re.search(r"node: 'router-2'\s+endpoint: '(.+)'\s+key: '(.+)'", (cluster.dir / "router-2/router.yaml").read_text())
    cluster.ctl("node", "add", "router-2", "--endpoint", row[1], "--key", row[2], "--reactors", "2")
    cluster.start("router-2")
    wait_until(lambda: nodes(cluster)["router-2"]["replicas"] == 3, 60, "its share of the shards")
    waiting(cluster, "node", "drain", "router-2")  # this one, not the one that had the name before
    assert nodes(cluster)["router-2"]["replicas"] == 0
    everybody_is_there(cluster)


@pytest.mark.full
def test_a_drain_is_taken_back(cluster):
    waiting(cluster, "playground", "router-add")
    cluster.ctl("node", "drain", "router-3")
    assert waiting(cluster, "node", "revive", "router-3").stdout == "router-3 is active again; shards are rebalanced\n"
    found = nodes(cluster)
    assert {node["state"] for node in found.values()} == {"active"} and {node["replicas"] for node in found.values()} == {3}


@pytest.mark.full
def test_a_replica_moves_where_it_is_told(cluster):
    waiting(cluster, "playground", "router-add")
    shard = next(row for row in cluster.ctl_json("shard", "list")["shards"] if row["shard"] and "router-4" not in row["wanted"])
    number, source = str(shard["shard"]), shard["wanted"][0]
    assert "has no replica on router-4" in cluster.ctl("shard", "move", number, "router-4", source, check=REFUSED).stderr
    done = waiting(cluster, "shard", "move", number, source, "router-4")
    assert done.stdout == f"replica of shard {number} moved from {source} to router-4\n"
    # The cluster evens the counts out again, with another shard or with this one.
    wait_until(lambda: {node["replicas"] for node in nodes(cluster).values()} == {3}, 60, "even counts")
    everybody_is_there(cluster)


@pytest.mark.full
def test_what_would_lose_a_majority_is_refused(cluster):
    waiting(cluster, "playground", "router-add")
    shard = next(row for row in cluster.ctl_json("shard", "list")["shards"] if row["shard"] and "router-4" not in row["wanted"])
    cluster.kill("router-1")
    await_loss(cluster, "router-1")
    done = cluster.ctl("shard", "move", str(shard["shard"]), "router-2", "router-4", check=REFUSED)
    assert "would lose its quorum" in done.stderr
    assert "only 2 of the other active routers are reachable" in cluster.ctl("node", "drain", "router-2", check=REFUSED).stderr
    assert "the router is unreachable" in cluster.ctl(
        "shard", "move", str(next(row["shard"] for row in cluster.ctl_json("shard", "list")["shards"] if row["shard"] and "router-1" not in row["wanted"])),
        "router-2", "router-1", check=TEMPORARY).stderr


@pytest.mark.full
def test_a_router_that_the_cluster_refuses_leaves_nothing_behind(cluster):
    cluster.kill("router-2")
    cluster.kill("router-3")
    done = cluster.ctl("playground", "router-add", check=TEMPORARY, timeout_s=60)
    assert "meta group" in done.stderr or "has no quorum" in done.stderr
    assert not (cluster.dir / "router-4").exists()
    assert "router-4" not in cluster.status()


@pytest.mark.full
def test_waiting_ends_with_the_reason(cluster):
    waiting(cluster, "playground", "router-add")
    cluster.kill("router-4")
    await_loss(cluster, "router-4")
    done = cluster.ctl("node", "drain", "router-4", "--wait", "--timeout", "2", check=TEMPORARY)
    assert "timed out after 2 s; the operation continues in the background" in done.stderr
    # While the meta group's leader hands over, the reason is that it has none.
    for words, status, reason in [
            ("node drain router-4 --wait --timeout 1", TEMPORARY, "does not move while router-4 is down"),
            ("node remove router-4", REFUSED, "while router-4 is down"),
            ("cluster await-safe --timeout 1", TEMPORARY, "while router-4 is down")]:
        wait_until(lambda: reason in cluster.ctl(*words.split(), check=status).stderr, what=f"the reason of {words}")
    assert "warning: stalled: " in cluster.ctl("node", "drain", "router-4").stderr
    assert json.loads(run("wardpostctl", "--dir", cluster.dir, "node", "list", "--json", check=0).stdout)["nodes"][3]["state"] == "draining"
