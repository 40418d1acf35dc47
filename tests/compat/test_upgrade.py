"""A released cluster is upgraded node by node under load, and loses nothing."""
import contextlib
import subprocess
import time

from catchup import check_digests
from conftest import run, wait_until
from history import History
from rawmqtt import Device, new_id
from sealing import enrol_on_the_wire, make_team
from traffic import Receiver, compare, people, start_senders

from .versions import CURRENT, V0_5

ROUTERS = ["router-1", "router-2", "router-3"]
GATEWAYS = ("gateway-1", "gateway-2")
REFUSED = 65


class Load:
    """Devices that send and receive through both gateways. One recipient stays offline until the end."""

    def __init__(self, cluster, history_path):
        sending, receiving = people(cluster, 3, 4)
        self.history = History(history_path)
        for device, _ in receiving:
            self.history.member(device.partition("/")[0], device)
        orders = [GATEWAYS, GATEWAYS[::-1]]
        self.receivers = [Receiver(cluster, person, orders[number % 2], self.history)
                          for number, person in enumerate(receiving)]
        for receiver in self.receivers[1:]:
            receiver.start()
        self.senders = []
        for number, person in enumerate(sending):
            self.senders += start_senders(cluster, [person], receiving, pause_s=0.01,
                                          gateways=orders[number % 2], history=self.history)

    def flows(self, when):
        """Waits until each sender and each online recipient has made progress."""
        def counts():
            return [len(s.acknowledged) for s in self.senders] + [len(r.got) for r in self.receivers[1:]]

        before = counts()
        wait_until(lambda: all(now > then + 20 for now, then in zip(counts(), before)), 30, f"load {when}")

    def stop_sending(self):
        for sender in self.senders:
            sender.finish()

    def judge(self):
        """Delivers the rest. A message that does not arrive is reported as lost, not as a time-out."""
        self.receivers[0].start()
        missing = set().union(*(sender.acknowledged for sender in self.senders))
        deadline = time.monotonic() + 60
        while missing and time.monotonic() < deadline:
            time.sleep(0.1)
            missing -= {row[0] for receiver in self.receivers for row in list(receiver.got)}
        received = {r.person[0].partition("/")[0]: r.finish(quiet_s=0.1) for r in self.receivers}
        acknowledged = compare(self.senders, received)
        self.history.judge()
        return acknowledged

    def abandon(self):
        for thread in self.senders + self.receivers:
            thread.stopping.set()


class Alarms:
    """An integration's messages to a team of two persons and a display."""

    def __init__(self, cluster):
        self.cluster, self.sent = cluster, {}
        self.pump, self.display = cluster.add_person("pump"), cluster.add_person("display")
        self.phones = [enrol_on_the_wire(cluster, user) for user in ("ann", "bob")]
        make_team(cluster, "pump", "display", "ann", "bob")

    def send(self):
        """Through each gateway: the previous message again, as after a lost PUBACK, and then a new one."""
        for gateway in GATEWAYS:
            ids = [*list(self.sent)[-1:], new_id()]
            self.sent[ids[-1]] = f"alarm {len(self.sent)}"
            with Device(self.cluster.endpoint(gateway=gateway), *self.pump) as pump:
                for message_id in ids:
                    answer = pump.publish(None, self.sent[message_id], topic="wp/v1/team/icu",
                                          extra=[(0x26, ("wp-id", message_id))])
                    assert answer.code == 0, answer.reason

    def judge(self):
        """A duplicate would stand before the last message."""
        self.send()
        texts = list(self.sent.values())
        for phone in self.phones:
            with phone.connect() as device:
                assert [phone.open(device.take(), self.pump[0])[0].decode() for _ in texts] == texts
        with Device(self.cluster.endpoint(), *self.display) as display:
            display.subscribe()
            assert [display.take().payload.decode() for _ in texts] == texts


class OpenStats:
    """Two STATs of Noor's that are open throughout. The devices update only after the level has risen."""

    def __init__(self, cluster, release, make_home):
        cluster.ctl("policy", "set", "stat_deadline_s", "3600")
        self.noor, *doctors = (make_home(release, cluster.link(user)) for user in ("noor", "ada", "omar"))
        self.doctors = dict(zip(("ada", "omar"), doctors))
        for user, home in self.doctors.items():
            self.noor.send(user, f"STAT for {user}", lane="stat")
            home.await_text(f"STAT for {user}")
        for home in self.noor, *doctors:
            home.stop()

    def judge(self):
        self.noor.start(CURRENT)
        for user, home in self.doctors.items():
            page = f"STAT for {user}"
            home.start(CURRENT)
            home.online()
            assert home.await_text(page)["work"]["alert"] == "answer"
            home.ask("take", key=home.read(page))
            self.noor.await_status(page, f"Taken by {user}")
            home.ask("finish", key=home.read(page))
            done = self.noor.await_status(page, "Done")
            assert done["acknowledged"]["person"] == user and "caution" not in done


