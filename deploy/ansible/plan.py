"""Compares the inventory with a survey of the machines, and lists the steps that machine.py carries out.

The request is JSON on standard input. The output is a plan or {"refusal"}, and never contains a secret.

1. Nothing is remembered between runs, so a run resumes from wherever the last one stopped.
2. A step that cannot be undone is planned only if the operator has named it in a variable.
3. No server is restarted while another of its role is out of reach.
4. Of routers that disagree, those of the highest epoch are the cluster.
"""
from __future__ import annotations

import json
import os
import re
import secrets
import shlex
import sys
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

WAIT = ("--wait", "--timeout", "1800")
CREDENTIALS = "/etc/wardpost/bridge"
RUNBOOKS = "docs/operator/runbooks"


class Refusal(Exception):
    """Its text says what to do instead."""


@dataclass
class Console:
    """A server that holds the issuer key and reaches the routers over ssh. consoles.py installs it."""
    section: str  # Of the inventory. It also names the step.
    name: str
    title: str
    page: str  # Of the manual. It also names the directory of secrets.
    secrets: tuple[str, ...]
    comment: str  # Marks the key on the routers, where the manual has also had one admitted by hand.


CONSOLES = (
    Console("helpdesk", "console", "the help desk", "helpdesk", ("tls.pem", "tls.key"), " wardpost-playbook"),
    Console("sign_in", "sign-in", "the self-service page", "sign-in", ("client-secret", "tls.pem", "tls.key"),
            ""))


@dataclass
class Node:
    name: str
    role: str
    address: str
    path: Path
    bundle: dict[str, Any]
    facts: dict[str, Any]  # Empty if it was not reached.

    @property
    def is_running(self) -> bool:
        return self.role in self.facts.get("running", [])

    @property
    def installed_name(self) -> str | None:
        return self.facts["nodes"][self.role] if self.facts else None

    @property
    def is_renamed(self) -> bool:
        return self.installed_name not in (None, self.name)

    @property
    def roster_rank(self) -> tuple[int, bool, int]:
        """Orders the routers by how well they can speak for the cluster during this run."""
        cluster = self.facts.get("cluster", {"epoch": -1, "roster_version": -1})
        return cluster.get("epoch", 0), not self.is_renamed, cluster["roster_version"]

    @property
    def config(self) -> Any:
        return yaml.load(self.bundle["files"][f"{self.role}.yaml"], yaml.BaseLoader)

    @property
    def ringer(self) -> str | None:
        ring = self.config.get("ring", {})
        return ring.get("account", "ringer") if ring.get("pbx") or ring.get("routes") else None

    @property
    def devices(self) -> list[str]:
        """A bridge's logins."""
        devices = [f"{sender['name']}/{self.name}{suffix}"
                   for sender in self.config.get("senders", []) for suffix in ("", ".stat")]
        return devices + ([f"{self.ringer}/{self.name}"] if self.ringer else [])


def needs_token(sender: dict[str, str]) -> bool:
    """The rule of bridge/core/senders.c. A needless token would lock out a sender that has none."""
    protocols = sender["protocols"].lower()
    if sender.get("addresses"):
        return "json" in protocols
    return "json" in protocols or "wctp" in protocols or not sender.get("certificate_name")


def is_newer(version: str, other: str) -> bool:
    """Debian's order, for versions that differ only in their numbers and in a backport's tilde."""
    def key(text: str) -> list[int]:
        return [-1 if part == "~" else int(part) for part in re.findall(r"\d+|~", text)] + [0]
    return key(version) > key(other)


def version_of(package: Path) -> str:
    if package.suffix == ".deb":
        return package.name.split("_")[1]
    return package.name.split("-")[1]


def names_in(variable: object) -> set[str]:
    return set(re.findall(r"[^\s,'\[\]]+", str(variable).lower()))


