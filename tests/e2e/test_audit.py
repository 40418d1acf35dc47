"""The audit chain: every change by an administrator is there, with who and how it ended, on every router, and a changed record is noticed."""
import base64
import getpass
import hashlib
import itertools
import json
import shutil
import struct
import threading
import time

import pytest

from audit_log import Liar, shown
from conftest import SLOW, run, wait_until
from frozen import Frozen, thread_of
from rawdevice import Enrolled, Link, now_ms
from replicas import await_loss

REFUSED = 65


def test_each_change_is_recorded_with_who_and_outcome(playground):
    playground.ctl("user", "add", "alice")
    playground.ctl("user", "add", "alice", check=None)
    playground.ctl("device", "add", "alice/phone")
    playground.ctl("team", "add", "icu")
    playground.ctl("team", "member", "add", "icu", "alice")
    playground.ctl("team", "member", "remove", "icu", "alice")
    playground.ctl("policy", "set", "late_device", "oldest")
    playground.ctl("user", "list")  # reading is not recorded
    who = getpass.getuser()
    assert shown(playground) == [
        (who, "POST /v1/users", "user=alice", "ok"),
        (who, "POST /v1/users", "user=alice", "exists"),
        (who, "POST /v1/users", "alice/devices device=phone", "ok"),
        (who, "POST /v1/teams", "team=icu", "ok"),
        (who, "POST /v1/teams", "icu/members add=alice", "ok"),
        (who, "POST /v1/teams", "icu/members remove=alice", "ok"),
        (who, "POST /v1/policies", "late_device value=oldest", "ok"),
    ]
    table = [line.split(maxsplit=3)[3] for line in playground.ctl("audit", "show").stdout.splitlines()[1:]]
    assert [" ".join(line.split()) for line in table] == [
        "user add alice ok", "user add alice exists", "device add alice/phone ok", "team add icu ok", "team member add icu/alice ok",
        "team member remove icu/alice ok", "policy set late_device/oldest ok"]
    # One when it was asked for, one with its outcome.
    assert "14 records in 8 chains" in playground.ctl("audit", "verify").stdout
    playground.ctl("user", "limit", "alice", "--lanes", "stat")
    playground.ctl("node", "revive", "router-1")
    assert [" ".join(line.split()[3:]) for line in playground.ctl("audit", "show").stdout.splitlines()[-2:]] == [
        "user limit alice to= from= lanes=stat per_minute=0 ok", "node revive router-1 ok"]
    playground.ctl("user", "void-links", "alice")
    playground.admin("POST", "/v1/issuers/revoke", {}, check=400)
    playground.provision({"lab": []})
    named = {(row["what"], row["of"]) for row in playground.ctl_json("audit", "show")}
    assert {("user void-links", "alice"), ("ca revoke", ""), ("POST /v1/provision", "users=lab")} <= named


def test_a_record_cannot_be_made_to_look_like_another(playground):
    for user in ("lab", "alice"):
        playground.ctl("user", "add", user)
    playground.ctl("device", "add", "lab/old")
    playground.ctl("device", "lock", "lab/old")
    playground.admin("POST", "/v1/users/lab/devices", {"user": "old", "device": "lock"})
    playground.admin("POST", "/v1/users" + 260 * "/" + "lab/devices/old/unlock", {}, check=404)
    playground.admin("POST", "/v1/users", {"user": "My Secret 17"}, check=400)
    playground.admin("POST", "/v1/teams/icu/members", {"add": ["alice"], "remove": ["lab"]}, check=400)
    assert playground.ctl_json("device", "list", "lab")["devices"][0]["locked"]
    rows = [row[1:] for row in shown(playground)[3:]]
    assert rows == [
        ("POST /v1/users", "lab/devices/old/lock", "ok"),
        ("POST /v1/users", "lab/devices device=lock", "ok"),
        ("POST /v1/users", "user=?", "invalid"),
        ("POST /v1/teams", "icu/members add=alice remove=lab", "invalid")]


