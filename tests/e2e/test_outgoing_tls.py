"""Feeds, callbacks and push insist on TLS 1.2, also on a machine whose OpenSSL settings allow less."""
import contextlib
import queue
import socket
import ssl
import threading

import pytest

import polls
from bridges import Bridge
from conftest import run, wait_until
from enrolled import enrol
from pki import Pki
from push_service import PushService, ask_push

LENIENT = """openssl_conf = init
[init]
ssl_conf = ssl
[ssl]
system_default = defaults
[defaults]
MinProtocol = TLSv1
CipherString = DEFAULT:@SECLEVEL=0
"""

pytestmark = pytest.mark.filterwarnings("ignore:ssl.TLSVersion")


class OldServer:
    """It speaks at most TLS 1.1, and notes why each handshake has failed."""

    def __init__(self, folder):
        Pki(folder).issue("old")
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.set_ciphers("ALL:@SECLEVEL=0")
        self.tls.minimum_version, self.tls.maximum_version = ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1
        self.tls.load_cert_chain(folder / "old.pem", folder / "old.key")
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.host = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.failures = queue.SimpleQueue()
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(OSError), self.listener:
            while True:
                connection = self.listener.accept()[0]
                try:
                    self.tls.wrap_socket(connection, server_side=True).close()
                except OSError as error:
                    self.failures.put(str(error))

    def refusal_await(self):
        """A client that accepted the version would go on to refuse the certificate."""
        wait_until(lambda: not self.failures.empty(), 60, "a handshake")
        assert "PROTOCOL" in self.failures.get()


@pytest.fixture
def old(tmp_path, monkeypatch):
    server = OldServer(tmp_path)
    (tmp_path / "openssl.cnf").write_text(LENIENT)
    monkeypatch.setenv("OPENSSL_CONF", str(tmp_path / "openssl.cnf"))
    yield server
    server.listener.shutdown(socket.SHUT_RDWR)


def test_a_feed(old):
    run("wardpostctl", "role", "preview", f"https://{old.host}/rota.ics", check=69)
    old.refusal_await()


def test_a_callback(old, make_playground, tmp_path, request):
    playground = make_playground("--bridges", "1")
    bridge = Bridge(playground)
    (bridge.credentials / "hospital.callback").touch(0o600)
    (bridge.credentials / "hospital.callback").write_text("secret")
    bridge.configure([{"name": "hospital", "callback_url": f"https://{old.host}/states",
                       "wctp_polling": False}])
    playground.restart(bridge.name, signal="TERM")
    request.addfinalizer(enrol(playground, tmp_path / "ann", "ann").stop)
    bridge.post(to="ann", text="Hb 6.1")
    old.refusal_await()


@pytest.mark.full
def test_a_push(old, make_playground, tmp_path, request):
    service = PushService(tmp_path)
    request.addfinalizer(service.close)
    run("wardpostctl", "keygen", "push", tmp_path / "push.key", check=0)
    playground = make_playground(settings={"gateway-1": service.settings(hosts=old.host)})
    ann, bob = (enrol(playground, tmp_path / name, name) for name in ("ann", "bob"))
    request.addfinalizer(ann.stop)
    request.addfinalizer(bob.stop)
    ann.online()
    bob.online()
    app = "https://ward.example/#notification="
    subscription = service.ask("subscribe", ask_push(bob, app=app)["server_key"])
    ask_push(bob, app=app, subscription={**subscription, "endpoint": f"https://{old.host}/bob"})
    bob.stop()
    wait_until(lambda: not polls.devices(playground, "bob")[0]["attached"], 30)
    ann.send("bob", "Hb 6.1", lane="stat")
    old.refusal_await()
