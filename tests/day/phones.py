"""The staff's devices, a terminal's agent or the app in Chromium, and how their owners use them."""
import collections
import contextlib
import json
import math
import os
import random
import re
import socket
import subprocess
import threading
import time

from compat.versions import CURRENT, Home
from conftest import ROOT, wait_until
from records import SLACK_S, UNNAMED, Copy, Notice

TOKEN = re.compile(r"ref-\w+-\d+")
REPLACED = "replaced a message that you were given"
FAILED = ("refused", "expired")
CLOSED = ("locked", "wiped", "removed", "held")
PIN = "246810"


def token_in(text):
    """A quotation, with another message's token, comes before the text."""
    found = TOKEN.findall(text)
    return found[-1] if found else None


def is_worded(seed, token, user):
    """Whether the person answers this STAT with a reply. Systems get none."""
    is_persons = token and token.split("-")[1] not in ("lab", "call")
    return is_persons and random.Random(f"{seed} {token} {user} words").random() < 0.5


def reaction(seed, subject, user):
    """To a STAT: "acknowledge", "decline" or None. Some are ignored by everybody."""
    if random.Random(f"{seed} {subject}").random() < 0.15:
        return None
    return random.Random(f"{seed} {subject} {user}").choices(["acknowledge", "decline", None], [5, 2, 3])[0]


