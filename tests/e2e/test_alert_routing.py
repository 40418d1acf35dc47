"""One cause wakes one person once. promtool proves which alerts a cause fires and when, and a real
Alertmanager gets them in that order. No clock is involved: the test reads the groups that it would notify."""
import contextlib
import http.client
import json
import re

import pytest
import yaml

from conftest import ROOT, need_program, run, wait_until
from programs import served

FOLDER = ROOT / "deploy/prometheus"
RULES = {rule["alert"].removeprefix("Wardpost"): rule
         for group in yaml.safe_load((FOLDER / "alert-rules.yml").read_text())["groups"]
         for rule in group["rules"]}
JOBS = {"r": "wardpost-router", "g": "wardpost-gateway", "b": "wardpost-bridge"}
ROUTERS, GATEWAYS, BRIDGES = "r1 r2 r3", "g1 g2", "b1 b2"
FALLS, RISES = "1 0x60", "0 1x60"  # Every 5 s; the fault begins with the second sample.
END_S = 200

TABLES = (ROOT / "proto/alarm.h").read_text() + (ROOT / "proto/health_table.h").read_text()


def delay_s(word):
    """How long the cluster waits until it calls a condition critical."""
    return int(re.findall(rf'"{word}",.* (\d+)[,)] *\\', TABLES)[0])


def critical(word, machines, alerts, after_s=None):
    """The cluster's decision, as a symptom."""
    steps = (delay_s(word) if after_s is None else after_s) // 5
    return f"alarm:{word}", f"0x{steps} 2x60", machines, alerts


# A symptom is a metric, its values, its machines, and the alerts that it fires on them.
DEFERRING = critical("bridge-deferring", BRIDGES, "BridgeDeferring")
BRIDGES_CUT_OFF = [("wardpost_up", FALLS, BRIDGES, "NotServing"), DEFERRING,
                   ("bridge_gateway_links_down", RISES, BRIDGES, "BridgeDisconnected")]
BRIDGES_MISSED = [("router_bridges_disconnected", RISES, "r1", "BridgeMissing"),
                  ("router_ring_targets_unserved", RISES, "r1", ""),
                  critical("ring-unavailable", "r1", "RingUnavailable")]
OVERDUE = [("router_stat_overdue", RISES, "r1", "StatOverdue"),
           ("router_stat_deadlines_missed_total", RISES, "r1", "StatDeadlineMissed"),
           critical("last-resort-unreached", "r1", "LastResortUnreached")]


def gateway_missed(after_s):
    """The cluster waits only while another gateway is connected. Its 5 minutes are shortened here."""
    return [("router_gateways_disconnected", RISES, ROUTERS, ""),
            critical("gateway-down", ROUTERS, "GatewayDisconnected", after_s)]


def unserved(gateways):
    return [("wardpost_up", FALLS, gateways, "NotServing"),
            critical("leases-missing", gateways, "LeasesMissing")]


def isolated(gateways):
    alerts = "GatewayIsolated NoGateway" if gateways == GATEWAYS else "GatewayIsolated"
    return [("gateway_router_links_up", FALLS, gateways, alerts), *unserved(gateways)]


