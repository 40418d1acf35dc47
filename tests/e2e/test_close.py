"""A person's STAT that cannot reach its recipient, and its closing by the sender, with real servers and devices."""

from collections.abc import Callable

from conftest import Playground, wait_until
from enrolled import Agent, await_plan
from persons import Person

People = Callable[..., Agent]


def test_a_refused_stat_goes_to_the_cover_and_its_sender_closes_it(playground: Playground, people: People) -> None:
    ann, cem = people("ann"), people("cem")
    for words in ("user add new", "user add gone", "user cover new cem", "user cover gone cem", "user deactivate gone"):
        playground.ctl(*words.split())
    nurse = Person(ann.home).wardpost

    for user, error in (("new", "no-device"), ("gone", "unknown-recipient")):
        await_plan(ann, f"@{user}", "cem")
        assert nurse("send", user, f"bed of {user}", "--lane", "stat", check=None).returncode == 65
        sent = wait_until(lambda user=user: [each for each in ann.chat(f"@{user}") if "told" in each], 60, "a cover")[0]
        assert (sent["state"], sent["error"], sent["told"][0]["chat"]) == ("refused", error, "@cem")
        wait_until(lambda sent=sent: sent["text"] in [each["text"] for each in cem.chat("@ann")], 60, "the text")

    cem.ask("acknowledge", id=ann.chat("@new")[0]["id"])
    wait_until(lambda: "acknowledged" in ann.chat("@new")[0], 60, "the acknowledgement")

    assert "only its sender" in Person(cem.home).wardpost("close", sent["id"], check=None).stderr
    assert f"wardpost close {sent['id']}" in nurse("close").stdout
    nurse("close", sent["id"])
    closed = wait_until(lambda: [each for each in cem.chat("@ann") if "closed" in each], 60, "the closing")[0]
    assert (closed["text"], closed["closed"]["by"]) == ("bed of gone", "sender")
    assert "closed by its sender" in playground.ctl("message", "trace", sent["id"]).stdout
