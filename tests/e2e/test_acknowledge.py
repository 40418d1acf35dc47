"""Acknowledgements, reminders, covers and duty status, as people and scripts see them in a terminal."""

import json
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest

from conftest import BIN, Playground, wait_until
from enrolled import Agent, await_plan
from library import library_program
from persons import Person, Terminal

People = Callable[..., Agent]

ACKNOWLEDGE_LAST = """
#include <stdio.h>
#include "client/lib/wardpost.h"

static void each(void *line, const struct wardpost_message *message)
{
    printf("[%s] ", wardpost_acknowledged_by(line));
    printf("%d ", wardpost_acknowledge(line, message->key));
}

int main(int argc, char **argv)
{
    struct wardpost *line;
    char why[256];
    return wardpost_open(argv[argc - 1], &line, why, sizeof why) ||
           wardpost_history(line, "#ward", 0, 1, each, line) ||
           wardpost_history(line, "#ward", 0, 1, each, line);
}
"""


DECLINE = """
#include <stdio.h>
#include <stdlib.h>
#include "client/lib/wardpost.h"

static void each(void *line, const struct wardpost_message *message)
{
    printf("%s [%s] %d", message->text, wardpost_declined_by(line), wardpost_closed_by_operator(line));
}

/* Arguments: a home, then a chat to print its last message, or a key to decline. */
int main(int argc, char **argv)
{
    struct wardpost *line;
    char why[256];
    if (argc != 3 || wardpost_open(argv[1], &line, why, sizeof why)) {
        return 1;
    }
    return argv[2][0] == '@' ? wardpost_history(line, argv[2], 0, 1, each, line)
                             : wardpost_decline(line, atoll(argv[2]));
}
"""


def introduce(first: Agent, *others: Agent) -> None:
    """A delivery proves that a device has subscribed, and so that the cluster expects it to acknowledge."""
    for other in others:
        first.send(other.ask("state")["user"], "hello")
    wait_until(lambda: all(other.ask("state")["unread"] for other in others), 30, "the greetings")


def chat_window(agent: Agent, peer: str = "") -> Terminal:
    return Terminal(agent.home, Person(agent.home).environment, 80, 24, f"{BIN}/wardpost chat {peer}")


def await_answer(agent: Agent, chat: str, person: str) -> None:
    wait_until(
        lambda: any(message.get("acknowledged", {}).get("person") == person for message in agent.chat(chat)),
        60,
        f"{person}'s acknowledgement in {agent.home.name}",
    )


@pytest.mark.full
def test_an_open_chat_does_not_answer_a_stat(playground: Playground, people: People, tmp_path: Path) -> None:
    """It rings again, the sender is told to call, and cover and recipient acknowledge with one key."""
    playground.ctl("policy", "set", "stat_deadline_s", "10")
    ann, ben, cem = people("ann"), people("ben"), people("cem")
    rung, program = tmp_path / "rung", tmp_path / "ring"
    rung.touch()
    program.write_text(f'#!/bin/sh\necho "$1 $2" >> {rung}\n')
    program.chmod(0o755)
    (ben.home / "settings").write_text(json.dumps({"alert": str(program)}))
    ben.restart()
    introduce(ann, ben, cem)
    with (
        closing(chat_window(ann, "ben")) as sender,
        closing(chat_window(ben, "ann")) as recipient,
        closing(chat_window(cem)) as cover,
    ):
        sender.shows("hello")
        assert "off duty, covered by cem" in Person(ben.home).wardpost("duty", "off", "cem").stdout
        await_plan(ann, "@ben", "cem")
        sender.keys("Tab", "Tab", "bed 4")
        sender.shows("ben is off duty, covered by cem")
        sender.keys("Enter")
        recipient.shows("STAT  ann: bed 4")
        sender.shows("┃  STAT  bed 4\n Waiting for ben")
        sender.keys("Escape")
        wait_until(lambda: rung.read_text().count("ann stat\n") >= 2, 90, "a reminder")
        sender.shows("No answer: call  bed 4  Ctrl-O open  Ctrl-X dismiss")
        sender.keys("C-x")
        wait_until(lambda: "Ctrl-X" not in sender.screen(), 20, "the banner closes")

        cover.shows("STAT  ann to ben: bed 4")
        cover.keys("C-g")
        cover.shows("Taken by you")
        assert "Ctrl-G" not in recipient.shows("Taken by cem")
        recipient.keys("C-q", "Enter")
        recipient.shows("Ctrl-G take")
        time.sleep(1)  # A key is ignored just after the banner has changed.
        recipient.keys("C-g")
        sender.keys("Home", "Enter")
        sender.shows("From you")
        for window in (sender, recipient, cover):
            window.keys("C-d")
            window.shows("  ben took it")
            window.shows("  cem took it")
        cover.shows("you are the cover")


