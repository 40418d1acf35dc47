"""Requests as real clients and proxies send them: topic suffixes, WebSocket upgrades and subscriptions."""
import pytest

import rawmqtt
from conftest import wait_until
from rawmqtt import Device

EXPIRY, USER_PROPERTY = 0x02, 0x26


@pytest.fixture
def engine(shared, unique):
    """The user name and secret of an integration."""
    return shared.add_person(unique("lab"), "engine")


@pytest.mark.parametrize("suffix, properties, lane, ttl_s", [
    ("/stat", [], "stat", 604800),
    ("/urgent/600", [], "urgent", 600),
    ("/stat", [(USER_PROPERTY, ("wp-priority", "stat")), (EXPIRY, 300)], "stat", 300),
    ("/routine", [(USER_PROPERTY, ("wp-priority", "stat"))], "stat", 604800),
    ("/routine/600", [(EXPIRY, 300)], "routine", 300),
    ("/routine/600", [(EXPIRY, 9000)], "routine", 600),
])
def test_topic_suffixes_work_in_mqtt_5(shared, engine, suffix, properties, lane, ttl_s):
    user = engine[0].partition("/")[0]
    with Device(shared.endpoint(), *engine) as device:
        assert device.publish(user + suffix, "potassium 6.8", extra=properties).code == 0
        device.send(rawmqtt.subscribe("wp/v1/inbox/#"))
        message, = [got for got in (device.receive(), device.receive()) if got.kind == rawmqtt.PUBLISH]
    assert message.topic == f"wp/v1/inbox/{lane}/{user}"
    assert ttl_s - 100 < dict(message.properties)[EXPIRY] <= ttl_s


def test_two_different_lanes_are_a_warning(shared, engine):
    user = engine[0].partition("/")[0]
    with Device(shared.endpoint(), *engine) as device:
        answer = device.publish(f"{user}/stat", "x", extra=[(USER_PROPERTY, ("wp-priority", "routine"))])
    assert (answer.code, answer.reason) == (0, "the topic and wp-priority name different lanes")


@pytest.mark.parametrize("upgrade", [
    {"target": "/mqtt/"},
    {"target": "/mqtt?client=ward-4"},
    {"headers": "Content-Length: 0\r\nX-Forwarded-For: 192.0.2.1\r\n"},
])
def test_websocket_upgrade_through_a_proxy(shared, engine, upgrade):
    with Device(shared.endpoint("ws"), *engine, websocket=upgrade) as device:
        assert device.connack.code == 0


def denials(playground, name):
    return [line for line in playground.log("gateway-1").splitlines()
            if f"event=subscription_denied device={name} " in line]


@pytest.mark.parametrize("version", [4, 5])
def test_a_denied_subscription_is_logged_with_its_reason(playground, version):
    """In a shared gateway, a window of the log's rate limit could end during the test."""
    engine = playground.add_person("lab", "engine")
    with Device(playground.endpoint(), *engine, version=version) as device:
        assert device.subscribe("wp/v1/inbox/#").codes == b"\x01"
        for _ in range(20):
            assert device.subscribe("#").codes[0] >= 0x80
        # The second of two filters is granted.
        filters = rawmqtt.text('ward "4"\n') + b"\x01" + rawmqtt.text("wp/v1/receipts/#") + b"\x01"
        device.send(rawmqtt.packet(rawmqtt.SUBSCRIBE, b"\x00\x09" + b"\x00" * (version == 5) + filters, 2))
        assert device.wait(rawmqtt.SUBACK).codes[1] == 1
        assert device.subscribe("wp/v1/inbox/#", qos=0).codes[0] >= 0x80
    wait_until(lambda: len(denials(playground, engine[0])) >= 6, what="six log lines")
    *wildcards, wrong_qos = denials(playground, engine[0])
    assert len(wildcards) == 5
    assert 'reason=invalid detail="the only subscriptions are' in wildcards[0]
    assert wrong_qos.endswith('reason=invalid detail="subscribe with QoS 1" suppressed=16')
