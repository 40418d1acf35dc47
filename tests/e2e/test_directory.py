"""People by their names: profiles, the directory search of a device, and the import of a staff list."""
import html
import re
import shlex
import time

import pytest

from conftest import run, wait_until
from persons import Person

STAFF = """Staff of the ward;;;;

USER;Name;Title;Department;Teams
ann;Ann Smith;Nurse;ICU;"icu; nights"
Mo;Márta O'Brien;Registrar;Cardiology;icu
;;;;
li;李小明;Porter;Maria Ward;porters
"""


def found(agent, text):
    answer = agent.find(text)
    return [row["user"] for row in answer["people"]] + ["#" + row["team"] for row in answer["teams"]]


@pytest.mark.full
def test_a_list_does_not_give_an_enrolled_username_to_another_person(playground, people, tmp_path):
    people("jsmith")
    playground.ctl("user", "set", "jsmith", "--name", "John Smith")
    staff, sheet = tmp_path / "staff.csv", tmp_path / "cards.html"
    staff.write_text("user,name,teams\njsmith,Jane Smith,porters\n")
    counts = playground.ctl_json("user", "import", staff)
    assert (counts["skipped"], counts["updated"], counts["memberships_added"]) == (["jsmith"], 0, 0)
    assert 'belongs to "John Smith"' in playground.ctl("user", "invite", staff, sheet, check=65).stderr
    assert not sheet.exists()
    assert "existing user (John Smith) with 1 device." in playground.ctl("enrol", "jsmith").stdout
    assert "jsmiht is a new user" in playground.ctl("enrol", "jsmiht").stdout

    preview = playground.ctl("user", "import", staff, "--rename", "--dry-run").stdout
    assert 'name "John Smith" to "Jane Smith"' in preview
    assert playground.ctl_json("user", "import", staff, "--rename")["updated"] == 1
    staff.write_text("user,name\njsmith,Dr Jane Smith\n")
    assert playground.ctl_json("user", "import", staff)["updated"] == 1


def test_an_empty_message_search_names_an_unknown_address(playground):
    playground.ctl("user", "add", "ben")
    playground.ctl("team", "add", "icu")
    for option, known, unknown, warning in (("--user", "ben", "bne", 'no user "bne"'),
                                            ("--to", "#icu", "icu", 'no user "icu"'),
                                            ("--team", "icu", "ice", 'no team "ice"')):
        assert playground.ctl("message", "list", option, known).stderr == ""
        assert warning in playground.ctl("message", "list", option, unknown).stderr


def test_an_imported_colleague_is_found_and_shown_by_name(playground, people, tmp_path):
    staff = tmp_path / "Staff.csv"
    staff.write_text(STAFF + "not valid;X\n", encoding="utf-16")
    assert "line 8" in playground.ctl("user", "import", staff, check=65).stderr
    staff.write_text(STAFF, encoding="utf-16")
    assert playground.ctl_json("user", "import", staff, "--dry-run")["added"] == 3
    assert playground.ctl_json("user", "list")["users"] == []
    assert playground.ctl_json("user", "import", staff)["memberships_added"] == 4
    again = playground.ctl_json("user", "import", staff)
    assert [again[key] for key in ("added", "updated", "unchanged", "memberships_added")] == [0, 0, 3, 0]
    assert "Márta O'Brien" in playground.ctl("user", "list").stdout

    ann, mo = people("ann"), people("mo")
    wait_until(ann.online)
    wait_until(lambda: ann.ask("state").get("name") == "Ann Smith")
    assert found(ann, "MAR") == ["mo", "li"]
    assert found(ann, "obrien card") == ["mo"]
    assert found(ann, "Dr Obrian") == found(ann, "cardiologist") == ["mo"]
    assert Person(ann.home).wardpost("find", "Obrian").stdout.endswith("  [similar spelling]\n")
    assert [row["user"] for row in playground.ctl_json("user", "list", "--search", "Dr Obrian")["users"]] == [
        "mo"]
    assert found(ann, "小明") == ["li"]
    assert found(ann, "icu") == ["#icu"]
    assert found(ann, "porters") == ["li"]  # Not the closed team.
    assert found(ann, "rta") == []
    assert found(ann, "") == ["#icu", "#nights"]
    listed = Person(ann.home).wardpost("find", "porter").stdout
    assert listed == "li (李小明, Porter, Maria Ward)  [not signed in]\n"

    mo.send("ann", "hello")
    wait_until(lambda: [m.get("from_name") for m in ann.chat("@mo")] == ["Márta O'Brien"])
    playground.ctl("user", "set", "mo", "--name", "Márta\u202e Kiss", "--title", "")
    assert "control character" in playground.ctl("user", "set", "mo", "--name", "a\x1b[2J", check=64).stderr
    playground.restart("router-1")
    ann.restart()
    wait_until(lambda: ann.ask("chats")["chats"][0]["name"] == "Márta Kiss", timeout_s=30)
    assert "title" not in ann.ask("chats")["chats"][0]

    playground.down()
    ann.restart()
    offline = ann.ask("directory", text="kiss")
    assert offline["partial"] and [row["name"] for row in offline["people"]] == ["Márta Kiss"]


