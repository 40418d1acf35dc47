"""Homes that the released `wardpost` wrote are complete when the current one opens them."""
import base64
import json

import pytest

from conftest import wait_until
from paging import Pager
from photos import padded

from .versions import CURRENT, LATEST, V0_1, V0_2, V0_3, V0_4, V0_5, restricted, stored_since
from .ward import YEAR_2100_MS

PIN = "246813"
PHOTO = base64.b64encode(padded(10_000)).decode()
SECRET = "5e" * 32
DRAFT = {"draft": {"text": "half a senten", "lane": "urgent"}, "photo": PHOTO}
UNSENT = [f"unsent {number}" for number in range(3)]
SETTINGS = {"keep_days": 30, "keep_messages": 5000, "keep_mib": 64, "lease_s": 3600, "alert": "/bin/true"}


def contents(home):
    """Everything that the agent reports about its store."""
    lists = home.ask("chats")
    return {**lists, "messages": {row["chat"]: home.chat(row["chat"]) for row in lists["chats"]},
            "contacts": home.ask("contacts")["contacts"], "found": home.ask("search", text="bed")["messages"]}


def stop_cluster_after_receipts(cluster, homes):
    """Releases differ in the status of a forward that has reached only some of its recipients."""
    def in_flight():
        chats = [chat for home in homes for chat in contents(home)["messages"].values()]
        return [part for chat in chats for message in chat for part in [message, *message.get("people", [])]
                if part["state"] in ("waiting", "sent")]

    wait_until(lambda: not in_flight(), 30, "every receipt")
    cluster.stop_all()
    wait_until(lambda: not any(home.ask("state")["online"] for home in homes), 30, "the agents are offline")


def enrol_ann_and_bob(left, pin):
    left.ann = left.make_home(left.release, left.cluster.link("ann"), pin)
    left.bob = left.make_home(left.release, left.cluster.link("bob"))
    return left.ann, left.bob


def store_conversations(left, pin):
    left.cluster = cluster = left.make_cluster(left.release)
    ann, bob = enrol_ann_and_bob(left, pin)
    (ann.home / "settings").write_text(json.dumps(SETTINGS))
    ann.wardpost("chats")  # unlocks
    cluster.ctl("team", "add", "icu")
    cluster.ctl("team", "member", "add", "icu", "ann", "bob")
    for lane in ("routine", "urgent", "stat"):
        ann.wardpost("send", "bob", f"bed 4: {lane} é☃", "--lane", lane, "--wait")
        bob.wardpost("send", "ann", f"answer: {lane}", "--lane", lane, "--wait")
    bob.wardpost("send", "--team", "icu", "bed 5", "--wait")
    bob.ask("read", chat="@ann")
    ann.wardpost("verify", "bob", "--yes")
    wait_until(lambda: ann.states("@bob") == ["read", "new"] * 3 and ann.texts("#icu"), 30, "both chats")

    # Ann writes while the gateway is down, so these stay in her outbox.
    bob.stop()
    cluster.kill("gateway-1", "TERM")
    wait_until(lambda: not ann.ask("state")["online"], 30, "the agent is offline")
    for text in UNSENT:
        ann.send("bob", text)
    left.before = before = contents(ann)
    assert [row["verified"] for row in before["contacts"]] == [True] and len(before["found"]) == 4
    ann.kill()
    # Bob's message waits in the cluster, encrypted with the session that the released agents share.
    cluster.start("gateway-1")
    bob.start()
    queued = bob.send("ann", "queued")["id"]
    wait_until(lambda: bob.ask("message", id=queued)["message"]["state"] == "sent", 30, "acceptance")
    bob.stop()
    cluster.stop_all()


@stored_since(V0_1)
@pytest.mark.parametrize("pin", [None, PIN],
                         ids=["without-pin", "with-pin"])
