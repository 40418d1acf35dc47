"""One random schedule, written in many layouts, is imported as that schedule or refused with the cause.

Python's csv module writes the files and zoneinfo gives the expected times. A layout may be refused only for
something that the writer left open on purpose, and the refusal must say how to settle that.
"""
import csv
import io
import json
import os
import random
from collections import Counter
from datetime import date, datetime, time, timedelta
from zoneinfo import ZoneInfo

import pytest

from conftest import run

SEEDS = range(int(os.environ.get("WP_ROTA_SEEDS", 105)))
PEOPLE = ["Omar Haddad", "Nair, Priya", "Doris Day", "ines", "Jürgen Müller", "Al Knight"]
PATTERNS = [{"": (8, 8)}, {"Day": (8, 20), "Night": (20, 8)}, {"Day": (9, 17), "Night": (17, 9)},
            {"Early": (7, 15), "Late": (15, 23), "Night": (23, 7)},
            {"Early": (8, 16), "Late": (16, 24), "Night": (24, 32)}]
DATES = {
    "iso": date.isoformat,
    "named": lambda day: f"{day:%a %d %b %Y}",
    "dotted": lambda day: f"{day:%d.%m.%Y}",
    "slashed": lambda day: f"{day.month}/{day.day}/{day.year}",
    "serial": lambda day: str((day - date(1899, 12, 30)).days),
}
CLOCKS = {
    "24": lambda hour: f"{hour:02}:00",
    "short": lambda hour: f"{hour}:00",
    "packed": lambda hour: f"{hour:02}00",
    "12": lambda hour: time(hour).strftime("%-I%p").lower(),
    "excel": lambda hour: time(hour).strftime("%-I:%M:%S %p"),
    "spoken": lambda hour: time(hour).strftime("%-I"),
}


