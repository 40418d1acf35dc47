"""Integrations with a certificate in place of a secret: standard clients connect with it, and only the device that it was made for."""
import json
import ssl
import subprocess
import time

import pytest

from conftest import need_program
from pki import Integration
from rawmqtt import DISCONNECT, Closed, Device

REFUSED = 65


@pytest.fixture
def engine(shared, unique, tmp_path):
    return Integration(shared, tmp_path / "engine", f"{unique('lab')}/engine")


def signed(folder, authority, name, *words):
    """A certificate for `name` by the authority whose files are DIR/NAME.pem and .key, made with openssl."""
    key, request, made = folder / "x.key", folder / "x.csr", folder / "x.pem"
    subprocess.run(["openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=" + name.replace("/", "\\/"),
                    "-keyout", key, "-out", request], check=True, capture_output=True)
    subprocess.run(["openssl", "x509", "-req", "-in", request, "-CA", f"{authority}.pem", "-CAkey", f"{authority}.key", "-CAcreateserial",
                    "-out", made, *words], check=True, capture_output=True)
    return made, key


@pytest.mark.parametrize("version", ["mqttv5", "mqttv311"])
def test_mosquitto_needs_no_user_name_and_no_password(shared, engine, unique, version):
    bob = shared.add_person(unique("bob"))
    certificate, key = engine.files
    assert key.stat().st_mode & 0o777 == 0o600
    for user in ([], ["-u", engine.name]):
        done = subprocess.run([str(word) for word in (
            need_program("mosquitto_pub"), "-h", "localhost", "-p", shared.endpoint("mqtts")[1], "--cafile", shared.dir / "ca.pem",
            "--cert", certificate, "--key", key, "-V", version, "-i", "engine", "-q", "1", *user, "-t", f"wp/v1/to/{bob[0].split('/')[0]}", "-m", "hello")],
            capture_output=True, text=True, timeout=60)
        assert done.returncode == 0, done.stderr
    assert shared.wardpost(bob[0], "inbox").stdout.count("hello") == 2


def test_a_long_chain_is_not_even_decoded(shared, engine, tmp_path):
    certificate, key = engine.files
    long = tmp_path / "long.pem"
    authority = (shared.dir / "authority/clients.pem").read_text()
    long.write_text(certificate.read_text() + 5 * authority)
    with engine.connect((long, key)) as device:
        assert device.connack.code == 0
    long.write_text(certificate.read_text() + 30 * authority)
    with pytest.raises((Closed, OSError)):
        engine.connect((long, key))


@pytest.mark.full
def test_who_shows_a_wrong_certificate_is_told_why(shared, engine, unique, tmp_path):
    failures = shared.metric("gateway-1", "wardpost_gateway_auth_failures_total")
    authority = shared.dir / "authority/clients"
    ended = signed(tmp_path, authority, engine.name, "-days", "0")  # OpenSSL 3.5 makes none that ends before it begins
    time.sleep(1.1)  # it is good for the second in which it was made
    assert "renew it with wardpostctl device certificate" in engine.refusal(ended)
    assert "is not of this cluster" in engine.refusal(signed(tmp_path, shared.dir / "ca", engine.name))
    # Of this authority, with the name of the device, but for a key that nobody registered.
    assert "the device was removed, or added with another" in engine.refusal(signed(tmp_path, authority, engine.name))
    assert "does not name user/device" in engine.refusal(signed(tmp_path, authority, "somebody"))
    other = Integration(shared, tmp_path / "other", f"{unique('ward')}/engine")
    assert "not that of the device's certificate" in engine.refusal(username=other.name)
    assert shared.metric("gateway-1", "wardpost_gateway_auth_failures_total") == failures + 5
    assert "the device's certificate has expired" in shared.log("gateway-1")
    # The hash of a public key is no secret: it opens nothing as a password.
    public = subprocess.run(["openssl", "x509", "-in", engine.files[0], "-noout", "-pubkey"], check=True, capture_output=True).stdout
    packed = subprocess.run(["openssl", "pkey", "-pubin", "-outform", "DER"], input=public, check=True, capture_output=True).stdout
    digest = subprocess.run(["openssl", "sha256", "-binary"], input=packed, check=True, capture_output=True).stdout
    for guess in (digest.hex(), digest.hex().upper()):
        with Device(shared.endpoint(), engine.name, guess) as device:
            assert device.connack.code == 0x86


def test_a_removed_device_is_cut_off_and_stays_out(shared, engine):
    with engine.connect() as device:
        assert device.connack.code == 0
        shared.ctl("device", "remove", engine.name)
        assert device.wait(DISCONNECT).user("wp-error") == "not-found"
    assert "the device was removed" in engine.refusal()
    before = engine.files[1].read_text()
    engine.certify()  # added again, with another key: the old one may have been stolen
    assert engine.files[1].read_text() != before
    with engine.connect() as device:
        assert device.connack.code == 0


