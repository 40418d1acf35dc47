"""wardpost-bench drives a real nats-server through its native protocol."""
import json
import re
import socket
import subprocess

import pytest

from conftest import need_program, run, wait_until

pytestmark = pytest.mark.full


@pytest.fixture
def server(tmp_path):
    """The port of a server with JetStream and without a stream."""
    log = tmp_path / "log"
    log.touch()
    program = need_program("/usr/sbin/nats-server")
    options = ["-a", "127.0.0.1", "-p", "-1", "-js", "-sd", tmp_path, "-l", log]
    with subprocess.Popen([program, *options]) as process:
        try:
            wait_until(lambda: "Server is ready" in log.read_text(), 30, "nats-server's start")
            yield int(re.search(r"client connections on 127.0.0.1:(\d+)", log.read_text())[1])
        finally:
            process.kill()


def api(port, subject, **members):
    """The answer to one request of the JetStream API."""
    body = json.dumps(members)
    with socket.create_connection(("127.0.0.1", port), timeout=30) as stream, stream.makefile() as lines:
        stream.sendall(b"CONNECT {}\r\nSUB me 1\r\n")
        stream.sendall(f"PUB $JS.API.{subject} me {len(body)}\r\n{body}\r\n".encode())
        return json.loads(next(line for line in lines if line.startswith("{")))


def bench(port, dialect, *words, check=0):
    done = run("wardpost-bench", "--target", f"127.0.0.1:{port}", "--dialect", dialect, "--users", 5,
               "--seconds", 1, "--warmup", 1, "--json", "-", *words, check=check)
    return done.stderr if check else json.loads(done.stdout)


def test_core_nats_delivers_to_a_whole_team(server):
    result = bench(server, "nats", "fanout", "--window", 4, "--until-delivered")
    assert result["delivered_per_s"] > 0
    assert abs(result["ack_us"]["count"] - result["end_to_end_us"]["count"]) <= 2 * 4
    assert result["undelivered"] == result["unanswered"] == result["repeated"] == 0


def test_jetstream_agrees_with_the_generator(server):
    """The stream refuses 500 messages. Each backlog exceeds a consumer's window, so it needs acks."""
    api(server, "STREAM.CREATE.BENCH", name="BENCH", subjects=["bench.*"], max_msgs=2500, discard="new")
    result = bench(server, "jetstream", "drain", "--messages", 3000, "--seconds", 60)
    state = api(server, "STREAM.INFO.BENCH")["state"]
    assert result["queued"] == result["end_to_end_us"]["count"] == state["messages"] == 2500
    assert state["consumer_count"] == 5


def test_nothing_is_accepted_without_a_stream(server):
    result = bench(server, "jetstream", "accept", "--rate", 100)
    assert result["accepted_per_s"] == 0 and list(result["errors"]) == ["no-responders"]
    assert "stream not found" in bench(server, "jetstream", "online", check=69)


def test_options_that_cannot_work_are_refused(server):
    assert "stores nothing" in bench(server, "nats", "accept", check=64)
    assert "--tls" in bench(server, "jetstream", "online", "--tls", check=64)
    assert "needs --window" in bench(server, "nats", "fanout", "--until-delivered", check=64)
