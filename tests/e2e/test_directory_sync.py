"""`wardpostctl directory sync` against slapd, and against an imitation of Active Directory."""
import json
import os
import re
import socket
import ssl
import struct
import subprocess
import time
import uuid

import pytest

from conftest import BIN, ROOT, run, wait_until
from fake_ad import FakeAd
from slapd import BASE, LIMITED, PEOPLE, TEAMS, Slapd
from units import settings_of

LOCKED = "000001010000Z"


class Site:
    def __init__(self, playground, server):
        self.playground, self.server, self.ctl = playground, server, playground.ctl

    def run(self, *words, check=0, env=None, **settings):
        return self.ctl("directory", "sync", "--config", self.server.settings(**settings), *words,
                        check=check, env=env)

    def sync(self, *words, **settings):
        """What it changed or found, without the zeroes."""
        answer = json.loads(self.run("--json", *words, **settings).stdout)
        return {name: value for name, value in answer.items() if value and name != "unchanged"}

    def users(self):
        return {row["user"]: row for row in self.playground.admin("GET", "/v1/users")["users"]}

    def teams(self):
        return {row["team"]: self.playground.admin("GET", f"/v1/teams/{row['team']}/members")["members"]
                for row in self.playground.admin("GET", "/v1/teams")["teams"]}

    def locked(self, user):
        devices = self.playground.admin("GET", f"/v1/users/{user}/devices")["devices"]
        return [row["device"] for row in devices if row["locked"]]

    def alarm(self):
        alarms = self.playground.admin("GET", "/v1/cluster")["alarms"]
        return next((row["text"] for row in alarms if row["alarm"] == "directory-sync"), "")

    def refused(self, text, *words, check=65, **settings):
        before = self.users(), self.teams()
        errors = self.run(*words, check=check, **settings).stderr
        assert text in errors and "nothing was changed" in errors, errors
        assert (self.users(), self.teams()) == before


@pytest.fixture
def slapd(tmp_path):
    server = Slapd(tmp_path / "slapd")
    yield server
    server.stop()


@pytest.fixture
def site(playground, slapd):
    return Site(playground, slapd)


@pytest.fixture
def replica(slapd, tmp_path):
    """A second server that the first one's CA file trusts. A test replicates by hand."""
    server = Slapd(tmp_path / "replica")
    with open(slapd.folder / "ca.pem", "a") as trusted:
        trusted.write((server.folder / "ca.pem").read_text())
    yield server
    server.stop()


@pytest.fixture
def ad(tmp_path):
    server = FakeAd(tmp_path / "ad")
    yield server
    server.stop()


def key_in(problem):
    return re.search(r"[0-9a-f-]{36}$", problem)[0]


def test_a_groups_telephone_number_becomes_its_teams_and_none_clears_nothing(site, slapd):
    ann = slapd.person("ann", "Ann Smith")
    slapd.group("lab", ann)
    slapd.add(f"cn=icu,{TEAMS}", objectClass=["groupOfNames", "extensibleObject"], member=ann,
              telephoneNumber="+44 20 7946 0958")
    assert "team_phones" not in site.sync(attributes={"phone": "none"})
    site.ctl("team", "phone", "lab", "4711")
    assert site.sync() == {"team_phones": 1}
    assert site.sync() == {}
    assert {row["team"]: row["phone"] for row in site.playground.admin("GET", "/v1/teams")["teams"]} == {
        "icu": "+44 20 7946 0958", "lab": "4711"}