@pytest.mark.full
def test_an_integration_hears_of_an_offline_acknowledgement(playground: Playground, people: People) -> None:
    ann, ben = people("ann"), people("ben")
    introduce(ann, ben)
    wardpost = Person(ben.home).wardpost
    playground.add_person("lab")
    assert "no notices" in playground.wardpost("lab/phone", "notices").stderr
    playground.wardpost("lab/phone", "send", "ben", "troponin 412", "--lane", "stat")
    stat = json.loads(wait_until(lambda: wardpost("ack", "-o", "json").stdout, 30, "the STAT"))
    assert "expected a UUID" in wardpost("ack", "4", check=64).stderr
    wardpost("ack", ben.chat("@ann")[0]["id"], check=66)
    wardpost("duty", "away", check=64)
    wardpost("duty", "off", "ann")
    wait_until(lambda: "ben is off duty" in Person(ann.home).wardpost("send", "ben", "hi").stderr, 30, "it")
    wardpost("duty", "on")
    assert "does not exist" in wardpost("duty", "off", "nobody", check=None).stderr
    assert wardpost("duty").stdout == "your status is on duty\n"

    playground.kill("gateway-1")
    assert "[Sending]" in wardpost("ack", stat["id"]).stdout
    wardpost("duty", "off", check=69)
    ben.kill()
    playground.start("gateway-1")
    ben.start()
    told = wait_until(
        lambda: playground.wardpost("lab/phone", "notices", "-o", "json").stdout, 60, "a notice")
    expected = {"id": stat["id"], "state": "acknowledged", "person": "ben", "by": "recipient"}
    assert json.loads(told.splitlines()[0]).items() >= expected.items()
    assert "[Taken by you]" in wardpost("ack", stat["id"]).stdout


def test_a_team_sees_who_acknowledged(playground: Playground, people: People, tmp_path: Path) -> None:
    ann, desk, ben, cem = people("ann"), people("ann", "desk"), people("ben"), people("cem")
    playground.ctl("team", "add", "ward")
    playground.ctl("team", "member", "add", "ward", "ann", "ben", "cem")
    introduce(ann, ben, cem)
    wait_until(lambda: desk.chat("@ben"), 30, "the sender's second device is connected")
    ben.ask("duty", off_duty=True, cover="#war", error="unknown-recipient")
    assert ben.ask("duty", off_duty=True, cover="#ward")["cover"] == "#ward"
    ann.send("#ward", "bed 4", lane="stat")
    wait_until(lambda: ben.chat("#ward"), 30, "the STAT")

    assert library_program(tmp_path, ACKNOWLEDGE_LAST)(ben.home) == "[] 0 [ben] 0 "
    for agent in (ann, desk, cem):
        await_answer(agent, "#ward", "ben")
    assert "unacknowledged" not in cem.ask("chats")


def awaited_stat(agent: Agent, text: str) -> dict:
    return wait_until(
        lambda: [each for each in agent.ask("chats").get("unacknowledged", []) if text in each["text"]],
        30,
        f"{text} in {agent.home.name}",
    )[0]


def test_a_stat_is_declined_and_then_closed(playground: Playground, people: People, tmp_path: Path) -> None:
    """The deadline is far away, so only the declines can cause the next steps."""
    playground.ctl("policy", "set", "stat_deadline_s", "3600")
    ann, ben, cem = people("ann"), people("ben"), people("cem")
    playground.ctl("user", "cover", "ben", "cem")
    introduce(ann, ben, cem)
    library = library_program(tmp_path, DECLINE)
    await_plan(ann, "@ben", "cem")
    stat = ann.send("ben", "bed 4", lane="stat")["id"]
    awaited_stat(ben, "bed 4")
    assert "bed 4  [Waiting for somebody else]" in Person(ben.home).wardpost("decline", stat).stdout
    library(cem.home, str(awaited_stat(cem, "bed 4")["key"]))
    status = Person(ann.home).wardpost
    wait_until(lambda: status("status", stat).stdout.count("can't take it") == 2, 30, "both")
    assert "[✗ No answer: call]" in status("status", stat).stdout

    playground.ctl("message", "close", stat, "--reason", "reached by telephone")
    wait_until(lambda: "An administrator closed it" in status("status", stat).stdout, 30, "the closing")
    wait_until(lambda: "is not open" in Person(ben.home).wardpost("decline", stat).stderr, 30, "ben")
    assert "overdue" not in ann.ask("chats")
    assert library(ann.home, "@ben") == "bed 4 [cem] 1"


@pytest.mark.full
def test_a_stat_follows_to_a_new_member_and_a_new_phone(playground: Playground, people: People) -> None:
    ann, ben, cem = people("ann"), people("ben"), people("cem")
    playground.ctl("team", "add", "night")
    playground.ctl("team", "senders", "night", "anyone")
    playground.ctl("team", "member", "add", "night", "ben")
    introduce(ann, ben, cem)
    ann.send("#night", "potassium 7.1", lane="stat")
    awaited_stat(ben, "potassium 7.1")
    playground.ctl("team", "member", "add", "night", "cem")
    awaited_stat(cem, "potassium 7.1")
    with closing(chat_window(cem, "'#night'")) as window:
        window.shows("Ctrl-O open")
        window.keys("C-o")
        window.shows("to #night, ann")
        window.keys("On my way", "Enter")
        window.shows("Ctrl-G send and take it")
        window.keys("C-g")
        await_answer(ann, "#night", "cem")
    wait_until(lambda: ann.texts("#night")[-1] == "On my way", 30, "the reply")

    # The sender and the old phone are asleep, so only the cluster's notice can reach the new phone.
    ann.send("ben", "bay 2", lane="stat")
    awaited_stat(ben, "bay 2")
    ann.kill()
    ben.kill()
    new = people("ben", "new")
    playground.ctl("device", "remove", "ben/phone")
    notice = awaited_stat(new, "ann")
    assert (notice["cover"]["followed"], notice["cover"]["sender"]["chat"]) == (True, "@ann")
    Person(new.home).wardpost("ack", notice["id"])
    ann.start()
    await_answer(ann, "@ben", "ben")
