"""A home of 0.4.0 does not say which messages are pages, so the current client sorts them."""

from conftest import wait_until

from .versions import CURRENT, V0_4, recorded_by


def find(home, text, holds=lambda message: True):
    def found():
        return [each for each in home.ask("search", text=text)["messages"] if holds(each)]

    return wait_until(found, 60, f"{text!r} on {home.home.name}")[0]


def act(home, request, text, **members):
    return home.ask(request, key=find(home, text)["key"], **members)


def shows(home, text, status):
    find(home, text, lambda page: page["status"]["text"] == status)


def guess(home, user, text):
    """Writes as the app of 0.4.0 does: about whichever page its device proposes."""
    thread = home.ask("thread", chat=f"@{user}")["thread"]
    home.send(user, text, reply_to=thread["reply_to"], quote=False)


def replies(home, text):
    shown = act(home, "page", text)["replies"]
    return [(each["text"], each.get("caution", {}).get("code")) for each in shown]


def open_pages(home):
    return {page["text"]: page["status"]["text"] for page in home.ask("overview")["pages"]
            if page["work"].get("open")}


def store_pages_in_each_state(left):
    left.cluster = cluster = left.make_cluster(left.release)
    cluster.ctl("policy", "set", "stat_deadline_s", "3600")
    homes = [left.make_home(left.release, cluster.link(user)) for user in ("noor", "mira", "otto")]
    left.noor, left.mira, left.otto = noor, mira, otto = homes
    for text in ("was done", "was forwarded", "was taken"):
        noor.send("mira", text, lane="stat")
        act(mira, "acknowledge", text)
    guess(mira, "noor", "give atropine")
    act(mira, "done", "was done")
    act(mira, "forward", "was forwarded", to="otto")
    find(otto, "was forwarded", lambda page: "taken" in page)
    for text, lane in (("was open", "stat"), ("was read", "urgent")):
        noor.send("mira", text, lane=lane)
        find(mira, text)
    mira.ask("read", chat="@noor")
    find(noor, "was read", lambda page: page["state"] == "read")
    noor.send("mira", "was unread", lane="urgent")
    find(mira, "was unread")
    left.texts = mira.texts("@noor")
    for home in homes:
        home.stop()
    cluster.stop_all()


@recorded_by(V0_4)
def test_only_unfinished_pages_are_work_after_an_upgrade(left):
    left.by(store_pages_in_each_state, "unsorted")
    homes = noor, mira, otto = left.noor, left.mira, left.otto

    left.cluster.start_all(CURRENT)
    for home in homes:
        home.start(CURRENT)
    expected = {"was taken": "Taken by you", "was forwarded": "Taken by you",
                "was open": "Waiting for you", "was unread": "Waiting for you"}
    assert mira.texts("@noor") == left.texts
    assert open_pages(mira) == expected
    assert open_pages(noor).keys() == expected.keys()
    assert open_pages(otto) == {"was forwarded": "Waiting for you"}
    assert replies(noor, "was taken") == [("give atropine", "check")]
    shows(mira, "was read", "Read")
