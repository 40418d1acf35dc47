"""Messages for a lost phone, its replacement, and a person's second device, on a real cluster."""
import json

import pytest

from conftest import BIN, wait_until
from persons import Person, Terminal
from rawmqtt import Device


@pytest.fixture
def enrol(shared, tmp_path):
    """enrol(user, device, *options of wardpostctl enrol) returns a Person with a new home."""
    people = []

    def make(user, device, *words, pins=None):
        person = Person(tmp_path / f"home-{len(people)}")
        people.append(person)
        link = shared.ctl_json("enrol", user, *words)["link"]
        person.wardpost("enrol", link, "--device", device, *(["--pin"] if pins else []), pins=pins)
        return person

    yield make
    for person in people:
        person.wardpost("stop")


def history(person, *chat):
    lines = person.wardpost("history", *chat, "-o", "json", check=None).stdout.splitlines()
    return [json.loads(line) for line in lines]


def until(person, chat, member, values):
    wait_until(lambda: [each.get(member) for each in history(person, chat)] == values, 60,
               f"{member} {values}")


def test_a_lost_phone_warns_senders_and_its_replacement_misses_nothing(shared, enrol, unique, tmp_path):
    ann, noor, lab, ward = unique("ann"), unique("noor"), unique("lab"), unique("ward")
    sender = enrol(ann, "phone")
    enrol(noor, "phone").wardpost("stop")
    engine = Device(shared.endpoint(), *shared.add_person(lab))
    shared.ctl("team", "add", ward)
    shared.ctl("team", "member", "add", ward, ann, noor, lab)
    assert engine.publish(noor, b"sodium 140").user("wp-warning") is None
    shared.ctl("device", "lock", f"{noor}/phone")

    for topic in (f"wp/v1/to/{noor}/stat", f"wp/v1/team/{ward}"):
        answer = engine.publish(noor, b"potassium 7.1", topic=topic)
        assert (answer.code, answer.user("wp-warning")) == (0, "locked")
    warning = "'s phone is locked"
    sent = sender.wardpost("send", noor, "bed 4")
    assert warning in sent.stderr or sent.stdout.startswith("queued for")  # It waits only 3 s for acceptance.
    terminal = Terminal(tmp_path, sender.environment, 100, 20, f"{BIN / 'wardpost'} chat {noor}")
    try:
        terminal.shows("bed 4  ✗ Not delivered: call")
        terminal.keys("C-d")
        terminal.shows(warning)
    finally:
        terminal.close()

    new = enrol(noor, "phone", "--replace")
    wait_until(lambda: any("cover" in each for each in history(new, "wardpost")), 60, "the STAT's notice")
    notices = [each for each in history(new, "wardpost") if "cover" in each]
    assert [(each["cover"]["sender"]["chat"], each["lane"]) for each in notices] == [(f"@{lab}", "stat")]
    until(new, lab, "notice", ["lost"])
    assert [(each["from"], each["lane"]) for each in history(new, lab)] == [(lab, "routine")]
    until(new, ann, "text", ["bed 4"])
    assert history(new, ann)[0]["sealing"] == "device"
    until(sender, noor, "warning", [None])
    devices = shared.admin("GET", f"/v1/users/{noor}/devices", check=200)["devices"]
    assert [each["locked"] for each in devices] == [False]
    engine.close()


