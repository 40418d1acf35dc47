"""wardpostctl reaches the routers over ssh. tests/install/test_relay.py covers accounts, roles and units."""
import contextlib
import http.server
import json
import os
import socketserver
import subprocess
import tempfile
import threading
import time
from pathlib import Path

import pytest

from conftest import BIN, AdminConnection, run, wait_until
from sshd import Network

ROUTERS = ["router-1", "router-2", "router-3"]


@contextlib.contextmanager
def network_of(*sockets):
    with (tempfile.TemporaryDirectory(dir="/tmp") as folder,
          contextlib.closing(Network(Path(folder), list(sockets))) as network):
        yield network


def ctl(network, words, hosts="r1,r2,r3", check=0):
    return run("wardpostctl", *words.split(), *(["--ssh", hosts] if hosts else []), check=check,
               env=network.environment, cwd=network.folder)


def ask(network, words, **options):
    return json.loads(ctl(network, f"{words} --json", **options).stdout)


class Handler(http.server.BaseHTTPRequestHandler):
    """Answers as a router does, but closes the connection on the requests that begin with `drops`."""
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        router, request = self.server, f"{self.command} {self.path}"
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        router.requests.append((request, self.headers["Wardpost-Person"]))
        if request.startswith(router.drops):
            self.close_connection = True
            return
        body = json.dumps({"node": router.name, "asked": router.name, "ready": True, "feature_level": 5,
                           "shards": [{"leader": router.leader}]}).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    do_POST = do_GET


class MockRouter(socketserver.ThreadingUnixStreamServer):
    daemon_threads = True

    def __init__(self, path):
        super().__init__(str(path), Handler)
        self.name, self.leader, self.drops, self.requests = path.name, "router-3", (), []
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()


@pytest.fixture
def mocked():
    with network_of(*map(Path, ROUTERS)) as network:
        network.routers = [MockRouter(network.folder / name) for name in ROUTERS]
        yield network
        for router in network.routers:
            router.shutdown()
            router.server_close()


def requests(network, start):
    return [row for router in network.routers for row in router.requests if row[0].startswith(start)]


@pytest.mark.full
def test_verbs_survive_a_frozen_a_stopped_and_a_restarted_router(make_playground):
    cluster = make_playground("--routers", "3", "--shards", "2", "--reactors", "1")
    with network_of(*(cluster.dir / name / "admin.sock" for name in ROUTERS)) as network:
        ctl(network, "cluster await-safe")
        ctl(network, "user add ann")
        cluster.add_user("ben")
        records = ask(network, "audit search")["records"]
        assert len(records) >= 2 and len({row["actor"] for row in records}) == 1
        assert [row["node"] for row in ask(network, "status")["routers"]] == ROUTERS
        assert "only in a playground" in ctl(network, "device wipe ann/phone --yes", check=64).stderr
        ctl(network, "backup create saved")
        ctl(network, "backup verify saved", hosts=None)

        def serves_without(name):
            done = ctl(network, "cluster status --json")
            view = json.loads(done.stdout)
            assert view["asked"] != name and "backup restore" not in done.stdout + done.stderr
            return all(row["leader"] not in (None, name) for row in view["shards"])

        used = ask(network, "cluster status")["asked"]
        cluster.kill(used, "STOP")
        wait_until(lambda: serves_without(used), 60, "new leaders")
        cluster.kill(used)
        ctl(network, "user add cleo")
        wait_until(lambda: ctl(network, "cluster status --check", check=None).returncode == 1, 60, "WARNING")
        assert "the router is not running" in ctl(network, f"status --node {used}", check=69).stderr
        assert "restore" not in ctl(network, "cluster status", hosts=f"r{used[-1]}", check=69).stderr
        cluster.start(used)
        ctl(network, "cluster await-safe")
        wait_until(lambda: len(ask(network, "user list")["users"]) == 3, 30, "all users")


