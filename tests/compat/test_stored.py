"""What the released servers and wardpostctl stored is complete when the current programs open it."""
import json
import os
import re
import shutil

import pytest

import rawmqtt
from catchup import ROUTERS
from conftest import Breach, wait_until
from disasters import connect, empty
from enrolled import found_in
from rawmqtt import PUBACK, Closed, Device, new_id

from .versions import CURRENT, SERVERS, V0_1, V0_2, V0_6, restricted, served_level, stored_since

EXAMPLES = ("installed.yaml", "documented.yaml")
LANES = ["stat", "urgent", "routine"]
USER_PROPERTY = 0x26
SIZES = {"TERM": (), "KILL": ("--routers", "3")}  # The cluster that each signal stops.
INBOX, RECEIPTS, NOTICES = "wp/v1/inbox/#", "wp/v1/receipts/#", "wp/v1/notices/#"


def publish(device, to, body, lane="routine", message_id=None):
    """Sends to a user or a #team. Returns the error slug, or None if the message was accepted."""
    properties = [(USER_PROPERTY, ("wp-priority", lane))]
    if message_id:
        properties.append((USER_PROPERTY, ("wp-id", message_id)))
    topic = f"wp/v1/team/{to[1:]}" if to.startswith("#") else None
    answer = device.publish(to, body, topic=topic, extra=properties)
    return answer.user("wp-error") or answer.code or None


def by_lane(messages):
    return sorted(messages, key=lambda message: message[0])


def mailbox(cluster, person, sender):
    """Takes all waiting messages, grouped by lane. A last message sent in each lane marks its end."""
    for lane in LANES:
        assert publish(sender, person[0].partition("/")[0], b"end", lane) is None
    with Device(cluster.endpoint(), *person) as device:
        found = []
        while sum(body == b"end" for _, _, body in found) < len(LANES):
            message = device.take()
            found.append((message.topic.split("/")[3], message.user("wp-id"), message.payload))
        return by_lane(message for message in found if message[2] != b"end")


def directory(cluster):
    """The administrator's settings, as the admin routes report them."""
    policies = cluster.admin("GET", "/v1/policies")["policies"]
    found = {"policies": {row["policy"]: row["value"] for row in policies},
             "gateways": [(row["node"], row["key"], row["revoked"])
                          for row in cluster.admin("GET", "/v1/gateways")["gateways"]]}
    for row in cluster.ctl_json("team", "list")["teams"]:
        found["#" + row["team"]] = cluster.admin("GET", f"/v1/teams/{row['team']}/members")["members"]
    for row in cluster.ctl_json("user", "list")["users"]:
        user = cluster.admin("GET", f"/v1/users/{row['user']}/devices")
        devices = [(device["device"], device["locked"]) for device in user["devices"]]
        found[row["user"]] = (user["kind"], user["rules"], devices)
    return found


def assert_only_the_logs_have(cluster, text):
    """A majority of the routers has the text in its log, and not yet in its stored state."""
    logged = [router for router in ROUTERS if found_in(cluster.dir / router / "data/log", text)]
    assert len([router for router in logged if not cluster.stored_keys(text, router)]) >= 2


def store_queued_messages(left, signal):
    left.cluster = cluster = left.make_cluster(left.release, *SIZES[signal])
    left.logins = [cluster.add_person(name) for name in ("lab", "ann", "bob", "pump", "lost")]
    lab, ann, bob = left.logins[:3]
    cluster.ctl("team", "add", "icu")
    cluster.ctl("team", "member", "add", "icu", "ann", "bob", "lab")
    cluster.ctl("user", "limit", "pump", "--recipients", "#icu", "--lanes", "urgent", "--per-minute", "30")
    cluster.ctl("policy", "set", "late_device", "oldest")
    cluster.ctl("policy", "set", "body_bytes_max", "300000")
    cluster.ctl("device", "lock", "lost/phone")
    key = left.release.new_curve_key(left.folder / "retired.key")
    cluster.ctl("gateway", "add", "retired", f"--key={key}")
    cluster.ctl("gateway", "revoke", "retired")

    for person, topic in ((lab, RECEIPTS), (ann, INBOX), (bob, INBOX)):
        with Device(cluster.endpoint(), *person) as device:
            device.subscribe(topic)
    # Bob takes one message, so its receipt waits for the sender. All later messages stay queued.
    taken = new_id()
    with Device(cluster.endpoint(), *lab) as sender, Device(cluster.endpoint(), *bob) as receiver:
        assert publish(sender, "bob", b"taken", message_id=taken) is None
        assert receiver.take().payload == b"taken"
        assert sender.take(acknowledge=False).user("wp-id") == taken
    direct = [(lane, new_id(), f"{lane} {size} ".encode().ljust(size, b"."))
              for lane in LANES for size in (20, 5000, 200000)]
    to_team = [(lane, new_id(), f"team {lane}".encode()) for lane in LANES]
    with Device(cluster.endpoint(), *lab) as sender:
        assert sender.take(acknowledge=False).user("wp-id") == taken
        for to, messages in (("ann", direct), ("#icu", to_team)):
            for lane, message_id, body in messages:
                assert publish(sender, to, body, lane, message_id) is None
    left.before, left.taken, left.direct, left.to_team = directory(cluster), taken, direct, to_team
    cluster.stop_all(signal)


