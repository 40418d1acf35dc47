"""Web Push through a real cluster, to a service on loopback whose requests web-push-testing verifies."""
import base64
import json
import signal
import time

import pytest

import polls
from conftest import run, wait_until
from enrolled import enrol
from push_service import PushService, ask_push

APP = "https://ward.example/#notification="


class Ward:
    """A cluster with push, the mock service, and the sender ann."""

    def __init__(self, folder, make_playground):
        self.folder, self.make_playground, self.phones = folder, make_playground, []
        self.service = PushService(folder)
        self.addresses = self.service.addresses

    def start(self, gateways=1, **more):
        run("wardpostctl", "keygen", "push", self.folder / "push.key", check=0)
        self.cluster = self.make_playground("--gateways", str(gateways), settings={
            f"gateway-{number + 1}": self.service.settings(**more) for number in range(gateways)})
        self.ann = Phone(self, "ann")

    def send(self, user, lane, text="potassium 6.9"):
        """Returns once the cluster has accepted it."""
        sent = self.ann.agent.send(user, text, lane=lane)["id"]
        wait_until(lambda: self.message(sent)["state"] != "waiting", 30, "acceptance")
        return sent

    def message(self, sent):
        return self.ann.agent.ask("message", id=sent)["message"]

    def notified(self, sent):
        return "notified" in json.dumps(self.message(sent))

    def metric(self, name):
        return self.cluster.metric("gateway-1", f"wardpost_gateway_push_{name}")

    def sleeper(self, user, **answer):
        phone = Phone(self, user)
        phone.sleep()
        if answer:
            phone.answer(**answer)
        return phone


class Phone:
    """An enrolled device with a subscription."""

    def __init__(self, ward, user, device="phone"):
        self.ward, self.user, self.device = ward, user, device
        self.agent = enrol(ward.cluster, ward.folder / f"{user}-{device}", user, device)
        ward.phones.append(self)
        self.agent.online()
        self.subscribe()

    def push(self, **members):
        return ask_push(self.agent, app=APP, **members)

    def subscribe(self):
        self.subscription = self.ward.service.ask("subscribe", self.push()["server_key"])
        assert self.push(subscription=self.subscription)["state"] == "on"

    def listed(self):
        devices = polls.devices(self.ward.cluster, self.user)
        return next(row for row in devices if row["device"] == self.device)

    def becomes(self, state):
        wait_until(lambda: self.listed()["push"] == state, 60, state)

    def sleep(self):
        wait_until(lambda: not any(self.listed()["pending"].values()), 30, "an empty mailbox")
        self.agent.stop()
        wait_until(lambda: not self.listed()["attached"], 30, "disconnection")

    def opens_with(self, *texts):
        self.agent.start()
        wait_until(lambda: sorted(self.agent.texts("@ann")) == sorted(texts), 30, "the messages")

    def answer(self, **answer):
        self.ward.service.ask("answer", self.subscription["clientHash"], answer)

    def requests(self, count=0):
        def get():
            return self.ward.service.ask("requests", self.subscription["clientHash"])
        wait_until(lambda: len(get()) >= count, 60, f"{count} wake-ups")
        return get()

    def kinds(self, count=0):
        return [json.loads(request["text"])["notification"]["data"] for request in self.requests(count)]


@pytest.fixture
def ward(tmp_path, make_playground):
    made = Ward(tmp_path, make_playground)
    yield made
    made.service.close()
    for phone in made.phones:
        phone.agent.stop()


def test_a_wake_up_decrypts_and_carries_only_the_lane(ward):
    ward.start()
    bob = ward.sleeper("bob")
    first = ward.send("bob", "routine", "0")
    wait_until(lambda: ward.notified(first), 30, "the notice")
    assert ward.message(first)["state"] == "sent"
    # The second routine message is coalesced; urgent and STAT never are.
    ward.send("bob", "routine", "1")
    for count, lane in enumerate(["urgent", "urgent", "stat"], 2):
        ward.send("bob", lane, str(count))
        bob.requests(count)
    assert bob.kinds() == ["routine", "urgent", "urgent", "stat"]

    routine, *_, stat = bob.requests()
    assert json.loads(stat["text"]) == {"web_push": 8030, "notification": {
        "title": "STAT message", "body": "Open Wardpost to acknowledge it.", "navigate": APP + "stat",
        "silent": False, "data": "stat"}, "tag": "stat-1"}
    assert routine["size"] == stat["size"]
    assert "topic" in routine["headers"] and "topic" not in stat["headers"]
    assert stat["headers"]["urgency"] == "high"
    assert routine["headers"]["authorization"] == stat["headers"]["authorization"]
    claims = json.loads(base64.urlsafe_b64decode(stat["headers"]["authorization"].split(".")[1] + "=="))
    assert 3600 < claims.pop("exp") - time.time() < 86400
    assert claims == {"aud": "https://" + ward.addresses["host"], "sub": "mailto:it@ward.example"}
    bob.opens_with(*"01234")


