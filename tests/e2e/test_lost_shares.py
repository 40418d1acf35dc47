"""A restore without the vaults: devices that still hold their key share deposit it; others get cards."""

import os
import re
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from audit_log import shown
from conftest import Playground, run, wait_until
from disasters import PROOF, connect, empty, share_of
from enrolled import Agent
from persons import Person
from rawdevice import Enrolled, ask, enrolled_phone, pack

PIN = "2468"


def lost(cluster: Playground, state: str = "share-lost") -> list[str]:
    return [row["user"] for row in cluster.ctl_json("user", "list", "--state", state)["users"]]


def alarms(cluster: Playground) -> list[str]:
    return [row["alarm"] for row in cluster.admin("GET", "/v1/cluster")["alarms"]]


def phone(cluster: Playground, user: str) -> tuple[Enrolled, bytes]:
    """A device that ignores a lock or wipe, and keeps its share."""
    device = enrolled_phone(cluster, user)
    return device, share_of(device)


def deposit(device: Enrolled, share: bytes) -> str:
    """Returns the refusal of the connection or of the deposit, or "ok"."""
    def attempt() -> str | None:
        with device.connect() as connection:
            last = connection.connack
            if not last.code:
                taken, answer = ask(connection, "share", pack((4, pack((1, share), (2, PROOF)))))
                last = answer or taken
            error = last.user("wp-error") or ("unavailable" if last is connection.connack else "ok")
            return None if error == "unavailable" else str(error)
    return str(wait_until(attempt, 60, "an answer from a router"))


@pytest.mark.full
def test_after_a_restore_devices_deposit_their_share_or_count_as_not_usable(
    playground: Playground, people: Callable[..., Agent], tmp_path: Path
) -> None:
    cluster = playground
    ned, running, changed, closed, late = map(people, ("ned", "ron", "cho", "pia", "una"))
    for agent in running, changed, closed:
        agent.ask("pin", new=PIN)
    thieves = {user: phone(cluster, user) for user in ("locked", "wiped", "guess")}
    lab = cluster.add_person("lab")
    cluster.ctl("user", "cover", "pia", "ron")
    cluster.ctl("policy", "set", "stat_deadline_s", "3600")
    cluster.ctl("backup", "create", tmp_path / "backup")
    changed.ask("pin", old=PIN, new="1357")
    closed.restart()
    late.ask("pin", new=PIN)
    late.restart()
    cluster.ctl("device", "wipe", "wiped/phone", "--yes")
    cluster.admin("POST", "/v1/users/locked/devices/phone/lock", {})
    empty(cluster, "router-1")
    (cluster.dir / "router-1/data.vault").unlink()
    cluster.ctl("backup", "restore", tmp_path / "backup", "--yes", timeout_s=120)

    # Only the journal knows of the lock and the wipe.
    assert deposit(*thieves["locked"]) == "locked"
    assert deposit(*thieves["wiped"]) == "wiped"
    assert deposit(thieves["guess"][0], os.urandom(32)) == "denied"
    wait_until(lambda: lost(cluster) == ["guess", "locked", "pia"], 60, "the deposits")
    assert ("ron/phone", "deposit", "ron/phone", "ok") in shown(cluster)
    changed.restart()
    changed.ask("unlock", pin="1357")

    assert "shares-lost" in alarms(cluster) and "share lost" in cluster.ctl("device", "list", "pia").stdout
    assert "phone:share-lost" in cluster.ctl("user", "list").stdout
    wait_until(lambda: cluster.metric("router-1", "wardpost_router_shares_lost") == 3, 30, "the gauge")
    with connect(cluster, lab) as engine:
        assert engine.publish("pia", b"sodium 118").user("wp-warning") == "locked"
    ned.send("pia", "bed 4", lane="stat")
    wait_until(lambda: ned.chat("@pia")[-1].get("warning") == "locked", 30, "the sender's warning")
    wait_until(lambda: running.ask("state")["unread"], 30, "the cover's notice, long before the deadline")

    (tmp_path / "staff.csv").write_text("user\nron\npia\n")
    sheet = cluster.ctl("user", "invite", "--replace", tmp_path / "staff.csv", tmp_path / "some", check=65)
    assert 'skipping "ron"' in sheet.stderr and "1 of 2 people" in sheet.stdout
    assert cluster.ctl_json("user", "invite", "--replace", tmp_path / "cards.html")["links"] == 3
    card = (tmp_path / "cards.html").read_text().split("<section>")[-1]
    link = re.search("<code>(.*)</code>", card)[1]
    run("wardpost", "enrol", link, "--home", tmp_path / "new", "--device", "new", check=0)
    try:
        wait_until(lambda: "bed 4" in Person(tmp_path / "new").wardpost("history", "ned", check=None).stdout,
                   60, "the STAT on the new phone")
    finally:
        Person(tmp_path / "new").wardpost("stop")
    assert deposit(*thieves["guess"]) == "ok"
    cluster.ctl("device", "remove", "locked/phone")
    assert lost(cluster) == [] and "shares-lost" not in alarms(cluster)

    # The cluster does not know of this PIN until its phone tries to unlock.
    cluster.ctl("policy", "set", "stat_deadline_s", "1")
    ned.send("una", "bed 5", lane="stat")
    wait_until(lambda: ned.chat("@una")[-1].get("overdue"), 30, "the deadline")
    assert lost(cluster) == []
    Person(late.home).wardpost("chats", pins=[PIN], check=77)
    wait_until(lambda: ned.chat("@una")[-1].get("warning") == "locked", 30, "the sender's warning")
    assert lost(cluster) == ["una"]


