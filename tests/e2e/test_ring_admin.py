"""Ring targets as operators see them. An integration plays the bridge, so no call is placed."""
import concurrent.futures
import itertools
import json

import pytest

from conftest import wait_until
from disasters import empty
from rawdevice import Fixed, ask, pack, unpack
from rawmqtt import Device

USAGE, NOT_FOUND, UNAVAILABLE, TEMPORARY = 64, 66, 69, 75
POLL, CLAIM, RESULT = 0, 2, 4
CONFIRMED, UNANSWERED, FAILED, TEXT_ACCEPTED = 2, 4, 6, 10
SHARDS = range(1, 9)


@pytest.fixture
def site(shared):
    """The session's playground, which is left without targets and so without their alarm."""
    yield shared
    for row in shared.ctl_json("ring", "list")["rings"]:
        shared.ctl("ring", "set", row["address"], "--call", "none", "--text", "none")
    shared.ctl("policy", "set", "ringer", "none")
    shared.ctl("policy", "set", "default_cover", "none")


def targets(site, address):
    row, = site.ctl_json("ring", "list", address)["rings"]
    return tuple(row[channel] and row[channel]["target"] for channel in ("call", "text"))


class Ringer:
    """Serves the numbers 4XXX and the route pager."""
    claims = itertools.count(1)

    def __init__(self, device):
        self.device = device
        self.rung = set()

    def ask(self, action, shard, *fields):
        answer = ask(self.device, "ring", pack((1, action), (2, shard), *fields))[1]
        return unpack(answer.payload)

    def serve(self, outcomes=None, cause=""):
        """Polls each shard, and ends every ring with the outcome for its channel, if there are any."""
        for shard in SHARDS:
            for offer in map(unpack, self.ask(POLL, shard, (3, "4XXX"), (4, "pager")).get(2, [])):
                channel = offer.get(2, [0])[0]
                key = (8, pack((1, offer[1][0]), (2, channel), (3, Fixed(next(self.claims)))))
                self.ask(CLAIM, shard, key, *((9, sender) for sender in offer.get(4, [])))
                self.rung.add(offer[1][0].decode())
                if outcomes:
                    self.ask(RESULT, shard, key, (10, outcomes[channel]), (11, cause))

    def during(self, verb, *result):
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            running = pool.submit(verb)
            wait_until(lambda: self.serve(*result) or running.done(), 30, "the verb has ended")
            return running.result()


@pytest.fixture
def ringer(site, unique):
    username, secret = site.add_person(unique("ringer"))
    site.ctl("policy", "set", "ringer", username.split("/")[0])
    with Device(site.endpoint(), username, secret) as device:
        yield Ringer(device)


def test_targets_are_set_listed_and_removed(site, unique):
    ann, desk, role = unique("ann"), unique("desk"), unique("cardio")
    site.add_user(ann)
    site.ctl("team", "add", desk)
    site.ctl("role", "add", role)
    done = site.ctl("ring", "set", ann.upper(), "--call", "+44 7700\u00a0900123", "--text", "Pager: 4711")
    assert done.stdout == f"{ann}: call +447700900123, text pager:4711\n"
    assert "policy set ringer" in done.stderr
    assert site.ctl_json("ring", "set", desk, "--call", "4000")["address"] == f"#{desk}"
    site.ctl("ring", "set", f"%{role}", "--text", "pager:1")
    for status, told, words in (
            (USAGE, "has an extension", ["set", ann, "--text", "pager:2", "--call", "4000 x12"]),
            (USAGE, "ROUTE:TARGET", ["set", ann, "--call", "4001", "--text", "4711"]),
            (USAGE, "requires --call", ["set", ann]),
            (USAGE, "not a valid address", ["test", "ann smith"]),
            (NOT_FOUND, f"a role is %{role}", ["set", role, "--call", "1"]),
            (NOT_FOUND, "not found", ["list", "%nobody"])):
        assert told in site.ctl("ring", *words, check=status).stderr
    assert targets(site, ann) == ("+447700900123", "pager:4711")
    assert [row["address"] for row in site.ctl_json("ring", "list")["rings"]] == [f"#{desk}", f"%{role}", ann]
    assert "900123" not in site.ctl("audit", "search", "--object", ann).stdout
    assert ("ring change", ann) in {(row["what"], row["of"]) for row in site.ctl_json("audit", "show")}

    site.ctl("ring", "set", ann, "--call", "none")
    assert targets(site, ann) == (None, "pager:4711")
    for words in ["user", "deactivate", ann], ["team", "remove", desk], ["role", "remove", role]:
        site.ctl(*words)
    assert site.ctl_json("ring", "list")["rings"] == []
    assert "deactivated" in site.ctl("ring", "set", ann, "--call", "4000", check=NOT_FOUND).stderr
    assert "has no number" in site.ctl("ring", "test", ann, check=NOT_FOUND).stderr


def test_a_test_reports_its_own_outcome(site, ringer, unique):
    ann = unique("ann")
    site.add_user(ann)
    site.ctl("ring", "set", ann, "--call", "4001", "--text", "pager:1")

    def test(status, *words):
        return lambda: site.ctl("ring", "test", ann, *words, check=status).stdout

    assert "call 4001: somebody answered" in ringer.during(test(0), [CONFIRMED, TEXT_ACCEPTED])
    assert "nobody answered\n  Next: " in ringer.during(test(TEMPORARY), [UNANSWERED, TEXT_ACCEPTED])
    output = ringer.during(test(UNAVAILABLE, "--json"), [FAILED, TEXT_ACCEPTED], "status-404")
    call = json.loads(output)["call"]
    assert (call["outcome"], call["cause"]) == ("ring-failed", "status-404") and call["next_step"]
    assert "ring-failed    status-404" in site.ctl("ring", "list").stdout
    assert call["obstacle"] == "last-ring-failed"
    output = ringer.during(test(0, "--json"), [CONFIRMED, TEXT_ACCEPTED])
    assert json.loads(output)["call"]["obstacle"] is None

    def warnings():
        ringer.serve()
        return site.ctl("ring", "set", ann, "--call", "999", "--text", "sms:1").stderr

    wait_until(lambda: "ring.allow" in warnings(), 15, "a new leader has waited for the bridges")
    assert "ring.routes" in warnings()
    assert "no bridge may dial the number (not-allowed)" in ringer.during(test(UNAVAILABLE))


