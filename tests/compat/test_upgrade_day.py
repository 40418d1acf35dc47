"""Phones of both releases share pages at the released feature level, and go on with them after it has risen.

No text may be lost, and no status may sound safer than the truth.
"""
import pytest

from conftest import wait_until

from .versions import CURRENT

SETTLED = ("taken", "done", "closed")  # Status codes that tell an asker to stop waiting.


class Day:
    """Ana asks and Ben answers, each with another release. Their colleague Cem has Ana's."""

    def __init__(self, cluster, make_home, asker, answerer):
        self.cluster = cluster
        for policy in "urgent_deadline_s", "stat_deadline_s":
            cluster.ctl("policy", "set", policy, "3600")
        self.homes = [make_home(version, cluster.link(user))
                      for user, version in (("ana", asker), ("ben", answerer), ("cem", asker))]
        for home in self.homes:
            home.online()

    def finish_upgrade(self):
        """Updates the old phones and raises the level. Pages keep their texts, and open ones stay open."""
        before = [pages_of(home) for home in self.homes]
        for home in self.homes:
            if home.version is not CURRENT:
                home.stop()
                home.start(CURRENT)
        self.cluster.upgrade()
        for home, pages in zip(self.homes, before):
            home.online()
            after = pages_of(home)
            for key, (is_open, texts) in pages.items():
                assert texts <= after[key][1]
                assert after[key][0] or not is_open, texts


@pytest.fixture(params=["old-asker", "new-asker"])
def day(request, release, updated, make_home):
    versions = (release, CURRENT) if request.param == "old-asker" else (CURRENT, release)
    return Day(updated, make_home, *versions)


def pages_of(home):
    """For each page's key: whether it is open, and its texts."""
    found = {}
    for row in home.ask("overview")["pages"] + home.ask("pages")["pages"]:
        replies = home.ask("page", key=row["key"])["replies"]
        found[row["key"]] = "open" in row["work"], {message["text"] for message in (row, *replies)}
    return found


def page_of(home, text):
    return home.ask("page", key=home.await_text(text)["key"])["page"]


def await_on_page(page, text, *homes):
    for home in homes:
        key = home.await_text(page)["key"]
        home.await_text(text, lambda row, key=key: row.get("page_key") == key)


def write(home, page, text):
    return home.ask("send", page=home.await_text(page)["key"], text=text)


def finish(home, page, **members):
    home.ask("finish", key=home.await_text(page)["key"], **members)


def send_taken_page(ana, ben, page, lane="urgent"):
    ana.send("ben", page, lane=lane, as_page=True)
    ben.ask("take", key=ben.read(page))
    for home in ana, ben:
        home.await_text(page, lambda row: row["status"]["code"] == "taken")


@pytest.mark.parametrize("lane", ["routine", "urgent", "stat"])
def test_pages_at_each_stage_go_on_after_the_rise(day, lane):
    ana, ben, _ = day.homes
    ana.send("ben", "untouched", lane=lane, as_page=True)
    ben.await_text("untouched")
    for page in "taken", "finished":
        send_taken_page(ana, ben, page, lane)
    write(ben, "taken", "coming")
    await_on_page("taken", "coming", ana)
    ana.read("coming")
    write(ana, "taken", "BP now 70")
    await_on_page("taken", "BP now 70", ben)
    finish(ben, "finished", text="give 40 mg")
    await_on_page("finished", "give 40 mg", ana)
    ana.await_text("finished", lambda row: row["status"]["code"] == "done")

    day.finish_upgrade()

    assert page_of(ana, "untouched")["status"]["code"] not in SETTLED
    assert page_of(ana, "finished")["status"]["code"] == "done"
    assert "not_seen" in page_of(ana, "taken")["work"]
    ben.ask("finish", key=ben.await_text("taken")["key"], error="exists")
    ben.read("BP now 70")
    ben.ask("take", key=ben.read("untouched"))
    ana.await_status("untouched", "Taken by ben")
    for page in "untouched", "taken":
        finish(ben, page, text=f"answer to {page}")
        await_on_page(page, f"answer to {page}", ana)
        ana.await_text(page, lambda row: row["status"]["code"] == "done" and "untracked" not in row["work"])


def test_forwards_go_on_after_the_rise(day):
    ana, ben, cem = day.homes
    for page in "taken over", "offered":
        send_taken_page(ana, ben, page)
        write(ana, page, f"more on {page}")
        ben.read(f"more on {page}")
        ben.ask("forward", key=ben.await_text(page)["key"], to="cem", text=f"note on {page}")
        await_on_page(page, f"more on {page}", cem)
        await_on_page(page, f"note on {page}", cem)
    cem.ask("take", key=cem.read("taken over"))
    for home in ana, ben:
        home.await_status("taken over", "Taken by cem")

    day.finish_upgrade()

    assert "passing_on" in page_of(ben, "offered")["work"]
    assert "cem" not in page_of(ana, "offered")["status"]["text"].partition("Taken by")[2]
    cem.ask("take", key=cem.read("offered"))
    for page in "taken over", "offered":
        ana.await_status(page, "Taken by cem")
        for text in f"more on {page}", f"note on {page}":
            cem.read(text)
        finish(cem, page, text=f"answer to {page}")
        await_on_page(page, f"answer to {page}", ana)
        ana.await_text(page, lambda row: row["status"]["code"] == "done")


