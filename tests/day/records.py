"""What the people of a hospital day were shown and did. Times are in seconds."""
import collections
import math
from dataclasses import dataclass, field

LAST_RESORT = "#switchboard"  # It is also the fallback for pages.
SLACK_S = 1.0  # How long a change may take to reach another shard after it was confirmed.
WAIT_S = 60.0  # How long a page may wait for a phone during outages.
LATE_S = 5.0  # How long after it is due the cluster may act, outside an outage.
ACT_S = 8.0  # The same, if a push must then wake a phone, or the cluster first waits 3 s for a resend.
DEADLINE_S = 10
URGENT_DEADLINE_S = 10
TEAM_AGE_S = 300.0  # How old a phone's list of a team's members may be.


@dataclass
class Step:
    """A line of a trace, at the cluster's time."""
    kind: str
    name: str
    time: float


@dataclass
class Call:
    """A telephone rang."""
    address: str
    time: float
    says: str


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
    handled: bool = False  # It was the latter.
    also: list[str] = field(default_factory=list)  # People outside the team whom the composer named.
    id: str = ""
    device: str = ""  # On which a person wrote it.
    from_system: bool = False  # Its sender learns only whether it was accepted.
    matter: str = ""  # A system's page has that of the page which it may replace.
    order: str = ""  # All reports of a laboratory order share it.
    report: str = ""  # Which kind of laboratory report it is (systems.py).
    released: bool = False  # It was written before the upgrade had finished.
    surveyed: float = math.inf  # When it was last noted what became of it.
    restores: int = 0  # How many had happened before it was written.
    at_risk: bool = False  # A restore may have made the cluster forget it.

    # Its place in a thread.
    below: str = ""  # The token of the message whose thread it may continue.
    is_reply: bool = False  # Its writer chose that message, so it certainly does.
    listed: list[str] = field(default_factory=list)  # Whom the composer named in place of an address.
    linked: list[str] = field(default_factory=list)  # Those of them who get only its link, without a receipt.
    forwarded_to: str = ""
    brings: list[str] = field(default_factory=list)  # The replies that the forwarder had, except a team's.
    answer: str = ""  # It went with an "acknowledge" or "decline" of its page.

    # What a person who sent it was last shown.
    status: str = ""
    taken_by: str = ""  # The user whom the status names.
    refused: bool = False
    planned: list[str] = field(default_factory=list)  # Who could read it, as the composer said.
    delayed: bool = False  # No device had taken it in time.
    missed: list[str] = field(default_factory=list)  # Whom it did not reach.
    acknowledged_by: str = ""
    notice_only: bool = False
    overdue: bool = False  # Or closed.
    withdrawn: bool = False  # It is recalled, or closed by its sender.
    unread_by: list[str] = field(default_factory=list)  # From whom a recall has kept it.
    # These are None if the device is not asked for them.
    warned: bool | None = None  # Its sender was once asked to call.
    declined_by: list[str] | None = None
    forwards: dict[str, bool] | None = None  # To whom it was forwarded, and whether they have read it.
    rings: list[tuple[str, str]] | None = None  # Each address and outcome of a call that was ever shown.

    # What the help desk saw and did.
    escalated: bool = False
    notified: list[str] = field(default_factory=list)  # Whose devices stored a notice, as its trace says.
    alarmed: bool = False  # It was once listed as overdue while the alarm was on,
    alarm: bool = False  # and it still is.
    closing: bool = False  # It asked to close it,
    closed: bool = False  # and that was confirmed.
    ended: float = math.inf
    ended_by: list[str] = field(default_factory=list)  # Whose acknowledgements counted.
    steps: list[Step] = field(default_factory=list)
    traced: float = 0  # When the steps were read.

    def first(self, kind: str, name: str = "") -> float:
        return min((step.time for step in self.steps if step.kind == kind and name in ("", step.name)),
                   default=math.inf)

    def is_recalled(self) -> bool:
        return self.taken_back and not self.handled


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
    declined: float = math.inf  # When the person did that.
    closed: bool = False  # It says that it was closed.
    by_notice: bool = False  # The person was shown it, and acknowledged a notice that may be about it.
    passed: bool = False  # It says who passed it on.
    took: bool = False  # The person chose Take, which the cluster need not know,
    finished: bool = False  # or Done.
    under: str | None = None  # The token of the page on whose screen it is a reply, or "". None if unknown.
    opened: float = 0  # When the person was shown it, or infinity. The app's are unknown, and 0.
    cant: bool = False  # The person chose Can't.
    warned: bool | None = None  # The person was once asked to call about it. None if unknown.


@dataclass
class Notice:
    """A person was shown that a page was sent, but not its text. The app's notices are not parsed."""
    user: str
    sender: str = ""
    time: float = 0
    replaces: bool = False  # It says only that a result has been corrected.
    says: str = ""  # In place of `sender` and `replaces`: the text of any notice, which arrived at `time`.


@dataclass(eq=False)
class Case:
    """A message, with all that people had of it."""
    message: Message
    copies: list[Copy]
    notified: set[str]  # Who was shown a notice that may be about it,
    surely_notified: set[str]  # and who has one that can be about no other.
    told: set[str] = field(default_factory=set)  # Who has any later notice that names its sender.
    earlier: list["Case"] = field(default_factory=list)  # Of the same matter.
    later: list["Case"] = field(default_factory=list)
    reports: list["Case"] = field(default_factory=list)  # The earlier ones of the same order.
    thread: list["Case"] = field(default_factory=list)  # The page and its replies, including this one.

    def may_be_stat(self) -> bool:
        """The correction of an open STAT is raised to one."""
        return any(each.message.lane == "stat" for each in [self, *self.earlier])

    def may_be_open_stat(self) -> bool:
        """Whether it is a STAT, or replaced one that had not certainly ended."""
        return self.message.lane == "stat" or any(
            each.may_be_open_stat() and each.message.ended + SLACK_S > self.message.written
            for each in self.earlier[-1:])

    def is_recalled(self) -> bool:
        """The recall of a page takes along what its sender has written below it."""
        message, page = self.message, self.thread[0].message
        return message.is_recalled() or (
            page.is_recalled() and message.sender == page.sender and message.withdrawn)

    def holders(self) -> set[str]:
        return {copy.user for copy in self.copies}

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
    """Who was what, and when. A key is an address, "cover ADDRESS", "ring ADDRESS", "number USER", "away",
    "left", "off duty", "switched off", "new phone", "locked", "outage", "bridge down", "restore" or
    "wrong clock". A role has whoever may have held it, and "shift ROLE" the confirmed shifts."""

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

    def after_calm(self, start: float, length_s: float) -> float:
        """The end of the first period of this length, from `start` on, in which all servers ran."""
        for span in sorted(self.spans["outage"] + self.spans["bridge down"], key=lambda span: span.asked):
            if span.asked <= start + length_s:
                start = max(start, span.ended + SLACK_S)
        return start + length_s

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
