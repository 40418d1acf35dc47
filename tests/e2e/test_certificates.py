"""The renewal of the gateways' certificates, as docs/operator/certificates.md describes it."""
import socket
import ssl
import time

import pytest

from conftest import run, wait_until
from persons import Person
from pki import CA, Pki, reload, tls_address

DAY_S = 86400


@pytest.fixture
def pki(tmp_path):
    made = Pki(tmp_path)
    made.issue("root", days=60)
    made.issue("issuing", "root", CA, days=20)
    made.issue("first", "issuing")
    return made


def check_config(playground, check):
    config = playground.dir / "gateway-1/gateway.yaml"
    return run("wardpost-gateway", "--check-config", "--config", config, check=check).stderr


def record(playground, chain, address="localhost:1", check=0):
    return playground.ctl("ca", "gateways", address, "--certificate", chain, check=check).stderr


def test_bad_files_are_named_and_the_working_certificate_stays(make_playground, pki):
    (pki.folder / "index.html").touch()
    settings = {"web.https": "127.0.0.1:0", "web.root": str(pki.folder),
                "web.gateways": "wss://localhost/mqtt"}
    playground = make_playground(start=False, settings={"gateway-1": settings})
    pki.install(playground, "first", "issuing", "root")
    playground.up()
    expires_s = playground.metric("gateway-1", "wardpost_gateway_certificate_expires_timestamp_seconds")
    assert abs(expires_s - time.time() - 20 * DAY_S) < DAY_S, "the intermediate expires first"
    assert check_config(playground, 0) == ""

    pki.issue("stale", "issuing", expired=True)
    pki.issue("stale-ca", "root", CA, expired=True, renews="issuing")
    pki.issue("impostor")
    pki.issue("foreign", "impostor")
    pki.issue("locked", "issuing")
    pki.openssl("pkey", "-in", "locked.key", "-aes256", "-passout", "pass:made-up", "-out", "encrypted")
    (pki.folder / "encrypted").replace(pki.folder / "locked.key")
    for names, problem in ((("stale", "issuing", "root"), "expired on"),
                           (("first", "stale-ca", "root"), "certificate 2"),
                           (("foreign", "impostor"), "would cut enrolled devices off"),
                           (("first", "root"), "would cut enrolled devices off"),
                           (("locked", "issuing", "root"), "is encrypted")):
        pki.install(playground, *names)
        assert problem in check_config(playground, 78)
        result = reload(playground)
        assert result.startswith("kept") and problem in result

    web = playground.log("gateway-1").split("protocol=https address=")[1].split()[0]
    context = ssl.create_default_context(cafile=pki.folder / "root.pem")
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    for address in (tls_address(playground), web):
        with socket.create_connection(("127.0.0.1", int(address.rpartition(":")[2]))) as plain, \
                context.wrap_socket(plain, server_hostname="localhost") as tls:
            assert tls.getpeercert()["subject"] == ((("commonName", "first"),),)

    pki.install(playground, "first", "issuing")
    assert "warning" in check_config(playground, 0)

    whole = pki.chain("first", "issuing", "root")
    assert record(playground, whole) == ""
    assert "expired on" in record(playground, pki.chain("stale", "issuing", "root"), check=65)
    assert "hostname mismatch" in record(playground, whole, "ward.invalid:1").lower()
    assert "does not end with a root" in record(playground, pki.chain("first", "issuing"))
    assert "would cut enrolled devices off" in record(playground, pki.chain("foreign", "impostor"))


@pytest.mark.full
def test_a_device_follows_every_renewal(make_playground, pki, request):
    playground = make_playground("--gateways", "2", start=False)
    for gateway in ("gateway-1", "gateway-2"):
        pki.install(playground, "first", "issuing", "root", gateway=gateway)
    playground.up("--gateways", "2")
    address = tls_address(playground)
    record(playground, pki.chain("first", "issuing", "root"), address)
    noor = Person(pki.folder / "noor")
    request.addfinalizer(lambda: noor.wardpost("stop", check=None))
    noor.wardpost("enrol", playground.ctl_json("enrol", "noor", "--ca", playground.dir / "authority")["link"])

    def status():
        return noor.wardpost("status", check=None).stdout

    def connect(expected="is online"):
        noor.wardpost("stop")
        wait_until(lambda: expected in status(), what=expected)

    def renew(*names, gateway="gateway-1"):
        pki.install(playground, *names, gateway=gateway)
        assert reload(playground, gateway).startswith("reloaded")

    def publish(*words):
        serial = playground.ctl_json("ca", "publish", *words)["serial"]
        for gateway in ("gateway-1", "gateway-2"):
            wait_until(lambda g=gateway: f"serial={serial}" in playground.log(g), what="the list")
        connect()
        wait_until(lambda: f"serial={serial}" in (noor.path / "agent.log").read_text(), what="its arrival")

    # The root is renewed with the same key; then comes a new intermediate, in a file without the root.
    pki.issue("root-2", renews="root", days=90)
    renew("first", "issuing", "root-2")
    connect()
    pki.issue("issuing-2", "root-2", CA)
    pki.issue("second", "issuing-2")
    renew("second", "issuing-2")
    connect()

    # A new CA is announced, installed and recorded; then the old one is retired.
    pki.issue("other")
    pki.issue("third", "other")
    publish("--next", pki.chain("third", "other"))
    older = playground.admin("GET", "/v1/gateway-list")
    for gateway in ("gateway-1", "gateway-2"):
        renew("third", "other", gateway=gateway)
    connect()
    assert "would cut" not in record(playground, pki.chain("third", "other"), address)
    publish()
    playground.admin("POST", "/v1/gateway-list", older, check=409)

    # A mistaken address costs nothing, and the running device moves to the right one.
    record(playground, pki.chain("third", "other"), "localhost:1")
    publish()
    address = tls_address(playground, "gateway-2")
    assert "ca publish" in record(playground, pki.chain("third", "other"), address)
    publish()
    assert not playground.metric("gateway-2", "wardpost_gateway_connections")
    playground.kill("gateway-1")
    wait_until(lambda: playground.metric("gateway-2", "wardpost_gateway_connections"), what="the move")

    pki.install(playground, "second", "issuing-2", "root-2", gateway="gateway-2")
    assert reload(playground, "gateway-2").startswith("kept")
    playground.restart("gateway-2")
    connect("not trusted")
