"""The brokers of the comparison. Each has a `name`, a version() and `means`, which says what its acknowledgement means.

    with brokers.running(brokers.JetStream(3)) as broker:
        result = brokers.bench(broker, "accept", "--window", 512, "--seconds", 8)
"""
import contextlib
import json
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "e2e"), str(TESTS / "chaos/peers")]

import nats  # noqa: E402
import rabbitmq  # noqa: E402
from conftest import BIN, Playground, folder_for_playgrounds  # noqa: E402
from load import Closed  # noqa: E402
from processes import Process, free_ports  # noqa: E402

START_S = 60
SETTLE_S = 12  # shards are led where they should be


def descendant(pid, program):
    """The process itself, or the one among those that it started, which runs the program."""
    if pathlib.Path(f"/proc/{pid}/comm").read_text().strip() == program:
        return pid
    children = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True, check=False).stdout.split()
    return next((found for found in (descendant(int(child), program) for child in children) if found), None)


def listens(port):
    try:
        socket.create_connection(("127.0.0.1", port), timeout=1).close()
        return True
    except OSError:
        return False


class Wardpost:
    """With `persons`, recipients are enrolled and bodies are encrypted, as production policies require."""
    stores = True

    def __init__(self, routers, persons=False):
        self.routers, self.persons, self.playground = routers, persons, None
        self.name = f"Wardpost, {routers} router{'s' if routers > 1 else ''}, {'persons' if persons else 'plain'}"
        self.means = "on the disk of a majority of the routers" if routers > 1 else "on disk"

    def version(self):
        return subprocess.check_output([BIN / "wardpost-bench", "--version"], text=True).split()[-1]

    def start(self, folder):
        self.playground = Playground(folder / "p")
        self.playground.ctl("playground", "up", "--routers", self.routers, "--gateways", 2 if self.routers > 1 else 1, timeout_s=120)
        time.sleep(SETTLE_S if self.routers > 1 else 1)

    def words(self):
        return ["--playground", self.playground.dir]

    def stop(self):
        self.playground.ctl("playground", "down", check=None)


class Broker:
    """Another broker on some ports. `nodes` are its processes."""
    program = None  # as the kernel calls it
    dialect, stores, nodes = "generic", True, ()

    def start(self, folder):
        self.configure(folder)
        for node in self.nodes:
            node.start()
        end = time.monotonic() + START_S
        while not all(listens(port) for port in self.ports):
            if time.monotonic() > end:
                raise RuntimeError(f"{self.name} does not listen after {START_S} s: {folder}")
            time.sleep(0.2)
        self.prepare()

    def prepare(self):
        time.sleep(3)  # a cluster finds its leaders

    def words(self):
        targets = ["--dialect", self.dialect] + [word for port in self.ports for word in ("--target", f"127.0.0.1:{port}")]
        pids = [descendant(node.running.pid, self.program) for node in self.nodes]
        return targets + [word for number, pid in enumerate(pids, 1) for word in ("--watch", f"{self.program}-{number}={pid}")]

    def stop(self):
        for node in self.nodes:
            node.kill()
            node.reap()


class Mosquitto(Broker):
    name, program = "mosquitto", "mosquitto"
    means = "in memory; the disk gets it every 30 minutes"

    def version(self):
        return subprocess.run(["mosquitto", "-h"], capture_output=True, text=True, check=False).stdout.split()[2]

    def configure(self, folder):
        self.ports = free_ports(1)
        path = folder / "mosquitto.conf"
        path.write_text(f"listener {self.ports[0]} 127.0.0.1\nallow_anonymous true\npersistence true\npersistence_location {folder}/\n"
                        "max_inflight_messages 0\nmax_queued_messages 0\nset_tcp_nodelay true\nuser root\n")
        self.nodes = [Process(["mosquitto", "-c", path], folder / "log")]


class CoreNats(Broker):
    """One or three nodes, through the native protocol."""
    program, dialect, stores = "nats-server", "nats", False
    means = "read by one server (PING, PONG); nothing is stored, and recipients do not acknowledge"
    version = staticmethod(nats.Cluster.version)

    def __init__(self, count):
        self.count = count
        self.name = f"{'NATS JetStream' if self.stores else 'Core NATS'}, {count} node{'s' if count > 1 else ''}"

    def configure(self, folder):
        cluster = nats.Cluster(folder, folder, "")
        self.ports, self.nodes = cluster.ports[:self.count], cluster.nodes[:self.count]
        unused = ("cluster",) * (self.count == 1) + ("jetstream",) * (not self.stores)
        for path in folder.glob("node-*.conf"):
            path.write_text("".join(line for line in path.read_text().splitlines(True) if not line.startswith(unused)))

    def prepare(self):
        if self.count > 1:
            super().prepare()


