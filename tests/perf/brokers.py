"""The clusters that goal_runs.py measures: Wardpost as a site runs it, and NATS."""
import contextlib
import functools
import json
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Protocol, TypeVar

import machine

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

from conftest import BIN, ROOT, Playground, folder_for_playgrounds  # noqa: E402
from site_settings import ROUTERS, SHARDS, settle, site_up  # noqa: E402

PROGRAMS: pathlib.Path = BIN  # The build under test.
# Debian 12 has version 2.9, which cannot sync every write.
NATS_SERVER = ROOT / "build/debian-13/nats-server/usr/sbin/nats-server"
NODES = len(ROUTERS)
START_S = 12
START_TRIES = 3
ELECTION_S = 3


class Broker(Protocol):
    def start(self, folder: pathlib.Path) -> None:
        """Starts the servers with their data in an empty folder."""

    def words(self) -> list[str]:
        """Returns the options that point wardpost-bench at the servers."""

    def stop(self) -> None:
        """Stops the servers, also after a failed start."""


AnyBroker = TypeVar("AnyBroker", bound=Broker)


class Cluster:
    """Three routers and one gateway from the folder `programs`."""

    def __init__(self, programs: pathlib.Path, fallback: bool = True) -> None:
        self.programs, self.fallback = programs, fallback
        self.pids: list[int] = []

    def start(self, folder: pathlib.Path) -> None:
        self.playground = Playground(folder / "p")
        self.playground.control = str(self.programs / "wardpostctl")
        site_up(self.playground, fallback=self.fallback)
        # A fast machine would fill the mailboxes within five minutes.
        self.playground.ctl("policy", "set", "mailbox_messages_max", 10**5)
        self.pids = [node["pid"] for node in self.playground.status().values()]

    def words(self) -> list[str]:
        return ["--playground", str(self.playground.dir), "--tls"]

    def stop(self) -> None:
        self.playground.ctl("playground", "down", check=None)
        self.playground.claims.release()

    def restart_s(self) -> float:
        """Stops all servers, and returns the time from their start until they are ready.

        As after a reboot, their files are not cached."""
        self.playground.down()
        machine.cache_drop(self.playground.dir)
        began = time.monotonic()
        self.playground.up("--reactors", "1", "--shards", str(SHARDS))
        elapsed = time.monotonic() - began
        self.restarted()
        return elapsed

    def gateway_restart(self) -> None:
        self.playground.restart("gateway-1", signal="TERM")
        self.restarted()

    def restarted(self) -> None:
        settle(self.playground)
        self.pids = [node["pid"] for node in self.playground.status().values()]

    def disk_bytes(self) -> int:
        """Returns the size of the largest data directory."""
        return max(machine.folder_bytes(self.playground.dir / router / "data") for router in ROUTERS)

    def leader_metric(self, name: str) -> float:
        return float(self.playground.metric(ROUTERS[0], f"wardpost_router_{name}"))

    def cpu_s(self) -> float:
        """Returns the CPU time that all servers have used."""
        return sum(map(machine.cpu_s, self.pids))

    def router_metrics(self, *names: str) -> list[list[float]]:
        """Returns the values of `wardpost_router_NAME` for each name: one for each router and label."""
        samples = [(key.partition("{")[0], value)
                   for router in ROUTERS for key, value in self.playground.metrics(router).items()]
        return [[value for key, value in samples if key == f"wardpost_router_{name}"] for name in names]


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as held:
        servers = [held.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        ports = [server.getsockname()[1] for server in servers]
    return ports


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class JetStream:
    """Three NATS nodes, each with a replica of every stream. They die with the thread that started them.

    The servers spread the recipients over the streams by a hash of the subject. With `synced`, they sync
    every write (`sync_interval: always`); otherwise every two minutes, which is their default."""
    name, dialect = "NATS JetStream", "jetstream"

    def __init__(self, streams: int, synced: bool) -> None:
        self.streams, self.synced = streams, synced
        self.ports: list[int] = []
        self.nodes: list[subprocess.Popen[bytes]] = []

    def wait(self, condition: Callable[[], bool], what: str) -> None:
        end = time.monotonic() + START_S
        while not condition():
            if time.monotonic() > end:
                raise RuntimeError(f"{self.name}: no {what} after {START_S} s")
            time.sleep(0.2)

    def start(self, folder: pathlib.Path) -> None:
        """Now and then a new cluster never confirms a stream. Another is then started in its place."""
        if not NATS_SERVER.exists():
            raise RuntimeError(f'"{NATS_SERVER}" is missing: run tools/fetch-debian-13 nats-server')
        for _ in range(START_TRIES - 1):
            with contextlib.suppress(RuntimeError):
                return self.cluster_start(pathlib.Path(tempfile.mkdtemp(dir=folder)))
            self.stop()
        return self.cluster_start(folder)

    def storage_config(self, folder: pathlib.Path) -> str:
        sync = ", sync_interval: always" if self.synced else ""
        return f'jetstream {{ store_dir: "{folder}"{sync} }}\n'

    def mappings_config(self) -> str:
        return 'mappings { "bench.*": "bench.{{partition(%d,1)}}.{{wildcard(1)}}" }\n' % self.streams

    def stream_config(self, number: int) -> dict[str, object]:
        return {"name": f"S{number}", "subjects": [f"bench.{number}.*"]}

    def cluster_start(self, folder: pathlib.Path) -> None:
        ports = free_ports(2 * NODES)
        self.ports, route_ports, self.nodes = ports[:NODES], ports[NODES:], []
        routes = ", ".join(f"nats://127.0.0.1:{port}" for port in route_ports)
        for port, route_port in zip(self.ports, route_ports):
            name = f"node-{len(self.nodes) + 1}"
            config = folder / f"{name}.conf"
            config.write_text(
                f"server_name: {name}\nlisten: 127.0.0.1:{port}\n"
                f"{self.storage_config(folder / name)}{self.mappings_config()}"
                f"cluster {{ name: goals, listen: 127.0.0.1:{route_port}, routes: [{routes}] }}\n")
            self.nodes.append(subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", NATS_SERVER, "-c", config, "-l", folder / f"{name}.log"]))
        self.wait(lambda: all(map(listens, self.ports)), "listeners")
        time.sleep(ELECTION_S)
        for number in range(self.streams):
            self.wait(functools.partial(self.stream_create, number), "stream")

    def stream_create(self, number: int) -> bool:
        """Returns False while the nodes have not formed a cluster. The request may be repeated."""
        config = {**self.stream_config(number), "storage": "file", "num_replicas": NODES}
        name, body = config["name"], json.dumps(config)
        request = f"CONNECT {{}}\r\nSUB me 1\r\nPUB $JS.API.STREAM.CREATE.{name} me {len(body)}\r\n{body}\r\n"
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.ports[0]), 3) as peer:
            peer.sendall(request.encode())
            for line in peer.makefile():
                if line.startswith("{"):
                    return "error" not in json.loads(line)
        return False

    def words(self) -> list[str]:
        words = ["--dialect", self.dialect]
        for number, (port, node) in enumerate(zip(self.ports, self.nodes), 1):
            words += ["--target", f"127.0.0.1:{port}", "--watch", f"nats-server-{number}={node.pid}"]
        return words

    def stop(self) -> None:
        for node in self.nodes:
            node.kill()
            node.wait()


