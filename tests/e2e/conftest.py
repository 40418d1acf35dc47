"""The harness of the end-to-end suite: real processes in playgrounds, started and stopped by wardpostctl.

Fixtures: `playground` is fresh and of one test alone; `shared` lives as long as the session, for tests that only need a
running cluster (take names from `unique`); `make_playground` makes more, or ones with other settings. WP_BUILD names the build
tree (default build/release), WP_E2E_DIR where playgrounds go (a real disk; default in the build tree).
"""
import fcntl
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request

import pytest

import guarantees
import polls
from polls import AdminConnection
from port_claims import PortClaims

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("WP_BUILD", ROOT / "build/release")).resolve()
BIN = BUILD / "bin"
EFFORT = os.environ.get("WP_EFFORT", "short")
RUN = f"wp{os.urandom(3).hex()}"  # not the process id: in a container it comes again, and failed runs keep their folders
SLOW = 4 if "asan" in BUILD.name or "tsan" in BUILD.name else 1  # how much longer a sanitizer build may take
# What must never stand in a log: reports of the sanitizers, failed assertions, acknowledged entries that are gone.
BREACHES = re.compile(
    r"(ERROR: (Address|Leak)Sanitizer|ThreadSanitizer|SUMMARY: \w+Sanitizer|runtime error:|assertion|holds-less-than-it-acknowledged)",
    re.IGNORECASE,
)

_numbers = itertools.count(1)


# What the full suite runs under AddressSanitizer: modules without the tests marked `full`, or single tests. Other efforts run everything.
UNDER_ASAN = {
    "test_agent", "test_audit", "test_backup", "test_bad_input", "test_certificate", "test_cluster", "test_ctl_directory",
    "test_ctl_enrol", "test_delivery", "test_device_protocol", "test_interop", "test_management", "test_push", "test_restore", "test_rolling",
    "test_call", "test_ring", "test_ring_peers", "test_rules", "test_stat", "test_team_sealing", "test_a_router_with_a_bad_disk_is_rebuilt_under_load[emptied]"}
# Modules with the longest tests. They begin first, then the other tests marked `full`, so that at the end no worker has long to do while the rest wait.
LONG = ["test_chaos", "test_partitions", "test_runbooks", "test_catchup", "test_snapshot", "test_recover", "test_failover"]
# Modules with the longest tests of `make test`, which are those of guarantees. They begin before the other tests of CI.
MEDIUM = {"test_canary", "test_cluster", "test_cluster_time", "test_compaction_damage", "test_conversation", "test_gateway_cut",
          "test_gateways", "test_powercut", "test_restore", "test_ring", "test_wipe"}
# Modules of many short tests. They come last, and keep the other workers busy during the last long ones.
SHORT = {"test_bad_input", "test_bench", "test_cluster_init", "test_config", "test_ctl_cli", "test_input"}


def selected(item):
    module = item.module.__name__
    if module == "test_races":
        return "tsan" in BUILD.name
    if EFFORT != "full" or "asan" not in BUILD.name or item.name in UNDER_ASAN:
        return True
    return module in UNDER_ASAN and not item.get_closest_marker("full")


def starting_order(item):
    module = item.module.__name__
    if module in LONG:
        return LONG.index(module)
    if item.get_closest_marker("full"):
        return len(LONG)
    if module in MEDIUM:
        return len(LONG) + 1
    return len(LONG) + 2 + (module in SHORT)


def pytest_configure(config):
    config.addinivalue_line("markers", "short: `make test` runs it; set from the tables that guarantees.py reads")
    config.addinivalue_line("markers", "full: only `make test EFFORT=full` runs it")


@pytest.hookimpl(hookwrapper=True)
def pytest_make_collect_report(collector):
    """Every worker imports every module, and rewriting its assertions takes most of that time. The lock lets the first worker do
    it for all, through __pycache__, even where PYTHONDONTWRITEBYTECODE is set."""
    if not isinstance(collector, pytest.Module):
        yield
        return
    with open(collector.path, "rb") as source, pytest.MonkeyPatch.context() as patch:
        fcntl.flock(source, fcntl.LOCK_EX)
        patch.setattr(sys, "dont_write_bytecode", False)
        yield


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    for item in items:
        if item.path.parent.name == "e2e" and item.originalname in guarantees.short_tests():
            item.add_marker("short")
    config.hook.pytest_deselected(items=[item for item in items if not selected(item)])
    items[:] = filter(selected, items)
    items.sort(key=starting_order)


def folder_for_playgrounds():
    """A folder on a disk whose path is short enough for unix sockets."""
    base = pathlib.Path(os.environ.get("WP_E2E_DIR", BUILD / "e2e"))
    if len(str(base)) > 70:
        base = pathlib.Path("/var/tmp")
    return base / RUN


