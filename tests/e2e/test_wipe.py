"""What a wipe promises: afterwards nobody opens what the device stored, with the right PIN, a copy of its home and the disks of all
routers. Before it, the right PIN does."""
import concurrent.futures
import os
import shutil
import struct
import subprocess

import pytest

import polls
from conftest import BIN, SLOW, run, wait_until
from crowd import crowd
from rawdevice import ask, pack
from replicas import await_loss

PIN = "2468"
ALONE_S = 3
REFUSED, DOWN, TEMPORARY, DENIED, CONFIG = 65, 69, 75, 77, 78


def wardpost(home, *words, pin=None, check=0):
    """`wardpost` of this home; a PIN is given through a pipe."""
    options = {}
    if pin is not None:
        reader, writer = os.pipe()
        os.write(writer, (pin + "\n").encode())
        os.close(writer)
        options = {"env": {**os.environ, "WARDPOST_PIN_FD": str(reader)}, "pass_fds": (reader,)}
    try:
        return run("wardpost", "--home", home, *words, check=check, **options)
    finally:
        if pin is not None:
            os.close(reader)


@pytest.fixture
def phone(tmp_path):
    homes = []

    def make(cluster, user, pin=PIN):
        home = tmp_path / user
        homes.append(home)
        link = cluster.ctl_json("enrol", user)["link"]
        wardpost(home, "enrol", link, "--device", "phone", *(["--pin"] if pin else []), pin=pin)
        return home

    yield make
    for home in homes + [path for path in tmp_path.iterdir() if path.is_dir()]:
        run("wardpost", "--home", home, "stop", check=None)


def opens(home, pin):
    """Whether the messages of this home can be read by an agent that has to open them."""
    wardpost(home, "stop", check=None)
    done = wardpost(home, "chats", pin=pin, check=None)
    wardpost(home, "stop", check=None)
    return done.returncode == 0


def slots(cluster, node):
    """The slots in use of a router's vault."""
    vault = (cluster.dir / node / "data.vault").read_bytes()
    return [vault[i:i + 128] for i in range(0, len(vault), 128) if vault[i:i + 4] == b"WPV1"]


def holding(cluster, sealed):
    """Files of the playground that hold one of these sealed shares: each opens with cluster.key."""
    return [path for path in cluster.dir.rglob("*") if path.is_file() and any(one in path.read_bytes() for one in sealed)]


def test_after_a_wipe_nothing_opens_what_was_stored(make_playground, phone, tmp_path):
    cluster = make_playground("--routers", "3")
    cluster.ctl("cluster", "await-safe")
    bob = phone(cluster, "bob")
    assert opens(bob, PIN)
    shutil.copytree(bob, tmp_path / "copy", ignore=shutil.ignore_patterns("*.sock"))
    assert opens(tmp_path / "copy", PIN)  # so the copy is a good one

    wait_until(lambda: all(slots(cluster, f"router-{i}") for i in (1, 2, 3)), 60, "a share in each vault")
    sealed = [slots(cluster, f"router-{i}")[0][48:112] for i in (1, 2, 3)]
    assert len(holding(cluster, sealed)) == 3
    cluster.kill("router-3")
    await_loss(cluster, "router-3")
    wipe = ("device", "wipe", "bob/phone", "--yes", "--timeout", "5")  # a busy disk may take longer: "run this command again to check"
    wait_until(lambda: "erased on 2 of 3 routers, router-3 pending" in cluster.ctl(*wipe, check=TEMPORARY).stderr, 60, "the wipe on two routers")
    cluster.start("router-3")
    for router in ("router-1", "router-2", "router-3"):  # each by its socket, as on its machine: one of them leads
        done = run("wardpostctl", "--socket", cluster.node(router)["socket"], "device", "wipe", "bob/phone", check=0)
        assert "erased on 3 of 3" in done.stdout
    assert not opens(bob, PIN) and not opens(tmp_path / "copy", PIN)
    assert holding(cluster, sealed) == []

    cluster.down()
    cluster.up()
    cluster.ctl("cluster", "await-safe")
    assert not opens(tmp_path / "copy", PIN)
    cluster.ctl("device", "unlock", "bob/phone", check=REFUSED)


@pytest.mark.full
def test_a_share_reaches_a_router_that_was_away_or_lost_its_vault(make_playground, phone):
    cluster = make_playground("--routers", "3")
    cluster.ctl("cluster", "await-safe")
    cluster.kill("router-2")
    home = phone(cluster, "bob")
    cluster.start("router-2")
    cluster.kill("router-1")
    (cluster.dir / "router-1/data.vault").unlink()
    cluster.start("router-1")
    wait_until(lambda: polls.cluster_view(cluster)["safe"], 60, what="all in step")
    wait_until(lambda: [len(slots(cluster, f"router-{i}")) for i in (1, 2, 3)] == [1, 1, 1], timeout_s=60, what="a share in each vault")
    assert opens(home, PIN)


