"""wardpostctl's command line: help of every verb, wrong input, exit statuses. No process of the cluster is needed."""
import json
import pathlib

import pytest

from conftest import run

VERBS = ["playground up", "playground down", "playground status", "playground kill", "playground start",
         "playground router-add", "user add", "user limit", "user deactivate", "user set", "user import", "user watch", "user cards", "user invite", "user void-links", "user publish-keys", "user unbar",
         "user list", "user cover", "device add", "device list", "device remove", "device revoke", "device certificate",
         "device end-session",
         "device lock", "device unlock", "device release", "device wipe", "directory sync", "directory link", "directory unlink",
         "directory stop", "bridge secrets", "bridge list", "bridge forget",
         "alias add", "alias remove", "alias list", "alias import",
         "enrol", "team add", "team remove", "team senders", "team name", "team phone", "team member add",
         "team member list", "team member remove", "team list", "team cover",
         "role add", "role set", "role remove", "role list", "role show", "role assign", "role unassign", "role eligible", "role escalate",
         "role schedule", "role preview", "role sync", "role stop-sync", "ring set", "ring test", "ring list",
         "message list", "message trace", "message close", "report", "report archive", "status", "cluster status",
         "cluster await-safe", "cluster recover", "cluster init", "cluster install", "cluster admit", "cluster upgrade", "cluster set-time", "cluster replicate", "cluster traffic", "clock wait",
         "backup create", "backup verify", "backup restore", "node add", "node list", "node drain", "node revive", "node remove", "node replace",
         "gateway add", "gateway list", "gateway revoke", "policy list", "policy set", "shard list", "shard transfer", "shard move",
         "ca init", "ca gateways", "ca rotate", "ca show", "ca publish", "ca revoke", "audit show", "audit search", "audit export", "audit verify", "audit compare", "keygen id",
         "keygen cluster", "keygen curve", "keygen certificate", "keygen push", "keygen backup", "console", "relay",
         "support-bundle"]
USAGE, REFUSED, NOT_FOUND, UNAVAILABLE, IO = 64, 65, 66, 69, 74


def ctl(*words, check, **options):
    return run("wardpostctl", *words, check=check, **options)


@pytest.mark.parametrize("verb", VERBS)
def test_help_of_each_verb_has_usage_example_options_and_statuses(verb):
    text = ctl(*verb.split(), "--help", check=0).stdout
    assert text.startswith(f"Usage: wardpostctl {verb}")
    assert f"\nExample\n  wardpostctl {verb}" in text
    for word in ("--dir DIR", "--output FORMAT", "Exit status", "  64 ", "  65 ", "  66 ", "  69 ", "  74 ", "  75 "):
        assert word in text


def test_help_lists_every_verb_and_no_other():
    text = ctl("--help", check=0).stdout
    assert "--socket PATH" in text
    tasks = [block.splitlines() for block in text.split("\n\nCluster commands")[0].split("\n\n")[1:]]
    listed = [" ".join(word for word in line.split("  ")[1].split() if word.islower()) for task in tasks for line in task[1:]]
    assert sorted(listed) == sorted(VERBS)
    assert tasks[0][0] == "Everyday commands" and listed[0] == "cluster status"
    assert max(len(task) for task in tasks) < 20, "a task fits on one screen"


def test_help_of_a_group_lists_its_verbs_only():
    text = ctl("device", "--help", check=0).stdout
    assert "device add" in text and "user add" not in text


def test_version():
    assert ctl("--version", check=0).stdout.startswith("wardpostctl 0.")


