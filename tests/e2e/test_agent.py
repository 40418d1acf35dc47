"""Persons' devices against a cluster: what is sent arrives once and in order, whatever is killed or cut, and is readable nowhere else."""
import contextlib
import json
import os
import pathlib
import re
import shutil
import sqlite3
import subprocess
import time

import pytest

from conftest import BIN, SLOW, need_program, run, wait_until
from rawmqtt import Device
from enrolled import Agent, enrol, found_in, memory_kib, whole

SECRET = "the patient in bed 4 has a name"


def test_two_people_talk_and_nobody_else_can_read_it(playground, people, tmp_path):
    ann, bob = people("ann"), people("bob")
    ann.online(), bob.online()
    ann.send("bob", SECRET)
    wait_until(lambda: ann.states("@bob") == ["delivered"], 20, "bob has it")
    message, = bob.chat("@ann")
    assert (message["text"], message["from"], message["sealing"], message["state"]) == (SECRET, "ann", "device", "new")
    bob.ask("read", chat="@ann")
    bob.send("ann", "on my way", lane="stat")
    wait_until(lambda: ann.states("@bob") == ["read", "new"], 20, "ann sees that it was read, and the answer")
    contact, = ann.ask("contacts")["contacts"]
    assert contact["safety"] == bob.ask("contacts")["contacts"][0]["safety"] and len(contact["safety"].replace(" ", "")) == 60
    ann.stop(), bob.stop()
    playground.down()
    assert found_in(tmp_path, SECRET) == [] and found_in(playground.dir, SECRET) == []


def test_stop_and_lock_do_not_start_an_agent_that_was_killed(people):
    ann = people("ann")
    ann.online()
    ann.kill()
    left = (ann.home / "agent.sock").stat()
    for verb in ("stop", "lock"):
        run("wardpost", "--home", ann.home, verb, check=0)
        assert (ann.home / "agent.sock").stat() == left  # a new agent would have replaced it


def test_messages_wait_for_the_network_and_leave_in_order(playground, people):
    ann, bob = people("ann"), people("bob")
    ann.online()
    ann.send("bob", "0")
    wait_until(lambda: bob.texts("@ann") == ["0"], 20, "the first one is there")
    wait_until(lambda: ann.states("@bob") == ["delivered"], 20, "ann knows it")
    playground.kill("gateway-1")
    wait_until(lambda: not ann.ask("state")["online"], 20, "ann is offline")
    for number in range(1, 20):
        ann.send("bob", str(number))
    ann.restart()
    assert ann.ask("state")["waiting"] == 19
    playground.start("gateway-1")
    wait_until(lambda: ann.states("@bob") == ["delivered"] * 20, 40, "everything is delivered")
    whole(bob.texts("@ann"), 20)


@pytest.mark.full
@pytest.mark.parametrize("skew_ms", [3600_000, -3600_000])
def test_a_device_whose_clock_is_wrong_by_an_hour_works(playground, people, skew_ms):
    """From its enrolment on; others see the true time of what it sent."""
    ann, bob = people("ann", skew_ms=skew_ms), people("bob")
    ann.send("bob", "one")
    wait_until(lambda: bob.texts("@ann") == ["one"], 20, "bob has it")
    bob.send("ann", "two")
    wait_until(lambda: ann.texts("@bob") == ["one", "two"], 20, "ann has the answer")
    assert all(abs(message["time"] / 1000 - time.time()) < 60 for message in bob.chat("@ann") + ann.chat("@bob"))
    assert "wp-error=clock" not in ann.log()


