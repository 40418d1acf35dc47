"""What cannot reach its recipient reaches a person (docs/reference/page-rules.md)."""
import itertools
import re
from collections.abc import Callable

import pytest

from bridges import Bridge
from conftest import Playground, wait_until
from enrolled import Agent, found_in
from paging import Pager, outcome
from persons import Person
from rawmqtt import Closed, Device

People = Callable[..., Agent]
MAILBOX_MAX = 20


@pytest.fixture
def playground(make_playground: Callable[..., Playground]) -> Playground:
    return make_playground("--bridge", settings={"router-1": {"limits.mailbox_messages_max": MAILBOX_MAX}})


def reads(agent: Agent, sender: str, *texts: str) -> None:
    """Waits for these texts of the sender, and asserts that the device has each once and no other."""
    wait_until(lambda: set(agent.texts(sender)) >= set(texts), 30, f"{texts} in {agent.home.name}")
    assert sorted(agent.texts(sender)) == sorted(texts)


def meant(text: str, name: str) -> str:
    return f"{text}\n[Meant for {name}, who could not be paged]"


def check_skipped_recipients_are_listed(playground: Playground, login: tuple[str, str]) -> None:
    """There are several, so that some are on another shard than the fallback."""
    searches = [("--user", name, name) for name in ("ben", "cem", "dee", "eli")]
    for _, name, _ in searches:
        playground.ctl("user", "add", name)
    with Pager(playground, *login) as xray:
        ids = {address: xray.page("skipped", address, lane="stat").user("wp-id")
               for address in ("ben", "cem", "dee", "eli", "#empty")}
    for option, name, address in *searches, ("--to", "ben", "ben"), ("--team", "empty", "#empty"):
        search = option, name, "--sender", "xray", "--state", "unacknowledged"
        rows = playground.ctl_json("message", "list", *search)
        assert [(row["id"], row["to"], row["meant_for"]) for row in rows] == [(ids[address], "desk", address)]
        # The fallback has yet to answer it, so closing what is open for the recipient leaves it alone.
        assert playground.ctl_json("message", "close", *search, "--dry-run")["messages"] == []
    assert "desk (meant for ben)" in playground.ctl("message", "trace", ids["ben"]).stdout


def check_unknown_address_is_not_the_sender(playground: Playground, last_resort: Agent) -> None:
    playground.ctl("alias", "remove", "*")
    Bridge(playground).request("POST", "/v1/messages", {"to": "4W^412^A", "lane": "stat", "text": "apnoea"})
    wait_until(lambda: meant("apnoea", "4w^412^a") in last_resort.texts("@hospital"), 30, "the page")
    row, = playground.ctl_json("message", "list", "--sender", "hospital", "--state", "overdue")
    assert (row["to"], row["unknown_address"]) == ("hospital", True)
    trace = playground.ctl("message", "trace", row["id"]).stdout
    assert re.search("no answer from +unknown address", trace) and trace.count("hospital") == 1
    assert playground.ctl_json("message", "close", "--to", "hospital", "--count", "1", "--reason", "called")[
        "messages"][0]["to"] == "hospital"

    def warnings() -> str:
        text = playground.ctl("cluster", "status", check=None).stdout
        return text if "page_refused" in text and "lack of a recipient" in text else ""

    status = wait_until(warnings, 30, "the warnings")
    assert "refused, and reached nobody" not in status and "alias list" not in status


def check_taken_pages_are_listed_as_taken(playground: Playground, sender: Agent, holder: Agent) -> None:
    """Only a role's shard knows who took its page, and some of these are on another shard than the holder."""
    roles = "icu", "renal", "stroke", "trauma"
    for role in roles:
        playground.ctl("role", "add", role)
        playground.ctl("role", "assign", role, "desk", "--until", "1h")
        Person(sender.home).wardpost("send", f"%{role}", role, "--lane", "urgent")
    wait_until(lambda: len(holder.chat("@boss")) == len(roles), 30, "the pages")
    for page in holder.chat("@boss"):
        Person(holder.home).wardpost("ack", page["id"])

    def states() -> list[tuple[str, str]]:
        rows = playground.ctl_json("message", "list", "--user", "desk", "--sender", "boss")
        return [(row["state"], row["state_text"]) for row in rows]

    wait_until(lambda: states() == [("delivered", "on a device, taken by desk")] * len(roles), 30, "the list")


