"""The checker of `make ward-day` finds each kind of violation. No process runs here."""
import dataclasses
import math
import sys
import threading

import pytest

from conftest import ROOT

sys.path += [str(ROOT / "tests/day"), str(ROOT / "tests")]

from browser import Browser  # noqa: E402
from checker import cases_of, check, evidence  # noqa: E402
from phones import Terminal  # noqa: E402
from records import Call, Copy, Message, Notice, Roster, Step  # noqa: E402

pytestmark = pytest.mark.full
GROUP = "#group-1"
ANSWERED = {"lane": "stat", "acknowledged_by": "bob", "ended_by": ["bob"], "taker": "bob"}
NOTICED = {"lane": "stat", "acknowledged_by": "cem", "notice_only": True, "notified": ["cem"]}
ESCALATED = {"lane": "stat", "escalated": True, "alarm": True, "overdue": True}
RECALLED = {"taken_back": True, "withdrawn": True, "unread_by": ["bob"]}
PAGE = {"from_system": True}
PROMPT = {**PAGE, **ESCALATED, "answered": 100.1}


def roster_make():
    roster = Roster()
    for key, members in {"#icu": "ann bob cem", GROUP: "ann bob", "#switchboard": "sam", "cover bob": "cem",
                         "%cardio": "bob", "locked": "bob-lost", "away": "gus", "number ann": "5001",
                         "ring bob": "4002", "ring #switchboard": "4001"}.items():
        for member in members.split():
            roster.add(key, member)
    roster.add("%cardio", "dev", until=50)
    roster.add("switched off", "hal", until=120)
    roster.add("new phone", "ida", 90, until=90)
    for team in "#icu", GROUP:
        roster.add(team, "dev")
        roster.remove(team, "dev", 49, 50)
        roster.add(team, "eva", 150, 151)
    return roster


def sent(token, to, devices, copy=(), taker="", **facts):
    """Ann writes at the time 100, and the message is on these devices."""
    message = dataclasses.replace(Message(token, "ann", to, "routine", 100, 101, accepted=True), **facts)
    owners = [(device.partition("-")[0], device) for device in devices.split()]
    return message, [Copy(token, user, device, **{"shown": True, "acknowledged": user == taker, **dict(copy)})
                     for user, device in owners]


def verdicts_of(*cases, notified=(), calls=(), spans=()):
    roster = roster_make()
    for key, member, start, end in spans:
        roster.add(key, member, start, start, end)
    messages, copies = zip(*cases)
    notices = [Notice(user, "ann", 100) for user in notified]
    return [line.partition(":")[0] for line in check(messages, sum(copies, []), notices, roster, calls)]


def verdicts(to, devices, notified=(), calls=(), spans=(), **facts):
    return verdicts_of(sent("ref", to, devices, **facts), notified=notified, calls=calls, spans=spans)


@pytest.mark.parametrize("to, devices, facts", [
    ("bob", "bob-1", {}),
    ("bob", "bob-1 bob-2", {}),
    ("bob", "", {"accepted": False}),
    ("bob", "", {"refused": True}),
    ("#icu", "bob-1", {"missed": ["cem"]}),
    ("#icu", "bob-1 cem-1 sam-1", {"also": ["sam"]}),
    ("%cardio", "bob-1", {}),
    ("bob", "bob-1", ANSWERED),
    ("bob", "bob-1 cem-1 sam-1", ESCALATED),
    ("#icu", "bob-1 cem-1 eva-1", {**ANSWERED, "ended": 200}),
    ("bob", "bob-1", {**NOTICED, "alarm": True}),
    ("bob", "bob-1", {**NOTICED, "ended_by": ["bob"], "taker": "bob"}),
    ("bob", "bob-1", {**ESCALATED, "alarm": False, "closing": True}),
    ("bob", "bob-1", {"lane": "stat", "at_risk": True, "overdue": True}),
    ("bob", "bob-1", {**PAGE, "lane": "stat", "alarm": True}),
    ("gus", "sam-1", PAGE),
    ("bob", "bob-1 cem-1", {**ESCALATED, "planned": ["cem"], "notified": ["cem"]}),
    ("bob", "bob-1", {**ESCALATED, "planned": ["ida"], "notified": ["ida"]}),
    ("bob", "bob-1", {**PROMPT, "answered": 101, "notified": ["sam"]}),
    ("hal", "hal-1", {"lane": "urgent", "delayed": True}),
    ("hal", "hal-1", {"lane": "urgent", "answered": 115}),
    ("hal", "hal-1 sam-1", {**PAGE, "lane": "urgent", "escalated": True}),
    ("gus", "", {**PAGE, "accepted": False, "notified": ["sam"]}),
    ("bob", "bob-1", {**RECALLED, "lane": "stat", "copy": {"kept": False}})])
def test_what_may_happen_passes(to, devices, facts):
    assert verdicts(to, devices, **facts) == []