def shards_of(cluster, node):
    """Number of the shard of each share that a router keeps."""
    return [struct.unpack("<I", slot[8:12])[0] for slot in slots(cluster, node)]


@pytest.mark.full
def test_a_replica_counts_when_it_has_all_shares(make_playground):
    """Else the last router that has them could go while they are copied."""
    cluster = make_playground("--routers", "3", "--shards", "2")
    cluster.ctl("cluster", "await-safe")
    for row in cluster.ctl_json("shard", "list")["shards"]:
        if row["shard"] > 0:  # pins the leader: these devices do not retry when leadership is rebalanced
            cluster.admin("POST", f"/v1/shards/{row['shard']}/transfer", {"to": row["leader"]}, node=row["leader"])

    def keep(device):
        with device.connect() as connection:
            taken, answer = ask(connection, "share", pack((1, os.urandom(32))))
            assert answer and len(answer.payload) > 32, taken.user("wp-error")
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(keep, crowd(cluster, [f"p{i:03}" for i in range(400)]).values()))
    cluster.ctl("playground", "router-add", "--wait", "--timeout", str(120 * SLOW), timeout_s=150 * SLOW)
    taken = shards_of(cluster, "router-4")
    kept = max((shards_of(cluster, f"router-{i}") for i in (1, 2, 3)), key=lambda shards: shards.count(taken[0]))
    assert len(taken) == kept.count(taken[0]) > 100


@pytest.mark.full
def test_a_shard_moves_although_a_share_is_lost_and_a_router_has_no_vault(make_playground, phone):
    cluster = make_playground("--routers", "3", "--shards", "2")
    cluster.ctl("cluster", "await-safe")
    phone(cluster, "bob")
    cluster.down()
    for i in (1, 2, 3):
        (cluster.dir / f"router-{i}/data.vault").unlink()
    (cluster.dir / "router-1/data.vault").mkdir()
    cluster.up()
    cluster.ctl("playground", "router-add", "--wait", timeout_s=90 * SLOW)
    cluster.ctl("node", "drain", "router-1", "--wait", timeout_s=90 * SLOW)


@pytest.mark.full
@pytest.mark.parametrize("removed", (False, True))
def test_a_router_that_a_shard_left_keeps_no_share_of_it(make_playground, phone, removed):
    """Also when it was off, and the device was wiped, or removed too, meanwhile. The others do not take it back."""
    cluster = make_playground("--routers", "3", "--shards", "2")
    cluster.ctl("cluster", "await-safe")
    phone(cluster, "bob")
    shard, = shards_of(cluster, "router-1")
    cluster.ctl("playground", "router-add", "--wait", timeout_s=90 * SLOW)
    row = next(row for row in cluster.ctl_json("shard", "list")["shards"] if row["shard"] == shard)
    other = next(node for node in ("router-1", "router-2", "router-3", "router-4") if node not in row["wanted"])
    wait_until(lambda: not slots(cluster, other), 60, "nothing is kept by who has no replica")
    off = next(node for node in row["wanted"] if node != row["leader"])
    cluster.kill(off)
    cluster.ctl("shard", "move", str(shard), off, other, "--wait", timeout_s=90 * SLOW)
    assert "erased on 3 of 3" in cluster.ctl("device", "wipe", "bob/phone", "--yes").stdout
    assert shards_of(cluster, off) == [shard]
    members = [other] + [node for node in row["wanted"] if node != off]
    if removed:
        cluster.ctl("device", "revoke", "bob/phone")
        wait_until(lambda: not any(slots(cluster, node) for node in members), 60, "the device is forgotten")
    kept = [slots(cluster, node) for node in members]
    cluster.start(off)
    wait_until(lambda: not slots(cluster, off), 60, "the share is gone")
    assert [slots(cluster, node) for node in members] == kept


@pytest.mark.full
def test_a_share_outlives_a_time_without_a_majority(make_playground, phone):
    """A router that starts alone does not know yet what was committed before: it must not take the share for one that nobody needs."""
    cluster = make_playground("--routers", "3")
    cluster.ctl("cluster", "await-safe")
    home = phone(cluster, "bob")
    for node in ("router-1", "router-2", "router-3"):
        cluster.kill(node)
    for node in ("router-1", "router-2", "router-3"):  # each alone for a while, which ends with a refusal
        cluster.ctl("playground", "start", "--node", node, "--timeout", ALONE_S, check=DOWN)
        assert len(slots(cluster, node)) == 1
    cluster.down()
    cluster.up()
    cluster.ctl("cluster", "await-safe")
    assert opens(home, PIN)


@pytest.mark.full
def test_a_router_with_another_key_leaves_the_shares_alone(make_playground, phone):
    """Somebody begins a new cluster beside the vault of an old one."""
    cluster = make_playground()
    home = phone(cluster, "bob")
    cluster.kill("router-1")
    (cluster.dir / "router-1/data").rename(cluster.dir / "kept")
    key = (cluster.dir / "cluster.key").read_text()
    (cluster.dir / "cluster.key").write_text("ab" * 32 + "\n")
    done = run("wardpost-router", "--config", cluster.dir / "router-1/router.yaml", check=CONFIG)
    assert "kept under another cluster key" in done.stderr and "router-1/data.vault" in done.stderr
    (cluster.dir / "cluster.key").write_text(key)
    shutil.rmtree(cluster.dir / "router-1/data")
    (cluster.dir / "kept").rename(cluster.dir / "router-1/data")
    cluster.start("router-1")
    assert opens(home, PIN)


