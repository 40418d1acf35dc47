"""What an integration may do: each rule refuses what it does not allow, at once, also for a device that is connected."""
from conftest import run, wait_until
from rawdevice import Enrolled, Link
from rawmqtt import Device

INVALID, REFUSED = 64, 65


def answer(device, to, text="x", **options):
    got = device.publish(to, text, **options)
    return got.code, got.user("wp-error")


def test_each_rule_refuses_what_it_does_not_allow(playground):
    pump, alice, eve = (playground.add_person(name) for name in ("pump", "alice", "eve"))
    playground.ctl("team", "add", "icu")
    playground.ctl("team", "member", "add", "icu", "pump", "alice")
    with Device(playground.endpoint(), *pump) as device, Device(playground.endpoint(), *eve) as stranger:
        assert answer(device, "eve") == (0, None)
        playground.ctl("user", "limit", "pump", "--recipients", "#icu,alice", "--senders", "alice", "--lanes", "urgent,routine", "--per-minute", "4")
        wait_until(lambda: answer(device, "eve") == (0x87, "denied"), 10, "the gateway has the rules")
        assert answer(device, "alice") == (0, None)
        assert answer(device, "icu", topic="wp/v1/team/icu") == (0, None)
        assert answer(device, "alice", extra=[(0x26, ("wp-priority", "stat"))]) == (0x87, "denied")
        assert answer(stranger, "pump") == (0x87, "denied")
        assert [answer(device, "alice") for _ in range(3)][-1] == (0x97, "rate")
        with Device(playground.endpoint(), *alice) as nurse:
            assert answer(nurse, "pump") == (0, None)
        playground.restart("router-1")  # rules are kept
        assert playground.admin("GET", "/v1/users/pump/devices", check=200)["rules"] == {
            "to": ["#icu", "alice"], "from": ["alice"], "lanes": ["routine", "urgent"], "per_minute": 4}
        playground.ctl("user", "limit", "pump")
    with Device(playground.endpoint(), *pump) as device:
        assert answer(device, "eve") == (0, None)


def test_wrong_rules_change_nothing(playground):
    playground.add_person("pump")
    playground.ctl_json("enrol", "ann")
    assert "is a person" in playground.ctl("user", "limit", "ann", "--lanes", "stat", check=REFUSED).stderr
    assert "invalid limits" in playground.ctl("user", "limit", "pump", "--lanes", "slow", check=REFUSED).stderr
    playground.ctl("user", "limit", "nobody", check=66)
    playground.ctl("user", "limit", "pump", "--per-minute", "0", check=INVALID)
    assert playground.admin("GET", "/v1/users/pump/devices", check=200)["rules"] is None


def test_integrations_may_be_kept_from_writing_to_each_other(playground):
    """Nobody encrypts what they write: a cluster that wants no readable text refuses it, and says how that is changed."""
    pump, engine = (playground.add_person(name) for name in ("pump", "engine"))
    playground.ctl("team", "add", "icu")
    playground.ctl("team", "member", "add", "icu", "pump", "engine")
    phone = Enrolled(Link(playground.ctl_json("enrol", "ann")["link"]), "phone", playground.endpoint())
    with Device(playground.endpoint(), *pump) as device, phone.connect(phone.enrolment()) as person:
        assert answer(device, "engine") == (0, None)
        assert playground.metric("router-1", "wardpost_router_plain_integrations_total") == 1
        playground.ctl("policy", "set", "plain_integrations", "refuse")
        wait_until(lambda: answer(device, "engine") == (0x87, "plain-refused"), 10, "the policy holds")
        assert "wardpostctl policy set plain_integrations allow" in device.publish("engine", "x").reason
        assert answer(device, "nobody") == (0x90, "unknown-recipient")
        assert answer(device, "ann") == (0, None)  # its gateway encrypts that
        assert answer(device, "icu", topic="wp/v1/team/icu") == (0, None)
        assert answer(person, "engine") == (0, None)
        old = run("mosquitto_pub", "-h", "127.0.0.1", "-p", str(playground.endpoint()[1]), "-V", "mqttv311", "-u", pump[0], "-P", pump[1],
                  "-q", "1", "-t", "wp/v1/to/engine", "-m", "x", check=None)
        assert old.returncode != 0
        wait_until(lambda: "policy set plain_integrations allow" in playground.log("gateway-1"), 10, "the reason for 3.1.1 in the log")
    assert ["POST /v1/policies", "plain_integrations value=refuse", "ok"] in [
        [row["action"], row["object"], row["outcome"]] for row in playground.ctl_json("audit", "show")]
    playground.ctl("policy", "set", "plain_integrations", "allow")
    with Device(playground.endpoint(), *pump) as device:
        wait_until(lambda: answer(device, "engine") == (0, None), 10, "it is allowed again")
