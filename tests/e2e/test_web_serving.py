"""Gateways serve the web app, playgrounds set that up, and enrolment links open it.

The app here is a stand-in.
"""
import gzip
import http.client
import json
import os
import shutil
import socket
import ssl
import urllib.parse

import pytest

from conftest import BIN, SLOW, run, wait_until
from rawmqtt import Device

SCRIPT = "app-0123456789abcdef.js"
FILES = {"index.html": "text/html; charset=utf-8", "sw.js": "text/javascript; charset=utf-8",
         SCRIPT: "text/javascript; charset=utf-8", "app-ABCD2345.css": "text/css; charset=utf-8",
         "wardpost-0123456789abcdef.wasm": "application/wasm",
         "manifest.webmanifest": "application/manifest+json",
         "icon-maskable.png": "image/png", "SHA256SUMS": "text/plain; charset=utf-8"}


def write_app(folder, version="one"):
    folder.mkdir(parents=True)
    for name in FILES:
        content = f"{name} {version}".encode()
        (folder / name).write_bytes(content)
        if not name.endswith(".png"):
            (folder / f"{name}.gz").write_bytes(gzip.compress(content))
    return folder


@pytest.fixture
def app(tmp_path, monkeypatch):
    monkeypatch.setenv("WARDPOST_WEB", str(write_app(tmp_path / "app")))
    return tmp_path / "app"


def fetch(url, path="/", method="GET", headers=None, context=None):
    """Returns the status, headers and body of one request."""
    address = urllib.parse.urlsplit(url).netloc
    connection = (http.client.HTTPSConnection(address, timeout=10 * SLOW, context=context) if context
                  else http.client.HTTPConnection(address, timeout=10 * SLOW))
    try:
        connection.request(method, path, headers=headers or {})
        response = connection.getresponse()
        return response.status, response.headers, response.read()
    finally:
        connection.close()


def test_every_gateway_of_a_playground_serves_the_app(app, make_playground):
    playground = make_playground("--gateways", "2")
    sockets = [f"ws://{gateway['ws']}" for gateway in playground.info["gateways"]]
    table = playground.ctl("playground", "status").stdout
    for gateway in playground.info["gateways"]:
        assert gateway["web"].startswith("http://localhost:") and gateway["web"] in table
        for url in (gateway["web"], gateway["web"].replace("localhost", "127.0.0.1")):
            status, headers, body = fetch(url)
            assert (status, body) == (200, b"index.html one")
            directives = headers["Content-Security-Policy"].split(";")
            policy = {name: values for name, *values in map(str.split, directives)}
            assert sorted(policy.pop("connect-src")) == sorted(["'self'", *sockets])
            assert policy == {
                **dict.fromkeys(["default-src", "frame-ancestors", "form-action", "base-uri"], ["'none'"]),
                **dict.fromkeys(["style-src", "worker-src", "manifest-src"], ["'self'"]),
                "script-src": ["'self'", "'wasm-unsafe-eval'"], "img-src": ["'self'", "blob:"]}
            assert headers["X-Content-Type-Options"] == "nosniff"
            assert "camera=(self), microphone=(self)" in headers["Permissions-Policy"]
            assert "Strict-Transport-Security" not in headers
            config = json.loads(fetch(url, "/config.json")[2])
            assert sorted(config["gateways"]) == sorted(f"{one}/mqtt" for one in sockets)
    url = playground.node("gateway-1")["web"]
    with Device(playground.endpoint("ws", "gateway-2"), *playground.add_person("pager"),
                websocket={"headers": f"Origin: {url}\r\n"}) as device:
        assert device.connack.code == 0

    enrolment = playground.ctl_json("enrol", "ann")
    assert enrolment["web_link"] == enrolment["link"].replace("wardpost://enrol/", f"{url}/#")
    assert f"    {url}/#" in playground.ctl("enrol", "ann").stdout

    # A URL that the operator records replaces localhost, and stays until it is removed.
    record = ["ca", "gateways", "ward.example:8883", "--certificate", playground.dir / "ca.pem"]
    recorded = playground.ctl_json(*record, "--web", "https://ward.example/app/")
    assert recorded["web"] == "https://ward.example/app"
    for bad in ("http://ward.example", "ward.example", "https://ward.example/#x", "https://" + "a" * 300):
        assert "not a valid URL" in playground.ctl(*record, "--web", bad, check=65).stderr
    playground.ctl(*record)
    elsewhere = ["enrol", "ann", "--ca", playground.dir / "authority"]
    for words in (elsewhere, elsewhere[:2]):
        assert playground.ctl_json(*words)["web_link"].startswith("https://ward.example/app/#")
    playground.ctl(*record, "--web", "none")
    assert playground.ctl_json(*elsewhere)["web_link"] is None