@pytest.mark.parametrize("verdict, to, devices, facts", [
    ("lost", "bob", "", {}),
    ("lost", "bob", "", {"withdrawn": True}),
    ("lost", "#icu", "bob-1", {}),
    ("lost", "#icu", "", {"missed": ["cem"]}),
    ("lost", "%cardio", "", {}),
    ("lost", "gus", "", PAGE),
    ("lost", "gus", "", {**PAGE, "accepted": False}),
    ("lost", "gus", "sam-1", {**PAGE, "copy": {"shown": False}}),
    ("lost", "#icu", "bob-1", {**PAGE, "missed": ["cem"]}),
    ("textless", "bob", "bob-1", {**ESCALATED, "planned": ["cem"], "notified": ["cem"]}),
    ("textless", "bob", "bob-1", {**PROMPT, "notified": ["cem"]}),
    ("textless", "bob", "bob-1", {**PROMPT, "notified": ["sam"]}),
    ("delayed", "hal", "hal-1", {"lane": "urgent"}),
    ("delayed", "hal", "hal-1", {**PAGE, "lane": "urgent"}),
    ("repeated", "bob", "bob-1 bob-1", {}),
    ("unanswered", "bob", "bob-1", {**ESCALATED, "alarm": False}),
    ("unanswered", "bob", "bob-1", {**ESCALATED, "overdue": False}),
    ("unanswered", "bob", "bob-1", {**ANSWERED, "taker": ""}),
    ("unanswered", "bob", "bob-1", {**ESCALATED, "alarm": False, "alarmed": True}),
    ("unanswered", "bob", "bob-1", {"lane": "stat", "at_risk": True}),
    ("unanswered", "bob", "bob-1", NOTICED),
    ("unanswered", "bob", "bob-1", {**NOTICED, "notice_only": False, "alarm": True}),
    ("unanswered", "bob", "bob-1", {**NOTICED, "ended_by": ["cem"], "alarm": True}),
    ("unanswered", "bob", "bob-1", {**NOTICED, "notified": [], "alarm": True}),
    ("alarm", "bob", "bob-1", {**ANSWERED, "alarm": True}),
    ("alarm", "bob", "bob-1", {**ESCALATED, "closing": True, "closed": True}),
    ("misdirected", "bob", "bob-1 dev-1", {}),
    ("misdirected", "bob", "bob-lost", {}),
    ("misdirected", "bob", "bob-1 sam-1", PAGE),
    ("misdirected", "bob", "bob-1 cem-1", ANSWERED),
    ("misdirected", "#icu", "bob-1 cem-1 dev-1", {}),
    ("misdirected", "#icu", "bob-1 cem-1 eva-1", {**ANSWERED, "ended": 120}),
    ("misdirected", "%cardio", "dev-1", {}),
    ("misdirected", GROUP, "bob-1 eva-1", ESCALATED),
    ("misdirected", GROUP, "bob-1 sam-1", ESCALATED),
    ("misdirected", "bob", "bob-1", RECALLED),
    ("misdirected", "bob", "bob-1", {**RECALLED, "copy": {"kept": False, "read": True}})])
def test_each_violation_is_found(verdict, to, devices, facts):
    assert verdicts(to, devices, **facts) == [verdict]


@pytest.mark.parametrize("earlier, devices, correction, expected", [
    ({}, "bob-1 cem-1", {"alarm": True}, []),
    ({}, "bob-1 cem-1", {"taker": "cem"}, []),
    ({"alarm": True}, "bob-1 cem-1", {}, []),
    ({"released": True}, "bob-1 cem-1", {}, ["unanswered"]),
    ({}, "bob-1 cem-1", {}, ["unanswered"]),
    ({}, "bob-1", {"alarm": True}, ["lost"]),
    ({}, "bob-1 cem-1 dev-1", {"alarm": True}, ["misdirected"])])
def test_a_correction_continues_an_overdue_stat(earlier, devices, correction, expected):
    facts = {**PAGE, "matter": "potassium"}
    first = sent("ref-1", "bob", "bob-1 cem-1", lane="stat", escalated=True, alarmed=True, **facts, **earlier)
    assert verdicts_of(first, sent("ref-2", "bob", devices, lane="urgent", **facts, **correction)) == expected


def trace(*lines, until=200):
    """Each line is a step's kind, name and time."""
    steps = [Step(kind, name, float(time)) for kind, name, time in map(str.split, lines)]
    return {"steps": steps, "traced": until}


def reply(to, devices, token="reply", **facts):
    usual = {"below": "page", "is_reply": True, "written": 110, "answered": 111}
    return sent(token, to, devices, **{**usual, **facts})


