"""Following the advice of each refusal ends with the right schedule, on the command line and in a feed.

A writer turns a random schedule into a file, and notes what is true of it. An operator starts without any
setting. After each refusal he copies one of the offered lines that is true, chosen at random, and fills in
its blanks. He never edits the file, and never uses a setting that was not offered.
WP_ROTA_ROUNDS sets the number of rotas in each layout.
"""
import csv
import io
import json
import os
import random
import re
import shlex
from collections.abc import Callable
from datetime import date, datetime, time, timedelta
from zoneinfo import ZoneInfo

import pytest
import yaml

from conftest import run

ROUNDS = int(os.environ.get("WP_ROTA_ROUNDS", 4))
REFUSED, HOUR_MS = 65, 3600000
WEEKDAYS = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]
PATTERNS = [{"Day": (8, 20), "Night": (20, 32)}, {"Jour": (9, 17), "Nuit": (17, 33)},
            {"D": (8, 17), "N": (21, 32)}, {"Day": (7, 13), "Long day": (13, 22), "Dr's night": (22, 31)},
            {"Early": (8, 16), "Late": (16, 24), "Night": (24, 32)}]
Table = list[list[str]]


def clock(hour: int) -> str:
    return f"{hour % 24:02}:00"


def hourly(shifts: list[dict]) -> dict[int, str]:
    assert all(shift["from_ms"] % HOUR_MS == shift["until_ms"] % HOUR_MS == 0 for shift in shifts)
    return {hour: shift["user"] for shift in shifts
            for hour in range(shift["from_ms"] // HOUR_MS, shift["until_ms"] // HOUR_MS)}


class Rota:
    def __init__(self, seed: str, people: list[str], after: date) -> None:
        self.draw = draw = random.Random(seed)
        self.people = people
        self.zone = draw.choice(["Europe/London", "America/New_York", "Australia/Sydney"])
        self.pattern = draw.choice(PATTERNS)
        first = after + timedelta(7 * draw.randint(1, 45) - after.weekday())
        self.days = [first + timedelta(day) for day in range(7 * draw.randint(2, 3))]
        self.spelling, order = draw.choice([("%Y-%m-%d", ""), ("%a %d %b %Y", ""), ("%d/%m/%Y", "dmy"),
                                            ("%m/%d/%y", "mdy")])
        self.settings = {"zone": self.zone, "handover": "08:00", "date-order": order,
                         "after-midnight": "next-day"}
        self.meanings: dict[str, str] = {}
        self.merged = ""
        self.codes: dict[str, str] = {}
        self.shifts: list[dict] = []

    def column(self, meaning: str, *headings: str) -> str:
        heading = self.draw.choice(headings)
        self.meanings[heading or "column 1"] = meaning
        return heading

    def date_column(self) -> str:
        return self.column("date", "Date", "Fecha", "When", "")

    def name_column(self) -> str:
        return self.column("name", "Name", "Consultant", "Médecin de garde", "Who's on, first")

    def week_column(self) -> str:
        return self.column("week", "Week commencing", "W/C", "Week of", "Week")

    def hours(self, shift: str) -> str:
        self.codes[shift.lower()] = "-".join(map(clock, self.pattern[shift]))
        return self.codes[shift.lower()]

    def cell(self, day: date, later: int = 0) -> str:
        return (day + timedelta(later)).strftime(self.spelling)

    def give(self, who: str, day: date, start: int, end: int, days: int = 1) -> str:
        def ms(hour: int) -> int:
            local = datetime.combine(day, time(), ZoneInfo(self.zone)) + timedelta(hours=hour)
            return int(local.timestamp()) * 1000
        self.shifts += [dict(user=who, from_ms=ms(24 * i + start), until_ms=ms(24 * i + end))
                        for i in range(days)]
        return who

    def anybody(self) -> str:
        return self.draw.choice(self.people)

    def crew(self, day: date, days: int = 1) -> dict[str, str]:
        """Gives each shift to another person."""
        crew = dict(zip(self.pattern, self.draw.sample(self.people, len(self.pattern))))
        for shift, who in crew.items():
            self.hours(shift)
            self.give(who, day, *self.pattern[shift], days)
        return crew

    def times(self) -> tuple[list[str], Callable[[str], list[str]]]:
        """The headings that give a row's hours, and its cells for a shift."""
        style = self.draw.choice(["name", "range", "spoken", "pair"])
        if style == "name":
            return [self.column("shift", "Shift", "Turno")], lambda shift: [shift]
        if style == "pair":
            return ([self.column("start time", "Start time", "In"),
                     self.column("end time", "End time", "Out")],
                    lambda shift: self.hours(shift).split("-"))
        if style == "spoken" and "Jour" in self.pattern:
            self.codes |= {"9:00-5:00": "09:00-17:00", "5:00-9:00": "17:00-09:00"}
            return [self.column("hours", "Hours")], lambda shift: ["9-5" if shift == "Jour" else "5-9"]
        return [self.column("hours", "Hours", "Horario")], lambda shift: [self.hours(shift)]

    def row_per_shift(self) -> Table:
        headings, cells = self.times()
        table = [[self.date_column(), *headings, self.name_column()]]
        if self.draw.random() < 0.3:
            self.merged = table[0][0] or "column 1"
        return table + [["" if i and self.merged else self.cell(day), *cells(shift), who]
                        for day in self.days for i, (shift, who) in enumerate(self.crew(day).items())]

    def row_per_day_with_swaps(self) -> Table:
        table = [[self.date_column(), self.name_column(), self.column("substitute", "Swapped with", "Cover")]]
        for day in self.days:
            planned, other = self.draw.sample(self.people, 2)
            table.append([self.cell(day), planned, other if day.weekday() == 2 else ""])
            self.give(table[-1][2] or planned, day, 8, 32)
        return table

    def row_per_department(self) -> Table:
        self.settings["column"] = "Heart"
        self.codes |= {"heart": "on", "renal": "off"}
        table = [[self.date_column(), self.column("role", "Service", "Specialty"), self.name_column()]]
        for day in self.days:
            own, other = self.draw.sample(self.people, 2)
            table += [[self.cell(day), "Heart", self.give(own, day, 8, 32)], [self.cell(day), "Renal", other]]
        return table

    def row_per_run_of_shifts(self) -> Table:
        headings, cells = self.times()
        end = self.column("last day", "To", "End date", "Through")
        table = [[self.column("date", "From", "Desde"), end, *headings, self.name_column()]]
        if self.meanings[headings[0]] != "shift" and self.pattern is not PATTERNS[-1]:
            self.meanings[end] = self.draw.choice(["last day", "last morning", "handover day"])
        for day in self.days[::7]:
            for shift, who in self.crew(day, 5).items():
                last = {"last day": 4, "last morning": 4 + (self.pattern[shift][1] > 24), "handover day": 5}
                table.append([self.cell(day), self.cell(day, last[self.meanings[end]]), *cells(shift), who])
        return table

    def row_per_weekend(self) -> Table:
        return [[self.column("date", "From", "Desde"), self.column("continuous end", "To", "Hasta"),
                 self.column("hours", "Hours"), self.name_column()]] + [
            [self.cell(day), self.cell(day, 3), "17:00-08:00", self.give(self.anybody(), day, 17, 80)]
            for day in self.days[4::7]]

    def row_per_week(self) -> Table:
        later = self.draw.choice([0, 0, 6])
        heading = self.column("week ending", "W/E") if later else self.column("week", "From", "Week starting")
        return [[heading, self.name_column()]] + [
            [self.cell(day, later), self.give(self.anybody(), day, 8, 32, 7)] for day in self.days[::7]]

    def weeks_by_shift(self) -> Table:
        return [[self.week_column(), *(self.column("name", shift) for shift in self.pattern)]] + [
            [self.cell(day), *self.crew(day, 7).values()] for day in self.days[::7]]

    def weeks_by_weekday(self) -> Table:
        return [[self.week_column(), *(self.column("name", name) for name in WEEKDAYS)]] + [
            [self.cell(day), *(self.give(self.anybody(), day + timedelta(i), 8, 32) for i in range(7))]
            for day in self.days[::7]]

    def weeks_with_weekends(self) -> Table:
        nights = self.column("name", "Weekday", "Weeknights")
        self.codes |= {nights.lower(): "Mon-Thu 17:00-08:00", "weekend": "Fri 17:00-Mon 08:00"}
        return [[self.week_column(), nights, self.column("name", "Weekend")]] + [
            [self.cell(day), self.give(self.anybody(), day, 17, 32, 4),
             self.give(self.anybody(), day + timedelta(4), 17, 80)] for day in self.days[::7]]

    def column_per_shift(self) -> Table:
        return [[self.date_column(), *(self.column("name", shift) for shift in self.pattern)]] + [
            [self.cell(day), *self.crew(day).values()] for day in self.days]

    def column_per_role(self) -> Table:
        return [[self.date_column(), self.column("ignore", "Renal", "Registrar"),
                 self.column("name", "Heart", "Consultant")]] + [
            [self.cell(day), self.anybody(), self.give(self.anybody(), day, 8, 32)] for day in self.days]

    def coded(self, day: date) -> list[str]:
        self.codes |= {"clinic": "off", "o": "off", "al": "off", "we": "off"}
        shifts = {who: shift for shift, who in self.crew(day).items()}
        return [shifts.get(who) or self.draw.choice(["", "-", "AL", "Clinic", "O", "WE", "Annual leave"])
                for who in self.people]

    def column_per_person(self) -> Table:
        return [[self.date_column(), *(self.column("people", who) for who in self.people)]] + [
            [self.cell(day), *self.coded(day)] for day in self.days]

    def across(self, heading: str, labels: list[str], cells: Callable[[date], list[str]]) -> Table:
        """A column for each day, perhaps in a block for each week, and perhaps with a line of weekdays."""
        self.meanings["*"] = "dates"
        width, has_weekdays = self.draw.choice([7, len(self.days)]), self.draw.random() < 0.5
        table = []
        for days in (self.days[i:i + width] for i in range(0, len(self.days), width)):
            table += [[heading, *map(self.cell, days)]] + [["", *WEEKDAYS * (width // 7)]] * has_weekdays
            table += map(list, zip(labels, *map(cells, days)))
        return table

    def people_by_dates(self) -> Table:
        return self.across(self.column("name", "Name", "Trainee", ""), self.people, self.coded)

    def shifts_by_dates(self) -> Table:
        return self.across(self.column("shift", "Shift", "Turno", ""), list(self.pattern),
                           lambda day: list(self.crew(day).values()))

    def text(self, layout: Callable[["Rota"], Table]) -> str:
        table = layout(self)
        if self.draw.random() < 0.4:
            extra = self.column("ignore", "Notes", "Hospital", "Bleep")
            table = [[*row, "St Mary's" if i else extra] for i, row in enumerate(table)]
        out = io.StringIO()
        title = self.draw.choice([[], [["On-call rota"], []], [["Printed", "2026-12-01"]]])
        csv.writer(out, delimiter=self.draw.choice(",;\t")).writerows(title + table)
        return out.getvalue()

    def completed(self, option: str, value: str) -> str | None:
        """The offered value with its blanks filled in, if it is true."""
        if option not in ("layout", "shifts"):
            truth = self.settings.get(option)
            return truth if value in (truth, "HH:MM", "AREA/CITY") else None
        items = []
        for name, said in re.findall(r"(.+?)=([^,]+)(?:, |$)", value):
            truth = self.meanings.get(name) if option == "layout" else self.codes.get(name.lower())
            if option == "layout" and "HH:MM" in said:
                truth = f"name {self.codes[name.lower()]}" if name.lower() in self.codes else None
            if (name, said) == (self.merged, "merged"):
                truth = said
            if not truth or (said != truth and "HH:MM" not in said):
                return None
            items.append(f"{name}={truth}")
        return ", ".join(items)

    def choose(self, offers: list[tuple[str, str]], story: str) -> tuple[str, str]:
        true = [(option, value) for option, offered in offers if (value := self.completed(option, offered))]
        assert true, f"no advice is true: {story}"
        return self.draw.choice(true)


LAYOUTS = [Rota.row_per_shift, Rota.row_per_day_with_swaps, Rota.row_per_department,
           Rota.row_per_run_of_shifts, Rota.row_per_weekend, Rota.row_per_week, Rota.weeks_by_shift,
           Rota.weeks_by_weekday, Rota.weeks_with_weekends, Rota.column_per_shift, Rota.column_per_role,
           Rota.column_per_person, Rota.people_by_dates, Rota.shifts_by_dates]
PEOPLE = ["Omar Haddad", "Nair, Priya", "Doris Day", "ines", "Jürgen Müller"]


def advice(stderr: str) -> list[str]:
    return re.findall(r"^    (.*)", stderr, re.MULTILINE)


@pytest.mark.full
def test_the_advice_of_the_command_line_leads_to_the_schedule(tmp_path):
    for number in range(ROUNDS * len(LAYOUTS)):
        rota = Rota(f"command {number}", PEOPLE, date(2027, 1, 4))
        text = rota.text(LAYOUTS[number % len(LAYOUTS)])
        (tmp_path / "rota.csv").write_text(text)
        options = ["--from=2027-01-01T00:00Z"]
        while True:
            done = run("wardpostctl", "role", "preview", tmp_path / "rota.csv", "--json", *options)
            story = f"rota {number}, {shlex.join(options)}\n{text[:400]}\n{done.stderr}"
            if done.returncode != REFUSED:
                break
            offers = [shlex.split(line, comments=True) for line in advice(done.stderr)]
            option = "--{}={}".format(*rota.choose([(name[2:], value) for name, value in offers], story))
            assert option not in options, f"the advice did not help: {story}"
            options.append(option)
        assert done.returncode == 0, story
        report, expected = json.loads(done.stdout), hourly(rota.shifts)
        assert hourly(report["shifts"]) == expected, story
        assert {row["user"]: row["held_ms"] for row in report["people"]} == {
            who: list(expected.values()).count(who) * HOUR_MS for who in set(expected.values())}, story


@pytest.mark.full
def test_the_advice_of_a_feed_leads_to_the_schedule(shared, unique, tmp_path, request):
    role, people = unique("advised"), [unique(name) for name in ("omar", "priya", "ines", "tomas")]
    for user in people:
        shared.ctl("user", "add", user)
    shared.ctl("role", "add", role, "--warn", "0")
    request.addfinalizer(lambda: shared.ctl("role", "remove", role))
    feed = tmp_path / f"{role}.yaml"
    feed.touch(0o600)
    for number in range(max(ROUNDS // 5, 1) * len(LAYOUTS)):
        rota = Rota(f"feed {number}", people, date(2060, 1, 5))
        text = rota.text(LAYOUTS[number % len(LAYOUTS)])
        (tmp_path / "rota.csv").write_text(text)
        settings = {"url": str(tmp_path / "rota.csv")}
        for _ in range(20):
            feed.write_text(yaml.safe_dump(settings))
            done = shared.ctl("role", "sync", "--config", tmp_path, "--dry-run", "--json", check=None)
            story = f"rota {number}, {settings}\n{text[:400]}\n{done.stderr}"
            assert " --" not in done.stderr, story
            if done.returncode != REFUSED:
                break
            offers = [yaml.safe_load(line).popitem() for line in advice(done.stderr)]
            option, value = rota.choose([(key.replace("_", "-"), value) for key, value in offers], story)
            settings[option.replace("-", "_")] = value
        assert done.returncode == 0, story
        changes = json.loads(done.stdout)["roles"][0]["changes"]
        assert hourly([{**row, "user": row["after"]} for row in changes]) == hourly(rota.shifts), story