@pytest.mark.full
def test_a_first_message_opens_after_weeks_in_the_queue(playground, people):
    """Its sender used keys that the device replaces when it comes back. All clocks are then 20 days ahead."""
    ann, bob = people("ann"), people("bob")
    ann.online(), bob.online()
    bob.stop()
    ann.send("bob", "it waited", ttl=30 * 86400)
    wait_until(lambda: ann.states("@bob") == ["sent"], 20, "the cluster has it")
    ann.stop()
    later_ms = 20 * 86400_000
    for node in ("gateway-1", "router-1"):
        playground.kill(node)
    for node in ("router-1", "gateway-1"):
        playground.start(node, "--env", f"WARDPOST_CLOCK_SKEW_MS={later_ms}")
    for agent in (bob, ann):
        agent.skew_ms = later_ms
        agent.start()
    wait_until(lambda: bob.texts("@ann") == ["it waited"], 30, "bob can read it")
    wait_until(lambda: ann.states("@bob") == ["delivered"], 20, "ann knows it")


@pytest.mark.full
def test_a_new_device_gets_what_comes_next_and_what_is_sent_elsewhere(playground, people):
    ann, phone = people("ann"), people("bob")
    ann.online()
    ann.send("bob", "before")
    wait_until(lambda: phone.texts("@ann") == ["before"], 20, "the phone has it")
    desk = people("bob", "desk")
    desk.online()
    ann.send("bob", "after")
    wait_until(lambda: desk.texts("@ann") == ["after"], 20, "the new device has it")
    desk.send("ann", "from the desk")
    wait_until(lambda: phone.texts("@ann") == ["before", "after", "from the desk"], 20, "the phone shows it too")
    assert phone.chat("@ann")[-1]["mine"]
    assert phone.ask("state")["others"] == ["desk"]
    assert "your other devices: desk; " in run("wardpost", "status", "--home", phone.home, check=0).stdout
    assert ann.ask("contacts")["contacts"][0]["changed"]
    phone.ask("read", chat="@ann")
    wait_until(lambda: desk.ask("state")["unread"] == 0, 20, "what was read on the phone is read")


@pytest.mark.full
@pytest.mark.parametrize("writer", ["ann", "hal"])
@pytest.mark.parametrize("had_a_device", [False, True])
def test_a_first_device_is_no_change_of_the_safety_number(playground, people, writer, had_a_device):
    """Ann sees Hal without devices, then he enrols. She is warned only if she knew an earlier device of his."""
    ann = people("ann")
    if had_a_device:
        people("hal", "old")
        ann.send("hal", "to the old device")
        wait_until(lambda: ann.states("@hal") == ["delivered"], 20, "the old device has it")
        playground.ctl("device", "revoke", "hal/old")
    else:
        playground.ctl("enrol", "hal")
    refusal = run("wardpost", "--home", ann.home, "send", "hal", "too early", "--wait", check=None).stderr
    assert "Not delivered: call. It was refused: this person has no phone with Wardpost" in refusal
    hal = people("hal")
    sender, recipient, to, chat = (ann, hal, "hal", "@ann") if writer == "ann" else (hal, ann, "ann", "@hal")
    sender.send(to, "hello")
    wait_until(lambda: "hello" in recipient.texts(chat), 20, "it arrives")
    contact, = ann.ask("contacts")["contacts"]
    assert "phone" in contact["devices"] and contact["changed"] == had_a_device


@pytest.mark.full
def test_a_team_has_a_message_and_its_sender_knows_who(playground, people):
    ann, bob, cem = people("ann"), people("bob"), people("cem")
    playground.ctl("team", "add", "icu")
    for user in ("ann", "bob", "cem"):
        playground.ctl("team", "member", "add", "icu", user)
    ann.online()
    ann.send("#icu", "hello")
    wait_until(lambda: ann.states("#icu") == ["delivered"], 20, "everybody has it")
    assert {row["person"]: row["state"] for row in ann.chat("#icu")[0]["people"]} == {"bob": "delivered", "cem": "delivered"}
    assert bob.texts("#icu") == cem.texts("#icu") == ["hello"]


