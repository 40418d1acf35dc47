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


def photos_on(doctor, page):
    if not doctor.ask("search", text="ECG strips")["messages"]:
        return 0
    shown = doctor.ask("page", id=page)
    return sum("photo" in message for message in [shown["page"], *shown["replies"]])


def test_a_roles_new_holder_gets_every_photo_after_a_restart(playground, people):
    maya, omar, priya = people("maya"), people("omar"), people("priya")
    playground.ctl("role", "add", "cardio")
    playground.ctl("role", "eligible", "cardio", "omar", "priya")
    playground.ctl("role", "assign", "cardio", "omar", "--until", "2h")
    await_plan(maya, "%cardio", "priya")
    page = maya.send("%cardio", "Bed 9: ECG strips", lane="urgent", photo=PHOTO)["id"]
    for _ in range(7):
        maya.ask("send", page=page, text="", photo=PHOTO, manner="normal")
    wait_until(lambda: photos_on(omar, page) == 8, 60, "the first holder's photos")
    for agent in maya, omar:  # Only the cluster can pass the photos on.
        agent.stop()
    playground.restart("router-1")
    playground.await_ready()
    playground.ctl("role", "assign", "cardio", "priya", "--until", "2h")
    wait_until(lambda: photos_on(priya, page) == 8, 60, "the new holder's photos")


def test_photos_that_do_not_fit_into_one_act_follow_a_forward(people):
    maya, omar, priya = people("maya"), people("omar"), people("priya")
    page = maya.send("omar", "Bed 9: ECG strips", lane="urgent", photo=PHOTO)["id"]
    for _ in range(2):
        maya.ask("send", page=page, text="", photo=PHOTO, manner="normal")
    wait_until(lambda: photos_on(omar, page) == 3, 60, "the photos")
    omar.ask("forward", id=page, to="priya", text="Yours")
    wait_until(lambda: photos_on(priya, page) == 3, 60, "the forwarded photos")


def test_a_photo_on_a_page_with_a_photo_asks_the_new_holder(playground, people):
    maya, omar, priya = people("maya"), people("omar"), people("priya")
    playground.ctl("role", "add", "cardio")
    playground.ctl("role", "assign", "cardio", "omar", "--until", "2h")
    page = maya.send("%cardio", "Bed 9: ECG strips", lane="urgent", photo=PHOTO)["id"]
    wait_until(lambda: photos_on(omar, page) == 1, 60, "the page")
    omar.ask("finish", id=page, text="Normal")
    wait_until(lambda: maya.ask("page", id=page)["replies"], 60, "the answer")
    playground.ctl("role", "assign", "cardio", "priya", "--until", "2h")
    maya.ask("send", page=page, text="And this one?", photo=PHOTO, manner="normal")
    wait_until(lambda: photos_on(priya, page) == 2, 60, "both photos")
