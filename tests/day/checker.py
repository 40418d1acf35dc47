"""Judges a hospital day by what its users and operators saw. It does no I/O. Times are in seconds."""
import collections
import math
from collections.abc import Iterator
from dataclasses import dataclass, field

LAST_RESORT = "#switchboard"  # It is also the fallback for pages.
UNNAMED = "?"
SLACK_S = 1.0  # How long a change may take to reach another shard after it was confirmed.


@dataclass
class Message:
    token: str  # A word in its text that no other message has.
    sender: str
    to: str  # A user, #team, #group-... or %role.
    lane: str
    written: float
    answered: float = math.inf  # When the sender had the cluster's answer, at the latest.
    accepted: bool = False
    taken_back: bool = False  # The sender recalled or replaced it.
    also: list[str] = field(default_factory=list)  # People outside the team whom the composer named.
    id: str = ""

    # What the sender was last shown.
    refused: bool = False
    missed: list[str] = field(default_factory=list)  # Whom it did not reach, or UNNAMED for each of them.
    fallback: bool = False
    acknowledged_by: str = ""
    notice_only: bool = False
    overdue: bool = False  # Or closed by an operator.
    withdrawn: bool = False
    unread_by: list[str] = field(default_factory=list)  # From whom a recall has kept it.

    # What the help desk saw.
    escalated: bool = False
    alarm: bool = False  # It was listed as overdue while the alarm was on.
    ended: float = math.inf
    ended_by: list[str] = field(default_factory=list)  # Whose acknowledgements counted.


@dataclass
class Copy:
    """A message with its text on a device."""
    token: str
    user: str
    device: str
    opened: bool = False  # The person looked at it.
    read: bool = False  # The device marked it as read.
    kept: bool = True


@dataclass
class Span:
    """A member joins between `asked` and `begun`, and leaves between `ending` and `ended`."""
    member: str
    asked: float
    begun: float
    ending: float = math.inf
    ended: float = math.inf


class Roster:
    """Who was what, and when. A key is an address, "cover ADDRESS", "away" or "locked"."""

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


def destination(message: Message) -> str:
    return LAST_RESORT if message.fallback else message.to


def arrival_faults(message: Message, copies: list[Copy], roster: Roster) -> Iterator[str]:
    """Every accepted message arrived once, or its sender was told."""
    to = destination(message)
    for device, count in collections.Counter(copy.device for copy in copies).items():
        if count > 1:
            yield f"repeated: {count} times on {device}"
    readers = {copy.user for copy in copies}
    if to[0] == "%" and len(readers) > 1 and message.lane != "stat" and not message.escalated:
        yield f"repeated: to the holders {sorted(readers)}"
    if not message.accepted or message.refused or (message.taken_back and message.withdrawn):
        return
    if to[0] == "%":
        if not readers and not message.missed and not message.overdue and not message.notice_only:
            yield "lost: it reached nobody"
        return
    due = roster.certainly(to, message.written, message.answered) if to[0] == "#" else {to}
    missing = due.union(message.also) - readers - {message.sender, *message.missed}
    if len(missing) > message.missed.count(UNNAMED):
        yield f"lost: it did not reach {sorted(missing)}"


def answer_faults(message: Message, copies: list[Copy], notified: set[str]) -> Iterator[str]:
    """Every STAT ended with a person who saw it, or with an alarm."""
    if message.lane != "stat" or not message.accepted or (message.taken_back and message.withdrawn):
        return
    readers = {copy.user for copy in copies if copy.opened}
    person = message.acknowledged_by
    if person and person not in readers | notified:
        yield f"unanswered: the sender reads that {person} acknowledged, who never saw it"
    elif others := set(message.ended_by) - readers:
        yield f"unanswered: it was ended by {sorted(others)}, without its text"
    elif not (message.alarm or message.ended_by or (person in readers and not message.notice_only)):
        yield "unanswered: nobody who saw it acknowledged, and there was no alarm"
    elif not (person or message.overdue or message.refused):
        yield "unanswered: its sender was told nothing"


def reader_faults(message: Message, copies: list[Copy], roster: Roster) -> Iterator[str]:
    """Nobody read what was not meant for them."""
    to, start, end = destination(message), message.written, message.answered
    if message.fallback and message.to not in roster.possibly("away", start, end):
        yield "misdirected: to the fallback, although its recipient had a phone"
    is_group = to.startswith("#group-")
    if message.lane == "stat" and not is_group:  # It follows new members and holders while it is open.
        end = max(end, message.ended)
    allowed = roster.people(to, start, end) | set(message.also)
    if message.escalated and not is_group:
        end = max(end, message.ended)
        allowed = allowed.union(*(roster.people(each, start, end) for each in roster.covers(to, start, end)))
    for copy in copies:
        if copy.user not in allowed:
            yield f"misdirected: to {copy.device}"
        elif copy.device in roster.certainly("locked", start, math.inf):
            yield f"misdirected: to {copy.device} after its lock"
        elif copy.user in message.unread_by and (copy.read or copy.kept):
            yield f"misdirected: {copy.device} has read or kept it, unlike what its recall says"


def check(messages: list[Message], copies: list[Copy], roster: Roster, notified: set[str]) -> list[str]:
    """Returns a line for each violation. `notified` are the people who saw a notice without the text."""
    by_token = collections.defaultdict(list)
    for copy in copies:
        by_token[copy.token].append(copy)
    found = []
    for message in messages:
        own = [copy for copy in by_token.pop(message.token, []) if copy.user != message.sender]
        faults = (*arrival_faults(message, own, roster), *answer_faults(message, own, notified),
                  *reader_faults(message, own, roster))
        found += [f"{fault} ({message.token}, {message.lane} from {message.sender} to {message.to})"
                  for fault in faults]
    return found + [f"misdirected: nobody sent {token}" for token in by_token]
