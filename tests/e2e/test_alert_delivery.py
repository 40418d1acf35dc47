"""Alerts and the dashboard with real Prometheus and Alertmanager, all on loopback."""
import contextlib
import http.client
import json
import re
import urllib.parse

import pytest
import yaml

from bridges import Receiver
from conftest import ROOT, run, wait_until
from programs import served

FOLDER = ROOT / "deploy/prometheus"
INVENTORY = """public_name: localhost
machines:
  - {name: router-1, role: router, address: 127.0.0.1}
  - {name: gateway-1, role: gateway, address: 127.0.0.1}
monitoring: true
alertmanager: %s
"""


def get(address, path):
    with contextlib.closing(http.client.HTTPConnection(address, timeout=30)) as connection:
        connection.request("GET", path)
        return connection.getresponse().read().decode()


def alertmanager_config(url):
    """The example, with its receivers replaced."""
    config = yaml.safe_load((FOLDER / "alertmanager.yml").read_text())
    for entry in config["receivers"]:
        entry["webhook_configs"][0]["url"] = url + entry["name"]
    return config


def prometheus_config(folder, playground, alertmanager):
    """What `cluster init` writes, with the playground's ports and short intervals."""
    (folder / "inventory.yaml").write_text(INVENTORY % alertmanager)
    run("wardpostctl", "cluster", "init", folder / "inventory.yaml", check=0)
    config = yaml.safe_load((folder / "wardpost-cluster/prometheus.yml").read_text())
    config["global"] = {"scrape_interval": "500ms", "evaluation_interval": "500ms"}
    config["rule_files"] = [str(FOLDER / "alert-rules.yml")]
    for job in config["scrape_configs"]:
        for group in job["static_configs"]:
            group["targets"] = [playground.node(group["labels"]["instance"])["management"]]
    return config


def test_each_unanswered_stat_pages_a_person(playground, people, tmp_path):
    playground.ctl("policy", "set", "stat_deadline_s", "1")
    noor, okafor = people("noor"), people("okafor")
    noor.online()
    okafor.online()

    def alerts():
        return [alert for _, _, body in list(receiver.requests) for alert in json.loads(body)["alerts"]]

    def pages(name):
        return [alert for alert in alerts() if alert["labels"]["alertname"] == name]

    with contextlib.ExitStack() as stack:
        receiver = stack.enter_context(Receiver())
        alertmanager = stack.enter_context(served(
            tmp_path, "prometheus-alertmanager", alertmanager_config(receiver.url + "/"),
            f"--storage.path={tmp_path}/alertmanager", "--cluster.listen-address="))
        prometheus = stack.enter_context(served(
            tmp_path, "prometheus", prometheus_config(tmp_path, playground, alertmanager),
            f"--storage.tsdb.path={tmp_path}/prometheus"))
        wait_until(lambda: alertmanager in get(prometheus, "/api/v1/alertmanagers") and "router-1" in get(
            prometheus, "/api/v1/query?query=wardpost_router_stat_overdue"), 60, "a scrape")
        assert not pages("WardpostStatOverdue") + pages("WardpostStatDeadlineMissed")

        for count in 1, 2:
            noor.send("okafor", "potassium 7.1", lane="stat")
            wait_until(lambda: len(pages("WardpostStatDeadlineMissed")) >= count, 30, f"page {count}")
        wait_until(lambda: "WardpostStatOverdue" in get(alertmanager, "/api/v2/alerts?active=false"), 30,
                   "the lasting alert, inhibited")

    missed = [alert["labels"] for alert in pages("WardpostStatDeadlineMissed")]
    assert [(labels["severity"], labels["serial"]) for labels in missed] == [("page", "1"), ("page", "2")]
    assert not re.search("noor|okafor|potassium", json.dumps(alerts()))
    assert [path for path, _, body in receiver.requests if b"WardpostStat" in body] == ["/clinical"] * 2


@pytest.mark.full
def test_every_query_of_the_dashboard_finds_data(make_playground, tmp_path):
    playground = make_playground("--bridge")
    playground.ctl("backup", "create", tmp_path / "backup")
    rules = {"groups": [{"name": "test", "rules": [{"alert": "WardpostTest", "expr": "wardpost_up"}]}]}
    (tmp_path / "rules.yml").write_text(yaml.safe_dump(rules))
    addresses = {role: playground.node(f"{role}-1")["management"] for role in ("router", "gateway", "bridge")}
    config = {"global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": ["rules.yml"],
              "scrape_configs": [{"job_name": f"wardpost-{role}", "static_configs": [{"targets": [address]}]}
                                 for role, address in addresses.items()]}
    panels = json.loads((ROOT / "deploy/grafana/wardpost.json").read_text())["panels"]
    cells = [(box["x"] + x, box["y"] + y) for box in (panel["gridPos"] for panel in panels)
             for x in range(box["w"]) for y in range(box["h"])]
    assert len(cells) == len(set(cells)) and max(cells)[0] == 23, "panels tile Grafana's 24 columns"

    with served(tmp_path, "prometheus", config, f"--storage.tsdb.path={tmp_path}/prometheus") as prometheus:
        wait_until(lambda: "is Ready" in get(prometheus, "/-/ready"), 60, "Prometheus")
        for target in (target for panel in panels for target in panel["targets"]):
            query = target["expr"].replace("$__rate_interval", "1m")
            path = "/api/v1/query?query=" + urllib.parse.quote(query)
            series = wait_until(lambda: json.loads(get(prometheus, path))["data"]["result"], 60, query)
            assert set(re.findall(r"{{(\w+)}}", target.get("legendFormat", ""))) <= set(series[0]["metric"])
