"""`wardpost chat` below feature level 6, with the current agent and with a running one of 0.5.0."""
import time
from contextlib import closing

from persons import Person, Terminal

from .versions import CURRENT, V0_5, only


def window(home, words=""):
    line = f"{CURRENT.program('wardpost')} chat {words}"
    return closing(Terminal(home.home, Person(home.home).environment, 80, 24, line))


@only(V0_5)
def test_both_sides_use_chat_at_level_5(release, make_cluster, make_home):
    cluster = make_cluster(release)
    for words in ("team add icu", "team senders icu anyone", "policy set urgent_deadline_s 3600"):
        cluster.ctl(*words.split())
    ana, ben, old = (make_home(version, cluster.link(user))
                     for user, version in (("ana", CURRENT), ("ben", CURRENT), ("old", release)))
    cluster.ctl("team", "member", "add", "icu", "ben")
    ana.send("ben", "bed 6 sats 88", lane="urgent")
    with window(ana) as nurse, window(ben) as doctor, window(old) as other:
        nurse.shows("Waiting for others\n     urgent bed 6")
        doctor.shows("Needs me\n   1 urgent bed 6")
        for screen in nurse, doctor:
            screen.keys("Enter")
            screen.shows("┃ urgent bed 6")
        nurse.keys("Enter", "C-y")
        doctor.shows("Please look at this page.")
        doctor.keys("in theatre", "C-r")
        nurse.shows("in theatre")
        nurse.shows("Ctrl-F ask somebody else")
        nurse.keys("C-f", "old", "Enter")
        nurse.shows("Ctrl-Y ask old instead")
        nurse.keys("C-y")
        other.shows("Needs me")
        other.keys("Enter")
        other.shows("in theatre")
        other.keys("give oxygen", "C-t")
        other.shows("your text is still on its page")  # That agent finishes without a text.

        ana.send("ben", "bed 9 INR 5", lane="urgent")
        doctor.keys("Escape")
        doctor.shows("Needs me\n   1 urgent bed 9")
        doctor.keys("Home", "Enter")
        doctor.shows("┃ urgent bed 9")
        time.sleep(0.8)  # Until then, a key may be meant for the earlier page.
        doctor.keys("hold warfarin", "Tab", "C-t", "C-c")
        assert ana.await_text("hold warfarin")["lane"] == "urgent"
        ana.await_status("bed 9 INR 5", "Done")
    with window(ana, "'#icu'") as nurse:
        nurse.shows("to #icu routine>")
        nurse.keys("any beds?", "Enter")
        ben.await_text("any beds?")
