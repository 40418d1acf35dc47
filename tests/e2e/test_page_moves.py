"""Whoever becomes responsible for a page gets it while the other phones sleep, or else somebody is told."""
import contextlib
import json
import socket
import time

import pytest

from bridges import Bridge
from conftest import SLOW, TimedOut, wait_until
from enrolled import await_plan, enrol
from paging import Pager
from rawmqtt import Device

pytestmark = pytest.mark.full

HOUR_S = 3600
DEADLINE_S = 4 * SLOW

# Each kind of page has a sender of its own, so the name in a notice tells which page it is about.
SENDERS = {"person-stat": "nurse", "follow-up": "nurse", "person-urgent": "clerk",
           "system-stat": "monitor", "system-urgent": "pharmacy", "correction": "lab"}
FIRST_TEXTS = SENDERS.keys() - {"correction"} | {"earlier"}
# Each move has the name of the person who becomes responsible.
ADDRESSES = {"rota": "%rota", "shift": "%shift", "forward": "first", "join": "#ward", "phone": "phone",
             "cover": "covered"}


def cells(moves, *kinds):
    return {(move, kind) for move in moves.split() for kind in kinds}


ASLEEP = (cells("rota shift forward", *SENDERS) | cells("join phone", "correction")
          | cells("cover", "person-stat", "person-urgent", "system-stat", "correction", "follow-up"))
AWAKE = ASLEEP | cells("join phone", "person-stat", "follow-up", "person-urgent")
# A system's stored urgent page moves only with reroute_unopened=all.
LEFT_ALONE = cells("cover phone", "system-urgent")
# For these, a warning to the sender will do. For the rest, the next person must be told whom to call.
WARNED = cells("phone", "person-urgent")
NOTICED = cells(" ".join(ADDRESSES), *SENDERS) - ASLEEP - LEFT_ALONE - WARNED


def operate(playground, *commands):
    for command in commands:
        playground.ctl(*command.split())


def with_text(agent, text):
    """The messages that have it. Searching opens none of them."""
    return [row for row in agent.ask("search", text=text, count=1000)["messages"] if text in row["text"]]


def await_text(agent, text):
    return wait_until(lambda: with_text(agent, text), 60, f"{text!r} on {agent.home.name}")[0]


def await_all(wanted, holds, what):
    """Fails with those of `wanted` for which holds() does not come true."""
    lacking = set(wanted)

    def is_complete():
        lacking.difference_update([each for each in lacking if holds(each)])
        return not lacking

    try:
        wait_until(is_complete, 60, what)
    except TimedOut as error:
        raise TimedOut(f"{error} for {sorted(lacking)}") from None


def has_left(sender, message_id):
    """Until then, its writer is asked to keep Wardpost open."""
    return sender.ask("message", id=message_id)["message"]["status"]["code"] != "sending"


def is_warned(sender, page_id):
    return sender.ask("message", id=page_id)["message"]["work"].get("alert") == "call"


def steps(playground, page_id):
    return [step["step"] for step in playground.admin("POST", "/v1/messages", {"id": page_id})["steps"]]


class Table:
    """The senders, and the ID of what they have sent for each move and kind."""

    def __init__(self, playground, people, stack):
        self.nurse, self.clerk, self.ids = people("nurse"), people("clerk"), {}
        self.systems = {name: stack.enter_context(Pager(playground, *playground.add_person(name)))
                        for name in ("monitor", "pharmacy", "lab", "porter")}

    def page(self, move, kind, lane, sender=None):
        sender, to = sender or SENDERS[kind], ADDRESSES[move]
        answer = self.systems[sender].page(f"{move} {kind}", to, lane=lane, alert=move)
        assert answer.code == 0, answer
        self.ids[move, kind] = answer.user("wp-id")

    def fill(self, move, holder, *planned):
        """Leaves the six kinds of text unread on the holder's phone, the correction as its earlier text."""
        to = ADDRESSES[move]
        for sender in self.nurse, self.clerk:
            await_plan(sender, to if to[0] in "#%" else f"@{to}", *planned)
        # A routine page waits long for the plan, so the gateway has it for the others.
        self.page(move, "routine", "routine", "porter")
        self.ids[move, "person-stat"] = stat = self.nurse.send(to, f"{move} person-stat", lane="stat")["id"]
        await_text(holder, f"{move} person-stat")
        follow_up = self.nurse.ask("send", page=stat, text=f"{move} follow-up")["message"]
        self.ids[move, "follow-up"] = follow_up["id"]
        self.ids[move, "person-urgent"] = self.clerk.send(to, f"{move} person-urgent", lane="urgent")["id"]
        self.page(move, "system-stat", "stat")
        self.page(move, "system-urgent", "urgent")
        self.page(move, "earlier", "stat", "lab")
        for kind in FIRST_TEXTS:
            await_text(holder, f"{move} {kind}")


