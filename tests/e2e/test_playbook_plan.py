"""The playbook's decisions, for real output of `cluster init` and a described cluster. tests/install carries
them out."""
import json
import shlex
import sys
from subprocess import check_output

import pytest

from conftest import ROOT, run

FIRST = "router-1 router-2 router-3 gateway-1 gateway-2"


def consoles(key="", allowed=None):
    return {name: {"key": key, "allowed": (allowed or {}).get(name, "")} for name in ("console", "sign-in")}


class Site:
    """A running cluster of the machines in `names`."""

    def __init__(self, folder, names=FIRST, copies=3):
        self.folder, self.installed = folder, names.split()
        self.hosts = folder / "wardpost-cluster/hosts.json"
        self.more, self.allowed, self.others = "", {}, []
        self.auto_upgrade = "on"
        self.facts = {}  # What differs on some machines.
        self.init(names)
        site = json.loads(self.hosts.read_text())["all"]["vars"]["wardpost_site"]
        self.version, self.credentials, self.last_resort = f"{site['version']}+1+deb12", [], "desk"
        for name in ("tools", "router", "gateway", "bridge"):
            (folder / f"wardpost-{name}_{self.version}_amd64.deb").touch()
        self.cluster = {
            "cluster_id": site["id"], "roster_version": 1, "replication": copies, "feature_level": 7,
            "nodes": [{"node": name, "state": "active"} for name in self.names if "router" in name],
            "gateways": [{"node": name, "revoked": False} for name in self.names if "gateway" in name]}

    def init(self, names):
        self.names = names.split()
        rows = [{"name": name, "role": name[:-2], "address": f"10.20.{ord(name[0])}.{name[-1]}"}
                for name in self.names]
        inventory = self.folder / "inventory.yaml"
        inventory.write_text(f"public_name: localhost\nlast_resort: '#Desk'\nmachines: {json.dumps(rows)}\n"
                             + self.more)
        return run("wardpostctl", "cluster", "init", inventory, check=0).stdout

    def survey(self, name):
        role, old = name[:-2], name in self.installed
        facts = {"debian": "12", "packages": {f"wardpost-{part}": self.version for part in ("tools", role)},
                 "nodes": {role: name if old else None}, "running": [role] if old else [],
                 "credentials": self.credentials if old else [], "credentials_folder": None,
                 "consoles": consoles(allowed=self.allowed), "boot_id": name, "encrypts_backups": False,
                 "architecture": "x86_64", "raft": []}
        if old and role == "router":
            policies = {"default_cover": self.last_resort, "auto_upgrade": self.auto_upgrade}
            facts.update(cluster=self.cluster, policies=policies,
                         bridges=[name for name in self.installed if "bridge" in name])
        facts.update(self.facts.get(name, {}))
        return {"item": name, "rc": 0, "stdout": json.dumps(facts)}

    def plan(self, down="", **variables):
        """The refusal, or the steps' titles on one line each."""
        for row in self.cluster["nodes"] + self.cluster["gateways"]:
            row["reachable"] = row["up"] = row["node"] not in down
        survey = [{"item": name, "msg": "down"} if name in down else self.survey(name) for name in self.names]
        survey += self.others
        request = {"hosts_file": str(self.hosts), "survey": survey, "check": False, "packages": "",
                   "remove": "", "rejoin": "", "patch": "", "copies": "", "feature_level": "",
                   "downtime": "", **variables}
        plan = json.loads(check_output([sys.executable, ROOT / "deploy/ansible/plan.py"],
                                       input=json.dumps(request).encode()))
        self.steps, self.uploads, self.notes = plan.get("steps"), plan.get("uploads"), plan.get("notes")
        return plan.get("refusal") or "\n".join(step["title"] for step in plan["steps"])


