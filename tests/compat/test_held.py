"""Released programs work with the lock journal and with held devices."""

import os
import shutil
from collections.abc import Callable
from pathlib import Path

from conftest import wait_until

from .versions import CURRENT, V0_2, Cluster, Home, Version, only


def test_a_released_device_waits_out_a_hold(
    release: Version, make_cluster: Callable[..., Cluster], make_home: Callable[..., Home], tmp_path: Path
) -> None:
    cluster = make_cluster(CURRENT, settings={"router-1": {"audit.heads_every_s": 1}})
    ann, bob = make_home(release, cluster.link("ann")), make_home(release, cluster.link("bob"))
    ann.wardpost("send", "bob", "before", "--wait")
    ann.close()

    heads = cluster.dir / "audit-heads"
    wait_until(lambda: " since_ms=" in heads.read_text(), 30, "a signed head")
    assert "wardpost-journal " in heads.read_text()
    release.run("wardpostctl", "--dir", cluster.dir, "audit", "verify", "--heads", heads)

    cluster.ctl("backup", "create", tmp_path / "backup")
    cluster.kill("router-1")
    shutil.rmtree(cluster.dir / "router-1/data")
    cluster.ctl("backup", "restore", tmp_path / "backup", "--yes", "--journal", os.devnull, timeout_s=120)
    wait_until(lambda: cluster.log("gateway-1").count("reason=held") >= 2, 60, "bob tries again")
    assert bob.texts("@ann") == ["before"]

    cluster.ctl("device", "release", "--all")
    ann.wardpost("send", "bob", "after")
    wait_until(lambda: bob.texts("@ann") == ["before", "after"], 90, "the message")


@only(V0_2)
def test_a_released_device_that_cannot_deposit_its_share_still_receives(
    release: Version, make_cluster: Callable[..., Cluster], make_home: Callable[..., Home], tmp_path: Path
) -> None:
    cluster = make_cluster(CURRENT)
    ann, bob = make_home(release, cluster.link("ann")), make_home(release, cluster.link("bob"), "2468")
    bob.wardpost("chats")
    cluster.ctl("backup", "create", tmp_path / "backup")
    cluster.kill("router-1")
    shutil.rmtree(cluster.dir / "router-1/data")
    (cluster.dir / "router-1/data.vault").unlink()
    cluster.ctl("backup", "restore", tmp_path / "backup", "--yes", timeout_s=120)
    ann.send("bob", "after")
    wait_until(lambda: bob.texts("@ann") == ["after"], 90, "the message")
    wait_until(lambda: cluster.ctl_json("device", "list", "bob")["devices"][0]["share_lost"], 90, "the mark")


@only(V0_2)
def test_a_share_is_deposited_at_a_released_level_and_the_upgrade_names_the_rest(
    release: Version, make_cluster: Callable[..., Cluster], make_home: Callable[..., Home], tmp_path: Path
) -> None:
    cluster = make_cluster(release)
    running, closed = (make_home(CURRENT, cluster.link(user), "2468") for user in ("ron", "pia"))
    running.wardpost("chats")
    closed.close()
    cluster.ctl("backup", "create", tmp_path / "backup")
    cluster.stop_all()
    shutil.rmtree(cluster.dir / "router-1/data")
    (cluster.dir / "router-1/data.vault").unlink()
    cluster.start_all(CURRENT)
    cluster.ctl("backup", "restore", tmp_path / "backup", "--yes", timeout_s=120)
    assert cluster.level() == release.level
    wait_until(lambda: b"WPV1" in (cluster.dir / "router-1/data.vault").read_bytes(), 90, "the deposit")
    wait_until(lambda: "1 device is not usable" in str(cluster.admin("GET", "/v1/cluster")), 90, "the alarm")
    running.close()
    running.start()
    running.wardpost("chats")

    cluster.upgrade()
    lost = wait_until(lambda: cluster.ctl_json("user", "list", "--state", "share-lost")["users"], 60, "marks")
    assert [row["user"] for row in lost] == ["pia"]
