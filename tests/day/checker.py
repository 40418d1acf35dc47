"""Judges a hospital day by what its people were shown and did. It does no I/O. Times are in seconds."""
import collections
import math
from collections.abc import Iterator
from dataclasses import dataclass, field

LAST_RESORT = "#switchboard"  # It is also the fallback for pages.
UNNAMED = "?"
SLACK_S = 1.0  # How long a change may take to reach another shard after it was confirmed.
WAIT_S = 60.0  # How long a page may wait for a phone during outages.
URGENT_DEADLINE_S = 10
PLAN_WAIT_S = 0.25  # How long a gateway waits for an answer about a page's chain.
PLAN_AGE_S = 180.0  # How old the answers may be that a sender encrypts by.


@dataclass
class Message:
    token: str  # A word in its text that no other message has.
    sender: str
    to: str  # A user, #team, #group-... or %role.
    lane: str
    written: float
    answered: float = math.inf  # When the sender had the cluster's answer, at the latest.
    accepted: bool = False
    taken_back: bool = False  # The sender recalled or closed it.
    also: list[str] = field(default_factory=list)  # People outside the team whom the composer named.
    id: str = ""
    from_system: bool = False  # Its sender learns only whether it was accepted.
    matter: str = ""  # A system's correction or resend has that of the page which it follows.
    released: bool = False  # It was written before the upgrade, so a correction may end it.
    restores: int = 0  # How many had happened before it was written.
    at_risk: bool = False  # A restore may have made the cluster forget it.

    # What a person who sent it was last shown.
    refused: bool = False
    planned: list[str] = field(default_factory=list)  # Who could read it, as the composer said.
    delayed: bool = False  # No device had taken it in time.
    missed: list[str] = field(default_factory=list)  # Whom it did not reach, or UNNAMED for each of them.
    acknowledged_by: str = ""
    notice_only: bool = False
    overdue: bool = False  # Or closed.
    withdrawn: bool = False  # It is recalled, or closed by its sender.
    unread_by: list[str] = field(default_factory=list)  # From whom a recall has kept it.

    # What the help desk saw and did.
    escalated: bool = False
    notified: list[str] = field(default_factory=list)  # Whose devices stored a notice, as its trace says.
    alarmed: bool = False  # It was once listed as overdue while the alarm was on,
    alarm: bool = False  # and it still is.
    closing: bool = False  # It asked to close it,
    closed: bool = False  # and that was confirmed.
    ended: float = math.inf
    ended_by: list[str] = field(default_factory=list)  # Whose acknowledgements counted.


@dataclass
class Copy:
    """A message with its text on a device."""
    token: str
    user: str
    device: str
    shown: bool = False  # The person was shown the text,
    acknowledged: bool = False  # and then acknowledged it.
    read: bool = False  # The device marked it as read.
    kept: bool = True


@dataclass
class Notice:
    """A person was shown that a page was sent, but not its text. The app's notices are not parsed."""
    user: str
    sender: str = ""
    time: float = 0


@dataclass
class Case:
    """A message, with all that people had of it."""
    message: Message
    copies: list[Copy]
    notified: set[str]  # Who was shown a notice that may be about it,
    surely_notified: set[str]  # and who has one that can be about no other.
    earlier: list["Case"] = field(default_factory=list)  # Of the same matter.
    later: list["Case"] = field(default_factory=list)

    def takers(self) -> set[str]:
        return {copy.user for copy in self.copies if copy.acknowledged}


@dataclass
class Span:
    """A member joins between `asked` and `begun`, and leaves between `ending` and `ended`."""
    member: str
    asked: float
    begun: float
    ending: float = math.inf
    ended: float = math.inf


class Roster:
    """Who was what, and when. A key is an address, "cover ADDRESS", "away", "switched off",
    "new phone", "locked" or "outage"."""

    def __init__(self) -> None:
        self.spans: dict[str, list[Span]] = collections.defaultdict(list)

    def add(self, key: str, member: str, asked: float = 0, begun: float = 0, until: float = math.inf) -> None:
        self.spans[key].append(Span(member, asked, begun, until, until))

    def remove(self, key: str, member: str, asked: float, done: float) -> None:
        for span in self.spans[key]:
            if span.member == member and span.asked <= done:
                span.ending, span.ended = min(span.ending, asked), min(span.ended, done)

    def possibly(self, key: str, start: float, end: float) -> set[str]:
        return {span.member for span in self.spans[key]
                if span.asked - SLACK_S <= end and start <= span.ended + SLACK_S}

    def certainly(self, key: str, start: float, end: float) -> set[str]:
        return {span.member for span in self.spans[key]
                if span.begun + SLACK_S <= start and end <= span.ending}

    def people(self, address: str, start: float, end: float) -> set[str]:
        return self.possibly(address, start, end) if address[0] in "#%" else {address}

    def covers(self, address: str, start: float, end: float) -> set[str]:
        """The addresses that an escalation can reach. A role's steps are not followed further."""
        found = self.possibly(f"cover {address}", start, end)
        while address[0] != "%":
            more = {each for cover in found for each in self.possibly(f"cover {cover}", start, end)} - found
            if not more:
                break
            found |= more
        return found | {LAST_RESORT}


