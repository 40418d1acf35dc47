"""What `cluster status` says while routers are down or have lost their data, wherever it is asked."""
import json
import shlex
import shutil
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from conftest import BIN, Playground, run, wait_until
from enrolled import enrol

UNAVAILABLE, TEMPORARY = 69, 75
OK, WARNING, CRITICAL, UNKNOWN = range(4)
ROUTERS = ["router-1", "router-2", "router-3"]


def status(cluster: Playground, router: str | None, *words: str) -> Any:
    """Asks one router through its socket, or the whole playground."""
    where = ("--socket", cluster.node(router)["socket"]) if router else ("--dir", cluster.dir)
    return run("wardpostctl", *where, "cluster", "status", *words)


def expect(cluster: Playground, router: str | None, conditions: str, actions: str) -> Any:
    """Waits for these conditions of the routers and these next steps, and returns the view."""

    def reached() -> Any:
        view = json.loads(status(cluster, router, "--json").stdout or '{"nodes": [], "next": []}')
        seen = [node["condition"] for node in view["nodes"] if node["state"] != "removed"]
        steps = [step["action"] for step in view["next"]]
        return seen == conditions.split() and steps == actions.split() and view

    try:
        return wait_until(reached, 30, f"{conditions}: {actions}")
    finally:
        print(f"$ on {router}\n{status(cluster, router).stdout}")


def check(cluster: Playground, router: str | None, state: int, summary: str) -> str:
    """Waits for this result of --check, and returns its output."""
    start = f"WARDPOST {['OK', 'WARNING', 'CRITICAL', 'UNKNOWN'][state]} - "

    def reached() -> Any:
        done = status(cluster, router, "--check")
        first = done.stdout.partition("\n")[0]
        return done.returncode == state and first.startswith(start) and summary in first and done.stdout

    try:
        return str(wait_until(reached, 30, start + summary))
    finally:
        print(f"$ on {router}\n{status(cluster, router, '--check').stdout}")


def settle(cluster: Playground) -> None:
    """Waits until every router knows the others' data directories, and that there are users."""

    def settled() -> bool:
        views = [cluster.admin("GET", "/v1/cluster", node=node["id"]) for node in cluster.info["routers"]]
        return all(view["safe"] and not view["no_users"] for view in views)

    wait_until(settled, 60, "a settled cluster")


def alarms(view: Any, kind: str) -> list[str]:
    return [alarm["subject"] for alarm in view["alarms"] if alarm["alarm"] == kind]


@contextmanager
def emptied(cluster: Playground, router: str) -> Iterator[None]:
    """Runs a stopped router on an empty disk. The playground would stop one that does not become ready."""
    folder = cluster.dir / router
    shutil.rmtree(folder / "data")
    with (folder / "log").open("a") as log:
        process = subprocess.Popen([BIN / "wardpost-router", "--config", folder / "router.yaml"], stderr=log)
    try:
        yield
    finally:
        process.kill()
        process.wait()


