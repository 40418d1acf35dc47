"""A released cluster refuses a recall, and a released device is never said to have removed a message."""

from collections.abc import Callable

from conftest import wait_until

from .versions import CURRENT, V0_2, Cluster, Home, Version, only


@only(V0_2)
def test_a_recall_needs_the_upgrade_and_a_released_device_does_not_confirm(
    release: Version, released: Cluster, make_home: Callable[..., Home]
) -> None:
    ann, old = make_home(CURRENT, released.link("ann")), make_home(release, released.link("old"))
    kept = ann.send("old", "kept")["id"]
    wait_until(lambda: ann.states("@old") == ["delivered"], 30, "the delivery")
    assert "feature level 3" in ann.ask("recall", id=kept, error="feature-level")["message"]

    old.close()
    released.stop_all()
    released.start_all(CURRENT)
    released.upgrade()
    wait_until(lambda: not ann.wardpost("recall", kept, check=None).returncode, 60, "the new level")
    unseen = ann.send("old", "unseen")["id"]
    ann.send("old", "next")
    wait_until(lambda: ann.states("@old")[1:] == ["sent", "sent"], 60, "two queued messages")
    ann.ask("recall", id=unseen)

    def outcomes() -> list[str]:
        return [message["recalled"]["outcome"] for message in ann.chat("@old")[:2]]

    wait_until(lambda: outcomes() == ["unconfirmed", "undelivered"], 60, "the cluster's proof")
    old.start()
    wait_until(lambda: old.texts("@ann") == ["kept", "(This message was recalled.)", "next"], 60, "a marker")
    assert not any(message.get("missing") for message in old.chat("@ann"))
    old.ask("read", chat="@ann")
    wait_until(lambda: ann.states("@old")[2] == "read", 60, "the read marks")
    assert outcomes() == ["read", "undelivered"]
