"""From an unanswered STAT to a telephone and back to its sender, through real bridges."""
import contextlib
import json
import re
import shlex
import socket

import pytest
import yaml

import polls
from bridges import Bridge, Receiver
from conftest import BIN, ROOT, run, wait_until
from enrolled import enrol
from telephony import KANNEL_ROUTE, PASSWORD, PBX_PORT, REALM, USERNAME, peers_in

CANARY = "Zebulon Quillfeather"
MANUAL = re.search(r"```yaml\n(.*?)```", (ROOT / "docs/operator/ring.md").read_text(), re.DOTALL)[1]


def configure(site, **ring):
    """For a bridge that has not started."""
    bridge = Bridge(site)
    bridge.configure(ring=ring)
    for name in "login", "pager.login":
        (bridge.credentials / name).touch(0o600)
        (bridge.credentials / name).write_text(f"{USERNAME}\n{PASSWORD}\n")
    return bridge


def desk_add(site, *targets):
    site.ctl("team", "add", "desk")
    site.ctl("ring", "set", "#desk", *targets)
    site.ctl("policy", "set", "default_cover", "#desk")


def await_steps(site, page, *wanted):
    def found():
        steps = [row["step"] for row in polls.trace_steps(site, page["id"])
                 if re.fullmatch(r"(ring|text)-\w+", row["step"])]
        return all(steps.count(step) >= wanted.count(step) for step in wanted) and steps
    return wait_until(found, 60, f"the steps {wanted}")


def has_alarm(site):
    return any(row["alarm"] == "ring-unavailable" for row in polls.alarms(site))


@pytest.fixture
def site(make_playground):
    return make_playground("--bridge", start=False)


@pytest.fixture
def peers(site, tmp_path):
    """The playground will run on the peers' machine."""
    with peers_in(tmp_path) as made:
        site.control = tmp_path / "wardpostctl"
        site.control.write_text(f'#!/bin/sh\nexec {shlex.join(made.inside(BIN / "wardpostctl"))} "$@"\n')
        site.control.chmod(0o700)
        yield made
        site.down()
        site.control = "wardpostctl"


def test_an_unanswered_stat_rings_a_telephone_and_its_sender_sees_the_key(site, peers, tmp_path, request):
    def wardpost(user, *words):
        return run(*peers.inside(BIN / "wardpost", "--home", tmp_path / user, *words), check=0).stdout

    def await_screen(sentence):
        wait_until(lambda: sentence in wardpost("nurse", "status", page["id"]), 30, sentence)

    peers.kamailio()
    peers.kannel()
    peers.kannel_link()
    telephone = peers.baresip()
    configure(site, pbx=f"127.0.0.1:{PBX_PORT}", allow="4XXX, +447XXXXXXXXX", realm=REALM,
              credentials_file="login", routes=[KANNEL_ROUTE])
    site.up()
    for user in "nurse", "doctor":
        wardpost(user, "enrol", site.ctl_json("enrol", user)["link"])
        request.addfinalizer(lambda user=user: wardpost(user, "stop"))
    site.ctl("user", "set", "nurse", "--phone", "41")
    site.ctl("ring", "set", "doctor", "--call", "+447700900123", "--text", "sms:+447700900123")
    site.ctl("policy", "set", "ring_after_s", "1")

    page = json.loads(wardpost("nurse", "send", "doctor", CANARY, "--lane", "stat", "-o", "json"))
    await_screen("Calling the telephone of doctor")
    wait_until(lambda: "waiting" in telephone.heard(), 30, "the first sentence")
    telephone.press("2")
    wait_until(lambda: "press" in telephone.heard(), 30, "the end of the notice")
    assert telephone.heard()[:5] == ["waiting", "call", "4", "1", "press"]
    telephone.press("1")
    telephone.await_event("CALL_CLOSED")
    await_screen("Somebody took the call to doctor, but has not heard your text")
    await_screen("A pager or SMS notice was sent to doctor")
    (sender, to, text), = wait_until(peers.messages, 30, "the SMS")
    assert (sender, to) == ("4999", "+447700900123")
    assert re.fullmatch(r"A STAT page is waiting\. Call 41\. Sent \d\d \w+ \d\d:\d\d \S+\.", text)
    assert sorted(await_steps(site, page)) == ["ring-confirmed", "ring-started", "text-accepted"]
    assert CANARY in wardpost("doctor", "inbox")
    wardpost("doctor", "ack", page["id"])
    wait_until(lambda: "the call" not in wardpost("nurse", "status", page["id"]), 30, "the Take")

    outside = peers.log("kamailio") + peers.log("smsbox") + peers.log("bearerbox")
    inside = "".join(map(site.log, site.nodes())) + site.ctl("message", "trace", page["id"]).stdout
    assert "INVITE sip:+447700900123@" in outside and "sendsms" in outside
    assert not re.search("Zebulon|nurse|doctor", outside)
    assert not re.search(f"Zebulon|7700900123|{PASSWORD}", inside)