def test_a_home_opens_whole(release, left, pin):
    """With a PIN, the store's key also needs the share that the released router put into its vault."""
    left.by(store_conversations, "home-with-pin" if pin else "home", pin)
    cluster, ann, bob, before = left.cluster, left.ann, left.bob, left.before

    cluster.start_all(CURRENT)
    ann.start(CURRENT)
    if pin:
        assert ann.ask("state")["locked"]
        ann.wardpost("chats", pins=["999999"], check=77)
        ann.wardpost("chats")

    # Sending and receiving change only the end of the chat with Bob.
    wait_until(lambda: ann.states("@bob")[6:] == ["sent"] * 3 + ["new"], 30, "the outbox and the mailbox")
    after = contents(ann)
    assert after["messages"]["@bob"].pop()["text"] == "queued"
    for message, sent in zip(before["messages"]["@bob"][6:], after["messages"]["@bob"][6:]):
        assert message["state"] == "waiting"
        message["state"] = "sent"
        if release.level >= 5:
            assert message["status"]["code"] == "sending"
            # Bob's agent is stopped. A leader says so only once devices have had time to connect to it.
            message["status"] = {None: {"code": "sent", "text": "Sent"},
                                 "unreachable": {"code": "undelivered", "text": "Not delivered: call"}
                                 }[sent.get("warning")]
    for part in ("messages", "contacts", "found"):
        assert restricted(after[part], before[part]) == before[part]
    assert {row["chat"]: row["unread"] for row in after["chats"]} == {"@bob": 4, "#icu": 1}

    # Bob decrypts what the current client sends in the same session. His is the released one, if it is built.
    bob.start(release if release == LATEST else CURRENT)
    ann.wardpost("send", "bob", "upgraded", "--wait")
    assert bob.texts("@ann")[6:] == ["queued", *UNSENT, "upgraded"]
    for message in bob.chat("@ann") + ann.chat("@bob"):
        assert message["sealing"] == "device" and message["state"] != "unreadable"
        assert not message.get("missing") and not message.get("changed")

    if release != LATEST:
        return
    # The released client still opens the home, so a device can be rolled back.
    texts = ann.texts("@bob")
    ann.stop()
    ann.start(release)
    assert [message["text"] for message in ann.json("history", "bob")] == texts


def store_photos_and_stats(left, pin):
    left.cluster = cluster = left.make_cluster(left.release)
    cluster.ctl("policy", "set", "stat_deadline_s", "1")
    cluster.ctl("user", "add", "bob", "--name", "Bob Öztürk", "--title", "Nurse", "--department", "ICU")
    ann, bob = enrol_ann_and_bob(left, pin)
    ann.wardpost("send", "bob", "hello", "--wait")
    photo, unanswered, answered = (bob.send("ann", "bed 4", **members)["id"] for members in
                                   ({"photo": PHOTO}, {"lane": "stat"}, {"lane": "stat"}))
    own = ann.send("bob", "bed 5", lane="stat")["id"]

    def settled():
        chats = ann.ask("chats")
        return (chats.get("overdue") and len(chats.get("unacknowledged", [])) == 2
                and chats["chats"][0].get("name") == "Bob Öztürk")

    wait_until(settled, 30, "the name and the open STAT messages")
    wait_until(lambda: photo in [message["id"] for message in ann.chat("@bob")], 30, "the photo")
    wait_until(lambda: ann.ask("message", id=own)["message"]["state"] != "sent", 30, "the receipt")
    cluster.kill("gateway-1", "TERM")
    wait_until(lambda: not ann.ask("state")["online"], 30, "the agent is offline")
    ann.ask("acknowledge", id=answered)
    left.before, left.ids = contents(ann), (photo, unanswered, answered)
    ann.kill()
    bob.stop()
    cluster.stop_all()


