"""Disks that are full, read-only, closed to us or failing.

Below the reserve submits are refused and everything else goes on; a disk that is really full, or that fails, ends the router
(status 74) with nothing acknowledged that is not safe. The small disk is a tmpfs, so these tests need root (or a user namespace
that may mount).
"""
import os
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

import polls
from conftest import BIN, SLOW, run, wait_until
from power import Power
from rawmqtt import PUBACK, Device
from replicas import ROUTERS, leaders
from small_disk import MIB, RESERVE, disk  # noqa: F401
from traffic import await_acknowledged, compare, drain, drain_all, people, start_senders

CREATE, IO, CONFIG = 73, 74, 78
FULL = "wardpost_router_disk_reserve_reached"
LOOK_S = 1.2  # after the metric the reactors have seen it too, on a busy machine as well


class Router:
    """The router as a child of this process, so that its exit code can be seen. Its log is not on the small disk."""

    def __init__(self, playground, log):
        self.playground, self.log_path = playground, log
        with log.open("a") as file:
            self.process = subprocess.Popen([BIN / "wardpost-router", "--config", playground.dir / "router-1/router.yaml"],
                                            stdin=subprocess.DEVNULL, stdout=file, stderr=file)
        wait_until(self.ready, 30, "ready")

    def ready(self):
        assert self.process.poll() is None, self.log_path.read_text()
        try:
            return self.playground.page("router-1", "/readyz")[0] == 200
        except OSError:
            return False

    def wait(self, timeout_s=30):
        return self.process.wait(timeout_s * SLOW)

    def end(self):
        self.process.kill()
        self.process.wait()


# -- the reserve


