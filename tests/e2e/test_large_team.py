"""A team with more devices than one sealing has key parts for: its messages leave in parts (docs/developer/device.md, "Large teams")."""
import pytest

from conftest import wait_until
from crowd import crowd, team_of
from rawdevice import unpack
from traffic import take_all

MEMBERS = 270  # each with one device; a part has at most 256


def received(playground, device, count):
    """(wp-id, devices that there are key parts for) of the first `count` messages, and of any others that wait for it."""
    with device.connect() as connection:
        first = [connection.take(timeout=60) for _ in range(count)]
        return [(message.user("wp-id"), [unpack(part)[1][0].decode() for part in unpack(message.payload)[1]])
                for message in first + take_all(playground, device.username, connection, quiet_s=1)]


@pytest.mark.full
def test_everybody_in_a_large_team_gets_it_once(playground, people):
    members = crowd(playground, [f"m{i:03}" for i in range(MEMBERS)])
    ann, bob, zoe = people("ann"), people("bob"), people("zoe")
    team_of(playground, "all", ["ann", "bob", "zoe", *members])
    ann.online()
    first = ann.send("#all", "one")["id"]
    wait_until(lambda: bob.texts("#all") == zoe.texts("#all") == ["one"], 60, "both ends of the team have it")
    wait_until(lambda: ann.chat("#all")[0]["reach"]["delivered"] == 2, 20, "the sender to know of both")

    # Somebody leaves, and somebody has a device that the sender has not heard of.
    playground.ctl("team", "member", "remove", "all", "m123")
    desk = people("bob", "desk")
    desk.online()
    second = ann.send("#all", "two")["id"]
    wait_until(lambda: desk.texts("#all") == ["two"], 60, "the new device has it")
    wait_until(lambda: bob.texts("#all") == zoe.texts("#all") == ["one", "two"], 60, "the others have it")
    some = ["m000", "m123", "m200", *(f"m{i}" for i in range(245, MEMBERS, 4))]
    for user in some:
        whole = [(identifier, [members[user].username]) for identifier in (first, second)]
        expected = whole[:1] if user == "m123" else whole
        assert received(playground, members[user], len(expected)) == expected, user
    wait_until(lambda: ann.chat("#all")[0]["reach"] == {"all": MEMBERS + 2, "delivered": 2 + len(some), "read": 0, "failed": 0},
               20, "the sender to know who has it")
