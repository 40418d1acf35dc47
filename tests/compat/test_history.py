"""History, its keys and the sessions on shared phones outlast the upgrade."""
from conftest import wait_until
from paging import Pager
from screens import differences, screens_of

from .versions import CURRENT, HISTORY, SIGN_INS, V0_5, restricted, stored_since

PIN = "246813"
SHIFT_HOURS = 13


def devices(cluster, user):
    return [row["device"] for row in cluster.admin("GET", f"/v1/users/{user}/devices")["devices"]]


def mailbox_keys(cluster):
    return [cluster.admin("GET", f"/v1/users/{user}/devices")["history"] for user in ("omar", "noor")]


def screens(home):
    """Without the notices of a person's new devices, since each enrolment adds one."""
    found = screens_of(home.ask)
    found.pop("@wardpost", None)
    return {**found, "chats": [row for row in found["chats"] if row["id"] != "@wardpost"]}


def comparable(shown, level):
    """A page from below level 6 has a status only on the devices that stored it. Its texts must agree."""
    if level >= 6:
        return shown
    return {screen: [{name: value for name, value in row.items() if name not in ("status", "work", "caution")}
                     for row in rows] for screen, rows in shown.items() if screen != "open pages"}


def changes(left, user, home):
    both = left.screens[user], screens(home)
    return differences(*(comparable(shown, left.release.level) for shown in both))


def sign_in(left, version, link):
    home = left.make_home(version, link, PIN, "shared")
    home.ask("unlock", pin=PIN)
    home.await_replay()
    return home


def store_history(left):
    """Noor wrote to Omar in one session, and is now in her second. Omar has a link for another phone."""
    left.cluster = cluster = left.make_cluster(left.release)
    for policy in ("history_hours 72", f"shift_hours {SHIFT_HOURS}", "stat_deadline_s 3600"):
        cluster.ctl("policy", "set", *policy.split())
    omar = left.make_home(left.release, cluster.link("omar"))
    first = sign_in(left, left.release, cluster.link("noor", "--shift"))
    first.send("omar", "first shift", lane="urgent")
    omar.ask("take", key=omar.read("first shift"))
    omar.reply("first shift", "coming")
    first.read("coming")
    wait_until(lambda: first.ask("sign-out").get("connect"), 30, "an empty outbox")
    wait_until(lambda: not devices(cluster, "noor"), 30, "the end of the shift")
    first.stop()

    left.noor = noor = sign_in(left, left.release, cluster.link("noor", "--shift"))
    noor.send("omar", "second shift")
    omar.read("second shift")
    with Pager(cluster, *cluster.add_person("lab")) as lab:
        assert lab.page("K 6.8", "omar", lane="stat").code == 0
    omar.await_text("K 6.8")
    noor.await_status("second shift", "Read")
    wait_until(lambda: not omar.ask("state")["waiting"], 30, "an empty outbox")
    left.screens = {"omar": screens(omar), "noor": screens(noor)}
    left.until, left.sign_ins = noor.ask("state")["until"], noor.ask("sign-ins")["sign_ins"]
    left.link, left.keys = cluster.link("omar"), mailbox_keys(cluster)
    for home in omar, noor:
        home.stop()
    cluster.stop_all()


@stored_since(V0_5)
def test_history_and_shifts_open_whole(left):
    left.by(store_history, "history")
    cluster, noor = left.cluster, left.noor
    assert cluster.stored_kinds() >= {HISTORY, SIGN_INS}
    assert [row["text"] for row in left.screens["noor"]["@omar"]] == ["first shift", "coming", "second shift"]

    cluster.start_all(CURRENT)

    assert restricted(mailbox_keys(cluster), left.keys) == left.keys
    noor.start(CURRENT)
    noor.ask("unlock", pin=PIN)
    noor.online()
    assert noor.ask("state")["until"] == left.until
    assert changes(left, "noor", noor) == []
    assert [(row["current"], "ended" in row) for row in left.sign_ins] == [(True, False), (False, True)]
    assert restricted(noor.ask("sign-ins")["sign_ins"], left.sign_ins) == left.sign_ins
    # The released link has the secrets of Omar's keys.
    omar = left.make_home(CURRENT, left.link, device="new")
    omar.await_replay()
    assert changes(left, "omar", omar) == []

    # The session ends on time. The link for the next one derives Noor's keys from the released history.key.
    for home in omar, noor:
        home.stop()
    cluster.stop_all()
    left.shift_clock(3600_000 * SHIFT_HOURS)
    cluster.start_all(CURRENT)
    wait_until(lambda: not devices(cluster, "noor"), 30, "the end of the shift")
    third = sign_in(left, CURRENT, cluster.link("noor", "--shift"))
    assert changes(left, "noor", third) == []
