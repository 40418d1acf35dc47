"""Lists of users, teams and audit records, a page at a time."""
import time

import pytest

from audit_log import Liar
from conftest import run, wait_until

USAGE, REFUSED = 64, 65


def pages(cluster, verb, member, *words):
    rows, after = [], []
    while True:
        page = cluster.ctl_json(*verb.split(), *words, *after)
        assert page[member] or not rows
        rows += page[member]
        if not page["next"]:
            return rows
        after = ["--after", page["next"]]


def fill(cluster, count):
    users = [{"user": f"u{number}", "name": f"Zoë Number{number}", "title": ("Nurse", "Porter")[number % 2]}
             for number in range(count)]
    cluster.admin("POST", "/v1/profiles", {"users": users})
    for number in range(12):
        cluster.admin("POST", "/v1/teams", {"team": f"ward-{number}"})
    return sorted(row["user"] for row in users)


def test_a_table_hides_and_counts_deactivated_users(playground):
    playground.admin("POST", "/v1/profiles", {"users": [{"user": user, "name": user.title()}
                                                        for user in ("abe", "ada", "ann", "ben")]})
    for user in "abe", "ada":
        playground.ctl("user", "deactivate", user)

    def table(*words):
        done = playground.ctl("user", "list", *words)
        return [line.split()[0] for line in done.stdout.splitlines()[1:]], done.stderr

    users, note = table()
    assert users == ["ann", "ben"] and "2 deactivated users not shown" in note
    assert table("--limit", "1")[0] == ["ann"]
    assert table("--state", "all") == (["abe", "ada", "ann", "ben"], "")
    assert table("ada") == table("--search", "Ada") == (["ada"], "")
    assert len(playground.ctl_json("user", "list")["users"]) == 4
    page = playground.ctl_json("user", "list", "--state", "active", "--limit", "1")
    assert (page["total"], page["hidden"], page["next"]) == (2, 2, "ann")


def test_pages_add_up_to_the_whole_list(playground):
    names = fill(playground, 300)
    assert [row["user"] for row in pages(playground, "user list", "users", "--limit", "7", "--search",
                                         "ZOE nurse number1")] == [
        name for name in names if name[1] == "1" and int(name[1:]) % 2 == 0]
    assert [row["user"] for row in pages(playground, "user list", "users", "--limit", "100")] == names
    playground.ctl("user", "deactivate", "u7")
    playground.add_device("u8/main")
    totals = {state: playground.ctl_json("user", "list", "--limit", "1", "--state", state)["total"]
              for state in ("deactivated", "no-device", "held", "share-lost")}
    assert totals == {"deactivated": 1, "no-device": 298, "held": 0, "share-lost": 0}
    teams = pages(playground, "team list", "teams", "--limit", "2", "--search", "WARD-1")
    assert [row["team"] for row in teams] == ["ward-1", "ward-10", "ward-11"]
    assert playground.ctl_json("user", "list", "--search", "x&limit=0#%") == {"users": []}
    for words in (["--limit", "0"], ["--limit", "1001"], ["--after", "a&b"], ["--search", "x" * 129],
                  ["--state", "gone"]):
        assert playground.ctl("user", "list", *words, check=None).returncode in (USAGE, REFUSED)


@pytest.mark.full
def test_audit_pages_add_up_to_the_verified_log(playground):
    fill(playground, 300)
    for team in "a", "b":  # 200 records each, and as many that say "asked".
        playground.admin("POST", f"/v1/teams/{team}/members",
                         {"remove": [f"{number:064}" for number in range(600)]}, check=404)
    for number in range(3):  # One chain needs several reads.
        playground.admin("POST", "/v1/teams/a/members",
                         {"remove": [f"{number}{other:063}" for other in range(600)]}, check=404)
    whole = playground.ctl_json("audit", "show")
    found = pages(playground, "audit search", "records", "--limit", "130")
    assert sorted((row["shard"], row["sequence"], row["what"]) for row in found) == sorted(
        (row["shard"], row["sequence"], row["what"]) for row in whole)
    assert [row["time_ms"] for row in found] == sorted((row["time_ms"] for row in found), reverse=True)
    added = pages(playground, "audit search", "records", "--limit", "2", "--action", "TEAM ADD",
                  "--object", "ward-1", "--outcome", "ok", "--since", "1d")
    assert sorted(row["of"] for row in added) == ["ward-1", "ward-10", "ward-11"]
    middle = whole[len(whole) // 2]["time_ms"] // 1000
    until = time.strftime("%FT%T", time.gmtime(middle))
    assert pages(playground, "audit search", "records", "--limit", "400", "--until", until) == [
        row for row in found if row["time_ms"] // 1000 <= middle]
    last_day = time.strftime("%F", time.gmtime(found[0]["time_ms"] // 1000))
    assert pages(playground, "audit search", "records", "--limit", "400", "--until", last_day) == found
    for words in ["--until", "1d"], ["--since", "2999-01-01"], ["--actor", "nobody at all"]:
        assert pages(playground, "audit search", "records", *words) == []
    playground.ctl("audit", "search", "--after", "1.2", check=USAGE)


def test_a_page_of_a_modified_chain_is_refused(playground, tmp_path):
    for value in "now", "oldest":
        playground.ctl("policy", "set", "late_device", value)

    def swap(records):
        records[-2]["record"] = records[-3]["record"]

    with Liar(tmp_path / "liar", playground, swap) as liar:
        done = run("wardpostctl", "--socket", tmp_path / "liar", "audit", "search", "--limit", "1000")
        liar.shutdown()
    assert done.returncode == REFUSED and "modified" in done.stderr


@pytest.mark.full
def test_a_router_lists_the_shards_of_which_it_has_no_replica(make_playground):
    cluster = make_playground("--routers", "4", "--shards", "4", "--reactors", "1")
    cluster.ctl("cluster", "await-safe")
    names = fill(cluster, 40)
    socket = ("--socket", cluster.node("router-4")["socket"])
    assert len(cluster.admin("GET", "/v1/users?replica=any", node="router-4")["shards"]) < 4
    wait_until(lambda: len(cluster.ctl_json("team", "list", *socket)["teams"]) == 12, 30, "the teams")
    wait_until(lambda: len(cluster.ctl_json("user", "list", *socket)["users"]) == 40, 30, "the users")
    porters = pages(cluster, "user list", "users", "--limit", "6", "--search", "zoë porter", *socket)
    assert [row["user"] for row in porters] == [name for name in names if int(name[1:]) % 2]


def test_users_and_teams_are_found_by_name_among_their_neighbours(playground):
    names = ["l", "lh" + "z" * 62, "li", "li-", "li.", "li0", "li_", "lia", "0"]
    for name in names:
        playground.ctl("user", "add", name)
    playground.ctl("team", "add", "li")
    assert [row["user"] for row in playground.ctl_json("user", "list", *names)["users"]] == names
    assert [row["team"] for row in playground.ctl_json("team", "list", "#LI")["teams"]] == ["li"]
    partial = playground.ctl("user", "list", "lh", "lia", check=66)
    assert '"lh" not found' in partial.stderr and "lia" in partial.stdout
    playground.ctl("user", "list", "li", "--search", "li", check=64)
