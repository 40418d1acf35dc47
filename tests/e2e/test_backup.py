"""`wardpostctl backup create`, `backup verify` and `keygen backup` (docs/operator/backup.md)."""
import collections
import contextlib
import getpass
import hashlib
import http.server
import json
import os
import shutil
import pty
import socketserver
import struct
import subprocess
import sys
import threading
import time

import pytest

from conftest import BIN, ROOT, AdminConnection, run, wait_until
from rawmqtt import Device
from replicas import leaders
from small_disk import SmallDisk
from units import settings_of

USAGE, REFUSED, IO, TEMPORARY = 64, 65, 74, 75
METRIC = "wardpost_router_backup_last_success_timestamp_seconds"
HEADER_SIZE, CHECKSUM_SIZE, MAC_SIZE = 204, 16, 32
USER, DEVICE, ENROLLED = 2, 3, 20
NEVER_BACKED_UP = {0, 5, 6, 7, 8, 9, 10, 14, 15, 16, 18, 19, 21, 26, 28}
CROWD = {f"user-{number}": ["phone"] for number in range(2000)}  # Several chunks in each of two shards.


def tags_in(path, cluster):
    """Counts the shards' rows by tag, following the documented format and checking every MAC."""
    cluster_key = bytes.fromhex(next(cluster.dir.rglob("cluster.key")).read_text())
    key = hashlib.blake2b(digest_size=32, key=cluster_key, salt=b"\x06", person=b"wpbackup").digest()
    data, tags, offset = path.read_bytes(), collections.Counter(), HEADER_SIZE + CHECKSUM_SIZE
    while size := struct.unpack_from("<I", data, offset)[0]:
        chunk, mac = struct.unpack_from(f"{size - MAC_SIZE}s{MAC_SIZE}s", data, offset + 8)
        assert hashlib.blake2b(data[12:68] + chunk, digest_size=MAC_SIZE, key=key).digest() == mac
        row = 25
        while row < len(chunk):
            group, tag = struct.unpack_from(">IB", chunk, row + 8)
            tags.update([tag] if group else [])
            row += 8 + sum(struct.unpack_from("<II", chunk, row))
        offset += 8 + size + CHECKSUM_SIZE
    return tags


def verify(path, *options, check=0):
    return run("wardpostctl", "backup", "verify", path, *options, check=check, cwd="/")


@contextlib.contextmanager
def forwarded(cluster, router, midway):
    """A socket forwarded to the router. It calls midway() once, before the second chunk of shard 1."""
    pending, path = [midway], cluster.dir / "forwarded"

    class Handler(http.server.BaseHTTPRequestHandler):
        def forward(self):
            if self.path.endswith("/1/1") and pending:
                pending[0]()
                pending.clear()
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            with contextlib.closing(AdminConnection(cluster.node(router)["socket"], 60)) as connection:
                connection.request(self.command, self.path, body)
                answer = connection.getresponse()
                with contextlib.suppress(ConnectionError):
                    self.wfile.write(b"HTTP/1.0 %d -\r\n\r\n" % answer.status + answer.read())

        do_GET = do_POST = forward

    with socketserver.UnixStreamServer(str(path), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.02]).start()
        try:
            yield path
        finally:
            server.shutdown()
            path.unlink()
    assert not pending


@pytest.fixture
def crowded(make_playground):
    playground = make_playground("--shards", "2")
    playground.provision(CROWD)
    return playground


