"""Released clients and data across a restore or recovery by the current version."""

from collections.abc import Callable
from pathlib import Path

from catchup import check_digests
from conftest import wait_until
from disasters import empty

from .versions import CURRENT, RELEASED, Cluster, Home


def test_a_released_client_keeps_its_store_and_carries_on(
    make_cluster: Callable[..., Cluster], make_home: Callable[..., Home], tmp_path: Path
) -> None:
    cluster = make_cluster(CURRENT)
    old, new = make_home(RELEASED, cluster.link("old")), make_home(CURRENT, cluster.link("new"))
    cluster.ctl("backup", "create", tmp_path / "backup")
    old.stop()
    new.send("old", "lost")
    wait_until(lambda: new.states("@old") == ["sent"], 30, "acceptance")
    new.stop()
    empty(cluster, "router-1")
    cluster.start("router-1")
    old.start()
    wait_until(lambda: cluster.log("gateway-1").count("reason=unknown-device"), 60, "the refusal")
    old.send("new", "queued")

    cluster.ctl("backup", "restore", tmp_path / "backup")
    cluster.ctl("device", "release", "--all")
    new.start()
    old.ask("chats")
    wait_until(lambda: old.ask("state")["online"], 90, "the connection")
    wait_until(lambda: old.texts("@new") == ["queued", "lost"], 30, "the resend", final=True)
    wait_until(lambda: new.texts("@old") == ["lost", "queued"], 30, "the queued message", final=True)
    assert "reason=removed" not in old.log()


def test_a_released_survivor_is_recovered(
    make_cluster: Callable[..., Cluster], make_home: Callable[..., Home]
) -> None:
    cluster = make_cluster(RELEASED, "--routers", "3", "--gateways", "1")
    cluster.ctl("cluster", "await-safe")
    ann, bob = (make_home(RELEASED, cluster.link(user)) for user in ("ann", "bob"))
    bob.stop()
    ann.send("bob", "before")
    wait_until(lambda: ann.states("@bob") == ["sent"], 30, "acceptance")
    check_digests(cluster)
    ann.stop()
    cluster.stop_all("KILL")
    empty(cluster, "router-2", "router-3")

    cluster.use(CURRENT)
    cluster.ctl("cluster", "recover", "--lost", "router-2,router-3", "--apply", "--yes")
    cluster.up("--shards", "4")
    cluster.assert_node_runs("router-1", CURRENT)
    assert cluster.level() == 2
    cluster.ctl("device", "release", "--all")
    ann.start()
    bob.start()
    ann.send("bob", "after")
    wait_until(lambda: ann.states("@bob") == ["delivered"] * 2, 60, "the receipts", final=True)
    assert bob.texts("@ann") == ["before", "after"]
    cluster.ctl("audit", "verify")