def test_no_name_is_hidden_behind_others(playground):
    names = [f"somebody-with-a-long-name-{i}" for i in range(100)]
    playground.provision({"lab": ["backdoor"], **{name: [] for name in names}})
    playground.ctl("team", "add", "icu")
    playground.admin("POST", "/v1/teams/icu/members", {"add": [*names[:1] * 50, *names]})
    rows = shown(playground)
    assert {row[3] for row in rows} == {"ok"}

    def listed(action, before):
        return [name for row in rows if row[1] == action and row[2] != "team=icu" for name in row[2].removeprefix(before).split(",")]
    assert sorted(listed("POST /v1/provision", "users=")) == sorted(["lab/backdoor", *names])
    assert sorted(listed("POST /v1/teams", "icu/members add=")) == sorted([*names[:1] * 50, *names])
    too_many = playground.admin("POST", "/v1/teams/icu/members", {"add": ["x" * 64] * 10000}, check=400)
    assert "nothing was changed" in too_many["message"]


@pytest.mark.full
def test_nothing_is_changed_that_cannot_be_recorded(make_playground):
    cluster = make_playground("--routers", "3")
    cluster.ctl("user", "add", "alice")
    cluster.ctl("device", "add", "alice/phone")
    cluster.ctl("device", "lock", "alice/phone")
    shard = cluster.ctl_json("user", "list")["users"][0]["shard"]
    cluster.ctl("shard", "transfer", str(shard), "router-1")
    others = ("router-2", "router-3")
    for router in others:
        cluster.kill(router, "STOP")
    refused = cluster.admin("POST", "/v1/users/alice/devices/phone/unlock", {}, check=503)
    assert "nothing was changed" in refused["message"]
    for router in others:
        cluster.kill(router, "CONT")
    numbers = itertools.count()  # An attempt that timed out may have added its user.
    wait_until(lambda: cluster.ctl("user", "add", f"bob-{next(numbers)}", check=None).returncode == 0, 60, "the majority is back")
    assert cluster.ctl_json("device", "list", "alice")["devices"][0]["locked"]


@pytest.mark.full
def test_a_lock_does_not_wait_for_a_slow_disk(playground):
    """Its record gets no answer in time; the device is locked all the same."""
    playground.ctl("user", "add", "alice")
    playground.ctl("device", "add", "alice/phone")
    lock = threading.Thread(target=lambda: run("wardpostctl", "--socket", playground.node("router-1")["socket"], "device", "lock", "alice/phone"))
    with Frozen(thread_of(playground.pid("router-1"), "wp-committer")):
        lock.start()
        time.sleep(6)
    lock.join()
    assert playground.ctl_json("device", "list", "alice")["devices"][0]["locked"]
    assert [row[2:] for row in shown(playground)[2:]] == [("alice/devices/phone/lock", "ok")]


def test_stolen_links_and_tokens_are_recorded_and_cannot_fill_the_chain(make_playground):
    playground = make_playground("--shards", "1", "--reactors", "1")  # a shard without users says unknown-device

    def tries(device, password, error, times=1):
        for _ in range(times):
            with device.connect(password) as connection:
                assert connection.connack.user("wp-error") == error

    links = {user: Link(playground.ctl_json("enrol", user)["link"]) for user in ("ann", "bob")}
    phone = Enrolled(links["ann"], "phone", playground.endpoint())
    with phone.connect(phone.enrolment()) as connection:
        assert connection.connack.code == 0
    thief = Enrolled(links["ann"], "tablet", playground.endpoint())
    tries(thief, thief.enrolment(), "link-used", times=3)
    token = phone.token()
    with phone.connect(token) as connection:
        assert connection.connack.code == 0
    tries(phone, token, "bad-credentials")
    tries(phone, phone.token(now_ms() - 3600_000), "clock")  # an older one
    for change, error in (({"user": "bob"}, "removed"), ({"user": "nobody"}, "removed"), ({"cluster": 1}, "bad-credentials")):  # ann's link
        link = Link.__new__(Link)
        link.__dict__ = {**links["ann"].__dict__, **change}
        other = Enrolled(link, "phone", playground.endpoint())
        tries(other, other.enrolment(), error)

    def refused():
        return sorted(row[1:] for row in shown(playground) if row[0] == "gateway-1")
    expected = [("connect", "ann/phone", "token-used"), ("enrol", "(others)", "removed"),
                ("enrol", "ann/phone", "bad-credentials"), ("enrol", "ann/tablet", "link-used"), ("enrol", "bob/phone", "removed")]
    wait_until(lambda: refused() == expected, what="records of all refusals")
    assert "address=127.0.0.1 reason=link-used" in playground.log("gateway-1")
    playground.ctl("audit", "verify")