class Rota:
    def __init__(self, seed):
        self.draw = draw = random.Random(seed)
        self.zone = draw.choice(["Europe/London", "America/New_York", "Australia/Sydney"])
        self.pattern = draw.choice(PATTERNS)
        first = date(2027, 2, 1) + timedelta(draw.randrange(300))
        self.days = [first + timedelta(day) for day in range(draw.randint(2, 20))]
        self.holders = {(day, shift): draw.choice(PEOPLE + [None] * (day != first))
                        for day in self.days for shift in self.pattern}
        self.date, self.clock = draw.choice(list(DATES)), draw.choice(list(CLOCKS))
        self.options = ["--zone", self.zone, "--handover", "08:00"]
        self.causes = ["--date-order"] * (self.date == "slashed")

    def expected(self):
        def ms(day, hour):
            local = datetime.combine(day, time(), ZoneInfo(self.zone)) + timedelta(hours=hour)
            return int(local.timestamp()) * 1000
        return [dict(user=who, from_ms=ms(day, start), until_ms=ms(day + timedelta(end <= start), end))
                for (day, shift), who in self.holders.items() if who for start, end in [self.pattern[shift]]]

    def name(self, day, shift):
        return self.holders[day, shift] or self.draw.choice(["", "TBC", "vacant", "-"])

    def hours(self, shift):
        self.causes += ["write them like"] * (self.clock == "spoken")
        return [CLOCKS[self.clock](hour % 24) for hour in self.pattern[shift]]

    def perhaps(self, option, value):
        if self.draw.random() < 0.8:
            self.options += [option, value]
        else:
            self.causes.append(option)

    def name_shifts(self):
        if "" not in self.pattern:
            self.perhaps("--shifts", ", ".join(f"{name} {start % 24:02}:00-{end % 24:02}:00"
                                               for name, (start, end) in self.pattern.items()))

    def listed(self, headings, cells):
        """A row for each shift, and perhaps rows of leave."""
        person = self.draw.choice(["Name", "On-Call", "Doctor", "Staff Name", "On call doctor", "Consultant"])
        rows = [(day, [*cells(shift), self.name(day, shift)]) for day, shift in self.holders]
        if self.draw.random() < 0.5:
            return [*headings, person], rows
        rows = [(day, [*row, self.draw.choice(["On call", "Off-site"])]) for day, row in rows]
        for day in self.draw.sample(self.days, 2):
            kind = self.draw.choice(["Annual leave", "A/L", "Sick", "Study day", "OFF"])
            rows.insert(self.draw.randint(0, len(rows)), (day, [""] * len(headings) + ["ann", kind]))
        return [*headings, person, self.draw.choice(["Type", "Status", "Activity"])], rows

    def timed_rows(self):
        return self.listed(self.draw.choice([["Start", "End"], ["Start-Time", "EndTime"]]), self.hours)

    def fraction_rows(self):
        return self.listed(["From", "To"],
                           lambda shift: [f"{hour % 24 / 24:.9g}" for hour in self.pattern[shift]])

    def range_rows(self):
        dash = self.draw.choice(["-", " – ", " to "])
        heading = self.draw.choice(["Hours", "Shift"])
        return self.listed([heading], lambda shift: [dash.join(self.hours(shift))])

    def named_rows(self):
        self.name_shifts()
        plural = self.draw.choice(["", "s"])
        return self.listed([self.draw.choice(["Shift", "Day/Night", "Shift type"])],
                           lambda shift: [shift + plural * (shift in ("Day", "Night"))])

    def grid(self, headings):
        return headings, [(day, [self.name(day, shift) for shift in self.pattern]) for day in self.days]

    def shift_grid(self):
        self.name_shifts()
        return self.grid([shift or "On call" for shift in self.pattern])

    def hours_grid(self):
        return self.grid([f"{shift} ({'-'.join(self.hours(shift))})" for shift in self.pattern])

    def role_grid(self):
        self.name_shifts()
        self.perhaps("--column", "Cardiology")
        headings, rows = self.grid([f"Cardiology {shift or 'on call'}" for shift in self.pattern])
        others = [f"Surgery {shift}" for shift in self.pattern]
        return headings + others, [(day, row + self.draw.choices(PEOPLE, k=len(others))) for day, row in rows]

    def text(self, layout):
        draw = self.draw
        headings, rows = layout(self)
        table = [["Date", "Day", "Notes", *headings]]
        table += [[DATES[self.date](day), f"{day:%a}", draw.choice(["", "ward round at 9:00"]), *row]
                  for day, row in rows]
        order = [0, *draw.sample([1, 2], draw.randint(0, 2)), *range(3, len(table[0]))]
        if draw.random() < 0.3:
            draw.shuffle(order)
        out = io.StringIO()
        writer = csv.writer(out, delimiter=draw.choice(",;\t"))
        writer.writerows(draw.choice([[], [["On-call rota 2027"], []]]))
        writer.writerows([row[place] for place in order] for row in table)
        return out.getvalue()


LAYOUTS = [Rota.timed_rows, Rota.fraction_rows, Rota.range_rows, Rota.named_rows, Rota.shift_grid,
           Rota.hours_grid, Rota.role_grid]


@pytest.mark.full
def test_each_layout_gives_the_schedule_or_names_the_cause(tmp_path):
    imported = Counter()
    for seed in SEEDS:
        for layout in LAYOUTS[seed % 7], LAYOUTS[(seed + 3) % 7]:
            rota = Rota(seed)
            text = rota.text(layout)
            if layout in LAYOUTS[:3] and rota.pattern is PATTERNS[-1]:  # Columns of times need this.
                rota.options += ["--after-midnight", "next-day"]
            (tmp_path / "rota.csv").write_bytes(text.encode(rota.draw.choice(["utf-8-sig", "utf-16"])))
            done = run("wardpostctl", "role", "preview", tmp_path / "rota.csv", "--json",
                       "--from", "2027-01-01T00:00Z", *rota.options)
            story = f"seed {seed}, {rota.options}:\n{text}\n{done.stderr}"
            if done.returncode:
                assert done.returncode == 65 and any(cause in done.stderr for cause in rota.causes), story
            else:
                assert json.loads(done.stdout)["shifts"] == rota.expected(), story
                imported[layout] += 1
    assert all(imported[layout] > len(SEEDS) / 7 for layout in LAYOUTS), imported
