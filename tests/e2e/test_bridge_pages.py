"""Pages through two bridges to a person's real device. bridges.py holds every response against the OpenAPI
file."""
import concurrent.futures
import json
import socket
import subprocess
import threading

import pytest
import yaml

from bridges import API, Bridge, Receiver, conforms, running_ward
from conftest import ROOT, need_program, run, wait_until
from enrolled import found_in
from programs import served

pytestmark = pytest.mark.xdist_group("bridge")


@pytest.fixture(scope="module")
def ward(playground_folder, tmp_path_factory):
    """The senders `hospital`, `lab`, which has callbacks, and `tight`, which has small limits; and alice."""
    def configure(ward):
        credentials = ward.one.credentials
        for sender in ("lab", "tight"):
            ward.playground.ctl("bridge", "secrets", sender, "bridge-1", "bridge-2", cwd=credentials)
        (credentials / "lab.callback").touch(0o600)
        (credentials / "lab.callback").write_text("for-the-lab\r\n")
        common = {"protocols": "json", "addresses": "127.0.0.1"}
        for bridge in (ward.one, ward.two):
            bridge.configure([{"name": "lab", "callback_url": f"{receiver.url}/states", **common},
                              {"name": "tight", "pending_max": 1, "per_minute_max": 2, "fallback": "alice",
                               **common}], time_zone="America/New_York")

    home = tmp_path_factory.mktemp("alice") / "home"
    with Receiver() as receiver, running_ward(playground_folder / "bridges", home, configure) as ward:
        ward.receiver = receiver
        yield ward


def arrival(ward, text, sender="hospital"):
    """Waits for a message with this text, and returns all that have it. An alert's start is ignored."""
    return wait_until(lambda: [row for row in ward.alice.chat(f"@{sender}")
                               if row.get("text", "").partition("\nSince ")[0] == text], 60, text)


def test_a_stat_rings_and_its_state_names_who_acknowledged(ward):
    text = 'Bed 4: K 6.8 µmol "</b>'
    page = ward.one.post(to="alice", text=text, lane="stat", context="order 7")
    assert (page["to"], page["fallback"], page["repeat"]) == ("alice", False, False)
    assert [(row["id"], row["lane"]) for row in arrival(ward, text)] == [(page["id"], "stat")]
    assert "acknowledged_by" not in ward.two.await_state(page, "delivered")
    run("wardpost", "--home", ward.alice.home, "ack", page["id"], check=0)
    state = ward.two.await_state(page, "acknowledged")
    assert (state["acknowledged_by"], state["context"]) == ("alice", "order 7")

    assert Bridge(ward.playground, sender="lab").request("GET", f"/v1/messages/{page['id']}")[0] == 404
    assert ward.one.request("GET", f"/v1/messages/{page['id']}", Authorization="Bearer wrong")[0] == 401
    assert found_in(ward.one.path.parent, "Bed 4") == found_in(ward.two.path.parent, "Bed 4") == []


def test_a_form_from_curl_keeps_its_words_and_shows_the_hospital_s_time(ward):
    host, port = ward.one.endpoint()
    subprocess.run(["curl", "-fsS", "--noproxy", "*", f"http://{host}:{port}/v1/messages?text=L&D", "-F",
                    "to=alice", "-F", "at=2026-03-02T03:00:00Z", "-H",
                    f"Authorization: Bearer {ward.one.token}"], check=True, capture_output=True, timeout=90)
    arrival(ward, "L\nat: 2026-03-01 22:00 EST\nD")


def test_a_repeat_is_delivered_once_through_any_bridge(ward):
    first = ward.one.post("result-1", to="alice", text="Hb 6.1")
    again = ward.two.post("result-1", to="alice", text="Hb 6.1")
    other = ward.two.post("result-1", to="alice", text="Hb 9.9")
    assert (again["id"], again["repeat"]) == (first["id"], True)
    assert other["id"] != first["id"] and not other["repeat"]
    arrival(ward, "Hb 9.9")
    assert len(arrival(ward, "Hb 6.1")) == 1


