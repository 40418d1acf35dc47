"""The released client, enrolment links and library users work with the current programs."""
import ctypes
import os
import re
import subprocess

import pytest

from conftest import ROOT, need_program, run, wait_until
from enrolled import await_plan
from polls import trace_steps
from screens import differences, screens_of

from .versions import CURRENT, V0_1, stored_since

LIBRARY = "lib/libwardpost.so.0"


def test_the_released_client_works_with_a_current_cluster(release, updated, make_home):
    cluster = updated
    old = make_home(release, cluster.link("old", "--tls"), pin="246813")
    new = make_home(CURRENT, cluster.link("new"))
    cluster.add_person("pump")
    cluster.ctl("team", "add", "icu")
    cluster.ctl("team", "member", "add", "icu", "old", "new", "pump")

    old.wardpost("send", "new", "to new", "--wait")
    new.wardpost("send", "old", "to old", "--lane", "stat", "--wait")
    assert old.texts("@new") == new.texts("@old") == ["to new", "to old"]
    old.wardpost("inbox")
    wait_until(lambda: new.states("@old")[1] == "read", 30, "the read receipt")
    assert old.json("contacts")[0]["safety"] == new.json("contacts")[0]["safety"]
    release.run("wardpost", "--dir", cluster.dir, "--as", "pump/phone", "send", "--team", "icu", "alarm")
    wait_until(lambda: old.texts("#icu") == new.texts("#icu") == ["alarm"], 30, "the alarm")

    cluster.ctl("device", "lock", "old/phone")
    wait_until(lambda: old.ask("state")["refused"] == "locked", 30, "the lock")
    old.wardpost("chats", check=77)


def test_the_released_client_uses_roles_groups_and_recalls(release, updated, make_home):
    """Each version in turn writes, and the other one holds the role, covers and reads."""
    cluster = updated
    homes = {user: make_home(version, cluster.link(user))
             for user, version in (("old", release), ("new", CURRENT), ("holder", release))}
    cluster.ctl("policy", "set", "stat_deadline_s", "3600")
    holder = homes["holder"]
    for home in homes.values():
        home.online()

    def own(home, message_id):
        return home.ask("message", id=message_id)["message"]

    def message(home, chat, text):
        return wait_until(lambda: [row for row in home.chat(chat) if row["text"] == text], 60, text)[0]

    for writer, reader in (("old", "new"), ("new", "old")):
        sender, cover, role = homes[writer], homes[reader], f"for-{writer}"
        for words in (f"add {role}", f"eligible {role} holder", f"escalate {role} {reader}"):
            cluster.ctl("role", *words.split())
        holder.wardpost("role", role, "take")
        await_plan(sender, f"%{role}", "holder", reader)
        stat = sender.send(f"%{role}", "bed 4", lane="stat")["id"]
        key = message(holder, f"@{writer}", "bed 4")["key"]
        sender.stop()
        holder.ask("decline", key=key)
        cover.ask("acknowledge", key=message(cover, f"@{writer}", "bed 4")["key"])
        sender.start()
        answer = wait_until(lambda: own(sender, stat).get("acknowledged"), 60, "the acknowledgement")
        assert (answer["person"], answer["by"], answer.get("notice_only")) == (reader, "cover", None)

        sender.online()
        group = sender.ask("group", action="create", name=f"Of {writer}", users=[reader])["chat"]
        mistake = sender.send(group, "wrong bed")["id"]
        assert message(cover, group, "wrong bed")["group"]["title"] == f"Of {writer}"
        sender.ask("recall", id=mistake)
        wait_until(lambda: own(sender, mistake)["recalled"]["outcome"] == "removed", 60, "the recall")
        assert "wrong bed" not in cover.texts(group)


