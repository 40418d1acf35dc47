"""Judges a hospital day by what its people were shown and did. It does no I/O. Times are in seconds.

It verifies that:

- A person's message arrived once, or its sender was told.
- A system's page reached its recipients, or was shown to another person. A correction also reached everybody
  who was shown the earlier text.
- An urgent message that no phone took in time was reported to its sender, or if it was a system's, shown to
  the fallback.
- Nobody got only a notice whose phone had a key part. It had one if the sender's composer said so, or a
  system paged promptly and outside an outage, unless the phone was new.
- Every STAT, or its correction, was acknowledged by somebody who was shown its text, was closed or recalled,
  or still has its alarm. No alarm outlasts its STAT.
- The sender saw who declined, and a person's STAT then went on at once.
- A STAT that its sender closed went to no further cover, and its recipients, covers and readers of a forward
  saw that.
- Every open STAT escalated at its deadline and its trace has true times, whatever the clocks said.
- Only a recall or a correction removed a text. The upgrade did not.
"""
import collections
import math
import re
from collections.abc import Iterator, Sequence

from duties import (following_faults, heirs, is_return_due, is_warning_due, last_resort_faults,
                    link_faults, linked_readers, opening_faults, return_faults)
from pages import filing_faults, progress_faults, status_faults
from records import (ACT_S, DEADLINE_S, LAST_RESORT, LATE_S, SLACK_S, URGENT_DEADLINE_S, Call, Case, Copy,
                     Message, Notice, Roster, Step, absent)
from rings import call_faults, calls_owed, ring_faults
from threads import follow_up_faults, forward_faults, list_faults, reader_faults

TIME_OFF_S = 10.0  # How far the cluster's time may be from the true one.
PLAN_WAIT_S = 0.25  # How long a gateway waits for an answer about a page's chain.
PLAN_AGE_S = 180.0  # How old the answers may be that a sender encrypts by.


def addressed(message: Message, roster: Roster) -> set[str]:
    """The people who must get it. A role's holder is not certain, because a shift may begin late."""
    if message.listed:
        return set(message.listed)
    if message.to[0] in "#%":
        members = roster.certainly(message.to, message.written, message.answered)
        return members.union(message.also) - {message.sender} if message.to[0] == "#" else set()
    return {message.to}


def repeat_faults(case: Case, _: Roster) -> Iterator[str]:
    for device, count in collections.Counter(copy.device for copy in case.copies).items():
        if count > 1:
            yield f"repeated: {count} times on {device}"


def arrival_faults(case: Case, roster: Roster) -> Iterator[str]:
    """A person's message arrived, or its sender was told."""
    message, holders = case.message, case.holders()
    if message.from_system or not message.accepted or message.refused:
        return
    if case.is_recalled() and message.withdrawn:
        return
    if message.to[0] == "%" and not (holders or message.missed or message.overdue or message.notice_only):
        yield "lost: it reached nobody"
    missing = addressed(message, roster) - holders - set(message.missed)
    missing -= set(message.linked) & absent(message, roster)
    if missing:
        yield f"lost: it did not reach {sorted(missing)}"


def inherits_readers(correction: Message, earlier: Message) -> bool:
    return earlier.restores == correction.restores and not correction.at_risk


def page_faults(case: Case, roster: Roster) -> Iterator[str]:
    """A system's page reached its recipients, or else was shown to another person. A correction also reached
    everybody who was shown the earlier text."""
    message, holders = case.message, case.holders()
    if not message.from_system or any(later.message.accepted for later in case.later):
        return
    due = addressed(message, roster) - absent(message, roster)
    for earlier in case.earlier:
        if inherits_readers(message, earlier.message):
            readers = {copy.user for copy in earlier.copies if copy.shown}
            if message.report in ("normal final", "cancelled"):  # It replaces nothing, so a notice will do.
                readers -= case.told
            due |= readers - absent(message, roster, since=earlier.message.written) - case.notified
    # A page that a lost phone has stored moves on only by the rules of duties.py.
    lost = roster.possibly("locked", 0, math.inf)
    if not case.notified and not any(copy.shown or copy.device in lost for copy in case.copies):
        yield "lost: it was shown to nobody"
    elif due - holders:
        yield f"lost: it did not reach {sorted(due - holders)}"


