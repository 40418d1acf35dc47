"""A restore or recovery undoes no lock, wipe or removal, and the audit commands report it as what it is."""

import base64
import contextlib
import functools
import hashlib
import re
import struct
import json
import os
import shutil
import signal
import socket
from collections.abc import Callable
from pathlib import Path

import pytest

import rawmqtt
from audit_log import Liar, shown
from conftest import Playground, run, wait_until
from disasters import share_of
from enrolled import Agent, skewed
from rawdevice import Enrolled, ask, enrolled_phone, pack

REFUSED = 65
Make = Callable[..., Playground]


def phone(cluster: Playground, user: str, *options: str) -> Enrolled:
    """Enrols a device that has a share in the vault."""
    device = enrolled_phone(cluster, user, *options)
    share_of(device)
    return device


def outcome(connect: Callable[[], rawmqtt.Device]) -> str:
    """What a device is told, once the gateway has found the routers."""

    def attempt() -> str | None:
        with connect() as connection:
            error = str(connection.connack.user("wp-error")) if connection.connack.code else "ok"
            return None if connection.connack.code in (0x88, 0x89) and error != "held" else error

    return str(wait_until(attempt, 60, "an answer from a router"))


def lose_data(cluster: Playground) -> None:
    """Leaves an empty cluster with the old key and vault."""
    cluster.kill("router-1")
    shutil.rmtree(cluster.dir / "router-1/data")
    cluster.start("router-1")


def restore(cluster: Playground, backup: Path, *options: str | Path) -> dict[str, object]:
    return dict(cluster.ctl_json("backup", "restore", backup, "--yes", *options, timeout_s=120)["journal"])


def test_a_restore_repeats_what_happened_after_the_backup(playground: Playground, tmp_path: Path) -> None:
    cluster, backup, journal = playground, tmp_path / "backup", playground.dir / "audit-heads"
    expected = {"fine": "ok", "found": "ok", "locked": "locked", "guessed": "locked", "wiped": "wiped"}
    expected |= dict.fromkeys(["removed", "replaced", "left"], "bad-credentials")
    phones = {user: phone(cluster, user) for user in expected}
    lab = cluster.add_person("lab")
    cluster.ctl("team", "add", "icu")
    cluster.ctl("team", "member", "add", "icu", "fine", "found")
    cluster.admin("POST", "/v1/users/found/devices/phone/lock", {})
    cluster.ctl("backup", "create", backup)

    def guess() -> bool:
        """The lock ends the connection, possibly before the answer."""
        with contextlib.suppress(OSError, rawmqtt.Closed), phones["guessed"].connect() as connection:
            ask(connection, "share", pack((1, os.urandom(32))))
        return "object=guessed/phone" in journal.read_text()

    wait_until(guess, 60, "the lock after wrong PINs")
    phone(cluster, "replaced", "--replace")
    cluster.ctl("device", "unlock", "found/phone")
    cluster.ctl("device", "wipe", "wiped/phone", "--yes")
    cluster.ctl("device", "remove", "removed/phone")
    cluster.ctl("device", "remove", "lab/phone")
    cluster.ctl("user", "deactivate", "left")
    cluster.ctl("team", "member", "remove", "icu", "found")
    cluster.admin("POST", "/v1/users/locked/devices/phone/lock", {})
    lose_data(cluster)

    assert restore(cluster, backup)["held"] == 0
    assert {user: outcome(device.connect) for user, device in phones.items()} == expected
    assert outcome(lambda: rawmqtt.Device(cluster.endpoint(), *lab)) == "bad-credentials"
    assert "deactivated" in cluster.ctl("enrol", "left", check=REFUSED).stderr
    assert "found" not in cluster.ctl("team", "member", "list", "icu").stdout
    assert ("(journal)", "wipe", "wiped/phone", "ok") in shown(cluster)

    # The same backup again, with the lines of both epochs as two exports from a log server.
    cluster.admin("POST", "/v1/users/fine/devices/phone/lock", {})
    lose_data(cluster)
    lines = [f"10:00:00 host wardpost-audit[12]: {line}\r\n" for line in journal.read_text().splitlines()]
    forged = next(line for line in lines if "object=fine/phone" in line).replace("action=lock", "action=wipe")
    (tmp_path / "a").write_text("".join([forged, *reversed(lines[::2]), forged[:150]]), encoding="utf-8-sig")
    (tmp_path / "b").write_text("".join(lines[1::2] * 2), encoding="utf-16")

    report = restore(cluster, backup, "--journal", f"{tmp_path}/a,{tmp_path}/b")
    assert (report["held"], report["forged"]) == (0, 1)
    assert {user: outcome(device.connect) for user, device in phones.items()} == expected | {"fine": "locked"}
    cluster.ctl("audit", "verify", "--heads", journal)


