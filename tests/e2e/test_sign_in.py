"""A new device finds its owner's recent work, and a shift device leaves none behind."""
import base64
import contextlib
import os
import shutil
import socket
import time

import pytest

from conftest import SLOW, run, wait_until
from enrolled import Agent, await_plan, found_in
from paging import Pager
from persons import Person
from screens import differences, screens_of

PIN = "482913"
NOT_AUTHORIZED = 0x87


def operate(playground, *commands):
    for command in commands:
        playground.ctl(*command.split())


def row(agent, text):
    """Searching opens nothing."""
    found = [each for each in agent.ask("search", text=text, count=1000)["messages"] if each["text"] == text]
    return found[0] if found else {}


def await_row(agent, text, holds=bool):
    def reached():
        found = row(agent, text)
        return found and holds(found) and found
    return wait_until(reached, 30, f"{text!r} on {agent.home.name}")


def await_status(agent, text, code):
    return await_row(agent, text, lambda found: found.get("status", {}).get("code") == code)


def read(agent, text):
    found = await_row(agent, text)
    agent.ask("read", chat=found["chat"], keys=[found["key"]])
    return found


def await_replay(agent):
    agent.online()
    wait_until(lambda: "replaying" not in agent.ask("state"), 30, "the end of the replay")


def await_same(old, new):
    await_replay(new)
    with contextlib.suppress(AssertionError):
        wait_until(lambda: not differences(screens_of(old.ask), screens_of(new.ask)), 20)
    assert differences(screens_of(old.ask), screens_of(new.ask)) == []


def contact(agent, user):
    return next(each for each in agent.ask("contacts")["contacts"] if each["user"] == user)


@pytest.fixture
def sign_in(playground, tmp_path):
    operate(playground, "policy set history_hours 72", "policy set shift_hours 13")
    agents = []

    def make(user, device="shared", **environment):
        link = playground.ctl_json("enrol", user, "--shift", env={**os.environ, **environment})["link"]
        person = Person(tmp_path / f"shared-{len(agents)}")
        person.wardpost("enrol", link, "--device", device, "--pin", pins=[PIN])
        person.wardpost("stop")
        agents.append(Agent(person.path))
        agents[-1].ask("unlock", pin=PIN)
        await_replay(agents[-1])
        return agents[-1]

    yield make
    for agent in agents:
        agent.stop()


def devices(playground, user):
    return [each["device"] for each in playground.admin("GET", f"/v1/users/{user}/devices")["devices"]]


def sign_out(playground, agent):
    """Returns the packet that reports it."""
    user = agent.ask("state")["user"]
    packet = wait_until(lambda: agent.ask("sign-out").get("connect"), 30, "an empty outbox")
    wait_until(lambda: "shared" not in devices(playground, user), 10, "the end of the shift")
    return base64.b64decode(packet)


def connack(playground, packet):
    with socket.create_connection(playground.endpoint(), 30 * SLOW) as line:
        line.sendall(packet)
        return line.makefile("rb").read(4)[3]


