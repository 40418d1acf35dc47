"""The archive of response times outlasts the upgrade."""
import json

from conftest import wait_until
from paging import Pager

from .versions import CURRENT, V0_5, restricted, stored_since

FIGURES = ("total", "rows", "histogram", "excluded", "unfinished", "gaps")
DAY_MS = 86400_000


def report_of_copy(version, folder, check=0):
    done = version.run("wardpostctl", "report", "--archive", folder / "copy", "--json", check=check)
    return json.loads(done.stdout)


def store_an_archive(left):
    """One STAT each was taken in a role, taken in a team and closed by its sender."""
    left.cluster = cluster = left.make_cluster(left.release)
    ann, ben = (left.make_home(left.release, cluster.link(user)) for user in ("ann", "ben"))
    for words in ("policy set stat_deadline_s 3600", "team add icu", "team member add icu ann ben",
                  "role add cardio", "role assign cardio ben --until 12h"):
        cluster.ctl(*words.split())
    with Pager(cluster, *cluster.add_person("lab")) as lab:
        assert lab.page("K 6.8", "%cardio", lane="stat").code == 0
    ann.send("#icu", "bed 4", lane="stat")
    closed = ann.send("ben", "bed 5", lane="stat")
    for text in ("K 6.8", "bed 4"):
        ben.ask("take", key=ben.read(text))
    ben.await_text("bed 5")
    ann.ask("close", key=closed["key"])
    wanted = {"stats": 3, "acknowledged": 2, "settled_by_sender": 1}
    wait_until(lambda: cluster.ctl_json("report")["total"].items() >= wanted.items(), 60, "the outcomes")
    cluster.ctl("report", "archive", "--out", left.folder / "copy")
    left.report = report_of_copy(left.release, left.folder)
    for home in ann, ben:
        home.stop()
    cluster.stop_all()


@stored_since(V0_5)
def test_the_archive_and_its_copy_give_the_same_figures(left):
    """The traces have expired, so the router has only its files."""
    left.by(store_an_archive, "archive")
    cluster, before = left.cluster, {name: left.report[name] for name in FIGURES}
    period = {name: left.report[name] for name in ("since_ms", "until_ms")}
    assert before["total"]["stats"] == len(before["rows"]) == 3 and before["gaps"] == []
    assert restricted(report_of_copy(CURRENT, left.folder), before) == before

    left.shift_clock(10 * DAY_MS)
    cluster.start_all(CURRENT)
    wait_until(lambda: not cluster.admin("POST", "/v1/messages", {})["messages"], 60, "the traces' expiry")

    assert restricted(cluster.admin("POST", "/v1/report", period), before) == before
    assert cluster.ctl_json("report", "archive", "--out", left.folder / "copy")["files_set_aside"] == 0
    assert restricted(cluster.admin("POST", "/v1/report", period), before) == before
    updated = report_of_copy(CURRENT, left.folder, check=65)  # The days without a run are a gap.
    assert restricted(updated["rows"], before["rows"]) == before["rows"]