def forward(devices="ann-1 dev-1", **facts):
    """Bob forwards Ann's page to Dev."""
    usual = {"sender": "bob", "listed": ["dev", "ann"], "forwarded_to": "dev",
             "written": 120, "answered": 121}
    return reply("dev,ann", devices, "forward", **{**usual, **facts})


def page(devices, to="bob", **facts):
    return sent("page", to, devices, **facts)


COVERED = page("bob-1 cem-1", lane="stat", escalated=True, acknowledged_by="cem", ended_by=["cem"],
               taker="cem", **trace("acknowledged cem 130"))
FORWARDED = page("bob-1 dev-1", forwards={"dev": True})
OUTSIDERS = page("ann-1 bob-1 cem-1 sam-1", "#icu", sender="fay", **ESCALATED)
RESULT = [page("bob-1 dev-1", **PAGE, **ANSWERED, matter="K", **trace("forwarded dev 120")),
          forward("dev-1", listed=["dev"])]
CORRECTION = {**PAGE, "lane": "urgent", "matter": "K", "written": 125, "answered": 125.1}


@pytest.mark.parametrize("expected, cases", [
    ([], [COVERED, reply("bob", "bob-1 cem-1")]),
    (["lost", "unlinked"], [COVERED, reply("bob", "bob-1")]),
    (["misdirected"], [COVERED, reply("bob", "bob-1 cem-1 dev-1")]),
    (["misdirected"], [COVERED, reply("bob", "bob-1 cem-1", below="", is_reply=False)]),
    (["misdirected"], [page("bob-1", **ANSWERED), reply("bob", "bob-1 cem-1")]),
    ([], [COVERED, reply("ann,bob", "ann-1 bob-1", sender="cem", listed=["ann", "bob"])]),
    (["lost"], [COVERED, reply("ann,bob", "bob-1", sender="cem", listed=["ann", "bob"])]),
    (["lost"], [COVERED, reply("bob", "bob-1", sender="cem", listed=["bob"])]),
    (["misdirected"], [COVERED, reply("ann,dev", "ann-1 dev-1", sender="cem", listed=["ann", "dev"])]),
    ([], [OUTSIDERS, reply("#icu", "bob-1 cem-1 fay-1 sam-1", also=["fay"])]),
    (["misdirected"], [OUTSIDERS, reply("#icu", "bob-1 cem-1 sam-1", is_reply=False)]),
    (["lost"], [OUTSIDERS, reply("#icu", "bob-1 cem-1")]),
    (["misdirected"], [OUTSIDERS, reply("#icu", "bob-1 cem-1 fay-1 hal-1", also=["fay", "hal"])]),
    ([], [FORWARDED, forward()]),
    ([], [FORWARDED, reply("bob", "bob-1 dev-1"), forward(brings=["reply"])]),
    (["forward"], [FORWARDED, reply("bob", "bob-1"), forward(brings=["reply"])]),
    (["forward"], [page("bob-1"), forward()]),
    (["forward"], [page("bob-1 dev-1", forwards={}), forward()]),
    (["forward"], [page("bob-1", forwards={"dev": False})]),
    (["forward"], [page("bob-1", forwards={"dev": True}), forward("ann-1", missed=["dev"])]),
    (["lost"], [page("bob-1"), forward("ann-1")]),
    (["misdirected"], [page("bob-1 dev-1 cem-1"), forward()]),
    (["misdirected"], [page("bob-1 dev-1", GROUP), forward()]),
    ([], [FORWARDED, forward(), reply("bob", "bob-1 dev-1", written=130, answered=131)]),
    ([], [*RESULT, sent("correction", "bob", "bob-1 dev-1", **CORRECTION)]),
    (["lost"], [*RESULT, sent("correction", "bob", "bob-1", **CORRECTION)])])
def test_a_thread_reaches_its_people_and_nobody_else(expected, cases):
    assert verdicts_of(*cases) == expected


@pytest.mark.parametrize("devices, is_lost", [("bob-1 cem-1 dev-1", False), ("bob-1 cem-1", True)])
def test_a_reply_must_reach_a_sender_who_has_just_left_the_team(devices, is_lost):
    former = page("ann-1 bob-1 cem-1", "#icu", sender="dev", **ESCALATED)
    assert ("lost" in verdicts_of(former, reply("#icu", devices))) == is_lost


@pytest.mark.parametrize("user, linked, is_lost", [
    ("gus", True, False), ("gus", False, True), ("cem", True, True)])
def test_only_the_link_to_somebody_who_is_away_may_fail_silently(user, linked, is_lost):
    written = reply(f"bob,{user}", "bob-1", listed=["bob", user], linked=[user] * linked)
    assert ("lost" in verdicts_of(page("bob-1"), written)) == is_lost