def test_a_backup_holds_the_directory_and_no_message(playground, people, tmp_path):
    people("ann").online()
    playground.ctl("enrol", "bob")
    playground.add_person("pager")
    playground.ctl("team", "add", "icu")
    with Device(playground.endpoint(), *playground.add_person("lab")) as lab:
        assert lab.publish("pager/stat", "potassium 6.9").code == 0
    path = tmp_path / "Monday é.backup"
    created = playground.ctl_json("backup", "create", path, umask=0)
    assert created["contents"].items() >= {"users": 4, "devices": 3, "teams": 1}.items()
    assert path.stat().st_mode & 0o777 == 0o600 and b"potassium" not in path.read_bytes()
    tags = tags_in(path, playground)
    assert tags[ENROLLED] == 1 and not NEVER_BACKED_UP & set(tags)
    assert json.loads(verify(path, "--json").stdout) == created
    audit = [(row["actor"], row["object"], row["outcome"]) for row in playground.ctl_json("audit", "show")]
    assert audit[-2:] == [(getpass.getuser(), step, "ok") for step in ("", "complete")]


def test_a_shard_is_read_as_of_one_moment(crowded, tmp_path):
    shards = {row["shard"]: row["users"] for row in crowded.admin("GET", "/v1/status")["shards"]}
    late = {f"late-{number}": ["phone"] for number in range(100)}
    with forwarded(crowded, "router-1", lambda: crowded.provision(late)) as socket:
        crowded.ctl("backup", "create", tmp_path / "b", "--socket", socket)
    after = {row["shard"]: row["users"] for row in crowded.admin("GET", "/v1/status")["shards"]}
    tags = tags_in(tmp_path / "b", crowded)
    assert tags[USER] == tags[DEVICE] == shards[1] + after[2] < sum(after.values())


