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
        screen.shows("STAT  ann to %cardio: bed 4 is bleeding")
        screen.keys("C-o")
        screen.shows("to ann reply>")
        screen.keys("Sorry, I cannot come", "Enter")
        screen.shows("Ctrl-G send and take it  Ctrl-Y send without taking")
        screen.keys("C-y", "C-r")
        screen.shows("Waiting for cem")
    arrived(ann, "%cardio", "Sorry, I cannot come")
    arrived(cem, "@ann", "bed 4 is bleeding")
    assert "[Taken by you]" in cover("ack", page).stdout
    assert "this goes to ann" in cover("send", "--reply-to", page, "How much?").stderr
    question = arrived(ann, "%cardio", "How much?")["id"]
    assert question in nurse("history", "%cardio", "--ids").stdout
    assert "this goes to cem\n" in nurse("send", "--reply-to", question, "A lot").stderr
    assert "ann to cem: A lot" in prints(cem, "┌ you: How much?\n", "history", "ann")
    arrived(ben, "@ann", "A lot")

    assert "not a reply to a page" in cover("send", "ann", "on my way").stderr
    assert "page_key" not in arrived(ann, "@cem", "on my way")
    cover("send", "ben", "newer")
    assert f"[Taken by you, Not seen yet]  {page}\n         └ A lot\n" in cover("chats").stdout
    cover("role", "cardio", "take")
    assert f"wardpost forward {page} dee" in cover("role", "cardio", "give", "dee").stdout
    with window(ann, "%cardio") as screen:
        screen.shows("held by dee")
        screen.keys("C-q", "Enter")
        screen.shows("A lot")
        screen.keys("C-q")
        screen.keys("Thanks")
        screen.shows("> Thanks")
        screen.keys("Enter")
        screen.shows("Ctrl-Y send  Tab send urgently")
        screen.keys("C-y")
        assert arrived(cem, "@ann", "Thanks")["quote"]["text"] == "A lot"

    assert "nobody holds %renal" in cover("forward", page, "%renal", check=65).stderr
    cover("forward", page, "#icu", check=64)
    cover("send", "--reply-to", "4", "what?", check=64)
    assert "%cardio is held by dee\n" in cover("forward", page, "%cardio", "yours", "now").stderr
    arrived(dee, "@ann", "yours now")
    prints(dee, "ann to %cardio, forwarded by cem: STAT bed 4 is bleeding", "history", "ann")
    prints(ann, "[Waiting for dee, still with cem]", "history", "%cardio")
    prints(dee, f"wardpost done {page}", "done")
    with window(dee, "") as screen:
        screen.shows("h hand-over")
        screen.keys("h")
        screen.shows("┃  STAT  bed 4 is bleeding")
        screen.keys("C-g")
        screen.shows("Taken by you")
    assert "read what is new" in successor("done", page, check=65).stderr
    successor("inbox")
    assert "[Done]" in successor("done", page).stdout
    assert "no pages" in successor("done").stderr
    prints(ann, "dee finished", "status", page)


@pytest.mark.full
def test_an_answer_to_one_page_of_a_team_stays_with_that_page(playground: Playground, people: People) -> None:
    ann, ben, cem, dee = map(people, ("ann", "ben", "cem", "dee"))
    playground.ctl("team", "add", "icu")
    playground.ctl("team", "member", "add", "icu", "cem")
    playground.ctl("team", "senders", "icu", "anyone")
    member = Person(cem.home).wardpost
    with Device(playground.endpoint(), *playground.add_person("lab")) as lab:
        assert lab.publish("", b"K 2.1", topic="wp/v1/team/icu").code == 0
    member("forward", arrived(cem, "#icu", "K 2.1")["id"], "dee")
    wait_until(lambda: "".join(dee.texts("@cem")).endswith(": K 2.1"), 60, "the page that quotes the result")
    ann.ask("send", team="icu", text="bed 7")
    ben.ask("send", team="icu", text="bed 2")
    arrived(cem, "#icu", "bed 7")
    said = member("send", "--reply-to", arrived(cem, "#icu", "bed 2")["id"], "stop the heparin").stderr
    assert [name for name in ("ann", "ben", "dee") if f"also goes to {name}" in said] == ["ben"]
    arrived(ben, "#icu", "stop the heparin")
    assert "--reply-to ID" in member("send", "#icu", "for an hour", "--reply", check=64).stderr
    assert "for an hour" not in cem.texts("#icu")


