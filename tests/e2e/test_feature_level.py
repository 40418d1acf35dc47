"""The feature level rises by itself, and a client that is then too old is refused without losing anything.

The servers are those of the next release (tests/rolling.cmake), whose day lasts 5 s. For them, today's
clients are old."""
import datetime
import time

import pytest

from conftest import wait_until
from enrolled import enrol
from paging import Pager
from polls import trace_steps

LEVEL = 7


@pytest.fixture
def cluster(make_playground, monkeypatch):
    """Its programs believe that it is a Wednesday at 10:05."""
    today = datetime.datetime.now(datetime.UTC).replace(hour=10, minute=5)
    wednesday = today + datetime.timedelta(days=(2 - today.weekday()) % 7 + 7)
    monkeypatch.setenv("TZ", "UTC")
    monkeypatch.setenv("WARDPOST_CLOCK_SKEW_MS", str(int(1000 * (wednesday.timestamp() - time.time()))))
    return make_playground()


def restart(cluster, control, node):
    cluster.kill(node, signal="TERM")
    cluster.control = control
    cluster.start(node)


def status(cluster):
    return cluster.ctl("cluster", "status", check=None).stdout


def dry_run(cluster):
    return cluster.ctl("cluster", "upgrade", "--dry-run").stdout


def await_status(cluster, text):
    wait_until(lambda: text in status(cluster), 30, repr(text))


def await_overdue(cluster, value):
    gauge = "wardpost_router_upgrade_overdue"
    wait_until(lambda: cluster.metrics("router-1")[gauge] == value, 30, gauge)


def test_the_level_waits_for_servers_and_devices_and_then_rises(cluster, next_control, tmp_path):
    ann, bob = (enrol(cluster, tmp_path / user, user) for user in ("ann", "bob"))
    for words in "role add cardio", "role assign cardio bob --until 12h", "policy set stat_deadline_s 1":
        cluster.ctl(*words.split())
    ann.online()
    bob.online()
    bob.stop()

    restart(cluster, next_control, "router-1")
    await_status(cluster, "gateway-1 (not running the new release yet)")
    restart(cluster, next_control, "gateway-1")
    await_overdue(cluster, 1)
    waiting = status(cluster)
    assert f"Feature level {LEVEL}; it rises to {LEVEL + 1} by itself" in waiting
    assert "ann/phone (0.7.0; connected within 24 hours)" in waiting
    assert "bob/phone (0.7.0; its owner holds a role within 24 hours)" in waiting

    ann.stop()
    cluster.ctl("role", "remove", "cardio")
    wait_until(lambda: cluster.ctl_json("cluster", "status", check=None)["feature_level"] == LEVEL + 1, 60,
               "the new level")
    assert "event=feature_level_raised" in cluster.log("router-1")
    assert cluster.ctl_json("audit", "search", "--actor", "auto_upgrade")["records"]
    await_overdue(cluster, 0)


def test_a_refused_device_counts_as_switched_off(cluster, next_control, tmp_path):
    ann, lab = enrol(cluster, tmp_path / "ann", "ann"), cluster.add_person("lab")
    for words in ("policy set stat_deadline_s 1", "policy set default_cover ann", "role add cardio",
                  "role assign cardio ann --until 12h"):
        cluster.ctl(*words.split())
    ann.online()
    for node in "router-1", "gateway-1":
        restart(cluster, next_control, node)
    ann.online()
    assert "will be refused" in dry_run(cluster) and "usable device" not in status(cluster)
    assert cluster.ctl_json("cluster", "status", check=None)["feature_level"] == LEVEL

    wait_until(lambda: cluster.ctl("cluster", "upgrade", check=None).returncode == 0, 30, "cluster upgrade")

    wait_until(lambda: ann.ask("state").get("obstacle") == "version", 30, "the refusal")
    assert ann.send("lab", "kept")["state"] == "waiting"
    with Pager(cluster, *lab) as pager:
        page = pager.page("K 6.8", "ann", lane="stat").user("wp-id")
    wait_until(lambda: "overdue" in [row["step"] for row in trace_steps(cluster, page)], 30, "the deadline")
    (device,) = cluster.ctl_json("device", "list", "ann")["devices"]
    assert (device["release"], device["outdated"], device["pending"]["stat"]) == ("0.7.0", True, 1)
    assert "0.7.0 (refused)" in cluster.ctl("device", "list", "ann").stdout
    assert "are refused until their clients are updated:\n  ann/phone (0.7.0; its owner" in dry_run(cluster)
    await_status(cluster, "has a holder without a usable device")
    await_status(cluster, "no last resort can read a STAT")
    cluster.ctl("device", "lock", "ann/phone")
    wait_until(lambda: ann.ask("state")["refused"] == "locked", 60, "the lock")
    ann.stop()
