"""The hospital's cluster: a playground that tests/chaos can put its faults into."""
import contextlib
import datetime
import json
import os
import pathlib
import re
import shutil
import signal

from bridges import Bridge
from compat.versions import CURRENT, LATEST, Cluster
from conftest import ROOT, wait_until
from disasters import empty
from netcluster import NetCluster
from pki import Pki, reload
from records import Call
from systems import BRIDGES


class Process:
    """A playground's node, with the part of subprocess.Popen that the faults use."""

    def __init__(self, pid):
        self.pid = pid

    def poll(self):
        try:
            return 0 if ") Z " in pathlib.Path(f"/proc/{self.pid}/stat").read_text() else None
        except OSError:
            return 0

    def send_signal(self, number):
        if self.poll() is None:
            os.kill(self.pid, number)

    def kill(self):
        self.send_signal(signal.SIGKILL)

    def wait(self):
        wait_until(lambda: self.poll() is not None, 60, f"the end of process {self.pid}")


class Servers(Cluster):
    routers = ["router-1", "router-2", "router-3"]
    gateways = ["gateway-1", "gateway-2"]
    shards, shards_of = NetCluster.shards, NetCluster.shards_of
    leaders, ready = NetCluster.leaders, NetCluster.ready

    def __init__(self, path, version):
        super().__init__(path, version)
        self.processes = {}
        self.clock = path.parent / "clock"  # How far the routers' clocks are off, as faketime writes it.
        self.set_clocks("+0")

    def start(self, node, *words):
        """Routers of the current build read their clocks through faketime. The machine's is never changed."""
        if node in self.routers and self.version == CURRENT:
            libraries = sorted(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
            assert libraries, "the package faketime is not installed"
            for setting in (f"LD_PRELOAD={libraries[0]}", f"FAKETIME_TIMESTAMP_FILE={self.clock}",
                            "FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1",
                            "FAKETIME_FORCE_MONOTONIC_FIX=0"):
                words += "--env", setting
        return super().start(node, *words)

    def set_clocks(self, offset):
        self.clock.with_suffix(".new").write_text(f"{offset}\n")
        self.clock.with_suffix(".new").replace(self.clock)

    def alarms(self):
        return {row["alarm"] for row in self.route("GET", "/v1/cluster")["alarms"]}

    def restore(self, backup):
        """All routers lose their data, and an operator follows the runbook. The restore starts them."""
        empty(self, *self.routers)
        journal = self.dir / "audit-heads"
        self.insist("backup", "restore", backup, "--journal", journal, "--yes", timeout_s=120)
        self.insist("device", "release", "--all")
        self.insist("cluster", "await-safe", timeout_s=90)
        self.find_processes()

    def logged_pages(self):
        """The id of each page that a bridge has logged as accepted, by its sender's own id."""
        lines = "".join(map(self.log, BRIDGES))
        return dict(re.findall(r'event=page_accepted .*id="(.+?)" .*page=(\S+)', lines))

    def calls(self):
        """What the simulated telephones have heard."""
        lines = "".join(map(self.log, BRIDGES))
        found = re.findall(r'(?m)^(\S+) .*event=ring_simulated address=(\S+) by=call says="(.*)"', lines)
        return [Call(address, datetime.datetime.fromisoformat(time).timestamp(), says)
                for time, address, says in found]

    def open(self, push_service):
        """Only a day that begins on the release has browsers."""
        app = ROOT / f"build/released-{LATEST.name}-web"
        os.environ["WARDPOST_WEB"] = str(app) if self.version == LATEST else ""
        self.version.run("wardpostctl", "keygen", "push", push_service.folder / "push.key")
        self.up("--routers", "3", "--gateways", "2", "--no-start")
        for gateway in self.gateways:
            self.configure(gateway, push_service.settings())
        self.up()
        self.ctl("cluster", "await-safe", timeout_s=90)

    def find_processes(self):
        self.processes = {node: Process(row["pid"]) for node, row in self.status().items()}

    def launch(self, node):
        """A playground waits until the node is ready, which needs a majority, so a pause ends first."""
        for router in self.routers:
            self.processes[router].send_signal(signal.SIGCONT)
        self.processes[node] = Process(self.start(node)["pid"])

    def insist(self, *words, **options):
        """Repeats an operator's command until it succeeds, and returns its JSON."""
        def attempt():
            nonlocal done
            done = self.ctl(*words, "--json", check=None, **options)
            return done.returncode == 0

        done = None
        try:
            wait_until(attempt, 120, f"wardpostctl {words}")
        except AssertionError as error:
            raise AssertionError(f"{error}: {done.stdout}{done.stderr}") from None
        return json.loads(done.stdout or "null")

    def route(self, method, path, body=None):
        """The same for an admin route, at any router."""
        def attempt():
            for router in self.routers:
                with contextlib.suppress(OSError, AssertionError):
                    return [self.admin(method, path, body, node=router)]
        return wait_until(attempt, 120, path)[0]

    def upgrade_all(self):
        os.environ["WARDPOST_WEB"] = str(ROOT / "build/web")
        for node in *self.routers, *self.gateways, *BRIDGES:
            self.switch_node(node, CURRENT)
        self.up()  # The gateways now serve the current app.
        self.find_processes()

    def add_bridges(self):
        self.up("--bridges", "2")
        senders = [{"name": "lab", "protocols": "hl7"}, {"name": "nurse-call", "protocols": "wctp"}]
        for sender in senders:
            self.ctl("bridge", "secrets", sender["name"], *BRIDGES, cwd=self.dir / "credentials")
        for name in BRIDGES:
            Bridge(self, name).configure([{"name": "hospital", "protocols": "json"},
                                          *({**sender, "addresses": "127.0.0.1"} for sender in senders)])
            self.restart(name, signal="TERM")

    def add_telephones(self):
        """There is a line for every number, so no call waits for one."""
        self.insist("bridge", "secrets", "ringer", *BRIDGES, cwd=self.dir / "credentials")
        self.insist("policy", "set", "ringer", "ringer")
        for name in BRIDGES:
            Bridge(self, name).configure(ring={"pbx": "simulated", "allow": "4XXX", "caller_id": "4999",
                                               "lines": 16})
            self.restart(name, signal="TERM")

    def renew_certificates(self, folder):
        folder.mkdir(exist_ok=True)
        for name in "ca.pem", "ca.key":
            shutil.copy(self.dir / name, folder)
        pki = Pki(folder)
        pki.issue("renewed", "ca", "subjectAltName=DNS:localhost,IP:127.0.0.1")
        for gateway in self.gateways:
            pki.install(self, "renewed", "ca", gateway=gateway)
            assert (result := reload(self, gateway)).startswith("reloaded"), result