def test_a_change_is_sent_once_and_a_read_moves_on(mocked):
    for router in mocked.routers:
        router.drops = ("POST", "GET /v1/cluster")
    assert "may or may not have been made" in ctl(mocked, "user add ann", check=75).stderr
    assert len(requests(mocked, "POST")) == 1
    ctl(mocked, "shard list", check=75)
    assert len(requests(mocked, "GET /v1/cluster")) == 3


def test_a_change_is_sent_once_on_a_reused_socket(mocked):
    router = mocked.routers[0]
    router.drops = "POST"
    ctl(mocked, "user deactivate ann --socket router-1", hosts=None, check=75)
    assert router.requests[0][0].startswith("GET") and len(requests(mocked, "POST")) == 1


def test_a_change_goes_to_the_router_that_a_refusal_names(mocked, monkeypatch):
    def refuse(handler):
        handler.rfile.read(int(handler.headers.get("Content-Length", 0)))
        handler.wfile.write(b'HTTP/1.1 421 \r\nContent-Length: 22\r\n\r\n{"leader": "router-3"}')

    monkeypatch.setattr(Handler, "do_POST",
                        lambda self: self.do_GET() if self.server.name == "router-3" else refuse(self))
    ctl(mocked, "node remove router-1")
    assert requests(mocked, "POST") == [("POST /v1/nodes/router-1/remove", None)]


def test_a_router_without_leaders_is_the_last_choice(mocked):
    mocked.routers[0].leader = None
    wait_until(lambda: ask(mocked, "cluster status")["asked"] != "router-1", 30, "another router")
    for name in "r2", "r3":
        mocked.machines[name].admin_socket.unlink()
    assert ask(mocked, "cluster status")["asked"] == "router-1"


def test_failed_machines_are_skipped_and_named(mocked):
    mocked.machines["r1"].running.clear()
    (mocked.folder / "r2.keys").write_text("")
    assert ask(mocked, "cluster status")["asked"] == "router-3"
    assert (mocked.folder / f"wardpost-ssh-{os.geteuid()}/router").read_text().rstrip("\0") == "r3"
    mocked.machines["r3"].admin_socket.unlink()
    told = ctl(mocked, "cluster status", hosts="r2, r3", check=69).stderr
    print(told)
    assert "Permission denied" in told and "r3: wardpostctl: the router is not running" in told
    assert "restore" not in told
    done = ctl(mocked, "cluster status --check", hosts="r2, r3", check=3)
    print(done.stdout)
    assert done.stdout.startswith("WARDPOST UNKNOWN - ") and "Permission denied" in done.stdout
    assert done.stderr == ""


def configure(network, text):
    config = network.folder / "config"
    config.write_text(f"{text}\nHost *\n{config.read_text()}")


def test_settings_for_a_tunnel_or_a_terminal_are_overridden(mocked):
    configure(mocked, "SessionType none\nStdinNull yes\nForkAfterAuthentication yes\nRequestTTY force")
    ctl(mocked, "user add ann", hosts="r1")


def log_in(network):
    configure(network, f"ControlMaster auto\nControlPath {network.folder}/own-%p\nControlPersist 600")
    subprocess.run(["ssh", "-T", "r1"], env=network.environment, stdin=subprocess.DEVNULL, check=True)


def test_a_connection_that_the_user_has_opened_is_used(mocked):
    log_in(mocked)
    (mocked.folder / "r1.keys").write_text("")  # As with a second factor, no login succeeds unattended.
    ctl(mocked, "user add ann", hosts="r1")


@pytest.mark.parametrize("opener", ["user", "command"])
def test_a_new_login_overtakes_a_silent_shared_connection(mocked, opener):
    if opener == "user":
        log_in(mocked)
    else:
        ctl(mocked, "cluster status --json", hosts="r1")
    with mocked.machines["r1"].silenced():
        ctl(mocked, "user add ann", hosts="r1")
    assert len(requests(mocked, "POST")) == 1


