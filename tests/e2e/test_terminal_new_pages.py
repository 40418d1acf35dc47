"""Routine pages, corrections and forwarded chat, as people use them in a terminal."""

import pytest

from persons import Person
from test_terminal_threads import People, arrived, prints


def test_a_routine_page_is_corrected(people: People) -> None:
    ann, ben = map(people, ("ann", "ben"))
    sender = Person(ann.home).wardpost
    sender("send", "ben", "bed 4 needs insulin", "--page")
    page = arrived(ben, "@ann", "bed 4 needs insulin")
    assert page["lane"] == "routine" and page["work"]["open"]
    sender("send", "--page", "--reply-to", page["id"], "hello", check=64)
    ben.ask("send", page=page["key"], text="give 40")
    assert "this goes to ben" in sender("correct", page["id"], "bed 14 needs insulin").stderr
    history = prints(ben, "┌ Corrected. It was: bed 4 needs insulin", "history", "ann")
    assert "┌ About the earlier text: bed 4 needs insulin" in history
    assert ben.ask("page", id=page["id"])["page"]["text"] == "bed 14 needs insulin"


@pytest.mark.full
def test_forwarded_chat_is_an_urgent_page(people: People) -> None:
    ann, ben, cem = map(people, ("ann", "ben", "cem"))
    ann.ask("send", to="ben", text="bed 7 looks yellow")
    Person(ben.home).wardpost("forward", arrived(ben, "@ann", "bed 7 looks yellow")["id"], "cem", "yours?")
    assert "Forwarded from ann, " in prints(cem, "bed 7 looks yellow", "history", "ben")
    assert cem.chat("@ben")[0]["lane"] == "urgent"