def test_init_prints_the_command_and_no_harmful_advice(tmp_path):
    (folder := tmp_path / "St Mary's $HOME").mkdir()
    site = Site(folder, "router-1 gateway-1")
    told = site.init(FIRST + " bridge-1")
    (command,) = (line for line in told.splitlines() if "ansible-playbook" in line)
    assert shlex.split(command)[2] == str(site.hosts)
    assert "delete" not in told and "admit" not in told


@pytest.mark.full
@pytest.mark.parametrize("variables, told", [
    ({"remove": "router-1"}, "delete it from the inventory"),
    ({"remove": "ruoter-1"}, "does not know"),
    ({"copies": "2"}, "must be 3 or 5"),
    ({"copies": "5"}, "need 5 routers"),
    ({"feature_level": "yes"}, "must be 6 or 7"),
    ({"patch": "router-1"}, "must be true or false"),
    ({"patch": True, "down": "gateway-2"}, "only while all of them can be reached"),
    ({"rejoin": "gateway-1"}, "not a router of the inventory"),
    ({"packages": "elsewhere"}, "Put the packages there"),
])
def test_wrong_variables(tmp_path, variables, told):
    assert told in Site(tmp_path).plan(**variables)


def test_a_stale_or_foreign_directory_is_refused(tmp_path):
    site = Site(tmp_path)
    site.cluster["nodes"].append({"node": "router-4", "state": "active"})
    assert "-e remove=router-4" in site.plan()
    site.cluster["nodes"][0]["state"] = "removed"
    assert "Use the current inventory" in site.plan(remove="router-4")
    site.version += ".1"
    assert "is newer than" in site.plan()
    site.cluster["cluster_id"] = "0" * 16
    assert "another cluster" in site.plan()


def test_a_cluster_below_the_serving_floor_is_stopped_only_when_asked(tmp_path):
    site = Site(tmp_path, FIRST + " bridge-1")
    site.cluster["feature_level"] = 5
    old = {role: {"packages": dict.fromkeys(("wardpost-tools", f"wardpost-{role}"), "0.5.0")}
           for role in ("router", "gateway", "bridge")}
    site.facts = {name: old[name[:-2]] for name in site.names}
    assert "-e downtime=true" in site.plan()
    assert "every machine can be reached" in site.plan(downtime="true", down="gateway-2")

    site.plan(downtime="true")

    steps = [(step["action"], step["host"]) for step in site.steps]
    stops, starts = ([host for action, host in steps if action == wanted] for wanted in ("command", "start"))
    assert stops == site.names[::-1] and starts == site.names
    assert steps[:6] == [("command", host) for host in stops]
    assert steps[-7:] == [*(("start", host) for host in starts), ("await_safe", "router-1")]
    assert {host for _, host in steps[6:-7]} == set(site.names)


def test_the_level_is_raised_on_request_and_held_by_the_inventory(tmp_path):
    site = Site(tmp_path)
    site.cluster["feature_level"] = 6
    steps = site.plan()
    assert "stop" not in steps and "upgrade" not in steps and "rises to 7 by itself" in str(site.notes)
    assert "cluster upgrade" in site.plan(feature_level=7)
    assert "gateway-2 was not reached" in site.plan(feature_level=7, down="gateway-2")

    site.more = "auto_upgrade: false\n"
    site.init(FIRST)
    assert "policy set auto_upgrade" in site.plan()
    site.auto_upgrade = "off"
    assert "auto_upgrade" not in site.plan() and "rises" not in str(site.notes)


def test_a_dead_router_stops_restarts_but_not_its_replacement(tmp_path):
    site = Site(tmp_path)
    assert "router-1: restart" in site.plan()
    steps = site.plan(down="router-3")
    assert "gateway-1: restart" in steps and "router-1: restart" not in steps
    site.init(FIRST.replace("router-3", "router-4"))
    steps = site.plan(down="router-3 gateway-2", remove="router-3")
    assert steps.index("admit router-4") < steps.index("node replace router-3") < steps.index("restart")
    assert "gateway-1: restart" not in steps
    assert "can be changed only" in site.plan(down="router-2", remove="router-3")


