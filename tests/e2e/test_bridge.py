"""The bridge as a process: its listeners, credentials and limits, and `explain`."""
import contextlib
import http.client
import json
import re
import select
import smtplib
import socket
import ssl

import pytest

from bridges import PATIENT, Bridge
from conftest import SLOW, need_program, run, wait_until
from pki import Pki, reload

UNKNOWN = "/v1/messages/no-such-id"  # 404 for a sender, 401 for anybody else


@pytest.fixture
def bridge(make_playground):
    """Its playground is not running yet."""
    bridge = Bridge(make_playground("--bridge", start=False))
    bridge.configure(limits=PATIENT)
    return bridge


def curl(bridge, token, *words, ca=None):
    url = f"https://localhost:{bridge.endpoint('https')[1]}{UNKNOWN}"
    return run(need_program("curl"), "-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}",
               "--cacert", ca or bridge.playground.info["ca"], "-H", f"Authorization: Bearer {token}",
               *words, url).stdout


def is_closed(line):
    line.settimeout(30 * SLOW)
    with contextlib.suppress(ConnectionError):
        while line.recv(65536):
            pass
    return True


def test_credentials_and_certificates_are_replaced_without_a_restart(bridge, tmp_path):
    playground = bridge.playground.up()
    assert playground.info["bridges"][0]["token"] == bridge.token
    old, new = bridge.token, "n" * 32
    assert (curl(bridge, old), curl(bridge, new)) == ("404", "401")
    assert curl(bridge, old, "--tls-max", "1.2") == "404"

    pki = Pki(tmp_path)
    pki.issue("root")
    pki.issue("renewed", "root")
    pki.install(playground, "renewed", "root", gateway="bridge-1")
    (bridge.credentials / "hospital.token").write_bytes(f"\ufeff{new} \r\n".encode())
    assert reload(playground, "bridge-1").startswith("reloaded")
    root = tmp_path / "root.pem"
    assert (curl(bridge, old, ca=root), curl(bridge, new, ca=root)) == ("401", "404")

    (playground.dir / "bridge-1/tls.key").write_text("damaged")
    (bridge.credentials / "hospital.token").write_text("short")
    assert reload(playground, "bridge-1").startswith("kept")
    assert curl(bridge, new, ca=root) == "404"
    checked = run("wardpost-bridge", "--check-config", "--config", bridge.path, check=78)
    assert "16 characters" in checked.stderr
    assert old not in playground.log("bridge-1") and new not in playground.log("bridge-1")


def test_a_second_sender_logs_in_with_certificates_and_needs_tls(bridge):
    playground = bridge.playground.up()
    here = {"cwd": bridge.credentials}
    playground.ctl("user", "add", "lab")
    playground.ctl("device", "certificate", "lab/bridge-1", **here)
    written = playground.ctl_json("bridge", "secrets", "lab", "bridge-1", **here)["files"]
    assert written == ["lab@bridge-1.stat.secret", "lab.token"]
    bridge.configure([{"name": "lab", "protocols": "json"}])
    run("wardpost-bridge", "--check-config", "--config", bridge.path, check=0)
    playground.restart("bridge-1", signal="TERM")
    wait_until(lambda: bridge.metric("gateway_links_down") == 0, 60, "all four logins")
    lab = Bridge(playground, sender="lab")
    assert curl(lab, lab.token) == "404" and lab.request("GET", UNKNOWN)[0] == 401

    # One sender's lost access is loud, and leaves the others served.
    playground.ctl("device", "remove", "lab/bridge-1")
    wait_until(lambda: bridge.metric("gateway_links_down") == 1, 60, "the lost login")
    assert "event=gateway_down device=lab/bridge-1 " in playground.log("bridge-1")
    wait_until(lambda: playground.page("bridge-1", "/readyz")[0] == 200, 60, "readiness")
    playground.ctl("device", "certificate", "lab/bridge-1", **here)
    reload(playground, "bridge-1")
    wait_until(lambda: bridge.metric("gateway_links_down") == 0, 60, "the new login")


def test_limits_on_size_and_connections(bridge):
    bridge.configure(limits={"connections_max": 3})
    bridge.playground.up()

    def connect():
        return socket.create_connection(bridge.endpoint(), 30 * SLOW)

    def await_connections(count):
        wait_until(lambda: bridge.metric("connections") == count, 60, f"{count} connections")

    with connect() as line:  # The answer comes without the body.
        line.sendall(f"POST /v1/messages HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {bridge.token}\r\n"
                     f"Content-Length: {1 << 40}\r\n\r\n".encode())
        assert line.makefile("rb").readline().startswith(b"HTTP/1.1 413 ")
    for body in ([b" " * 65536] * 48, b" " * (8 << 20)):  # A list is sent in chunks.
        with contextlib.closing(http.client.HTTPConnection(*bridge.endpoint())) as line:
            line.request("POST", "/v1/messages", body, {"Authorization": f"Bearer {bridge.token}"})
            assert line.getresponse().status == 413
    await_connections(0)
    assert bridge.post(to="alice", text="x" * 16385, status=413)["error"] == "body-too-large"
    assert "is missing" in bridge.post(text="x", status=400)["message"]

    await_connections(0)
    with connect(), connect(), connect():
        await_connections(3)
        with connect() as line:
            assert is_closed(line)
    assert bridge.metric("connections_refused_total") == 1


