"""Hours mean the same wherever a rota writes them (docs/reference/rotas.md, "Hours from midnight").

One random schedule is written in every way that has hours: in columns, a shift's name, a heading, a cell,
beside a name and in each option, as a table and as a calendar. Each must give the schedule's holders, at once
or after advice that is true. test_rota_layouts.py varies headings and spellings, and test_rota_advice.py the
other advice. A second test adds what makes a rota irregular, and shuffles its rows.
WP_ROTA_ROUNDS sets the number of schedules of each pattern.
"""
import csv
import io
import json
import os
import random
import re
import shlex
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta, timezone
from zoneinfo import ZoneInfo

import pytest

from conftest import run

ROUNDS = int(os.environ.get("WP_ROTA_ROUNDS", 1))
PEOPLE = ["Omar Haddad", "Priya Nair", "ines", "Jürgen Müller", "Al Knight", "Mira Holt", "Noor Vance"]
# For each: the hours of its shifts from the midnight of their date, and the hour at which a date begins.
PATTERNS = {
    "nights over midnight": ({"Day": (8, 20), "Night": (20, 32)}, 8),
    "nights end their date": ({"Day": (8, 16), "Evening": (16, 24), "Night": (24, 32)}, 8),
    "late nights": ({"Day": (9, 17), "Evening": (17, 25), "Night": (25, 33)}, 9),
    "nights in two parts": ({"Day": (8, 24), "Night": (24, 28), "Morning": (28, 32)}, 8),
    "nights begin their date": ({"Night": (0, 8), "Day": (8, 16), "Evening": (16, 24)}, 0),
    "split nights": ({"Morning": (0, 8), "Day": (8, 20), "Night": (20, 24)}, 0),
    "all day": ({"Day": (8, 32)}, 8),
}


# Their hours are those of a row, and not of a named shift.
TIMETABLES = {"hours column", "shift and hours", "from and to", "last day", "hours by dates"}
UNCLEAR = {"split nights", "nights in two parts"}


@dataclass
class Entry:
    day: date
    shift: str
    who: str
    start: datetime
    end: datetime


