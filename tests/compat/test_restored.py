"""Released clients, data and backups across a restore or recovery by the current version."""

from collections.abc import Callable
from pathlib import Path

from catchup import check_digests
from conftest import wait_until
from disasters import empty

from .versions import CURRENT, V0_2, Cluster, Home, Version, served_level, stored_since
from .ward import Ward


def test_a_released_client_keeps_its_store_and_carries_on(
    release: Version, updated: Cluster, make_home: Callable[..., Home], tmp_path: Path
) -> None:
    cluster = updated
    old, new = make_home(release, cluster.link("old")), make_home(CURRENT, cluster.link("new"))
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
    wait_until(lambda: old.texts("@new") == ["queued", "lost"], 30, "the resend")
    wait_until(lambda: new.texts("@old") == ["lost", "queued"], 30, "the queued message")
    assert "reason=removed" not in old.log()


def store_a_backup(ward: Ward) -> None:
    ward.open()
    cluster, key, backup = ward.cluster, ward.folder / "backup.key", ward.folder / "backup"
    cluster.ctl("keygen", "backup", key)
    cluster.ctl("backup", "create", backup, "--encrypt-to", f"{key}.pub")
    ward.summary = cluster.ctl_json("backup", "verify", backup.name, "--secret-key", key, cwd=ward.folder)
    # Only the journal has these.
    cluster.admin("POST", "/v1/users/desk/devices/spare/lock", {})
    cluster.ctl("device", "remove", "lab/spare")
    ward.before, ward.records = ward.directory(), cluster.ctl_json("audit", "show")
    cluster.stop_all()
    empty(cluster, "router-1")


@stored_since(V0_2)
def test_a_released_backup_and_journal_are_restored(release: Version, ward: Ward) -> None:
    ward.by(store_a_backup, "backup")
    cluster, key, backup = ward.cluster, ward.folder / "backup.key", ward.folder / "backup"

    cluster.start_all(CURRENT)
    summary = cluster.ctl_json("backup", "verify", backup.name, "--secret-key", key, cwd=ward.folder)
    assert summary.items() >= ward.summary.items()
    journal = cluster.ctl_json("backup", "restore", backup, "--secret-key", key, timeout_s=120)["journal"]

    assert (journal["replayed"], journal["held"], journal["forged"]) == (2, 0, 0)
    assert cluster.level() == served_level(release.level)
    ward.assert_directory_is(ward.before)
    assert ward.records[0] in cluster.ctl_json("audit", "show")
    cluster.ctl("audit", "verify", "--heads", cluster.dir / "audit-heads")
    cluster.upgrade()
    if release.level >= 6:  # A backup has no mailbox keys, and without one nobody counts as signed out.
        cluster.ctl("user", "publish-keys")
    ward.assert_ann_is_woken_and_reads()


def test_a_released_survivor_is_recovered(
    release: Version, make_cluster: Callable[..., Cluster], make_home: Callable[..., Home]
) -> None:
    cluster = make_cluster(release, "--routers", "3", "--gateways", "1")
    cluster.ctl("cluster", "await-safe")
    ann, bob = (make_home(release, cluster.link(user)) for user in ("ann", "bob"))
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
    assert cluster.level() == release.level
    cluster.ctl("device", "release", "--all")
    ann.start()
    bob.start()
    ann.send("bob", "after")
    wait_until(lambda: ann.states("@bob") == ["delivered"] * 2, 60, "the receipts")
    assert bob.texts("@ann") == ["before", "after"]
    cluster.ctl("audit", "verify")