@pytest.mark.parametrize("words, complaint", [
    ([], "no command given"),
    (["fly"], 'unknown command "fly"'),
    (["playground", "fly"], 'unknown command "playground fly"; see wardpostctl playground --help'),
    (["user", "add"], "usage: wardpostctl user add NAME"),
    (["user", "add", "alice", "bob"], "usage: wardpostctl user add NAME"),
    (["user", "add", "Zoë"], '"zoë" is not a valid username'),
    (["user", "add", ".."], '".." is not a valid username'),
    (["user", "add", "a" * 65], "is not a valid username"),
    (["device", "add", "alice"], '"alice" is not a valid USER/DEVICE'),
    (["device", "add", "alice/../x"], "is not a valid USER/DEVICE"),
    (["device", "add", "../.."], "is not a valid USER/DEVICE"),
    (["device", "list", "alice/phone"], "is not a valid username"),
    (["device", "remove", "/phone"], "is not a valid USER/DEVICE"),
    (["device", "add", "alice/phone", "--from", "then"], "expected now or oldest"),
    (["device", "list", "alice", "--from", "now"], "device list does not accept --from"),
    (["team", "add", "icu 2"], '"icu 2" is not a valid team name'),
    (["team", "member", "add", "icu"], "usage: wardpostctl team member add TEAM USER..."),
    (["team", "member", "fly"], 'unknown command "team member"'),
    (["device", "lock", "alice"], "is not a valid USER/DEVICE"),
    (["device", "lock", "alice/phone", "--timeout", "0"], "--timeout"),
    (["enrol"], "usage: wardpostctl enrol USER"),
    (["enrol", "alice smith"], '"alice smith" is not a valid username'),
    (["enrol", "alice", "--out", "x"], "enrol does not accept --out"),
    (["enrol", "alice", "--qr", "--json"], "--qr"),
    (["ca", "fly"], 'unknown command "ca fly"'),
    (["ca", "init"], "requires --cluster"),
    (["ca", "init", "--cluster", ""], "--cluster must not be empty"),
    (["ca", "gateways", "wardpost.example:8883"], "requires --certificate"),
    (["ca", "show", "--qr"], "ca show does not accept --qr"),
    (["keygen", "curve"], "usage: wardpostctl keygen curve FILE"),
    (["keygen", "id", "x"], "usage: wardpostctl keygen id"),
    (["keygen", "id", "--socket", "x"], "keygen id does not accept --socket"),
    (["status", "--routers", "1"], "status does not accept --routers"),
    (["user", "list", "--node", "router-1"], "user list does not accept --node"),
    (["shard", "transfer", "1"], "usage: wardpostctl shard transfer SHARD NODE"),
    (["shard", "transfer", "x", "router-1"], '"x" is not a valid shard number'),
    (["cluster", "await-safe", "--timeout", "x"], "--timeout"),
    (["cluster", "status", "now"], "usage: wardpostctl cluster status"),
    (["shard", "move", "1", "router-1"], "usage: wardpostctl shard move SHARD FROM TO"),
    (["shard", "move", "0", "router-1", "router-2"], '"0" is not a valid shard number'),
    (["shard", "move", "1", "router-1", "Router"], '"Router" is not a valid router name'),
    (["node", "add", "router-4"], "requires --endpoint and --key"),
    (["node", "add", "Router"], '"Router" is not a valid router name'),
    (["node", "add", "router-4", "--reactors", "0"], "--reactors"),
    (["node", "drain"], "usage: wardpostctl node drain NAME"),
    (["node", "drain", "a/b"], '"a/b" is not a valid router name'),
    (["node", "list", "--wait"], "node list does not accept --wait"),
    (["node", "drain", "router-1", "--by", "router-2"], "node drain does not accept --by"),
    (["node", "fly"], 'unknown command "node fly"'),
    (["gateway", "add", "gateway-2"], "requires --key"),
    (["gateway", "revoke", "G"], '"G" is not a valid gateway name'),
    (["cluster", "upgrade", "--wait"], "cluster upgrade does not accept --wait"),
    (["playground", "router-add", "router-4"], "usage: wardpostctl playground router-add"),
    (["playground", "kill"], "requires --node"),
    (["playground", "start"], "requires --node"),
    (["playground", "kill", "--node", "router-1", "--signal", "BOOM"], '--signal "BOOM": expected KILL'),
    (["playground", "kill", "--node", "router-1", "--signal", "0"], "--signal"),
    (["playground", "up", "--routers", "0"], '--routers "0": expected a number from 1'),
    (["playground", "up", "--gateways", "17"], '--gateways "17": expected a number from 1 to 16'),
    (["playground", "up", "--gateways", "-1"], '--gateways "-1": expected a number'),
    (["playground", "up", "--gateways", "2x"], '--gateways "2x": expected a number'),
    (["playground", "up", "--shards", "6"], "expected a power of two"),
    (["playground", "up", "--reactors", "99"], "--reactors"),
    (["playground", "up", "--reactors", "17"], "at most 16"),
    (["node", "add", "router-4", "--reactors", "64"], "requires --endpoint and --key"),
    (["playground", "up", "--port-base", "80"], "--port-base"),
    (["playground", "up", "--env", "NOVALUE"], "expected NAME=VALUE"),
    (["playground", "up", "--timeout", "0"], "--timeout"),
    (["playground", "status", "-o", "xml"], "expected table or json"),
    (["playground", "status", "--dir", ""], "--dir must not be empty"),
    (["playground", "up", "--bogus"], "bogus"),
])
def test_wrong_command_lines_are_usage_errors(words, complaint, tmp_path):
    done = ctl(*words, check=USAGE, cwd=tmp_path)
    assert complaint in done.stderr
    assert done.stdout == ""
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("words", [
    ["playground", "down"], ["playground", "status"], ["playground", "kill", "--node", "router-1"],
    ["playground", "start", "--node", "router-1"], ["user", "add", "alice"], ["user", "list"], ["device", "add", "alice/phone"],
    ["device", "list", "alice"], ["device", "remove", "alice/phone"], ["device", "lock", "alice/phone"],
    ["enrol", "alice"], ["team", "list"],
    ["team", "add", "icu"], ["team", "member", "list", "icu"], ["status"],
    ["cluster", "status"], ["cluster", "await-safe"], ["shard", "list"], ["shard", "transfer", "1", "router-1"],
    ["node", "list"], ["node", "drain", "router-1"], ["gateway", "list"], ["playground", "router-add"], ["cluster", "upgrade"],
])
def test_without_a_playground_every_verb_says_so(words, tmp_path):
    for place in (tmp_path, tmp_path / "nowhere"):
        done = ctl(*words, "--dir", place, check=NOT_FOUND)
        assert "no playground in" in done.stderr and "wardpostctl playground up" in done.stderr
        assert list(tmp_path.iterdir()) == []