@pytest.mark.full
def test_ring_targets_follow_the_attributes_that_are_named(site, slapd):
    def targets():
        return {row["address"]: [row[channel]["target"] for channel in ("call", "text") if row[channel]]
                for row in site.playground.ctl_json("ring", "list")["rings"]}

    ann = slapd.person("ann", "Ann Smith", mobile="+44 7700 900123", pager="4711")
    bo = slapd.person("bo", "Bo Berg", mobile="4002", pager="sms:07700 900124")
    slapd.person("cy", "Cy Dunn", pager="n/a")
    assert site.sync() == {"added": 3}
    slapd.defaults["attributes"] = {"ring_call": "mobileTelephoneNumber", "ring_text": "pager"}
    assert "set ring_text_route" in site.run("--dry-run").stderr
    site.refused("ring_text_route", ring_text_route="pager:")
    slapd.defaults["ring_text_route"] = "pager"
    assert "set the ring text of ann to pager:4711\n" in site.run("--dry-run").stdout and targets() == {}
    assert site.sync() == {"rings_set": 4} and site.sync() == {}

    # Neither a misspelt attribute nor a bad value removes a target or protects a leaver.
    assert "no account has" in site.sync(attributes={"ring_call": "mobil"})["problems"][0]
    slapd.replace(ann, mobile="4000 x12", pager=["1", "2"])
    slapd.delete(bo)
    answer = site.sync()
    assert answer["locked"] == ["bo"] and len(answer["problems"]) == 2 and site.alarm()
    assert targets() == {"ann": ["+447700900123", "pager:4711"], "bo": ["4002", "sms:07700900124"]}

    slapd.replace(slapd.rename(ann, "uid=amueller"), mobile="4001", pager=[])
    assert site.sync() == {"rings_set": 1, "rings_removed": 1} and not site.alarm()

    # One sync passes the name to a successor, who has the same ward telephone and no pager.
    slapd.person("bo", "Bo Other", mobile="4002")
    wait_until(lambda: "deactivated" in site.sync(deactivate_after="1s"))
    assert targets() == {"ann": ["4001"], "bo": ["4002"]}


def test_people_and_nested_groups_become_users_and_teams(site, slapd):
    ann = slapd.person("Ann", "Ann Smith", displayName="Dr Ann Müller", title="Registrar", ou="ICU",
                       telephoneNumber="+44 20 7946 0958")
    bo, cy = slapd.person("bo", "Bo Berg"), slapd.person("cy", "Cy Dunn", gidNumber=70)
    slapd.person("di", "Di Eng", pwdAccountLockedTime="20200101000000Z", shadowExpire=-1)  # wrong passwords
    slapd.person("off1", "A B", pwdAccountLockedTime=LOCKED)
    slapd.person("off2", "A B", shadowExpire=1)
    slapd.person("off3", "A B", pwdEndTime="202001010000+0100")
    slapd.person("off4", "A B", pwdStartTime="29990101000000Z")
    nights = slapd.group("nights", bo.upper().replace(",", ", "), f"cn=wp-Ward 4,{TEAMS}", parent=BASE)
    ward = slapd.group("wp-Ward 4", ann, nights, f"uid=off1,{PEOPLE}")
    slapd.add(f"cn=porters,{TEAMS}", objectClass="posixGroup", gidNumber=70, memberUid="di")
    lab = slapd.add(f"cn=lab,{TEAMS}", objectClass="groupOfUniqueNames", uniqueMember=[cy + "#'01'B", bo])
    slapd.defaults["teams_prefix"] = "WP-"

    assert "add ann to new team ward-4" in site.run("--dry-run").stdout
    assert site.users() == {} and site.alarm() == ""
    assert site.sync() == {"added": 4, "teams_added": 3, "memberships_added": 6}
    assert [site.users()["ann"][field] for field in ("name", "title", "department", "phone")] == [
        "Dr Ann Müller", "Registrar", "ICU", "+44 20 7946 0958"]
    assert site.teams() == {"ward-4": ["ann", "bo"], "porters": ["cy", "di"], "lab": ["bo", "cy"]}
    assert site.sync(url=slapd.plain) == {}

    # Names change and keys stay. What was added by hand is left alone.
    site.ctl("user", "add", "locum")
    site.ctl("team", "member", "add", "ward-4", "locum", "di")
    ann = slapd.rename(ann, "uid=amueller")
    slapd.replace(ann, telephoneNumber=[], title="Consultant")
    preview = site.run("--dry-run").stdout
    assert 'update user ann (title "Registrar" to "Consultant"; phone "+44 20 7946 0958" to "")\n' in preview
    slapd.replace(ann, title=[])
    slapd.replace(slapd.rename(ward, "cn=Ward Four"), member=[ann, cy])
    site.playground.restart("router-1")
    assert site.sync(attributes={"title": "none"}) == {
        "updated": 1, "memberships_added": 1, "memberships_removed": 1}
    assert (site.users()["ann"]["title"], site.users()["ann"]["phone"]) == ("Registrar", None)
    assert site.teams()["ward-4"] == ["ann", "cy", "di", "locum"]

    # A group that vanishes keeps its team going, and so does one that empties, until that is confirmed.
    slapd.delete(lab)
    slapd.replace(f"cn=porters,{TEAMS}", gidNumber=71, memberUid=[])
    assert "team porters keeps its members" in site.sync()["problems"][1]
    assert site.teams()["porters"] == ["cy", "di"]
    assert "the group of team lab is gone" in site.sync("--leave-percent", "100")["problems"][0]
    assert (site.teams()["lab"], site.teams()["porters"]) == (["bo", "cy"], [])
    assert "skipped 1 account or group" in site.alarm()
    slapd.group("lab", bo)
    assert site.sync() == {"memberships_removed": 1} and site.alarm() == ""


