"""The checker of `make ward-day` finds each kind of violation. No process runs here."""
import dataclasses
import sys
import threading

import pytest

from conftest import ROOT

sys.path += [str(ROOT / "tests/day"), str(ROOT / "tests")]

from checker import UNNAMED, Copy, Message, Notice, Roster, check  # noqa: E402
from phones import Browser  # noqa: E402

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
                         "%cardio": "bob", "locked": "bob-lost", "away": "gus"}.items():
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


def verdicts_of(*cases, notified=()):
    messages, copies = zip(*cases)
    notices = [Notice(user, "ann", 100) for user in notified]
    return [line.partition(":")[0] for line in check(messages, sum(copies, []), notices, roster_make())]


def verdicts(to, devices, notified=(), **facts):
    return verdicts_of(sent("ref", to, devices, **facts), notified=notified)


@pytest.mark.parametrize("to, devices, facts", [
    ("bob", "bob-1", {}),
    ("bob", "bob-1 bob-2", {}),
    ("bob", "", {"accepted": False}),
    ("bob", "", {"refused": True}),
    ("#icu", "bob-1", {"missed": ["cem"]}),
    ("#icu", "bob-1", {"missed": [UNNAMED]}),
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
    ("lost", "#icu", "", {"missed": [UNNAMED]}),
    ("lost", "%cardio", "", {}),
    ("lost", "gus", "", PAGE),
    ("lost", "gus", "", {**PAGE, "accepted": False}),
    ("lost", "gus", "sam-1", {**PAGE, "copy": {"shown": False}}),
    ("lost", "#icu", "bob-1", {**PAGE, "missed": [UNNAMED]}),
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
    ({"released": True}, "bob-1", {}, []),
    ({}, "bob-1 cem-1", {}, ["unanswered"]),
    ({}, "bob-1", {"alarm": True}, ["lost"]),
    ({}, "bob-1 cem-1 dev-1", {"alarm": True}, ["misdirected"])])
def test_a_correction_continues_an_overdue_stat(earlier, devices, correction, expected):
    facts = {**PAGE, "matter": "potassium"}
    first = sent("ref-1", "bob", "bob-1 cem-1", lane="stat", escalated=True, alarmed=True, **facts, **earlier)
    assert verdicts_of(first, sent("ref-2", "bob", devices, lane="urgent", **facts, **correction)) == expected


class Screen(Browser):
    """Ann's app, with one STAT to Bob. Another thread opens another conversation after a send if it can."""

    def __init__(self, send_fails, after_recall):
        self.user, self.device, self.names = "ann", "ann-1", {"bob": "Bob Staff"}
        self.rows, self.texts, self.notices, self.answerable = {}, {}, [], set()
        self.busy, self.mishaps = threading.RLock(), []
        self.send_fails, self.after_recall, self.chat, self.text = send_fails, after_recall, None, ""

    def intrude(self):
        if self.busy.acquire(blocking=False):
            self.chat = "Cem Staff"
            self.busy.release()

    def request(self, step, name, *values):
        if step == "chats":
            return {"value": ["Bob Staff"]}
        self.chat = name or self.chat
        if step == "read":
            row = {"key": "1", "mine": True, "open": False, "text": self.text}
            return {"value": [row] if self.chat == "Bob Staff" else []}
        self.text = values[0] if step == "send" else self.after_recall
        other = threading.Thread(target=self.intrude)
        other.start()
        other.join()
        if step == "send" and self.send_fails:
            return {"error": "still queued"}
        return {"value": {"pagers": "", "named": ""}}


@pytest.mark.parametrize("send_fails", [False, True])
@pytest.mark.parametrize("after_recall, expected", [("You recalled this message", []), ("", ["unanswered"])])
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
