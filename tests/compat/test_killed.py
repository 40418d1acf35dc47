"""A cluster of three routers that were killed together opens whole, and its pages go on to their end.

The release does the same work twice. A clean restart in between puts the first round into the routers' stored
state, and the second round is only in their Raft logs. Each text ends with the name of its round.
The people and their chain of covers are those of test_open_pages.py."""
import pytest

from catchup import ROUTERS, check_digests
from conftest import wait_until
from disasters import connect, empty
from enrolled import await_plan
from paging import Pager
from rawmqtt import new_id
from screens import differences

from . import test_history, test_homes
from .test_open_pages import CHAIN, DEADLINE_S, Pages
from .test_stored import LANES, assert_only_the_logs_have, by_lane, directory, mailbox, publish
from .test_history import comparable
from .versions import ACT, CURRENT, HISTORY, V0_5, V0_6, recorded_by, restricted, served_level, stored_since
from .ward import PIN

ROUNDS = ("stored", "logged")
POLICIES = (f"urgent_deadline_s {DEADLINE_S}", "history_hours 72", "shift_hours 13")


def act(home, request, page, **members):
    """Opens the page with this text, and makes the request once it is offered."""
    home.await_text(page, lambda row: request not in ("take", "finish") or request in row["work"]["actions"])
    home.ask(request, key=home.read(page), **members)


def texts_of(home):
    """Everything that people and systems have written, without the cluster's own notices."""
    chats = [row["chat"] for row in home.ask("chats")["chats"] if row["chat"] != "@wardpost"]
    return [text for chat in chats for text in home.texts(chat) if text.endswith(ROUNDS)]


def history_of(home):
    """A message that nobody has opened counts as arriving when a new device gets it, so it is late there."""
    screens = test_history.screens(home)
    for row in (row for rows in screens.values() for row in rows):
        if row.get("caution", {}).get("code") == "written":
            del row["caution"]
    return screens


def each_round(*names):
    return [f"{name} {name_of_round}" for name in names for name_of_round in ROUNDS]


