"""Thanks, manners, reasons and the four kinds of forward, as people use them in a terminal."""

import json
import time
from pathlib import Path

import pytest

from conftest import Playground, wait_until
from enrolled import Agent
from persons import Person, Terminal
from test_terminal_threads import People, arrived, prints, window


def page(sender: Agent, reader: Agent, text: str, lane: str = "routine") -> str:
    sent = sender.ask("send", to=reader.ask("state")["user"], text=text, lane=lane, as_page=True)["message"]
    return arrived(reader, f"@{sent['from']}", text)["id"]


def work(agent: Agent, name: str, member: str, value: object = True) -> dict:
    """Waits until the page's `work` has the member, and returns `work`."""

    def found() -> dict | None:
        shown = agent.ask("page", id=name)["page"]["work"]
        return shown if shown.get(member) == value else None

    return wait_until(found, 30, f"{member} in {agent.home.name}")


def listed(agent: Agent) -> list[str]:
    return [each["text"] for each in agent.ask("overview")["pages"]]


def answer_and_thanks(ann: Agent, ben: Agent) -> None:
    nurse, doctor = Person(ann.home).wardpost, Person(ben.home).wardpost
    waiting, name = page(ann, ben, "bed 2 wants to go home"), page(ann, ben, "bed 12 can't sleep")
    assert "[Done, Not seen yet]" in doctor("done", name, "zopiclone", "ordered").stdout
    arrived(ann, "@ben", "zopiclone ordered")
    work(ann, name, "needs_me")
    assert listed(ann) == ["bed 12 can't sleep", "bed 2 wants to go home"]
    assert "only your text was sent" in nurse("thank", name, check=65).stderr
    nurse("inbox")
    work(ann, name, "settled")
    assert listed(ann) == ["bed 2 wants to go home", "bed 12 can't sleep"]
    assert json.loads(nurse("thank", "-o", "json").stdout)["id"] == name
    doctor("thank", name, check=64)
    assert "[Done]" in nurse("thank", name).stdout
    assert listed(ann) == ["bed 2 wants to go home"]

    nurse("send", "--reply-to", waiting, "no hurry", "--manner", "quiet")
    nurse("send", "--reply-to", waiting, "his taxi is here", "--manner", "auto")
    nurse("nudge", waiting)
    texts = ("no hurry", "his taxi is here", "Please look at this page.")
    assert [arrived(ben, "@ann", text)["lane"] for text in texts] == ["routine", "routine", "urgent"]
    doctor("done", waiting, "fine", check=65)
    doctor("inbox")
    doctor("done", waiting, "stop him", "--manner", "urgent")
    assert arrived(ann, "@ben", "stop him")["lane"] == "urgent"
    nurse("inbox")
    nurse("thank", waiting)


def forwards(ann: Agent, ben: Agent, cem: Agent, dee: Agent) -> None:
    nurse, doctor, other = (Person(agent.home).wardpost for agent in (ann, ben, cem))
    name = page(ann, ben, "bed 6 sats 88", "urgent")
    doctor("decline", name, "in", "theatre")
    arrived(ann, "@ben", "in theatre")
    prints(ann, "ben can't take it: ask somebody else", "chats")
    doctor("decline", name, "really", check=65)
    doctor("forward", name, "cem", "--instead", check=64)
    nurse("forward", name, "cem", "--instead")
    arrived(cem, "@ann", "bed 6 sats 88")
    assert "[Taken by you]" in other("ack", name).stdout
    nurse("forward", name, "dee", "--add")
    arrived(dee, "@ann", "bed 6 sats 88")
    work(dee, name, "side", "asker")

    other("forward", name, "ben", "--hand-over")
    assert "alert" not in work(ben, name, "handed_over")
    doctor("inbox")
    doctor("ack", name)
    work(cem, name, "open", None)
    assert "finish" in work(ben, name, "needs_me")["actions"]


def asker_has_gone(ann: Agent, ben: Agent, dee: Agent) -> None:
    nurse, doctor = Person(ann.home).wardpost, Person(ben.home).wardpost
    name = page(ann, ben, "bed 9 INR 5")
    doctor("ack", name)
    nurse("duty", "off", "dee")
    wait_until(lambda: "away" in ben.ask("page", id=name), 30, "that ann has gone")
    assert "! ann has gone" in doctor("done", name, "hold warfarin").stderr
    prints(ben, "ann has gone: choose somebody", "chats")
    doctor("forward", name, "dee", "--for-asker")
    arrived(dee, "@ann", "hold warfarin")
    assert work(dee, name, "side", "asker")["needs_me"]


def answer(screen: Terminal, key: str) -> None:
    """Presses a key that answers a page. It is ignored for a moment after another such key."""
    time.sleep(0.8)
    screen.keys(key)


