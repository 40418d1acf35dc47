"""The staff's devices, a terminal's agent or the app in Chromium, and how their owners use them."""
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

from checker import SLACK_S, UNNAMED, Copy, Notice
from compat.versions import CURRENT, Home
from conftest import ROOT, wait_until

TOKEN = re.compile(r"ref-\w+-\d+")
FAILED = ("refused", "expired")
CLOSED = ("locked", "wiped", "removed", "held")
PIN = "246810"


def token_in(text):
    found = TOKEN.search(text)
    return found and found[0]


def reaction(seed, subject, user):
    """To a STAT: "acknowledge", "decline" or None. Some are ignored by everybody."""
    if random.Random(f"{seed} {subject}").random() < 0.15:
        return None
    return random.Random(f"{seed} {subject} {user}").choices(["acknowledge", "decline", None], [5, 2, 3])[0]


class Terminal(Home):
    """`rows` has the last state of each message, and `texts` the token that each one ever had. `shown` and
    `acknowledged` have the key and the token, or None, of what its owner has looked at and answered."""

    def __init__(self, home, version, user, link, seed):
        super().__init__(home, version)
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
        for chat in self.request("chats").get("chats", []):
            for row in self.chat(chat["chat"]):
                self.note(row)

    def note(self, row):
        key = row["key"]
        with self.noting:
            self.rows[key] = row
            if token := token_in(row.get("text", "")):
                self.texts[key] = token
                if row["state"] == "read":
                    self.read.add(key)
            if "delayed" in row:
                self.delayed.add(key)
            if row["state"] != "waiting":
                self.answered.setdefault(key, time.time())

    def update(self):
        with self.busy:
            self.stop()
            self.watcher.join()
            self.start(CURRENT)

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
        return "message" in reply

    def take_back(self, message, do):
        """Recalls or closes it."""
        with self.noting:
            keys = [key for key, token in self.texts.items() if token == message.token]
        return bool(keys) and "error" not in self.request(do, key=keys[0])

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
            self.request("read", chat=row["chat"], **{"from": key, "until": key})
            answer = row.get("acknowledgeable") and reaction(self.seed, token or key, self.user)
            if answer == "acknowledge" or (answer and row.get("declinable")):
                error = self.request(answer, key=key).get("error")
                assert error in (None, *CLOSED) or not self.rows[key].get("acknowledgeable"), (error, row)
                if answer == "acknowledge" and not error:
                    self.acknowledged.add(self.text_behind(row, rows) or (key, token))

    def text_behind(self, notice, rows):
        """Somebody who has been shown a STAT may get a notice of it as a cover, and acknowledge that."""
        if "cover" not in notice:
            return None
        sender, sent_ms = notice["cover"]["sender"]["chat"].lstrip("@"), notice["cover"]["time"]
        gaps = {(key, token): abs(row.get("written", row["time"]) - sent_ms)
                for (key, token), row in rows.items()
                if token and (row["from"], row["lane"]) == (sender, "stat")}
        nearest = min(gaps, key=gaps.get, default=None)
        return nearest if nearest in self.shown and gaps[nearest] < 1000 * SLACK_S else None

    def copies(self):
        with self.noting:
            return [Copy(token, self.user, self.device, (key, token) in self.shown,
                         (key, token) in self.acknowledged, key in self.read,
                         token in self.rows[key].get("text", ""))
                    for key, token in self.texts.items() if not self.rows[key].get("mine")]

    def report(self, message):
        """Fills in what the device shows about one of its own messages."""
        with self.noting:
            key = next((key for key, token in self.texts.items() if token == message.token), None)
        if key is None:
            return
        row = self.rows[key]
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


class Browser:
    """It is driven by client/web/test/remote.mjs, and knows only what is on the screen."""
    in_hand = True

    def __init__(self, folder, version, user, link, seed, names):
        folder.mkdir()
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
        name = self.names.get(message.to, message.to)
        with self.busy:  # Or another thread opens another conversation before this one is read.
            if sent := self.attempt("send", name, f"Bed 4, {message.token}", lane):
                message.answered = time.time()
                message.also = [user for user, name in list(self.names.items())
                                if f"{name} is outside this team and also gets" in sent["pagers"]
                                or name in sent["named"]]
                self.read(None, has_replied=True)
        return True

    def recall(self, message):
        """A recall erases the token, so the row must be known before."""
        name = self.names.get(message.to, message.to)
        with self.busy:
            if message.token not in self.texts.values():
                self.read(name)
            return self.attempt("recall", name, message.token)

    def read(self, chat, insist=False, has_replied=False):
        """The conversation with this name, or the open one."""
        for row in (self.insist if insist else self.attempt)("read", chat) or []:
            if has_replied and not row["mine"] and token_in(row["text"]):
                self.answerable.add(row["key"])
            self.note(row)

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
        elif is_new and "Notice from the Wardpost service" in row["text"]:
            self.notices.append(Notice(self.user))
        if key in self.answerable and f"Acknowledged by {self.names[self.user]}" in row["text"]:
            self.acknowledged.add((key, self.texts[key]))
        if is_new and row["open"] and (answer := reaction(self.seed, token or key, self.user)):
            if self.attempt("answer", key, answer.capitalize()) and answer == "acknowledge":
                self.acknowledged.add((key, token))
                self.answerable |= {each for each in self.texts if not token and self.rows[each]["open"]}

    def copies(self):
        return [Copy(token, self.user, self.device, True, (key, token) in self.acknowledged,
                     kept=token in self.rows[key]["text"])
                for key, token in self.texts.items() if not self.rows[key]["mine"]]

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
