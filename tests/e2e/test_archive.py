"""The archive of response times: its files alone, between routers, and across a restore."""
import csv
import json
import os
import shutil
from pathlib import Path
from typing import Any

import pytest

from archives import DAY_MS, day_write, days_ago_ms, record
from conftest import Playground, run, wait_until
from disasters import empty

MARCH = 1_709_251_200_000  # 2024-03-01
UTC = {**os.environ, "TZ": "UTC"}
GAUGE = "wardpost_router_archive_last_success_timestamp_seconds"


def offline(folder: Path, *words: str, check: int = 0) -> Any:
    return run("wardpostctl", "report", "--archive", folder, *words, check=check, env=UTC)


def figures(folder: Path, *words: str, check: int = 0) -> Any:
    return json.loads(offline(folder, "--json", *words, check=check).stdout)


def days_write(folder: Path, first_ms: int, days: int, pages: int = 1) -> list[Path]:
    return [day_write(folder, day, (record(day, acknowledged_ms=day + 5000) for _ in range(pages)))
            for day in range(first_ms, first_ms + days * DAY_MS, DAY_MS)]


@pytest.mark.parametrize("fault", ["deleted", "edited", "cut", "empty", "directory"])
def test_a_lost_file_is_a_gap(tmp_path: Path, fault: str) -> None:
    path = days_write(tmp_path, MARCH, 3)[1]
    text = path.read_text()
    path.unlink()
    if fault == "directory":
        path.mkdir()
    elif fault != "deleted":
        path.write_text({"edited": text.replace("5000,", "1000,"), "cut": text[:-44], "empty": ""}[fault])
    shown = offline(tmp_path, check=65).stdout
    assert "missing from 2024-03-02 00:00 UTC to 2024-03-03 00:00 UTC" in shown
    assert ("2024-03-02.csv is damaged" in shown) == (fault != "deleted")
    line = next(csv.DictReader(offline(tmp_path, "--csv", check=65).stdout.splitlines()))
    assert (line["data"], line["stats"]) == ("INCOMPLETE", "2")
    assert line["gaps"] == "2024-03-02T00:00:00+0000/2024-03-03T00:00:00+0000"
    assert figures(tmp_path, "--since", "2024-03-03", "--until", "2024-03-03")["total"]["stats"] == 1


def test_time_outside_a_copy_is_a_gap(tmp_path: Path) -> None:
    assert "no archive found" in offline(tmp_path / "typo", check=66).stderr
    days_write(tmp_path, MARCH, 1)
    gaps = figures(tmp_path, "--since", "2024-02-29", "--until", "2024-03-02", check=65)["gaps"]
    assert gaps == [{"since_ms": day, "until_ms": day + DAY_MS} for day in (MARCH - DAY_MS, MARCH + DAY_MS)]
    offline(tmp_path, "--since", "2024-06-01", check=65)
    offline(tmp_path, "--until", "2024-01-01", check=65)
    assert figures(tmp_path, "--since", "2024-03-01", check=65)["gaps"][0]["since_ms"] == MARCH + DAY_MS


@pytest.mark.parametrize("day", [0, 2])
def test_a_damaged_first_or_last_file_is_a_gap(tmp_path: Path, day: int) -> None:
    days_write(tmp_path, MARCH, 3)[day].write_text("saved by a spreadsheet")
    start = MARCH + day * DAY_MS
    assert figures(tmp_path, check=65)["gaps"] == [{"since_ms": start, "until_ms": start + DAY_MS}]


def test_a_mistyped_day_is_explained(tmp_path: Path) -> None:
    for day in "2024-09-31", "09/30/2024", "2024-09":
        assert "a day that exists" in offline(tmp_path, "--until", day, check=64).stderr


def test_files_that_went_through_windows_read_the_same(tmp_path: Path) -> None:
    paths = days_write(tmp_path, MARCH, 2)
    clean = figures(tmp_path)
    for path, encoding in zip(paths, ("utf-8-sig", "utf-16")):
        path.write_bytes(path.read_text().replace("\n", "\r\n").encode(encoding))
    assert figures(tmp_path) == clean