def test_a_leaver_is_locked_and_may_come_back(site, slapd, people):
    ann = slapd.person("ann", "Ann Smith")
    slapd.group("icu", ann, slapd.person("bo", "Bo Berg"))
    site.sync()
    phone = people("ann")
    people("ann", "lost")
    phone.online()
    site.ctl("team", "add", "choir")
    site.ctl("team", "member", "add", "choir", "ann")
    site.ctl("user", "cover", "bo", "ann")
    site.ctl("policy", "set", "default_cover", "ann")
    bo = people("bo")
    wait_until(bo.online)

    def ann_counts():
        """As a cover, as the last resort, and in a search."""
        return [site.users()["bo"]["cover"] == "ann",
                "no last resort" not in site.ctl("cluster", "status", check=None).stdout,
                bo.find("ann")["people"][0]["reachable"]]

    slapd.replace(ann, pwdAccountLockedTime=LOCKED)
    done = site.run()
    assert "user bo needs a new cover in place of ann" in done.stderr and "locked user ann\n" in done.stdout
    assert site.ctl("user", "list").stdout.count("locked (left)") == 1
    assert site.users()["ann"]["state"] == "active"
    assert site.locked("ann") == ["phone", "lost"] and site.teams() == {"choir": ["ann"], "icu": ["bo"]}
    wait_until(lambda: not phone.ask("state")["online"])
    assert "staff directory" in site.ctl("enrol", "ann", check=65).stderr
    assert "directory unlink ann" in site.ctl("device", "unlock", "ann/phone", check=65).stderr
    assert site.locked("ann") == ["phone", "lost"]
    wait_until(lambda: not any(ann_counts()))
    assert "has left" in site.ctl("team", "cover", "icu", "ann").stderr
    assert site.sync() == {}
    site.playground.admin("POST", "/v1/users/ann/devices/lost/lock")
    slapd.replace(ann, pwdAccountLockedTime=[])
    back = site.run("--json")
    assert json.loads(back.stdout)["unlocked"] == ["ann"] and "ann/lost stays locked" in back.stderr
    assert site.locked("ann") == ["lost"] and site.teams()["icu"] == ["ann", "bo"]
    wait_until(lambda: all(ann_counts()))

    slapd.replace(ann, shadowExpire=0)
    assert site.sync()["locked"] == ["ann"]
    assert wait_until(lambda: site.sync(deactivate_after="1s")) == {
        "deactivated": ["ann"], "memberships_removed": 1}
    assert site.users()["ann"]["state"] == "deactivated" and site.sync() == {}
    slapd.replace(ann, shadowExpire=[])
    assert site.sync() == {"added": 1, "memberships_added": 1}
    assert [site.users()["ann"][key] for key in ("state", "devices", "name")] == ["active", 0, "Ann Smith"]

    site.ctl("user", "deactivate", "ann")
    assert site.sync() == {} and site.users()["ann"]["state"] == "deactivated"


