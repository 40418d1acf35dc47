"""Deadlines, covers, notices and the trace, as integrations and operators see them."""
import json
import time

import pytest

import polls
import rawmqtt
from conftest import SLOW, wait_until
from persons import Person
from rawmqtt import Device

NOTICES, RECEIPTS = "wp/v1/notices/#", "wp/v1/receipts/#"


@pytest.fixture
def lab(playground):
    playground.ctl("policy", "set", "stat_deadline_s", "1")
    with Device(playground.endpoint(), *playground.add_person("lab")) as device:
        assert device.subscribe(NOTICES).codes == b"\x01"
        yield device


def page(device, to, lane="stat"):
    topic = f"wp/v1/team/{to[1:]}/{lane}" if to[0] == "#" else f"wp/v1/to/{to}/{lane}"
    answer = device.publish(to, "potassium 6.8", topic=topic)
    assert answer.code == 0
    return answer.user("wp-id")


def hear(device, count=1):
    """The next notices, each as its topic and how it was acknowledged."""
    packets = [device.take(timeout=30 * SLOW) for _ in range(count)]
    return [f"{packet.topic.removeprefix('wp/v1/')} {json.loads(packet.payload).get('by', '')}".strip()
            for packet in packets]


def refuse_next(device):
    """Answers the next delivery with a negative PUBACK."""
    packet_id = device.take(acknowledge=False).id
    device.send(b"\x40\x03" + packet_id.to_bytes(2, "big") + b"\x83")


def steps(playground, message):
    rows = polls.trace_steps(playground, message)
    return [" ".join(row[key] for key in ("step", "name", "device", "error") if key in row) for row in rows]


def listed(playground, *filters):
    return [row["id"] for row in playground.ctl_json("message", "list", *filters)]


def alarms(playground):
    return [alarm["alarm"] for alarm in playground.admin("GET", "/v1/cluster")["alarms"]]


def received(agent, chat, count=1):
    wait_until(lambda: len(agent.chat(chat)) == count, 30, "the message")
    return agent.chat(chat)[-1]


def test_an_unanswered_page_goes_to_the_cover_and_a_late_answer_to_all(playground, people, lab):
    # The cover's shard usually replies within this time.
    playground.ctl("policy", "set", "stat_deadline_s", str(2 + 3 * SLOW))
    ann = people("ann")
    with Device(playground.endpoint(), *playground.add_person("desk")) as desk:
        desk.subscribe()
        desk.subscribe(NOTICES)
        playground.ctl("user", "cover", "ann", "desk")
        page(lab, "ann", "routine")
        received(ann, "@lab")
        message = page(lab, "ann")
        assert sorted(hear(lab, 2)) == ["notices/covered/desk", "notices/overdue/ann"]
        notice = desk.take()
        assert notice.topic == "wp/v1/inbox/stat/wardpost" and b"potassium" not in notice.payload
        marks = [notice.user("wp-notice" + name) for name in ("", "-id", "-sender", "-to")]
        assert marks == ["cover", message, "lab", "ann"]
        assert alarms(playground) == ["stat-overdue"]
        for audience, state in (None, 2), ("clinical", 2), ("helpdesk", 0), ("administrator", 0):
            options = ["--audience", audience] if audience else []
            playground.ctl("cluster", "status", "--check", *options, check=state)
        assert listed(playground, "--state", "overdue") == [message]
        for name in ("overdue", "unacknowledged_oldest_seconds", "deadlines_missed_total"):
            wait_until(lambda: playground.metric("router-1", f"wardpost_router_stat_{name}") >= 1)

        wait_until(lambda: {"delivered ann phone", "cover-delivered desk phone", "no-cover-left ann"}
                   <= set(steps(playground, message)))
        ann.ask("acknowledge", key=received(ann, "@lab", 2)["key"])
        assert hear(lab) == hear(desk) == ["notices/acknowledged/ann recipient"]
    assert alarms(playground) == []
    expected = ["accepted ann", "delivered ann phone", "overdue ann", "passed-to-cover desk",
                "cover-queued desk", "cover-delivered desk phone", "no-cover-left ann",
                "acknowledged ann phone", "taken ann"]
    # If the deadline moves the STAT on before that reply, one step is absent. The next test requires it.
    wait_until(lambda: sorted(step for step in steps(playground, message) if step != "nobody-can-answer desk")
               == sorted(expected))
    assert message in playground.ctl("audit", "show").stdout