@pytest.mark.parametrize("report, is_lost", [("cancelled", False), ("corrected", True)])
def test_a_notice_stands_in_only_for_a_report_that_corrects_nothing(report, is_lost):
    cases = *RESULT, sent("later", "bob", "bob-1", **CORRECTION, report=report)
    messages, copies = zip(*cases)
    found = check(messages, sum(copies, []), [Notice("dev", time=126, says="ann sent")], roster_make())
    assert any(line.startswith("lost") for line in found) == is_lost


@pytest.mark.parametrize("ended_by, expected", [(["bob"], False), ([], True)])
def test_a_take_attends_to_a_closed_stat_only_if_the_cluster_has_heard_of_it(ended_by, expected):
    facts = {**ANSWERED, "taker": "", "ended_by": ended_by}
    assert ("unanswered" in verdicts("bob", "bob-1", copy={"took": True}, **facts)) == expected


@pytest.mark.parametrize("sender, page_facts, is_erased", [("ann", RECALLED, False), ("bob", RECALLED, True),
                                                           ("ann", {}, True)])
def test_the_recall_of_a_page_erases_only_its_senders_replies(sender, page_facts, is_erased):
    text = reply("cem", "cem-1", copy={"kept": False}, sender=sender, withdrawn=True)
    assert ("erased" in verdicts_of(page("bob-1", **page_facts), text)) == is_erased


@pytest.mark.parametrize("answered, expected", [(127, []), (125.1, ["textless"])])
def test_only_a_slow_correction_may_reach_a_reader_as_a_notice(answered, expected):
    facts = {**CORRECTION, "answered": answered, "notified": ["dev"]}
    messages, copies = zip(*RESULT, sent("correction", "bob", "bob-1", **facts))
    found = check(messages, sum(copies, []), [Notice("dev", replaces=True)], roster_make())
    assert [line.partition(":")[0] for line in found] == expected


@pytest.mark.parametrize("devices, under, facts, expected", [
    ("bob-1", "page", {}, []),
    ("bob-1", "other", {}, ["misfiled"]),
    ("bob-1", "", {}, ["misfiled"]),
    ("bob-2", "", {}, []),
    ("bob-2", "other", {}, ["misfiled"]),
    ("bob-1", "", {"below": "", "is_reply": False}, []),
    ("bob-1", "page", {"below": "", "is_reply": False}, ["misfiled"])])
def test_a_text_stands_only_under_the_page_on_which_it_was_typed(devices, under, facts, expected):
    text = reply("bob", devices, copy={"under": under}, **facts)
    assert verdicts_of(page("bob-1"), sent("other", "bob", "bob-1"), text) == expected


def test_chat_is_not_taken_for_a_reply_to_a_role():
    chat = sent("chat", "ann", "ann-1 dev-1", sender="bob", copy={"under": "page"})
    found = verdicts_of(page("bob-1 dev-1", "%cardio", escalated=True), chat, forward())
    assert found == ["misdirected", "misfiled", "misfiled"]


TAKEN = {"lane": "urgent", "status": "Taken by Bob", "taken_by": "bob", "copy": {"took": True}}
DONE = {"lane": "urgent", "status": "Done", "copy": {"took": True, "finished": True}}
DECLINED = {**ESCALATED, "copy": {"declined": 102}, "declined_by": ["bob"], **trace("overdue bob 102")}
CLOSED = {"lane": "stat", "taken_back": True, "handled": True, "withdrawn": True, "copy": {"closed": True},
          **trace("closed ann 105")}
WAITING = "A STAT page is waiting. Call 5001."
CALL = Call("bob", 103, WAITING)
OVERDUE = "accepted bob 100", "overdue bob 110"
RUNG = {**ESCALATED, **trace(*OVERDUE, "ring-busy bob 104"), "calls": [CALL], "rings": [("bob", "ring-busy")]}
OUTAGE = {"spans": [("outage", "cluster", 102, 118)]}
AT_DESK = trace(*OVERDUE, "passed-to-cover #switchboard 120")


