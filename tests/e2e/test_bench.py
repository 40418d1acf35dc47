"""What wardpost-bench measures and shows. Whether the cluster kept its promises meanwhile: test_bench_check.py."""
import asyncio
import collections
import concurrent.futures
import json
import re
import signal
import struct
import subprocess
import threading
import time

import pytest

from conftest import BIN, run

pytestmark = pytest.mark.full
USAGE, DATA, UNAVAILABLE = 64, 65, 69


def bench(playground, scenario, *more, timeout_s=100):
    """The JSON that it prints."""
    words = ["wardpost-bench", scenario, "--playground", playground.dir, "--json", "-", "--warmup", 1, *more]
    return json.loads(run(*words, check=0, timeout_s=timeout_s).stdout)


def test_what_waits_is_drained(shared):
    answer = bench(shared, "drain", "--users", 20, "--messages", 400, "--prefix", "drain")
    assert answer["queued"] >= 400 and answer["end_to_end_us"]["count"] == answer["queued"]
    assert answer["messages"]["accepted"] == answer["queued"] and answer["messages"]["failed"] == 0
    assert answer["undelivered"] == 0 and answer["accepted_per_s"] == 0 and answer["delivered_per_s"] > 0


def test_connections_come_back_after_a_storm(shared):
    answer = bench(shared, "connect", "--users", 100, "--seconds", 4, "--prefix", "storm")
    assert answer["connections"]["all_back"] and answer["reconnects"] >= 100
    assert 0 < answer["connections"]["back_after_s"] < 60


def test_two_at_once_keep_their_secrets(shared):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda prefix: bench(shared, "accept", "--users", 200, "--rate", 10, "--seconds", 1, "--prefix", prefix), ("east", "west")))
    for prefix in ("east", "west"):
        again = run("wardpost-bench", "accept", "--playground", shared.dir, "--users", 200, "--messages", 1, "--warmup", 1, "--seconds", 1,
                    "--prefix", prefix, check=0, timeout_s=100)
        assert "making users" not in again.stderr


def test_stat_messages_are_measured_alone_and_beside_routine_ones(shared):
    answer = bench(shared, "mixed", "--users", 20, "--seconds", 2, "--warmup", 2, "--prefix", "mixed")
    # 100 are sent. They count by arrival, so a pause at the end of the warm-up adds some of its 100.
    assert 50 <= answer["alone"]["end_to_end_us"]["count"] <= 175 and 50 <= answer["end_to_end_us"]["count"] <= 175
    assert answer["refused"] == 0
    assert answer["alone"]["routine_per_s"] > 100 and answer["beside"]["accepted_per_s"] > 100


def test_single_stat_messages_keep_their_interval(shared):
    answer = bench(shared, "stat", "--users", 5, "--senders", 2, "--interval", 800, "--phase", 500, "--seconds", 2, "--prefix", "single")
    # Two are due in the measured time. They count by arrival, so a slow machine can add those of the warm-up.
    assert answer["rate"] == 1.25 and 1 <= answer["end_to_end_us"]["count"] <= 4
    assert answer["refused"] == answer["undelivered"] == 0


def test_stat_messages_are_measured_beside_a_given_routine_rate(shared):
    answer = bench(shared, "mixed", "--users", 20, "--seconds", 2, "--warmup", 1, "--beside", 100, "--prefix", "mixed")
    assert answer["end_to_end_us"]["count"] > 0 and "alone" not in answer
    assert answer["beside"]["offered_per_s"] == 100 and answer["beside"]["accepted_per_s"] > 0


def test_flaky_devices_get_everything_once(shared):
    check = bench(shared, "flaky", "--users", 20, "--seconds", 4, "--rate", 100, "--reconnect", 3, "--check", "--prefix", "flaky")
    assert check["check"]["clean"] and check["reconnects"] > 0