def key_holders(case: Case, roster: Roster) -> set[str]:
    """For whose phones it was certainly encrypted in advance. A gateway does not wait long for keys."""
    message = case.message
    start, end = message.written, message.answered
    since = max(start - PLAN_AGE_S, SLACK_S)
    people = set(message.planned)
    if message.from_system and end - start < PLAN_WAIT_S and not roster.possibly("outage", start, end):
        people = roster.certainly(LAST_RESORT, start, end)
        for cover in roster.certainly(f"cover {message.to}", since, end) if message.lane == "stat" else ():
            people |= roster.certainly(cover, since, end) if cover[0] in "#%" else {cover}
        for earlier in case.earlier[-1:]:
            if inherits_readers(message, earlier.message):
                people |= {step.name for step in earlier.message.steps
                           if step.kind in ("acknowledged", "forwarded") and step.time + SLACK_S < start}
    return people.difference(*(roster.possibly(key, since, message.ended) for key in ("new phone", "away")))


def text_faults(case: Case, roster: Roster) -> Iterator[str]:
    """A notice stands in for the text only on a phone that had no key part."""
    holders = case.holders()
    lacking = (case.surely_notified & key_holders(case, roster)) - holders
    if lacking and not case.message.taken_back:
        yield f"textless: {sorted(lacking)} got only a notice"


def delay_faults(case: Case, roster: Roster) -> Iterator[str]:
    """An urgent message that no phone took in time was reported to its sender, and a system's rerouted."""
    message = case.message
    limit = roster.after_calm(message.answered + URGENT_DEADLINE_S, ACT_S)
    off = roster.certainly("switched off", message.written, limit)
    if message.lane != "urgent" or not message.accepted or message.taken_back or message.to not in off:
        return
    if message.at_risk or message.below or case.later or case.may_be_open_stat():
        return
    if message.sender in roster.possibly("away", message.written, limit):
        return
    viewers = case.surely_notified | {copy.user for copy in case.copies if copy.shown}
    if message.from_system and not viewers & roster.people(LAST_RESORT, message.written, math.inf):
        yield "delayed: it did not go to the fallback"
    elif not message.from_system and not message.delayed:
        yield "delayed: its sender was not told"


def is_attended(case: Case) -> bool:
    """Whether a reader, its sender or the help desk has ended it, or else its alarm is on."""
    message = case.message
    if case.takers() or message.closing or (message.taken_back and message.withdrawn) or message.alarm:
        return True
    # A person's device raises it again under an id that the help desk cannot link to it.
    return message.at_risk and (message.overdue or (message.alarmed and not case.later))


def answer_faults(case: Case, roster: Roster) -> Iterator[str]:
    """A STAT, or a page that follows it, is attended to. Its sender and the alarm say truly whether it is."""
    message, takers = case.message, case.takers()
    takers |= {copy.user for copy in case.copies if copy.took}  # The cluster hears of every Take.
    person, is_stat = message.acknowledged_by, message.lane == "stat" and message.accepted
    readers = takers | {copy.user for copy in case.copies if copy.by_notice}
    if person and person not in (case.notified if message.notice_only else readers):
        yield f"unanswered: the sender reads that {person} acknowledged, who did not"
    elif others := set(message.ended_by) - takers:
        yield f"unanswered: it was ended by {sorted(others)}, who did not acknowledge its text"
    elif is_stat and not message.ended_by and not any(map(is_attended, [case, *case.later])):
        yield "unanswered: nobody who was shown it acknowledged, and there is no alarm"
    elif is_stat and not (message.from_system or person or message.overdue or message.refused
                          or (message.taken_back and message.withdrawn)):
        yield "unanswered: its sender was told nothing"
    # What a phone did just before its lock may never have left it.
    lost, away = roster.possibly("locked", 0, math.inf), roster.possibly("away", message.written, math.inf)
    is_taken = any(copy.acknowledged and copy.device not in lost for copy in case.copies)
    if message.alarm and (is_taken or message.closed or (message.withdrawn and message.sender not in away)):
        yield "alarm: it is still on, although the STAT has ended"


