"""The staff of a small hospital, and what happens to them. Each public method is one event of the day."""
import collections
import contextlib
import itertools
import math
import threading
import time

from browser import Browser
from compat.versions import CURRENT
from duties import is_page
from phones import Terminal, offers
from records import ACT_S, DEADLINE_S, LAST_RESORT, SLACK_S, URGENT_DEADLINE_S, Message, Roster
from rings import RING_AFTER_S
from slapd import TEAMS
from systems import REPORTS

TEAM_MEMBERS = {"#icu": ["ann", "bob", "cem", "dev"], "#ward": ["eva", "fay", "gus", "cem"],
                LAST_RESORT: ["sam", "tia"]}
IN_BROWSERS = ("ann", "eva")
# Neither they nor their phones go, so that no team is ever empty.
PERMANENT = (*IN_BROWSERS, "sam", "tia")
AT_DESKS = ("bob", "fay")  # Each also has a computer that is always connected, and that nobody looks at.
COVERS = {"bob": "cem", "cem": "%cardio", "ann": "#ward", "fay": "eva", "#ward": "#icu"}
ROLE_STEPS = {"%cardio": ["dev", "#icu"], "%surgery": ["%cardio"]}
# The last digit decides what the simulated telephone does. The other teams and the roles have no number.
RING_NUMBERS = {"ann": "4011", "bob": "4022", "cem": "4034", "dev": "4043", "eva": "4052", "fay": "4061",
                "gus": "4072", "sam": "4084", "tia": "4091", LAST_RESORT: "4001"}
SHIFT_S = 30
LANES = ["routine", "routine", "urgent", "stat", "stat"]
# What the laboratory may report next of an order.
SEQUELS = {"critical": ["corrected", "corrected", "second critical"],
           "preliminary": ["confirmed", "normal final", "corrected", "cancelled", "second critical"],
           "confirmed": ["corrected"], "normal of a STAT order": ["critical", "normal final"]}


