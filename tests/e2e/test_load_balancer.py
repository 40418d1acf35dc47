"""The PROXY protocol, by hand and from HAProxy with the example configuration."""
import contextlib
import re
import socket
import ssl
import struct
import subprocess

import pytest

import rawmqtt
from conftest import ROOT, SLOW, need_program, run, wait_until
from rawmqtt import Closed, Device

BALANCER = "127.0.0.9"
V2 = b"\r\n\r\n\0\r\nQUIT\n"
LOCAL = V2 + b"\x20\0\0\0"
ALARMING = ["proxy_headers_refused", "connections_refused", "connections_abandoned", "protocol_errors"]


def v1(client):
    return f"PROXY TCP{6 if ':' in client else 4} {client} {client} 50000 443\r\n".encode()


def v2(client):
    family, code = (socket.AF_INET6, 0x21) if ":" in client else (socket.AF_INET, 0x11)
    address = socket.inet_pton(family, client)
    body = address + bytes(len(address)) + struct.pack(">HH", 50000, 443) + b"\x04\0\3pad"
    return V2 + struct.pack(">BBH", 0x21, code, len(body)) + body


class Via:
    """An endpoint for Device. It connects from `source` and first sends `header`."""

    def __init__(self, endpoint, header=b"", source=BALANCER):
        self.endpoint, self.header, self.source = endpoint, header, source

    def __getitem__(self, index):
        return self.endpoint[index]

    def connect(self, timeout=10 * SLOW):
        stream = socket.create_connection(self.endpoint, timeout, (self.source, 0))
        stream.sendall(self.header)
        return stream


@pytest.fixture
def ward(make_playground):
    return make_playground(settings={"gateway-1": {"listen.proxy_from": "'fd00::/64, 127.0.0.8/31'"}})


def alarms(ward):
    counts = {name: ward.metric("gateway-1", f"wardpost_gateway_{name}_total") for name in ALARMING}
    return {name: count for name, count in counts.items() if count}


def assert_known_as(ward, device, client):
    """Breaks the protocol, which the gateway logs with the client's address."""
    assert device.connack.code == 0
    device.send(b"\0\0")
    wait_until(lambda: f" address={client} " in ward.log("gateway-1"), what=f"a log line for {client}")


def test_both_versions_name_the_client_on_every_listener(ward):
    login = ward.add_person("pager")
    for number, kind in enumerate(["mqtt", "mqtts", "ws", "wss"], 1):
        options = {"ca": kind in ("mqtts", "wss") and ward.dir / "ca.pem", "websocket": "ws" in kind}
        for header, prefix in (v1, "192.0.2.1"), (v2, "192.0.2.2"), (v1, "2001:db8::1"), (v2, "2001:db8::2"):
            client = f"{prefix}{number}"
            with Device(Via(ward.endpoint(kind), header(client)), *login, **options) as device:
                assert_known_as(ward, device, client)


@pytest.mark.full
def test_a_bad_header_closes_only_its_connection(ward):
    login, endpoint = ward.add_person("pager"), ward.endpoint()
    good = v1("192.0.2.1")
    malformed = [rawmqtt.connect(*login), b"PROXY " + b"x" * 200, good.replace(b"\r", b""),
                 good.replace(b"TCP4", b"TCP6"), good.replace(b"443", b"65536"), good.replace(b" 443", b""),
                 good.replace(b"443", b"443 1"), good.replace(b"443", b"4\0"), V2 + b"\x31\x11\0\0",
                 V2 + b"\x21\x11\0\4abcd", V2 + b"\x21\x11\xff\xff", V2 + b"\x21\x41\0\0"]
    with Device(Via(endpoint, good), *login) as device:
        for header in [*malformed, good[:20]]:
            with Device(Via(endpoint, header), connect=False) as other:
                other.wait_closed(30 * SLOW)
        assert alarms(ward) == {"proxy_headers_refused": len(malformed)}
        assert f"proxy_header_refused listener=mqtt address={BALANCER}" in ward.log("gateway-1")
        assert device.publish("pager", "still here").code == 0