@pytest.mark.parametrize("fields, share, median_ms", [
    ({"overdue": 1}, "settled_by_sender", 9000),
    ({}, "settled_by_sender", 9000),
    ({"acknowledged_ms": MARCH + 3_600_000}, "settled_by_sender", 9000),
    ({"acknowledged_ms": MARCH + 2000}, "acknowledged", 2000),
    ({"end": "closed", "overdue": 1}, "never_answered", None),
    ({"end": "closed"}, "withdrawn", None),
])
def test_only_its_sender_settles_a_stat(tmp_path: Path, fields: Any, share: str, median_ms: Any) -> None:
    closed = {"end": "closed-by-sender", "ended_ms": MARCH + 9000, **fields}
    day_write(tmp_path, MARCH, [record(MARCH, **closed)])
    total = figures(tmp_path)["total"]
    assert {key for key in total if total[key] == 1} - {"escalated"} == {"stats", "closed", share}
    assert total["median_ms"] == median_ms


def test_no_released_column_moves(tmp_path: Path) -> None:
    days_write(tmp_path, MARCH, 1)
    shares = "acknowledged never_answered withdrawn waiting escalated rung closed".split()
    pairs = ",".join(f"{share},{share}_percent" for share in shares)
    lines = offline(tmp_path, "--csv").stdout.splitlines()
    assert lines[0].startswith(f"group,data,stats,median_s,p90_s,{pairs},since,until,traces_since,")
    assert len({line.count(",") for line in lines}) == 1


@pytest.mark.parametrize("delay_ms, pages", [(0, [1, 0]), (3_600_000, [1, 1])])
def test_a_correction_after_midnight_continues_its_page(tmp_path: Path, delay_ms: int, pages: Any) -> None:
    midnight, series = MARCH + DAY_MS, "ab" * 12
    first = record(midnight - 1000, series=series, order=1, end="replaced", ended_ms=midnight)
    day_write(tmp_path, MARCH, [first])
    day_write(tmp_path, midnight, [record(midnight + delay_ms, series=series, order=2)])
    days = [figures(tmp_path, "--since", day, "--until", day) for day in ("2024-03-01", "2024-03-02")]
    assert [day["total"]["stats"] for day in days] == pages
    assert sum(day["unfinished"] for day in days) == 1


def test_routers_fill_and_repair_each_others_archives(make_playground: Any, tmp_path: Path) -> None:
    def ask(number: int, *words: Any, check: int = 0) -> Any:
        socket = site.node(f"router-{number}")["socket"]
        return json.loads(site.ctl("report", *words, "--socket", socket, "--json", check=check).stdout)

    site = make_playground("--routers", "3")
    site.ctl("cluster", "await-safe")
    first, second, third = (site.dir / f"router-{number}/data.archive" for number in (1, 2, 3))
    start = days_ago_ms(12)
    (large,) = days_write(first, start, 1, pages=2000)  # It takes several chunks.
    edited, deleted, lost, *_ = days_write(second, start + DAY_MS, 7)
    since = ("--since", f"{large.stem}T00:00Z")
    assert ask(3, *since)["total"]["stats"] == 2007

    good = {path.name: path.read_bytes() for path in third.glob("*.csv")}
    edited.write_text("edited")
    deleted.unlink()
    (second / ".partial").write_text("kind,sys")  # As after a crash.
    assert ask(2, "archive", "--out", tmp_path / "copy")["files_set_aside"] == 1
    for folder in second, tmp_path / "copy":
        assert {name: (folder / name).read_bytes() for name in good} == good
    assert [path.read_text() for path in second.glob("*.damaged-*")] == ["edited"]

    lost.unlink()
    (third / lost.name).write_text("damaged")
    report = ask(3, *since, check=65)
    assert report["gaps"] == [{"since_ms": start + 3 * DAY_MS, "until_ms": start + 4 * DAY_MS}]
    assert (report["total"]["stats"], report["damaged_files"]) == (2006, [lost.name])
    shutil.copy(tmp_path / "copy" / lost.name, first)
    assert ask(3, *since)["total"]["stats"] == 2007