CAUSES = {
    "router down": (["pager Down"], [
        ("up", FALLS, "r2", "Down"), ("router_replicas_behind", RISES, "r1", ""),
        ("alarm:replicas-behind", "0x61", "r1", "")]),
    "majority down": (["pager NoLeader"], [
        ("up", FALLS, "r2 r3", "Down"), ("router_shards_without_leader", RISES, "r1", ""),
        critical("no-leader", "r1", "NoLeader"), *unserved(GATEWAYS), *BRIDGES_CUT_OFF]),
    "all routers down": (["pager AllDown"], [
        ("up", FALLS, ROUTERS, "Down AllDown"), *isolated(GATEWAYS), *BRIDGES_CUT_OFF]),
    "gateway down": (["pager Down"], [("up", FALLS, "g1", "Down"), *gateway_missed(100)]),
    "gateway cut off": (["pager GatewayIsolated"], [*isolated("g1"), *gateway_missed(100)]),
    "last gateways cut off": (["pager NoGateway"], [
        *isolated(GATEWAYS), *gateway_missed(0), *BRIDGES_CUT_OFF, *BRIDGES_MISSED]),
    "all disks erased": (["pager DataLost"], [critical("data-lost", ROUTERS, "DataLost"), *BRIDGES_CUT_OFF]),
    "all gateways down": (["pager AllDown"], [
        ("up", FALLS, GATEWAYS, "Down AllDown"), *gateway_missed(0), *BRIDGES_CUT_OFF, *BRIDGES_MISSED]),
    "bridge down": (["pager Down"], [("up", FALLS, "b1", "Down"), BRIDGES_MISSED[0]]),
    "expired certificate": (["pager CertificateExpired"], [
        critical("certificate-expired", GATEWAYS, "CertificateExpired"), *BRIDGES_CUT_OFF, *BRIDGES_MISSED]),
    "full disk": (["pager DiskFull"], [
        ("router_disk_reserve_reached", RISES, ROUTERS, "DiskFull"),
        ("router_lanes_refused", RISES, "r1", ""), critical("pages-refused", "r1", "PagesRefused"),
        DEFERRING]),
    "overdue STAT": (["clinical StatDeadlineMissed"], OVERDUE),
    "overdue STAT whose start was missed": (["clinical StatOverdue"], OVERDUE[:1]),
    "three causes": (["clinical StatDeadlineMissed", "pager Down", "pager GatewayIsolated"], [
        ("up", FALLS, "r2", "Down"), *isolated("g1"), *OVERDUE]),
}


def selector(name, labels):
    return name + "{" + ",".join(f'{key}="{value}"' for key, value in labels.items()) + "}"


def target(machine):
    return {"job": JOBS[machine[0]], "instance": machine}


def firing(symptoms, time_s):
    """The label sets that are expected at that time."""
    alerts = {}
    for metric, values, machines, names in symptoms:
        start_s = 5
        if metric.startswith("alarm:"):
            start_s += 5 * int(values.split()[0].removeprefix("0x"))
        for name, machine in ((name, machine) for name in names.split() for machine in machines.split()):
            rule = RULES[name]
            labels = {"alertname": rule["alert"], **rule["labels"], **target(machine)}
            if "by (job)" in rule["expr"]:
                del labels["instance"]
            delay = rule.get("for", "0s")
            if start_s + int(delay[:-1]) * {"s": 1, "m": 60}[delay[-1]] <= time_s:
                alerts[str(labels)] = labels
    return list(alerts.values())


def series_of(metric, machine):
    name, _, word = re.sub("^(?=router|gateway|bridge|alarm)", "wardpost_", metric).partition(":")
    return selector(name, target(machine) | ({"alarm": word} if word else {}))


def promtool_test(cause, symptoms):
    series = {series_of("gateway_router_links_up", machine): "1x61" for machine in GATEWAYS.split()}
    for machine in f"{ROUTERS} {GATEWAYS} {BRIDGES}".split():
        series |= {series_of(metric, machine): "1x61" for metric in ("up", "wardpost_up")}
        series[series_of("alarm:disk-low", machine)] = "0x61"
    for metric, values, machines, _ in symptoms:
        series |= {series_of(metric, machine): values for machine in machines.split()}
    return {"name": cause, "interval": "5s",
            "input_series": [{"series": name, "values": values} for name, values in series.items()],
            "promql_expr_test": [
                {"expr": 'sum without (alertstate, serial) (ALERTS{alertstate="firing"})',
                 "eval_time": f"{time_s}s",
                 "exp_samples": [{"labels": selector("", labels), "value": 1}
                                 for labels in firing(symptoms, time_s)]}
                for time_s in range(0, END_S, 5)]}


def call(address, path, body=None):
    with contextlib.closing(http.client.HTTPConnection(address, timeout=30)) as connection:
        connection.request("POST" if body else "GET", "/api/v2/" + path, body and json.dumps(body),
                           {"Content-Type": "application/json"})
        response = connection.getresponse()
        assert response.status == 200
        return json.loads(response.read() or "null")


def notified(address, cluster, count):
    """Each group that has an alert to send; None until `count` alerts have been routed."""
    groups = call(address, f"alerts/groups?filter=cluster={cluster}")
    if sum(len(group["alerts"]) for group in groups) < count:
        return None
    return sorted(f"{group['receiver']['name']} {group['alerts'][0]['labels']['alertname'][8:]}"
                  for group in groups if any(not alert["status"]["inhibitedBy"] for alert in group["alerts"]))