class Planner:
    def __init__(self, request: dict[str, Any]) -> None:
        self.request = request
        self.hosts_file = Path(request["hosts_file"])
        self.folder = self.hosts_file.parent.parent
        hosts = json.loads(self.hosts_file.read_text())
        self.site = hosts["all"]["vars"]["wardpost_site"]
        self.steps: list[dict[str, Any]] = []
        self.uploads: list[dict[str, str]] = []
        self.notes: list[str] = []
        self.unreached: list[str] = []
        self.outdated: set[str] = set()  # The addresses that get packages.
        self.facts: dict[str, Any] = {}
        for row in request["survey"]:
            self.facts[row["item"]] = json.loads(row["stdout"]) if row.get("rc") == 0 else {}
            if not self.facts[row["item"]]:
                reason = row.get("stderr") or row.get("module_stderr") or row["msg"]
                self.unreached.append(f"{row['item']} was not reached: {reason.strip()}")
        self.nodes = [self.node(name) for name in hosts["wardpost_machines"]["hosts"]]
        self.names = {node.name for node in self.nodes}
        self.former = {path.stem: self.node(path.stem) for path in self.hosts_file.parent.glob("*.bundle")
                       if path.stem not in self.names}
        self.remove, self.rejoin = names_in(request["remove"]), names_in(request["rejoin"])
        self.vacated: dict[str, str] = {}  # For a node whose machine is reused, the name that it had.
        self.routers = self.of_role("router")
        self.lead = max(self.routers, key=lambda node: node.roster_rank)
        self.cluster = self.lead.facts.get("cluster", {})
        self.members = {row["node"]: row for row in self.cluster.get("nodes", [])
                        if row["state"] != "removed"}
        self.gateways = {row["node"]: row for row in self.cluster.get("gateways", []) if not row["revoked"]}

    def node(self, name: str) -> Node:
        path = self.hosts_file.parent / f"{name}.bundle"
        bundle = json.loads(path.read_text())
        return Node(name, bundle["role"], bundle["address"], path, bundle, self.facts.get(name, {}))

    def of_role(self, role: str) -> list[Node]:
        return [node for node in self.nodes if node.role == role]

    def reached(self, role: str) -> list[Node]:
        return [node for node in self.of_role(role) if node.facts]

    def all_reached(self, role: str) -> bool:
        return all(node.facts for node in self.of_role(role))

    def number(self, variable: str, *allowed: int) -> int:
        text = str(self.request[variable] or "")
        if text and text not in map(str, allowed):
            raise Refusal(f"{variable} must be {' or '.join(map(str, allowed))}, not {text}.")
        return int(text or 0)

    def flag(self, variable: str) -> bool:
        text = str(self.request[variable]).lower()
        if text not in ("", "false", "no", "true", "yes"):
            raise Refusal(f"{variable} must be true or false, not {text}.")
        return text in ("true", "yes")

    def add(self, host: str, what: str, action: str, *, changes: bool = True, chained: bool = False,
            optional: bool = False, files: dict[str, Path] | None = None, **arguments: Any) -> None:
        """Unless a step surely `changes` something, it also runs in check mode and reports for itself. A
        `chained` one gets the value of the step before. An `optional` one may fail."""
        files = files or {}
        self.steps.append({
            "host": host, "title": f"{host}: {what}", "action": action, "arguments": arguments,
            "change": what if changes else "", "chained": chained, "optional": optional, "files": list(files),
            "readers": [shlex.join(["base64", "-w0", str(path)]) for path in files.values()]})

    def add_verb(self, verb: str, name: str = "", *options: str) -> None:
        words = [*verb.split(), *options, *(["--", name] if name else [])]
        self.add(self.lead.name, f"run {verb} {name}".strip(), "cluster", words=words)

    def add_admission(self, node: Node, *options: str) -> None:
        """A router gets only the bundle's public part. Its key has braces, which Ansible must not see."""
        public = {**node.bundle, "files": dict.fromkeys(node.bundle["files"], "")}
        self.add(self.lead.name, f"admit {node.name}", "cluster", stdin_hex=json.dumps(public).encode().hex(),
                 words=["cluster", "admit", "/dev/stdin", *options])

    def add_install(self, node: Node, files: dict[str, Path] | None = None, chained: bool = False,
                    incomplete: bool = False) -> None:
        """Check mode cannot try the bundle on a machine that lacks packages, or is `incomplete` otherwise."""
        incomplete = incomplete or node.name in self.vacated
        self.add(node.name, "install the bundle", "install", role=node.role, chained=chained,
                 changes=self.request["check"] and (incomplete or node.address in self.outdated),
                 files={"": node.path, **(files or {})})

    def add_start(self, node: Node) -> None:
        self.add(node.name, "start", "command", words=["systemctl", "start", "wardpost-router"])

    def add_wait(self, servers: list[str]) -> None:
        self.add(self.lead.name, "wait until the cluster can spare a machine", "await_cluster", changes=False,
                 servers=servers)

    def vacate(self, node: Node) -> None:
        """Clears a machine for reuse. The rest of the plan treats it as a new one."""
        assert node.installed_name
        name = self.vacated[node.name] = node.installed_name
        self.add(node.name, f"clear the machine of {name}", "retire", role=node.role, name=name, reuse=True)
        node.facts["nodes"][node.role] = None
        node.facts["running"] = [role for role in node.facts["running"] if role != node.role]
        if node.role == "router":
            self.notes.append(f"Delete /var/lib/wardpost-router/data.before-* on {node.name} after the next "
                              "backup, because it holds messages.")

    def add_retirement(self, name: str) -> None:
        if name in self.vacated.values():
            return
        if name in self.former:
            self.add(self.former[name].address, f"retire {name}, if its machine answers", "retire",
                     changes=False, optional=True, role=self.former[name].role, name=name)
        self.notes.append(f"Switch {name} off and erase its disks, unless the machine has another role.")

    def check_renamed(self, node: Node) -> None:
        old = node.installed_name
        problem = f"{node.address} is {old}, but the inventory says {node.name}."
        if node.role == "bridge":
            raise Refusal(f"{problem} Remove {old} in one run, and add {node.name} in the next.")
        if old not in self.remove:
            raise Refusal(f"{problem} To replace {old} on its own machine, pass -e remove={old}.")
        if node.name in self.members or not self.cluster or node is self.lead:
            raise Refusal(f"{problem} A machine can be reused only under a new name, and while other routers "
                          f"serve. See {RUNBOOKS}/changed-address.md.")

    def check_inputs(self) -> None:
        sources = [self.folder / os.fsdecode(bytes.fromhex(name)) for name in self.site["sources"]]
        for path in filter(Path.exists, sources + list(self.folder.glob("settings/[!.]*"))):
            if self.hosts_file.stat().st_ctime < path.stat().st_ctime <= time.time():
                raise Refusal(f"{path} has changed. Run wardpostctl cluster init again.")
        for console in CONSOLES:
            if console.section in self.site:
                self.console_files(console)
        if names := self.rejoin - {node.name for node in self.routers}:
            raise Refusal(f"rejoin names {', '.join(sorted(names))}, which is not a router of the inventory.")
        survivors = [node for node in self.routers if node.name not in self.rejoin]
        if self.rejoin and not any("cluster" in node.facts for node in survivors):
            raise Refusal("Routers can rejoin only while a router that survived is in service.")
        for node in self.nodes:
            if node.name in self.remove:
                raise Refusal(f"To remove {node.name}, delete it from the inventory and run cluster init.")
            if node.is_renamed:
                self.check_renamed(node)
            if node.facts.get("cluster", {}).get("cluster_id") not in (None, self.site["id"]):
                raise Refusal(f"{node.address} belongs to another cluster than {self.hosts_file}.")

    def check_members(self) -> None:
        present = {*self.members, *self.gateways, *self.lead.facts["bridges"]}
        gone = {row["node"] for row in self.cluster["nodes"] + self.cluster["gateways"]} - present
        if names := (gone & self.names) - self.rejoin:
            raise Refusal(f"The inventory lists {', '.join(sorted(names))}, which the cluster has removed. "
                          "Use the current inventory, and give a new machine a new name. For routers that "
                          f"have returned after a recovery, see {RUNBOOKS}/lost-site.md.")
        for node in self.routers:
            if endpoint := self.members.get(node.name, {}).get("endpoint"):
                address = endpoint.removeprefix("tcp://").rpartition(":")[0].strip("[]")
                if address.lower() != node.address.lower():
                    raise Refusal(f"The cluster knows {node.name} at {address}, but the inventory says "
                                  f"{node.address}. See {RUNBOOKS}/changed-address.md.")
        if names := self.remove - present - gone - set(self.former):
            raise Refusal(f"remove names {', '.join(sorted(names))}, which the cluster does not know.")
        if present - self.names - self.remove:
            listed = ",".join(sorted(present - self.names))
            raise Refusal(f"The cluster has {listed}, but the inventory does not. If the inventory is "
                          f"current, pass -e remove={listed}. A removal cannot be undone.")

    def check_not_emptied(self) -> None:
        """A new cluster gets its last resort before its gateways, which tells it from an emptied one."""
        is_empty = self.cluster.get("no_users") and self.lead.facts["policies"].get("default_cover") == "none"
        adds_users = self.site["last_resort"] or self.of_role("bridge")
        has_served = any(node.installed_name for node in self.of_role("gateway"))
        if is_empty and adds_users and has_served:
            raise Refusal("The cluster has no users, and adding any would prevent a restore. If it has lost "
                          f"its data, follow {RUNBOOKS}/lost-cluster.md. If it is new, first add a user "
                          "with wardpostctl user add.")

    def builds(self, pattern: str) -> list[Path]:
        return sorted((self.folder / str(self.request["packages"] or "")).glob(pattern))

    def newest_build(self, host: str, pattern: str, installed: str) -> list[Path]:
        """The file to install, if the machine does not have it yet."""
        if not (paths := self.builds(pattern)):
            folder = self.folder / str(self.request["packages"] or "")
            raise Refusal(f"{folder} has no {pattern}, which {host} needs. Put the packages there, or pass "
                          "-e packages=DIR. After upgrading the tools here, run cluster init again.")
        if is_newer(installed, version_of(paths[-1])):
            raise Refusal(f"{host} has Wardpost {installed}, which is newer than {paths[-1]}.")
        return paths[-1:] if installed != version_of(paths[-1]) else []

    def package_pattern(self, name: str, debian: str) -> str:
        return f"{name}_{self.site['version']}+*+deb{debian}_*.deb"

    @property
    def tarball_pattern(self) -> str:
        return f"wardpost-{self.site['version']}+*-linux-x86_64.tar.gz"

    def uses_tarball(self, facts: dict[str, Any]) -> bool:
        """A machine keeps what it has. A new Debian gets the tarball only if it is all that is on offer."""
        if facts["packages"]:
            return False
        if "tarball" in facts or not facts["debian"]:
            return True
        packages = self.builds(self.package_pattern("wardpost-tools", facts["debian"]))
        return not packages and bool(self.builds(self.tarball_pattern))

    def outdated_packages(self, host: str, address: str) -> list[Path]:
        """All packages of a machine are installed together, because they depend on each other's version."""
        facts, paths = self.facts[host], []
        names = {"wardpost-tools", *facts["packages"],
                 *(f"wardpost-{node.role}" for node in self.nodes if node.address == address)}
        for name in sorted(names):
            pattern = self.package_pattern(name, facts["debian"])
            paths += (newest := self.newest_build(host, pattern, facts["packages"].get(name, "")))
            if newest and name == "wardpost-router":
                paths += [raft for raft in self.builds("libraft*_*.deb")
                          if ("~bpo12" in raft.name) == (facts["debian"] == "12")
                          and not any(is_newer(have, version_of(raft)) for have in facts["raft"])][-1:]
        return paths

    def plan_packages(self) -> None:
        machines = {self.site["collector"]: self.site["collector"]}
        machines.pop("localhost", None)
        for console in CONSOLES:
            if section := self.site.get(console.section):
                machines[section["address"]] = section["address"]
        machines.update({node.address: node.name for node in self.nodes})
        for address, host in machines.items():
            if not (facts := self.facts.get(host)):
                continue
            if self.uses_tarball(facts):
                if facts["architecture"] != "x86_64":
                    raise Refusal(f"The tarball is for x86_64, but {host} is {facts['architecture']}.")
                if paths := self.newest_build(host, self.tarball_pattern, facts.get("tarball", "")):
                    self.add(host, "install the tarball", "tarball", name=paths[0].name)
            elif paths := self.outdated_packages(host, address):
                self.add(host, "install the packages", "packages", names=[path.name for path in paths])
            if paths:
                self.outdated.add(address)
                self.uploads += [{"host": host, "path": str(path)} for path in paths]

    def plan_first_start(self) -> None:
        """Gateways are installed after the routers. Where one is, empty routers would hide a lost cluster."""
        if any(node.installed_name for node in self.of_role("gateway")):
            stopped = [node for node in self.routers if node.installed_name and not node.is_running]
            if not stopped:
                raise Refusal("No router of the inventory is part of a working cluster. Keep one present "
                              "router listed, or choose a runbook in docs/operator/recovery.md.")
            for node in stopped:
                self.add_start(node)
            self.add(stopped[0].name, "wait for a majority", "await_quorum", changes=False)
        else:
            initial = self.site["initial_routers"]
            if not all(node.facts for node in self.nodes):
                raise Refusal("No router is in service, and a first installation needs every machine.")
            if self.site["outgrown"] or not self.names.issuperset(initial):
                raise Refusal(f"Install the cluster with its initial routers first: {', '.join(initial)}.")
            for node in self.routers:
                if node.name in initial:
                    self.add_install(node)
            self.add(initial[0], "wait until all replicas are in sync", "await_safe", changes=False)
        self.notes.append("The remaining steps can be planned only once the routers are running.")

    def plan_router_reuse(self, joining: list[Node]) -> None:
        """All are cleared before one starts, so that none meets a router of the old epoch."""
        for node in joining:
            if member := self.members.get(node.installed_name):
                others = [row for row in self.members.values() if row is not member]
                if self.cluster["replication"] < 3 or len(others) < 2 or not all(
                        row["reachable"] and row["node"] in self.names for row in others):
                    raise Refusal(f"{member['node']} can be replaced on its own machine only with three "
                                  "copies, and while all other routers run and stay. Rename one in each run.")
                if member["reachable"]:
                    self.add_wait([])
                member["reachable"] = False
            if node.is_renamed or (node.installed_name and node.name in self.rejoin):
                self.vacate(node)

    def plan_routers(self) -> None:
        joining = [node for node in self.routers if node.name not in self.members]
        leaving = sorted(self.remove & set(self.members))
        self.plan_router_reuse(joining)
        dead = [name for name in leaving if not self.members[name]["reachable"]]
        copies = max(self.number("copies", 3, 5), self.cluster["replication"])
        replicates = copies > self.cluster["replication"]
        if copies == 1 and self.site["outgrown"]:
            raise Refusal("The cluster keeps one copy of each message. Pass -e copies=3 to keep three. The "
                          "number can never be lowered.")
        if copies > len(self.routers):
            raise Refusal(f"{copies} copies need {copies} routers in the inventory.")
        if (joining or leaving or replicates) and not self.all_reached("router"):
            raise Refusal("Routers can be changed only while all those in the inventory can be reached.")
        for node in self.reached("router"):
            if self.site["outgrown"] and node.name in self.site["initial_routers"] and node.installed_name:
                if not node.is_running:  # A pilot's new bundle must wait until the copies are complete.
                    self.add_start(node)
            elif not node.is_running:
                self.add_install(node)
        for node in joining:
            self.add_admission(node, *(() if dead else WAIT))
        self.plan_collection()
        for name in dead:
            self.add_verb("node replace", name, *WAIT)
        if replicates:
            self.add_verb("cluster replicate", str(copies), *WAIT)
        if set(leaving) - set(dead):
            for node in joining:
                self.add(node.name, "fetch the archive", "schedule", jobs=["archive"])
        for name in leaving:
            if name not in dead:
                self.add_verb("node drain", name, *WAIT)
                self.add_verb("node remove", name, *WAIT)
        for name in sorted(self.remove & {row["node"] for row in self.cluster["nodes"]}):
            self.add_retirement(name)
        self.plan_collection_end()
        for name, row in self.members.items():
            if row["state"] != "active" and name in self.names:
                self.notes.append(f"{name} is {row['state']}. To use it, run wardpostctl node revive {name}.")

    def plan_collection(self) -> None:
        host = self.site["collector"]
        if not (collector := self.facts.get(host)):
            return
        key = " ".join(collector["journal_key"])
        for node in self.reached("router"):
            if (key and key in node.facts["journal_allowed"] and node.address in collector["journal_running"]
                    and [node.address, *node.facts["host_key"]] in collector["journal_known"]):
                continue
            self.add(host, "provide the collector's key", "command", words=["wardpost-journal", "key"])
            self.add(node.name, "admit the collector", "command", chained=True,
                     words=["wardpost-journal", "allow"])
            self.add(host, f"collect the journal of {node.name}", "command", chained=True,
                     words=["wardpost-journal", "add", node.address])

    def plan_collection_end(self) -> None:
        """The collector may also serve other clusters, so only our former routers are dropped."""
        host = self.site["collector"]
        known = {row[0] for row in self.facts.get(host, {}).get("journal_known", [])}
        former = {node.address for node in self.former.values() if node.role == "router"}
        for address in sorted((known & former) - {node.address for node in self.routers}):
            self.add(host, f"stop collecting from {address}", "command",
                     words=["wardpost-journal", "remove", address])

    def plan_gateways(self) -> None:
        """New gateways serve before old ones leave."""
        for node in sorted(self.reached("gateway"), key=lambda node: (node.is_running, node.is_renamed)):
            if node.is_renamed:
                if node.is_running:
                    self.add_wait([other.installed_name or other.name for other in self.of_role("gateway")
                                   if other is not node])
                self.vacate(node)
            if node.name not in self.gateways:
                self.add_admission(node)
            if not node.is_running:
                self.add_install(node)
        for host in self.site["haproxy"]:
            text = (self.hosts_file.parent / "haproxy.cfg").read_text()
            if self.facts[host] and self.facts[host]["haproxy"] != text:
                self.add(host, "configure HAProxy", "haproxy", text=text)
        for name in sorted(self.remove & {row["node"] for row in self.cluster["gateways"]}):
            if name in self.gateways:
                if self.gateways[name]["up"] and not self.all_reached("gateway"):
                    raise Refusal(f"{name} can be removed only while all other gateways can be reached.")
                self.add_verb("gateway revoke", name)
            self.add_retirement(name)

    def plan_updates(self, role: str) -> None:
        """Every server of a role has accepted its bundle and is in service before the first one restarts."""
        nodes = self.reached(role)
        if role == "router" and self.all_reached(role):
            self.add(self.lead.name, "wait until all replicas are in sync", "await_safe", changes=False)
        for node in nodes:
            if role == "bridge":
                self.plan_bridge(node)
            elif role == "gateway" or self.all_reached(role):
                self.add_install(node)
        if not self.all_reached(role):
            self.notes.append(f"No {role} in service is restarted until all can be reached.")
            return
        for node in nodes:
            if node.is_running or (node.installed_name and not self.request["check"]):
                self.add(node.name, "restart if necessary", "restart", role=role,
                         changes=self.request["check"] and node.address in self.outdated)

    def provide_token(self, name: str) -> Path:
        path = self.folder / "secrets/bridge" / name
        for node in self.of_role("bridge"):
            if name in node.facts.get("credentials", []):
                raise Refusal(f"All bridges need the same token. Copy {CREDENTIALS}/{name} from "
                              f"{node.name} to {path}.")
            if not node.facts:
                raise Refusal(f"{path} is missing, and is not created while {node.name} may have it.")
        if not self.request["check"]:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(secrets.token_hex(32) + "\n")
            self.notes.append(f"Give the new token in {path} to its sender.")
        return path

    def plan_bridge(self, node: Node) -> None:
        if {node.config.get("credentials"), node.facts["credentials_folder"]} - {None, CREDENTIALS}:
            self.notes.append(f"{node.name} has its own directory of credentials, which is left alone.")
            self.add_install(node)
            return
        files = {path.name: path for part in ("bridge", node.name)
                 for path in sorted(self.folder.glob(f"secrets/{part}/[!.]*")) if path.is_file()}
        present = {*files, *node.facts["credentials"]}
        for sender in node.config.get("senders", []):
            name = f"{sender['name']}.token"
            if needs_token(sender) and name not in present and (path := self.provide_token(name)).exists():
                files[name] = path
        stems = {device: device.replace("/", "@") for device in node.devices}
        # The operator manages a device whose certificate or secret they supply.
        devices = [device for device, stem in stems.items()
                   if f"{stem}.pem" not in present and f"{stem}.secret" not in files]
        without_secret = [device for device in devices if f"{stems[device]}.secret" not in present]
        self.add(self.lead.name, f"provide the logins of {node.name}", "add_devices", changes=False,
                 devices=devices, without_secret=without_secret)
        self.add_install(node, files, chained=True, incomplete=bool(without_secret))

    def plan_bridge_removal(self) -> None:
        for name in sorted(self.remove):
            node = self.former.get(name)
            if name in self.lead.facts["bridges"] or (node and node.role == "bridge"):
                if not self.all_reached("bridge"):
                    raise Refusal(f"{name} can be removed only while all other bridges can be reached.")
                self.add_retirement(name)
                if node:  # `bridge forget` knows a ringer of another name only from the policy.
                    self.add(self.lead.name, f"remove the devices of {name}", "remove_devices",
                             changes=False, devices=node.devices)
            if name in self.lead.facts["bridges"]:
                self.add_verb("bridge forget", name, "--yes")

    def console_files(self, console: Console) -> dict[str, Path]:
        """The root key stays here."""
        authority = self.folder / "wardpost-ca"
        files = {f"ca/{name}": authority / name for name in ("issuer.key", "gateways.json", "web-url")}
        files.update({name: self.folder / "secrets" / console.page / name for name in console.secrets})
        if missing := [str(path) for path in files.values() if not path.is_file()]:
            raise Refusal(f"{console.title.capitalize()} needs {', '.join(missing)}. See "
                          f"docs/operator/{console.page}.md.")
        if (authority / "history.key").exists():
            files["ca/history.key"] = authority / "history.key"
        return files

    def plan_console_removal(self, console: Console) -> None:
        admitting = [node for node in self.reached("router")
                     if node.facts["consoles"][console.name]["allowed"].endswith(f"{console.comment}\n")]
        for node in admitting:
            self.add(node.name, f"shut out {console.title}", "console_revoke", console=console.name)
        if admitting:
            self.notes.append(f"Switch {console.title}'s machine off and erase its disks, which hold the "
                              "issuer key.")

    def plan_console(self, console: Console) -> None:
        if not (section := self.site.get(console.section)):
            self.plan_console_removal(console)
            return
        host = section["address"]
        if not (server := self.facts.get(host)):
            return
        line = f'/relay" {server["consoles"][console.name]["key"]}{console.comment}\n'
        for node in self.reached("router"):
            if line not in node.facts["consoles"][console.name]["allowed"]:
                self.add(host, f"provide {console.title}'s key", "console_key", console=console.name)
                self.add(node.name, f"admit {console.title}", "console_allow", chained=True,
                         console=console.name, comment=console.comment)
        host_keys = {node.address: " ".join(node.facts.get("host_key", [])) for node in self.routers}
        self.add(host, f"install {console.title}", console.section, files=self.console_files(console),
                 routers=host_keys, settings=section["settings"],
                 changes=self.request["check"] and host in self.outdated)
        if console.section == "helpdesk" and not server["consoles"][console.name]["key"]:
            self.notes.append(f"Give the help desk's staff their logins on {host}. See "
                              "docs/operator/helpdesk.md.")

    def plan_feature_level(self) -> None:
        level, highest = self.cluster["feature_level"], self.site["feature_level"]
        is_held = self.lead.facts["policies"].get("auto_upgrade") == "off"
        if not self.site["auto_upgrade"] and not is_held and self.all_reached("router"):
            self.add_verb("policy set auto_upgrade", "off")
        elif self.site["auto_upgrade"] and is_held:
            self.notes.append("The feature level stays held. To let it rise by itself, run "
                              "wardpostctl policy set auto_upgrade on.")
        if self.number("feature_level", self.site["serving_floor"], highest) > level:
            if not all(node.facts for node in self.nodes):
                raise Refusal("The feature level can be raised only while every machine can be reached.")
            self.add_verb("cluster upgrade")
        elif level < highest and self.site["auto_upgrade"] and not is_held:
            self.notes.append(f"The feature level rises to {highest} by itself, in a day at the earliest, "
                              "which ends any rollback. wardpostctl cluster status says what it waits for.")

    def plan_downtime(self) -> None:
        """Servers of this release refuse those of a cluster below the serving floor, and raise its level."""
        self.check_members()
        if not self.flag("downtime"):
            raise Refusal(f"The cluster is at feature level {self.cluster['feature_level']}, so all its "
                          "servers must stop for this upgrade, and nobody can be paged for some minutes. "
                          "It cannot be rolled back, and every client must be updated. Read "
                          "docs/operator/upgrade.md, tell the wards, and then pass -e downtime=true.")
        if not all(node.facts for node in self.nodes):
            raise Refusal("The servers are stopped only while every machine can be reached.")
        servers = [node for role in ("router", "gateway", "bridge") for node in self.of_role(role)
                   if node.installed_name]
        for node in reversed(servers):
            self.add(node.name, "stop", "command", words=["systemctl", "stop", f"wardpost-{node.role}"])
        self.plan_packages()
        for node in servers:
            self.add(node.name, "start", "start", role=node.role)
        self.add(self.lead.name, "wait until all replicas are in sync", "await_safe", changes=False)
        self.notes.append("The remaining steps can be planned only once the servers have been upgraded.")

    def plan_last_resort(self) -> None:
        """One that is set is never replaced: a mistyped name would send its pages to nobody."""
        wanted, present = self.site["last_resort"], self.lead.facts["policies"].get("default_cover")
        if present == "none" and wanted:
            self.add(self.lead.name, f"make {wanted} the last resort", "last_resort", address=wanted)
            self.notes.append(f"Make sure that the last resort {wanted} has a device or a telephone.")
        elif present == "none":
            self.notes.append("Set last_resort in the inventory: who gets the pages that nobody answers?")
        elif present and wanted and present not in (wanted, f"#{wanted}"):
            self.notes.append(f"The last resort remains {present}. To change it, run wardpostctl policy set "
                              f"default_cover {shlex.quote(wanted)}.")

    def plan_timers(self) -> None:
        """Every router keeps backups, so that the loss of a router or a site stops none."""
        if not self.all_reached("router"):  # Some may still run an earlier release.
            return
        key = self.folder / "backup.key.pub"
        files = {key.name: key} if key.exists() else {}
        lacks_key = not files and any(node.facts["encrypts_backups"] for node in self.routers)
        for node in self.routers:
            jobs = ["backup", "archive"]
            if lacks_key and not node.facts["encrypts_backups"]:
                jobs.remove("backup")
                self.notes.append(f"Other routers encrypt their backups. To schedule them on {node.name}, "
                                  f"put the public key at {key}.")
            self.add(node.name, f"schedule the {' and the '.join(jobs)}", "schedule", jobs=jobs, files=files,
                     changes=self.request["check"] and node.address in self.outdated)

    def plan_patches(self) -> None:
        """The boot ID identifies a machine that the inventory lists under several names or addresses."""
        if not self.flag("patch"):
            return
        if not all(node.facts for node in self.nodes):
            raise Refusal("Machines are patched only while all of them can be reached.")
        machines: dict[str, list[Node]] = {}
        for node in self.routers + self.of_role("gateway") + self.of_role("bridge"):
            machines.setdefault(node.facts["boot_id"], []).append(node)
        for boot_id, nodes in machines.items():
            host, roles = nodes[0].name, [node.role for node in nodes]
            peers = [node.name for node in self.of_role("gateway") if "gateway" in roles]
            peers += [node.name for node in self.of_role("bridge")
                      if "bridge" in roles and node.name in self.lead.facts["bridges"]]
            self.add(host, "update the system", "update", changes=False)
            if boot_id == Path("/proc/sys/kernel/random/boot_id").read_text():
                self.notes.append(f"Reboot {host} yourself, because the playbook runs on it.")
                continue
            self.add_wait(peers)
            self.add(host, "reboot if necessary", "reboot", changes=False)
            self.add(host, "wait until it is back in service", "await_boot", changes=False, roles=roles)

    def plan(self) -> dict[str, Any]:
        self.check_inputs()
        serves = bool(self.cluster) and self.cluster["feature_level"] >= self.site["serving_floor"]
        if serves:
            self.plan_packages()
            self.check_members()
            self.check_not_emptied()
            self.plan_routers()
            self.plan_last_resort()
            self.plan_gateways()
            for role in ("router", "gateway", "bridge"):
                self.plan_updates(role)
            self.plan_bridge_removal()
            for console in CONSOLES:
                self.plan_console(console)
            ringer = next((node.ringer for node in self.reached("bridge") if node.ringer), None)
            policies = self.lead.facts["policies"]
            if ringer and policies["ringer"] == "none":
                self.add_verb("policy set ringer", ringer)
            self.plan_feature_level()
            self.plan_timers()
            self.plan_patches()
        elif self.cluster:
            self.plan_downtime()
        else:
            self.plan_packages()
            self.plan_first_start()
        return {"steps": self.steps, "uploads": self.uploads, "notes": self.unreached + self.notes,
                "again": not serves, "incomplete": bool(self.unreached),
                "health_from": self.lead.name if serves else ""}


def main() -> None:
    os.umask(0o077)
    unreached = []
    try:
        planner = Planner(json.load(sys.stdin))
        unreached = planner.unreached
        plan = planner.plan()
    except (Refusal, OSError) as error:
        plan = {"refusal": " ".join([str(error), *unreached])}
    print(json.dumps(plan))


if __name__ == "__main__":
    main()
