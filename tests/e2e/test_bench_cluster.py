"""wardpost-bench --cluster against three routers with production policies. It is given only what an
administrator has: one admin socket and the CA's directory."""
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import pytest

from conftest import BIN, SLOW, Playground, run, unused_path, wait_until
from enrolled import enrol
from sshd import Network

pytestmark = [pytest.mark.full, pytest.mark.xdist_group("bench-cluster")]
USAGE, UNAVAILABLE, UNCLEAN = 64, 69, 75
BYSTANDERS = ["bench-rp-00000", "bench-s-00000", "switchboard"]


@pytest.fixture(scope="module")
def cluster(playground_folder, tmp_path_factory):
    """Its real users and team have the default prefix, and its default cover is an enrolled person."""
    cluster = Playground(unused_path(playground_folder, "deployed"))
    try:
        cluster.up("--routers", "3")
        cluster.ctl("cluster", "await-safe")
        cluster.provision({user: ["d"] for user in BYSTANDERS[:2]})
        enrol(cluster, tmp_path_factory.mktemp("agent") / "a", "switchboard", "phone").stop()
        cluster.ctl("team", "add", "bench-team")
        cluster.ctl("policy", "set", "plain_integrations", "refuse")
        cluster.ctl("policy", "set", "default_cover", "switchboard")
        yield cluster
    finally:
        cluster.destroy(keep=False)


class Administrator:
    def __init__(self, cluster, folder):
        self.cluster, self.folder = cluster, folder
        self.socket = folder / "admin.sock"
        self.socket.symlink_to(cluster.node("router-3")["socket"])
        shutil.copytree(cluster.dir / "authority", folder / "wardpost-ca")
        (folder / "wardpost-ca/root.key").unlink()
        run("wardpostctl", "ca", "gateways", cluster.node("gateway-1")["mqtts"], "--ca", "wardpost-ca",
            "--certificate", cluster.dir / "ca.pem", cwd=folder, check=0)

    def bench(self, *words, check=0):
        return run("wardpost-bench", *words, "--cluster", "admin.sock", cwd=self.folder, check=check,
                   timeout_s=150)

    @contextlib.contextmanager
    def running(self, *words):
        words = [BIN / "wardpost-bench", *words, "--cluster", "admin.sock", "--warmup", 1, "--seconds", 100]
        with subprocess.Popen(list(map(str, words)), cwd=self.folder, start_new_session=True) as process:
            try:
                yield process
            finally:
                process.terminate()

    def runs(self):
        return list(self.folder.glob("bench-*"))

    def users(self, state="active"):
        return [row for row in self.cluster.ctl_json("user", "list")["users"] if row["state"] == state]

    def messages(self, state):
        def search():
            done = self.cluster.ctl("message", "list", "--state", state, "-o", "json", check=None)
            return done.returncode == 0 and done.stdout
        return json.loads(wait_until(search, 30, "an answer from every shard"))

    def total(self, metric):
        return sum(self.cluster.metric(f"router-{n}", f"wardpost_router_{metric}") for n in (1, 2, 3))

    def state(self):
        return self.users(), self.cluster.ctl_json("team", "list"), self.cluster.ctl_json("policy", "list")

    @contextlib.contextmanager
    def policy(self, name, value, usual):
        self.cluster.ctl("policy", "set", name, value)
        try:
            yield
        finally:
            self.cluster.ctl("policy", "set", name, usual)


@pytest.fixture
def admin(cluster, tmp_path):
    """Every test leaves the active users, their queues, the teams and the policies as they were."""
    admin = Administrator(cluster, tmp_path)
    before = admin.state()
    yield admin
    try:
        assert admin.runs() == [] and admin.state() == before and admin.messages("unacknowledged") == []
    finally:
        for left in admin.runs():
            admin.bench("clean", left, check=None)