@pytest.mark.parametrize("lane", ["urgent", "stat"])
def test_a_correction_is_a_new_page_until_the_rise(day, lane):
    ana, ben, _ = day.homes
    send_taken_page(ana, ben, "bed 4", lane)
    write(ben, "bed 4", "give 40 mg")
    write(ana, "bed 4", "allergic to penicillin")
    await_on_page("bed 4", "give 40 mg", ana)
    await_on_page("bed 4", "allergic to penicillin", ben)
    ana.ask("correct", key=ana.await_text("bed 4")["key"], text="bed 14")
    assert "page_key" not in ben.await_text("bed 14")
    wait_until(lambda: any(row["work"].get("alert") == "changed" for row in ben.ask("overview")["pages"]), 60,
               "the warning that the first page no longer holds")

    day.finish_upgrade()

    for home in ana, ben:
        home.await_text("give 40 mg")
    assert ben.await_text("allergic to penicillin")["state"] == "new"
    assert page_of(ana, "bed 14")["status"]["code"] not in SETTLED
    ben.ask("take", key=ben.read("bed 14"))
    ana.await_status("bed 14", "Taken by ben")
    assert "corrects_in_place" not in page_of(ana, "bed 14")["work"]
    send_taken_page(ana, ben, "bed 5", lane)
    key = ben.await_text("bed 5")["key"]
    ana.ask("correct", key=ana.await_text("bed 5")["key"], text="bed 15")
    wait_until(lambda: ben.ask("page", key=key)["page"]["text"] == "bed 15", 60, "the new heading")


@pytest.mark.parametrize("day", ["new-asker"], indirect=True)
def test_a_page_that_the_old_phone_takes_from_its_home_loses_no_text(day):
    """In release 0.6.0, `done` with an unread text ends a page's status. Its texts are then letters."""
    asker, answerer, _ = day.homes
    send_taken_page(asker, answerer, "bed 4")
    write(asker, "bed 4", "BP now 70")
    await_on_page("bed 4", "BP now 70", answerer)
    answerer.ask("done", key=answerer.await_text("bed 4")["key"])
    page = asker.await_text("bed 4", lambda row: "untracked" in row["work"])
    assert page["status"]["code"] != "done" and "open" in page["work"]
    write(answerer, "bed 4", "give fluids")
    await_on_page("bed 4", "give fluids", asker)
    assert "needs_me" in page_of(asker, "bed 4")["work"]
    assert write(asker, "bed 4", "how much?")["continued"]
    wait_until(lambda: any("how much?" in row["text"] and "needs_me" in row["work"]
                           for row in answerer.ask("overview")["pages"]), 60, "the new page")

    day.finish_upgrade()

    assert answerer.await_text("BP now 70")["state"] == "new"
    for home in asker, answerer:
        assert page_of(home, "bed 4")["status"]["note"] == "No longer tracked"
    assert write(answerer, "bed 4", "500 ml")["continued"]
    wait_until(lambda: any("500 ml" in row["text"] for row in asker.ask("overview")["pages"]), 60,
               "the answer")


@pytest.mark.parametrize("lane", ["urgent", "stat"])
def test_a_groups_pages_go_on_after_the_rise(day, lane):
    ana, ben, cem = day.homes
    group = ana.ask("group", action="create", name="Night", users=["ben", "cem"])["chat"]
    for page in "untouched", "taken":
        ana.send(group, page, lane=lane)
        cem.await_text(page)
    ben.ask("take", key=ben.read("taken"))
    for home in ana, cem:
        home.await_status("taken", "Taken by ben")
    write(ben, "taken", "coming")
    await_on_page("taken", "coming", ana, cem)
    write(ana, "taken", "BP now 70")
    await_on_page("taken", "BP now 70", ben)

    day.finish_upgrade()

    assert page_of(ana, "untouched")["status"]["code"] not in SETTLED
    cem.ask("take", key=cem.read("untouched"))
    ana.await_status("untouched", "Taken by cem")
    ben.read("BP now 70")
    finish(ben, "taken", text="give fluids")
    await_on_page("taken", "give fluids", ana)
    ana.await_text("taken", lambda row: row["status"]["code"] == "done")


def test_acts_that_the_old_phone_has_queued_are_sent_after_its_update(day):
    """The old phone misses the rise, and is refused until its owner updates it."""
    ana, ben, _ = day.homes
    old, new = (ben, ana) if ana.version is CURRENT else (ana, ben)
    send_taken_page(ana, ben, "bed 4")
    day.cluster.upgrade()
    wait_until(lambda: not old.ask("state")["online"], 30, "the refusal")
    write(old, "bed 4", "queued")
    write(new, "bed 4", "waited")
    new.await_text("bed 4", lambda row: "not_seen" in row["work"])
    assert old.await_text("queued")["status"]["code"] == "sending"

    old.stop()
    old.start(CURRENT)

    await_on_page("bed 4", "queued", new)
    await_on_page("bed 4", "waited", old)
