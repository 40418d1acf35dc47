"""From feature level 5, the routine messages of one log entry are stored together, in a pack."""
import rawmqtt
from conftest import wait_until
from paging import USER_PROPERTY, Pager, outcome
from rawmqtt import PUBACK, Device

from .versions import CURRENT, PACK, V0_5, stored_since

MESSAGE_EXPIRY, SESSION_EXPIRY = 0x02, 0x11
TTL_S = 600
READINGS = [f"reading {number}" for number in range(42)]
RESULTS = [f"result {number}" for number in range(20)]
FETCHED = 2


def send_at_once(device, topic, texts, properties=()):
    """In one write, so that several share a log entry."""
    device.send(b"".join(rawmqtt.publish(topic, text, 1000 + number, extra=properties)
                         for number, text in enumerate(texts)))
    assert [device.wait(PUBACK).code for _ in texts] == [0] * len(texts)


def publisher(cluster, login):
    """It has a persistent session, although it never subscribes."""
    return Device(cluster.endpoint(), *login, client_id="lab", extra=[(SESSION_EXPIRY, 3600)])


def has_session(cluster, login):
    with publisher(cluster, login) as device:
        return device.connack.session_present


def store_packs(left):
    """The pump has fetched its first readings. Ann's results have key parts for the fallback, Eve."""
    left.cluster = cluster = left.make_cluster(left.release)
    left.lab, left.pump = cluster.add_person("lab"), cluster.add_person("pump")
    left.ann, left.eve = (left.make_home(left.release, cluster.link(user)) for user in ("ann", "eve"))
    cluster.ctl("alias", "add", "*", "eve")
    with Pager(cluster, *left.lab) as lab:
        # A routine page waits long for the plan, so the gateway has it for the others.
        assert outcome(lab.page("sample received", "ann")) == "ann"
        left.ann.await_text("sample received")
        left.eve.online()
        for home in left.ann, left.eve:
            home.stop()
        send_at_once(lab, "wp/v1/page/routine", RESULTS,
                     [(USER_PROPERTY, ("wp-to", "ann")), (MESSAGE_EXPIRY, TTL_S)])
    with publisher(cluster, left.lab) as lab:
        send_at_once(lab, "wp/v1/to/pump", READINGS)
    wait_until(lambda: has_session(cluster, left.lab), 30, "the session")
    with Device(cluster.endpoint(), *left.pump) as pump:
        pump.subscribe()
        assert [pump.take().payload.decode() for _ in range(FETCHED)] == READINGS[:FETCHED]
        wait_until(lambda: pending(cluster, "pump") == len(READINGS) - FETCHED, 30, "the acknowledgements")
    cluster.stop_all()


def pending(cluster, user):
    return cluster.admin("GET", f"/v1/users/{user}/devices")["devices"][0]["pending"]["routine"]


@stored_since(V0_5)
def test_packs_open_whole(left):
    """Ann stays offline until her results have expired, so the fallback gets them."""
    left.by(store_packs, "packs")
    cluster, eve = left.cluster, left.eve
    assert PACK in cluster.stored_kinds("reading") & cluster.stored_kinds("eve/phone")

    left.shift_clock(1000 * (TTL_S + 1))
    cluster.start_all(CURRENT)

    assert has_session(cluster, left.lab)
    with publisher(cluster, left.lab) as lab, Device(cluster.endpoint(), *left.pump) as pump:
        assert lab.publish("pump", "end").code == 0
        expected = [*READINGS[FETCHED:], "end"]
        assert [pump.take().payload.decode() for _ in expected] == expected
    eve.start(CURRENT)
    wait_until(lambda: len(eve.texts("@lab")) >= len(RESULTS), 60, "the results")
    assert sorted(eve.texts("@lab")) == sorted(RESULTS)