class Terminal(Home):
    """`rows` has the last state of each message, and `texts` the token that each one ever had. `shown` and
    `acknowledged` have the key and the token, or None, of what its owner has looked at and answered."""

    def __init__(self, home, version, user, link, seed, compose):
        super().__init__(home, version)
        self.compose, self.declined, self.rings = compose, {}, collections.defaultdict(set)
        self.updated = 0 if version == CURRENT else math.inf
        self.user, self.device, self.seed = user, home.name, seed
        self.rows, self.texts, self.answered = {}, {}, {}
        self.shown, self.acknowledged, self.read, self.notices = set(), set(), set(), []
        self.delayed = set()
        self.in_hand = True
        self.busy, self.noting = threading.RLock(), threading.Lock()
        self.wardpost("enrol", link, "--device", self.device)
        self.wardpost("stop")
        self.start()

    def request(self, do, **members):
        """Returns the reply, also if it is a refusal."""
        with self.busy:
            if self.process.returncode is not None and not self.in_hand:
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
        self.browse()
        self.watcher = threading.Thread(target=self.watch, args=(line, events), daemon=True)
        self.watcher.start()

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
            if row["state"] != "waiting":
                self.answered.setdefault(key, time.time())

    def update(self):
        with self.busy:
            self.stop()
            self.watcher.join()
            self.start(CURRENT)
            self.updated = time.time()

    def close(self):
        with self.busy:
            self.stop()

    @contextlib.contextmanager
    def switched_off(self):
        self.in_hand = False
        self.close()
        self.watcher.join()
        yield
        with self.busy:
            self.start()
        self.in_hand = True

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

    def reply(self, token, answer="", forward_to=""):
        """Writes below a message to those whom the composer offers, or forwards its page."""
        with self.busy:
            key = self.row_of(token).get("key")
            thread = key and self.request("thread", key=key).get("thread")
            if not thread or not (page := token_in(thread["page"].get("text", ""))):
                return
            people, to = [each["person"] for each in thread["people"]], thread["chat"].lstrip("@")
            assert self.texts.get(thread["page"]["key"], page) == page, f"another message's text: {thread}"
            if not (people or forward_to or to[0] in "#%"):
                return  # Only a system would get it.
            message = self.compose(self, "reply", to, "routine")
            message.below, message.is_reply, message.answer = page, True, answer
            text = f"Bed 4, {message.token}"
            if forward_to:
                message.forwarded_to, message.brings = forward_to, self.replies_to(thread["page"])
                sent = self.request("forward", key=key, to=forward_to, text=text)
            elif thread["to_people"]:
                sent = self.request("send", reply_to=key, people=people, text=text)
            elif to[0] == "#":
                if "non_member" in thread["page"] and thread["page"]["from"] in people:
                    message.also = [thread["page"]["from"]]
                sent = self.request("send", reply_to=key, team=to[1:], also=message.also, text=text)
            else:
                sent = self.request("send", reply_to=key, to=to, text=text)
            if "error" in sent:
                print(f"{self.device} could not reply to {token}: {sent}", flush=True)
                return
            message.listed = [each["person"] for each in sent["message"].get("to", [])]
            message.to = ",".join(message.listed) or to

    def replies_to(self, page):
        with self.noting:
            return [token for key, token in self.texts.items()
                    if (row := self.rows[key]).get("page", {}).get("id") == page["id"] and key > page["key"]
                    and row["chat"] == page["chat"] and ("to" in row or row["chat"][0] != "#")]

    def take_back(self, message, do):
        """Recalls or closes it."""
        row = self.row_of(message.token)
        return bool(row) and "error" not in self.request(do, key=row["key"])

    def recall(self, message):
        return self.take_back(message, "recall")

    def look(self):
        """A text that takes the place of a notice is looked at anew."""
        with self.noting:
            rows = {(key, token_in(row.get("text", ""))): row for key, row in self.rows.items()}
        for (key, token), row in rows.items() if self.in_hand else ():
            if row.get("mine") or (key, token) in self.shown:
                continue
            self.shown.add((key, token))
            if "cover" in row and not token:
                sender = row["cover"]["sender"]["chat"].lstrip("@")
                self.notices.append(Notice(self.user, sender, row["cover"]["time"] / 1000))
            elif REPLACED in row.get("text", ""):
                self.notices.append(Notice(self.user, replaces=True))
            self.request("read", chat=row["chat"], **{"from": key, "until": key})
            answer = row.get("acknowledgeable") and reaction(self.seed, token or key, self.user)
            if answer == "acknowledge" or (answer and row.get("declinable")):
                if self.version == CURRENT and is_worded(self.seed, token, self.user):
                    self.reply(token, answer)
                error = self.request(answer, key=key).get("error")
                if error == "not-found" and "cover" in row:
                    continue  # The text has taken the notice's place.
                assert error in (None, *CLOSED) or not self.rows[key].get("acknowledgeable"), (error, row)
                if answer == "acknowledge" and not error:
                    self.acknowledged.add(self.text_behind(row, rows) or (key, token))
                elif token and not error:
                    self.declined[key] = time.time()

    def text_behind(self, notice, rows):
        """Somebody who has been shown a STAT may get a notice of it as a cover, and acknowledge that.
        Outside a team, the copy of a STAT reply to it is urgent."""
        if "cover" not in notice:
            return None
        sender, sent_ms = notice["cover"]["sender"]["chat"].lstrip("@"), notice["cover"]["time"]
        to = notice["cover"]["to"]["chat"]
        gaps = {(key, token): abs(row.get("written", row["time"]) - sent_ms)
                for (key, token), row in rows.items() if token and row["from"] == sender
                and (row["lane"] == "stat" or (row["lane"], row["chat"]) == ("urgent", to))}
        nearest = min(gaps, key=gaps.get, default=None)
        return nearest if nearest in self.shown and gaps[nearest] < 1000 * SLACK_S else None

    def copies(self):
        with self.noting:
            return [Copy(token, self.user, self.device, (key, token) in self.shown,
                         (key, token) in self.acknowledged, key in self.read,
                         kept=token in row.get("text", "") and key not in self.missing,
                         declined=self.declined.get(key, math.inf), closed="closed" in row,
                         passed="passed_by" in row)
                    for key, token in self.texts.items() if not (row := self.rows[key]).get("mine")]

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
        message.delayed = key in self.delayed
        message.missed = [entry["person"] for entry in row.get("people", []) if failed(entry)]
        message.acknowledged_by, message.notice_only = answer.get("person", ""), "notice_only" in answer
        message.overdue = "overdue" in row or "closed" in row or not self.in_hand  # Nobody is left to warn.
        message.withdrawn = bool(recall) or row.get("closed", {}).get("by") == "sender"
        message.unread_by = [entry["person"] for entry in recall.get("people", [])
                             if entry["outcome"] in ("removed", "undelivered")]
        message.declined_by = [entry["person"] for entry in row.get("declined", [])]
        if message.written > self.updated:
            message.forwards = {entry["person"]: bool(entry.get("read")) for entry in row.get("forwards", [])}
            with self.noting:
                message.rings = sorted(self.rings[key])


