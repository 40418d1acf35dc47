"""One day in a hospital, with real processes. README.md describes it."""
import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import json
import math
import pathlib
import random
import shutil
import signal
import sys
import threading
import time
import traceback

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[1:1] = [str(TESTS / "e2e"), str(TESTS / "chaos"), str(TESTS)]

from catchup import check_digests  # noqa: E402
from chaos import WHOLE_S, Chaos  # noqa: E402
from checker import cases_of, check, evidence  # noqa: E402
from compat.versions import CURRENT, LATEST  # noqa: E402
from conftest import folder_for_playgrounds, wait_until  # noqa: E402
from faults import FAULTS as ALL_FAULTS  # noqa: E402
from hospital import AT_DESKS, IN_BROWSERS, SHIFT_S, Hospital  # noqa: E402
from phones import Terminal  # noqa: E402
from push_service import PushService  # noqa: E402
from records import ACT_S, DEADLINE_S, SLACK_S, URGENT_DEADLINE_S, Step  # noqa: E402
from screens import differences, screens_of  # noqa: E402
from servers import Servers  # noqa: E402
from service import Probe  # noqa: E402
from slapd import Slapd  # noqa: E402
from systems import BRIDGES, Laboratory, NurseCall, id_by_time  # noqa: E402

FAULTS = {"kill-leader", "kill-gateway", "kill-majority", "pause-leader", "transfers"}
SETTLE_S = 60
# A day without one of these events or senders has not tested what it claims to.
REQUIRED_ON_CALM_DAYS = ("team changed", "group changed", "shift", "recall", "phone fell asleep",
                         "phone woken by a push", "lab", "nurse-call", *IN_BROWSERS)
REQUIRED = (*REQUIRED_ON_CALM_DAYS, "phone replaced", "left", "app updated", "certificates renewed",
            "kill-leader", "clocks stepped", "restored", "switched off", "theatre")
CALM_EVIDENCE = ("correction at an earlier reader", "reply owed to a taker", "page that was done",
                 "later report at an earlier reader", "forward that was read")