def test_a_new_phone_shows_what_the_old_one_shows(playground, people):
    omar = people("omar")  # He is enrolled before the policy, and the others after it.
    operate(playground, "policy set history_hours 72", "policy set stat_deadline_s 600")
    omar.restart()
    noor, ida = people("noor"), people("ida")
    operate(playground, "team add ward", "team member add ward omar noor ida", "role add cardio",
            "role eligible cardio omar", "role assign cardio omar --until 2h")
    await_plan(noor, "%cardio", "omar")
    for number in range(10):
        noor.send("omar", f"canary question {number}")
        read(omar, f"canary question {number}")
        omar.send("noor", f"canary answer {number}")
    # Pages of one rank are listed by their arrival, so these must not cross.
    omar.send("ida", "canary own page", lane="stat")
    ida.ask("take", key=read(ida, "canary own page")["key"])
    await_status(omar, "canary own page", "taken")
    for to, bed, lane in ("omar", 9, "urgent"), ("%cardio", 4, "stat"), ("#ward", 7, "stat"):
        noor.send(to, f"canary bed {bed}", lane=lane)
        await_row(omar, f"canary bed {bed}")
    recalled = noor.send("omar", "canary wrong patient")
    with Pager(playground, *playground.add_person("lab")) as lab:
        assert lab.page("canary potassium", "omar", lane="stat").code == 0
    ida.ask("take", key=read(ida, "canary bed 7")["key"])
    omar.ask("take", key=read(omar, "canary potassium")["key"])
    page = read(omar, "canary bed 4")
    omar.ask("send", page=page["key"], text="canary atropine")
    omar.ask("finish", key=page["key"])
    await_row(omar, "canary wrong patient")
    noor.ask("recall", id=recalled["id"])
    noor.send("omar", "canary still open", lane="stat")
    await_status(noor, "canary bed 4", "done")
    await_row(omar, "canary still open")
    for agent in noor, ida:
        agent.stop()

    new = people("omar", "new")
    await_same(omar, new)
    assert row(new, "canary answer 9")["mine"] and row(new, "canary bed 4")["signed"]
    assert row(new, "canary own page")["status"]["text"] == "Taken by ida"
    assert not row(new, "canary wrong patient")
    assert [page["text"] for page in new.ask("chats")["unacknowledged"]] == ["canary still open"]
    assert any("a new device was set up for you (new)" in text for text in omar.texts("@wardpost"))
    assert new.ask("state")["history_hours"] == 72
    playground.down()
    assert found_in(playground.dir, "canary") == []


@pytest.mark.full
def test_without_the_policy_a_new_phone_starts_empty(playground, people):
    omar, noor = people("omar"), people("noor")
    noor.send("omar", "before")
    await_row(omar, "before")
    new = people("omar", "new")
    noor.send("omar", "after")
    await_row(new, "after")
    assert new.texts("@noor") == ["after"] and omar.texts("@wardpost") == []
    assert not {"history_hours", "shift_hours", "replaying", "until"} & new.ask("state").keys()
    new.ask("sign-out", error="invalid")
    assert "shared devices are off" in playground.ctl("enrol", "omar", "--shift", check=None).stderr


def test_between_two_shifts(playground, people, sign_in):
    omar, cover, priya = people("omar"), people("cover"), people("priya")
    noor = sign_in("noor")
    operate(playground, "user cover noor cover", "policy set stat_deadline_s 600",
            "policy set urgent_deadline_s 600")
    await_plan(omar, "@noor", "cover")
    omar.send("noor", "first shift")
    read(noor, "first shift")
    omar.stop()
    noor.send("omar", "her page", lane="urgent")
    late_packet = sign_out(playground, noor)
    assert noor.ask("state")["refused"] == "removed"
    noor.restart()
    noor.ask("unlock", pin=PIN, error="removed")

    omar.start()
    page = await_row(omar, "her page")
    omar.send("noor", "chat waits")
    omar.send("noor", "urgent between", lane="urgent")
    omar.send("noor", "stat between", lane="stat")
    await_row(cover, "stat between")
    returned = await_status(omar, "urgent between", "unanswered")
    await_row(omar, "urgent between",
              lambda found: found["status"]["text"] == "noor has signed out: choose somebody")
    assert returned["status"]["failed"]
    assert (returned["warning"], returned["work"]["alert"]) == ("locked", "call")
    assert await_row(omar, "chat waits", lambda found: "warning" in found)["status"]["code"] == "sent"
    omar.ask("forward", key=page["key"], to="priya", text="yours")
    priya.send("noor", "so that she has the device list")
    await_row(priya, "so that she has the device list", lambda found: found["state"] == "sent")
    for reader in omar, priya:
        copy = await_row(reader, "her page")
        assert copy["signed"] and "unauthenticated" not in copy

    noor = sign_in("noor")
    assert noor.ask("state")["device"] == "shared"
    assert row(noor, "first shift")["state"] == "read" and row(noor, "chat waits")["state"] == "new"
    assert row(noor, "her page")["mine"]
    await_status(omar, "chat waits", "delivered")
    assert connack(playground, late_packet) == NOT_AUTHORIZED and devices(playground, "noor") == ["shared"]
    noor.send("omar", "second shift")
    assert "changed" not in await_row(omar, "second shift") and not contact(omar, "noor")["changed"]
    listed = noor.ask("sign-ins")["sign_ins"]
    assert [(each["current"], "ended" in each) for each in listed] == [(True, False), (False, True)]


