"""Persons' devices at work: real agents in homes of their own, and a way to a gateway that a test cuts."""
import contextlib
import json
import os
import random
import re
import shutil
import signal
import socket
import struct
import subprocess
import threading

from conftest import BIN, SLOW, Breach, run, wait_until


class Agent:
    """`wardpost agent` of one home. Requests are members: agent.ask("send", to="bob", text="hello")["message"]."""

    def __init__(self, home, skew_ms=0):
        self.home = home
        self.skew_ms = skew_ms  # how far its clock is ahead from the next start on
        self.process = None
        self.start()

    def start(self):
        self.process = subprocess.Popen([BIN / "wardpost", "agent", "--home", self.home], stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=skewed(self.skew_ms))
        line = self.process.stdout.readline()
        assert line == "ready\n", line + self.process.stdout.read()

    def pid(self):
        """Of the agent that answers now, also when a program started it; None without one."""
        with socket.socket(socket.AF_UNIX) as line, contextlib.suppress(OSError):
            line.connect(str(self.home / "agent.sock"))
            return struct.unpack("3i", line.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()

    def restart(self):
        self.kill()
        self.start()

    def stop(self):
        """It has to be running, and to end well."""
        if not self.process.stdout.closed:
            self.process.send_signal(signal.SIGTERM)
            status = self.process.wait(20 * SLOW)
            self.process.stdout.close()
            assert status == 0, (status, self.log())

    def log(self):
        path = self.home / "agent.log"
        return path.read_text(errors="replace") if path.exists() else ""

    def ask(self, do, error=None, **members):
        """One request; `error` is the refusal that is expected."""
        with socket.socket(socket.AF_UNIX) as line:
            line.settimeout(30 * SLOW)
            line.connect(str(self.home / "agent.sock"))
            line.sendall(json.dumps({"n": 1, "do": do, **members}).encode() + b"\n")
            answer = json.loads(line.makefile().readline())
        assert answer.get("error") == error, answer
        return answer

    def send(self, to, text, **members):
        target = {"team": to[1:]} if to.startswith("#") else {"to": to}
        return self.ask("send", text=text, **target, **members)["message"]

    def chat(self, chat):
        """Its messages, oldest first; also more than one answer holds."""
        found, before = [], {}
        while True:
            messages = self.ask("messages", chat=chat, count=1000, **before)["messages"]
            if not messages:
                return found
            found, before = messages + found, {"before": messages[0]["key"]}

    def texts(self, chat):
        return [message["text"] for message in self.chat(chat)]

    def states(self, chat):
        return [message["state"] for message in self.chat(chat)]

    def find(self, text):
        """A search of the directory that every shard answered. One that takes over 2 s is partial."""
        def complete():
            answer = self.ask("directory", text=text)
            return not answer["partial"] and answer
        return wait_until(complete, 30, f"a complete answer for {text!r}")

    def online(self):
        return wait_until(lambda: self.ask("state")["online"], 30, "the agent is online")


def await_plan(agent, chat, *people):
    """Until the agent has the keys of these people. Its next STAT is then encrypted for them, however slow the machine is."""
    def reached():
        return {row["person"] for row in agent.ask("plan", chat=chat)["people"] if row["text"]}
    agent.online()
    wait_until(lambda: reached() >= set(people), 60, f"the plan for {chat}")


def skewed(skew_ms):
    """The environment of a program whose clock is wrong."""
    return {**os.environ, "WARDPOST_CLOCK_SKEW_MS": str(skew_ms)}


def enrol(playground, home, user, device="phone", skew_ms=0, options=()):
    """A new home for a new device of `user`, and its agent. `options` are those of `wardpostctl enrol`."""
    link = playground.ctl_json("enrol", user, *options)["link"]
    run("wardpost", "enrol", link, "--home", home, "--device", device, check=0, env=skewed(skew_ms))
    run("wardpost", "stop", "--home", home, check=0)  # enrolment leaves an agent that is nobody's child
    return Agent(home, skew_ms)


class Way(threading.Thread):
    """A port in front of a gateway whose connections are cut at any byte; or a socket that listens elsewhere."""

    def __init__(self, target, listener=None):
        super().__init__(daemon=True)
        self.target, self.cuts, self.open, self.closed = target, 0, set(), False
        self.listener = listener
        while not listener:  # a port with as many digits, for redirect()
            self.listener = socket.create_server(("127.0.0.1", 0))
            if len(str(self.listener.getsockname()[1])) == len(str(target[1])):
                break
            self.listener.close()
        self.start()

    def redirect(self, home):
        """The home's gateway is this port from now on. Its agent does not run."""
        path = home / "identity"
        old, new = ("{}:{}".format(*place).encode() for place in (self.target, self.listener.getsockname()))
        data = path.read_bytes()
        assert data.count(old) == 1 and len(old) == len(new)
        path.write_bytes(data.replace(old, new))

    def run(self):
        while not self.closed:
            try:
                near, _ = self.listener.accept()
                far = socket.create_connection(self.target)
            except OSError:
                return
            pair = (near, far)
            for end in pair:  # else small pieces wait for acknowledgements, 40 ms each
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.open.add(pair)
            for source, sink in (pair, pair[::-1]):
                threading.Thread(target=self.carry, args=(pair, source, sink), daemon=True).start()

    def carry(self, pair, source, sink):
        try:
            while data := source.recv(random.choice((7, 300, 65536))):
                sink.sendall(data)
        except OSError:
            pass
        self.end(pair)

    def end(self, pair):
        self.open.discard(pair)
        for end in pair:
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass
            end.close()

    def cut(self):
        """Ends what is open; True when there was something."""
        pairs = list(self.open)
        for pair in pairs:
            self.end(pair)
        self.cuts += bool(pairs)
        return bool(pairs)

    def close(self):
        self.closed = True
        self.listener.close()
        self.cut()


def back_up(folder, to):
    """A copy while everything runs: what goes in between is not in it."""
    def copy(source, target):
        with contextlib.suppress(FileNotFoundError):
            shutil.copy2(source, target)
    shutil.copytree(folder, to, ignore=shutil.ignore_patterns("*.sock"), copy_function=copy)


def found_in(folder, text):
    """Files below `folder` that hold the text."""
    def holds(path):
        with contextlib.suppress(FileNotFoundError):  # a running process may delete it
            return text.encode() in path.read_bytes()
    return [str(path) for path in folder.rglob("*") if path.is_file() and holds(path)]


def memory_kib(process):
    """Resident memory of a process."""
    with open(f"/proc/{process.pid}/status", encoding="ascii") as file:
        return int(re.search(r"VmRSS:\s+(\d+)", file.read())[1])


def whole(messages, count):
    """What was sent as "0", "1", ... is there once and in order."""
    if messages != [str(number) for number in range(count)]:
        lost = sorted(set(map(str, range(count))) - set(messages), key=int)
        place = next((i for i, text in enumerate(messages) if text != str(i)), len(messages))
        raise Breach(f"lost {lost[:10]}, {len(messages) - len(set(messages))} twice, or out of order from place {place}: "
                     f"{messages[place:place + 20]} ...")


def effort(name, standard):
    """A number that the environment may raise for a longer run."""
    return int(os.environ.get(name, standard))
