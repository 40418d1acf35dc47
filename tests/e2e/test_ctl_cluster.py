"""The operator of several routers: what is shown, which router is asked, what is said when one is down."""
import json
import os
import re
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

import polls
from conftest import SLOW, run, unused_path, wait_until
from replicas import ROUTERS, await_loss

REFUSED, NOT_FOUND, UNAVAILABLE, TEMPORARY = 65, 66, 69, 75
ON_THREE = pytest.mark.xdist_group("three")  # One worker runs them all, so that their cluster starts once.


@pytest.fixture(scope="module")
def three(playground_folder):
    """Three routers for tests that leave them as they were."""
    from conftest import Playground
    made = Playground(unused_path(playground_folder, "three"))
    made.up("--routers", "3")
    made.ctl("cluster", "await-safe")
    for shard in range(1, 9):  # what the operator puts somewhere stays there: no leader changes while a test compares answers
        made.ctl("shard", "transfer", str(shard), ROUTERS[shard % 3])
    made.ctl("cluster", "await-safe")  # A new leader hears within a second how far the others are.
    yield made
    made.destroy(keep=False)


@pytest.fixture
def cluster(make_playground):
    made = make_playground("--routers", "3")
    made.ctl("cluster", "await-safe")
    return made


def leader_of(playground, shard):
    return next(row["leader"] for row in playground.ctl_json("shard", "list")["shards"] if row["shard"] == shard)


# -- looking


@ON_THREE
def test_cluster_status_shows_routers_and_shards(three):
    view = three.ctl_json("cluster", "status")
    assert view["safe"] and view["summary"] == "all 8 shards have 3 of 3 replicas in sync" and view["alarms"] == []
    assert [node["node"] for node in view["nodes"]] == ROUTERS
    for node in view["nodes"]:
        assert node["reachable"] and node["state"] == "active" and node["replicas"] == 8
        assert not (node["clock_off"] or node["disk_full"] or node["forgotten"])
    assert sum(node["leads"] for node in view["nodes"]) == 8
    shards = [row for row in view["shards"] if row["shard"] > 0]
    assert [row["shard"] for row in shards] == list(range(1, 9))
    for row in shards:
        assert row["in_step"] == row["replicas"] == 3 and row["wanted"] == ROUTERS and not row["moving"]
        assert row["leader"] in ROUTERS and row["lag"] < 1000
    text = three.ctl("cluster", "status").stdout.replace(str(three.dir), "DIR")
    assert text.startswith("all 8 shards have 3 of 3 replicas in sync\n")
    assert "router-2" in text and "3 of 3" in text
    assert max(map(len, text.splitlines())) <= 80 and len(text.splitlines()) <= 24


@pytest.mark.full
@ON_THREE
def test_every_router_sees_the_same_cluster(three):
    def views():
        return [three.admin("GET", "/v1/cluster", node=router) for router in ROUTERS]

    def seen(view):
        return view["safe"], [(row["shard"], row["leader"], row["term"]) for row in view["shards"]]

    # What one sees of the others is up to a second old.
    wait_until(lambda: all(view["safe"] and seen(view) == seen(all_[0]) for all_ in [views()] for view in all_), what="one view")
    assert [view["asked"] for view in views()] == ROUTERS


@ON_THREE
def test_status_says_what_each_router_is_for_each_shard(three):
    answer = three.ctl_json("status")
    assert [router["node"] for router in answer["routers"]] == ROUTERS and answer["alarms"] == []
    for shard in range(8):
        rows = [router["shards"][shard] for router in answer["routers"]]
        assert sorted(row["role"] for row in rows) == ["follower", "follower", "leader"]
        leader = next(r["node"] for r, row in zip(answer["routers"], rows) if row["role"] == "leader")
        assert {row["leader"] for row in rows} == {leader} and len({row["term"] for row in rows}) == 1
    one = three.ctl_json("status", "--node", "router-2")
    assert [router["node"] for router in one["routers"]] == ["router-2"]
    assert "SHARD" in three.ctl("status", "--node", "router-2").stdout
    assert 'router "router-7" not found' in three.ctl("status", "--node", "router-7", check=NOT_FOUND).stderr