@pytest.mark.full
def test_an_outdated_journal_needs_confirmation(playground: Playground, tmp_path: Path) -> None:
    cluster, backup = playground, tmp_path / "backup"
    device = phone(cluster, "ann")
    cluster.ctl("backup", "create", backup)
    cluster.admin("POST", "/v1/users/ann/devices/phone/lock", {})
    lose_data(cluster)
    pid = cluster.pid("router-1")
    told = cluster.ctl("backup", "restore", backup, env=skewed(3_600_000), check=REFUSED).stderr
    assert "journal ends over 30 minutes ago" in told and "nothing was changed" in told
    assert cluster.pid("router-1") == pid
    cluster.ctl("backup", "restore", backup)
    assert outcome(device.connect) == "locked"


@pytest.mark.full
def test_a_device_enrolled_after_the_backup_stays_barred(playground: Playground, tmp_path: Path) -> None:
    cluster, backup = playground, tmp_path / "backup"
    cluster.add_user("wiped")
    cluster.ctl("backup", "create", backup)
    expected = dict.fromkeys(["fine", "found"], "unknown-device")
    expected |= dict.fromkeys(["locked", "wiped", "left"], "removed")
    phones = {user: phone(cluster, user) for user in expected}
    for user in "found", "locked":
        cluster.admin("POST", f"/v1/users/{user}/devices/phone/lock", {})
    cluster.ctl("device", "unlock", "found/phone")
    cluster.ctl("device", "wipe", "wiped/phone", "--yes")
    cluster.ctl("user", "deactivate", "left")
    lose_data(cluster)
    restore(cluster, backup)
    told = {user: outcome(lambda: device.connect(device.enrolment())) for user, device in phones.items()}
    assert told == expected
    assert "deactivated" in cluster.ctl("enrol", "left", check=REFUSED).stderr


@pytest.mark.full
def test_without_a_journal_devices_are_held_until_released(
    playground: Playground, people: Callable[..., Agent], tmp_path: Path
) -> None:
    cluster, backup = playground, tmp_path / "backup"
    ann, bob = people("ann"), people("bob")
    stolen, wiped = phone(cluster, "stolen"), phone(cluster, "wiped")
    lab = cluster.add_person("lab")
    ann.send("bob", "before")
    wait_until(lambda: ann.states("@bob") == ["delivered"], 30, "the first message")
    cluster.ctl("backup", "create", backup)
    cluster.ctl("device", "wipe", "wiped/phone", "--yes")
    bob.stop()
    ann.stop()
    lose_data(cluster)

    assert restore(cluster, backup, "--journal", os.devnull)["held"] == 3
    assert outcome(wiped.connect) == "wiped"  # The vault knows.
    assert outcome(stolen.connect) == outcome(lambda: stolen.connect(stolen.enrolment())) == "held"
    assert outcome(lambda: rawmqtt.Device(cluster.endpoint(), *lab)) == "ok"
    assert " held " in cluster.ctl("device", "list", "bob").stdout
    assert cluster.ctl("device", "list", "wiped").stdout.splitlines()[1].split()[2] == "wiped"
    assert "device release" in cluster.ctl("device", "unlock", "bob/phone", check=REFUSED).stderr

    refusals = cluster.log("gateway-1").count("reason=held")
    cluster.ctl("device", "release", "ann/phone")
    ann.start()
    bob.start()
    ann.send("bob", "while held")
    wait_until(lambda: ann.states("@bob")[-1] == "sent", 60, "the message is queued")
    wait_until(lambda: cluster.log("gateway-1").count("reason=held") > refusals, 30, "bob's attempt")
    assert bob.texts("@ann") == ["before"]

    cluster.admin("POST", "/v1/users/stolen/devices/phone/lock", {})
    cluster.ctl("device", "release", "stolen/phone", check=REFUSED)
    cluster.ctl("device", "release", "nobody/phone", check=66)
    cluster.ctl("device", "release", check=64)
    cluster.ctl("device", "release", "bob/phone", "--all", check=64)
    assert cluster.ctl_json("device", "release", "--all") == {"released": 1}
    wait_until(lambda: bob.texts("@ann") == ["before", "while held"], 90, "the queued message")
    assert outcome(stolen.connect) == "locked"