@pytest.mark.full
@pytest.mark.parametrize("covers, told", [
    ({"a": "b", "b": "c", "c": "d", "d": "e"}, ["b", "c", "d", "e", "ward"]),
    ({"a": "b", "b": "a"}, ["b", "ward"]),
    ({"a": "left", "left": "c"}, ["c", "ward"]),
    ({"a": "lab"}, ["ward"]),
])
def test_covers_that_cannot_answer_are_passed_without_a_loop(playground, lab, covers, told):
    # A refusal starts the chain. A short deadline could pass before a cover's shard has named the next cover.
    playground.ctl("policy", "set", "stat_deadline_s", "3600")
    logins = {user: playground.add_person(user) for user in [*"abcde", "left"]}
    playground.ctl("team", "add", "ward")
    playground.ctl("team", "member", "add", "ward", *"abcde")
    playground.ctl("policy", "set", "default_cover", "ward")
    for user, cover in covers.items():
        playground.ctl("user", "cover", user, cover)
    playground.ctl("user", "deactivate", "left")
    message = page(lab, "a")
    expected = [f"notices/covered/{name}" for name in told] + ["notices/overdue/a"]
    with Device(playground.endpoint(), *logins["a"]) as first:
        first.subscribe()
        refuse_next(first)
        assert sorted(hear(lab, len(expected))) == expected
    assert lab.silent(1)
    wait_until(lambda: sorted(step[-1] for step in steps(playground, message)
                              if step.startswith("cover-queued")) == list("bcde"))
    wait_until(lambda: {f"nobody-can-answer {name}" for name in told[:-1]} <= set(steps(playground, message)))


def test_cluster_status_warns_when_the_last_resort_is_gone(playground):
    playground.add_person("desk")
    for words, warns in (("policy set default_cover desk", False), ("team add night", False),
                         ("policy set default_cover #night", True), ("user add new", True),
                         ("team member add night new", True), ("team member add night desk", False),
                         ("policy set default_cover new", True), ("policy set default_cover #night", False),
                         ("team remove night", True), ("policy set default_cover desk", False),
                         ("role add cardio", False), ("policy set default_cover %cardio", True),
                         ("role assign cardio new --until 1h", True),
                         ("policy set default_cover desk", False), ("user deactivate desk", True)):
        playground.ctl(*words.split())
        found = [row["warning"] for row in playground.ctl_json("cluster", "status")["warnings"]]
        assert found == ["no-last-resort"] * warns, words


def test_a_stat_for_an_empty_team_is_escalated_and_can_be_closed(playground, lab):
    def warnings():
        return [row["warning"] for row in playground.ctl_json("cluster", "status")["warnings"]]

    assert warnings() == ["no-last-resort"]
    assert "Warning: no last resort" in playground.ctl("cluster", "status").stdout
    playground.add_person("desk")
    for words in ("policy set default_cover desk", "policy set stat_deadline_s 0",
                  "policy set trace_lanes off", "team add oncall", "team senders oncall anyone"):
        playground.ctl(*words.split())
    assert warnings() == ["no-deadline"]
    message = page(lab, "#oncall")
    assert sorted(hear(lab, 2)) == ["notices/covered/desk", "notices/overdue/oncall"]
    assert listed(playground, "--state", "overdue") == [message]
    playground.ctl("policy", "set", "trace_lanes", "stat")
    playground.ctl("message", "close", message.upper(), "--reason", "Dr Müller came")
    closed = lab.take()
    assert (closed.topic, closed.user("wp-team")) == ("wp/v1/notices/closed/oncall", "oncall")
    wait_until(lambda: listed(playground, "--state", "closed") == [message])
    assert alarms(playground) == []
    assert "not an open STAT" in playground.ctl("message", "close", message, "--reason", "x", check=65).stderr
    assert f"{message} reason=Dr Müller came" in playground.ctl("audit", "show").stdout
    trace = playground.ctl("message", "trace", message).stdout
    assert "no answer is possible from" in trace and "closed by an operator" in trace


def test_a_negative_puback_is_refused_and_escalated(playground, lab):
    playground.ctl("policy", "set", "stat_deadline_s", "3600")  # Only the refusal can make it overdue.
    lab.subscribe(RECEIPTS)
    with Device(playground.endpoint(), *playground.add_person("orders")) as orders:
        orders.subscribe()
        message = page(lab, "orders")
        refuse_next(orders)
        assert hear(lab, 2) == ["receipts/refused/orders", "notices/overdue/orders"]
    wait_until(lambda: "refused orders rejected" in steps(playground, message))


