"""Bridges, gateways and leaders are killed while senders repeat: what got a yes arrives exactly once."""
import collections
import contextlib
import http.client
import itertools
import json
import re
import socket
import threading
import time

import pytest

from bridges import Bridge, hl7_result
from conftest import SLOW, wait_until
from failover import safe
from replicas import ROOMY, leaders
from traffic import Receiver

GATEWAYS = ["gateway-1", "gateway-2"]
USERS = ["ann", "bob", "cem"]
TARGETS = {"1": ["ann"], "2": ["bob"], "3": ["cem"], "4": USERS}  # By alias. The last is a team.
# Each round also kills the router that leads most shards.
ROUNDS = [["bridge-1", "gateway-1"], ["bridge-2", "gateway-2"], ["bridge-1", "bridge-2", *GATEWAYS]]


def by_http(bridge, name, alias):
    """Returns whether the answer is yes. A final refusal fails."""
    headers = {"Authorization": f"Bearer {bridge.token}", "Idempotency-Key": name}
    with contextlib.closing(http.client.HTTPConnection(*bridge.endpoint(), timeout=30 * SLOW)) as line:
        line.request("POST", "/v1/messages", json.dumps({"to": alias, "text": name}), headers)
        response = line.getresponse()
        assert response.status in (200, 503), response.read()
        return response.status == 200


def by_mllp(bridge, name, alias):
    """The same. Each attempt has another MSH-7."""
    with socket.create_connection(bridge.endpoint("mllp"), 30 * SLOW) as line:
        line.sendall(hl7_result(name, alias, time=f"{time.time():014.3f}"))
        answer = b""
        while not answer.endswith(b"\x1c\r") and (piece := line.recv(4096)):
            answer += piece
    assert not answer or f"MSA|AA|{name}".encode() in answer, answer
    return bool(answer)


class System(threading.Thread):
    """Repeats each page at the other bridge until it gets a yes, and every third one once more after that."""
    is_load = True

    def __init__(self, number, send, bridges):
        super().__init__(daemon=True)
        self.number, self.send, self.bridges = number, send, itertools.cycle(bridges)
        self.accepted, self.failures, self.error = {}, 0, None
        self.stopping = threading.Event()

    def insist(self, name, alias):
        def attempt():
            with contextlib.suppress(OSError, http.client.HTTPException):
                if self.send(next(self.bridges), name, alias):
                    return True
            self.failures += 1
            return False
        wait_until(attempt, 120, f"a yes for {name}")

    def run(self):
        try:
            for count, alias in enumerate(itertools.cycle(TARGETS)):
                name = f"page-{self.number}-{count}"
                for _ in range(1 + (count % 3 == 0)):
                    self.insist(name, alias)
                self.accepted[name] = alias
                if self.stopping.wait(0.005):
                    return
        except Exception as error:
            self.error = error


def await_progress(systems):
    goals = [len(system.accepted) + 2 * len(TARGETS) for system in systems]
    wait_until(lambda: all(system.error or len(system.accepted) >= goal
                           for system, goal in zip(systems, goals)), 120, "progress")
    assert [system.error for system in systems if system.error] == []


def arrivals(receiver):
    """The ids of each page. A message that is delivered again from the same place has arrived once."""
    ids = collections.defaultdict(set)
    for message, text, _ in list(receiver.got):
        ids[re.search(r"page-\w+-\d+", text)[0]].add(message)
    return ids


@pytest.mark.full
def test_what_got_a_yes_arrives_exactly_once(make_playground):
    cluster = make_playground("--routers", "3", "--gateways", "2", "--bridges", "2", settings=ROOMY)
    logins = cluster.provision({user: ["d"] for user in USERS})
    for words in ("team add icu", "team member add icu ann bob cem", "team senders icu anyone",
                  "alias add 1 ann", "alias add 2 bob", "alias add 3 cem", "alias add 4 icu"):
        cluster.ctl(*words.split())
    bridges = [Bridge(cluster, name) for name in ("bridge-1", "bridge-2")]
    receivers = {user: Receiver(cluster, (f"{user}/d", logins[f"{user}/d"]), GATEWAYS) for user in USERS}
    systems = [System(number, send, bridges) for number, send in enumerate([by_http, by_mllp] * 4)]
    with contextlib.ExitStack() as stack:
        for thread in (*receivers.values(), *systems):
            thread.start()
            stack.callback(thread.stopping.set)
        for nodes in ROUNDS:
            wait_until(lambda: safe(cluster), 120, "a whole cluster")
            led = list(wait_until(lambda: leaders(cluster), 60, "a leader").values())
            leader = max(led, key=led.count)
            await_progress(systems)
            for node in (leader, *nodes):
                cluster.kill(node)
            if not set(GATEWAYS) <= set(nodes):
                await_progress(systems)
            for node in (leader, *reversed(nodes)):
                cluster.start(node)
        await_progress(systems)
        for system in systems:
            system.stopping.set()
        wait_until(lambda: not any(system.is_alive() for system in systems), 120, "the last answers")
        assert [system.error for system in systems if system.error] == []
        assert all(system.failures > 0 for system in systems)

        # Nothing that was accepted earlier can arrive after these.
        accepted = {name: alias for system in systems for name, alias in system.accepted.items()}
        for alias in TARGETS:
            accepted[f"page-end-{alias}"] = alias
            systems[0].insist(f"page-end-{alias}", alias)
        for user, receiver in receivers.items():
            wanted = {name for name, alias in accepted.items() if user in TARGETS[alias]}
            wait_until(lambda: wanted <= arrivals(receiver).keys(), 120, f"all pages for {user}")
            assert {name: len(ids) for name, ids in arrivals(receiver).items()} == dict.fromkeys(wanted, 1)
            assert [message for message, places in receiver.places.copy().items() if len(places) > 1] == []
    print(f"{len(accepted)} pages, {sum(system.failures for system in systems)} failed attempts")
