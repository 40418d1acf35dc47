"""Photos through a real cluster with its default limits, and in the terminal."""
from conftest import wait_until
from enrolled import await_plan, found_in
from persons import Person
from photos import CANARY, JPEG, PHOTO


def test_a_photo_reaches_devices_and_teams_and_can_be_saved(playground, people, tmp_path):
    ann, bob, tablet = people("ann"), people("bob"), people("bob", "tablet")
    playground.ctl("team", "add", "icu")
    playground.ctl("team", "member", "add", "icu", "ann", "bob")
    ann.send("bob", "left heel", photo=PHOTO, width=24, height=16)
    ann.send("#icu", "", photo=PHOTO, lane="stat")
    for device, chat in (bob, "@ann"), (bob, "#icu"), (tablet, "@ann"), (tablet, "#icu"):
        wait_until(lambda: device.chat(chat), 30, "the photo")  # noqa: B023
        [message] = device.chat(chat)
        assert message["photo"] == {"type": "image/jpeg", "bytes": 300_000, "width": 24, "height": 16}
        assert device.ask("photo", key=message["key"])["data"] == PHOTO
    assert found_in(tmp_path, CANARY.decode()) == found_in(playground.dir, CANARY.decode()) == []

    terminal, key, saved = Person(bob.home), str(bob.chat("@ann")[0]["key"]), tmp_path / "heel.jpg"
    shown = terminal.wardpost("history", "ann").stdout
    assert f"[photo; to save it: wardpost photo {key} FILE] left heel" in shown
    terminal.wardpost("photo", key, saved)
    assert saved.read_bytes() == JPEG
    assert saved.stat().st_mode & 0o077 == 0
    assert "already exists" in terminal.wardpost("photo", key, saved, check=74).stderr
    assert "no photo 99" in terminal.wardpost("photo", "99", tmp_path / "other.jpg", check=66).stderr


def test_a_roles_new_holder_gets_every_photo_after_a_restart(playground, people):
    maya, omar, priya = people("maya"), people("omar"), people("priya")
    playground.ctl("role", "add", "cardio")
    playground.ctl("role", "eligible", "cardio", "omar", "priya")
    playground.ctl("role", "assign", "cardio", "omar", "--until", "2h")
    await_plan(maya, "%cardio", "priya")
    page = maya.send("%cardio", "Bed 9: ECG strips", lane="urgent", photo=PHOTO)["id"]
    for _ in range(7):
        maya.ask("send", page=page, text="", photo=PHOTO, manner="normal")

    def has_all(doctor):
        if not doctor.ask("search", text="ECG strips")["messages"]:
            return False
        shown = doctor.ask("page", id=page)
        return sum("photo" in message for message in [shown["page"], *shown["replies"]]) == 8

    wait_until(lambda: has_all(omar), 60, "the first holder's photos")
    for agent in maya, omar:  # Only the cluster can pass the photos on.
        agent.stop()
    playground.restart("router-1")
    playground.await_ready()
    playground.ctl("role", "assign", "cardio", "priya", "--until", "2h")
    wait_until(lambda: has_all(priya), 60, "the new holder's photos")