class Day:
    def __init__(self, servers, directory, push_service, folder, seed, is_calm, has_history):
        self.servers, self.folder, self.seed, self.is_calm = servers, folder, seed, is_calm
        self.has_history, self.compared = has_history, 0
        self.evening, self.night = threading.Event(), threading.Event()
        self.hospital = Hospital(servers, directory, push_service, folder, seed, self.evening.wait, is_calm)
        self.chaos = Chaos(servers, seed, FAULTS)
        self.threads, self.errors = {self.evening: [], self.night: []}, []
        self.messages, self.copies, self.notices, self.calls = [], [], [], []
        self.stalls = []  # When this process overslept, and by how long.
        self.machines = threading.Lock()  # One thing at a time happens to the servers.
        self.noticed = set()  # The STAT messages of which somebody acknowledged only a notice.

    def repeat(self, name, mean_s, action, until=None):
        """Calls action(random) in a thread, with a random stream of its own. An exception ends the day."""
        def loop():
            pauses, choices = (random.Random(f"{self.seed} {name} {use}") for use in ("pauses", "choices"))
            try:
                while not until.wait(mean_s * pauses.uniform(0.4, 1.6)):
                    action(random.Random(choices.random()))
            except Exception:
                self.errors.append(f"{name}: {traceback.format_exc()}")
                self.evening.set()

        until = until or self.evening
        self.threads[until].append(threading.Thread(target=loop, daemon=True))
        self.threads[until][-1].start()

    def in_turn(self, name, mean_s, *actions, lock=contextlib.nullcontext()):
        """Like `repeat`, with each action once in each round."""
        deck = []

        def draw(choices):
            deck[:] = deck or choices.sample(actions, len(actions))
            with lock:
                deck.pop()(choices)
        self.repeat(name, mean_s, draw)

    def end(self, event):
        event.set()
        for thread in self.threads[event]:
            thread.join()

    def close(self):
        self.end(self.evening)
        self.end(self.night)
        with contextlib.ExitStack() as stack:  # Each is closed, also if another fails.
            for phone in self.hospital.all_phones:
                stack.callback(phone.close)

    def look_at_terminals(self, _):
        for phone in self.hospital.terminals():
            phone.look()

    def measure_stall(self, _):
        """No rule reads this. It shows whether the machine's load can explain what was late."""
        began = time.time()
        time.sleep(0.1)
        if (stall_s := time.time() - began - 0.1) > 0.25:
            self.stalls.append((began, stall_s))

    def fault(self, _):
        with self.hospital.outage():
            self.chaos.round()
            wait_until(self.chaos.whole, WHOLE_S, "a whole cluster")

    def kill_leader(self, choices):
        with self.hospital.outage():
            with ALL_FAULTS["kill-leader"].happen(self.chaos) as router:
                self.hospital.note("kill-leader", router)
                self.evening.wait(choices.uniform(1, 10))
            self.chaos.taken.clear()
            wait_until(self.chaos.whole, WHOLE_S, "a whole cluster")

    def kill_bridge(self, choices):
        with self.hospital.outage("bridge down"):
            self.servers.restart(bridge := choices.choice(BRIDGES))
        self.hospital.note("kill-bridge", bridge)

    def renew(self, _):
        self.servers.renew_certificates(self.folder / "pki")
        self.hospital.note("certificates renewed")

    def step_clocks(self):
        """A bad time server sets all routers' clocks three hours ahead, until somebody corrects it."""
        with self.machines:
            self.servers.set_clocks("+3h")
            wait_until(lambda: "time-off" in self.servers.alarms(), 60, "the alarm for the wrong time")
            self.hospital.note("clocks stepped")
            with self.hospital.outage("wrong clock"):
                time.sleep(2 * SLACK_S)
                self.hospital.list_overdue()
                known = set(self.hospital.alarmed)
                time.sleep(DEADLINE_S)
                wait_until(lambda: self.hospital.alarmed - known, 120, "an escalation under the wrong clocks")
            self.servers.set_clocks("+0")
            wait_until(lambda: "time-off" not in self.servers.alarms(), 60, "the end of that alarm")

    def restore(self):
        """People go on writing. The staff does not change meanwhile, so no change has to be repeated."""
        hospital = self.hospital
        with self.machines, hospital.staffing:
            hospital.roster.add("restore", "cluster", time.time())
            self.servers.insist("backup", "create", self.folder / "backup")
            began = time.time()
            time.sleep(DEADLINE_S)
            self.survey()  # The traces will be gone.
            with hospital.outage():
                self.servers.restore(self.folder / "backup")
            restored = time.time()
            hospital.roster.remove("restore", "cluster", restored, restored)
            for _, message in list(hospital.sent):
                is_open = message.lane == "stat" or message.matter not in ("", message.token)
                if message.answered > began or (is_open and message.ended > began):
                    message.at_risk = message.written < restored
                    message.escalated |= message.at_risk
                    message.ended = math.inf
            hospital.note("restored")
            hospital.resend_pages(restored)

    def begin(self):
        """Starts what happens all day."""
        hospital, servers, partial = self.hospital, self.servers, functools.partial
        servers.open(hospital.push_service)
        servers.insist("policy", "set", "urgent_deadline_s", URGENT_DEADLINE_S)
        if self.has_history:
            servers.insist("policy", "set", "history_hours", 72)
        hospital.open()
        servers.add_bridges()
        if self.is_calm:
            self.equip()
        hospital.plan_shifts(random.Random(self.seed))
        self.lab, self.nurse_call = Laboratory(servers), NurseCall(servers)
        self.evening.wait(2 * SLACK_S)  # The first shifts begin.
        hospital.note("day begun", f"on {servers.version.name}")
        self.repeat("stalls", 0, self.measure_stall, self.night)
        self.repeat("terminals", 1 if self.is_calm else 2, self.look_at_terminals, self.night)
        self.repeat("pushes", 0.2, hospital.deliver_pushes, self.night)
        self.repeat("sleep", 0.5, hospital.let_phones_sleep, self.night)
        self.repeat("picking up", 4, hospital.pick_up, self.night)
        self.repeat("help desk", 6, hospital.watch_alarms, self.night)
        self.repeat("staff", 1.2, hospital.write)
        for user in hospital.in_browsers:
            self.repeat(f"{user} looks", 15, lambda _, phone=hospital.phones[user]: phone.look(), self.night)
            self.repeat(f"{user} writes", 25, partial(hospital.write, phone=hospital.phones[user]))
        self.repeat("rota", 3, hospital.plan_shifts, self.night if self.is_calm else self.evening)
        self.repeat("lab", 4, partial(hospital.report_result, lab=self.lab))
        self.repeat("nurse call", 4, partial(hospital.call_nurse, system=self.nurse_call))

    def equip(self):
        self.hospital.is_upgraded = True
        with self.hospital.outage("bridge down"):
            self.hospital.add_telephones()

    def begin_threads(self):
        hospital, partial = self.hospital, functools.partial
        self.in_turn("threads", 2, hospital.reply, hospital.reply, hospital.reply, hospital.forward,
                     hospital.forward, partial(hospital.forward_result, lab=self.lab), hospital.close)
        self.repeat("work", 1.5, hospital.work)

    def run_calm(self, seconds):
        hospital = self.hospital
        self.begin_threads()
        self.in_turn("staffing", 10, hospital.move, hospital.change_group, hospital.take_role)
        self.evening.wait(seconds)

    def run_eventful(self, seconds):
        hospital, servers, partial = self.hospital, self.servers, functools.partial
        end = time.monotonic() + seconds
        self.evening.wait(seconds / 20)
        with hospital.outage():
            servers.upgrade_all()
        hospital.note("servers upgraded", f"at feature level {servers.level()}")
        self.equip()
        self.begin_threads()
        # Two terminals stay on the release until noon, and the level rises after them.
        terminals = [phone for phone in hospital.terminals() if phone.user not in AT_DESKS]
        late = random.Random(self.seed).sample(terminals, 2)
        for phone in [phone for phone in hospital.phones.values() if phone not in late]:
            hospital.update_phone(phone)

        self.chaos.probe = Probe(servers, "gateway-1", "probe")
        pause_s = min(10, seconds / 45)
        self.in_turn("faults", 2 * pause_s, self.kill_leader, self.fault, self.fault, self.kill_bridge,
                     self.renew, lock=self.machines)
        self.in_turn("staffing", pause_s, hospital.lose_phone, hospital.leave, hospital.move,
                     hospital.change_group, hospital.change_group, hospital.take_role, hospital.go_off_duty)
        self.repeat("switching off", 4 * pause_s, partial(hospital.switch_off, system=self.nurse_call))
        self.repeat("theatre", pause_s, partial(hospital.operate, system=self.nurse_call, lab=self.lab))
        quarter_s = max(end - time.monotonic(), seconds / 2) / 4  # The upgrade can take most of a short day.

        def noon():
            for phone in late:
                hospital.update_phone(phone)
            with self.machines:  # The rules that count time can judge only a spell without outages.
                servers.upgrade()
                hospital.note("cluster upgraded", f"to feature level {servers.level()}")
                self.evening.wait(SHIFT_S + ACT_S)
        for event in self.step_clocks, noon, self.restore:
            if not self.evening.wait(quarter_s):
                event()
        self.evening.wait(quarter_s)

    def run(self, seconds):
        self.begin()
        (self.run_calm if self.is_calm else self.run_eventful)(seconds)
        self.end(self.evening)
        self.hospital.note("day over")
        if not self.errors:
            time.sleep(3 * DEADLINE_S)  # The last STAT messages escalate.

    def trace(self, message, logged):
        """Fills in what the help desk sees of a message."""
        def search(**query):
            return self.servers.route("POST", "/v1/messages", {**query, "limit": 1000})

        hospital = self.hospital
        message.id = message.id or logged.get(message.token, "")
        has_no_id = message.sender in hospital.in_browsers or message.from_system
        if not message.id and has_no_id and not message.at_risk:
            rows = search(sender=message.sender, since_ms=int(1000 * message.written) - 1000)["messages"]
            message.id = id_by_time(message, {
                row["id"]: row["time_ms"] for row in rows
                if "resends" not in row and (row["to"], row["lane"]) == (message.to, message.lane)})
        message.alarmed, message.alarm = message.id in hospital.alarmed, message.id in hospital.overdue
        message.closing, message.closed = message.id in hospital.closed, bool(hospital.closed.get(message.id))
        asked = time.time()
        steps = search(id=message.id)["steps"] if message.id else []
        is_restored = message.restores < hospital.counts["restored"]
        if steps and not (is_restored and message.steps):  # The trace from before a restore stays.
            message.steps = [Step(step["step"], step["name"], step["time_ms"] / 1000) for step in steps]
            message.traced = asked
        kinds = {step["step"] for step in steps}
        message.accepted |= "accepted" in kinds
        message.escalated |= "passed-to-cover" in kinds
        message.notified = [step["name"] for step in steps
                            if step["step"] in ("cover-delivered", "notice-delivered")]
        ends = [step for step in steps if step["step"] in ("acknowledged", "closed", "recalled")]
        if not message.at_risk:
            message.ended = min([message.ended, *(step["time_ms"] / 1000 for step in ends)])
        message.ended_by += [step["name"] for step in ends
                             if step["step"] == "acknowledged" and step["name"] not in message.ended_by]
        if "notice-acknowledged" in kinds:
            self.noticed.add(message.token)

    def survey(self):
        """Fills in what senders and the help desk see now."""
        logged = self.servers.logged_pages()
        self.hospital.list_overdue()
        for sender, message in list(self.hospital.sent):
            message.surveyed = time.time()
            sender.report(message)
            if message.lane == "stat" or message.to[0] == "%" or message.from_system:
                self.trace(message, logged)

    def collect(self):
        self.messages = [message for _, message in self.hospital.sent]
        self.copies = [copy for phone in self.hospital.all_phones for copy in phone.copies()]
        self.notices = [notice for phone in self.hospital.all_phones
                        for notice in (*phone.notices, *phone.notices_left())]
        self.calls = self.servers.calls() if self.hospital.is_upgraded else []

    def evidence(self):
        return evidence(cases_of(self.messages, self.copies, self.notices), self.hospital.roster, self.calls)

    def violations(self):
        phones = (*self.hospital.phones.values(), *self.hospital.unused)
        with concurrent.futures.ThreadPoolExecutor() as pool:  # Each browser takes minutes.
            list(pool.map(lambda phone: phone.browse(), phones))
        self.look_at_terminals(None)
        self.survey()
        self.collect()
        return check(self.messages, self.copies, self.notices, self.hospital.roster, self.calls, self.is_calm)

    def compare_new_phone(self, old):
        """Returns how a new device of the same person differs from `old`, and what it rings for."""
        link = self.servers.insist("enrol", old.user)["link"]
        new = Terminal(self.folder / f"{old.device}-new", CURRENT, old.user, link, self.seed, None)
        with contextlib.closing(new):
            wait_until(lambda: "replaying" not in new.insist("state"), SETTLE_S, "the end of the replay")
            end = time.monotonic() + SETTLE_S / 4  # Names and groups are fetched afterwards.
            while True:
                had, has = screens_of(old.insist), screens_of(new.insist)
                if not (found := differences(had, has)) or time.monotonic() >= end:
                    break
                time.sleep(1)
            self.compared += sum(map(len, had.values()))
            ringing = [[row["id"] for row in phone.insist("chats").get("unacknowledged", [])]
                       for phone in (old, new)]
            if ringing[0] != ringing[1]:
                found.append(f"it rings for {ringing[1]}, not {ringing[0]}")
        return [f"new phone of {old.user}: {each}" for each in found]

    def judge(self):
        """All phones wake, and what is still on its way has SETTLE_S to arrive. Returns all that is wrong."""
        self.end(self.night)
        end = time.monotonic() + SETTLE_S
        while True:
            is_last = time.monotonic() >= end  # Reading all screens can itself take that long.
            if not (found := self.violations()) or is_last:
                break
            print(f"{time.strftime('%T')} waiting for {len(found)} to settle, such as {found[0]}", flush=True)
            time.sleep(SETTLE_S / 4)
        for phone in self.hospital.terminals() if self.has_history else ():
            found += self.compare_new_phone(phone)
        check_digests(self.servers)
        for phone in map(self.hospital.phones.get, self.hospital.in_browsers):
            found += [f"{phone.device}: {fault}" for fault in phone.insist("faults")]
        seen = {*+self.hospital.counts, *(message.sender for message in self.messages if message.accepted)}
        required = REQUIRED_ON_CALM_DAYS if self.is_calm else REQUIRED
        lacking = [event for event in required if event not in seen]
        lacking += [event for event, count in self.evidence().items()
                    if not count and (event in CALM_EVIDENCE or not self.is_calm)]
        return found + [f"the day had no {event}" for event in lacking]

    def save(self):
        if not self.messages:  # The day ended before it was judged.
            self.collect()
        record = {"messages": self.messages, "copies": self.copies, "notices": self.notices,
                  "calls": self.calls, "stalls": self.stalls, "roster": self.hospital.roster.spans,
                  "screens": {phone.device: phone.rows for phone in self.hospital.all_phones}}
        (self.folder / "day.json").write_text(json.dumps(record, default=dataclasses.asdict, indent=1))

    def report(self):
        accepted = [message for message in self.messages if message.accepted]
        stats = collections.Counter(
            ("acknowledged" if message.ended_by else "taken back" if message.withdrawn
             else "alarm" if message.alarmed else "corrected or restored")
            + ", after a notice was acknowledged" * (message.token in self.noticed)
            for message in accepted if message.lane == "stat")
        return {"written": len(self.messages), "accepted": len(accepted), "copies": len(self.copies),
                "failures told": sum(message.refused or bool(message.missed) for message in self.messages),
                "by writer": collections.Counter(message.token.split("-")[1] for message in accepted),
                "STAT": stats, "events": self.hospital.counts + self.chaos.counts,
                "calls": len(self.calls), "rows compared on new phones": self.compared,
                "evidence": self.evidence(),
                "seconds asleep": {each.device: round(each.asleep_s) for each in self.hospital.terminals()},
                "longest stall in s": round(max((stall_s for _, stall_s in self.stalls), default=0), 1)}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=20, help="below 3, some events may not occur")
    parser.add_argument("--seed", type=int, default=time.time_ns() % 1_000_000)
    parser.add_argument("--calm", action="store_true",
                        help="no upgrade or faults, and everybody answers: the last resort must get nothing")
    parser.add_argument("--history", action="store_true",
                        help="a calm day, after which everybody's new phone must show what the old one shows")
    options = parser.parse_args()
    options.calm |= options.history
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # So that the servers are stopped.
    folder = folder_for_playgrounds()
    folder.mkdir(parents=True)
    print(f"seed {options.seed}, in {folder}", flush=True)
    with contextlib.ExitStack() as stack:
        servers = Servers(folder / "cluster", CURRENT if options.calm else LATEST)
        directory = Slapd(folder / "slapd")
        stack.callback(directory.stop)
        push_service = stack.enter_context(contextlib.closing(PushService(folder)))
        stack.callback(servers.destroy, keep=True)
        day = Day(servers, directory, push_service, folder, options.seed, options.calm, options.history)
        stack.callback(day.save)  # However the day ends, once its threads have stopped.
        stack.callback(day.close)
        day.run(60 * options.minutes)
        found = day.errors or day.judge() + day.errors
    if not day.errors:
        print(json.dumps(day.report(), indent=2))
    if found:
        print(*found, f"seed {options.seed} FAILED; its logs and day.json are in {folder}", sep="\n")
        return 1
    shutil.rmtree(folder)
    print(f"seed {options.seed}: no violation")
    return 0


if __name__ == "__main__":
    sys.exit(main())
