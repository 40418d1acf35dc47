"""Steps of the playbook that need no systemd. The real apt and dpkg work in a directory of their own."""
import fcntl
import hashlib
import importlib.util
import json
import os
import re
import subprocess

import pytest
import yaml

from conftest import ROOT, need_program, run

PLAYBOOK = ROOT / "deploy/ansible"


@pytest.fixture
def machine(monkeypatch):
    for name in "DEBIAN_FRONTEND", "NEEDRESTART_SUSPEND":  # The steps set these.
        monkeypatch.setenv(name, "")
    monkeypatch.syspath_prepend(PLAYBOOK)
    spec = importlib.util.spec_from_file_location("machine", PLAYBOOK / "machine.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def new_step(machine, check=False):
    return machine.Steps({"check": check, "step": {"files": []}, "contents": [], "previous": {}})


@pytest.fixture
def root(tmp_path, monkeypatch):
    need_program("apt-get")
    for name in ("etc/apt/apt.conf.d etc/apt/preferences.d var/lib/dpkg var/lib/apt/lists var/cache/apt "
                 "var/log/apt mirror").split():
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "var/lib/dpkg/status").touch()
    (tmp_path / "etc/apt/sources.list").write_text(f"deb [trusted=yes] file:{tmp_path}/mirror ./\n")
    (tmp_path / "apt.conf").write_text(
        f'Dir "{tmp_path}"; Dir::State::status "{tmp_path}/var/lib/dpkg/status"; APT::Sandbox::User "root";\n'
        f'APT::VersionedKernelPackages {{"linux-.*";}};\n'
        f'DPkg::Options {{"--root={tmp_path}"; "--log={tmp_path}/log";}};\n')
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setenv("DPKG_ROOT", str(tmp_path))
    monkeypatch.setenv("DPKG_FORCE", "not-root,script-chrootless,unsafe-io,bad-path")
    return tmp_path


def offer(root, name, version, depends="", postinst=""):
    tree, package = root / f"{name}_{version}/DEBIAN", root / f"mirror/{name}_{version}.deb"
    tree.mkdir(parents=True)
    control = f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: -\nDescription: -\n"
    if depends:
        control += f"Depends: {depends}\n"
    (tree / "control").write_text(control)
    (tree / "postinst").write_text(f"#!/bin/sh\n{postinst}\n")
    for path in tree, tree / "postinst":
        path.chmod(0o755)
    run(need_program("dpkg-deb"), "-Znone", "--build", tree.parent, package, check=0)
    with open(root / "mirror/Packages", "a") as index:
        index.write(f"{control}Filename: ./{package.name}\nSize: {package.stat().st_size}\n"
                    f"SHA256: {hashlib.sha256(package.read_bytes()).hexdigest()}\n\n")


@pytest.mark.full
def test_only_unneeded_kernels_are_removed(machine, root):
    kernels = [f"linux-image-1.0.0-{number}-amd64" for number in range(4)]
    for number, name in enumerate([*kernels, "tool"]):
        offer(root, name, number)
    offer(root, "linux-image-amd64", 1, depends=kernels[2])
    machine.packages.apt_get("install", "linux-image-amd64", "tool", *kernels[:3])
    machine.run("apt-mark", "auto", "tool", *kernels[:3])
    offer(root, "linux-image-amd64", 2, depends=kernels[3])
    new_step(machine).do_update()
    assert machine.run("apt-mark", "showauto").split() == [*kernels[1:], "tool"]


@pytest.mark.full
def test_ubuntus_modules_are_removed_with_their_kernel(machine, root):
    for number in range(4):
        image, modules = (f"linux-{part}-1.0.0-{number}-generic" for part in ("image", "modules"))
        offer(root, image, number, depends=modules)
        offer(root, modules, number, depends=f"{image} | {image.replace('image', 'image-unsigned')}")
        machine.packages.apt_get("install", image)
        machine.run("apt-mark", "auto", image)
    assert {"linux-image-1.0.0-0-generic", "linux-modules-1.0.0-0-generic"} <= set(
        machine.packages.unneeded_kernels())