def test_machines_and_people_write_to_each_other(playground, people):
    """What an integration sends is sealed by its gateway; what it gets is plain, and the person sees both."""
    ann = people("ann")
    pump = playground.add_person("pump")
    ann.online()
    with Device(playground.endpoint(), *pump) as device:
        device.subscribe()
        assert device.publish("ann", "pressure is low").code == 0
        wait_until(lambda: ann.texts("@pump") == ["pressure is low"], 20, "ann is told")
        assert ann.chat("@pump")[0]["sealing"] == "gateway"
        ann.ask("read", chat="@pump")
        ann.send("pump", "seen")
        wait_until(lambda: ann.states("@pump")[1] == "refused", 20, "it is not said in the clear unasked")
        ann.ask("plain", id=ann.chat("@pump")[1]["id"])
        assert device.take().payload == b"seen"
    wait_until(lambda: ann.chat("@pump")[1]["state"] == "delivered", 20, "the pump has it")
    assert ann.chat("@pump")[1]["sealing"] == "plain"


@pytest.mark.full
def test_an_alarm_of_a_machine_reaches_the_people_of_a_team(playground, people):
    """Its gateway encrypts it for each of them."""
    ann, bob = people("ann"), people("bob")
    pump = playground.add_person("pump")
    playground.ctl("team", "add", "icu")
    playground.ctl("team", "member", "add", "icu", "ann", "bob", "pump")
    bob.online()
    with Device(playground.endpoint(), *pump) as device:
        assert device.publish("icu", "pressure is low", topic="wp/v1/team/icu").code == 0
    for person in (ann, bob):
        wait_until(lambda: person.texts("#icu") == ["pressure is low"], 20, "everybody is told")
        message, = person.chat("#icu")
        assert (message["from"], message["sealing"]) == ("pump", "gateway")


def test_a_stat_message_starts_the_program_of_its_person(people, tmp_path):
    """Told who and where, never what; once for many at the same moment; a broken one is logged and harms nothing."""
    ann, bob = people("ann"), people("bob")
    rung, program = tmp_path / "rung", tmp_path / "ring"
    program.write_text(f'#!/bin/sh\necho "$#:$*" >> {rung}\nexit 3\n')
    program.chmod(0o755)
    (bob.home / "settings").write_text(json.dumps({"alert": str(program)}))
    bob.restart()
    begin = time.monotonic()
    ann.send("bob", "routine")
    ann.send("bob", SECRET, lane="stat")
    wait_until(rung.exists, 20, "the program ran")
    for number in range(30):
        ann.send("bob", str(number), lane="stat")
    wait_until(lambda: len(bob.texts("@ann")) == 32, 30, "all are there")
    arrivals_s = time.monotonic() - begin
    time.sleep(3)  # in which a run for each message would show
    wait_until(lambda: rung.read_text().count("\n") >= 2 and "alert_failed" in bob.log(), 20, "the second run")
    lines = rung.read_text().splitlines()
    assert len(lines) <= 3 + arrivals_s, "at most one run in a second"
    for line in lines:
        told, when = line.rsplit(" ", 1)
        assert told == "4:ann stat " and abs(time.time() - int(when)) < 120
    program.unlink()
    ann.send("bob", "once more", lane="stat")
    wait_until(lambda: "ENOENT" in bob.log(), 20, "its lack is logged")
    assert bob.ask("state")["online"]


def test_a_device_locked_by_the_administrator_forgets_its_keys_and_comes_back(playground, people):
    ann, bob = people("ann"), people("bob")
    ann.online(), bob.online()
    playground.ctl("device", "lock", "bob/phone")
    wait_until(lambda: bob.ask("state")["refused"] == "locked", 20, "bob's device knows")
    assert bob.ask("state")["locked"]
    bob.ask("chats", error="locked")
    ann.send("bob", "for later")
    playground.ctl("device", "unlock", "bob/phone")
    wait_until(lambda: not bob.ask("state")["refused"], 10, "whoever asks makes it try again at once")
    wait_until(lambda: bob.texts("@ann") == ["for later"], 30, "what came meanwhile is there")