@pytest.mark.full
def test_colleagues_see_that_somebody_has_signed_out(playground, people, sign_in):
    omar, noor = people("omar"), sign_in("noor")

    def marks():
        return [entry.get("signed_out") for entry in (
            omar.ask("directory", text="noor")["people"][0], omar.ask("reach", users=["noor"])["people"][0],
            playground.ctl_json("user", "list", "noor")["users"][0])]

    omar.send("noor", "unread")
    await_status(omar, "unread", "delivered")
    assert marks() == [None] * 3
    sign_out(playground, noor)
    erased = await_row(omar, "unread", lambda found: "signed_out" in found)
    assert erased["state"] == "delivered" and erased["signed_out"]["person"] == "noor"
    assert erased["status"] == {"code": "delivered", "text": "Not read", "note": "noor has signed out"}
    assert marks() == [True] * 3
    assert "[signed out]" in run("wardpost", "find", "noor", "--home", omar.home).stdout
    omar.send("noor", "waits")
    waiting = await_row(omar, "waits", lambda found: found.get("warning") == "locked")
    assert omar.ask("details", key=waiting["key"])["reasons"] == [
        "noor has signed out, and can read it only after signing in again."]

    noor = sign_in("noor")
    await_row(omar, "unread", lambda found: found["status"]["text"] == "Delivered")
    read(noor, "unread")
    await_status(omar, "unread", "read")
    playground.ctl("device", "lock", "noor/shared")
    assert marks() == [None] * 3


@pytest.mark.full
def test_the_holder_of_a_link_can_void_it(playground, people, sign_in, tmp_path):
    omar = people("omar")
    links = [playground.ctl_json("enrol", "noor", "--shift")["link"] for _ in range(2)]
    packets = [base64.b64decode(omar.ask("link", link=link)["connect"]) for link in links]
    assert connack(playground, packets[0].replace(b"noor/link", b"noor/lank")) != NOT_AUTHORIZED
    assert playground.admin("GET", "/v1/users/noor/devices")["links"] == 2
    for _ in range(2):
        assert connack(playground, packets[0]) == NOT_AUTHORIZED
        assert playground.admin("GET", "/v1/users/noor/devices")["links"] == 1
    assert "expired" in run("wardpost", "enrol", links[0], "--home", tmp_path / "late").stderr
    Person(tmp_path / "noor").wardpost("enrol", links[1], "--device", "shared", "--pin", pins=[PIN])
    run("wardpost", "stop", "--home", tmp_path / "noor")
    assert connack(playground, packets[1]) == NOT_AUTHORIZED and devices(playground, "noor") == ["shared"]


@pytest.mark.full
def test_a_shift_ends_without_the_phones_help(playground, people, sign_in):
    people("omar")
    noor = sign_in("noor")
    playground.kill("gateway-1")
    wait_until(lambda: not noor.ask("state")["online"], 30, "the lost connection")
    noor.send("omar", "unsent")
    noor.ask("lock")
    answer = noor.ask("sign-out")
    assert answer["unsent"] == 1 and "connect" not in answer
    packet = base64.b64decode(noor.ask("sign-out", discard=True)["connect"])
    noor.stop()
    playground.start("gateway-1")
    playground.await_ready()
    assert devices(playground, "noor") == ["shared"]
    assert connack(playground, packet) == NOT_AUTHORIZED
    wait_until(lambda: not devices(playground, "noor"), 30, "the end of the shift")

    forgotten = sign_in("noor", WARDPOST_TEST_SHIFT_S=str(round(10 * SLOW)))
    wait_until(lambda: forgotten.ask("state")["refused"] == "removed", 30, "the end on the phone")
    wait_until(lambda: not devices(playground, "noor"), 30, "the end in the cluster")
    assert run("wardpost", "inbox", "--home", forgotten.home).returncode != 0


