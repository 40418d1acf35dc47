"""The alert rules, the files generated from them, and the management address."""
import re
import sys

import pytest

from conftest import ROOT, need_program, run

FOLDER = ROOT / "deploy/prometheus"
RULES = (FOLDER / "alert-rules.yml").read_text()


@pytest.mark.slow
def test_every_rule_has_a_passing_test():
    tests = FOLDER / "alert-rules.test.yml"
    assert set(re.findall(r"alert: (\w+)", RULES)) == set(re.findall(r'alertname="(\w+)"', tests.read_text()))
    run(need_program("promtool"), "check", "config", FOLDER / "prometheus.yml", check=0)
    run(need_program("promtool"), "test", "rules", tests, check=0, timeout_s=500)


def test_rules_use_metrics_that_the_servers_export(make_playground):
    playground = make_playground("--bridge")
    exported = {name.partition("{")[0] for node in playground.nodes() for name in playground.metrics(node)}
    used = set(re.findall(r"wardpost_\w+", RULES))
    assert len(used) > 30 and used <= exported


def test_every_alarm_of_the_status_has_a_rule():
    alarms = re.findall(r'X\(WP_ALARM_\w+, "([a-z-]+)"\)', (ROOT / "cluster/meta/overview.h").read_text())
    assert len(alarms) >= 8 and sorted(alarms) == sorted(re.findall(r" alarm: (\S+)", RULES))


def test_the_manual_follows_the_rules():
    run(sys.executable, ROOT / "tools/alerts.py", "--check", check=0)
    for page, section in re.findall(r"manual: (\S+)#(\S+)", RULES):
        assert f"# {section.replace('-', ' ')}\n" in (ROOT / "docs" / page).read_text().lower()


@pytest.mark.parametrize("role", ["router", "gateway"])
def test_another_address_is_an_explicit_choice(make_playground, role):
    playground = make_playground(start=False)
    node = f"{role}-1"
    # Without mqtts, --check-config does not contact the management address.
    playground.configure("gateway-1", {"listen.mqtts": "''"})

    def check(address, allowed, status):
        playground.configure(node, {"management.address": f"'{address}'", "management.allow_remote": allowed})
        path = playground.dir / node / f"{role}.yaml"
        return run(f"wardpost-{role}", "--check-config", "--config", path, check=status).stderr

    assert "management.allow_remote" in check("0.0.0.0:7490", False, 78)
    assert "IPV4:PORT" in check("ward.example:7490", True, 78)
    check("0.0.0.0:7490", True, 0)
    check("[::]:7490", True, 0)
