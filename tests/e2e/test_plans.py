"""Plans of the meta group outlive those who carry them out: routers that die in the middle, all of them at once, and one
that never comes back; and a gateway that was revoked is cut off. The verbs themselves: test_ctl_nodes.py."""
import time

import pytest

import polls
from conftest import SLOW, wait_until
from traffic import Sender, await_progress, finish_and_compare, people, start_senders

pytestmark = pytest.mark.full

FIRST = ["router-1", "router-2", "router-3"]
SHARDS = 8
COPIES = 3
ROOMY = {router: {"limits.mailbox_messages_max": 1000000} for router in FIRST}
PATIENCE_S = 120 * SLOW


@pytest.fixture
def cluster(make_playground):
    return make_playground("--routers", "3", settings=ROOMY)


def add_router(cluster):
    """A router more; its name."""
    name = cluster.ctl_json("playground", "router-add", timeout_s=PATIENCE_S)["node"]
    cluster.info = cluster.ctl_json("playground", "status", check=None)
    return name


def nodes(cluster):
    return {row["node"]: row for row in polls.cluster_view(cluster)["nodes"]}


def replicas(cluster):
    """Replicas of shards by router, of those that are not removed."""
    return {name: row["replicas"] for name, row in nodes(cluster).items() if row["state"] != "removed"}


def wait_even(cluster, names):
    """Until these routers hold every copy, counts one apart at most, and all replicas are in step.

    Returns those counts. A second reading can differ: it may come from a router that still lists a departing replica."""
    def even():
        counts = replicas(cluster)
        held = [counts.get(name, 0) for name in names]
        return sum(held) == SHARDS * COPIES and max(held) - min(held) <= 1 and counts
    spread = wait_until(even, PATIENCE_S, "an even spread of replicas")
    cluster.ctl("cluster", "await-safe", "--timeout", PATIENCE_S, timeout_s=PATIENCE_S + 10)
    return spread


def moves_planned(cluster, routers):
    return sum(cluster.log(router).count("event=move_planned") for router in routers)


def load(cluster):
    sending, receiving = people(cluster, 3, 4)
    return start_senders(cluster, sending, receiving, pause_s=0.003), receiving


def test_a_cluster_that_changed_starts_again_as_it_was(cluster):
    """The configuration lists the first routers only; the meta group knows the rest."""
    senders, receiving = load(cluster)
    added = add_router(cluster)
    before = wait_even(cluster, FIRST + [added])
    planned = moves_planned(cluster, FIRST + [added])
    for router in FIRST + [added]:
        cluster.kill(router)
    cluster.up()
    await_progress(senders, "load")
    # For a moment a router may tell of a group what its own replica last knew; nothing moves because of that.
    wait_until(lambda: replicas(cluster) == before, 20, f"replicas as they were, {before},")
    assert moves_planned(cluster, FIRST + [added]) == planned
    finish_and_compare(cluster, senders, receiving)


def test_a_router_dies_while_replicas_move(cluster):
    """Moves are plans of the meta group: whoever leads next goes on with them."""
    senders, receiving = load(cluster)
    added = add_router(cluster)
    for router in ["router-1", added, "router-3"]:
        time.sleep(0.7)
        cluster.kill(router)
        time.sleep(0.3)
        cluster.start(router)
    wait_even(cluster, FIRST + [added])
    finish_and_compare(cluster, senders, receiving)


def test_a_dead_router_is_replaced_by_a_new_one(cluster):
    senders, receiving = load(cluster)
    await_progress(senders, "load")
    cluster.kill("router-3")
    await_progress(senders, "load")
    added = add_router(cluster)
    cluster.ctl("node", "replace", "router-3", "--by", added, "--wait", "--timeout", PATIENCE_S, timeout_s=PATIENCE_S + 10)
    wait_even(cluster, ["router-1", "router-2", added])
    wait_until(lambda: "router-3" not in replicas(cluster), 20, "the removal of the dead router")
    cluster.kill("router-1")
    await_progress(senders, "load")
    finish_and_compare(cluster, senders, receiving)


def test_a_revoked_gateway_is_cut_off(make_playground):
    cluster = make_playground("--routers", "3", "--gateways", "2", settings=ROOMY)
    sending, receiving = people(cluster, 1, 1)
    users = [receiving[0][0].split("/")[0]]

    sender = Sender(cluster, sending[0], users, pause_s=0.01, gateways=("gateway-2",))
    sender.start()
    await_progress([sender], "load")
    cluster.ctl("gateway", "revoke", "gateway-2")

    def is_cut_off():
        return cluster.metric("gateway-2", "wardpost_gateway_router_links_up") == 0
    wait_until(is_cut_off, 60, "the end of its links")
    before = len(sender.sent)  # these may have been accepted, and be answered at any time
    time.sleep(1)
    assert is_cut_off() and not any(message in sender.acknowledged for message, _ in sender.sent[before:])
    listed = {row["node"]: row for row in cluster.ctl_json("gateway", "list")["gateways"]}
    assert listed["gateway-2"]["revoked"] and not listed["gateway-1"]["revoked"]
    # Through the other one, everything goes on.
    sender.gateways = ("gateway-1",)
    await_progress([sender], "load")
    finish_and_compare(cluster, [sender], receiving)