@pytest.mark.full
def test_sessions_are_ended_from_elsewhere(playground, people, sign_in):
    own = people("noor")
    names = "flat", "desk", "lost", "third", "last"
    flat, _, _, _, last = (sign_in("noor", name) for name in names)
    flat.stop()

    def account():
        return playground.admin("GET", "/v1/users/noor/devices")

    def end(name, **members):
        listed = next(each for each in own.ask("sign-ins")["sign_ins"] if each["device"] == name)
        own.ask("end-session", device=name, id=listed["id"], **members)

    end("flat")
    assert "flat" not in devices(playground, "noor") and "barred_ms" not in account()
    charged = Agent(flat.home)
    try:
        wait_until(lambda: charged.ask("state")["refused"] == "removed", 30, "the end, without a PIN")
        charged.ask("unlock", "removed", pin=PIN)
    finally:
        charged.stop()

    end("lost", missing=True)
    assert [each["device"] for each in account()["devices"] if each["locked"]] == ["lost"]
    open_sessions = [each["device"] for each in own.ask("sign-ins")["sign_ins"] if "ended" not in each]
    assert open_sessions == ["last", "third", "desk", "phone"]
    for name in "desk", "lost":
        playground.ctl("device", "end-session", f"noor/{name}")
    assert "barred_ms" in account()
    own_name = own.ask("state")["device"]
    refused = playground.ctl("device", "end-session", f"noor/{own_name}", check=None)
    assert refused.returncode != 0 and "not a shared device" in refused.stderr

    wait_until(lambda: last.ask("sign-out").get("connect"), 30, "an empty outbox")
    wait_until(lambda: devices(playground, "noor") == [own_name], 10, "the end of both sessions")
    records = [(each["actor"], each["what"], each["of"])
               for each in playground.ctl_json("audit", "search")["records"]]
    assert {(f"noor/{own_name}", "end-session", "noor/flat"), (f"noor/{own_name}", "lock", "noor/lost"),
            ("noor/last", "sign-out", "noor/third")} <= set(records)
    assert ("device end-session", "noor/desk") in [record[1:] for record in records]


@pytest.mark.full
def test_an_extended_session_outlives_its_first_certificate(playground, people, sign_in):
    omar, noor = people("omar"), sign_in("noor", WARDPOST_TEST_SHIFT_S=str(round(15 * SLOW)))
    first = noor.ask("state")
    assert first["ending"] == 2
    noor.send("omar", "before")
    read(omar, "before")
    for user, options in ("omar", ["--shift"]), ("noor", []):
        noor.ask("extend", "denied", link=playground.ctl_json("enrol", user, *options)["link"])
    link = playground.ctl_json("enrol", "noor", "--shift")["link"]
    for _ in range(2):
        noor.ask("extend", link=link)
    state = noor.ask("state")
    assert state["until"] > first["until"] + 12 * 3600 * 1000 and "ending" not in state

    wait_until(lambda: time.time() * 1000 > first["until"] + 1500, 60, "the first end")
    noor.ask("lock")
    noor.ask("unlock", pin=PIN)
    noor.online()
    omar.send("noor", "after")
    noor.send("omar", "still here")
    assert "caution" not in read(noor, "after") and "caution" not in read(omar, "still here")
    assert row(noor, "before") and not contact(omar, "noor")["changed"]
    assert [each["chat"] for each in noor.ask("chats")["chats"]] == ["@omar"]