def test_six_kinds_of_text_follow_six_moves(playground, people, tmp_path):
    with contextlib.ExitStack() as stack:
        table = Table(playground, people, stack)
        nurse, clerk, first, covered = table.nurse, table.clerk, people("first"), people("covered")
        heirs = {move: people(move) for move in ADDRESSES}
        operate(playground, "user cover covered cover", "role add rota", "role assign rota first --until 1h",
                "role add shift", "role eligible shift first shift", "role assign shift first --until 2h",
                "team add ward", "team member add ward first", "team senders ward anyone",
                f"policy set stat_deadline_s {HOUR_S}", f"policy set urgent_deadline_s {HOUR_S}")
        start_ms = 1000 * (int(time.time()) + HOUR_S)
        hour = {"from_ms": start_ms, "until_ms": start_ms + 1000 * HOUR_S}
        playground.admin("POST", "/v1/roles/rota/shifts", {**hour, "shifts": [{"user": "rota", **hour}]})

        # A deadline applies to the pages that are sent after it is set.
        table.fill("rota", first, "rota")
        table.fill("shift", first)
        table.fill("forward", first)
        table.fill("join", first)
        operate(playground, f"policy set urgent_deadline_s {DEADLINE_S}")
        table.fill("phone", heirs["phone"])
        operate(playground, f"policy set stat_deadline_s {DEADLINE_S}")
        table.fill("cover", covered, "cover")
        await_all(ADDRESSES, lambda move: has_left(nurse, table.ids[move, "follow-up"]), "the link")
        for agent in nurse, clerk, covered, heirs["phone"]:
            agent.stop()
        operate(playground, f"policy set stat_deadline_s {HOUR_S}")

        for kind in "person-stat", "person-urgent", "system-stat", "system-urgent", "earlier":
            first.ask("forward", id=table.ids["forward", kind], to="forward", text="yours")
        for kind in FIRST_TEXTS:
            await_text(heirs["forward"], f"forward {kind}")
        wait_until(lambda: "forwarded" in steps(playground, table.ids["forward", "earlier"]), 60, "its trace")
        first.stop()
        operate(playground, "role assign rota rota --until 3h", "role assign shift shift --until 3h",
                "team member add ward join", "team member remove ward first")
        heirs["phone"] = enrol(playground, tmp_path / "new", "phone", "new", options=["--replace"])
        stack.callback(heirs["phone"].stop)
        for move in "rota", "cover":
            await_text(heirs[move], f"{move} earlier")

        def has_text(cell):
            return with_text(heirs[cell[0]], " ".join(cell))

        def has_notice(cell):
            return any(SENDERS[cell[1]] in row["text"] for row in heirs[cell[0]].chat("@wardpost"))

        await_all(NOTICED, lambda cell: has_text(cell) or has_notice(cell), "a notice with whom to call")
        for move in ADDRESSES:
            table.page(move, "correction", "stat")
        await_all(ASLEEP, has_text, "the text while its sender sleeps")
        untold = {cell for cell in WARNED if not has_text(cell) and not has_notice(cell)}

        nurse.start()
        clerk.start()
        await_all(untold, lambda cell: is_warned(clerk, table.ids[cell]), "the sender's warning")
        await_all(AWAKE, has_text, "the text once its sender is awake")


