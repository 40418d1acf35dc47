"""Where a page cannot be decided by its home, it goes on by letters, with the rules of release 0.5.0."""
import pytest

from conftest import wait_until
from polls import trace_steps

from .test_homes import store_threads
from .versions import CURRENT, V0_4, V0_5, only


def act(home, request, page, **members):
    """Opens the page with this text, and does something with it once that is offered."""
    home.await_text(page, lambda row: request not in ("take", "finish") or request in row["work"]["actions"])
    return home.ask(request, key=home.read(page), **members)


def await_work(home, page, status, is_open):
    def holds(row):
        return (row["status"]["text"], "open" in row["work"]) == (status, is_open)

    return home.await_text(page, holds)


def write(writer, page, text, *readers, **members):
    """Each reader gets the text on the screen of its page, and opens it."""
    writer.ask("send", page=writer.await_text(page)["key"], text=text, **members)
    read_on(page, text, *readers)


def read_on(page, text, *readers):
    for home in readers:
        key = home.await_text(page)["key"]
        assert "caution" not in home.await_text(text, lambda row: row.get("page_key") == key)
        home.read(text)


def forward(cluster, home, page, to, **members):
    """Waits until the cluster knows the new reader, whose Take it would otherwise ignore."""
    act(home, "forward", page, to=to, text=f"{page} for {to}", **members)
    page_id = home.await_text(page)["id"]
    wait_until(lambda: any(step["step"] == "forwarded" and step["name"] == to
                           for step in trace_steps(cluster, page_id)), 60, "the forward in the trace")


def all_texts(home):
    return sorted(row["text"] for chat in home.ask("chats")["chats"] for row in home.chat(chat["chat"]))


def open_pages(home):
    return [page["text"] for page in home.ask("overview")["pages"] if "open" in page["work"]]


@pytest.fixture
def mixed(release, make_cluster, make_home):
    """A cluster at the current level, and the homes of Ana, Ben and Old, who has the released client."""
    cluster = make_cluster(CURRENT)
    for policy in ("stat_deadline_s", "urgent_deadline_s"):
        cluster.ctl("policy", "set", policy, "3600")
    versions = {"ana": CURRENT, "ben": CURRENT, "old": release}
    return cluster, {user: make_home(version, cluster.link(user)) for user, version in versions.items()}


@only(V0_5)
@pytest.mark.parametrize("lane", ["urgent", "stat"])
def test_a_released_client_asks_answers_and_is_asked_instead(mixed, lane):
    """Old is in turn the sender, the first taker, and the person who is asked instead.

    The last page has a status by the time that it reaches Old."""
    cluster, homes = mixed
    written = []
    for users in ("old", "ana", "ben"), ("ana", "old", "ben"), ("ana", "ben", "old"):
        sender, first, second = (homes[user] for user in users)
        page = f"{users[0]} to {users[1]}"
        sender.send(users[1], page, lane=lane)
        act(first, "take", page)
        await_work(sender, page, f"Taken by {users[1]}", True)
        write(first, page, f"{page} since when?", sender)
        write(sender, page, f"{page} since noon", first)
        if users[2] == "old":
            sender.await_text(page, lambda row: "can_thank" in row["work"])

        forward(cluster, sender, page, users[2], instead=True)
        read_on(page, f"{page} since when?", second)
        read_on(page, f"{page} since noon", second)
        read_on(page, f"{page} for {users[2]}", first, second)
        await_work(first, page, f"Waiting for {users[2]}", True)
        act(second, "take", page)
        await_work(sender, page, f"Taken by {users[2]}", True)
        await_work(first, page, f"Taken by {users[2]}", False)

        write(second, page, f"{page} give oxygen", sender)
        act(second, "finish", page)
        for home in sender, first, second:
            await_work(home, page, "Done", False)
        texts = "since when?", "since noon", f"for {users[2]}", "give oxygen"
        written += [page, *(f"{page} {text}" for text in texts)]

    # A mailbox keeps its order, so any status or enclosure would have arrived before these.
    for user in "ana", "ben":
        homes[user].send("old", f"bye from {user}")
        written.append(homes["old"].await_text(f"bye from {user}")["text"])
    assert all_texts(homes["old"]) == sorted(written)
    assert [open_pages(home) for home in homes.values()] == [[], [], []]