def test_a_device_that_was_removed_shows_nothing_more(playground, people):
    """Also one that was offline meanwhile; a wrong secret alone closes nothing."""
    ann, bob = people("ann"), people("bob")
    ann.online(), bob.online()
    ann.send("bob", SECRET)
    wait_until(lambda: bob.texts("@ann") == [SECRET], 20, "bob has it")
    ann.stop()
    for user in ("ann", "bob"):
        playground.ctl("device", "revoke", f"{user}/phone")
    wait_until(lambda: bob.ask("state")["locked"], 10, "the one that was online is closed")
    ann.start()
    wait_until(lambda: ann.ask("state")["locked"], 10, "and the other when it connects again")
    for person in (ann, bob):
        assert person.ask("state")["refused"] == "removed"
        assert "ask your administrator for a new enrolment link" in person.ask("chats", error="removed")["message"]
        done = run("wardpost", "history", "bob", "--home", person.home)
        assert done.returncode == 77 and "new enrolment link" in done.stderr and SECRET not in done.stdout
        assert "new enrolment link" in run("wardpost", "status", "--home", person.home, check=0).stdout


@pytest.mark.full
def test_a_pin_opens_nothing_of_a_removed_device(playground, people):
    ann = people("ann")
    ann.ask("pin", new="2468")
    ann.online()
    ann.stop()
    playground.ctl("device", "revoke", "ann/phone")
    ann.start()
    assert "new enrolment link" in ann.ask("unlock", pin="2468", error="removed")["message"]


@pytest.mark.full
def test_a_used_token_closes_nothing(playground, people):
    """The cluster refuses it as it refuses a device that it does not know."""
    ann = people("ann")
    ann.online()
    ann.stop()
    told = ann.home / "clock"  # the time of the last token
    told.write_bytes(int(time.time() * 1000 + 60_000).to_bytes(8, "little"))
    ann.start()
    ann.online()
    ann.stop()
    told.unlink()  # the next ones are earlier
    ann.start()
    wait_until(lambda: "unknown device" in ann.ask("state")["why"], 20, "it is refused")
    time.sleep(3)
    assert not ann.ask("state")["locked"] and ann.ask("state")["refused"] == ""


def test_a_pin_opens_the_store(playground, people):
    ann = people("ann")
    ann.ask("lock", error="invalid")
    ann.ask("pin", new="12", error="invalid")
    ann.ask("pin", new="2468")
    ann.send("bob", "x")
    ann.ask("lock")
    ann.ask("chats", error="wrong-pin")
    ann.ask("unlock", pin="1357", error="wrong-pin")
    ann.restart()
    assert ann.ask("state")["locked"] and ann.ask("state")["pin"]
    ann.ask("unlock", pin="2468")
    assert ann.texts("@bob") == ["x"]
    ann.online()


@pytest.mark.full
def test_the_cluster_says_how_long_a_pin_is(playground, people, tmp_path):
    ann = people("ann")
    playground.ctl("policy", "set", "pin_length_min", "8")
    playground.ctl("policy", "set", "pin_length_min", "3", check=65)
    ann.restart()  # it asks when it connects
    ann.online()
    wait_until(lambda: "at least 8 characters;" in ann.ask("pin", new="12", error="invalid")["message"], 20, "it was told")
    assert "too long" in ann.ask("pin", new="1" * 129, error="invalid")["message"]
    ann.ask("pin", new="üüüü", error="invalid")  # characters, not bytes
    ann.ask("pin", new="24681357")
    ann.ask("lock")
    ann.ask("pin", old="24681357", new="13572468", error="wrong-pin")  # closed, it does not know what is needed
    ann.ask("unlock", pin="24681357")
    ann.ask("pin", old="24681357", new="2468", error="invalid")

    link = playground.ctl_json("enrol", "bob")["link"]
    reading, writing = os.pipe()
    os.write(writing, b"2468\n")
    os.close(writing)
    home = tmp_path / "bob"
    done = run("wardpost", "--home", home, "enrol", link, "--pin", env={**os.environ, "WARDPOST_PIN_FD": str(reading)}, pass_fds=[reading])
    os.close(reading)
    assert done.returncode != 0 and "at least 8 characters. To set one, run: wardpost pin" in done.stderr
    assert "no PIN is set" in run("wardpost", "--home", home, "status", check=0).stdout
    run("wardpost", "--home", home, "stop", check=0)


