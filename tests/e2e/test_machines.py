"""Every router is replaced, a pilot grows, and gateways find the cluster or say that they cannot."""
import json
import shutil
import subprocess

import pytest
import yaml

import polls
from conftest import BIN, SLOW, wait_until
from disasters import REFUSED, connect, empty
from replicas import data, whole
from traffic import await_progress, finish_and_compare, people, start_senders

SMALL = ("--shards", "2", "--reactors", "1")


def waiting(cluster, *words):
    return cluster.ctl(*words, "--wait", "--timeout", 90 * SLOW, timeout_s=120)


def saved(cluster):
    try:
        return json.loads((cluster.dir / "gateway-1/routers.json").read_text())["routers"]
    except (OSError, ValueError):
        return []


def saved_routers(cluster):
    return [row["node"] for row in saved(cluster)]


def warned(cluster, kind):
    warnings = polls.cluster_view(cluster)["warnings"]
    return [row["text"] for row in warnings if row["warning"] == kind]


@pytest.mark.full
def test_all_routers_are_replaced_and_everything_is_restarted(make_playground):
    cluster = make_playground("--routers", "3", "--gateways", "2", "--shards", "1", "--reactors", "1")
    cluster.ctl("cluster", "await-safe")
    (sender,), (recipient,) = people(cluster, 1, 1)
    cluster.kill("gateway-2", "TERM")  # It misses all of it.
    configuration = (cluster.dir / "gateway-1/gateway.yaml").read_text()
    for old in ("router-1", "router-2", "router-3"):
        waiting(cluster, "playground", "router-add")
        wait_until(lambda: cluster.ctl("node", "drain", old, check=None).returncode == 0,
                   what="the newcomer is known to all")
        for verb in ("drain", "remove"):
            waiting(cluster, "node", verb, old)
        cluster.kill(old, "TERM")
    wait_until(lambda: saved_routers(cluster) == ["router-4", "router-5", "router-6"], what="the saved list")
    with connect(cluster, sender) as device:
        assert device.publish("recipient-0", "before").code == 0

    def alarms():
        return [(row["alarm"], row["subject"]) for row in polls.alarms(cluster)]

    # The gateway that knows only the first routers is loud on both sides, until it is corrected.
    cluster.info = cluster.ctl_json("playground", "status", check=None)
    path = cluster.dir / "gateway-2/gateway.yaml"
    command = [BIN / "wardpost-gateway", "--config", path]
    with open(path.with_name("log"), "a") as log, subprocess.Popen(command, stderr=log) as lost:
        try:
            wait_until(lambda: alarms() == [("gateway-down", "gateway-2")], 40, "the alarm")
            wait_until(lambda: cluster.metric("router-4", "wardpost_router_gateways_disconnected") == 1,
                       20, "the metric")
            assert cluster.ctl("cluster", "await-safe").stdout == "all 1 shard has 3 of 3 replicas in sync\n"
            assert "if router-4 ever loses" in " ".join(warned(cluster, "contacts-outdated"))
            wait_until(lambda: "event=no_router_reachable" in cluster.log("gateway-2"), 20, "the complaint")
            assert "no router is reachable" in cluster.page("gateway-2", "/readyz")[1]
            assert cluster.metric("gateway-2", "wardpost_gateway_router_links_up") == 0
        finally:
            lost.terminate()
    path.write_text(yaml.safe_dump(yaml.safe_load(path.read_text()) | {"routers": saved(cluster)}))

    cluster.down()
    cluster.up()
    assert (cluster.dir / "gateway-1/gateway.yaml").read_text() == configuration
    with connect(cluster, sender) as device:
        assert device.publish("recipient-0", "after").code == 0
    with connect(cluster, recipient) as device:
        device.subscribe()
        assert [device.take(timeout=30).payload for _ in range(2)] == [b"before", b"after"]
    wait_until(lambda: alarms() == [], what="the end of the alarm")