@pytest.mark.full
def test_a_username_never_passes_to_another_person_unnoticed(site, slapd, tmp_path):
    (tmp_path / "staff.csv").write_text('user,name,teams\nann,"Smith, Ann",icu\nbo,Bo Berg,icu\n'
                                        "jo,Jo Locum,icu\nold,Old Hand,icu\nkim,,\n")
    site.ctl("user", "import", tmp_path / "staff.csv")
    site.playground.add_person("lab")
    ann, bo = slapd.person("ann", "Ann Smith"), slapd.person("bo", "Bo Berg")
    jo, lab = slapd.person("jo", "Jo Other"), slapd.person("lab", "Lab")
    slapd.person("kim", "Kim Lee")
    slapd.person("old", "Old Hand", shadowExpire=1)
    icu = slapd.group("icu", ann, bo, jo)
    answer = site.sync()
    assert answer["adopted"] == 2 and len(answer["problems"]) == 3
    assert site.users()["jo"]["name"] == "Jo Locum"
    site.ctl("user", "add", "jo2")
    key = key_in(next(problem for problem in answer["problems"] if '"jo"' in problem))
    site.ctl("directory", "link", "jo2", key)
    assert "unlink it first" in site.ctl("directory", "link", "jo", key, check=65).stderr
    answer = site.sync("--adopt")
    assert (answer["adopted"], answer["locked"]) == (2, ["old"]) and "integration" in answer["problems"][0]
    slapd.delete(lab)
    slapd.replace(icu, member=[ann, jo])  # Bo's membership came from the file, but is the group's now.
    site.sync()
    assert site.teams() == {"icu": ["ann", "jo", "jo2", "old"]}

    # A new Ann gets the name only once the old one is deactivated, and none of her teams.
    slapd.delete(ann)
    slapd.person("ann", "Ann Smith")
    slapd.replace(icu, member=[jo])
    answer = site.sync()
    assert answer["locked"] == ["ann"] and "is a leaver" in answer["problems"][0]
    site.ctl("team", "member", "add", "icu", "ann")
    site.playground.admin("POST", "/v1/users/ann/deactivate")  # as if a sync had died after this step
    assert site.sync() == {"added": 1, "memberships_removed": 1}
    assert site.users()["ann"]["directory_key"] == key_in(answer["problems"][0])
    site.ctl("directory", "unlink", "old")
    assert "left_ms" not in site.users()["old"] and site.sync() == {}


@pytest.mark.full
def test_a_doubtful_answer_changes_nothing_and_raises_the_alarm(site, slapd):
    staff = [slapd.person(f"u{number}", "A B") for number in range(5)]
    groups = [slapd.group(name, *staff) for name in ("icu", "lab")]
    site.sync()
    slapd.replace(staff[0], title="Changed")
    site.refused("Size limit exceeded", bind_dn=LIMITED)
    assert "failed" in site.alarm()
    wait_until(lambda: site.playground.metric("router-1", "wardpost_router_directory_sync_failed") == 1)
    assert site.playground.metric("router-1", "wardpost_router_directory_sync_last_success_timestamp_seconds")
    site.refused("No such object", teams_base=f"ou=typo,{BASE}")
    site.refused("returned nobody", people_filter="(title=nobody)")
    site.refused("4 of 5 people would leave", people_filter="(uid=u0)")
    site.refused("in parentheses", people_filter="(a=b))(|(c=d)")
    site.refused("Invalid credentials", bind_dn=staff[0])

    slapd.pki.issue("other")
    for url in slapd.url, slapd.plain:
        site.refused("cannot start TLS", check=69, url=url, ca_file=str(slapd.folder / "other.pem"),
                     env={**os.environ, "LDAPTLS_REQCERT": "never"})
    site.refused("cannot start TLS", check=69, url=slapd.url.replace("127.0.0.1", "localhost"))
    with socket.create_server(("127.0.0.1", 0)) as silent:
        url = f"ldaps://127.0.0.1:{silent.getsockname()[1]}"
        referral = slapd.add(f"ou=far,{PEOPLE}", objectClass=["referral", "extensibleObject"],
                             ref=f"{url}/ou=far,{PEOPLE}")
        site.refused("a part of it is at " + url)
        assert site.sync("--dry-run", referrals="ignore")["updated"] == 1
        silent.setblocking(False)
        with pytest.raises(BlockingIOError):
            silent.accept()
        site.refused("cannot start TLS", check=69, url=url, timeout_s=1)
    slapd.delete(referral)
    (slapd.folder / "empty").touch(0o600)
    site.refused("must hold the password", password_file=str(slapd.folder / "empty"))
    (slapd.folder / "empty").chmod(0o644)
    site.refused("other users can access", password_file=str(slapd.folder / "empty"))

    for group in groups:
        slapd.replace(group, member=BASE)
    site.refused("2 of 2 teams")
    assert site.sync("--leave-percent", "100")["memberships_removed"] == 10 and site.alarm() == ""
    site.refused("cannot read", check=74, password_file=str(slapd.folder / "none"))
    site.ctl("directory", "stop")
    assert site.alarm() == ""