def test_the_released_client_works_on_pages_and_has_history(release, updated, make_home):
    """Each version in turn sends an urgent page, and the other one takes it, answers and forwards it."""
    cluster = updated
    for policy in ("history_hours 72", "shift_hours 13", "urgent_deadline_s 3600"):
        cluster.ctl("policy", "set", *policy.split())
    homes = {user: make_home(version, cluster.link(user))
             for user, version in (("old", release), ("new", CURRENT), ("next", release))}
    colleague = homes["next"]

    for writer, reader in (("old", "new"), ("new", "old")):
        sender, taker, page = homes[writer], homes[reader], f"page of {writer}"
        sender.send(reader, page, lane="urgent")
        taker.ask("take", key=taker.read(page))
        sender.await_status(page, f"Taken by {reader}")
        taker.reply(page, f"answer of {reader}")
        answer = sender.await_text(f"answer of {reader}")
        assert answer["page_key"] == sender.await_text(page)["key"] and "caution" not in answer
        taker.ask("forward", key=taker.await_text(page)["key"], to="next", text="yours")
        # The copy can arrive before the cluster and the sender know its reader, whose Take they would ignore.
        page_id = sender.await_status(page, "Waiting for next")["id"]
        wait_until(lambda: any(step["step"] == "forwarded" for step in trace_steps(cluster, page_id)), 60,
                   "the forward in the trace")
        colleague.ask("take", key=colleague.read(page))
        sender.await_status(page, "Taken by next")
        sender.reply(page, f"follow-up of {writer}")
        colleague.read(f"follow-up of {writer}")
        colleague.ask("finish", key=colleague.await_text(page)["key"])
        for home in sender, taker:
            home.await_status(page, "Done")
        sender.send(reader, f"thanks from {writer}")
        taker.ask("react", key=taker.read(f"thanks from {writer}"))
        sender.await_text(f"thanks from {writer}", lambda row: row.get("reactions"))

    # A shared phone of each version replays what a device of the other one wrote and read.
    for user, version in (("old", CURRENT), ("new", release)):
        shared = make_home(version, cluster.link(user, "--shift"), "246813", "shared")
        shared.ask("unlock", pin="246813")
        shared.await_replay()
        wait_until(lambda: not differences(screens_of(homes[user].ask), screens_of(shared.ask)), 30,
                   "the same screens")
        wait_until(lambda: shared.ask("sign-out").get("connect"), 30, "an empty outbox")
        wait_until(lambda: len(cluster.admin("GET", f"/v1/users/{user}/devices")["devices"]) == 1, 30,
                   "the end of the shift")


def test_the_released_client_is_refused_at_the_new_level_and_loses_nothing(release, updated, make_home):
    old, new = make_home(release, updated.link("old"), "246813"), make_home(CURRENT, updated.link("new"))
    old.wardpost("send", "new", "before", "--wait")

    updated.upgrade()

    wait_until(lambda: not old.ask("state")["online"], 30, "the refusal")
    old.send("new", "queued")
    new.send("old", "waited", lane="stat")
    wait_until(lambda: updated.log("gateway-1").count("reason=version") >= 2, 30, "another attempt")
    assert old.texts("@new") == ["before", "queued"] and new.texts("@old") == ["before", "waited"]

    old.stop()
    old.start(CURRENT)
    old.ask("unlock", pin="246813")
    old.ask("take", key=old.read("waited"))
    new.await_status("waited", "Taken by old")
    new.await_text("queued")


def store_links(left):
    left.cluster = cluster = left.make_cluster(left.release)
    left.links = cluster.link("ann"), cluster.link("bob", "--tls"), cluster.link("cem")
    left.make_home(left.release, left.links[2]).stop()
    cluster.stop_all()


@stored_since(V0_1)
def test_links_made_before_the_upgrade_enrol_after_it(release, left, make_home):
    left.by(store_links, "links")
    plain, tls, used = left.links
    left.cluster.start_all(CURRENT)

    ann, bob = make_home(CURRENT, plain), make_home(CURRENT, tls)
    ann.wardpost("send", "bob", "hello", "--wait")
    assert bob.texts("@ann") == ["hello"]
    statuses = {version.run("wardpost", "--home", ann.home.with_name(version.name), "enrol", used,
                            "--device", "tablet", check=None).returncode
                for version in (release, CURRENT) if not version.recorded}
    assert len(statuses) == 1 and 0 not in statuses


