"""What tests poll for, read without starting a program.

Each start of wardpostctl loads dozens of libraries, and a wait polls several times a second. These functions
read the same sources as wardpostctl does: playground.json, /proc and the admin sockets. A test of what
wardpostctl prints must still run it.
"""
import contextlib
import http.client
import json
import pathlib
import socket

READY_TIMEOUT_S = 1  # As in `playground status`.
ADMIN_TIMEOUT_S = 20
NO_ANSWER = (OSError, http.client.HTTPException)


class AdminConnection(http.client.HTTPConnection):
    """HTTP on a unix socket."""

    def __init__(self, path, timeout):
        super().__init__("router", timeout=timeout)
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self.path)


def nodes(playground):
    """The rows of playground.json by node name. Every release writes the members that this module reads."""
    described = json.loads((playground.dir / "playground.json").read_text())
    return {row["id"]: row for kind in ("routers", "gateways", "bridges") for row in described.get(kind, [])}


def process_state(row):
    """The kernel's letter for the state of a node's process, or None if the process has ended."""
    process = pathlib.Path(f"/proc/{row['pid']}")
    try:
        fields = (process / "stat").read_text().rpartition(")")[2].split()
    except OSError:
        return None
    state, threads, start_ticks = fields[0], int(fields[17]), int(fields[19])
    # A process holds its files and locks until its last thread has ended.
    has_ended = state == "X" or (state == "Z" and threads <= 1)
    return None if has_ended or start_ticks != row["start_ticks"] else state


def node_pid(playground, name):
    """None while the node is down."""
    row = nodes(playground)[name]
    return row["pid"] if process_state(row) else None


def node_state(playground, name):
    """One of "down", "stopped" (by a signal), "starting" and "ready"."""
    row = nodes(playground)[name]
    state = process_state(row)
    if state is None:
        return "down"
    if state in "Tt":
        return "stopped"
    line = http.client.HTTPConnection(row["management"], timeout=READY_TIMEOUT_S)
    with contextlib.closing(line), contextlib.suppress(*NO_ANSWER):
        line.request("GET", "/readyz")
        response = line.getresponse()
        response.read()
        if response.status == 200:
            return "ready"
    return "starting"


def all_ready(playground):
    return all(node_state(playground, name) == "ready" for name in nodes(playground))


def answers(playground, path, body=None):
    """Yields the answer of each router that serves the request, which is a POST if it has a body."""
    for row in nodes(playground).values():
        if "socket" not in row or row.get("removed"):
            continue
        line = AdminConnection(row["socket"], ADMIN_TIMEOUT_S)
        with contextlib.closing(line), contextlib.suppress(*NO_ANSWER):
            line.request("POST" if body else "GET", path, json.dumps(body) if body else None)
            response = line.getresponse()
            answer = json.load(response)
            if response.status == 200:
                yield answer


def cluster_view(playground):
    """The view that `cluster status` shows: of those with the newest roster, that with most routers up.
    The warnings and next steps that wardpostctl adds are missing."""
    def rank(view):
        return view["roster_version"], -sum(row["alarm"] == "node-down" for row in view["alarms"])

    views = list(answers(playground, "/v1/cluster"))
    assert views, "no router answers"
    return max(views, key=rank)


def alarms(playground):
    return cluster_view(playground)["alarms"]


def devices(playground, user):
    """The rows of `device list`."""
    return playground.admin("GET", f"/v1/users/{user}/devices")["devices"]


def trace_steps(playground, message):
    """The steps of `message trace`; none unless every shard answers."""
    answer = next(answers(playground, "/v1/messages", {"id": message}), None)
    return answer["steps"] if answer and not answer["missing_shards"] else []