@pytest.mark.full
@ON_THREE
def test_users_of_all_shards_are_listed_whoever_leads_them(three, unique):
    names = sorted(unique("bob") for _ in range(40))
    three.provision({name: ["phone"] for name in names})
    rows = [row for row in three.ctl_json("user", "list")["users"] if row["user"] in names]
    assert [row["user"] for row in rows] == names and len({row["shard"] for row in rows}) > 3
    for name in names[:8]:
        answer = three.ctl_json("device", "list", name)
        assert answer["role"] == "leader" and [row["device"] for row in answer["devices"]] == ["phone"]
    covered = []
    for router in ROUTERS:
        covered += three.admin("GET", "/v1/users", node=router)["shards"]
    assert sorted(covered) == list(range(1, 9))


@ON_THREE
def test_teams_are_listed_by_the_leaders_of_their_shards(three, unique):
    names = sorted(unique("icu") for _ in range(12))
    for name in names:
        three.ctl("team", "add", name)
    rows = [row for row in three.ctl_json("team", "list")["teams"] if row["team"] in names]
    assert [row["team"] for row in rows] == names
    answers = [three.admin("GET", "/v1/teams", node=router) for router in ROUTERS]
    assert sorted(shard for answer in answers for shard in answer["shards"]) == list(range(1, 9))
    assert sorted(row["team"] for answer in answers for row in answer["teams"] if row["team"] in names) == names
    for name in names[:6]:
        three.ctl("team", "remove", name)
    assert not {row["team"] for row in three.ctl_json("team", "list")["teams"]} & set(names[:6])


@pytest.mark.full
@ON_THREE
def test_one_socket_is_enough_for_what_only_leaders_know(three, unique):
    """On a machine of a cluster there is one admin socket, and its router leads a part of the shards."""
    name = unique("carl")
    three.add_user(name)
    three.ctl("device", "add", f"{name}/phone")
    shard = next(row["shard"] for row in three.ctl_json("user", "list")["users"] if row["user"] == name)
    for router in ROUTERS:
        answer = three.admin("GET", f"/v1/users/{name}/devices", node=router)
        assert answer["role"] == "leader" and answer["node"] == leader_of(three, shard)
        wctl = ("wardpostctl", "--socket", three.node(router)["socket"])
        assert "in effect" in run(*wctl, "device", "lock", f"{name}/phone", check=0).stdout
        assert "in effect" in run(*wctl, "device", "unlock", f"{name}/phone", check=0).stdout
        assert f"{name}/phone" in run(*wctl, "audit", "show", check=0).stdout
        assert "in 8 chains" in run(*wctl, "audit", "verify", check=0).stdout


@pytest.mark.full
@ON_THREE
def test_one_router_by_its_socket_shows_what_it_holds(three, unique):
    names = [unique("dora") for _ in range(20)]
    three.provision({name: ["phone"] for name in names})
    for router in ROUTERS:
        socket = three.node(router)["socket"]

        def listed():
            done = run("wardpostctl", "--socket", socket, "user", "list", "-o", "json", check=0)
            return set(names) <= {row["user"] for row in json.loads(done.stdout)["users"]}

        wait_until(listed, what="followers have what the leaders have")
        answer = json.loads(run("wardpostctl", "--socket", socket, "device", "list", names[0], "--json", check=0).stdout)
        assert [row["device"] for row in answer["devices"]] == ["phone"]
        assert answer["role"] == "leader" or answer["devices"][0]["attached"] is None


@pytest.mark.full
def test_metrics_say_who_leads_and_who_is_behind(cluster):
    wait_until(lambda: sum(cluster.metric(router, "wardpost_router_shards_led") for router in ROUTERS) == 8, what="leaders")
    cluster.kill("router-2")
    left = ["router-1", "router-3"]
    wait_until(lambda: sum(cluster.metric(router, "wardpost_router_shards_led") for router in left) == 8, 10, "leaders")
    wait_until(lambda: sum(cluster.metric(router, "wardpost_router_replicas_behind") for router in left) == 8, 10, "the alarm")
    cluster.kill("router-3")
    wait_until(lambda: cluster.metric("router-1", "wardpost_router_shards_without_leader") == 8, 10, "the alarm")


# -- a router is down