@stored_since(V0_2)
@pytest.mark.parametrize("pin", [None, PIN], ids=["without-pin", "with-pin"])
def test_names_photos_and_open_stats_of_a_home_open_whole(left, pin):
    """These are the tables of store versions 2 to 4."""
    left.by(store_photos_and_stats, "stats-with-pin" if pin else "stats", pin)
    cluster, ann, bob, before = left.cluster, left.ann, left.bob, left.before
    photo, unanswered, answered = left.ids

    # The cluster stays down, so all of this comes from the store. Only the PIN needs the cluster.
    if pin:
        cluster.start_all(CURRENT)
    ann.start(CURRENT)
    ann.wardpost("chats")
    after = contents(ann)
    for part in ("contacts", "unacknowledged", "overdue"):
        assert restricted(after[part], before[part]) == before[part]
    assert [row["id"] for row in after["unacknowledged"]] == [unanswered]
    assert after["chats"][0]["name"] == "Bob Öztürk"
    assert ann.ask("photo", key=ann.ask("message", id=photo)["message"]["key"])["data"] == PHOTO

    if not pin:
        cluster.start_all(CURRENT)
    bob.start()
    ann.wardpost("chats")
    wait_until(lambda: "acknowledged" in bob.ask("message", id=answered)["message"], 60,
               "the queued acknowledgement")


def store_drafts_and_groups(left):
    left.cluster = cluster = left.make_cluster(left.release)
    ann, bob = enrol_ann_and_bob(left, PIN)
    for words in ("policy set stat_deadline_s 3600", "role add cardio --name Cardiology",
                  "role assign cardio ann --until 12h"):
        cluster.ctl(*words.split())
    ann.wardpost("chats")
    ann.ask("biometric", pin=PIN, secret=SECRET, credential="finger")
    bob.online()
    group = bob.ask("group", action="create", name="Bed 4", users=["ann"])["chat"]
    bob.wardpost("send", group, "bed 4 is ready", "--wait")
    recalled, to_role, declined = (bob.send(to, "bed 5", lane=lane)["id"] for to, lane in
                                   (("ann", "routine"), ("%cardio", "stat"), ("ann", "stat")))
    wait_until(lambda: len(ann.chat("@bob")) == 3 and ann.chat("@wardpost"), 30, "the messages and the role")
    bob.ask("recall", id=recalled)
    wait_until(lambda: "recalled" in ann.ask("message", id=recalled)["message"], 30, "the recall")
    wait_until(lambda: [row["title"] for row in ann.ask("groups")["groups"]] == ["Bed 4"], 30, "the name")
    ann.ask("draft", chat="@bob", **DRAFT)
    cluster.kill("gateway-1", "TERM")
    wait_until(lambda: not ann.ask("state")["online"], 30, "the agent is offline")
    ann.ask("decline", id=declined)
    left.before, left.ids = {**contents(ann), **ann.ask("groups")}, (group, recalled, to_role, declined)
    ann.kill()
    bob.stop()
    cluster.stop_all()


@stored_since(V0_3)
def test_drafts_groups_roles_recalls_and_declines_of_a_home_open_whole(left):
    """The home is unlocked with the biometric secret that the released agent was given."""
    left.by(store_drafts_and_groups, "drafts")
    cluster, ann, bob, before = left.cluster, left.ann, left.bob, left.before
    group, recalled, to_role, declined = left.ids

    cluster.start_all(CURRENT)
    ann.start(CURRENT)
    assert ann.ask("state")["locked"]
    ann.ask("unlock", secret=SECRET)

    # Only the queued decline changes, by being sent.
    bob.start()
    wait_until(lambda: "declined" in bob.ask("message", id=declined)["message"], 60, "the queued decline")
    after = {**contents(ann), **ann.ask("groups")}
    stored = {message["id"]: message for message in before["messages"]["@bob"]}
    assert stored[declined].pop("declined_here")["unsent"] == "queued"
    if left.release.level >= 5:
        assert stored[declined]["status"]["code"] == "sending"
        stored[declined]["status"] = {"code": "waiting", "text": "Waiting for somebody else"}
    assert stored[to_role]["addressed"]["chat"] == "%cardio" and stored[recalled]["text"] == ""
    for part in ("messages", "contacts", "groups", "unacknowledged"):
        assert restricted(after[part], before[part]) == before[part]
    assert ann.ask("draft", chat="@bob").items() >= DRAFT.items()
    ann.ask("acknowledge", id=to_role)
    wait_until(lambda: "acknowledged" in bob.ask("message", id=to_role)["message"], 30, "the acknowledgement")
    ann.wardpost("send", group, "on my way", "--wait")
    assert bob.texts(group)[-1] == "on my way"


