"""Hand-written and malformed requests, with this machine's libmicrohttpd and with Debian 13's."""
import contextlib
import pathlib
import re
import socket
import subprocess
import types
import urllib.parse

import pytest

from bridges import Bridge
from conftest import BIN, ROOT, SLOW, Playground, run, unavailable, unused_path, wait_until
from enrolled import enrol

pytestmark = pytest.mark.xdist_group("http_parsing")
SERVERS = ["router", "gateway", "bridge", "console"]
# The library reads into a buffer of 16 KB, which can grow to the connection's 32 KB.
AROUND_BUFFER = range(14700, 16500)
ANY_SIZE = range(0, 34000, 211)


def debian_13_library():
    package = "libmicrohttpd12t64"
    fetched = run(ROOT / "tools/fetch-debian-13", package, timeout_s=300)
    if fetched.returncode != 0:
        unavailable(fetched.stderr)
    return next((ROOT / "build/debian-13" / package).glob("usr/lib/*/libmicrohttpd.so.12")).resolve()


@contextlib.contextmanager
def console_of(playground):
    command = [BIN / "wardpostctl", "console", "--dir", playground.dir]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            link = next(line for line in process.stdout if "http://" in line)
            yield process.pid, ("127.0.0.1", int(re.search(r":(\d+)/#", link)[1]))
        finally:
            process.terminate()


@pytest.fixture(scope="module", params=["installed", "debian-13"])
def ward(request, playground_folder, tmp_path_factory):
    """`servers` has the endpoint of each of SERVERS."""
    library = debian_13_library() if request.param == "debian-13" else None
    app = tmp_path_factory.mktemp("app")
    (app / "index.html").write_text("app")
    playground = Playground(unused_path(playground_folder, "parsing"))
    with contextlib.ExitStack() as stack:
        stack.callback(playground.destroy, keep=False)
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("WARDPOST_WEB", str(app))
            if library:
                patch.setenv("LD_LIBRARY_PATH", str(library.parent))
            playground.up("--bridges", "1")
            console_pid, console = stack.enter_context(console_of(playground))
        for pid in (console_pid, *map(playground.pid, playground.nodes())) if library else ():
            assert str(library) in pathlib.Path(f"/proc/{pid}/maps").read_text()
        alice = enrol(playground, tmp_path_factory.mktemp("alice") / "home", "alice")
        stack.callback(alice.stop)
        bridge = Bridge(playground)
        web = urllib.parse.urlsplit(playground.node("gateway-1")["web"])
        servers = {"router": playground.endpoint("management", "router-1"), "console": console,
                   "gateway": ("127.0.0.1", web.port), "bridge": bridge.endpoint()}
        yield types.SimpleNamespace(playground=playground, bridge=bridge, alice=alice, servers=servers)


def status_of(endpoint, request):
    """The status of the response, or None if the server closed the connection instead."""
    with socket.create_connection(endpoint, 30 * SLOW) as line, line.makefile("rb") as response:
        try:
            line.sendall(request.encode())
            first = response.readline()
        except (BrokenPipeError, ConnectionResetError):
            return None
        return int(first.split()[1]) if first else None


def page_status(ward, text, headers="Content-Length: 0\r\n", body=""):
    return status_of(ward.servers["bridge"], f"POST /v1/messages?to=alice&text={text} HTTP/1.1\r\n{headers}"
                                             f"Authorization: Bearer {ward.bridge.token}\r\n\r\n{body}")


def await_page(ward, text):
    wait_until(lambda: text in ward.alice.texts("@hospital"), 30, text)


@pytest.mark.parametrize("text, headers, body", [
    ("Bed 4 K 6.8", "Host: bridge\r\nContent-Length: 0\r\n", ""),
    ("no-host", "Content-Length: 0\r\n", ""),
    ("space-before-colon", "X-Bed : 4\r\nContent-Length: 0\r\n", ""),
    ("same-length-twice", "Content-Length: 2\r\nContent-Length: 02\r\n", "{}"),
    ("chunked", "Transfer-Encoding: Chunked\r\n" * 2, "2\r\n{}\r\n0\r\n\r\n")])
def test_a_page_is_delivered(ward, text, headers, body):
    assert page_status(ward, text, headers, body) == 200
    await_page(ward, text)