def test_the_chain_survives_the_leader_and_what_was_exported_is_compared(make_playground, tmp_path):
    cluster = make_playground("--routers", "3")
    for name in ("alice", "bob", "carol"):
        cluster.ctl("user", "add", name)
    witness = tmp_path / "audit.json"
    witness.write_text(cluster.ctl("audit", "export").stdout)
    cluster.ctl("playground", "kill", "--node", "router-1")
    await_loss(cluster, "router-1")
    cluster.ctl("user", "add", "dave")
    assert "all exported records are present" in cluster.ctl("audit", "compare", str(witness)).stdout
    assert [row[2] for row in shown(cluster)] == ["user=alice", "user=bob", "user=carol", "user=dave"]

    exported = json.loads(witness.read_text())
    record = exported["records"][0]
    packed = bytearray(base64.b64decode(record["record"]))
    packed[5] ^= 1
    record["record"] = base64.b64encode(packed).decode()
    witness.write_text(json.dumps(exported))
    refused = cluster.ctl("audit", "compare", str(witness), check=None)
    assert refused.returncode == REFUSED and "differs from the cluster's record" in refused.stderr

    record["sequence"] = 1000  # a record that the cluster has no more
    witness.write_text(json.dumps(exported))
    refused = cluster.ctl("audit", "compare", str(witness), check=None)
    assert refused.returncode == REFUSED and "is missing from the cluster" in refused.stderr


def test_signed_heads_show_what_was_changed_since(make_playground, tmp_path):
    quick = {f"router-{i}": {"audit.heads_every_s": 1} for i in (1, 2, 3)}
    cluster = make_playground("--routers", "3", settings=quick)
    written = cluster.dir / "audit-heads"
    for name in ("alice", "bob", "carol", "dave"):
        cluster.ctl("user", "add", name)
        cluster.ctl("device", "add", f"{name}/phone")
    words = ("audit", "verify", "--heads")

    def everything_signed():
        found = cluster.ctl(*words, str(written), check=None)
        return found.returncode == 0 and "; 0 records are newer than" in found.stdout
    wait_until(everything_signed, 20 * SLOW, "heads of all chains")
    assert "signed heads match the chains" in cluster.ctl(*words, str(written)).stdout

    # As a log server keeps them, with lines of others between; of another cluster; cut off.
    lines = [line for line in written.read_text().splitlines() if line.startswith("wardpost-audit-head ")]
    witness = tmp_path / "syslog"
    logged = [f"Dec 20 10:00:00 host wardpost-audit[12]: {line}" for line in lines]
    witness.write_text("\n".join(["kernel: hello", *logged, lines[0][:200]]))
    assert "1 truncated heads were ignored" in cluster.ctl(*words, str(witness)).stdout

    witness.write_text("\n".join([*lines, lines[0].replace(lines[0].split()[2], "cluster=0123456789abcdef")]))
    refused = cluster.ctl(*words, str(witness), check=None)
    assert refused.returncode == REFUSED and "belong to another cluster" in refused.stderr

    witness.write_text(lines[0].replace(" last=", " last=1"))
    refused = cluster.ctl(*words, str(witness), check=None)
    assert refused.returncode == REFUSED and "have an invalid signature" in refused.stderr

    # Anybody may write to a log: the others are checked all the same, also one behind a head that was cut off.
    witness.write_text("\n".join([lines[0].replace(" last=", " last=1"), lines[1][:100] + lines[0], lines[1]]))
    refused = cluster.ctl(*words, str(witness), check=None)
    assert refused.returncode == REFUSED and "1 heads in" in refused.stderr and "(first on line 1)" in refused.stderr
    assert "2 signed heads match the chains" in refused.stdout
    assert "1 truncated heads were ignored" in refused.stdout
    witness.write_text("nothing\n")
    refused = cluster.ctl(*words, str(witness), check=None)
    assert refused.returncode == REFUSED and "contains no signed head" in refused.stderr
    assert cluster.ctl(*words, str(tmp_path / "none"), check=None).returncode == 74