def test_a_folder_with_other_things_in_it_is_left_alone(tmp_path):
    (tmp_path / "thesis.txt").write_text("mine")
    done = ctl("playground", "up", "--dir", tmp_path, check=REFUSED)
    assert "thesis.txt" in done.stderr
    assert sorted(path.name for path in tmp_path.iterdir()) == [".lock", "thesis.txt"]


def test_memory_is_refused_as_a_place_unless_allowed(make_volatile_folder):
    folder = make_volatile_folder()
    done = ctl("playground", "up", "--no-start", "--dir", folder / "p", check=REFUSED)
    assert "tmpfs" in done.stderr and "--allow-volatile" in done.stderr
    ctl("playground", "up", "--no-start", "--allow-volatile", "--dir", folder / "p", check=0)
    assert "allow_volatile: true" in (folder / "p/router-1/router.yaml").read_text()


def test_a_path_too_long_for_unix_sockets_is_refused_before_anything_is_made(tmp_path):
    folder = tmp_path / ("x" * 120)
    done = ctl("playground", "up", "--dir", folder, check=REFUSED)
    assert "too long for Unix socket paths" in done.stderr
    assert sorted(path.name for path in folder.iterdir()) == [".lock"]


def test_a_folder_that_cannot_be_made_is_an_io_error(tmp_path):
    (tmp_path / "file").write_text("")
    done = ctl("playground", "up", "--dir", tmp_path / "file" / "p", check=IO)
    assert "cannot create directory" in done.stderr


@pytest.mark.parametrize("damage", ["", "{", "[]", '{"version": 1}', '{"version": 99}', "null", "\0\0\0"])
def test_a_damaged_playground_file_is_named(damage, tmp_path, made_folder):
    path = pathlib.Path(made_folder) / "playground.json"
    path.write_text(damage)
    for words in (["playground", "status"], ["playground", "up"], ["user", "list"]):
        done = ctl(*words, "--dir", made_folder, check=IO)
        assert "playground.json" in done.stderr
    assert path.read_text() == damage


def test_every_truncation_and_type_change_of_the_file_is_noticed(made_folder):
    path = pathlib.Path(made_folder) / "playground.json"
    good = json.loads(path.read_text())
    changes = [("routers", {}), ("gateways", None), ("shards", "8"), ("shards", 0), ("cluster_id", "0" * 40),
               ("reactors", 1 << 40), ("routers", good["routers"] * 10)]
    for key, value in changes:
        path.write_text(json.dumps({**good, key: value}))
        ctl("playground", "status", "--dir", made_folder, check=IO)
    for value in ({**good["routers"][0], "pid": 1}, {**good["routers"][0], "pid": 99}, {**good["routers"][0], "fabric": "x:99999"},
                  {**good["routers"][0], "id": None}):
        path.write_text(json.dumps({**good, "routers": [value]}))
        ctl("playground", "status", "--dir", made_folder, check=IO)
    path.write_text(json.dumps(good))
    ctl("playground", "status", "--dir", made_folder, check=UNAVAILABLE)


@pytest.fixture
def made_folder(tmp_path):
    """A playground that was never started."""
    folder = tmp_path / "made"
    ctl("playground", "up", "--no-start", "--dir", folder, check=0)
    return folder


@pytest.fixture
def make_volatile_folder(tmp_path_factory):
    """A folder on tmpfs; /dev/shm is one on every Linux."""
    import shutil
    import tempfile
    made = []

    def make():
        made.append(pathlib.Path(tempfile.mkdtemp(dir="/dev/shm", prefix="wp-")))
        return made[-1]

    yield make
    for folder in made:
        shutil.rmtree(folder)