def test_an_alias_is_resolved_and_an_unknown_name_is_never_dropped(ward):
    ward.playground.ctl("alias", "add", "4711", "alice")
    assert ward.one.post(to="4711", text="by pager number")["to"] == "alice"
    assert ward.one.post(to="0815", text="to nobody", status=422)["error"] == "unknown-recipient"
    tight = Bridge(ward.playground, sender="tight")
    assert tight.post(to="0815", text="to the fallback", lane="stat")["fallback"]
    arrival(ward, "by pager number")
    arrival(ward, "to the fallback\n[Meant for 0815, who could not be paged]", "tight")
    ward.playground.ctl("team", "add", "closed")
    ward.playground.ctl("team", "member", "add", "closed", "alice")
    assert "team senders" in ward.one.post(to="#closed", text="to a closed team", status=403)["message"]


def test_an_alert_key_replaces_and_cancels_a_page(ward):
    first = ward.one.post(to="alice", text="SpO2 88", lane="stat", alert_key="bed 9")
    arrival(ward, "SpO2 88")
    second = ward.two.post(to="alice", text="SpO2 81", lane="stat", alert_key="bed 9")
    ward.one.await_state(first, "replaced")
    arrival(ward, "SpO2 81")
    assert ward.one.post(cancel=True, alert_key="bed 9") == {"state": "cancelled"}
    ward.one.await_state(second, "cancelled")
    assert ward.two.post(cancel=True, alert_key="bed 10")["warning"] == "unknown-alert"


def test_the_same_alarm_pages_again_after_it_has_ended(ward):
    def notify(bridge, status):
        alert = {"status": status, "labels": {"alertname": "Freezer"}, "startsAt": "2020-01-01T00:00:00Z"}
        assert bridge.request("POST", "/v1/alertmanager?to=alice", {"alerts": [alert]})[0] == 200

    for status in ("firing", "resolved", "firing"):
        notify(ward.one, status)
        notify(ward.two, status)
    ids = []
    for _ in range(3):
        page = ward.one.post("bed 7", to="alice", text="HR 150", alert_key="bed 7")
        again = ward.two.post("bed 7", to="alice", text="HR 150", alert_key="bed 7")
        assert (page["repeat"], again["repeat"], again["id"]) == (False, True, page["id"])
        ids.append(page["id"])
        ward.one.post("bed 7", cancel=True, alert_key="bed 7")
        ward.two.await_state(page, "cancelled")
    assert len(set(ids)) == 3
    wait_until(lambda: any(row.get("text", "").startswith("Freezer\n") and "withdrawn" not in row
                           for row in ward.alice.chat("@hospital")), 60, "the alert that fires again")


def test_a_resolution_ends_the_page_of_its_labels_unless_that_began_later(ward):
    def notify(summary, start, end=None):
        alert = {"status": "resolved" if end else "firing", "labels": {"alertname": "Door"},
                 "annotations": {"summary": summary}, "startsAt": f"2020-01-01T{start}:00Z",
                 "endsAt": f"2020-01-01T{end}:00Z" if end else "0001-01-01T00:00:00Z"}
        assert ward.one.request("POST", "/v1/alertmanager?to=alice&lane=stat", {"alerts": [alert]})[0] == 200

    notify("first", "08:00")
    first, = arrival(ward, "Door: first")
    run("wardpost", "--home", ward.alice.home, "ack", first["id"], check=0)
    ward.one.await_state(first, "acknowledged")
    notify("repeated", "08:00")
    notify("second", "09:00")  # The resolution of the first is late.
    second, = arrival(ward, "Door: second")
    notify("", "08:00", "08:30")
    notify("repeated with an earlier start", "08:59")
    notify("third", "10:00")
    third, = arrival(ward, "Door: third")
    ward.one.await_state(second, "replaced")
    notify("", "10:20", "10:30")  # It has flapped unreported.
    ward.one.await_state(third, "cancelled")
    assert not [text for text in ward.alice.texts("@hospital") if text.startswith("Door: repeated")]


@pytest.mark.parametrize("name, story, is_open", [
    ("repeated", "10 10-20 10 10-20", False),
    ("resolved first", "10-20 10 10-20", False),
    ("resolved at once", "10 20 20-20", False),
    ("clock set back", "20 10-15", False),
    ("earlier start", "20 10 10-30", False),
    ("late", "10 20 10-15 10-15", True),
    ("late, in the same second", "10 20 10-20 10-20", True),
    ("retried", "10 10-20 20 10-20", True),
    ("a lagging peer", "20 10 10-15", True)])