@pytest.mark.full
def test_status_follows_a_growing_disaster(make_playground: Callable[..., Playground]) -> None:
    cluster = make_playground("--routers", "3")
    check(cluster, None, OK, "3 of 3 replicas in sync")
    cluster.add_user("alice")
    settle(cluster)
    assert expect(cluster, None, "up up up", "")["epoch"] == 0
    assert "Epoch" not in status(cluster, None).stdout

    cluster.kill("router-2")
    (start,) = expect(cluster, None, "up down up", "start")["next"]
    assert "(critical in " in check(cluster, None, WARNING, "router-2 is down")
    assert cluster.metric("router-1", 'wardpost_alarm{alarm="node-down"}') == WARNING
    run(*shlex.split(start["command"]), check=0)
    settle(cluster)

    cluster.kill("router-1")
    cluster.kill("router-2")
    start, recover = expect(cluster, "router-3", "down down up", "start recover")["next"]
    assert start["routers"] == ROUTERS[:2] and start["command"] == "systemctl start wardpost-router"
    assert recover["text"].startswith("Only if")
    wait_until(lambda: alarms(cluster.ctl_json("cluster", "status"), "no-leader") == ["1-8", "meta"], 30)
    check(cluster, "router-3", CRITICAL, "have no leader")
    as_json = status(cluster, "router-3", "--check", "--json")
    assert (as_json.returncode, json.loads(as_json.stdout)["health"]) == (CRITICAL, "critical")
    assert status(cluster, "router-3").returncode == 0

    with emptied(cluster, "router-1"):
        for asked in "router-3", "router-1":
            view = expect(cluster, asked, "emptied down up", "start recover")
            assert alarms(view, "node-emptied") == ["router-1"] and alarms(view, "node-down") == ["router-2"]

        with emptied(cluster, "router-2"):
            for where in [*ROUTERS, None]:
                (recover,) = expect(cluster, where, "emptied emptied up", "recover")["next"]
                assert recover["survivor"] == "router-3"
                assert recover["command"].startswith("wardpostctl cluster recover --lost router-1,router-2")
            wait_until(lambda: "down" not in status(cluster, "router-1").stdout, 30, "all links")
            wait_until(lambda: cluster.metric("router-3", "wardpost_node_emptied") == 2, 30)
            text = status(cluster, "router-3").stdout
            assert text.count("EMPTIED") == 2 and "down" not in text
            assert max(map(len, text.splitlines())) <= 80

            cluster.kill("router-3")
            view = expect(cluster, "router-1", "forming forming down", "start restore")
            assert alarms(view, "forming") == ROUTERS[:2]
            wait_until(lambda: cluster.metric("router-1", "wardpost_router_forming") == 1, 30)

            with emptied(cluster, "router-3"):
                (restore,) = expect(cluster, "router-1", "up up up", "restore")["next"]
                assert restore["command"] == "wardpostctl backup restore FILE"
                wait_until(lambda: "(and" not in check(cluster, None, CRITICAL, "lost all its users"), 30)
                assert status(cluster, None).stdout.startswith("! the cluster has lost all its users")
                assert cluster.metric("router-1", 'wardpost_alarm{alarm="data-lost"}') == CRITICAL

    for where, command in (None, "playground up"), ("router-1", "systemctl start"):
        done = status(cluster, where)
        print(done.stderr)
        assert done.returncode == UNAVAILABLE and done.stdout == ""
        assert f"{command} " in done.stderr and "restore" not in done.stderr
        assert command in check(cluster, where, UNKNOWN, "")


def test_one_emptied_router_only_needs_time(make_playground: Callable[..., Playground]) -> None:
    cluster = make_playground("--routers", "3")
    cluster.add_user("alice")
    settle(cluster)
    cluster.kill("router-3")
    expect(cluster, "router-1", "up up down", "start")
    advised: set[str] = set()

    def rebuilt() -> Any:
        view = json.loads(status(cluster, "router-1", "--json").stdout)
        advised.update(step["action"] for step in view["next"])
        return view["safe"] and not view["next"]

    with emptied(cluster, "router-3"):
        wait_until(rebuilt, 60, "the rebuild")
    assert advised - {"start", "gateway"} == {"wait"}