def test_an_import_sets_only_what_its_ring_columns_say(site, unique, tmp_path):
    ann = unique("ann")

    def load(cells, *words, columns="Ring Call,ring_text", check=0):
        (tmp_path / "staff.csv").write_text(f"user,{columns}\n{ann},{cells}\n")
        done = site.ctl("user", "import", tmp_path / "staff.csv", *words, check=check)
        return done.stdout + done.stderr

    load("4001,4002,pager:1,4003,pager:2", columns="Phone,Mobile,Pager,Call,Text")
    assert f"set the ring call of {ann} to +447700900123\n" in load("+44 7700 900123,", "--dry-run")
    assert site.ctl_json("ring", "list")["rings"] == []
    assert json.loads(load("+44 7700 900123,pager:042", "--json"))["rings_set"] == 2
    for cells in "+44 7700 900123,pager:042", ",", "0,N/A":
        assert "ring targets" not in load(cells)
    assert load("447700900123,pager:42").count("has lost its leading + or 0") == 2
    for cells, told in (("4.47701E+11,", "rounded"), (",4711", "ROUTE:TARGET"),
                        (f"4001,\n{ann},4002,", "line 3: the ring call differs")):
        assert told in load(cells)
    assert targets(site, ann) == ("+447700900123", "pager:042")
    load(",pager:42", "--literal")
    assert targets(site, ann) == ("+447700900123", "pager:42")
    site.admin("POST", "/v1/rings", {"rings": [{"address": ann, "call": "ext. 4151"}]})
    site.admin("POST", "/v1/rings", {"rings": [{"address": ann, "call": "4100 / 4101"}]}, check=400)
    assert "several numbers" in load("4100 / 4101,pager:7")
    assert targets(site, ann) == ("4151", "pager:7")

    site.ctl("user", "deactivate", ann)
    assert "1 skipped" in load("4001,")
    site.ctl("user", "add", ann, "--reuse")
    assert site.ctl_json("ring", "list")["rings"] == []


def test_a_desk_is_rung_as_a_cover_a_step_and_the_last_resort(playground, people):
    def ctl(command):
        return playground.ctl(*command.split()).stderr

    ctl("user add ann")
    ctl("role add cardio")
    for desk, command in (("cover", "user cover ann"), ("step", "role escalate cardio"),
                          ("last", "policy set default_cover")):
        ctl(f"team add {desk}")
        assert "is skipped" in ctl(f"{command} {desk}")
        ctl(f"ring set {desk} --call 4000")
        assert "is rung for a STAT but cannot read" in ctl(f"{command} {desk}")
        ctl(f"team member add {desk} ann")
        assert "is rung for a STAT but cannot read" in ctl(f"team member remove {desk} ann")
        assert "is rung" not in ctl(f"team remove {desk} --dry-run")
    assert "no last resort can read a STAT: #last" in playground.ctl("cluster", "status", check=None).stdout
    ctl("user add bo")
    ctl("ring set bo --call 4001")
    assert "is rung for a STAT but cannot read" in ctl("role assign cardio bo --until 1h")

    with Device(playground.endpoint(), *playground.add_person("ringer")) as device:
        ctl("policy set ringer ringer")
        ringer, noor = Ringer(device), people("noor")
        for address in "ann", "%cardio":
            noor.send(address, "bleeding in bay 2", lane="stat")
        wait_until(lambda: ringer.serve([CONFIRMED]) or len(ringer.rung) == 4, 15, "all are rung")
        assert ringer.rung == {"#cover", "#step", "#last", "bo"}


def test_a_restore_keeps_targets_and_policies_but_no_ring_in_progress(playground, tmp_path):
    with Device(playground.endpoint(), *playground.add_person("ringer")) as device:
        playground.ctl("policy", "set", "ringer", "ringer")
        playground.ctl("policy", "set", "ring_after_s", "45")
        for user in "ann", "removed", "leaver":
            playground.add_user(user)
            playground.ctl("ring", "set", user, "--call", "4001", "--text", "pager:1")
            playground.admin("POST", "/v1/rings/test", {"address": user})
        ringer = Ringer(device)
        wait_until(lambda: ringer.serve() or len(ringer.rung) == 3, 15, "the rings are claimed")
    playground.ctl("ring", "set", "removed", "--call", "none", "--text", "none")
    policies = playground.ctl_json("policy", "list")["policies"]
    playground.ctl("backup", "create", tmp_path / "backup")
    assert playground.ctl_json("ring", "list", "ann")["rings"][0]["call"]["outcome"] == "ring-started"
    playground.ctl("user", "deactivate", "leaver")

    empty(playground, "router-1")
    playground.ctl("backup", "restore", tmp_path / "backup", "--yes")
    assert playground.ctl_json("policy", "list")["policies"] == policies
    assert targets(playground, "ann") == ("4001", "pager:1")
    row, = playground.ctl_json("ring", "list")["rings"]
    assert not row["call"]["pending"] and "outcome" not in row["call"]
