"""Clients of 0.4.0 guess the page of a reply, and cannot take or finish a page below STAT."""

from conftest import wait_until

from .versions import CURRENT, V0_4, only, stored_by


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


@only(V0_4)
def test_two_patients_in_both_directions(release, make_cluster, make_home):
    cluster = make_cluster(CURRENT)
    cluster.ctl("policy", "set", "stat_deadline_s", "3600")
    noor, mira = (make_home(CURRENT, cluster.link(user)) for user in ("noor", "mira"))
    old = make_home(release, cluster.link("old"))

    # A current nurse pages a released doctor.
    noor.send("old", "pulse 38", lane="stat")
    act(old, "acknowledge", "pulse 38")
    guess(old, "noor", "coming")
    find(noor, "coming")  # A reply that crosses the second page would be ambiguous.
    noor.send("old", "pulse 150", lane="stat")
    act(old, "acknowledge", "pulse 150")
    guess(old, "noor", "give atropine")
    old.send("noor", "lunch?", personal=True)
    assert "page_key" not in find(noor, "lunch?")
    assert replies(noor, "pulse 38") == [("coming", None)]
    assert replies(noor, "pulse 150") == [("give atropine", "check")]
    noor.ask("send", page=find(noor, "pulse 38")["key"], text="BP 85/50")
    assert find(old, "BP 85/50")["quote"]["text"] == "pulse 38"
    act(old, "done", "pulse 38")
    shows(noor, "pulse 38", "Done")
    assert open_pages(noor) == {"pulse 150": "Taken by old"}

    # A released nurse pages a current doctor.
    old.send("mira", "bed 14", lane="stat")
    guess(old, "mira", "bed 2 too")
    assert find(mira, "bed 2 too")["caution"]["code"] == "check"
    old.send("mira", "bed 15", lane="stat")
    for text in ("bed 14", "bed 15"):
        act(mira, "take", text)
    for text, answer in (("bed 14", "metoprolol"), ("bed 15", "oxygen")):
        mira.ask("send", page=find(mira, text)["key"], text=answer)
        assert find(old, answer)["quote"]["text"] == text
    act(mira, "finish", "bed 15")
    find(old, "bed 15", lambda page: "done" in page)
    guess(old, "mira", "bed 16 has fallen")
    assert find(mira, "bed 16")["caution"]["code"] == "check"
    assert open_pages(mira) == {"bed 14": "Taken by you", "bed 15": "Waiting for you"}
    old.send("mira", "bed 17", lane="urgent")
    act(mira, "cant", "bed 17")
    assert find(old, "can't take")["page"]["id"] == find(old, "bed 17")["id"]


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


@stored_by(V0_4)
def test_only_unfinished_pages_are_work_after_an_upgrade_or_a_rollback(release, left):
    left.by(store_pages_in_each_state, "unsorted")
    homes = noor, mira, otto = left.noor, left.mira, left.otto

    left.cluster.start_all(CURRENT)
    left.cluster.upgrade()
    for home in homes:
        home.start(CURRENT)
    expected = {"was taken": "Taken by you", "was forwarded": "Waiting for otto",
                "was open": "Waiting for you", "was unread": "Waiting for you"}
    assert mira.texts("@noor") == left.texts
    assert open_pages(mira) == expected
    assert open_pages(noor).keys() == expected.keys()
    assert open_pages(otto) == {"was forwarded": "Waiting for you"}
    assert replies(noor, "was taken") == [("give atropine", "check")]
    shows(mira, "was read", "Read")

    if release.recorded:
        return
    mira.stop()
    mira.start(release)
    noor.send("mira", "meanwhile", lane="urgent")
    find(mira, "meanwhile")
    mira.stop()
    mira.start(CURRENT)
    assert open_pages(mira) == {**expected, "meanwhile": "Waiting for you"}


@only(V0_4)
def test_a_released_client_ignores_a_thumbs_up(release, make_cluster, make_home):
    cluster = make_cluster(CURRENT)
    noor, old = make_home(CURRENT, cluster.link("noor")), make_home(release, cluster.link("old"))
    old.send("noor", "lunch?")
    find(noor, "lunch?", lambda message: message.get("reactable"))
    act(noor, "react", "lunch?")
    noor.send("old", "at noon")
    assert "missing" not in find(old, "at noon")
    assert [each["text"] for each in old.ask("messages", chat="@noor")["messages"]] == ["lunch?", "at noon"]