@pytest.mark.full
def test_a_survivor_learns_of_the_lock_that_it_missed(make_playground: Make, tmp_path: Path) -> None:
    cluster = make_playground("--routers", "3", "--shards", "2")
    cluster.ctl("cluster", "await-safe")
    ann, bob = phone(cluster, "ann"), phone(cluster, "bob")

    def survivor_has_both() -> bool:
        users = cluster.admin("GET", "/v1/users?replica=any")["users"]
        return [user["devices"] for user in users] == [1, 1]

    wait_until(survivor_has_both, 30, "the survivor's copy")
    cluster.kill("router-1", "TERM")
    others = [cluster.pid("router-2"), cluster.pid("router-3")]

    def lock() -> object:
        with contextlib.suppress(AssertionError):  # It is refused during an election.
            return cluster.admin("POST", "/v1/users/ann/devices/phone/lock", {}, node="router-2")
        return None

    wait_until(lock, 30, "the lock")
    for pid in others:
        os.kill(pid, signal.SIGKILL)

    recover = ("cluster", "recover", "--lost", "router-2,router-3")
    wait_until(lambda: cluster.ctl(*recover, check=None).returncode == 0, 30, "the lost routers are gone")
    lines = (cluster.dir / "audit-heads").read_text().splitlines()
    (tmp_path / "own").write_text("\n".join(line for line in lines if " router=router-1 " in line))
    plan = cluster.ctl_json(*recover, "--journal", tmp_path / "own")["journal"]
    assert plan["held"] == 2 and "majority" in plan["problem"]

    cluster.ctl(*recover, "--apply", "--yes", timeout_s=120)
    assert (outcome(ann.connect), outcome(bob.connect)) == ("locked", "ok")
    verified = cluster.ctl("audit", "verify", "--heads", cluster.dir / "audit-heads")
    assert "recovered from a lost majority" in verified.stdout


def test_a_lock_reaches_syslog_although_the_file_fails(make_playground: Make, tmp_path: Path) -> None:
    file = tmp_path / "unmounted/heads"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as syslog:
        syslog.bind(str(tmp_path / "log"))
        syslog.settimeout(30)
        places = {"audit.heads_file": str(file), "audit.heads_syslog": str(tmp_path / "log")}
        cluster = make_playground("--shards", "2", settings={"router-1": places})
        cluster.add_person("lab")
        cluster.admin("POST", "/v1/users/lab/devices/phone/lock", {})
        line = next(line for line in iter(lambda: syslog.recv(2000).decode(), "") if "action=lock" in line)
    file.parent.mkdir()
    wait_until(lambda: file.exists() and line.split(": ")[1] in file.read_text(), 30, "the retry")


@pytest.mark.full
def test_audit_tells_a_restore_from_tampering(make_playground: Make, tmp_path: Path) -> None:
    cluster = make_playground(settings={"router-1": {"audit.heads_every_s": 1}})
    heads, export = cluster.dir / "audit-heads", tmp_path / "export"

    def change() -> int:
        """Adds two records to the chain of shard 1, and returns its length once that is signed."""
        cluster.ctl("policy", "set", "late_device", "now")
        head = json.loads(cluster.ctl("audit", "export").stdout)["heads"][0]
        wait_until(lambda: head["hash"] in heads.read_text(), 30, "the signed head")
        return int(head["last"])

    cluster.add_user("ann")
    kept = change()
    cluster.ctl("backup", "create", tmp_path / "backup")
    last = change()
    export.write_text(cluster.ctl("audit", "export").stdout)
    lose_data(cluster)
    change()  # The empty cluster signs a chain of its own.
    restore(cluster, tmp_path / "backup")
    change()

    assert "the cluster was restored from a backup at 20" in cluster.ctl("audit", "verify").stdout
    for words in (["verify", "--heads", heads], ["compare", export]):
        (found,) = cluster.ctl_json("audit", *words)["restores"]
        first = found["chains"][0]["sequence"]
        assert kept < first < last and found["lost_records"] == last - first + 1
        assert f"shard 1: records {first} to {last}\n" in cluster.ctl("audit", *words).stdout

    exported = json.loads(export.read_text())
    exported["records"][first - 2]["record"] = base64.b64encode(b"another").decode()
    export.write_text(json.dumps(exported))
    assert "differs from the cluster" in cluster.ctl("audit", "compare", export, check=REFUSED).stderr

    # A consistent chain in which a surviving record is changed, or the restore is left out.
    for old, new, complaint in [
        (b"value=now", b"value=old", "it or an earlier record was modified"),
        (b"backup.restore", b"backup.nothing", "does not record epoch"),
    ]:
        path = tmp_path / str(len(old))
        with Liar(path, cluster, functools.partial(rewrite, old, new)) as liar:
            done = run("wardpostctl", "--socket", path, "audit", "verify", "--heads", heads)
            liar.shutdown()
        assert done.returncode == REFUSED and complaint in done.stderr
        named = re.search(r"record (\d+) does not match", done.stderr)
        assert not named or int(named[1]) < first


def rewrite(old: bytes, new: bytes, records: list[dict[str, object]]) -> None:
    """Replaces text in shard 1 and recomputes the hashes. An extra record hides the shard's own head."""
    records.append({**records[-1], "sequence": len(records) + 1})
    previous = bytes(32)
    for row in records:
        packed = base64.b64decode(str(row["record"]))[:-32].replace(old, new) + previous
        row["record"] = base64.b64encode(packed).decode()
        previous = hashlib.blake2b(struct.pack(">QQ", 1, row["sequence"]) + packed, digest_size=32).digest()