@pytest.mark.full
def test_reserve_reached_and_left(disk):
    playground = disk.playground
    alice, bob = playground.add_person("alice"), playground.add_person("bob")
    assert playground.metric("router-1", FULL) == 0
    with Device(playground.endpoint(), *alice) as sender:
        for i in range(20):
            assert sender.publish("bob", f"before {i}").code == 0
        disk.fill(RESERVE // 2)
        wait_until(lambda: playground.metric("router-1", FULL) == 1, what="the reserve is reached")
        pid = playground.pid("router-1")
        time.sleep(LOOK_S)

        for i in range(10):  # every submit, not only the first
            answer = sender.publish("bob", f"refused {i}")
            assert answer.code == 0x97 and answer.user("wp-error") == "disk-full", answer
        with Device(playground.endpoint(), *bob) as receiver:  # what was accepted is delivered, its cursor moves
            receiver.subscribe()
            assert [receiver.take().payload.decode() for _ in range(20)] == [f"before {i}" for i in range(20)]
        assert drain(playground, bob) == []
        playground.ctl("device", "lock", "bob/phone")  # a phone may be lost just now
        playground.ctl("device", "unlock", "bob/phone")
        assert "device lock" in playground.ctl("audit", "show").stdout
        assert playground.metric("router-1", "wardpost_router_disk_free_bytes") < RESERVE
        assert playground.metric("router-1", "wardpost_router_refused_total") >= 10
        assert playground.page("router-1", "/livez")[0] == 200

        disk.clear()
        wait_until(lambda: playground.metric("router-1", FULL) == 0, what="the reserve is free again")
        wait_until(lambda: sender.publish("bob", "after").code == 0, what="submits again")  # on the same connection
    assert [payload for _, payload, _ in drain(playground, bob)] == ["after"]
    assert playground.pid("router-1") == pid
    log = playground.log("router-1")
    assert log.count("event=disk_reserve_reached") == 1 and log.count("event=disk_reserve_free") == 1


@pytest.mark.full
def test_a_full_disk_is_told_beside_full_memory(disk):
    """Each needs a hand of its own."""
    playground = disk.playground
    playground.down()
    playground.configure("router-1", {"limits.queue_memory_bytes": 1000})
    playground.up()

    def alarms():
        return {alarm["alarm"] for alarm in polls.alarms(playground)}

    alice, bob = playground.add_person("alice"), playground.add_person("bob")
    with Device(playground.endpoint(), *alice) as sender:
        wait_until(lambda: sender.publish("bob", "fills memory").code == 0x97, what="the bound of memory")
    wait_until(lambda: alarms() == {"memory-full", "pages-refused"}, what="the alarm of memory alone")
    disk.fill(RESERVE // 2)
    wait_until(lambda: alarms() == {"memory-full", "disk-full", "pages-refused"}, what="both alarms")
    result = playground.ctl("cluster", "status", "--check", check=2).stdout
    assert result.startswith("WARDPOST CRITICAL - ") and "Critical: disk-full: " in result
    drain(playground, bob)
    wait_until(lambda: alarms() == {"disk-full", "pages-refused"}, what="the alarm of the disk alone")


def test_reserve_does_not_flap(disk):
    """Left only with half as much again: a message more or less does not decide."""
    playground = disk.playground
    disk.fill(RESERVE - MIB)
    wait_until(lambda: playground.metric("router-1", FULL) == 1, what="the reserve is reached")
    disk.give_back(RESERVE // 4)
    time.sleep(0.6 * SLOW)
    assert disk.free() > RESERVE
    assert playground.metric("router-1", FULL) == 1
    disk.clear()
    wait_until(lambda: playground.metric("router-1", FULL) == 0, what="the reserve is free again")


@pytest.mark.full
def test_restart_below_the_reserve(disk):
    """A router that starts so delivers and refuses, as if it had never been down."""
    playground = disk.playground
    alice, bob = playground.add_person("alice"), playground.add_person("bob")
    with Device(playground.endpoint(), *alice) as sender:
        assert sender.publish("bob", "before").code == 0
    disk.fill(RESERVE // 2)
    playground.restart("router-1")
    time.sleep(LOOK_S)
    with Device(playground.endpoint(), *alice) as sender:
        assert sender.publish("bob", "refused").code == 0x97
    assert [payload for _, payload, _ in drain(playground, bob)] == ["before"]


def test_load_runs_into_the_reserve_and_out(disk):
    """Refused messages are sent again until there is room; nothing is lost.

    One at a time: who pipelines behind a message that is refused may see the next one accepted, and then the order is his.
    """
    playground = disk.playground
    sending, receiving = people(playground, 2, 2)
    senders = start_senders(playground, sending, receiving, window=1)
    for _ in range(2):
        time.sleep(0.3 * SLOW)
        disk.fill(RESERVE // 2)
        wait_until(lambda: playground.metric("router-1", FULL) == 1, what="the reserve is reached")
        time.sleep(0.2)
        disk.clear()
        wait_until(lambda: playground.metric("router-1", FULL) == 0, what="the reserve is free again")
    await_acknowledged(senders, 50)
    for sender in senders:
        sender.finish()
    assert compare(senders, drain_all(playground, receiving)) > 50
    assert playground.log("router-1").count("event=started") == 1


# -- no space at all


def test_full_disk_under_load(disk, tmp_path):
    """The rest of the disk is gone at once: status 74, and with room again everything acknowledged is there."""
    playground = disk.playground
    sending, receiving = people(playground, 3, 3)
    playground.kill("router-1", "TERM")
    log = tmp_path / "router.log"
    router = Router(playground, log)
    try:
        senders = start_senders(playground, sending, receiving)
        wait_until(lambda: sum(len(sender.acknowledged) for sender in senders) > 50, what="load")
        disk.fill(0)
        code = router.wait()
    finally:
        router.end()
    text = log.read_text()
    assert code == IO, text
    assert re.search(r"event=(storage_failed|router_failed) exit=74 text=.*No space left on device", text), text
    disk.clear()
    playground.start("router-1")
    for sender in senders:
        sender.finish()
    acknowledged = compare(senders, drain_all(playground, receiving))
    print(f"{acknowledged} acknowledged messages, 0 lost")
    assert acknowledged > 50


@pytest.mark.full
def test_start_on_a_full_disk(disk):
    playground = disk.playground
    bob = playground.add_person("bob")
    playground.kill("router-1")
    disk.fill(0)
    done = run("wardpost-router", "--config", playground.dir / "router-1/router.yaml", timeout_s=30)
    assert done.returncode == IO, done.stderr
    assert "No space left on device" in done.stderr and str(playground.dir / "router-1/data") in done.stderr
    disk.clear()
    playground.start("router-1")
    assert drain(playground, bob) == []


# -- a disk that fails


def test_failed_sync(make_playground):
    """fsync that fails once may have lost what it covered, and says so only once: no second try, no acknowledgement."""
    playground = make_playground(start=False)
    power = Power(playground)
    power.on()
    playground.up()
    sending, receiving = people(playground, 2, 2)
    power.cut()
    power.environment = {"WP_POWERCUT_FAIL_SYNC": 40, "WP_POWERCUT_FAIL_NAME": ".log"}
    power.on()
    senders = start_senders(playground, sending, receiving)
    wait_until(lambda: polls.node_state(playground, "router-1") == "down", 30, "the end of the router")
    assert re.search(r"event=(storage_failed|router_failed) exit=74 text=.*Input/output error", playground.log("router-1"))
    power.environment = {}
    power.restore()
    power.on()
    await_acknowledged(senders, 10)
    for sender in senders:
        sender.finish()
    assert compare(senders, drain_all(playground, receiving)) > 10


# -- one disk of three


def led_by_others(cluster):
    return len(found := leaders(cluster)) == 8 and "router-1" not in found.values()


def may_hang(cluster, router="router-1", **environment):
    """Starts the router anew; its disk hangs while the returned file is there."""
    cluster.kill(router, signal="TERM")
    power = Power(cluster, node=router)
    hang = cluster.dir / "hang"
    power.environment = {"WP_POWERCUT_STALL": hang, **environment}
    power.on()
    return hang


@pytest.mark.full
def test_a_disk_that_hangs_gives_its_shards_to_others(make_playground):
    """Its router goes on and answers everybody, so nobody else would notice."""
    cluster = make_playground("--routers", "3")
    (sender,), receiving = people(cluster, 1, 16)
    hang = may_hang(cluster)
    wait_until(lambda: "router-1" in leaders(cluster).values(), 60, "router-1 to lead again")
    with Device(cluster.endpoint(), *sender) as device:
        hang.touch()
        for receiver in receiving:
            device.submit(receiver[0].split("/")[0], "on its way")
    wait_until(lambda: led_by_others(cluster), 20, "other leaders")
    wait_until(lambda: cluster.metric("router-1", "wardpost_router_disk_stalled") == 1, what="the alarm")
    with Device(cluster.endpoint(), *sender) as device:
        for receiver in receiving:
            assert device.publish(receiver[0].split("/")[0], "accepted").code == 0
    hang.unlink()
    for received in drain_all(cluster, receiving).values():
        assert [payload for _, payload, _ in received][-1] == "accepted"


def hang_after_election(cluster, hang):
    """Moves shard 1 to router-1. Returns whether the disk hung between the election and the first entry."""
    def seen_by(router):
        return next(row for row in cluster.admin("GET", "/v1/status", node=router)["shards"] if row["shard"] == 1)

    def only_elected():
        return seen_by("router-2")["leader"] == "router-1" and seen_by("router-1")["role"] != "leader"

    cluster.ctl("shard", "transfer", "1", "router-2", check=None)
    with ThreadPoolExecutor() as pool:
        transfer = pool.submit(cluster.ctl, "shard", "transfer", "1", "router-1", check=None)
        while not transfer.done() and not only_elected():
            time.sleep(0.005)
        hang.touch()
        time.sleep(1)
        if only_elected():
            return True
        hang.unlink()
        return False


@pytest.mark.full
def test_a_disk_that_hangs_just_after_an_election_gives_up_that_shard(make_playground):
    """The winner cannot serve before its first entry is on disk, but its heartbeats prevent another election."""
    cluster = make_playground("--routers", "3")
    (sender,), receiving = people(cluster, 1, 16)
    hang = may_hang(cluster, WP_POWERCUT_SLOW_MS=80)
    wait_until(lambda: hang_after_election(cluster, hang), 90, "a hang just after the election")
    wait_until(lambda: led_by_others(cluster), 20, "other leaders")
    with Device(cluster.endpoint(), *sender) as device:
        for receiver in receiving:
            assert device.publish(receiver[0].split("/")[0], "accepted").code == 0
    hang.unlink()
    wait_until(lambda: cluster.admin("GET", "/v1/cluster")["safe"], 60, "router-1 to catch up")


@pytest.mark.full
@pytest.mark.parametrize("others", ("one is down", "all hang"))
def test_a_disk_that_hangs_keeps_what_needs_it(make_playground, others):
    """A new leader would wait for the same disk, or for one that is no better."""
    cluster = make_playground("--routers", "3")
    (sender,), receiving = people(cluster, 1, 16)
    hang = may_hang(cluster)
    if others == "all hang":
        for router in ROUTERS[1:]:
            wait_until(lambda: len(leaders(cluster)) == 8, 60, "leaders")
            may_hang(cluster, router)
    else:
        wait_until(lambda: "router-1" in leaders(cluster).values(), 60, "router-1 to lead again")
        cluster.kill("router-3")
    wait_until(lambda: len(leaders(cluster)) == 8 and "router-1" in leaders(cluster).values(), 60, "leaders")
    with Device(cluster.endpoint(), *sender) as device:
        hang.touch()
        for receiver in receiving:
            device.submit(receiver[0].split("/")[0], "on its way")
    wait_until(lambda: cluster.metric("router-1", "wardpost_router_disk_stalled") == 1, 20, "the alarm")
    time.sleep(4)  # after 1.5 s it would give them away
    assert "router-1" in leaders(cluster).values()
    hang.unlink()
    with Device(cluster.endpoint(), *sender) as device:
        for receiver in receiving:
            assert device.publish(receiver[0].split("/")[0], "accepted").code == 0
    assert not any("reason=disk-stalled" in cluster.log(router) for router in ROUTERS)


def test_a_full_disk_gives_its_shards_to_others(make_playground):
    """Two of three have space: everything is accepted."""
    cluster = make_playground("--routers", "3", settings={"router-1": {"storage.disk_reserve_bytes": 1 << 50}})
    wait_until(lambda: led_by_others(cluster), 30, "other leaders")
    (sender,), receiving = people(cluster, 1, 16)
    with Device(cluster.endpoint(), *sender) as device:
        for receiver in receiving:
            assert device.publish(receiver[0].split("/")[0], "accepted").code == 0
    wait_until(lambda: cluster.metric("router-1", FULL) == 1, what="the alarm")


@pytest.mark.full
def test_a_disk_that_hangs_leads_nothing_though_all_are_full(make_playground):
    cluster = make_playground("--routers", "3", settings={router: {"storage.disk_reserve_bytes": 1 << 50} for router in ROUTERS})
    hang = may_hang(cluster)
    wait_until(lambda: cluster.ctl("shard", "transfer", 1, "router-1", check=None).returncode == 0, 20, "router-1 to be there")
    wait_until(lambda: leaders(cluster).get(1) == "router-1", 20, "router-1 to lead")
    leader = wait_until(lambda: leaders(cluster).get(2), 20, "a leader of shard 2")
    hang.touch()
    cluster.ctl("shard", "transfer", 2, "router-3" if leader == "router-2" else "router-2")  # a term to be written
    wait_until(lambda: led_by_others(cluster), 20, "other leaders")
    hang.unlink()


@pytest.mark.full
def test_the_router_with_the_least_memory_bounds_its_shards(make_playground):
    """Whoever leads them: its copies hold as much as those of the others."""
    cluster = make_playground("--routers", "3", settings={"router-1": {"limits.queue_memory_bytes": 1000}})
    (sender,), receiving = people(cluster, 1, 16)
    users = [receiver[0].split("/")[0] for receiver in receiving]

    def knows(router):
        return "memory-full" in [alarm["alarm"] for alarm in cluster.admin("GET", "/v1/cluster", node=router)["alarms"]]

    with Device(cluster.endpoint(), *sender) as device:
        # About ten messages reach the bound. It is checked once a second, which may be before the last ones.
        codes = [device.publish(user, "accepted").code for user in users]
        assert codes[:8] == [0] * 8 and set(codes) <= {0, 0x97}
        wait_until(lambda: cluster.metric("router-1", "wardpost_router_memory_bound_reached") == 1, what="the bound")
        wait_until(lambda: all(map(knows, ROUTERS)), 30, "the others hear of it")
        time.sleep(2 * LOOK_S)  # Each of their reactors is told separately, once a second.
        assert [device.publish(user, "refused").code for user in users] == [0x97] * 16
        assert [[payload for _, payload, _ in got] for got in drain_all(cluster, receiving).values()] == [
            ["accepted"] if code == 0 else [] for code in codes]
        for user in users:  # These expire, because they too can reach the bound.
            wait_until(lambda: device.publish(user, "after", extra=[(0x02, 2)]).code == 0, 30, "submits again")


# -- a disk that is closed to us


def unprivileged(*words):
    """The router without the right to pass by the modes of files."""
    drop = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []
    return subprocess.run([*drop, BIN / "wardpost-router", *map(str, words)], capture_output=True, text=True, timeout=30 * SLOW,
                          stdin=subprocess.DEVNULL, check=False)


def test_read_only_file_system(disk):
    playground = disk.playground
    playground.down()
    disk.remount("ro")
    done = run("wardpost-router", "--config", playground.dir / "router-1/router.yaml", timeout_s=30)
    assert done.returncode == CREATE, done.stderr
    assert "Read-only file system" in done.stderr and str(playground.dir / "router-1/data") in done.stderr


def test_folder_that_may_not_be_written(playground):
    playground.down()
    data = playground.dir / "router-1/data"
    config = playground.dir / "router-1/router.yaml"
    for path, mode in ((data, 0o500), (data / "LOCK", 0o400), (data / "facts", 0o000), (data / "log", 0o500),
                       (next((data / "state").glob("*.sst")), 0o000)):
        before = path.stat().st_mode
        path.chmod(mode)
        done = unprivileged("--config", config)
        path.chmod(before)
        assert done.returncode == CREATE, (path, done.returncode, done.stderr)
        assert "Permission denied" in done.stderr and str(data) in done.stderr, (path, done.stderr)
        assert len(done.stderr.splitlines()) == 1
    playground.up()


def test_data_directory_that_cannot_be_made(playground):
    playground.down()
    (playground.dir / "closed").mkdir(mode=0o500)
    (playground.dir / "file").write_text("")
    for data, code, told in (("closed/data", CREATE, "Permission denied"), ("file/data", CREATE, "Not a directory"),
                             ("file", IO, "Not a directory")):
        playground.configure("router-1", {"data": f"'{playground.dir / data}'"})
        done = unprivileged("--config", playground.dir / "router-1/router.yaml")
        assert done.returncode == code and told in done.stderr and str(playground.dir / data) in done.stderr, done.stderr
    (playground.dir / "closed").chmod(0o700)


def test_memory_is_no_disk(disk):
    """A data directory on tmpfs is refused unless somebody says that he knows."""
    playground = disk.playground
    playground.down()
    playground.configure("router-1", {"storage.allow_volatile": False})
    done = run("wardpost-router", "--config", playground.dir / "router-1/router.yaml", timeout_s=30)
    assert done.returncode == CONFIG and "tmpfs" in done.stderr and "power cut" in done.stderr
