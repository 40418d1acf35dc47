"""The report of response times, against figures that this module computes from `message trace`."""
import contextlib
import csv
import math
import os
import uuid
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any

import pytest

from bridges import Bridge, Receiver
from conftest import Playground, wait_until
from crowd import crowd
from paging import Pager
from rawdevice import ask, pack

PEOPLE = ("ann", "bob", "cem", "dee", "eve", "fay", "gil")
SYSTEMS = ("lab", "007", "1e5", "mar-1", "-1")
MARK = "load-0123456789ab-"
COUNTS = ("acknowledged", "never_answered", "withdrawn", "waiting", "escalated", "rung", "closed",
          "settled_by_sender")
Row = dict[str, Any]


class Ward:
    """`pages` has the ids of each page that is to be counted: its first text, and then its corrections."""

    def __init__(self, site: Playground, stack: contextlib.ExitStack):
        self.site = site
        self.pages: list[list[str]] = []
        self.phones = crowd(site, [*PEOPLE, MARK + "2"])
        for device in self.phones.values():
            with device.connect() as phone:
                phone.subscribe("wp/v1/notices/#")
        self.systems = {}
        for user in (*SYSTEMS, MARK + "1"):
            site.admin("POST", "/v1/users", {"user": user})
            secret = site.admin("POST", f"/v1/users/{user}/devices", {"device": "main"})["secret"]
            self.systems[user] = stack.enter_context(Pager(site, f"{user}/main", secret))

    def send(self, to: str, sender: str = "lab", **properties: str) -> str:
        return str(self.systems[sender].page("CANARY", to, lane="stat", **properties).user("wp-id"))

    def page(self, to: str, sender: str = "lab", **properties: str) -> str:
        self.pages.append([self.send(to, sender, **properties)])
        return self.pages[-1][0]

    def trace(self, page: str) -> Any:
        return self.site.admin("POST", "/v1/messages", {"id": page})

    def has(self, page: str, step: str) -> bool:
        return any(row["step"] == step for row in self.trace(page).get("steps", []))

    def await_step(self, page: str, step: str) -> None:
        wait_until(lambda: self.has(page, step), 60, step)

    def answer(self, user: str, page: str, step: str = "acknowledged", sender: str = "lab") -> None:
        question = pack((1, uuid.UUID(page).bytes), (2, sender), (10, int(step == "acknowledged")))
        method = "decline" if step == "declined" else "acknowledge"
        with self.phones[user].connect() as phone:
            wait_until(lambda: ask(phone, method, question) and self.has(page, step), 60, step)

    def facts(self, ids: list[str]) -> Row:
        traces = [self.trace(page) for page in ids]
        steps = [step for trace in traces for step in trace["steps"]]
        words = {step["step"] for step in steps}
        (first,) = traces[0]["messages"]
        start = first["deadline_ms"] - 3_600_000
        answers = [step["time_ms"] for step in steps if step["step"] == "acknowledged"]
        quiet = not answers and "overdue" not in words
        is_open = "open" in traces[-1]["messages"][0]
        return {**first, "start": start, "wait": min(answers, default=math.inf) - start,
                "acknowledged": bool(answers), "never_answered": not answers and "overdue" in words,
                "withdrawn": quiet and not is_open, "waiting": quiet and is_open,
                "escalated": "overdue" in words, "rung": "text-accepted" in words,
                "closed": "closed" in words, "settled_by_sender": False}


def row_of(kind: str, name: str, pages: list[Row]) -> Row:
    waits = [page["wait"] for page in pages if page["acknowledged"] or page["never_answered"]]

    def percentile(percent: int) -> Any:
        enough = [top for top in waits if 100 * sum(wait <= top for wait in waits) >= percent * len(waits)]
        return min(filter(math.isfinite, enough), default=None)

    return {"kind": kind, "name": name, "stats": len(pages), "median_ms": percentile(50),
            "p90_ms": percentile(90), **{count: sum(page[count] for page in pages) for count in COUNTS}}


def group_of(page: Row, by: str) -> tuple[str, str]:
    kind = {"%": "role", "#": "team"}.get(page["to"][0])
    if by == "sender":
        return "system", page["sender"]
    if kind and by in (kind, "recipient"):
        return kind, page["to"][1:]
    return "people" if by == "recipient" else "others", ""


