"""Carries out one step of the playbook on a machine, which need not have Wardpost yet.

The request is JSON on standard input. Standard error is shown to the operator. Standard output is not: it
has {"changed", "value"}, where the value may be a secret for the next step.

1. Every action can be repeated, and finds what is left to do in the state of the machine.
2. A secret is written only to its final directory, and is never an argument of a program.
3. Ansible passes this module and those that it imports as arguments of load.py, and expands variables in
   them, so they must contain no dollar sign.
4. They run on Python 3.9, which RHEL 9 has.
"""
from __future__ import annotations

import fcntl
import http.client
import json
import os
import re
import shutil
import socket
import sys
import time
from pathlib import Path
from typing import Any

import consoles
import packages
from step import Failure, attempt, file_write, has_selinux, is_running, read, run, say, wait

ETC = Path("/etc/wardpost")
CREDENTIALS = ETC / "bridge"
JOURNAL = Path("/var/lib/wardpost-journal")
HAPROXY_LOADED = Path("/etc/haproxy/haproxy.cfg.loaded")
BACKUP_KEY = ETC / "backup.key.pub"
BACKUP_SETTINGS = Path("/etc/default/wardpost-backup")
BACKUP_ENCRYPTION = Path("/etc/systemd/system/wardpost-backup.service.d/encrypt.conf")
ROLES = ("router", "gateway", "bridge")
NOT_FOUND = 66


def ask(verb: str, *names: str) -> Any:
    """The answer of a verb, or an empty one if it fails."""
    return json.loads(attempt("wardpostctl", *verb.split(), "--json", "--", *names).stdout or "{}")


def account(user: str) -> Any:
    """A user's devices and links, or an empty answer if the cluster says that there is no such user."""
    done = attempt("wardpostctl", "device", "list", "--json", "--", user)
    if done.returncode not in (0, NOT_FOUND):
        raise Failure(done.stderr)
    return json.loads(done.stdout or "{}")


def device_exists(device: str) -> bool:
    user, name = device.split("/")
    return any(row["device"] == name for row in account(user).get("devices", []))


def setting(role: str, key: str) -> str | None:
    """A top-level key of an installed configuration."""
    found = re.search(rf"^{key}: *['\"]?([^'\"\s]+)", read(ETC / f"{role}.yaml"), re.MULTILINE)
    return found[1] if found else None


def is_ready(role: str) -> bool:
    connection = http.client.HTTPConnection("localhost")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        try:
            connection.sock.settimeout(5)
            connection.sock.connect(f"/run/wardpost-{role}/admin.sock")
            connection.request("GET", "/readyz")
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False


def has_quorum() -> bool:
    return any(shard["leader"] for shard in ask("cluster status").get("shards", [])[:1])


def await_safe() -> None:
    run("wardpostctl", "cluster", "await-safe", "--timeout", "600")


def absent_servers(names: list[str]) -> list[str]:
    """Those of these gateways and bridges that this router does not see in service."""
    status = ask("cluster status")
    up = {row["node"] for row in status.get("gateways", []) if row["up"]}
    up |= {row["name"] for row in status.get("bridges", []) if row["up"]}
    return sorted(set(names) - up)


def marker(role: str, need: str) -> Path:
    """ctl/setup/changes.h describes these."""
    return Path(f"/run/wardpost-{role}/{need}-required")


def needs_restart(role: str) -> bool:
    pid = run("systemctl", "show", "--value", "--property", "MainPID", f"wardpost-{role}").strip()
    return marker(role, "restart").exists() or os.readlink(f"/proc/{pid}/exe").endswith(" (deleted)")


def credential_write(name: str, content: bytes) -> None:
    file_write(CREDENTIALS / name, content, "wardpost-bridge")


def check_backup_options() -> None:
    """The site's file overrides our drop-in, so backups could stay readable with a retired key, or none."""
    options = re.findall(r"(?m)^\s*BACKUP_OPTIONS\s*=(.*)", read(BACKUP_SETTINGS))
    if options and str(BACKUP_KEY) not in re.split(r"[\s='\"]", options[-1]):
        raise Failure(f"BACKUP_OPTIONS in {BACKUP_SETTINGS} overrides the inventory's {BACKUP_KEY.name}. "
                      f"Delete that line, or use --encrypt-to {BACKUP_KEY} in it.")


