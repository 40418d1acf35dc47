"""Rotas as they are saved, read by `role preview`, which needs no cluster (docs/reference/rotas.md)."""
import json
import re
import shlex
import shutil
from datetime import datetime, timezone

import pytest

from conftest import ROOT, run

REFUSED = 65
BERLIN = ("--zone", "Europe/Berlin")
NIGHTS = ["01-14 19:00 01-15 07:00 omar", "01-15 19:00 01-16 07:00 priya"]
DAYS = ["01-14 07:00 01-16 07:00 omar", "01-16 07:00 01-18 07:00 priya"]
TIMED = ("DTSTART;TZID=Europe/Berlin:20270114T200000", "DTEND;TZID=Europe/Berlin:20270115T080000")
OUTLOOK_ZONE = """BEGIN:VTIMEZONE
TZID:Customized Time Zone
BEGIN:STANDARD
DTSTART:16010101T030000
TZOFFSETFROM:+0200
TZOFFSETTO:+0100
RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=10
END:STANDARD
BEGIN:DAYLIGHT
DTSTART:16010101T020000
TZOFFSETFROM:+0100
TZOFFSETTO:+0200
RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=3
END:DAYLIGHT
END:VTIMEZONE
"""


def event(*lines: str, who: str = "omar", uid: str = "a") -> str:
    return "\n".join(["BEGIN:VEVENT", f"UID:{uid}", f"SUMMARY:{who}", *lines, "END:VEVENT\n"])


def calendar(*parts: str) -> str:
    return ("BEGIN:VCALENDAR\n" + "".join(parts) + "END:VCALENDAR\n").replace("\n", "\r\n")