def unused_path(folder, stem):
    """For a module's playground. A worker can return to a module, and keeps its earlier playground after any failure."""
    return folder / f"{stem}{next(_numbers)}"


class Breach(AssertionError):
    """A promise to the people who send and receive was broken."""


class TimedOut(AssertionError):
    """A deadline passed. A lost, repeated or reordered message looks like this, so no test is tried again."""


def wait_until(predicate, timeout_s=10, what="condition"):
    """The first true value of predicate(), polled; TimedOut after timeout_s (longer under sanitizers)."""
    start = time.monotonic()
    end = start + timeout_s * SLOW
    while True:
        value = predicate()
        if value:
            return value
        if time.monotonic() >= end:
            raise TimedOut(f"{what} did not come true in {timeout_s * SLOW} s")
        time.sleep(min(0.15, 0.02 + (time.monotonic() - start) / 10))  # Some predicates start a program.


def await_stopped(pid):
    """SIGSTOP takes effect when one of the process's threads is scheduled to take it. Until then the others keep working."""
    stat = pathlib.Path(f"/proc/{pid}/stat")
    wait_until(lambda: stat.read_text().rpartition(")")[2].split()[0] == "T", 30, f"the stop of process {pid}")


def rounds(full, soak):
    """How often a test repeats its fault: three times in `make test`, in CI and under sanitizers."""
    return {"full": full, "soak": soak}.get(EFFORT, 3) if SLOW == 1 else 3


def counted(what, number=1):
    """So many more of what `make test` tells at its end: a line in the file that tools/test adds up. Short lines do not mix."""
    if number and "WP_COUNTS" in os.environ:
        with open(os.environ["WP_COUNTS"], "a", encoding="ascii") as file:
            file.write(f"{number} {what}\n")


def count_kill():
    """A process is killed. It counts while devices send: that is when something can be lost."""
    if any(getattr(thread, "is_load", False) for thread in threading.enumerate()):
        counted("processes killed under load")


def unavailable(why):
    """The machine lacks something that the test needs. `make test` skips the test; CI and longer runs fail."""
    (pytest.fail if EFFORT in ("ci", "full", "soak") else pytest.skip)(why)


def need_program(name):
    """Path of a program of the machine."""
    path = shutil.which(name)
    if path is None:
        unavailable(f"{name} is not installed; tools/setup installs it")
    return path


def verdict(text):
    """What was broken, in one line: the rest of the JSON is long."""
    try:
        answer = json.loads(text)
    except ValueError:
        return ""
    return json.dumps(answer.get("check", answer))


def run(*words, timeout_s=60, check=None, **options):
    """Runs a program of the build (a bare name) or any other; text in, text out. `check` is the expected status."""
    program = BIN / words[0]
    words = [str(program if program.exists() else words[0]), *map(str, words[1:])]
    done = subprocess.run(words, capture_output=True, text=True, timeout=timeout_s * SLOW, stdin=subprocess.DEVNULL, **options)
    if check is not None and done.returncode != check:
        if program.name in ("wardpost-bench", "wardpost-check") and done.returncode == 1:
            raise Breach(f"{words}\n{verdict(done.stdout)}\n{done.stdout}\n{done.stderr}")
        raise AssertionError(f"{words} -> {done.returncode}\n{done.stdout}\n{done.stderr}")
    return done


def admin_exchange(socket_path, method, path, body=None, expected=None):
    """Returns (status, answer) of a request to an admin socket.

    Leadership moves at any time. A router that is just handing it over changes nothing, and answers 421 without
    naming a leader. As wardpostctl does, this repeats such a request for 5 s, unless that status is `expected`.
    """
    data = None if body is None else json.dumps(body)
    deadline = time.monotonic() + 5 * SLOW
    while True:
        connection = AdminConnection(str(socket_path), timeout=60 * SLOW)
        try:
            connection.request(method, path, data, {"Content-Type": "application/json"} if data else {})
            response = connection.getresponse()
            status, answer = response.status, json.loads(response.read() or "null")
        finally:
            connection.close()
        if status != 421 or status == expected or answer.get("leader") or time.monotonic() >= deadline:
            return status, answer
        time.sleep(0.1)