@pytest.mark.full
def test_no_problem_with_its_file_stops_a_gateway(playground):
    path = playground.dir / "gateway-1/routers.json"
    wait_until(lambda: saved_routers(playground) == ["router-1"], what="the saved list")
    good = path.read_text()
    foreign = good.replace(json.loads(good)["cluster_id"], "0" * 16)
    for text, reason in ((good[:40], "malformed"), (foreign, "another-cluster")):
        playground.kill("gateway-1")
        wait_until(lambda: playground.ctl("cluster", "status").stdout.startswith("! no gateway is connected"))
        assert playground.ctl_json("cluster", "status")["next"][0]["action"] == "gateway"
        path.write_text(text)
        playground.start("gateway-1")
        assert f"reason={reason}" in playground.log("gateway-1")
        wait_until(lambda: path.read_text() != text and saved_routers(playground), what="a new file")

    missing = playground.dir / "missing"
    playground.configure("gateway-1", {"state_dir": missing})
    playground.restart("gateway-1")
    wait_until(lambda: "event=routers_not_saved" in playground.log("gateway-1"), what="the complaint")
    wait_until(lambda: "level=error" in playground.log("gateway-1"), what="an error")
    wait_until(lambda: playground.metric("gateway-1", "wardpost_gateway_routers_unsaved") == 1,
               what="the gauge")
    missing.mkdir()
    wait_until(lambda: playground.metric("gateway-1", "wardpost_gateway_routers_unsaved") == 0,
               what="the retry")
    assert (missing / "routers.json").exists()


@pytest.mark.full
def test_a_pilot_grows_to_three_copies_under_load(make_playground, tmp_path):
    cluster = make_playground(*SMALL)
    sending, receiving = people(cluster, 2, 2)
    senders = start_senders(cluster, sending, receiving, pause_s=0.02)
    await_progress(senders, "load")
    assert "only 1 is reachable" in cluster.ctl("cluster", "replicate", "3", check=REFUSED).stderr
    assert "no shards move" in waiting(cluster, "playground", "router-add").stdout
    for words in (("node", "drain", "router-1"), ("shard", "move", "1", "router-1", "router-2")):
        assert "only copy" in cluster.ctl(*words, check=REFUSED).stderr
    assert "run wardpostctl cluster replicate 3" in waiting(cluster, "playground", "router-add").stdout
    assert "new bundle" in waiting(cluster, "cluster", "replicate", "3").stdout
    assert cluster.ctl("cluster", "await-safe").stdout == "all 2 shards have 3 of 3 replicas in sync\n"
    assert "cannot be lowered" in cluster.ctl("cluster", "replicate", "1", check=REFUSED).stderr
    status = cluster.ctl("cluster", "status").stdout
    version = cluster.ctl("--version").stdout.split()[1]
    assert status.count(f" {version}\n") == 4 and "\nFeature level 7\n" in status
    assert "if router-1 ever loses its disk" in status and "no device can connect" not in status
    assert "cluster admit" in cluster.ctl("node", "drain", "router-1", check=REFUSED).stderr

    # The first router loses its disk. It gets the configuration of a new bundle, which lists only router-2
    # and merely allows router-3, and must be rebuilt although router-3 leads the meta group.
    def meta_leader():
        return polls.cluster_view(cluster)["shards"][0]["leader"]

    cluster.info = cluster.ctl_json("playground", "status")
    cluster.kill("router-1")
    shutil.rmtree(data(cluster, "router-1"))
    await_progress(senders, "service without the first router")
    while wait_until(meta_leader, 30, "a leader") != "router-3":
        cluster.restart("router-2", signal="TERM")
    cluster.start("router-1")  # By mistake, it first starts as the pilot that it was.
    wait_until(lambda: "event=second_cluster_ignored" in cluster.log("gateway-1"), 60, "the complaint")
    cluster.kill("router-1")
    shutil.rmtree(data(cluster, "router-1"))
    path = cluster.dir / "router-1/router.yaml"
    pilot = path.read_text()
    config = yaml.safe_load(pilot)
    _, second, third = saved(cluster)
    config["cluster"] |= {"join": True, "routers": [second]}
    config["fabric"]["allow"].append({"node": "router-3", "role": "router", "key": third["key"]})
    path.write_text(yaml.safe_dump(config))
    cluster.start("router-1")
    wait_until(lambda: whole(cluster) and not warned(cluster, "contacts-outdated"), 90, "the rebuilt router")
    await_progress(senders, "service of three")
    finish_and_compare(cluster, senders, receiving)

    # A restore goes by the pilot's configuration, and says how to get the copies back.
    cluster.ctl("backup", "create", tmp_path / "backup")
    empty(cluster, "router-1", "router-2", "router-3")
    path.write_text(pilot)
    plan, steps = cluster.ctl("backup", "restore", tmp_path / "backup", "--yes").stdout.split("\nNext\n")
    assert "cluster with 3 copies" in plan and "Add 2 more routers" in steps and "replicate 3" in steps
