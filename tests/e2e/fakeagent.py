#!/usr/bin/env python3
"""An agent with a fixed story in the place of `wardpost agent` (docs/integrator/agent.md), for tests of what people see.

Usage: fakeagent.py HOME [STORY.json]; ends on `stop`. A story has "user", "device", "now" (ms), "messages" (each gets what it
lacks) and "contacts". Beside the real requests it takes {"do": "fake", "message": {...}} (it arrives, or changes the one with
the same key) and {"do": "fake", "state": {...}}. What is sent to "nobody" is refused, what is sent to "pump" until it may leave
unencrypted; everything else is delivered while online. For "flooded" too many messages wait already.
"""
import json
import pathlib
import selectors
import socket
import sys
import time
import uuid


class Refused(Exception):
    def __init__(self, slug, sentence):
        super().__init__(sentence)
        self.slug = slug


def fresh(message):
    return message["state"] == "new" or message.get("new", False)


def describe(message):
    """Adds the members that the device core decides, for the few cases of these stories."""
    message.setdefault("order", message["key"])
    if message["mine"]:
        text = {"waiting": "Sending", "refused": "Not delivered: call"}.get(message["state"], message["state"].title())
        message["status"] = {"code": message["state"], "text": text, "failed": message["state"] == "refused"}
    elif message["lane"] != "routine":
        message.setdefault("work", {"open": True, "actions": ["finish"]})
        message.setdefault("status", {"code": "taken", "text": "Taken by you"})


