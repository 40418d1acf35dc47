"""A site's own settings: the files beside the inventory, and edits of an installed configuration."""
import json

import pytest
import yaml

import sites
from conftest import run
from sites import distribute, server

site = sites.site  # a fixture

REFUSED = 65
INVENTORY = """public_name: localhost
machines:
  - {name: router-1, role: router, address: 10.20.0.1}
  - {name: router-2, role: router, address: 10.20.0.2}
  - {name: router-3, role: router, address: 10.20.0.3}
  - {name: gateway-1, role: gateway, address: 10.20.0.1}
"""
GATEWAY_2 = "  - {name: gateway-2, role: gateway, address: 10.20.0.4}\n"
BY_HAND = "    - {node: by-hand, role: gateway, key: 'Yne@$w-vo<fVvi]a<NY6T1ed:M$fCG*[IaLV{hID'}\n"


def init(folder, settings, text=INVENTORY, check=0):
    (folder / "settings").mkdir(exist_ok=True)
    for name, content in settings.items():
        (folder / "settings" / name).write_text(content)
    (folder / "inventory.yaml").write_text(text)
    return run("wardpostctl", "cluster", "init", folder / "inventory.yaml", check=check)


def bundled(folder, name):
    files = json.loads((folder / f"wardpost-cluster/{name}.bundle").read_text())["files"]
    return yaml.safe_load(files[f"{name.split('-')[0]}.yaml"])


def install(host, name, check=0):
    """Returns what it said about files."""
    answer = json.loads(host.run(f"wardpostctl cluster install {name}.bundle --json", check=check).stdout)
    return "\n".join(row["detail"] for row in answer["checks"] if row["check"] == "files")


def test_the_inventory_may_be_written_freely(tmp_path):
    def outputs(text):
        init(tmp_path, {}, text)
        return [bundled(tmp_path, "router-1"), bundled(tmp_path, "gateway-1"),
                (tmp_path / "wardpost-cluster/prometheus.yml").read_text()]

    plain = INVENTORY + """monitoring: true
load_balancers: 10.20.0.20, 10.20.0.21
alertmanager: a:9093, https://b:443
push_contact: mailto:IT@ward.example
admin_group: 'Ward "IT" é'
"""
    assert outputs(plain) == outputs(INVENTORY.upper() + """Monitoring: Yes
Load_Balancers: [10.20.0.20, 10.20.0.21]
alertmanager:
  - A:9093
  - HTTPS://B:443
push_contact: MailTo:IT@ward.example
push_proxy: null
admin_group: 'Ward "IT" é'
tls:
""")
    assert bundled(tmp_path, "router-1")["management"]["admin_group"] == 'Ward "IT" é'
    init(tmp_path, {}, INVENTORY + "monitoring: no\n")
    assert "allow_remote" not in bundled(tmp_path, "router-1")["management"]
    for line, told in (("monitoring: maybe", "true or false"), ("admin_group: [a, b]", "a single value"),
                       ("load_balancers: [[a]]", "a single value"), ("Public_name: b", "twice"),
                       ("\tshards: 4", "a tab"), ("shards: \xa04", "no-break space"), ("```", "remove the")):
        error = init(tmp_path, {}, INVENTORY + line, check=REFUSED).stderr
        assert "inventory.yaml:7: " in error and told in error


def test_mail_rules_reach_the_bridge_unchanged(tmp_path):
    inventory = INVENTORY + "  - {name: bridge-1, role: bridge, address: 10.20.0.30}\n"
    rules = [{"sender": "nagios", "action": "page", "subject": "** PROBLEM: {key} is {word}, #1 **"},
             {"sender": "nagios", "action": "cancel", "subject": "[RECOVERY] {key}"}]
    settings = {"senders": [{"name": "nagios", "protocols": "smtp"}], "mail_rules": rules}
    init(tmp_path, {"bridge.yaml": yaml.safe_dump(settings)}, inventory)
    assert bundled(tmp_path, "bridge-1")["mail_rules"] == rules


def test_settings_apply_by_role_and_then_by_name(tmp_path):
    init(tmp_path, {})
    first, second, gateway = (bundled(tmp_path, name) for name in ("router-1", "router-2", "gateway-1"))
    done = init(tmp_path, {"router.yaml": "log_level: warn\nmanagement: {helpdesk_group: desk,"
                                          " helpdesk_powers: [wipe, alarms]}\n",
                           "Router-2.YML": "log_level: debug\n", "gateway.yaml": "# Nothing yet.\n",
                           "router-9.yaml": "junk", "router.yaml.txt": "junk"})
    assert "router-9.yaml is ignored" in done.stderr and "router.yaml.txt is ignored" in done.stderr
    for name, was, level in (("router-1", first, "warn"), ("router-2", second, "debug")):
        assert bundled(tmp_path, name) == was | {
            "log_level": level, "management": was["management"] | {
                "helpdesk_group": "desk", "helpdesk_powers": "wipe, alarms"}}
    assert bundled(tmp_path, "gateway-1") == gateway