def test_a_silent_or_trickling_connection_is_closed(bridge):
    bridge.configure(limits={"message_s": 1})
    bridge.playground.up()
    with socket.create_connection(bridge.endpoint("https")) as silent:
        with socket.create_connection(bridge.endpoint()) as slow:
            def trickle_fails():
                try:
                    slow.sendall(b"a")
                except ConnectionError:
                    return True
            with contextlib.suppress(ConnectionError):
                slow.sendall(b"POST /v1/messages HTTP/1.1\r\nX-Slow: ")
            wait_until(trickle_fails, 60, "the end of the connection")
        assert is_closed(silent)


def test_without_a_gateway_the_sender_is_told_to_repeat(bridge):
    bridge.configure(limits={"answer_ms": 200})
    playground = bridge.playground.up()
    playground.kill("gateway-1")
    assert bridge.post(to="alice", text="Potassium 6.8", lane="stat", status=503)["error"] == "unavailable"
    wait_until(lambda: playground.page("bridge-1", "/readyz")[0] == 503, 60, "the failing health check")
    log = playground.log("bridge-1")
    assert "event=page_deferred sender=hospital" in log and not re.search("Potassium|alice", log)


@pytest.mark.full
@pytest.mark.parametrize("node", ["gateway-1", "router-1"])
def test_a_mail_waits_out_an_outage(bridge, node):
    bridge.configure(limits={**PATIENT, "answer_ms": 200})
    playground = bridge.playground.up()
    playground.add_person("noor")
    with smtplib.SMTP("localhost", bridge.endpoint("smtp")[1], "relay", 90 * SLOW) as relay:
        relay.starttls(context=ssl.create_default_context(cafile=playground.info["ca"]))
        relay.login("hospital", bridge.token)
        relay.mail("fridge@ward.example")
        assert relay.rcpt("noor+stat@pager.example")[0] == 250
        assert relay.docmd("DATA")[0] == 354
        playground.kill(node)
        relay.send("Subject: Blood fridge 9 C\r\n\r\n.\r\n")
        assert not select.select([relay.sock], [], [], 7)[0], "it outlasts a gateway's 5 s"
        playground.start(node)
        assert relay.getreply()[0] == 250


@pytest.mark.parametrize("listen, sender, complaint", [
    ("http: '0.0.0.0:81', mllp: '[::1]:81'", "'json, hl7', addresses: 127.0.0.1", None),
    ("http: '0.0.0.0:81', mllp: '127.0.0.1:81'", "json, addresses: 127.0.0.1", "different ports"),
    ("http: '127.0.0.1:81'", "hl7, addresses: 127.0.0.1, mllp: '127.0.0.1:81'", "different ports"),
    ("http: '127.0.0.1:81'", "'json, hl7', addresses: 127.0.0.1", "no listener for hl7"),
    ("http: '127.0.0.1:81'", "json", "no listener for json"),
])
def test_the_check_finds_unusable_listeners(tmp_path, listen, sender, complaint):
    for name in ("lab.token", "lab@b.secret", "lab@b.stat.secret"):
        (tmp_path / name).touch(0o600)
        (tmp_path / name).write_text("0123456789abcdef")
    path = tmp_path / "bridge.yaml"
    path.write_text(f"node: b\ncredentials: {tmp_path}\ngateways: {{addresses: '127.0.0.1:1', tls: false}}\n"
                    f"listen: {{{listen}}}\nsenders: [{{name: lab, protocols: {sender}}}]\n")
    checked = run("wardpost-bridge", "--check-config", "--config", path, check=78 if complaint else 0)
    assert (complaint or "is valid") in checked.stderr + checked.stdout


def test_explain_needs_no_cluster(tmp_path):
    path = tmp_path / "page.json"
    path.write_text(json.dumps({"to": "4711", "text": "Bed 4\nK \x1b[2J6.8", "lane": "stat"}), "utf-16")
    shown = run("wardpost-bridge", "explain", path, check=0).stdout
    assert re.search(r"to: +4711\nlane: +stat\ntext: +Bed 4\n +K  \[2J6.8\nstatus: +200\n", shown), shown
    config = tmp_path / "bridge.yaml"
    config.write_text("{node: b, gateways: {addresses: 'ward:1'}, senders: [{name: a, protocols: wctp}]}")
    assert "protocols" in run("wardpost-bridge", "explain", path, "--config", config, check=65).stdout
    path.write_text('{"to": "4711"}')
    assert "the text is empty" in run("wardpost-bridge", "explain", path, check=65).stdout
    path.write_text("\0\1\2")
    assert "refused:" in run("wardpost-bridge", "explain", path, check=65).stdout
    run("wardpost-bridge", "explain", tmp_path / "missing", check=66)
    run("wardpost-bridge", "explain", check=64)
