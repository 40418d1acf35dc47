"""What an integration writes to a team: encrypted for its persons, plain for integrations alone, once for everybody, and no
plain text on a disk of the cluster (docs/developer/device.md, "Sealing")."""
import json
import time

import pytest

import rawmqtt
from conftest import wait_until
from enrolled import back_up, enrol, found_in
from rawdevice import Enrolled, Link
from rawmqtt import Device
from sealing import enrol_on_the_wire, make_team

CANARY = "CANARY: the patient in bed 4 has a name"


def alarm(device, text, team="icu", message_id=None):
    extra = [(0x26, ("wp-priority", "stat")), *([(0x26, ("wp-id", message_id))] if message_id else [])]
    return device.publish(None, text, topic=f"wp/v1/team/{team}", extra=extra)


def alarm_beside_receipts(device, text, told):
    """For a device that subscribed to receipts: what comes before the PUBACK goes to `told`."""
    device.submit(None, text, topic="wp/v1/team/icu", extra=[(0x26, ("wp-priority", "stat"))])
    while (packet := device.receive(10)).kind != rawmqtt.PUBACK:
        device.send(rawmqtt.puback(packet.id))
        told.append(json.loads(packet.payload))
    return packet


def receipts(device, count, timeout=20):
    """{(person, state, error)} of the next ones; none comes twice."""
    bodies = [json.loads(device.take(timeout=timeout).payload) for _ in range(count)]
    told = {(body["person"], body["state"], body.get("error")) for body in bodies}
    assert len(told) == count
    return told


def test_the_text_of_an_alarm_is_on_no_disk_of_the_cluster(make_playground, tmp_path):
    """Three routers, a person who is away, one without a device, a member who is no user; gateway and router restart."""
    cluster = make_playground("--routers", "3", "--gateways", "2")
    cluster.ctl("cluster", "await-safe")
    pump, stranger = cluster.add_person("pump"), cluster.add_person("stranger")
    agents = {user: enrol(cluster, tmp_path / user, user) for user in ("ann", "bob")}
    ann, bob = agents.values()
    cluster.ctl("enrol", "eve")  # invited, and never came
    make_team(cluster, "pump", "ann", "bob", "eve", "nobody-there")
    try:
        ann.online()
        bob.stop()
        with Device(cluster.endpoint(), *pump) as device, Device(cluster.endpoint(), *stranger) as outsider:
            device.subscribe("wp/v1/receipts/#")
            ended = []
            for number in range(5):
                assert alarm_beside_receipts(device, f"{CANARY} {number}", ended).code == 0
            assert alarm(outsider, CANARY).code == 0x87
            ended += [json.loads(device.take(timeout=20).payload) for _ in range(15 - len(ended))]
            assert {(row["person"], row["state"], row.get("error")) for row in ended} == {
                ("ann", "delivered", None), ("eve", "refused", "no-device"), ("nobody-there", "refused", "unknown-recipient")}
            assert len({(row["id"], row["person"]) for row in ended}) == 15
        cluster.restart("gateway-1")
        cluster.restart("router-1")
        cluster.ctl("cluster", "await-safe")
        with Device(cluster.endpoint(), *pump) as device:
            for number in range(5, 10):
                assert alarm_beside_receipts(device, f"{CANARY} {number}", []).code == 0
        expected = [f"{CANARY} {number}" for number in range(10)]
        wait_until(lambda: ann.texts("#icu") == expected, 30, "ann has everything in order")
        assert {message["sealing"] for message in ann.chat("#icu")} == {"gateway"}
        back_up(cluster.dir, tmp_path / "backup")
        bob.start()
        wait_until(lambda: bob.texts("#icu") == expected, 30, "bob gets what waited")
    finally:
        for agent in agents.values():
            agent.stop()
    cluster.down()
    assert found_in(cluster.dir, CANARY) == [] and found_in(tmp_path, CANARY) == []