@pytest.mark.parametrize("settings, told", [
    ({"router.yaml": "\nloglevel: warn"}, 'router.yaml:2: unknown key "loglevel"; did you mean "log_level"?'),
    ({"gateway-1.yaml": "limits: {window: 0}"}, '"window" must be a number from 1'),
    ({"gateway.yaml": "routers: []"}, '"routers" is set by cluster init'),
    ({"router.yaml": "cluster: {join: yes}"}, '"cluster.join" is set by cluster init'),
    ({"router.yaml": "cluster: {replication: 5}"}, "number of initial routers (3), not 5"),
    ({"router.yaml": "management.console_group: x"}, 'nest it, as in "management: {console_group: ...}"'),
    ({"router.yaml": "", "router.yml": ""}, "merge them"),
])
def test_wrong_settings_write_nothing(tmp_path, settings, told):
    assert told in init(tmp_path, settings, check=REFUSED).stderr
    assert not list(tmp_path.glob("wardpost-*"))


@pytest.mark.full
def test_local_edits_survive_every_bundle(site):
    host, admin = server(site, 1), site.hosts["admin"]
    config = host.root / "etc/wardpost/router.yaml"
    distribute(site, INVENTORY + GATEWAY_2)
    assert install(host, "router-1") == ""

    # One key is added, one changed and one deleted. One peer is added, and one deleted.
    gateway_2 = ("    - node: 'gateway-2'\n      certificate: /etc/wardpost/peers/gateway-2.cert\n"
                 "      role: gateway\n")
    edited = config.read_text().replace(gateway_2, BY_HAND).replace("wardpost-admins", "ops")
    edited = edited.replace("  address: '127.0.0.1:7490'\n", "") + "log_level: debug # Ticket 12\n"
    config.write_text(edited)
    keys = "log_level, fabric.allow, management.address, management.admin_group;"
    assert f"local edits, which are kept: {keys}" in install(host, "router-1")
    assert config.read_text() == edited

    grown = INVENTORY + GATEWAY_2 + "  - {name: gateway-3, role: gateway, address: 10.20.0.5}\n"
    grown += "admin_group: it\n"
    distribute(site, grown)
    host.run("wardpostctl cluster install router-1.bundle --dry-run")
    assert config.read_text() == edited
    told = install(host, "router-1")
    assert keys in told and "changes management.admin_group, but the local edit" in told
    merged, expected = yaml.safe_load(config.read_text()), yaml.safe_load(edited)
    expected["fabric"]["allow"].insert(1, bundled(admin.home, "router-1")["fabric"]["allow"][-1])
    assert merged == expected and [peer["node"] for peer in merged["fabric"]["allow"]] == [
        "gateway-1", "gateway-3", "by-hand"]
    assert config.with_name("router.yaml.edited.1").read_text() == edited
    host.run("wardpost-router --check-config --config /etc/wardpost/router.yaml")

    # A restore changes the initial routers, which were edited too. The unedited copy is gone.
    config.write_text(config.read_text().replace("10.20.0.2", "10.20.0.22"))
    config.with_name("router.yaml.dist").unlink()
    (admin.home / "inventory.yaml").write_text(grown.replace("router-3", "router-7"))
    admin.run("wardpostctl cluster init inventory.yaml --for-restore")
    distribute(site, grown.replace("router-3", "router-7"))
    assert "the inventory overrides a local edit of cluster.routers" in install(host, "router-1")
    merged = yaml.safe_load(config.read_text())
    assert merged["cluster"] == bundled(admin.home, "router-1")["cluster"] and merged["log_level"] == "debug"
    assert "10.20.0.22" in config.with_name("router.yaml.edited.2").read_text()
    assert config.with_name("router.yaml.edited.1").read_text() == edited


@pytest.mark.full
def test_edits_move_into_the_settings(site):
    host, admin = server(site, 1), site.hosts["admin"]
    config = host.root / "etc/wardpost/gateway.yaml"
    distribute(site, INVENTORY)
    install(host, "gateway-1")
    host.run("cp /etc/wardpost/gateway-tls.pem /etc/wardpost/gateway-tls.pem.site")
    line = "tls:\n  client_ca: /etc/wardpost/gateway-tls.pem.site\n"
    edited = config.read_text().replace("tls:\n", line)

    # A mistake is named. It stops only a bundle that would replace the file.
    config.write_text(edited + "loglevel: warn\n")
    assert 'unknown key "loglevel"' in install(host, "gateway-1")
    inventory = INVENTORY + "monitoring: true\n"
    distribute(site, inventory)
    assert 'unknown key "loglevel"' in install(host, "gateway-1", check=REFUSED)

    config.write_text(edited)
    (admin.home / "wardpost-cluster/keys/tls.key").unlink()
    distribute(site, inventory)
    assert "kept: tls.client_ca;" in install(host, "gateway-1")
    renewed = (admin.home / "wardpost-cluster/keys/tls.key").read_text()
    assert config.with_name("gateway-tls.key").read_text() == renewed
    before = yaml.safe_load(config.read_text())

    (admin.home / "settings").mkdir()
    (admin.home / "settings/gateway.yaml").write_text(line)
    distribute(site, inventory)
    assert install(host, "gateway-1") == "" and yaml.safe_load(config.read_text()) == before
    assert config.read_text() == config.with_name("gateway.yaml.dist").read_text()