# What a page's conversion to a last status may change. Its texts and `work.open` are not among these.
CONVERTED = {"status", "actions", "alert", "version", "forwarded_by", "handed_on", "forwards", "taken",
             "awaiting", "hand_over", "progress", "unacknowledged", "acknowledgeable", "declinable",
             "to", "also",
             "link"}


def lasting(shown, level):
    """What a release has shown at a feature level, without the members that are now derived differently."""
    changed = {"starts_urgent", "corrects", "declined", *(CONVERTED if level < 6 else ())}
    if isinstance(shown, dict):
        if shown.get("name") == "somebody else":  # The status now names that person.
            changed |= {"name", "text"}
        return {name: lasting(value, level) for name, value in shown.items() if name not in changed}
    return [lasting(value, level) for value in shown] if isinstance(shown, list) else shown


def store_threads(left):
    """Ann has taken three of Bob's STATs: one has replies, one is done and one is forwarded to Cem."""
    left.cluster = cluster = left.make_cluster(left.release)
    cluster.ctl("policy", "set", "stat_deadline_s", "3600")
    ann, bob = enrol_ann_and_bob(left, None)
    left.cem = cem = left.make_home(left.release, cluster.link("cem"))
    for user in ("ann", "cem"):
        bob.wardpost("send", user, "hello", "--wait")
    taken, done, forwarded = (bob.send("ann", f"bed {bed}", lane="stat")["id"] for bed in (1, 2, 3))
    for page in (taken, done, forwarded):
        ann.ask("acknowledge", key=ann.await_message("@bob", page)["key"])
    question = ann.send("bob", "since when?", reply_to=taken)["id"]
    bob.await_message("@ann", question)
    answer = bob.send("ann", "since noon", reply_to=question)["id"]
    ann.await_message("@bob", answer)
    ann.ask("done", id=done)
    ann.ask("forward", id=forwarded, to="cem", text="yours")
    cem.await_message("@bob", forwarded, "taken")
    bob.await_message("@ann", done, "done")
    bob.await_message("@ann", forwarded, "forwards")
    wait_until(lambda: bob.await_message("@ann", taken, "acknowledged")["acknowledged"].get("verified"), 30,
               "Ann's signature")
    closed = bob.send("ann", "bed 4", lane="stat")["id"]
    ann.await_message("@bob", closed)

    homes = ann, bob, cem
    stop_cluster_after_receipts(cluster, homes)
    bob.ask("close", id=closed)
    left.before, left.ids = [contents(home) for home in homes], (taken, answer, closed)
    for home in homes:
        home.kill()


@stored_since(V0_4)
def test_signatures_threads_and_forwards_of_a_home_open_whole(left):
    left.by(store_threads, "threads")
    homes = ann, bob, cem = left.ann, left.bob, left.cem
    taken, answer, closed = left.ids
    members = {name for before in left.before for chat in before["messages"].values()
               for message in chat for name in message}
    assert members >= {"signed", "page", "quote", "taken", "done", "handed_on", "passed_by", "closing"}

    # The cluster stays down, so all of this comes from the stores.
    for home, before in zip(homes, left.before):
        home.start(CURRENT)
        before = lasting(before, left.release.level)
        assert restricted(contents(home), before) == before
        home.stop()

    left.cluster.start_all(CURRENT)
    for home in homes:
        home.start()
    assert ann.await_message("@bob", closed, "closed")["closed"]["by"] == "sender"
    if left.release.level < 6:
        page = ann.await_message("@bob", taken)
        assert (page["status"]["text"], page["status"]["note"]) == ("Taken by you", "No longer tracked")
        assert cem.await_text("bed 3")["work"].keys() >= {"open", "untracked"}
        assert "finished" in bob.await_text("bed 2")["work"]
        return
    # Cem verifies the signatures of Bob that Ann's released agent stored.
    ann.ask("forward", id=taken, to="cem")
    for message in (taken, answer):
        copy = cem.await_message("@bob", message, "signed")
        assert copy["from"] == "bob" and "unauthenticated" not in copy
    cem.ask("done", key=cem.await_message("@bob", taken, "taken")["key"])
    assert bob.await_message("@ann", taken, "done")["done"]["person"] == "cem"


