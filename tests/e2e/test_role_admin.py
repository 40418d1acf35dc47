"""On-call roles as operators see them. test_machine_role.c has their rules."""
import json
import os

import pytest

from conftest import SLOW, wait_until
from rawdevice import ask, enrolled_phone, pack, unpack
from rawmqtt import Device

USAGE, REFUSED, NOT_FOUND = 64, 65, 66
YEAR_2100_MS, SHIFT_MS = 4102444800000, 8 * 3600000


def test_the_verbs_set_up_a_role_and_refuse_what_is_wrong(shared, unique):
    role, omar, priya, icu = (unique(name) for name in ("cardio", "omar", "priya", "icu"))
    shared.add_user(omar)
    shared.add_user(priya)
    lab = shared.add_person(unique("lab"))[0].split("/")[0]
    shared.ctl("team", "add", icu)
    shared.ctl("role", "add", role, "--name", " Cardiology  on call", "--phone", "4711", "--warn", "0")
    shared.ctl("role", "escalate", f"%{role}", f"{priya}:3m", icu)
    shared.ctl("role", "eligible", role, omar, priya)
    berlin = {**os.environ, "TZ": "CET-1CEST,M3.5.0,M10.5.0/3"}
    done = shared.ctl("role", "assign", role, omar, "--from", "2100-01-01 01:00", "--until", "13:00",
                      env=berlin)
    assert "from 2100-01-01 01:00 CET until 2100-01-01 13:00 CET" in done.stdout
    assert "2100-01-01 01:00 CET  2100-01-01 13:00 CET" in shared.ctl("role", "show", role, env=berlin).stdout
    for status, told, words in (
            (REFUSED, "already exists", ["add", role]),
            (USAGE, "not a valid role name", ["add", "on call"]),
            (USAGE, "--phone", ["set", role, "--phone", "call me"]),
            (NOT_FOUND, "not found", ["show", "nobody"]),
            (NOT_FOUND, "not found", ["assign", role, "nobody", "--until", "1h"]),
            (REFUSED, "is an integration", ["assign", role, lab, "--until", "1h"]),
            (USAGE, "requires --until", ["assign", role, omar]),
            (USAGE, "invalid --until", ["assign", role, omar, "--until", "2100-02-30T08:00Z"]),
            (USAGE, "in the future", ["assign", role, omar, "--until", "2020-01-01"]),
            (USAGE, "at most 5 steps", ["escalate", role, *"abcdef"]),
            (USAGE, "invalid delay", ["escalate", role, f"{omar}:2h"]),
            (NOT_FOUND, "not found", ["escalate", role, "%nobody"]),
            (REFUSED, "another user, team or role", ["escalate", role, f"%{role}"]),
            (NOT_FOUND, "no such override", ["unassign", role, "2"])):
        assert told in shared.ctl("role", *words, check=status).stderr

    year = [{"user": (omar, priya)[i % 2], "from_ms": YEAR_2100_MS + i * SHIFT_MS,
             "until_ms": YEAR_2100_MS + (i + 1) * SHIFT_MS} for i in range(3 * 366)]
    shared.admin("POST", f"/v1/roles/{role}/shifts",
                 {"from_ms": YEAR_2100_MS, "until_ms": year[-1]["until_ms"], "shifts": year})
    shown = shared.ctl_json("role", "show", role)
    assert (shown["name"], shown["phone"], shown["holder"]) == ("Cardiology on call", "4711", None)
    assert shown["steps"] == [{"to": priya, "delay_s": 180}, {"to": f"#{icu}", "delay_s": None}]
    assert shown["shifts"] == year
    assert shown["timeline"][0] == {**year[0], "until_ms": YEAR_2100_MS + 12 * 3600000}
    assert f"May take it: {omar} {priya}" in shared.ctl("role", "show", role).stdout
    shared.ctl("role", "unassign", role, "1")
    assert shared.ctl_json("role", "show", role)["timeline"] == year
    assert f"{priya}:180s #{icu}" in shared.ctl("role", "list").stdout
    assert f"role {role} needs a new step" in shared.ctl("user", "deactivate", priya).stderr
    wait_until(lambda: shared.ctl_json("role", "show", role)["timeline"][1]["user"] is None)
    assert f"{priya}:180s(left) #{icu}\n" in shared.ctl("role", "show", role).stdout
    shared.ctl("team", "remove", icu)
    assert f"#{icu}(removed)" in shared.ctl("role", "show", role).stdout
    assert shared.ctl_json("role", "show", role)["steps"][1]["removed"]
    shared.ctl("role", "remove", role)
    assert role not in [row["role"] for row in shared.ctl_json("role", "list")["roles"]]
    audited = shared.ctl("audit", "search", "--object", role, "--json").stdout
    assert f"{role}/steps to={priya},#{icu} delays_s=180,0" in audited


