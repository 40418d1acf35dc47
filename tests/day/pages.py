"""On which screen a text stands, and what a page's status says (docs/clinician/status.md).

It verifies that:

- A text stood under the page on whose screen it was typed, and under no other.
- A sender read "Taken by" or "Done" only if it was true, and never while the STAT had its alarm. Without a
  forward or follow-up, she also read it whenever it was true.
"""
import math
from collections.abc import Iterator

from records import Case, Roster


def filing_faults(case: Case, _: Roster) -> Iterator[str]:
    """A text stands under the page on whose screen it was typed, and under no other."""
    message, page = case.message, case.thread[0]
    # On a device that lacks the page, one of its replies can stand in for it.
    stand_ins = {"", *(each.message.token for each in case.thread if message.below)}
    devices = {copy.device for copy in page.copies if copy.kept}
    for copy in case.copies:
        has_page = copy.device in devices or copy.device == page.message.device
        allowed = {page.message.token} if message.is_reply and has_page else stand_ins
        if copy.under is not None and copy.under not in allowed:
            yield f"misfiled: {copy.device} has it under {copy.under or 'no page'}"


def takers_of(case: Case) -> set[str]:
    return {copy.user for copy in case.copies if copy.took or copy.acknowledged}


def status_faults(case: Case, _: Roster) -> Iterator[str]:
    """What its sender reads never sounds safer than the truth."""
    message = case.message
    takers = takers_of(case) | {copy.user for copy in case.copies if copy.by_notice}
    if message.taken_by and message.taken_by not in takers:
        yield f"status: its sender reads that {message.taken_by} took it, who did not"
    if message.status == "Done" and not (message.handled or any(copy.finished for copy in case.copies)):
        yield "status: its sender reads Done, but nobody finished it"
    if message.alarm and (message.taken_by or message.status == "Done"):
        yield f"status: its sender reads {message.status}, while it still escalates"


def progress_faults(case: Case, roster: Roster) -> Iterator[str]:
    """Its sender learns of Take and Done. A forward or a follow-up can make a page wait again."""
    message, takers = case.message, takers_of(case)
    if not takers or not message.status or message.taken_back or message.closing:
        return
    if message.below or roster.possibly("away", message.written, math.inf) & {message.sender, *takers}:
        return
    if any(each.message.forwarded_to or each.message.sender == message.sender for each in case.thread[1:]):
        return
    working = takers - {copy.user for copy in case.copies if copy.finished}
    if not working and message.status != "Done":
        yield f"status: its sender reads {message.status}, although it is done"
    elif working and message.taken_by not in working:
        yield f"status: its sender reads {message.status}, although {sorted(working)} have it"
