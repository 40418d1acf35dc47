"""The current commands answer pages through an agent that has kept running since before the upgrade."""

from collections.abc import Callable

from conftest import wait_until

from .versions import CURRENT, V0_4, Cluster, Home, Version, only


@only(V0_4)
def test_a_stat_is_taken_answered_and_done(
    release: Version, make_cluster: Callable[..., Cluster], make_home: Callable[..., Home]
) -> None:
    cluster = make_cluster(CURRENT)
    ann, bob = make_home(CURRENT, cluster.link("ann")), make_home(release, cluster.link("bob"))
    bob.version = CURRENT
    assert "earlier release" not in ann.wardpost("send", "bob", "hello", "--wait").stderr
    page = ann.send("bob", "bed 4", lane="stat")
    wait_until(lambda: "STAT bed 4" in bob.wardpost("ack").stdout, 60, "the STAT")

    assert "run: wardpost stop" in bob.wardpost("chat", check=75).stderr
    assert "earlier release" in bob.wardpost("chats").stderr
    assert bob.json("ack", page["id"])[0]["taken"]
    bob.wardpost("send", "--reply-to", page["id"], "coming", "--wait")
    assert ann.chat("@bob")[-1]["page_key"] == page["key"]
    bob.wardpost("done", page["id"])
    wait_until(lambda: "[Done]" in ann.wardpost("status", page["id"]).stdout, 60, "Done")