class Playground:
    """One playground. `info` is what `playground up` printed; endpoints are ("127.0.0.1", port) pairs."""

    def __init__(self, path):
        self.dir = pathlib.Path(path)
        self.info = None
        self.control = "wardpostctl"  # starts the servers that lie beside it
        self.expected = None  # a breach that the test provokes
        self.claims = PortClaims()

    # -- the operator's verbs

    def ctl(self, *words, check=0, **options):
        done = run(self.control, "--dir", self.dir, *words, check=check, **options)
        if words[:2] in (("playground", "up"), ("playground", "router-add")) and done.returncode == 0:
            self.claims.update(self.dir)
        return done

    def ctl_json(self, *words, **options):
        return json.loads(self.ctl(*words, "-o", "json", **options).stdout)

    def up(self, *words):
        # The same on any machine; two reactors, so that what passes between them is tested.
        size = {"--reactors": "2", "--shards": "8"}
        more = [word for option in size.items() if option[0] not in words for word in option]
        self.info = self.ctl_json("playground", "up", *words, *more, timeout_s=120)
        return self

    def down(self):
        return self.ctl_json("playground", "down")

    def kill(self, node, signal="KILL"):
        if signal == "KILL":
            count_kill()
        answer = self.ctl_json("playground", "kill", "--node", node, "--signal", signal)
        if signal == "STOP":
            await_stopped(answer["pid"])
        return answer

    def start(self, node, *words):
        return self.ctl_json("playground", "start", "--node", node, *words, timeout_s=120)

    def restart(self, node, *words, signal="KILL"):
        self.kill(node, signal)
        return self.start(node, *words)

    def status(self):
        """State of each node by its name, as wardpostctl prints it. To wait for a state, use polls.node_state."""
        done = self.ctl("playground", "status", "-o", "json", check=None)
        info = json.loads(done.stdout)
        return {node["id"]: node for node in info["routers"] + info["gateways"] + info.get("bridges", [])}

    def await_ready(self):
        """A node that takes more than a second to answer is shown as starting."""
        wait_until(lambda: polls.all_ready(self), 30, "every node is ready")

    # -- people

    def add_user(self, user):
        self.ctl("user", "add", user)

    def add_device(self, username):
        """Adds USER/DEVICE; answers its secret."""
        return self.ctl_json("device", "add", username)["secret"]

    def add_person(self, user, device="phone"):
        """A user with one device; answers (username, secret)."""
        self.add_user(user)
        username = f"{user}/{device}"
        return username, self.add_device(username)

    def provision(self, users):
        """Many at once: {"alice": ["phone"], ...} -> {"alice/phone": secret, ...}; straight to the admin socket."""
        body = {"users": [{"user": user, "devices": devices} for user, devices in users.items()]}
        answer = self.admin("POST", "/v1/provision", body)
        assert not answer["errors"], answer["errors"][:5]
        return {row["username"]: row["secret"] for row in answer["devices"]}

    def admin(self, method, path, body=None, check=None, node="router-1"):
        """One request to a router's admin socket, as JSON; `check` is the expected status (None: any 2xx)."""
        status, answer = admin_exchange(self.node(node)["socket"], method, path, body, check)
        assert status // 100 == 2 if check is None else status == check, (status, answer)
        return answer

    # -- nodes

    def node(self, name):
        return next(node for node in self.info["routers"] + self.info["gateways"] + self.info.get("bridges", []) if node["id"] == name)

    def endpoint(self, kind="mqtt", gateway="gateway-1"):
        host, _, port = self.node(gateway)[kind].rpartition(":")
        return host, int(port)

    def pid(self, name):
        """Process number now (it changes with each start)."""
        return polls.node_pid(self, name)

    def log(self, name):
        path = self.dir / name / "log"
        return path.read_text(errors="replace") if path.exists() else ""

    def configure(self, name, values):
        """Sets keys such as {"limits.mailbox_messages_max": 5} in the node's file; start the node (again) after it."""
        path = self.dir / name / f"{name.partition('-')[0]}.yaml"
        lines = path.read_text().splitlines()
        for key, value in values.items():
            text = str(value).lower() if isinstance(value, bool) else str(value)
            section, _, leaf = key.rpartition(".")
            start = lines.index(f"{section}:") + 1 if section and f"{section}:" in lines else None
            if section and start is None:
                lines.append(f"{section}:")
                start = len(lines)
            first = start or 0
            last = first
            while last < len(lines) and (lines[last].startswith("  ") if section else True):
                last += 1
            indent = "  " if section else ""
            found = [i for i in range(first, last) if lines[i].startswith(f"{indent}{leaf}:")]
            if found:
                lines[found[0]] = f"{indent}{leaf}: {text}"
            else:
                lines.insert(first if section else len(lines), f"{indent}{leaf}: {text}")
        path.write_text("\n".join(lines) + "\n")

    def page(self, name, path):
        """(status, text) of a page of the node's management endpoint."""
        try:
            with urllib.request.urlopen(f"http://{self.node(name)['management']}{path}", timeout=10 * SLOW) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def metrics(self, name):
        """All samples of a node: {"name" or "name{labels}": value}."""
        status, text = self.page(name, "/metrics")
        assert status == 200
        samples = {}
        for line in text.splitlines():
            if line and not line.startswith("#"):
                key, _, value = line.rpartition(" ")
                samples[key] = float(value)
        return samples

    def metric(self, name, metric):
        """Sum over all labels of one metric; fails when the node does not know it."""
        found = [v for k, v in self.metrics(name).items() if k == metric or k.startswith(metric + "{")]
        assert found, f"{name} has no metric {metric}"
        return sum(found)

    # -- the device on the command line

    def wardpost(self, username, *words, check=0, **options):
        return run("wardpost", "--dir", self.dir, "--as", username, *words, check=check, **options)

    # -- end

    def nodes(self):
        return [path.name for path in sorted(self.dir.glob("*-[0-9]*")) if path.is_dir()]

    def breaches(self):
        """Lines of the nodes' logs that must never be there."""
        lines = [(node, line) for node in self.nodes() for line in self.log(node).splitlines() if BREACHES.search(line)]
        return [f"{node}: {line}" for node, line in lines if not self.expected or self.expected not in line]

    def destroy(self, keep):
        if (self.dir / "playground.json").exists():
            self.ctl("playground", "down", check=None)
        self.claims.release()
        breaches = self.breaches()
        if not keep and not breaches:
            shutil.rmtree(self.dir, ignore_errors=True)
        assert not breaches, f"in the logs of {self.dir}:\n" + "\n".join(breaches[:20])


