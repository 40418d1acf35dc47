"""A photo reaches a team through a cluster of 0.1.0. The terminal saves it; that of 0.1.0 says it came."""
import base64
import os

from conftest import wait_until
from enrolled import found_in

from .versions import CURRENT, V0_1, only

HEADERS = bytes.fromhex("ffd8 ffc0000b 08 0300 0400 01011100 ffda0008 010100003f00")
CANARY = b"canary pixels"
PHOTO = (HEADERS + CANARY).ljust(299_998, b"x") + b"\xff\xd9"


@only(V0_1)
def test_the_largest_photo_reaches_old_and_new_devices(released, make_home, tmp_path):
    ann, bob = (make_home(CURRENT, released.link(user)) for user in ("ann", "bob"))
    old = make_home(V0_1, released.link("old"))
    released.ctl("team", "add", "icu")
    released.ctl("team", "member", "add", "icu", "ann", "bob", "old")
    ann.ask("send", team="icu", photo=base64.b64encode(PHOTO).decode(), width=1024, height=768, text="bed 4")
    wait_until(lambda: bob.texts("#icu") and old.texts("#icu"), 30, "the photo")

    assert "(This message has a photo that cannot be displayed here.) bed 4" in old.wardpost("inbox").stdout
    message, = bob.json("history", "--team", "icu")
    assert message["photo"] == {"type": "image/jpeg", "bytes": len(PHOTO), "width": 1024, "height": 768}
    key = str(message["key"])
    assert f"wardpost photo {key} FILE] bed 4" in bob.wardpost("history", "--team", "icu").stdout
    for folder in (released.dir, ann.home, bob.home, old.home):
        assert found_in(folder, CANARY.decode()) == []

    saved = tmp_path / "saved.jpg"
    bob.wardpost("photo", key, saved)
    assert saved.read_bytes() == PHOTO and os.stat(saved).st_mode & 0o777 == 0o600
    assert "already exists" in bob.wardpost("photo", key, saved, check=74).stderr
    bob.wardpost("delete", "--team", "icu", "--yes")
    assert "there is no photo" in bob.wardpost("photo", key, tmp_path / "gone.jpg", check=None).stderr
