"""How the staff answer pages, and how they use a terminal's agent."""
import collections
import contextlib
import json
import math
import random
import re
import socket
import threading
import time

from compat.versions import CURRENT, Home
from conftest import TimedOut, wait_until
from records import SLACK_S, Copy, Notice

TOKEN = re.compile(r"ref-\w+-\d+")
REPLACED = "replaced a message that you were given"
FAILED = ("refused", "expired")
CLOSED = ("locked", "wiped", "removed", "held")
WARNINGS = {"delayed", "unopened", "returned"}
SYSTEMS = ("lab", "nurse-call")
ACTIONS = {"acknowledge": "take", "decline": "cant"}
AWAKE_S = 2  # How long a phone stays connected after it was last used.


def token_in(text):
    """A quotation, with another message's token, comes before the text."""
    found = TOKEN.findall(text)
    return found[-1] if found else None


def is_worded(seed, token, user):
    """Whether the person answers this page with a reply. Systems get none."""
    is_persons = token and token.split("-")[1] not in ("lab", "call")
    return is_persons and random.Random(f"{seed} {token} {user} words").random() < 0.5


def reaction(seed, subject, user):
    """To a page: "acknowledge", "decline" or None. Some are ignored by everybody."""
    if random.Random(f"{seed} {subject}").random() < 0.15:
        return None
    return random.Random(f"{seed} {subject} {user}").choices(["acknowledge", "decline", None], [5, 2, 3])[0]


def offers(row, action):
    return action in row.get("work", {}).get("actions", ())


def asks_to_call(row):
    """A page has one alert, so a STAT that rings can hide the one for a warning."""
    return row.get("work", {}).get("alert") == "call" or bool(row.keys() & WARNINGS)


def is_sending(row):
    """Whether its owner is asked to keep Wardpost open."""
    answers = (row.get(member, {}) for member in ("acknowledged", "declined_here", "closing"))
    is_queued = row["state"] == "waiting" or any(answer.get("unsent") == "queued" for answer in answers)
    return is_queued or row.get("status", {}).get("code") == "sending"


def address_reply(message, addresses):
    """Records whom a page's screen has named: people, a role, or a team and people outside it."""
    if addresses[0][0] in "#%":
        message.to, *message.also = addresses
    else:
        message.to, message.listed = ",".join(addresses), addresses


def record_cant(phone, page, addresses):
    """Unless a STAT rings, Can't is a reply. It has no token, but still passes earlier replies on."""
    if addresses and all(addresses) and addresses[0] not in SYSTEMS:
        message = phone.compose(phone, "cant", addresses[0], "urgent")
        message.below, message.answered = page, time.time()
        address_reply(message, addresses)


