"""A user leaves and the name is reused; a non-member pages a team."""
import json

import pytest

from conftest import wait_until
from persons import Person, enrol  # noqa: F401
from rawmqtt import Device


def history(person, other):
    return [json.loads(line) for line in person.wardpost("history", other, "-o", "json").stdout.splitlines()]


def test_the_next_holder_of_a_name_gets_nothing_of_the_leaver(shared, enrol, unique, tmp_path):  # noqa: F811
    ann, bob, team = unique("ann"), unique("bob"), unique("icu")
    sender, leaver = enrol(ann, "phone"), enrol(bob, "phone")
    shared.ctl("team", "add", team)
    shared.ctl("team", "member", "add", team, ann, bob)
    leaver.wardpost("stop")
    link = shared.ctl_json("enrol", bob)["link"]
    sender.wardpost("send", bob, "for the leaver")
    sender.wardpost("send", f"#{team}", "for the old team")
    wait_until(lambda: all(history(sender, to)[0]["state"] != "waiting" for to in (bob, f"#{team}")), 30,
               "acceptance")

    shared.ctl("user", "deactivate", bob)
    wait_until(lambda: [history(sender, to)[0]["state"] for to in (bob, f"#{team}")] == ["refused"] * 2,
               what="a receipt for each waiting message")
    states = {row["user"]: row["state"] for row in shared.ctl_json("user", "list")["users"]}
    assert (states[ann], states[bob]) == ("active", "deactivated")
    assert "deactivated" in shared.ctl("team", "member", "add", team, bob).stderr
    for words in (["enrol", bob], ["user", "add", bob], ["device", "add", f"{bob}/pump"]):
        assert "--reuse" in shared.ctl(*words, check=65).stderr
    assert "is active" in shared.ctl("enrol", ann, "--reuse", check=65).stderr

    shared.ctl("enrol", bob, "--reuse")
    assert Person(tmp_path / "late").wardpost("enrol", link, "--device", "late", check=None).returncode != 0
    assert shared.ctl_json("team", "member", "list", team)["members"] == [ann]
    successor = enrol(bob, "tablet")
    assert "someone else" in sender.wardpost("send", bob, "still for the leaver", "--wait", check=65).stderr
    sender.wardpost("send", bob, "welcome", "--wait")
    assert [message["text"] for message in history(successor, ann)] == ["welcome"]


@pytest.mark.full
def test_a_non_member_pages_an_open_team(shared, enrol, unique):  # noqa: F811
    ann, bob, typo, team = unique("ann"), unique("bob"), unique("typo"), unique("code")
    nurse, doctor = enrol(ann, "phone"), enrol(bob, "phone")
    shared.ctl("team", "add", team)
    warnings = shared.ctl("team", "member", "add", team, bob, typo).stderr
    assert f'"{typo}" is not a user' in warnings and bob not in warnings
    shared.ctl("team", "member", "remove", team, typo)
    assert nurse.wardpost("send", f"#{team}", "too early", "--wait", check=None).returncode != 0

    shared.ctl("team", "senders", team, "anyone")
    nurse.wardpost("send", f"#{team}", "bed 4", "--lane", "stat", "--wait")
    assert [person["person"] for person in history(nurse, f"#{team}")[-1]["people"]] == [bob]
    [page] = history(doctor, f"#{team}")
    assert (page["text"], page["sealing"], page["non_member"]) == ("bed 4", "device", True)
    handover = doctor.wardpost("send", f"#{team}", "handover", check=None)
    assert f"{ann} is outside this team and did not get this" in handover.stderr
    assert f"also goes to {ann}" in doctor.wardpost("send", f"#{team}", "coming", "--reply", "--wait").stderr
    wait_until(lambda: [each["text"] for each in history(nurse, f"#{team}")][-2:] == ["bed 4", "coming"], 30,
               "the reply")

    lab = unique("lab")
    engine = Device(shared.endpoint(), *shared.add_person(lab))
    assert engine.publish(team, b"potassium 7.1", topic=f"wp/v1/team/{team}").code == 0
    wait_until(lambda: len(history(doctor, f"#{team}")) == 4, what="the integration's page")
    alarm = history(doctor, f"#{team}")[-1]
    assert (alarm["from"], alarm["text"], alarm["sealing"]) == (lab, "potassium 7.1", "gateway")

    shared.ctl("team", "senders", team, "members")
    assert engine.publish(team, b"too late", topic=f"wp/v1/team/{team}").user("wp-error") == "denied"
    engine.close()
    assert nurse.wardpost("send", f"#{team}", "too late", "--wait", check=None).returncode != 0