@pytest.fixture
def ward(make_playground: Any) -> Iterator[Ward]:
    with Receiver() as terminal, contextlib.ExitStack() as stack:
        site = make_playground("--routers", "3", "--shards", "8", "--bridge", start=False)
        route = {"name": "sms", "url": terminal.url, "content_type": "text/xml", "body": "<a>{to} {text}</a>"}
        Bridge(site).configure(ring={"routes": [route]})
        site.up()
        made = Ward(site, stack)
        for words in ("policy set stat_deadline_s 3600", "policy set stat_per_minute_max 0",
                      "policy set ring_after_s 0", "team add icu", "team member add icu ann bob cem dee",
                      "team senders icu anyone", "role add cardio", "role assign cardio bob --until 12h",
                      "user cover ann #icu", "user cover cem fay", "user cover dee gil",
                      "ring set fay --text sms:1", "ring set gil --text sms:2"):
            site.ctl(*words.split())
        yield made


def day_play(ward: Ward) -> None:
    for sender in SYSTEMS:
        for to in "#icu", "%cardio", "bob":
            ward.answer("bob", ward.page(to, sender), sender=sender)
    covered = ward.page("ann")
    ward.answer("ann", covered, "declined")
    ward.answer("dee", covered)
    for user, cover in ("cem", "fay"), ("dee", "gil"):
        rung = ward.page(user)
        ward.answer(user, rung, "declined")
        ward.await_step(rung, "text-accepted")
        ward.answer(cover, rung, "notice-acknowledged")
    for page in rung, ward.page("eve"):
        ward.site.ctl("message", "close", page, "--reason", "telephoned")
    ward.page("eve")
    ward.page("%cardio", alert="bed-4")
    for to in "#icu", "eve":
        ward.pages[-1].append(ward.send(to, alert="bed-4"))
        ward.await_step(ward.pages[-1][-2], "recalled")
    ward.answer("eve", ward.pages[-1][-1])
    cancelled = ward.page("eve", alert="bed-4")
    ward.systems["lab"].publish(None, "", topic="wp/v1/cancel", extra=[(0x26, ("wp-alert", "bed-4"))])
    ward.await_step(cancelled, "recalled")
    ward.answer(MARK + "2", ward.send(MARK + "2", MARK + "1"), sender=MARK + "1")
    ward.systems["lab"].page("no STAT", "bob", lane="urgent")


def test_the_figures_equal_those_of_the_traces(ward: Ward, tmp_path: Path) -> None:
    site, routers = ward.site, ("router-1", "router-2", "router-3")
    day_play(ward)
    pages = [ward.facts(ids) for ids in ward.pages]
    total = row_of("all", "", pages)
    assert [total[count] for count in COUNTS] == [17, 2, 2, 1, 3, 2, 2, 0]
    for by, router in zip(("recipient", "role", "team", "sender"), routers * 2):
        report = site.ctl_json("report", "--by", by, "--socket", site.node(router)["socket"])
        groups = sorted({group_of(page, by) for page in pages}, key=lambda group: (not group[1], group))
        rows = [row_of(*group, [page for page in pages if group_of(page, by) == group]) for group in groups]
        assert (report["total"], report["rows"], report["complete"]) == (total, rows, True)
    assert report["excluded"] == {"refused": 0, "settled": 0, "load_test": 1}
    assert sum(bucket["count"] for bucket in report["histogram"]) == 17
    assert sum(site.metric(node, "wardpost_router_stat_response_seconds_count") for node in routers) == 17

    site.ctl("report", "archive", "--out", tmp_path / "copy")  # From here on, each page has two sources.
    archived = site.ctl_json("report", "--by", "sender", "--archive", tmp_path / "copy")
    assert all(archived[member] == report[member] for member in ("total", "rows", "histogram", "excluded"))

    since, until = pages[3]["start"], pages[16]["start"]
    part = site.admin("POST", "/v1/report", {"since_ms": since, "until_ms": until})
    assert part["total"] == row_of("all", "", [page for page in pages if since <= page["start"] < until])

    text = site.ctl("report", "--by", "sender", "--csv").stdout
    lines = list(csv.DictReader(text.splitlines()))
    assert text.isascii() and "CANARY" not in text
    assert [line["group"] for line in lines] == ["all", *(f"system {name}" for name in sorted(SYSTEMS))]
    assert lines[0]["p90_s"] == "never"
    for line, row in zip(lines, [total, *rows]):
        assert float(line["median_s"]) == row["median_ms"] / 1000
        for count in COUNTS:
            assert int(line[count]) == row[count]
            assert float(line[f"{count}_percent"]) == round(100 * row[count] / row["stats"], 1)

    site.kill("router-1")
    wait_until(lambda: site.ctl("report", check=None).returncode == 0, 60, "new leaders")
    assert site.ctl_json("report", "--since", "7d")["total"] == total


