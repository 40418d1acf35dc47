"""Pages by alias, their repeats and states, and silent senders (docs/integrator/pages.md)."""
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

import polls
from conftest import Playground, wait_until
from enrolled import Agent
from paging import USER_PROPERTY, Pager, outcome
from rawmqtt import Device

Unique = Callable[[str], str]


def bridges(playground: Playground, user: str) -> list[Pager]:
    """Two devices of one new integration."""
    secrets = playground.provision({user: ["bridge-1", "bridge-2"]})
    return [Pager(playground, *login) for login in secrets.items()]


@pytest.fixture
def lab(shared: Playground, unique: Unique) -> Iterator[tuple[Pager, Pager]]:
    first, second = bridges(shared, unique("lab"))
    with first, second:
        yield first, second


def texts(playground: Playground, sender: Pager, login: tuple[str, str]) -> list[str]:
    """What is queued for a device; a last page shows that nothing else follows."""
    assert sender.page("end", "@" + login[0].split("/")[0], fallback="none").code == 0
    with Device(playground.endpoint(), *login) as device:
        device.subscribe()
        return list(iter(lambda: device.take().payload.decode(), "end"))


def test_a_repeat_is_delivered_once_whatever_becomes_of_its_alias(shared, unique, lab):
    first, second = lab
    ann, bob, team, bed = unique("ann"), unique("bob"), unique("icu"), unique("4W^412/A +1")
    logins = [shared.add_person(user) for user in (ann, bob)]
    shared.ctl("team", "add", team)
    shared.ctl("team", "member", "add", team, ann, bob)
    shared.ctl("team", "senders", team, "anyone")
    reused = shared.metric("router-1", "wardpost_router_repeat_keys_reused_total")

    shared.ctl("alias", "add", bed, ann)
    sent = first.page("K 6.8", "nobody", f" {bed.lower()} ", repeat_key="1")
    assert second.state(sent)["to"] == ann
    shared.ctl("alias", "add", bed, team)
    again = second.page("K 6.8", "nobody", f" {bed.lower()} ", repeat_key="1")
    assert (outcome(sent), outcome(again)) == (ann, f"{ann} repeat")
    assert again.user("wp-id") == sent.user("wp-id")

    other = second.page("Na 118", bed, repeat_key="1", repeat_content="a")
    shared.ctl("alias", "remove", bed)
    again = first.page("Na 118, sent again at 10:05", bed, repeat_key="1", repeat_content="a")
    assert (outcome(other), outcome(again)) == (f"#{team}", f"#{team} repeat")
    assert again.user("wp-id") == other.user("wp-id") != sent.user("wp-id")

    assert [texts(shared, first, login) for login in logins] == [["K 6.8", "Na 118"], ["Na 118"]]
    wait_until(lambda: shared.metric("router-1", "wardpost_router_repeat_keys_reused_total") == reused + 1,
               30, "the count of reused keys")


def test_cluster_status_warns_when_the_fallback_is_gone(playground):
    playground.add_person("desk")
    for words, fault in (("alias add !1 desk", None), ("alias add * desk", None),
                         ("user deactivate desk", "desk has left"),
                         ("user add desk --reuse", "desk has no usable device"),
                         ("device add desk/tablet", "desk is now somebody else's username"),
                         ("alias add * desk", None), ("team add night", None),
                         ("alias add * #night", "#night has no members"),
                         ("team member add night desk", None), ("team remove night", "#night was removed"),
                         ("alias remove *", None)):
        playground.ctl(*words.split())
        rows = playground.ctl_json("cluster", "status")["warnings"]
        found = [row["text"].partition(",")[0] for row in rows if row["warning"] == "no-fallback"]
        assert found == ([f"the fallback {fault}"] if fault else []), words