@pytest.mark.full
def test_unread_urgent_messages_follow_from_a_lost_phone(shared, enrol, unique, tmp_path):
    ann, noor, lab, ward, role = (unique(name) for name in ("ann", "noor", "lab", "ward", "cardio"))
    sender, old = enrol(ann, "phone"), enrol(noor, "phone")
    shared.ctl("team", "add", ward)
    shared.ctl("team", "member", "add", ward, ann, noor)
    former = unique("renal")
    for each in role, former:
        shared.ctl("role", "add", each)
        shared.ctl("role", "assign", each, noor, "--until", "4h")
    engine = Device(shared.endpoint(), *shared.add_person(lab))
    engine.publish(noor, b"sodium 121", topic=f"wp/v1/to/{noor}/urgent")
    engine.close()
    until(old, lab, "text", ["sodium 121"])
    sender.wardpost("send", noor, "give 10 units", "--lane", "urgent", "--wait")
    sender.wardpost("send", noor, "make that 4", "--wait")
    sender.wardpost("send", noor, "give none", "--lane", "stat")
    until(old, ann, "text", ["give 10 units", "make that 4", "give none"])
    old.wardpost("ack", history(old, ann)[-1]["id"])
    sender.wardpost("send", f"%{role}", "new AF", "--lane", "urgent", "--wait")
    sender.wardpost("send", "--team", ward, "bed 9 fell", "--lane", "urgent", "--wait")
    sender.wardpost("send", f"%{former}", "start heparin", "--lane", "urgent", "--wait")
    dee = unique("dee")
    successor = enrol(dee, "phone")
    shared.ctl("role", "assign", former, dee, "--until", "4h")
    until(successor, ann, "text", ["start heparin"])

    # This sender is offline, and so gets the read mark and the request to resend together.
    eve = unique("eve")
    absent = enrol(eve, "phone")
    absent.wardpost("send", noor, "done already", "--lane", "urgent", "--wait")
    absent.wardpost("stop")
    terminal = Terminal(tmp_path, old.environment, 100, 20, f"{BIN / 'wardpost'} chat {eve}")
    try:
        terminal.shows("┗━━━━")
        terminal.keys("C-q", "Enter")
        wait_until(lambda: history(old, eve)[0]["state"] != "new", 60, "the message to be read")
    finally:
        terminal.close()
    old.wardpost("send", eve, "ok")

    new = enrol(noor, "phone", "--replace")
    expected = ["give 10 units", "make that 4", "new AF"]
    wait_until(lambda: sorted(each["text"] for each in history(new, ann)) == expected, 60, "the resends")
    sender.wardpost("send", "--team", ward, "bed 9 is fine", "--lane", "urgent", "--wait")
    until(new, f"--team={ward}", "text", ["bed 9 fell", "bed 9 is fine"])  # Nobody had opened the first.
    assert sorted(each["text"] for each in history(new, ann)) == expected
    assert all(each["recovered"] for each in history(new, ann))
    assert "[Written at " in new.wardpost("history", ann).stdout
    assert "A later correction may be missing" in new.wardpost("status", history(new, ann)[0]["id"]).stdout
    wait_until(lambda: [each["state"] for each in history(sender, noor)[:2]] == ["delivered"] * 2,
               60, "the receipts")
    assert sum(f"{eve}, {ann}, {lab}" in each["text"] for each in history(new, "wardpost")) == 1
    until(absent, noor, "state", ["read", "new"])
    absent.wardpost("send", noor, "next", "--lane", "urgent", "--wait")
    until(new, eve, "text", ["next"])
    assert "recovered" not in history(new, eve)[0]


def test_a_locked_phone_is_bypassed_and_wiped_ones_refuse(shared, enrol, unique):
    ann, noor = unique("ann"), unique("noor")
    sender = enrol(ann, "phone")
    enrol(noor, "old").wardpost("stop")
    shared.ctl("device", "lock", f"{noor}/old")
    sender.wardpost("send", noor, "bed 4")
    new = enrol(noor, "new")
    until(new, ann, "text", ["bed 4"])
    refusal = shared.ctl("enrol", noor, "--replace", check=64).stderr
    assert "old (locked), new; name one with --device" in refusal
    assert shared.ctl_json("enrol", noor, "--replace", "--device", "old")["replaces"] == "old"
    for device in ("old", "new"):
        shared.ctl("device", "wipe", f"{noor}/{device}", "--yes")
    assert "no phone with Wardpost" in sender.wardpost("send", noor, "anyone?", "--wait", check=65).stderr


@pytest.mark.full
def test_a_forgotten_pin_is_replaced_in_the_same_home(shared, enrol, unique):
    ann, noor = unique("ann"), unique("noor")
    sender, person = enrol(ann, "phone"), enrol(noor, "desk", pins=["4711"])
    person.wardpost("lock")
    sender.wardpost("send", noor, "bed 4")
    identity = (person.path / "identity").read_bytes()
    refused = person.wardpost("enrol", shared.ctl_json("enrol", noor)["link"], check=None)
    assert refused.returncode != 0 and (person.path / "identity").read_bytes() == identity
    person.wardpost("enrol", shared.ctl_json("enrol", noor, "--replace")["link"], "--pin", pins=["0815"])
    until(person, ann, "text", ["bed 4"])
    assert not (person.path / "replacement").exists()


@pytest.mark.full
def test_a_second_device_gets_the_first_message_after_its_enrolment(enrol, unique):
    ann, bob = unique("ann"), unique("bob")
    phone = enrol(ann, "phone")
    enrol(bob, "phone")
    phone.wardpost("send", bob, "before", "--wait")
    tablet = enrol(ann, "tablet")
    phone.wardpost("send", bob, "after")
    until(tablet, bob, "text", ["after"])


@pytest.mark.full
@pytest.mark.parametrize("order", ["lock", "wipe", "remove"])
def test_the_first_send_after_the_device_was_barred_fails(shared, enrol, unique, order):
    """The agent was stopped, so it has not heard of the order."""
    ann, noor = unique("ann"), unique("noor")
    enrol(ann, "phone")
    sender = enrol(noor, "phone")
    sender.wardpost("stop")
    if order == "lock":  # The verb would wait for a confirmation.
        shared.admin("POST", f"/v1/users/{noor}/devices/phone/lock", check=200)
    else:
        shared.ctl("device", order, f"{noor}/phone", *(["--yes"] if order == "wipe" else []))
    done = sender.wardpost("send", ann, "bleeding in bay 2", "--lane", "stat", check=77)
    assert order in done.stderr and done.stdout == ""