class Terminal(Home):
    """`rows` has the last state of each message, and `texts` the token that each one ever had. `shown` and
    `acknowledged` have the key and the token, or None, of what its owner has looked at and answered.

    A phone sleeps, with its agent stopped, until a push wakes it or its owner uses it."""

    def __init__(self, home, version, user, link, seed, compose, is_calm=False):
        super().__init__(home, version)
        self.is_calm, self.is_awake, self.used = is_calm, False, time.time()
        self.absence = ""  # "theatre" while its owner does not look at it, or "switched off".
        self.subscription, self.pushes, self.fell_asleep, self.asleep_s = None, 0, 0, 0
        self.opened, self.warned, self.cant = {}, set(), set()
        self.compose, self.declined, self.rings = compose, {}, collections.defaultdict(set)
        self.user, self.device, self.seed = user, home.name, seed
        self.rows, self.texts, self.answered = {}, {}, {}
        self.shown, self.acknowledged, self.read, self.notices = set(), set(), set(), []
        self.delayed, self.took, self.finished = set(), set(), set()
        self.in_hand = True
        self.busy, self.noting = threading.RLock(), threading.Lock()
        self.wardpost("enrol", link, "--device", self.device)
        self.wardpost("stop")
        self.start()

    def request(self, do, **members):
        """Returns the reply, also if it is a refusal."""
        with self.busy:
            if not self.wake():
                return {"error": "removed"}
            with self.connect(do, **members) as line:
                return json.loads(line.makefile().readline())

    def insist(self, do, **members):
        """Repeats a request during an outage."""
        def attempt():
            reply = self.request(do, **members)
            assert reply.get("error") in (None, "unavailable", "timeout"), (self.device, do, members, reply)
            return "error" not in reply and reply
        return wait_until(attempt, 120, f"{do} on {self.device}")

    def connect(self, do, **members):
        line = socket.socket(socket.AF_UNIX)
        line.settimeout(None if do == "watch" else 120)
        line.connect(str(self.home / "agent.sock"))
        line.sendall(json.dumps({"n": 1, "do": do, **members}).encode() + b"\n")
        return line

    def start(self, version=None):
        super().start(version)
        line = self.connect("watch")
        events = line.makefile()
        events.readline()
        self.is_awake = True
        self.browse()
        self.watcher = threading.Thread(target=self.watch, args=(line, events), daemon=True)
        self.watcher.start()

    def wake(self):
        """Returns whether it is awake. Its owner waits a moment for the connection."""
        with self.busy:
            self.used = time.time()
            if not self.is_awake and self.in_hand and self.absence != "switched off":
                self.asleep_s += time.time() - self.fell_asleep
                self.start()
                with contextlib.suppress(TimedOut):
                    wait_until(lambda: self.request("state").get("online"), AWAKE_S)
            return self.is_awake

    def sleep(self):
        with self.busy:
            if self.is_awake:
                self.is_awake, self.fell_asleep = False, time.time()
                self.stop()
                self.watcher.join()

    def doze(self):
        """Falls asleep if it is idle, and has fetched and sent all that there is. Returns whether it did."""
        if not self.busy.acquire(blocking=False):
            return False
        try:
            if not self.is_awake or not self.in_hand or time.time() < self.used + AWAKE_S:
                return False
            with self.noting:
                is_busy = any(map(is_sending, self.rows.values())) or (not self.absence and self.unseen())
            if is_busy or not self.request("state").get("online"):
                return False
            self.sleep()
            return True
        finally:
            self.busy.release()

    def subscribe(self, ask_service):
        app = {"app": "https://ward.example/"}
        subscription = ask_service("subscribe", self.insist("push", **app)["server_key"])
        self.insist("push", subscription=subscription, **app)
        self.subscription = subscription["clientHash"]

    def abandon(self):
        """Nobody uses it any more, but it stays switched on."""
        with self.busy:
            self.wake()
            self.in_hand = False

    def watch(self, line, events):
        with line, events, contextlib.suppress(ConnectionResetError):
            for event in map(json.loads, events):
                if event.get("event") == "message":
                    self.note(event["message"])

    def browse(self):
        with self.noting:
            missing = set(self.texts)
        for chat in self.request("chats").get("chats", []):
            for row in self.chat(chat["chat"]):
                self.note(row)
                missing.discard(row["key"])
        self.missing = missing

    def note(self, row):
        key = row["key"]
        with self.noting:
            self.rows[key] = row
            if token := token_in(row.get("text", "")):
                self.texts[key] = token
                if row["state"] == "read":
                    self.read.add(key)
            self.rings[key].update((ring["chat"].lstrip("@"), ring["call"])
                                   for ring in row.get("rings", []) if "call" in ring)
            if "delayed" in row:
                self.delayed.add(key)
            if asks_to_call(row):
                self.warned.add(key)
            if row["state"] != "waiting":
                self.answered.setdefault(key, time.time())

    def update(self):
        with self.busy:
            self.sleep()
            self.start(CURRENT)

    def close(self):
        with self.busy:
            self.in_hand = False
            self.sleep()

    def write(self, message):
        """Returns whether the device took it."""
        to = {"team": message.to[1:]} if message.to[0] == "#" else {"to": message.to}
        if message.lane == "stat":
            plan = self.request("plan", chat=message.to if message.to[0] in "#%" else f"@{message.to}")
            message.planned = [row["person"] for row in plan.get("people", []) if row["text"]]
        reply = self.request("send", text=f"Bed 4, {message.token}", lane=message.lane, **to)
        return "error" not in reply

    def row_of(self, token):
        """Of a message that the device knows as such, or else {}."""
        with self.noting:
            return next((self.rows[key] for key, each in self.texts.items() if each == token), {})

    def screen_of(self, key):
        """The page of a message, and who would get a reply."""
        screen = self.request("page", key=key)
        return screen.get("page", {}), [each["chat"].lstrip("@") for each in screen.get("to", [])]

    def reply(self, token, answer="", forward_to=""):
        """Writes on the screen of a message's page, or forwards that page."""
        with self.busy:
            if not (key := self.row_of(token).get("key")):
                return
            page, to = self.screen_of(key)
            if not (below := token_in(page.get("text", ""))) or (to[0] in SYSTEMS and not forward_to):
                return
            assert self.texts.get(page["key"], below) == below, f"another message's text: {page}"
            message = self.compose(self, "reply", to[0], "routine")
            message.below, message.is_reply, message.answer = below, True, answer
            text = f"Bed 4, {message.token}"
            if forward_to:
                message.forwarded_to, message.brings = forward_to, self.replies_to(page)
                sent = self.request("forward", key=key, to=forward_to, text=text)
            else:
                sent = self.request("send", text=text, page=page["key"])
            if "error" in sent:
                print(f"{self.device} could not reply to {token}: {sent}", flush=True)
                return
            message.lane = sent["message"]["lane"]
            address_reply(message, [each["person"] for each in sent["message"].get("to", [])] or to)

    def replies_to(self, page):
        with self.noting:
            return [token for key, token in self.texts.items()
                    if (row := self.rows[key]).get("page", {}).get("id") == page["id"] and key > page["key"]
                    and row["chat"] == page["chat"] and ("to" in row or row["chat"][0] != "#")]

    def take_back(self, message, do):
        """Recalls or closes it."""
        row = self.row_of(message.token)
        return bool(row) and "error" not in self.request(do, key=row["key"])

    def end(self, message):
        return self.take_back(message, "finish")

    def recall(self, message):
        return self.take_back(message, "recall")

    def unseen(self):
        """A text that takes the place of a notice is looked at anew. The caller holds `noting`."""
        return [(key, token) for key, row in self.rows.items()
                if not row.get("mine") and (key, token := token_in(row.get("text", ""))) not in self.shown]

    def look(self):
        with self.noting:
            rows = {(key, token_in(row.get("text", ""))): row for key, row in self.rows.items()}
            unseen = self.unseen() if self.in_hand and not self.absence else []
        for key, token in unseen:
            with self.busy:  # An update would change the requests, and an absence would interrupt them.
                if self.in_hand and not self.absence:
                    self.open(rows[key, token], token, rows)

    def open(self, row, token, rows):
        key = row["key"]
        self.shown.add((key, token))
        self.opened[key, token] = time.time()
        if "cover" in row and not token:
            sender = row["cover"]["sender"]["chat"].lstrip("@")
            self.notices.append(Notice(self.user, sender, row["cover"]["time"] / 1000))
        elif REPLACED in row.get("text", ""):
            self.notices.append(Notice(self.user, replaces=True))
        self.request("read", chat=row["chat"], keys=[key])
        self.react(row, token, rows)
        if self.is_calm and token and "forwarded_by" in row.get("work", {}):
            self.work_on(token, random.Random(f"{self.seed} {token} {self.user}"))

    def react(self, row, token, rows):
        """To a STAT that the cluster has sent to this user."""
        key = row["key"]
        answer = row.get("acknowledgeable") and (
            "acknowledge" if self.is_calm else reaction(self.seed, token or key, self.user))
        if not answer or (answer == "decline" and not row.get("declinable")):
            return
        do = ACTIONS[answer] if "work" in row else answer
        if "work" in row and not offers(row, do):
            assert "takers" in row or "finished" in row["work"] or "acknowledged" in row, (do, row)
            return
        if is_worded(self.seed, token, self.user):
            self.reply(token, answer)
        if not self.act(do, row):
            return
        if answer == "acknowledge":
            self.acknowledged.add(self.text_behind(row, rows) or (key, token))
        elif token:
            self.cant.add(key)
            self.declined[key] = time.time()

    def act(self, do, row, **members):
        """Returns whether the device did it. It may refuse only a page that has changed or is unread."""
        error = self.request(do, key=row["key"], **members).get("error")
        if error in (None, *CLOSED) or (error == "not-found" and "cover" in row):
            return not error  # A notice is deleted when its text comes.
        if (do, error) == ("finish", "exists"):
            replies = self.request("page", key=row["key"]).get("replies", [])
            if any(reply["from"] == row["from"] and reply["state"] == "new" for reply in replies):
                return False
        now = self.request("message", id=row["id"]).get("message", {})
        has_changed = now.get("work") != row["work"] if "work" in row else not now.get("acknowledgeable")
        assert has_changed, (do, error, now)
        return False

    def work_on(self, token, choices):
        """Takes, declines or finishes a page that the user has read, and that does not ring as a STAT."""
        with self.busy:
            row, to = self.screen_of(key := self.row_of(token)["key"])
            actions = [action for action in ("take", "take", "cant", "finish")
                       if offers(row, action) and not (self.is_calm and action == "cant")]
            if not actions or row["key"] != key or (key, token) not in self.shown or "acknowledgeable" in row:
                return
            do = choices.choice(actions)
            if not self.act(do, row, **{"version": row["work"]["version"]} if do == "finish" else {}):
                return
            if do == "cant":
                self.cant.add(key)
                record_cant(self, token, to)
            else:
                self.took.add(key)
            if do == "finish":
                self.finished.add(key)

    def text_behind(self, notice, rows):
        """Somebody who has been shown a STAT may get a notice of it as a cover, and acknowledge that.
        Outside a team, the copy of a STAT reply to it is urgent."""
        if "cover" not in notice:
            return None
        sender, sent_ms = notice["cover"]["sender"]["chat"].lstrip("@"), notice["cover"]["time"]
        to = notice["cover"]["to"]["chat"]
        gaps = {(key, token): abs(row.get("written", row["time"]) - sent_ms)
                for (key, token), row in rows.items() if token and row["from"] == sender
                and (row["lane"] == "stat" or (row["lane"], row["chat"]) == ("urgent", to))
                and row.get("addressed", row).get("chat") in (to, f"@{sender}")}
        nearest = min(gaps, key=gaps.get, default=None)
        return nearest if nearest in self.shown and gaps[nearest] < 1000 * SLACK_S else None

    def page_above(self, row):
        return self.texts.get(row["page_key"]) if "page_key" in row else ""

    def copies(self):
        with self.noting:
            return [Copy(token, self.user, self.device, (key, token) in self.shown,
                         (key, token) in self.acknowledged, key in self.read,
                         kept=token in row.get("text", "") and key not in self.missing,
                         declined=self.declined.get(key, math.inf), closed="closed" in row,
                         passed="passed_by" in row, took=key in self.took, finished=key in self.finished,
                         under=self.page_above(row), opened=self.opened.get((key, token), math.inf),
                         cant=key in self.cant, warned=key in self.warned)
                    for key, token in self.texts.items() if not (row := self.rows[key]).get("mine")]

    def notices_left(self):
        """What the cluster has written, and the placeholders of texts that it cannot decrypt."""
        with self.noting:
            return [Notice(self.user, time=row.get("received", row["time"]) / 1000,
                           says=f"{row['from']}: {row.get('text', '')}")
                    for key, row in self.rows.items()
                    if key not in self.texts and (row["from"] == "wardpost" or "notice" in row)]

    def report(self, message):
        """Fills in what the device shows about one of its own messages."""
        if not (row := self.row_of(message.token)):
            return
        key = row["key"]
        answer, recall = row.get("acknowledged", {}), row.get("recalled", {})

        def failed(entry):
            """On a phone that is gone, a warning is the last word."""
            return entry["state"] in FAILED or (not self.in_hand and entry.get("warning") == "locked")

        message.id, message.answered = row["id"], self.answered.get(key, math.inf)
        message.accepted, message.refused = row["state"] not in ("waiting", "refused"), failed(row)
        message.delayed, message.warned = key in self.delayed, key in self.warned
        message.missed = [entry["person"] for entry in row.get("people", []) if failed(entry)]
        message.acknowledged_by, message.notice_only = answer.get("person", ""), "notice_only" in answer
        message.overdue = "overdue" in row or "closed" in row or not self.in_hand  # Nobody is left to warn.
        message.withdrawn = bool(recall) or row.get("closed", {}).get("by") == "sender"
        message.unread_by = [entry["person"] for entry in recall.get("people", [])
                             if entry["outcome"] in ("removed", "undelivered")]
        message.declined_by = [entry["person"] for entry in row.get("declined", [])]
        message.forwards = {entry["person"]: bool(entry.get("read")) for entry in row.get("forwards", [])}
        message.status = row.get("status", {}).get("text", "")
        message.taken_by = row["work"]["call"]["chat"][1:] if message.status.startswith("Taken") else ""
        with self.noting:
            message.rings = sorted(self.rings[key])