class Killed(Pages):
    """Ann and `lab` page Ben. Noor has a shared phone. `pump` is an integration that is never connected.

    `ids` has the id of each STAT and urgent page by its text, and `queued` the pump's messages."""

    def store(self, founder=None):
        self.open("--routers", "3", founder=founder)
        cluster = self.cluster
        for policy in POLICIES:
            cluster.ctl("policy", "set", *policy.split())
        self.level, self.pump, self.ids, self.queued = cluster.level(), cluster.add_person("pump"), {}, []
        with connect(cluster, self.pump) as pump:
            pump.subscribe()
        if founder:
            self.stop("TERM")
            self.start(*self.homes.values())
        self.noor = test_history.sign_in(self, self.release, cluster.link("noor", "--shift"))

        self.work("stored")
        self.noor.stop()
        self.stop("TERM")
        checkpoints = [cluster.stored_keys(router=router) for router in ROUTERS]
        self.start(self.ann, self.ben, self.cem, self.eve)
        self.start_noor(self.release)
        self.work("logged")
        cluster.ctl("backup", "create", self.folder / "backup")

        self.directory, self.until = directory(cluster), self.noor.ask("state")["until"]
        self.traces = {page: self.steps(page) for page in self.ids.values()}
        self.noor.stop()
        cluster.stop_all("KILL")
        assert [cluster.stored_keys(router=router) for router in ROUTERS] == checkpoints
        self.store_homes()

    def start(self, *homes):
        self.cluster.start_all(self.release)
        for home in homes:
            home.start(self.release)
        for home in homes:
            home.online()

    def start_noor(self, version):
        self.noor.start(version)
        self.noor.ask("unlock", pin=PIN)
        self.noor.online()

    def page(self, text, lane, to="ben"):
        self.ids[text] = self.ann.send(to, text, lane=lane)["id"]
        self.ben.await_text(text)

    def report(self, text, to="ben", **properties):
        with Pager(self.cluster, *self.lab) as lab:
            self.ids[text] = lab.page(text, to, **properties).user("wp-id")

    def work(self, name):
        for chat in "@ben", "%cardio":
            await_plan(self.ann, chat, *CHAIN[1:])
        for lane in "stat", "urgent":
            self.leave_pages(lane, name)
        self.leave_results(name)
        if self.level >= 6:
            self.leave_pages_of_level_6(name)
            self.noor.ask("extend", link=self.cluster.link("noor", "--shift"))
        self.noor.send("ann", f"shift {name}")
        self.ann.read(f"shift {name}")
        self.leave_queues(name)

    def leave_pages(self, lane, name):
        ann, ben = self.ann, self.ben
        waiting, declined, taken, done, forwarded = (
            f"{lane} {state} {name}" for state in ("waiting", "declined", "taken", "done", "forwarded"))
        self.page(waiting, lane, "%cardio")
        for text in declined, taken, done, forwarded:
            self.page(text, lane)
        ann.reply(waiting, f"follow-up to {waiting}")
        act(ben, "cant", declined)
        for text in taken, done, forwarded:
            act(ben, "take", text)
            ann.await_status(text, "Taken by ben")
        ben.reply(taken, f"answer to {taken}")
        ann.read(f"answer to {taken}")
        act(ben, "finish", done)
        act(ben, "forward", forwarded, to="eve")
        ann.await_status(done, "Done")
        ann.await_status(forwarded, "Waiting for eve")
        self.eve.await_text(forwarded)
        if lane == "stat" or self.level >= 6:
            self.cem.await_text(declined)

    def leave_results(self, name):
        with Pager(self.cluster, *self.lab) as lab:
            # A routine page waits long for the plan, so the gateway has it for the STAT.
            assert lab.page(f"{name} sample received", "4711").code == 0
        self.report(f"result waiting {name}", "4711", lane="stat", repeat_key=name)
        self.report(f"result taken {name}", lane="stat", link=name)
        act(self.ben, "take", f"result taken {name}")
        self.ben.await_status(f"result taken {name}", "Taken by you")
        self.report(f"later report {name}", lane="urgent", link=name, link_corrects="1")
        self.ben.await_text(f"later report {name}")

    def leave_pages_of_level_6(self, name):
        ann, ben = self.ann, self.ben
        answered, thanked, corrected = (f"{state} {name}" for state in ("answered", "thanked", "corrected"))
        for text in answered, thanked:
            ann.send("ben", text, as_page=True)
            ben.ask("send", page=ben.read(text), text=f"answer to {text}", manner="normal")
            ann.read(f"answer to {text}")
            ann.await_status(text, "Answered by ben")
        act(ann, "thank", thanked)
        ben.await_status(thanked, "Done")
        ann.send("ben", corrected, as_page=True)
        ben.read(corrected)
        mistake = ann.await_text(corrected, lambda row: row["state"] == "read")
        ann.ask("correct", key=mistake["key"], text=f"correction {name}")
        for home in ann, ben:
            home.await_status(corrected, "Corrected")

    def leave_queues(self, name):
        """Dee stays offline from here on, so the messages of both rounds wait for her."""
        self.dee.stop()
        self.ann.send("dee", f"chat {name}")
        self.ann.await_text(f"chat {name}", lambda row: row["state"] == "sent")
        with connect(self.cluster, self.lab) as lab:
            for lane in LANES[1:]:
                self.queued.append((lane, new_id(), f"queued {name}".encode()))
                assert publish(lab, "pump", self.queued[-1][2], lane, self.queued[-1][1]) is None
        for home in self.ann, self.ben, self.cem, self.eve:
            wait_until(lambda: not home.ask("state")["waiting"], 60, "an empty outbox")

    def store_homes(self):
        """Ben answers while the cluster is down, so that answer is only in his home."""
        ben = self.ben
        wait_until(lambda: not ben.ask("state")["online"], 30, "the agent is offline")
        ben.ask("send", page=ben.await_text("urgent taken logged")["key"], text="unsent logged")
        self.screens = {}
        for user, home in self.homes.items():  # What a running agent only remembers is not in the store.
            home.stop()
            home.start()
            self.screens[user] = test_homes.unsorted(test_homes.screens(home))
            home.stop()

    def assert_logs_are_ahead(self):
        cluster = self.cluster
        assert (ACT in cluster.stored_kinds()) == (self.level >= 6) and HISTORY in cluster.stored_kinds()
        assert all(cluster.stored_keys("queued stored", router) for router in ROUTERS)
        assert not any(cluster.stored_keys("queued logged", router) for router in ROUTERS)
        assert_only_the_logs_have(cluster, "queued logged")

    def assert_homes_open_whole(self):
        """The cluster is down, so all of this comes from the stores."""
        for user, home in self.homes.items():
            home.start(CURRENT)
            shown = test_homes.unsorted(test_homes.screens(home))
            before = test_homes.lasting(self.screens[user], self.level)
            assert restricted(shown, before) == before
            home.stop()

    def assert_pages_escalate(self):
        """One deadline has passed. Ann and Ben are offline, so only the cluster can give a cover the text."""
        for home in self.cem, self.dee, self.eve:
            home.start(CURRENT)
        lanes = ["stat", "urgent"] if self.level >= 6 else ["stat"]
        covers = {text: [] for text in self.ids}
        for text in each_round("result waiting", *(f"{lane} waiting" for lane in lanes)):
            self.cem.await_text(text)
            covers[text] = ["cem"]
        for text in each_round(*(f"follow-up to {lane} waiting" for lane in lanes)):
            self.cem.await_text(text)
        for text in each_round(*(f"{lane} declined" for lane in lanes)):
            self.dee.await_text(text)
            covers[text] = ["cem", "#icu"]
        for text in each_round("later report") if self.level >= 6 else ():  # Ben has not opened it.
            self.eve.await_text(text)
            covers[text] = ["eve"]
        for text, page in self.ids.items():
            steps, before = self.steps(page), self.traces[page]
            assert restricted(steps[:len(before)], before) == before
            assert [row["name"] for row in steps if row["step"] == "passed-to-cover"] == covers[text], text

        for home in self.ann, self.ben:
            home.start(CURRENT)
        for text in each_round("stat waiting", "urgent waiting"):
            self.ann.await_status(text, "No answer: call")
        for text in each_round("stat forwarded", "urgent forwarded"):
            self.ben.await_text(
                text, lambda row: ("came_back" if self.level >= 6 else "untracked") in row["work"])

    def assert_queues_arrive(self):
        cluster = self.cluster
        with connect(cluster, self.lab) as lab:
            for lane, message_id, body in self.queued:  # The deduplication window knows these.
                assert publish(lab, "pump", body, lane, message_id) is None
            assert mailbox(cluster, self.pump, lab) == by_lane(self.queued)
        with Pager(cluster, *self.lab) as lab:
            for name in ROUNDS:
                repeat = lab.page(f"result waiting {name}", "4711", lane="stat", repeat_key=name)
                assert repeat.user("wp-id") == self.ids[f"result waiting {name}"]
        for text in each_round("chat"):
            self.dee.await_text(text)
        self.ann.read("unsent logged")
        self.start_noor(CURRENT)
        assert self.noor.ask("state")["until"] == self.until
        assert texts_of(self.noor) == each_round("shift")

    def assert_a_new_device_gets_the_history(self):
        new = self.make_home(CURRENT, self.cluster.link("ann"), device="new")
        new.await_replay()

        def differing():
            return differences(*(comparable(history_of(home), self.level) for home in (self.ann, new)))

        try:
            wait_until(lambda: not differing(), 30, "the same screens")
        except AssertionError as error:
            error.add_note("\n".join(differing()))
            raise
        assert set(texts_of(new)) >= {*each_round("stat done", "answer to urgent taken", "shift", "chat")}

    def finish_pages(self):
        ann, ben, cem, dee = self.ann, self.ben, self.cem, self.dee
        for text in each_round("stat done", "urgent done"):
            ann.await_status(text, "Done")
        takers = {"stat waiting": cem, "stat declined": dee, "stat taken": ben, "stat forwarded": self.eve,
                  "urgent waiting": cem if self.level >= 6 else ben, "urgent taken": ben,
                  "urgent declined": dee if self.level >= 6 else ann, "urgent forwarded": self.eve}
        for name, home in takers.items():
            for text in each_round(name):
                if "waiting" in name:
                    home.read(f"follow-up to {text}")
                act(home, "finish", text)
        for name, home in takers.items():
            for text in each_round(name):
                if self.level >= 6:
                    ann.await_status(text, "Done")
                else:  # The page is no longer tracked, so its sender does not hear of the Done.
                    # A device may learn that only from the refusal of its Done, which it then repeats.
                    home.await_text(text, lambda row: "untracked" in row["work"])
                    assert "open" not in home.ask("finish", key=home.read(text))["message"]["work"]
        for text in each_round("result waiting"):
            act(cem, "finish", text)
            if self.level < 6:
                cem.ask("finish", key=cem.await_text(text, lambda row: "untracked" in row["work"])["key"])
            cem.await_status(text, "Done")
            ben.await_text(text, lambda row: row.get("acknowledged", {}).get("person") == "cem")
        for name in ROUNDS if self.level >= 6 else ():
            ben.await_status(f"thanked {name}", "Done")
            ben.await_status(f"corrected {name}", "Corrected")
            ann.await_status(f"answered {name}", "Answered by ben")
            act(ann, "thank", f"answered {name}")
            ben.await_status(f"answered {name}", "Done")
            act(ben, "finish", f"correction {name}")
            ann.await_status(f"correction {name}", "Done")
        self.await_overdue([])

    def assert_nothing_came_twice(self):
        for home in self.homes.values():
            texts = texts_of(home)
            assert sorted(texts) == sorted(set(texts))
        assert set(texts_of(self.ben)) >= self.ids.keys()
        assert [text for text in self.dee.texts("@ann") if text.startswith("chat")] == each_round("chat")
        check_digests(self.cluster)

    def assert_opens_whole(self):
        self.assert_logs_are_ahead()
        self.assert_homes_open_whole()
        self.shift_clock(1000 * (DEADLINE_S + 1))
        self.cluster.start_all(CURRENT)
        assert self.cluster.level() == served_level(self.level)
        assert restricted(directory(self.cluster), self.directory) == self.directory
        self.assert_pages_escalate()
        self.assert_queues_arrive()
        self.assert_a_new_device_gets_the_history()