def test_a_leaver_is_not_listed_revived_or_inherited(playground, people, tmp_path):
    staff = tmp_path / "staff.csv"
    staff.write_text(STAFF)
    playground.ctl("user", "import", staff)
    ann = people("ann")
    wait_until(ann.online)
    playground.admin("POST", "/v1/teams", {"team": "porters-on-call"})
    playground.ctl("team", "senders", "porters", "anyone")
    assert found(ann, "porter") == ["li", "#porters"]

    playground.ctl("user", "deactivate", "li")
    assert playground.ctl_json("user", "import", staff)["skipped"] == ["li"]
    assert playground.ctl_json("team", "member", "list", "porters")["members"] == []
    assert found(ann, "li") == []
    playground.ctl("user", "add", "li", "--reuse", "--name", "Li Na")
    assert ann.find("li")["people"] == [{"user": "li", "name": "Li Na", "reachable": False}]


@pytest.mark.full
def test_staff_lists_are_read_as_spreadsheets_save_them(playground, tmp_path):
    staff = tmp_path / "staff.csv"
    text = 'Title|User|Name\r\n|jo|"Groß, Jörg; ""Œ"""\r\n||\r\n'
    for number, (delimiter, encoding) in enumerate([(",", "utf-8"), (";", "utf-8-sig"), ("\t", "utf-16"),
                                                    (";", "cp1252")]):
        staff.write_bytes(text.replace("|", delimiter).encode(encoding))
        assert playground.ctl_json("user", "import", staff)["unchanged"] == min(number, 1)
    staff.write_text("user\n" + "".join(f"u{number}\n" for number in range(200_001)))
    refusal = playground.ctl("user", "import", staff, check=65).stderr
    assert "line 200002: the file has more than 200000 rows" in refusal
    users = playground.ctl_json("user", "list")["users"]
    assert [(row["user"], row["name"], row["title"]) for row in users] == [("jo", 'Groß, Jörg; "Œ"', None)]


@pytest.mark.full
def test_an_export_is_imported_in_its_encoding_with_telephone_numbers(playground, people, tmp_path):
    staff = tmp_path / "staff.csv"
    staff.write_text("Username;Name;Title;Phone;Team\n00417;Łucja Żak;NULL;020 7946 0958;Ward 4\n"
                     "00417;Łucja Żak;NULL;NULL;nights\nTotal;1\n", encoding="cp1250")
    assert "unknown --encoding" in playground.ctl("user", "import", staff, "--encoding", "x", check=64).stderr
    assert "valid utf-8" in playground.ctl("user", "import", staff, "--encoding", "utf-8", check=65).stderr
    warnings = playground.ctl("user", "import", staff, "--encoding", "windows-1250").stderr
    assert 'line 2: "NULL" is read as an empty cell' in warnings and "line 4: skipping a total" in warnings
    assert [row["team"] for row in playground.ctl_json("team", "list")["teams"]] == ["nights", "ward-4"]
    staff.write_text("user,name\n417,Łucja Żak\n")
    assert "leading zeros" in playground.ctl("user", "import", staff, check=65).stderr
    assert [(row["user"], row["name"], row["title"], row["phone"])
            for row in playground.ctl_json("user", "list")["users"]] == [
        ("00417", "Łucja Żak", None, "020 7946 0958")]

    ann = people("ann")
    wait_until(ann.online)
    assert ann.find("zak")["people"][0]["phone"] == "020 7946 0958"
    assert "telephone number" in playground.ctl("user", "set", "ann", "--phone", "sip:1", check=64).stderr
    playground.admin("POST", "/v1/users/ann/profile", {"phone": "<b>1"}, check=400)
    playground.admin("POST", "/v1/users/ann/profile", {"phone": "4100 / 4101"}, check=400)
    rows = [{"user": "00417", "phone": "4100 / 4101"}, {"user": "ann", "phone": "555\u20110100"}]
    warning, = playground.admin("POST", "/v1/profiles", {"users": rows})["warnings"]
    assert warning["user"] == "00417" and "several numbers" in warning["text"]
    assert [row["phone"] for row in playground.ctl_json("user", "list")["users"]] == [
        "020 7946 0958", "555-0100"]
    playground.ctl("user", "set", "00417", "--phone", "4711")
    wait_until(lambda: ann.ask("profile", user="00417").get("phone") == "4711")