@pytest.mark.full
def test_alarms_and_a_hand_over_reach_every_router(make_playground):
    playground = make_playground("--routers", "3")
    omar, priya = enrolled_phone(playground, "omar"), enrolled_phone(playground, "priya")

    def raised(alarm, gauge):
        for node in "router-1", "router-2", "router-3":
            wait_until(lambda: [(row["alarm"], row["subject"])
                                for row in playground.admin("GET", "/v1/cluster", node=node)["alarms"]
                                if row["alarm"].startswith("role-")] == [(alarm, "cardio")], 30)
            wait_until(lambda: len(playground.admin("GET", "/v1/roles", node=node)["roles"]) == 1, 30)
        wait_until(lambda: sum(playground.metric(f"router-{i}", f"wardpost_router_roles_{gauge}")
                               for i in (1, 2, 3)) == 1, 30)

    playground.ctl("role", "add", "cardio")
    raised("role-vacant", "vacant")
    playground.ctl("role", "assign", "cardio", "omar", "--until", "8h")
    playground.ctl("role", "eligible", "cardio", "priya")
    raised("role-gap", "gap_ahead")
    with priya.connect() as connection:
        _, answer = ask(connection, "role", pack((1, "cardio"), (2, "priya")))
        assert unpack(unpack(answer.payload)[1][0])[30] == [b"priya"]
        connection.subscribe()
        notice = connection.take(timeout=30 * SLOW)
        assert (notice.user("wp-notice"), notice.user("wp-notice-role")) == ("role", "cardio")
    with omar.connect() as connection:
        assert ask(connection, "role", pack((1, "cardio"), (2, "omar")))[1].user("wp-error") == "denied"
    playground.ctl("role", "set", "cardio", "--warn", "1")
    playground.ctl("device", "lock", "priya/phone")
    raised("role-unreachable", "unreachable")


def test_a_page_to_a_vacant_role_goes_on_and_its_sender_learns_what_was_seen(playground):
    omar = enrolled_phone(playground, "omar")  # It has no prekey, so it gets no key part.
    playground.ctl("role", "add", "cardio")
    with Device(playground.endpoint(), *playground.add_person("lab")) as lab, omar.connect() as phone:
        def send(lane):
            answer = lab.publish("cardio", "potassium 6.8", topic=f"wp/v1/role/cardio/{lane}")
            assert answer.code == 0
            return answer.user("wp-id")

        def hear():
            return {key: value for key, value in json.loads(lab.take(timeout=30 * SLOW).payload).items()
                    if key not in ("id", "time")}

        lab.subscribe("wp/v1/notices/#")
        lab.subscribe("wp/v1/receipts/#")
        phone.subscribe()
        routine = send("routine")
        assert hear() == {"role": "cardio", "state": "refused", "error": "vacant"}
        assert "nobody could get it" in playground.ctl("message", "trace", routine).stdout
        playground.ctl("role", "escalate", "cardio", "omar:1h")
        message = send("stat")
        assert sorted([hear(), hear()], key=lambda notice: notice["state"]) == [
            {"person": "omar", "state": "covered"}, {"role": "cardio", "state": "overdue"}]
        assert phone.take(timeout=30 * SLOW).user("wp-notice-id") == message
        ask(phone, "acknowledge", pack((1, bytes.fromhex(message.replace("-", ""))), (2, "lab")))
        assert hear() == {"person": "omar", "state": "acknowledged", "by": "cover", "unread": True}
    assert "text not seen" in playground.ctl("message", "trace", message).stdout
    assert [row["id"] for row in playground.ctl_json("message", "list", "--state", "overdue")] == [message]
    assert not playground.ctl("role", "eligible", "cardio", "omar").stderr
    playground.ctl("device", "lock", "omar/phone")
    assert "no usable device" in playground.ctl("role", "assign", "cardio", "omar", "--until", "1h").stderr