# -- fixtures


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """A failed test shows the end of the logs of the playgrounds that it used, and they are kept."""
    outcome = yield
    report = outcome.get_result()
    if report.failed:
        item.session.stash.setdefault(FAILED, set()).add(item.nodeid)
        for value in getattr(item, "funcargs", {}).values():
            if isinstance(value, Playground):
                for node in value.nodes():
                    report.sections.append((f"{value.dir}/{node}/log", "\n".join(value.log(node).splitlines()[-25:])))


FAILED = pytest.StashKey()


def failed(request):
    return request.node.nodeid in request.session.stash.get(FAILED, set())


@pytest.fixture(scope="session")
def playground_folder():
    path = folder_for_playgrounds()
    path.mkdir(parents=True, exist_ok=True)
    yield path
    if not any(path.iterdir()):
        path.rmdir()


@pytest.fixture
def make_playground(request, playground_folder):
    """make_playground(*words, settings={"router-1": {...}}): a started playground; settings hold from the first start."""
    made = []

    def make(*words, settings=None, start=True):
        playground = Playground(playground_folder / str(next(_numbers)))
        made.append(playground)
        if settings:
            playground.up("--no-start", *words)
            for node, values in settings.items():
                playground.configure(node, values)
        return playground.up(*([] if settings else words), *([] if start else ["--no-start"]))

    yield make
    errors = []
    for playground in made:
        try:
            playground.destroy(keep=failed(request))
        except AssertionError as error:
            errors.append(str(error))
    assert not errors, "\n".join(errors)


@pytest.fixture
def playground(make_playground):
    """A fresh one with one router and one gateway."""
    return make_playground()


@pytest.fixture
def people(playground, tmp_path):
    """people("ann"), people("ann", "desk", skew_ms=5000): agents, stopped at the end; a sanitizer's word in their logs fails the test."""
    from enrolled import enrol  # which needs this file
    agents = []

    def make(user, device="phone", **options):
        agents.append(enrol(playground, tmp_path / f"{user}-{device}", user, device, **options))
        return agents[-1]

    yield make
    for agent in agents:
        agent.stop()
        assert "runtime error" not in agent.log() and "Sanitizer" not in agent.log()


@pytest.fixture(scope="session")
def shared_playground(playground_folder):
    playground = Playground(playground_folder / "shared")
    playground.up()
    yield playground
    playground.destroy(keep=False)


@pytest.fixture
def shared(shared_playground):
    """The session's playground. A test that broke it before is answered with one that is up again."""
    if not polls.all_ready(shared_playground):
        shared_playground.up()
    return shared_playground


@pytest.fixture
def unique():
    """unique("alice") -> "alice-17": a name that no other test of the session uses."""
    return lambda name: f"{name}-{next(_numbers)}"


@pytest.fixture
def next_control(tmp_path):
    """wardpostctl with the servers of the next release (tests/rolling.cmake) beside it."""
    for name in ["wardpost-router", "wardpost-gateway"]:
        shutil.copy2(BUILD / "next" / name, tmp_path / name)
    shutil.copy2(BIN / "wardpostctl", tmp_path / "wardpostctl")
    return tmp_path / "wardpostctl"
