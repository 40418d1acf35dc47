"""Groups with real agents, from the terminal. The unit tests and the simulator have the rules."""
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest

from conftest import BIN, Playground, wait_until
from disasters import SMALL_CLUSTER, empty
from enrolled import Agent, found_in
from persons import Person, Terminal

People = Callable[..., Agent]

NAME = "CANARY Zoë, bed 4"
REFUSED, MISSING, DENIED = 65, 66, 77


@pytest.fixture
def playground(make_playground: Callable[..., Playground]) -> Playground:
    return make_playground(*SMALL_CLUSTER)


def group(agent: Agent, *words: str, check: int = 0) -> str:
    done = Person(agent.home).wardpost("group", *words, check=check)
    return str(done.stderr if check else done.stdout)


def has_groups(agent: Agent, *expected: tuple[str, int]) -> None:
    wait_until(lambda: [(each["title"], each["members"]) for each in agent.ask("groups")["groups"]]
               == list(expected), 60, f"the groups {expected}")


def reads(agent: Agent, chat: str, text: str) -> None:
    wait_until(lambda: text in agent.texts(chat), 60, text)


def test_the_life_of_a_group(playground: Playground, people: People, tmp_path: Path) -> None:
    ann, bob, cem, dev = map(people, ("ann", "bob", "cem", "dev"))
    for agent in ann, bob, cem, dev:
        agent.online()
    assert '"zed" is not in the staff directory' in group(ann, "create", NAME, "bob", "zed", check=REFUSED)
    chat = group(ann, "create", NAME, "bob", "Cem").split()[0]
    has_groups(bob, (NAME, 3))
    reads(bob, chat, "ann started the group with you and cem.")
    ann.send(chat, "earlier")
    wrong = ann.send(chat, "wrong", lane="stat")["id"]
    for agent in bob, cem:
        reads(agent, chat, "earlier")
        reads(agent, chat, "wrong")
    has_groups(cem, (NAME, 3))

    assert "    ann  [owner]\n    bob\n    cem\n    dev\n" in group(bob, "add", NAME, "dev")
    assert "only an owner" in group(bob, "remove", NAME, "cem", check=DENIED)
    group(ann, "remove", NAME, "cem")
    later = ann.send(chat, "later", lane="stat")["id"]
    reads(dev, chat, "later")
    dev.ask("acknowledge", id=later)
    wait_until(lambda: "acknowledged" in ann.ask("message", id=later)["message"], 60, "the acknowledgement")
    reads(cem, chat, "You are no longer in this group.")
    assert "earlier" not in dev.texts(chat) and "later" not in cem.texts(chat)
    assert "not in this group" in group(cem, "add", chat, "cem", check=REFUSED)

    Person(ann.home).wardpost("send", chat, "lifts", "--announce")
    reads(dev, chat, "lifts")
    messages = dev.ask("messages", chat=chat)["messages"]
    announced = next(each for each in messages if each.get("text") == "lifts")
    assert (announced["lane"], announced["announcement"], announced.get("work")) == ("urgent", True, None)

    # A recall reaches those who had the message, whether or not they are still members.
    ann.ask("recall", id=wrong)
    wait_until(lambda: ann.ask("message", id=wrong)["message"]["recalled"]["counts"]["removed"] == 2,
               60, "both confirmations")
    assert "wrong" not in bob.texts(chat) + cem.texts(chat)
    wait_until(lambda: "recalled" in playground.ctl("message", "trace", wrong).stdout, 60, "the trace")

    # Operators and searches do not see it.
    assert playground.ctl_json("team", "list")["teams"] == ann.ask("directory", text="")["teams"] == []
    playground.ctl("team", "member", "add", chat[1:], "cem", check=MISSING)

    playground.ctl("user", "deactivate", "ann")
    reads(dev, chat, "bob is now an owner.")
    replacement = people("dev", "new")
    has_groups(replacement, (NAME, 2))
    command = f"{BIN}/wardpost chat '{chat}'"
    with closing(Terminal(tmp_path, Person(dev.home).environment, 80, 24, command)) as screen:
        screen.shows("ann is no longer in the group.")
        screen.shows(f'"{NAME}"  2 members')

    # A restore keeps the group as it was at the backup, and devices follow.
    playground.ctl("backup", "create", tmp_path / "backup")
    group(bob, "add", NAME, "cem")
    has_groups(cem, (NAME, 3))
    assert found_in(playground.dir, "CANARY") == []
    assert "CANARY" not in playground.ctl("message", "trace", later).stdout
    empty(playground, "router-1")
    playground.ctl("backup", "restore", tmp_path / "backup")
    has_groups(cem)
    has_groups(bob, (NAME, 2))
    bob.send(chat, "restored")
    reads(replacement, chat, "restored")
    assert found_in(tmp_path, "CANARY") == []