@pytest.mark.full
def test_a_silent_shared_connection_is_named_if_no_new_login_succeeds(mocked):
    log_in(mocked)
    (mocked.folder / "r1.keys").write_text("")
    with mocked.machines["r1"].silenced():
        told = ctl(mocked, "user add ann", hosts="r1", check=69).stderr
    print(told)
    assert "ssh -O exit r1" in told and "Permission denied" in told
    assert len(mocked.machines["r1"].logins) == 2
    ctl(mocked, "user add ann", hosts="r1")  # The connection was left open, and works again.


def test_a_refused_login_is_not_repeated_at_once(mocked):
    """sshd blocks an address whose logins are refused more often than once in 5 s."""
    (mocked.folder / "r1.keys").write_text("")
    mocked.routers[1].drops = "GET /v1/cluster"
    began = time.monotonic()
    ctl(mocked, "shard list", hosts="r1,r2", check=75)
    assert len(requests(mocked, "GET /v1/cluster")) == 3
    assert len(mocked.machines["r1"].logins) <= 1 + (time.monotonic() - began) // 5


def test_a_dropped_connection_points_to_sshd(mocked, monkeypatch):
    monkeypatch.setattr(mocked.machines["r1"], "finish_request",
                        lambda request, address: request.sendall(b"Not allowed at this time\r\n"))
    assert "sshd may block this address" in ctl(mocked, "user add ann", hosts="r1", check=69).stderr


def test_the_help_desk_logs_in_once_and_names_the_person(mocked):
    path = mocked.folder / "console"

    def add_user():
        with contextlib.closing(AdminConnection(str(path), 60)) as connection:
            request = json.dumps({"verb": "user add", "words": ["ann"], "options": []})
            connection.request("POST", "/api/run", request,
                               {"Host": "desk", "Origin": "https://desk", "X-Remote-User": "maria"})
            assert json.load(connection.getresponse())["status"] == 0

    words = [BIN / "wardpostctl", "console", "--ssh", "r1", "--listen", path, "--url", "https://desk"]
    with subprocess.Popen(words, env=mocked.environment, stdout=subprocess.PIPE) as console:
        try:
            assert console.stdout.readline()
            add_user()
            add_user()
        finally:
            console.terminate()
    assert requests(mocked, "POST") == [("POST /v1/users", "maria")] * 2
    assert len(mocked.machines["r1"].logins) == 1


def test_a_directory_that_others_can_write_is_not_used(mocked):
    (shared := mocked.folder / f"wardpost-ssh-{os.geteuid()}").mkdir()
    shared.chmod(0o777)
    ctl(mocked, "user add ann")
    assert not list(shared.iterdir())


def test_the_inventory_names_the_routers(mocked):
    rows = [{"name": name, "role": name[:-2], "address": f"127.0.0.{name[-1]}"}
            for name in [*ROUTERS, "gateway-1"]]
    (mocked.folder / "inventory.yaml").write_text(f"public_name: localhost\nmachines: {json.dumps(rows)}\n")
    ctl(mocked, "cluster init inventory.yaml", hosts=None)
    ctl(mocked, "cluster recover --lost router-1", hosts=None, check=66)
    assert not requests(mocked, "")
    ctl(mocked, "user add ann", hosts=None)

    ctl(mocked, "status --node router-2", hosts=None)
    mocked.routers[1].name = "router-9"
    assert ctl(mocked, "status --node router-2", hosts=None, check=66).stdout == ""
    (mocked.folder / "wardpost-cluster/hosts.json").write_text("{}")
    assert "cluster init again" in ctl(mocked, "user list", hosts=None, check=66).stderr
    (mocked.folder / "playground").mkdir()
    assert "not the real cluster" in ctl(mocked, "user list", hosts=None, check=None).stderr


def test_wrong_command_lines(mocked):
    for hosts in ",", "-v", "r1;r2", "router-1=", "r" * 400, "r1," * 65:
        assert "invalid --ssh" in ctl(mocked, "user list", hosts, check=64).stderr
    for words in "user list --socket x", "user list --dir x", "cluster recover", "backup restore x", "relay":
        assert "--ssh" in ctl(mocked, words, check=64).stderr
