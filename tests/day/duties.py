"""The two rules of feature level 5: a page reaches whoever has to see it, and its messages reach its people
(docs/reference/page-rules.md). They do not hold across a restore.

It verifies that:

- The sender of an urgent page or follow-up that nobody opened in time was warned, and the unopened correction
  of a taken result went to the fallback.
- An unopened page and an open STAT followed their role or team, as the text or as a notice with whom to call.
  An opened page did not.
- Whoever took a page or was forwarded it has its replies and the later reports of its order, or a notice of
  the missing one. Nobody outside its list has them.
- The forward of an urgent page or STAT was taken, declined or returned to whoever made it, and then the
  page's sender was warned.
"""
import math
from collections.abc import Iterator, Sequence

from records import ACT_S, LAST_RESORT, SLACK_S, URGENT_DEADLINE_S, Call, Case, Copy, Message, Notice, Roster


def is_bound(message: Message, roster: Roster, *people: str, until: float = math.inf) -> bool:
    """Whether both rules held for it, its sender and these people, from its writing until then."""
    if not message.accepted or message.refused:
        return False
    if message.taken_back or message.closing or message.to.startswith("#group-"):
        return False
    if message.at_risk or roster.possibly("restore", message.written, until):
        return False
    return not {message.sender, *people} & roster.possibly("away", message.written, until)


def is_page(message: Message) -> bool:
    return not message.below and (message.lane != "routine" or message.to[0] == "%")


def is_unopened(case: Case, until: float) -> bool:
    return all(copy.opened > until for copy in case.copies)


def unopened_until(case: Case, roster: Roster) -> float:
    """If nobody opened this urgent message in time, by when that had its effect. Otherwise 0."""
    message = case.message
    limit = roster.after_calm(message.answered + URGENT_DEADLINE_S, ACT_S)
    people = roster.people(message.to, message.written, limit) | set(message.listed)
    if message.lane != "urgent" or not case.copies or not is_bound(message, roster, *people, until=limit):
        return 0
    return limit if is_unopened(case, limit) and limit < message.surveyed else 0


def is_warning_due(case: Case, roster: Roster) -> bool:
    """Of a person's urgent page, or of their follow-up to a page that somebody has taken."""
    message, page, limit = case.message, case.thread[0], unopened_until(case, roster)
    if not limit or message.warned is None:
        return False
    if message.sender in roster.possibly("switched off", message.written, limit):
        return False
    if page is case:
        return is_page(message) and message.sender not in roster.possibly(message.to, message.written, limit)
    takers = page.message.ended_by
    is_follow_up = message.is_reply and message.sender == page.message.sender and not message.forwarded_to
    is_taken = bool(takers) and page.message.ended + SLACK_S < message.written
    return is_follow_up and is_taken and is_bound(page.message, roster, *takers, until=limit)


def is_fallback_due(case: Case, roster: Roster) -> bool:
    """Of the correction of a result that somebody has taken."""
    if not case.earlier or case.later or case.may_be_open_stat() or case.message.report != "corrected":
        return False
    earlier, limit = case.earlier[-1].message, unopened_until(case, roster)
    return bool(limit and earlier.ended_by) and is_bound(earlier, roster, *earlier.ended_by, until=limit)


def opening_faults(case: Case, roster: Roster) -> Iterator[str]:
    """Stored is not seen."""
    message = case.message
    if is_warning_due(case, roster) and not (message.warned or case.thread[0].message.warned):
        yield "unopened: nobody opened it in time, and its sender was not warned"
    if is_fallback_due(case, roster):
        desk = roster.people(LAST_RESORT, message.written, math.inf)
        if not desk & (case.holders() | case.told):
            yield "unopened: nobody opened the correction in time, and it did not go to the fallback"


def heirs(case: Case, roster: Roster) -> set[str]:
    """Who took over its role or joined its team while it certainly awaited a reader."""
    message, found = case.message, set()
    if not is_page(message) or case.later:
        return found
    is_role = message.to[0] == "%"
    for span in roster.spans[f"shift {message.to}" if is_role else message.to]:
        limit = roster.after_calm(span.begun + SLACK_S, ACT_S)
        if span.asked <= message.answered or limit > min(span.ending, message.surveyed):
            continue
        if is_role and roster.possibly(message.to, span.begun + 2 * SLACK_S, limit) != {span.member}:
            continue
        if case.may_be_open_stat():
            is_awaited = message.alarmed and limit < message.ended and not case.takers()
        else:
            is_awaited = all(copy.opened > limit for copy in case.copies if copy.user != span.member)
        people = case.holders() | roster.people(message.to, message.written, limit)
        if is_awaited and is_bound(message, roster, *people, until=limit):
            found.add(span.member)
    return found - {message.sender} - roster.possibly("away", message.written, math.inf)


