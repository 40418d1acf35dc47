"""Groups with clients and clusters of release 0.2.0."""
from conftest import wait_until

from .versions import CURRENT, V0_2, only


def titles(home):
    return [each["title"] for each in home.ask("groups")["groups"]]


@only(V0_2)
def test_the_released_client_takes_part_as_in_a_team(release, make_cluster, make_home):
    cluster = make_cluster(CURRENT)
    old = make_home(release, cluster.link("old"))
    ann, bob = (make_home(CURRENT, cluster.link(user)) for user in ("ann", "bob"))
    for home in old, ann, bob:
        home.online()
    chat = ann.ask("group", action="create", name="Bed 4", users=["old"])["chat"]
    wait_until(lambda: old.texts(chat), 30, "the welcome")
    ann.ask("group", action="add", group=chat, users=["bob"])
    ann.wardpost("send", chat, "from ann", "--wait")
    old.wardpost("send", chat, "from old", "--wait")
    assert "from old" in ann.texts(chat)

    # A new phone asks the members for the name, which the released client passes over.
    tablet = make_home(CURRENT, cluster.link("bob"), device="tablet")
    wait_until(lambda: titles(tablet) == ["Bed 4"], 30, "the name")
    tablet.wardpost("send", chat, "from bob", "--wait")
    ann.ask("group", action="remove", group=chat, users=["old"])
    old.wardpost("send", chat, "too late", "--wait", check=65)
    assert [each["chat"] for each in old.json("chats")] == [chat]
    assert old.texts(chat) == [
        'I have added you to the group "Bed 4".', "from ann", "from old", "from bob", "too late"]
    assert not any(each.get("missing") or each.get("unauthenticated") for each in old.chat(chat))

    # After its upgrade, a device finds the groups that it was in.
    ann.ask("group", action="add", group=chat, users=["old"])
    wait_until(lambda: len(old.texts(chat)) == 6, 30, "the second welcome")
    old.stop()
    old.start(CURRENT)
    wait_until(lambda: titles(old) == ["Bed 4"], 60, "the name")


@only(V0_2)
def test_a_cluster_below_level_3_refuses(release, released, make_home):
    ann = make_home(CURRENT, released.link("ann"))
    released.add_user("bob")
    for version in release, CURRENT:
        if version is CURRENT:
            ann.stop()
            released.stop_all()
            released.start_all(CURRENT)
            ann.start()
        ann.online()
        refusal = ann.wardpost("group", "create", "Bed 4", "bob", check=65).stderr
        assert refusal == ("wardpost: groups are not available yet; "
                           "your administrator has to finish upgrading the service first\n")