@pytest.mark.parametrize("expected, facts, doctored", [
    (["status"], TAKEN, {"copy": {}}),
    (["status"], TAKEN, {"status": "Waiting for Bob", "taken_by": ""}),
    (["status"], TAKEN, {"copy": DONE["copy"]}),
    (["status"], TAKEN, ESCALATED),
    (["status"], DONE, {"copy": {}}),
    (["status", "status"], DONE, {"copy": TAKEN["copy"]}),
    (["declined"], DECLINED, {"declined_by": []}),
    (["declined"], DECLINED, {"declined_by": ["bob", "cem"]}),
    (["late"], DECLINED, trace("overdue bob 110")),
    (["closed"], CLOSED, {"copy": {}}),
    (["closed"], CLOSED, trace("delivered bob 101")),
    (["closed"], CLOSED, trace("closed ann 105", "passed-to-cover cem 110")),
    (["erased"], CLOSED, {"copy": {"closed": True, "kept": False}}),
    (["alarm"], CLOSED, {"alarm": True}),
    (["lost"], CLOSED, {"devices": ""}),
    (["erased"], {"released": True}, {"copy": {"kept": False}}),
    (["misdated"], RUNG, trace("accepted bob 100", "overdue bob 10910")),
    (["late"], RUNG, trace("accepted bob 100")),
    (["late"], {**RUNG, **OUTAGE, **trace("accepted bob 100", "overdue bob 120")}, {"spans": []}),
    (["late"], {**RUNG, **OUTAGE}, trace("accepted bob 100", "overdue bob 130")),
    (["ring"], RUNG, {"calls": [], "rings": None}),
    (["ring", "ring"], RUNG, {"calls": []}),
    (["late"], {**RUNG, **OUTAGE, "calls": [Call("bob", 120, WAITING)]}, {"spans": []}),
    (["ring"], {**ESCALATED, **trace(*OVERDUE), "spans": [("off duty", "bob", 90, 200)]}, {"spans": []}),
    (["ring"], {**RUNG, **AT_DESK, "calls": [CALL, Call("#switchboard", 121, WAITING)]}, {"calls": [CALL]}),
    (["ring"], RUNG, {"calls": [CALL, Call("sam", 125, WAITING)]}),
    (["ring"], RUNG, {"calls": [Call("bob", 103, WAITING + " Bed 4.")]}),
    (["ring"], RUNG, {"calls": [Call("bob", 103, WAITING.replace("5001", "5002"))]}),
    (["ring"], {**ANSWERED, "calls": [Call("bob", 150, WAITING)]}, {"ended": 120}),
    (["ring"], {**ESCALATED, "calls": [Call("bob", 150, WAITING)]}, trace("declined bob 120")),
    (["ring"], RUNG, {"rings": []}),
    (["ring"], RUNG, {"rings": [("bob", "ring-busy"), ("bob", "ring-confirmed")]})])
def test_a_record_passes_until_it_is_doctored(expected, facts, doctored):
    facts = {"to": "bob", "devices": "bob-1", **facts}
    assert verdicts(**facts) == []
    assert verdicts(**{**facts, **doctored}) == expected


@pytest.mark.parametrize("lane", ["routine", "stat"])
def test_a_closing_in_any_lane_is_shown_to_its_readers(lane):
    assert verdicts(to="bob", devices="bob-1", **{**CLOSED, "lane": lane, "copy": {}}) == ["closed"]


@pytest.mark.parametrize("closed, expected", [(True, []), (False, ["closed"])])
def test_a_closing_follows_a_forward(closed, expected):
    message, copies = page("bob-1", **CLOSED)
    copies.append(Copy("page", "dev", "dev-1", passed=True, closed=closed))
    assert verdicts_of((message, copies), forward()) == expected


@pytest.mark.parametrize("address, time, steps, facts, is_fault", [
    ("dev", 124, [], {}, False), ("dev", 119, [], {}, True), ("dev", 140, [], {}, True),
    ("bob", 124, [], {}, True), ("dev", 130, ["also-acknowledged dev 122"], {}, True),
    ("bob", 124, [], {"sender": "ann", "listed": ["bob"], "lane": "urgent", "forwarded_to": ""}, True)])
def test_a_taken_stat_rings_only_for_a_forward_that_is_owed(address, time, steps, facts, is_fault):
    taken = page("bob-1 dev-1", **ANSWERED, ended=102,
                 **trace("acknowledged bob 102", *steps))
    assert ("ring" in verdicts_of(taken, forward(**facts), calls=[Call(address, time, WAITING)])) == is_fault


@pytest.mark.parametrize("time, expected", [(126, []), (140, ["late"])])
def test_a_call_waits_only_for_the_pause_after_the_one_before(time, expected):
    earlier = sent("ref-1", "bob", "bob-1", **ANSWERED, written=90, ended=97)
    later = sent("ref-2", "bob", "bob-1", **ESCALATED, **trace(*OVERDUE))
    calls = [Call("bob", 95, WAITING), Call("bob", time, WAITING)]
    assert verdicts_of(earlier, later, calls=calls) == expected


@pytest.mark.parametrize("cases, expected", [
    ([page("bob-1")], []),
    ([page("", **CLOSED), forward(""), reply("ann", "", answer="decline")], []),
    ([page("bob-1", **CLOSED)], ["STAT closed by its sender"]),
    ([FORWARDED, forward()], ["forward that was read"])])
def test_only_what_took_effect_is_evidence(cases, expected):
    messages, copies = zip(*cases)
    counts = evidence(cases_of(messages, sum(copies, []), []), roster_make(), [])
    assert [name for name, count in counts.items() if count] == expected


@pytest.mark.parametrize("step, expected", [
    ("also-acknowledged bob 70", []), ("had-earlier-text bob 70", []), ("delivered bob 70", ["misdated"]),
    ("also-acknowledged bob 40", ["misdated"]), ("had-earlier-text bob 10870", ["misdated"])])