def test_a_resolution_spares_only_a_later_page_than_the_one_it_may_belong_to(ward, name, story, is_open):
    """A step is the second of an alert's start and, if it is resolved, that of its end."""
    for number, step in enumerate(story.split()):
        start, _, end = step.partition("-")
        alert = {"status": "resolved" if end else "firing", "labels": {"alertname": name},
                 "annotations": {"summary": str(number)}, "startsAt": f"2020-01-01T08:00:{start}Z",
                 "endsAt": f"2020-01-01T08:00:{end}Z" if end else "0001-01-01T00:00:00Z"}
        assert ward.one.request("POST", "/v1/alertmanager?to=alice&lane=stat", {"alerts": [alert]})[0] == 200
        if not end and (number == 0 or start >= story[:2]):  # An earlier start is a repeat.
            page, = arrival(ward, f"{name}: {number}")
    if is_open:
        run("wardpost", "--home", ward.alice.home, "ack", page["id"], check=0)
    ward.one.await_state(page, "acknowledged" if is_open else "cancelled")


def test_a_stat_with_an_earlier_start_ends_with_the_page_of_its_alert(ward):
    def notify(lane, **alert):
        alert.update(labels={"alertname": "Gas"}, annotations={"summary": lane})
        path = f"/v1/alertmanager?to=alice&lane={lane}"
        assert ward.one.request("POST", path, {"alerts": [alert]})[0] == 200
        return arrival(ward, f"Gas: {lane}")[0]

    first = notify("urgent", startsAt="2020-01-01T09:00:00Z")
    second = notify("stat", startsAt="2020-01-01T08:00:00Z")
    notify("stat", status="resolved", startsAt="2020-01-01T08:00:00Z", endsAt="2020-01-01T10:00:00Z")
    ward.one.await_state(first, "cancelled")
    ward.one.await_state(second, "cancelled")


def test_a_group_is_taken_whole_despite_small_limits_and_a_refused_alert(ward):
    def notify(status):
        alerts = [{"status": status, "labels": {"alertname": f"Pump {number}"}, "generatorURL": "x" * 40000}
                  for number in range(30)]
        alerts[0]["labels"]["wardpost_to"] = "not\nvalid"
        alerts[1]["annotations"] = {"log": "y" * 1100000}
        return tight.request("POST", "/v1/alertmanager?to=alice", {"alerts": alerts})

    tight = Bridge(ward.playground, sender="tight")
    assert notify("firing") == (200, {"accepted": 28, "refused": 2})
    page, = arrival(ward, "Pump 29", "tight")
    assert notify("resolved")[0] == 200
    tight.await_state(page, "cancelled")


def test_a_client_that_closes_its_sending_side_gets_its_response(ward):
    body = json.dumps({"to": "alice", "text": "by a proxy"})
    with socket.create_connection(ward.one.endpoint(), 60) as line:
        line.sendall(f"POST http://bridge/v1/messages?lane=urgent HTTP/1.1\r\nHost: bridge\r\n"
                     f"Authorization: Bearer {ward.one.token}\r\nContent-Length: {len(body)}\r\n\r\n"
                     f"{body}".encode())
        line.shutdown(socket.SHUT_WR)
        assert line.makefile("rb").readline().startswith(b"HTTP/1.1 200 ")
    assert arrival(ward, "by a proxy")[0]["lane"] == "urgent"


def test_a_callback_is_repeated_and_goes_only_to_the_configured_address(ward):
    receiver = ward.receiver
    receiver.responses.put((307, {"Location": f"{receiver.url}/elsewhere"}, b""))
    receiver.responses.put((500, {}, b""))
    page = Bridge(ward.playground, sender="lab").post(to="alice", text="INR 5.2", lane="stat")
    arrival(ward, "INR 5.2", "lab")
    run("wardpost", "--home", ward.alice.home, "ack", page["id"], check=0)

    def confirmed():
        return [json.loads(body) for _, _, body in receiver.requests[2:]]

    wait_until(lambda: "acknowledged" in [change["state"] for change in confirmed()], 90, "the callback")
    assert json.loads(receiver.requests[0][2]) in confirmed()
    for path, headers, body in receiver.requests:
        assert (path, headers["Authorization"]) == ("/states", "Bearer for-the-lab")
        conforms(json.loads(body), API["webhooks"]["change"]["post"]["requestBody"])
        assert json.loads(body)["id"] == page["id"] and b"INR" not in body