def result(order, status):
    """A normal potassium of a STAT order, which makes an urgent page. Its text names order and status."""
    name, minute = f"order{order}{status}x", "PF".index(status)
    return (f"\vMSH|^~\\&|LAB|NORTH|||20260301090000||ORU^R01|{name}|P|2.5\rPID|1||{order}||Doe^Jane\r"
            f"OBR|1||F{order}|CHEM^Chemistry|S||202603010800|||||||||1207||||||"
            f"20260301090{minute}|||{status}\r"
            f"OBX|1|NM|K^Potassium||4.1|mmol/L|3.5-5.1|N|||{status}\rNTE|1||{name}\r\x1c\r").encode()


def receipts_until(device, page_id):
    """The receipts that come before the one for this page."""
    receipts = []
    while (receipt := json.loads(device.take(timeout=60 * SLOW).payload))["id"] != page_id:
        receipts.append(receipt)
    return receipts


def test_results_wait_for_a_holder_in_theatre_and_then_follow_the_role(make_playground, tmp_path):
    playground = make_playground("--bridge", settings={"bridge-1": {"limits.answer_ms": 60000}})
    with contextlib.ExitStack() as stack:
        noor, omar, priya, desk = agents = [enrol(playground, tmp_path / user, user)
                                            for user in ("noor", "omar", "priya", "desk")]
        for agent in agents:
            stack.callback(agent.stop)
        operate(playground, f"policy set urgent_deadline_s {DEADLINE_S}", "policy set default_cover desk",
                "role add cardio", "role eligible cardio omar priya", "role assign cardio omar --until 2h",
                "alias add 1207 %cardio", "alias add * desk")
        pump = stack.enter_context(Device(playground.endpoint(), *playground.add_person("pump")))
        pump.subscribe("wp/v1/receipts/#")

        def pump_page(text, topic="wp/v1/role/cardio/urgent"):
            return pump.publish(None, text, topic=topic).user("wp-id")

        # A routine page waits long for the plan, so the gateway has it for the others.
        assert receipts_until(pump, pump_page("self-test", "wp/v1/role/cardio")) == []
        occlusion = pump_page("occlusion")
        line = stack.enter_context(socket.create_connection(Bridge(playground).endpoint("mllp"), 90 * SLOW))
        newest = {}
        for order, status in [(order, "P") for order in range(80)] + [(order, "F") for order in range(20)]:
            line.sendall(result(order, status))
            answer = b""
            while not answer.endswith(b"\x1c\r") and (piece := line.recv(4096)):
                answer += piece
            assert b"MSA|AA|" in answer, answer
            newest[order] = f"order{order}{status}x"

        def await_results(agent):
            def lacking():
                texts = " ".join(row["text"] for row in agent.chat("@hospital") if row["lane"] == "urgent")
                return [name for name in newest.values() if name not in texts]
            wait_until(lambda: not lacking(), 60, f"80 urgent results on {agent.home.name}")

        await_results(omar)
        # The role's shard fires its deadlines in order, so the results' have passed when Noor is warned.
        later = noor.send("%cardio", "bed 7 is breathless", lane="urgent")["id"]
        await_text(omar, "breathless")
        wait_until(lambda: is_warned(noor, later), 60, "the warning that nobody has opened it")

        omar.stop()
        operate(playground, "role assign cardio priya --until 12h")
        await_results(priya)
        await_text(priya, "occlusion")
        priya.ask("read", chat="@pump")
        receipts = receipts_until(pump, pump_page("battery low"))
        assert [(each["id"], each["state"], each["person"]) for each in receipts] == [
            (occlusion, "delivered", "omar")]

        pump_page("good night", "wp/v1/to/desk/urgent")
        await_text(desk, "good night")
        assert {chat["chat"]: desk.texts(chat["chat"]) for chat in desk.ask("chats")["chats"]} == {
            "@pump": ["good night"]}