@pytest.mark.full
def test_a_lower_lane_does_not_replace_the_wake_up_of_an_unfetched_page(ward):
    ward.start()
    bob = ward.sleeper("bob")
    ward.send("bob", "stat")
    bob.requests(1)
    urgent = ward.send("bob", "urgent")
    wait_until(lambda: ward.notified(urgent), 30, "the notice")
    assert bob.kinds(2)[:2] == ["stat", "stat"]


def test_a_silent_phone_is_woken_but_not_for_invisible_letters_or_while_locked(ward):
    ward.start()
    bob, desk, cy = Phone(ward, "bob"), Phone(ward, "bob", "desk"), Phone(ward, "cy")
    bob.sleep()
    desk.agent.send("ann", "copied to the phone")
    wait_until(lambda: ward.ann.agent.chat("@bob"), 30, "delivery")
    ward.ann.agent.ask("read", chat="@bob")
    wait_until(lambda: bob.listed()["pending"]["routine"] >= 2, 30, "the copy and the read receipt")
    ward.cluster.ctl("device", "lock", "bob/phone")
    ward.send("bob", "urgent")

    cy.agent.process.send_signal(signal.SIGSTOP)
    try:
        ward.send("cy", "urgent")
        assert cy.kinds(1) == ["urgent"] and cy.listed()["attached"]
    finally:
        cy.agent.process.send_signal(signal.SIGCONT)
    assert bob.kinds() == []


@pytest.mark.full
def test_a_stat_rings_until_it_is_acknowledged_and_its_sender_is_woken_when_it_is_overdue(ward):
    ward.start()
    ward.cluster.ctl("policy", "set", "stat_deadline_s", "20")
    bob, cy = Phone(ward, "bob"), Phone(ward, "cy")
    answered = ward.send("cy", "stat")
    wait_until(lambda: cy.agent.chat("@ann"), 30, "delivery")
    cy.agent.ask("acknowledge", id=answered)
    ward.send("bob", "stat")
    ward.ann.agent.stop()
    assert ward.ann.kinds(1)[0] == "overdue"
    assert bob.agent.chat("@ann")
    before = cy.kinds()
    assert bob.kinds(len(bob.kinds()) + 1)[-1] == "stat"
    assert cy.kinds() == before


@pytest.mark.full
def test_a_sender_is_warned_of_a_silent_phone_and_woken_to_resend(ward):
    ward.start()
    bob = ward.sleeper("bob", status=410)
    woken = ward.send("bob", "urgent", "first")
    bob.becomes("gone")
    assert ward.message(ward.send("bob", "urgent", "second"))["warning"] == "unreachable"
    assert "warning" not in ward.message(woken)
    ward.ann.sleep()
    ward.cluster.ctl("device", "lock", "bob/phone")
    assert ward.ann.kinds(1)[0] == "returned"  # Bob has gone, so her pages come back.
    spare = Phone(ward, "bob", "spare")
    wait_until(lambda: "resend" in ward.ann.kinds(), 30, "the wake-up to resend")
    ward.ann.agent.start()
    wait_until(lambda: sorted(spare.agent.texts("@ann")) == ["first", "second"], 30, "the resends")


