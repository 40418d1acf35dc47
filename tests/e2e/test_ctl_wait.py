"""--wait against a scripted admin socket, because a real shard lacks its leader only for a moment."""

import http.server
import json
import socketserver
import threading

import pytest

from conftest import run


def view(leader, moving):
    """Shard 1 is leaving router-1. Without a leader, a router lists the wanted replicas as the real ones."""
    wanted = ["router-2", "router-3", "router-4"]
    return {
        "roster_version": 1,
        "alarms": [],
        "nodes": [{"node": "router-1", "state": "draining", "replicas": int(moving)}],
        "shards": [{"shard": 1, "leader": leader, "moving": moving, "wanted": wanted}],
    }


def run_against(answers, verb, check=0):
    """Each GET takes the next answer. "hang" outlasts the request, and "close" breaks the connection."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def answer(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            answer = answers.pop(0) if self.command == "GET" and answers else {}
            if answer == "hang":
                self.rfile.read()
            if isinstance(answer, str):
                return
            body = json.dumps(answer).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def do_GET(self):
            self.answer()

        def do_POST(self):
            self.answer()

        def log_message(self, *_):
            pass

    with socketserver.UnixStreamServer("admin.sock", Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        try:
            return run("wardpostctl", "--socket", "admin.sock", *verb.split(), check=check)
        finally:
            server.shutdown()


@pytest.fixture(autouse=True)
def short_socket_path(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("verb", ["node drain router-1", "shard move 1 router-1 router-4"])
def test_a_shard_without_a_leader_does_not_count_as_moved(verb):
    views = [view("router-1", True), view(None, False), view("router-2", True), view("router-2", False)]
    run_against(views, f"{verb} --wait")
    assert views == []


@pytest.mark.full
@pytest.mark.parametrize("verb, failure, done", [
    ("node drain router-1 --wait", "hang", view("router-2", False)),
    ("shard transfer 1 router-2", "close", view("router-2", False)),
    ("cluster await-safe", "close", {"safe": True}),
    ("device lock kim/phone", "close",
     {"devices": [{"device": "phone", "in_effect": True, "confirmed_ms": 1}]}),
    ("device wipe kim/phone", "close", {"wiped": True, "replicas": [{"node": "router-1", "erased": True}]}),
])
def test_a_wait_survives_a_missing_answer(verb, failure, done):
    answers = [failure, done]
    assert "respond" not in run_against(answers, verb).stderr
    assert answers == []


def test_a_wait_without_answers_ends():
    run("wardpostctl", "--socket", "admin.sock", "cluster", "await-safe", "--timeout", "3600", check=69)
    told = run_against(["close"] * 100, "node drain router-1 --wait --timeout 1", check=75).stderr
    assert told.count("closed the connection") == 1