@pytest.mark.parametrize("scenario, rate", [("accept", 50), ("fanout", 10), ("hospital", 30)])
def test_a_scenario_is_checked_and_cleaned_up(admin, scenario, rate):
    result = json.loads(admin.bench(scenario, "--users", 6, "--rate", rate, "--seconds", 1, "--warmup", 1,
                                    "--check", "--json", "-").stdout)
    check, setup = result["check"], result["setup"]
    assert check["clean"] and check["delivered"] > 0 and check["refused"] == 0
    assert (setup["target"], setup["shards"], setup["tls"]) == ("cluster", 8, True)
    assert sum(row["user"].startswith(setup["run"]) for row in admin.users("deactivated")) > 6


def test_ctrl_c_during_enrolment(admin):
    before = len(admin.users())
    with admin.running("online", "--users", 100, "--rate", 10) as process:
        wait_until(lambda: len(admin.users()) > before + 1, 60, "the first users")
        os.killpg(process.pid, signal.SIGINT)
        assert process.wait(100 * SLOW) in (0, UNAVAILABLE)


def test_a_lost_admin_connection_is_reported_and_clean_finishes(admin):
    with admin.running("accept", "--users", 2, "--senders", 1, "--rate", 50, "--json", "out") as process:
        wait_until(lambda: sum(row["queued"]["routine"] for row in admin.users()) > 70, 60, "the load")
        folder, = admin.runs()
        assert folder.stat().st_mode & 0o777 == 0o700
        assert "still running" in admin.bench("clean", folder, check=UNAVAILABLE).stderr
        away = admin.socket.rename(admin.folder / "away")
        os.killpg(process.pid, signal.SIGINT)
        assert process.wait(60 * SLOW) == UNCLEAN
    away.rename(admin.socket)
    assert json.loads((admin.folder / "out").read_text())["seconds"] < 100

    path = folder / "manifest.json"
    text = path.read_text()
    for change in ({"teams": ["bench-team"]}, {"groups": {"bench-s": 1}}, {"run": "bench"},
                   {"cluster_id": "0" * 16}):
        path.write_text(json.dumps(json.loads(text) | change))
        admin.bench("clean", folder, check=UNAVAILABLE)
    path.write_text("\ufeff" + text.replace("\n", "\r\n"))
    assert "users deactivated: 4" in admin.bench("clean", folder).stderr


def test_overdue_stat_messages_after_kill_9_reach_nobody_and_clean_ends_the_alarm(admin):
    def escalated(message):
        steps = cluster.admin("POST", "/v1/messages", {"id": message["id"]})["steps"]
        return sum(step["step"] == "cover-refused" for step in steps) == 3

    def overdue():
        found = [message for message in admin.messages("overdue") if message["sender"] == sender]
        return len(found) == 2 and found

    cluster = admin.cluster
    with admin.policy("stat_deadline_s", 2, usual=120):
        with admin.running("hospital", "--users", 3, "--rate", 5) as process:
            wait_until(lambda: any(row["cover"] for row in admin.state()[1]["teams"]), 60, "the set-up")
            folder, = admin.runs()
            process.kill()
        run("flock", folder, "true", check=0)  # The load stops by itself, which releases the lock.
        # These two stand for messages that were in flight at that moment.
        team, = json.loads((folder / "manifest.json").read_text())["teams"]
        sender = f"{folder.name}-late"
        device, _ = cluster.add_person(sender)
        cluster.ctl("team", "senders", team, "anyone")
        for address in ([f"{folder.name}-hp-00000"], ["--team", team]):
            cluster.wardpost(device, "send", "--lane", "stat", *address, "now")
        for message in wait_until(overdue, 30, "the deadline"):
            wait_until(lambda: escalated(message), 30, "the end of the chain of covers")
        wait_until(lambda: admin.total("stat_overdue") >= 2, 30, "the alarm")
        admin.bench("clean", folder)
        cluster.ctl("user", "deactivate", sender)
    wait_until(lambda: admin.total("stat_overdue") == 0, 30, "the end of the alarm")


