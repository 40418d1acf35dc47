"""Who may read a message, and whom replies and forwards must reach (docs/developer/threads.md).

It verifies that:

- Nobody read what was not meant for them. A reply may be passed on to its STAT's covers and to the recipients
  of later replies, but not out of a group.
- A reply's list had the page's sender and only the thread's people. Whoever took a STAT got what its sender
  had written below it.
- A forward brought the page and its replies, and the page's sender was told.
"""
import math
from collections.abc import Iterator

from duties import is_page
from records import ACT_S, LAST_RESORT, LATE_S, TEAM_AGE_S, Case, Roster, absent


def awaited_until(case: Case, roster: Roster) -> float:
    """By when the cluster knew that somebody whose turn it was had opened it."""
    message, ends = case.message, []
    key = f"shift {message.to}" if message.to[0] == "%" else message.to
    for copy in case.copies:
        end = roster.after_calm(copy.opened, ACT_S)
        has_turn = copy.user in roster.certainly(key, copy.opened, end) and (
            message.to[0] == "#" or roster.possibly(message.to, copy.opened, end) == {copy.user})
        if copy.opened and has_turn and copy.user not in roster.possibly("away", copy.opened, end):
            ends.append(end)
    end = min(ends, default=math.inf)
    return math.inf if roster.possibly("restore", message.written, end) else end


def later_readers(case: Case, roster: Roster) -> set[str]:
    """New holders and members while a page is unopened, and a role's holder at the time of a follow-up."""
    message, people = case.message, set()
    if message.to[0] not in "#%":
        return people
    if message.lane != "stat" and is_page(message):
        people |= roster.people(message.to, message.written, awaited_until(case, roster))
    for reply in case.thread[1:] if message.to[0] == "%" and case is case.thread[0] else ():
        if reply.message.sender == message.sender:
            people |= roster.people(message.to, reply.message.written - LATE_S,
                                    roster.after_calm(reply.message.answered, LATE_S))
    return people


def audience(case: Case, roster: Roster) -> set[str]:
    """To whom its sender or the cluster may give it."""
    message = case.message
    to, start, end = message.to, message.written, message.answered
    if message.listed:
        return set(message.listed)
    if to.startswith("#group-"):
        return roster.people(to, start, end) | set(message.also)
    if message.escalated or case.may_be_stat():
        end = max(end, message.ended)  # It follows new members and holders while it is open.
    addresses = {to, *roster.covers(to, start, end)} if message.escalated else {to}
    if message.from_system and to in absent(message, roster):
        addresses.add(LAST_RESORT)
    people = set(message.also).union(*(roster.people(each, start, end) for each in addresses))
    return people.union(later_readers(case, roster), *(entitled(each, roster) for each in case.reports[-1:]))


def entitled(case: Case, roster: Roster) -> set[str]:
    """Who may read it: its audience, its page's list, and those to whom a device may pass it on."""
    message, page, people = case.message, case.thread[0], audience(case, roster)
    is_team_only = message.to[0] == "#" and page.message.sender not in {message.sender, *people}
    if message.to.startswith("#group-"):
        return people
    if page is not case and message.is_reply:
        return people | {page.message.sender} | entitled(page, roster)
    if is_team_only:
        return people
    for reply in case.thread:
        if reply.message.answered > message.written and reply.message.to[0] != "#":
            people |= audience(reply, roster)
    return people | audience(page, roster)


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


def list_faults(case: Case, roster: Roster) -> Iterator[str]:
    """The composer lists only the thread's people, and never leaves out whoever asked."""
    message, page = case.message, case.thread[0].message
    is_teams = message.is_reply and message.accepted and message.to[0] == "#" and "#group-" not in message.to
    if not message.listed and not is_teams:
        return
    people = {message.forwarded_to}
    for other in case.thread:
        if other is not case and other.message.written < message.answered:
            people |= {other.message.sender, *audience(other, roster)}
    if strangers := {*message.listed, *message.also} - people:
        yield f"misdirected: its composer lists {sorted(strangers)}, who are not in the thread"
    members = roster.possibly(message.to, page.written, message.answered) if is_teams else set()
    # A phone may not know yet that its user has left a team. The reply's link must then reach her.
    members |= roster.possibly(message.to, page.written - TEAM_AGE_S, page.written) & case.holders()
    if not page.from_system and page.sender not in (message.sender, *message.listed, *message.also, *members):
        yield "lost: its composer leaves out the page's sender"


def follow_up_faults(case: Case, roster: Roster) -> Iterator[str]:
    """Whoever first takes a STAT also gets what its sender has written below it."""
    message, page = case.message, case.thread[0].message
    if not message.is_reply or message.sender != page.sender or not message.accepted or message.taken_back:
        return
    away = roster.possibly("away", page.written, math.inf)
    if page.to.startswith("#group-") or page.taken_back or page.closing or page.sender in away:
        return
    for taker in set(page.ended_by[:1]) - away - case.holders() - {page.sender}:
        if message.answered < page.first("acknowledged") < math.inf:
            yield f"lost: it did not reach {taker}, who took its page"


def forward_faults(case: Case, roster: Roster) -> Iterator[str]:
    """A forward brings the page and its thread. What the page's sender reads of it is true."""
    message, page, reader = case.message, case.thread[0], case.message.forwarded_to
    for person, has_read in (message.forwards or {}).items():
        if person not in {reply.message.forwarded_to for reply in case.thread}:
            yield f"forward: its sender reads of one to {person}, which nobody made"
        elif has_read and person not in case.holders():
            yield f"forward: its sender reads that {person} has read it, who never had it"
    if reader not in case.holders() or page.message.is_recalled() or page.later:
        return
    away = roster.possibly("away", page.message.written, math.inf)
    for part in case.thread:
        is_due = part is page or (part.message.token in message.brings and not part.message.is_recalled())
        if is_due and reader not in {part.message.sender, *part.holders()}:
            yield f"forward: {reader} got it without {part.message.token}"
    sender, told = page.message.sender, page.message.forwards
    if told is not None and not away & {sender, message.sender} and reader not in {sender, *told}:
        yield "forward: the page's sender was not told"