@pytest.mark.full
def test_syncs_of_the_timer_may_overlap_or_die(site, slapd):
    slapd.group("icu", *(slapd.person(f"u{number:02}", "A B") for number in range(12)))
    command = settings_of(ROOT / "deploy/systemd/wardpost-directory.service.in")["ExecStart"][0]
    command = command.replace("/run/wardpost-router/admin.sock", site.playground.node("router-1")["socket"])
    words = [*command.replace("@WP_BINDIR@", str(BIN)).split(), "--config", slapd.settings()]
    assert "no users" in run(*words, check=65).stderr
    words.remove("--scheduled")
    with subprocess.Popen(words, stdout=subprocess.DEVNULL) as dying:
        wait_until(site.users)
        dying.kill()
    site.run()
    slapd.group("lab", *(slapd.person(f"v{number:02}", "A B") for number in range(12)))
    slapd.delete(f"uid=u00,{PEOPLE}")
    with subprocess.Popen(words, stdout=subprocess.DEVNULL) as other:
        run(*words, check=0)
    assert other.returncode == 0 and site.sync() == {}
    assert {team: len(members) for team, members in site.teams().items()} == {"icu": 11, "lab": 12}
    assert [user for user, row in site.users().items() if "left_ms" in row] == ["u00"]


@pytest.mark.full
def test_nobody_leaves_a_team_while_a_member_cannot_be_resolved(site, slapd):
    ann, bo, cy, di = (slapd.person(name, "A B") for name in ("ann", "bo", "cy", "di"))
    printer = slapd.add(f"uid=printer,{BASE}", objectClass="account")
    nights = slapd.group("nights", cy, parent=BASE)
    icu = slapd.group("icu", ann, bo, nights, di, printer)
    porters = slapd.add(f"cn=porters,{TEAMS}", objectClass="posixGroup", gidNumber=70,
                        memberUid=["ann", "di", "printer"])
    assert "problems" not in site.sync()
    whole = site.teams()

    def unresolved():
        answer = site.sync()
        assert site.teams() == whole
        return [re.match(r"team (\S+): cannot resolve (.*), so", line).groups()
                for line in answer["problems"]]

    for description in "hidden", "private":  # The reader may not see the group, or its members.
        slapd.replace(nights, description=description)
        assert unresolved() == [("icu", nights)]
    slapd.replace(nights, description=[])
    slapd.replace(icu, description="private")
    assert unresolved() == [("icu", icu)] and "skipped 1 account or group" in site.alarm()
    slapd.replace(icu, description=[])
    slapd.replace(porters, description="private")
    assert unresolved() == [("porters", porters)]
    slapd.replace(porters, description=[])
    alias = slapd.add(f"cn=cy,{BASE}", objectClass=["alias", "extensibleObject"], aliasedObjectName=cy)
    post = slapd.add(f"cn=matron,{BASE}", objectClass="organizationalRole", roleOccupant=cy)
    mixed = slapd.add(f"cn=mixed,{BASE}", objectClass=["groupOfNames", "extensibleObject"], member=ann,
                      memberURL=f"ldap:///{PEOPLE}??sub?(uid=cy)")
    for member in alias, post, mixed:
        slapd.replace(nights, member=member)
        assert unresolved() == [("icu", member)]
    slapd.replace(nights, member=cy)
    renamed = slapd.rename(ann, "uid=amueller")
    assert unresolved() == [("icu", ann), ("porters", "ann")]

    # Leavers go and newcomers join meanwhile. A leaver's old name is no problem.
    slapd.delete(di)
    slapd.replace(icu, member=[ann, nights, di, slapd.person("ed", "A B")])
    whole = {"icu": ["ann", "bo", "cy", "ed"], "porters": ["ann"]}
    assert unresolved() == [("icu", ann), ("porters", "ann")]
    slapd.replace(icu, member=[renamed, nights, di])
    slapd.replace(porters, memberUid=["amueller", "di"])
    assert site.sync() == {"memberships_removed": 2} and site.alarm() == ""
    assert site.teams() == {"icu": ["ann", "cy"], "porters": ["ann"]}