@stored_since(V0_1)
@pytest.mark.parametrize("signal", ["TERM", "KILL"])
def test_a_data_directory_opens_whole(release, left, signal):
    """After SIGTERM the state comes from the database; after SIGKILL three routers replay their logs."""
    left.by(store_queued_messages, f"messages-{signal}", signal)
    cluster, before, taken, direct, to_team = left.cluster, left.before, left.taken, left.direct, left.to_team
    lab, ann, bob, pump, lost = left.logins
    if release.level >= 3 and signal == "TERM":
        blobs = cluster.dir.glob("router-1/data/state/*.blob")
        assert any(direct[-1][2] in path.read_bytes() for path in blobs)
    if signal == "KILL" and release.recorded:  # A running router may have stored its state just then.
        assert_only_the_logs_have(cluster, "team routine")

    cluster.start_all(CURRENT)

    assert cluster.level() == served_level(release.level)
    after = directory(cluster)
    assert release.level > 1 or after["policies"]["direct_path"] == "off"
    after["policies"] = {name: after["policies"].get(name) for name in before["policies"]}
    assert after == before
    with Device(cluster.endpoint(), *lost) as device:
        assert device.connack.user("wp-error") == "locked"
    with Device(cluster.endpoint(), *pump) as device:
        assert publish(device, "ann", b"against the rules", "urgent") == "denied"
    with Device(cluster.endpoint(), *lab) as sender:
        receipt = sender.take()
        assert (receipt.user("wp-id"), receipt.user("wp-state")) == (taken, "delivered")
    with Device(cluster.endpoint(), *cluster.add_person("marker")) as marker:
        with Device(cluster.endpoint(), *lab) as sender:
            # The deduplication window recognizes a delivered message and a queued one.
            assert publish(sender, "bob", b"taken", message_id=taken) is None
            assert publish(sender, "ann", direct[0][2], direct[0][0], direct[0][1]) is None
        assert publish(marker, "ann", b"x" * 300001) == "body-too-large"
        for person, expected in ((ann, direct + to_team), (bob, to_team)):
            found = mailbox(cluster, person, marker)
            if found != by_lane(expected):
                raise Breach(f"the mailbox of {person[0]} holds {[body[:20] for _, _, body in found]}")


def refused_publish(ward):
    """MQTT 3.1.1 has no refusal: the first attempt is cut off, and a repeat is acknowledged."""
    with Device(ward.cluster.endpoint(), *ward.spare, version=4) as device:
        device.send(rawmqtt.publish("wp/v1/to/nobody", "report", packet_id=7, version=4))
        device.wait(PUBACK)


def trace(ward, message):
    """Without wake-ups, which a slow phone or an open STAT can cause at any time."""
    steps = ward.cluster.ctl_json("message", "trace", message)["steps"]
    return [row for row in steps if row["step"] != "pushed"]


def store_two_stats(ward, signal):
    ward.open(*SIZES[signal])
    cluster, ann = ward.cluster, ward.ann

    def page():
        with Device(cluster.endpoint(), *ward.lab) as lab:
            lab.subscribe(NOTICES)
            return lab.publish("ann/stat", "potassium 6.8").user("wp-id")

    # A policy reaches the shards a moment after the command returns, so each is set ahead of its page.
    cluster.ctl("policy", "set", "stat_deadline_s", 3600)
    with pytest.raises(Closed):
        refused_publish(ward)
    ann.start()
    ann.online()
    ward.answered = page()
    cluster.ctl("policy", "set", "stat_deadline_s", 3)
    wait_until(lambda: "delivered" in [row["step"] for row in trace(ward, ward.answered)], 30, "the delivery")
    ward.steps = trace(ward, ward.answered)
    ann.stop()
    ward.before = ward.directory()
    ward.unanswered = page()
    cluster.stop_all(signal)
    ward.earlier_wake_ups = ward.wake_ups()