def test_each_machine_is_rebooted_once_between_two_waits(tmp_path):
    site = Site(tmp_path)
    assert "reboot" not in site.plan(patch="false")
    site.facts["gateway-2"] = {"boot_id": "router-3"}
    site.plan(patch="true")
    steps = site.steps[-16:]
    assert [step["action"] for step in steps] == ["update", "await_cluster", "reboot", "await_boot"] * 4
    assert [step["host"] for step in steps[2::4]] == FIRST.split()[:4]
    assert steps[9]["arguments"] == {"servers": ["gateway-1", "gateway-2"]}


@pytest.mark.full
def test_the_old_majority_is_not_taken_for_the_cluster(tmp_path):
    site, lost = Site(tmp_path), "router-2,router-3"
    assert "clear" not in site.plan(rejoin=lost)
    old = json.loads(json.dumps({**site.cluster, "roster_version": 99}))
    site.facts = {name: {"cluster": old} for name in lost.split(",")}
    site.cluster["epoch"] = 1800000000
    for row in site.cluster["nodes"][1:]:
        row["state"] = "removed"
    assert "lost-site.md" in site.plan()
    assert "lost-site.md" in site.plan(rejoin="router-1")
    assert "that survived" in site.plan(rejoin=lost, down="router-1")
    steps = site.plan(rejoin=lost)
    assert steps.index("router-3: clear") < steps.index("router-2: install") < steps.index("router-1: admit")
    assert "router-1: clear" not in steps
    site.init(FIRST.replace("router-3", "router-4"))
    steps = site.plan(rejoin="router-2")
    assert steps.count("clear") == 1 and "admit router-2" in steps and "admit router-4" in steps


@pytest.mark.full
def test_a_router_is_cleared_only_if_the_others_can_rebuild_it(tmp_path):
    site = Site(tmp_path)
    site.cluster["nodes"][0]["endpoint"] = "tcp://[fd00::1]:7401"
    assert "changed-address.md" in site.plan()
    site.init(FIRST.replace("router-1", "router-4"))
    site.facts["router-4"] = json.loads(site.survey("router-1")["stdout"])
    assert "-e remove=router-1" in site.plan()
    steps = site.plan(remove="router-1")
    assert steps.index("can spare") < steps.index("clear") < steps.index("router-2: run node replace")
    assert "all other routers run" in site.plan(remove="router-1", down="router-3")
    site.init("router-4 router-5 router-3 gateway-1 gateway-2")
    site.facts["router-5"] = json.loads(site.survey("router-2")["stdout"])
    assert "Rename one in each run" in site.plan(remove="router-1,router-2")


def test_a_site_that_encrypts_gets_no_unencrypted_backups(tmp_path):
    site = Site(tmp_path)
    assert site.plan().count("schedule the backup") == 3
    site.facts["router-1"] = {"encrypts_backups": True}
    assert site.plan().count("schedule the backup") == 1
    (tmp_path / "backup.key.pub").touch()
    assert site.plan().count("schedule the backup") == 3


def test_a_pilot_gets_its_bundle_after_the_copies(tmp_path):
    site = Site(tmp_path, "router-1 gateway-1", copies=1)
    site.init(FIRST)
    steps = site.plan(copies=3)
    assert steps.index("replicate 3") < steps.index("in sync") < steps.index("router-1: install")


def test_a_lost_cluster_is_not_replaced_by_an_empty_one(tmp_path):
    site = Site(tmp_path)
    site.installed = ["gateway-1"]
    assert "runbook" in site.plan()


def test_an_emptied_cluster_gets_no_users_before_its_restore(tmp_path):
    site = Site(tmp_path)
    site.cluster["no_users"], site.last_resort = True, "none"
    assert "prevent a restore" in site.plan()
    site.installed = FIRST.split()[:3]
    steps = site.plan()
    assert steps.index("last resort") < steps.index("gateway-1: install")