@pytest.mark.full
def test_each_page_counts_once_across_a_restore(playground: Playground, people: Any, tmp_path: Path) -> None:
    def await_total(**wanted: int) -> None:
        wait_until(lambda: wanted.items() <= playground.ctl_json("report")["total"].items(), 60, str(wanted))

    noor, rita = map(people, ("noor", "rita"))
    for command in "team add icu", "team member add icu noor rita":
        playground.ctl(*command.split())
    playground.ctl("backup", "create", tmp_path / "backup")
    for to in "rita", "rita", "rita", "#icu":
        noor.send(to, "CANARY", lane="stat")
    wait_until(lambda: noor.states("@rita") + noor.states("#icu") == ["delivered"] * 4, 30, "the deliveries")
    playground.ctl("report", "archive")
    rita.ask("acknowledge", key=rita.chat("@noor")[0]["key"])
    wait_until(lambda: noor.chat("@rita")[0].get("acknowledged"), 30, "the acknowledgement")
    noor.ask("close", key=noor.chat("@rita")[1]["key"])
    await_total(stats=4, acknowledged=1, settled_by_sender=1, waiting=2)
    wait_until(lambda: noor.chat("@rita")[1].get("closed"), 30, "the close")
    copy = tmp_path / "copy"
    playground.ctl("report", "archive", "--out", copy)
    before = figures(copy)
    assert before["rows"] == playground.ctl_json("report")["rows"]
    text = "".join(path.read_text() for path in copy.iterdir())
    assert not any(word in text for word in ("CANARY", "noor", "rita"))

    noor.stop()
    rita.stop()
    empty(playground, "router-1")
    playground.start("router-1")  # The timer finds an empty cluster, which must not hide the gap.
    wait_until(lambda: playground.ctl("report", "archive", check=None).returncode == 0, 60, "a run")
    empty(playground, "router-1")
    playground.ctl("backup", "restore", tmp_path / "backup", "--yes")
    playground.ctl("device", "release", "--all")
    assert playground.metric("router-1", GAUGE) > 0
    noor.start()
    rita.start()
    wait_until(lambda: len(playground.admin("POST", "/v1/messages", {})["messages"]) >= 2, 60, "the resends")
    for chat in "@noor", "#icu":
        rita.ask("acknowledge", key=rita.chat(chat)[-1]["key"])

    def report() -> Any:
        return playground.admin("POST", "/v1/report", {"since_ms": before["since_ms"]})

    wait_until(lambda: report()["total"]["acknowledged"] == 3, 60, "the answers")
    after = report()
    assert (after["total"]["stats"], after["total"]["settled_by_sender"], after["unfinished"]) == (4, 1, 0)
    assert after["gaps"] == [{"since_ms": before["until_ms"], "until_ms": after["covered_from_ms"]}]


def test_a_run_that_cannot_write_fails_and_reports_go_on(playground: Playground) -> None:
    folder = playground.dir / "router-1/data.archive"
    folder.touch()
    assert str(folder) in playground.ctl("report", "archive", check=75).stderr
    assert playground.metric("router-1", GAUGE) == 0
    assert str(folder) in playground.ctl("report").stdout
    folder.unlink()
    playground.ctl("policy", "set", "trace_lanes", "off")
    wait_until(lambda: playground.ctl_json("report", "archive")["traces_off"], 30, "the policy")
    assert playground.metric("router-1", GAUGE) > 0
    playground.admin("GET", "/v1/archive/files/last-run/0", check=404)
    playground.admin("GET", "/v1/archive/index/0/soon", check=400)
