"""`role schedule` and `role sync` against a cluster (docs/operator/rota-import.md)."""
import contextlib
import json
import ssl
import threading
import time
from datetime import date, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from conftest import BIN, ROOT, run, wait_until
from units import settings_of

REFUSED, UNAVAILABLE = 65, 69
SECRET = "s3cret-token"
FIRST = date.today() + timedelta(days=10)


def midnight_ms(day: int) -> int:
    return ((FIRST - date(1970, 1, 1)).days + day) * 86400000


def table(*rows: tuple[int, int, str]) -> str:
    """Rows of a first day, the day of the hand-over, and a person."""
    return "from,until,name\n" + "".join(
        f'{FIRST + timedelta(start)} 00:00Z,{FIRST + timedelta(end)} 00:00Z,"{who}"\n'
        for start, end, who in rows)


def days(rows: list[dict], *members: str) -> list[tuple]:
    def day(ms: int) -> int:
        return max((ms - midnight_ms(0)) // 86400000, -1)
    return [(day(row["from_ms"]), day(row["until_ms"]), *(row[name] for name in members)) for row in rows]


class Role:
    def __init__(self, playground, name, folder):
        self.playground, self.name, self.file = playground, name, folder / "Rota.CSV"
        playground.ctl("role", "add", name, "--name", "Cardiology on call", "--warn", "0")

    def load(self, text, *options, check=0):
        self.file.write_text(text)
        return self.playground.ctl("role", "schedule", self.name, self.file, *options, check=check)

    def timeline(self):
        """From the first shift that has not ended. An import in a new minute leaves the last one's holder."""
        rows = self.playground.ctl_json("role", "show", self.name)["timeline"]
        while rows and (rows[0]["until_ms"] <= time.time() * 1000 or rows[0]["user"] is None):
            del rows[0]
        return days(rows, "user")


@pytest.fixture
def role(shared, unique, tmp_path):
    made = Role(shared, unique("cardio"), tmp_path)
    yield made
    shared.ctl("role", "remove", made.name)


@pytest.fixture
def pair(shared, unique):
    users = unique("omar"), unique("priya")
    for user in users:
        shared.add_user(user)
    return users


def test_an_import_shows_its_difference_and_replaces_only_its_window(shared, role, pair):
    omar, priya = pair
    role.load(table((0, 10, omar)))
    start, end = (f"{FIRST + timedelta(day)}T00:00Z" for day in (2, 3))
    shared.ctl("role", "assign", role.name, omar, "--from", start, "--until", end)
    rota = table((1, 4, priya), (5, 7, priya), (6, 8, omar), (8, 9, "vacant"))
    text = role.load(rota, "--dry-run").stdout
    assert f"{omar} -> {priya}" in text and "changes: 4; gaps: 3; overlaps: 1" in text
    assert role.timeline() == [(0, 10, omar)]

    report = json.loads(role.load(rota, "--json").stdout)
    assert days(report["changes"], "before", "after") == [
        (1, 4, omar, priya), (4, 5, omar, None), (5, 6, omar, priya), (8, 9, omar, None)]
    assert days(report["gaps"]) == [(-1, 0), (4, 5), (8, 9)]
    assert days(report["overlaps"], "user", "other") == [(6, 7, omar, priya)]
    assert days(report["overrides"], "user") == [(2, 3, omar)]
    after = [(0, 1, omar), (1, 2, priya), (2, 3, omar), (3, 4, priya), (4, 5, None), (5, 6, priya),
             (6, 8, omar), (8, 9, None), (9, 10, omar)]
    assert role.timeline() == after
    assert "changes: 0" in role.load(rota).stdout
    assert "line 3" in role.load(table((0, 9, omar), (9, 10, "Jane Doe")), check=REFUSED).stderr
    assert "empty" in role.load(table(), check=REFUSED).stderr
    assert role.timeline() == after


def test_a_wrong_year_is_named_and_erases_no_earlier_shift(role, pair):
    omar, priya = pair
    role.load(table((0, 5, omar)))
    warning = role.load(table((5, 6, priya), (6 - 365, 7 - 365, priya))).stderr
    assert "line 3: the date is 364 days from that on line 2" in warning
    assert role.timeline() == [(0, 5, omar), (5, 6, priya)]


def test_a_wrong_year_erases_no_later_shift_unless_the_window_is_given(role, pair):
    omar, priya = pair
    role.load(table((5, 9, omar)))
    rota = table((0, 1, priya), (366, 367, priya), (2, 3, priya))
    assert "line 3: there is no shift from" in role.load(rota, check=REFUSED).stderr
    assert role.timeline() == [(5, 9, omar)]
    role.load(rota, "--from", "now", "--until", "400d")
    assert omar not in [user for _, _, user in role.timeline()]


def test_merged_role_cells_put_nobody_in_another_role(role, pair):
    omar, priya = pair
    text = f"role,date,name\n{role.name},{FIRST},{omar}\nrenal,{FIRST},{omar}\n,{FIRST},{priya}\n"
    refusal = role.load(text, "--zone", "UTC", "--handover", "0:00", check=REFUSED).stderr
    assert 'line 4: the "role" is empty' in refusal


def test_people_by_username_name_or_address(shared, unique, role, pair):
    omar, priya = pair
    surname, twin, lab = unique("Müller"), unique("twin"), unique("lab")
    shared.ctl("user", "set", omar, "--name", f"Dr Omar {surname}")
    spellings = [omar.upper(), f"{omar}@example.org", f"{surname.upper()}, Omar", f"Omar {surname} (night)",
                 f"omar.{surname.replace('ü', 'u')}@example.org", f"Cardiology - Omar {surname} on call",
                 f"Prof. Omar {surname} <om@example.org>", f"Registrar: {omar}"]
    role.load(table(*((day, day + 1, who) for day, who in enumerate(spellings))), "--ignore", "registrar")
    assert role.timeline() == [(0, len(spellings), omar)]
    role.load(f"BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:On call\nATTENDEE:mailto:{priya}@example.org\n"
              f"DTSTART:{FIRST:%Y%m%d}T000000Z\nDURATION:P8D\nEND:VEVENT\nEND:VCALENDAR\n")
    assert role.timeline() == [(0, 8, priya)]
    role.load(f"date,role,name\n{FIRST},{role.name},{omar}\n{FIRST},renal,Jane Doe\n", "--zone", "UTC",
              "--handover", "0:00")
    assert role.timeline() == [(0, 1, omar), (1, 8, priya)]

    shared.provision({lab: ["main"]})
    shared.ctl("user", "add", twin, "--name", f"Omar {surname}")
    for who, words in [(surname, "not a known person"), (f"Leave: {omar}", "not a known person"),
                       (f"Omar {surname}", "may be"), (f"{omar} ({priya})", "may be"),
                       (lab, "an integration")]:
        refusal = role.load(table((0, 1, who)), check=REFUSED).stderr
        assert "line 2: " in refusal and words in refusal
    shared.ctl("user", "deactivate", twin)
    assert "has left" in role.load(table((0, 1, twin)), check=REFUSED).stderr
    role.load(table((-400, -399, twin), (0, 1, f"Omar {surname}")))


def calendar(*entries: tuple) -> str:
    """Entries of a first day, the day of the hand-over, a summary, and further lines."""
    lines = ["BEGIN:VCALENDAR"]
    for start, end, summary, *more in entries:
        lines += ["BEGIN:VEVENT", f"SUMMARY:{summary}", f"DTSTART:{FIRST + timedelta(start):%Y%m%d}T000000Z",
                  f"DTEND:{FIRST + timedelta(end):%Y%m%d}T000000Z", *more, "END:VEVENT"]
    return "\n".join([*lines, "END:VCALENDAR\n"])


@pytest.fixture
def feeds(shared, tmp_path):
    """Writes the feed NAME.yaml, and syncs all of them."""
    def sync(name, text, settings="", check=0):
        (tmp_path / name).write_text(text)
        (tmp_path / f"{name}.yaml").touch(0o600)
        (tmp_path / f"{name}.yaml").write_text(f"url: {tmp_path / name}\n{settings}")
        return shared.ctl("role", "sync", "--config", tmp_path, check=check)
    yield sync
    shared.ctl("role", "stop-sync")


def test_a_grid_gives_each_role_its_column(role, pair):
    omar, priya = pair
    text = f"Date,Surgery on call,Cardiology On-Call\n{FIRST},{priya},{omar}\n"
    role.load(text, "--zone", "UTC", "--handover", "0:00")
    assert role.timeline() == [(0, 1, omar)]


def test_rows_of_other_departments_are_refused(role, pair):
    text = f"Date,Hours,Unit,Name\n{FIRST},20-8,Surgery,{pair[0]}\n{FIRST},8-20,Cardiology,{pair[1]}\n"
    assert 'under "Unit" may change' in role.load(text, "--zone", "UTC", check=REFUSED).stderr


def test_a_surname_is_not_a_shift(shared, unique, role, pair):
    name = unique("Ann") + " Day"
    shared.ctl("user", "set", pair[0], "--name", name)
    names = name, f"Dr {name}", f"Night: {name}", f"Day: {name}", f"{name} day"
    role.load("date,name\n" + "".join(f"{FIRST + timedelta(2 * i)},{who}\n" for i, who in enumerate(names)),
              "--zone", "UTC", "--handover", "08:00", "--shifts", "Day 08:00-18:00, Night 18:00-08:00")
    shifts = shared.ctl_json("role", "show", role.name)["shifts"]
    assert [(shift["until_ms"] - shift["from_ms"]) // 3600000 for shift in shifts] == [24, 24, 14, 10, 10]


def test_labels_beside_a_name(shared, unique, role, pair):
    omar, priya = pair
    first = unique("Doris")
    shared.ctl("user", "set", priya, "--name", f"{first} Day")
    role.load(calendar((0, 1, f"Registrar {omar}"), (1, 2, f"{first} Day night"), (2, 3, f"{omar} late"),
                       (2, 9, f"{priya} annual leave"), (3, 4, "TBC")), "--ignore", "Registrar")
    assert role.timeline() == [(0, 1, omar), (1, 2, priya), (2, 3, omar)]
    assert "not a known person" in role.load(calendar((0, 1, f"{omar} not on call")), check=REFUSED).stderr


def test_nobody_holds_what_they_declined(role, pair):
    omar, priya = (f"mailto:{user}@example.org" for user in pair)
    said = role.load(calendar(
        (0, 1, "On call", f"ATTENDEE:{omar}", "ATTENDEE;CUTYPE=ROOM:mailto:mess@example.org"),
        (1, 2, "On call", f"ATTENDEE;PARTSTAT=DECLINED:{omar}"),
        (2, 3, pair[0], f"ATTENDEE:{priya}", f"ATTENDEE;PARTSTAT=DECLINED;CN={pair[0]}:mailto:7@example.org"),
        (3, 4, pair[0], f"ATTENDEE;PARTSTAT=DECLINED:{priya}"),
        (4, 5, "On call", f"ATTENDEE;PARTSTAT=DELEGATED:{omar}", f"ATTENDEE:{priya}")),
        "--domains", "example.org").stderr
    assert said.count("has declined") == 2
    assert role.timeline() == [(0, 1, pair[0]), (1, 3, None), (3, 4, pair[0]), (4, 5, pair[1])]


def test_an_outside_address_is_no_user(role, pair, feeds):
    omar, priya = pair
    agency = (1, 2, "On call", f"ATTENDEE:mailto:{priya}@locum.example")
    entries = [(0, 1, f"{omar}@icu.example.org"), agency]
    for rota in entries, [(0, 1, omar), agency]:
        assert "domains in --domains" in role.load(calendar(*rota), check=REFUSED).stderr
    assert "outside" in role.load(calendar(*entries), "--domains", "example.org", check=REFUSED).stderr

    # Doubt fails the run, and neither gives a shift nor takes one away.
    feeds(role.name, calendar(entries[0], (2, 3, f"{priya}@example.org")))
    assert "outside address" in feeds(role.name, calendar(*entries, (2, 3, omar)), check=REFUSED).stderr
    assert role.timeline() == [(0, 1, omar), (1, 2, None), (2, 3, omar)]
    feeds(role.name, calendar(*entries), "domains: example.org\n")
    assert role.timeline() == [(0, 1, omar)]
    feeds(role.name, calendar(*entries), "domains: example.org, locum.example\n")
    assert role.timeline() == [(0, 1, omar), (1, 2, priya)]


def test_an_attendees_name_confirms_or_refutes_the_address(shared, unique, role, pair):
    omar, priya = pair
    haddad, nair = (unique(name).replace("-", "") for name in ("Haddad", "Nair"))
    shared.ctl("user", "set", omar, "--name", f"Omar {haddad}")
    shared.ctl("user", "set", priya, "--name", f"Priya {nair}")

    def rota(name, domain):
        return calendar((0, 1, "On call", f'ATTENDEE;CN="{haddad}, Omar (ICU)":mailto:{omar}@example.org'),
                        (1, 2, "On call", f"ATTENDEE;CN={name}:mailto:{priya}@{domain}"))

    for name, domain in ("Priya Other", "example.org"), (f"P {nair}", "nhs.example"):
        said = role.load(rota(name, domain), check=REFUSED).stderr
        assert f"may be {priya} or an outside" in said and f"may be {omar}" not in said
    for name, domain in (f"Dr Priya {nair}", "nhs.example"), (f"P {nair}", "exam  \n ple.org"):
        role.load(rota(name, domain))
        assert role.timeline() == [(0, 1, omar), (1, 2, priya)]


def test_leave_takes_no_shift_and_cover_is_not_leave(role, pair, feeds):
    omar, priya = pair
    out = "X-MICROSOFT-CDO-BUSYSTATUS:OOF"
    role.load(calendar((0, 9, omar), (1, 2, priya, out), (2, 3, priya, "CATEGORIES:ICU,leaves"),
                       (3, 4, f"{priya} (annual leave)"), (4, 5, f"On call: {priya}", out)))
    assert role.timeline() == [(0, 4, omar), (4, 5, priya), (5, 9, omar)]
    for cover in f"{priya} ({omar} sick)", f"Jane Doe - {omar} off", f"{priya} covering", f"{priya}/{omar}":
        rota = calendar((0, 9, omar), (1, 2, cover))
        role.load(rota, check=REFUSED)
        assert "may change who is on call" in feeds(role.name, rota, check=REFUSED).stderr
    assert role.timeline() == [(0, 9, omar)]


def test_an_invalid_entry_of_a_feed_harms_only_itself(role, pair, feeds):
    omar, priya = pair
    assert "must end after" in feeds(role.name, calendar((0, 1, omar), (200, 199, priya))).stderr
    assert role.timeline() == [(0, 1, omar)]
    for rota, holder in [(calendar((0, 1, priya), (-8, -9, omar)), priya),
                         (calendar((0, 1, omar), (2, 3, priya, "EXRULE:FREQ=DAILY")), omar),
                         (table((0, 1, priya), (3, 2, omar)), priya),
                         (table((0, 1, omar)) + f"soon,later,{priya}\n", omar)]:
        assert "may change who is on call" in feeds(role.name, rota, check=REFUSED).stderr
        assert role.timeline() == [(0, 1, holder)]


def test_an_entry_of_a_feed_that_names_nobody_harms_only_itself(shared, role, pair, feeds):
    omar, priya = pair
    role.load(table((0, 3, omar), (3, 4, omar), (4, 20, omar)))
    said = feeds(role.name, calendar(
        (1, 2, "Team lunch"), (3, 4, "Jane Doe"), (4, 7, priya), (5, 6, "Teaching"), (6, 6, "Reminder"),
        (6, 7, "Audit", "RRULE:FREQ=SOMETIMES"), (7, 20, "TBC"), (900, 899, omar))).stderr
    assert said.count("(the entry is skipped)") == 6
    assert role.timeline() == [(0, 3, omar), (3, 4, None), (4, 7, priya)]
    assert "no entry names a holder" in feeds(role.name, calendar((4, 7, "Clinic")), check=REFUSED).stderr
    shared.ctl("user", "deactivate", priya)
    assert "has left" in feeds(role.name, table((0, 1, omar), (1, 2, priya)) + "Printed today,,\n").stderr
    assert role.timeline() == [(0, 1, omar)]


def test_a_feed_gives_a_reused_username_no_shift_until_it_is_confirmed(shared, role, pair, feeds):
    omar, priya = pair
    rota = table((0, 1, omar), (1, 2, priya))
    feeds(role.name, rota)
    shared.ctl("user", "deactivate", omar)
    wait_until(lambda: role.timeline() == [(1, 2, priya)], 30, "the leaver's gap")
    feeds(role.name, rota)
    shared.ctl("user", "add", omar, "--reuse")
    for stale in table((0, 2, priya), (2, 3, omar)), rota:
        assert "a leaver's username" in feeds(role.name, stale, check=REFUSED).stderr
        assert role.timeline() == [(1, 2, priya)]
    role.load(table((5, 6, omar)))  # Another shift does not confirm the leaver's.
    feeds(role.name, rota, check=REFUSED)
    assert "go to the new user" in role.load(rota).stderr
    assert "leaver" not in feeds(role.name, rota).stderr
    assert role.timeline() == [(0, 1, omar), (1, 2, priya)]


def test_a_refused_feed_can_be_accepted_with_its_own_settings(shared, role, pair, feeds, tmp_path):
    role.load(table((0, 30, pair[0])))
    rota = f"Fecha,Quien\n{FIRST},{pair[1]}\n{FIRST + timedelta(90)},{pair[1]}\n"
    settings = "zone: UTC\nhandover: 00:00\nlayout: Fecha=date, Quien=name\nuntil: 60d\nliteral: true\n"
    said = feeds(role.name, rota, settings, REFUSED).stderr
    assert f"run wardpostctl role sync --accept {role.name}\n" in said and 'the key "until"' in said
    shared.ctl("role", "sync", "--config", tmp_path, "--accept", "another", check=REFUSED)
    shared.ctl("role", "sync", "--config", tmp_path, "--accept", role.name)
    assert "changes: 0" in feeds(role.name, rota, settings).stdout
    assert role.timeline() == [(0, 1, pair[1])]


def test_a_feed_whose_holders_may_change_with_an_upgrade_is_refused(shared, role, pair, feeds, tmp_path):
    omar, priya = pair
    settings = "zone: UTC\nhandover: '08:00'\n"

    def rota(hours, *names):
        rows = (f"{FIRST + timedelta(day)},{hours},{who}\n" for day, who in enumerate(names))
        return "date,hours,name\n" + "".join(rows)

    def starts():
        shifts = shared.ctl_json("role", "show", role.name)["shifts"]
        return [((row["from_ms"] - midnight_ms(0)) // 3600000, row["user"]) for row in shifts]

    def load_as_release_0_5(text):
        role.load(text, "--zone", "UTC", "--handover", "00:00", "--from", "now", "--until", "30d")

    text = rota("00:00-24:00", omar, omar, priya)
    load_as_release_0_5(text)
    said = feeds(role.name, text, settings, REFUSED).stderr
    assert f"run wardpostctl role sync --accept {role.name}\n" in said
    assert 'set the key "after_midnight" to same-day' in said
    assert "changes: 0" in feeds(role.name, text, settings + "after_midnight: same-day\n").stdout
    feeds(role.name, text, settings, REFUSED)
    assert starts() == [(0, omar), (24, omar), (48, priya)]
    shared.ctl("role", "sync", "--config", tmp_path, "--accept", role.name)
    assert starts()[-3:] == [(8, omar), (32, omar), (56, priya)]
    assert "changes: 0" in feeds(role.name, text, settings).stdout

    text = rota("00:00-08:00", omar, omar, priya)
    load_as_release_0_5(text)
    assert "after_midnight: 'next-day'" in feeds(role.name, text, settings, REFUSED).stderr
    assert starts() == [(0, omar), (24, omar), (48, priya)]
    feeds(role.name, text, settings + "after_midnight: next-day\n")
    assert starts()[-3:] == [(24, omar), (48, omar), (72, priya)]


def test_a_feeds_night_can_be_moved_to_the_next_day(role, pair, feeds):
    """The stored night is then where the other reading would put the new one."""
    days = "".join(f"{FIRST + timedelta(day)},,08:00-08:00,{pair[0]}\n" for day in range(4))
    for night, key in ("{},,00:00-08:00,{}", "after_midnight: next-day\n"), ("{},00:00-08:00,,{}", ""):
        for day in 1, 2:
            text = "date,shift,hours,name\n" + days + night.format(FIRST + timedelta(day), pair[1])
            assert "changes: 0" not in feeds(role.name, text, "zone: UTC\nhandover: '08:00'\n" + key).stdout


def test_a_word_for_a_vacant_shift_can_be_ignored(role, pair):
    rows = (0, 1, pair[0]), (1, 2, "OPEN"), (2, 3, pair[1])
    for text in table(*rows), calendar(*rows):
        assert "list other words in --ignore" in role.load(text, check=REFUSED).stderr
        role.load(table((0, 3, pair[0])))
        role.load(text, "--ignore", f"OPEN {pair[1]}")
        assert role.timeline() == [(0, 1, pair[0]), (1, 2, None), (2, 3, pair[1])]


def test_ambiguous_hours_beside_an_end_date_remove_no_stored_shift(role, pair, feeds):
    rota = f"from,to,hours,name\n{FIRST},{FIRST},08:00-12:00,{pair[0]}\n{FIRST},{FIRST},{{}},{pair[1]}\n"
    feeds(role.name, rota.format("17:00-21:00"), "zone: UTC\n")
    before = role.timeline()
    said = feeds(role.name, rota.format("5-9").replace("08:00-12:00", "8-12"), "zone: UTC\n", REFUSED).stderr
    assert "the hours are ambiguous" in said and role.timeline() == before


def test_a_feed_does_not_keep_the_holder_whom_an_unsupported_change_replaces(role, pair, feeds):
    change = f"RECURRENCE-ID;RANGE=THISANDFUTURE:{FIRST + timedelta(2):%Y%m%d}T000000Z"
    feeds(role.name, calendar((0, 1, pair[0], "UID:a", "RRULE:FREQ=DAILY;COUNT=5"),
                              (2, 3, pair[1], "UID:a", change)), check=REFUSED)
    assert role.timeline() == [(0, 2, pair[0])]


@pytest.mark.full
def test_personal_feeds_share_a_role(role, pair, feeds):
    omar, priya = pair
    feeds(f"{role.name}@{omar}", calendar((-12, 2, "Cardiology Call"), (4, 5, "Clinic"), (6, 7, "CCU night")),
          "ignore: ccu\n")
    hers = [(-11, 4, "On call"), (6, 7, "On call"), (8, 9, "Vacation"), (9, 10, "1:1"), (10, 11, "")]
    feeds(f"{role.name}@2", calendar(*hers), f"owner: {priya}\n")
    assert role.timeline() == [(-1, 4, priya), (4, 6, None), (6, 7, priya)]
    assert feeds(f"{role.name}@2", calendar(*hers), f"owner: {priya}\n").stdout.count("changes: 0") == 2
    feeds(f"{role.name}@{omar}", calendar((6, 7, "Night")))
    for lost in calendar(), calendar((-11, 4, "Busy"), (6, 7, "Busy")):
        assert "may be incomplete" in feeds(f"{role.name}@2", lost, f"owner: {priya}\n", REFUSED).stderr
        assert role.timeline() == [(-1, 4, priya), (4, 6, None), (6, 7, priya)]
    role.load(calendar(), "--owner", priya)
    assert role.timeline() == [(6, 7, omar)]
    assert "remove one of them" in feeds(role.name, calendar((0, 1, omar)), check=REFUSED).stderr


def test_the_later_start_holds_whichever_personal_feed_is_read_first(role, pair, feeds):
    for cover, week in pair, pair[::-1]:
        feeds(f"{role.name}@{cover}", calendar((-11, 1, "On call")))
        feeds(f"{role.name}@{week}", calendar((-13, 2, "On call")))
        assert role.timeline() == [(-1, 1, cover), (1, 2, week)]
        assert feeds(f"{role.name}@{week}", calendar((-13, 2, "On call"))).stdout.count("changes: 0") == 2


def test_a_single_event_covers_a_series_in_any_order(role, pair):
    entries = [(1, 2, pair[1]), (0, 1, pair[0], "RRULE:FREQ=DAILY;COUNT=2")]
    for rota in entries, entries[::-1]:
        role.load(calendar(*rota))
        assert role.timeline() == [(0, 1, pair[0]), (1, 2, pair[1])]


def test_a_conflict_refuses_a_file_and_lets_a_feed_through(role, pair, feeds):
    omar, priya = pair
    rota = calendar((-8, -5, omar), (-7, -6, f"{omar} sick"), (0, 1, priya))
    assert f"{omar} is on call despite" in role.load(rota, check=REFUSED).stderr
    assert f'"{omar} sick=off" to the key "shifts"' in feeds(role.name, rota, check=REFUSED).stderr
    assert role.timeline()[-1] == (0, 1, priya)
    feeds(role.name, rota, f"shifts: {omar} sick=off\n")


def test_leave_in_the_last_row_removes_the_shift(role, pair):
    omar, priya = pair
    rota = f"date,hours,name,type\n{FIRST},00:00-24:00,{priya},\n{FIRST + timedelta(1)},00:00-24:00,{omar},"
    role.load(rota, "--zone", "UTC")
    role.load(rota + "Sick leave", "--zone", "UTC")
    assert role.timeline() == [(0, 1, priya)]


@pytest.mark.full
def test_deactivation_names_later_shifts_and_queued_messages(playground, people, tmp_path):
    ann, omar = people("ann"), people("omar")
    omar.stop()
    Role(playground, "cardio", tmp_path).load(table((0, 1, "omar")))
    ann.send("omar", "bed 4")
    expected = ["role cardio needs a new holder for the later shifts of omar (1)",
                "messages are queued for omar, and deactivation ends them (1, of which STAT: 0)"]
    wait_until(lambda: playground.ctl_json("user", "deactivate", "omar", "--dry-run")["warnings"] == expected)


def test_a_feed_keeps_the_shifts_before_its_first_entry_and_warns(role, pair, feeds):
    omar, priya = pair
    role.load(table((0, 1, omar)))
    assert f"such as that of {omar}" in feeds(role.name, calendar((1, 2, priya))).stderr
    assert role.timeline() == [(0, 1, omar), (1, 2, priya)]


def test_a_swap_between_personal_feeds_takes_one_run(role, pair, feeds):
    omar, priya = pair
    shift = calendar((0, 1, "On call"))
    feeds(f"{role.name}@{priya}", shift)
    (role.file.parent / f"{role.name}@{priya}").write_text(calendar())
    feeds(f"{role.name}@{omar}", shift)
    assert role.timeline() == [(0, 1, omar)]


class Feed(BaseHTTPRequestHandler):
    def do_GET(self):
        status, text = self.server.answer if self.path == "/" + SECRET else (404, "")
        self.server.agent = self.headers["User-Agent"]
        self.send_response(status)
        self.send_header("Location", f"http://127.0.0.1:{self.server.server_port}/{SECRET}")
        if self.server.ending == "length":
            self.send_header("Content-Length", str(len(text)))
        elif self.server.ending == "chunk":
            self.send_header("Transfer-Encoding", "chunked")
            text = f"{len(text):x}\r\n{text}\r\n0\r\n\r\n"
        self.end_headers()
        self.wfile.write(text.encode())
        if self.server.ending == "close_notify":
            with contextlib.suppress(OSError):
                self.connection.unwrap()

    def log_message(self, *_):
        pass


@pytest.fixture
def server(tmp_path):
    key, certificate = tmp_path / "key.pem", tmp_path / "ca.pem"
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
        "-keyout", key, "-out", certificate, "-subj", "/CN=feed", "-addext", "subjectAltName=IP:127.0.0.1",
        check=0)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    with HTTPServer(("127.0.0.1", 0), Feed) as made:
        made.ending = "length"
        made.socket = context.wrap_socket(made.socket, server_side=True)
        threading.Thread(target=made.serve_forever, args=(0.05,), daemon=True).start()
        yield made
        made.shutdown()


@pytest.mark.parametrize("ending", ["chunk", "close_notify", "cut"])
def test_a_table_is_taken_only_if_its_end_is_certain(shared, role, pair, server, tmp_path, request, ending):
    request.addfinalizer(lambda: shared.ctl("role", "stop-sync"))
    settings = tmp_path / f"{role.name}.yaml"
    settings.touch(0o600)
    settings.write_text(f"url: https://127.0.0.1:{server.server_port}/{SECRET}\nca_file: {tmp_path}/ca.pem\n")
    server.answer, server.ending = (200, table((0, 1, pair[0]))), ending
    shared.ctl("role", "sync", "--config", tmp_path, check=UNAVAILABLE if ending == "cut" else 0)
    assert role.timeline() == ([] if ending == "cut" else [(0, 1, pair[0])])


def test_the_timer_follows_a_feed_and_keeps_its_address_secret(shared, role, pair, server, tmp_path, request):
    omar, priya = pair
    command = settings_of(ROOT / "deploy/systemd/wardpost-schedules.service.in")["ExecStart"][0]
    command = command.replace("/run/wardpost-router/admin.sock", shared.node("router-1")["socket"])
    settings = tmp_path / f"{role.name}.yaml"
    url = f"webcal://127.0.0.1:{server.server_port}/{SECRET}"
    request.addfinalizer(lambda: shared.ctl("role", "stop-sync"))

    def sync(check, text=f"url: {url}\nca_file: {tmp_path}/ca.pem\n", mode=0o640):
        settings.write_text(text)
        settings.chmod(mode)
        done = run(*command.replace("@WP_BINDIR@", str(BIN)).split(), "--config", tmp_path, check=check)
        assert SECRET not in done.stdout + done.stderr
        return done.stderr

    def await_alarm(wanted):
        wait_until(lambda: shared.metric("router-1", "wardpost_router_schedule_sync_stale") == wanted)
        wait_until(lambda: ('"schedule-sync"' in shared.ctl("cluster", "status", "--json", check=None).stdout)
                   == wanted)

    server.answer = 200, table((0, 1, omar), (1, 2, priya))
    assert "other users can access" in sync(REFUSED, mode=0o644)
    assert "certificate" in sync(UNAVAILABLE, f"url: {url}\n")
    assert "not a valid https" in sync(REFUSED, f"url: {url.replace('webcal', 'ftp')}\n")
    for misplaced in f"{url}\n", f"url:{url}\n", f"{url}: x\n", f"url: {url}\nzone: {url}\n":
        sync(None, misplaced)
    await_alarm(True)
    sync(0, f"url: {url}\nca_file: {tmp_path}/ca.pem\nuser_agent: Mozilla/5.0 (Linux) Chrome/139\n")
    assert server.agent == "Mozilla/5.0 (Linux) Chrome/139"
    await_alarm(False)
    for status, text, check in (500, "", UNAVAILABLE), (302, "", UNAVAILABLE), (200, "", REFUSED):
        server.answer = status, text
        assert f"the feed of {role.name}" in sync(check)
    assert role.timeline() == [(0, 1, omar), (1, 2, priya)]

    role.load(table((2, 30, omar)))
    server.answer = 200, table((0, 1, omar), (1, 2, priya))  # As if it were cut short.
    assert "may be incomplete" in sync(REFUSED)
    assert role.timeline() == [(0, 1, omar), (1, 2, priya), (2, 30, omar)]
    role.load(server.answer[1], "--from", "now", "--until", "400d")

    server.answer = 200, table((0, 1, priya))  # The last shift was deleted.
    (tmp_path / "broken.yaml").write_text("")
    assert "broken.yaml was not imported" in sync(REFUSED)
    assert role.timeline() == [(0, 1, priya)]
