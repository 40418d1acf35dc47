"""Runs wardpost-call as a bridge does: an order on its input, and events on its output."""
import os
import select
import subprocess

from conftest import BREACHES, BUILD, SLOW

PROGRAM = BUILD / "lib/wardpost/wardpost-call"
AUDIO = PROGRAM.parent / "audio"
WAITING, UNANSWERED, TEST, PROBE = range(4)
UDP, TCP = range(2)
PATIENCE_S = 30 * SLOW
# No limit expires unless a test lowers it. The RTP ports are above those of playgrounds.
ORDER = {
    "kind": WAITING, "transport": UDP, "pbx": "127.0.0.1", "pbx_port": None, "local_address": "",
    "rtp_port_min": 40000, "rtp_port_max": 60000, "domain": "", "realm": "pbx.test", "username": "wardpost",
    "password": "s3cret", "caller_id": "4999", "to": "4711", "sender1": "", "sender2": "", "sender3": "",
    "audio": "", "silence_ms": 120000, "ring_ms": 120000, "notice_ms": 120000}


def order_text(**changes):
    assert changes.keys() <= ORDER.keys()
    return "".join(f"{key} {value}\n" for key, value in {**ORDER, **changes}.items()).encode() + b"\n"


class Call:
    """A process that prints events. As a context manager, it kills what a failed test leaves behind."""

    def __init__(self, words=(PROGRAM,), order=b"", **options):
        self.process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=subprocess.PIPE, bufsize=0, **options)
        if order:
            self.process.stdin.write(order)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with self.process:
            self.process.kill()
            assert not BREACHES.search(errors := self.process.stderr.read().decode(errors="replace")), errors

    def line(self):
        """The next line, or "" at the end."""
        line = b""
        while select.select([self.process.stdout], [], [], PATIENCE_S)[0]:
            byte = os.read(self.process.stdout.fileno(), 1)
            if byte in (b"\n", b""):
                return line.decode()
            line += byte
        raise TimeoutError("no event")

    def event(self):
        """The next event other than a heartbeat."""
        for _ in range(PATIENCE_S):
            if (line := self.line()) != "alive none 0":
                return line
        raise TimeoutError("only heartbeats")

    def finish(self):
        """The remaining events, once the process has exited."""
        events = list(iter(self.event, ""))
        assert self.process.wait(PATIENCE_S) == 0
        return events