@pytest.mark.full
def test_a_stat_outlasts_a_pause_a_silent_connection_and_refusals(ward):
    ward.start()
    bob = ward.sleeper("bob", status=429, headers={"Retry-After": "3600"})
    ward.send("bob", "routine")
    bob.becomes("unreachable")
    assert bob.requests()[0]["version"] == "2.0"

    assert ward.service.ask("forget") == 1
    quoted = bob.subscription["clientHash"]
    bob.answer(status=403, body=f'{{"reason":"BadJwtToken"}}\nlevel=error {quoted} ' + "é " * 5000)
    ward.send("bob", "stat")
    bob.becomes("refused")
    assert bob.kinds() == ["routine", "stat", "stat", "stat"]
    log = ward.cluster.log("gateway-1")
    assert log.count("Timeout was reached") == 1
    assert r'status=403 reason="{\"reason\":\"BadJwtToken\"} level=error * ' in log
    assert quoted not in log and max(len(line) for line in log.splitlines() if "push_failed" in line) < 400

    bob.answer(status=201)
    bob.becomes("on")  # By the retry.
    ward.send("bob", "stat")
    tags = [json.loads(request["text"]).get("tag") for request in bob.requests(6)]
    assert tags == [None, *["stat-1"] * 4, "stat-2"]


def test_a_contact_that_apple_rejects_fails_the_check_but_not_the_start(ward):
    ward.start(contact="mailto:it@ward.local")
    assert "event=push_contact_warning" in ward.cluster.log("gateway-1")
    path = ward.cluster.dir / "gateway-1/gateway.yaml"
    assert "Apple refuses" in run("wardpost-gateway", "--config", path, "--check-config", check=78).stderr


@pytest.mark.full
def test_a_failing_service_loses_no_message(ward):
    ward.start()
    final = {400: "refused", 413: "refused", 307: "refused", 404: "gone", 410: "gone"}
    phones = {status: ward.sleeper(f"u{status}", status=status) for status in [*final, 406, 429, 500, 0]}
    phones[307].answer(status=307, headers={"Location": ward.ann.subscription["endpoint"]})
    phones[429].answer(status=429, headers={"Retry-After": "4"})
    phones[500].answer(status=500, size=10_000_000)
    sent = {status: ward.send(phone.user, "urgent", "hello") for status, phone in phones.items()}

    times = [request["time"] for request in phones[500].requests(3)]
    assert times[1] - times[0] > 900 and times[2] - times[1] > 1900
    first, second, *_ = phones[429].requests(2)
    assert second["time"] - first["time"] > 3900
    phones[500].becomes("unreachable")
    phones[406].becomes("unreachable")
    phones[0].requests(2)  # The unanswered request has timed out.
    for status, state in final.items():
        phones[status].becomes(state)
        if state == "gone":
            assert len(phones[status].requests()) == 1
        else:
            first, second, *_ = phones[status].requests(2)
            assert second["time"] - first["time"] > 4900
        assert f"{state} (HTTP {status})" in ward.cluster.ctl("device", "list", f"u{status}").stdout
    assert not any(map(ward.notified, sent.values()))
    assert (ward.metric("gone_total"), ward.metric("taken_total")) == (2, 0)
    wait_until(lambda: ward.metric("refused_total") >= 6, 30, "the count of refusals")
    log = ward.cluster.log("gateway-1")
    assert "push_failed" in log
    assert not any(phone.subscription["clientHash"] in log for phone in phones.values())

    for status in 400, 429:
        phones[status].answer(status=200)
    wait_until(lambda: ward.notified(sent[400]) and ward.notified(sent[429]), 120, "recovery")
    for phone in phones.values():
        phone.opens_with("hello")
    assert phones[410].push(subscription=phones[410].subscription)["state"] == "gone"
    phones[410].subscribe()


@pytest.mark.full
def test_a_wake_up_outlasts_a_service_that_is_down_and_a_router_crash(ward):
    ward.start(proxy=f"http://ward:secret@{ward.addresses['proxy']}")
    bob = ward.sleeper("bob")
    ward.service.ask("down", True)
    for number in range(20):
        ward.send("bob", "urgent", str(number))
    wait_until(lambda: ward.metric("failed_total"), 30, "a failure")
    assert ward.metric("open") <= 1
    ward.cluster.restart("router-1")
    ward.service.ask("down", False)
    assert bob.kinds(1)[0] == "urgent"
    assert ward.service.ask("tunnels")[-1] == {
        "to": ward.addresses["host"], "authorization": "Basic d2FyZDpzZWNyZXQ="}
    bob.opens_with(*map(str, range(20)))