class Browser:
    """It is driven by client/web/test/remote.mjs, and knows only what is on the screen."""
    in_hand = True

    def __init__(self, folder, version, user, link, seed, names, compose):
        folder.mkdir()
        self.compose, self.declined, self.by_notice = compose, {}, set()
        self.address = ""  # Of the open conversation.
        self.version, self.user, self.device, self.seed, self.names = version, user, folder.name, seed, names
        self.rows, self.texts, self.acknowledged, self.notices = {}, {}, set(), []
        self.busy, self.mishaps = threading.RLock(), []
        self.answerable = set()  # Texts that were shown, and that a reply or a notice's button may answer.
        self.process = subprocess.Popen(["node", ROOT / "client/web/test/remote.mjs", folder], text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        env={"WP_WEB_WAIT_MS": "20000", **os.environ})
        self.insist("enrol", link, PIN)

    def request(self, *step):
        with self.busy:
            print(json.dumps(step), file=self.process.stdin, flush=True)
            return json.loads(self.process.stdout.readline())

    def insist(self, *step):
        reply = self.request(*step)
        assert "error" not in reply, f"{self.device} {step}: {reply['error']}"
        return reply.get("value")

    def attempt(self, *step):
        """A step can fail for good reasons, such as a search during an outage."""
        reply = self.request(*step)
        if "error" in reply:
            self.mishaps.append(f"{self.device} {step}: {reply['error']}")
        return reply.get("value")

    def update(self):
        self.insist("restart", PIN)
        self.version = CURRENT

    def write(self, message):
        lane = "STAT" if message.lane == "stat" else None
        name = self.last_written = self.names.get(message.to, message.to)
        with self.busy:  # Or another thread opens another conversation before this one is read.
            if sent := self.attempt("send", name, f"Bed 4, {message.token}", lane):
                self.address = message.to
                self.note_audience(message, sent)
                rows = self.read(None, has_replied=True)
                if self.version == CURRENT and not lane and not sent["fresh"]:
                    message.below = self.continued_by(message, rows)
        return True

    def note_audience(self, message, composer):
        people = {name: user for user, name in list(self.names.items()) if user[0] != "%"}
        hint = "is outside" if self.version == CURRENT else "paged"
        message.answered = time.time()
        message.also = [user for name, user in people.items()
                        if f"{name} {hint} this team and also gets" in composer["pagers"]]
        named = [people[name] for name in composer["named"] if name in people]
        if named and named != [message.to]:
            message.listed, message.to = named, ",".join(named)

    def continued_by(self, message, rows):
        """In the app, a message continues the thread that it quotes, or else that of the message above it."""
        above = ""
        for row in rows:
            tokens = TOKEN.findall(row["text"])
            if tokens[-1:] == [message.token]:
                return tokens[0] if len(tokens) > 1 else above
            above = self.texts.get(row["key"], above)
        return ""

    def reply(self, key, token, answer):
        """Takes a STAT or passes it on, with a reply. Returns whether the composer still offered that."""
        message = self.compose(self, f"{self.user}_reply", self.address, "routine")
        message.below, message.is_reply, message.answer = token, True, answer
        if not (sent := self.attempt("reply", key, f"Bed 4, {message.token}", answer)):
            return False
        self.note_audience(message, sent)
        return sent["answered"]

    def recall(self, message):
        """Of what was written last. A recall erases the token, so the row must be known before."""
        name = self.last_written
        with self.busy:
            if message.token not in self.texts.values():
                self.read(name)
            return self.attempt("recall", name, message.token)

    def read(self, chat, insist=False, has_replied=False):
        """The conversation with this name, or the open one."""
        if chat:  # The name of a group does not give its address.
            addresses = {name: address for address, name in list(self.names.items())}
            self.address = addresses.get(chat, chat if chat[0] == "#" else "")
        rows = (self.insist if insist else self.attempt)("read", chat) or []
        for row in rows:
            if has_replied and not row["mine"] and token_in(row["text"]):
                self.answerable.add(row["key"])
            self.note(row)
        return rows

    def look(self, every_chat=False):
        with self.busy:
            for chat in self.insist("chats", every_chat):
                self.read(chat, insist=every_chat)

    def browse(self):
        self.look(every_chat=True)

    def note(self, row):
        key, token = row["key"], token_in(row["text"])
        is_new, self.rows[key] = key not in self.rows, row
        if token:
            self.texts[key] = token
        elif is_new and ("Notice from the Wardpost service" in row["text"] or REPLACED in row["text"]):
            self.notices.append(Notice(self.user, replaces=REPLACED in row["text"]))
        own_answer = f"Acknowledged by {self.names[self.user]}|Your acknowledgement could not be passed on"
        if ((key in self.answerable and re.search(own_answer, row["text"]))
                or (key in self.by_notice and f"acknowledged by {self.names[self.user]}" in row["text"])):
            self.acknowledged.add((key, self.texts[key]))
        if is_new and row["open"] and (answer := reaction(self.seed, token or key, self.user)):
            has_replied = (self.version == CURRENT and self.address and is_worded(self.seed, token, self.user)
                           and self.reply(key, token, answer))
            if not has_replied and not self.attempt("answer", key, answer.capitalize()):
                return
            if answer == "decline" and token:
                self.declined[key] = time.time()
            elif answer == "acknowledge":
                self.acknowledged.add((key, token))
                self.by_notice |= set() if token else self.texts_behind(row["text"])
                self.answerable |= {each for each in self.texts if not token and self.rows[each]["open"]}

    def texts_behind(self, notice):
        """The STAT messages of the sender whom a notice names."""
        senders = re.findall(r"STAT from (.+?) \(", notice)
        return {key for key in self.texts for name in senders if f"{name}\nSTAT" in self.rows[key]["text"]}

    def copies(self):
        return [Copy(token, self.user, self.device, True, (key, token) in self.acknowledged,
                     kept=token in row["text"], declined=self.declined.get(key, math.inf),
                     closed="Closed by" in row["text"], by_notice=key in self.by_notice,
                     passed="Passed on by" in row["text"])
                for key, token in self.texts.items() if not (row := self.rows[key])["mine"]]

    def report(self, message):
        text = next((self.rows[key]["text"] for key, token in list(self.texts.items())
                     if token == message.token), None)
        if text is None:
            return
        users = {name: user for user, name in list(self.names.items())}
        # Of several takers, the one who saw only a notice is named again.
        answer = (re.search(r"(\w+ \w+) saw only a notice", text)
                  or re.search(r"(?:Acknowledged|reports: acknowledged) by (\w+ \w+)", text))
        missed = re.search(r"It did not reach (\d+)?", text)
        message.accepted = not re.search("Queued|Not delivered|Never sent", text)
        message.refused = bool(re.search("Not delivered|Expired", text))
        message.missed = [UNNAMED] * int(missed[1] or 1) if missed else []
        message.acknowledged_by = users[answer[1]] if answer else ""
        message.notice_only = "saw only a notice" in text
        message.overdue = bool(re.search("Not acknowledged|Closed by", text))
        message.withdrawn = "You recalled" in text
        if message.to[0] not in "#%" and re.search("Removed unread|Never delivered", text):
            message.unread_by = [message.to]

    def close(self):
        self.process.communicate(timeout=60)