def test_only_listed_addresses_may_send_a_header(ward):
    login = ward.add_person("pager")
    with pytest.raises((Closed, ConnectionError)):
        Device(Via(ward.endpoint(), v1("192.0.2.1"), "127.0.0.10"), *login, timeout=30)
    with Device(Via(ward.endpoint(), source="127.0.0.7"), *login) as device:
        assert_known_as(ward, device, "127.0.0.7")
    for entry in "lb.example", "10.0.0.0/33", "0.0.0.0/0", "10.0.0.1/", "10.0.0.1:80":
        ward.configure("gateway-1", {"listen.proxy_from": f"'::1, {entry}'"})
        path = ward.dir / "gateway-1/gateway.yaml"
        refusal = run("wardpost-gateway", "--check-config", "--config", path, check=78)
        assert f'not "{entry}"' in refusal.stderr


def test_the_limit_per_address_counts_clients(make_playground):
    ward = make_playground(settings={
        "gateway-1": {"listen.proxy_from": BALANCER, "limits.connections_per_address_max": 1}})

    def connect(user, client):
        return Device(Via(ward.endpoint(), v2(client)), *ward.add_person(user))

    with connect("a", "192.0.2.1") as first, connect("b", "192.0.2.2") as second:
        assert first.connack.code == second.connack.code == 0
        with pytest.raises((Closed, ConnectionError)):
            connect("c", "192.0.2.1")


def test_health_checks_raise_no_alarm(ward):
    hello = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), hello, server_hostname="ward").do_handshake()
    endpoint = ward.endpoint("mqtts")
    headers = [b"", LOCAL, LOCAL + hello.read(), b"PROXY UNKNOWN\r\n", v1(BALANCER)]
    checks = [Via(endpoint, source="127.0.0.1"), *(Via(endpoint, header) for header in headers)] * 5
    logged = len(ward.log("gateway-1"))
    for check in checks:
        for reset in 0, 1:
            with check.connect() as stream:
                stream.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", reset, 0))
    wait_until(lambda: ward.metric("gateway-1", "wardpost_gateway_connections_total") >= 2 * len(checks)
               and ward.metric("gateway-1", "wardpost_gateway_connections") == 0, what="the last close")
    assert alarms(ward) == {} and "level=warn" not in ward.log("gateway-1")[logged:]


def test_the_haproxy_example(ward, tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", "/usr/sbin", prepend=":")
    haproxy, example = need_program("haproxy"), ROOT / "deploy/examples/haproxy.cfg"
    run(haproxy, "-c", "-f", example, check=0)
    gateway, log = ward.node("gateway-1"), tmp_path / "log"
    with socket.create_server(("127.0.0.1", 0)) as listener, log.open("w") as output:
        text = example.read_text().split("listen wss")[0]
        text = re.sub(r" +(user|group|log|server \w+-2) .*\n", "", text)
        text = text.replace("bind :8883", f"bind fd@{listener.fileno()}")
        text = text.replace("10.20.0.11:8883", f"{gateway['mqtts']} source {BALANCER}")
        assert "10.20." not in text
        (tmp_path / "cfg").write_text(text.replace("7491", gateway["management"].rpartition(":")[2]))
        process = subprocess.Popen([haproxy, "-db", "-n", "100", "-f", tmp_path / "cfg"], stderr=output,
                                   pass_fds=[listener.fileno()])
        try:
            ward.kill("router-1")
            wait_until(lambda: "gateway-1 is DOWN" in log.read_text(), 60, "the gateway leaving the pool")
            ward.start("router-1")
            wait_until(lambda: "gateway-1 is UP" in log.read_text(), 60, "the gateway's return")
            assert alarms(ward) == {}
            front = Via(listener.getsockname(), source="127.0.0.77")
            with Device(front, *ward.add_person("pager"), ca=ward.dir / "ca.pem") as device:
                assert_known_as(ward, device, "127.0.0.77")
        finally:
            process.kill()
            process.wait()
