"""What one router, gateway or bridge finds wrong with itself is in the status of every router."""
import contextlib
import os
import re
import signal
import subprocess

import pytest

from bridges import Bridge
from conftest import BIN, wait_until
from pki import Pki, reload


def await_alarms(cluster, expected):
    def alarms(node):
        rows = cluster.admin("GET", "/v1/cluster", node=node)["alarms"]
        return {row["alarm"]: row["subject"] for row in rows}

    wait_until(lambda: all(alarms(router["id"]) == expected for router in cluster.info["routers"]), 60,
               str(expected))


def readiness(cluster, node):
    try:
        return "%d %s" % cluster.page(node, "/readyz")
    except OSError:
        return ""


@pytest.fixture
def start_unready():
    """Restarts a node outside the playground's control, which would stop it for not being ready."""
    def start(cluster, node):
        cluster.kill(node)
        role = node.partition("-")[0]
        process = stack.enter_context(subprocess.Popen(
            [BIN / f"wardpost-{role}", "--config", cluster.dir / node / f"{role}.yaml"]))
        stack.callback(process.kill)
        wait_until(lambda: re.match("503 .*has expired", readiness(cluster, node)), 60, "the reason")
        return process

    with contextlib.ExitStack() as stack:
        yield start


def test_an_expired_certificate_is_an_alarm_until_it_is_renewed(make_playground, start_unready, tmp_path):
    playground = make_playground(start=False)
    pki = Pki(tmp_path)
    pki.issue("root", days=90)
    pki.issue("first", "root")
    pki.install(playground, "first", "root")
    playground.up()
    pki.issue("stale", "root", expired=True)
    pki.install(playground, "stale", "root")
    gateway = start_unready(playground, "gateway-1")
    await_alarms(playground, {"certificate-expired": "gateway-1"})
    text = playground.ctl("cluster", "status").stdout
    assert "has expired (2021-01-01 00:00 UTC)" in text
    assert "operator/certificates.md" in text
    playground.ctl("cluster", "await-safe")
    playground.ctl("cluster", "status", "--check", check=2)
    assert playground.metric("gateway-1", 'wardpost_alarm{alarm="certificate-expired"}') == 2

    for days, alarms in (10, {"certificate-expiring": "gateway-1"}), (60, {}):
        pki.issue("fresh", "root", days=days)
        pki.install(playground, "fresh", "root")
        gateway.send_signal(signal.SIGHUP)
        await_alarms(playground, alarms)
        result = playground.ctl("cluster", "status", "--check", check=len(alarms)).stdout
        assert ("expires within 14 days" in result.partition("\n")[0]) == bool(alarms)
        wait_until(lambda: readiness(playground, "gateway-1").startswith("200"), 30, "readiness")


@pytest.mark.full
def test_a_refused_chain_is_an_alarm_until_the_right_one_is_back(make_playground, tmp_path):
    playground = make_playground(start=False)
    pki = Pki(tmp_path)
    for root, leaf in ("root", "right"), ("other", "wrong"):
        pki.issue(root, days=90)
        pki.issue(leaf, root, days=60)
    pki.install(playground, "right", "root")
    playground.up()

    pki.install(playground, "wrong", "other")
    assert reload(playground).startswith("kept")
    await_alarms(playground, {"certificate-refused": "gateway-1"})

    playground.restart("gateway-1")
    assert playground.metric("gateway-1", "wardpost_gateway_certificate_refused") == 1
    assert reload(playground).startswith("kept"), "a restart does not make devices trust the chain"

    pki.install(playground, "right", "root")
    assert reload(playground).startswith("reloaded")
    await_alarms(playground, {})


@pytest.mark.full
def test_every_router_hears_of_a_bridge_and_a_peer(make_playground, start_unready, tmp_path, monkeypatch):
    (tmp_path / "contact").mkdir()
    (tmp_path / "contact/last").touch()
    monkeypatch.setenv("WARDPOST_JOURNAL_HOME", str(tmp_path))
    cluster = make_playground("--routers", "3", "--bridge")
    await_alarms(cluster, {})
    pki = Pki(tmp_path)
    pki.issue("root", days=20)
    pki.issue("stale", "root", expired=True)
    sender = {"name": "hospital", "protocols": "json, wctp"}
    Bridge(cluster).configure(listen={"http": "", "mllp": "", "smtp": ""}, senders=[sender], tls={
        "certificate": str(pki.chain("stale", "root")), "key": str(tmp_path / "stale.key"),
        "client_ca": str(tmp_path / "root.pem")})
    start_unready(cluster, "bridge-1")
    cluster.configure("router-2", {"audit.heads_syslog": str(tmp_path / "absent")})
    cluster.restart("router-2")
    await_alarms(cluster, {"certificate-expired": "bridge-1", "ca-expiring": "bridge-1"})
    wait_until(lambda: "on router-2, signed audit heads" in str(cluster.admin("GET", "/v1/cluster")),
               90, "another router's warning")
    collected_s = int(os.stat(tmp_path / "contact/last").st_mtime)
    wait_until(lambda: cluster.metric(
        "router-2", "wardpost_router_journal_collected_timestamp_seconds") == collected_s, 30, "the time")
