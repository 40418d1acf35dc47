"""What senders, holders and operators are told when a role, or another address, reaches nobody."""

from collections.abc import Callable
from contextlib import closing

import pytest

from conftest import BIN, Playground, wait_until
from enrolled import Agent
from persons import Person, Terminal


@pytest.mark.full
def test_a_holder_who_cannot_be_woken_is_not_hidden(
    playground: Playground, people: Callable[..., Agent]
) -> None:
    ann, ben, cem = map(people, ("ann", "ben", "cem"))
    for words in ("user add dee", "role add cardio", "role eligible cardio ben cem dee"):
        playground.ctl(*words.split())
    nurse, holder = Person(ann.home), Person(ben.home)
    holder.wardpost("role", "cardio", "take")
    cem.ask("duty", off_duty=True)
    cem.stop()
    listed = "cem (is off duty and cannot be reached), dee (is not signed in)"
    wait_until(lambda: listed in holder.wardpost("role", "cardio").stdout, 30, "the candidates")
    stat = ann.send("%cardio", "K 6.8", lane="stat")["id"]

    def warnings() -> dict[str, str | None]:
        reached = ann.ask("message", id=stat)["message"]["people"]
        return {each["person"]: each.get("warning") for each in reached}

    wait_until(lambda: ann.states("%cardio") == ["delivered"], 30, "the STAT on his phone")

    # A person is asked. A script is warned, and goes on.
    give = f"{BIN}/wardpost role cardio give dee"
    with closing(Terminal(ben.home, holder.environment, 100, 24, give)) as window:
        assert "! dee is not signed in" in window.shows("Hand it over anyway? [y/N]")
        window.keys("Enter")
        window.shows("the role was not handed over")
    assert "cannot be reached" in holder.wardpost("role", "cardio", "give", "cem").stderr

    wait_until(lambda: warnings() == {"ben": None, "cem": "unreachable"}, 30, "the new warning")
    sent = nurse.wardpost("send", "%cardio", "bed 4", "--wait", "--timeout", "10", check=None).stderr
    assert "cem's phone is offline and cannot be woken" in sent
    assert "cem gets this for %cardio, but is off duty" in sent
    with closing(Terminal(ann.home, nurse.environment, 120, 24, f"{BIN}/wardpost chat %cardio")) as window:
        window.shows("cem is off duty and cannot be reached")
    assigned = playground.ctl_json("role", "assign", "cardio", "cem", "--until", "1h")
    assert "can be woken" in assigned["warnings"][0]
    later = playground.ctl_json("role", "assign", "cardio", "cem", "--from", "1h", "--until", "1h")
    assert "warnings" not in later
    locked = playground.ctl_json("device", "lock", "cem/phone")
    assert locked["warnings"] == [
        "role cardio needs a new holder in place of cem (no usable device)",
        "role cardio needs a new holder for the later shifts of cem (1) (no usable device)"]
    wait_until(lambda: warnings()["cem"] == "locked", 30, "the warning of the lock")


def test_a_removal_names_what_loses_its_target(playground: Playground) -> None:
    for words in (
        "user add ann", "user add ben", "team add icu", "team member add icu ben", "role add cardio",
        "role add lead", "role escalate cardio %lead #icu", "role assign cardio ben --until 1h",
        "user cover ann %lead", "alias add 4711 %lead", "alias add * #icu", "policy set default_cover %lead",
    ):
        playground.ctl(*words.split())
    playground.ctl("role", "assign", "cardio", "ann", "--until", "1h", "--dry-run")
    playground.ctl("role", "assign", "cardoi", "ann", "--until", "1h", "--dry-run", check=66)
    lead = [
        "the policy default_cover is still %lead, so a STAT has no last resort",
        "user ann needs a new cover in place of %lead",
        "role cardio needs a new step in place of %lead",
        "alias 4711 needs a new target in place of %lead",
    ]
    icu = [
        "role cardio needs a new step in place of #icu",
        "the fallback alias * needs a new target in place of #icu",
    ]
    assert playground.ctl_json("role", "remove", "lead", "--dry-run") == {"dry_run": True, "warnings": lead}
    assert playground.ctl_json("role", "remove", "lead") == {"role": "lead", "warnings": lead}
    assert playground.ctl_json("user", "deactivate", "ben", "--dry-run")["warnings"] == [
        "role cardio needs a new holder in place of ben", *icu]  # He is the team's only member.
    assert "only its members may write" in playground.ctl("team", "senders", "icu", "members").stderr
    assert f"{icu[0]} (no members)" in playground.ctl("team", "member", "remove", "icu", "ben").stderr
    removed = playground.ctl("team", "remove", "icu")
    assert removed.stderr == "".join(f"wardpostctl: warning: {each}\n" for each in icu)
    assert playground.ctl_json("role", "remove", "cardio") == {"role": "cardio"}
