"""Pages that are open when a release stops go on, and end, under the current programs.

Every STAT here has the same chain: Ben, Cem, the team #icu with Dee, and Eve as the last resort. No deadline
passes by itself. The current servers start with a clock that is ahead by just over one deadline."""
import pytest

from conftest import wait_until
from enrolled import await_plan, found_in
from paging import Pager, outcome

from .recordings import Left
from .versions import CURRENT, LINK, REPORTS, V0_3, V0_4, V0_5, restricted, stored_since

DEADLINE_S = 1200
CHAIN = ("ben", "cem", "dee", "eve")
ADDRESSES = ("ben", "#ward", "%cardio")
SETTINGS = (f"policy set stat_deadline_s {DEADLINE_S}", "policy set default_cover eve",
            "team add ward", "team member add ward ben", "team senders ward anyone", "team cover ward cem",
            "team add icu", "team member add icu dee", "user cover ben cem", "user cover cem #icu",
            "role add cardio", "role assign cardio ben --until 12h", "role escalate cardio cem #icu",
            "alias add 4711 %cardio")
ALARM = {"lane": "stat", "repeat_key": "result-1", "alert": "bed-4", "context": "order 17", "report": "1"}


class Pages(Left):
    """Ann and the integration `lab` write. `texts` has the text of each page by its id."""

    @property
    def homes(self):
        return {user: getattr(self, user) for user in ("ann", *CHAIN)}

    def open(self, *options, founder=None):
        """The options are those of `playground up`. An earlier release can be the `founder`."""
        version = founder or self.release
        self.cluster = cluster = self.make_cluster(version, *options)
        for user in ("ann", *CHAIN):
            setattr(self, user, self.make_home(version, cluster.link(user)))
        self.texts, self.lab = {}, cluster.add_person("lab")
        for home in self.homes.values():
            home.online()
        for words in SETTINGS:
            cluster.ctl(*words.split())

    def stop(self, signal):
        for home in self.homes.values():
            home.stop()
        self.cluster.stop_all(signal)

    def from_ann(self, address):
        await_plan(self.ann, address if address[0] in "#%" else f"@{address}", *CHAIN[1:])
        text = f"CANARY {len(self.texts)} for {address}"
        return self.note(self.ann.send(address, text, lane="stat")["id"], text)

    def from_lab(self, **properties):
        text = f"CANARY {len(self.texts)} from the lab"
        with Pager(self.cluster, *self.lab) as lab:
            # A routine page waits long for the plan, so the gateway has it for the STAT.
            assert outcome(lab.page("sample received", "4711")) == "%cardio"
            return self.note(lab.page(text, "4711", **properties).user("wp-id"), text)

    def note(self, page, text):
        self.texts[page] = text
        self.copy("ben", page)
        return page

    def copies(self, user, page):
        home = self.homes[user]
        return [message for chat in ("@ann", "@lab", "#ward") for message in home.chat(chat)
                if message["text"] == self.texts[page]]

    def copy(self, user, page):
        """Waits until this person has the text."""
        (message,) = wait_until(lambda: self.copies(user, page), 60, f"{self.texts[page]!r} at {user}")
        return message

    def answer(self, verb, user, pages):
        for page in pages:
            self.homes[user].ask(verb, key=self.copy(user, page)["key"])

    def steps(self, page):
        return self.cluster.ctl_json("message", "trace", page)["steps"]

    def names(self, page, step):
        return [row["name"] for row in self.steps(page) if row["step"] == step]

    def assert_has_reached(self, pages, count):
        """The first `count` people of the chain have the text. No key part of the others is released."""
        for page in pages:
            for user in CHAIN[:count]:
                self.copy(user, page)
            assert self.names(page, "passed-to-cover") == ["cem", "#icu", "eve"][:count - 1]
            released = self.names(page, "text-released")  # A role's holder has a key part too.
            assert [user for user in released if user != "ben"] == list(CHAIN[1:count])
            assert [user for user in CHAIN[count:] if self.copies(user, page)] == []

    def await_overdue(self, pages):
        def reached():
            rows = self.cluster.admin("POST", "/v1/messages", {"state": "overdue"})["messages"]
            alarms = [row["alarm"] for row in self.cluster.admin("GET", "/v1/cluster")["alarms"]]
            return {row["id"] for row in rows} == set(pages) and ("stat-overdue" in alarms) == bool(pages)

        wait_until(reached, 60, f"{len(pages)} overdue pages and their alarm")

    def acknowledged(self, page):
        """Who ended it and as what, as its sender sees it."""
        if "lab" in self.texts[page]:
            with Pager(self.cluster, *self.lab) as lab:
                (event,) = wait_until(lambda: [row for row in lab.ask("state", id=page)["events"]
                                               if row["state"] == "acknowledged"], 60, "the acknowledgement")
            assert "unread" not in event
            return event["name"], event["by"]
        answer = wait_until(lambda: self.ann.ask("message", id=page)["message"].get("acknowledged"), 60,
                            "the acknowledgement")
        assert "notice_only" not in answer
        return answer["person"], answer["by"]