def decline_faults(case: Case, roster: Roster) -> Iterator[str]:
    """The sender sees who declined, and a person's STAT then goes to their cover at once."""
    message = case.message
    away = roster.possibly("away", message.written, math.inf)
    decliners = {copy.user: copy.declined for copy in case.copies if copy.declined < math.inf}
    for user in set(message.declined_by or ()) - set(decliners) - case.notified:
        yield f"declined: its sender reads that {user} did, who did not"
    for reply in case.thread[1:]:
        decliners.pop(reply.message.forwarded_to, None)  # Their Can't answers the forwarder.
    for user, time in decliners.items():
        limit = roster.after_calm(time, LATE_S)
        if message.at_risk or user in away or min(message.ended, message.traced) <= limit:
            continue
        if message.declined_by is not None and message.sender not in away and user not in message.declined_by:
            yield f"declined: its sender was not told that {user} did"
        if user == message.to and message.first("overdue") > limit:
            yield f"late: it went on {message.first('overdue') - time:.1f} s after {user} declined"


def close_faults(case: Case, roster: Roster) -> Iterator[str]:
    """After its sender closes a STAT, no further cover is told, and everybody who has it sees that."""
    message, closed = case.message, case.message.first("closed")
    if not message.handled or not message.withdrawn or message.at_risk:
        return
    if closed == math.inf and message.steps:
        yield "closed: only on its sender's screen"
    if any(step.kind == "passed-to-cover" and step.time > closed for step in message.steps):
        yield "closed: it still went to a cover"
    lost = roster.possibly("locked", 0, math.inf)
    # The sender's device tells whoever was forwarded it, and does so once.
    away = roster.possibly("away", message.written, math.inf)
    told = set() if message.sender in away else {reply.message.forwarded_to for reply in case.thread} - away
    for copy in case.copies if not case.takers() else ():
        is_due = not copy.passed or copy.user in told
        if is_due and not copy.closed and copy.device not in lost:
            yield f"closed: {copy.device} does not say so"


def storage_faults(case: Case, roster: Roster) -> Iterator[str]:
    """Only a recall or a correction takes a text off a screen. A closing or an upgrade does not."""
    lost = roster.possibly("locked", 0, math.inf)
    for copy in case.copies:
        if not (copy.kept or case.is_recalled() or case.later or copy.device in lost):
            yield f"erased: from {copy.device}"


def earliest_time(case: Case, step: Step) -> float:
    """A reader of an earlier page is dated by the replacement of that page."""
    if step.kind in ("had-earlier-text", "also-acknowledged") and len(case.earlier) > 1:
        return case.earlier[1].message.written
    return case.message.written


def clock_faults(case: Case, roster: Roster) -> Iterator[str]:
    """Whatever the clocks say, a trace has true times, and an open STAT escalates at its deadline."""
    message = case.message
    if any(not earliest_time(case, step) - TIME_OFF_S <= step.time <= message.traced + TIME_OFF_S
           for step in message.steps):
        yield "misdated: its trace has a time that cannot be true"
    elif message.lane == "stat":
        due, overdue = message.first("accepted") + DEADLINE_S, message.first("overdue")
        over = min(overdue, message.traced, *map(message.first, ("acknowledged", "closed", "recalled")))
        if over > roster.after_calm(due, LATE_S):
            yield f"late: it had not escalated {over - due:.1f} s after its deadline"


def names_sender(notice: Notice, message: Message) -> bool:
    is_named = re.search(rf"\b{message.sender}\b", notice.says, re.IGNORECASE)
    return bool(is_named) and notice.time + SLACK_S >= message.written


def is_about(notice: Notice, message: Message) -> bool:
    if notice.says:
        return False
    if notice.replaces:
        return message.matter not in ("", message.token) and notice.user in message.notified
    if not notice.sender:
        return not message.from_system
    start, end = message.written - SLACK_S, message.answered + SLACK_S
    return notice.sender == message.sender and (message.at_risk or start <= notice.time <= end)


