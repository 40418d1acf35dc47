"""A refused MQTT 3.1.1 publish closes the connection once; its repeat is acknowledged and recorded."""
import collections
import itertools
import json

import pytest

import rawmqtt
from conftest import need_program, run, wait_until
from photos import PNG
from rawmqtt import PUBACK, Closed, Device
from sealing import enrol_on_the_wire, make_team


def publish(topic, body, number, **options):
    return rawmqtt.publish(f"wp/v1/{topic}", body, packet_id=number, version=4, **options)


def acknowledged(endpoint, login, *packets, **options):
    """Sends the packets on a new connection and returns how many were acknowledged before it closed."""
    with Device(endpoint, *login, version=4, **options) as device:
        for count in range(len(packets)):
            try:
                if count == 0:
                    device.send(b"".join(packets))
                device.wait(PUBACK)
            except (Closed, ConnectionError):
                return count
    return len(packets)


def drain(endpoints, login, queue, pipelined, dup, renumber, first):
    """A client that repeats what was not acknowledged, at the next gateway. Returns its connections."""
    numbers, given = itertools.count(first), {}
    waiting = list(queue)
    for connections, endpoint in zip(range(1, 13), itertools.cycle(endpoints)):
        with Device(endpoint, *login, version=4) as device:
            try:
                while waiting:
                    batch = waiting if pipelined else waiting[:1]
                    data = b""
                    for message in batch:
                        again = message in given
                        given[message] = given[message] if again and not renumber else next(numbers)
                        data += publish(*message, given[message], dup=dup and again)
                    device.send(data)
                    for message in list(batch):
                        assert device.wait(PUBACK).id == given[message]
                        waiting.remove(message)
                return connections
            except Closed:
                pass
    raise AssertionError(f"still blocked: {waiting}")


def bodies_until_end(endpoint, sender, receiver, user):
    """What is queued for the receiver; a last message shows that nothing else follows."""
    with Device(endpoint, *sender) as device:
        assert device.publish(user, "end").code == 0
    with Device(endpoint, *receiver) as device:
        device.subscribe()
        return list(iter(lambda: device.take().payload, b"end"))


@pytest.mark.parametrize("pipelined, dup, renumber, first, connections", [
    (False, True, False, 1, 4), (True, True, False, 1, 2), (False, False, False, 700, 4),
    (True, False, False, 700, 2), (True, False, True, 1, 2), (True, False, False, 1, 4)])
def test_messages_behind_refused_ones_arrive(shared, unique, pipelined, dup, renumber, first, connections):
    user, newcomer = unique("board"), unique("newcomer")
    lab, board = shared.add_person(unique("lab")), shared.add_person(user)
    shared.add_user(newcomer)
    queue = [("to/nobody", "a"), (f"to/{user}", "one"), (f"to/{newcomer}", "b"), (f"to/{user}", "two"),
             ("to/No Such/Topic", "c"), (f"to/{user}", "three")]
    assert drain([shared.endpoint()], lab, queue, pipelined, dup, renumber, first) == connections
    counts = collections.Counter(bodies_until_end(shared.endpoint(), lab, board, user))
    assert list(counts) == [b"one", b"two", b"three"]
    assert max(counts.values()) <= (2 if pipelined else 1)