def absent(message: Message, roster: Roster, since: float = math.inf) -> set[str]:
    """Who may have had no phone while the message waited."""
    return roster.possibly("away", min(since, message.written), message.answered + WAIT_S)


def addressed(message: Message, roster: Roster) -> set[str]:
    """The people who must get it. A role's holder is not certain, because a shift may begin late."""
    if message.to[0] in "#%":
        members = roster.certainly(message.to, message.written, message.answered)
        return members.union(message.also) - {message.sender} if message.to[0] == "#" else set()
    return {message.to}


def repeat_faults(case: Case, _: Roster) -> Iterator[str]:
    message = case.message
    for device, count in collections.Counter(copy.device for copy in case.copies).items():
        if count > 1:
            yield f"repeated: {count} times on {device}"
    holders = {copy.user for copy in case.copies}
    has_one_holder = message.to[0] == "%" and message.lane != "stat" and not message.escalated
    if has_one_holder and len(holders) > 1 and not case.earlier:
        yield f"repeated: to the holders {sorted(holders)}"


def arrival_faults(case: Case, roster: Roster) -> Iterator[str]:
    """A person's message arrived, or its sender was told."""
    message, holders = case.message, {copy.user for copy in case.copies}
    if message.from_system or not message.accepted or message.refused:
        return
    if message.taken_back and message.withdrawn:
        return
    if message.to[0] == "%" and not (holders or message.missed or message.overdue or message.notice_only):
        yield "lost: it reached nobody"
    missing = addressed(message, roster) - holders - set(message.missed)
    if len(missing) > message.missed.count(UNNAMED):
        yield f"lost: it did not reach {sorted(missing)}"


def page_faults(case: Case, roster: Roster) -> Iterator[str]:
    """A system's page reached its recipients, or else was shown to another person. A correction also reached
    everybody who was shown the earlier text."""
    message, holders = case.message, {copy.user for copy in case.copies}
    if not message.from_system or any(later.message.accepted for later in case.later):
        return
    due = addressed(message, roster) - absent(message, roster)
    for earlier in case.earlier:
        is_remembered = earlier.message.restores == message.restores and not message.at_risk
        if is_remembered and not earlier.message.released:
            readers = {copy.user for copy in earlier.copies if copy.shown}
            due |= readers - absent(message, roster, since=earlier.message.written) - case.notified
    # Nothing tells the cluster that a lost phone, which still takes pages, shows them to nobody.
    lost = roster.possibly("locked", 0, math.inf)
    if not case.notified and not any(copy.shown or copy.device in lost for copy in case.copies):
        yield "lost: it was shown to nobody"
    elif due - holders:
        yield f"lost: it did not reach {sorted(due - holders)}"


def key_holders(message: Message, roster: Roster) -> set[str]:
    """For whose phones it was certainly encrypted in advance. A gateway does not wait long for keys."""
    start, end = message.written, message.answered
    since = max(start - PLAN_AGE_S, SLACK_S)
    people = set(message.planned)
    if message.from_system and end - start < PLAN_WAIT_S and not roster.possibly("outage", start, end):
        people = roster.certainly(LAST_RESORT, start, end)
        for cover in roster.certainly(f"cover {message.to}", since, end) if message.lane == "stat" else ():
            people |= roster.certainly(cover, since, end) if cover[0] in "#%" else {cover}
    return people.difference(*(roster.possibly(key, since, message.ended) for key in ("new phone", "away")))


def text_faults(case: Case, roster: Roster) -> Iterator[str]:
    """A notice stands in for the text only on a phone that had no key part."""
    holders = {copy.user for copy in case.copies}
    lacking = (case.surely_notified & key_holders(case.message, roster)) - holders
    if lacking and not case.message.taken_back:
        yield f"textless: {sorted(lacking)} got only a notice"


