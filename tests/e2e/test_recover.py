"""`cluster recover` on playgrounds."""
import json
import os
import subprocess

import pytest

from catchup import check_digests
from conftest import BIN, run, wait_until
from disasters import NOT_FOUND, REFUSED, SMALL_CLUSTER, Ward, empty, files, killed_at

RECOVER = ("cluster", "recover", "--lost", "router-2,router-3")
COPIES = 23 * 6


def router_command(playground, number):
    return [BIN / "wardpost-router", "--config", playground.dir / f"router-{number}/router.yaml"]


def loaded(make_playground, routers=3, *size):
    playground = make_playground("--routers", str(routers), *(size or SMALL_CLUSTER))
    playground.ctl("cluster", "await-safe")
    ward = Ward(playground)
    ward.send("before")
    names = [node["id"] for node in playground.info["routers"]]
    wait_until(lambda: sum(map(ward.queued, names)) == 3 * COPIES, 30, "every replica has every copy")
    return playground, ward


@pytest.mark.full
def test_one_survivor_serves_refuses_the_lost_and_grows_back(make_playground, tmp_path):
    playground, ward = loaded(make_playground)
    playground.ctl("enrol", "nina")
    assert "router-2 is not lost" in playground.ctl(*RECOVER, check=REFUSED).stderr
    playground.kill("router-3")
    assert "nothing to recover" in playground.ctl(*RECOVER[:3], "router-3", check=REFUSED).stderr
    playground.kill("router-2")
    assert '"router-7"' in playground.ctl(*RECOVER[:3], "router-7", check=NOT_FOUND).stderr

    pid = playground.pid("router-1")
    unconfirmed = playground.ctl(*RECOVER, "--apply", check=REFUSED)
    assert "not confirmed" in unconfirmed.stderr and "new enrolment link:\n    nina" in unconfirmed.stdout
    assert playground.pid("router-1") == pid

    playground.kill("router-1")  # Its state is now only in its log.
    before = files(playground.dir / "router-1/data")
    result = playground.ctl_json(*RECOVER, "--apply", "--yes")
    assert sum(shard["messages"] for shard in result["shards"]) == COPIES
    assert files(playground.dir / result["kept"]) == before
    ward.send("after")
    ward.expect("before", "after")
    assert "cluster.recover" in playground.ctl("audit", "show").stdout
    playground.ctl("cluster", "await-safe", "--timeout", "1", check=75)

    reverse = run("wardpostctl", *RECOVER[:3], "router-1,router-3", "--config",
                  playground.dir / "router-2/router.yaml", check=REFUSED)
    assert ("does not accept this one" if os.geteuid() == 0 else "as root") in reverse.stderr

    # Together they are the old majority.
    words = [router_command(playground, number) for number in (2, 3)]
    returned = [subprocess.Popen(line, stderr=subprocess.DEVNULL) for line in words]
    try:
        assert [process.wait(60) for process in returned] == [78, 78]
    finally:
        for process in returned:
            process.kill()
    assert "recovered without this router" in run(*words[0], check=78).stderr

    ward.send("growing")
    for _ in range(2):
        playground.ctl("playground", "router-add")
    playground.ctl("cluster", "await-safe", "--timeout", "120", timeout_s=150)
    playground.up()
    assert {len(copies) for copies in check_digests(playground).values()} == {3}
    playground.ctl("backup", "create", tmp_path / "backup")
    empty(playground, "router-1")
    ward.expect("growing")

    # Only the backup knows that routers 2 and 3 were replaced by 4 and 5.
    restore = ("backup", "restore", tmp_path / "backup", "--dry-run")
    if os.geteuid() == 0:
        living = run("wardpostctl", *restore, *router_command(playground, 1)[1:], check=REFUSED)
        assert "router-4 is running and has users" in living.stderr
    empty(playground, "router-4", "router-5")
    plan = playground.ctl_json(*restore)
    assert [row["outcome"] for row in plan["routers"]] == ["serves", "removed", "removed"]


def test_emptied_routers_rejoin_after_an_interrupted_recovery(make_playground):
    playground, ward = loaded(make_playground)
    empty(playground, "router-2", "router-3")
    playground.kill("router-1")
    words = [router_command(playground, number) for number in (2, 3)]
    emptied = [subprocess.Popen(line, stderr=subprocess.DEVNULL) for line in words]
    try:
        wait_until(lambda: [row["outcome"] for row in playground.ctl_json(*RECOVER)["routers"]]
                   == ["serves", "rejoins", "rejoins"], 30, "the emptied routers answer")
        before, settings = files(playground.dir / "router-1/data"), ("verb=recover", f"lost={RECOVER[3]}")
        for call, number in ("sendfile", 3), ("fsync", 9), ("fsync", 40), ("renameat2", 1):
            assert killed_at(playground, call, number, *settings)
            assert files(playground.dir / "router-1/data") == before
        assert killed_at(playground, "exit_group", 1, *settings)
    finally:
        for process in emptied:
            process.kill()
            process.wait()
    built = json.loads((playground.dir / "router-1/data/rebuild.json").read_text())
    assert playground.ctl_json(*RECOVER, "--apply", "--yes")["epoch"] == built["epoch"]
    playground.ctl("cluster", "await-safe")
    ward.expect("before")
    assert {len(copies) for copies in check_digests(playground).values()} == {3}
    assert not (playground.dir / "router-1/data.rebuild").exists()


@pytest.mark.full
def test_two_survivors_of_five_and_a_backup_for_the_rest(make_playground, tmp_path):
    playground, ward = loaded(make_playground, 5, "--shards", "4", "--reactors", "1")
    ward.expect("before")
    playground.ctl("backup", "create", tmp_path / "backup")
    empty(playground, "router-1", "router-2", "router-3")  # All replicas of shard 1.
    words = (*RECOVER[:3], "router-1,router-2,router-3", "--apply", "--yes")
    assert "no survivor has shard 1" in playground.ctl(*words, check=REFUSED).stderr
    result = playground.ctl_json(*words, "--backup", tmp_path / "backup")
    assert {shard["source"] for shard in result["shards"]} == {"backup", "router-4", "router-5"}
    playground.ctl("playground", "router-add")
    playground.ctl("cluster", "await-safe", "--timeout", "120", timeout_s=150)
    assert len(list(playground.dir.glob("router-5/data.before-*"))) == 1
    ward.send("after")
    ward.expect("after")
