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


@pytest.mark.parametrize("verb", ["node drain router-1", "shard move 1 router-1 router-4"])
def test_a_shard_without_a_leader_does_not_count_as_moved(tmp_path, monkeypatch, verb):
    views = [view("router-1", True), view(None, False), view("router-2", True), view("router-2", False)]

    class Handler(http.server.BaseHTTPRequestHandler):
        def answer(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            body = json.dumps(views.pop(0) if self.path == "/v1/cluster" else {}).encode()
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

    monkeypatch.chdir(tmp_path)  # A socket's path must be short.
    with socketserver.UnixStreamServer("admin.sock", Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            run("wardpostctl", "--socket", "admin.sock", *verb.split(), "--wait", check=0)
        finally:
            server.shutdown()
    assert views == []