def test_a_shift_change_passes_the_stat_on_and_an_empty_team_raises_an_alarm(playground, people, lab):
    playground.ctl("policy", "set", "stat_deadline_s", "120")
    ann, ben = people("ann"), people("ben")
    for words in "team add oncall", "team senders oncall anyone", "team member add oncall ann":
        playground.ctl(*words.split())
    message = page(lab, "#oncall")
    received(ann, "#oncall")
    playground.ctl("team", "member", "remove", "oncall", "ann")
    assert hear(lab) == ["notices/overdue/oncall"]
    wait_until(lambda: "team-unstaffed" in alarms(playground))
    wait_until(lambda: playground.metric("router-1", "wardpost_router_teams_unstaffed") == 1)
    ann.stop()  # Her device would pass the text on, in place of the notice.
    playground.ctl("team", "member", "add", "oncall", "ben")
    ben.ask("acknowledge", key=received(ben, "@wardpost")["key"])
    assert hear(lab) == ["notices/acknowledged/ben recipient"]
    wait_until(lambda: alarms(playground) == ["stat-overdue"])  # Ben has seen only a notice.
    wait_until(lambda: "notice-acknowledged ben phone" in steps(playground, message))
    playground.ctl("message", "close", message, "--reason", "telephoned")
    wait_until(lambda: alarms(playground) == [])


def test_a_person_pages_a_team_that_is_empty_or_has_only_an_integration(playground, people, lab):
    ann = people("ann")
    wardpost = Person(ann.home).wardpost
    for words in "team add oncall", "team senders oncall anyone":
        playground.ctl(*words.split())
    assert "call for help now" in wardpost("send", "#oncall", "bed 1", "--lane", "stat").stderr
    wait_until(lambda: "[✗ No answer: call]" in wardpost("chats").stdout)
    for verb in "inbox", "status":
        assert "your STAT to #oncall is overdue" in wardpost(verb).stderr
    with Device(playground.endpoint(), *playground.add_person("pager")) as pager:
        pager.subscribe()
        playground.ctl("team", "add", "display")
        playground.ctl("team", "member", "add", "display", "ann", "pager")
        wardpost("send", "#display", "bed 2", "--plain", "--lane", "stat")
        assert pager.take().payload == b"bed 2"
    ben = people("ben")
    playground.ctl("team", "member", "add", "oncall", "ben")
    wardpost("send", "#oncall", "bed 3")
    wait_until(lambda: "bed 3" in ben.texts("#oncall"))


def test_deactivating_a_cover_names_whom_it_leaves_uncovered(playground):
    playground.add_person("ann"), playground.add_person("ben")
    playground.ctl("team", "add", "icu")
    for words in "user cover ann", "team cover icu", "policy set default_cover":
        playground.ctl(*words.split(), "ben")
    warnings = playground.ctl("user", "deactivate", "ben").stderr
    assert all(text in warnings for text in ("user ann needs", "team icu needs", "default_cover is still"))
    wait_until(lambda: all("ben" not in playground.ctl(verb, "list").stdout.split(name)[1].split("\n")[0]
                           for verb, name in (("user", "ann"), ("team", "icu"))))


@pytest.mark.full
def test_delivery_counts_for_a_team_only_if_nobody_can_acknowledge(playground, people, lab):
    ann, ben = people("ann"), people("ben")
    with Device(playground.endpoint(), *playground.add_person("pager")) as pager:
        pager.subscribe()
        # A delivery settles a team's STAT after 5 s. Only the second deadline is meant to pass.
        for team, members, deadline_s in ("old", ["pager"], 3600), ("mixed", ["pager", "ann", "ben"], 7):
            playground.ctl("policy", "set", "stat_deadline_s", deadline_s)
            playground.ctl("team", "add", team)
            playground.ctl("team", "member", "add", team, "lab", *members)
            message = page(lab, "#" + team)
            pager.take()
    assert sorted(hear(lab, 2)) == ["notices/acknowledged/pager delivery", "notices/overdue/mixed"]
    ben.ask("acknowledge", key=received(ben, "#mixed")["key"])
    assert hear(lab) == ["notices/acknowledged/ben recipient"]
    ann.ask("acknowledge", key=received(ann, "#mixed")["key"])
    assert lab.silent(1)
    assert listed(playground, "--team", "mixed") == listed(playground, "--user", "ann") == [message]