def test_only_an_earlier_reader_is_dated_by_an_earlier_correction(step, expected):
    earlier = [sent(f"ref-{time}", "bob", "bob-1", **PAGE, matter="k", written=time) for time in (40, 70)]
    assert verdicts_of(*earlier, sent("ref", "bob", "bob-1", **PAGE, matter="k", **trace(step))) == expected


LEVEL_5 = {"surveyed": 300}
UNOPENED = {"shown": False, "opened": math.inf}
URGENT = {**LEVEL_5, "lane": "urgent", "warned": False}
TAKEN_STAT = {**LEVEL_5, **ANSWERED, "ended": 105}


def roster_with_shifts():
    """Bob holds %renal until the time 150, and then Dev does."""
    roster = roster_make()
    for key in "%renal", "shift %renal":
        roster.add(key, "bob", until=150)
        roster.add(key, "dev", 150, 150)
    return roster


def verdicts_at_level_5(*cases, notices=(), spans=(), is_calm=False, calls=()):
    roster = roster_with_shifts()
    for key, member, start, end in spans:
        roster.add(key, member, start, start, end)
    messages, copies = zip(*cases)
    found = check(messages, sum(copies, []), list(notices), roster, calls, is_calm)
    return [line.partition(":")[0] for line in found]


@pytest.mark.parametrize("expected, facts, spans", [
    (["unopened"], {}, []),
    (["unopened"], {"copy": {"opened": 130}}, []),
    ([], {"warned": True}, []),
    ([], {"copy": {"opened": 115}}, []),
    ([], {"copy": {"opened": 130}}, [("outage", "cluster", 105, 125)]),
    ([], {}, [("restore", "cluster", 105, 125)]),
    ([], {"lane": "routine"}, [])])
def test_a_stored_page_that_nobody_opens_warns_its_sender(expected, facts, spans):
    case = page("bob-1", **{**URGENT, "copy": UNOPENED, **facts})
    assert verdicts_at_level_5(case, spans=spans) == expected


@pytest.mark.parametrize("expected, facts", [
    (["unopened"], {}), ([], {"warned": True}), ([], {"copy": {"opened": 112}})])
def test_a_follow_up_that_its_taker_does_not_open_warns_its_sender(expected, facts):
    follow_up = reply("bob", "bob-1", **{**URGENT, "copy": UNOPENED, **facts})
    assert verdicts_at_level_5(page("bob-1", **TAKEN_STAT), follow_up) == expected


@pytest.mark.parametrize("expected, devices, opened", [
    (["unopened"], "bob-1", 160), ([], "bob-1 sam-1", 160), ([], "bob-1", 127)])
def test_an_unopened_correction_of_a_taken_result_goes_to_the_fallback(expected, devices, opened):
    correction = sent("correction", "bob", devices, **LEVEL_5, **CORRECTION, report="corrected",
                      escalated=True, copy={"opened": opened})
    assert verdicts_at_level_5(page("bob-1", **PAGE, **TAKEN_STAT, matter="K"), correction) == expected


@pytest.mark.parametrize("expected, to, devices, opened, notice", [
    (["stranded"], "%renal", "bob-1", 200, None),
    ([], "%renal", "bob-1 dev-1", 200, None),
    ([], "%renal", "bob-1", 200, Notice("dev", time=153, says="wardpost: Call Ann Staff")),
    (["stranded"], "%renal", "bob-1", 200, Notice("dev", time=153, says="wardpost: Call Fay Staff")),
    (["stranded"], "%renal", "bob-1", 200, Notice("dev", time=50, says="wardpost: Call Ann Staff")),
    ([], "%renal", "bob-1", 105, None),
    (["misdirected"], "%renal", "bob-1 dev-1", 105, None),
    (["stranded"], "#icu", "bob-1 cem-1", 200, None),
    ([], "#icu", "bob-1 cem-1 eva-1", 200, None),
    (["misdirected"], "#icu", "bob-1 cem-1 eva-1", 105, None)])
def test_a_page_follows_its_address_only_until_it_is_opened(expected, to, devices, opened, notice):
    case = page(devices, to, **{**URGENT, "warned": True}, copy={"opened": opened})
    assert verdicts_at_level_5(case, notices=filter(None, [notice])) == expected


def test_a_page_that_its_new_holder_opens_at_once_is_evidence():
    message, copies = page("bob-1", "%renal", **URGENT, copy=UNOPENED)
    copies.append(Copy("page", "dev", "dev-1", shown=True, opened=152))
    counts = evidence(cases_of([message], copies, []), roster_with_shifts(), [])
    assert counts["unopened page with a new holder or member"] == 1


