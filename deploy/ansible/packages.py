"""Installs Wardpost and the system's updates, with apt or dnf, and adjusts the system's defaults."""
import os
import re
import shutil
import tempfile
from pathlib import Path
from typing import Any

from step import Failure, Step, attempt, read, run, systemd_time, wait

UPLOADS = Path("/var/cache/wardpost")
NEEDRESTART = Path("/etc/needrestart/conf.d/wardpost.conf")
JOURNAL = Path("/var/log/journal")
PORTABLE = Path("/opt/wardpost")
# The packages that the tarball needs, each with files of which it provides one.
PORTABLE_NEEDS = {
    "tar": ["/bin/tar"], "gzip": ["/bin/gzip"], "tzdata": ["/usr/share/zoneinfo/Etc/UTC"],
    "ca-certificates": ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
                        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem"]}
RHEL_CONVERTERS = Path("/usr/lib64/gconv")  # A minimal system has those of only a few character sets.


def uses_apt() -> bool:
    if not shutil.which("apt-get") and not shutil.which("dnf"):
        raise Failure("This machine has neither apt nor dnf. See docs/operator/by-hand.md.")
    return bool(shutil.which("apt-get"))


def apt_get(*words: str) -> None:
    """A second attempt follows the repair of an interrupted run. Edited configuration files are kept. With a
    pseudo-terminal, apt would print dpkg's errors on standard output."""
    os.environ.update(DEBIAN_FRONTEND="noninteractive", NEEDRESTART_SUSPEND="1")
    command = ("apt-get", "--yes", "--no-remove", "-o", "DPkg::Lock::Timeout=300", "-o", "Dpkg::Use-Pty=0",
               "-o", "DPkg::Options::=--force-confold", *words)
    if attempt(*command).returncode != 0:
        attempt("dpkg", "--force-confold", "--configure", "--pending")
        attempt("apt-get", "update")
        run(*command)


def dnf(*words: str) -> str:
    """A repository that does not answer is an error, because its updates would be missed."""
    return run("dnf", "--assumeyes", "--quiet", "--setopt=*.skip_if_unavailable=False", *words)


def install(*names: str) -> None:
    if uses_apt():
        apt_get("install", *names)
    else:
        dnf("install", *names)


def unneeded_kernels() -> list[str]:
    """apt keeps the running and the newest kernel, and those installed by name. The others fill /boot.
    Ubuntu's modules must go with their kernel, or apt installs an unsigned one for them."""
    plan = run("apt-get", "--simulate", "autoremove")
    return re.findall(r"(?m)^(?:Remv|Purg) (linux-[a-z-]+-\d+\.\d+\.\d\S+)", plan)


def last_package_change() -> float:
    if uses_apt():
        return Path("/var/lib/dpkg/status").stat().st_ctime
    return max(map(int, run("rpm", "--query", "--all", "--queryformat", "%{INSTALLTIME} ").split()))


def survey() -> dict[str, Any]:
    """A version is empty while its installation is incomplete. Ubuntu's debian_version is not a number."""
    release = read(Path("/etc/debian_version")).partition(".")[0]
    facts: dict[str, Any] = {"debian": release if release.isdigit() else "", "packages": {}, "raft": [],
                             "architecture": os.uname().machine}
    if shutil.which("dpkg-query"):
        rows = [line.split() for line in attempt("dpkg-query", "--list", "*wardpost*").stdout.splitlines()]
        facts["packages"] = {row[1]: row[2] if row[0][1:] == "i" else "" for row in rows
                             if re.fullmatch("[ih][iUFHWt]R?", row[0])}
        facts["raft"] = re.findall(r"\t(\S+)", attempt("dpkg-query", "--show", "libraft[0-9]*").stdout)
    if (PORTABLE / "bin").exists():
        facts["tarball"] = read(PORTABLE / "VERSION").strip()
    return facts


class PackageSteps(Step):
    def adjust_system(self) -> None:
        """By default, Ubuntu would restart all servers in the same hour after the update of a library, and
        RHEL would lose the journal at each reboot, with the locks that are not collected yet."""
        if NEEDRESTART.parent.exists():
            rule = "\x24nrconf{override_rc}{qr(^wardpost-(router|gateway|bridge))} = 0;\n"
            self.provide(NEEDRESTART, rule, mode=0o644)
        if not JOURNAL.exists() and self.change("keep the journal across reboots"):
            JOURNAL.mkdir()
            run("systemd-tmpfiles", "--create", "--prefix", str(JOURNAL))
            run("journalctl", "--flush")

    def do_packages(self, names: list[str]) -> None:
        paths = [UPLOADS / name for name in names]
        apt_get("install", *map(str, paths))
        for path in paths:
            path.unlink()

    def do_tarball(self, name: str) -> None:
        """It is unpacked beside its destination, because hardened systems run no program from /var."""
        if missing := [name for name, paths in PORTABLE_NEEDS.items() if not any(map(os.path.exists, paths))]:
            install(*missing)
        if shutil.which("dnf") and RHEL_CONVERTERS.exists() and not any(RHEL_CONVERTERS.glob("ISO8859-2.*")):
            dnf("install", "glibc-gconv-extra")
        PORTABLE.parent.mkdir(exist_ok=True)
        for interrupted in PORTABLE.parent.glob(".wardpost-playbook-*"):
            shutil.rmtree(interrupted)
        with tempfile.TemporaryDirectory(prefix=".wardpost-playbook-", dir=PORTABLE.parent) as folder:
            run("tar", "--extract", "--strip-components=1", "-f", str(UPLOADS / name), "-C", folder)
            run(f"{folder}/install")
        (UPLOADS / name).unlink()

    def update_with_apt(self) -> None:
        """Check mode uses the package lists as they are. apt does not wait for the lock on the lists, which
        its daily job also takes."""
        refresh = ("apt-get", "update", "--error-on=any")
        if not self.check and not wait(lambda: attempt(*refresh).returncode == 0, 60, pause_s=10):
            run(*refresh)
        upgrade = ("upgrade", "--with-new-pkgs")
        names = set(re.findall(r"(?m)^(?:Inst|Conf) (\S+)", run("apt-get", "--simulate", *upgrade)))
        if names and (kernels := unneeded_kernels()) and self.change(f"remove {', '.join(kernels)}"):
            apt_get("--remove", "remove", *kernels)
        if names and self.change(f"update {', '.join(sorted(names))}"):
            apt_get(*upgrade)

    def update_with_dnf(self) -> None:
        """dnf waits for its lock, and removes old kernels by itself. Without a repository, as after the end
        of a subscription, it reports no update."""
        if not dnf("repolist", "--enabled").strip():
            raise Failure("dnf has no enabled repository, so this machine gets no updates.")
        names = set(dnf("--refresh", "repoquery", "--upgrades", "--queryformat", "%{name} ").split())
        if names and self.change(f"update {', '.join(sorted(names))}"):
            dnf("upgrade")

    def do_update(self) -> None:
        if uses_apt():
            self.update_with_apt()
        else:
            self.update_with_dnf()

    def do_reboot(self) -> bool:
        """Returns whether Ansible is to reboot the machine. A system does not ask for that after the update
        of a library, so any package counts."""
        updated = systemd_time("UserspaceTimestamp") < last_package_change()
        return (updated or Path("/run/reboot-required").exists()) and self.change("reboot")
