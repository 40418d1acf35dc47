"""What a restore or recovery does to open pages, roles and duty, as people and operators see it."""
import os
import socket
import subprocess
import time

import pytest

from bridges import Bridge, hl7_result
from catchup import check_digests
from conftest import SLOW, wait_until
from disasters import empty
from enrolled import await_plan, enrol
from persons import Person
from runbooks import commands_of, part_of


def told(agent, words):
    wait_until(lambda: words in "".join(agent.texts("@wardpost")), 60, words)


def test_a_stat_escalates_on_and_people_hear_what_changed(playground, people, tmp_path):
    noor, ada, desk = map(people, ("noor", "ada", "desk"))
    for command in ("policy set default_cover desk", "role add cardio", "role eligible cardio ada desk",
                    "role assign cardio desk --until 12h"):
        playground.ctl(*command.split())
    told(desk, "you now hold")
    playground.ctl("backup", "create", tmp_path / "backup")
    ada.ask("role", role="cardio", take=True)
    told(ada, "you now hold")
    told(desk, "you no longer hold")
    noor.ask("duty", off_duty=True)
    wait_until(lambda: noor.ask("profile", user="noor").get("off_duty"), 30, "her device knows")
    await_plan(noor, "@ada", "desk")
    noor.send("ada", "bleeding in bay 2", lane="stat")
    wait_until(lambda: noor.states("@ada") == ["delivered"], 30, "the delivery")

    noor.stop()
    empty(playground, "router-1")
    playground.ctl("backup", "restore", tmp_path / "backup", "--yes")
    playground.ctl("policy", "set", "stat_deadline_s", "1")
    playground.ctl("device", "release", "--all")
    noor.start()

    told(ada, "You no longer hold the role %cardio. It passed to desk.")
    told(noor, "You are now on duty.")
    wait_until(lambda: noor.chat("@ada")[0].get("told"), 30, "the cover is told")
    (page,) = ada.chat("@noor")
    ada.ask("acknowledge", key=page["key"])
    wait_until(lambda: noor.chat("@ada")[0].get("acknowledged"), 30, "the acknowledgement")
    wait_until(lambda: not playground.metric("router-1", "wardpost_router_stat_overdue"), 30, "no alarm")
    # The desk is also the cover, and may have a later notice about the STAT.
    wait_until(lambda: "you now hold" in [text for text in desk.texts("@wardpost") if " hold " in text][-1],
               30, "the role is the desk's again")


@pytest.mark.full
def test_a_restore_does_not_shorten_response_times(playground, people, tmp_path):
    noor, ada = map(people, ("noor", "ada"))
    for command in "team add icu", "team member add icu noor ada":
        playground.ctl(*command.split())
    playground.ctl("backup", "create", tmp_path / "backup")
    for to in "ada", "#icu":
        noor.send(to, "bleeding in bay 2", lane="stat")
    wait_until(lambda: noor.states("@ada") == noor.states("#icu") == ["delivered"], 30, "the deliveries")
    sent_ms = time.time() * 1000

    empty(playground, "router-1")
    playground.ctl("backup", "restore", tmp_path / "backup", "--yes")
    playground.ctl("device", "release", "--all")
    wait_until(lambda: playground.ctl_json("report")["total"]["stats"] == 2, 60, "the raised STATs")
    waited_ms = time.time() * 1000 - sent_ms
    for chat in "@noor", "#icu":
        ada.ask("acknowledge", key=ada.chat(chat)[0]["key"])
    wait_until(lambda: playground.ctl_json("report")["total"]["acknowledged"] == 2, 60, "the answers")
    assert [row["median_ms"] >= waited_ms for row in playground.ctl_json("report")["rows"]] == [True, True]