@pytest.mark.full
def test_signed_heads_find_a_chain_that_was_made_anew(make_playground, tmp_path):
    """Somebody with every disk and key can make chains that follow in themselves; what was signed before tells."""
    cluster = make_playground(settings={"router-1": {"audit.heads_every_s": 1}})
    for name in ("alice", "bob", "carol"):
        cluster.ctl("user", "add", name)
        cluster.ctl("policy", "set", "late_device", "oldest")
    cluster.ctl("playground", "down")  # a router that stops signs what is left
    witness = tmp_path / "heads"
    witness.write_text([line for line in (cluster.dir / "audit-heads").read_text().splitlines() if " shard=1 " in line][-1])

    shutil.rmtree(cluster.dir / "router-1" / "data")
    cluster.up()
    cluster.ctl("policy", "set", "late_device", "oldest")
    cluster.ctl("audit", "verify")
    refused = cluster.ctl("audit", "verify", "--heads", str(witness), check=None)
    assert refused.returncode == REFUSED and "is missing: the chain ends at" in refused.stderr

    for _ in range(6):  # the chain had three changes of the policy, and those users who are in this shard
        cluster.ctl("policy", "set", "late_device", "now")
    refused = cluster.ctl("audit", "verify", "--heads", str(witness), check=None)
    assert refused.returncode == REFUSED and "it or an earlier record was modified" in refused.stderr


def swap(records):
    records[1]["record"], records[2]["record"] = records[2]["record"], records[1]["record"]


@pytest.mark.full
def test_a_chain_with_a_gap_is_noticed(playground, tmp_path):
    for _ in range(5):
        playground.ctl("policy", "set", "late_device", "now")
    for number, (change, complaint) in enumerate([
            (lambda records: None, ""),
            (lambda records: records.pop(0), "record 1 is missing"),
            (lambda records: records.pop(2), "record 3 is missing"),
            (lambda records: records.pop(), "record 10 is missing"),
            (swap, "record 2 does not match the hash of the previous record")]):
        with Liar(tmp_path / f"{number}", playground, change) as liar:
            done = run("wardpostctl", "--socket", tmp_path / f"{number}", "audit", "verify")
            liar.shutdown()
        assert done.returncode == (REFUSED if complaint else 0) and complaint in done.stderr, done.stderr


def forged(first, time_ms, count=100_000):
    """As many records as a chain keeps, each following the one before."""
    previous, rows = bytes(32), []
    packed_time = bytearray()
    while time_ms > 127:
        packed_time.append(time_ms & 127 | 128)
        time_ms >>= 7
    packed_time.append(time_ms)
    for sequence in range(first, first + count):
        record = b"\x08" + packed_time + b"\x32\x20" + previous
        rows.append({"sequence": sequence, "record": base64.b64encode(record).decode()})
        previous = hashlib.blake2b(struct.pack(">QQ", 1, sequence) + record, digest_size=32).digest()
    return rows


@pytest.mark.full
def test_a_chain_made_anew_behind_the_last_signed_head_is_noticed(make_playground, tmp_path):
    cluster = make_playground(settings={"router-1": {"audit.heads_every_s": 1}})
    cluster.ctl("policy", "set", "late_device", "now")
    heads = cluster.dir / "audit-heads"
    wait_until(lambda: heads.exists() and " shard=1 last=2 " in heads.read_text(), 20 * SLOW, "the head")
    now_ms = int(time.time() * 1000)
    for number, (time_ms, status) in enumerate([(now_ms - 3_600_000, REFUSED), (now_ms + 3_600_000, 0)]):
        rows = forged(1000, time_ms)
        with Liar(tmp_path / f"{number}", cluster, lambda records, rows=rows: records.__setitem__(slice(None), rows)) as liar:
            done = run("wardpostctl", "--socket", tmp_path / f"{number}", "audit", "verify", "--heads", heads)
            liar.shutdown()
        assert done.returncode == status, done.stderr
        assert "the chain was recreated" in done.stderr if status else "older than the oldest retained record" in done.stdout