@pytest.mark.full
def test_a_dead_telephone_system_is_loud_and_delays_neither_pages_nor_texts(site, tmp_path):
    with socket.socket(type=socket.SOCK_DGRAM) as pbx, Receiver() as terminal, contextlib.ExitStack() as end:
        pbx.bind(("127.0.0.1", 0))
        terminal.responses.put((503, {}, b""))
        terminal.responses.put((200, {"Content-Length": 99}, b"<wctp-Success/>"))  # It ends early.
        route = {**yaml.safe_load(MANUAL)["ring"]["routes"][1], "url": terminal.url}
        bridge = configure(site, pbx=f"127.0.0.1:{pbx.getsockname()[1]}", routes=[route])
        site.up()
        alice = enrol(site, tmp_path / "alice", "alice")
        end.callback(alice.stop)
        site.ctl("policy", "set", "ring_after_s", "0")
        site.ctl("ring", "set", "alice", "--call", "4001", "--text", "pager:47&11")
        page = bridge.post(to="alice", text=CANARY, lane="stat")
        bridge.await_state(page, "delivered")
        await_steps(site, page, "ring-unavailable", "text-unavailable", "text-accepted")
        wait_until(lambda: has_alarm(site), 30, "the alarm")
        assert "pbx-down" in site.ctl("ring", "list").stdout and bridge.metric("pbx_down") == 1
        bridge.await_state(bridge.post(to="alice", text="another"), "delivered")
    assert "Zebulon" not in str([(path, str(head), body) for path, head, body in terminal.requests])
    assert "Zebulon" not in site.log("bridge-1")
    (tmp_path / "request").write_bytes(terminal.requests[1][2])
    explained = run("wardpost-bridge", "explain", tmp_path / "request", check=0).stdout
    assert "47&11" in explained and "A STAT page is waiting." in explained


def test_a_route_that_fails_raises_the_alarm_and_one_number_does_not(site):
    with socket.socket(type=socket.SOCK_DGRAM) as pbx, Receiver() as terminal:
        pbx.bind(("127.0.0.1", 0))  # Without one, the playground only simulates texts.
        form = {"url": terminal.url, "body": "to={to}&n={number}",
                "content_type": "application/x-www-form-urlencoded"}
        configure(site, pbx=f"127.0.0.1:{pbx.getsockname()[1]}", probe=False,
                  routes=[{"name": name, **form} for name in "ab"])
        site.up()
        for route, status in ("a", 400), ("b", 401):
            terminal.responses.put((status, {}, b""))
            site.ctl("user", "add", f"user-{route}")
            site.ctl("ring", "set", f"user-{route}", "--text", f"{route}:4711")
            assert site.ctl("ring", "test", f"user-{route}", check=None).returncode != 0
        wait_until(lambda: has_alarm(site), 30, "the alarm")
        terminal.responses.put((200, {}, b""))
        site.ctl("ring", "test", "user-b")
        wait_until(lambda: not has_alarm(site), 30, "the end of the alarm")
        assert "last-ring-failed" in site.ctl("ring", "list").stdout


@pytest.mark.full
def test_a_desk_is_called_again_when_its_bridge_dies_and_not_after_the_end(make_playground):
    site = make_playground("--bridge", "--routers", "3")
    site.ctl("role", "add", "cardio")
    desk_add(site, "--call", "4003")
    page = Bridge(site).post(to="%cardio", text="bed 4", lane="stat")
    await_steps(site, page, "ring-started")
    assert 'address=#desk by=call says="A STAT page is unanswered. See Wardpost' in wait_until(
        lambda: site.log("bridge-1").partition("ring_simulated")[2], 30, "the call")
    wait_until(lambda: any("last_resort_restored" in site.log(node) for node in site.nodes()), 30,
               "the desk counts as a last resort")
    site.kill("bridge-1")
    await_steps(site, page, "ring-lost")
    wait_until(lambda: has_alarm(site), 30, "the alarm")
    site.start("bridge-1")
    await_steps(site, page, "ring-started", "ring-started")
    site.ctl("message", "close", page["id"], "--reason", "phoned")
    await_steps(site, page, "ring-stopped")
    wait_until(lambda: not has_alarm(site), 30, "the end of the alarm")


def test_the_manuals_settings_reach_the_bundle(tmp_path):
    (tmp_path / "settings").mkdir()
    (tmp_path / "settings/bridge.yaml").write_text(MANUAL)
    machines = [{"name": f"{role}-1", "role": role, "address": "10.20.0.1"}
                for role in ("router", "gateway", "bridge")]
    inventory = tmp_path / "inventory.yaml"
    inventory.write_text(yaml.safe_dump({"public_name": "localhost", "machines": machines}))
    run("wardpostctl", "cluster", "init", inventory, check=0)
    bundled = json.loads((tmp_path / "wardpost-cluster/bridge-1.bundle").read_text())["files"]["bridge.yaml"]
    expected = {**yaml.safe_load(MANUAL)["ring"], "allow": "4XXX, +447XXXXXXXXX"}
    assert yaml.safe_load(bundled)["ring"] == expected