def test_the_page_holds_the_results(shared, tmp_path):
    files = [tmp_path / name for name in ("one.json", "two <b>.json")]
    for file in files:
        run("wardpost-bench", "accept", "--playground", shared.dir, "--users", 20, "--seconds", 2, "--warmup", 1, "--rate", 50,
            "--json", file, "--hgrm", tmp_path / "latency.hgrm", check=0)
    run("wardpost-bench", "report", *files, "-o", tmp_path / "page.html", check=0)
    page = (tmp_path / "page.html").read_text()
    assert "src=" not in page and "http" not in page.replace("http://www.w3.org/2000/svg", "")  # it loads nothing
    runs = json.loads(re.search(r'id="results">(.*?)</script>', page, re.DOTALL)[1])
    assert [run["name"] for run in runs] == ["one", "two <b>"] and "<b>" not in page
    assert sum(round(point["accepted_per_s"]) for point in runs[0]["series"]) > 20
    assert runs[0]["curve"][-1] == [1.0, runs[0]["ack_us"]["max"]]
    rows = [line.split() for line in (tmp_path / "latency.hgrm").read_text().splitlines() if line.startswith(" ")]
    assert round(float(rows[-1][0]) * 1000) == runs[1]["ack_us"]["max"] and int(rows[-1][2]) == runs[1]["ack_us"]["count"]


