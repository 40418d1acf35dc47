"""The releases and the current build, and playgrounds and device homes that can switch between them."""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from signal import SIGKILL
from typing import NamedTuple

import pytest

from conftest import BUILD, ROOT, Playground, TimedOut, run, unavailable, wait_until
from enrolled import Agent
from pki import tls_address

IS_RECORDING = "WP_RECORD" in os.environ  # Set by tools/record-released.
NO_HISTORY = 3  # An exit status of tools/build-released.


class Version(NamedTuple):
    """A build tree. Its wardpostctl starts the servers in the same folder."""
    name: str
    tree: pathlib.Path
    level: int  # its highest feature level
    recorded: bool = False  # It has no programs, and stands for the recordings of what they stored.

    def build(self):
        """Builds a release, unless it is cached."""
        done = subprocess.run([ROOT / "tools/build-released", self.name], capture_output=True, text=True)
        if done.returncode == NO_HISTORY:
            unavailable(done.stderr.strip())
        assert done.returncode == 0, done.stdout + done.stderr

    def program(self, name):
        return self.tree / "bin" / name

    def run(self, name, *words, check=0, **options):
        return run(self.program(name), *words, check=check, **options)

    def source(self, *patterns):
        """The text of a release's source files that match. Files have moved between releases."""
        paths = [path for pattern in patterns for path in sorted((self.tree / "src").glob(pattern))]
        assert paths, f"release {self.name} has none of {patterns}"
        return "".join(path.read_text() for path in paths)

    def new_curve_key(self, path):
        """Makes a key pair, and returns its public key."""
        return json.loads(self.run("wardpostctl", "keygen", "curve", path, "--json").stdout)["public"]


V0_1 = Version("0.1.0", ROOT / "build/released-0.1.0", 1)
V0_2 = Version("0.2.0", ROOT / "build/released-0.2.0", 2)
V0_3 = Version("0.3.0", ROOT / "build/released-0.3.0", 3)
V0_4 = Version("0.4.0", ROOT / "build/released-0.4.0", 4)
V0_5 = Version("0.5.0", ROOT / "build/released-0.5.0", 5)
V0_6 = Version("0.6.0", ROOT / "build/released-0.6.0", 6)
RELEASES = [V0_1, V0_2, V0_3, V0_4, V0_5, V0_6]
LATEST = RELEASES[-1]
CURRENT = Version("current", BUILD, 7)
SERVERS = ("router", "gateway", "bridge")
# Tags of router/state/tables/keys.h, which never change.
LINK, REPORTS, HISTORY, SIGN_INS, PACK, ACT = 48, 49, 50, 51, 53, 54


def with_recordings(releases, programs):
    versions = [*(pytest.param(release, marks=pytest.mark.recordable) for release in programs),
                *(release._replace(recorded=True) for release in releases)]
    return pytest.mark.parametrize("release", versions, indirect=True,
                                   ids=lambda version: version.name + "-recorded" * version.recorded)


def recorded_by(*releases):
    """Runs a test that uses `Left.by` on these releases' recordings. Their programs run only to record."""
    return with_recordings(releases, releases if IS_RECORDING else [])


def stored_since(first):
    """The same for each release from `first` on. The latest one's programs also run in the full suite."""
    releases = RELEASES[RELEASES.index(first):]
    return with_recordings(releases, releases if IS_RECORDING else [LATEST])


def served_level(stored):
    """The level at which the current programs serve data that was stored at this level."""
    return stored if stored >= LATEST.level else CURRENT.level


def combined(name, tree, control, servers, level):
    """A version in `tree` with the wardpostctl of `control`, and the servers of the folder `servers`."""
    version = Version(name, tree, level)
    (tree / "bin").mkdir(parents=True)
    shutil.copy2(control.program("wardpostctl"), tree / "bin")
    for server in ("wardpost-router", "wardpost-gateway"):
        version.program(server).symlink_to(servers / server)
    return version


def assert_runs(pid, program):
    """Guards against a test that compares a version with itself."""
    assert os.path.samefile(f"/proc/{pid}/exe", program), f"process {pid} does not run {program}"


