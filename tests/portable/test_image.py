"""The image under runc. Each container has a network namespace on a bridge, and a read-only root."""
import itertools
import json
import os
import pathlib
import re
import subprocess

import pytest

from conftest import ROOT, run, wait_until
from pki import Pki

WORK = pathlib.Path(os.environ["WP_WORK"])
ROOTFS = WORK / "bundle/rootfs"
RUNC = ["runc", "--root", WORK / "runc"]
ARCHIVE, = (ROOT / "build/portable").glob("wardpost-*-image.tar")
USER = 10001
HOME = "/var/lib/wardpost"
NUMBERS = itertools.count()


@pytest.fixture(scope="module", autouse=True)
def unpacked():
    (WORK / "oci").mkdir()
    run("tar", "-C", WORK / "oci", "-xf", ARCHIVE, check=0)
    run("umoci", "unpack", "--image", f"{WORK}/oci:latest", WORK / "bundle", check=0, timeout_s=300)
    run("sh", "-ec", """mkdir -p /run/netns; mount -t tmpfs tmpfs /run/netns
        ip link add hub type bridge; ip address add 10.77.0.1/24 dev hub; ip link set hub up""", check=0)


class Machine:
    """A network namespace and volumes, on which one container runs at a time."""

    def __init__(self, folder, number, *volumes):
        self.folder, self.address, self.net = folder / str(number), f"10.77.0.{number}", f"net{number}"
        self.volumes = {path: self.folder / path.replace("/", "_") for path in (HOME, *volumes)}
        self.process = None
        self.folder.mkdir()
        for path, volume in self.volumes.items():  # As Docker does, a new volume copies the image's folder.
            run("cp", "-a", f"{ROOTFS}{path}", volume, check=0)
        self.home = self.volumes[HOME]
        run("sh", "-ec", f"""ip netns add {self.net}
            ip link add {self.net} master hub up type veth peer name eth0 netns {self.net}
            ip -n {self.net} address add {self.address}/24 dev eth0
            ip -n {self.net} link set eth0 up; ip -n {self.net} link set lo up""", check=0)

    def start(self, *command, root=False):
        """Without a command, runs the image's own."""
        config = json.loads((WORK / "bundle/config.json").read_text())
        config["root"] = {"path": str(ROOTFS), "readonly": not root}
        process = config["process"]
        process.update(terminal=False, capabilities={}, rlimits=[])
        if command:
            process["args"][-1:] = command
        if root:
            held = ["CAP_CHOWN", "CAP_DAC_OVERRIDE", "CAP_FOWNER"]
            process.update(user={"uid": 0, "gid": 0},
                           capabilities=dict.fromkeys(("bounding", "effective", "permitted"), held))
        config["mounts"] += [{"destination": path, "source": str(volume), "options": ["bind"]}
                             for path, volume in self.volumes.items()]
        network, = (row for row in config["linux"]["namespaces"] if row["type"] == "network")
        network["path"] = f"/run/netns/{self.net}"
        config["linux"]["sysctl"] = {"net.ipv4.ip_unprivileged_port_start": "0"}  # Docker's default
        (self.folder / "config.json").write_text(json.dumps(config))
        self.name = f"{WORK.name}-{next(NUMBERS)}"
        with open(self.folder / "log", "w") as log:
            self.process = subprocess.Popen([*RUNC, "run", "--bundle", self.folder, self.name],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_until(lambda: self.process.poll() is not None or
                   '"running"' in run(*RUNC, "state", self.name).stdout, 60, "the container")
        return self

    def log(self):
        return (self.folder / "log").read_text()

    def exec(self, *command, check=0):
        return run(*RUNC, "exec", self.name, *command, check=check, timeout_s=150).stdout

    def wait(self):
        assert self.process.wait(60) == 0, self.log()

    def stop(self):
        run(*RUNC, "kill", self.name, "TERM", check=0)
        self.wait()

    def users(self):
        table = self.exec("sh", "-c", "cat /proc/[0-9]*/status 2>/dev/null; true")
        return {int(uid) for uid in re.findall(r"^Uid:\s+(\d+)", table, re.MULTILINE)}


@pytest.fixture
def machine(tmp_path):
    made = []

    def make(number, *volumes):
        made.append(Machine(tmp_path, number, *volumes))
        return made[-1]

    yield make
    for one in made:
        if one.process:
            run(*RUNC, "delete", "--force", one.name)
            print(one.address, one.log()[-3000:])


def test_it_holds_no_key():
    key = re.compile(rb"PRIVATE KEY-----\s+[A-Za-z0-9+/]{40}")
    for path in ROOTFS.rglob("*"):
        if path.is_file() and not path.is_symlink():
            assert path.suffix not in (".key", ".token", ".secret", ".bundle", ".vault"), path
            assert not path.stat().st_mode & 0o6000, path
            # GnuTLS has the published keys of its self-tests.
            assert path.name == "libgnutls.so.30" or not key.search(path.read_bytes()), path
    for pattern in "etc/wardpost/*", "var/lib/wardpost*/*", "run/*/*", "root/*":
        assert list(ROOTFS.glob(pattern)) == []


def test_it_is_both_an_oci_archive_and_a_docker_archive():
    for source in f"oci-archive:{ARCHIVE}", f"docker-archive:{ARCHIVE}:localhost/wardpost:latest":
        config = json.loads(run("skopeo", "inspect", "--config", source, check=0, timeout_s=300).stdout)
        assert config["config"]["User"] == f"{USER}:{USER}"


def compose_ports():
    done = run("docker-compose", "-f", ROOT / "deploy/portable/compose.yaml", "config", "--format", "json",
               check=0)
    return json.loads(done.stdout)["services"]["demo"]["ports"]


def test_the_compose_file_publishes_on_loopback_only():
    assert {port["host_ip"] for port in compose_ports()} == {"127.0.0.1"}


def test_the_demo_works_from_outside_and_stops_cleanly(machine, tmp_path, request):
    def links():
        wait_until(lambda: "curl" in demo.log() or demo.process.poll() is not None, 120, "the links")
        return re.findall(r"(?:Maya|Omar): (http://\S+)", demo.log())

    demo = machine(2).start()
    maya, omar = links()
    assert demo.users() == {USER}

    # The Compose file's ports are published as an engine's proxy would publish them.
    (tmp_path / "rinetd.conf").write_text(f"pidlogfile {tmp_path}/pid\n" + "".join(
        f"{row['host_ip']} {row['published']} {demo.address} {row['target']}\n" for row in compose_ports()))
    proxy = subprocess.Popen([ROOTFS / "usr/sbin/rinetd", "-f", "-c", tmp_path / "rinetd.conf"])
    request.addfinalizer(proxy.kill)
    wait_until((tmp_path / "pid").exists)
    curl = re.search(r"curl (.*\\\n)*.*", demo.log())[0].replace("curl", "curl -fsS --noproxy '*'")
    run("node", ROOT / "client/web/test/image-demo.mjs", tmp_path, maya, omar, curl, check=0, timeout_s=300)

    demo.stop()
    assert len(re.findall(r"^(router|gateway|bridge)-1 +stopped$", demo.log(), re.MULTILINE)) == 3
    demo.start()
    assert len(set(links()) - {maya, omar}) == 2
    assert "phone" in demo.exec("wardpostctl", "device", "list", "maya")
    demo.stop()


def test_a_cluster_delivers_stats_through_a_rolling_restart(machine):
    admin = machine(10).start("sleep", "3600")
    roles = {"router-1": "router", "router-2": "router", "router-3": "router", "gateway-1": "gateway"}
    servers = {name: machine(number, "/etc/wardpost", f"/run/wardpost-{role}", "/var/lib/wardpost-router")
               for number, (name, role) in enumerate(roles.items(), 11)}
    gateway = servers["gateway-1"].address
    pki = Pki(admin.home)
    pki.issue("ca")
    pki.issue("ward", "ca", f"subjectAltName=IP:{gateway}")
    (admin.home / "inventory.yaml").write_text(json.dumps({
        "public_name": gateway, "tls": {"certificate": pki.chain("ward", "ca").name, "key": "ward.key"},
        "machines": [{"name": name, "role": roles[name], "address": servers[name].address}
                     for name in servers]}))
    run("chown", "-R", str(USER), admin.home, check=0)
    admin.exec("wardpostctl", "cluster", "init", "inventory.yaml")

    def start(name):
        servers[name].start(f"wardpost-{roles[name]}", "--config", f"/etc/wardpost/{roles[name]}.yaml")

    def ctl(*words):
        return servers["router-1"].exec("wardpostctl", *words)

    def await_safe():
        wait_until(lambda: run(*RUNC, "exec", servers["router-1"].name, "wardpostctl", "cluster",
                               "await-safe", timeout_s=120).returncode == 0, 180, "a safe cluster")

    def deliver(text):
        admin.exec("wardpost", "--home", "ann", "send", "bob", text, "--lane", "stat")
        wait_until(lambda: text in admin.exec("wardpost", "--home", "bob", "history", "ann"), 90, text)

    for name, server in servers.items():
        run("cp", admin.home / f"wardpost-cluster/{name}.bundle", server.home, check=0)
        server.start("wardpostctl", "cluster", "install", f"{name}.bundle", root=True).wait()
    for name in servers:
        start(name)
    await_safe()
    run("cp", "-a", admin.home / "wardpost-ca", servers["router-1"].home, check=0)
    for user in "ann", "bob":
        link = re.search(r"wardpost://\S+", ctl("enrol", user))[0]
        admin.exec("wardpost", "--home", user, "enrol", link)

    for name, server in servers.items():
        assert server.users() == {USER}
        server.stop()
        if roles[name] == "router":
            deliver(f"{name} is down")
        start(name)
        await_safe()
        deliver(f"{name} is back")
