"""The report of response times during a rolling upgrade."""
from conftest import wait_until
from crowd import crowd
from paging import Pager

from .versions import CURRENT, V0_3, only


@only(V0_3)
def test_the_report_waits_for_all_leaders_and_counts_older_pages(release, make_cluster):
    def await_report(text):
        wait_until(lambda: text in str(cluster.ctl("report", "--by", "sender", check=None)), 60, text)

    cluster = make_cluster(release, "--routers", "3")
    crowd(cluster, ["ann"])
    with Pager(cluster, *cluster.add_person("lab")) as lab:
        assert lab.page("bed 4", "ann", lane="stat").code == 0
    cluster.use(CURRENT)
    await_report("this router is too old")
    cluster.switch_node("router-1", CURRENT)
    cluster.ctl("shard", "transfer", "2", "router-2")
    await_report("the router that leads shard")
    for node in "router-2", "router-3":
        cluster.switch_node(node, CURRENT)
    await_report("system lab  1 ")