class JetStream(CoreNats):
    """One stream in files, with a replica on every node."""
    dialect, stores = "jetstream", True

    def __init__(self, count):
        super().__init__(count)
        self.means = f"written{' by a majority' if count > 1 else ''}, not synced; the disk gets it within 2 minutes"

    def prepare(self):
        super().prepare()
        stream = {"name": "BENCH", "subjects": ["bench.*"], "storage": "file", "num_replicas": self.count}
        end, answer = time.monotonic() + START_S, None
        while time.monotonic() < end:
            with contextlib.suppress(Closed), contextlib.closing(nats.Client(self.ports[0])) as client:
                if "error" not in (answer := client.ask("$JS.API.STREAM.CREATE.BENCH", stream)):
                    return
            time.sleep(0.2)
        raise RuntimeError(f"{self.name} has no stream after {START_S} s: {answer}")


class RabbitMq(Broker):
    """Queues of MQTT sessions can be replicated since 3.12; before, each is on one node, so one is all there is."""
    program = "beam.smp"
    version = staticmethod(rabbitmq.Cluster.version)

    def __init__(self):
        major, minor = map(int, rabbitmq.Cluster.version().split(".")[:2])
        self.replicated = (major, minor) >= (3, 12)
        self.name = "RabbitMQ, 3 nodes, quorum queues" if self.replicated else "RabbitMQ, 1 node"
        self.means = "on the disk of a majority of the nodes" if self.replicated else "on disk"

    def configure(self, folder):
        self.cluster = rabbitmq.Cluster(folder, folder / "data", "")
        (folder / "plugins").write_text("[rabbitmq_mqtt].\n")
        count = 3 if self.replicated else 1
        self.nodes, self.ports = self.cluster.nodes[:count], free_ports(count)
        for number, port in enumerate(self.ports, 1):
            path = folder / f"node-{number}@localhost.conf"
            lines = [line for line in path.read_text().splitlines() if count > 1 or "cluster_formation" not in line]
            lines += [f"mqtt.listeners.tcp.1 = 127.0.0.1:{port}", "mqtt.allow_anonymous = true", "mqtt.prefetch = 256"]
            lines += ["mqtt.durable_queue_type = quorum"] if self.replicated else []
            path.write_text("\n".join(lines) + "\n")
        self.cluster.names.start()
        time.sleep(0.5)

    def stop(self):
        super().stop()
        self.cluster.names.kill()
        self.cluster.names.reap()


def every():
    return [Wardpost(3, persons=True), Wardpost(3), Wardpost(1), JetStream(3), JetStream(1), CoreNats(3), CoreNats(1), RabbitMq(), Mosquitto()]


@contextlib.contextmanager
def running(broker):
    """Starts the broker on an empty folder, and removes both afterwards. Raises RuntimeError if it does not start."""
    folder_for_playgrounds().mkdir(parents=True, exist_ok=True)
    folder = pathlib.Path(tempfile.mkdtemp(prefix="compare-", dir=folder_for_playgrounds()))
    try:
        broker.start(folder)
        yield broker
    finally:
        broker.stop()
        shutil.rmtree(folder, ignore_errors=True)


def bench(broker, *words):
    """Runs wardpost-bench against a running broker and returns its JSON. Raises RuntimeError if it fails."""
    command = [BIN / "wardpost-bench", *words, *broker.words(), "--json", "-"]
    if getattr(broker, "persons", False):  # A gateway encrypts for at most 256 members, so a person writes to the team.
        command += ["--persons", "all" if words[0] == "fanout" else "recipients"]
    try:
        done = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False, timeout=600)
    except subprocess.TimeoutExpired as error:
        raise RuntimeError(f"{words[0]}: no end after 10 minutes") from error
    if done.returncode == 1:  # A delivery error is a result, and must not be tried again.
        raise AssertionError(f"{broker.name}, {words[0]}: {done.stderr}")
    if done.returncode != 0:
        raise RuntimeError(f"{words[0]}: exit status {done.returncode}: {''.join(done.stderr.strip().splitlines()[-1:])}")
    return json.loads(done.stdout)