def test_the_inventory_is_found_and_a_real_overdue_stat_stops_the_load(admin):
    """The first overdue STAT is older than the run, so it is only reported."""
    def overdue(text):
        known = {message["id"] for message in admin.messages("overdue")}
        cluster.wardpost(device, "send", "--lane", "stat", "registrar", text)
        return wait_until(lambda: {message["id"] for message in admin.messages("overdue")} - known, 30,
                          "the deadline").pop()

    def alarms():
        return [row["alarm"] for row in cluster.admin("GET", "/v1/cluster", node="router-3")["alarms"]]

    cluster, log = admin.cluster, admin.folder / "log"
    (admin.folder / "wardpost-cluster").mkdir()
    (admin.folder / "wardpost-cluster/hosts.json").write_text(
        json.dumps({"all": {"vars": {"wardpost_site": {"ssh": "router-3=r1"}}}}))
    words = [BIN / "wardpost-bench", "online", "--users", "2", "--senders", "1", "--rate", "20",
             "--warmup", "1", "--seconds", "100", "--json", "out"]
    device, _ = cluster.add_person("ward-clerk")
    enrol(cluster, admin.folder / "agent", "registrar", "phone").stop()
    with (tempfile.TemporaryDirectory() as folder, admin.policy("stat_deadline_s", 1, usual=120),
          admin.policy("default_cover", "registrar", usual="switchboard"),
          contextlib.closing(Network(Path(folder), [admin.socket])) as network, log.open("w") as errors):
        old = overdue("before the run")
        wait_until(lambda: "stat-overdue" in alarms(), 30, "the alarm")
        with subprocess.Popen(words, cwd=admin.folder, env=network.environment, stderr=errors) as process:
            try:
                wait_until(lambda: re.search(r" [2-9] s  accepted", log.read_text()), 60, "the load")
                new = overdue("during the run")
                assert process.wait(60 * SLOW) == UNAVAILABLE
            finally:
                process.terminate()
    for message in (old, new):
        cluster.admin("POST", f"/v1/messages/{message}/close", {"reason": "a test"})
    for user in ("ward-clerk", "registrar"):
        cluster.ctl("user", "deactivate", user)
    result = json.loads((admin.folder / "out").read_text())
    assert result["verdict"]["result"] == "stopped" and new in result["verdict"]["text"]
    assert ("stat-overdue", True) in [(row["alarm"], row["before"]) for row in result["alarms"]]
    assert "at ssh://router-3=r1" in log.read_text() and "before the run: stat-overdue" in log.read_text()


def test_a_wrong_certificate_costs_one_user(admin):
    path = admin.folder / "wardpost-ca/gateways.json"
    path.write_text(json.dumps(json.loads(path.read_text()) | {"certificate_sha256": "0" * 64}))
    told = admin.bench("online", check=UNAVAILABLE).stderr
    assert "certificate" in told and "users deactivated: 1," in told


def test_what_cannot_work_is_refused_before_any_change(admin):
    before = admin.users("deactivated")
    for words in (["--fault", "kill-all@1s"], ["--null"], ["--playground", "p"], ["--prefix", "p" * 20]):
        assert words[0] in admin.bench("online", *words, check=USAGE).stderr
    admin.bench("clean", check=USAGE)
    other = admin.folder / "other/wardpost-ca"
    other.parent.mkdir()
    run("wardpostctl", "ca", "init", "--cluster", "1" * 16, cwd=other.parent, check=0)
    shutil.copy(admin.folder / "wardpost-ca/gateways.json", other)
    assert "another cluster" in admin.bench("online", "--ca", other, check=UNAVAILABLE).stderr
    with admin.policy("trace_lanes", "off", usual="urgent"):
        wait_until(lambda: {"policy": "trace_lanes", "value": "off"} in [
            {key: row[key] for key in ("policy", "value")}
            for row in admin.cluster.admin("GET", "/v1/policies", node="router-3")["policies"]])
        assert "trace_lanes" in admin.bench("hospital", check=UNAVAILABLE).stderr
    assert admin.users("deactivated") == before