def test_a_required_pin_must_be_set_before_reading_or_sending(playground, people, tmp_path):
    ann, bob = people("ann"), people("bob")
    bob.online()
    playground.ctl("policy", "set", "pin_required", "on")

    def told():
        ann.restart()  # it asks when it connects
        ann.online()
        return ann.ask("state")["pin_required"]
    wait_until(told, 30, "ann knows the policy")
    ann.ask("send", to="bob", text="x", error="pin-required")
    done = run("wardpost", "--home", ann.home, "chats", check=77)
    assert "requires a PIN" in done.stderr and "wardpost pin" in done.stderr
    bob.send("ann", SECRET)
    wait_until(lambda: ann.ask("state")["unread"] == 1, 20, "it still receives")
    ann.ask("messages", chat="@bob", error="pin-required")

    ann.ask("pin", new="2468")
    assert ann.texts("@bob") == [SECRET]
    ann.ask("pin", old="2468", new="", error="pin-required")

    link = playground.ctl_json("enrol", "cat")["link"].replace("wardpost://enrol/", "https://ward.example/#")
    done = run("wardpost", "--home", tmp_path / "cat", "enrol", link, "--device", "desk", check=77)
    assert "registered as cat/desk" in done.stderr and "requires a PIN" in done.stderr


@pytest.mark.full
def test_a_device_that_is_offline_for_too_long_locks_itself(playground, people):
    """Then the PIN alone opens nothing: the cluster has the other half of the key."""
    ann = people("ann")
    ann.ask("pin", new="2468")
    ann.stop()
    (ann.home / "settings").write_text('{"lease_s": 3}')
    ann.start()
    ann.ask("unlock", pin="2468")
    ann.online()
    ann.send("bob", "x")
    time.sleep(4)
    assert ann.texts("@bob") == ["x"]  # online it stays open
    playground.kill("gateway-1")
    wait_until(lambda: ann.ask("state")["lease_ends"] > 0 or ann.ask("state")["locked"], 20, "the lease runs")
    wait_until(lambda: ann.ask("state")["locked"], 20, "it locks itself")
    ann.ask("chats", error="wrong-pin")
    assert ann.ask("unlock", pin="2468", error="unavailable")["message"]
    playground.start("gateway-1")
    ann.ask("unlock", pin="2468")
    assert ann.texts("@bob") == ["x"]


@pytest.mark.full
def test_a_closed_store_needs_the_cluster_as_soon_as_an_open_one(playground, people):
    """Neither a lock nor the PIN begins the time anew that the cluster's half of the key is kept."""
    ann = people("ann")
    ann.ask("pin", new="2468")
    ann.stop()
    (ann.home / "settings").write_text('{"lease_s": 12}')
    ann.start()
    ann.ask("unlock", pin="2468")
    ann.online()
    playground.kill("gateway-1")
    wait_until(lambda: ann.ask("state")["lease_ends"] > 0, 20, "the lease runs")
    ends = ann.ask("state")["lease_ends"]
    ann.ask("lock")
    ann.ask("unlock", pin="2468")
    ann.ask("lock")
    assert abs(ann.ask("state")["lease_ends"] - ends) < 1000
    wait_until(lambda: ann.ask("state")["lease_ends"] == 0, 20, "it is over")
    ann.ask("unlock", pin="2468", error="unavailable")


@pytest.mark.full
def test_wrong_pins_are_counted_by_the_cluster(playground, people):
    ann = people("ann")
    ann.ask("pin", new="2468")
    ann.ask("lock")
    playground.kill("gateway-1")
    for _ in range(3):
        ann.ask("unlock", pin="1357", error="wrong-pin")
    ann.ask("unlock", pin="2468", error="unavailable")
    playground.start("gateway-1")
    ann.ask("unlock", pin="2468")
    ann.online()


