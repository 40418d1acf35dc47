"""Partitions between real processes in network namespaces: the side with the majority goes on, the other acknowledges nothing,
healing needs no hand; nothing acknowledged is lost, order is kept, nothing is kept twice.

Every case: load through gateway-1, which stays with the majority, and one device at gateway-2; links are cut; within 4 s each
shard accepts a message again (through gateway-1); links are healed; each shard has one leader that all agree on, and load goes on.
"""
import itertools
import os
import random
import time

import pytest

from conftest import SLOW, counted, unused_path, wait_until
from netcluster import SHARDS, NetCluster
from netns import make_lab
from rawmqtt import PUBACK, Closed, Device
from service import Load, Probe, agreed, leader_of_most, obeys

# One cluster at a time: the bounds are of real time, and three clusters on two cores would test the machine.
pytestmark = pytest.mark.xdist_group("partitions")
SEED = int(os.environ.get("WP_SEED", time.time_ns() % 1_000_000))
GOES_ON_S = 4
HEALED_S = 10
CUT_S = 2.5  # how long a cut stays after the majority went on: long enough for anything wrong to be acknowledged


@pytest.fixture(scope="module")
def cluster(playground_folder, request):
    lab = make_lab()
    cluster = None
    try:
        cluster = NetCluster(unused_path(playground_folder, "net"), lab)
        cluster.up()
        yield cluster
    finally:
        if cluster:
            cluster.destroy(keep=request.session.testsfailed > 0)
        lab.close()


@pytest.fixture(autouse=True)
def healed_afterwards(cluster):
    """A case that fails leaves no cut behind for the next one."""
    yield
    cluster.lab.heal()


class Watch:
    """Devices at a gateway of the side that must be silent: attached before the cut, they submit during it. One for each shard, since
    a gateway answers the publishes of one device in their order: behind one that waits every other one would wait too."""

    def __init__(self, probe):
        self.probe, self.devices, self.acknowledged = probe, {}, []
        for shard, user in probe.recipients.items():
            self.devices[shard] = Device(probe.cluster.endpoint(gateway=probe.gateway), f"{user}/d", probe.secrets[f"{user}/d"])
            assert self.devices[shard].connack.code == 0
        self.submit_all()  # answered now, so that the silence later means something
        wait_until(lambda: self.listen(0.05) or len(self.acknowledged) == SHARDS, what="acknowledgements before the cut")
        self.acknowledged.clear()

    def submit_all(self):
        for shard, device in self.devices.items():
            device.submit(self.probe.recipients[shard], "from the other side")

    def listen(self, seconds):
        """Takes answers for so long; shards that acknowledged are kept."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for shard, device in self.devices.items():
                try:
                    packet = device.receive(0.002)
                except (TimeoutError, Closed, OSError):
                    continue
                if packet.kind == PUBACK and packet.code < 0x80:
                    self.acknowledged.append(shard)
            time.sleep(0.01)

    def close(self):
        for device in self.devices.values():
            device.close()


def healed(cluster, probe, load):
    cluster.lab.heal()
    before = load.count()
    took = probe.accepted(HEALED_S)
    wait_until(lambda: agreed(cluster), HEALED_S, "one leader for each shard")
    wait_until(lambda: load.count() > max(before, 100), 30, "load after healing")
    for router in cluster.routers:
        wait_until(lambda: obeys(cluster, router), HEALED_S, f"an operator's command through {router}")
    return took


def case(cluster, name, cut, silent=False):
    """One partition from start to end. `cut(victim)` cuts; `silent`: gateway-2 is on the side that must acknowledge nothing."""
    wait_until(lambda: agreed(cluster), 20, "a whole cluster")
    probe, load = Probe(cluster, "gateway-1", name), Load(cluster, name)
    watch = Watch(Probe(cluster, "gateway-2", name)) if silent else None
    victim = leader_of_most(cluster)
    cut(victim)
    if watch:
        watch.submit_all()
    took = probe.accepted(GOES_ON_S)
    if watch:
        watch.listen(CUT_S)
        watch.close()
    else:
        time.sleep(CUT_S)
    assert not watch or watch.acknowledged == []
    probe.accepted(HEALED_S)  # still, with the cut in place
    back = healed(cluster, probe, load)
    counted("partitions")
    acknowledged = load.finish()
    print(f"{name}: {victim} cut, went on after {took:.2f} s, after healing {back:.2f} s, {acknowledged} acknowledged, 0 lost")
    assert acknowledged > 100


def others(cluster, victim):
    return [router for router in cluster.routers if router != victim]


def test_leader_isolated(cluster):
    case(cluster, "isolated", cluster.lab.isolate)


def test_minority_with_a_gateway_acknowledges_nothing(cluster):
    case(cluster, "minority", lambda victim: cluster.lab.split(victim, "gateway-2"), silent=True)


@pytest.mark.full
def test_leader_that_hears_nobody(cluster):
    """Its messages arrive, so that nobody begins an election until it steps down by itself."""
    case(cluster, "deaf", lambda victim: [cluster.lab.cut_way(other, victim) for other in others(cluster, victim)])


@pytest.mark.full
def test_leader_that_nobody_hears(cluster):
    case(cluster, "mute", lambda victim: [cluster.lab.cut_way(victim, other) for other in others(cluster, victim)])


@pytest.mark.full
def test_pair_that_both_see_the_third(cluster):
    case(cluster, "pair", lambda victim: cluster.lab.cut(victim, others(cluster, victim)[SEED % 2]))


@pytest.mark.full
def test_link_that_flaps(cluster):
    print(f"WP_SEED={SEED}")
    generator = random.Random(SEED)

    def flap(victim):
        for _ in range(6):
            cluster.lab.isolate(victim)
            time.sleep(generator.uniform(0.1, 0.8))
            cluster.lab.heal()
            time.sleep(generator.uniform(0.1, 0.5))
        cluster.lab.isolate(victim)

    case(cluster, "flapping", flap)


@pytest.mark.full
def test_without_any_majority_nothing_is_acknowledged(cluster):
    """Each router alone; the gateways see all of them."""
    wait_until(lambda: agreed(cluster), 20, "a whole cluster")
    probe, load, watch = Probe(cluster, "gateway-1", "alone"), Load(cluster, "alone"), Watch(Probe(cluster, "gateway-2", "alone"))
    for one, other in itertools.combinations(cluster.routers, 2):
        cluster.lab.cut(one, other)
    before = [len(sender.sent) for sender in load.senders]  # these may have had their majority, and be answered at any time
    watch.submit_all()
    watch.listen(CUT_S)
    watch.close()
    assert watch.acknowledged == []
    for sender, count in zip(load.senders, before):
        assert not any(message in sender.acknowledged for message, _ in sender.sent[count:])
    healed(cluster, probe, load)
    counted("partitions")
    assert load.finish() > 100