def test_a_teams_telephone_number_is_imported_changed_and_learnt_by_devices(playground, people, tmp_path):
    def phones():
        return {row["team"]: row["phone"] for row in playground.ctl_json("team", "list")["teams"]}

    ann = people("ann")
    staff = tmp_path / "staff.csv"
    staff.write_text("user,team,team phone\nann,Ward 4,020 7946 0958\nann,icu,\nbo,icu,\n")
    assert "phone of team ward-4 to 020" in playground.ctl("user", "import", staff, "--dry-run").stdout
    assert playground.ctl_json("user", "import", staff)["team_phones"] == 1
    assert "team_phones" not in playground.ctl_json("user", "import", staff)
    assert "telephone number" in playground.ctl("team", "phone", "icu", "sip:1", check=64).stderr
    playground.admin("POST", "/v1/teams/icu/phone", {"phone": "<b>1"}, check=400)
    playground.admin("POST", "/v1/teams/nobody/phone", {"phone": "1"}, check=404)
    playground.ctl("team", "phone", "#icu", " +44\u00a020 7946 0000")
    assert phones() == {"icu": "+44 20 7946 0000", "ward-4": "020 7946 0958"}

    wait_until(ann.online)
    ann.ask("send", team="icu", text="hello")
    wait_until(lambda: ann.ask("chats")["chats"][0].get("phone") == "+44 20 7946 0000")
    assert ann.find("ward")["teams"][0]["phone"] == "020 7946 0958"
    playground.ctl("team", "phone", "icu", "none")
    assert phones()["icu"] is None
    assert "phone" not in ann.find("icu")["teams"][0]
    assert "phone" not in ann.ask("chats")["chats"][0]


@pytest.mark.full
def test_a_teams_name_is_listed_found_and_learnt_by_devices(playground, people):
    ann = people("ann")
    playground.ctl("team", "add", "w4")
    playground.ctl("team", "member", "add", "w4", "ann", "bo")
    playground.ctl("team", "phone", "w4", "4711")
    playground.admin("POST", "/v1/teams/w4/name", {"name": "two\nlines"}, check=400)
    playground.admin("POST", "/v1/teams/nobody/name", {"name": "Nobody"}, check=404)
    playground.ctl("team", "name", "#W4", " Stroke  Unit")
    [row] = playground.ctl_json("team", "list", "--search", "stroke")["teams"]
    assert (row["name"], row["phone"]) == ("Stroke Unit", "4711")

    wait_until(ann.online)
    ann.ask("send", team="w4", text="hello")
    wait_until(lambda: ann.ask("chats")["chats"][0].get("name") == "Stroke Unit")
    assert ann.find("strokeunit")["teams"][0]["name"] == "Stroke Unit"
    playground.ctl("team", "name", "w4", "none")
    assert "name" not in ann.find("w4")["teams"][0]
    assert "name" not in ann.ask("chats")["chats"][0]


