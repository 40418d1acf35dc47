"""A person's STAT that cannot reach its recipient, and its closing by the sender."""

from collections.abc import Callable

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
