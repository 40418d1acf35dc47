"""The alert rules, the files generated from them, and the management address."""
import re
import sys

import pytest
import yaml

from conftest import ROOT, need_program, run

FOLDER = ROOT / "deploy/prometheus"
RULES = (FOLDER / "alert-rules.yml").read_text()
# The rules that Prometheus decides itself, and the warnings that only the status looks for.
UNREACHABLE = {"Down", "BrieflyDown", "AllDown", "NotServing", "NoGateway", "GatewayIsolated",
               "GatewayDisconnected", "BridgeMissing", "BridgeDisconnected"}
SETTINGS = {"single-copy", "stalled", "no-deadline", "no-last-resort", "no-fallback", "no-gateway",
            "issuer-expiring"}


@pytest.mark.full
def test_every_rule_has_a_passing_test():
    tests = FOLDER / "alert-rules.test.yml"
    assert set(re.findall(r"alert: (\w+)", RULES)) == set(re.findall(r'alertname="(\w+)"', tests.read_text()))
    run(need_program("promtool"), "check", "config", FOLDER / "prometheus.yml", check=0)
    run(need_program("promtool"), "test", "rules", tests, check=0, timeout_s=500)


def test_rules_use_metrics_that_the_servers_export(make_playground):
    playground = make_playground("--bridge")
    exported = {name.partition("{")[0] for node in playground.nodes() for name in playground.metrics(node)}
    used = set(re.findall(r"wardpost_\w+", RULES))
    assert len(used) > 20 and used <= exported
    words = {word for names in re.findall(r'alarm=~?"([^"]+)"', RULES) for word in names.split("|")}
    samples = playground.metrics("router-1")
    assert all(f'wardpost_alarm{{alarm="{word}"}}' in samples for word in words)


def rules_by_word(member):
    found = {}
    for group in yaml.safe_load(RULES)["groups"]:
        for rule in group["rules"]:
            for word in rule["annotations"].get(member, "").split():
                found.setdefault(word, []).append(rule)
    return found


def decisions():
    """The cluster's severity and delay for each word. A machine delays its own checks before it reports."""
    judged = re.findall(r'X\(WP_ALARM_\w+, "(\S+)", (\w+), (\d+)\)', (ROOT / "proto/alarm.h").read_text())
    table = (ROOT / "proto/health_table.h").read_text()
    checks = re.findall(r'X\(\w+, "(\S+)", (\w+), (\w+),', table)
    assert len(checks) == table.count("    X(")
    return ({word: (severity, int(delay_s)) for word, severity, delay_s in judged}
            | {word: (severity, None) for word, kind, severity in checks if kind != "EVIDENCE"})


def test_the_rules_and_the_status_have_one_list():
    ruled = rules_by_word("alarm") | rules_by_word("warning")
    assert set(decisions()) - set(ruled) == SETTINGS and set(ruled) <= set(decisions())
    shown = {rule["alert"] for rules in ruled.values() for rule in rules}
    assert set(re.findall(r"alert: (\w+)", RULES)) - shown == {"WardpostNotMonitored"}


def test_the_rules_repeat_the_severity_and_delay_that_the_cluster_decides():
    decided = decisions()
    for word, rules in (rules_by_word("alarm") | rules_by_word("warning")).items():
        severity, delay_s = decided[word]
        level = {"WARNING": 1, "CRITICAL": 2}[severity]
        for rule in (rule for rule in rules if rule["alert"].removeprefix("Wardpost") not in UNREACHABLE):
            wakes = rule["labels"]["severity"] == "page" and rule["labels"].get("audience") != "ticket"
            assert wakes == (severity == "CRITICAL"), word
            assert "for" not in rule, word
            if delay_s == 0 and "wardpost_alarm" not in rule["expr"]:  # The gauge is the decision.
                assert word == "stat-overdue" or re.fullmatch(r"\w+ (> 0|== 1)", rule["expr"]), word
            else:
                repeats = rf'wardpost_alarm{{alarm=~?"[^"]*{word}[^"]*"}}\)? (==|<) {level}'
                assert re.search(repeats, rule["expr"]), word


def test_the_rules_repeat_who_is_clinical():
    tables = (ROOT / "proto/alarm.h").read_text() + (ROOT / "proto/health_table.h").read_text()
    words = dict(re.findall(r'X\((?:WP_ALARM_)?(\w+), "(\S+)"', tables))
    cases = (ROOT / "proto/alarm.c").read_text().partition('return "clinical"')[0]
    clinical = {words[name] for name in re.findall(r"WP_(?:ALARM|HEALTH)_(\w+):", cases)}
    assert clinical == {word for word, rules in (rules_by_word("alarm") | rules_by_word("warning")).items()
                        if any(rule["labels"].get("audience") == "clinical" for rule in rules)}


def test_a_dead_router_pages_when_the_cluster_calls_it_critical():
    """WardpostBrieflyDown holds WardpostDown back until the router was down for half of its window."""
    (minutes,) = re.findall(r"0\.5 < avg_over_time\(up\S+\[(\d+)m\]", RULES)
    assert decisions()["node-down"] == ("CRITICAL", int(minutes) * 60 // 2)


def test_the_manual_follows_the_rules():
    run(sys.executable, ROOT / "tools/alerts.py", "--check", check=0)
    assert all((ROOT / "docs" / page).exists() for page in re.findall(r"manual: ([^#\s]+)", RULES))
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