@pytest.mark.full
def test_a_page_that_had_a_status_continues_as_a_new_page(playground, people, tmp_path):
    """The restored cluster does not know the pages. Ada finishes one of them while it is down."""
    noor, ada, omar = [people(user) for user in ("noor", "ada", "omar")]
    playground.ctl("backup", "create", tmp_path / "backup")

    def shown(agent, text, holds=bool):
        def found():
            return [row for row in agent.ask("search", text=text)["messages"] if holds(row)]
        return wait_until(found, 60, f"{text!r} on {agent.home.name}")[0]

    def read(agent, text):
        row = shown(agent, text)
        agent.ask("read", chat=row["chat"], keys=[row["key"]])
        return row["key"]

    def shows(agent, text, status, is_open):
        shown(agent, text, lambda row: (row["status"]["text"], "open" in row["work"]) == (status, is_open))

    for page in "bed 1", "bed 2", "bed 3":
        noor.send("ada", page, lane="urgent")
        ada.ask("take", key=read(ada, page))
        shows(noor, page, "Taken by ada", True)
    ada.ask("finish", key=read(ada, "bed 3"))
    shows(noor, "bed 3", "Done", False)
    ada.ask("send", page=read(ada, "bed 1"), text="since when?")
    read(noor, "since when?")
    shown(noor, "bed 1", lambda row: "can_thank" in row["work"])  # Only a status offers that.

    empty(playground, "router-1")
    ada.ask("finish", key=read(ada, "bed 2"), text="gave oxygen")
    playground.ctl("backup", "restore", tmp_path / "backup", "--yes")
    playground.ctl("device", "release", "--all")

    refused = shown(ada, "gave oxygen", lambda row: row.get("can_continue"))
    Person(ada.home).wardpost("continue", refused["id"])
    answer = shown(noor, "gave oxygen", lambda row: "work" in row)
    assert answer["lane"] == "urgent" and answer["text"].endswith(": bed 2")

    def old(agent, text):
        return shown(agent, text, lambda row: row["text"] == text and row["work"].get("untracked"))

    status = old(noor, "bed 1")["status"]
    assert (status["text"], status["note"]) == ("Taken by ada", "No longer tracked")
    assert old(noor, "bed 3")["status"]["text"] == "Done"
    assert noor.ask("send", page=old(noor, "bed 1")["key"], text="since noon")["continued"]
    assert shown(ada, "since noon")["work"]["open"]
    assert ada.ask("forward", key=old(ada, "bed 1")["key"], to="omar")["continued"]
    assert shown(omar, "since when?")["text"].startswith("Forwarded from noor, ")


def result_send(bridge, number):
    with socket.create_connection(bridge.endpoint("mllp"), 30 * SLOW) as line:
        line.sendall(hl7_result(number, "12"))
        return b"MSA|AA" in line.recv(4096)


def pages_list(playground, folder):
    """Runs the runbook's command. A script that prints the bridge's log stands in for journalctl."""
    (folder / "log").write_text(playground.log("bridge-1"))
    (folder / "journalctl").write_text(f"#!/bin/sh\ncat '{folder}/log'\n")
    (folder / "journalctl").chmod(0o755)
    ((_, command),) = commands_of(part_of("runbooks/resend-pages"), ["bridge-1"])
    path = {"PATH": f"{folder}:{os.environ['PATH']}"}
    done = subprocess.run(["sh", "-c", command], env=path, capture_output=True, text=True, check=True)
    return [line.partition(" event=")[2] for line in done.stdout.splitlines()]


@pytest.mark.full
def test_a_page_that_the_runbook_lists_is_delivered_when_resent(make_playground, tmp_path):
    """The ledger survives, and must not take the resend for a repeat."""
    playground = make_playground("--routers", "3", "--shards", "2", "--reactors", "1", "--bridges", "1")
    playground.ctl("cluster", "await-safe")
    bridge, alice = Bridge(playground), enrol(playground, tmp_path / "alice", "alice")
    try:
        playground.ctl("alias", "add", "12", "alice")
        wait_until(lambda: result_send(bridge, "R17"), 60, "the acceptance")
        wait_until(lambda: result_send(bridge, "R17"), 60, "the repeat")
        check_digests(playground)
        playground.kill("router-1")
        empty(playground, "router-2", "router-3")
        said = playground.ctl("cluster", "recover", "--lost", "router-2,router-3", "--apply", "--yes").stdout
        assert "every later correction" in said and "Warn the wards" in said
        playground.ctl("device", "release", "--all")

        wait_until(lambda: "cluster_restored" in playground.log("bridge-1"), 60, "the restore in the log")
        page, repeat, restored = pages_list(playground, tmp_path)
        assert page.startswith('page_accepted sender=hospital id="R17" lane=routine page=')
        assert repeat == page.replace("page_accepted", "page_repeated")
        assert restored.startswith("cluster_restored epoch=")
        wait_until(lambda: result_send(bridge, "R17"), 60, "the resend")
        wait_until(lambda: len(alice.chat("@hospital")) == 2, 60, "the resent page")
        assert pages_list(playground, tmp_path)[3].startswith('page_accepted sender=hospital id="R17"')
        assert "Potassium" not in playground.log("bridge-1")
    finally:
        alice.stop()