@pytest.mark.full
def test_pages_follow_somebody_who_has_signed_out(playground, people, sign_in):
    omar, lena, desk, noor = people("omar"), people("lena"), people("desk"), sign_in("noor")
    operate(playground, "policy set default_cover desk", "policy set stat_deadline_s 600",
            "policy set urgent_deadline_s 600")
    with Pager(playground, *playground.add_person("lab")) as lab:
        assert lab.page("potassium 6.1", "noor", lane="stat", alert="k").code == 0
        noor.ask("take", key=read(noor, "potassium 6.1")["key"])
        omar.send("noor", "bed 4", lane="urgent")
        page = read(noor, "bed 4")
        noor.ask("take", key=page["key"])
        noor.ask("forward", key=page["key"], to="lena", text="yours")
        playground.ctl("user", "add", "newcomer")
        noor.send("newcomer", "refused page", lane="urgent")
        await_status(noor, "refused page", "undelivered")
        noor.send("desk", "second page", lane="urgent")
        await_row(desk, "second page")
        noor.ask("forward", key=row(noor, "second page")["key"], to="newcomer", text="refused forward")
        await_status(noor, "refused forward", "undelivered")
        lena.ask("take", key=read(lena, "bed 4")["key"])
        await_row(omar, "bed 4", lambda found: found["status"]["text"] == "Taken by lena")
        operate(playground, f"policy set urgent_deadline_s {round(3 * SLOW)}")
        assert lab.page("unopened result", "noor", lane="urgent").code == 0
        await_row(noor, "unopened result")
        sign_out(playground, noor)
        assert lab.page("potassium 4.1", "noor", lane="stat", alert="k").code == 0
    wait_until(lambda: desk.ask("search", text="unopened result")["messages"], 30, "the fallback's copy")
    omar.ask("send", page=row(omar, "bed 4")["key"], text="give fluids")
    read(lena, "give fluids")
    reply = await_row(omar, "give fluids", lambda found: any(
        each["person"] == "lena" and each["state"] == "read" for each in found["people"]))
    assert "failed" not in reply["status"]
    omar.stop()

    noor = sign_in("noor")
    assert row(noor, "refused page")["status"]["code"] == "undelivered"
    assert not row(noor, "refused forward")  # It never left the other phone, which said so.
    assert "newcomer" not in row(noor, "second page")["status"]["text"]
    assert row(noor, "give fluids")["signed"] and noor.ask("search", text="potassium 4.1")["messages"]


@pytest.mark.full
def test_the_bar_after_a_theft_survives_a_restore(playground, sign_in, tmp_path):
    sign_out(playground, sign_in("noor"))
    playground.ctl("backup", "create", tmp_path / "backup")
    sign_in("noor").stop()
    playground.ctl("device", "lock", "noor/shared")
    journal = playground.dir / "audit-heads"
    wait_until(lambda: "action=lock" in journal.read_text(), 30, "the journal's line")
    playground.down()
    shutil.rmtree(playground.dir / "router-1/data")
    assert "user publish-keys" in playground.ctl("backup", "restore", tmp_path / "backup", "--yes").stdout
    playground.up()
    assert playground.admin("GET", "/v1/users/noor/devices")["barred_ms"]


@pytest.mark.full
def test_a_reply_does_not_fail_for_somebody_who_is_handing_over(playground, people, sign_in):
    omar, lena, noor = people("omar"), people("lena"), sign_in("noor")
    omar.send("noor", "bed 4", lane="urgent")
    noor.ask("forward", key=read(noor, "bed 4")["key"], to="lena", text="yours")
    await_row(omar, "yours")
    sign_out(playground, noor)
    omar.ask("send", page=row(omar, "bed 4")["key"], text="give fluids")
    read(lena, "give fluids")
    reply = await_row(omar, "give fluids", lambda found: "read" in [one["state"] for one in found["people"]])
    assert {each["person"] for each in reply["people"]} == {"noor", "lena"}
    assert "failed" not in reply["status"]
