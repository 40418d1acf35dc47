"""Who is telephoned about a STAT, when, and what its sender reads of that (docs/reference/ringing.md).

It verifies that:

- An addressee, cover or last resort who did not answer was called, and a sender at a terminal saw the true
  outcome. A call to a role's holder is allowed, but not required.
- A call announced only the numbers of senders whose STAT awaited that person, in their turn or through a
  forward.
"""
import math
import re
from collections.abc import Iterator, Sequence

from records import DEADLINE_S, LAST_RESORT, LATE_S, SLACK_S, Call, Case, Message, Roster

RING_AFTER_S = 3
LOST_AFTER_S = 10  # When a call counts as lost, if its bridge is silent.
SENTENCE = re.compile(r"A STAT page is (waiting|unanswered)"
                      r"((\. Another STAT)?\. (Call \d+|See Wardpost for its sender)){1,3}\.")
# By a number's last digit: how the simulated telephone ends a call, and after how many seconds.
TELEPHONES = {"1": ("ring-confirmed", 3), "2": ("ring-busy", 1), "3": ("ring-unanswered", 25),
              "4": ("ring-failed", 0)}


def telephone(address: str, roster: Roster) -> tuple[str, int]:
    number, = roster.possibly(f"ring {address}", 0, math.inf)
    return TELEPHONES[number[-1]]


def may_ring(message: Message, call: Call, roster: Roster) -> bool:
    """Whether the STAT was open and had turned to the address, other than as to a team's member."""
    over = min(message.ended, message.first("declined", call.address))
    if not message.written <= call.time <= roster.after_calm(over, LATE_S):
        return False
    addresses = {message.to}
    if message.from_system and message.to in roster.possibly("left", message.written, call.time):
        addresses.add(LAST_RESORT)  # As the fallback, it gets the page at once.
    if message.escalated:
        addresses |= roster.covers(message.to, message.written, call.time)
    holders = [roster.people(each, message.written, call.time) for each in addresses if each[0] == "%"]
    return call.address in addresses.union(*holders)


def may_ring_reader(page: Case, call: Call, roster: Roster) -> bool:
    """Whether a forward of the STAT to that person was owed, which it can be after anybody's earlier Take."""
    message = page.message
    for forward in (reply.message for reply in page.thread):
        answers = [step.time for step in message.steps
                   if step.name == call.address and step.time > forward.answered
                   and step.kind in ("acknowledged", "also-acknowledged", "declined")]
        over = min(forward.answered + DEADLINE_S, message.first("recalled"), *answers)
        is_owed = forward.written <= call.time <= roster.after_calm(over, LATE_S)
        if forward.forwarded_to == call.address and is_owed:
            return True
    return False


def call_faults(call: Call, cases: list[Case], roster: Roster) -> Iterator[str]:
    """A call has no text and no name, and gives only the numbers of senders whose STAT awaits the person."""
    if not SENTENCE.fullmatch(call.says):
        yield "ring: it says more than a number"
    senders = {case.message.sender for case in cases if case.may_be_stat()
               and (may_ring(case.message, call, roster) or may_ring_reader(case, call, roster))}
    numbers = set().union(*(roster.possibly(f"number {sender}", 0, math.inf) for sender in senders))
    if not senders or set(re.findall(r"Call (\d+)", call.says)) - numbers:
        yield "ring: no such STAT awaited them"


def call_deadline(address: str, turned: float, calls: Sequence[Call], roster: Roster) -> float:
    """By when it is called about a STAT that turned to it then. An earlier call and its pause come first."""
    due = turned if address == LAST_RESORT else turned + RING_AFTER_S
    if earlier := [call.time for call in calls if call.address == address and call.time < turned]:
        outcome, duration_s = telephone(address, roster)
        ended = max(earlier) + duration_s
        if roster.after_calm(max(earlier), duration_s) > ended:
            ended = roster.after_calm(ended, LOST_AFTER_S)
        pause_s = 60 if outcome == "ring-confirmed" else 30
        due = max(due, ended + (10 if address == LAST_RESORT else pause_s))
    if roster.after_calm(due, LATE_S) > due + LATE_S:  # A bridge may have claimed it, and not placed it.
        return roster.after_calm(due, LOST_AFTER_S + LATE_S)
    return due + LATE_S


def calls_owed(message: Message, calls: Sequence[Call], roster: Roster) -> Iterator[tuple[str, float, float]]:
    """Each addressee or cover who left the STAT unanswered for so long that a call was due, and its times."""
    for step in message.steps if message.lane == "stat" else ():
        address, turned = step.name, step.time
        is_turn = step.kind == "passed-to-cover" or (step.kind, address) == ("accepted", message.to)
        if not is_turn or not roster.certainly(f"ring {address}", turned, math.inf):
            continue
        deadline = call_deadline(address, turned, calls, roster)
        over = min(message.traced, message.first("acknowledged"), message.first("closed"),
                   message.first("recalled"), message.first("declined", address),
                   message.first("notice-acknowledged", address))
        excused = roster.possibly("off duty", turned, deadline) | roster.possibly("left", turned, deadline)
        if deadline < over and address not in excused | {message.sender}:
            yield address, turned, deadline


def ring_faults(message: Message, calls: Sequence[Call], roster: Roster) -> Iterator[str]:
    """Whoever does not answer is called, and the sender reads what the telephone did."""
    for address, turned, deadline in calls_owed(message, calls, roster):
        times = [call.time for call in calls if call.address == address and call.time >= turned - SLACK_S]
        first = min(times, default=math.inf)
        if first == math.inf:
            yield f"ring: {address} was never called"
        elif first > deadline:
            yield f"late: {address} was called {first - deadline:.1f} s after the limit"
    if message.rings is None:
        return
    called = {call.address for call in calls if call.time >= message.written}
    results = {outcome for outcome, _ in TELEPHONES.values()}
    for address, outcome in message.rings:
        if outcome in results and (address not in called or outcome != telephone(address, roster)[0]):
            yield f"ring: its sender reads {outcome} for {address}, which did not happen"
    if message.alarm and message.sender not in roster.possibly("away", message.written, math.inf):
        for step in message.steps:
            is_due = step.time + LATE_S < message.traced and message.first("declined", step.name) == math.inf
            if step.kind in results and is_due and (step.name, step.kind) not in message.rings:
                yield f"ring: its sender never read {step.kind} for {step.name}"