def delay_faults(case: Case, roster: Roster) -> Iterator[str]:
    """An urgent message that no phone took in time was reported to its sender, and a system's went onward."""
    message = case.message
    off = roster.certainly("switched off", message.written, message.answered + URGENT_DEADLINE_S + SLACK_S)
    if message.lane != "urgent" or not message.accepted or message.taken_back or message.to not in off:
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
    person, is_stat = message.acknowledged_by, message.lane == "stat" and message.accepted
    if person and person not in (case.notified if message.notice_only else takers):
        yield f"unanswered: the sender reads that {person} acknowledged, who did not"
    elif others := set(message.ended_by) - takers:
        yield f"unanswered: it was ended by {sorted(others)}, who did not acknowledge its text"
    elif is_stat and not (message.released and case.later) and not any(map(is_attended, [case, *case.later])):
        yield "unanswered: nobody who was shown it acknowledged, and there is no alarm"
    elif is_stat and not (message.from_system or person or message.overdue or message.refused
                          or (message.taken_back and message.withdrawn)):
        yield "unanswered: its sender was told nothing"
    # What a phone did just before its lock may never have left it.
    lost, away = roster.possibly("locked", 0, math.inf), roster.possibly("away", message.written, math.inf)
    is_taken = any(copy.acknowledged and copy.device not in lost for copy in case.copies)
    if message.alarm and (is_taken or message.closed or (message.withdrawn and message.sender not in away)):
        yield "alarm: it is still on, although the STAT has ended"


def entitled(case: Case, roster: Roster) -> set[str]:
    """Who may read it."""
    message = case.message
    to, start, end = message.to, message.written, message.answered
    if to.startswith("#group-"):
        return roster.people(to, start, end) | set(message.also)
    if message.escalated or any(each.message.lane == "stat" for each in [case, *case.earlier]):
        end = max(end, message.ended)  # It follows new members and holders while it is open.
    addresses = {to, *roster.covers(to, start, end)} if message.escalated else {to}
    if message.from_system and to in absent(message, roster):
        addresses.add(LAST_RESORT)
    people = set(message.also).union(*(roster.people(each, start, end) for each in addresses))
    return people.union(*(entitled(earlier, roster) for earlier in case.earlier[-1:]))


def reader_faults(case: Case, roster: Roster) -> Iterator[str]:
    """Nobody read what was not meant for them."""
    message, allowed = case.message, entitled(case, roster)
    for copy in case.copies:
        if copy.user not in allowed:
            yield f"misdirected: to {copy.device}"
        elif copy.device in roster.certainly("locked", message.written, math.inf):
            yield f"misdirected: to {copy.device} after its lock"
        elif copy.user in message.unread_by and (copy.read or copy.kept):
            yield f"misdirected: {copy.device} has read or kept it, unlike what its recall says"


def is_about(notice: Notice, message: Message) -> bool:
    if not notice.sender:
        return not message.from_system
    start, end = message.written - SLACK_S, message.answered + SLACK_S
    return notice.sender == message.sender and (message.at_risk or start <= notice.time <= end)


def check(messages: list[Message], copies: list[Copy], notices: list[Notice], roster: Roster) -> list[str]:
    """Returns a line for each violation. The messages are in the order of writing."""
    by_token, by_matter = collections.defaultdict(list), collections.defaultdict(list)
    for copy in copies:
        by_token[copy.token].append(copy)
    cases = [Case(message, [copy for copy in by_token.pop(message.token, []) if copy.user != message.sender],
                  set(), set(message.notified)) for message in messages]
    for notice in notices:
        subjects = [case for case in cases if is_about(notice, case.message)]
        for case in subjects:
            case.notified.add(notice.user)
        if notice.sender and len(subjects) == 1:
            subjects[0].surely_notified.add(notice.user)
    for case in cases:
        earlier = by_matter[case.message.matter or case.message.token]
        for each in earlier:
            each.later.append(case)
        case.earlier = list(earlier)
        earlier.append(case)
    rules = (repeat_faults, arrival_faults, page_faults, text_faults, delay_faults, answer_faults,
             reader_faults)
    found = [f"{fault} ({case.message.token}, {case.message.lane} from {case.message.sender} to "
             f"{case.message.to})" for case in cases for rule in rules for fault in rule(case, roster)]
    return found + [f"misdirected: nobody sent {token}" for token in by_token]