def test_what_cannot_be_delivered_goes_to_the_fallback_or_is_refused(playground, tmp_path: Path):
    desk = playground.add_person("desk")
    for user in ("kim", "lee"):
        playground.add_person(user)
    playground.ctl("team", "add", "empty")
    playground.ctl("team", "senders", "empty", "anyone")
    listing = tmp_path / "pagers.csv"
    listing.write_text("Pagers, 3rd floor\nAlias;Target\n4711;kim\n0815;Lee\n4 West;empty\n")
    assert playground.ctl("alias", "import", listing).stdout.splitlines()[:3] == [
        'add "4711": kim', 'add "0815": lee', 'add "4 West": #empty']
    playground.ctl("user", "deactivate", "kim")
    playground.ctl("user", "add", "kim", "--reuse")
    playground.add_device("kim/phone")
    assert {row["alias"]: row["fault"] for row in playground.ctl_json("alias", "list")} == {
        "0815": None, "4 West": None, "4711": "reassigned"}

    lab, other = bridges(playground, "lab")
    with lab, other:
        assert [outcome(lab.page("a", name)) for name in ("4711", "4 west", "?")] == ["unknown-recipient"] * 3
        assert outcome(lab.page("b", "4711", "4 West", "0815", "desk")) == "lee"
        playground.ctl("alias", "add", "*", "desk")
        assert [outcome(lab.page(name, name)) for name in ("4711", "?")] == ["desk fallback"] * 2
        assert outcome(lab.page("c", "?", fallback="none")) == "unknown-recipient"
        assert lab.ask("resolve", to=["0815"]) == {"to": "lee", "fallback": False}
        assert lab.ask("resolve", to=["815"]) == {"to": "desk", "fallback": True}
        assert lab.ask("resolve", to=["815"], fallback="none") == "unknown-recipient"
        assert outcome(lab.page("unnamed")) == "desk fallback"
        assert texts(playground, lab, desk) == [
            f"{name}\n[Meant for {name}, who could not be paged]" for name in ("4711", "?")] + ["unnamed"]
    counts = playground.metrics("gateway-1")
    assert [counts[f"wardpost_gateway_pages_{name}_total"] for name in ("fallback", "unrouted")] == [3, 4]

    playground.ctl("team", "add", "closed")
    listing.write_text("alias,target\n1,closed\n2,closed\n3,empty\n")
    assert playground.ctl("alias", "import", listing, "--dry-run").stderr.count("only members may write") == 1
    listing.write_text("alias,target\n0815,desk\n4711,kim\n9,nobody\n")
    assert "line 4" in playground.ctl("alias", "import", listing, check=65).stderr
    listing.write_text("alias,target\n0815,desk\n4711,kim\n")
    done = playground.ctl("alias", "import", listing, "--prune")
    assert done.stdout.splitlines()[:2] == ['change "0815": lee -> desk', 'remove "4 West": #empty']
    assert "has passed to somebody else" in done.stderr
    assert [row["alias"] for row in playground.ctl_json("alias", "list")] == ["*", "0815", "4711"]
    wait_until(lambda: "0815>desk,4%20West>(none)" in playground.ctl("audit", "show").stdout, 30, "the audit")


def test_a_unit_that_is_named_like_an_integration_is_skipped(make_playground):
    playground = make_playground(settings={"router-1": {"cluster.plain_integrations": False}})
    playground.add_person("radiology")
    playground.ctl("team", "add", "desk")
    playground.ctl("team", "member", "add", "desk", "radiology")
    playground.ctl("team", "senders", "desk", "anyone")
    with Pager(playground, *playground.add_person("lab")) as lab:
        assert outcome(lab.page("SpO2 80", "RADIOLOGY", lane="stat", fallback="desk")) == "#desk fallback"
        assert outcome(lab.page("SpO2 80", "RADIOLOGY", lane="stat")) == "plain-refused"


def test_either_bridge_learns_what_became_of_a_page(playground, people: Callable[..., Agent]):
    ann = people("ann")
    first, second = bridges(playground, "lab")
    stranger, unused = bridges(playground, "xray")
    with first, second, stranger, unused:
        routine = first.page("K 4.1", "ann")
        assert second.state(routine)["state"] in ("accepted", "delivered")
        wait_until(lambda: ann.texts("@lab"), 30, "the routine page")
        ann.ask("read", chat="@lab")
        second.state(routine, state="read")

        stat = first.page("K 6.8", "ann", lane="stat", report="1", context="order 17")
        wait_until(lambda: len(ann.texts("@lab")) == 2, 30, "the STAT")
        ann.ask("acknowledge", key=ann.chat("@lab")[1]["key"])
        second.state(stat, state="acknowledged", acknowledged_by="ann", delivered=1)
        wait_until(lambda: stranger.ask("state", id=routine.user("wp-id")) == "not-found", 30, "the refusal")
        assert stranger.ask("changes") == {"changes": []}

        accepted, = first.ask("changes", count=1, hold_s=300)["changes"]
        assert accepted["id"] == stat.user("wp-id")
        assert (accepted["state"], accepted["context"]) == ("accepted", "order 17")
        assert second.ask("changes") == {"changes": []}
        rest = second.ask("changes", confirm=[accepted["sequence"]])["changes"]
        assert {"delivered", "acknowledged"} <= {change["state"] for change in rest}
        later = first.ask("changes", confirm=[rest[-1]["sequence"]])["changes"]
        assert not [change for change in later if change["sequence"] <= rest[-1]["sequence"]]