def cases_of(messages: list[Message], copies: list[Copy], notices: list[Notice]) -> list[Case]:
    """The messages are in the order of writing."""
    by_token, by_matter, by_order = (collections.defaultdict(list) for _ in range(3))
    for copy in copies:
        by_token[copy.token].append(copy)
    cases = [Case(message, [copy for copy in by_token[message.token] if copy.user != message.sender],
                  set(), set(message.notified)) for message in messages]
    for notice in notices:
        subjects = [case for case in cases if is_about(notice, case.message)]
        for case in subjects:
            case.notified.add(notice.user)
        if notice.sender and len(subjects) == 1:
            subjects[0].surely_notified.add(notice.user)
        for case in cases if notice.says else ():
            if names_sender(notice, case.message):
                case.told.add(notice.user)
    for case in cases:
        earlier = by_matter[case.message.matter or case.message.token]
        for each in earlier:
            each.later.append(case)
        case.earlier = list(earlier)
        earlier.append(case)
        reports = by_order[case.message.order or case.message.matter or case.message.token]
        case.reports = list(reports)
        reports.append(case)
    named = {case.message.token: case for case in cases}
    for case in cases:
        page = case
        while page.message.below in named:
            page = named[page.message.below]
        case.thread = page.thread
        case.thread.insert(0 if page is case else len(case.thread), case)
    return cases


RULES = (repeat_faults, arrival_faults, page_faults, text_faults, delay_faults, answer_faults, reader_faults,
         list_faults, follow_up_faults, forward_faults, decline_faults, close_faults, storage_faults,
         clock_faults, filing_faults, status_faults, progress_faults, opening_faults, following_faults,
         link_faults, return_faults)


def check(messages: list[Message], copies: list[Copy], notices: list[Notice], roster: Roster,
          calls: Sequence[Call] = (), is_calm: bool = False) -> list[str]:
    """Returns a line for each violation."""
    cases, found = cases_of(messages, copies, notices), []
    for case in cases:
        message = case.message
        faults = [fault for rule in RULES for fault in rule(case, roster)]
        found += [f"{fault} ({message.token}, {message.lane} from {message.sender} to {message.to})"
                  for fault in (*faults, *ring_faults(message, calls, roster))]
    found += [f"{fault} ({call})" for call in calls for fault in call_faults(call, cases, roster)]
    found += last_resort_faults(copies, notices, calls, roster) if is_calm else ()
    unsent = {copy.token for copy in copies} - {message.token for message in messages}
    return found + [f"misdirected: nobody sent {token}" for token in sorted(unsent)]


def evidence(cases: list[Case], roster: Roster, calls: Sequence[Call]) -> dict[str, int]:
    """How often each activity took effect. Where this is 0, its rules have had nothing to judge."""
    counts: dict[str, int] = collections.defaultdict(int)
    for case in cases:
        message, page, holders = case.message, case.thread[0], case.holders()
        is_correction = message.report == "corrected" and case.may_be_stat()
        overdue = message.first("overdue")
        for name, has_happened in {
            "correction at an earlier reader": is_correction and holders & case.earlier[0].holders(),
            "correction after a forward": is_correction and holders & {
                reply.message.forwarded_to for reply in case.earlier[0].thread},
            "reply to a list": message.listed and not message.forwarded_to and holders,
            "reply passed on": message.is_reply and any(copy.passed for copy in case.copies),
            "reply that took a STAT": message.answer == "acknowledge" and holders
            and message.sender in page.message.ended_by,
            "reply that passed a STAT on": message.answer == "decline" and holders
            and page.message.first("declined", message.sender) < math.inf,
            "reply under its page": any(copy.under for copy in case.copies),
            "page below STAT that was taken": message.lane != "stat" and message.taken_by,
            "page that was done": message.status == "Done" and not message.handled,
            "forward that was taken": any(
                copy.took and copy.user == message.forwarded_to for copy in page.copies),
            "forward that was read": any((message.forwards or {}).values()),
            "STAT closed by its sender": message.handled and any(copy.closed for copy in case.copies),
            "warning that was due": is_warning_due(case, roster),
            "unopened page with a new holder or member": not case.may_be_open_stat() and heirs(case, roster),
            "reply owed to a taker": message.is_reply and linked_readers(case, roster),
            "later report at an earlier reader": not is_correction and any(
                holders & each.holders() for each in case.reports),
            "forward that had to return": is_return_due(case, roster),
            "call that was due": any(calls_owed(message, calls, roster)),
            "call shown to a sender": message.rings,
            "escalation under a wrong clock": roster.certainly("wrong clock", overdue, overdue),
            "message kept through the upgrade": message.released and any(copy.kept for copy in case.copies),
        }.items():
            counts[name] += bool(has_happened)
    return dict(counts)
