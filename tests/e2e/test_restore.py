"""`backup restore` on playgrounds. test_journal.py and test_epoch_devices.py cover locks and devices."""
import itertools
import shutil

import pytest

from catchup import check_digests
from conftest import run
from disasters import IO, REFUSED, SMALL_CLUSTER, Ward, connect, empty, files, killed_at
from small_disk import MIB, disk  # noqa: F401

ROUTERS = ("router-1", "router-2", "router-3")


def test_a_running_empty_cluster_gets_the_directory_and_no_messages(make_playground, tmp_path):
    playground, backup = make_playground("--routers", "3", *SMALL_CLUSTER), tmp_path / "backup"
    playground.ctl("cluster", "await-safe")
    ward = Ward(playground)
    ward.send("last night")
    playground.ctl("policy", "set", "stat_deadline_s", "77")
    policies = playground.ctl_json("policy", "list")["policies"]
    linked = {"user": "locum", "key": "6f1c2a34-9b7d-4e21-8c55-0a1b2c3d4e5f"}
    playground.admin("POST", "/v1/directory/links", {"users": [linked]})
    playground.admin("POST", "/v1/users/locum/suspend", linked)
    playground.admin("POST", "/v1/teams/locums/directory", linked)
    playground.admin("POST", "/v1/teams/locums/members", {"add": ["locum"], "synced": True})
    playground.ctl("alias", "add", "4W^412", "#locums")
    aliases = playground.ctl_json("alias", "list")
    playground.add_person("monitors")
    playground.ctl("user", "watch", "monitors", "1h")
    playground.admin("POST", "/v1/roles", {"role": "cardio", "name": "Cardiology on call", "warn_hours": 0})
    playground.admin("POST", "/v1/roles/cardio/steps", {"to": ["#locums"], "delays_s": [90]})
    playground.admin("POST", "/v1/roles/cardio/overrides", {"user": "omar", "until_ms": 4102444800000})
    roles = playground.ctl_json("role", "list")
    playground.ctl("backup", "create", backup)

    pids = [playground.pid(router) for router in ROUTERS]
    assert "empty cluster" in playground.ctl("backup", "restore", backup, "--yes", check=REFUSED).stderr
    assert pids == [playground.pid(router) for router in ROUTERS]
    empty(playground, "router-1")
    living = playground.ctl("backup", "restore", backup, "--yes", "--lost", "router-2,router-3",
                            check=REFUSED)
    assert "router-2 is running and has users" in living.stderr

    empty(playground, *ROUTERS[1:])
    second = run("wardpost-router", "--config", playground.dir / "router-2/router.yaml",
                 *(word for setting in ("verb=restore", f"backup={backup}", "apply=yes", "answering=2")
                   for word in ("--rebuild", setting)), check=REFUSED)
    assert "one router only" in second.stdout
    playground.up().ctl("cluster", "await-safe")
    assert "Restored on router-1" in playground.ctl("backup", "restore", backup).stdout
    playground.ctl("cluster", "await-safe")
    assert playground.ctl_json("policy", "list")["policies"] == policies
    for kind in "user", "team":
        assert [(row["directory_key"], "left_ms" in row)
                for row in playground.ctl_json(kind, "list")[f"{kind}s"]
                if "directory_key" in row] == [(linked["key"], kind == "user")]
    assert playground.ctl_json("team", "member", "list", "locums")["synced"] == ["locum"]
    assert playground.ctl_json("alias", "list") == aliases
    assert playground.admin("GET", "/v1/users/monitors/devices")["silence_max_s"] == 3600
    assert playground.ctl_json("role", "list") == roles
    ward.send("today")
    ward.expect("today")
    assert {len(copies) for copies in check_digests(playground).values()} == {3}
    assert "restore" in playground.ctl("audit", "verify").stdout


@pytest.mark.full
def test_bad_input_and_a_full_disk_change_nothing(disk, make_playground, tmp_path):  # noqa: F811
    playground, backup, bad = disk.playground, tmp_path / "backup", tmp_path / "bad"
    person = playground.add_person("lab")
    for name in "right", "wrong":
        playground.ctl("keygen", "backup", tmp_path / name)
    playground.ctl("backup", "create", backup, "--encrypt-to", tmp_path / "right.pub")
    make_playground().ctl("backup", "create", tmp_path / "foreign")
    empty(playground, "router-1")
    before, whole = files(playground.dir / "router-1"), backup.read_bytes()

    def refused(told, path=backup, key="right", status=REFUSED):
        words = ["--secret-key", tmp_path / key] if key else []
        done = playground.ctl("backup", "restore", path, *words, check=status)
        assert told in done.stderr and done.stderr.count("\n") == 1 and done.stdout == ""
        assert files(playground.dir / "router-1") == before

    for told, content in (("truncated", whole[:-1]), ("truncated", whole[:len(whole) // 2]),
                          ("damaged", whole[:-90] + bytes([whole[-90] ^ 1]) + whole[-89:]),
                          ("newer", whole[:8] + b"\2" + whole[9:]), ("not a", b"user,name\n" * 50)):
        bad.write_bytes(content)
        refused(told, bad)
    refused("another cluster", tmp_path / "foreign", None)
    refused("Rehearse a restore", tmp_path / "foreign", None)
    refused("key", key="wrong")
    refused("--secret-key", key=None)
    cluster_key = next(playground.dir.rglob("cluster.key"))
    text = cluster_key.read_text()
    cluster_key.write_text("0" * 64)
    refused("cluster.key")
    cluster_key.write_text(text)
    for leave in 20 * MIB, 0:
        disk.fill(leave)
        refused("space", status=IO)
    disk.clear()
    playground.ctl("backup", "restore", backup, "--secret-key", tmp_path / "right")
    connect(playground, person).close()


def test_it_can_be_killed_at_any_point(make_playground, tmp_path):
    playground, backup = make_playground("--shards", "1", "--reactors", "1"), tmp_path / "backup"
    person = playground.add_person("lab")
    playground.ctl("backup", "create", backup)
    empty(playground, "router-1")
    data, settings = playground.dir / "router-1/data", ("verb=restore", f"backup={backup}")
    for number in itertools.count(1):  # Each run meets what the one before it left.
        assert killed_at(playground, "fsync", number, *settings)
        if (data / "log").exists():
            break
    assert number > 10
    first = playground.ctl_json("backup", "restore", backup)
    connect(playground, person).close()

    playground.kill("router-1")
    shutil.rmtree(data)
    assert playground.ctl_json("backup", "restore", backup)["epoch"] > first["epoch"]
    connect(playground, person).close()