@pytest.mark.full
def test_a_new_phone_gets_the_next_alarm(playground, people):
    """The gateway remembers who has which devices; what it remembers is wrong from one moment to the next."""
    pump = playground.add_person("pump")
    ann, bob = people("ann"), people("bob")
    make_team(playground, "pump", "ann", "bob")
    with Device(playground.endpoint(), *pump) as device:
        assert alarm(device, "first").code == 0
        wait_until(lambda: bob.texts("#icu") == ["first"], 20, "the old phone has it")
        new = people("bob", "new")
        new.online()
        assert alarm(device, "second").code == 0
        wait_until(lambda: new.texts("#icu") == bob.texts("#icu")[1:] == ["second"], 20, "both phones have it")
        playground.ctl("device", "revoke", "bob/phone")
        assert alarm(device, "third").code == 0
        wait_until(lambda: new.texts("#icu") == ["second", "third"], 20, "the new phone alone")
        late = people("cem")  # a person from now on, in the team a moment before the alarm
        playground.ctl("team", "member", "add", "icu", "cem")
        playground.ctl("team", "member", "remove", "icu", "bob")
        assert alarm(device, "fourth").code == 0
        wait_until(lambda: late.texts("#icu") == ["fourth"], 20, "the new member")
        wait_until(lambda: ann.texts("#icu") == ["first", "second", "third", "fourth"], 20, "ann has them all")
        assert new.texts("#icu") == ["second", "third"]


def test_integrations_in_the_team_read_it_too(playground, people):
    pump, board = playground.add_person("pump"), playground.add_person("board")
    ann = people("ann")
    ann.online()
    make_team(playground, "pump", "board", "ann")
    message_id = rawmqtt.new_id()
    with Device(playground.endpoint(), *pump) as device, Device(playground.endpoint(), *board) as screen:
        device.subscribe("wp/v1/receipts/#")
        screen.subscribe()
        for _ in range(2):  # the second time it is recognised, by each member's shard
            assert alarm(device, "bed 4 calls", message_id=message_id).code == 0
        message = screen.take()
        assert (message.payload, message.user("wp-team"), message.user("wp-id")) == (b"bed 4 calls", "icu", message_id)
        assert message.user("wp-sealing") is None and message.topic == "wp/v1/inbox/stat/pump"
        wait_until(lambda: ann.texts("#icu") == ["bed 4 calls"], 20, "ann has it")
        assert ann.chat("#icu")[0]["sealing"] == "gateway"
        assert receipts(device, 2) == {("board", "delivered", None), ("ann", "delivered", None)}
        assert device.silent(0.5) and screen.silent(0.1)
    assert ann.texts("#icu") == ["bed 4 calls"]


def test_nothing_is_stored_plain_for_a_user_without_a_device(playground, people):
    pump, ann = playground.add_person("pump"), people("ann")
    playground.add_user("noor")
    make_team(playground, "pump", "ann", "noor")
    with Device(playground.endpoint(), *pump) as device:
        # Sent at once, so that some are submitted again behind the one that has to be encrypted.
        topics = ["to/ann", "to/noor", "to/misspelt", "team/misspelt"] * 3
        for topic in topics:
            device.submit(None, CANARY, topic=f"wp/v1/{topic}")
        assert [device.wait(rawmqtt.PUBACK).user("wp-error") for _ in topics] == [
            None, "no-device", "unknown-recipient", "unknown-recipient"] * 3
        wait_until(lambda: ann.states("@pump") == ["new"] * 3, 20, "ann has them")
        # A STAT is refused likewise, and goes into the log without plain text, to be escalated.
        playground.ctl("user", "cover", "noor", "ann")
        playground.add_user("left")
        playground.ctl("user", "deactivate", "left")
        extra = [(0x26, ("wp-id", rawmqtt.new_id())), (0x26, ("patient", CANARY))]
        for user in ("noor", "left", "misspelt") * 2:
            answer = device.publish(f"{user}/stat", CANARY, extra=extra)
            assert (answer.code, answer.user("wp-error")) == (
                (0x83, "no-device") if user == "noor" else (0x90, "unknown-recipient"))
        wait_until(lambda: sorted(
            row["to"] for row in playground.ctl_json("message", "list", "--state", "overdue")) == ["left", "noor"])
        wait_until(lambda: len(ann.ask("chats").get("unacknowledged", [])) == 1, 20, "the cover's page")
        device.subscribe("wp/v1/receipts/#")
        told = []
        assert alarm_beside_receipts(device, CANARY, told).code == 0
        while not (refused := [row for row in told if row["state"] == "refused"]):
            told.append(json.loads(device.take().payload))
        assert (refused[0]["person"], refused[0]["error"]) == ("noor", "no-device")
    ann.send("noor", CANARY, plain=True)
    wait_until(lambda: ann.states("@noor") == ["refused"], 20, "the refusal")
    assert ann.chat("@noor")[0]["error"] == "no-device"
    playground.down()
    assert found_in(playground.dir, CANARY) == []
    assert found_in(playground.dir / "router-1/data", "misspelt"), "the search reads what the router stored"