@pytest.mark.full
def test_a_gateway_with_the_wrong_key_does_not_stop_wake_ups(ward):
    ward.start(gateways=2)
    bob = ward.sleeper("bob")
    run("wardpostctl", "keygen", "push", ward.folder / "wrong.key", check=0)
    ward.cluster.configure("gateway-2", {"push.key_file": ward.folder / "wrong.key"})
    ward.cluster.restart("gateway-2")

    def refusals():
        return ward.cluster.metric("gateway-2", "wardpost_gateway_push_refused_total")

    # Whichever gateway starts, the retries reach the second one, and its refusal is not final.
    bob.answer(status=500)
    sent = ward.send("bob", "urgent")
    wait_until(refusals, 60, "a refusal")
    bob.answer(status=201)
    wait_until(lambda: ward.notified(sent), 60, "the notice")
    before, sent = refusals(), ward.send("bob", "urgent")
    wait_until(lambda: ward.notified(sent), 60, "the second notice")
    assert refusals() == before


@pytest.mark.full
def test_a_bad_subscription_is_refused_and_the_old_one_stays(ward):
    ward.start()
    ann, good = ward.ann, ward.ann.subscription
    for endpoint in f"https://{ward.addresses['proxy']}/x", f"http://{ward.addresses['host']}/x":
        ann.push(error="denied", subscription={**good, "endpoint": endpoint})
    off_curve = {**good["keys"], "p256dh": base64.urlsafe_b64encode(b"\4" * 65).decode()}
    too_long = good["endpoint"] + "x" * 2048
    for change in {"keys": off_curve}, {"keys": {}}, {"endpoint": too_long}, {"endpoint": 7}:
        ann.push(error="invalid", subscription={**good, **change})
    assert ann.push(test=True)["testing"]
    assert ann.kinds(1) == ["test"]
    assert ann.push(subscription=None, denied=True)["state"] == ann.listed()["push"] == "denied"


def test_push_is_off_until_it_is_configured_correctly(playground, people, tmp_path):
    ann = people("ann")
    ann.online()
    assert ann.ask("push")["state"] == "unconfigured"

    def check(**values):
        playground.configure("gateway-1", {f"push.{name}": f'"{value}"' for name, value in values.items()})
        path = playground.dir / "gateway-1/gateway.yaml"
        done = run("wardpost-gateway", "--config", path, "--check-config")
        return done.stderr if done.returncode else ""

    key = tmp_path / "push.key"
    assert "push.contact must be" in check(key_file=key)
    assert "No such file" in check(contact="mailto:it@ward.example")
    run("wardpostctl", "keygen", "push", key, check=0)
    assert run("wardpostctl", "keygen", "push", key).returncode != 0
    key.write_text(key.read_text(), encoding="utf-8-sig", newline="\r\n")
    assert check() == ""
    assert "must list HOST" in check(hosts="https://push.example")
    assert "must be a URL" in check(hosts="", proxy="proxy.example")
    assert "no PEM certificate" in check(proxy="", ca_file=key)
    key.chmod(0o644)
    assert "chmod 600" in check(ca_file="")
    key.write_text("hello")
    assert "keygen push" in check()


@pytest.mark.full
def test_muted_chat_and_a_thumbs_up_wake_nobody_but_a_reply_to_a_page_does(ward):
    ward.start()
    ann, bob = ward.ann.agent, Phone(ward, "bob")
    ward.cluster.ctl("team", "add", "icu")
    ward.cluster.ctl("team", "member", "add", "icu", "ann", "bob")
    note = bob.agent.ask("send", team="icu", text="cake")["message"]["id"]
    page = bob.agent.send("ann", "bed 4", lane="urgent")["id"]
    wait_until(lambda: ann.texts("#icu") and ann.texts("@bob"), 30, "both messages")
    for chat in ("#icu", "@ann"):
        bob.agent.ask("preference", chat=chat, muted_until=2**53)
    bob.push(subscription=bob.subscription)
    bob.sleep()

    ann.ask("react", id=note)
    ann.ask("send", team="icu", text="thanks")
    chat = ward.send("bob", "routine", "lunch?")
    wait_until(lambda: bob.listed()["pending"]["routine"] == 4, 30, "two texts, and the reaction twice")
    reply = ann.ask("send", page=page, text="give oxygen")["message"]["id"]
    # A wake-up for anything earlier would have been reported for the chat message.
    wait_until(lambda: ward.notified(reply), 30, "the wake-up for the reply")
    assert bob.kinds() == ["urgent"] and not ward.notified(chat)  # A text sounds like its page.
    bob.opens_with("bed 4", "lunch?", "give oxygen")
    assert bob.agent.ask("message", id=note)["message"]["reactions"] == [{"person": "ann"}]