def test_types_compression_caching_and_refusals(app, playground):
    url, compressed = playground.node("gateway-1")["web"], {"Accept-Encoding": "br, gzip;q=0.5"}
    for name, kind in FILES.items():
        status, headers, body = fetch(url, f"/{name}?query", headers=compressed)
        assert (status, headers["Content-Type"], headers["Vary"]) == (200, kind, "Accept-Encoding")
        assert headers["Content-Encoding"] == (None if name.endswith(".png") else "gzip")
        assert (gzip.decompress(body) if headers["Content-Encoding"] else body) == f"{name} one".encode()
        caching = "immutable" if name.startswith(("app-", "wardpost-")) else "no-cache"
        assert caching in headers["Cache-Control"]
    assert fetch(url, headers={"Accept-Encoding": "gzip;q=0, br"})[2] == b"index.html one"
    status, headers, body = fetch(url, "/sw.js", "HEAD")
    assert (status, headers["Content-Length"], body) == (200, str(len("sw.js one")), b"")
    cached = {"If-None-Match": headers["ETag"]}
    assert fetch(url, "/sw.js", headers=cached)[::2] == (304, b"")

    # A new version with the same sizes and modification times, in a new folder.
    before = (app / "sw.js").stat()
    shutil.rmtree(app)
    assert fetch(url)[0] == 404
    write_app(app, "two")
    os.utime(app / "sw.js", ns=(before.st_atime_ns, before.st_mtime_ns))
    assert fetch(url, "/sw.js", headers=cached)[::2] == (200, b"sw.js two")
    os.utime(app / "index.html.gz", (0, 0))
    assert fetch(url, headers=compressed)[2] == b"index.html two"

    (app.parent / "outside").write_text("private")
    (app / "link").symlink_to(app.parent / "outside")
    (app / ".hidden").write_text("private")
    write_app(app / "folder")
    os.mkfifo(app / "pipe")
    for path in ("/../outside", "/%2e%2e%2foutside", f"/{app.parent}/outside", "/link", "/.hidden", "/folder",
                 "/folder/sw.js", "/pipe", "/" + "a" * 5000):
        status, headers, _ = fetch(url, path)
        assert status == 404 and "Content-Security-Policy" in headers, path
    for method in ("POST", "PUT", "DELETE", "OPTIONS"):
        status, headers, _ = fetch(url, method=method)
        assert (status, headers["Allow"]) == (405, "GET, HEAD")


def test_only_the_worker_may_connect_to_gateways_that_are_added_later(app, make_playground):
    worker = "worker-0123456789abcdef.js"
    for name in (worker, "worker-page.html"):
        (app / name).write_text("")
    url = make_playground().node("gateway-1")["web"]
    for name in (worker, "worker-page.html", SCRIPT, "sw.js"):
        policy = fetch(url, f"/{name}")[1]["Content-Security-Policy"]
        assert "default-src 'none'" in policy
        assert ("wss:" in policy.split()) == (name == worker)