def test_a_last_resort_is_set_but_not_replaced(tmp_path):
    site = Site(tmp_path)
    steps = site.plan()
    assert "router-1: install" in steps and "last resort" not in steps
    site.last_resort = "none"
    assert "make #desk the last resort" in site.plan()


def test_tokens_are_created_only_where_they_lock_nobody_out(tmp_path):
    (tmp_path / "settings").mkdir()
    (tmp_path / "settings/bridge.yaml").write_text(
        "senders: [{name: lab, protocols: json}, {name: beds, protocols: wctp, addresses: 10.20.0.9}]")
    site = Site(tmp_path, FIRST + " bridge-1")
    site.init(FIRST + " bridge-1 bridge-2")
    site.credentials = ["lab.token"]
    assert "need the same token" in site.plan()
    site.credentials = []
    site.plan(check=True)
    assert not (tmp_path / "secrets").exists()
    site.plan()
    (token,) = tmp_path.glob("secrets/bridge/*")
    assert token.name == "lab.token" and token.stat().st_mode & 0o777 == 0o600


SIGN_IN = "sign_in: {name: Sign-In.example, provider: 'https://login.example/.well-known/x'}\n"


@pytest.mark.full
def test_sign_in_is_installed_only_while_the_inventory_has_it(tmp_path):
    def config(name):
        files = json.loads((site.hosts.parent / f"{name}.bundle").read_text())["files"]
        return files[f"{name[:-2]}.yaml"]

    site = Site(tmp_path)
    assert "self-service" not in site.plan()
    assert "enrol_url" not in config("gateway-1") and "console_group" not in config("router-1")

    site.more = SIGN_IN
    site.init(FIRST)
    assert "enrol_url: 'https://sign-in.example/'" in config("gateway-1")
    assert "console_group: wardpost-console" in config("router-1")
    assert "secrets/sign-in/client-secret" in site.plan()

    (tmp_path / "secrets/sign-in").mkdir(parents=True)
    for name in "client-secret", "tls.pem", "tls.key":
        (tmp_path / "secrets/sign-in" / name).touch()
    (tmp_path / "wardpost-ca/history.key").touch()
    facts = {"debian": "12", "packages": {}, "consoles": consoles("ssh-ed25519 AAAA")}
    site.others = [{"item": "sign-in.example", "rc": 0, "stdout": json.dumps(facts)}]
    steps = site.plan()
    assert "sign-in.example: install the packages" in steps and steps.count("admit the self-service") == 3
    (files,) = (step["files"] for step in site.steps if step["action"] == "sign_in")
    assert {"ca/issuer.key", "ca/history.key"} < set(files) and "ca/root.key" not in files
    site.allowed["sign-in"] = "restrict,port-forwarding ssh-ed25519 AAAA\n"
    assert site.plan().count("admit the self-service") == 3
    site.allowed["sign-in"] = 'restrict,command="/usr/share/wardpost/relay" ssh-ed25519 AAAA\n'
    assert "admit the self-service" not in site.plan()

    site.more = ""
    site.init(FIRST)
    assert site.plan().count("shut out the self-service page") == 3


def test_the_help_desk_is_installed_and_one_made_by_hand_is_left_alone(tmp_path):
    site, relay = Site(tmp_path), 'restrict,command="/usr/share/wardpost/relay" ssh-ed25519 AAAA'
    for by_hand in f"{relay} root@helpdesk\n", f"{relay}\n":
        site.allowed["console"] = by_hand
        assert "help desk" not in site.plan()

    site.more = "helpdesk: {name: Desk.example, address: 10.20.0.30}\n"
    site.init(FIRST)
    assert "console_group: wardpost-console" in (site.hosts.parent / "router-1.bundle").read_text()
    assert "secrets/helpdesk/tls.pem" in site.plan()
    (tmp_path / "secrets/helpdesk").mkdir(parents=True)
    for name in "tls.pem", "tls.key":
        (tmp_path / "secrets/helpdesk" / name).touch()
    facts = {"debian": "12", "packages": {}, "consoles": consoles("ssh-ed25519 AAAA")}
    site.others = [{"item": "10.20.0.30", "rc": 0, "stdout": json.dumps(facts)}]
    assert site.plan().count("admit the help desk") == 3
    (step,) = (step for step in site.steps if step["action"] == "helpdesk")
    assert step["arguments"]["settings"] == {"name": "desk.example"}
    assert "ca/issuer.key" in step["files"] and "ca/root.key" not in step["files"]
    site.allowed["console"] = f"{relay} wardpost-playbook\n"
    assert "admit the help desk" not in site.plan()

    site.more = ""
    site.init(FIRST)
    assert site.plan().count("shut out the help desk") == 3