@pytest.mark.full
def test_advice_leads_to_three_copies(make_playground: Callable[..., Playground], tmp_path: Path) -> None:
    cluster = make_playground("--routers", "3", "--shards", "2")
    enrol(cluster, tmp_path / "alice", "alice", "phone").stop()
    settle(cluster)
    cluster.kill("router-1")
    cluster.kill("router-2")
    _, recover = expect(cluster, None, "down down up", "start recover")["next"]
    journal = tmp_path / "journal"  # An empty one, so that devices are held.
    journal.touch()
    run(*shlex.split(recover["command"]), "--apply", "--yes", "--journal", journal, check=0)

    view = expect(cluster, None, "up", "add release")
    assert alarms(view, "under-replicated") == ["1-2"] and alarms(view, "devices-held") == ["devices"]
    assert f"Epoch {view['epoch']} " in status(cluster, None).stdout
    assert "1 of 3 copies" in cluster.ctl("cluster", "await-safe", "--timeout", "1", check=TEMPORARY).stderr
    wait_until(lambda: cluster.metric("router-3", "wardpost_router_shards_under_replicated") == 2, 30)
    wait_until(lambda: cluster.metric("router-3", "wardpost_router_devices_held") == 1, 30)
    run(*shlex.split(view["next"][1]["command"]), check=0)
    assert "cluster admit" in expect(cluster, "router-3", "up", "add")["next"][0]["command"]

    for conditions in "up", "up up":
        view = expect(cluster, None, conditions, "add")
        assert not view["safe"]
        run(*shlex.split(view["next"][0]["command"]), "--timeout", "120", check=0, timeout_s=150)
    cluster.ctl("cluster", "await-safe")
    expect(cluster, None, "up up up", "")
    wait_until(lambda: cluster.metric("router-3", "wardpost_router_shards_under_replicated") == 0, 30)


@pytest.mark.full
def test_two_of_five_take_the_majority_of_one_shard(make_playground: Callable[..., Playground]) -> None:
    cluster = make_playground("--routers", "5", "--shards", "2")
    cluster.add_user("alice")
    settle(cluster)
    cluster.kill("router-2")
    cluster.kill("router-3")

    def accepted() -> bool:
        """The meta group keeps its majority and accepts the new disks, but cannot rebuild shard 1."""
        view = json.loads(status(cluster, "router-4", "--json").stdout)
        return all(node["reachable"] for node in view["nodes"]) and view["shards"][0]["in_step"] == 5

    with emptied(cluster, "router-2"), emptied(cluster, "router-3"):
        wait_until(accepted, 60, "the meta group to accept both")
        for asked in "router-1", "router-2", "router-4":
            expect(cluster, asked, "up emptied emptied up up", "recover")


@pytest.mark.full
def test_a_grown_pilot_keeps_one_copy_and_loses_all_disks(make_playground: Callable[..., Playground]) -> None:
    cluster = make_playground()
    for warned in False, True:
        cluster.ctl("playground", "router-add", "--wait", timeout_s=120)
        assert ("only one copy" in status(cluster, None).stdout) == warned
    cluster.ctl("cluster", "replicate", "3", "--wait", timeout_s=120)
    assert "only one copy" not in status(cluster, None).stdout
    cluster.up().down()
    with emptied(cluster, "router-2"), emptied(cluster, "router-3"):
        assert expect(cluster, "router-2", "down", "ask init restore")["warnings"] == []


@pytest.mark.full
def test_the_advice_works_for_a_hung_router_and_lost_disks(
    make_playground: Callable[..., Playground]
) -> None:
    cluster = make_playground("--bridge")
    cluster.kill("router-1", signal="STOP")
    advice = status(cluster, None).stderr
    cluster.kill("router-1")
    assert "playground kill" in advice and "restore" not in advice

    cluster.down()
    shutil.rmtree(cluster.dir / "router-1" / "data")
    assert "playground up" in status(cluster, None).stderr
    assert "bridge-1 cannot log in" in cluster.ctl("playground", "up").stderr
    expect(cluster, None, "up", "restore")


@pytest.mark.full
def test_a_gateway_remembers_the_users_of_an_erased_router(
    make_playground: Callable[..., Playground]
) -> None:
    cluster = make_playground("--bridge")
    wait_until(lambda: list((cluster.dir / "gateway-1").glob("had-users-*")), 30, "the bridge's login")
    cluster.kill("router-1")
    for marker in (cluster.dir / "router-1").glob("data.had-users-*"):
        marker.unlink()
    with emptied(cluster, "router-1"):
        check(cluster, None, CRITICAL, "lost all its users")
        cluster.add_user("alice")
        check(cluster, None, OK, "in sync")


@pytest.mark.full
@pytest.mark.parametrize("words", ["--chek --check", "--check surplus", "--check --timeout x", "--check=1",
                                   "--check --socket /no|such", "--check --ssh a --dir b",
                                   "--check --audience nurses"])