def test_a_response_that_never_ends_confirms_a_callback(ward, monkeypatch):
    monkeypatch.setattr(ward.receiver, "has_length", False)
    page = Bridge(ward.playground, sender="lab").post(to="alice", text="pH 7.1", lane="stat")
    arrival(ward, "pH 7.1", "lab")
    run("wardpost", "--home", ward.alice.home, "ack", page["id"], check=0)
    wait_until(lambda: any(page["id"].encode() in body and b'"acknowledged"' in body
                           for _, _, body in list(ward.receiver.requests)), 60, "the last callback")


def test_a_hanging_callback_delays_only_its_own_page(ward):
    def posted(context):
        changes = [json.loads(body) for _, _, body in list(ward.receiver.requests)]
        return [change["state"] for change in changes if change.get("context") == context]

    lab, release = Bridge(ward.playground, sender="lab"), threading.Event()
    ward.receiver.before_response = lambda body: b"hangs" in body and release.wait()
    try:
        lab.post(to="alice", text="Na 120", context="hangs")
        wait_until(lambda: posted("hangs"), 60, "the first callback")
        lab.post(to="alice", text="Na 121", context="hangs too")
        lab.post(to="alice", text="Na 122", context="answers")
        wait_until(lambda: "delivered" in posted("answers"), 60, "the other page's callbacks")
        assert set(posted("hangs")) == {"accepted"}
    finally:
        release.set()
    wait_until(lambda: "delivered" in posted("hangs"), 90, "the delayed callback")


def test_routine_limits_do_not_hold_up_a_stat(ward):
    tight = Bridge(ward.playground, "bridge-2", "tight")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        ward.playground.kill("gateway-1")
        try:
            routine = pool.submit(tight.post, to="alice", text="routine 1")
            wait_until(lambda: tight.metric("pending") == 1, 60, "the waiting page")
            assert tight.post(to="alice", text="routine 2", status=503)["error"] == "full"
            stat = pool.submit(tight.post, to="alice", text="STAT 1", lane="stat")
            wait_until(lambda: tight.metric("pending") == 2, 60, "the waiting STAT")
        finally:
            ward.playground.start("gateway-1")
        assert routine.result()["id"] != stat.result()["id"]
    more = {"to": "alice", "text": "more"}
    wait_until(lambda: tight.request("POST", "/v1/messages", more)[0] == 429, 60, "the rate limit")
    tight.post(to="alice", text="STAT 2", lane="stat")
    arrival(ward, "STAT 2", "tight")


def test_a_message_to_a_sender_is_refused_instead_of_lying_unread(ward):
    ward.playground.add_person("porter")
    sent = ward.playground.wardpost("porter/phone", "send", "hospital", "who is this?", "--wait", check=None)
    assert "rejected" in sent.stdout


def test_alertmanager_pages_once_and_cancels(ward, tmp_path):
    guide = (ROOT / "docs/integrator/alertmanager.md").read_text()
    config = yaml.safe_load(guide.split("```yaml\n")[1].split("```")[0])
    hook = config["receivers"][0]["webhook_configs"][0]
    hook["url"] = "https://localhost:%d/v1/alertmanager?to=alice&lane=stat" % ward.one.endpoint("https")[1]
    hook["http_config"]["authorization"]["credentials_file"] = str(ward.one.credentials / "hospital.token")
    hook["http_config"]["tls_config"] = {"ca_file": ward.playground.info["ca"]}
    config["route"] = {"receiver": "wardpost", "group_wait": "0s", "group_interval": "200ms"}
    with served(tmp_path, "prometheus-alertmanager", config, f"--storage.path={tmp_path}",
                "--cluster.listen-address=") as address:
        def fire(name, summary, **more):
            alert = {"labels": {"alertname": name}, "annotations": {"summary": summary}, **more}
            run(need_program("curl"), "-fsS", "--noproxy", "*", f"http://{address}/api/v2/alerts", "-H",
                "Content-Type: application/json", "-d", json.dumps([alert]), check=0)

        fire("Fridge", "9 °C", startsAt="2020-01-01T00:00:00Z")
        page, = arrival(ward, "Fridge: 9 °C")
        fire("Fridge", "10 °C", startsAt="2020-01-01T00:00:00Z")
        fire("Oxygen", "low")  # The whole group is sent again.
        arrival(ward, "Oxygen: low")
        assert len([text for text in ward.alice.texts("@hospital") if text.startswith("Fridge")]) == 1
        fire("Fridge", "4 °C", startsAt="2020-01-01T00:00:00Z", endsAt="2020-01-01T00:01:00Z")
        ward.two.await_state(page, "cancelled")