@only(V0_5)
def test_a_released_client_gets_a_page_from_its_taker_and_hears_of_its_end(mixed):
    """Ben has taken Ana's page by an act, and passes it on. Later, two senders end their pages."""
    cluster, homes = mixed
    ana, ben, old = homes.values()
    ana.send("ben", "bed 4", lane="urgent")
    act(ben, "take", "bed 4")
    write(ben, "bed 4", "give oxygen", ana)
    ana.await_text("bed 4", lambda row: "can_thank" in row["work"])
    forward(cluster, ben, "bed 4", "old")
    read_on("bed 4", "give oxygen", old)
    assert await_work(ana, "bed 4", "Waiting for old", True)["status"]["note"] == "still with ben"
    act(old, "cant", "bed 4")
    await_work(ben, "bed 4", "Taken by you", True)
    act(ben, "finish", "bed 4", text="stop the oxygen")
    read_on("bed 4", "stop the oxygen", ana)
    for home in homes.values():
        await_work(home, "bed 4", "Done", False)

    for writer, reader in ("ana", "old"), ("old", "ana"):
        page = f"page of {writer}"
        homes[writer].send(reader, page, lane="urgent")
        act(homes[reader], "take", page)
        await_work(homes[writer], page, f"Taken by {reader}", True)
        act(homes[writer], "finish", page)
        for user in writer, reader:
            await_work(homes[user], page, "Done", False)
    assert all_texts(old) == sorted(["bed 4", "give oxygen", "bed 4 for old", "I can't take this page.",
                                     "stop the oxygen", "page of ana", "page of old",
                                     *2 * ["I have ended this page."]])


@only(V0_5)
def test_a_released_member_hears_of_a_take_that_the_home_has_applied(mixed):
    """Ben's Take is each page's first act, and nothing has told his device of Old's."""
    cluster, homes = mixed
    ana, ben, old = homes.values()
    for words in ("team add icu", "team member add icu ben old", "team senders icu anyone"):
        cluster.ctl(*words.split())
    group = ana.ask("group", action="create", name="Bed 4", users=["ben", "old"])["chat"]
    pages = {"to the group": group, "to the team": "#icu"}
    for page, chat in pages.items():
        ana.send(chat, page, lane="urgent")
        old.await_text(page, lambda row: "open" in row["work"])
    for key in [ben.await_text(page)["key"] for page in pages]:
        ben.ask("take", key=key)
    for page in pages:
        await_work(old, page, "Taken by ben", False)
        await_work(ana, page, "Taken by ben", True)


@only(V0_4._replace(recorded=True), V0_5)
def test_the_requests_of_level_6_work_by_letters_below_it(release, left):
    """Level 4 can be had only from a release, so this starts from the homes that one has stored."""
    left.by(store_threads, "threads")
    cluster = left.cluster
    cluster.start_all(CURRENT)
    homes = ann, bob, cem = left.ann, left.bob, left.cem
    for home in homes:
        home.start(CURRENT)
    assert cluster.level() == release.level

    bob.send("ann", "pulse 38", lane="stat")
    act(ann, "take", "pulse 38")
    await_work(bob, "pulse 38", "Taken by ann", True)
    for manner, lane in ("auto", "urgent"), ("urgent", "urgent"), ("note", "routine"), ("quiet", "routine"):
        write(bob, "pulse 38", f"said {manner}", ann, manner=manner)
        assert ann.await_text(f"said {manner}")["lane"] == lane
    ann.ask("forward", error="invalid", key=ann.read("pulse 38"), to="cem", **{"as": "for_asker"})
    act(bob, "forward", "pulse 38", to="cem", **{"as": "instead"})
    for text in "said auto", "said urgent", "said note", "said quiet", "Forwarded to cem.":
        cem.read(text)
    act(cem, "take", "pulse 38")
    await_work(ann, "pulse 38", "Taken by cem", False)
    assert act(cem, "finish", "pulse 38", text="gave atropine")["reply"]["text"] == "gave atropine"
    read_on("pulse 38", "gave atropine", bob)
    await_work(bob, "pulse 38", "Done", False)

    # Thanks reopens nothing, but a normal text asks again.
    act(bob, "thank", "pulse 38")
    read_on("pulse 38", "Thanks", cem)
    assert cem.await_text("Thanks")["lane"] == "routine"
    for home in homes:
        await_work(home, "pulse 38", "Done", False)
    write(bob, "pulse 38", "pulse 35 again", cem, manner="normal")
    await_work(cem, "pulse 38", "Waiting for you", True)

    # Both pages began below level 6, and end as they would have.
    bob.send("ann", "pulse 150", lane="stat")
    ann.await_text("pulse 150")
    cluster.upgrade()
    for home in homes:
        home.restart()  # A device learns of the level when it connects.
        home.await_text("pulse 38", lambda row: "side" in row["work"])
    for home, page in (ann, "pulse 150"), (cem, "pulse 38"):
        act(home, "finish", page, text=f"{page} is treated")
        read_on(page, f"{page} is treated", bob)
        for each in home, bob:
            await_work(each, page, "Done", False)