class Reader:
    def __init__(self, folder):
        self.path = folder / "Rota"

    def run(self, content, *options, check):
        self.path.write_bytes(content.encode() if isinstance(content, str) else content)
        return run("wardpostctl", "role", "preview", self.path, "--json", "--from", "2027-01-01T00:00Z",
                   *options, check=check)

    def shifts(self, content, *options) -> list[str]:
        """Each with its times in UTC."""
        def utc(ms):
            return datetime.fromtimestamp(ms // 1000, timezone.utc).strftime("%m-%d %H:%M")
        rows = json.loads(self.run(content, *options, check=0).stdout)["shifts"]
        return [f"{utc(row['from_ms'])} {utc(row['until_ms'])} {row['user']}" for row in rows]

    def refusal(self, content, *options) -> str:
        return self.run(content, *options, check=REFUSED).stderr


@pytest.fixture
def read(tmp_path):
    return Reader(tmp_path)


def test_tables_as_they_are_saved(read):
    for text in [
        "date,start,end,name\n2027-01-14,20:00,08:00,omar\n2027-01-15,20:00,08:00,priya",
        "Dienstplan;;;\r\n\r\nDatum;Von;Bis;Name\r\nDo, 14.01.27;20.00 Uhr;8.00;omar\r\n"
        "Fr, 15.01.27;20;8;priya",
        "User\tStart_Date\tStart_Time\tEnd_Date\tEnd_Time\nomar\t1/14/27\t8:00 PM\t1/15/27\t8am\n"
        "priya\t1/15/27\t8 p.m.\t1/16/27\t8:00:00 AM",
        'Day|Date|Hours|On call\nThu|14-Jan-27|2000-0800|omar\nFri|"January 15th, 2027"|20:00 – 08:00|priya',
        "user,from,until\nomar,2027-01-14T19:00Z,2027-01-15 02:00-05:00\n"
        "priya,20270115T200000,16 Jan 2027 08:00",
        "date,start,end,name\n2027-01-14 00:00:00,20:00:00.000,800,omar\n15/01/2027,2000,0800,priya\n"
        "16/01/2027,20:00,08:00,TBC\n2026-10-25,02:30,08:00,over",
    ]:
        assert read.shifts(text, *BERLIN) == NIGHTS, text
        assert read.shifts(text.encode("utf-16"), "--zone", "W. Europe Standard Time") == NIGHTS, text


def test_all_day_rows_end_on_their_last_day_or_on_that_of_the_hand_over(read):
    for ends in ("15", "17"), ("16", "18"):
        text = "name,from,to\nomar,2027-01-14,2027-01-{}\npriya,2027-01-16,2027-01-{}\n".format(*ends)
        assert read.shifts(text, *BERLIN, "--handover", "8am") == DAYS
    assert "line 2: the shift has no times" in read.refusal(text, *BERLIN)
    mixed = text + "ann,2027-01-19,2027-01-20"
    assert "line 2: the end is ambiguous" in read.refusal(mixed, *BERLIN, "--handover", "8am")


def test_a_table_across_both_changes_of_summer_time(read):
    head = "date,start,end,name\n"
    assert read.shifts(head + "2027-03-27,20:00,08:00,a\n2027-10-30,20:00,08:00,b", *BERLIN) == [
        "03-27 19:00 03-28 06:00 a", "10-30 18:00 10-31 07:00 b"]
    assert "line 2: Sun 2027-03-28 02:30 occurs never" in read.refusal(head + "2027-03-27,20,2:30,a", *BERLIN)
    assert "line 2: Sun 2027-10-31 02:30 occurs twice" in read.refusal(head + "2027-10-31,0230,8,a", *BERLIN)
    for clock, start in ("before", "00:30"), ("after", "01:30"):
        assert read.shifts(head + "2027-10-31,0230,8,a", *BERLIN, "--clock-change", clock) == [
            f"10-31 {start} 10-31 07:00 a"]
    assert read.shifts(head + "2027-10-31,02:30+01:00,8,a", *BERLIN) == ["10-31 01:30 10-31 07:00 a"]


def test_a_table_is_not_guessed_at(read):
    head = "date,start,end,name\n"
    for rows, words in [
        ("", "the rota is empty"),
        ("2026-01-14,8,20,a", "the rota is empty"),
        ("01/01/2027,8,20,a\n03/04/2027,8,20,a", 'line 3: the date "03/04/2027" is ambiguous'),
        ("27-01-28,8,20,a", "is ambiguous"),
        ("13/01/2027,8,20,a\n01/14/2027,8,20,a", 'line 3: "01/14/2027" does not have the order'),
        ("2027-02-30,8,20,a", 'line 2: "2027-02-30" is not a valid'),
        ("Mon 14 Jan 2027,8,20,a", "is not a valid"),
        ("14 Jan,8,20,a", "is not a valid"),
        ("4640,8,20,a", "is not a valid"),
        ("2027-01-14,8,25:00,a", "is not a valid"),
        ("2027-01-14,20:00,08:00+1,a", '"08:00+1" is not a valid'),
        ("2027-01-14,8,,a", "line 2: the shift needs a time in both"),
        (",8,20,a", "line 2: the shift has no date"),
        ("2027-01-14,20,2027-01-14 08:00,a", "does not end after"),
        ("2027-01-14,8,20,Haddad, Omar", "line 2: there are more cells"),
        ("2027-01-14,8,20,a\n" * 4001, "more than 4000 shifts"),
    ]:
        assert words in read.refusal(head + rows, *BERLIN), rows
    assert "'day=HH:MM-HH:MM, night=HH:MM-HH:MM'" in read.refusal("date,day,night\n2027-01-14,a,b")
    assert "line 2: the time has no zone" in read.refusal(head + "2027-01-14,8,20,a")
    assert read.shifts(head + "03/04/2027,8,20,a", *BERLIN, "--date-order", "mdy")[0].startswith("03-04")
    assert read.shifts(head + "Sat 03/04/2027,8,20,a", *BERLIN)[0].startswith("04-03")
    for zone in "EST", "Europe/Nowhere", "../../etc/passwd":
        assert "unknown zone" in read.run(head, "--zone", zone, check=64).stderr


def test_hours_that_could_mean_two_things_are_refused(read):
    head = "date,hours,name\n2027-01-14,"
    for hours in "9-5", "5-9", "8-8", "7-7:30", "9:00-5:00", "09:00-5:00", "5-9pm", "9am-5", "0.6667-1":
        assert "line 2: the hours are ambiguous; write" in read.refusal(f"{head}{hours},a", *BERLIN), hours
    assert "line 3: the hours are" in read.refusal(head + "8:00-8:00,a\n2027-01-14,8:00-8:00,b", *BERLIN)
    assert "line 2: the hours are" in read.refusal(head + "9-5,a\n2027-01-14,17-9,b", *BERLIN)
    for hours, shift in [("9-5pm", "09:00 01-14 17:00"), ("8pm-8", "20:00 01-15 08:00"),
                         ("8-12", "08:00 01-14 12:00"), ("8:00-8:00", "08:00 01-15 08:00"),
                         ("10:00-11:00", "10:00 01-14 11:00"), ("9:00-11:00", "09:00 01-14 11:00"),
                         ("09:00-05:00", "09:00 01-15 05:00"), ("noon to midnight", "12:00 01-15 00:00")]:
        assert read.shifts(f"{head}{hours},a\n2020-01-14,9-5,b", "--zone", "UTC") == [f"01-14 {shift} a"]
    assert "ambiguous shifts" in read.run(head, "--shifts", "Day 9-5", check=64).stderr


def test_a_column_that_would_change_the_holder_is_not_ignored(read):
    options = (*BERLIN, "--handover", "08:00")
    for heading, cell in [("Swapped with", "priya"), ("Night", "priya"), ("Name", "priya"), ("On call", "No"),
                          ("Notes", "Annual leave"), ("Cancelled", "yes"), ("Leaves at", "17:00"),
                          ("Time Off Reason", "Sick"), ("Absence type", "Jury"), ("Changed to", "priya"),
                          ("Time zone", "America/Chicago")]:
        text = f"date,user,{heading}\n2027-01-14,omar,{cell}".replace("user,Name", "Name,Name")
        assert f'line 2: "{cell}" under "{heading}" may change' in read.refusal(text, *options)
    assert len(read.shifts(text, *options, "--ignore", "time zone")) == 1
    assert 'only "Site" tells' in read.refusal("date,Site,name\n2027-01-14,A,a\n2027-01-14,B,b", *options)
    assert 'only "Type" tells' in read.refusal(
        "date,hours,Type,name\n2027-01-14,8-20,On call,a\n2027-01-14,9-13,Clinic,b", *BERLIN)
    harmless = ("Day,Date,Name,Shift,Backup,Annual leave,Swap,Phone,Notes\n"
                "Thu,2020-01-02,ann,Night,,,bob,,\nThu,2027-01-14,ann,,,,,1,\n"
                "Thu,2027-01-14,omar,,,bob,-,555-1234,covers Ann's leave\n"
                "Fri,2027-01-15,Doris Day,On call,off,,no,,until 17:00 in theatre")
    assert len(read.shifts(harmless, *options, "--ignore", "annual leave")) == 3


def test_a_grid_takes_only_the_chosen_columns(read):
    grid = "Date,Renal,ICU day,ICU night\n2027-01-14,ann,,omar\n2027-01-15,leave,TBC,priya\n"
    hours = (*BERLIN, "--shifts", "Day=8am-8pm, Night=8pm-8am")
    assert read.shifts(grid, *hours, "--column", "icu") == NIGHTS
    assert "--column 'HEADING'" in read.refusal(grid, *hours)
    assert "--column" in read.refusal("date,name\n2027-01-14,a", *hours, "--column", "icu")
    assert "line 4: this header differs" in read.refusal(
        grid + "Date,ICU day,ICU night,Renal\n", *hours, "--column", "icu")
    assert "two columns" in read.refusal("Date,Day,Night,Day,Night\n2027-01-14,a,b,c,d", *hours)


def test_all_day_entries_for_days_and_nights(read):
    def entry(who, end):
        return event("DTSTART;VALUE=DATE:20270114", f"DTEND;VALUE=DATE:202701{end}", who=who, uid=who)
    for text in (calendar(entry("Day: a", 16), entry("b (night)", 16)),
                 "name,from,last day\nDay: a,2027-01-14,2027-01-15\nb (night),2027-01-14,2027-01-15"):
        assert "both last all day" in read.refusal(text, *BERLIN, "--handover", "08:00")
        assert read.shifts(text, "--zone", "UTC", "--shifts", "Day 8-20, Night 20-8") == [
            "01-14 08:00 01-14 20:00 Day: a", "01-14 20:00 01-15 08:00 b (night)",
            "01-15 08:00 01-15 20:00 Day: a", "01-15 20:00 01-16 08:00 b (night)"]
    assert read.shifts(calendar(entry("omar 20:00-08:00", 15)), *BERLIN) == [NIGHTS[0] + " 20:00-08:00"]


def test_only_plain_leave_is_skipped(read):
    text = "date,shift,hours,name\n2027-01-14,{0},20-8,omar\n2027-01-15,Night,20-8,priya"
    for kind in "Off-hours", "Maternity on call", "Off site":
        assert read.shifts(text.format(kind), *BERLIN) == NIGHTS, kind
    for kind in "Night off", "Maternity leave", "Time off":
        assert read.shifts(text.format(kind), *BERLIN) == NIGHTS[1:], kind
    for kind in "Leave (approved)", "Conference call":
        assert f'line 2: "{kind}" may be leave or' in read.refusal(text.format(kind), *BERLIN)
    assert read.shifts(text.format(kind), *BERLIN, "--ignore", "conference") == NIGHTS


def test_a_row_of_another_department_does_not_take_the_role(read):
    text = "date,day,hours,Group,name\n2027-01-14,Thu,20-8,Cardiology,a\n2027-01-15,Fri,01:00-02:00,{},b"
    assert 'only "Group" tells' in read.refusal(text.format("Surgery"), *BERLIN)
    assert len(read.shifts(text.format("Cardiology"), *BERLIN)) == 2


def test_an_unknown_column_of_a_grid_may_have_holders(read):
    options = (*BERLIN, "--shifts", "Day 8-20, Night 20-8")
    for heading, more in ("After 5pm", ()), ("Locum on call", ()), ("ICU OOH", ("--column", "ICU")):
        text = f"Date,{'ICU ' * bool(more)}Night,{heading}\n2027-01-14,omar,ann"
        assert f'under "{heading}" may change' in read.refusal(text, *options, *more)
        assert read.shifts(text, *options, *more, "--ignore", heading) == NIGHTS[:1]


def test_hours_beside_a_name_are_not_dropped(read):
    options = (*BERLIN, "--handover", "08:00")
    for who in "a 9-5", "a (8-8)":
        for text in calendar(event("DTSTART;VALUE=DATE:20270114", who=who)), f"date,name\n2027-01-14,{who}":
            assert "line 2: the hours are ambiguous" in read.refusal(text, *options)
    assert read.shifts("date,name\n2027-01-14,omar 2000-0800", *options) == [NIGHTS[0] + " 2000-0800"]
    assert "the hours in" in read.refusal(calendar(event(*TIMED, who="a 20:00-23:00")))
    for who in "a 8-8", "a 20:00-08:00", "a (555-1234)":
        assert len(read.shifts(calendar(event(*TIMED, who=who)))) == 1


def test_a_run_of_nights_within_a_run_of_days(read):
    text = calendar(event("DTSTART;VALUE=DATE:20270113", "DURATION:P3D", who="Days: a"),
                    event("DTSTART;VALUE=DATE:20270114", who="Nights: b", uid="b"))
    assert "both last all day" in read.refusal(text, *BERLIN, "--handover", "08:00")
    assert "night lasts all day" in read.refusal(text, *BERLIN, "--handover", "08:00", "--shifts", "Day 8-20")
    assert read.shifts(text, "--zone", "UTC", "--shifts", "Day 8-20, Night 20-8")[1:3] == [
        "01-14 08:00 01-14 20:00 Days: a", "01-14 20:00 01-15 08:00 Nights: b"]


def test_the_hand_over_dates_a_night_from_midnight(read):
    options = ("--zone", "UTC", "--shifts", "Night 00:00-08:00")
    for text in "date,night\n2027-01-14,a", calendar(event("DTSTART;VALUE=DATE:20270114", who="Night: a")):
        assert "--handover '00:00'" in read.refusal(text, *options)
        assert read.shifts(text, *options, "--handover", "08:00")[0].startswith("01-15 00:00 01-15 08:00")
        assert read.shifts(text, *options, "--handover", "00:00")[0].startswith("01-14 00:00 01-14 08:00")


def test_a_rows_own_hours_move_only_with_after_midnight(read):
    head, handover = "date,hours,name\n", ("--zone", "UTC", "--handover", "08:00")
    evening, night = "2027-01-14,16:00-00:00,a\n", "2027-01-14,00:00-08:00,b\n"
    same, following = "01-14 00:00 01-14 08:00 b", "01-15 00:00 01-15 08:00 b"
    for text in head + evening + night, head + night:
        assert "--after-midnight 'next-day'" in read.refusal(text, "--zone", "UTC")
    assert same in read.shifts(head + night + evening, "--zone", "UTC")
    for text in head + evening + night, head + night, head + night + evening:
        assert "--after-midnight 'same-day'" in read.refusal(text, *handover)
        assert same in read.shifts(text, *handover, "--after-midnight", "same-day")
        assert following in read.shifts(text, "--zone", "UTC", "--after-midnight", "next-day")
    assert read.shifts("from,to,hours,name\n2027-01-14,2027-01-15,00:00-08:00,b", *handover,
                       "--layout", "to=continuous end", "--after-midnight", "next-day") == [following]
    for text in "start,end,name\n2027-01-14 00:00,08:00,b", "from,to,hours,name\n2027-01-14," + night:
        assert read.shifts(text, *handover) == [same]


def timetable(*rows: str) -> str:
    """Each row is a day of January, hours and a name."""
    return "date,hours,name\n" + "".join(f"2027-01-{row.replace(' ', ',')}\n" for row in rows)


def test_split_nights_keep_their_dates_unless_they_may_be_a_rotation(read):
    options = ("--zone", "UTC", "--handover", "08:00")
    rows = ["14 20:00-24:00 b", "14 00:00-08:00 a", "15 20:00-24:00 c", "15 00:00-08:00 b"]
    assert "--after-midnight 'same-day'" in read.refusal(timetable(*rows), *options)
    assert read.shifts(timetable(*sorted(rows)), *options)[::2] == [
        "01-14 00:00 01-14 08:00 a", "01-15 00:00 01-15 08:00 b"]
    # One night that is split says nothing about the others.
    assert "line 6" in read.refusal(timetable(*sorted(rows), "17 00:00-08:00 d"), *options)


def test_cover_from_midnight_keeps_its_date_if_it_fills_a_hole(read):
    options = ("--zone", "UTC", "--handover", "08:00")
    rest = ("15 08:00-08:00 b", "15 00:00-08:00 c")
    assert "01-15 00:00 01-15 08:00 c" in read.shifts(timetable("14 08:00-24:00 a", *rest), *options)
    assert "--after-midnight" in read.refusal(timetable("14 08:00-08:00 a", *rest), *options)
    named = "date,name\n2027-01-14,a 08:00-24:00\n2027-01-15,b 08:00-08:00\n2027-01-15,c 00:00-08:00\n"
    assert "--after-midnight" in read.refusal(named, *options)


def test_one_row_does_not_decide_when_the_other_days_begin(read):
    options = ("--zone", "UTC", "--handover", "08:00")
    text = timetable("14 08:00-17:00 a", "14 17:00-24:00 b", "15 00:00-24:00 c", "16 00:00-24:00 d")
    assert "line 5: this entry from midnight to midnight" in read.refusal(text, *options)
    assert read.shifts(text, *options, "--after-midnight", "next-day")[-1] == "01-16 08:00 01-17 08:00 d"
    assert read.shifts(text, *options, "--after-midnight", "same-day")[-1] == "01-16 00:00 01-17 00:00 d"


def test_next_day_covers_the_second_half_of_a_night(read):
    stated = ("--zone", "UTC", "--after-midnight", "next-day")
    text = timetable("14 06:00-14:00 a", "14 20:00-04:00 b", "14 04:00-08:00 c")
    assert read.shifts(text, *stated, "--handover", "08:00") == [
        "01-14 06:00 01-14 14:00 a", "01-14 20:00 01-15 04:00 b", "01-15 04:00 01-15 08:00 c"]
    assert "--handover 'HH:MM'" in read.refusal(text, *stated)
    assert "--after-midnight" in read.refusal(text, "--zone", "UTC", "--handover", "08:00")


@pytest.mark.parametrize("dash", "\u2011\u2212")
def test_hours_may_be_joined_by_any_dash(read, dash):
    hours = f"20:00{dash}08:00"
    for text in (f"date,shift,name\n2027-01-14,{hours},a", f"date,hours,name\n2027-01-14,{hours},a",
                 calendar(event("DTSTART;VALUE=DATE:20270114", who=f"a {hours}"))):
        assert read.shifts(text, "--zone", "UTC", "--handover", "08:00")[0][:23] == "01-14 20:00 01-15 08:00"


def test_a_weekend_that_is_split_at_midnight_keeps_its_dates(read):
    text = "date,hours,name\n2027-01-15,17:00-24:00,a\n2027-01-16,00:00-24:00,a\n2027-01-17,00:00-08:00,a\n"
    for options in (), ("--handover", "08:00"):
        assert read.shifts(text, "--zone", "UTC", *options) == [
            "01-15 17:00 01-16 00:00 a", "01-16 00:00 01-17 00:00 a", "01-17 00:00 01-17 08:00 a"]


def test_midnight_to_midnight_is_all_day(read):
    head, whole = "start,end,name\n", "2027-01-14 00:00,2027-01-16 00:00,omar\n"
    handover = (*BERLIN, "--handover", "08:00")
    assert read.shifts(head + whole, *handover) == DAYS[:1]
    assert "set --after-midnight to same-day" in read.run(head + whole, *handover, check=0).stderr
    cover, relief = "2027-01-14 18:00,2027-01-15 00:00,b", "2027-01-16 00:00,2027-01-16 09:00,b"
    assert read.shifts(head + whole + cover, *handover)[0] == DAYS[0]
    for text, options in (whole, BERLIN), (whole, (*handover, "--after-midnight", "same-day")), (
            whole + relief, handover):
        assert read.shifts(head + text, *options)[0] == "01-13 23:00 01-15 23:00 omar"
    # Until the hand-over, the role is with the holder of the day before.
    at_three = ("--from", "2027-01-16T03:00")
    assert read.shifts(head + whole, *handover, *at_three) == ["01-16 02:00 01-16 07:00 omar"]


def test_hours_beside_an_end_date_are_questioned_like_any_others(read):
    head = "from,to,hours,name\n2027-01-14,2027-01-14,"
    assert "--shifts '5:00-9:00=HH:MM-HH:MM'" in read.refusal(head + "5-9,a", *BERLIN)
    assert read.shifts(head + "5-9,a", *BERLIN, "--shifts", "5-9=17:00-21:00") == [
        "01-14 16:00 01-14 20:00 a"]
    assert "--layout 'to=last day'" in read.refusal(head + "00:00-00:00,a", *BERLIN)
    assert read.shifts(head + "00:00-00:00,a", *BERLIN, "--layout", "to=last day") == [
        "01-13 23:00 01-14 23:00 a"]


def test_times_are_shown_on_the_hospitals_clock(read, monkeypatch):
    monkeypatch.setenv("TZ", "America/Chicago")
    for text, options, start in [(calendar(event(*TIMED)), (), "13:00-06:00"),
                                 (calendar("X-WR-TIMEZONE:UTC\n", event(*TIMED)), (), "13:00-06:00"),
                                 (calendar(event(*TIMED)), BERLIN, "20:00+01:00")]:
        read.path.write_text(text)
        done = run("wardpostctl", "role", "preview", read.path, "--from", "2027-01-01", *options, check=0)
        assert done.stdout.startswith(f"Thu 2027-01-14 {start} to "), done.stdout


def test_an_older_name_of_a_zone_needs_no_file(read, tmp_path, monkeypatch):
    """Debian 13 has those files in tzdata-legacy."""
    (tmp_path / "America").mkdir()
    for name in "tzdata.zi", "America/New_York":
        shutil.copy(f"/usr/share/zoneinfo/{name}", tmp_path / name)
    monkeypatch.setenv("TZDIR", str(tmp_path))
    assert read.shifts("date,hours,name\n2027-01-14,14-2,omar", "--zone", "US/Eastern") == NIGHTS[:1]


def test_zones_of_outlook_and_others_across_both_changes_of_summer_time(read):
    for zone in ("W. Europe Standard Time", '"W. Europe Standard Time 1"', "Customized Time Zone",
                 "/mozilla.org/20050126_1/Europe/Berlin"):
        for end in f"DTEND;TZID={zone}:20270328T080000", "DURATION:PT12H":
            series = event(f"DTSTART;TZID={zone}:20270327T200000", end, "RRULE:FREQ=WEEKLY;INTERVAL=31",
                           uid="")
            assert read.shifts(calendar(series, OUTLOOK_ZONE)) == [
                "03-27 19:00 03-28 06:00 omar", "10-30 18:00 10-31 07:00 omar"], zone


def test_every_other_week(read):
    """libical's iterator chooses the wrong weeks for this rule."""
    series = event("DTSTART:20270114T080000Z", "DURATION:PT1H",
                   "RRULE:FREQ=WEEKLY;INTERVAL=2;BYDAY=TH,FR,SU;WKST=SA;COUNT=5")
    days = [shift[:5] for shift in read.shifts(calendar(series))]
    assert days == ["01-14", "01-15", "01-24", "01-28", "01-29"]


def test_a_calendar_defines_a_time_that_occurs_twice_or_never(read):
    text = calendar("X-WR-TIMEZONE:Europe/Berlin\n", event(
        "DTSTART:20270328T023000", "DTEND:20270328T080000", "RDATE:20271031T023000"))
    assert read.shifts(text) == ["03-28 01:30 03-28 06:00 omar", "10-31 00:30 10-31 07:00 omar"]
    assert "line 3: Sun 2027-10-31 02:30 occurs twice" in read.run(text, check=0).stderr


def test_swapped_cancelled_and_outdated_occurrences(read):
    def exception(day, *lines, **more):
        return event(f"RECURRENCE-ID:202701{day}T190000Z", f"DTSTART:202701{day}T190000Z", "DURATION:PT12H",
                     *lines, **more)
    alarm = "BEGIN:VALARM\nSUMMARY:Wake up\nDURATION:PT5M\nEND:VALARM"
    assert read.shifts(calendar(
        exception(15, "SEQUENCE:2", who="priya"), exception(15, "SEQUENCE:1", who="outdated"),
        event(alarm, *TIMED, "RRULE:FREQ=DAILY;COUNT=6", "EXDATE:20270116T190000Z", "LOCATION:",
              "EXDATE;VALUE=DATE:20270117"),
        exception(18, "STATUS:CANCELLED"), exception(19, who="Canceled: omar"),
        event(*TIMED, "STATUS:CANCELLED", uid="b"))) == NIGHTS


def test_a_summary_may_end_in_a_colon(read):
    swap = event("RECURRENCE-ID:20270115T190000Z", "DTSTART:20270115T190000Z", "DURATION:PT12H", who="priya:")
    assert read.shifts(calendar(event(*TIMED, "RRULE:FREQ=DAILY;COUNT=2"), swap))[1] == NIGHTS[1] + ":"


def test_all_day_events(read):
    series = event("DTSTART;VALUE=DATE:20270114", "DTEND;VALUE=DATE:20270116",
                   "RRULE:FREQ=DAILY;INTERVAL=2;UNTIL=20270115T230000Z")
    zone = ";TZID=W. Europe Standard Time:"
    for occurrence in ";VALUE=DATE:20270116", zone + "20270116T000000", ":20270115T230000Z":
        swap = event("RECURRENCE-ID" + occurrence, f"DTSTART{zone}20270116T000000",
                     f"DTEND{zone}20270118T000000", "X-MICROSOFT-CDO-ALLDAYEVENT:TRUE", who="priya")
        assert read.shifts(calendar(series, swap), *BERLIN, "--handover", "08:00") == DAYS
    assert "line 2: the event lasts all day" in read.refusal(calendar(series), *BERLIN)


def test_a_fold_may_follow_a_space_or_split_a_character(read):
    text = calendar(event(*TIMED, who="Ann Müller")).encode().replace(b" M\xc3", b" \r\n M\xc3\r\n\t")
    assert read.shifts(b"\xef\xbb\xbf" + text) == ["01-14 19:00 01-15 07:00 Ann Müller"]
    assert "line 10: the event has no DTSTART" in read.refusal(
        text.replace(b"END:VCAL", event(uid="b").encode() + b"END:VCAL"))


def test_a_calendar_is_not_guessed_at(read):
    for lines, words in [
        (("DTSTART;TZID=Mars Standard Time:20270114T200000", "DURATION:PT1H"), '"Mars Standard Time" is unk'),
        (("DTSTART:20270114T200000", "DURATION:PT1H"), "has no time zone"),
        (("DTSTART:20270230T200000Z", "DURATION:PT1H"), "DTSTART is not a valid date"),
        (("DTSTART:20270114T200000Z",), "must end after its start"),
        ((*TIMED, "RRULE:FREQ=SOMETIMES"), "the event is not valid"),
        ((*TIMED, "RRULE:FREQ=DAILY", "EXDATE:tomorrow"), "the event is not valid"),
        ((*TIMED, "RRULE:FREQ=YEARLY;BYWEEKNO=2"), "not supported"),
        ((*TIMED, "RRULE:FREQ=SECONDLY"), "shorter than a day"),
        ((*TIMED, "RRULE:FREQ=DAILY;BYMINUTE=1,2,3"), "shorter than a day"),
    ]:
        assert re.search(f"line 2: .*{words}", read.refusal(calendar(event(*lines)))), lines
    whole = calendar(event(*TIMED))
    assert "cut short" in read.refusal(whole[:-15])
    assert "line 2: the event is not valid: EXRULE and RANGE are not supported; export" in read.refusal(
        calendar(event(*TIMED, "EXRULE:FREQ=DAILY")))
    assert "no UID" in read.refusal(calendar(event(*TIMED, "RECURRENCE-ID:20270114T190000Z", uid="")))
    for empty in "", calendar(), calendar(event(*TIMED, "STATUS:CANCELLED")):
        assert "the rota is empty" in read.refusal(empty)


def test_nothing_in_an_event_that_is_over_blocks_a_calendar(read):
    start, hour = "DTSTART:20210301T200000Z", "DURATION:PT1H"
    ended = "RRULE:FREQ=WEEKLY;UNTIL=20210601T000000Z"
    change = event("RECURRENCE-ID;RANGE=THISANDFUTURE:20210405T200000Z", "DTSTART:20210405T200000Z", hour)
    for old in [event(start, hour, ended) + change, event(start, hour, ended, "EXRULE:FREQ=DAILY"),
                event(start, hour, "RRULE:FREQ=SOMETIMES;UNTIL=20210601"), event(start, "DTEND:later"),
                event(start, hour, "RRULE:FREQ=HOURLY;COUNT=9"), event("DTSTART:20210230T200000Z", hour),
                event("DTSTART;TZID=Mars:20210301T200000", hour), event("DTEND:20210301T200000Z"),
                event("DTSTART;VALUE=DATE:20210301", "RRULE:FREQ=WEEKLY;BYDAY=MO,TU,WE;COUNT=600"),
                event(start, hour, ended, "EXDATE:" + ",".join(["20210308T200000Z"] * 600)),
                event(start, "RDATE:20210401T200000Z"), event(start, "RECURRENCE-ID:20210301", uid=""),
                event("DTSTART;VALUE=DATE:20261215", "RRULE:FREQ=DAILY;COUNT=3")]:
        assert read.shifts(calendar(old, event(*TIMED, uid="new"))) == NIGHTS[:1], old
    weekly = event(start, hour, "RRULE:FREQ=WEEKLY", "EXDATE;TZID=Mars:20210308T200000")
    swap = event("RECURRENCE-ID:2021-03-15 20h", "SEQUENCE:1", "DTSTART:20210315T200000Z")
    assert len(read.shifts(calendar(weekly, swap), "--until", "14d")) == 2
    for live in [weekly + change, event(start, hour, "RRULE:FREQ=SOMETIMES"),
                 event(start, "RRULE:FREQ=WEEKLY;COUNT=400"), event(start, "RDATE:20270401T200000Z"),
                 event(start, "DURATION:P400W", "EXRULE:FREQ=DAILY")]:
        assert "the event" in read.refusal(calendar(live, event(*TIMED, uid="new"))), live


def test_a_week_of_nights_does_not_take_the_days(read):
    rows = [("04", "08", "08:00", "17:00", "day"), ("04", "07", "17:00", "08:00", "late"),
            ("08", "11", "17:00", "08:00", "weekend")]
    for header, line in [("From,To,Hours", "2027-01-{0},2027-01-{1},{2}-{3},{4}\n"),
                         ("From,Start time,To,End time", "2027-01-{0},{2},2027-01-{1},{3},{4}\n")]:
        text = f"{header},Name\n" + "".join(line.format(*row) for row in rows)
        options = ["--zone", "UTC"]
        for option, value in ("--shifts", "Unbroken4=Fri 17:00-Mon 08:00"), ("--layout", "To=last day"):
            assert f"{option} '{value}'" in read.refusal(text, *options)
            options += [option, value]
        assert read.shifts(text, *options)[7:] == [
            "01-07 17:00 01-08 08:00 late", "01-08 08:00 01-08 17:00 day", "01-08 17:00 01-11 08:00 weekend"]
        chained = f"{header},Name\n" + line.format(*rows[0]) + line.format(*rows[2])
        assert len(read.shifts(chained, "--zone", "UTC")) == 2


def runs(*rows: tuple[int, int, str]) -> str:
    """Each row has its first and last day in January, whose 4th is a Monday, and its hours."""
    return "From,To,Hours,Name\n" + "".join(
        f"2027-01-{first:02},2027-01-{last:02},{hours},omar\n" for first, last, hours in rows)


def test_a_weekend_alone_is_one_shift(read):
    text = runs((8, 11, "17:00-08:00"), (14, 19, "17:00-08:00"), (23, 25, "09:00-08:00"))
    assert read.shifts(text, "--zone", "UTC") == [
        "01-08 17:00 01-11 08:00 omar", "01-14 17:00 01-19 08:00 omar", "01-23 09:00 01-25 08:00 omar"]
    for row in (4, 8, "17:00-08:00"), (8, 10, "20:00-08:00"), (8, 15, "20:00-08:00"), (8, 11, "08:00-17:00"):
        assert "one long shift" in read.refusal(runs(row), *BERLIN)


def test_nights_between_single_days_keep_the_last_night(read):
    rows = [(4, 7, "20:00-08:00"), *((day, day, "08:00-20:00") for day in range(4, 9))]
    assert "'To=last day'" in read.refusal(runs(*rows), *BERLIN)
    assert "01-07 19:00 01-08 07:00 omar" in read.shifts(runs(*rows), *BERLIN, "--layout", "To=last day")
    assert len(read.shifts(runs(*rows, (7, 8, "20:00-08:00")), *BERLIN)) == 7


def test_stated_weeknights_do_not_split_a_holiday_weekend(read):
    text = runs((4, 7, "17:00-08:00"), (8, 11, "17:00-08:00"), (15, 19, "17:00-08:00"))
    options = ("--zone", "UTC", "--layout", "To=last day", "--shifts", "Unbroken4=Fri 17:00-Mon 08:00")
    unbroken, daily = re.findall("--shifts '(.*)'", read.refusal(text, *options))
    assert read.shifts(text, *options, "--shifts", unbroken)[4:] == [
        "01-08 17:00 01-11 08:00 omar", "01-15 17:00 01-19 08:00 omar"]
    assert len(read.shifts(text, *options, "--shifts", daily)) == 4 + 1 + 5


def test_a_layout_must_fit_the_file(read):
    text = "W/C,Days,Given,Family,Family\n2027-01-11,Thu-Fri,Ann,Day,x"
    options = (*BERLIN, "--layout", "w/c=week, Days=weekdays, Given=name 20:00-08:00, column 4=surname")
    assert "'column 5=ignore'" in read.refusal(text, *options)
    options += ("--layout", "*=ignore")
    assert read.shifts(text, *options) == [night[:24] + "Ann Day" for night in NIGHTS]
    assert 'no column "Given"' in read.refusal(text.replace("Given", "First"), *options)
    assert "cannot both be" in read.refusal(text, *options, "--layout", "Family=surname")
    for layout in "Given", "Given=boss", "=name", "*=date", "Given=name 9-5", "Given=name HH:MM-HH:MM":
        assert "invalid layout" in read.run(text, "--layout", layout, check=64).stderr
    assert "that have a year" in read.refusal("W/C,Consultant\n4 Jan,a")


def test_a_heading_may_be_wrapped_or_in_capitals(read):
    text = 'Ward 5" rota\n"Start\ndate","MÉDICO\n20:00-08:00"\n2027-01-14,omar\n'
    options = (*BERLIN, "--layout", "Médico 20:00-08:00=name")
    assert read.shifts(text, *options) == NIGHTS[:1]
    assert "line 6: " in read.refusal(text + "soon,omar", *options)


def test_the_manuals_examples_of_layouts(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    manual = (ROOT / "docs/operator/rota-layouts.md").read_text()
    (tmp_path / "rota.csv").write_text(re.search("```csv\n(.*?)```", manual, re.DOTALL)[1])
    examples = re.findall(r"```console\n\$ (.*?)\n(.*?)```", manual, re.DOTALL)
    assert len(examples) == 2
    for command, output in examples:
        done = run(*shlex.split(command), "--from", "2027-01-01T00:00Z")
        assert done.stderr + done.stdout == output


def test_expansion_is_bounded(read):
    assert len(read.shifts(calendar(event(*TIMED, "RRULE:FREQ=DAILY")))) == 354
    assert "more than 4000" in read.refusal(calendar(event(*TIMED, "RRULE:FREQ=DAILY") * 12))
    ancient = event("DTSTART:19000101T080000Z", "DURATION:PT1H", "RRULE:FREQ=YEARLY")
    assert "too many rules" in read.refusal(calendar(ancient * 120))
    barren = event(*TIMED, "RRULE:FREQ=MONTHLY;BYDAY=1MO;BYMONTHDAY=20")
    assert len(read.shifts(calendar(barren * 1000))) == 1000
    for zone in OUTLOOK_ZONE.replace("YEARLY", "SECONDLY"), OUTLOOK_ZONE.replace("-1SU", "9SU"):
        assert "is unknown" in read.refusal(
            calendar(zone, event("DTSTART;TZID=Customized Time Zone:20270114T200000", "DURATION:PT1H")))
    assert "too many values" in read.refusal(
        calendar(event(*TIMED, "EXDATE:" + ",".join(["20270114T190000Z"] * 600))))
    assert "larger than 16 MiB" in run("wardpostctl", "role", "preview", "/dev/zero", check=REFUSED).stderr


def test_the_examples_of_the_manual(read):
    manual = (ROOT / "docs/operator/rota-import.md").read_text()
    table, events = (re.search(f"```{kind}\n(.*?)```", manual, re.DOTALL)[1] for kind in ("csv", "ics"))
    assert read.shifts(table, "--zone", "Europe/London") == [
        "03-01 08:00 03-01 20:00 Priya Nair", "03-01 20:00 03-02 08:00 omar"]
    grid = re.findall("```csv\n(.*?)```", manual, re.DOTALL)[1]
    assert read.shifts(grid, "--zone", "Europe/London", "--column", "Cardiology", "--shifts",
                       re.search("--shifts '(.*?)'", manual)[1]) == read.shifts(table, "--zone", "UTC")
    assert read.shifts(events)[3:5] == ["03-22 20:00 03-23 08:00 Night: Omar Haddad",
                                        "03-29 19:00 03-30 07:00 Night: Omar Haddad"]