@pytest.fixture
def killed(request, release):
    return Killed(request)


@stored_since(V0_5)
def test_three_killed_routers_open_whole(release, killed):
    killed.by(Killed.store, "killed")
    assert killed.level == release.level

    killed.assert_opens_whole()

    killed.finish_pages()
    killed.assert_nothing_came_twice()


def store_at_level_5(killed):
    V0_5.build()
    killed.store(founder=V0_5)


@recorded_by(V0_6)
def test_a_cluster_that_stayed_at_level_5_opens_whole_and_is_raised(killed):
    """Release 0.5.0 made the cluster and its homes, and 0.6.0 has used them without `cluster upgrade`."""
    killed.by(store_at_level_5, "killed-level-5")
    assert killed.level == 5

    killed.assert_opens_whole()

    killed.finish_pages()
    killed.assert_nothing_came_twice()


@recorded_by(V0_6)
def test_a_backup_of_level_5_is_restored_and_raised(killed):
    killed.by(store_at_level_5, "killed-level-5")
    cluster, ann, ben = killed.cluster, killed.ann, killed.ben
    empty(cluster, *ROUTERS)
    cluster.start_all(CURRENT)

    cluster.ctl("backup", "restore", killed.folder / "backup", timeout_s=120)

    assert cluster.level() == CURRENT.level
    assert restricted(directory(cluster), killed.directory) == killed.directory
    for home in ann, ben:
        home.start(CURRENT)
    ann.send("%cardio", "restored", lane="stat")
    act(ben, "take", "restored")
    ann.await_status("restored", "Taken by ben")