@pytest.fixture(scope="module")
def address(tmp_path_factory):
    """An Alertmanager with the example's routes, whose receivers send nothing."""
    folder = tmp_path_factory.mktemp("alertmanager")
    config = yaml.safe_load((FOLDER / "alertmanager.yml").read_text())
    config["receivers"] = [{"name": receiver["name"]} for receiver in config["receivers"]]
    with served(folder, "prometheus-alertmanager", config, f"--storage.path={folder}",
                "--cluster.listen-address=") as listening:
        yield listening


@pytest.mark.full
@pytest.mark.parametrize("cluster, alerts, expected", [
    ("reboot", "BrieflyDown:g1 Down:g1 GatewayDisconnected:r1", ["tickets BrieflyDown"]),
    ("booted", "BrieflyDown:g1 GatewayDisconnected:r1", ["tickets BrieflyDown"]),
    ("only_gateway", "BrieflyDown:g1 Down:g1 AllDown:g1", ["pager AllDown", "tickets BrieflyDown"]),
    ("another_is_dead", "BrieflyDown:g1 Down:g2", ["pager Down", "tickets BrieflyDown"]),
    ("worked_around", "ClockOff:r1 DataDamaged:r2", ["tickets ClockOff", "tickets DataDamaged"]),
    ("no_bridge", "AllDown:b1 SenderSilent:r1", ["pager AllDown"]),
])
def test_only_what_cannot_wait_wakes_somebody(address, cluster, alerts, expected):
    pairs = [alert.split(":") for alert in alerts.split()]
    call(address, "alerts", [
        {"labels": {"alertname": RULES[name]["alert"], "cluster": cluster, **RULES[name]["labels"],
                    **target(machine)}} for name, machine in pairs])
    wait_until(lambda: notified(address, cluster, len(pairs)) == expected, 20, str(expected))


@pytest.mark.full
def test_one_cause_wakes_one_person_once(address, tmp_path):
    tests = [promtool_test(cause, symptoms) for cause, (_, symptoms) in CAUSES.items()]
    (tmp_path / "causes.yml").write_text(json.dumps(
        {"rule_files": [str(FOLDER / "alert-rules.yml")], "evaluation_interval": "5s", "tests": tests}))
    run(need_program("promtool"), "test", "rules", tmp_path / "causes.yml", check=0, timeout_s=300)

    for cluster, (cause, (woken, symptoms)) in enumerate(CAUSES.items()):
        stages = {len(alerts): alerts for time_s in range(0, END_S, 5)
                  if (alerts := firing(symptoms, time_s))}
        for count, alerts in stages.items():
            call(address, "alerts",
                 [{"labels": {**labels, "cluster": str(cluster)}} for labels in alerts])
            names = {labels["alertname"].removeprefix("Wardpost") for labels in alerts}
            expected = [entry for entry in woken if entry.split()[1] in names]
            wait_until(lambda: notified(address, cluster, count) == expected, 20, f"{cause}: {expected}")
        assert expected == woken


def test_a_configuration_that_routes_by_severity_alone_loses_no_page():
    """Release 0.4.0 shipped such a configuration, and these alerts paged."""
    paged = """
        Down NotServing NotMonitored GatewayDisconnected BridgeMissing PagesRefused GatewayIsolated NoLeader
        UnderReplicated RouterEmptied Forming DevicesHeld SharesLost StatOverdue StatDeadlineMissed
        StatUntracked LastResortLost LastResortUnreached PageReturned DevicesBehind RoleVacant
        RoleUnreachable TeamUnstaffed SenderSilent PageUnrouted PushFailing DiskFull MemoryFull ClockOff
        TimeOff DataDamaged DiskStalled LeasesMissing CommitSlow DeduplicationShort BridgeDisconnected
        BridgeRefusedPage BridgeDeferring RingUnavailable
    """.split()
    for name in *paged, "AllDown", "CertificateExpired":
        assert RULES[name]["labels"]["severity"] == "page", name
    assert {rule["labels"]["severity"] for rule in RULES.values()} == {"page", "ticket"}