@pytest.mark.parametrize("expected, devices", [(["stranded"], "bob-1"), ([], "bob-1 dev-1")])
def test_an_open_stat_follows_its_role_although_it_was_opened(expected, devices):
    case = page(devices, "%renal", **LEVEL_5, **ESCALATED, alarmed=True, copy={"opened": 102})
    assert verdicts_at_level_5(case) == expected


@pytest.mark.parametrize("expected, devices, notices", [
    (["unlinked"], "ann-1", []),
    ([], "ann-1 dev-1", []),
    ([], "ann-1", [Notice("dev", time=132, says="bob: ")]),
    (["misdirected"], "ann-1 dev-1 fay-1", [])])
def test_a_reply_reaches_the_list_of_its_page_and_nobody_else(expected, devices, notices):
    answer = reply("ann", devices, **LEVEL_5, sender="bob", written=130, answered=131)
    taken = page("bob-1 dev-1", **LEVEL_5, lane="urgent", copy={"took": True})
    assert verdicts_at_level_5(taken, forward(**LEVEL_5), answer, notices=notices) == expected


@pytest.mark.parametrize("expected, sender", [([], "ann"), (["misdirected"] * 2, "bob")])
def test_only_a_follow_up_brings_an_opened_page_to_the_next_holder(expected, sender):
    opened = page("bob-1 dev-1", "%renal", **LEVEL_5, copy={"opened": 102})
    to = "bob" if sender == "ann" else "ann"
    later = reply(to, f"{to}-1 dev-1", **LEVEL_5, sender=sender, written=160, answered=161)
    assert verdicts_at_level_5(opened, later) == expected


@pytest.mark.parametrize("expected, order, devices", [
    (["unlinked"], "F1", "cem-1"), ([], "F1", "bob-1 cem-1"),
    ([], "F2", "cem-1"), (["misdirected"], "F2", "bob-1 cem-1")])
def test_a_later_report_reaches_whoever_took_an_earlier_one_of_its_order(expected, order, devices):
    later = sent("calcium", "cem", devices, **PAGE, **LEVEL_5, order=order, written=125, answered=126)
    assert verdicts_at_level_5(page("bob-1", **PAGE, **TAKEN_STAT, order="F1"), later) == expected


def test_a_later_critical_report_does_not_answer_for_an_earlier_one():
    facts = {**PAGE, **LEVEL_5, "order": "F1", "lane": "stat"}
    later = sent("calcium", "bob", "bob-1", **facts, taker="bob", written=125, answered=126)
    assert verdicts_at_level_5(page("bob-1", **facts), later) == ["unanswered"]


@pytest.mark.parametrize("expected, forwarder, sender, reader", [
    ([], True, True, {}), (["forward"], False, True, {}), (["forward"], True, False, {}),
    ([], False, False, {"took": True}), ([], False, False, {"cant": True})])
def test_a_forward_is_taken_or_returns(expected, forwarder, sender, reader):
    message, copies = page("bob-1", **{**URGENT, "warned": sender}, copy={"took": True, "warned": forwarder})
    copies.append(Copy("page", "dev", "dev-1", **reader))
    assert verdicts_at_level_5((message, copies), forward(**LEVEL_5, device="bob-1")) == expected


@pytest.mark.parametrize("expected, lane", [(["forward", "forward"], "urgent"), ([], "routine")])
def test_the_forward_of_a_routine_page_need_not_return_so_soon(expected, lane):
    facts = {**URGENT, "lane": lane, "copy": {"took": True, "warned": False}}
    message, copies = page("bob-1", "%cardio", **facts)
    copies.append(Copy("page", "dev", "dev-1"))
    found = verdicts_at_level_5((message, copies), forward(**LEVEL_5, device="bob-1"))
    assert [verdict for verdict in found if verdict == "forward"] == expected


@pytest.mark.parametrize("devices, facts", [
    ("bob-1 sam-1", {}),
    ("bob-1", {"notices": [Notice("sam", time=120, says="wardpost: 3 pages reached nobody")]}),
    ("bob-1", {"calls": [Call("#switchboard", 120, WAITING)]})])
def test_on_a_calm_day_the_last_resort_gets_nothing(devices, facts):
    case = page(devices, **LEVEL_5, **ESCALATED)
    assert verdicts_at_level_5(case, **facts) == []
    assert verdicts_at_level_5(case, **facts, is_calm=True) == ["disturbed"]


