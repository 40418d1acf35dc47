"""Random calendars expand as in recurring_ical_events, an independent library.

The library decides which occurrences there are and what the local clock shows at both ends of each;
Python's zoneinfo turns those into UTC. Three things are not generated, because the library's result depends
on its version: a time in the hour in which the clocks change, an event whose own DTSTART and DTEND span that
hour, and a series with a DURATION. test_rota_files.py has them.
"""
import json
import os
import random
from datetime import date, datetime, time, timedelta, timezone
from zoneinfo import ZoneInfo

import icalendar
import recurring_ical_events
from dateutil.rrule import rrulestr

from conftest import run

SEEDS = range(int(os.environ.get("WP_ROTA_SEEDS", 60)))
ZONES = ["Europe/London", "Europe/Berlin", "America/New_York", "America/Los_Angeles", "Australia/Sydney",
         "Asia/Kolkata", "Pacific/Auckland"]
WEEKDAYS = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"]
HANDOVER = time(8, 30)
FROM, UNTIL = datetime(2027, 1, 1, tzinfo=timezone.utc), datetime(2028, 1, 1, tzinfo=timezone.utc)


def random_rule(draw: random.Random) -> str:
    days = ",".join(draw.sample(WEEKDAYS, draw.randint(1, 4)))
    months = ",".join(map(str, sorted(draw.sample(range(1, 13), draw.randint(2, 6)))))
    numbered = f"{draw.choice([1, 2, 4, -1, -2])}{draw.choice(WEEKDAYS)}"
    return draw.choice([
        f"FREQ=DAILY;INTERVAL={draw.randint(1, 9)}",
        f"FREQ=DAILY;BYDAY={days};BYMONTH={months}",
        f"FREQ=WEEKLY;INTERVAL={draw.randint(1, 6)}",
        f"FREQ=WEEKLY;BYDAY={days};BYMONTH={months}",
        f"FREQ=WEEKLY;INTERVAL={draw.randint(1, 4)};BYDAY={days}",
        f"FREQ=WEEKLY;INTERVAL={draw.randint(1, 4)};BYDAY={days};WKST={draw.choice(WEEKDAYS)}",
        f"FREQ=MONTHLY;INTERVAL={draw.randint(1, 3)}",
        f"FREQ=MONTHLY;INTERVAL={draw.randint(1, 3)};BYDAY={numbered}",
        f"FREQ=MONTHLY;BYMONTHDAY={draw.randint(1, 14)},{draw.choice([15, 29, 31, -1, -3])}",
        f"FREQ=MONTHLY;BYDAY={days};BYSETPOS={draw.choice([1, 3, -1])}",
        f"FREQ=YEARLY;BYMONTH={months};BYDAY={numbered}",
        f"FREQ=DAILY;INTERVAL={draw.randint(1, 3)};BYMONTHDAY={draw.randint(1, 28)},-1",
        f"FREQ=WEEKLY;BYDAY={days};BYSETPOS=-1",
        f"FREQ=YEARLY;BYDAY={days};BYMONTHDAY=13",
        f"FREQ=YEARLY;BYMONTH={months}",
        "FREQ=YEARLY",
    ])