@pytest.fixture
def pages(request, release):
    return Pages(request)


def store_open_stats(pages, signal):
    pages.open()
    waiting, escalating = ([*map(pages.from_ann, ADDRESSES), pages.from_lab(lane="stat")] for _ in range(2))
    unanswered, answered, alarm = pages.from_ann("%cardio"), pages.from_ann("ben"), pages.from_lab(**ALARM)
    pages.answer("acknowledge", "ben", [answered])
    assert pages.acknowledged(answered) == ("ben", "recipient")
    pages.answer("decline", "ben", escalating)
    for user in CHAIN:
        pages.answer("decline", user, [unanswered])
    wait_until(lambda: "no-cover-left" in str(pages.steps(unanswered)), 60, "the end of the chain")
    pages.assert_has_reached([*waiting, alarm], 1)
    pages.assert_has_reached(escalating, 2)
    pages.await_overdue([*escalating, unanswered])
    pages.traces = {page: pages.steps(page) for page in pages.texts}
    pages.ids = waiting, escalating, unanswered, answered, alarm
    pages.stop(signal)


@stored_since(V0_3)
@pytest.mark.parametrize("signal", ["TERM", "KILL"])
def test_open_and_overdue_stats_go_on_to_their_end(pages, signal):
    """After SIGTERM the state comes from the database; after SIGKILL the released log is replayed."""
    pages.by(store_open_stats, f"pages-{signal}", signal)
    cluster = pages.cluster
    waiting, escalating, unanswered, answered, alarm = pages.ids

    pages.shift_clock(1000 * (DEADLINE_S + 1))
    cluster.start_all(CURRENT)
    # Ann stays offline, so a cover can get the text only from a held key part.
    for user in CHAIN:
        pages.homes[user].start()

    # The deadline has moved each open page on by one step, and no other page.
    pages.await_overdue([*waiting, *escalating, unanswered, alarm])
    pages.assert_has_reached([*waiting, alarm], 2)
    pages.assert_has_reached(escalating, 3)
    pages.assert_has_reached([unanswered], 4)
    pages.assert_has_reached([answered], 1)
    for page, steps in pages.traces.items():
        assert restricted(pages.steps(page)[:len(steps)], steps) == steps

    cluster.upgrade()
    pages.answer("decline", "cem", waiting)
    pages.assert_has_reached(waiting, 3)
    pages.answer("decline", "dee", escalating)
    pages.assert_has_reached(escalating, 4)

    # The ledger knows the repeat key, the alert key and the events that the integration has not confirmed.
    with Pager(cluster, *pages.lab) as lab:
        repeat = lab.page(pages.texts[alarm], "4711", **ALARM)
        assert (outcome(repeat), repeat.user("wp-id")) == ("%cardio repeat", alarm)
        changes = lab.ask("changes")["changes"]
        assert {(row["id"], row["context"]) for row in changes} == {(alarm, "order 17")}
        assert {"accepted", "delivered", "overdue"} <= {row["state"] for row in changes}
        cancel = lab.publish(None, "", topic="wp/v1/cancel", extra=[(0x26, ("wp-alert", ALARM["alert"]))])
        assert (cancel.code, cancel.user("wp-warning")) == (0, None)
        lab.state(repeat, state="cancelled")

    endings = (waiting, "dee", "cover"), (escalating, "eve", "cover"), ([unanswered], "ben", "recipient")
    for ended, user, _ in endings:
        pages.answer("acknowledge", user, ended)
    pages.await_overdue([])
    pages.ann.start(CURRENT)
    for ended, user, by in endings:
        assert [pages.acknowledged(page) for page in ended] == [(user, by)] * len(ended)
    pages.assert_has_reached(waiting, 3)
    assert found_in(cluster.dir, "CANARY") == []


def store_a_forwarded_result(pages):
    pages.open()
    pages.result = pages.from_lab(lane="stat", alert="potassium")
    pages.answer("acknowledge", "ben", [pages.result])
    pages.ben.ask("forward", id=pages.result, to="dee")
    pages.copy("dee", pages.result)
    wait_until(lambda: pages.names(pages.result, "forwarded"), 60, "the forward in the trace")
    pages.stop("TERM")


@stored_since(V0_4)
def test_a_correction_reaches_the_readers_that_the_release_stored(pages):
    """Ben took the result and forwarded it to Dee. Its correction is addressed to neither."""
    pages.by(store_a_forwarded_result, "forwarded")
    pages.cluster.start_all(CURRENT)

    with Pager(pages.cluster, *pages.lab) as lab:
        assert lab.page("corrected", "eve", lane="urgent", alert="potassium").code == 0

    for home in pages.dee, pages.eve, pages.ben:
        home.start(CURRENT)
        wait_until(lambda: "corrected" in home.texts("@lab"), 60, "the correction")