def test_the_reason_for_a_failed_package_is_shown(machine, root):
    offer(root, "fix", 1, postinst="echo No space left on device >&2; exit 1")
    with pytest.raises(machine.Failure, match="No space left"):
        machine.packages.apt_get("install", "fix")


def test_an_update_waits_for_another_refresh_of_the_lists(machine, root, monkeypatch):
    offer(root, "fix", 1)
    with open(root / "var/lib/apt/lists/lock", "w") as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)
        monkeypatch.setattr(machine.time, "sleep", lambda _: lock.close())
        new_step(machine).do_update()
        assert lock.closed


@pytest.mark.parametrize("settings, is_used", [
    ("BACKUP_KEEP=30\n#BACKUP_OPTIONS=\n", True),
    ('BACKUP_OPTIONS=\nBACKUP_OPTIONS="--encrypt-to /etc/wardpost/backup.key.pub"\r\n', True),
    ('BACKUP_OPTIONS="--encrypt-to /etc/wardpost/backup.key.pub.old"\n', False),
    ("BACKUP_OPTIONS=\n", False),
])
def test_a_backup_key_is_not_silently_overridden(machine, tmp_path, settings, is_used):
    machine.BACKUP_SETTINGS = tmp_path / "settings"
    machine.BACKUP_SETTINGS.write_text(settings)
    step = new_step(machine, check=True)
    step.files = {"backup.key.pub": os.urandom(32)}
    if is_used:
        step.do_schedule([])
        assert step.changed
    else:
        with pytest.raises(machine.Failure, match="BACKUP_OPTIONS"):
            step.do_schedule([])


def test_the_modules_run_from_the_playbooks_arguments(tmp_path):
    """Ansible would expand a dollar sign, and Linux limits an argument to 128 KiB."""
    (play,) = yaml.safe_load((PLAYBOOK / "site.yml").read_text())
    words = [re.sub(r"\{\{ lookup\(.*'(\w+\.py)'\) }}", lambda name: (PLAYBOOK / name[1]).read_text(), word)
             for word in play["vars"]["wardpost_machine"]]
    assert not [word for word in words if "$" in word or len(word) > 100000]
    (tmp_path / "systemctl").symlink_to(need_program("false"))
    survey = subprocess.run(words, input=b'{"step": {"action": "survey"}}', env={"PATH": str(tmp_path)},
                            stdout=subprocess.PIPE, check=True)
    assert json.loads(survey.stdout)["packages"] == {}, "a machine without dpkg"


def test_the_help_desks_logins_and_edited_site_are_kept(machine, tmp_path, monkeypatch):
    consoles = machine.consoles
    for name in "GROUP", "ETC", "SITE", "SITE_WRITTEN", "PASSWORDS":
        monkeypatch.setattr(consoles, f"HELPDESK_{name}", tmp_path / name)
    monkeypatch.setattr(consoles, "nginx_group", lambda: "nginx")
    monkeypatch.setattr(consoles, "helpdesk_site", lambda name: f"server_name {name};")
    monkeypatch.setattr(machine.shutil, "chown", lambda *_: None)
    (tmp_path / "PASSWORDS").write_text("maria:hash")
    step = new_step(machine)
    step.files = {"tls.pem": b"chain", "tls.key": b"key"}
    for name in "old.example", "new.example":
        step.provide_nginx(name)
        assert (tmp_path / "SITE").read_text() == f"server_name {name};"
    (tmp_path / "SITE").write_text("auth_request /sign-on;")
    step.provide_nginx("new.example")
    assert (tmp_path / "SITE").read_text() == "auth_request /sign-on;"
    assert (tmp_path / "PASSWORDS").read_text() == "maria:hash"
    assert (tmp_path / "ETC/tls.key").stat().st_mode & 0o777 == 0o600