def locked(cluster):
    """The administrator locks the device, which has not heard of it."""
    assert "not yet confirmed by the device" in cluster.ctl("device", "lock", "bob/phone").stdout


def confirmed(cluster):
    return polls.devices(cluster, "bob")[0]["confirmed_ms"]


@pytest.mark.full
@pytest.mark.parametrize("skew_ms", (0, -3600000, 3600000))
def test_a_device_whose_store_was_closed_confirms_its_lock_after_the_next_pin(make_playground, phone, monkeypatch, skew_ms):
    """Also one whose clock is an hour wrong."""
    cluster = make_playground()
    home = phone(cluster, "bob")
    wardpost(home, "stop")
    monkeypatch.setenv("WARDPOST_CLOCK_SKEW_MS", str(skew_ms))
    wardpost(home, "status")  # an agent with a closed store: it is not connected
    monkeypatch.delenv("WARDPOST_CLOCK_SKEW_MS")
    locked(cluster)
    assert "locked" in wardpost(home, "chats", pin=PIN, check=DENIED).stderr
    wait_until(lambda: confirmed(cluster), what="the confirmation")
    cluster.ctl("device", "unlock", "bob/phone")
    wardpost(home, "chats", pin=PIN)


@pytest.mark.full
def test_an_agent_that_was_started_with_the_pin_confirms_the_lock(make_playground, phone):
    cluster = make_playground()
    home = phone(cluster, "bob")
    wardpost(home, "stop")
    locked(cluster)
    reader, writer = os.pipe()
    os.write(writer, (PIN + "\n").encode())
    os.close(writer)
    with subprocess.Popen([BIN / "wardpost", "--home", home, "agent"], env={**os.environ, "WARDPOST_PIN_FD": str(reader)},
                          pass_fds=(reader,), stdout=subprocess.PIPE, text=True) as agent:
        os.close(reader)
        assert agent.stdout.readline() == "ready\n"
        wait_until(lambda: confirmed(cluster), what="the confirmation")
        wardpost(home, "stop")


@pytest.mark.full
def test_a_removed_device_without_a_pin_stays_closed(make_playground, phone):
    """Also when the next agent has no network."""
    cluster = make_playground()
    home = phone(cluster, "bob", pin=None)
    wardpost(home, "chats")
    cluster.ctl("device", "revoke", "bob/phone")
    wait_until(lambda: wardpost(home, "chats", check=None).returncode == DENIED, what="the refusal")
    wardpost(home, "stop")
    cluster.down()
    for _ in range(2):
        assert "removed" in wardpost(home, "chats", check=DENIED).stderr
        wardpost(home, "stop")


@pytest.mark.full
def test_a_backup_that_is_put_back_closes_newer_devices_until_the_newer_data_is_back(make_playground, phone):
    size = ("--shards", "1", "--reactors", "1")  # a shard without users says unknown-device
    cluster = make_playground(*size)
    data, older, newer = (cluster.dir / "router-1" / name for name in ("data", "older", "newer"))
    bob = phone(cluster, "bob")
    cluster.down()
    shutil.copytree(data, older)
    cluster.up(*size)
    carla, dora = phone(cluster, "carla"), phone(cluster, "dora", pin=None)
    cluster.down()
    data.rename(newer)
    older.rename(data)
    cluster.up(*size)
    assert opens(bob, PIN)
    assert "removed" in wardpost(carla, "chats", pin=PIN, check=DENIED).stderr
    wait_until(lambda: "removed" in wardpost(dora, "chats", check=None).stderr, what="the refusal")
    cluster.down()
    data.rename(older)
    newer.rename(data)
    cluster.up(*size)
    assert opens(carla, PIN)
    wait_until(lambda: wardpost(dora, "chats", check=None).returncode == 0, 60, what="the store is open")


@pytest.mark.full
def test_ten_wrong_pins_lock_the_device(make_playground, phone):
    cluster = make_playground()
    home = phone(cluster, "bob")
    for _ in range(10):
        assert not opens(home, "1357")
    assert cluster.ctl_json("device", "list", "bob")["devices"][0]["locked"]
    assert not opens(home, PIN)
    cluster.ctl("device", "unlock", "bob/phone")
    assert opens(home, PIN)


def test_two_administrators_must_want_it(make_playground, phone):
    cluster = make_playground()
    home = phone(cluster, "bob")
    done = cluster.ctl("device", "wipe", "bob/phone", check=TEMPORARY)
    assert 'a second administrator (not "' in done.stderr
    assert opens(home, PIN)
