"""Devices of 0.4.0 neither report what they open nor link their replies, and work at feature level 5."""
from conftest import wait_until
from enrolled import await_plan

from .versions import CURRENT, V0_4, only


def arrived(home, chat, part):
    what = f"{part!r} in {chat}"
    return wait_until(lambda: [each for each in home.chat(chat) if part in each["text"]], 60, what)[0]


@only(V0_4)
def test_a_released_device_is_a_recipient_a_cover_and_a_sender(release, make_cluster, make_home):
    cluster = make_cluster(CURRENT)
    ann, ben = (make_home(CURRENT, cluster.link(user)) for user in ("ann", "ben"))
    old = make_home(release, cluster.link("old"))
    for words in ("policy set stat_deadline_s 3600", "policy set urgent_deadline_s 3", "user cover ben old",
                  "role add cardio", "role eligible cardio ann ben", "role assign cardio ben --until 12h"):
        cluster.ctl(*words.split())

    def shown(message):
        return ann.ask("message", id=message)["message"]

    def alert(page):
        return shown(page)["work"].get("alert")

    # Neither opens the page. Ben's has the later deadline, and only his device could have reported it.
    to_old = ann.send("old", "bed 1", lane="urgent")["id"]
    arrived(old, "@ann", "bed 1")
    to_ben = ann.send("ben", "bed 2", lane="urgent")["id"]
    arrived(ben, "@ann", "bed 2")
    wait_until(lambda: alert(to_ben) == "call", 60, "the warning that Ben has not opened it")
    assert alert(to_old) is None

    old.send("%cardio", "bed 7 is breathless", lane="urgent")
    arrived(ben, "@old", "breathless")
    cluster.ctl("role", "assign", "cardio", "ann", "--until", "12h")
    arrived(ann, "@old", "breathless")
    assert alert(to_old) is None

    # The cover's turn comes when no other device that has the follow-up is connected.
    await_plan(ann, "@ben", "old")
    stat = ann.send("ben", "bed 4", lane="stat")["id"]
    arrived(ben, "@ann", "bed 4")
    follow_up = ann.ask("send", page=stat, text="I meant 14")["message"]["id"]
    arrived(ben, "@ann", "I meant 14")
    wait_until(lambda: shown(follow_up)["status"]["code"] != "sending", 60, "its link")
    ann.stop()
    ben.stop()
    cluster.ctl("device", "lock", "ben/phone")
    assert arrived(old, "@ann", "bed 4")["as_cover"]
    arrived(old, "@ann", "I meant 14")