@pytest.mark.full
def test_a_router_that_is_down_is_said_so_everywhere(cluster):
    names = [f"u{i}" for i in range(40)]
    cluster.provision({name: ["phone"] for name in names})
    cluster.kill("router-2")
    done = cluster.ctl("status", check=UNAVAILABLE)
    assert "router-2 is down" in done.stdout
    answer = json.loads(cluster.ctl("status", "-o", "json", check=UNAVAILABLE).stdout)
    assert answer["routers"][1] == {"node": "router-2", "state": "down"}
    assert "router-2" in cluster.ctl("status", "--node", "router-2", check=UNAVAILABLE).stderr
    await_loss(cluster, "router-2")
    view = cluster.ctl_json("cluster", "status")
    assert not view["safe"] and "node-down" in [alarm["alarm"] for alarm in view["alarms"]]
    # A new leader hears within a second how far the others are.
    wait_until(lambda: "shards 1-8 have 2 of 3 replicas in sync" in cluster.ctl_json("cluster", "status")["summary"], what="reports")
    text = cluster.ctl("shard", "list").stdout
    assert "!router-2" in text and text.endswith("\nLegend: ! down\n")
    assert max(map(len, cluster.ctl("cluster", "status").stdout.replace(str(cluster.dir), "DIR").splitlines())) <= 80
    done = cluster.ctl("cluster", "await-safe", "--timeout", "1", check=TEMPORARY)
    assert "router-2" in done.stderr and done.stdout == ""
    assert {row["user"] for row in cluster.ctl_json("user", "list")["users"]} == set(names)
    for name in names[:10]:
        assert cluster.ctl_json("device", "list", name)["role"] == "leader"
    cluster.start("router-2")
    assert cluster.ctl("cluster", "await-safe").stdout == "all 8 shards have 3 of 3 replicas in sync\n"


@pytest.mark.full
def test_without_a_majority_a_list_says_what_it_lacks(cluster):
    cluster.provision({f"u{i}": [] for i in range(20)})
    cluster.kill("router-1")
    cluster.kill("router-3")
    # One that led every shard answers until its lease ends.
    wait_until(lambda: cluster.ctl("user", "list", check=None).returncode == UNAVAILABLE, 30, "the last router gives up what it led")
    done = cluster.ctl("user", "list", check=UNAVAILABLE)
    assert "the list is incomplete: no router returned the users of shards" in done.stderr
    done = cluster.ctl("team", "list", check=UNAVAILABLE)
    assert "the list is incomplete: no router returned the teams of shards" in done.stderr
    view = cluster.ctl_json("cluster", "status")
    assert "have no leader" in view["summary"] and "router-1 is down" in view["summary"]
    begun = time.monotonic()
    answer = cluster.admin("POST", "/v1/users", {"user": "late"}, check=503, node="router-2")
    assert "has no quorum" in answer["message"] and "router-1, router-3" in answer["message"]
    assert time.monotonic() - begun < 7.5 * SLOW  # one time limit of 4 s, not another one for its record


@pytest.mark.full
def test_a_router_that_is_stopped_holds_nobody_up(cluster):
    cluster.provision({f"u{i}": ["phone"] for i in range(10)})
    cluster.kill("router-1", signal="STOP")
    wait_until(lambda: all(row["leader"] not in (None, "router-1") for row in cluster.ctl_json("shard", "list", timeout_s=30)["shards"]),
               30, "other leaders")

    def whole_list():
        """A list is incomplete, and says so, while a shard is handed to its preferred leader."""
        done = cluster.ctl("user", "list", "-o", "json", check=None, timeout_s=60)
        assert done.returncode == 0 or "the list is incomplete" in done.stderr, done.stderr
        return done.returncode == 0 and json.loads(done.stdout)
    assert len(wait_until(whole_list, 60, "a complete list")["users"]) == 10
    done = cluster.ctl("status", check=UNAVAILABLE, timeout_s=30)
    assert "does not answer" in done.stdout
    cluster.kill("router-1", signal="CONT")
    cluster.ctl("cluster", "await-safe")


# -- leadership