@pytest.mark.parametrize("written, shown", [
    ("Heparin%00must+stop", "Heparin must stop"),
    ("SpO2+85%+or+less%2C+bed%203", "SpO2 85% or less, bed 3"),
    ("SpO2%2085%%20on%20air", "SpO2 85% on air"),
    ("Labs&K=6.8&K=4.1", "Labs\nK: 6.8\nK: 4.1"),
    ("CT+head&body", "CT head\nbody"),
    ("Na+128&text=K+6.8&=5&&lane=routine&lane=routine", "Na 128\ntext: K 6.8\n&: 5"),
    ("&title=Trauma+A&E+bed+4", "Trauma A\nE bed 4"),
    ("Call+A&E", "Call A\nE"),
    ("Call+X&ray%00room=2%003", "Call X\nray room: 2 3")])
def test_a_text_in_the_url_arrives_whole(ward, written, shown):
    assert page_status(ward, written) == 200
    await_page(ward, shown)


def test_two_recipients_in_the_url_are_refused(ward):
    assert page_status(ward, "for-whom&to=bob") == 400


def test_a_misread_length_does_not_drop_the_body(ward):
    """Version 1.0 of the library reads this header, and 0.9.75 does not."""
    status = page_status(ward, "&title=Lab", "Content-Length : 16\r\n", '{"text":"K 6.8"}')
    if status != 400:
        await_page(ward, "Lab\nK 6.8")


def test_the_bridge_logs_who_sends_conflicting_lengths(ward):
    headers = "Content-Length: 2\r\nTransfer-Encoding: chunked\r\n"
    assert page_status(ward, "both", headers, "2\r\n{}\r\n0\r\n\r\n") == 400
    line = r"event=message_refused .*127\.0\.0\.1.*Content-Length"
    wait_until(lambda: re.search(line, ward.playground.log("bridge-1")), 30, "the log line")


@pytest.mark.parametrize("node", ["router-1", "gateway-1", "bridge-1"])
def test_a_health_check_needs_no_host(ward, node):
    assert status_of(ward.playground.endpoint("management", node), "GET /livez HTTP/1.1\r\n\r\n") == 200


@pytest.mark.parametrize("server", SERVERS)
def test_an_ambiguous_request_is_refused_and_ends_its_connection(ward, server):
    endpoint = ward.servers[server]
    head = f"HTTP/1.1\r\nHost: 127.0.0.1:{endpoint[1]}\r\n"
    for request in (f"GET / {head}Content-Length: 0\r\nContent-Length: 5\r\n\r\n",
                    f"GET / {head}Content-Length: 0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
                    f"GET / {head}Transfer-Encoding: chunked\r\ntransfer-encoding: gzip\r\n\r\n0\r\n\r\n",
                    f"GET / {head}Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n",
                    f"GET /livez%00x {head}\r\n"):
        with socket.create_connection(endpoint, 30 * SLOW) as line, line.makefile("rb") as responses:
            line.sendall(f"{request}GET / {head}\r\n".encode())
            assert re.findall(rb"HTTP/1\.1 (\d+)", responses.read()) == [b"400"], request


@pytest.mark.parametrize("server", SERVERS)
def test_no_request_without_headers_ends_a_server(ward, server):
    """Each shape fills the library's read buffer in another way, and its last argument has no value."""
    endpoint = ward.servers[server]
    usual = status_of(endpoint, "GET / HTTP/1.0\r\n\r\n")
    assert usual is not None
    for size in (*AROUND_BUFFER, *ANY_SIZE):
        status_of(endpoint, f"GET /?{'a' * size} HTTP/1.0\r\n\r\n\r\n")
    for size in ANY_SIZE:
        status_of(endpoint, f"GET /{'a' * size}?a HTTP/1.0\r\n\r\n\r\n")
        status_of(endpoint, f"G{'A' * size} /?a HTTP/1.0\r\n\r\n\r\n")
        status_of(endpoint, f"GET /?{'a&' * (size // 60)}a HTTP/1.0\r\n\r\n\r\n")
        status_of(endpoint, f"GET /?a HTTP/1.0\r\n{'a' * size}\r\n\r\n\r\n")
    assert status_of(endpoint, "GET / HTTP/1.0\r\n\r\n") == usual