@pytest.mark.full
def test_a_copied_home_is_told_and_does_not_keep_the_cluster_busy(people):
    """Both are one device, and each connection ends the other's."""
    ann = people("ann")
    ann.online()
    ann.stop()
    shutil.copytree(ann.home, ann.home.with_name("copy"), ignore=shutil.ignore_patterns("*.sock", "*.log"))
    ann.start()
    ann.online()
    copy = Agent(ann.home.with_name("copy"))
    try:
        wait_until(lambda: "its data may have been copied" in ann.ask("state")["why"], 20, "the person is told")
        time.sleep(10)
        assert copy.log().count("event=online") < 15
    finally:
        copy.stop()


@pytest.mark.full
def test_programs_start_the_agent_that_they_need(playground, people, tmp_path):
    """With a PIN, which a script gives by a descriptor; each program finds the agent stopped, killed or there."""
    bob = people("bob")
    home = tmp_path / "ann"
    link = playground.ctl_json("enrol", "ann")["link"]

    def wardpost(*words, pin=None, check=0):
        reading, writing = os.pipe()
        os.write(writing, f"{pin}\n{pin}\n".encode() if pin else b"")
        os.close(writing)
        environment = {**os.environ, "WARDPOST_HOME": str(home), **({"WARDPOST_PIN_FD": str(reading)} if pin else {})}
        try:
            return run("wardpost", *words, check=check, env=environment, pass_fds=[reading])
        finally:
            os.close(reading)

    wardpost("enrol", link, "--device", "phone", "--pin", pin="2468")
    try:
        wardpost("send", "bob", "one", pin="2468")
        wardpost("send", "bob", "two")  # the agent is there and open
        wardpost("stop")
        assert wardpost("send", "bob", "no", pin="1357", check=None).returncode == 77
        wardpost("stop", pin="1357")  # It does not try the PIN.
        wardpost("send", "bob", "three", pin="2468")
        wait_until(lambda: bob.texts("@ann") == ["one", "two", "three"], 20, "bob has all of them")
    finally:
        wardpost("stop")


def test_links_are_good_for_one_device(playground, people, tmp_path):
    link = playground.ctl_json("enrol", "ann")["link"]
    run("wardpost", "enrol", link, "--home", tmp_path / "a", check=0)
    run("wardpost", "stop", "--home", tmp_path / "a", check=0)
    done = run("wardpost", "enrol", link, "--home", tmp_path / "b")
    assert done.returncode != 0 and "used" in done.stderr
    done = run("wardpost", "enrol", link, "--home", tmp_path / "a")
    assert done.returncode != 0 and "--home" in done.stderr


@pytest.mark.full
def test_two_machines_of_one_name_are_two_devices(playground, people, tmp_path):
    def enrolled(home, link, *words, check=0):
        done = run("wardpost", "enrol", link, "--home", tmp_path / home, *words, check=check)
        run("wardpost", "stop", "--home", tmp_path / home, check=None)
        return done

    first, second, third = (playground.ctl_json("enrol", "ann")["link"] for _ in range(3))
    enrolled("a", first)
    enrolled("b", second)
    one, two = sorted((row["device"] for row in playground.ctl_json("device", "list", "ann")["devices"]), key=len)
    assert two == one + "-2"
    done = enrolled("c", third, "--device", one.split("/")[-1], check=None)
    assert done.returncode != 0 and "--device" in done.stderr
    enrolled("c", third, "--device", "tablet")  # the link is still good, and the home takes the other name


@pytest.mark.full
def test_an_agent_is_small(playground, people):
    """20 MiB at rest; a sanitizer build is another thing."""
    ann = people("ann")
    ann.online()
    time.sleep(2)
    assert SLOW > 1 or memory_kib(ann.process) < 20 * 1024