def test_a_certificate_is_renewed_for_the_same_key(shared, engine):
    certificate, key = engine.files
    before = certificate.read_text(), key.read_text()
    assert "already" in engine.certify(check=REFUSED).stderr
    assert (certificate.read_text(), key.read_text()) == before
    assert json.loads(engine.certify("--renew", certificate).stdout)["key"] is None
    assert key.read_text() == before[1] and certificate.read_text() != before[0]
    with engine.connect() as device:
        assert device.connack.code == 0
    assert "does not contain a certificate" in engine.certify("--renew", key, check=64).stderr
    assert "--csr cannot be combined with --renew" in engine.certify("--renew", key, "--csr", key, check=64).stderr
    other = signed(key.parent, shared.dir / "authority/clients", "lab/other")[0]
    assert "was issued to \"lab/other\"" in engine.certify("--renew", other, check=64).stderr


def test_a_failure_leaves_no_device_without_its_key(shared, unique, tmp_path):
    name = f"{unique('lab')}/engine"
    shared.ctl("user", "add", name.split("/")[0])
    broken = tmp_path / "authority"
    broken.mkdir()
    (broken / "clients.key").write_text("")
    words = ("device", "certificate", name)
    assert "cannot sign with" in shared.ctl(*words, "--ca", broken, check=None, cwd=tmp_path).stderr
    in_its_way = tmp_path / f"{name.replace('/', '@')}.key"
    in_its_way.mkdir()
    failed = shared.ctl(*words, check=None, cwd=tmp_path)  # the failure before added nothing
    assert failed.returncode != 0 and f"wardpostctl device remove {name}" in failed.stderr
    in_its_way.rmdir()
    shared.ctl("device", "remove", name)
    shared.ctl(*words, cwd=tmp_path)


def test_a_key_that_is_no_text_is_refused(shared, unique):
    """Else the device would get a secret."""
    shared.ctl("user", "add", unique("lab"))
    answer = shared.admin("POST", f"/v1/users/{unique('lab')}/devices", {"device": "engine", "key": 5}, check=400)
    assert "must be a string" in answer["message"]


@pytest.mark.full
def test_a_signing_request_keeps_the_key_where_it_is(shared, unique, tmp_path):
    name = f"{unique('lab')}/engine"
    shared.ctl("user", "add", name.split("/")[0])
    subprocess.run(["openssl", "req", "-new", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=whatever", "-keyout", "own.key", "-out", "own.csr"],
                   cwd=tmp_path, check=True, capture_output=True)
    shared.ctl("device", "certificate", name, "--csr", "own.csr", cwd=tmp_path)
    assert sorted(path.name for path in tmp_path.iterdir()) == [f"{name.replace('/', '@')}.pem", "own.csr", "own.key"]
    with Device(shared.endpoint("mqtts"), ca=shared.dir / "ca.pem", certificate=(tmp_path / f"{name.replace('/', '@')}.pem", tmp_path / "own.key")) as device:
        assert device.connack.code == 0
    refused = shared.ctl("device", "certificate", name, "--csr", "own.key", check=64, cwd=tmp_path)
    assert "is not a certificate signing request; create one with" in refused.stderr


def test_others_are_not_touched(shared, engine, unique):
    """Who has a password is known by it, with and without a certificate, of whatever authority."""
    alice = shared.add_person(unique("alice"))
    with Device(shared.endpoint("mqtts"), *alice, ca=shared.dir / "ca.pem") as device:
        assert device.connack.code == 0
    with engine.connect(None, *alice) as device:
        assert device.connack.code == 0
    with Device(shared.endpoint("mqtts"), ca=shared.dir / "ca.pem") as device:
        assert device.connack.code == 0x86


def test_a_resumed_session_is_judged_anew(shared, engine):
    context = ssl.create_default_context(cafile=str(shared.dir / "ca.pem"))
    context.load_cert_chain(*map(str, engine.files))
    with Device(shared.endpoint("mqtts"), context=context) as device:
        assert device.connack.code == 0
        session = device.socket.session
    with Device(shared.endpoint("mqtts"), context=context, session=session) as device:
        assert device.socket.session_reused and device.connack.code == 0
    shared.ctl("device", "remove", engine.name)
    with Device(shared.endpoint("mqtts"), context=context, session=session) as device:
        assert device.connack.code == 0x86


def test_without_an_authority_it_is_said_what_to_do(shared, unique, tmp_path):
    shared.ctl("user", "add", unique("lab"))
    done = shared.ctl("device", "certificate", f"{unique('lab')}/x", "--ca", tmp_path / "none", check=66, cwd=tmp_path)
    assert "wardpostctl ca init" in done.stderr
    done = shared.ctl("device", "certificate", f"{'a' * 40}/{'b' * 40}", check=64, cwd=tmp_path)
    assert "too long for a certificate" in done.stderr