@pytest.mark.parametrize("old", ["commands", "agent"])
def test_commands_work_with_a_running_agent_of_the_other_version(release, updated, make_home, old):
    """An agent keeps running while the programs on disk are replaced."""
    commands, agent = (release if old == part else CURRENT for part in ("commands", "agent"))
    cluster = updated
    ann, bob = make_home(agent, cluster.link("ann")), make_home(agent, cluster.link("bob"))
    ann.version = bob.version = commands

    ann.wardpost("send", "bob", "bed 4", "--wait")
    for command in (["inbox"], ["history", "ann"], ["search", "bed"]):
        assert [row["text"] for row in bob.json(*command)] == ["bed 4"]
    assert [row["chat"] for row in bob.json("chats")] == ["@ann"]
    bob.wardpost("verify", "ann", "--yes")
    assert bob.json("contacts")[0]["verified"]
    bob.wardpost("pin", pins=["246813"])
    bob.wardpost("lock")
    assert bob.json("status")[0]["locked"]
    bob.wardpost("delete", "ann", "--yes", pins=["246813"])
    assert bob.texts("@ann") == []
    assert bob.pid() == bob.process.pid
    bob.wardpost("stop")
    assert bob.process.wait(20) == 0


@pytest.mark.parametrize("old", ["header", "agent", "library"])
def test_a_program_built_against_the_released_header_runs(release, updated, make_home, tmp_path, old):
    library, agent = (release if old == part else CURRENT for part in ("library", "agent"))
    cluster = updated
    ann, bob = make_home(agent, cluster.link("ann")), make_home(CURRENT, cluster.link("bob"))
    bob.wardpost("send", "ann", "earlier", "--wait")
    program = tmp_path / "program"
    (tmp_path / "client/lib").mkdir(parents=True)
    (tmp_path / "client/lib/wardpost.h").write_text(release.source("**/wardpost.h"))
    run(need_program("cc"), "-I", tmp_path, "-o", program, ROOT / "tests/compat/library_user.c",
        release.tree / LIBRARY, check=0)
    environment = {**os.environ, "LD_LIBRARY_PATH": str(library.tree / "lib")}
    assert str(library.tree / LIBRARY) in run("ldd", program, env=environment, check=0).stdout

    with subprocess.Popen([program, ann.home], env=environment, stdout=subprocess.PIPE, text=True) as process:
        try:
            wait_until(lambda: "ping" in bob.texts("@ann") or process.poll() is not None, 30, "the ping")
            bob.send("ann", "pong", lane="stat")
            lines = process.communicate(timeout=60)[0].splitlines()
        finally:
            process.kill()

    def line(message, state):
        names = ("key", "id", "chat", "from", "text", "lane", "sealing", "time")
        return "|".join([*(str(message[name]) for name in names), str(int(message["mine"])), state, ""])

    earlier, ping, pong = ann.chat("@bob")
    assert (ping["text"], ping["lane"]) == ("ping", "urgent")
    assert lines[:4] == [line(earlier, "new"), "invalid", line(ping, "waiting"), line(pong, "new")]
    assert lines[4:] == [f"{pong['written']}|0|", f"{pong['written']}|0|ann", "|0||0", "0", "1"]
    assert process.returncode == 0 and pong["state"] == "read"


def test_the_library_exports_every_released_symbol(release):
    def exported(version):
        listing = run(need_program("nm"), "-D", "--defined-only", version.tree / LIBRARY, check=0).stdout
        return {line.split()[-1] for line in listing.splitlines()}

    assert len(exported(release)) >= 10
    assert exported(release) - exported(CURRENT) == set()


def test_error_numbers_keep_their_slugs(release):
    errors = re.findall(r'X\(WP_E_\w+, (-\d+), \w+, "([a-z-]+)"', release.source("base/error.h"))
    word = ctypes.CDLL(str(CURRENT.tree / LIBRARY)).wardpost_word
    word.restype = ctypes.c_char_p
    assert len(errors) >= 48
    assert [(number, word(int(number)).decode()) for number, _ in errors] == errors
