"""Routers and gateways under ThreadSanitizer: checked load, admin requests and metric scrapes across a
leader kill, a restart and a clean shutdown. A report in any log fails the test when the playground ends.

Only the tsan build runs this module (make tsan).
"""
import itertools
import os
import pathlib
import re

import pytest

from conftest import BIN, counted, wait_until
from failover import ROUTERS, leaders, safe
from traffic import Receiver, compare, finish_all, people, start_senders

GATEWAYS = ("gateway-1", "gateway-2")
SUPPRESSIONS = pathlib.Path(__file__).with_name("tsan.supp")
MESSAGES_PER_PHASE = 1000

_numbers = itertools.count(1)


@pytest.fixture
def cluster(make_playground, monkeypatch):
    for program in ("wardpost-router", "wardpost-gateway"):
        assert b"__tsan_init" in (BIN / program).read_bytes(), f"{program} is not instrumented"
    monkeypatch.setenv("TSAN_OPTIONS", f"suppressions='{SUPPRESSIONS}' {os.environ.get('TSAN_OPTIONS', '')}")
    roomy = {router: {"limits.mailbox_messages_max": 1000000} for router in ROUTERS}
    return make_playground("--routers", "3", "--reactors", "2", "--gateways", "2", settings=roomy)


def operate(cluster, routers):
    """Does what operators and monitoring do. Returns False if a change of leader interrupted it."""
    for node in (*routers, *GATEWAYS):
        assert cluster.metrics(node)
        cluster.page(node, "/readyz")
    try:
        for router in routers:
            users = [{"user": f"new-{next(_numbers)}", "devices": ["d"]}]
            cluster.admin("POST", "/v1/provision", {"users": users}, node=router)
            for path in ("/v1/status", "/v1/cluster", "/v1/users"):
                cluster.admin("GET", path, node=router)
    except AssertionError as error:
        if not re.search(r'"error":"(not-leader|unavailable|timeout)"', str(error)):
            raise
        return False
    return True


def acknowledged(senders):
    return sum(len(sender.acknowledged) for sender in senders)


def work(cluster, senders, routers):
    """Operates the cluster for as long as the messages of one phase take."""
    goal = acknowledged(senders) + MESSAGES_PER_PHASE
    wait_until(lambda: operate(cluster, routers) and acknowledged(senders) >= goal, 30, "the load of a phase")


def test_no_data_races_under_load_and_failover(cluster):
    sending, receiving = people(cluster, 3, 4)
    receivers = [Receiver(cluster, person, gateways=GATEWAYS[::-1]) for person in receiving]
    for receiver in receivers:
        receiver.start()
    senders = start_senders(cluster, sending, receiving, gateways=GATEWAYS, pause_s=0.01)
    work(cluster, senders, ROUTERS)

    led = list(leaders(cluster).values())
    leader = max(ROUTERS, key=led.count)
    cluster.kill(leader)
    work(cluster, senders, [router for router in ROUTERS if router != leader])

    cluster.start(leader)
    wait_until(lambda: safe(cluster), 60, "all replicas in sync")
    work(cluster, senders, ROUTERS)

    for sender in senders:
        sender.finish()
    received = finish_all(receivers)
    counted("messages under ThreadSanitizer", compare(senders, received))