class TeamStream(JetStream):
    """One stream, on which wardpost-bench creates a durable consumer for each member of the team.

    The consumers inherit its three replicas, so each member's position survives the loss of a node."""

    def __init__(self) -> None:
        super().__init__(streams=1, synced=False)

    def mappings_config(self) -> str:
        return ""

    def stream_config(self, number: int) -> dict[str, object]:
        return {"name": "BENCH", "subjects": ["bench.*"]}


class CoreNats(TeamStream):
    """The same nodes without streams. They store nothing, and deliver only to those who are connected."""
    name, dialect = "core NATS", "nats"

    def __init__(self) -> None:
        super().__init__()
        self.streams = 0

    def storage_config(self, folder: pathlib.Path) -> str:
        return ""


@contextlib.contextmanager
def running(broker: AnyBroker) -> Iterator[AnyBroker]:
    """Starts the broker in an empty folder and removes both afterwards. Raises RuntimeError if it fails."""
    folder_for_playgrounds().mkdir(parents=True, exist_ok=True)
    folder = pathlib.Path(tempfile.mkdtemp(prefix="goals-", dir=folder_for_playgrounds()))
    try:
        broker.start(folder)
        yield broker
    finally:
        broker.stop()
        shutil.rmtree(folder, ignore_errors=True)