def random_series(draw: random.Random, uid: str, zone: str) -> list[str]:
    """The lines of one event and its exceptions. dateutil only finds occurrences for them to refer to."""
    all_day = draw.random() < 0.25

    def stamp(name: str, local: datetime) -> str:
        return f"{name};VALUE=DATE:{local:%Y%m%d}" if all_day else f"{name};TZID={zone}:{local:%Y%m%dT%H%M%S}"

    def event(start: datetime, who: str, *more: str) -> list[str]:
        end = start + timedelta(days=draw.randint(1, 3))
        if not all_day:
            end = datetime.combine(end - timedelta(days=1), time(draw.randint(5, 23)))
            end += timedelta(days=end <= start)
            if ZoneInfo(zone).utcoffset(start) != ZoneInfo(zone).utcoffset(end):
                end = start + timedelta(minutes=20)
        return ["BEGIN:VEVENT", f"UID:{uid}", f"SUMMARY:{who}", stamp("DTSTART", start), stamp("DTEND", end),
                *more, "END:VEVENT"]

    rule = random_rule(draw)
    clock = time() if all_day else time(draw.randint(5, 23), draw.choice([0, 30]))
    begin = datetime.combine(date(2026, 6, 1) + timedelta(days=draw.randrange(400)), clock)
    starts = list(rrulestr(rule + ";COUNT=40", dtstart=rrulestr(rule, dtstart=begin)[0]))
    ending = draw.choice(["", "COUNT", "UNTIL"])
    starts = [start for start in starts[:draw.randint(1, 40)] if start.year < 2030]
    if ending == "COUNT":
        rule += f";COUNT={len(starts)}"
    elif ending and all_day:
        rule += f";UNTIL={starts[-1]:%Y%m%d}"
    elif ending:
        last = starts[-1].replace(tzinfo=ZoneInfo(zone)).astimezone(timezone.utc)
        rule += f";UNTIL={last + timedelta(hours=3):%Y%m%dT%H%M%SZ}"
    more, exceptions = ["RRULE:" + rule], []
    for start in draw.sample(starts, min(len(starts), draw.randint(0, 5))):
        kind = draw.choice(["excluded", "swapped", "moved", "cancelled"])
        if kind == "excluded":
            more.append(stamp("EXDATE", start))
        else:
            moved = start + timedelta(days=draw.randint(-3, 3) if kind == "moved" else 0)
            status = "STATUS:" + ("CANCELLED" if kind == "cancelled" else "CONFIRMED")
            exceptions += event(moved, f"{uid} {kind}", stamp("RECURRENCE-ID", start), status)
    if draw.random() < 0.3:
        more.append(stamp("RDATE", starts[0] - timedelta(days=draw.randint(5, 20))))
    series = event(starts[0], uid, *more)
    return draw.choice([series + exceptions, exceptions + series])


def expected(text: str, zone: str) -> list[tuple[int, int, str]]:
    def utc(value: date) -> datetime:
        local = value if isinstance(value, datetime) else datetime.combine(value, HANDOVER)
        return local.replace(tzinfo=ZoneInfo(zone))

    shifts = []
    for event in recurring_ical_events.of(icalendar.Calendar.from_ical(text)).between((2026, 12), (2028, 2)):
        start, end = max(utc(event["DTSTART"].dt), FROM), min(utc(event["DTEND"].dt), UNTIL)
        if start < end and event.get("STATUS") != "CANCELLED":
            shifts.append((int(start.timestamp()), int(end.timestamp()), str(event["SUMMARY"])))
    return sorted(shifts)


def test_calendars_expand_as_in_an_independent_library(tmp_path):
    compared = 0
    for seed in SEEDS:
        draw = random.Random(seed)
        zone = draw.choice(ZONES)
        lines = [line for number in range(4) for line in random_series(draw, f"p{number}", zone)]
        text = "\r\n".join(["BEGIN:VCALENDAR", "VERSION:2.0", *lines, "END:VCALENDAR", ""])
        (tmp_path / "rota.ics").write_text(text)
        done = run("wardpostctl", "role", "preview", tmp_path / "rota.ics", "--json", "--zone", zone,
                   "--handover", HANDOVER, "--from", FROM.isoformat(), "--until", UNTIL.isoformat())
        assert done.returncode == 0 or "the rota is empty" in done.stderr, f"seed {seed}: {done.stderr}"
        rows = json.loads(done.stdout)["shifts"] if done.stdout else []
        found = sorted((row["from_ms"] // 1000, row["until_ms"] // 1000, row["user"]) for row in rows)
        assert found == expected(text, zone), f"seed {seed}:\n{text}"
        compared += len(found)
    assert compared > 30 * len(SEEDS)
