"""The tarball on glibc 2.34, in a system without other libraries that keeps its CAs where RHEL does."""
import contextlib
import os
import pathlib
import queue
import runpy
import shutil
import socket
import ssl
import threading

import pytest

import conftest
import polls
from bridges import Bridge
from conftest import BIN, ROOT, run, wait_until
from enrolled import enrol
from pki import Pki
from push_service import PushService, ask_push
from slapd import PEOPLE, Slapd

SYSTEM = pathlib.Path(os.environ["WP_SYSTEM"])
TREE = SYSTEM / "elsewhere"
CA_BUNDLE = SYSTEM / "etc/pki/tls/certs/ca-bundle.crt"

make_playground, playground_folder = conftest.make_playground, conftest.playground_folder


def test_every_program_runs():
    assert run("chroot", SYSTEM, "/usr/bin/getconf", "GNU_LIBC_VERSION").stdout == "glibc 2.34\n"
    release = (TREE / "VERSION").read_text().partition("+")[0]
    # wardpost-journal is a script for bash, which debian.sh runs.
    for name in {path.name for path in BIN.iterdir()} - {"wardpost-journal"}:
        assert run(name, "--version", check=0, env={**os.environ, "LD_BIND_NOW": "1"}).stdout.split()[:2] == [
            name, release]
    run("chroot", SYSTEM, "/usr/bin/ld.so", "--list", "/elsewhere/lib/libwardpost.so.0", check=0)


def test_a_playground_delivers_a_stat(make_playground, tmp_path, request):
    playground = make_playground("--routers", "3", "--bridge")
    ann, bob = (enrol(playground, tmp_path / name, name) for name in ("ann", "bob"))
    request.addfinalizer(ann.stop)
    request.addfinalizer(bob.stop)
    playground.restart("router-1")
    ann.send("bob", "Bed 4", lane="stat")
    Bridge(playground).post(to="bob", text="Hb 6.1", lane="stat")
    wait_until(lambda: bob.texts("@ann") == ["Bed 4"] and bob.texts("@hospital") == ["Hb 6.1"], 60)


def test_each_library_is_listed_and_has_a_notice():
    docs = TREE / "share/doc/wardpost"
    lines = (docs / "components.txt").read_text().splitlines()
    rows = {words[0]: words[1:3] for words in map(str.split, lines) if words}
    notices = (docs / "third-party-notices").read_text()
    for library in (TREE / "lib/wardpost/bundled").iterdir():
        assert f"\n{' '.join(rows[library.name])}\n" in notices


def test_the_build_refuses_a_newer_glibc_and_names_what_it_lacks(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "tools")
    tool = runpy.run_path(ROOT / "tools/build-portable")
    (tmp_path / "new.c").write_text("#include <stdlib.h>\nint main(void) { return (int)arc4random(); }\n")
    run("cc", "-o", tmp_path / "new", tmp_path / "new.c", check=0)
    with pytest.raises(tool["Refused"], match=r"new needs GLIBC_2.36 \(arc4random\)"):
        tool["glibc_check"](tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(tool["Refused"], match="needs micromamba"):
        tool["machine_check"]()
    monkeypatch.setattr("platform.freedesktop_os_release", lambda: {"ID": "debian", "VERSION_ID": "13"})
    with pytest.raises(tool["Refused"], match="on Debian 12"):
        tool["machine_check"]()


class Server:
    """A TLS server that notes whether its client went on to send something."""

    def __init__(self, pki):
        pki.issue("server", "ca", "subjectAltName=IP:127.0.0.1")
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(pki.folder / "server.pem", pki.folder / "server.key")
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.host = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.outcomes = queue.SimpleQueue()
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(OSError), self.listener:
            while True:
                connection = self.listener.accept()[0]
                try:
                    with self.tls.wrap_socket(connection, server_side=True) as secure:
                        self.outcomes.put(bool(secure.recv(1)))
                except OSError:
                    self.outcomes.put(False)

    def was_trusted(self):
        return self.outcomes.get(timeout=60)


@pytest.fixture(params=[True, False], ids=["known CA", "other CA"])
def trusted(request):
    return request.param


@pytest.fixture
def server(tmp_path, trusted, monkeypatch):
    monkeypatch.delenv("SSL_CERT_FILE", raising=False)
    pki = Pki(tmp_path)
    pki.issue("ca")
    pki.issue("other")
    shutil.copy(tmp_path / ("ca.pem" if trusted else "other.pem"), CA_BUNDLE)
    made = Server(pki)
    yield made
    made.listener.shutdown(socket.SHUT_RDWR)


def test_a_feed_uses_the_systems_cas(server, trusted):
    run("wardpostctl", "role", "preview", f"https://{server.host}/rota.ics", check=69)
    assert server.was_trusted() == trusted


def test_a_bridges_login_uses_the_systems_cas(server, trusted, make_playground):
    playground = make_playground("--bridge")
    playground.configure("bridge-1", {"gateways.ca": "''", "gateways.addresses": server.host})
    playground.kill("bridge-1", "TERM")
    playground.ctl("playground", "start", "--node", "bridge-1", "--timeout", "2", check=None)
    assert server.was_trusted() == trusted


def test_a_callback_uses_the_systems_cas(server, trusted, make_playground, tmp_path, request):
    playground = make_playground("--bridge")
    bridge = Bridge(playground)
    (bridge.credentials / "hospital.callback").touch(0o600)
    (bridge.credentials / "hospital.callback").write_text("secret")
    bridge.configure([{"name": "hospital", "callback_url": f"https://{server.host}/", "wctp_polling": False}])
    playground.restart(bridge.name, signal="TERM")
    request.addfinalizer(enrol(playground, tmp_path / "ann", "ann").stop)
    bridge.post(to="ann", text="Hb 6.1")
    assert server.was_trusted() == trusted


def test_a_push_uses_the_systems_cas(server, trusted, make_playground, tmp_path, request):
    service = PushService(tmp_path)
    request.addfinalizer(service.close)
    run("wardpostctl", "keygen", "push", tmp_path / "push.key", check=0)
    playground = make_playground(settings={"gateway-1": service.settings(hosts=server.host, ca_file="")})
    ann, bob = (enrol(playground, tmp_path / name, name) for name in ("ann", "bob"))
    request.addfinalizer(ann.stop)
    request.addfinalizer(bob.stop)
    ann.online()
    bob.online()
    app = "https://ward.example/#notification="
    subscription = service.ask("subscribe", ask_push(bob, app=app)["server_key"])
    ask_push(bob, app=app, subscription={**subscription, "endpoint": f"https://{server.host}/bob"})
    bob.stop()
    wait_until(lambda: not polls.devices(playground, "bob")[0]["attached"], 30)
    ann.send("bob", "Hb 6.1", lane="stat")
    assert server.was_trusted() == trusted


def test_the_directory_uses_the_systems_cas(server, trusted, make_playground, tmp_path, request):
    slapd = Slapd(tmp_path / "slapd")
    request.addfinalizer(slapd.stop)
    slapd.add(f"uid=ann,{PEOPLE}", objectClass="inetOrgPerson", cn="Ann", sn="Ek")
    del slapd.defaults["ca_file"]
    if trusted:
        shutil.copy(slapd.folder / "ca.pem", CA_BUNDLE)
    done = make_playground().ctl("directory", "sync", "--config", slapd.settings(), check=None)
    assert (done.returncode, "cannot start TLS" in done.stderr) == ((0, False) if trusted else (69, True))