class PlainBroker(threading.Thread):
    """As little of MQTT 3.1.1 and 5 as a broker can do with: lasting sessions, QoS 1, topics without wildcards. With `login`
    only for who shows that."""

    def __init__(self, login=None):
        super().__init__(daemon=True)
        self.login, self.versions = login, set()
        self.loop, self.port = asyncio.new_event_loop(), 0
        self.writers, self.waiting, self.followers = {}, collections.defaultdict(list), collections.defaultdict(set)
        self.started = threading.Event()
        self.start()
        self.started.wait()

    def run(self):
        server = self.loop.run_until_complete(asyncio.start_server(self.serve, "127.0.0.1", 0))
        self.port = server.sockets[0].getsockname()[1]
        self.started.set()
        self.loop.run_forever()

    async def serve(self, reader, writer):
        client = None
        try:
            while True:
                kind, size, shift = (await reader.readexactly(1))[0] >> 4, 0, 0
                while True:
                    byte = (await reader.readexactly(1))[0]
                    size, shift = size | (byte & 127) << shift, shift + 7
                    if byte < 128:
                        break
                client = self.take(kind, await reader.readexactly(size), writer, client)
        except (asyncio.IncompleteReadError, ConnectionError):
            self.writers.pop(client, None)
            writer.close()

    def take(self, kind, body, writer, client):
        if kind == 1:  # CONNECT: name, level, flags and keep alive, properties of version 5, then texts: the client's identifier, the login
            self.versions.add(body[6])
            rest, texts = body[10:] if body[6] == 4 else body[11 + body[10]:], []
            while rest:
                size = 2 + struct.unpack(">H", rest[:2])[0]
                texts, rest = [*texts, rest[2:size]], rest[size:]
            client, five = texts[0], body[6] == 5
            if texts[1:] != (self.login or []):
                writer.write(b"\x20\x03\0\x86\0" if five else b"\x20\x02\0\x04")
                return None
            writer.write((b"\x20\x03\0\0\0" if five else b"\x20\x02\0\0") + b"".join(self.waiting.pop(client, [])))
            self.writers[client] = writer
        elif kind == 8:  # SUBSCRIBE
            five = 5 in self.versions  # then properties follow the identifier
            rest, count = body[2 + five:], 0
            while rest:
                size = struct.unpack(">H", rest[:2])[0]
                self.followers[rest[2:2 + size]].add(client)
                rest, count = rest[3 + size:], count + 1
            writer.write(bytes([0x90, 2 + five + count]) + body[:2] + b"\0" * five + b"\1" * count)
        elif kind == 3:  # PUBLISH, passed on as it came
            size = struct.unpack(">H", body[:2])[0]
            length = bytes([len(body) % 128 + 128, len(body) // 128])
            writer.write(b"\x40\x02" + body[2 + size:4 + size])
            for follower in self.followers[body[2:2 + size]]:
                if follower in self.writers:
                    self.writers[follower].write(b"\x32" + length + body)
                else:
                    self.waiting[follower].append(b"\x32" + length + body)
        return client


def bench_plain(broker, scenario, *more, check=0):
    return run("wardpost-bench", scenario, "--target", f"mqtt://127.0.0.1:{broker.port}", "--users", 10, "--seconds", 2, "--warmup", 1,
               "--json", "-", *more, check=check)


@pytest.mark.parametrize("version, level", [("3.1.1", 4), ("5", 5)])
@pytest.mark.parametrize("scenario, more", [("online", ("--rate", 50)), ("drain", ("--messages", 100)), ("fanout", ())])
def test_any_broker_can_be_measured(scenario, more, version, level):
    broker = PlainBroker()
    answer = json.loads(bench_plain(broker, scenario, *more, "--dialect", "generic", "--mqtt", version).stdout)
    assert broker.versions == {level}
    assert answer["end_to_end_us"]["count"] >= 8 and answer["undelivered"] == answer["repeated"] == answer["refused"] == 0
    assert [process["name"] for process in answer["processes"]] == ["generator"] and "disk_floor_us" not in answer


def test_a_broker_may_want_a_login(tmp_path):
    broker, login = PlainBroker([b"bench", b"a:b c"]), tmp_path / "login"
    login.write_text("bench:a:b c\n")
    assert json.loads(bench_plain(broker, "online", "--rate", 50, "--login", login).stdout)["end_to_end_us"]["count"] >= 50
    login.write_text("bench:wrong\n")
    assert "0x86" in bench_plain(broker, "online", "--mqtt", 5, "--login", login, check=UNAVAILABLE).stderr


def test_a_broken_connection_does_not_end_it():
    words = ["wardpost-bench", "online", "--null", "--users", "10", "--rate", "50", "--seconds", "3", "--warmup", "1", "--json", "-"]
    with subprocess.Popen([BIN / words[0], *words[1:]], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as running:
        time.sleep(2)
        running.send_signal(signal.SIGPIPE)  # as the kernel does when the other side is gone
        assert json.loads(running.communicate(timeout=30)[0])["end_to_end_us"]["count"] >= 50
    assert running.returncode == 0


def test_the_highest_rate_is_found(shared):
    answer = bench(shared, "online", "--users", 20, "--rate", "max", "--seconds", 2, "--prefix", "most", timeout_s=200)
    assert answer["delivered_per_s"] > 100 and answer["undelivered"] == answer["refused"] == 0


@pytest.mark.parametrize("scenario, more, latency", [("accept", (), "ack_us"), ("online", ("--rate", 50), "end_to_end_us"),
                                                     ("fanout", ("--rate", 50), "end_to_end_us")])
def test_the_generator_shows_what_it_can_drive_by_itself(scenario, more, latency):
    answer = json.loads(run("wardpost-bench", scenario, "--null", "--users", 10, "--seconds", 2, "--warmup", 1, "--json", "-", *more, check=0).stdout)
    assert answer[latency]["count"] >= 50 and answer["undelivered"] == answer["repeated"] == answer["refused"] == answer["unanswered"] == 0
    assert [process["name"] for process in answer["processes"]] == ["null server", "generator"] and "disk_floor_us" not in answer


@pytest.mark.parametrize("words, status, said", [
    (("report",), USAGE, "report needs -o PAGE.html"),
    (("report", "-o", "/dev/null"), USAGE, "results to show"),
    (("report", "/dev/null", "-o", "/dev/null"), DATA, "/dev/null"),
    (("accept", "--prefix", "../x"), USAGE, "cannot begin a name"),
    (("connect", "--rate", 5), USAGE, "connect has no --rate"),
    (("stat", "--interval", 2000, "--rate", 5), USAGE, "exclude each other"),
    (("stat", "--target", "127.0.0.1:1"), USAGE, "knows no lanes"),
    (("drain", "--check"), USAGE, "drain has no --check"),
    (("online", "--rate", "max", "--window", 5), USAGE, "exclude each other"),
    (("mixed", "--target", "127.0.0.1:1"), USAGE, "a plain broker knows no lanes"),
    (("drain", "--null"), USAGE, "that server only answers"),
    (("online", "--null", "--target", "127.0.0.1:1"), USAGE, "online has no --null with --target"),
    (("online", "--target", "127.0.0.1:1", "--mqtt", 4), USAGE, "3.1.1 or 5"),
    (("online", "--target", "127.0.0.1:1", "--dialect", "amqp"), USAGE, "is generic"),
    (("online", "--dialect", "generic"), USAGE, "--dialect without --target"),
    (("online", "--target", "127.0.0.1:1", "--watch", "x"), USAGE, "NAME=PID"),
    (("online", "--target", "127.0.0.1:1"), UNAVAILABLE, "connection refused"),
    (("online", "--target", "127.0.0.1:1", "--login", "/dev/null"), USAGE, "no NAME:PASSWORD"),
    (("online", "--login", "/etc/passwd"), USAGE, "--login without --target"),
    (("onlin",), USAGE, "scenarios are accept, online"),
])
def test_what_cannot_be_is_said(words, status, said):
    assert said in run("wardpost-bench", *words, check=status).stderr