def test_a_rolling_upgrade_under_load_loses_nothing(release, make_cluster, make_home, request, tmp_path):
    roomy = {router: {"limits.mailbox_messages_max": 1000000} for router in ROUTERS}
    cluster = make_cluster(release, "--routers", "3", "--gateways", "2", settings=roomy)
    cluster.ctl("cluster", "await-safe")
    load = Load(cluster, tmp_path / "history")
    request.addfinalizer(load.abandon)
    load.flows("before the upgrade")
    alarms = Alarms(cluster)
    alarms.send()
    stats = OpenStats(cluster, release, make_home)

    def switch(node, version):
        cluster.switch_node(node, version)
        load.flows(f"with {node} {version.name}")
        alarms.send()
        assert cluster.level() == release.level

    def assert_level_is_held_by(node):
        assert node in cluster.ctl("cluster", "upgrade", check=REFUSED).stderr
        assert cluster.level() == release.level

    def back_up():
        """Chunks and traces come from the leaders of all shards, whichever version they run."""
        backup = tmp_path / "backup"
        run("wardpostctl", "--dir", cluster.dir, "backup", "create", backup, check=0)
        release.run("wardpostctl", "backup", "verify", backup)
        wait_until(lambda: not cluster.admin("POST", "/v1/messages", {})["missing_shards"], 30, "traces")
        wait_until(lambda: cluster.ctl("report", check=None).returncode == 0, 30, "the report")

    switch("router-1", CURRENT)
    back_up()
    switch("gateway-1", CURRENT)
    switch("gateway-2", CURRENT)
    switch("router-2", CURRENT)
    assert_level_is_held_by("router-3")
    switch("router-3", CURRENT)

    # Every node can still be rolled back: the released router opens what the current one wrote.
    switch("router-1", release)
    switch("router-1", CURRENT)
    switch("gateway-2", release)

    assert_level_is_held_by("gateway-2")
    back_up()
    switch("gateway-2", CURRENT)
    cluster.upgrade()
    load.flows("at the new level")
    alarms.send()
    load.stop_sending()
    stats.judge()
    check_digests(cluster)

    # A crash makes every router replay entries of both levels.
    cluster.stop_all("KILL")
    cluster.start_all(CURRENT)
    assert cluster.level() == CURRENT.level
    print(f"{load.judge()} acknowledged messages, none lost")
    alarms.judge()
    check_digests(cluster)


def assert_gateway_is_refused(cluster, version):
    cluster.kill("gateway-1", "TERM")
    command = [version.program("wardpost-gateway"), "--config", cluster.dir / "gateway-1/gateway.yaml"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as gateway:
        try:
            wait_until(lambda: "event=fabric_hello_refused" in cluster.log("router-1"), 30, "the refusal")
            assert cluster.page("gateway-1", "/readyz")[0] == 503
            assert not cluster.admin("GET", "/v1/gateways")["gateways"][0]["up"]
        finally:
            gateway.kill()
    cluster.start("gateway-1")


def test_a_released_gateway_is_refused_after_the_upgrade(release, updated):
    cluster = updated
    assert cluster.level() == release.level
    upgraded = cluster.ctl_json("cluster", "upgrade")
    assert (upgraded["before"], upgraded["feature_level"]) == (release.level, CURRENT.level)
    assert_gateway_is_refused(cluster, release)


def test_servers_from_before_the_release_are_refused(updated):
    V0_5.build()
    assert_gateway_is_refused(updated, V0_5)


def test_a_released_router_does_not_start_on_data_of_a_higher_level(release, make_cluster):
    cluster = make_cluster(CURRENT)
    cluster.add_user("ann")
    cluster.kill("router-1", "TERM")
    refused = release.run("wardpost-router", "--config", cluster.dir / "router-1/router.yaml", check=None)
    assert refused.returncode > 0 and f"level {CURRENT.level}" in refused.stderr, refused
    cluster.start("router-1")
    assert [row["user"] for row in cluster.ctl_json("user", "list")["users"]] == ["ann"]


def test_a_cluster_founded_by_both_versions_starts_at_the_released_level(release, make_cluster, request):
    cluster = make_cluster(CURRENT, "--routers", "3", start=False)
    for router, version in zip(ROUTERS, [CURRENT, CURRENT, release]):
        command = [version.program("wardpost-router"), "--config", cluster.dir / router / "router.yaml"]
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        request.addfinalizer(process.wait)
        request.addfinalizer(process.kill)

    def view():
        with contextlib.suppress(OSError):
            answer = cluster.admin("GET", "/v1/cluster")
            return answer["roster_version"] > 0 and answer

    assert wait_until(view, 30, "the first roster")["feature_level"] == release.level