@pytest.mark.full
def test_one_socket_is_enough_while_a_leader_is_lost(cluster):
    """The question is on its way to the old leader, and one of the two others is the new one."""
    cluster.ctl("user", "add", "alice")
    cluster.ctl("team", "add", "icu")
    cluster.ctl("team", "member", "add", "icu", "alice")
    shard = next(row["shard"] for row in cluster.ctl_json("team", "list")["teams"])
    cluster.ctl("shard", "transfer", str(shard), "router-2")
    wait_until(lambda: leader_of(cluster, shard) == "router-2", what="the leadership")
    cluster.kill("router-2", "STOP")

    def asked(router):
        return run("wardpostctl", "--socket", cluster.node(router)["socket"], "team", "member", "list", "icu", check=0).stdout
    with ThreadPoolExecutor() as both:
        assert list(both.map(asked, ("router-1", "router-3"))) == ["alice\n"] * 2


@pytest.mark.full
def test_leadership_of_a_shard_is_handed_over(cluster):
    before = leader_of(cluster, 3)
    to = next(router for router in ROUTERS if router != before)
    assert cluster.ctl_json("shard", "transfer", "3", to) == {"shard": 3, "leader": to}
    assert leader_of(cluster, 3) == to
    assert cluster.ctl("shard", "transfer", "3", to).stdout == f"shard 3 is led by {to}\n"


@pytest.mark.full
def test_shards_of_a_reactor_are_led_by_the_same_router(cluster):
    def together():  # each router has two reactors
        leaders = {(row["shard"] % 2, row["leader"]) for row in polls.cluster_view(cluster)["shards"] if row["shard"]}
        return leaders == {(1, "router-1"), (0, "router-2")}
    wait_until(together, 40, "one leader for the shards of each reactor")


@pytest.mark.full
def test_what_the_operator_put_somewhere_stays_there(cluster):
    """It stays for the leader's term. On a busy machine an election may end that early, which proves nothing."""
    def leadership():
        return next((row["leader"], row["term"]) for row in polls.cluster_view(cluster)["shards"] if row["shard"] == 3)

    def stays():
        to = "router-2" if leader_of(cluster, 3) != "router-2" else "router-3"  # by itself the first one would lead it
        cluster.ctl("shard", "transfer", "3", to)
        placed = to, leadership()[1]
        until = time.monotonic() + 13  # a leadership goes back after 10 s
        while (kept := leadership() == placed) and time.monotonic() < until:
            time.sleep(0.5)
        assert f"event=leadership_handed_over shard=3 term={placed[1]} " not in cluster.log(to)
        return kept
    wait_until(stays, 60, "13 s without an election")


@pytest.mark.full
def test_routers_that_stop_together_do_not_hand_shards_to_and_fro(cluster):
    for pid in [cluster.pid(router) for router in ROUTERS]:
        os.kill(pid, signal.SIGTERM)
    wait_until(lambda: all(polls.node_state(cluster, router) == "down" for router in ROUTERS), 30, "the end of all routers")
    given = [re.search(r"shard=(\d+)", line).group(1) for router in ROUTERS for line in cluster.log(router).splitlines()
             if "leadership_handed_over" in line and "reason=stop" in line]
    assert all(given.count(shard) <= 3 for shard in set(given)), given


@pytest.mark.parametrize("words, status, complaint", [
    (["shard", "transfer", "9", "router-1"], NOT_FOUND, 'shard "9" not found'),
    (["shard", "transfer", "1", "router-9"], NOT_FOUND, 'router "router-9" not found'),
    (["shard", "transfer", "1", "Router"], REFUSED, "a valid router name"),
])
@ON_THREE
def test_what_cannot_be_transferred_is_refused_with_a_reason(three, words, status, complaint):
    assert complaint in three.ctl(*words, check=status).stderr


# -- who belongs to the cluster