@pytest.mark.full
def test_a_deposit_does_not_outlast_a_wipe_that_only_another_routers_vault_knows(
    make_playground: Callable[..., Playground], tmp_path: Path
) -> None:
    cluster = make_playground("--routers", "3", "--shards", "1", "--reactors", "1")
    cluster.ctl("cluster", "await-safe")
    device, share = phone(cluster, "wes")
    late = enrolled_phone(cluster, "una")
    cluster.ctl("backup", "create", tmp_path / "backup")
    share_of(late)
    for name in "wes/phone", "una/phone":
        cluster.ctl("device", "wipe", name, "--yes")
    empty(cluster, "router-1", "router-2", "router-3")
    shutil.move(cluster.dir / "router-3/data.vault", tmp_path / "vault")
    for router in "router-1", "router-2":
        (cluster.dir / router / "data.vault").unlink()
    cluster.ctl("backup", "restore", tmp_path / "backup", "--yes", "--journal", os.devnull, timeout_s=120)
    assert deposit(device, share) == "held"
    assert lost(cluster, "held") == ["una", "wes"]
    cluster.ctl("device", "release", "--all")  # By mistake.
    assert deposit(device, share) == "ok"
    assert deposit(late, os.urandom(32)) == "ok"  # The backup names no share that it would have to match.

    cluster.kill("router-3")
    shutil.copy(tmp_path / "vault", cluster.dir / "router-3/data.vault")
    cluster.start("router-3")
    for user in "wes", "una":
        wait_until(lambda: cluster.ctl_json("device", "list", user)["devices"][0]["wiped"], 60, "the wipe")
    assert deposit(device, share) == deposit(late, share) == "wiped"


@pytest.mark.full
def test_a_vault_that_is_lost_without_a_restore_is_noticed(
    playground: Playground, people: Callable[..., Agent]
) -> None:
    running = people("ron")
    running.ask("pin", new=PIN)
    phone(playground, "pia")
    playground.kill("router-1")
    (playground.dir / "router-1/data.vault").unlink()
    playground.start("router-1")
    wait_until(lambda: ("ron/phone", "deposit", "ron/phone", "ok") in shown(playground), 60, "the deposit")
    wait_until(lambda: lost(playground) == ["pia"], 60, "the leader's search")
    running.restart()
    running.ask("unlock", pin=PIN)