@stored_since(V0_2)
@pytest.mark.parametrize("signal", ["TERM", "KILL"])
def test_the_directory_traces_and_notices_open_whole(ward, signal):
    """Each STAT is open when the release stops, and ends under the current programs."""
    ward.by(store_two_stats, f"ward-{signal}", signal)
    cluster, ann, answered = ward.cluster, ward.ann, ward.answered
    if signal == "KILL" and ward.release.recorded:
        assert_only_the_logs_have(cluster, "Müller")

    cluster.start_all(CURRENT)

    ward.assert_directory_is(ward.before)
    assert restricted(trace(ward, answered), ward.steps) == ward.steps
    refused_publish(ward)
    cluster.upgrade()
    with connect(cluster, ward.desk) as desk:
        assert desk.take(timeout=30).user("wp-notice-id") == ward.unanswered
    ward.assert_ann_is_woken_and_reads(ward.earlier_wake_ups)
    ann.ask("acknowledge", id=answered)
    with connect(cluster, ward.lab) as lab:
        notices = (json.loads(lab.take(timeout=30).payload) for _ in range(20))
        told = next(notice for notice in notices if notice["id"] == answered)
    assert (told["state"], told["person"]) == ("acknowledged", "ann")


def store_a_restored_cluster(left):
    left.cluster = cluster = left.make_cluster(left.release)
    left.ann = left.make_home(left.release, cluster.link("ann"))
    left.ann.stop()
    cluster.ctl("backup", "create", left.folder / "backup")
    empty(cluster, "router-1")
    cluster.ctl("backup", "restore", left.folder / "backup", "--yes", "--journal", os.devnull, timeout_s=120)
    left.epoch = cluster.admin("GET", "/v1/cluster")["epoch"]
    cluster.stop_all()


@stored_since(V0_2)
def test_a_restored_cluster_keeps_its_epoch_and_its_held_devices(left):
    left.by(store_a_restored_cluster, "restored")
    cluster, ann, epoch = left.cluster, left.ann, left.epoch

    cluster.start_all(CURRENT)

    assert epoch and restricted(cluster.admin("GET", "/v1/cluster")["epoch"], epoch) == epoch
    assert cluster.ctl_json("device", "release", "--all")["released"] == 1
    ann.start()
    ann.online()


def store_audit_records(left):
    settings = {"router-1": {"audit.heads_every_s": 1}}
    left.cluster = cluster = left.make_cluster(left.release, settings=settings)
    for name in ("ann", "bob", "cem", "dee"):
        cluster.add_person(name)
    cluster.ctl("device", "lock", "ann/phone")
    written = cluster.dir / "audit-heads"
    wait_until(lambda: "; 0 records " in
               cluster.ctl("audit", "verify", "--heads", written, check=None).stdout, 20, "signed heads")
    (left.folder / "export.json").write_text(cluster.ctl("audit", "export").stdout)
    left.records = cluster.ctl_json("audit", "show")
    cluster.stop_all()
    shutil.copy(written, left.folder / "heads")


@stored_since(V0_1)
def test_audit_chains_exports_and_signed_heads_verify(left):
    left.by(store_audit_records, "audit")
    cluster, records = left.cluster, left.records
    export, heads = left.folder / "export.json", left.folder / "heads"
    assert len(records) >= 9

    cluster.start_all(CURRENT)
    cluster.add_person("eve")

    shown = [{name: row[name] for name in records[0]} for row in cluster.ctl_json("audit", "show")]
    assert [row for row in records if row not in shown] == []
    cluster.ctl("audit", "compare", export)
    cluster.ctl("audit", "verify", "--heads", heads)
    # The files are really read: a change in either is refused.
    export.write_text(re.sub(r"[\w+/-]{60,}", lambda record: record[0].swapcase(), export.read_text()))
    cluster.ctl("audit", "compare", export, check=65)
    heads.write_text(heads.read_text().replace(" last=", " last=1"))
    cluster.ctl("audit", "verify", "--heads", heads, check=65)