@pytest.mark.full
def test_any_router_takes_it_and_all_report_its_time(make_playground, tmp_path):
    """With four routers, some lack a shard."""
    cluster = make_playground("--routers", "4", "--shards", "2")
    cluster.ctl("cluster", "await-safe")
    cluster.provision(CROWD)
    routers = [router["id"] for router in cluster.info["routers"]]
    assert min(cluster.admin("GET", "/v1/shards/1/digest", node=name)["rows"] for name in routers) == 0
    assert cluster.metric("router-1", METRIC) == 0
    for name in routers:
        socket = cluster.node(name)["socket"]
        created = cluster.ctl_json("backup", "create", tmp_path / "b", "--socket", socket)
        assert tags_in(tmp_path / "b", cluster)[USER] == len(CROWD)
    assert abs(created["time_ms"] / 1000 - time.time()) < 600
    cluster.down()
    cluster.up("--shards", "2")
    wait_until(lambda: {cluster.metric(name, METRIC) for name in routers} == {created["time_ms"] // 1000}, 30)


@pytest.mark.full
def test_it_outlasts_a_leader_but_needs_a_majority(make_playground, tmp_path):
    cluster = make_playground("--routers", "3", "--shards", "2")
    cluster.ctl("cluster", "await-safe")
    cluster.provision(CROWD)
    leader = wait_until(lambda: leaders(cluster).get(1), 30, "a leader")
    asked, other = sorted({"router-1", "router-2", "router-3"} - {leader})
    with forwarded(cluster, asked, lambda: cluster.kill(leader)) as socket:
        cluster.ctl("backup", "create", tmp_path / "b", "--socket", socket)
    assert tags_in(tmp_path / "b", cluster)[USER] == len(CROWD)
    cluster.kill(other)
    cluster.ctl("backup", "create", tmp_path / "c", "--timeout", "1", check=TEMPORARY)
    assert os.listdir(tmp_path) == ["b"]


def test_a_killed_backup_changes_nothing(crowded, tmp_path):
    path = tmp_path / "b"
    crowded.ctl("backup", "create", path)
    before, started = path.read_bytes(), []
    terminal, screen = pty.openpty()
    with forwarded(crowded, "router-1", lambda: wait_until(lambda: started)[0].kill()) as socket:
        words = [BIN / "wardpostctl", "backup", "create", path, "--socket", socket]
        started.append(subprocess.Popen(words, stderr=screen))
        assert started[0].wait(120) == -9
    assert b"\rBacking up shard 1 of 2, " in os.read(terminal, 4096)
    os.close(terminal)
    os.close(screen)
    assert path.read_bytes() == before and list(tmp_path.glob("[!.]*")) == [path]
    assert crowded.ctl_json("audit", "show")[-1]["what"] == "backup create"


def test_a_full_disk_changes_nothing(crowded, request, tmp_path):
    disk = SmallDisk(tmp_path / "disk")
    request.addfinalizer(disk.destroy)
    path = disk.path / crowded.ctl_json("backup", "create", disk.path)["file"]
    before = path.read_bytes()
    disk.fill(leave=len(before) // 2)
    for words in [path], [disk.path, "--keep", "1"]:
        assert "No space left" in crowded.ctl("backup", "create", *words, check=IO).stderr
        assert path.read_bytes() == before and sorted(os.listdir(disk.path)) == ["filler", path.name]


def test_encryption(crowded, tmp_path):
    path, key, public, other = (tmp_path / name for name in ("b", "key", "key.pub", "other"))
    for name in key, other:
        run("wardpostctl", "keygen", "backup", name, check=0)
    assert key.stat().st_mode & 0o777 == 0o600
    assert "never overwritten" in run("wardpostctl", "keygen", "backup", key, check=REFUSED).stderr
    public.write_text(public.read_text().replace("\n", "\r\n"), encoding="utf-16")
    created = crowded.ctl_json("backup", "create", path, "--encrypt-to", public)
    assert b"user-1999" not in path.read_bytes()
    assert json.loads(verify(path, "--secret-key", key, "--json").stdout) == created
    assert json.loads(verify(path, "--json").stdout) == {**created, "contents": None}
    assert "contents were not checked" in verify(path).stdout
    assert "wrong key" in verify(path, "--secret-key", other, check=REFUSED).stderr
    assert "is a public key" in verify(path, "--secret-key", public, check=REFUSED).stderr
    typo = "wardpost-backup-public-key " + "12" * 36
    for text, message in (key.read_text(), "is a secret key"), (typo, "mistyped"), ("", "not a backup key"):
        other.write_text(text)
        assert message in crowded.ctl("backup", "create", path, "--encrypt-to", other, check=REFUSED).stderr


def test_bad_files_and_destinations(shared, tmp_path):
    path = tmp_path / "b"
    shared.ctl("backup", "create", path)
    good = path.read_bytes()
    for message, data in {"is truncated": good[:-1], "is damaged": good[:300] + b"damage" + good[306:],
                          "newer version": good[:8] + b"\x02" + good[9:],
                          "not a Wardpost backup": b"key"}.items():
        path.write_bytes(data)
        assert message in verify(path, check=REFUSED).stderr
    os.mkfifo(tmp_path / "pipe")
    for name in "b", "pipe":
        assert "not replaced" in shared.ctl("backup", "create", tmp_path / name, check=REFUSED).stderr
    assert "No such file" in verify(tmp_path / "none", check=IO).stderr
    assert "No such file" in shared.ctl("backup", "create", f"{tmp_path}/none/", check=IO).stderr
    shared.ctl("backup", "create", tmp_path / "none", "--keep", "3", check=USAGE)
    assert path.read_bytes() == b"key" and sorted(os.listdir(tmp_path)) == ["b", "pipe"]


@pytest.mark.full
@pytest.mark.parametrize("copied", [False, True])
def test_a_backup_of_an_emptied_cluster_displaces_no_good_one(playground, tmp_path, copied):
    """A copy has lost the attribute with its counts, and is encrypted, so only its size is known."""
    folder, named = tmp_path / "backups", tmp_path / "named"
    folder.mkdir()
    playground.ctl("keygen", "backup", tmp_path / "key")
    playground.provision({f"u{number}": ["main"] for number in range(200)})
    for place in folder, named:
        playground.ctl("backup", "create", place, "--encrypt-to", tmp_path / "key.pub")
    good = {path: path.read_bytes() for path in (*folder.iterdir(), named)}
    for path in good if copied else ():
        path.unlink()
        path.write_bytes(good[path])
    playground.kill("router-1")
    shutil.rmtree(playground.dir / "router-1/data")
    playground.start("router-1")
    for _ in "empty", "with a user whom an import has added":
        for words in [named], [folder], [folder, "--keep", "1"]:
            assert "--displace" in playground.ctl("backup", "create", *words, check=REFUSED).stderr
        playground.ctl("user", "add", "ann", check=None)
    assert {path: path.read_bytes() for path in (*folder.iterdir(), named)} == good
    playground.ctl("backup", "create", folder, "--keep", "1", "--displace")
    assert [path.read_bytes() in good.values() for path in folder.iterdir()] == [False]
    playground.ctl("backup", "create", folder, "--keep", "1")


def test_the_timers_command_keeps_the_newest_files(shared, tmp_path):
    shared.ctl("user", "add", "backed-up", check=None)  # A backup without users deletes nothing.
    cluster = shared.ctl_json("backup", "create", tmp_path / "manual")["cluster"]
    old = [f"wardpost-{cluster}-202001{day:02}T040000Z.backup" for day in range(1, 21)]
    unrelated = [f"wardpost-{'0' * 16}-20190101T040000Z.backup", old[0] + ".saved", "manual"]
    for name in old + unrelated:
        (tmp_path / name).touch()
    unit = settings_of(ROOT / "deploy/systemd/wardpost-backup.service.in")
    command = unit["ExecStart"][0].replace("@WP_BINDIR@", '"$1"')
    command = command.replace("/run/wardpost-router/admin.sock", '"$2"')
    command = command.replace(f"/var/lib/{unit['StateDirectory'][0]}", ".")
    assert "/var/" not in command and "/run/" not in command
    script = f"{unit['Environment'][0]}; {command} --json"
    done = run("sh", "-c", script, "sh", BIN, shared.node("router-1")["socket"], check=0, cwd=tmp_path)
    new = tmp_path / json.loads(done.stdout)["file"]
    verify(new)
    assert set(os.listdir(tmp_path)) == {new.name, *old[-13:], *unrelated}


def test_rows_need_a_ticket(shared):
    ticket = shared.admin("POST", "/v1/backups")["ticket"]
    assert shared.admin("GET", f"/v1/backups/{ticket}/1/0")["chunk"]
    shared.admin("GET", f"/v1/backups/{ticket}/1/99", check=503)
    for path in f"{ticket[:-64]}{'0' * 64}/1/0", "x/1/0", f"{ticket}/9/0", f"{ticket}/-1/0", f"{ticket}/1/x":
        shared.admin("GET", f"/v1/backups/{path}", check=400)
    shared.admin("POST", "/v1/backups/complete", {}, check=400)
    shared.admin("POST", "/v1/policies/last_backup_s", {"value": "1"}, check=404)


AS_NOBODY = """
import os, socket, sys
os.setgroups([]), os.setgid(65534), os.setuid(65534)
connection = socket.socket(socket.AF_UNIX)
connection.connect("admin.sock")
connection.sendall(sys.argv[1].encode() + b" HTTP/1.0\\r\\nContent-Length: 0\\r\\n\\r\\n")
print(connection.makefile("rb").read())
"""


@pytest.mark.skipif(os.geteuid() != 0, reason="needs a second user")
def test_only_administrators_take_backups(make_playground):
    playground = make_playground(settings={"router-1": {"management.helpdesk_group": "nogroup"}})
    folder = playground.dir / "router-1"
    folder.chmod(0o755)
    ticket = playground.admin("POST", "/v1/backups")["ticket"]
    for request in "POST /v1/backups", f"GET /v1/backups/{ticket}/1/0", "POST /v1/backups/complete":
        answer = run(sys.executable, "-c", AS_NOBODY, request, cwd=folder, check=0).stdout
        assert "requires the admin role" in answer
