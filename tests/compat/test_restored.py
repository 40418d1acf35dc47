"""Released data and backups across a restore or recovery by the current version."""

from collections.abc import Callable

from catchup import check_digests
from conftest import wait_until
from disasters import empty

from .versions import CURRENT, V0_2, Cluster, Home, Version, served_level, stored_since
from .ward import Ward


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