class Hospital:
    def __init__(self, servers, directory, push_service, folder, seed, pause, is_calm):
        """`pause(seconds)` waits, but not beyond the end of the day."""
        self.push_service, self.is_calm = push_service, is_calm
        self.in_browsers = () if is_calm else IN_BROWSERS
        self.servers, self.directory, self.folder = servers, directory, folder
        self.seed, self.pause = seed, pause
        self.roster, self.counts = Roster(), collections.Counter()
        self.names = {role: f"{role[1:].title()} on call" for role in ROLE_STEPS}
        self.teams = {team: list(members) for team, members in TEAM_MEMBERS.items()}
        self.entries, self.phones, self.all_phones, self.groups, self.aliases = {}, {}, [], {}, {}
        self.sent, self.shifts, self.overridden, self.is_upgraded = [], {}, [], is_calm
        self.unused = []  # The computers, and on a calm day the last resort's phones.
        # The ids that the help desk has ever found overdue, that it found last, and that it has tried to
        # close, with whether that was confirmed.
        self.alarmed, self.overdue, self.closed = set(), set(), {}
        self.numbers = collections.defaultdict(lambda: itertools.count(1))
        self.staffing = threading.Lock()  # One person at a time loses a phone, leaves or moves.
        self.asking = threading.Lock()  # The push service answers one question at a time.

    def note(self, event, details=""):
        self.counts[event] += 1
        print(f"{time.strftime('%T')} {event} {details}", flush=True)

    @contextlib.contextmanager
    def outage(self, kind="outage"):
        self.roster.add(kind, "cluster", time.time(), time.time())
        yield
        self.roster.remove(kind, "cluster", time.time(), time.time())

    def give_number(self, user):
        """The number that a call about this user's STAT announces."""
        number = str(5000 + next(self.numbers["telephone"]))
        self.roster.add(f"number {user}", number)
        return number

    def add_telephones(self):
        self.servers.add_telephones()
        self.servers.insist("policy", "set", "ring_after_s", RING_AFTER_S)
        for system in "lab", "nurse-call":
            self.servers.insist("user", "set", system, "--phone", self.give_number(system))
        for address, number in RING_NUMBERS.items():
            self.servers.insist("ring", "set", address, "--call", number)
            self.roster.add(f"ring {address}", number, time.time(), time.time())

    def list_in_directory(self, user):
        self.names[user] = f"{user.title()} Staff"
        self.entries[user] = self.directory.person(user, self.names[user],
                                                   telephoneNumber=self.give_number(user))

    def add_device(self, user, version, *options):
        links = self.servers.insist("enrol", user, *options)
        folder = self.folder / f"{user}-{next(self.numbers['phone ' + user])}"
        if user in self.in_browsers:
            phone = Browser(folder, version, user, links["web_link"], self.seed, self.names, self.compose)
        else:
            phone = Terminal(folder, version, user, links["link"], self.seed, self.compose, self.is_calm)
        self.all_phones.append(phone)
        if isinstance(phone, Terminal):
            phone.online()
        return phone

    def enrol(self, user, version, *options):
        phone = self.add_device(user, version, *options)
        if self.sent:
            self.roster.add("new phone", user, time.time(), until=time.time())
        if isinstance(phone, Terminal):
            phone.subscribe(self.ask_push_service)
        self.phones[user] = phone

    def ask_push_service(self, *command):
        with self.asking:
            return self.push_service.ask(*command)

    def terminals(self):
        return [phone for phone in list(self.phones.values()) if isinstance(phone, Terminal)]

    def deliver_pushes(self, _):
        counts = self.ask_push_service("counts")
        for phone in self.terminals():
            if phone.pushes < (count := counts.get(phone.subscription, 0)):
                # This keeps an awake phone from dozing, and `wake` could wait long for a request to end.
                phone.used = time.time()
                if phone.is_awake or (phone.absence != "switched off" and self.wake_by_push(phone)):
                    phone.pushes = count

    def wake_by_push(self, phone):
        self.counts["phone woken by a push"] += 1
        return phone.wake()

    def let_phones_sleep(self, _):
        """During an outage, an owner waits for the connection."""
        if not self.roster.possibly("outage", time.time() - SLACK_S, time.time()):
            self.counts["phone fell asleep"] += sum(phone.doze() for phone in self.terminals())

    def pick_up(self, random):
        if phone := self.some_terminal(random):
            phone.wake()

    def open(self):
        """The hospital as it ran on the version of its cluster."""
        version = self.servers.version
        for user in sorted(set().union(*self.teams.values())):
            self.list_in_directory(user)
            self.servers.ctl("user", "add", user, "--name", self.names[user])
        for team, members in self.teams.items():
            self.directory.group(team[1:], *map(self.entries.get, members))
            self.servers.ctl("team", "add", team[1:])
            self.servers.ctl("team", "member", "add", team[1:], *members)
            self.servers.ctl("team", "senders", team[1:], "anyone")
            for user in members:
                self.roster.add(team, user)
        # WebRTC would use the machine's real network.
        for policy in ("stat_deadline_s", DEADLINE_S), ("default_cover", LAST_RESORT), ("direct_path", "off"):
            self.servers.ctl("policy", "set", *policy)
        self.servers.ctl("policy", "set", "urgent_climbs", "off")  # The checker has no rules for climbing.
        for user in list(self.entries):
            self.enrol(user, version)
        self.unused = [self.add_device(user, version) for user in AT_DESKS]
        for user in self.teams[LAST_RESORT] if self.is_calm else ():
            self.unused.append(self.phones.pop(user))
        self.sync()
        self.add_roles()
        for address, cover in COVERS.items():
            self.roster.add(f"cover {address}", cover)
            self.servers.ctl("team" if address[0] == "#" else "user", "cover", address.lstrip("#"), cover)
        self.servers.ctl("alias", "add", "*", LAST_RESORT)
        for address in (*self.phones, *self.open_teams(), *ROLE_STEPS):
            self.add_alias(address)

    def open_teams(self):
        return [team for team in self.teams if not (self.is_calm and team == LAST_RESORT)]

    def add_alias(self, address):
        alias = str(4700 + next(self.numbers["alias"]))
        self.servers.insist("alias", "add", alias, address)
        self.aliases[address] = alias

    def add_roles(self):
        for role, steps in ROLE_STEPS.items():
            self.servers.ctl("role", "add", role[1:], "--name", self.names[role])
            self.servers.ctl("role", "eligible", role[1:], *self.entries)
            self.servers.ctl("role", "escalate", role[1:], *(f"{step}:{DEADLINE_S // 2}s" for step in steps))
            for step in steps:
                self.roster.add(f"cover {role}", step)

    def sync(self, **settings):
        self.servers.insist("directory", "sync", "--config", self.directory.settings(**settings))

    def someone(self, random, wanted=lambda phone: True):
        phones = [phone for _, phone in sorted(self.phones.items())
                  if phone.in_hand and not phone.absence and wanted(phone)]
        return phones[int(random.random() * len(phones))] if phones else None

    def some_terminal(self, random):
        return self.someone(random, lambda phone: isinstance(phone, Terminal))

    def compose(self, sender, stream, to, lane):
        token = f"ref-{stream}-{next(self.numbers[stream])}"
        message = Message(token, sender.user, to, lane, time.time(), released=not self.is_upgraded,
                          restores=self.counts["restored"])
        if isinstance(sender, (Browser, Terminal)):
            message.device = sender.device
        self.sent.append((sender, message))
        return message

    def write(self, random, phone=None):
        """Somebody writes, and sometimes thinks better of it."""
        stream = phone.user if phone else "staff"
        phone = phone or self.some_terminal(random)
        # Terminals also write to those who have left.
        people = self.entries if isinstance(phone, Terminal) and not self.is_calm else self.phones
        roles = list(ROLE_STEPS)
        if self.is_calm:  # Nobody could answer a page to the sender's own role.
            soon = time.time(), time.time() + DEADLINE_S
            roles = [role for role in roles if phone.user not in self.roster.possibly(role, *soon)]
        kinds = [sorted(set(people) - {phone.user}), self.open_teams(), roles]
        if isinstance(phone, Terminal):
            kinds.append([group for group, members in list(self.groups.items()) if phone.user in members])
        to = random.choice(random.choice([kind for kind in kinds if kind]))
        lane = random.choice([lane for lane in LANES if lane != "urgent" or isinstance(phone, Terminal)])
        message = self.compose(phone, stream, to, lane)
        if not phone.write(message):
            return
        if random.random() < 0.15:
            self.pause(random.choice([0, 0.3, 3]))
            message.taken_back, message.handled = True, False
            self.counts["recall"] += bool(phone.recall(message))
        elif lane == "stat" and isinstance(phone, Terminal) and random.random() < 0.4:
            self.pause(0.3)
            phone.reply(message.token)

    def some_page(self, random, wanted):
        """A terminal and a recent page on it for which wanted(message, row) holds, or None twice."""
        pages = [message for _, message in list(self.sent) if is_page(message)][-25:]
        found = [(phone, message) for _, phone in sorted(self.phones.items())
                 if phone.in_hand and not phone.absence and isinstance(phone, Terminal) for message in pages
                 if (row := phone.row_of(message.token)).get("text") and wanted(message, row)
                 and (row.get("mine") or (row["key"], message.token) in phone.shown)]
        return random.choice(found or [(None, None)])

    def reply(self, random):
        phone, page = self.some_page(random, lambda message, row: True)
        if phone:
            phone.reply(page.token)

    def work(self, random):
        """Somebody attends to a page on their list."""
        phone, page = self.some_page(random, lambda _, row: "open" in row.get("work", {})
                                     and not row.get("mine") and "acknowledgeable" not in row)
        if phone:
            phone.work_on(page.token, random)

    def forward(self, random, wanted=lambda message: not message.from_system, reader=None):
        """Returns the page, if there was one."""
        phone, page = self.some_page(random, lambda message, row: wanted(message) and offers(row, "forward"))
        if phone:
            reader = reader or self.someone(random, lambda other: other.user not in (phone.user, page.sender))
            phone.reply(page.token, forward_to=reader.user)
        return page

    def forward_result(self, random, lab):
        """Somebody forwards a critical result, and then the laboratory corrects it."""
        with lab.busy:
            critical = [message for message in self.unfinished(lab) if message.lane == "stat"]
            if page := self.forward(random, lambda message: message in critical):
                self.pause(random.choice([0, 2]))
                self.report(lab, page.to, "corrected", page)

    def close(self, random):
        """A sender has settled a STAT by telephone."""
        phone, page = self.some_page(random, lambda each, row: "closable" in row and not each.taken_back)
        if phone:
            page.taken_back = page.handled = True
            phone.end(page)

    def page(self, system, to, lane, matter="", order="", report=""):
        with system.busy:
            message = self.compose(system, "lab" if system.user == "lab" else "call", to, lane)
            message.from_system, message.report = True, report
            message.matter, message.order = matter or message.token, order or message.token
            system.write(message, self.aliases[to])

    def report(self, lab, to, kind, earlier=None):
        """A report that restates a critical value may replace its page. Any other only follows that page."""
        may_replace = earlier and earlier.lane == "stat" and kind != "second critical"
        self.page(lab, to, REPORTS[kind][0], may_replace and earlier.matter, earlier and earlier.order, kind)

    def unfinished(self, lab):
        """The newest report of each recent order that may get another."""
        results = [message for sender, message in list(self.sent) if sender is lab]
        newest = {message.order: message for message in results[-12:]}.values()
        return [message for message in newest if message.report in SEQUELS]

    def report_result(self, random, lab):
        """A new order, or the next report of a recent one, whose page may be overdue or acknowledged."""
        with lab.busy:
            earlier = random.choice(self.unfinished(lab) or [None])
            if not earlier or random.random() < 0.55:
                kinds = ["normal", "normal of a STAT order", "critical", "preliminary", "preliminary"]
                self.report(lab, random.choice(sorted(self.aliases)), random.choice(kinds))
            else:
                # The provider can change between two reports, so only their order relates them.
                kind = random.choice(SEQUELS[earlier.report])
                to = random.choice(sorted(self.aliases)) if kind == "second critical" else earlier.to
                self.report(lab, to, kind, earlier)

    def call_nurse(self, random, system):
        self.page(system, random.choice(sorted(self.aliases)), random.choice(LANES))

    def resend_pages(self, restored):
        """The systems resend what the bridges' logs list and a restore may have lost, in its order."""
        logged, sent = self.servers.logged_pages(), list(self.sent)
        matters = {message.matter for _, message in sent if message.from_system and message.at_risk}
        for system, message in sent:
            is_lost = message.matter in matters and message.accepted and message.token in logged
            if is_lost and message.written < restored:
                self.page(system, message.to, message.lane, message.matter, message.order, message.report)
                self.counts["page resent"] += 1

    def update_phone(self, phone):
        with self.staffing:
            if phone.in_hand:
                for device in [each for each in self.unused if each.user == phone.user] + [phone]:
                    device.update()
                    self.note("app updated", device.device)

    @contextlib.contextmanager
    def absence(self, kind, random, wanted):
        """Yields the phone of somebody who does not look at it meanwhile, or None."""
        with self.staffing:
            phone = self.someone(random, lambda each: each.user not in PERMANENT and each.version == CURRENT
                                 and wanted(each))
            if phone:
                with phone.busy:
                    phone.absence = kind
        yield phone
        if phone:
            phone.absence = ""
            phone.wake()
            self.note(kind, phone.device)

    def page_urgently(self, random, system, to):
        colleague = self.some_terminal(random)
        colleague.write(self.compose(colleague, "staff", to, "urgent"))
        self.page(system, to, "urgent")

    def switch_off(self, random, system):
        """A colleague and a system write urgently to somebody whose only device is off."""
        with self.absence("switched off", random, lambda phone: phone.user not in AT_DESKS) as phone:
            if phone:
                phone.sleep()
                self.roster.add("switched off", phone.user, time.time(), time.time())
                self.pause(2 * SLACK_S)
                self.page_urgently(random, system, phone.user)
                self.pause(URGENT_DEADLINE_S + ACT_S + 4 * SLACK_S)
                self.roster.remove("switched off", phone.user, time.time(), time.time())

    def operate(self, random, system, lab):
        """Somebody is in theatre, if possible a role's holder. Pushes wake their phone, which stores the
        pages to them and their role, a forward, and the correction of a result that they have taken."""
        holders = {user: role for role in ROLE_STEPS
                   for user in self.roster.possibly(role, time.time(), time.time()) - set(PERMANENT)}
        with self.absence("theatre", random, lambda phone: not holders or phone.user in holders) as phone:
            if phone:
                for to in phone.user, *([holders[phone.user]] if holders else []):
                    self.page_urgently(random, system, to)
                self.forward(random, lambda page: page.lane == "urgent" and page.sender != phone.user, phone)
                with lab.busy:
                    taken = {token for _, token in list(phone.acknowledged)}
                    for result in [each for each in self.unfinished(lab) if each.token in taken]:
                        self.report(lab, result.to, "corrected", result)
                if holders:  # A colleague stands in.
                    self.pause(2 * SLACK_S)
                    self.take_role(random, holders[phone.user])
                self.pause(SHIFT_S)

    def abandon_phone(self, random):
        """Returns it, or None if all whose only device it could be are absent."""
        if phone := self.someone(random, lambda phone: phone.user not in (*PERMANENT, *AT_DESKS)):
            phone.abandon()
        return phone

    def lose_phone(self, random):
        """It stays switched on. The help desk locks it, and later replaces it."""
        with self.staffing:
            if not (phone := self.abandon_phone(random)):
                return
            self.note("phone lost", phone.device)
            self.pause(random.uniform(1, 5))
            self.roster.add("away", phone.user, time.time())
            self.servers.insist("device", "lock", f"{phone.user}/{phone.device}")
            self.roster.add("locked", phone.device, time.time(), time.time())
            self.pause(random.uniform(2, 12))
            self.enrol(phone.user, CURRENT, "--replace")
            self.roster.remove("away", phone.user, time.time(), time.time() + DEADLINE_S)
            self.note("phone replaced", phone.device)
        phone.close()

    def set_members(self, team, members):
        self.teams[team] = members
        self.directory.replace(f"cn={team[1:]},{TEAMS}", member=[self.entries[user] for user in members])

    def leave(self, random):
        """The directory disables an account and lists a successor. The deactivation follows."""
        with self.staffing:
            if not (phone := self.abandon_phone(random)):
                return
            leaver, successor, asked = phone.user, f"new{next(self.numbers['person'])}", time.time()
            del self.phones[leaver]
            self.directory.replace(self.entries[leaver], pwdAccountLockedTime="000001010000Z")
            self.list_in_directory(successor)
            teams = [team for team, members in self.teams.items() if leaver in members]
            for team in teams:
                self.set_members(team, [successor if user == leaver else user for user in self.teams[team]])
            self.roster.add("away", leaver, asked)
            self.roster.add("left", leaver, asked)
            for role, user, until in self.overridden:  # The leaver's overrides no longer count.
                self.roster.add(role, user, asked, until=until)
            self.sync()
            self.note("left", f"{leaver}, followed by {successor}")
            self.roster.add("locked", phone.device, asked, time.time())
            for team in teams:
                self.roster.remove(team, leaver, asked, time.time())
                self.roster.add(team, successor, asked, time.time())
            self.enrol(successor, CURRENT)
            self.pause(random.uniform(3, 10))
            asked = time.time()
            self.sync(deactivate_after="1s")
            for group, members in list(self.groups.items()):
                members.discard(leaver)
                self.roster.remove(group, leaver, asked, math.inf)
            self.add_alias(successor)
            for role in ROLE_STEPS:
                self.servers.insist("role", "eligible", role[1:], *self.phones)
        phone.close()

    def move(self, random):
        """The directory moves somebody into a team or out of it."""
        with self.staffing:
            user = self.someone(random, lambda phone: phone.user not in PERMANENT).user
            team, asked = random.choice(["#icu", "#ward"]), time.time()
            if self.is_calm and user in self.teams[team] and len(self.teams[team]) <= 3:
                return  # Somebody must be left to answer.
            self.set_members(team, sorted(set(self.teams[team]) ^ {user}))
            self.sync()
            joined = user in self.teams[team]
            (self.roster.add if joined else self.roster.remove)(team, user, asked, time.time())
            self.note("team changed", f"{team} {'+' if joined else '-'}{user}")

    def change_group(self, random):
        """Somebody starts a group, or its owner adds or removes a member."""
        with self.staffing:
            phone, asked = self.some_terminal(random), time.time()
            others = sorted(set(self.phones) - {phone.user})
            owned = [f"#{group['id']}" for group in phone.request("groups").get("groups", [])
                     if group["owner"] and f"#{group['id']}" in self.groups]
            if not owned:
                users, name = random.sample(others, 3), f"Huddle {next(self.numbers['group'])}."
                group = phone.insist("group", action="create", name=name, users=users)["chat"]
                for user in phone.user, *users:
                    self.roster.add(group, user, asked, time.time())
                self.groups[group] = {phone.user, *users}
                self.note("group started", f"{group} {phone.user} {' '.join(users)}")
                others = users + [user for user in others if user not in users][:3]
                self.pause(3)
            group, user, asked = random.choice(owned or [group]), random.choice(others), time.time()
            action = "remove" if user in self.groups[group] else "add"
            if self.is_calm and action == "remove" and len(self.groups[group]) <= 3:
                return
            phone.insist("group", group=group, action=action, users=[user])
            getattr(self.roster, action)(group, user, asked, time.time())
            self.groups[group] ^= {user}
            self.note("group changed", f"{group} {action} {user}")

    def plan_shifts(self, random):
        """Keeps each role's schedule filled for a shift ahead, with gaps unless the day is calm."""
        for role in ROLE_STEPS:
            while (start := self.shifts.get(role, math.ceil(time.time()))) < time.time() + SHIFT_S:
                end = self.shifts[role] = start + random.randint(SHIFT_S // 2, 3 * SHIFT_S // 2)
                user = self.someone(random).user
                if random.random() < 0.9 or self.is_calm:
                    self.roster.add(role, user, start, until=end)
                    window = {"from_ms": 1000 * start, "until_ms": 1000 * end}
                    self.servers.route("POST", f"/v1/roles/{role[1:]}/shifts",
                                       {**window, "shifts": [{"user": user, **window}]})
                    self.roster.add(f"shift {role}", user, start, max(start, time.time()), end)
                    self.counts["shift"] += 1

    def take_role(self, random, role=None):
        """Somebody takes a role for the rest of its shift."""
        with self.staffing:
            phone, asked = self.some_terminal(random), time.time()
            role = role or random.choice(list(ROLE_STEPS))
            spans = [span for span in self.roster.spans[role] if span.asked < asked < span.ended - 5]
            until = spans[0].ended if spans else asked + 5
            self.roster.add(role, phone.user, asked, until=until)
            if "error" not in phone.request("role", role=role[1:], take=True, until=int(1000 * until)):
                for span in spans:
                    self.overridden.append((role, span.member, span.ended))
                    span.ended = min(span.ended, time.time())
                    self.roster.remove(f"shift {role}", span.member, asked, asked)
                self.roster.add(f"shift {role}", phone.user, asked, time.time(), until)
                self.note("role taken", f"{role} {phone.user}")

    def go_off_duty(self, random):
        phone, cover = self.some_terminal(random), random.choice(PERMANENT)
        until = time.time() + SHIFT_S
        self.roster.add(f"cover {phone.user}", cover, time.time(), until=until)
        self.roster.add("off duty", phone.user, time.time(), until=until)
        if "error" not in phone.request("duty", off_duty=True, cover=cover, until=int(1000 * until)):
            self.note("off duty", f"{phone.user}, covered by {cover}")

    def list_overdue(self):
        """The help desk notes what is overdue while the alarm is on."""
        rows = self.servers.route("POST", "/v1/messages", {"state": "overdue", "limit": 1000})["messages"]
        rows = rows if "stat-overdue" in self.servers.alarms() else []
        self.overdue = {row["id"] for row in rows}
        self.alarmed |= self.overdue
        return rows

    def watch_alarms(self, random):
        """It telephones about some, and then closes them."""
        for row in self.list_overdue():
            is_old = row["time_ms"] / 1000 < time.time() - 4 * DEADLINE_S
            if is_old and random.random() < 0.3:
                done = self.servers.ctl("message", "close", row["id"], "--reason", "telephoned", check=None)
                # A command that has failed may have taken effect all the same.
                self.closed[row["id"]] = self.closed.get(row["id"]) or done.returncode == 0
                self.counts["closed by the help desk"] += done.returncode == 0