def chat(ann: Agent, ben: Agent, cem: Agent) -> None:
    name = page(ann, ben, "bed 3 is restless")
    with window(ann, "") as nurse, window(ben, "") as doctor:
        nurse.shows("Waiting for others\n     bed 3 is restless\n     Delivered")
        doctor.shows("Needs me\n   1 bed 3 is restless")
        doctor.keys("Enter")
        nurse.shows("Seen ")
        nurse.keys("Enter")
        nurse.shows("to ben reply>")
        nurse.keys("since midnight", "Enter")
        assert arrived(ben, "@ann", "since midnight")["lane"] == "routine"
        nurse.keys("Tab")
        nurse.shows("to ben urgent>")
        nurse.keys("Enter")
        nurse.shows("Ctrl-Y nudge")
        nurse.keys("C-y")
        assert arrived(ben, "@ann", "Please look at this page.")["lane"] == "urgent"
        doctor.keys("in theatre")
        doctor.shows("Ctrl-R can't, for this reason")
        doctor.keys("C-r")
        nurse.shows("Reason: in theatre")
        nurse.shows("Ctrl-F ask somebody else")
        nurse.keys("C-f", "cem", "Enter")
        nurse.shows("Ctrl-Y ask cem instead")
        nurse.keys("C-y")
        arrived(cem, "@ann", "since midnight")
        cem.ask("read", chat="@ann")
        cem.ask("send", page=name, text="melatonin ordered", manner="auto")
        nurse.shows("melatonin ordered")
        nurse.keys("Right")  # A key shows that somebody is reading.
        nurse.shows("Answered by cem")
        Person(cem.home).wardpost("duty", "off", "ben")
        nurse.shows("! cem has gone; ask ben")
        nurse.keys("C-f")
        nurse.shows("ben [for cem]")
        nurse.keys("Escape")
        nurse.shows("Ctrl-G thanks")
        answer(nurse, "C-g")
        arrived(cem, "@ann", "Thanks")
        work(cem, name, "finished")
        nurse.shows("No open pages")
    Person(cem.home).wardpost("duty", "on")


@pytest.mark.full
def test_both_sides_use_chat_and_the_verbs(people: People) -> None:
    ann, ben, cem, dee = map(people, ("ann", "ben", "cem", "dee"))
    chat(ann, ben, cem)
    answer_and_thanks(ann, ben)
    forwards(ann, ben, cem, dee)
    asker_has_gone(ann, ben, dee)


def test_a_team_is_asked_corrected_and_answers_in_one_step(playground: Playground, people: People) -> None:
    ann, ben = people("ann"), people("ben")
    for words in ("team add pharmacy", "team member add pharmacy ben", "team senders pharmacy anyone"):
        playground.ctl(*words.split())
    with window(ann, "'#pharmacy'") as nurse:
        nurse.shows("to #pharmacy ask>")
        nurse.keys("C-t", "the lift is broken")
        nurse.shows("announce> the lift is broken")
        nurse.keys("Enter")
        assert "work" not in arrived(ben, "#pharmacy", "the lift is broken")
        nurse.keys("dose missing, bed 4", "Enter")
        nurse.shows("Ctrl-R correct")
        name = arrived(ben, "#pharmacy", "dose missing, bed 4")["id"]
        nurse.keys("C-r", "BSpace", "7")
        nurse.shows("correction> dose missing, bed 7")
        nurse.keys("Enter")
        nurse.shows("┃ dose missing, bed 7")
        wait_until(lambda: ben.ask("page", id=name)["page"]["text"] == "dose missing, bed 7", 30,
                   "the correction")
        with window(ben, "") as pharmacist:
            pharmacist.shows("Needs me\n   2 dose missing, bed 7")
            pharmacist.keys("Enter")
            pharmacist.shows("Ctrl-G take")
            pharmacist.keys("sent up", "Enter")
            pharmacist.shows("Ctrl-G send and take it")
            pharmacist.keys("Escape")
            pharmacist.shows("Ctrl-T send and finish")
            pharmacist.keys("C-t")
            pharmacist.shows("Ctrl-Y undo")
            assert "sent up" not in ben.texts("#pharmacy")
            pharmacist.keys("C-c")
            nurse.shows("sent up")
        nurse.keys("got it")
        nurse.shows("Ctrl-G send quietly")
        nurse.keys("C-g")
        arrived(ben, "#pharmacy", "got it")
        work(ben, name, "finished")


@pytest.mark.parametrize("words", [
    "send ben hello --manner quiet", "send --reply-to ID hello --manner loud",
    "send --reply-to ID hello --manner urgent --lane stat", "done ID --manner urgent",
    "done ID fine --manner quiet", "forward ID ben --add --instead", "nudge",
])
def test_options_that_make_no_sense_are_refused(tmp_path: Path, words: str) -> None:
    Person(tmp_path).wardpost(*words.split(), check=64)