class FakeAgent:
    def __init__(self, story):
        self.story = story
        self.now = story.get("now") or int(time.time() * 1000)
        self.pin = story.get("pin", "")
        self.state = {"online": True, "why": "", "since": self.now - 3600000, "locked": bool(self.pin), "lease_ends": 0,
                      "release": story.get("release"), **story.get("state", {})}
        self.contacts = {c["user"]: {"safety": " ".join(["12345"] * 12), "verified": False, "changed": False, "devices": ["phone"], **c}
                         for c in story.get("contacts", [])}
        self.messages = []
        self.number = 0
        self.watchers = set()
        self.plain = False
        self.stopped = False
        self.lines = {}
        for message in story.get("messages", []):
            self.put(message)

    # -- messages

    def put(self, message):
        """Adds or changes a message and tells those who watch."""
        known = [m for m in self.messages if m["key"] == message.get("key")]
        if known:
            known[0].update(message)
            message = known[0]
        else:
            mine = message.get("mine", False)
            sender = self.story["user"] if mine else message.get("chat", "@bob")[1:]
            self.number += 1
            number = self.number
            message = {"key": number, "id": str(uuid.UUID(int=(7 << 76) | (2 << 62) | number)), "chat": "@bob", "from": sender,
                       "from_device": "phone", "mine": mine, "text": "", "time": self.now, "lane": "routine", "sealing": "device",
                       "state": "sent" if mine else "new", **message}
            self.messages.append(message)
        describe(message)
        self.tell({"event": "message", "message": message})
        return message

    def full_state(self):
        return {"user": self.story["user"], "device": self.story.get("device", "laptop"), "pin": bool(self.pin),
                "waiting": sum(m["state"] == "waiting" for m in self.messages),
                "unread": sum(fresh(m) for m in self.messages), **self.state}

    def tell(self, event):
        for line in self.watchers:
            self.lines[line] += json.dumps(event).encode() + b"\n"

    # -- requests

    def do_state(self, _):
        return self.full_state()

    def do_unlock(self, request):
        if request.get("pin", "") != self.pin:
            raise Refused("wrong-pin", "wrong PIN")
        self.state["locked"] = False
        return {}

    def do_pin(self, request):
        if request.get("old", "") != self.pin:
            raise Refused("wrong-pin", "wrong PIN")
        self.pin = request["new"]
        return {}

    def do_send(self, request):
        chat = "#" + request["team"] if "team" in request else "@" + request["to"]
        if chat == "@flooded":
            raise Refused("full", "too many messages wait")
        message = self.put({"chat": chat, "mine": True, "text": request["text"], "lane": request.get("lane", "routine"), "state": "waiting"})
        self.plain = self.plain or request.get("plain", False)
        return self.leave(message)

    def leave(self, message):
        answer = dict(message)
        if self.state["online"] and message["chat"] == "@pump" and not self.plain:
            self.put({"key": message["key"], "state": "refused", "error": "not-encrypted",
                      "reason": "pump cannot read encrypted messages"})
        elif self.state["online"] and message["chat"] == "#unenrolled":
            people = [{"person": name, "state": "refused", "error": "no-device"} for name in ("ann", "bob")]
            self.put({"key": message["key"], "state": "refused", "people": people, "overdue": {"told": []},
                      "reason": "It did not reach ann."})
        elif self.state["online"]:
            self.put({"key": message["key"], "state": "sent"})
            chat = message["chat"]
            refused = {"state": "refused", "error": "unknown-recipient", "reason": "no such recipient"}
            self.put({"key": message["key"], **(refused if chat == "@nobody" else {"state": "delivered"})})
        return {"message": answer}

    def do_plain(self, request):
        self.plain = True
        message = self.do_message(request)["message"]
        return self.leave(self.put({"key": message["key"], "state": "waiting", "error": "", "sealing": "plain"}))

    def do_profile(self, request):
        return {}

    def do_thread(self, _):
        return {}

    def do_duty(self, _):
        """The cluster is stalled "stalls" times, and then delivers the messages of "waiting"."""
        if self.story.get("stalls"):
            self.story["stalls"] -= 1
            raise Refused("unavailable", "the service did not answer")
        for message in self.story.pop("waiting", []):
            self.put(message)
        return {"off_duty": False}

    def do_overview(self, request):
        pages = [{**m, "unread": int(fresh(m))} for m in self.messages if m.get("work", {}).get("open")]
        return {"pages": pages, **self.do_chats(request, lambda m: "work" not in m and "page_key" not in m)}

    def do_page(self, request):
        page = self.do_message(request)["message"]
        return {"page": page, "replies": [], "to": [{"chat": page["chat"]}]}

    def do_finish(self, request):
        return {"message": self.put({"key": request["key"], "work": {"finished": True}})}

    def do_details(self, request):
        message = self.do_message(request)["message"]
        return {"message": message, "reasons": [message["reason"]] if "reason" in message else []}

    def do_chats(self, _, counts=None):
        chats = {}
        for message in filter(counts, self.messages):
            chat = chats.setdefault(message["chat"], {"chat": message["chat"], "unread": 0})
            chat["unread"] += fresh(message)
            chat["stat"] = chat.get("stat", False) or (fresh(message) and message["lane"] == "stat")
            chat["urgent"] = chat.get("urgent", False) or (fresh(message) and message["lane"] == "urgent")
            chat["last"] = message
        return {"chats": sorted(chats.values(), key=lambda c: -c["last"]["key"])}

    def do_messages(self, request):
        found = [m for m in self.messages if m["chat"] == request["chat"] and m["key"] < request.get("before", 1 << 60)]
        return {"messages": found[-request.get("count", 50):]}

    def do_message(self, request):
        for message in self.messages:
            if message["id"] == request.get("id") or message["key"] == request.get("key"):
                return {"message": message}
        raise Refused("not-found", f"there is no message \"{request.get('id')}\" here")

    def do_read(self, request):
        for message in self.messages:
            if message["key"] not in request.get("keys", [message["key"]]):
                continue
            if message["chat"] == request["chat"] and fresh(message) and request.get("from", 0) <= message["key"] <= request.get("until", 1 << 60):
                self.put({"key": message["key"], **({"state": "read"} if message["state"] == "new" else {"new": False})})
        return {}

    def do_previewed(self, _):
        return {}

    def do_delete(self, request):
        self.messages = [m for m in self.messages if m["chat"] != request["chat"]]
        self.tell({"event": "delete", "chat": request["chat"]})
        return {"waiting": 0}

    def do_search(self, request):
        found = [m for m in reversed(self.messages) if request["text"].lower() in m["text"].lower()]
        return {"messages": found[:request.get("count", 50)]}

    def do_directory(self, request):
        users = sorted({m["chat"][1:] for m in self.messages if m["chat"].startswith("@" + request["text"])})
        return {"people": [{"user": user, "reachable": True} for user in users], "teams": [], "more": False, "partial": False}

    def do_contacts(self, _):
        return {"contacts": list(self.contacts.values())}

    def do_verify(self, request):
        contact = self.contacts[request["user"]]
        contact["verified"] = request["verified"]
        contact["changed"] = False
        return contact

    def do_lock(self, _):
        self.state["locked"] = True
        self.tell({"event": "state", **self.full_state()})
        return {}

    def do_stop(self, _):
        self.stopped = True
        self.tell({"event": "stop"})
        return {}

    def do_fake(self, request):
        if "message" in request:
            self.put(request["message"])
        if "state" in request:
            self.state.update(request["state"])
            self.tell({"event": "state", **self.full_state()})
        return {}

    def answer(self, line, request):
        if request["do"] == "watch":
            self.watchers.add(line)
            return {}
        if self.state["locked"] and request["do"] not in ("state", "unlock", "lock", "stop", "fake"):
            raise Refused("wrong-pin", "the device is locked: unlock it with the PIN")
        return getattr(self, "do_" + request["do"])(request)

    # -- the socket

    def take(self, line, data):
        for text in data.splitlines():
            request = json.loads(text)
            try:
                answer = dict(self.answer(line, request))
            except Refused as refused:
                answer = {"error": refused.slug, "message": str(refused)}
            self.lines[line] += json.dumps({"n": request.get("n"), **answer}).encode() + b"\n"

    def serve(self, home):
        path = pathlib.Path(home) / "agent.sock"
        (pathlib.Path(home) / "identity").touch()
        path.unlink(missing_ok=True)
        server = socket.socket(socket.AF_UNIX)
        server.bind(str(path))
        server.listen()
        selector = selectors.DefaultSelector()
        selector.register(server, selectors.EVENT_READ)
        print("ready", flush=True)
        rest = {}
        while not self.stopped:
            for key, _ in selector.select():
                if key.fileobj is server:
                    line = server.accept()[0]
                    selector.register(line, selectors.EVENT_READ)
                    self.lines[line] = b""
                    rest[line] = b""
                    continue
                line = key.fileobj
                try:
                    data = line.recv(1 << 20)
                except ConnectionResetError:  # ended with something unread
                    data = b""
                if not data:
                    selector.unregister(line)
                    self.watchers.discard(line)
                    del self.lines[line], rest[line]
                    line.close()
                    continue
                whole, _, rest[line] = (rest[line] + data).rpartition(b"\n")
                self.take(line, whole)
            for line, data in self.lines.items():
                if data:
                    try:
                        line.sendall(data)
                    except OSError:
                        pass  # the program ended; its end is read next
                    self.lines[line] = b""
        path.unlink()


def main():
    story = json.loads(pathlib.Path(sys.argv[2]).read_text()) if len(sys.argv) > 2 else {"user": "alice"}
    FakeAgent(story).serve(sys.argv[1])


if __name__ == "__main__":
    main()
