"""The renewal of the gateways' certificates, as docs/operating.md describes it."""
import socket
import ssl
import time

import pytest

from conftest import run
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
    settings = {"web.https": "127.0.0.1:0", "web.root": str(pki.folder), "web.gateways": "wss://localhost/mqtt"}
    playground = make_playground(start=False, settings={"gateway-1": settings})
    pki.install(playground, "first", "issuing", "root")
    playground.up()
    expires_s = playground.metric("gateway-1", "wardpost_gateway_certificate_expires_timestamp_seconds")
    assert abs(expires_s - time.time() - 20 * DAY_S) < DAY_S, "the intermediate expires first"
    assert check_config(playground, 0) == ""

    pki.issue("stale", "issuing", days=-1)
    pki.issue("stale-ca", "root", CA, days=-1, renews="issuing")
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