def screens(home):
    """The contents, with the list of pages and the screen of each page."""
    overview, others = home.ask("overview"), home.ask("pages")["pages"]
    pages = {row["text"]: home.ask("page", key=row["key"]) for row in overview["pages"] + others}
    for page in pages.values():
        for member in ("fetching", "current"):  # They depend on the age of the cached list.
            page.get("list", {}).pop(member, None)
    return {**contents(home), "overview": overview, "others": others, "pages": pages}


def unsorted(shown):
    """Which of two pages is the more pressing is not stored, and differs between releases."""
    pages = sorted(shown["overview"]["pages"], key=lambda page: page["key"])
    return {**shown, "overview": {**shown["overview"], "pages": pages}}


def store_pages(left):
    """Ann has Bob's urgent pages in each state, and a laboratory's result with its later report."""
    left.cluster = cluster = left.make_cluster(left.release)
    cluster.ctl("policy", "set", "urgent_deadline_s", "3600")
    cluster.ctl("policy", "set", "device_keep_days", "400", "--yes")
    ann, bob = enrol_ann_and_bob(left, None)
    left.cem = cem = left.make_home(left.release, cluster.link("cem"))
    cluster.ctl("team", "add", "icu")
    cluster.ctl("team", "member", "add", "icu", "ann", "bob")
    for state in ("unopened", "opened", "taken", "finished", "declined", "forwarded"):
        bob.send("ann", f"bed {state}", lane="urgent")
    ann.read("bed opened")
    for request, state in ("take", "taken"), ("finish", "finished"), ("cant", "declined"):
        ann.ask(request, key=ann.read(f"bed {state}"))
    bob.send("#icu", "bed hidden", lane="urgent")
    ann.ask("hide", key=ann.await_text("bed hidden")["key"])
    ann.ask("forward", key=ann.read("bed forwarded"), to="cem", text="yours")
    cem.await_text("bed forwarded", lambda row: "forwarded_by" in row["work"])
    ann.reply("bed taken", "since when?")
    bob.await_text("since when?")
    bob.reply("bed taken", "since noon")
    bob.await_status("bed finished", "Done")
    bob.await_text("yours")
    with Pager(cluster, *cluster.add_person("lab")) as lab:
        for text in ("preliminary", "final"):
            assert lab.page(text, "ann", lane="urgent", link="order-17").code == 0
    ann.await_text("preliminary", lambda row: row.get("has_later_report"))
    bob.send("ann", "lunch?")
    ann.ask("react", key=ann.read("lunch?"))
    bob.await_text("lunch?", lambda row: row.get("reactions"))
    ann.ask("preference", chat="@bob", pinned=True, muted_until=YEAR_2100_MS)
    taken = ann.await_text("bed taken")["key"]
    ann.ask("draft", page=taken, **DRAFT)
    wait_until(lambda: ann.ask("page", key=taken).get("list", {}).get("people"), 30, "the page's list")

    homes = ann, bob, cem
    stop_cluster_after_receipts(cluster, homes)
    ann.ask("take", key=ann.await_text("bed opened")["key"])
    ann.ask("send", page=taken, text="queued reply")
    for home in homes:  # What a running agent only remembers is not in the store.
        home.kill()
        home.start()
    left.before = [screens(home) for home in homes]
    for home in homes:
        home.kill()