def test_https_follows_a_reload_and_connections_are_bounded(app, make_playground):
    settings = {"web.https": "127.0.0.1:0", "web.connections_max": 2}
    playground = make_playground(settings={"gateway-1": settings})
    other = make_playground(start=False)
    url = "https://" + playground.log("gateway-1").split("protocol=https address=")[1].split()[0]
    own, others = (ssl.create_default_context(cafile=one.dir / "ca.pem") for one in (playground, other))
    status, headers, body = fetch(url, context=own)
    assert (status, body) == (200, b"index.html one") and "max-age" in headers["Strict-Transport-Security"]
    old = ssl.create_default_context(cafile=playground.dir / "ca.pem")
    old.maximum_version = ssl.TLSVersion.TLSv1_2
    with pytest.raises((ssl.SSLError, ConnectionError)):
        fetch(url, context=old)

    playground.ctl("ca", "gateways", "localhost:1", "--certificate", other.dir / "ca.pem")
    playground.ctl("ca", "publish")
    wait_until(lambda: "event=gateway_list" in playground.log("gateway-1"), what="the new CA")
    steps = ("tls.pem", "certificate_kept", own), ("tls.key", "certificate_reloaded", others)
    for name, event, context in steps:
        shutil.copy(other.dir / "gateway-1" / name, playground.dir / "gateway-1")
        playground.kill("gateway-1", "HUP")
        wait_until(lambda: event in playground.log("gateway-1"), what=event)
        assert fetch(url, context=context)[0] == 200

    # A third connection is served only when one of the first two ends.
    address = "127.0.0.1", urllib.parse.urlsplit(playground.node("gateway-1")["web"]).port
    with socket.create_connection(address) as first, socket.create_connection(address), \
            socket.create_connection(address, timeout=0.3) as third:
        third.sendall(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
        with pytest.raises(TimeoutError):
            third.recv(100)
        first.close()
        third.settimeout(10 * SLOW)
        assert third.recv(100).startswith(b"HTTP/1.1 200")


def test_an_existing_playground_gains_the_app_and_survives_its_loss(make_playground, tmp_path, monkeypatch):
    monkeypatch.setenv("WARDPOST_WEB", "")
    playground = make_playground()
    assert playground.node("gateway-1")["web"] is None
    assert playground.ctl_json("enrol", "ann")["web_link"] is None
    monkeypatch.setenv("WARDPOST_WEB", str(tmp_path))
    assert "index.html" in playground.ctl("playground", "up", check=66).stderr
    playground.kill("gateway-1")
    for version in ("one", "two"):
        monkeypatch.setenv("WARDPOST_WEB", str(write_app(tmp_path / version, version)))
        assert fetch(playground.up().node("gateway-1")["web"])[2] == f"index.html {version}".encode()
    shutil.rmtree(tmp_path / "two")
    playground.restart("gateway-1")
    assert "web_app_missing" in playground.log("gateway-1")
    config = playground.dir / "gateway-1/gateway.yaml"
    assert "index.html" in run("wardpost-gateway", "--check-config", "--config", config, check=78).stderr


@pytest.mark.parametrize("programs, folder",
                         [("usr/bin", "usr/share/wardpost/web"), ("build/any/bin", "build/web")])
def test_the_app_is_found_beside_the_program(programs, folder, tmp_path, monkeypatch):
    monkeypatch.delenv("WARDPOST_WEB", raising=False)
    (tmp_path / programs).mkdir(parents=True)
    program = shutil.copy(BIN / "wardpostctl", tmp_path / programs)
    app = write_app(tmp_path / folder)
    done = run(program, "playground", "up", "--dir", tmp_path / "p", "--no-start", "--allow-volatile",
               "--gateways", "2", "--port-base", "21000", "--json", check=0)
    urls = [one["web"] for one in json.loads(done.stdout)["gateways"]]
    assert urls == ["http://localhost:21205", "http://localhost:21215"]
    assert (tmp_path / "p/web").resolve() == app.resolve()


@pytest.mark.parametrize("settings, message", [
    ({"web.http": "0.0.0.0:8080"}, "loopback only"),
    ({"web.http": "''"}, "needs web.https or web.http"),
    ({"web.root": "''"}, "needs web.root"),
    ({"web.https": "0.0.0.0:443", "web.gateways": "''"}, "needs web.gateways"),
    *[({"web.gateways": f"wss://a.example/mqtt, {url}"}, f'not "{url}"')
      for url in ("ws://b.example", "https://b.example", "wss://b.example;script-src",
                  "wss://b.example:70000", "wss://*")],
])
def test_an_invalid_setting_is_reported(app, make_playground, settings, message):
    config = make_playground(settings={"gateway-1": settings}, start=False).dir / "gateway-1/gateway.yaml"
    assert message in run("wardpost-gateway", "--check-config", "--config", config, check=78).stderr
