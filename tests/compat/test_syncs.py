"""The current wardpostctl carries on a release's syncs, with the same settings."""
import datetime
import json
import re
import time

import yaml

from slapd import Slapd

from .shapes import Shapes
from .versions import CURRENT, V0_3, V0_5, restricted, stored_since


DAY_MS = 86400_000


def test_a_directory_sync_keeps_its_settings_and_its_links(release, released, request, tmp_path):
    cluster, server = released, Slapd(tmp_path / "slapd")
    request.addfinalizer(server.stop)
    ann = server.person("ann", "Ann Smith", title="Registrar", ou="ICU", telephoneNumber="4711",
                        mobile="4001", pager="4002")
    bob, cem = server.person("bob", "Bob Berg"), server.person("cem", "Cem Dunn")
    team = server.group("WP-ICU", ann, bob, cem)
    attributes = dict(user="uid", name="cn", title="title", department="ou", phone="telephoneNumber",
                      ring_call="mobile", ring_text="pager")
    path = server.settings(
        people_filter="(sn=*)", teams_filter="(cn=WP-*)", teams_prefix="WP-", deactivate_after="14d",
        leave_percent=50, referrals="ignore", timeout_s=60, attributes=attributes, ring_text_route="pager")
    path.write_text(yaml.safe_dump(json.loads(path.read_text())))
    rows = re.findall(r"^\| (`.*?) \|", release.source("docs/operator/directory.md"), re.MULTILINE)
    keys = re.findall(r"`(?:attributes)?\.?([a-z_]+)`", " ".join(rows))
    assert len(keys) >= 17 and [key for key in keys if f"{key}:" not in path.read_text()] == []
    old, new = Shapes(), Shapes()

    def sync(shapes):
        """Returns what it changed."""
        answer = shapes.add("directory sync", cluster.ctl_json("directory", "sync", "--config", path))
        return {name: value for name, value in answer.items() if value and name != "unchanged"}

    def lock(entry, locked):
        server.replace(entry, pwdAccountLockedTime="000001010000Z" if locked else [])

    def members():
        return cluster.admin("GET", "/v1/teams/icu/members")["members"]

    sync(old)
    lock(bob, True)
    assert sync(old)["locked"] == ["bob"] and members() == ["ann", "cem"]

    cluster.stop_all()
    cluster.start_all(CURRENT)

    assert sync(new) == {}
    (ring,) = cluster.ctl_json("ring", "list")["rings"]
    assert (ring["call"]["target"], ring["text"]["target"]) == ("4001", "pager:4002")
    # Only the stored links tell that this is the same person, and that Bob was locked by a sync.
    server.replace(ann, mobile="4003")
    server.rename(ann, "uid=ann-smith")
    server.replace(team, member=[ann.replace("=ann", "=ann-smith"), bob, cem])
    lock(bob, False)
    lock(cem, True)
    changed = sync(new)
    assert (changed["unlocked"], changed["locked"], members()) == (["bob"], ["cem"], ["ann", "bob"])
    assert old.missing_from(new) == []


def shifts(left):
    """Returns the shifts as (day, holder). A day begins at 09:00 in Tokyo, which is midnight in UTC."""
    return [(row["from_ms"] / DAY_MS - left.first_day, row["user"])
            for row in left.cluster.ctl_json("role", "show", "cardio")["shifts"]]


def sync_rota(left, *names):
    first = datetime.date(1970, 1, 1) + datetime.timedelta(left.first_day)
    rows = (f"{first + datetime.timedelta(day):%m/%d/%Y},{name}\n" for day, name in enumerate(names))
    (left.folder / "rota.csv").write_text("date,name\n" + "".join(rows), "cp850")
    left.cluster.ctl("role", "sync", "--config", left.folder / "feeds")


def store_a_feed(left):
    left.cluster = cluster = left.make_cluster(left.release)
    rota, feeds = left.folder / "rota.csv", left.folder / "feeds"
    cluster.ctl("user", "add", "omar", "--name", "Omar Müller")
    cluster.add_user("priya")
    cluster.ctl("role", "add", "cardio")
    feeds.mkdir()
    (feeds / "cardio.yaml").touch(0o600)
    (feeds / "cardio.yaml").write_text(
        f"url: {rota}\nca_file: {cluster.dir}/ca.pem\nzone: Asia/Tokyo\nhandover: '09:00'\ndate_order: mdy\n"
        "ignore: registrar\nencoding: cp850\n")
    left.first_day = int(1000 * time.time()) // DAY_MS + 10
    sync_rota(left, "Registrar: Omar Müller", "priya")
    left.before = shifts(left)
    cluster.stop_all()


@stored_since(V0_3)
def test_a_feed_keeps_its_settings_and_its_shifts(left):
    """The rota can be read only with each of the settings."""
    left.by(store_a_feed, "feed")

    left.cluster.start_all(CURRENT)

    assert shifts(left) == left.before == [(0, "omar"), (1, "priya")]
    sync_rota(left, "Registrar: Omar Müller", "priya", "Omar Müller")
    assert shifts(left) == [*left.before, (2, "omar")]


def sync_table(left, *rows):
    first = datetime.date(1970, 1, 1) + datetime.timedelta(left.first_day)
    lines = (f"{first + datetime.timedelta(day)},{row}\n" for day, row in enumerate(rows))
    (left.folder / "rota.csv").write_text("Quand,Qui,Quoi,Secours\n" + "".join(lines))
    left.cluster.ctl("role", "sync", "--config", left.folder / "feeds")


def store_a_layout(left):
    left.cluster = cluster = left.make_cluster(left.release)
    for words in ("user add omar", "user add priya", "role add cardio"):
        cluster.ctl(*words.split())
    feed = left.folder / "feeds/cardio.yaml"
    feed.parent.mkdir()
    feed.touch(0o600)
    feed.write_text(f"url: {left.folder}/rota.csv\nzone: UTC\nclock_change: after\n"
                    "layout: 'Quand=date, Qui=name, Quoi=shift, *=ignore'\n"
                    "shifts: 'Q=18:00-06:00, Z=06:00-18:00, K=off'\n")
    left.first_day = int(1000 * time.time()) // DAY_MS + 10
    sync_table(left, "omar,Q,priya", "priya,K,omar", "priya,Z,omar")
    left.before = cluster.ctl_json("role", "show", "cardio")["shifts"]
    cluster.stop_all()


@stored_since(V0_5)
def test_a_feed_keeps_its_layout(left):
    """Only the layout says what the columns and the shifts mean."""
    left.by(store_a_layout, "layout")

    left.cluster.start_all(CURRENT)

    assert shifts(left) == [(0.75, "omar"), (2.25, "priya")]
    sync_table(left, "omar,Q,priya", "priya,K,omar", "priya,Z,omar", "omar,Z,priya")
    *kept, added = left.cluster.ctl_json("role", "show", "cardio")["shifts"]
    assert restricted(kept, left.before) == left.before
    assert shifts(left)[-1] == (3.25, "omar") and added["until_ms"] - added["from_ms"] == DAY_MS / 2