class Cluster(Playground):
    """A playground that is operated by one version's wardpostctl at a time."""

    def __init__(self, path, version):
        super().__init__(path)
        self.use(version)

    def use(self, version):
        self.version, self.control = version, version.program("wardpostctl")

    def assert_node_runs(self, node, version):
        assert_runs(self.pid(node), version.program("wardpost-" + node.partition("-")[0]))

    def switch_node(self, node, version):
        """Restarts one node as `version`, as in a rolling upgrade."""
        self.kill(node, "TERM")
        self.use(version)
        self.start(node)
        self.assert_node_runs(node, version)
        self.ctl("cluster", "await-safe", timeout_s=90)

    def stop_all(self, signal="TERM"):
        running = {node: row["pid"] for node, row in self.status().items() if row["pid"]}
        for node, pid in running.items():
            if signal == "KILL":  # All at once, as when the power fails.
                os.kill(pid, SIGKILL)
            else:
                self.kill(node, signal)
        wait_until(lambda: not any(row["pid"] for row in self.status().values()), 30, "the end of every node")

    def start_all(self, version):
        self.use(version)
        self.up("--shards", "4")
        for node in self.nodes():
            self.assert_node_runs(node, version)

    def upgrade(self):
        """Raises the feature level. Routers notice only after a moment that an older node has left."""
        wait_until(lambda: self.ctl("cluster", "upgrade", check=None).returncode == 0, 30, "cluster upgrade")
        wait_until(lambda: self.level() == CURRENT.level, 30, "the new level")

    def publish_gateways(self):
        self.ctl("ca", "gateways", tls_address(self), "--certificate", self.dir / "ca.pem")
        self.ctl("ca", "publish")

    def link(self, user, *options):
        return self.ctl_json("enrol", user, *options)["link"]

    def stored_keys(self, text="", router="router-1"):
        """The keys of a stopped router's records that contain the text. It reads a copy, without the log."""
        with tempfile.TemporaryDirectory() as copy:
            shutil.copytree(self.dir / router / "data/state", copy, dirs_exist_ok=True)
            keys = run(sys.executable, ROOT / "tests/e2e/state_tool.py", copy, "find", text, check=0).stdout
        return {bytes.fromhex(key) for key in keys.split() if len(key) >= 12}

    def stored_kinds(self, text=""):
        """The tags of the first router's records that contain the text."""
        return {key[5] for key in self.stored_keys(text)}  # after a prefix and a shard

    def level(self):
        return self.ctl_json("cluster", "status")["feature_level"]


class Home(Agent):
    """A device's home whose agent and commands are those of `version`. Commands are given `pin`."""

    def __init__(self, home, version, pin=None):
        self.home, self.version, self.pin, self.process = home, version, pin, None

    def start(self, version=None):
        self.version = version or self.version
        program = self.version.program("wardpost")
        self.process = subprocess.Popen([program, "agent", "--home", self.home], stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        line = self.process.stdout.readline()
        assert line == "ready\n", line + self.process.stdout.read()
        assert_runs(self.pid(), program)

    def wardpost(self, *words, version=None, pins=None, check=0):
        """Runs a command; `pins` replaces the lines that it can read from WARDPOST_PIN_FD."""
        pins = pins or ([self.pin] if self.pin else [])
        reader, writer = os.pipe()
        os.write(writer, "".join(f"{pin}\n" for pin in pins).encode())
        os.close(writer)
        environment = {**os.environ, "WARDPOST_PIN_FD": str(reader)} if pins else None
        try:
            return (version or self.version).run("wardpost", "--home", self.home, *words, check=check,
                                                 env=environment, pass_fds=[reader])
        finally:
            os.close(reader)

    def json(self, *words, **options):
        return json_values(self.wardpost(*words, "-o", "json", **options).stdout)

    def await_message(self, chat, message_id, member="id"):
        """Returns a message of the chat, once it has arrived and has this member."""
        def found():
            return [row for row in self.chat(chat) if row["id"] == message_id and member in row]

        return wait_until(found, 60, f"{member!r} of {message_id} in {chat}")[0]

    def await_text(self, text, holds=bool):
        """Returns the message with this text, once holds(message) is true. Searching opens nothing."""
        def found():
            rows = self.ask("search", text=text, count=1000)["messages"]
            return [row for row in rows if row["text"] == text]

        try:
            return wait_until(lambda: [*filter(holds, found())], 60, f"{text!r} on {self.home.name}")[0]
        except TimedOut as error:
            error.add_note(f"It has {found()}")
            raise

    def await_status(self, text, status):
        return self.await_text(text, lambda row: row.get("status", {}).get("text") == status)

    def read(self, text):
        """Opens the message with this text as a person does, and returns its key."""
        row = self.await_text(text)
        self.ask("read", chat=row["chat"], keys=[row["key"]])
        return row["key"]

    def reply(self, page, text):
        """Writes on the screen of the page with that text, and waits until the cluster has the link."""
        self.ask("send", page=self.await_text(page)["key"], text=text)
        return self.await_text(text, lambda row: row.get("link", {}).get("state") == "linked")

    def await_replay(self):
        self.online()
        wait_until(lambda: "replaying" not in self.ask("state"), 60, "the end of the replay")

    def close(self):
        """Stops the agent, including one that a command started. A refused PIN would prevent that."""
        if self.process:  # The command would wait a second for a process that nobody has reaped.
            self.process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(20)
            self.kill()
        if self.pid():
            self.version.run("wardpost", "--home", self.home, "stop", check=None)


def json_values(text):
    """Parses a sequence of JSON values, such as one object per line."""
    values, text = [], text.strip()
    while text:
        value, end = json.JSONDecoder().raw_decode(text)
        values.append(value)
        text = text[end:].lstrip()
    return values


def restricted(new, old):
    """Returns `new` without the object members that `old` lacks, since a later version may add members."""
    if isinstance(new, dict) and isinstance(old, dict):
        return {name: restricted(value, old[name]) for name, value in new.items() if name in old}
    if isinstance(new, list) and isinstance(old, list) and len(new) == len(old):
        return [restricted(*pair) for pair in zip(new, old)]
    return new