@stored_since(V0_5)
def test_pages_below_stat_and_chat_settings_of_a_home_open_whole(left):
    left.by(store_pages, "urgent-pages")
    homes = ann, bob, cem = left.ann, left.bob, left.cem
    members = {name for before in left.before for chat in before["messages"].values()
               for message in chat for name in message}
    assert members >= {"work", "status", "page_key", "link", "reactions", "has_later_report", "forwards"}
    (chat,) = (row for row in left.before[0]["overview"]["chats"] if row["chat"] == "@bob")
    assert (chat["pinned"], chat["muted_until"]) == (True, YEAR_2100_MS)

    # The cluster stays down, so all of this comes from the stores.
    for home, before in zip(homes, left.before):
        home.start(CURRENT)
        before = lasting(unsorted(before), left.release.level)
        assert restricted(unsorted(screens(home)), before) == before
    assert ann.ask("draft", page=ann.await_text("bed taken")["key"]).items() >= DRAFT.items()
    assert ann.ask("state")["keep_days"] == 400
    for home in homes:
        home.stop()

    left.cluster.start_all(CURRENT)
    for home in homes:
        home.start()
    assert bob.await_text("queued reply")["page_key"] == bob.await_text("bed taken")["key"]
    if left.release.level < 6:  # Ann's queued Take is only a statement, and each finishes a page alone.
        untracked = bob.await_text("bed opened", lambda row: "untracked" in row["work"])
        assert untracked["status"]["code"] == "waiting"
        assert "finished" in cem.ask("finish", key=cem.read("bed forwarded"))["message"]["work"]
        assert "open" in bob.await_text("bed forwarded")["work"]
        return
    bob.await_status("bed opened", "Taken by ann")
    ann.await_text("queued reply", lambda row: row["link"]["state"] == "linked")
    cem.ask("take", key=cem.read("bed forwarded"))
    for home in ann, bob:
        home.await_status("bed forwarded", "Taken by cem")

    # A higher feature level opens no finished page, and the open ones can still be taken and finished.
    def open_pages():
        return [{page["text"] for page in home.ask("overview")["pages"] if "open" in page["work"]}
                for home in homes]

    before = open_pages()
    assert before[0] >= {"bed unopened", "bed opened", "bed taken"} and "bed finished" not in before[0]
    left.cluster.upgrade()
    for home in homes:
        home.restart()  # A device learns of the level when it connects.
        home.online()
    assert open_pages() == before
    ann.ask("take", key=ann.read("bed unopened"))
    bob.await_status("bed unopened", "Taken by ann")
    ann.read("since noon")
    ended = {"bed unopened": ann, "bed taken": ann, "bed forwarded": cem}
    for text, home in ended.items():
        home.ask("finish", key=home.read(text))
    for text in "since when?", "queued reply":
        bob.read(text)
    bob.ask("thank", key=bob.await_status("bed taken", "Done")["key"])  # An answered page is open until then.
    wait_until(lambda: open_pages() == [texts - ended.keys() for texts in before], 60, "their end")


def test_one_released_vault_restores_the_others(release, make_cluster, make_home):
    """The current routers read a released vault, and copy its share to the two that lost theirs."""
    cluster = make_cluster(release, "--routers", "3")
    cluster.ctl("cluster", "await-safe")
    ann = make_home(release, cluster.link("ann"), PIN)
    ann.wardpost("chats")
    ann.stop()
    vaults = [cluster.dir / f"router-{number}/data.vault" for number in (1, 2, 3)]
    wait_until(lambda: all(b"WPV1" in vault.read_bytes() for vault in vaults), 30, "a share in each vault")
    cluster.stop_all()
    for vault in vaults[:2]:
        vault.unlink()

    cluster.start_all(CURRENT)

    wait_until(lambda: all(b"WPV1" in vault.read_bytes() for vault in vaults), 30, "the share is copied back")
    ann.start(CURRENT)
    ann.wardpost("chats")
    assert not ann.ask("state")["locked"]
