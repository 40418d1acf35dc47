"""Running gateways and devices across a real restore and a real recovery."""

import shutil
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest

from catchup import check_digests
from conftest import BIN, Breach, Playground, TimedOut, wait_until
from disasters import connect, empty
from enrolled import Agent
from persons import Person, Terminal

People = Callable[..., Agent]

ROUTERS = ("router-1", "router-2", "router-3")
PIN = "2468"
DENIED = 77


@pytest.fixture
def playground(make_playground: Callable[..., Playground]) -> Playground:
    cluster = make_playground("--routers", "3", "--gateways", "1", "--shards", "2", "--reactors", "1")
    cluster.ctl("cluster", "await-safe")
    return cluster


def reaches(agent: Agent, member: str, value: object) -> None:
    wait_until(lambda: agent.ask("state").get(member) == value, 60, f"{member} is {value}")


def has(agent: Agent, chat: str, member: str, values: list[str]) -> None:
    try:
        wait_until(lambda: [each[member] for each in agent.chat(chat)] == values, 60)
    except TimedOut:
        raise Breach(f"expected {member} {values} in {agent.chat(chat)}\n{agent.log()[-3000:]}") from None


def unlock(agent: Agent, pin: str = PIN) -> str:
    """Returns the error message, or "" if the store opened. Retries while the cluster is unavailable."""
    results = []

    def answered() -> bool:
        results.append(Person(agent.home).wardpost("chats", pins=[pin], check=None))
        return results[-1].returncode in (0, DENIED)

    wait_until(answered, 90, "an answer to the PIN")
    return str(results[-1].stderr) if results[-1].returncode else ""


def shows(agent: Agent, text: str) -> None:
    terminal = Terminal(agent.home, Person(agent.home).environment, 80, 24, f"{BIN}/wardpost chat")
    with closing(terminal):
        terminal.shows(text)


def vault_holds(playground: Playground, router: str, shares: int) -> None:
    """A slot begins with a magic number and the state "kept"."""
    vault = playground.dir / router / "data.vault"
    wait_until(lambda: vault.read_bytes().count(b"WPV1\1\0\0\0") == shares, 30, f"{shares} shares")


@pytest.mark.full
def test_devices_carry_on_after_a_restore_with_the_vault_of_another_router(
    playground: Playground, people: People, tmp_path: Path
) -> None:
    ann, bob, removed, wiped, changed, unset = map(people, ("ann", "bob", "rex", "wes", "cho", "uma"))
    lab = playground.add_person("lab")
    with connect(playground, lab) as engine:
        engine.subscribe()
        assert engine.connack.user("wp-epoch") is None
    for agent in bob, wiped, changed:
        agent.ask("pin", new=PIN)
    ann.send("bob", "old")
    has(ann, "@bob", "state", ["delivered"])
    removed.stop()
    playground.ctl("device", "remove", "rex/phone")
    playground.ctl("backup", "create", tmp_path / "backup")

    late = people("bob", "tablet")
    changed.ask("pin", old=PIN, new="1357")
    unset.ask("pin", new=PIN)
    for agent in bob, wiped, changed, unset:
        agent.restart()
    late.stop()
    vault_holds(playground, "router-3", 4)
    playground.ctl("device", "wipe", "wes/phone", "--yes")
    vault_holds(playground, "router-3", 3)
    with connect(playground, lab) as engine:
        assert engine.publish("bob", b"sealed for two devices").code == 0
    ann.send("bob", "lost")
    has(ann, "@bob", "state", ["delivered", "sent"])
    gateway = playground.pid("gateway-1")
    empty(playground, *ROUTERS)
    ann.send("bob", "queued")
    for router in ROUTERS[:2]:
        (playground.dir / router / "data.vault").unlink()
    no_journal = tmp_path / "empty"
    no_journal.touch()

    playground.up()
    reaches(ann, "obstacle", "unknown-device")
    shows(ann, "does not know this device")
    assert "does not know this device" in unlock(bob)
    epoch = playground.ctl_json("backup", "restore", tmp_path / "backup", "--journal", no_journal)["epoch"]
    late.start()
    removed.start()
    reaches(ann, "obstacle", "held")
    shows(ann, "on hold")
    playground.ctl("cluster", "await-safe")
    playground.ctl("device", "release", "--all")

    assert unlock(bob) == ""
    assert "wiped" in unlock(wiped)
    assert "enrol again" in unlock(changed, "1357")
    assert "enrol again" in unlock(unset)
    reaches(ann, "epoch", epoch)
    has(ann, "@bob", "state", ["delivered"] * 3)
    bob.send("ann", "reply")
    assert bob.texts("@ann") == ["old", "lost", "queued", "reply"]
    has(ann, "@bob", "text", ["old", "lost", "queued", "reply"])
    wait_until(lambda: playground.admin("GET", "/v1/users/ann/devices")["devices"][0]["one_time_keys"], 30)
    with connect(playground, lab) as engine:
        assert (engine.connack.session_present, engine.connack.user("wp-epoch")) == (True, str(epoch))
        assert engine.publish("bob", b"sodium 140").code == 0
    has(bob, "@lab", "text", ["sodium 140"])
    reaches(removed, "refused", "removed")
    reaches(late, "obstacle", "unknown-device")
    late.ask("chats")
    late.stop()
    Person(late.home).wardpost("enrol", playground.ctl_json("enrol", "bob")["link"])
    Person(late.home).wardpost("stop")
    late.start()
    ann.send("bob", "enrolled again")
    has(late, "@ann", "text", ["enrolled again"])
    assert playground.pid("gateway-1") == gateway


@pytest.mark.full
def test_a_recovery_without_a_vault_grows_back_and_the_gateway_follows(
    playground: Playground, people: People
) -> None:
    ann, bob, pat = map(people, ("ann", "bob", "pat"))
    pat.ask("pin", new=PIN)
    pat.restart()
    bob.stop()
    ann.send("bob", "survives")
    wait_until(lambda: playground.metric("router-1", "wardpost_router_queued_messages") == 1, 30)
    check_digests(playground)
    vault_holds(playground, "router-2", 1)
    playground.kill("router-1")
    ann.send("bob", "lost")
    has(ann, "@bob", "state", ["sent", "sent"])
    gateway = playground.pid("gateway-1")
    empty(playground, *ROUTERS[1:])
    ann.send("bob", "queued")
    (playground.dir / "router-1/data.vault").unlink()

    playground.ctl("cluster", "recover", "--lost", "router-2,router-3", "--apply", "--yes")
    playground.ctl("device", "release", "--all")
    bob.start()
    has(ann, "@bob", "state", ["delivered"] * 3)
    assert bob.texts("@ann") == ["survives", "lost", "queued"]
    assert "enrol again" in unlock(pat)
    assert "enrol again" in Person(pat.home).wardpost("status").stdout
    for _ in range(2):
        playground.ctl("playground", "router-add")
    playground.ctl("cluster", "await-safe", "--timeout", "120", timeout_s=150)

    playground.kill("router-1")  # It was the last router of the gateway's configuration.
    ann.send("bob", "later")
    has(bob, "@ann", "text", ["survives", "lost", "queued", "later"])
    assert playground.pid("gateway-1") == gateway
    shutil.copy(playground.dir / "router-2/data.vault", playground.dir / "router-1")
    playground.start("router-1")
    wait_until(lambda: unlock(pat) == "", 30, "the vault that turned up opens the store")