@pytest.mark.full
def test_links_last_as_long_as_policy_allows_and_print_as_a_sheet(playground, tmp_path):
    assert "unit" in playground.ctl("enrol", "ann", "--valid", "8", check=64).stderr
    assert "at most 1d" in playground.ctl("enrol", "ann", "--valid", "7d", check=65).stderr
    playground.ctl("policy", "set", "link_valid_max", "7d")
    left_s = playground.ctl_json("enrol", "ann", "--valid", "7d")["expires_ms"] / 1000 - time.time()
    assert 7 * 86400 - 60 < left_s <= 7 * 86400

    staff, sheet = tmp_path / "Staff.csv", tmp_path / "Cards.html"
    staff.write_text(STAFF.replace("Ann Smith", "<script>&Ann"))
    assert "line 5" in playground.ctl("user", "invite", staff, sheet, check=65).stderr
    playground.ctl("user", "import", staff)
    playground.ctl("user", "deactivate", "li")
    playground.ctl("user", "invite", staff, sheet, "--valid", "8d", check=65)
    assert not sheet.exists()
    playground.ctl("ca", "gateways", playground.node("gateway-1")["mqtts"], "--certificate",
                   playground.dir / "ca.pem", "--web", "https://ward.example")
    assert playground.ctl_json("user", "invite", staff, sheet, "--valid", "7d")["links"] == 2
    playground.ctl("user", "invite", staff, sheet, check=65)
    page = sheet.read_text()
    assert sheet.stat().st_mode & 0o777 == 0o600
    assert "<script" not in page and "<script>&Ann" in html.unescape(page) and page.count("<svg") == 2
    cards = playground.ctl("user", "cards", "MO", "nobody", "--replace", check=66).stdout
    assert cards.count("<svg") == 1 and "username mo<" in cards and "replaces" not in cards
    _, code = re.findall("<code>https://ward.example/#(.*?)</code>", page)
    try:
        run("wardpost", "enrol", f"wardpost://enrol/{code}", "--home", tmp_path / "mo", check=0)
        assert len(playground.ctl_json("device", "list", "mo")["devices"]) == 1
    finally:
        run("wardpost", "stop", "--home", tmp_path / "mo")


def test_following_the_advice_imports_an_export_with_other_headings(shared, unique, tmp_path):
    first, second, pager = unique("al"), unique("ak"), unique("pager")
    staff = tmp_path / "staff.csv"
    staff.write_text(f"SamAccountName,Surname,First Name,Nurse's pager\n{first},Lovelace,Ada,{pager}\n"
                     f"{second},King,Ada,{pager}b\n")

    def advised(noun, *truths):
        """Adds the first true line of each refusal to the dry run. Returns those options and the output."""
        options = []
        while (done := shared.ctl(noun, "import", staff, "--dry-run", *options, check=None)).returncode:
            offers = [shlex.split(line, comments=True) for line in re.findall("^    --.*", done.stderr, re.M)]
            true = [offer for offer in offers if offer[1] in truths and offer[1] not in options]
            assert done.returncode == 65 and true, done.stderr
            options += true[0]
        return options, done.stdout

    options, said = advised("user", "SamAccountName=user", "First Name=name", "Surname=surname",
                            "Nurse's pager=ignore")
    assert re.search("^Surname +layout +surname ", said, re.M) and f'{first} is named "Ada Lovelace"' in said
    report = shared.ctl_json("user", "import", staff, *options)
    assert [column["meaning"] for column in report["columns"]] == ["user", "surname", "name", "ignore"]
    names = {row["user"]: row.get("name") for row in shared.ctl_json("user", "list")["users"]}
    assert (names[first], names[second]) == ("Ada Lovelace", "Ada King")
    shared.ctl("user", "invite", staff, tmp_path / "cards.html", *options)
    assert "surname  " in shared.ctl("user", "import", staff, "--layout", "Surname=date", check=64).stderr

    _, said = advised("alias", "SamAccountName=target", "Nurse's pager=alias", "*=ignore")
    assert f'add "{pager}": {first}' in said and re.search("^Nurse's pager +layout +alias ", said, re.M)


def test_an_import_names_the_former_team_of_somebody_who_moves(shared, unique, tmp_path):
    user, old, new, kept = (unique(name) for name in ("omar", "old", "new", "kept"))
    staff = tmp_path / "staff.csv"

    def warnings(teams):
        staff.write_text(f'user,teams\n{user},"{teams}"\n')
        return shared.ctl("user", "import", staff).stderr

    assert warnings(f"{old},{kept}") == ""
    assert warnings(kept) == ""
    said = warnings(f"{new},{kept}")
    assert f"wardpostctl team member remove {old} {user}" in said and kept not in said
    assert user in shared.ctl("team", "member", "list", old).stdout
