"""A message to a role, and its text along a whole escalation, with real servers and devices."""

import json
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest

from conftest import BIN, Playground, wait_until
from enrolled import Agent, await_plan, back_up, found_in
from persons import Person, Terminal
from photos import PHOTO
from rawmqtt import Device

People = Callable[..., Agent]
CANARY = "CANARY: K 6.8 in bed 4"


def page(agent: Agent, chat: str, text: str) -> dict:
    what = f"{text} in {agent.home.name}"
    return wait_until(lambda: [each for each in agent.chat(chat) if each["text"] == text], 60, what)[0]


def notice(device: Device, message: str, state: str) -> dict:
    while True:
        heard = json.loads(device.take(timeout=60).payload)
        if (heard["id"], heard["state"]) == (message, state):
            return heard


def test_the_text_goes_down_the_chain_and_is_on_no_disk(
    playground: Playground, people: People, tmp_path: Path
) -> None:
    """Only declines move it on, so that no timer is involved."""
    ann, ben, cem, dee = map(people, ("ann", "ben", "cem", "dee"))
    for words in (
        "policy set stat_deadline_s 3600", "team add icu", "team member add icu dee",
        "role add cardio --name Cardiology", "role eligible cardio ben cem", "role escalate cardio cem #icu",
    ):
        playground.ctl(*words.split())
    nurse = Person(ann.home).wardpost
    assert "held by you" in Person(ben.home).wardpost("role", "cardio", "take").stdout
    wait_until(lambda: any("service" in each for each in ben.chat("@wardpost")), 60, "the role is his")
    wait_until(lambda: "%cardio (Cardiology)  held by ben" in nurse("find", "cardiol", check=None).stdout,
               60, "the role in a search")

    nurse("send", "%cardio", "please call")
    assert page(ben, "@ann", "please call")["addressed"]["chat"] == "%cardio"
    ben.ask("send", page=page(ben, "@ann", "please call")["key"], text="in a minute")
    assert page(ann, "%cardio", "in a minute")["from"] == "ben"

    await_plan(ann, "%cardio", "ben", "cem", "dee")
    stat = ann.send("%cardio", CANARY, lane="stat")["id"]
    page(ben, "@ann", CANARY)
    plan = "If nobody answers, it goes to cem, then dee."
    wait_until(lambda: plan in nurse("status", stat).stdout, 60, "the plan")
    ann.kill()
    assert cem.chat("@ann") == []
    ben.ask("decline", id=stat)
    assert page(cem, "@ann", CANARY)["as_cover"]
    back_up(playground.dir, tmp_path / "copy")
    assert dee.chat("@ann") == []
    cem.ask("decline", id=stat)
    chat = f"{BIN}/wardpost chat ann"
    with closing(Terminal(dee.home, Person(dee.home).environment, 80, 24, chat)) as window:
        window.shows(f"STAT  ann to Cardiology: {CANARY}")
        window.keys("C-g")
        window.shows("Taken by you")
    ann.start()
    answer = wait_until(lambda: ann.ask("message", id=stat)["message"].get("acknowledged"), 60, "the answer")
    assert (answer["person"], answer["by"], answer.get("notice_only")) == ("dee", "cover", None)

    # A routine message waits long for the plan, so the gateway has it for the STAT.
    with Device(playground.endpoint(), *playground.add_person("lab")) as lab:
        lab.subscribe("wp/v1/notices/#")
        routine = lab.publish(None, "sample received", topic="wp/v1/role/cardio").user("wp-id")
        assert notice(lab, routine, "routed")["person"] == "ben"
        assert page(ben, "@lab", "sample received")["sealing"] == "gateway"
        stat = lab.publish(None, CANARY, topic="wp/v1/role/cardio/stat").user("wp-id")
        ben.ask("decline", key=page(ben, "@lab", CANARY)["key"])
        cem.ask("acknowledge", key=page(cem, "@lab", CANARY)["key"])
        assert "unread" not in notice(lab, stat, "acknowledged")
        assert lab.publish(None, CANARY, topic="wp/v1/role/nobody").user("wp-error") == "unknown-recipient"

    assert found_in(playground.dir, "cardio") != []
    assert found_in(playground.dir, CANARY) == found_in(tmp_path / "copy", CANARY) == []


@pytest.mark.full
def test_a_reader_passes_the_page_on_once_its_senders_phone_is_removed(
    playground: Playground, people: People
) -> None:
    """Cem becomes the holder and Dee is the cover. Their phones open no key part of a removed device."""
    ann, ben, cem, dee = map(people, ("ann", "ben", "cem", "dee"))
    for words in (
        "policy set stat_deadline_s 3600", "role add cardio", "role eligible cardio ben cem",
        "role escalate cardio dee cem",
    ):
        playground.ctl(*words.split())
    Person(ben.home).wardpost("role", "cardio", "take")
    for name, agent in (("@cem", cem), ("@dee", dee)):
        agent.send("ann", "hello")
        page(ann, name, "hello")
    await_plan(ann, "%cardio", "ben", "cem", "dee")
    stat = ann.send("%cardio", CANARY, lane="stat", photo=PHOTO)["id"]
    page(ben, "@ann", CANARY)
    ann.kill()
    playground.ctl("device", "remove", "ann/phone")
    tablet = people("ann", "tablet")
    for name, agent in (("@cem", cem), ("@dee", dee)):  # They learn of the removal.
        agent.send("ann", "a new device?")
        page(tablet, name, "a new device?")
    Person(cem.home).wardpost("role", "cardio", "take")
    for agent in (cem, dee):
        copy = page(agent, "@ann", CANARY)
        assert copy["passed_by"] and copy["unauthenticated"] and copy["acknowledgeable"] and copy["photo"]
        agent.ask("decline", id=stat)