class Rota:
    def __init__(self, pattern: str, number: int) -> None:
        draw = random.Random(f"{pattern} {number}")
        self.zone = draw.choice(["Europe/London", "America/New_York", "Australia/Sydney"])
        shifts, self.begins = PATTERNS[pattern]
        first = date(2027, 2, 1) + timedelta(draw.randrange(300))
        self.days = [first + timedelta(day) for day in range(draw.randint(4, 9))]
        self.entries: list[Entry] = []
        for day in self.days:
            crew = draw.sample(PEOPLE, len(shifts))
            if pattern == "split nights" and self.entries:
                night = self.entries[-1].who
                crew = [night, *(who for who in crew if who != night)]
            midnight = datetime.combine(day, time(), ZoneInfo(self.zone))
            self.entries += [Entry(day, shift, who, *(midnight + timedelta(hours=hour) for hour in hours))
                             for (shift, hours), who in zip(shifts.items(), crew)]
        # An export writes an all-day entry from midnight to midnight.
        self.early = timedelta(hours=self.begins * (pattern == "all day"))
        last = draw.choice(["00:00", "24:00", "23:59"])
        self.hours = {entry.shift: [f"{entry.start - self.early:%H:%M}",
                                    f"{entry.end - self.early:%H:%M}".replace("00:00", last)]
                      for entry in self.entries}
        self.ranges = {shift: "-".join(hours) for shift, hours in self.hours.items()}
        self.named = ["--shifts", ", ".join(f"{shift}={hours}" for shift, hours in self.ranges.items())]

    def rows(self, headings: str, cells) -> list[list]:
        return [headings.split(",")] + [cells(entry) for entry in self.entries]

    def grid(self, headings) -> list[list]:
        return [["Date", *headings]] + [[day, *(e.who for e in self.entries if e.day == day)]
                                        for day in self.days]

    def codes(self, day: date, code) -> list[str]:
        shifts = {entry.who: code(entry.shift) for entry in self.entries if entry.day == day}
        return [shifts.get(who, "") for who in PEOPLE]

    def calendar(self, lines) -> str:
        events = [line for number, entry in enumerate(self.entries)
                  for line in ["BEGIN:VEVENT", f"UID:{number}", *lines(entry), "END:VEVENT"]]
        return "\r\n".join(["BEGIN:VCALENDAR", *events, "END:VCALENDAR", ""])

    def all_day_events(self, summary) -> str:
        return self.calendar(lambda e: [f"DTSTART;VALUE=DATE:{e.day:%Y%m%d}", f"SUMMARY:{summary(e)}"])

    def timed_events(self, stamp) -> str:
        return self.calendar(lambda e: [f"DTSTART{stamp(e.start - self.early)}",
                                        f"DTEND{stamp(e.end - self.early)}", f"SUMMARY:{e.who}"])

    def forms(self) -> dict[str, tuple]:
        """Each is a table or a text, and then the options that belong to it."""
        ranges, named = self.ranges, self.named

        def stamps(entry: Entry, *formats: str) -> list[str]:
            return [(at - self.early).strftime(form) for at in (entry.start, entry.end) for form in formats]

        return {
            "hours column": (self.rows("Date,Hours,Name", lambda e: [e.day, ranges[e.shift], e.who]),),
            "shift and hours": (
                self.rows("Date,Shift,Hours,Name", lambda e: [e.day, e.shift, ranges[e.shift], e.who]),),
            "from and to": (self.rows("Date,From,To,Name", lambda e: [e.day, *self.hours[e.shift], e.who]),),
            "last day": (self.rows("From,To,Hours,Name", lambda e: [e.day, e.day, ranges[e.shift], e.who]),
                         "--layout", "To=last day"),
            "dates and times": (self.rows("Start date,Start time,End date,End time,Name",
                                          lambda e: [*stamps(e, "%F", "%T"), e.who]),),
            "timestamps": (self.rows("Start,End,Name", lambda e: [*stamps(e, "%F %R"), e.who]),),
            "shift's name": (
                self.rows("Date,Shift,Name", lambda e: [e.day, f"{e.shift} {ranges[e.shift]}", e.who]),),
            "beside a name": (self.rows("Date,Name", lambda e: [e.day, f"{e.who} {ranges[e.shift]}"]),),
            "named rows": (self.rows("Date,Shift,Name", lambda e: [e.day, e.shift, e.who]), *named),
            "headings": (self.grid(f"{shift} ({hours})" for shift, hours in ranges.items()),),
            "named columns": (self.grid(f"{shift} shift" for shift in ranges), *named),
            "layout": (self.grid(ranges), "--layout", ", ".join(f"{s}=name {h}" for s, h in ranges.items())),
            "cells": ([["Date", *PEOPLE]] + [[day, *self.codes(day, ranges.get)] for day in self.days],
                      "--layout", "*=people"),
            "codes by dates": (
                [["Name", *self.days], *zip(PEOPLE, *(self.codes(day, str) for day in self.days))],
                "--layout", "*=dates", *named),
            "hours by dates": (list(zip(["Hours", *ranges.values()], *self.grid([])[1:])),
                               "--layout", "*=dates"),
            "summaries": (self.all_day_events(lambda e: f"{e.who} {ranges[e.shift]}"),),
            "named events": (self.all_day_events(lambda e: f"{e.shift}: {e.who}"), *named),
            "timed events": (self.timed_events(lambda at: f";TZID={self.zone}:{at:%Y%m%dT%H%M%S}"),),
            "UTC events": (self.timed_events(lambda at: f":{at.astimezone(timezone.utc):%Y%m%dT%H%M%SZ}"),),
        }

    def truths(self) -> list[list[str]]:
        return [["--handover", f"{self.begins:02}:00"], ["--clock-change", "before"],
                ["--after-midnight", "next-day" if self.begins else "same-day"]]

    def expected(self) -> list[tuple]:
        return sorted((int(e.start.timestamp()), int(e.end.timestamp()), e.who) for e in self.entries)


def text_of(content) -> str:
    if isinstance(content, str):
        return content
    out = io.StringIO()
    csv.writer(out).writerows(content)
    return out.getvalue()