@pytest.mark.parametrize("section, told", [
    ("{address: 10.20.0.30}", 'needs a "name"'),
    ("{name: 'a;b'}", "may contain only"),
    ("{name: desk.example, address: 10.20.114.1}", "a machine of its own"),
    ("{name: desk.example, address: sign-in.example}", "a machine of its own"),
])
def test_wrong_help_desk_settings(tmp_path, section, told):
    Site(tmp_path)
    with open(tmp_path / "inventory.yaml", "a") as inventory:
        inventory.write(f"{SIGN_IN}helpdesk: {section}\n")
    assert told in run("wardpostctl", "cluster", "init", inventory.name, check=65).stderr


def test_each_machine_gets_the_build_for_its_system(tmp_path):
    def uploads():
        site.plan()
        return [(row["host"], row["path"].rpartition("/")[2]) for row in site.uploads]

    site = Site(tmp_path)
    release = site.version.partition("+")[0]
    tarball = f"wardpost-{release}+20270108.120000-linux-x86_64.tar.gz"
    site.facts = {"gateway-1": {"debian": "", "packages": {}}}
    assert "x86_64.tar.gz, which gateway-1 needs" in site.plan()
    (tmp_path / tarball).touch()
    site.facts["gateway-2"] = {"packages": {}}
    assert uploads() == [("gateway-1", tarball), *(("gateway-2", f"wardpost-{name}_{site.version}_amd64.deb")
                                                   for name in ("gateway", "tools"))]
    for installed, is_outdated in ("", True), ("0.4.0+20280101.000000", True), (tarball.split("-")[1], False):
        site.facts = {"gateway-2": {"packages": {}, "tarball": installed}}
        assert uploads() == [("gateway-2", tarball)] * is_outdated
    site.facts["gateway-2"]["tarball"] = f"{release}+20270109.000000"
    assert "is newer than" in site.plan()
    site.facts["gateway-2"]["architecture"] = "aarch64"
    assert "is for x86_64" in site.plan()

    # A router has moved from Debian 12 to 13, and its packages have not.
    site.facts = {"router-1": {"debian": "13"}}
    assert "deb13_*.deb, which router-1 needs" in site.plan()
    names = [f"wardpost-router_{release}+1+deb13_amd64.deb", "libraft0_0.22.1-1_amd64.deb",
             f"wardpost-tools_{release}+1+deb13_amd64.deb"]
    for name in *names, "libraft0_0.22.1-1~bpo12+1_amd64.deb":
        (tmp_path / name).touch()
    site.facts["router-1"]["raft"] = ["0.22.1-1~bpo12+1"]
    assert uploads() == [("router-1", name) for name in names]


@pytest.mark.parametrize("old, new, told", [
    ("https:", "http:", "starts with https://"),
    ("name:", "address:", 'needs a "name"'),
    ("Sign-In.example", "10.20.114.1", "a machine of its own"),
    ("/x'", "/{{x}}'", "may contain only"),
    ("}", ", claim: 'a b'}", "may contain only"),
])
def test_wrong_sign_in_settings(tmp_path, old, new, told):
    Site(tmp_path)
    with open(tmp_path / "inventory.yaml", "a") as inventory:
        inventory.write(SIGN_IN.replace(old, new))
    assert told in run("wardpostctl", "cluster", "init", inventory.name, check=65).stderr