def test_a_stat_counts_for_the_address_where_nobody_could_be_paged(playground: Playground) -> None:
    with contextlib.ExitStack() as stack:
        ward = Ward(playground, stack)
        for words in ("role add cardio", "team add icu", "team senders icu anyone", "alias add 4711 #icu",
                      "user add new", "team add desk", "team senders desk anyone",
                      "team member add desk ann bob", "alias add * #desk"):
            playground.ctl(*words.split())
        for to in "%cardio", "4711", "new", "#desk":
            ward.answer("ann", ward.page(to))
    playground.restart("router-1", signal="TERM")
    rows = [(row["name"], row["stats"], row["escalated"]) for row in playground.ctl_json("report")["rows"]]
    assert rows == [("cardio", 1, 1), ("desk", 1, 0), ("icu", 1, 1), ("", 1, 1)]


@pytest.mark.parametrize("zone, day, since, until", [
    ("Europe/Berlin", "2024-10-27", "2024-10-27T00:00+02:00", "2024-10-28T00:00+01:00"),
    ("America/Santiago", "2024-09-08", "2024-09-08T01:00-03:00", "2024-09-09T00:00-03:00"),
])
def test_a_local_day_before_the_traces_is_incomplete(
    shared: Playground, zone: str, day: str, since: str, until: str
) -> None:
    env = {**os.environ, "TZ": zone}
    done = shared.ctl("report", "--since", day, "--until", day, "--csv", check=65, env=env)
    (line,) = csv.DictReader(done.stdout.splitlines())
    assert line["data"] == "INCOMPLETE" and "incomplete" in done.stderr
    assert datetime.fromisoformat(line["since"]) == datetime.fromisoformat(since)
    assert datetime.fromisoformat(line["until"]) == datetime.fromisoformat(until)


def test_bad_requests_are_refused(shared: Playground) -> None:
    for words in ("--by ward", "--since 2024-02-30", "--since 1h --until 2h", "--since 2199-01-01",
                  "--csv --json"):
        shared.ctl("report", *words.split(), check=64)
    for body in {"by": "ward"}, {"since_ms": -1}, {"until_ms": "1"}, {"user": "ann"}:
        shared.admin("POST", "/v1/report", body, check=400)
    shared.admin("GET", f"/v1/shards/1/stats/0/{uuid.uuid4()}", check=404)


@pytest.mark.full
def test_a_silent_shard_and_hidden_traces_are_reported(make_playground: Any) -> None:
    playground = make_playground("--routers", "3")
    playground.ctl("playground", "router-add", "--wait")
    playground.ctl("policy", "set", "trace_lanes", "off")
    wait_until(lambda: "trace_lanes is off" in playground.ctl("report", check=None).stderr, 30, "the refusal")
    playground.ctl("policy", "set", "trace_lanes", "stat")
    wait_until(lambda: playground.ctl("report", check=None).returncode == 0, 30, "a report")
    first, *others = (set(shard["wanted"]) for shard in playground.admin("GET", "/v1/cluster")["shards"][1:])
    other = next(nodes for nodes in others if nodes != first)
    for node in max(other - first), max(other & first):  # Shard 1 still takes the audit record.
        playground.ctl("playground", "kill", "--node", node)

    def incomplete() -> Any:
        """A leader that has survived answers until it notices the loss of its majority."""
        run = playground.ctl("report", check=None)
        return run.stdout and run.returncode != 0 and run

    done = wait_until(incomplete, 60, "incomplete figures")
    assert done.returncode == 75 and "(INCOMPLETE)" in done.stdout and "did not answer" in done.stderr
