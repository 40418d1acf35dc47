"""The manual's nginx example, under nginx: a gateway gets WebSocket requests and cannot serve code."""
import contextlib
import http.client
import http.server
import re
import socket
import ssl
import subprocess
import threading

import pytest

from conftest import ROOT, need_program, wait_until
from pki import Pki

UPGRADE = {"Upgrade": "WebSocket", "Connection": "keep-alive, Upgrade", "Sec-WebSocket-Version": "13",
           "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==", "Sec-WebSocket-Protocol": "mqtt"}
UNWANTED = {"Content-Type": "text/javascript", "Clear-Site-Data": '"*"', "Set-Cookie": "a=b",
            "Alt-Svc": 'h2=":1"', "Cache-Control": "max-age=9999", "Service-Worker-Allowed": "/",
            "X-Accel-Redirect": "/index.html"}


@contextlib.contextmanager
def nginx(folder, gateway_port):
    """Yields a function that makes one GET request and returns the response."""
    Pki(folder).issue("web")
    (folder / "index.html").write_text("the app")
    example = re.search(r"```nginx\n(.*?)```", (ROOT / "docs/operator/web.md").read_text(), re.S)[1]
    for old, new in (("listen 443", f"listen unix:{folder}/https"), ("/etc/wardpost", str(folder)),
                     ("/usr/share/wardpost/web", str(folder)),
                     ("127.0.0.1:8080", f"127.0.0.1:{gateway_port}")):
        assert old in example
        example = example.replace(old, new)
    paths = "".join(f"{kind}_temp_path {folder}/{kind};"
                    for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (folder / "nginx.conf").write_text(
        f"daemon off; master_process off; pid {folder}/pid; events {{}}\n"
        f"http {{ access_log off; {paths} {example} }}")
    context = ssl.create_default_context(cafile=folder / "web.pem")
    context.check_hostname = False

    def get(path, headers):
        connection, line = http.client.HTTPConnection("ward.example"), socket.socket(socket.AF_UNIX)
        line.settimeout(30)
        line.connect(str(folder / "https"))
        connection.sock = context.wrap_socket(line)
        with contextlib.closing(connection):
            connection.request("GET", path, headers=headers)
            response = connection.getresponse()
            response.body = b"" if response.status == 101 else response.read()
            return response

    command = [need_program("/usr/sbin/nginx"), "-e", "stderr", "-c", folder / "nginx.conf"]
    with subprocess.Popen(command) as process:
        try:
            wait_until((folder / "pid").exists, 30, "nginx")
            yield get
        finally:
            process.terminate()


@pytest.fixture
def folder(tmp_path_factory):
    """Its path is short enough for a Unix socket."""
    return tmp_path_factory.mktemp("nginx")


def test_a_websocket_reaches_the_gateway(shared, folder):
    with nginx(folder, shared.endpoint("ws")[1]) as get:
        assert get("/", {}).body == b"the app"
        response = get("/mqtt", UPGRADE)
        assert response.status == 101
        assert response.headers["Sec-WebSocket-Accept"] == "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="
        assert response.headers["Sec-WebSocket-Protocol"] == "mqtt"


def test_a_gateway_cannot_serve_a_script(folder):
    asked = []

    class Gateway(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            asked.append(self.path)
            self.send_response(200)
            for header in UNWANTED.items():
                self.send_header(*header)
            self.end_headers()
            self.wfile.write(b"// from the gateway")

    gateway = http.server.HTTPServer(("127.0.0.1", 0), Gateway)
    with gateway, nginx(folder, gateway.server_port) as get:
        threading.Thread(target=gateway.serve_forever, args=(0.05,), daemon=True).start()
        for path, headers in (("/mqtt", {}), ("/mqtt?x.js", {}), ("/mqtt", {"Upgrade": "h2c"}),
                              ("/mqtt/x.js", UPGRADE)):
            assert get(path, headers).status in (404, 426)
        assert asked == []

        # In a browser only a WebSocket can send this. Even so, the answer could not run or be stored.
        response = get("/mqtt", UPGRADE)
        gateway.shutdown()
    assert asked == ["/mqtt"] and response.body != b"the app"
    assert {name: response.headers.get_all(name) for name in UNWANTED if name in response.headers} == {
        "Content-Type": ["text/plain"], "Cache-Control": ["no-store"]}
    assert response.headers["X-Content-Type-Options"] == "nosniff"
    assert "sandbox" in response.headers["Content-Security-Policy"]
