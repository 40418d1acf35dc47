"""Replies, forwards and pages that are not done, as people see them in a terminal."""

from collections.abc import Callable
from contextlib import closing

import pytest

from conftest import BIN, Playground, wait_until
from enrolled import Agent, await_plan
from persons import Person, Terminal
from rawmqtt import Device

People = Callable[..., Agent]


def arrived(agent: Agent, chat: str, text: str) -> dict:
    what = f"{text} in {agent.home.name}"
    return wait_until(lambda: [each for each in agent.chat(chat) if each["text"] == text], 60, what)[0]


def prints(agent: Agent, part: str, *words: str) -> str:
    def output() -> str:
        text = Person(agent.home).wardpost(*words).stdout
        return text if part in text else ""

    return wait_until(output, 60, f"{part} in {agent.home.name}")


def window(agent: Agent, peer: str) -> closing[Terminal]:
    line = f"{BIN}/wardpost chat {peer}"
    return closing(Terminal(agent.home, Person(agent.home).environment, 80, 24, line))


@pytest.mark.slow
def test_a_page_is_passed_on_answered_forwarded_and_done(playground: Playground, people: People) -> None:
    ann, ben, cem, dee = map(people, ("ann", "ben", "cem", "dee"))
    for words in (
        "policy set stat_deadline_s 3600", "role add cardio", "role eligible cardio ben cem dee",
        "role escalate cardio cem", "role assign cardio ben --until 12h", "role add renal",
    ):
        playground.ctl(*words.split())
    nurse, cover, successor = (Person(agent.home).wardpost for agent in (ann, cem, dee))
    await_plan(ann, "%cardio", "ben", "cem")
    page = ann.send("%cardio", "bed 4 is bleeding", lane="stat")["id"]

    with window(ben, "ann") as screen:
        screen.shows("Ctrl-G acknowledge  ann to %cardio: bed 4 is bleeding")
        screen.keys("Sorry, I cannot come", "Enter")
        screen.shows("Ctrl-G send and take it  Ctrl-R send and pass it on")
        screen.keys("C-r")
        screen.shows("you declined")
    arrived(ann, "%cardio", "Sorry, I cannot come")
    arrived(cem, "@ann", "bed 4 is bleeding")
    assert "[✓ acknowledged by cem (cover)]" in cover("ack", page).stdout
    assert "this goes to ann" in cover("send", "--reply-to", page, "How much?").stderr
    question = arrived(ann, "%cardio", "How much?")["id"]
    assert question in nurse("history", "%cardio", "--ids").stdout
    assert "this goes to cem, ben\n" in nurse("send", "--reply-to", question, "A lot").stderr
    assert "ann to cem, ben: A lot" in prints(cem, "┌ you: How much?\n", "history", "ann")
    arrived(ben, "@ann", "A lot")

    assert "sent only to ann; to answer ann, ben" in cover("send", "ann", "on my way").stderr
    arrived(ann, "%cardio", "on my way")
    cover("send", "ben", "newer")
    assert "not done" in cover("chats").stdout.splitlines()[0]
    cover("role", "cardio", "take")
    assert f"wardpost forward {page} dee" in cover("role", "cardio", "give", "dee").stdout
    with window(ann, "%cardio") as screen:
        screen.shows("Ctrl-S also send to dee, who holds %cardio now")
        screen.keys("C-q")
        screen.shows("Ctrl-Q quote an older one")
        screen.keys("Thanks")
        screen.shows("to cem, ben routine> Thanks")
        screen.keys("Enter")
        assert arrived(cem, "@ann", "Thanks")["quote"]["text"] == "on my way"

    assert "nobody holds %renal" in cover("forward", page, "%renal", check=65).stderr
    cover("forward", page, "#icu", check=64)
    cover("send", "--reply-to", "4", "what?", check=64)
    assert "%cardio is held by dee\n" in cover("forward", page, "%cardio", "yours", "now").stderr
    arrived(dee, "@ann", "yours now")
    prints(dee, "ann to %cardio, passed on by cem: STAT bed 4 is bleeding", "history", "ann")
    prints(ann, "[forwards the page to dee]", "history", "%cardio")
    prints(dee, f"wardpost done {page}", "done")
    with window(dee, "") as screen:
        screen.shows("not done")
        screen.keys("Enter")
        screen.shows("Ctrl-T done")
    assert "[marked done by dee]" in successor("done", page).stdout
    assert "no pages" in successor("done").stderr
    prints(ann, "marked done by dee", "status", page)


@pytest.mark.slow
def test_an_answer_to_one_page_of_a_team_stays_with_that_page(playground: Playground, people: People) -> None:
    ann, ben, cem, dee = map(people, ("ann", "ben", "cem", "dee"))
    playground.ctl("team", "add", "icu")
    playground.ctl("team", "member", "add", "icu", "cem")
    playground.ctl("team", "senders", "icu", "anyone")
    member = Person(cem.home).wardpost
    with Device(playground.endpoint(), *playground.add_person("lab")) as lab:
        assert lab.publish("", b"K 2.1", topic="wp/v1/team/icu").code == 0
    member("forward", arrived(cem, "#icu", "K 2.1")["id"], "dee")
    arrived(dee, "@lab", "K 2.1")
    ann.ask("send", team="icu", text="bed 7")
    ben.ask("send", team="icu", text="bed 2")
    arrived(cem, "#icu", "bed 7")
    said = member("send", "--reply-to", arrived(cem, "#icu", "bed 2")["id"], "stop the heparin").stderr
    assert [name for name in ("ann", "ben", "dee") if f"also goes to {name}" in said] == ["ben"]
    arrived(ben, "#icu", "stop the heparin")
    said = member("send", "#icu", "for an hour", "--reply").stderr
    assert "also goes to ben" in said and "does not go to ann" in said
    assert arrived(ben, "#icu", "for an hour")["page"]["from"] == "ben"