@pytest.mark.full
def test_reply_finds_the_only_page_of_the_only_outsider(playground: Playground, people: People) -> None:
    ann, cem = people("ann"), people("cem")
    for words in ("team add icu", "team member add icu cem", "team senders icu anyone"):
        playground.ctl(*words.split())
    member = Person(cem.home).wardpost
    page = ann.send("#icu", "bed 7", lane="urgent")
    arrived(cem, "#icu", "bed 7")
    assert "reply to the page: urgent bed 7" in member("send", "#icu", "coming", "--reply").stderr
    assert arrived(ann, "#icu", "coming")["page_key"] == page["key"]
    ann.send("#icu", "bed 2", lane="urgent")
    arrived(cem, "#icu", "bed 2")
    member("send", "#icu", "which one?", "--reply", check=64)


@pytest.mark.full
def test_the_verbs_act_on_pages_below_stat(playground: Playground, people: People) -> None:
    ann, ben, cem = map(people, ("ann", "ben", "cem"))
    for words in ("role add cardio", "role eligible cardio ben cem", "role assign cardio ben --until 12h"):
        playground.ctl(*words.split())
    nurse, doctor = Person(ann.home).wardpost, Person(ben.home).wardpost
    pages = taken, declined, done, closed, unread = [ann.send("%cardio", f"bed {i}")["id"] for i in range(5)]
    arrived(ben, "@ann", "bed 4")
    assert "[Taken by you]" in doctor("ack", taken).stdout
    doctor("decline", declined)
    prints(ann, "[ben can't take it: ask somebody else]", "status", declined)
    assert "[Done]" in doctor("done", done).stdout
    assert doctor("close", unread, check=None).returncode != 0
    nurse("close", closed)
    prints(ben, "[Closed, not taken]", "status", closed)
    nurse("send", "--reply-to", taken, "worse")
    nurse("send", "--reply-to", taken, "no hurry", "--lane", "routine")
    assert [arrived(ben, "@ann", text)["lane"] for text in ("worse", "no hurry")] == ["urgent", "routine"]
    listed = doctor("role", "cardio", "give", "cem").stdout
    assert [page for page in pages if page in listed and page != unread] == [taken]
    prints(cem, unread, "ack")
    wait_until(lambda: unread not in doctor("done").stdout, 60, "that the page has left the former holder")


def test_two_patients_have_a_screen_and_a_draft_each(people: People) -> None:
    ann, ben = people("ann"), people("ben")
    with window(ann, "ben") as nurse, window(ben, "") as doctor:
        doctor.shows("you are online")
        nurse.shows("routine>")
        nurse.keys("Tab", "Tab", "pulse 38", "Enter")
        doctor.shows("Ctrl-G take")
        doctor.keys("C-g", "give atr")
        nurse.shows("┃  STAT  pulse 38\n Taken by ben")
        nurse.keys("C-n", "Tab", "pulse 150", "Enter")
        assert "150" not in doctor.shows("ANOTHER PAGE: STAT")
        doctor.keys("C-o")
        assert "give atr" not in doctor.shows("┃  STAT  pulse 150")
        doctor.keys("get an ECG", "Enter", "C-y")
        nurse.shows("get an ECG")
        doctor.keys("Escape")
        doctor.shows("Enter open")
        doctor.keys("End", "Enter")
        doctor.shows("to ann reply> give atr")
        doctor.keys("opine", "Enter")
        assert arrived(ann, "@ben", "give atropine")["page_key"] == arrived(ann, "@ben", "pulse 38")["key"]
        assert "atropine" not in nurse.shows("1 unread elsewhere")
