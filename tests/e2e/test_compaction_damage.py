"""Damage in a block that only a compaction reads stops the router, and its next start rebuilds it."""
import re

import polls
from catchup import check_digests
from conftest import wait_until
from rawmqtt import PUBACK, Device
from traffic import drain

VICTIM = "router-3"
# 768 KiB of writes start a flush, and two flushes a compaction.
SMALL = {"storage.write_buffer_bytes": 1 << 20, "storage.compaction_bytes_max": 4 << 20}


def test_corruption_found_by_a_compaction_exits_65_and_is_rebuilt(make_playground):
    cluster = make_playground("--routers", "3", settings={VICTIM: SMALL})
    sender, receiver = cluster.add_person("lab"), cluster.add_person("pump")
    data = cluster.dir / VICTIM / "data"
    sent = []

    def send(count, repeats):
        with Device(cluster.endpoint(), *sender) as device:
            for _ in range(count):
                sent.append(f"body-{len(sent):04}." * repeats)
                device.submit("pump", sent[-1])
                assert device.wait(PUBACK).code == 0

    def down():
        return polls.node_state(cluster, VICTIM) == "down"

    def flush():
        """A router first flushes after a random amount, so only a new file shows that it has done so."""
        before = set(data.glob("state/*.blob"))
        send(30, 3000)
        wait_until(lambda: set(data.glob("state/*.blob")) - before or down(), 30, "a flush")

    send(300, 10)  # Small bodies stay in the tables. Compactions do not read the others.
    cluster.ctl("cluster", "await-safe", "--timeout", "60", timeout_s=90)
    check_digests(cluster)  # A replica that is in sync may still lack 1,000 entries.
    cluster.kill(VICTIM, signal="TERM")
    table = next(path for path in data.glob("state/*.sst") if b"body-0150." in path.read_bytes())
    table.write_bytes(table.read_bytes().replace(b"body-0150.", b"body-0150!", 1))
    # Newer versions of RocksDB may compact, and find the damage, before the router is ready.
    cluster.ctl("playground", "start", "--node", VICTIM, check=None, timeout_s=120)
    flush()
    flush()  # The damaged table does not count towards the two if an earlier compaction wrote it.

    wait_until(down, 30, "the router exits")
    log = cluster.log(VICTIM)
    assert re.search(rf"event=(storage|router)_failed exit=65 text=.*Corruption: .*{table.name}", log), log
    cluster.start(VICTIM)
    assert len(list(data.parent.glob("data.damaged-*"))) == 1
    cluster.ctl("cluster", "await-safe", "--timeout", "90", timeout_s=120)
    cluster.kill("router-1")
    assert [payload for _, payload, _ in drain(cluster, receiver)] == sent