def store_lists_and_links(pages, signal):
    """Of Ben's four urgent pages, one each is unopened, opened, forwarded and taken."""
    pages.open()
    cluster, ann, ben = pages.cluster, pages.ann, pages.ben
    cluster.ctl("role", "eligible", "cardio", "ben", "eve")
    cluster.ctl("policy", "set", "urgent_deadline_s", DEADLINE_S)
    await_plan(ann, "%cardio", "ben", "cem")
    pages.ids = {text: ann.send(to, text, lane="urgent")["id"] for to, text in
                 (("%cardio", "CANARY unopened"), ("%cardio", "CANARY opened"), ("ben", "CANARY forwarded"))}
    ben.await_text("CANARY unopened")
    ann.reply("CANARY unopened", "CANARY follow-up")
    ben.read("CANARY opened")
    ben.ask("take", key=ben.read("CANARY forwarded"))
    ben.ask("forward", id=pages.ids["CANARY forwarded"], to="dee", text="yours")
    pages.dee.await_text("CANARY forwarded")
    with Pager(cluster, *pages.lab) as lab:
        result = lab.page("CANARY preliminary", "ben", lane="urgent", link="order-17").user("wp-id")
    pages.ids["CANARY preliminary"] = result
    ben.ask("take", key=ben.read("CANARY preliminary"))
    ann.await_text("yours")
    for text, step in ("opened", "opened"), ("forwarded", "forwarded"), ("preliminary", "opened"):
        wait_until(lambda: pages.names(pages.ids[f"CANARY {text}"], step), 60, f"the trace of {text}")
    wait_until(lambda: not any(home.ask("state")["waiting"] for home in pages.homes.values()), 60, "outboxes")
    pages.traces = {page: pages.steps(page) for page in pages.ids.values()}
    pages.stop(signal)


@stored_since(V0_5)
@pytest.mark.parametrize("signal", ["TERM", "KILL"])
def test_lists_links_and_forwards_go_on(release, pages, signal):
    """After SIGTERM the state comes from the database; after SIGKILL the released log is replayed."""
    pages.by(store_lists_and_links, f"lists-{signal}", signal)
    cluster, ann, ben, eve = pages.cluster, pages.ann, pages.ben, pages.eve
    if signal == "TERM":
        assert cluster.stored_kinds() >= {LINK, REPORTS}

    pages.shift_clock(1000 * (DEADLINE_S + 1))
    cluster.start_all(CURRENT)
    for page, steps in pages.traces.items():
        assert restricted(pages.steps(page)[:len(steps)], steps) == steps

    # Ann and Ben are offline, so the next holder can get these only from the cluster.
    cluster.ctl("role", "assign", "cardio", "eve", "--until", "12h")
    eve.start(CURRENT)
    key = eve.await_text("CANARY unopened")["key"]
    eve.await_text("CANARY follow-up", lambda row: row.get("page_key") == key)

    # A later report reaches the earlier one's taker, although it is addressed to somebody else.
    with Pager(cluster, *pages.lab) as lab:
        assert lab.ask("previous", link="order-17") == {"to": "@ben"}
        assert lab.page("CANARY final", "eve", link="order-17").code == 0
    ben.start(CURRENT)
    ben.await_text("CANARY preliminary", lambda row: row.get("has_later_report"))
    for home in ben, eve:
        home.await_text("CANARY final")
    # From level 6, a page follows its role until it is taken or answered, and opening it does not answer it.
    followers = ["CANARY opened", "CANARY unopened"] if release.level >= 6 else ["CANARY unopened"]
    eve.await_text(followers[0])
    assert sorted(eve.texts("@ann")) == ["CANARY follow-up", *followers]

    # The deadline has passed for the page that nobody opened, and for the forward that nobody took.
    ann.start(CURRENT)
    ann.await_text("CANARY unopened", lambda row: "unopened" in row)
    for home in ann, ben:
        if release.level >= 6:
            page = home.await_text("CANARY forwarded", lambda row: "returned" in row)
            assert page["returned"]["chat"] == "@dee"
        else:
            assert home.await_text("CANARY forwarded")["work"].keys() >= {"open", "untracked"}
    if release.level >= 6:
        ann.await_status("CANARY opened", "No answer: call")
    else:
        assert "unopened" not in ann.await_text("CANARY opened")
    assert found_in(cluster.dir, "CANARY") == []


def test_open_stats_survive_a_rollback_and_the_upgrade(release, pages):
    pages.open()
    cluster = pages.cluster

    def restart(version):
        cluster.stop_all()
        cluster.start_all(version)
        assert cluster.level() == release.level

    stats = [pages.from_lab(lane="stat")]
    restart(CURRENT)
    stats.append(pages.from_lab(lane="stat"))
    pages.answer("decline", "ben", stats)
    pages.assert_has_reached(stats, 2)

    # The release opens what the current programs have stored, and carries on.
    restart(release)
    pages.await_overdue(stats)
    pages.answer("decline", "cem", stats)
    pages.assert_has_reached(stats, 3)

    restart(CURRENT)
    for home in pages.homes.values():
        home.stop()
        home.start(CURRENT)
    cluster.upgrade()
    pages.answer("decline", "dee", stats)
    pages.assert_has_reached(stats, 4)
    pages.answer("acknowledge", "ben", stats)
    assert [pages.acknowledged(page) for page in stats] == [("ben", "recipient")] * 2
    pages.await_overdue([])