@pytest.mark.full
def test_an_idle_device_sends_nothing_but_its_keep_alive(make_playground, tmp_path):
    """For the battery: question, answer and TCP's acknowledgement, each time within the keep-alive; and it sleeps in between."""
    keep_alive_s = 4
    playground = make_playground(settings={"gateway-1": {"limits.keep_alive_max_s": keep_alive_s}})
    ann = enrol(playground, tmp_path / "ann", "ann", "phone")
    ann.online()

    def packets(kind):
        host, port = playground.endpoint()
        text = run(need_program("ss"), "-tin", f"dport = :{port}", check=0).stdout
        return sum(int(count) for count in re.findall(rf" {kind}_(?:out|in):(\d+)", text))

    def wakes():
        return sum(int(re.search(r"\nvoluntary_ctxt_switches:\s*(\d+)", path.read_text()).group(1))
                   for path in pathlib.Path(f"/proc/{ann.process.pid}/task").glob("*/status"))

    time.sleep(6)  # what it asks the cluster when it begins
    begin, before, awake = time.monotonic(), (packets("data_segs"), packets("segs")), wakes()
    time.sleep(24)
    with_data, in_all, woken = packets("data_segs") - before[0], packets("segs") - before[1], wakes() - awake
    exchanges = (time.monotonic() - begin) / (keep_alive_s * 3 / 4) + 1
    assert 2 * 5 <= with_data <= 2 * exchanges
    assert in_all <= 4 * exchanges  # The kernel acknowledges a question separately if its answer takes over 40 ms.
    assert woken <= 3 * exchanges + 6
    ann.stop()


@pytest.mark.full
@pytest.mark.parametrize("pin", ["", "4711"])
def test_a_store_of_a_newer_version_is_refused_and_kept(playground, people, tmp_path, pin):
    """The person is told why, and the messages are still there for the program that can open them."""
    ann, _ = people("ann"), people("bob")
    ann.online()
    ann.send("bob", "still here")
    if pin:
        ann.ask("pin", new=pin)
    ann.stop()
    store = ann.home / "store.db"
    with contextlib.closing(sqlite3.connect(store)) as database:
        version, = database.execute("PRAGMA user_version").fetchone()
        database.execute(f"PRAGMA user_version = {version + 1}")
    before = store.read_bytes()
    if pin:
        ann.start()
        told = ann.ask("unlock", pin=pin, error="version")["message"]
        ann.stop()
    else:
        told = run("wardpost", "inbox", "--home", ann.home, check=69).stderr
    assert "created by a newer version of Wardpost" in told
    (ann.home / "identity").rename(tmp_path / "identity")  # Enrolment replaces the store of such a home.
    done = run("wardpost", "enrol", playground.ctl_json("enrol", "ann")["link"], "--home", ann.home, check=65)
    assert "created by a newer version of Wardpost" in done.stderr
    assert store.read_bytes() == before
    (tmp_path / "identity").rename(ann.home / "identity")
    with contextlib.closing(sqlite3.connect(store)) as database:
        database.execute(f"PRAGMA user_version = {version}")
    ann.start()
    ann.ask("unlock", pin=pin)
    assert ann.texts("@bob") == ["still here"]


def test_an_enrolment_says_once_that_it_is_retrying(playground, tmp_path):
    link = re.search(r"wardpost://\S+", playground.ctl("enrol", "ann").stdout).group()
    home = tmp_path / "ann"
    playground.kill("gateway-1")
    try:
        with subprocess.Popen([BIN / "wardpost", "--home", home, "enrol", link], stderr=subprocess.PIPE, text=True) as process:
            assert process.stderr.readline() == "wardpost: cannot reach the server; retrying for up to 30 seconds\n"
            playground.start("gateway-1")
            assert process.communicate(timeout=60 * SLOW)[1] == "" and process.returncode == 0
    finally:
        run("wardpost", "--home", home, "stop", check=None)


@pytest.mark.full
@pytest.mark.parametrize("node", ["router-1", "gateway-1"])
def test_an_outage_is_reported_in_plain_words(playground, people, node):
    """A person cannot act on the gateway's own reason, or on the socket error."""
    ann = people("ann")
    ann.online()
    playground.kill(node)
    wait_until(lambda: "Service unavailable. If it is urgent, call." in run("wardpost", "status", "--home", ann.home).stdout,
               60, "the person is told")
