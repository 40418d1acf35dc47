"""Devices of 0.3.0 neither sign nor know threads, and work with those that do."""

from collections.abc import Callable

from conftest import wait_until
from enrolled import await_plan

from .versions import CURRENT, V0_3, Cluster, Home, Version, only


def arrived(home: Home, chat: str, part: str) -> dict:
    what = f"{part!r} in {chat}"
    return wait_until(lambda: [each for each in home.chat(chat) if part in each["text"]], 60, what)[0]


def shows(home: Home, message: str, words: str) -> None:
    wait_until(lambda: words in home.wardpost("status", message).stdout, 60, words)


@only(V0_3)
def test_a_released_device_is_not_flagged_and_signs_after_its_upgrade(
    release: Version, make_cluster: Callable[..., Cluster], make_home: Callable[..., Home]
) -> None:
    cluster = make_cluster(CURRENT)
    ann, ben = (make_home(CURRENT, cluster.link(user)) for user in ("ann", "ben"))
    old = make_home(release, cluster.link("old"))
    for words in (
        "policy set stat_deadline_s 3600", "team add icu", "team member add icu ann old",
        "user cover ben old", "role add for-ann", "role assign for-ann ann --until 12h",
        "role add for-old", "role assign for-old old --until 12h",
    ):
        cluster.ctl(*words.split())

    for sender, name, reader, peer in ((ann, "ann", old, "old"), (old, "old", ann, "ann")):
        for address in (peer, "#icu", f"%for-{peer}"):
            sender.send(address, f"{name} to {address}", personal=True)
            message = arrived(reader, "#icu" if address == "#icu" else f"@{name}", f"{name} to {address}")
            assert not message.keys() & {"unauthenticated", "signed"}
            assert message["sealing"] == "device"

    await_plan(ann, "@ben", "old")
    stat = ann.send("ben", "bed 4", lane="stat")["id"]
    ben.ask("decline", key=arrived(ben, "@ann", "bed 4")["key"])
    copy = arrived(old, "@ann", "bed 4")
    assert copy["as_cover"] and "unauthenticated" not in copy
    old.ask("acknowledge", key=copy["key"])
    shows(ann, stat, "old took it (not confirmed by their phone)")

    cluster.ctl("user", "cover", "ben", "ann")
    await_plan(old, "@ben", "ann")
    stat = old.send("ben", "bay 2", lane="stat")["id"]
    ben.ask("decline", key=arrived(ben, "@old", "bay 2")["key"])
    copy = arrived(ann, "@old", "bay 2")
    assert copy["as_cover"] and "unauthenticated" not in copy
    ann.ask("acknowledge", key=copy["key"])
    shows(old, stat, "acknowledged by ann (cover)")

    stat = ann.send("ben", "bed 9", lane="stat")["id"]
    ben.ask("acknowledge", key=arrived(ben, "@ann", "bed 9")["key"])
    shows(ann, stat, "  ben took it")

    old.stop()
    old.start(CURRENT)
    old.send("ann", "upgraded", personal=True)
    assert arrived(ann, "@old", "upgraded")["signed"]
    stat = ann.send("old", "bed 12", lane="stat")["id"]
    old.ask("acknowledge", key=arrived(old, "@ann", "bed 12")["key"])
    shows(ann, stat, "  old took it")
    assert not any("unauthenticated" in each for each in ann.chat("@old") + old.chat("@ann"))


@only(V0_3)
def test_replies_and_forwards_make_sense_on_a_released_device(
    release: Version, make_cluster: Callable[..., Cluster], make_home: Callable[..., Home]
) -> None:
    cluster = make_cluster(CURRENT)
    ann, ben = (make_home(CURRENT, cluster.link(user)) for user in ("ann", "ben"))
    old = make_home(release, cluster.link("old"))

    question = old.send("ann", "Any bleeding?")["id"]
    arrived(ann, "@old", "Any bleeding?")
    ann.wardpost("send", "--reply-to", question, "Yes, a lot")
    assert arrived(old, "@ann", "Yes, a lot")["text"] == "> old: Any bleeding?\nYes, a lot"

    page = ann.send("ben", "K 6.9 in bed 4", lane="stat")["id"]
    ben.ask("acknowledge", key=arrived(ben, "@ann", "K 6.9")["key"])
    ben.wardpost("forward", page, "old", "please take over")
    copy = arrived(old, "@ben", "Forwarded STAT")
    assert copy["text"] == "Forwarded STAT from ann to ben:\nK 6.9 in bed 4"
    assert "unauthenticated" not in copy and "acknowledgeable" not in copy
    arrived(old, "@ben", "please take over")

    arrived(ann, "@ben", "please take over")
    ann.wardpost("recall", page)
    wait_until(lambda: "recalled" in old.ask("message", id=copy["id"])["message"], 60, "the copy's recall")
    shows(ann, page, "others may still read it")
    note = arrived(old, "@ben", "please take over")["id"]
    ben.wardpost("recall", note)
    shows(ben, note, "others may still read it")

    cluster.ctl("team", "add", "icu")
    cluster.ctl("team", "member", "add", "icu", "ann", "ben")
    cluster.ctl("team", "senders", "icu", "anyone")
    page = old.ask("send", team="icu", text="bed 7")["message"]["id"]
    arrived(ann, "#icu", "bed 7")
    remark = ann.ask("send", team="icu", text="between us", reply_to=page)["message"]["id"]
    arrived(ben, "#icu", "between us")
    ben.wardpost("send", "--reply-to", remark, "on my way")
    assert arrived(old, "#icu", "on my way")["text"] == "on my way"