@pytest.mark.full
def test_an_older_answer_never_unlocks_a_leaver(site, slapd, replica):
    key, both = str(uuid.uuid4()), f"{slapd.url} {replica.url}"
    for server in slapd, replica:
        server.backdate(server.person("ann", "Ann Smith"), entryUUID=str(uuid.UUID(int=1)))
        bo = server.person("bo", "Bo Berg")
        server.backdate(bo, entryUUID=key)

    def stays(state, url, **settings):
        answer = site.sync(url=url, **settings)
        assert list(answer) == ["problems"] and answer["problems"][0].startswith(f"bo stays {state}")
        assert "left_ms" in site.users()["bo"]

    site.sync()
    slapd.replace(bo, shadowExpire=1)
    assert site.sync(url=both) == {"locked": ["bo"]}
    down = "ldaps://127.0.0.1:%d" % slapd.held[0].getsockname()[1]  # This port does not begin with TLS.
    for url in replica.url, f"{down} {replica.url}", f"{replica.url} {down}", f"{replica.url} {slapd.url}":
        stays("locked", url, deactivate_after="1s")
    assert site.alarm()

    # A change after the lock may be an unrelated one, so it counts only if no other server disagrees.
    replica.backdate(bo, modifyTimestamp="29000101000000Z")
    for year in 2899, 2901:
        slapd.backdate(bo, modifyTimestamp=f"{year}0101000000Z")
        stays("locked", f"{replica.url} {slapd.url}")
    assert site.sync(url=f"{down} {replica.url}") == {"unlocked": ["bo"]}

    # The servers together can undo a lock without any change to the entry. One alone needs --unlock.
    for server in slapd, replica:
        server.backdate(bo, shadowExpire=[])
    for words, url in ((), both), (("--unlock",), slapd.url):
        assert site.sync(people_filter="(uid=ann)") == {"locked": ["bo"]}
        stays("locked", slapd.url)
        assert site.sync(*words, url=url) == {"unlocked": ["bo"]}

    slapd.delete(bo)
    assert site.sync() == {"locked": ["bo"]}
    site.ctl("user", "deactivate", "bo")
    stays("deactivated", f"{replica.url} {slapd.url}")


@pytest.mark.full
def test_a_filters_group_includes_its_nested_groups(site, slapd):
    ann, bo, cy, di = (slapd.person(name, "A B") for name in ("ann", "bo", "cy", "di"))
    nights = slapd.group("Nächte (4*)", bo, parent=BASE)
    ward = slapd.group("ward", nights, parent=BASE)
    clinical = slapd.group("clinical", ann, cy, ward, parent=BASE)
    slapd.replace(nights, member=[bo, clinical])  # a cycle
    agency = slapd.group("agency", cy, slapd.group("bank", ann, parent=BASE), parent=BASE)
    students = slapd.group("students", di, parent=BASE)
    either = f"(|(memberof={clinical})(memberOf={students}))"
    slapd.defaults["people_filter"] = f"(&(!(memberOf={agency})){either})"
    assert site.sync() == {"added": 3} and list(site.users()) == ["ann", "bo", "di"]

    # Only the group shows that somebody has returned to it.
    slapd.replace(nights, member=clinical)
    assert site.sync() == {"locked": ["bo"]}
    slapd.replace(nights, member=bo)
    for entry in bo, ward, clinical, students:
        slapd.backdate(entry)
    assert site.sync() == {"unlocked": ["bo"]}

    slapd.replace(BASE, description="hidden")  # The search for nested groups starts there.
    site.refused(f"cannot search {BASE}")
    slapd.replace(BASE, description=[])

    slapd.replace(students, description="hidden")
    assert site.sync() == {}
    slapd.rename(students, "cn=learners")
    site.refused(f"the group {students} does not exist")