@pytest.mark.full
def test_a_very_large_team_is_encrypted_too(playground):
    pump = playground.add_person("pump")
    phones = [enrol_on_the_wire(playground, user) for user in ("ann", "zed")]
    others = [f"m{number}" for number in range(997)]
    playground.provision({name: [] for name in others})
    make_team(playground, "pump", "ann", "zed", *others)
    texts = [f"{CANARY} {number}" for number in range(2)]
    with Device(playground.endpoint(), *pump) as device:
        device.subscribe("wp/v1/receipts/#")
        told = []
        assert [alarm_beside_receipts(device, text, told).code for text in texts] == [0, 0]
        told += [json.loads(device.take().payload) for _ in range(2 * len(others) - len(told))]
        assert sorted((row["person"], row["error"]) for row in told) == sorted(
            (name, "no-device") for name in others * 2)
        assert alarm(device, CANARY + "x" * 300_000).user("wp-error") == "body-too-large"
    for phone in phones:
        with phone.connect() as device:
            assert [phone.open(device.take(), pump[0])[0].decode() for _ in texts] == texts
    playground.down()
    assert found_in(playground.dir, CANARY) == []


@pytest.mark.full
def test_a_large_team_of_integrations_is_fanned_out_until_it_has_a_person(playground):
    pump = playground.add_person("pump")
    others = [f"m{number}" for number in range(300)]
    secrets = playground.provision({name: ["screen"] for name in others})
    make_team(playground, "pump", *others)

    def submits_for(device, *texts, metric="wardpost_router_submits_total"):
        before = playground.metric("router-1", metric)
        for text in texts:
            device.submit(None, text, topic="wp/v1/team/icu")
        assert [device.wait(rawmqtt.PUBACK, 30).code for _ in texts] == [0] * len(texts)
        return playground.metric("router-1", metric) - before

    def copied(device, text):
        """A message that is fanned out is accepted once, and otherwise once for each member."""
        return submits_for(device, text, metric="wardpost_router_accepted_total") >= len(others)

    with Device(playground.endpoint(), *pump) as device:
        assert submits_for(device, "1", "2", "3") < 20
        assert submits_for(device, "4", "5") == 2
        ann = enrol_on_the_wire(playground, "ann")
        playground.ctl("team", "member", "add", "icu", "ann")
        assert copied(device, "6")
        playground.ctl("team", "member", "remove", "icu", "ann")
        assert not copied(device, "7")
        with Device(playground.endpoint(), "m1/screen", secrets["m1/screen"]) as screen:
            screen.subscribe()
            assert sorted(screen.take().payload for _ in range(7)) == [b"%d" % n for n in range(1, 8)]
        playground.ctl("device", "remove", "m0/screen")
        playground.ctl("enrol", "m0")
        wait_until(lambda: copied(device, "8"), 10, "copies, once a member is to be a person")
    with ann.connect() as device:
        assert ann.open(device.take(), pump[0])[0] == b"6"


