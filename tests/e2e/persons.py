"""A person in front of an enrolled device: programs, terminal, and its agent, real or with a fixed story (fakeagent.py)."""
import itertools
import json
import os
import socket
import subprocess
import sys
import time

import pytest

from conftest import BIN, ROOT, SLOW, TimedOut, need_program, run, wait_until


class Terminal:
    """A tmux server of its own with one window in which a shell line runs."""

    # A server outlives kill-server for a moment, and would take the next terminal down with it.
    numbers = itertools.count()

    def __init__(self, folder, environment, columns, rows, line):
        # A program whose terminal goes while LeakSanitizer looks at it spins for ever.
        environment = {**environment, "ASAN_OPTIONS": "detect_leaks=0"}
        self.command = [need_program("tmux"), "-S", str(folder / f"tmux{next(self.numbers)}"), "-f", "/dev/null"]
        self.tmux("new-session", "-d", "-x", str(columns), "-y", str(rows), line + "; echo ended $?; exec sleep 600", env=environment)

    def tmux(self, *words, **options):
        return subprocess.run([*self.command, *words], check=True, capture_output=True, text=True, timeout=60, **options).stdout

    def screen(self, *options):
        return self.tmux("capture-pane", "-p", *options)

    def shows(self, text):
        """Waits for it; returns the whole screen."""
        try:
            wait_until(lambda: text in self.screen(), timeout_s=20, what=text)
        except TimedOut as error:
            raise TimedOut(f"{error}; the screen:\n{self.screen()}") from None
        return self.screen()

    def keys(self, *keys):
        self.tmux("send-keys", *keys)

    def close(self):
        self.tmux("kill-server")


class Person:
    """The programs of a person whose device has its home in `path`."""

    def __init__(self, path):
        self.path = path

    @property
    def environment(self):
        return {**os.environ, "WARDPOST_HOME": str(self.path), "TZ": "UTC", "LC_ALL": "C.UTF-8"}

    def wardpost(self, *words, check=0, pins=None, text=None):
        """Runs `wardpost`; `pins` are given in WARDPOST_PIN_FD, a line each."""
        if pins is None and text is None:
            return run("wardpost", *words, check=check, env=self.environment)
        reading, writing = os.pipe()
        os.write(writing, "".join(pin + "\n" for pin in pins or []).encode())
        os.close(writing)
        environment = {**self.environment, **({"WARDPOST_PIN_FD": str(reading)} if pins else {})}
        done = subprocess.run([BIN / "wardpost", *words], env=environment, pass_fds=[reading], capture_output=True, text=True,
                              input=text or "", timeout=60 * SLOW)
        os.close(reading)
        assert check in (None, done.returncode), done
        return done


class Home(Person):
    """A device whose agent tells `story`."""

    def __init__(self, path, **story):
        super().__init__(path)
        path.mkdir()
        release = run("wardpost", "--version", check=0).stdout.split()[1]
        (path / "story.json").write_text(json.dumps({"user": "alice", "release": release, **story}))
        self.agent = subprocess.Popen([sys.executable, ROOT / "tests/e2e/fakeagent.py", path, path / "story.json"],
                                      stdout=subprocess.PIPE, text=True)
        assert self.agent.stdout.readline() == "ready\n"

    def ask(self, **request):
        """A request to the agent, past the program."""
        with socket.socket(socket.AF_UNIX) as line:
            line.connect(str(self.path / "agent.sock"))
            line.sendall(json.dumps(request).encode() + b"\n")
            return json.loads(line.makefile().readline())

    def arrives(self, text, **message):
        self.ask(do="fake", message={"text": text, "time": int(time.time() * 1000), **message})

    def is_now(self, **state):
        self.ask(do="fake", state=state)

    def close(self):
        self.agent.terminate()
        self.agent.wait()


@pytest.fixture
def enrol(shared, tmp_path):
    """enrol("bob-1", "phone") -> a Person; its agent is stopped at the end."""
    people = []

    def make(user, device, *words, **options):
        link = json.loads(shared.ctl("enrol", user, "-o", "json").stdout)["link"]
        person = Person(tmp_path / f"{user}-{device}")
        person.link = link
        done = person.wardpost("enrol", link, "--device", device, *words, **options)
        assert f"This device is now registered to {user}." in done.stdout
        people.append(person)
        return person

    yield make
    for person in people:
        person.wardpost("stop")
