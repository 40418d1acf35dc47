"""wardpost-bench --check: a load that is also judged. It must be clean on a healthy cluster, and find a router that is not."""
import json
import subprocess
import time

import pytest

import polls
from conftest import BIN, SLOW, run, wait_until
from power import BUG, BUG_SLOW_MS, SLOW_MS, power_make

pytestmark = pytest.mark.full
KINDS = ("lost", "invented", "repeated", "out_of_order", "leaked", "late")


def words(playground, scenario, *more):
    return [BIN / "wardpost-bench", scenario, "--playground", playground.dir, "--json", "-", "--warmup", 1, *more]


def bench(playground, scenario, *more, status=0, timeout_s=100):
    """The JSON that it prints."""
    return json.loads(run(*words(playground, scenario, *more), check=status, timeout_s=timeout_s).stdout)


@pytest.mark.parametrize("scenario, more, deliveries", [
    ("online", ("--rate", 200), 1), ("accept", ("--window", 64), 1), ("fanout", ("--senders", 3), 20)])
def test_healthy_cluster_is_clean(shared, tmp_path, scenario, more, deliveries):
    answer = bench(shared, scenario, "--users", 20, "--seconds", 2, "--history", tmp_path / "history", *more)
    check = answer["check"]
    assert check["clean"] and {kind: check[kind] for kind in KINDS} == dict.fromkeys(KINDS, 0)
    assert check["accepted"] > 8 and check["delivered"] == check["accepted"] * deliveries
    from_file = json.loads(run("wardpost-check", "--json", tmp_path / "history", check=0).stdout)
    assert all(from_file[key] == value for key, value in check.items())


def test_expired_messages_are_not_lost(shared):
    """To people who are offline for longer than the messages live."""
    check = bench(shared, "accept", "--check", "--users", 5, "--rate", 20, "--seconds", 4, "--ttl", 1, "--prefix", "short")["check"]
    assert check["clean"] and check["expired"] > 20 and check["accepted"] == check["expired"] + check["delivered"]


def test_faults_are_done_repaired_and_survived(make_playground):
    """Every kind once, under load: no promise is broken, and the cluster is whole afterwards."""
    playground = make_playground("--routers", "3", "--gateways", "2")
    faults = ["kill-leader@1s", "kill-gateway@4s", "pause-leader@7s+3s", "partition-leader@8s+4s", "kill-all@15s"]
    options = [word for fault in faults for word in ("--fault", fault)]
    answer = bench(playground, "online", "--users", 30, "--rate", 200, "--seconds", 22, *options)
    rows = answer["faults"]
    assert [row["kind"] for row in rows] == [fault.split("@")[0] for fault in faults]
    assert all(row["done"] and "error" not in row for row in rows), rows
    assert [len(row["nodes"].split()) for row in rows] == [1, 1, 1, 1, 3] and rows[1]["nodes"] == "gateway-1"
    assert rows[2]["whole_after_s"] >= 3 and rows[3]["whole_after_s"] >= 4 and all(row["whole_after_s"] >= 1 for row in rows)
    assert rows[4]["unavailable_ms"] >= 1000  # nobody was there for a second
    check = answer["check"]
    assert check["clean"] and check["accepted"] > 2500 and check["unavailable_ms_max"] >= rows[4]["unavailable_ms"]
    playground.await_ready()


def test_a_fault_is_repaired_when_the_load_is_killed(make_playground):
    playground = make_playground()
    load = [str(word) for word in words(playground, "online", "--users", 5, "--rate", 50, "--seconds", 30, "--fault", "pause-leader@1s+4s")]
    with subprocess.Popen(load, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        wait_until(lambda: polls.node_state(playground, "router-1") == "stopped", 20, "the fault")
        process.kill()
    wait_until(lambda: polls.node_state(playground, "router-1") == "ready", 20, "the repair")


def test_who_does_not_wait_for_the_end_is_told_so(make_playground):
    """The first signal ends the measured time, the second one the wait for what has not arrived."""
    playground = make_playground()
    load = [str(word) for word in words(playground, "online", "--check", "--users", 5, "--rate", 50, "--seconds", 60)]
    with subprocess.Popen(load, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
        wait_until(lambda: playground.metric("router-1", "wardpost_router_accepted_total") > 100, 20, "the load")
        playground.kill("router-1", "STOP")
        time.sleep(0.5)
        for _ in range(2):
            process.terminate()
            time.sleep(1.5)
        out, _ = process.communicate(timeout=20 * SLOW)
        playground.kill("router-1", "CONT")
    check = json.loads(out)["check"]
    assert process.returncode == 69 and not check["complete"] and not check["clean"] and check["lost"] == 0


@pytest.mark.parametrize("fault, why", [
    ("kill-none@1s", 'there is no fault "kill-none"'), ("kill-leader", "says no time"),
    ("kill-leader@1", "says no time"), ("kill-leader@1s+2", "says no time"), ("kill-leader@10s", "not within")])
def test_faults_that_cannot_be(fault, why):
    assert why in run("wardpost-bench", "online", "--seconds", "10", "--fault", fault, check=64).stderr


@pytest.mark.parametrize("bug", [False, True], ids=["good-router", "router-that-acknowledges-before-the-sync"])
def test_power_cuts_are_judged(make_playground, bug):
    """The same load and the same cuts: clean with the router as it is, and lost messages with seeded bug 1."""
    power = power_make(make_playground, BUG_SLOW_MS if bug else SLOW_MS, BUG if bug else None)
    load = [str(word) for word in words(power.playground, "accept", "--check", "--users", 20, "--window", 64, "--seconds", 300)]
    with subprocess.Popen(load, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
        for _ in range(3):
            wait_until(lambda: power.playground.metric("router-1", "wardpost_router_accepted_total") > 200, 30, "the load")
            power.cut()
            power.on()
        process.terminate()  # ends the measured time; it waits for what is still to come
        out, _ = process.communicate(timeout=120 * SLOW)
    check = json.loads(out)["check"]
    assert process.returncode == (1 if bug else 0), check
    assert (check["lost"] > 0) == bug and check["accepted"] > 100