def test_a_dropped_publish_is_recorded_once_and_on_every_router(make_playground):
    cluster = make_playground("--routers", "4", "--gateways", "2", "--shards", "2")
    cluster.ctl("cluster", "await-safe")
    lab, watcher = cluster.add_person("lab"), ("lab/watcher", cluster.add_device("lab/watcher"))
    cluster.add_person("pavel")
    cluster.ctl("user", "deactivate", "pavel")
    report = publish("to/pavel", "weekly report", 700)

    def alarms(node):
        found = cluster.admin("GET", "/v1/cluster", node=node)["alarms"]
        return [(alarm["subject"], alarm["text"]) for alarm in found if alarm["alarm"] == "publish-refused"]

    with Device(cluster.endpoint(gateway="gateway-2"), *watcher) as receipts:
        receipts.subscribe("wp/v1/receipts/#")
        assert acknowledged(cluster.endpoint(), lab, report) == 0
        assert alarms("router-1") == []
        cluster.restart("gateway-1")
        assert acknowledged(cluster.endpoint(), lab, report) == 1
        # As if that PUBACK had been lost.
        again = publish("to/pavel", "weekly report", 700, dup=True)
        other = publish("team/none", "x", 701, dup=True)
        assert acknowledged(cluster.endpoint(gateway="gateway-2"), lab, again, other) == 2
        told = [json.loads(receipts.take().payload) for _ in range(2)]
    assert [(row["person"], row["state"], row["error"]) for row in told] == [
        ("pavel", "refused", "unknown-recipient"), ("none", "refused", "unknown-recipient")]
    assert cluster.metric("gateway-1", "wardpost_gateway_publishes_dropped_total") == 1
    text = ("2 messages from the integration lab were refused and dropped; "
            "the last was to none (unknown-recipient)")
    for node in ("router-1", "router-2", "router-3", "router-4"):  # One has no replica of the shard.
        wait_until(lambda node=node: alarms(node) == [("lab", text)], 10, f"the alarm on {node}")
    assert f"! {text}" in cluster.ctl("cluster", "status").stdout
    cluster.ctl("cluster", "await-safe")


@pytest.mark.parametrize("options", [[], ["-i", "cron"], ["-i", "cron", "-c"]])
def test_a_one_shot_sender_fails_every_time(shared, unique, options):
    username, secret = shared.add_person(unique("cron"))
    host, port = shared.endpoint()
    for _ in range(3):
        assert run(need_program("mosquitto_pub"), "-V", "311", "-h", host, "-p", port, "-u", username,
                   "-P", secret, "-q", "1", "-t", "wp/v1/to/nobody", "-m", "report", *options).returncode != 0


def test_a_packet_that_is_malformed_or_oversized_is_dropped_too(shared, unique):
    user = unique("board")
    lab, board = shared.add_person(unique("lab")), shared.add_person(user)
    rows = [(f"to/{user}", bytes(3 << 20), {}), ("cancel", "kept", {"retain": True}), ("to/+", "x", {}),
            (f"to/{user}/stat/999999999", "x", {})]
    for topic, body, options in rows:
        assert acknowledged(shared.endpoint(), lab, publish(topic, body, 1, **options)) == 0
        assert acknowledged(shared.endpoint(), lab, publish(topic, body, 1, dup=True, **options),
                            publish(f"to/{user}", "page", 2)) == 2
    assert bodies_until_end(shared.endpoint(), lab, board, user) == [b"page"] * len(rows)


def test_a_full_mailbox_is_never_acknowledged(playground):
    playground.ctl("policy", "set", "mailbox_messages_max", "1")
    lab, _ = playground.add_person("lab"), playground.add_person("board")
    wait_until(lambda: acknowledged(playground.endpoint(), lab, publish("to/board", "x", 700)) == 0)
    for dup in (False, True):
        assert acknowledged(playground.endpoint(), lab, publish("to/board", "x", 700, dup=dup)) == 0
    assert playground.ctl_json("cluster", "status")["alarms"] == []


def test_a_binary_body_is_refused_for_people_and_reaches_integrations_once(playground):
    lab, board = playground.add_person("lab"), playground.add_person("board")
    phone = enrol_on_the_wire(playground, "noor")
    make_team(playground, "lab", "board", "noor")
    queue = [("to/noor", PNG), ("team/icu", PNG), ("team/icu", b"code blue")]
    assert drain([playground.endpoint()], lab, queue, False, True, False, 1) == 3
    assert bodies_until_end(playground.endpoint(), lab, board, "board") == [PNG, b"code blue"]
    with phone.connect() as device:
        assert phone.open(device.take(), lab[0])[0] == b"code blue"
    assert "(not-text)" in playground.ctl("cluster", "status").stdout