def store_authorities(left):
    left.cluster = cluster = left.make_cluster(left.release)
    cluster.add_user("lab")
    cluster.ctl("device", "certificate", "lab/old", cwd=left.folder)
    left.authority = {name: value for name, value in cluster.ctl_json("ca", "show").items() if name != "dir"}
    left.ann = left.make_home(left.release, cluster.link("ann"))
    left.ann.stop()
    cluster.stop_all()


@stored_since(V0_1)
def test_authorities_and_certificates_stay_valid(release, left, make_home, tmp_path):
    """Starting the servers also loads the released cluster key, CURVE keys and TLS keys."""
    left.by(store_authorities, "authorities")
    cluster, ann = left.cluster, left.ann

    cluster.start_all(CURRENT)
    ann.start()

    assert cluster.ctl_json("ca", "show").items() >= left.authority.items()
    cluster.ctl("device", "certificate", "lab/new", cwd=tmp_path)
    # TLS uses the real clock, by which a recorded device's certificate expires.
    for name in ["lab@new"] if release.recorded else ["lab@old", "lab@new"]:
        files = (tmp_path / f"{name}.pem", tmp_path / f"{name}.key")
        with Device(cluster.endpoint("mqtts"), ca=cluster.dir / "ca.pem", certificate=files) as device:
            assert device.connack.code == 0
    # An issuer signed with the released root key is trusted by a device that pinned that root.
    cluster.ctl("ca", "rotate")
    bob = make_home(CURRENT, cluster.link("bob"))
    bob.send("ann", "from a new issuer")
    wait_until(lambda: ann.texts("@bob") == ["from a new issuer"], 30, "delivery")


def example_configurations(release, playground, server, tmp_path):
    """The examples are completed with keys that the released wardpostctl made."""
    def file_for(match):
        if match[1].startswith("peers/"):
            path = tmp_path / match[1].removeprefix("peers/")
            if not path.exists():
                release.run("wardpostctl", "keygen", "certificate", path)
            return str(path)
        if match[1].endswith(("-tls.key", "-key.pem")):
            return str(playground / "gateway-1/tls.key")
        return str(playground / "gateway-1/tls.pem" if match[1].endswith(".pem") else tmp_path / match[1])

    release.run("wardpostctl", "keygen", "cluster", tmp_path / "cluster.key")
    installed = release.source(f"deploy/examples/{server}.yaml")
    release.run("wardpostctl", "keygen", "certificate", tmp_path / "router-1.cert")
    (tmp_path / "router-1.cert_secret").rename(tmp_path / "router.key")
    installed = re.sub(r"@\w+_KEY@", lambda match: release.new_curve_key(tmp_path / match[0]), installed)
    for name in ("gateway.key", "gateway-1.key", "router-1.key"):
        release.new_curve_key(tmp_path / name)
    manual = release.source("docs/**/configuration.md")
    documented = re.search(rf"## wardpost-{server}\s+```yaml\n(.*?)```", manual, re.DOTALL)[1]
    return [re.sub(r"/etc/wardpost/(\S+)", file_for, text) for text in (installed, documented)]


def example_configurations_of_a_bridge(release, cluster, tmp_path):
    """They are completed with a certificate and with credentials that the released wardpostctl made."""
    cluster.ctl("bridge", "secrets", "lab", "bridge-1", cwd=tmp_path)
    for name in ("tls.pem", "tls.key"):
        shutil.copy(cluster.dir / "gateway-1" / name, tmp_path)
    manual = release.source("docs/**/configuration.md")
    documented = re.search(r"## wardpost-bridge\s+```yaml\n(.*?)```", manual, re.DOTALL)[1]
    texts = (release.source("deploy/examples/bridge.yaml"), documented + f"credentials: {tmp_path}\n")
    return [text.replace("/etc/wardpost/bridge", str(tmp_path)) for text in texts]


def store_configurations(left):
    left.cluster = left.make_cluster(left.release)
    for server in SERVERS:
        folder = left.folder / server
        folder.mkdir()
        if server == "bridge":
            texts = example_configurations_of_a_bridge(left.release, left.cluster, folder)
        else:
            texts = example_configurations(left.release, left.cluster.dir, server, folder)
        for name, text in zip(EXAMPLES, texts, strict=True):
            (folder / name).write_text(text)
    left.cluster.stop_all("TERM")


@stored_since(V0_6)
def test_the_example_configurations_load(left):
    left.by(store_configurations, "configurations")

    for server in SERVERS:
        for name in EXAMPLES:
            CURRENT.run(f"wardpost-{server}", "--config", left.folder / server / name, "--check-config")