@pytest.mark.parametrize("words, status, complaint", [
    (["node", "drain", "router-2"], REFUSED, "router-2: too few active routers would remain"),
    (["node", "replace", "router-2"], REFUSED, "only a failed router can be replaced"),
    (["node", "remove", "router-2"], REFUSED, "run wardpostctl node drain first"),
    (["node", "drain", "router-9"], NOT_FOUND, 'router "router-9" not found'),
    (["node", "replace", "router-2", "--by", "router-9"], NOT_FOUND, 'router "router-9" not found'),
    (["node", "replace", "router-2", "--by", "router-2"], REFUSED, "cannot replace itself"),
    (["node", "add", "router-2", "--endpoint", "tcp://127.0.0.1:9", "--key", "x" * 40], REFUSED, "already exists"),
    (["node", "add", "router-4", "--endpoint", "127.0.0.1:9", "--key", "x" * 40], REFUSED, "tcp://HOST:PORT"),
    (["node", "add", "router-4", "--endpoint", "tcp://router 4:9", "--key", "x" * 40], REFUSED, "tcp://HOST:PORT"),
    (["node", "add", "router-4", "--endpoint", "tcp://127.0.0.1:9", "--key", "short"], REFUSED, "40-character public key"),
    (["shard", "move", "1", "router-1", "router-2"], REFUSED, "already has a replica on router-2"),
    (["shard", "move", "1", "router-9", "router-2"], NOT_FOUND, 'router "router-9" not found'),
    (["shard", "move", "99", "router-1", "router-2"], NOT_FOUND, 'shard "99" not found'),
    (["gateway", "revoke", "gateway-9"], NOT_FOUND, "gateway not found"),
    (["gateway", "add", "gateway-9", "--key", "short"], REFUSED, "40-character public key"),
])
@ON_THREE
def test_refusals_say_why_and_what_to_do(three, words, status, complaint):
    before = three.ctl_json("node", "list")
    done = three.ctl(*words, check=status)
    assert complaint in done.stderr and done.stdout == ""
    assert [node["state"] for node in three.ctl_json("node", "list")["nodes"]] == ["active"] * 3 == [node["state"] for node in before["nodes"]]


@ON_THREE
def test_reviving_what_is_active_and_upgrading_to_what_is_there_change_nothing(three):
    assert three.ctl_json("node", "revive", "router-1") == {"node": "router-1", "did": "revive"}
    answer = three.ctl_json("cluster", "upgrade")
    assert f"at feature level {answer['feature_level']}," in three.ctl("cluster", "upgrade").stdout
    assert answer["before"] == answer["feature_level"]


def test_upgrade_needs_every_router_and_replacing_a_dead_one_another(cluster):
    cluster.kill("router-3")
    await_loss(cluster, "router-3")
    assert "node add" in cluster.ctl("node", "replace", "router-3", check=REFUSED).stderr
    assert "cannot determine the feature level of router-3" in cluster.ctl("cluster", "upgrade", check=TEMPORARY).stderr


@pytest.mark.full
def test_without_a_leader_of_the_meta_group_changes_are_put_off(cluster):
    cluster.kill("router-2")
    cluster.kill("router-3")
    done = cluster.ctl("node", "revive", "router-1", check=TEMPORARY, timeout_s=30)
    # The first when router-1 knows already that nobody leads, the second when it waited in vain.
    assert "meta group" in done.stderr or "has no quorum" in done.stderr


@ON_THREE
def test_gateways_are_added_listed_and_revoked(three, tmp_path):
    key = run("wardpostctl", "keygen", "curve", tmp_path / "gateway.key", check=0).stdout.strip()
    assert three.ctl_json("gateway", "add", "gateway-8", "--key", key) == {"gateway": "gateway-8"}
    assert "already exists" in three.ctl("gateway", "add", "gateway-9", "--key", key, check=REFUSED).stderr
    rows = {row["node"]: row for row in three.ctl_json("gateway", "list")["gateways"]}
    assert rows["gateway-1"]["up"] and rows["gateway-8"]["key"] == key and not rows["gateway-8"]["up"] and not rows["gateway-8"]["revoked"]
    three.ctl("gateway", "revoke", "gateway-8")
    rows = {row["node"]: row for row in three.ctl_json("gateway", "list")["gateways"]}
    assert rows["gateway-8"]["revoked"] and "gateway-8" in three.ctl("gateway", "list").stdout


def test_a_key_that_was_revoked_stays_out_when_a_router_restarts(make_playground, tmp_path):
    """The gateway has a new one, and the router's file still names the old one."""
    cluster = make_playground()
    key = run("wardpostctl", "keygen", "curve", tmp_path / "gateway.key", check=0).stdout.strip()
    cluster.ctl("gateway", "revoke", "gateway-1")
    cluster.ctl("gateway", "add", "gateway-1", "--key", key)
    cluster.restart("router-1", signal="TERM")
    wait_until(lambda: "fabric_key_denied" in cluster.log("router-1").partition("listed_key_ignored")[2], 30, "the refusal")
    assert not cluster.ctl_json("gateway", "list")["gateways"][0]["up"]
