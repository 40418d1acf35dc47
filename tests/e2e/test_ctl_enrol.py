"""wardpostctl enrol and device lock: what an administrator does for people, against a real cluster and real devices."""
import base64
import fcntl
import hashlib
import os
import pty
import re
import struct
import subprocess
import termios

import pytest

from conftest import BIN, run, wait_until

REFUSED, NOT_FOUND, TEMPORARY, DENIED = 65, 66, 75, 77


@pytest.fixture
def phone(tmp_path, shared):
    """A device of a person in a home of its own: phone(USER, WORDS...) runs `wardpost` there."""
    homes = {}

    def do(user, *words, check=0):
        home = homes.setdefault(user, tmp_path / str(len(homes)))
        return run("wardpost", "--home", home, *words, check=check)

    yield do
    for home in homes.values():
        run("wardpost", "--home", home, "stop", check=None)


def link_of(cluster, user, *options):
    answer = cluster.ctl_json("enrol", user, *options)
    assert answer["user"] == user and answer["link"].startswith("wardpost://enrol/")
    return answer["link"]


def test_a_person_enrols_and_shows_as_one(shared, unique, phone):
    name = unique("anna")
    phone(name, "enrol", link_of(shared, name), "--device", "phone")
    listed = shared.ctl_json("device", "list", name)
    assert listed["kind"] == "person" and listed["devices"][0]["locked"] is False
    assert "person" in shared.ctl("device", "list", name).stdout
    done = shared.ctl("device", "add", f"{name}/old", check=REFUSED)
    assert "is a person" in done.stderr


def test_a_link_works_once(shared, unique, phone):
    name = unique("anna")
    link = link_of(shared, name)
    phone(name, "enrol", link, "--device", "phone")
    done = phone("thief", "enrol", link, "--device", "tablet", check=None)
    assert done.returncode != 0 and "already been used" in done.stderr


def test_a_link_with_another_root_is_refused_recorded_and_not_used_up(shared, unique, phone):
    name = unique("anna")
    link = link_of(shared, name)
    prefix, packed = "wardpost://enrol/", bytearray(base64.urlsafe_b64decode(link.removeprefix("wardpost://enrol/") + "=="))
    packed[30] ^= 1  # in the root key
    packed[-8:] = hashlib.blake2b(packed[:-8], digest_size=32).digest()[:8]
    changed = prefix + base64.urlsafe_b64encode(packed).decode().rstrip("=")
    done = phone("victim", "enrol", changed, "--device", "phone", check=DENIED)
    assert "a different authority" in done.stderr
    wait_until(lambda: [row["outcome"] for row in shared.ctl_json("audit", "show") if row["object"] == f"{name}/phone"] == ["untrusted"])
    phone(name, "enrol", link, "--device", "phone")


def test_over_tls_too(shared, unique, phone):
    name = unique("anna")
    assert phone(name, "enrol", link_of(shared, name, "--tls"), "--device", "phone").stderr == ""


def test_an_integration_is_no_person(shared, unique):
    name = unique("pump")
    shared.add_user(name)
    shared.add_device(f"{name}/p1")
    done = shared.ctl("enrol", name, check=REFUSED)
    assert "integration" in done.stderr and "wardpost://" not in done.stdout


def test_a_lock_is_in_effect_when_it_returns(shared, unique, phone):
    name = unique("anna")
    phone(name, "enrol", link_of(shared, name), "--device", "phone")
    phone(name, "status")  # an agent runs and connects
    told = shared.ctl("device", "lock", f"{name}/phone").stdout
    assert "in effect" in told and ": confirmed by the device" in told
    row = shared.ctl_json("device", "list", name)["devices"][0]
    assert row["locked"] and row["in_effect"] and row["confirmed_ms"] and not row["attached"]
    assert shared.ctl_json("device", "unlock", f"{name}/phone") == {"device": f"{name}/phone", "locked": False}
    assert not shared.ctl_json("device", "list", name)["devices"][0]["locked"]
    shared.ctl("device", "lock", f"{name}/none", check=NOT_FOUND)


@pytest.mark.full
def test_a_lock_that_the_device_has_not_heard_of(shared, unique, phone):
    name = unique("anna")
    phone(name, "enrol", link_of(shared, name), "--device", "phone")
    phone(name, "stop")
    assert "not yet confirmed by the device" in shared.ctl("device", "lock", f"{name}/phone").stdout
    assert shared.ctl("device", "list", name).stdout.splitlines()[1].split()[2:5] == ["in", "effect", "-"]
    phone(name, "status", check=None)  # its agent starts, connects, closes its store and says so
    wait_until(lambda: shared.ctl_json("device", "list", name)["devices"][0]["confirmed_ms"], what="the confirmation")


def test_a_revoked_device_is_refused(shared, unique, phone):
    name = unique("anna")
    link = link_of(shared, name)
    phone(name, "enrol", link, "--device", "phone")
    shared.ctl("device", "revoke", f"{name}/phone")
    assert shared.ctl_json("device", "list", name)["devices"] == []
    assert phone("thief", "enrol", link, "--device", "phone", check=None).returncode != 0


def in_terminal(words, lines, columns):
    """What a program prints on a terminal of that size, and what it says on stderr."""
    master, slave = pty.openpty()
    fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", lines, columns, 0, 0))
    done = subprocess.Popen([str(word) for word in words], stdout=slave, stderr=subprocess.PIPE)
    os.close(slave)
    out = b""
    while True:
        try:
            piece = os.read(master, 65536)
        except OSError:  # the other end is closed
            break
        if not piece:
            break
        out += piece
    os.close(master)
    errors = done.stderr.read().decode()
    assert done.wait(timeout=30) == 0
    return out.decode().replace("\r\n", "\n"), errors


def modules(text):
    """The QR code as rows of dark modules, without its margin."""
    rows = []
    for line in re.findall(r"\033\[40;97m([█▀▄ ]+)\033\[0m", text):
        rows += [[c in " ▄" for c in line], [c in " ▀" for c in line]]
    return [row[2:-2] for row in rows[2:]][:len(rows[0]) - 4]


def test_the_code_for_cameras_fits_the_window_or_says_what_it_needs(shared, unique):
    words = [BIN / "wardpostctl", "--dir", shared.dir, "enrol", unique("a"), "--qr"]
    text, errors = in_terminal(words, 60, 100)
    code = modules(text)
    assert errors == "" and len(code) == len(code[0]) and len(code) % 4 == 1
    finder = ["#######", "#.....#", "#.###.#", "#.###.#", "#.###.#", "#.....#", "#######"]
    for y, x in ((0, 0), (0, len(code) - 7), (len(code) - 7, 0)):
        assert ["".join("#" if dark else "." for dark in row[x:x + 7]) for row in code[y:y + 7]] == finder
    text, errors = in_terminal(words, 20, 80)
    assert "enlarge it" in errors and "█" not in text and "wardpost://enrol/" in text
