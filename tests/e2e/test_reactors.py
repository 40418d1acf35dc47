"""A router's reactors: each has a ZeroMQ thread, and their number is the one that the cluster knows."""
import itertools
import pathlib
import re

import pytest

from rawmqtt import Device

REACTORS = 2
MESSAGES = 100


def person_on_each_reactor(playground):
    people = {}
    for name in (f"person-{number}" for number in itertools.count()):
        playground.add_person(name)
        users = playground.admin("GET", "/v1/users")["users"]
        shard = next(row["shard"] for row in users if row["user"] == name)
        people[(shard - 1) % REACTORS] = name
        if len(people) == REACTORS:
            return [people[reactor] for reactor in range(REACTORS)]


def io_thread_switches(playground):
    """Returns how often each of the router's ZeroMQ I/O threads has run, by the thread's number."""
    switches = {}
    for path in pathlib.Path(f"/proc/{playground.pid('router-1')}/task").glob("*/comm"):
        try:
            status = path.with_name("status").read_text()
        except (FileNotFoundError, ProcessLookupError):  # The thread of an admin request has ended.
            continue
        if name := re.search(r"ZMQbg/IO/(\d+)", status):
            switches[int(name[1])] = sum(map(int, re.findall(r"ctxt_switches:\s+(\d+)", status)))
    return switches


def test_each_reactor_has_its_own_zeromq_thread(playground):
    assert sorted(io_thread_switches(playground)) == list(range(REACTORS))
    with Device(playground.endpoint(), *playground.add_person("lab")) as lab:
        for reactor, person in enumerate(person_on_each_reactor(playground)):
            before = io_thread_switches(playground)[reactor]
            for _ in range(MESSAGES):
                assert lab.publish(person, "x").code == 0
            assert io_thread_switches(playground)[reactor] - before >= MESSAGES


@pytest.mark.full
def test_a_router_keeps_the_reactors_that_the_cluster_knows(playground):
    people = person_on_each_reactor(playground)
    playground.restart("router-1", signal="TERM")
    assert "reactors_differ" not in playground.log("router-1")
    path = playground.dir / "router-1/router.yaml"
    original = path.read_text()
    for reactors in 1, 4:
        path.write_text(original.replace("reactors: 2", f"reactors: {reactors}"))
        playground.restart("router-1", signal="TERM")
        assert f"reactors_differ file={reactors} cluster=2" in playground.log("router-1")
        playground.await_ready()
        with Device(playground.endpoint(), *playground.add_person(f"lab-{reactors}")) as lab:
            assert [lab.publish(person, "x").code for person in people] == [0, 0]
