"""What a release leaves on disk: written by its programs now, or unpacked from a recording of that.

A recording is an archive with the stopped playground, the test's folder and the facts that the test noted. It
is replayed with its own ports, in a network namespace, and with the clock set back to when it was made."""
import ast
import contextlib
import ctypes
import io
import os
import pathlib
import pprint
import sys
import tarfile
import tempfile
import time

import pytest

from conftest import need_program, run, unavailable

from .versions import CURRENT, IS_RECORDING, Home

FOLDER = pathlib.Path(__file__).with_name("recordings")
CLONE_NEWNET = 0x40000000
# Logs and process ids describe the machine that made the recording.
OMITTED = ("log", "log.start", "pid", "LOG", "LOG.old.*", "agent.log")
WITH_PATHS = (".yaml", ".json")


def no_namespace(why):
    unavailable(f"no network namespace for a recording: {why}")


def run_in_user_namespace(item):
    """Runs a test in a new process, because one with threads cannot enter a user namespace."""
    inside = [need_program("unshare"), "--map-root-user", "--net"]
    probe = run(*inside, need_program("ip"), "link", "set", "lo", "up")
    if probe.returncode != 0:
        no_namespace(f"it needs root or unprivileged user namespaces ({probe.stderr.strip()})")
    # With this effort the test cannot skip, which would look like a pass.
    with tempfile.TemporaryDirectory() as folder:  # The default is named after the user, who is root there.
        done = run(*inside, sys.executable, "-m", "pytest", "-q", "--tb=short", "-p", "no:cacheprovider",
                   f"--basetemp={folder}/inside", f"{item.path}::{item.name}",
                   env={**os.environ, "WP_EFFORT": "ci"}, timeout_s=540)
    if done.returncode != 0:
        pytest.fail(done.stdout + done.stderr, pytrace=False)


@contextlib.contextmanager
def private_network():
    """Until it ends, this thread and all that it starts have a loopback interface of their own."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net", "rb") as original:
        if libc.unshare(CLONE_NEWNET) != 0:
            no_namespace(os.strerror(ctypes.get_errno()))
        try:
            run(need_program("ip"), "link", "set", "lo", "up", check=0)
            yield
        finally:
            assert libc.setns(original.fileno(), CLONE_NEWNET) == 0


class Left:
    """A test sets `cluster`, homes and plain values as attributes in a function that it passes to `by`.

    Afterwards, the homes run the current programs."""

    def __init__(self, request):
        self.request, self.folder = request, request.getfixturevalue("tmp_path")
        self.cluster, self.skew_ms = None, 0
        self.release = request.getfixturevalue("release")
        self.make_cluster, self.make_home = map(request.getfixturevalue, ("make_cluster", "make_home"))

    def by(self, store, name, *arguments):
        """Calls store(self, *arguments), which ends with all programs stopped, or replays its recording."""
        path = FOLDER / f"{self.release.name}-{name}.tar.xz".lower()
        if self.release.recorded:
            self.replay(path)
            return
        given = set(vars(self))
        store(self, *arguments)
        noted = {name: getattr(self, name) for name in vars(self).keys() - given}
        if IS_RECORDING:
            self.record(path, noted)
        for home in (value for value in noted.values() if isinstance(value, Home)):
            home.version = CURRENT

    def shift_clock(self, by_ms):
        """Moves the clock of the programs that start from now on."""
        self.skew_ms += by_ms
        self.request.getfixturevalue("monkeypatch").setenv("WARDPOST_CLOCK_SKEW_MS", str(self.skew_ms))

    def roots(self):
        return {"folder": self.folder, **({"cluster": self.cluster.dir} if self.cluster else {})}

    def record(self, path, noted):
        homes = {name: (home.home.name, home.pin) for name, home in noted.items() if isinstance(home, Home)}
        facts = {"time_ms": time.time_ns() // 1_000_000, "homes": homes,
                 "values": {name: value for name, value in noted.items() if name not in homes}}

        def add(name, data=None, mode=0o644):
            entry = tarfile.TarInfo(name)
            entry.type, entry.mode = tarfile.DIRTYPE if data is None else tarfile.REGTYPE, mode
            entry.size = len(data or b"")
            archive.addfile(entry, io.BytesIO(data))

        with tarfile.open(path, "w:xz") as archive:
            add("facts", pprint.pformat(facts).encode())
            for name, root in self.roots().items():
                for file in (root, *sorted(root.rglob("*"))):
                    member, mode = str(name / file.relative_to(root)), file.stat().st_mode & 0o777
                    if file.is_dir():
                        add(member, mode=mode)
                    elif file.is_file() and not any(map(file.match, OMITTED)):
                        add(member, self.without_paths(file), mode)

    def without_paths(self, file):
        data = file.read_bytes()
        for name, root in self.roots().items():
            if file.suffix in WITH_PATHS:
                data = data.replace(bytes(root), f"@{name}@".encode())
            assert bytes(root) not in data, f"{file} cannot be moved"
        return data

    def replay(self, path):
        stack = contextlib.ExitStack()
        self.request.addfinalizer(stack.close)
        stack.enter_context(private_network())
        self.cluster = self.request.getfixturevalue("new_cluster")(CURRENT)
        with tarfile.open(path) as archive:
            facts = ast.literal_eval(archive.extractfile(archive.next()).read().decode())
            for entry in archive.getmembers()[1:]:
                root, _, rest = entry.name.partition("/")
                file = self.roots()[root] / rest
                if entry.isdir():
                    file.mkdir(exist_ok=True)
                else:
                    file.write_bytes(self.with_paths(file, archive.extractfile(entry).read()))
                file.chmod(entry.mode)
        self.shift_clock(facts["time_ms"] - time.time_ns() // 1_000_000)
        vars(self).update(facts["values"])
        for name, (folder, pin) in facts["homes"].items():
            setattr(self, name, Home(self.folder / folder, CURRENT, pin))
            stack.callback(getattr(self, name).close)

    def with_paths(self, file, data):
        for name, root in self.roots().items() if file.suffix in WITH_PATHS else ():
            data = data.replace(f"@{name}@".encode(), bytes(root))
        return data
