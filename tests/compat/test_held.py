"""Released programs work with the lock journal and with held devices."""

import os
import shutil
from collections.abc import Callable
from pathlib import Path

from conftest import wait_until

from .versions import CURRENT, Cluster, Home, Version


def test_a_released_device_waits_out_a_hold(
    release: Version, make_cluster: Callable[..., Cluster], make_home: Callable[..., Home], tmp_path: Path
) -> None:
    cluster = make_cluster(release, settings={"router-1": {"audit.heads_every_s": 1}})
    cluster.switch_node("router-1", CURRENT)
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
