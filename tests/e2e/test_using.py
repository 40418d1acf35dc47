"""What docs/clinician/terminal.md promises, by people with enrolled devices and a real cluster."""
import json
import re
import time

from conftest import BIN, SLOW, wait_until
from persons import Person, Terminal, enrol  # noqa: F401


def state_of(person, other):
    return json.loads(person.wardpost("history", other, "--count", "1", "-o", "json").stdout)["state"]


def test_write_read_and_see_how_far_it_came(enrol, unique):
    ann, bob = unique("ann"), unique("bob")
    first, second = enrol(ann, "phone"), enrol(bob, "phone")
    second.wardpost("stop")
    assert first.wardpost("send", bob, "bed 4 needs you", "--lane", "stat").stdout.startswith("✗ Not delivered: call ")
    assert second.wardpost("inbox").stdout.endswith(f"{ann}: STAT bed 4 needs you  [Waiting for you]\n")  # also when it just started
    wait_until(lambda: state_of(first, bob) == "read", what="the sender sees that it was read")
    assert second.wardpost("send", ann, "coming", "--wait").stdout.startswith("✓✓ Delivered ")
    numbers = [person.wardpost("verify", other).stdout.splitlines()[1:] for person, other in ((first, bob), (second, ann))]
    assert numbers[0] == numbers[1] and len(numbers[0]) == 3
    assert "does not exist" in first.wardpost("send", unique("nobody"), "hello", "--wait", check=65).stderr


def test_a_new_person_writes_within_seconds(enrol, unique):
    """From asking for the link to the message on the other device, as fast as a script types."""
    bob, ann = unique("bob"), unique("ann")
    enrol(bob, "phone")
    begin = time.monotonic()
    assert enrol(ann, "phone").wardpost("send", bob, "hello", "--wait").stdout.startswith("✓✓ Delivered ")
    took_s = time.monotonic() - begin
    print(f"from the link to the first message: {took_s:.2f} s")
    assert took_s < 10 * SLOW


def test_a_link_works_once(enrol, unique, tmp_path):
    person = enrol(unique("ann"), "phone")
    done = Person(tmp_path / "other").wardpost("enrol", person.link, "--device", "thief", check=77)
    assert "already been used" in done.stderr
    for _ in range(2):  # whether its agent runs or not
        done = person.wardpost("enrol", person.link, check=None)
        assert done.returncode != 0 and "To start over, run wardpost stop and delete that folder" in done.stderr
        person.wardpost("stop")
    assert "wardpost://enrol/" in Person(tmp_path / "other").wardpost("enrol", "wardpost://enrol/abc", check=64).stderr


def test_a_second_device_needs_a_name_of_its_own(shared, enrol, unique, tmp_path):
    person = enrol(unique("ann"), "phone")
    user = json.loads(person.wardpost("status", "-o", "json").stdout)["user"]
    link = json.loads(shared.ctl("enrol", user, "-o", "json").stdout)["link"]
    started = time.monotonic()
    done = Person(tmp_path / "second").wardpost("enrol", link, "--device", "phone", check=65)
    assert 'already has a device named "phone"; choose another name with --device' in done.stderr
    assert time.monotonic() - started < 20  # trying again would not help
    second = Person(tmp_path / "second")
    assert f"This device is now registered to {user}." in second.wardpost("enrol", link, "--device", "tablet").stdout
    assert f"{user}/tablet is " in second.wardpost("status").stdout
    second.wardpost("stop")


def test_a_team_and_a_pipe(shared, enrol, unique):
    ann, bob, team = unique("ann"), unique("bob"), unique("icu")
    first, second = enrol(ann, "phone"), enrol(bob, "phone")
    shared.ctl("team", "add", team)
    shared.ctl("team", "member", "add", team, ann, bob)
    done = first.wardpost("send", "--team", team, "--wait", text="from a pipe\n")
    assert done.stdout.startswith("✓✓ Delivered ")
    assert f"{ann} to #{team}: from a pipe" in second.wardpost("inbox").stdout


def test_two_people_chat(enrol, unique, tmp_path):
    ann, bob = unique("ann"), unique("bob")
    first, second = enrol(ann, "phone"), enrol(bob, "phone")
    screens = []
    for person, other in ((first, bob), (second, ann)):
        folder = tmp_path / other
        folder.mkdir()
        screens.append(Terminal(folder, person.environment, 80, 24, f"{BIN}/wardpost chat {other}"))
    try:
        for screen in screens:
            screen.shows("online")
        screens[0].keys("-l", "are you there?")
        screens[0].keys("Enter")
        screens[1].shows(f"{ann[:14]} are you there?")
        screens[0].shows("are you there?  ✓✓ Read")
        screens[1].keys("Tab", "Tab")
        screens[1].keys("-l", "bed 4")
        screens[1].keys("Enter")
        screens[0].shows(" STAT  bed 4")
    finally:
        for screen in screens:
            screen.close()


def test_a_lost_device_shows_nothing_more(shared, enrol, unique):
    ann, bob = unique("ann"), unique("bob")
    first, lost = enrol(ann, "phone"), enrol(bob, "phone", "--pin", pins=["1234"])
    first.wardpost("send", bob, "a secret", "--wait")
    assert "a secret" in lost.wardpost("inbox").stdout  # open since it was enrolled
    lost.wardpost("lock")
    assert "wrong PIN" in lost.wardpost("history", ann, pins=["0000"], check=77).stderr
    assert "a secret" in lost.wardpost("history", ann, pins=["1234"]).stdout
    shared.ctl("device", "lock", f"{bob}/phone")
    wait_until(lambda: "contact your administrator" in lost.wardpost("status").stdout, 30, "the device knows that it is locked")
    done = lost.wardpost("history", ann, pins=["1234"], check=77)
    assert "secret" not in done.stdout and "contact your administrator" in done.stderr
    shared.ctl("device", "unlock", f"{bob}/phone")
    assert "a secret" in lost.wardpost("history", ann, pins=["1234"]).stdout  # at once: whoever opens it makes it look
    shared.ctl("device", "lock", f"{bob}/phone")
    found = enrol(bob, "laptop")
    first.wardpost("send", bob, "to the new one", "--wait")
    assert re.search(r"to the new one\n$", found.wardpost("inbox").stdout)
    assert "safety number changed" in first.wardpost("contacts").stdout