def following_faults(case: Case, roster: Roster) -> Iterator[str]:
    """An unopened page follows its role and its team, as its text or as a notice with whom to call."""
    if lacking := heirs(case, roster) - case.holders() - case.told:
        yield f"stranded: it did not follow its address to {sorted(lacking)}"


def responsible_for(page: Case) -> set[str]:
    """Who has taken it, or was asked to by a forward."""
    readers = {reply.message.forwarded_to for reply in page.thread if not reply.message.taken_back}
    return {copy.user for copy in page.copies if copy.took or copy.acknowledged or copy.user in readers}


def linked_readers(case: Case, roster: Roster) -> set[str]:
    """Who must have it because of the page on which it was written, or of an earlier report of its order."""
    message = case.message
    if message.is_reply:
        pages = [page for page in case.thread[:1] if is_page(page.message) and not page.later]
    else:
        pages = [] if case.later else [each for each in case.reports if each not in case.earlier]
    return {user for page in pages for user in responsible_for(page) - {message.sender}
            if is_bound(message, roster, user)
            and is_bound(page.message, roster, user, *{reply.message.sender for reply in page.thread
                                                       if reply.message.forwarded_to == user})}


def link_faults(case: Case, roster: Roster) -> Iterator[str]:
    """Whoever is responsible for a page has its messages and later reports, or sees that one is missing."""
    if lacking := linked_readers(case, roster) - case.holders() - case.told:
        yield f"unlinked: {sorted(lacking)} answer for its page, and neither have it nor know of it"


def is_return_due(case: Case, roster: Roster) -> bool:
    """Of a forward that its reader has not answered, while the page stayed as it was."""
    message, page, reader = case.message, case.thread[0], case.message.forwarded_to
    if not reader or not is_page(page.message) or page.later:
        return False
    if page.message.lane == "routine":
        return False  # Its reader has 12 hours.
    if any(copy.finished or (copy.user == reader and (copy.took or copy.acknowledged or copy.cant))
           for copy in page.copies):
        return False
    if page.may_be_open_stat() and not (page.message.alarm or page.message.ended + SLACK_S < message.written):
        return False  # The end of the STAT may have ended the forward.
    others = [reply.message for reply in page.thread if reply is not case and reply.message.forwarded_to]
    if any(other.sender in (reader, message.sender) or reader == other.forwarded_to for other in others):
        return False  # Another forward may have taken its place.
    limit = roster.after_calm(message.answered + URGENT_DEADLINE_S, ACT_S)
    if {message.sender, page.message.sender} & roster.possibly("switched off", message.written, limit):
        return False
    return (limit < message.surveyed and is_bound(message, roster, reader, until=limit)
            and is_bound(page.message, roster, message.sender, reader, until=limit))


def return_faults(case: Case, roster: Roster) -> Iterator[str]:
    """A forward is taken, or returns to whoever made it. The page's sender is told too."""
    message, page = case.message, case.thread[0]
    if not is_return_due(case, roster):
        return
    if False in [copy.warned for copy in page.copies if copy.device == message.device]:
        yield f"forward: {message.forwarded_to} never took it, and it did not return"
    if page.message.warned is False and is_bound(page.message, roster):
        yield f"forward: {message.forwarded_to} never took it, and the page's sender was not warned"


def last_resort_faults(copies: list[Copy], notices: list[Notice], calls: Sequence[Call],
                       roster: Roster) -> Iterator[str]:
    """On a calm day, nobody writes to the last resort, which is also the fallback. So it gets nothing."""
    desk = roster.people(LAST_RESORT, 0, math.inf)
    for each in (*copies, *notices):
        if each.user in desk:
            yield f"disturbed: the last resort got {each}"
    for call in calls:
        if call.address in {LAST_RESORT, *desk}:
            yield f"disturbed: the last resort got {call}"
