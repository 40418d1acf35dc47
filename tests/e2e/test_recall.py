"""Recalls by people, and an integration's alert key, with real agents, gateways and routers."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

import polls
from conftest import Playground, wait_until
from enrolled import Agent, await_plan, enrol
from persons import Person
from rawmqtt import Device, new_id

People = Callable[..., Agent]


def message(agent: Agent, chat: str, sent: str) -> dict[str, Any]:
    """It is empty until the message has arrived."""
    return next((one for one in agent.chat(chat) if one["id"] == sent), {})


def await_outcomes(agent: Agent, chat: str, sent: str, **expected: str) -> None:
    def outcomes() -> dict[str, str]:
        return {row["person"]: row["outcome"] for row in message(agent, chat, sent)["recalled"]["people"]}

    wait_until(lambda: outcomes() == expected, 60, f"the outcomes {expected}")


def await_step(playground: Playground, sent: str, step: str) -> None:
    wait_until(lambda: any(row["step"] == step for row in polls.trace_steps(playground, sent)), 30,
               f"the step {step}")


def await_connected(playground: Playground, count: int) -> None:
    gauge = "wardpost_router_attached_devices"
    wait_until(lambda: playground.metric("router-1", gauge) == count, 30, f"{count} connected devices")


def test_a_sender_learns_what_became_of_a_recall(playground: Playground, people: People) -> None:
    playground.ctl("policy", "set", "stat_deadline_s", "600")
    ann, ben, cem, dora = (people(user) for user in ("ann", "ben", "cem", "dora"))
    playground.ctl("team", "add", "icu")
    playground.ctl("team", "member", "add", "icu", "ann", "ben", "cem", "dora")
    await_connected(playground, 4)
    dora.stop()
    await_connected(playground, 3)

    sent = ann.send("#icu", "wrong ward", lane="stat")["id"]
    ann.send("#icu", "bed 4", lane="stat")
    wait_until(lambda: len(ben.chat("#icu")) == len(cem.chat("#icu")) == 2, 30, "both messages")
    ben.ask("read", chat="#icu")
    assert "only its sender" in Person(ben.home).wardpost("recall", sent, check=None).stderr
    assert f"wardpost recall {sent}" in Person(ann.home).wardpost("recall").stdout
    assert "(message recalled)" in Person(ann.home).wardpost("recall", sent).stdout
    await_outcomes(ann, "#icu", sent, ben="read", cem="removed", dora="undelivered")
    status = Person(ann.home).wardpost("status", sent).stdout
    assert "Withdrawn, may have been seen" in status and "Not delivered" not in status
    for outcome in ("ben had already read it", "removed before cem read it", "never delivered to dora"):
        assert outcome in status
    await_step(playground, sent, "recalled")

    dora.start()
    for agent in (ben, cem, dora):
        wait_until(lambda: agent.texts("#icu") == ["", "bed 4"], 30, "the marker")
        assert not any(one.get("missing") for one in agent.chat("#icu"))
        assert [one["text"] for one in agent.ask("chats")["unacknowledged"]] == ["bed 4"]

    sent = ann.send("cem", "wrong name")["id"]
    wait_until(lambda: message(cem, "@ann", sent), 30, "the routine message")
    assert "wrong name" in Person(cem.home).wardpost("chats").stdout
    ann.ask("recall", id=sent)
    await_outcomes(ann, "@cem", sent, cem="read")
    await_step(playground, sent, "recalled")


@pytest.mark.full
def test_a_stat_is_recalled_from_a_role_and_a_group(playground: Playground, people: People) -> None:
    ann, ben, cem = (people(user) for user in ("ann", "ben", "cem"))
    playground.ctl("policy", "set", "stat_deadline_s", "600")
    playground.ctl("role", "add", "cardio")
    playground.ctl("role", "assign", "cardio", "ben", "--until", "8h")
    playground.ctl("role", "escalate", "cardio", "cem")
    for agent in (ben, cem):
        agent.online()
    await_plan(ann, "%cardio", "ben", "cem")
    sent = ann.send("%cardio", "wrong patient", lane="stat")["id"]
    wait_until(lambda: message(ben, "@ann", sent), 30, "the holder has it")
    ben.ask("decline", id=sent)
    wait_until(lambda: message(cem, "@ann", sent), 30, "the cover has it")

    ann.ask("recall", id=sent)
    await_outcomes(ann, "%cardio", sent, ben="read", cem="removed")
    await_step(playground, sent, "recalled")
    assert "overdue" not in ann.ask("chats")
    for agent in (ben, cem):
        wait_until(lambda: agent.texts("@ann") == [""], 30, "the marker")
        assert "unacknowledged" not in agent.ask("chats")

    group = ann.ask("group", action="create", name="Bed 4", users=["ben", "cem"])["chat"]
    sent = ann.send(group, "wrong bed", lane="stat")["id"]
    wait_until(lambda: message(ben, group, sent) and message(cem, group, sent), 30, "both members have it")
    ann.ask("group", group=group, action="remove", users=["cem"])
    ann.ask("recall", id=sent)
    await_outcomes(ann, group, sent, ben="removed", cem="removed")
    await_step(playground, sent, "recalled")


def keyed(key: str, sent: str = "", lane: str = "routine") -> list[tuple[int, tuple[str, str]]]:
    return [(0x26, pair) for pair in (("wp-alert", key), ("wp-id", sent or new_id()), ("wp-priority", lane))]


def test_an_alert_key_replaces_and_cancels_a_page(
    make_playground: Callable[..., Playground], tmp_path: Path
) -> None:
    """The cancel comes through another gateway and device, after the router has restarted."""
    playground = make_playground("--gateways", "2")
    playground.ctl("policy", "set", "stat_deadline_s", "600")
    login, other = playground.add_person("monitor", "a"), playground.add_person("lab")
    spare = ("monitor/b", playground.add_device("monitor/b"))
    ben = enrol(playground, tmp_path / "ben", "ben")
    try:
        first, second = new_id(), new_id()
        with Device(playground.endpoint(), *login) as monitor:
            assert monitor.publish(None, b"", topic="wp/v1/cancel", extra=keyed("")).code == 0x99
            for wrong in ("", "-1", "12:00", "1772352060000"):
                timed = [*keyed("bed 4"), (0x26, ("wp-alert-time", wrong))]
                assert monitor.publish(None, b"", topic="wp/v1/cancel", extra=timed).code == 0x99
            assert monitor.publish("ben", b"HR 38", extra=keyed("bed 4", first, "urgent")).code == 0
            wait_until(lambda: message(ben, "@monitor", first), 30, "the first page")
            assert monitor.publish("ben", b"HR 31", extra=keyed("bed 4", second, "stat")).code == 0
        wait_until(lambda: "withdrawn" in message(ben, "@monitor", first), 30, "its replacement")
        wait_until(lambda: message(ben, "@monitor", second).get("acknowledgeable"), 30, "the second page")
        playground.restart("router-1")

        def cancel(who: tuple[str, str], sent: str) -> list[str | None]:
            with Device(playground.endpoint(gateway="gateway-2"), *who) as device:
                if device.connack.code != 0:
                    return []
                answer = device.publish("", b"", topic="wp/v1/cancel", extra=keyed("bed 4", sent))
                return [answer.user("wp-warning")] if answer.code == 0 else []

        repeated = new_id()
        for who, sent, warning in ((other, new_id(), "unknown-alert"), (spare, repeated, None),
                                   (spare, repeated, None), (spare, new_id(), "unknown-alert")):
            assert wait_until(lambda: cancel(who, sent), 60, "an answer") == [warning]
        wait_until(lambda: "withdrawn" in message(ben, "@monitor", second), 60, "the cancel")
        assert [(one["text"], one["withdrawn"]["reason"]) for one in ben.chat("@monitor")] == [
            ("HR 38", "replaced"), ("HR 31", "cancelled")]
        assert "unacknowledged" not in ben.ask("chats")
        assert "HR 31  [Withdrawn]" in Person(ben.home).wardpost("history", "monitor").stdout
    finally:
        ben.stop()


@pytest.mark.full
def test_a_correction_follows_a_forward_while_its_forwarder_is_offline(
    playground: Playground, people: People
) -> None:
    ben, cem = people("ben"), people("cem")
    first, second = new_id(), new_id()
    with Device(playground.endpoint(), *playground.add_person("lab")) as lab:
        assert lab.publish("ben", b"K 2.1", extra=keyed("bed 3", first, "stat")).code == 0
        wait_until(lambda: message(ben, "@lab", first), 30, "the result")
        ben.ask("acknowledge", id=first)
        ben.ask("forward", id=first, to="cem")
        wait_until(lambda: message(cem, "@lab", first), 30, "the forward")
        await_step(playground, first, "forwarded")
        ben.stop()
        assert lab.publish("ben", b"K 7.1", extra=keyed("bed 3", second, "urgent")).code == 0
    assert wait_until(lambda: message(cem, "@lab", second), 30, "the correction")["text"] == "K 7.1"
    wait_until(lambda: "withdrawn" in message(cem, "@lab", first), 30, "the end of the result")


def test_a_displays_plain_copy_brings_a_correction_to_its_earlier_reader(
    playground: Playground, people: People
) -> None:
    """Ben leaves the team, so no encrypted copy can bring the text first."""
    ben = people("ben")
    first, second = new_id(), new_id()
    topic = "wp/v1/team/icu"
    with (
        Device(playground.endpoint(), *playground.add_person("lab")) as lab,
        Device(playground.endpoint(), *playground.add_person("display")) as display,
    ):
        display.subscribe()
        playground.ctl("team", "add", "icu")
        playground.ctl("team", "member", "add", "icu", "ben", "display", "lab")
        assert lab.publish("icu", b"K 2.1", topic=topic, extra=keyed("bed 3", first, "urgent")).code == 0
        wait_until(lambda: message(ben, "#icu", first), 30, "the result")
        assert display.take().payload == b"K 2.1"
        playground.ctl("team", "member", "remove", "icu", "ben")
        assert lab.publish("icu", b"K 7.1", topic=topic, extra=keyed("bed 3", second, "urgent")).code == 0
        assert display.take().payload == b"K 7.1"
        assert wait_until(lambda: message(ben, "@lab", second), 30, "the correction")["text"] == "K 7.1"

        # The text for a team that has never had a person is not shown to people.
        playground.ctl("team", "add", "feed")
        playground.ctl("team", "member", "add", "feed", "display", "lab")
        extra = keyed("bed 3", new_id(), "urgent")
        assert lab.publish("feed", b"K 9.9", topic="wp/v1/team/feed", extra=extra).code == 0
    wait_until(lambda: "cannot be shown" in str(ben.ask("chats")), 30, "the notice")
    assert "K 9.9" not in ben.texts("@lab")
