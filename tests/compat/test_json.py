"""Every released JSON member, admin route and agent request still exists.

Each scenario runs on both versions, and the shapes of their answers are compared. Each test also checks that
its scenario covers everything in the released list of verbs, routes or requests.
"""
import concurrent.futures
import copy
import datetime
import itertools
import json
import re
import socket
import time

from conftest import admin_exchange, wait_until
from crowd import crowd
from disasters import empty
from enrolled import await_plan
from paging import Pager
from photos import PHOTO
from rawdevice import Fixed, base64url, pack

from . import released_help
from .shapes import Shapes
from .versions import CURRENT, Home, combined
from .ward import DIRECTORY_KEYS, YEAR_2100_MS


PIN = "246813"
SIGN_IN_KEY = "6f1c2a34-9b7d-4e21-8c55-0a1b2c3d4e53"
INVENTORY = """public_name: localhost
machines:
  - {name: core, role: router, address: 10.20.0.1}
  - {name: edge, role: gateway, address: 10.20.0.1}
"""
# Lower bounds on what is found in the release, so that a broken pattern cannot pass for success.
MINIMUM = {"wardpostctl": 1280, "routes": 99, "admin": 820, "wardpost": 560, "requests": 60, "agent": 1500}


def side_by_side(scenario, clusters, *arguments):
    """Runs a scenario on all clusters concurrently, since scenarios mostly wait."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(lambda cluster: scenario(cluster, *arguments), clusters))


def without_alarms(value):
    """Drops alarms, which come and go with timing. The scenarios provoke one and record it separately."""
    if isinstance(value, dict):
        return {name: [] if name == "alarms" else without_alarms(member) for name, member in value.items()}
    return [without_alarms(item) for item in value] if isinstance(value, list) else value


def without_overtaking(value):
    """Drops the members that a message has only if a newer one arrived first, which no scenario can arrange.

    test_agent_time.c arranges that order, and checks them.
    """
    if isinstance(value, dict):
        return {name: without_overtaking(member) for name, member in value.items()
                if name not in {"overtaken", "overtaken_elsewhere", "preview"}}
    return [without_overtaking(item) for item in value] if isinstance(value, list) else value


def settle(cluster):
    """Waits until no replica is moving and all are in sync."""
    def settled():
        view = cluster.admin("GET", "/v1/cluster")
        return view["safe"] and not any(shard["moving"] for shard in view["shards"])

    wait_until(settled, 60, "a settled cluster")


def pin_leaders(cluster):
    """A new cluster rebalances its leaders after 10 s, and no router lists a shard that is changing hands."""
    def is_pinned(shard):
        path, leader = f"/v1/shards/{shard['shard']}/transfer", shard["leader"]
        if not leader:
            return False
        status, _ = admin_exchange(cluster.dir / leader / "admin.sock", "POST", path, {"to": leader}, 421)
        return status // 100 == 2

    wait_until(lambda: all(map(is_pinned, cluster.admin("GET", "/v1/cluster")["shards"][1:])), 60,
               "leaders that stay")


def a_move(cluster):
    """Returns (shard, a router that has it, the router that does not) in a cluster of four."""
    shard = cluster.admin("GET", "/v1/cluster")["shards"][1]
    (target,) = {f"router-{number}" for number in (1, 2, 3, 4)} - set(shard["wanted"])
    return shard["shard"], shard["wanted"][-1], target


def a_transfer(cluster):
    """Returns (shard, its leader, a follower)."""
    shard = cluster.admin("GET", "/v1/cluster")["shards"][1]
    return shard["shard"], shard["leader"], next(node for node in shard["wanted"] if node != shard["leader"])


def verbs_of_0_2(cluster, ctl, folder):
    (folder / "staff.csv").write_text("user,name,title,department,teams\ndee,Dee,Nurse,ICU,night\n")
    ctl("user import", "staff.csv")
    ctl("user invite", "staff.csv", "sheet.html")
    ctl("user set", "lab", "--name", "Lab", "--title", "Engine", "--department", "Pathology")
    ctl("user cover", "lab", "pump")
    ctl("team cover", "night", "lab")
    ctl("team senders", "night", "anyone")
    ctl("device release", "--all")
    cluster.add_person("desk")
    sent = cluster.wardpost("desk/phone", "send", "lab", "text", "--lane", "urgent", "-o", "json")
    ctl("message list")
    ctl("message trace", json.loads(sent.stdout)["id"])
    ctl("cluster traffic")
    cluster.publish_gateways()
    ctl("ca publish")
    for kind in ("certificate", "push", "backup"):
        ctl(f"keygen {kind}", f"{kind}.key")
    ctl("backup create", "backup", "--encrypt-to", "backup.key.pub")
    (folder / "site").mkdir()
    (folder / "site/inventory.yaml").write_text(INVENTORY)
    ctl("cluster init", "site/inventory.yaml")
    ctl("cluster admit", "site/wardpost-cluster/edge.bundle")


def open_stat(cluster, team="empty"):
    """Returns the id of a STAT to a new team, which nobody can answer."""
    cluster.ctl("team", "add", team)
    cluster.ctl("team", "senders", team, "anyone")
    sent = cluster.wardpost("desk/phone", "send", "--team", team, "text", "--lane", "stat", "-o", "json")
    return json.loads(sent.stdout)["id"]


def verbs_of_0_3(cluster, ctl, folder):
    start, end = (datetime.date.today() + datetime.timedelta(days) for days in (10, 11))
    (folder / "rota.csv").write_text(f"from,until,name\n{start} 00:00Z,{end} 00:00Z,dee\n")
    (folder / "feeds").mkdir()
    (folder / "feeds/cardio.yaml").touch(0o600)
    (folder / "feeds/cardio.yaml").write_text(f"url: {folder}/rota.csv\n")
    (folder / "aliases.csv").write_text("alias,target\n4712,dee\n")
    ctl("role add", "cardio", "--name", "Cardiology", "--warn", "0")
    ctl("role set", "cardio", "--phone", "4711")
    ctl("role eligible", "cardio", "dee")
    ctl("role escalate", "cardio", "dee:3m", "#night")
    ctl("role preview", "rota.csv")
    ctl("role schedule", "cardio", "rota.csv")
    ctl("role sync", "--config", "feeds")
    ctl("role stop-sync")
    ctl("role assign", "cardio", "dee", "--until", "12h")
    ctl("role list")
    ctl("role unassign", "cardio", ctl("role show", "cardio")[0]["overrides"][0]["id"])
    ctl("alias add", "4711", "%cardio")
    ctl("alias import", "aliases.csv", "--prune")
    ctl("alias list")
    ctl("alias remove", "4712")
    ctl("role remove", "cardio")
    ctl("bridge secrets", "monitors", "bridge-1")
    ctl("user watch", "monitors", "1h")
    ctl("team phone", "night", "4713")
    ctl("directory link", "dee", DIRECTORY_KEYS[0])
    ctl("directory unlink", "dee")
    ctl("directory stop")
    ctl("user cards", "dee")
    ctl("user void-links", "dee")
    ctl("message close", open_stat(cluster), "--reason", "telephoned")
    ctl("audit search")
    ctl("cluster replicate", "3")
    ctl("ca revoke")


def verbs_of_0_4(cluster, ctl):
    ctl("team name", "night", "Night shift")
    ctl("ring set", "dee", "--call", "4001", "--text", "pager:4002")
    ctl("ring list")
    ctl("ring set", "dee", "--call", "none", "--text", "none")  # Without a bridge, they raise an alarm.
    open_stat(cluster, "vacant")
    wait_until(lambda: cluster.ctl_json("message", "close", "--to", "#vacant", "--dry-run")["messages"],
               30, "the STAT is overdue")
    ctl("message close", "--to", "#vacant", "--dry-run", label="message close --dry-run")
    ctl("report")
    ctl("message close", "--to", "#vacant", "--reason", "called", "--count", "1", label="message close --to")
    ctl("cluster set-time")
    ctl("bridge list")
    ctl("bridge forget", "bridge-1", "--yes")


def verbs_of_0_5(cluster, ctl, shapes, folder):
    ctl("policy set", "history_hours", "72")
    ctl("policy set", "shift_hours", "13")
    ctl("user publish-keys")
    ctl("user list", "--state", "history", label="user list --state history")
    ctl("enrol", "ann", "--shift", label="enrol --shift")
    ctl("user unbar", "cem")
    ctl("device list", "cem", label="device list with history")
    day = datetime.date.today() + datetime.timedelta(10)
    (folder / "table.csv").write_text(f"Quand,Qui\n{day},dee\n")
    ctl("role preview", "table.csv", "--layout", "Quand=date, Qui=name 08:00-20:00", "--zone", "UTC",
        label="role preview --layout")
    ctl("report archive", "--out", "archive")
    ctl("report", "--archive", "archive", label="report --archive")
    # The --ssh of another version reads this line.
    path = cluster.node("router-1")["socket"]
    greeting = cluster.version.run("wardpostctl", "relay", "--socket", path).stdout
    start = greeting.index("{")
    shapes.add_fact("relay", greeting[:start])
    shapes.add_output("relay", greeting[start:])


def begin_a_shift(cluster, user, folder):
    """Enrols the device USER/shared, and leaves no agent running. The mixed version has no client."""
    home = Home(folder / user, CURRENT if cluster.version.name == "mixed" else cluster.version, PIN)
    try:
        home.wardpost("enrol", cluster.link(user, "--shift"), "--device", "shared", "--pin")
    finally:
        home.close()


def verbs_of_0_6(cluster, ctl, folder):
    begin_a_shift(cluster, "una", folder)
    ctl("device list", "una", label="device list with a session")
    ctl("device end-session", "una/shared")
    ctl("support-bundle")


def offline_verbs(cluster, ctl):
    """Restore and recovery are only planned. A plan has the members of a report."""
    def members():
        return [row for row in cluster.admin("GET", "/v1/cluster")["nodes"] if row["state"] != "removed"]

    ctl("backup verify", "backup", "--secret-key", "backup.key")
    wait_until(lambda: len(members()) == 3, 60, "the end of the replacement")
    settle(cluster)
    cluster.stop_all()
    empty(cluster, "router-2", "router-3")
    ctl("cluster recover", "--lost", "router-2,router-3")
    empty(cluster, "router-1")
    ctl("backup restore", "backup", "--secret-key", "backup.key", "--dry-run")


def operator_scenario(cluster, release, tmp_path, unused_address):
    shapes, folder = Shapes(), tmp_path / cluster.version.name
    folder.mkdir()

    def ctl(verb, *words, check=0, label=None):
        done = cluster.ctl(*verb.split(), *words, "--json", check=check, cwd=folder, timeout_s=120)
        return shapes.add_output(label or verb, done.stdout, without_alarms)

    ctl("playground up")
    ctl("cluster await-safe")
    pin_leaders(cluster)
    for user in ("pump", "lab", "leaver"):
        ctl("user add", user)
        ctl("device add", f"{user}/one")
    ctl("device add", "pump/two", "--from", "oldest", "--no-save")
    ctl("device certificate", "lab/engine")
    ctl("user limit", "pump", "--recipients", "#icu", "--senders", "lab", "--lanes", "stat",
        "--per-minute", "9")
    ctl("team add", "icu")
    ctl("team member add", "icu", "pump", "lab", "leaver")
    ctl("enrol", "ann")
    crowd(cluster, ["bob", "cem"])
    ctl("device lock", "pump/two")
    for user in ("pump", "lab", "bob"):
        ctl("device list", user)
    ctl("device unlock", "pump/two")
    ctl("device remove", "pump/two")
    ctl("device wipe", "bob/phone", "--yes")
    ctl("device revoke", "cem/phone")
    ctl("team member list", "icu")
    ctl("team member remove", "icu", "lab")
    ctl("user deactivate", "leaver")
    ctl("policy set", "late_device", "oldest")
    ctl("gateway add", "spare", f"--key={release.new_curve_key(folder / 'spare.key')}")
    verbs_of_0_2(cluster, ctl, folder)
    verbs_of_0_3(cluster, ctl, folder)
    verbs_of_0_4(cluster, ctl)
    verbs_of_0_5(cluster, ctl, shapes, folder)
    verbs_of_0_6(cluster, ctl, folder)
    for verb in ("user list", "team list", "policy list", "gateway list", "node list", "shard list", "status",
                 "cluster status", "cluster upgrade", "playground status", "audit show", "audit verify",
                 "ca show", "keygen id"):
        ctl(verb)
    ctl("gateway revoke", "spare")
    ctl("team remove", "icu")
    ctl("audit export")
    (folder / "export").write_text(cluster.ctl("audit", "export").stdout)
    ctl("audit compare", "export")
    ctl("keygen cluster", "cluster.key")
    ctl("keygen curve", "curve.key")
    ctl("ca init", "--cluster", cluster.info["cluster_id"], "--out", "ca")
    ctl("ca gateways", "wardpost.example:8883", "--ca", "ca", "--certificate", cluster.dir / "ca.pem")
    ctl("ca rotate", "--ca", "ca")
    ctl("user add", "pump", check=65, label="a conflict")
    ctl("device list", "nobody", check=66, label="an unknown user")

    settle(cluster)
    shard, _, follower = a_transfer(cluster)
    ctl("shard transfer", shard, follower)
    ctl("playground router-add", "--wait")
    settle(cluster)
    ctl("shard move", *a_move(cluster))
    ctl("node drain", "router-4")
    ctl("node revive", "router-4")
    ctl("node drain", "router-4", "--wait")
    ctl("playground kill", "--node", "router-4")
    ctl("playground start", "--node", "router-4")
    ctl("node remove", "router-4", "--wait")
    ctl("node add", "router-5", "--endpoint", f"tcp://{unused_address}",
        f"--key={release.new_curve_key(folder / 'router-5.key')}")
    shapes.add("alarms", wait_until(
        lambda: cluster.ctl_json("cluster", "status", check=None)["alarms"], 30, "an alarm"))
    ctl("node replace", "router-5")
    if cluster.version.name != "mixed":
        offline_verbs(cluster, ctl)
    ctl("playground down")
    return shapes


def test_wardpostctl_prints_every_released_member(release, make_cluster, tmp_path, unused_address):
    """The third run shows that the released wardpostctl operates the current servers."""
    mixed = combined("mixed", tmp_path / "mixed-programs", release, CURRENT.tree / "bin", CURRENT.level)
    clusters = [make_cluster(version, "--routers", "3") for version in (release, CURRENT, mixed)]
    clusters[2].assert_node_runs("router-1", CURRENT)

    old, new, old_on_new = side_by_side(operator_scenario, clusters, release, tmp_path, unused_address)

    # test_installed.py has `cluster install`, test_syncs.py `directory sync` and test_bridge.py `ring test`.
    # The others need a synchronized clock or the console's pages.
    covered = old.labels() | {"cluster install", "directory sync", "ring test", "clock wait", "console"}
    assert set(released_help.verbs(release, "wardpostctl")) - covered == set()
    assert old.labels_without_members() == {"a conflict", "an unknown user"}
    assert len(old.types) >= MINIMUM["wardpostctl"]
    assert old.missing_from(new) == []
    # These read the files of a router, so they need the wardpostctl of its version.
    offline = ("backup verify:", "backup restore:", "cluster recover:")
    assert [line for line in old.missing_from(old_on_new) if not line.startswith(offline)] == []


def routes_of_0_2(cluster, request):
    request("POST", "/v1/users/*/profile", "pump", body={"name": "Pump", "title": "Bed", "department": "A"})
    request("POST", "/v1/profiles", body={"users": [{"user": "dee", "name": "Dee"}]})
    request("POST", "/v1/users/*/cover", "pump", body={"cover": "#icu"})
    request("POST", "/v1/teams/*/cover", "icu", body={"cover": "pump"})
    request("POST", "/v1/teams/*/senders", "icu", body={"senders": "anyone"})
    request("POST", "/v1/users/*/deactivate", "dee")
    request("POST", "/v1/users/*/reuse", "dee")
    request("POST", "/v1/users/*/devices/*/release", "user-0", "one")
    request("POST", "/v1/devices/release")
    cluster.add_person("desk")
    sent = cluster.wardpost("desk/phone", "send", "user-0", "text", "--lane", "urgent", "-o", "json")
    request("POST", "/v1/messages", body={"id": json.loads(sent.stdout)["id"]})
    ticket = request("POST", "/v1/backups")["ticket"]
    request("GET", "/v1/backups/*/*/*", ticket, 1, 0)
    request("POST", "/v1/backups/complete", body={"ticket": ticket})
    cluster.publish_gateways()
    request("POST", "/v1/gateway-list", body=request("GET", "/v1/gateway-list"))
    for route in ("journal", "traffic"):
        request("GET", f"/v1/shards/*/{route}", 1)


def routes_of_0_3(cluster, request):
    hour = {"from_ms": YEAR_2100_MS, "until_ms": YEAR_2100_MS + 3600_000}
    request("POST", "/v1/roles", body={"role": "cardio", "name": "Cardiology", "warn_hours": 0})
    request("POST", "/v1/roles/*/profile", "cardio", body={"phone": "4711"})
    request("POST", "/v1/roles/*/eligible", "cardio", body={"users": ["bob"]})
    request("POST", "/v1/roles/*/steps", "cardio", body={"to": ["#icu"], "delays_s": [90]})
    request("POST", "/v1/roles/*/shifts", "cardio", body={**hour, "shifts": [{"user": "bob", **hour}]})
    request("POST", "/v1/roles/*/overrides", "cardio", body={"user": "bob", "until_ms": YEAR_2100_MS})
    request("POST", "/v1/aliases", body={"aliases": [{"alias": "4711", "target": "%cardio"}]})
    request("POST", "/v1/users/*/watch", "pump", body={"silence_max_s": 3600})
    request("POST", "/v1/teams/*/phone", "icu", body={"phone": "4713"})
    request("POST", "/v1/messages/*/close", open_stat(cluster), body={"reason": "telephoned"})
    request("POST", "/v1/cluster/replicate", body={"replication": 3})
    request("DELETE", "/v1/users/*/grants", "bob")
    cluster.ctl("ca", "rotate")
    issuer = json.loads((cluster.dir / "authority/issuer.key").read_text())["certificate"]
    request("POST", "/v1/issuers/revoke", body={"issuer": issuer})

    linked = {"user": "locum", "key": DIRECTORY_KEYS[0]}
    request("POST", "/v1/directory/links", body={"users": [linked]})
    for action in ("directory", "suspend", "resume", "suspend"):
        request("POST", f"/v1/users/*/{action}", "locum", body=linked)
    request("POST", "/v1/teams/*/directory", "locums", body={"key": DIRECTORY_KEYS[1]})
    for source in ("directory", "schedules"):
        request("POST", f"/v1/{source}/status", body={"result": "ok"})

    request("GET", "/v1/roles")
    for shard, route in itertools.product((1, 2, 3, 4), ("roles", "aliases", "issuers")):
        request("GET", f"/v1/shards/*/{route}", shard)
    override = request("GET", "/v1/roles/*", "cardio")["overrides"][0]["id"]
    request("DELETE", "/v1/roles/*/overrides/*", "cardio", override)
    request("DELETE", "/v1/roles/*", "cardio")
    left_ms = max(row.get("left_ms", 0) for row in cluster.ctl_json("user", "list")["users"])
    wait_until(lambda: time.time() > left_ms / 1000 + 1.5, 10, "the end of the leaver's grace")
    request("POST", "/v1/users/*/expire", "locum", body={**linked, "grace_s": 1})


def routes_of_0_4(cluster, request):
    request("POST", "/v1/teams/*/name", "icu", body={"name": "Intensive care"})
    request("POST", "/v1/rings", body={"rings": [{"address": "bob", "call": "4001", "text": "pager:4002"}]})
    request("GET", "/v1/rings", query="?search=bob")
    for shard in (1, 2, 3, 4):
        request("GET", "/v1/shards/*/rings", shard)
    # The outcome adds members to those lists after a moment, so the test follows them.
    request("POST", "/v1/rings/test", body={"address": "bob"})
    stats = [{"id": open_stat(cluster, "vacant"), "to": "#vacant"}]
    request("POST", "/v1/messages/close", body={"messages": stats, "reason": "telephoned"})
    request("POST", "/v1/report", body={})
    request("POST", "/v1/cluster/time")
    request("POST", "/v1/rings", body={"rings": [{"address": "bob", "call": None, "text": None}]})


def unsigned_mailbox_key(user):
    """A SignedMailboxKey. Only senders check its signatures."""
    key = pack((1, 1), (2, Fixed(1)), (3, user), (4, b"k" * 32), (5, 1), (6, b"s" * 16))
    signed = pack((1, key), (2, bytes(64)))
    return base64url(pack((1, signed), (2, signed)))


def routes_of_0_5(cluster, request):
    request("POST", "/v1/directory/links", body={"users": [{"user": "bob", "key": SIGN_IN_KEY}]})
    request("GET", "/v1/sign-in/users/*", SIGN_IN_KEY)
    for shard in (1, 2, 3, 4):
        request("GET", "/v1/shards/*/linked/*", shard, SIGN_IN_KEY)
    request("POST", "/v1/sign-in/refusals", body={"reason": "left", "user": "bob", "key": SIGN_IN_KEY})

    cluster.ctl("policy", "set", "history_hours", "72")  # It returns when the shards have applied it.
    crowd(cluster, ["pia"])
    request("POST", "/v1/users/*/mailbox-key", "pia", body={"key": unsigned_mailbox_key("pia")})
    request("GET", "/v1/users/*/devices", "pia")
    request("POST", "/v1/users/*/unbar", "pia")

    request("POST", "/v1/archive")
    # The index has a member for each day, so its shape is taken from a period without files.
    request("GET", "/v1/archive/index/*/*", 0, 1)
    files = cluster.admin("GET", f"/v1/archive/index/0/{YEAR_2100_MS}")["files"]
    request("GET", "/v1/archive/files/*/*", min(files), 0)
    request("POST", "/v1/report", body={})


def routes_of_0_6(cluster, request, folder):
    cluster.ctl("policy", "set", "shift_hours", "13")
    begin_a_shift(cluster, "una", folder)
    request("GET", "/v1/users/*/devices", "una")
    request("POST", "/v1/users/*/devices/*/end-session", "una", "shared", body={})


def admin_scenario(cluster, release, tmp_path, unused_address):
    shapes, folder = Shapes(), tmp_path / cluster.version.name
    folder.mkdir()

    def request(method, pattern, *names, query="", body=None, node="router-1", check=None):
        """Each * in the pattern is replaced by the next name."""
        path = pattern.replace("*", "{}").format(*names) + query
        label = f"{method} {pattern}" + (f" refused with {check}" if check else "")
        status, answer = admin_exchange(cluster.dir / node / "admin.sock", method, path, body, check)
        assert status == check if check else status // 100 == 2, (cluster.version.name, label, status, answer)
        shapes.add_fact(label, f"status {status}")
        if check:
            shapes.add_fact(label, f"error {answer['error']}")
        return shapes.add(label, without_alarms(answer))

    cluster.ctl("cluster", "await-safe")
    pin_leaders(cluster)
    request("POST", "/v1/users", body={"user": "pump"})
    request("POST", "/v1/users", body={"user": "pump"}, check=409)
    request("POST", "/v1/users", body={}, check=400)
    request("GET", "/v1/users/*/devices", "nobody", check=404)
    request("POST", "/v1/users/*/devices", "pump", body={"device": "one", "from_oldest": True})
    users = [{"user": f"user-{number}", "devices": ["one"]} for number in range(24)]
    request("POST", "/v1/provision", body={"users": users})
    request("POST", "/v1/provision", body={"users": users[:1]})
    rules = {"to": ["#icu"], "from": ["user-0"], "lanes": ["stat"], "per_minute": 9}
    request("POST", "/v1/users/*/rules", "pump", body=rules)
    # crowd() builds a grant and posts it with admin(), which is redirected so that the answer is recorded.
    recorded = copy.copy(cluster)
    recorded.provision = cluster.provision
    recorded.admin = lambda method, _, body: request(method, "/v1/users/*/grants", "bob", body=body)
    crowd(recorded, ["bob"])
    request("POST", "/v1/users/*/devices/*/lock", "pump", "one")
    for user in ("pump", "bob"):
        request("GET", "/v1/users/*/devices", user)
    request("POST", "/v1/users/*/devices/*/unlock", "pump", "one")
    request("DELETE", "/v1/users/*/devices/*", "pump", "one")
    request("POST", "/v1/policies/*", "wipe_admins", body={"value": "one"})
    request("POST", "/v1/users/*/devices/*/wipe", "bob", "phone")
    request("GET", "/v1/users/*/devices/*/wipe", "bob", "phone")
    request("POST", "/v1/teams", body={"team": "icu"})
    request("POST", "/v1/teams/*/members", "icu", body={"add": ["pump", "bob"]})
    request("POST", "/v1/teams/*/members", "icu", body={"remove": ["bob"]})
    request("GET", "/v1/teams/*/members", "icu")
    key = release.new_curve_key(folder / "spare.key")
    request("POST", "/v1/gateways", body={"gateway": "spare", "key": key})
    request("POST", "/v1/gateways/*/revoke", "spare")
    request("POST", "/v1/cluster/upgrade")
    settle(cluster)
    routes_of_0_2(cluster, request)
    routes_of_0_3(cluster, request)
    routes_of_0_4(cluster, request)
    routes_of_0_5(cluster, request)
    routes_of_0_6(cluster, request, folder)
    for node in ("router-1", "router-2", "router-3"):  # a list covers the shards that the router leads
        for route in ("status", "cluster", "gateways", "policies", "users", "teams", "teams?replica=any",
                      "users?replica=any&after=user-1&limit=2"):
            request("GET", f"/v1/{route}", node=node)
    for shard in (1, 2, 3, 4):
        request("GET", "/v1/audit/*", shard)
        request("GET", "/v1/audit/*/*", shard, 1)
        request("GET", "/v1/shards/*/digest", shard)
    request("DELETE", "/v1/teams/*", "icu")
    _, status = admin_exchange(cluster.dir / "gateway-1/admin.sock", "GET", "/v1/status")
    shapes.add("gateway status", status)

    shard, leader, follower = a_transfer(cluster)
    request("POST", "/v1/shards/*/transfer", shard, body={"to": follower}, node=follower, check=421)
    request("POST", "/v1/shards/*/transfer", shard, body={"to": follower}, node=leader)
    cluster.ctl("playground", "router-add", "--wait", timeout_s=120)
    settle(cluster)
    shard, source, target = a_move(cluster)
    request("POST", "/v1/shards/*/move", shard, body={"from": source, "to": target})
    request("POST", "/v1/nodes/*/drain", "router-4")
    request("POST", "/v1/nodes/*/revive", "router-4")
    cluster.ctl("node", "drain", "router-4", "--wait", timeout_s=120)
    request("POST", "/v1/nodes/*/remove", "router-4")
    joining = {"node": "router-5", "endpoint": f"tcp://{unused_address}", "reactors": 2,
               "key": release.new_curve_key(folder / "router-5.key")}
    request("POST", "/v1/nodes", body=joining)
    for route in ("/v1/cluster", "/v1/status"):
        alarms = wait_until(lambda: cluster.admin("GET", route)["alarms"], 30, "an alarm")
        shapes.add(f"alarms of {route}", alarms)
    request("POST", "/v1/nodes/*/replace", "router-5", body={})
    return shapes


def test_admin_routes_answer_with_every_released_member(release, make_cluster, tmp_path, unused_address):
    clusters = [make_cluster(version, "--routers", "3", start=False) for version in (release, CURRENT)]
    for cluster in clusters:
        cluster.configure("gateway-1", {"management.socket": cluster.dir / "gateway-1/admin.sock"})
        cluster.start_all(cluster.version)

    old, new = side_by_side(admin_scenario, clusters, release, tmp_path, unused_address)

    tables = release.source("router/admin/*.c")
    listed = re.findall(r'\{"(GET|POST|DELETE)", "(/v1/[^"]+)"', tables)
    assert len(listed) >= MINIMUM["routes"]
    routes = {f"{method} {route}" for method, route in listed}
    # Only another router may use these, as in the rolling upgrade.
    assert routes - old.labels() <= {"GET /v1/shards/*/messages/*", "GET /v1/shards/*/stats/*/*"}
    assert len(old.types) >= MINIMUM["admin"]
    assert old.missing_from(new) == []


def requests_of_0_2(cluster, make_home, command, as_integration, ask):
    cluster.ctl("policy", "set", "stat_deadline_s", "1")
    for user in ("cem", "dee"):
        cluster.ctl("user", "add", user, "--name", user.title(), "--title", "Nurse", "--department", "ICU")
    cem, dee = (make_home(cluster.version, cluster.link(user)) for user in ("cem", "dee"))
    cem.wardpost("send", "dee", "hello", "--wait")
    command(cem, "find", "nurse")
    ask(cem, "directory", text="nurse")
    command(dee, "duty", "off", "cem")
    ask(dee, "duty")
    wait_until(lambda: cem.ask("profile", user="dee").get("cover_name"), 30, "the cover")
    ask(cem, "profile", user="dee")
    ask(cem, "push")
    ask(cem, "direct", user="dee", signal="offer")

    stat = cem.send("dee", "bed 4", lane="stat", photo=PHOTO)
    wait_until(lambda: cem.ask("chats").get("overdue"), 30, "the deadline")
    ask(cem, "chats")
    ask(cem, "dismiss", key=stat["key"])
    key = wait_until(lambda: command(dee, "ack"), 30, "the STAT")[0]["key"]
    ask(dee, "chats")
    ask(dee, "photo", key=key)
    command(dee, "photo", str(key), dee.home / "saved.jpg")
    ask(dee, "acknowledge", key=key)
    wait_until(lambda: "acknowledged" in cem.ask("message", id=stat["id"])["message"], 30, "the answer")
    # The cluster's notice can precede the signed answer.
    wait_until(lambda: "verified" in cem.ask("message", id=stat["id"])["message"]["acknowledged"], 30,
               "the signed answer")
    ask(cem, "message", id=stat["id"])

    as_integration("pump", "notices")
    as_integration("pump", "send", "cem", "alarm", "--lane", "stat")
    wait_until(lambda: as_integration("pump", "notices"), 30, "a notice")

    link = cluster.link("eve")
    ask(cem, "link", link=link)
    ask(cem, "enrol", link=link, error="exists")


def requests_of_0_3(cluster, make_home, command, ask):
    fay, gus = (make_home(cluster.version, cluster.link(user)) for user in ("fay", "gus"))
    for words in ("policy set stat_deadline_s 3600", "user set fay --name Fay", "user set gus --name Gus",
                  "role add cardio --name Cardiology --phone 4711", "role eligible cardio fay gus",
                  "role escalate cardio cem"):
        cluster.ctl(*words.split())
    fay.wardpost("send", "gus", "hello", "--wait")
    command(gus, "role", "cardio", "take")
    for request, members in (("role", {"role": "cardio"}), ("roles", {}), ("steps", {"role": "cardio"})):
        ask(gus, request, **members)
    await_plan(fay, "%cardio", "gus", "cem")
    ask(fay, "plan", chat="%cardio")

    for decline in (lambda stat: ask(gus, "decline", id=stat), lambda stat: command(gus, "decline", stat)):
        stat = fay.send("%cardio", "bed 4", lane="stat")["id"]
        wait_until(lambda: stat in [message["id"] for message in gus.chat("@fay")], 30, "the STAT")
        decline(stat)
        wait_until(lambda: fay.ask("message", id=stat)["message"].get("told"), 30, "the next step")
        ask(fay, "message", id=stat)
    ask(gus, "previewed", key=gus.chat("@fay")[0]["key"])
    ask(fay, "recall", id=stat)
    hello = fay.chat("@gus")[0]["id"]
    command(fay, "recall", hello)
    # The first call may end before the cluster's notice has come, which adds members.
    wait_until(lambda: fay.ask("message", id=hello)["message"].get("withdrawn"), 30, "the notice")
    command(fay, "recall", hello)

    group = ask(fay, "group", action="create", name="Bed 4", users=["gus"])["chat"]
    command(fay, "group", "show", group)
    ask(fay, "groups")
    ask(fay, "draft", chat="@gus", draft={"text": "half a senten"}, photo=PHOTO)
    ask(fay, "draft", chat="@gus")
    ask(fay, "drafts")
    fay.ask("pin", old="", new=PIN)
    ask(fay, "biometric", pin=PIN, secret="5e" * 32, credential="finger")
    ask(fay, "state")


def requests_of_0_4(cluster, make_home, command, ask):
    hal, ida, jon = (make_home(cluster.version, cluster.link(user)) for user in ("hal", "ida", "jon"))
    for user in ("ida", "jon"):
        hal.wardpost("send", user, "hello", "--wait")
    ask(hal, "reach", users=["fay", "nobody"])
    ask(hal, "callers")
    ask(hal, "roles", after="")

    def page():
        stat = hal.send("ida", "bed 4", lane="stat")["id"]
        ida.await_message("@hal", stat)
        wait_until(lambda: hal.ask("message", id=stat)["message"]["state"] == "delivered", 30, "the receipt")
        return stat

    ask(hal, "close", id=page())
    command(hal, "close", page())
    first, second = page(), page()
    for stat in (first, second):
        ida.ask("acknowledge", id=stat)
        hal.await_message("@ida", stat, "takers")
    reply = ask(ida, "send", people=["hal"], text="since when?", reply_to=first)["message"]["id"]
    hal.await_message("@ida", reply)
    wait_until(lambda: "awaited" not in ida.ask("message", id=reply)["message"].get("link", {}), 30,
               "its receipt")
    ask(ida, "chats")
    ask(ida, "forward", id=first, to="jon", text="yours")
    command(ida, "forward", second, "jon", "yours")
    for stat in (first, second):
        jon.await_message("@hal", stat, "taken")
        hal.await_message("@ida", stat, "forwards")
    ask(hal, "thread", id=reply)
    # From level 6, a page is not finished for its taker while the sender has not seen the last text.
    hal.ask("read", chat="@ida")
    wait_until(lambda: "not_seen" not in ida.await_message("@hal", first).get("work", {}), 30, "his opening")
    # Jon's screen does not show that status yet, so a later message stands for it.
    jon.await_message("@ida", ida.ask("send", to="jon", text="all seen")["message"]["id"])
    ask(jon, "done", id=first)
    command(jon, "done", second)
    for home, chat in (hal, "@ida"), (ida, "@hal"), (jon, "@hal"):
        home.await_message(chat, second, "done")
        ask(home, "messages", chat=chat, count=20)


def requests_of_0_5(cluster, make_home, command, ask):
    for policy in ("history_hours 72", "shift_hours 13", "urgent_deadline_s 1"):
        cluster.ctl("policy", "set", *policy.split())
    kim, max_ = (make_home(cluster.version, cluster.link(user)) for user in ("kim", "max"))
    lea = make_home(cluster.version, cluster.link("lea", "--shift"), PIN, "shared")
    lea.ask("unlock", pin=PIN)
    lea.await_replay()
    ask(lea, "state")
    ask(lea, "sign-ins")

    # Lea does not open this page, and Max does not take its forward.
    kim.send("lea", "late", lane="urgent")
    kim.await_text("late", lambda row: "unopened" in row)
    for request in ("overview", "chats"):
        ask(kim, request)
    lea.ask("forward", key=lea.read("late"), to="max", text="yours")
    for home in kim, lea:
        home.await_text("late", lambda row: "returned" in row)
    max_.await_text("yours")
    for home in kim, lea, max_:
        ask(home, "overview")

    cluster.ctl("policy", "set", "urgent_deadline_s", "3600")
    for request in ("take", "cant", "finish"):
        kim.send("lea", f"to {request}", lane="urgent")
        ask(lea, request, key=lea.read(f"to {request}"))
    cluster.ctl("team", "add", "night")
    cluster.ctl("team", "member", "add", "night", "kim", "lea")
    kim.send("#night", "to hide", lane="urgent")
    ask(lea, "hide", key=lea.await_text("to hide")["key"])
    page = kim.await_status("to take", "Taken by lea")
    kim.await_status("to finish", "Done")
    lea.reply("to take", "since when?")
    kim.read("since when?")
    kim.reply("to take", "since noon")
    lea.read("since noon")
    kim.await_text("since noon", lambda row: row["state"] == "read")
    wait_until(lambda: kim.ask("page", key=page["key"]).get("list", {}).get("current"), 30, "the list")
    ask(kim, "page", key=page["key"])
    ask(kim, "details", key=page["key"])
    ask(kim, "pages")
    ask(kim, "draft", page=page["key"], draft={"text": "half a senten"})
    ask(kim, "drafts")
    command(kim, "status", page["id"], label="status of a page")
    command(lea, "done", page["id"], label="done with a page")

    with Pager(cluster, *cluster.add_person("analyser")) as analyser:
        for text in ("preliminary", "final"):
            assert analyser.page(text, "kim", lane="urgent", link="order-17").code == 0
    earlier = kim.await_text("preliminary", lambda row: row.get("has_later_report"))
    wait_until(lambda: kim.ask("page", key=earlier["key"]).get("list", {}).get("current"), 30, "the list")
    ask(kim, "page", key=earlier["key"])

    kim.send("lea", "lunch?")
    ask(lea, "react", key=lea.read("lunch?"))
    ask(kim, "message", id=kim.await_text("lunch?", lambda row: row.get("reactions"))["id"])
    ask(kim, "preference", chat="@lea", pinned=True, muted_until=YEAR_2100_MS)
    ask(kim, "overview")
    wait_until(lambda: "connect" in ask(lea, "sign-out"), 30, "an empty outbox")


def requests_of_0_6(cluster, make_home, command, ask):
    ned, ora = (make_home(cluster.version, cluster.link(user)) for user in ("ned", "ora"))
    ned.online()

    def answered(text):
        page = ask(ned, "send", to="ora", text=text, as_page=True)["message"]["id"]
        ora.ask("send", page=ora.read(text), text=f"answer {text}", manner="normal")
        ned.read(f"answer {text}")
        ned.await_text(text, lambda row: "can_thank" in row["work"])
        ora.await_text(text, lambda row: "answered" in row["work"] and "not_seen" not in row["work"])
        return page

    first, second = answered("one"), answered("two")
    for home in ned, ora:
        ask(home, "overview")
    ask(ned, "thank", id=first)
    command(ned, "thank", second)

    def opened(text):
        page = ned.send("ora", text, lane="urgent")["id"]
        ora.read(text)
        ned.await_text(text, lambda row: row["state"] == "read")
        return page

    first, second, third = map(opened, ("bed 1", "bed 2", "bed 3"))
    ask(ned, "overview")
    ask(ned, "correct", id=first, text="bed 11")
    command(ned, "correct", second, "bed 12")
    command(ned, "nudge", third)
    ora.await_text("bed 11")

    make_home(cluster.version, cluster.link("pat", "--shift"), PIN, "earlier")
    later = make_home(cluster.version, cluster.link("pat", "--shift"), PIN, "later")
    later.ask("unlock", pin=PIN)
    later.await_replay()
    ask(later, "extend", link=cluster.link("pat", "--shift"))
    ask(later, "state")
    (other,) = (row for row in ask(later, "sign-ins")["sign_ins"] if row["device"] == "earlier")
    ask(later, "end-session", device=other["device"], id=other["id"])
    wait_until(lambda: "connect" in later.ask("sign-out"), 30, "an empty outbox")
    wait_until(lambda: ned.ask("reach", users=["pat"])["people"][0].get("signed_out"), 30, "the sign-out")
    ask(ned, "reach", users=["pat"])


def device_scenario(cluster, release, make_home):
    """Returns the shapes of the commands and those of the agent's requests."""
    version, commands, requests = cluster.version, Shapes(), Shapes()
    ann, bob = (make_home(version, cluster.link(user)) for user in ("ann", "bob"))

    def command(home, verb, *words, label=None, **options):
        output = home.wardpost(verb, *words, "-o", "json", **options).stdout
        return commands.add_output(label or verb, output, without_overtaking)

    def as_integration(user, verb, *words, check=0):
        done = version.run("wardpost", "--dir", cluster.dir, "--as", f"{user}/phone", verb, *words,
                           "-o", "json", check=check)
        return commands.add_output(f"{verb} --as" + (f" exits with {check}" if check else ""), done.stdout)

    def ask(home, request, **members):
        label = f"{request} {members.get('error', '')}".strip()
        return requests.add(label, without_overtaking(home.ask(request, **members)))

    for user in ("pump", "lab"):
        cluster.add_person(user)
    cluster.ctl("team", "add", "icu")
    cluster.ctl("team", "member", "add", "icu", "ann", "bob")
    desk = Home(ann.home.with_name(f"{version.name}-desk"), version)
    try:
        command(desk, "enrol", cluster.link("ann"), "--device", "desk")
    finally:
        desk.close()

    as_integration("pump", "receipts")
    for text in ("one", "two"):
        as_integration("pump", "send", "lab", text, "--lane", "stat", "--ttl", "600")
    as_integration("pump", "send", "nobody", "text", check=65)
    as_integration("lab", "listen", "--count", "1")
    wait_until(lambda: as_integration("lab", "inbox"), 30, "the second message")
    wait_until(lambda: as_integration("pump", "receipts"), 30, "a receipt")

    with socket.socket(socket.AF_UNIX) as line:
        line.settimeout(60)
        line.connect(str(bob.home / "agent.sock"))
        line.sendall(b'{"n": 1, "do": "watch"}\n')
        events = line.makefile()
        requests.add("watch", json.loads(events.readline()))

        direct = command(ann, "send", "bob", "bed 4", "--wait")[0]["id"]
        command(bob, "listen", "--count", "1")
        team = command(ann, "send", "--team", "icu", "bed 5", "--wait")[0]["id"]
        command(bob, "inbox")
        ask(bob, "read", chat="@ann")
        for message in (direct, team):
            wait_until(lambda: ann.ask("message", id=message)["message"]["state"] == "read", 30, "a receipt")
            command(ann, "status", message)
            ask(ann, "message", id=message)
        command(ann, "send", "nobody", "text", "--wait", check=65, label="a refused send")
        kept = ask(ann, "send", to="pump", text="plain", lane="urgent", ttl=600)["message"]["id"]
        wait_until(lambda: ann.ask("message", id=kept)["message"]["state"] == "refused", 30, "the refusal")
        ask(ann, "message", id=kept)
        ask(ann, "plain", id=kept)
        for words in (["status"], ["chats"], ["contacts"], ["history", "bob"], ["search", "bed"],
                      ["verify", "bob", "--yes"]):
            command(ann, *words)
        for request in ("state", "chats", "contacts"):
            ask(ann, request)
        ask(ann, "messages", chat="#icu", count=5)
        ask(ann, "search", text="bed", count=5)
        ask(ann, "verify", user="bob", verified=False)
        ask(ann, "send", text="to nobody", error="invalid")
        command(ann, "delete", "bob", "--yes")
        command(ann, "pin", pins=[PIN])
        command(ann, "lock")
        command(ann, "stop")
        ask(bob, "delete", chat="@ann")
        ask(bob, "pin", old="", new=PIN)
        ask(bob, "lock")
        ask(bob, "chats", error="wrong-pin")
        ask(bob, "unlock", pin=PIN)
        ask(bob, "stop")
        for event in map(json.loads, events):
            requests.add(f"event {event['event']}", without_overtaking(event))
    requests_of_0_2(cluster, make_home, command, as_integration, ask)
    requests_of_0_3(cluster, make_home, command, ask)
    requests_of_0_4(cluster, make_home, command, ask)
    requests_of_0_5(cluster, make_home, command, ask)
    requests_of_0_6(cluster, make_home, command, ask)
    return commands, requests