def test_receipts_and_notices_are_separate_subscriptions(playground):
    """Also a backlog of both reaches a client that subscribes to one after the other."""
    login = playground.add_person("lab")
    with Device(playground.endpoint(), *login) as lab:
        lab.subscribe(NOTICES)
        lab.subscribe(RECEIPTS)
        pager_login = playground.add_person("pager")
        page(lab, "pager"), page(lab, "pager")
    with Device(playground.endpoint(), *pager_login) as pager:
        pager.subscribe()
        pager.take(), pager.take()
        wait_until(lambda: playground.metric("router-1", "wardpost_router_receipts") == 4)
    with Device(playground.endpoint(), *login, clean=True) as lab:
        lab.subscribe(RECEIPTS)
        assert hear(lab, 2) == ["receipts/delivered/pager"] * 2
        lab.subscribe(NOTICES)
        assert hear(lab, 2) == ["notices/acknowledged/pager delivery"] * 2
        assert lab.silent(1)


def test_deadline_and_trace_survive_the_loss_of_each_router(make_playground):
    playground = make_playground("--routers", "3")
    playground.ctl("policy", "set", "stat_deadline_s", "2")
    playground.add_person("away")
    with Device(playground.endpoint(), *playground.add_person("lab")) as lab:
        message = page(lab, "away")
    expected = ["accepted away", "overdue away", "no-cover-left away"]
    for router in "router-1", "router-2", "router-3":
        playground.kill(router)
        wait_until(lambda: steps(playground, message) == expected, 60)
        playground.start(router)


@pytest.mark.full
def test_the_trace_says_why_and_follows_its_policy(playground, lab):
    playground.add_person("away")
    refused = rawmqtt.new_id()
    assert lab.publish("nobody/urgent", "x", extra=[(0x26, ("wp-id", refused))]).code == 0x90
    # There is no fallback or last resort to take it.
    returned = ["refused nobody unknown-recipient", "nobody-can-answer nobody", "refused nobody vacant"]
    wait_until(lambda: steps(playground, refused) == returned, 30)
    printed = playground.ctl_json("message", "trace", refused.upper())["steps"]
    assert printed == polls.trace_steps(playground, refused)
    expired = page(lab, "away", "urgent/1")
    wait_until(lambda: steps(playground, expired) == ["accepted away", "expired away"], 30)
    playground.ctl("message", "trace", page(lab, "away", "routine"), check=66)
    assert listed(playground, "--sender", "lab", "--since", "1h") == [refused, expired]
    assert listed(playground, "--limit", "1") == listed(playground, "--state", "expired") == [expired]
    assert listed(playground, "--until", "2020-01-01 10:00") == listed(playground, "--sender", "away") == []
    today = time.strftime("%F", time.gmtime())
    assert listed(playground, "--until", today) == [refused, expired]
    playground.admin("GET", "/v1/shards/1/messages/{}", check=404)
    playground.ctl("policy", "set", "trace_lanes", "stat")
    wait_until(lambda: listed(playground) == [refused])  # It reached nobody.
    playground.ctl("policy", "set", "trace_lanes", "off")
    wait_until(lambda: listed(playground) == [])


@pytest.mark.parametrize("words, text", [
    ("message trace 12", "invalid message ID"),
    ("message close 019b6200-5c1e-7a40-8f21-3c9d0e7b1a55 --sender lab --reason phoned", "either IDs"),
    ("message close --state closed --dry-run", "invalid --state"),
    ("message close --count 0 --reason phoned", "invalid --count"),
    ("message close --to a/b --dry-run", "invalid address"),
    ("message close 12 --reason phoned", "invalid message ID"),
    ("message close 019b6200-5c1e-7a40-8f21-3c9d0e7b1a55", "requires --reason"),
    ("message close 019b6200-5c1e-7a40-8f21-3c9d0e7b1a55 --reason=a\x07", "control character"),
    ("message close 019b6200-5c1e-7a40-8f21-3c9d0e7b1a55 --reason phoned", "not found"),
    ("message list --state lost", "invalid state"),
    ("message list --since 2026-02-30", "a time in UTC"),
    ("message list --limit many", "from 1 to 1000"),
    ("message list --user a/b", "invalid user or team"),
    ("user cover {0} {0}", "its own cover"),
    ("user cover {0} nobody-at-all", "neither an active user nor a team"),
    ("team cover no-such-team {0}", "not found"),
    ("policy set default_cover nobody-at-all", "neither an active user nor a team"),
])
def test_bad_input_gets_a_clear_error(shared, unique, words, text):
    user = unique("ann")
    shared.add_person(user)
    done = shared.ctl(*words.format(user).split(), check=None)
    assert done.returncode in (64, 65, 66) and text in done.stderr