def test_a_system_s_page_reaches_a_person_with_its_text(playground: Playground, people: People) -> None:
    desk, boss, ann = map(people, ("desk", "boss", "ann"))
    for words in (
        "alias add * desk", "policy set default_cover boss", "user add zed", "user cover zed ann",
        "user add lee", "user deactivate lee", "team add empty", "team senders empty anyone",
        "team member add empty ann",
        "team add ward", "team member add ward zed", "team senders ward anyone",
    ):
        playground.ctl(*words.split())
    logins = {name: playground.add_person(name) for name in ("lab", "bell", "pump", "xray")}
    playground.ctl("team", "member", "remove", "empty", "ann")
    playground.ctl("user", "limit", "pump", "--recipients", "ann")

    with Pager(playground, *logins["pump"]) as pump:  # What a rule forbids is only counted.
        assert {pump.publish("boss", f"forbidden {n}").user("wp-error") for n in range(40)} == {"denied"}
    assert Bridge(playground).request("POST", "/v1/messages", {"to": "ann", "text": " "})[0] == 400

    with Pager(playground, *logins["lab"]) as lab:
        # These may have been for an integration, so the fallback gets only notices.
        for topic in "to/nobody", "team/nobody":
            assert lab.publish(None, "CANARY", topic=f"wp/v1/{topic}").user("wp-error") == "unknown-recipient"
        wait_until(lambda: " ".join(desk.texts("@wardpost")).count("a page from lab") == 2, 30, "the notices")
        playground.ctl("policy", "set", "plain_integrations", "refuse")
        topics = {
            "to/nobody": "unknown-recipient", "to/lee/urgent": "unknown-recipient", "to/zed": "no-device",
            "role/nobody": "unknown-recipient", "team/empty": None,
            "team/ward": None}
        for topic, error in topics.items():
            assert lab.publish(None, f"CANARY {topic}", topic=f"wp/v1/{topic}").user("wp-error") == error
        reads(desk, "@lab", *(f"CANARY {topic}" for topic in topics))
        assert lab.publish(None, "for the cover", topic="wp/v1/to/zed/stat").user("wp-error") == "no-device"
        reads(ann, "@lab", "for the cover")

    # MQTT 3.1.1 is refused by a closed connection, and its repeat is dropped. QoS 0 hears nothing at all.
    with Device(playground.endpoint(), *logins["bell"], version=4) as bell, pytest.raises(Closed):
        bell.publish(None, "bed 4", topic="wp/v1/role/on call")
    with Device(playground.endpoint(), *logins["bell"], version=4) as bell:
        bell.publish(None, "bed 4", topic="wp/v1/role/on call", dup=True)
        bell.submit("nobody", "bed 5", qos=0)
    reads(desk, "@bell", meant("bed 4", "wp/v1/role/on call"), "bed 5")

    with Pager(playground, *logins["xray"]) as xray:
        for _ in range(2):
            refusal = xray.page("no route", "4711", fallback="none", repeat_key="1")
            assert outcome(refusal) == "unknown-recipient"
        xray.page("second", "4712", fallback="none")
        reads(boss, "@xray", meant("no route", "4711"), meant("second", "4712"))

        sent = xray.page("next choice", "ward", "nobody", "ann", repeat_key="2")
        xray.state(sent, state="refused", error="no-device")
        reads(ann, "@xray", "next choice")
        wait_until(lambda: ("covered", "ann") in [
            (event["state"], event["name"]) for event in xray.state(sent)["events"]], 30, "the event")
        zed = people("zed")
        assert outcome(xray.page("next choice", "ward", "nobody", "ann", repeat_key="2")) == "#ward"
        reads(zed, "#ward", "next choice")
        assert outcome(xray.page("next choice", "ward", "nobody", "ann", repeat_key="2")) == "#ward repeat"

        ann.stop()
        while xray.page("filler", "ann", fallback="none").code == 0:
            pass
        for _ in range(2):
            assert outcome(xray.page("full", "ann", repeat_key="3")) == "mailbox-full"
        xray.page("last", "ann")
        reads(desk, "@xray", "full", "last")

        # A STAT is on a phone that is then lost. The answer to its repeat ends both.
        first = xray.page("K 6.9", "zed", lane="stat", repeat_key="4")
        xray.state(first, state="delivered")
        zed.stop()
        playground.ctl("device", "remove", "zed/phone")
        zed = people("zed", "tablet")
        repeats = (xray.page("K 6.9", "zed", lane="stat", repeat_key="4") for _ in itertools.count())
        again = wait_until(lambda: outcome(page := next(repeats)) == "zed" and page, 30, "a new page")
        stat, = wait_until(lambda: [row for row in zed.chat("@xray") if row["text"] == "K 6.9"], 30, "it")
        zed.ask("acknowledge", key=stat["key"])
        for page in first, again:
            xray.state(page, state="acknowledged", acknowledged_by="zed")

    def counted(sender: str) -> int:
        notices = desk.texts(f"@{sender}") + desk.texts("@wardpost")
        return sum(map(int, re.findall(rf"(\d+) pages? from {sender}", " ".join(notices))))

    wait_until(lambda: (counted("pump"), counted("hospital")) == (40, 1), 30, "the counts")
    assert found_in(playground.dir, "CANARY") == []

    check_skipped_recipients_are_listed(playground, logins["xray"])
    check_unknown_address_is_not_the_sender(playground, boss)
    check_taken_pages_are_listed_as_taken(playground, boss, desk)