def test_wardpost_and_its_agent_answer_with_every_released_member(release, make_cluster, make_home):
    clusters = [make_cluster(version) for version in (release, CURRENT)]

    old, new = side_by_side(device_scenario, clusters, release, make_home)
    (old_commands, old_requests), (commands, requests) = old, new

    # `chat` draws a screen, and `agent` prints only the line "ready", which Home.start expects.
    covered = {label.removesuffix(" --as") for label in old_commands.labels()} | {"chat", "agent"}
    assert set(released_help.verbs(release, "wardpost")) - covered == set()
    tables = release.source("client/core/**/requests.c", "client/device/service.c")
    offered = set(re.findall(r'\{"([a-z-]+)", (?:do|wp)_\w+[,}]', tables))
    # An agent starts only in an enrolled home, so it always refuses `enrol`.
    assert len(offered) >= MINIMUM["requests"] and offered - old_requests.labels() <= {"enrol"}
    assert {f"event {name}" for name in ("message", "delete", "state", "stop")} <= old_requests.labels()
    without_json = {"delete", "lock", "pin", "stop", "send --as exits with 65"}
    assert old_commands.labels_without_members() == without_json
    assert len(old_commands.types) >= MINIMUM["wardpost"]
    assert len(old_requests.types) >= MINIMUM["agent"]
    missing = old_commands.missing_from(commands) + old_requests.missing_from(requests)
    # The changelog has the upgrade step for each of these.
    breaks = r"^correct: |\.corrects\b|\.corrected_by\b|\.work\.starts_urgent\b|\.declined\[\]\.verified\b"
    missing = [line for line in missing if not re.search(breaks, line)]
    assert not missing, "\n".join(missing)
