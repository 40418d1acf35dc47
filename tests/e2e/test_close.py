"""A person's STAT that cannot reach its recipient, and its closing by the sender."""

from collections.abc import Callable

import pytest

from conftest import Playground, wait_until
from enrolled import Agent, await_plan
from persons import Person

People = Callable[..., Agent]


def message_with(agent: Agent, chat: str, member: str) -> dict:
    return wait_until(lambda: [each for each in agent.chat(chat) if member in each], 60, member)[0]


def test_a_refused_stat_goes_to_the_cover_and_its_sender_closes_it(
    playground: Playground, people: People
) -> None:
    ann, cem = people("ann"), people("cem")
    for words in ("add new", "add gone", "cover new cem", "cover gone cem", "deactivate gone"):
        playground.ctl("user", *words.split())
    nurse = Person(ann.home).wardpost

    for user, error in (("new", "no-device"), ("gone", "unknown-recipient")):
        await_plan(ann, f"@{user}", "cem")
        nurse("send", user, f"bed of {user}", "--lane", "stat", "--wait", check=65)
        sent = message_with(ann, f"@{user}", "told")
        assert (sent["state"], sent["error"], sent["told"][0]["chat"]) == ("refused", error, "@cem")

    wait_until(lambda: len(cem.chat("@ann")) == 2, 60, "both texts")
    cem.ask("acknowledge", id=ann.chat("@new")[0]["id"])
    assert message_with(ann, "@new", "acknowledged")["acknowledged"]["person"] == "cem"

    assert "only its sender" in Person(cem.home).wardpost("close", sent["id"], check=None).stderr
    assert f"wardpost close {sent['id']}" in nurse("close").stdout
    nurse("close", sent["id"])
    closed = message_with(cem, "@ann", "closed")
    assert (closed["text"], closed["closed"]["by"]) == ("bed of gone", "sender")
    assert "closed by its sender" in playground.ctl("message", "trace", sent["id"]).stdout


@pytest.mark.full
def test_a_covers_list_has_a_stat_that_closing_by_person_leaves_open(
    playground: Playground, people: People
) -> None:
    ann = people("ann")
    people("ben")
    people("cem")
    playground.ctl("user", "cover", "ben", "cem")
    playground.ctl("policy", "set", "stat_deadline_s", "3")
    Person(ann.home).wardpost("send", "ben", "bed 4", "--lane", "stat")
    wait_until(lambda: playground.ctl_json("message", "list", "--user", "cem"), 60, "the escalation")
    for user, count in ("ben", 1), ("cem", 0):
        words = "message", "close", "--user", user, "--state", "unacknowledged", "--dry-run"
        assert len(playground.ctl_json(*words)["messages"]) == count


@pytest.mark.full
def test_a_page_that_met_a_replaced_phone_is_listed_as_returned(
    playground: Playground, people: People
) -> None:
    ann = people("ann")
    playground.ctl("user", "add", "ben")
    old, new = Person(ann.home.parent / "old"), Person(ann.home.parent / "new")
    try:
        old.wardpost("enrol", playground.ctl_json("enrol", "ben")["link"])
        old.wardpost("stop")
        Person(ann.home).wardpost("send", "ben", "bed 4", "--lane", "urgent")
        wait_until(lambda: playground.ctl_json("message", "list", "--user", "ben"), 30, "the page")
        new.wardpost("enrol", playground.ctl_json("enrol", "ben", "--replace")["link"])
        wait_until(lambda: "returned to be resent" in playground.ctl("message", "list").stdout, 30,
                   "its return")
    finally:
        old.wardpost("stop", check=None)
        new.wardpost("stop", check=None)
