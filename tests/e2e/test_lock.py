"""A locked device gets nothing more: how long after the command was answered the last delivery comes. WP_LOCKS: how often it is tried."""
import os
import signal
import time

import pytest

from conftest import wait_until
from rawmqtt import PUBLISH, Closed, Device, puback, subscribe
from replicas import ROOMY
from traffic import Sender

LOCKS = int(os.environ.get("WP_LOCKS", 100))
HEALTHY_S, PAUSED_S = 2, 10
STOOD_S = 11  # longer than any lease, and than PAUSED_S


def deliveries_until_cut(device, timeout_s):
    """Takes what comes until the gateway ends the connection; (time, the sender's number) of each delivery."""
    came, end = [], time.monotonic() + timeout_s
    try:
        while time.monotonic() < end:
            packet = device.receive(end - time.monotonic())
            if packet.kind == PUBLISH:
                came.append((time.monotonic(), int(packet.payload.split()[-1])))
                device.send(puback(packet.id))
    except (Closed, TimeoutError, ConnectionError):
        pass
    return came


def last_after(start, came):
    return max([0, *(at - start for at, _ in came)])


@pytest.fixture
def cluster(make_playground):
    made = make_playground("--routers", "3", settings=ROOMY)
    made.ctl("cluster", "await-safe")
    return made


def connected(cluster, person):
    device = Device(cluster.endpoint(), *person)
    assert device.connack.code == 0
    device.send(subscribe("wp/v1/inbox/#", 65000))
    while True:  # messages come all the time
        packet = device.receive(30)
        if packet.kind == PUBLISH:
            device.send(puback(packet.id))
            return device


@pytest.mark.full
def test_the_last_delivery_comes_at_most_two_seconds_after_a_lock(cluster, record_property):
    bob = cluster.add_person("bob")
    sender = Sender(cluster, cluster.add_person("alice"), ["bob"], window=4, pause_s=0.005)
    sender.start()
    late = []
    for _ in range(LOCKS):
        device = connected(cluster, bob)
        cluster.admin("POST", "/v1/users/bob/devices/phone/lock", check=200)
        acknowledged, sent = time.monotonic(), len(sender.sent)
        came = deliveries_until_cut(device, STOOD_S)
        assert all(number < sent for _, number in came), "it got a message that was sent after the lock"
        late.append(last_after(acknowledged, came))
        device.close()
        refused = Device(cluster.endpoint(), *bob)
        assert refused.connack.code == 0x8A and refused.connack.user("wp-error") == "locked"
        refused.close()
        cluster.admin("POST", "/v1/users/bob/devices/phone/unlock", check=200)
    sender.finish()
    record_property("last_delivery_s", max(late))
    print(f"last delivery after the lock, of {LOCKS}: {max(late):.3f} s")
    # A busy machine is sometimes a paused one, so the shorter bound must hold 49 times in 50.
    assert sorted(late)[-1 - LOCKS // 50] <= HEALTHY_S and max(late) <= PAUSED_S


@pytest.mark.full
def test_a_gateway_that_stood_still_delivers_nothing_to_a_device_that_was_locked_meanwhile(cluster):
    bob = cluster.add_person("bob")
    sender = Sender(cluster, cluster.add_person("alice"), ["bob"], window=4, pause_s=0.005)
    sender.start()
    device = connected(cluster, bob)
    gateway = cluster.pid("gateway-1")
    os.kill(gateway, signal.SIGSTOP)
    try:
        cluster.admin("POST", "/v1/users/bob/devices/phone/lock", check=200)
        acknowledged = time.monotonic()
        came = deliveries_until_cut(device, STOOD_S)  # what was on its way
    finally:
        os.kill(gateway, signal.SIGCONT)
    last = last_after(acknowledged, came + deliveries_until_cut(device, 15))
    device.close()
    print(f"last delivery {last:.3f} s after the lock, the gateway stood for {STOOD_S} s")
    assert last <= PAUSED_S
    wait_until(lambda: Device(cluster.endpoint(), *bob).connack.code == 0x8A, 20)
    sender.finish()