def holders(report: str) -> list[tuple]:
    return sorted((row["from_ms"] // 1000, row["until_ms"] // 1000, who)
                  for row in json.loads(report)["shifts"] for who in PEOPLE if who in row["user"])


def advice_follow(zone: str, truths: list, path, options: list[str]) -> tuple[list[tuple], bool]:
    """Returns the holders, and whether a question about midnight came first."""
    given = len(options)
    while True:
        done = run("wardpostctl", "role", "preview", path, "--json", "--from", "2027-01-01T00:00Z",
                   "--zone", zone, *options)
        if done.returncode == 0:
            return holders(done.stdout), bool({"--handover", "--after-midnight"} & set(options[given:]))
        offers = [shlex.split(line, comments=True) for line in re.findall("^    --.*", done.stderr, re.M)]
        true = [truth for truth in truths
                if truth[0] not in options and (truth in offers or [truth[0], "HH:MM"] in offers)]
        assert done.returncode == 65 and true, f"{options}\n{path.read_text()}\n{done.stderr}"
        options = options + true[0]


@pytest.mark.full
def test_one_schedule_gives_the_same_holders_in_every_layout_and_format(tmp_path):
    path, asked = tmp_path / "rota", set()
    for number in range(ROUNDS):
        for pattern in PATTERNS:
            rota = Rota(pattern, number)
            for place, (form, (content, *options)) in enumerate(rota.forms().items()):
                path.write_text(text_of(content))
                # Half of the operators give --handover unasked. Only it can show when all day begins.
                has_handover = (place + number) % 2 == 0 or pattern == "all day"
                if has_handover:
                    hour = 8 if pattern == "split nights" else rota.begins
                    options += ["--handover", f"{hour:02}:00"]
                found, was_asked = advice_follow(rota.zone, rota.truths(), path, options)
                assert found == rota.expected(), f"{pattern} {number}, {form}, {options}\n{path.read_text()}"
                if was_asked and has_handover:
                    asked.add((pattern, form))
                assert not was_asked or pattern not in ("nights over midnight", "all day"), form
    # --handover alone dates named shifts. The other rotas can be the same file as one with true dates.
    assert {(pattern, form) for pattern, form in asked if pattern not in UNCLEAR} <= {
        (pattern, form) for pattern in ("nights end their date", "late nights") for form in TIMETABLES}, asked


class IrregularRota:
    """A week or more of one pattern, with up to two exceptions. Times are hours from its first midnight."""
    BASES = {"24 hours": [8], "two shifts": [8, 20], "three shifts": [8, 16, 24], "split nights": [8, 20, 24],
             "halved nights": [8, 20, 28], "calendar days": [0]}
    ORDERS = {"time": lambda row: row[:2], "ward": lambda row: (row[0], (row[1] - 8) % 24),
              "person": lambda row: (row[3], row[:2]), "newest": lambda row: (-row[0], row[1])}
    zone = "UTC"

    def __init__(self, base: str, number: int) -> None:
        self.draw = draw = random.Random(f"{base} {number}")
        days, hours = draw.randint(7, 14), self.BASES[base]
        edges = [24 * day + hour for day in range(days) for hour in hours] + [24 * days + hours[0]]
        self.shifts = [[start, end, draw.choice(PEOPLE)] for start, end in zip(edges, edges[1:])]
        for before, shift in zip(self.shifts, self.shifts[1:]):
            if base == "split nights" and shift[0] % 24 == 0:
                shift[2] = before[2]
        self.additions = []
        for change in draw.sample([self.tail_add, self.cover_add, self.day_share], number % 3):
            change()

    def tail_add(self) -> None:
        """The end of last month's last night."""
        if self.shifts[0][0]:
            self.shifts.insert(0, [0, self.shifts[0][0], self.draw.choice(PEOPLE)])

    def hand_over(self, at: int) -> None:
        for shift in self.shifts:
            if shift[0] < at < shift[1]:
                self.additions.append([at, shift[1], self.draw.choice(PEOPLE)])
                shift[1] = at

    def cover_add(self) -> None:
        self.hand_over(24 * self.draw.randint(1, 6))

    def day_share(self) -> None:
        self.hand_over(24 * self.draw.randint(0, 6) + 17)

    def text(self, begins: int, order: str) -> str:
        """A date begins at the hour `begins`. In a ward's list, additions are at the bottom."""
        def rows(shifts):
            return [((start - begins) // 24, start % 24, end % 24, who) for start, end, who in shifts]

        table = sorted(rows(self.shifts), key=self.ORDERS[order]) + rows(self.additions)
        if order != "ward":
            table.sort(key=self.ORDERS[order])
        return text_of([["Date", "Start", "End", "Name"]] + [
            [date(2027, 3, 1) + timedelta(day), f"{start:02}:00", f"{end or 24:02}:00", who]
            for day, start, end, who in table])

    def expected(self) -> list[tuple]:
        first = int(datetime(2027, 3, 1, tzinfo=timezone.utc).timestamp())
        return sorted((first + 3600 * start, first + 3600 * end, who)
                      for start, end, who in self.shifts + self.additions)


@pytest.mark.full
@pytest.mark.parametrize("base", IrregularRota.BASES)
def test_no_row_and_no_order_of_rows_gives_a_shift_to_the_wrong_day(tmp_path, base):
    path = tmp_path / "rota"
    for number in range(6 * ROUNDS):
        rota = IrregularRota(base, number)
        for place, order in enumerate(rota.ORDERS):
            begins = 8 if base != "calendar days" and (place + number // 3) % 2 else 0
            # By themselves, calendar days begin at the hand-over.
            options = ["--handover", "08:00"] if base != "calendar days" or rota.additions else []
            truths = [["--after-midnight", "next-day" if begins else "same-day"]]
            path.write_text(rota.text(begins, order))
            found, _ = advice_follow(rota.zone, truths, path, options)
            assert found == rota.expected(), f"{number}, {order}, {begins}\n{path.read_text()}"