def test_an_alert_key_finds_its_page_wherever_the_alias_points_now(shared, unique, lab):
    first, second = lab
    ann, bob, bed = unique("ann"), unique("bob"), unique("bed")
    logins = [shared.add_person(user) for user in (ann, bob)]
    shared.ctl("alias", "add", bed, ann)
    old = first.page("SpO2 88", bed, lane="stat", alert="spo2", repeat_key="1")
    shared.ctl("alias", "add", bed, bob)
    new = second.page("SpO2 82", bed, lane="stat", alert="spo2", repeat_key="2")
    first.state(old, state="replaced", to=ann)
    assert outcome(second.page("SpO2 88", bed, lane="stat", alert="spo2", repeat_key="1")) == f"{ann} repeat"
    first.state(new, state="accepted", to=bob)

    shared.ctl("alias", "remove", bed)
    cancel = first.publish(None, "", topic="wp/v1/cancel", extra=[(USER_PROPERTY, ("wp-alert", "spo2"))])
    assert (cancel.code, cancel.user("wp-warning")) == (0, None)
    second.state(new, state="cancelled")
    assert [texts(shared, first, login) for login in logins] == [[], []]


def test_an_alias_follows_the_holder_of_its_role(playground, people: Callable[..., Agent]):
    ann, bob = people("ann"), people("bob")
    playground.ctl("role", "add", "cardio")
    # Without a key part, Bob would get only a notice at the hand-over, and a repeat would be a new page.
    playground.ctl("role", "eligible", "cardio", "ann", "bob")
    playground.ctl("alias", "add", "4711", "cardio")
    first, second = bridges(playground, "lab")
    with first, second:
        assert outcome(first.page("nobody holds it", "4711")) == "unknown-recipient"
        playground.ctl("role", "assign", "cardio", "ann", "--until", "1h")
        sent = first.page("K 6.8", "4711", repeat_key="1")
        second.state(sent, state="delivered", to="%cardio")
        playground.ctl("role", "assign", "cardio", "bob", "--until", "1h")
        again = second.page("K 6.8", "4711", repeat_key="1")
        assert (outcome(again), again.user("wp-id")) == ("%cardio repeat", sent.user("wp-id"))
        state = first.state(second.page("Na 118", "4711", repeat_key="2"), state="delivered")
        assert [event["name"] for event in state["events"] if event["state"] == "routed"] == ["bob"]
    assert wait_until(lambda: ann.texts("@lab"), 30, "the page") == ["K 6.8"]
    wait_until(lambda: sorted(bob.texts("@lab")) == ["K 6.8", "Na 118"], 30, "also the unopened page")


def silent(playground: Playground) -> list[str]:
    alarms = polls.alarms(playground)
    return [alarm["subject"] for alarm in alarms if alarm["alarm"] == "sender-silent"]


def test_a_silent_sender_raises_the_alarm_until_it_is_heard(playground):
    first, second = bridges(playground, "lab")
    playground.ctl("user", "watch", "lab", "1s")
    first.close()
    wait_until(lambda: silent(playground) == ["lab"], 30, "the alarm")
    wait_until(lambda: playground.metric("router-1", "wardpost_router_senders_silent") == 1, 30, "the gauge")

    def heard() -> bool:
        assert second.publish(None, "", topic="wp/v1/heard").code == 0
        alarms = playground.admin("GET", "/v1/cluster")["alarms"]
        return all(alarm["alarm"] != "sender-silent" for alarm in alarms)

    with second:
        wait_until(heard, 60, "the end of the alarm")
    playground.ctl("user", "watch", "lab", "off")
    wait_until(lambda: silent(playground) == [], 30, "the end of the watch")


def test_repeats_aliases_and_states_outlast_every_process(make_playground):
    playground = make_playground("--gateways", "2")
    ann = playground.add_person("ann")
    playground.add_person("bob")
    secrets = list(playground.provision({"lab": ["bridge-1", "bridge-2"]}).items())
    playground.ctl("alias", "add", "4711", "ann")
    with Pager(playground, *secrets[0]) as first:
        sent = first.page("K 6.8", "4711", repeat_key="1")
        first.state(sent, state="accepted")
    playground.ctl("alias", "add", "4711", "bob")
    playground.down()
    playground.up()
    with Pager(playground, *secrets[1], "gateway-2") as second:
        again = second.page("K 6.8", "4711", repeat_key="1")
        assert (outcome(again), again.user("wp-id")) == ("ann repeat", sent.user("wp-id"))
        assert outcome(second.page("K 6.8", "4711", repeat_key="2")) == "bob"
        assert texts(playground, second, ann) == ["K 6.8"]
        second.state(sent, state="delivered")