def is_usable(unit: str) -> bool:
    """Masking a timer is how a site turns it off."""
    return run("systemctl", "show", "--value", "-p", "LoadState", unit).strip() == "loaded"


def data_directory() -> Path:
    return Path(setting("router", "data") or "/var/lib/wardpost-router/data")


def survey() -> dict[str, Any]:
    """Everything that plan.py knows of a machine. It contains no secret."""
    units = Path("/etc/systemd/system").glob("*.wants/wardpost-journal@*.service")
    facts: dict[str, Any] = {
        **packages.survey(),
        "consoles": consoles.survey(),
        "nodes": {role: setting(role, "node") for role in ROLES},
        "running": [role for role in ROLES if is_running(f"wardpost-{role}")],
        "boot_id": read(Path("/proc/sys/kernel/random/boot_id")),
        "encrypts_backups": any(re.search("(?m)^[^#\n]*--encrypt-to", read(path))
                                for path in (BACKUP_SETTINGS, BACKUP_ENCRYPTION)),
        "credentials": os.listdir(CREDENTIALS) if os.access(CREDENTIALS, os.R_OK) else [],
        "credentials_folder": setting("bridge", "credentials"),
        "haproxy": read(HAPROXY_LOADED) if is_running("haproxy") else "",
        "host_key": read(Path("/etc/ssh/ssh_host_ed25519_key.pub")).split()[:2],
        "journal_key": read(JOURNAL / "key.pub").split()[:2],
        "journal_allowed": read(JOURNAL / ".ssh/authorized_keys"),
        "journal_known": [line.split() for line in read(JOURNAL / "known_hosts").splitlines()],
        "journal_running": [unit.stem.partition("@")[2] for unit in units
                            if attempt("systemctl", "is-active", unit.name).stdout.startswith("activ")]}
    if "router" in facts["running"] and wait(has_quorum, 10):
        facts["cluster"] = ask("cluster status")
        facts["policies"] = {row["policy"]: row["value"] for row in ask("policy list")["policies"]}
        facts["bridges"] = [row["name"] for row in ask("bridge list").get("bridges", [])]
    return facts