class Screen(Browser):
    """Ann's app, with one STAT to Bob. Another thread opens another conversation after a send if it can."""

    def __init__(self, send_fails, after_recall):
        self.user, self.device, self.names = "ann", "ann-1", {"ann": "Ann Staff", "bob": "Bob Staff"}
        self.rows, self.texts, self.notices, self.answerable, self.by_notice = {}, {}, [], set(), set()
        self.busy, self.status = threading.RLock(), "Waiting for Bob Staff"
        self.took, self.acknowledged, self.first_seen = set(), set(), {}
        self.send_fails, self.after_recall, self.chat, self.text = send_fails, after_recall, None, ""

    def intrude(self):
        if self.busy.acquire(blocking=False):
            self.chat = "Cem Staff"
            self.busy.release()

    def request(self, step, *values):
        if step not in ("read", "recall"):
            self.chat = "Bob Staff"
        if step == "send":
            self.text = values[1]
        elif step == "recall":
            self.text, self.status = "", self.after_recall
        else:
            row = {"key": "1", "mine": True, "open": False, "text": self.text, "status": self.status}
            return {"value": [{**row, "details": "Written"}] if self.chat == "Bob Staff" else []}
        other = threading.Thread(target=self.intrude)
        other.start()
        other.join()
        if step == "send" and self.send_fails:
            return {"error": "still queued"}
        return {"value": True}


@pytest.mark.parametrize("send_fails", [False, True])
@pytest.mark.parametrize("after_recall, expected", [("Withdrawn", []), ("", ["unanswered"])])
def test_a_recalled_stat_is_judged_by_its_row_in_the_app(send_fails, after_recall, expected):
    phone = Screen(send_fails, after_recall)
    message = Message("ref-ann-1", "ann", "bob", "stat", 100, taken_back=True, ended_by=["bob"])
    phone.write(message)
    assert send_fails or phone.texts == {"1": message.token}
    phone.recall(message)
    phone.browse()
    phone.report(message)
    message.accepted = True  # As its trace says.
    copy = Copy(message.token, "bob", "bob-1", shown=True, acknowledged=True)
    found = check([message], [copy], [], Roster())
    assert [line.partition(":")[0] for line in found] == expected


@pytest.mark.parametrize("took, details, counts", [
    ({"1"}, "Written", True), ({"1"}, "Cem Staff passed it on to you.", False), (set(), "Written", False)])
def test_a_take_in_the_app_acknowledges_a_silent_stat_unless_it_was_forwarded(took, details, counts):
    screen = Screen(False, "")
    screen.took = took
    screen.note({"key": "1", "text": "ref-bob-1", "heading": "From Bob Staff\nSTAT", "details": details})
    assert bool(screen.acknowledged) == counts


@pytest.mark.parametrize("lane, chat, is_shown, counts", [
    ("stat", "@ann", True, True), ("urgent", "#icu", True, True), ("urgent", "#icu", False, False),
    ("urgent", "@ann", True, False), ("routine", "#icu", True, False)])
def test_a_notice_stands_only_for_a_shown_copy_of_its_stat(lane, chat, is_shown, counts):
    phone, text = Terminal.__new__(Terminal), (1, "ref-ann-1")
    phone.shown = {text} if is_shown else set()
    notice = {"cover": {"sender": {"chat": "@ann"}, "to": {"chat": "#icu"}, "time": 100_500}}
    rows = {text: {"from": "ann", "lane": lane, "chat": chat, "time": 100_000}}
    assert (phone.text_behind(notice, rows) == text) == counts


def test_the_sentence_of_a_refusal_is_not_taken_for_a_message():
    phone, message = Terminal.__new__(Terminal), Message("ref-reply-1", "bob", GROUP, "routine", 100)
    page = {"key": 1, "text": "ref-ann-1"}
    replies = {"page": {"page": page, "to": [{"chat": GROUP}]},
               "send": {"error": "unknown-recipient", "message": "you are not in this group"}}
    vars(phone).update(device="bob-1", busy=threading.RLock(), texts={}, row_of=lambda _: page,
                       compose=lambda *_: message, request=lambda do, **_: replies[do])
    phone.reply("ref-ann-1")
    assert (message.below, message.to, message.listed) == ("ref-ann-1", GROUP, [])
    assert not phone.write(message)


@pytest.mark.parametrize("sender", ["Bob Staff", "nurse-call"])
def test_a_notice_in_the_app_stands_for_the_stats_of_the_sender_whom_it_names(sender):
    screen = Screen(False, "")
    screen.texts = {"1": "ref-1", "2": "ref-2"}
    screen.rows = {"1": {"text": f"{sender}\nSTAT\n\nref-1"}, "2": {"text": "lab\nSTAT\n\nref-2"}}
    assert screen.texts_behind(f"Cardio on call has a STAT from {sender} (16:43).") == {"1"}


@pytest.mark.parametrize("details, linked", [
    ("Written", ["cem"]), ("It was written to Bob Staff.\nIt was written to Cem Staff.", [])])
def test_a_reply_whose_details_name_nobody_was_written_to_its_first_reader(details, linked):
    screen = Screen(False, "")
    screen.names["cem"] = "Cem Staff"
    screen.texts["1"], screen.rows["1"] = "reply", {"status": "Read", "details": details}
    message = Message("reply", "ann", "bob,cem", "routine", 100, listed=["bob", "cem"])
    screen.report(message)
    assert message.linked == linked