def test_an_attribute_may_be_named_by_an_alias(site, slapd):
    slapd.person("ann", "Ann Smith", mobile="4711", ou="ICU", title="Registrar")
    site.sync(attributes={"user": "userid", "name": "surname", "phone": "mobileTelephoneNumber",
                          "department": "2.5.4.11", "title": "TITLE"})
    assert [site.users()["ann"][field] for field in ("name", "title", "department", "phone")] == [
        "Smith", "Registrar", "ICU", "4711"]
    misspelled = site.run("--dry-run", attributes={"phone": "mobil"})
    assert "no account has the attribute mobil;" in misspelled.stderr


@pytest.mark.full
@pytest.mark.filterwarnings("ignore:ssl.TLSVersion")
def test_every_server_is_tried_and_none_without_tls_1_2(site, slapd, ad):
    slapd.person("ann", "Ann Smith")
    with open(slapd.folder / "ca.pem", "a") as trusted:
        trusted.write((ad.folder / "ca.pem").read_text())
    first = ad.defaults["url"]

    def second_is_used(url, **settings):
        done = site.run("--dry-run", url=url, **settings)
        assert "add user ann" in done.stdout and f"trying {url.split()[-1]}\n" in done.stderr
        return done.stderr

    with socket.create_server(("127.0.0.1", 0)) as hung:
        second_is_used(f"ldap://127.0.0.1:{hung.getsockname()[1]}, {slapd.plain}", timeout_s=3)
    second_is_used(f"{first} {slapd.url}")  # It has nobody.
    ad.spoil = lambda base, cookie, wanted: 51 if base == PEOPLE else 0
    ad.tls.maximum_version = ssl.TLSVersion.TLSv1_2
    assert "busy" in second_is_used(f"{first} {slapd.url}")
    ad.tls.set_ciphers("ALL:@SECLEVEL=0")
    ad.tls.minimum_version, ad.tls.maximum_version = ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1
    assert f"cannot start TLS with {first}:" in second_is_used(f"{first} {slapd.url}")
    site.refused("cannot start TLS", check=69, url=f"{first} {first}")
    site.refused("Invalid credentials", url=f"{slapd.url} {first}", bind_dn=f"cn=nobody,{BASE}")


@pytest.mark.full
def test_active_directory(playground, ad):
    server, site = ad, Site(playground, ad)

    def person(name, **attributes):
        return server.add(f"CN={name},{PEOPLE}", **{"sAMAccountName": name, "cn": name, "primaryGroupID": 513,
                                                    "userAccountControl": 512, **attributes})

    def filetime(days):
        return (int(time.time()) + days * 86400 + 11644473600) * 10 ** 7

    many = [person(f"u{n}", accountExpires=[0, 2 ** 63 - 1, filetime(1)][n % 3]) for n in range(7)]
    off = [person("disabled", userAccountControl=514), person("expired", accountExpires=filetime(-1))]
    person("primary", primaryGroupID=1105)
    nested = server.add(f"CN=nested,{BASE}", objectClass="group", member=many[:5])
    group = server.add(f"CN=icu,{TEAMS}", objectClass="group", cn="icu", member=[*off, nested, *many[5:]],
                       objectSid=bytes(24) + struct.pack("<I", 1105))
    assert site.sync(page_size=3)["added"] == 8
    assert site.teams() == {"icu": ["primary", *(f"u{number}" for number in range(7))]}
    assert site.users()["u0"]["directory_key"] == str(uuid.uuid5(uuid.NAMESPACE_X500, many[0]))

    def hang_up(base, cookie, wanted):
        if cookie == b"9":
            raise OSError

    def shrink(base, cookie, wanted):
        if base == group.lower():
            server.entries[base]["member"].pop(0)

    server.entries[many[0].lower()]["title"] = "Changed"
    server.spoil = hang_up
    site.refused("cannot search", check=69)
    server.spoil = lambda base, cookie, wanted: 51 if base == nested.lower() else 0
    site.refused("busy", check=69)
    server.spoil = shrink
    site.refused("changed while they were read", check=75)
    server.spoil = lambda *request: 0
    del server.entries[off[0].lower()]["userAccountControl"]
    site.refused("has no valid userAccountControl")