def test_a_burst_is_batched_and_stays_in_order_while_devices_change(playground):
    """The first burst finds the gateway without devices. Before the second, one of them is outdated."""
    pump, board = playground.add_person("pump"), playground.add_person("board")
    names = [f"m{number}" for number in range(12)]
    phones = [enrol_on_the_wire(playground, name) for name in names]
    make_team(playground, "pump", "board", *names)

    def burst(device, name):
        texts = [f"{name} {number}" for number in range(20)]
        before = playground.metric("router-1", "wardpost_router_submits_total")
        for text in texts:
            device.submit(None, text, topic="wp/v1/team/icu")
        assert [device.wait(rawmqtt.PUBACK, 30).code for _ in texts] == [0] * len(texts)
        return texts, playground.metric("router-1", "wardpost_router_submits_total") - before

    with Device(playground.endpoint(), *pump) as device:
        cold, _ = burst(device, "cold")
        tablet = Enrolled(Link(playground.ctl_json("enrol", "m0")["link"]), "tablet", playground.endpoint())
        with tablet.connect(tablet.enrolment()) as connection:
            assert connection.subscribe().code == 1
        stale, _ = burst(device, "stale")
        warm, submits = burst(device, "warm")
        shards = len({row["shard"] for row in playground.ctl_json("user", "list")["users"]})
        assert submits <= len(warm) * (shards + 2) < len(warm) * len(names)
    for phone, texts in [(tablet, stale + warm), *((phone, cold + stale + warm) for phone in phones[:3])]:
        with phone.connect() as device:
            assert [phone.open(device.take(), pump[0])[0].decode() for _ in texts] == texts
    with Device(playground.endpoint(), *board) as screen:
        screen.subscribe()
        assert [screen.take().payload.decode() for _ in range(60)] == cold + stale + warm


@pytest.mark.full
def test_large_and_small_alarms_stay_in_order(playground):
    pump = playground.add_person("pump")
    phones = [enrol_on_the_wire(playground, f"m{number}") for number in range(9)]
    make_team(playground, "pump", *(f"m{number}" for number in range(9)))
    texts = [f"{CANARY} {number} " + "x" * (600_000 if number % 3 == 1 else 10) for number in range(12)]
    with Device(playground.endpoint(), *pump) as device:
        for text in texts:
            device.submit(None, text, topic="wp/v1/team/icu", extra=[(0x26, ("wp-priority", "stat"))])
        assert [device.wait(rawmqtt.PUBACK, 30).code for _ in texts] == [0] * len(texts)
    for phone in phones[:3]:
        with phone.connect() as device:
            assert [phone.open(device.take(timeout=20), pump[0])[0].decode() for _ in texts] == texts
    playground.down()
    assert found_in(playground.dir, CANARY) == []


@pytest.mark.full
def test_routers_that_die_lose_and_double_nothing(make_playground):
    """Alarms go on while routers are killed: what waits for each person is each of them, once and in order."""
    cluster = make_playground("--routers", "3", "--gateways", "2")
    cluster.ctl("cluster", "await-safe")
    pump = cluster.add_person("pump")
    phones = [enrol_on_the_wire(cluster, user) for user in ("ann", "bob", "cem")]
    make_team(cluster, "pump", "ann", "bob", "cem")
    waiting, killed, deadline = [(rawmqtt.new_id(), f"alarm {number}") for number in range(45)], 0, time.monotonic() + 120
    while waiting and time.monotonic() < deadline:
        try:
            with Device(cluster.endpoint(gateway=f"gateway-{1 + killed % 2}"), *pump, timeout=10) as device:
                while waiting:
                    if alarm(device, waiting[0][1], message_id=waiting[0][0]).code != 0:
                        time.sleep(0.2)
                        continue
                    waiting.pop(0)
                    if len(waiting) % 15 == 7:
                        cluster.kill(f"router-{1 + killed % 3}")
                        cluster.start(f"router-{1 + killed % 3}")
                        killed += 1
        except (rawmqtt.Closed, OSError, TimeoutError):
            time.sleep(0.2)
    assert not waiting and killed == 3
    for phone in phones:
        with phone.connect() as device:
            came = [phone.open(device.take(timeout=20), pump[0])[0].decode() for _ in range(45)]
            assert came == [f"alarm {number}" for number in range(45)] and device.silent(1)