def test_a_check_that_cannot_run_is_unknown(words: str) -> None:
    done = run("wardpostctl", "cluster", "status", *words.split(), check=UNKNOWN)
    assert done.stdout.startswith("WARDPOST UNKNOWN - ") and "the check failed" not in done.stdout
    assert "|" not in done.stdout and done.stderr == ""
    done = run("wardpostctl", "cluster", "status", *words.split(), "--json", check=UNKNOWN)
    assert json.loads(done.stdout)["health"] == "unknown" and "|" not in done.stdout


@pytest.mark.full
def test_a_missing_bridge_is_an_alarm_until_forgotten(make_playground: Callable[..., Playground]) -> None:
    cluster = make_playground("--routers", "3", "--bridge")

    def all_see(bridges: dict[str, bool], missing: list[str]) -> bool:
        views = [cluster.admin("GET", "/v1/cluster", node=router) for router in ROUTERS]
        return all({row["name"]: row["up"] for row in view["bridges"]} == bridges and
                   alarms(view, "bridge-down") == missing for view in views)

    # bridge-2 never runs. bridge-1 runs, but has lost a STAT device, and ignores a retired sender.
    cluster.ctl("bridge", "secrets", "lab", "bridge-2", cwd=cluster.dir)
    cluster.ctl("bridge", "secrets", "retired", "bridge-1", cwd=cluster.dir)
    cluster.ctl("device", "remove", "hospital/bridge-1.stat")
    files = cluster.ctl_json("bridge", "secrets", "ringer", "bridge-2", cwd=cluster.dir)["files"]
    assert files == ["ringer@bridge-2.secret"]
    for router in ROUTERS:
        cluster.restart(router, signal="TERM")
    connected = {"bridge-1": True, "bridge-2": False}
    wait_until(lambda: all_see(connected, ["bridge-1", "bridge-2"]), 90, "the alarms")
    wait_until(lambda: cluster.metric("router-2", "wardpost_router_bridges_disconnected") == 2, 30, "a tick")
    expect(cluster, "router-2", "up up up", "bridge")
    wait_until(lambda: "the sender hospital" in status(cluster, "router-2").stdout, 30, "the sender's name")
    first, second = cluster.ctl_json("bridge", "list")["bridges"]
    assert first["up"] and {"name": "hospital", "up": False} in first["senders"]
    senders = [{"name": name, "up": False} for name in ("lab", "ringer")]
    assert second == {"name": "bridge-2", "up": False, "senders": senders}
    (cluster.dir / "credentials" / "hospital@bridge-1.stat.secret").unlink()
    cluster.ctl("bridge", "secrets", "hospital", "bridge-1", cwd=cluster.dir / "credentials")
    wait_until(lambda: "the sender retired" in status(cluster, "router-2").stdout, 60, "the other sender")
    for device in "retired/bridge-1", "retired/bridge-1.stat":
        cluster.ctl("device", "remove", device)
    wait_until(lambda: all_see(connected, ["bridge-2"]), 60, "the end of one alarm")

    cluster.kill("router-1")

    def elected() -> bool:
        view = cluster.admin("GET", "/v1/cluster", node="router-2")
        assert alarms(view, "bridge-down") == ["bridge-2"]
        return all(shard["leader"] in ROUTERS[1:] for shard in view["shards"])

    wait_until(elected, 60, "new leaders")
    wait_until(lambda: cluster.ctl_json("bridge", "list")["bridges"][0]["up"], 60, "the bridge's logins")
    assert "stop it first" in cluster.ctl("bridge", "forget", "bridge-1", check=65).stderr
    for removed in ["lab/bridge-2", "lab/bridge-2.stat", "ringer/bridge-2"], []:
        assert cluster.ctl_json("bridge", "forget", "bridge-2")["removed"] == removed
    cluster.start("router-1")
    wait_until(lambda: all_see({"bridge-1": True}, []), 60, "the end of the alarm")
    cluster.ctl("bridge", "forget", "bridge-1", "--yes")
    assert cluster.ctl_json("bridge", "list") == {"bridges": []}