class Steps(packages.PackageSteps, consoles.ConsoleSteps):
    def do_command(self, words: list[str]) -> str:
        return run(*words, stdin=self.previous or "")

    def do_start(self, role: str) -> None:
        run("systemctl", "daemon-reload")
        run("systemctl", "start", f"wardpost-{role}")

    def do_await_safe(self) -> None:
        if not self.check:
            await_safe()

    def do_await_cluster(self, servers: list[str]) -> None:
        if self.check:
            return
        await_safe()
        if not wait(lambda: not absent_servers(servers), 120):
            raise Failure(f"Not in service: {', '.join(absent_servers(servers))}. Run wardpostctl cluster "
                          "status, and then the playbook again.")

    def do_await_boot(self, roles: list[str]) -> None:
        """`systemctl start` waits for the start that the boot has queued, which a router's clock delays."""
        if self.check:
            return
        for role in roles:
            run("systemctl", "start", f"wardpost-{role}")
            self.await_ready(role)
        if "router" in roles:
            await_safe()

    def schedule(self, name: str) -> None:
        """The job runs before its timer is enabled, so a failure is seen now, and the next run repeats it."""
        timer = f"wardpost-{name}.timer"
        if is_running(timer) and attempt("systemctl", "is-enabled", timer).returncode == 0:
            return
        if is_usable(timer) and self.change(f"run the first {name}, and enable {timer}"):
            # After a failure, `start` would wait for the unit's own retry.
            run("systemctl", "restart", f"wardpost-{name}.service")
            run("systemctl", "enable", "--now", timer)

    def do_schedule(self, jobs: list[str]) -> None:
        if key := self.files.get(BACKUP_KEY.name):
            check_backup_options()
            self.provide(BACKUP_KEY, key, "wardpost-router")
            self.provide(BACKUP_ENCRYPTION,
                         f'[Service]\nEnvironment="BACKUP_OPTIONS=--encrypt-to {BACKUP_KEY}"\n', mode=0o644)
            if self.changed and not self.check:
                run("systemctl", "daemon-reload")
                run("systemctl", "stop", "wardpost-backup.timer")  # The new key is tried at once.
        for name in jobs:
            self.schedule(name)

    def do_await_quorum(self) -> None:
        if not self.check and not wait(has_quorum, 120):
            raise Failure("The routers have no majority. Run wardpostctl cluster status on one of them.")

    def do_cluster(self, words: list[str], stdin_hex: str = "") -> None:
        """A change is refused for a moment after another, for example while a new router looks down."""
        stdin = bytes.fromhex(stdin_hex).decode()
        if not wait(lambda: attempt("wardpostctl", *words, stdin=stdin).returncode == 0, 20):
            run("wardpostctl", *words, stdin=stdin)

    def do_last_resort(self, address: str) -> None:
        policy = ("wardpostctl", "policy", "set", "default_cover", "--", address)
        if attempt(*policy).returncode == NOT_FOUND:
            kind = {"#": "team", "%": "role"}.get(address[0], "user")
            run("wardpostctl", kind, "add", "--", address.lstrip("#%"))
        run(*policy)

    def do_remove_devices(self, devices: list[str]) -> None:
        for device in filter(device_exists, devices):
            if self.change(f"remove the device {device}"):
                run("wardpostctl", "device", "remove", "--", device)

    def do_add_devices(self, devices: list[str], without_secret: list[str]) -> dict[str, str]:
        """A login needs both its device, which a restore can lose, and its secret on the bridge."""
        wanted = [device for device in devices if device in without_secret or not device_exists(device)]
        for user in {device.partition("/")[0] for device in wanted}:
            if account(user).get("links"):
                raise Failure(f"{user} is a person with an enrolment link. Give the sender another name.")
        if not wanted or not self.change(f"add the devices {', '.join(wanted)}"):
            return {}
        self.do_remove_devices(wanted)
        secrets = {}
        for device in wanted:
            if not account(device.partition("/")[0]):
                run("wardpostctl", "user", "add", "--", device.partition("/")[0])
            added = json.loads(run("wardpostctl", "device", "add", "--json", "--", device))
            secrets[device.replace("/", "@") + ".secret"] = added["secret"] + "\n"
        return secrets

    def do_haproxy(self, text: str) -> None:
        new = HAPROXY_LOADED.with_suffix(".new")
        new.write_text(text)
        run("haproxy", "-c", "-f", str(new))
        shutil.copyfile(new, HAPROXY_LOADED.with_suffix(""))
        if has_selinux():  # The policy does not know the ports of MQTT and of the health checks.
            run("setsebool", "-P", "haproxy_connect_any", "1")
        run("systemctl", "enable", "haproxy")
        run("systemctl", "reload-or-restart", "haproxy")
        new.rename(HAPROXY_LOADED)

    def do_retire(self, role: str, name: str, reuse: bool = False) -> None:
        """The address may belong to another node by now. The configuration is deleted last."""
        if setting(role, "node") != name or not self.change(f"stop {name} and delete its keys"):
            return
        run("systemctl", "disable", "--now", f"wardpost-{role}")
        data = data_directory()
        if role == "router":
            for job in "backup", "archive":
                attempt("systemctl", "disable", "--now", f"wardpost-{job}.timer")
                attempt("systemctl", "stop", f"wardpost-{job}.service")
            if reuse and data.exists():
                say(f"keep its data as {data.rename(f'{data}.before-{int(time.time())}')}")
        paths = {"router": [*ETC.glob("router.key*"), ETC / "cluster.key",
                            *data.parent.glob(f"{data.name}.vault*")],
                 "gateway": [*ETC.glob("gateway.key*"), *ETC.glob("gateway-tls.*"), ETC / "push.key"],
                 "bridge": [*CREDENTIALS.glob("*")]}[role]
        if not reuse:  # Otherwise the next bundle takes over the local edits.
            paths += sorted(ETC.glob(f"{role}.yaml*"), reverse=True)
        for path in paths:
            path.unlink(missing_ok=True)

    def install_bundle(self, bundle: bytes) -> None:
        mode = "--dry-run" if self.check else "--no-start"
        done = attempt("wardpostctl", "cluster", "install", "/dev/stdin", "--json", mode,
                       stdin=bundle.decode())
        result = json.loads(done.stdout or "{}")
        for row in result.get("checks", []):
            if row["result"] != "ok":
                say(f"{row['result']}: {row['check']}: {row['detail']}")
        if done.returncode != 0:
            raise Failure(done.stderr)
        if result["changed"]:
            self.change(f"install {', '.join(result['changed'])}")
        if self.check and result["requires"]:
            self.change(result["requires"])

    def install_files(self, role: str) -> None:
        """A bridge checks its credentials in place, so the old ones are put back if it rejects them."""
        bundle = self.files.pop("")
        for name, secret in (self.previous or {}).items():
            credential_write(name, secret.encode())
        old = {name: (CREDENTIALS / name).read_bytes() for name in self.files
               if (CREDENTIALS / name).exists()}
        names = [name for name, content in self.files.items() if content != old.get(name)]
        if names and not self.change(f"install {', '.join(names)}"):
            return
        if names and is_running("wardpost-bridge"):
            marker(role, "reload").mkdir(exist_ok=True)
        for name in names:
            credential_write(name, self.files[name])
        try:
            self.install_bundle(bundle)
        except Failure:
            for name in names:
                if name in old:
                    credential_write(name, old[name])
                else:
                    (CREDENTIALS / name).unlink()
            raise

    def reload(self, role: str) -> None:
        """A server reports a rejected file only in its log."""
        since = f"--since=@{time.time():.6f}"
        run("systemctl", "reload", f"wardpost-{role}")
        log = ("journalctl", "--quiet", "--output=cat", f"--unit=wardpost-{role}", since)
        wait(lambda: "event=certificate_" in run(*log), 5)
        kept = re.findall(r"event=(?:certificate|tokens)_kept.*", run(*log))
        if kept:
            raise Failure("\n".join(kept))
        marker(role, "reload").rmdir()

    def restart(self, role: str) -> None:
        run("systemctl", "daemon-reload")
        run("systemctl", "restart", f"wardpost-{role}")
        self.await_ready(role)

    def await_ready(self, role: str) -> None:
        if role != "router" and not self.check and not wait(lambda: is_ready(role), 120):
            raise Failure(f"The {role} is not ready. See journalctl -u wardpost-{role} on its machine.")

    def do_install(self, role: str) -> None:
        """Brings a server into service, but never interrupts one that serves."""
        unit = f"wardpost-{role}"
        self.adjust_system()
        self.install_files(role)
        if attempt("systemctl", "is-enabled", unit).returncode != 0 and self.change("enable"):
            run("systemctl", "enable", unit)
        if not is_running(unit):
            if self.change("start"):
                run("systemctl", "start", unit)
        elif role != "router" and needs_restart(role) and not wait(lambda: is_ready(role), 20):
            if self.change("restart, because it is not ready"):
                self.restart(role)
        elif marker(role, "reload").exists() and self.change("reload"):
            self.reload(role)
        self.await_ready(role)

    def do_restart(self, role: str) -> None:
        if not needs_restart(role) or not self.change("restart"):
            return
        if role == "router":
            await_safe()
        self.restart(role)
        if role == "router":
            await_safe()


def main() -> None:
    request = json.load(sys.stdin)
    planned = request["step"]
    if planned["action"] == "survey":
        print(json.dumps(survey()))
        return
    # A step of an interrupted run may still be at work.
    fcntl.flock(os.open("/run/wardpost-playbook.lock", os.O_CREAT | os.O_RDWR, 0o600), fcntl.LOCK_EX)
    step, value = Steps(request), None
    if not planned["change"] or step.change(planned["change"]):
        value = getattr(step, f"do_{planned['action']}")(**planned["arguments"])
    print(json.dumps({"changed": step.changed, "value": value}))


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError) as error:
        sys.exit(str(error).strip())
