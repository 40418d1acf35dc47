"""Files, links and piped text as editors, shells and mail programs leave them."""
import json
import shutil
import subprocess
import textwrap

import pytest

from conftest import BIN, SLOW, run, wait_until
from enrolled import enrol
from persons import Person
from rawmqtt import Device

BOM = b"\xef\xbb\xbf"
SAVED = {
    "windows": lambda text: BOM + text.replace("\n", " \t\r\n").encode() + b"\r\n",
    "utf-16": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
}


def resave(path, form):
    path.write_bytes(SAVED[form](path.read_text()))


def wardpost(home, *words, data=b"", check=0, **environment):
    """Runs `wardpost` with bytes on its standard input."""
    done = subprocess.run([BIN / "wardpost", *words], input=data, capture_output=True, timeout=30 * SLOW,
                          env={**Person(home).environment, **environment}, check=False)
    assert done.returncode == check, done
    return done.stdout.decode(), done.stderr.decode()


@pytest.fixture
def home(tmp_path):
    """A home directory whose agent is stopped after the test."""
    yield tmp_path / "home"
    run("wardpost", "stop", "--home", tmp_path / "home")


@pytest.fixture
def ann(shared, unique, home):
    """An enrolled home whose agent is not running."""
    enrol(shared, home, unique("ann")).stop()
    return home


@pytest.mark.full
@pytest.mark.parametrize("form", SAVED)
def test_a_cluster_runs_on_resaved_files(make_playground, home, form):
    playground = make_playground(start=False)
    info = playground.dir / "playground.json"
    for pattern in ("*.key", "*.pem", "*.yaml"):
        for path in playground.dir.rglob(pattern):
            resave(path, form)
    playground.up()
    username, _ = playground.add_person("lab")
    playground.add_person("pump")
    resave(playground.dir / "devices" / username, form)
    resave(info, form)
    playground.wardpost(username, "--tls", "send", "pump", "hello")
    wardpost(home, "enrol", playground.ctl_json("enrol", "ann")["link"])
    playground.ctl("device", "certificate", "lab/engine", cwd=home.parent)
    export = home.parent / "audit.json"
    export.write_text(playground.ctl("audit", "export").stdout)
    resave(export, form)
    playground.ctl("audit", "compare", export)


def test_a_chain_concatenated_from_windows_files_is_read_whole(make_playground, tmp_path):
    playground = make_playground(start=False)
    parts = [(playground.dir / name).read_text() for name in ("gateway-1/tls.pem", "ca.pem")]
    parts[0] = parts[0].replace(parts[1], "")
    written = []
    for chain in ("".join(parts).encode(), b"".join(map(SAVED["windows"], parts))):
        (tmp_path / "chain.pem").write_bytes(chain)
        playground.ctl("ca", "gateways", "127.0.0.1:1", "--certificate", tmp_path / "chain.pem")
        written.append((playground.dir / "authority/gateways.json").read_text())
    assert written[0] == written[1]


@pytest.mark.parametrize("word, allowed", [("True", True), ("FALSE", False)])
def test_booleans_in_any_letter_case(make_playground, word, allowed):
    playground = make_playground(settings={"router-1": {"cluster.plain_integrations": word}})
    values = {row["policy"]: row["value"] for row in playground.ctl_json("policy", "list")["policies"]}
    assert values["plain_integrations"] == ("allow" if allowed else "refuse")


@pytest.mark.parametrize("way", ["piped", "utf-16", "words"])
def test_a_link_from_a_mail_enrols(shared, unique, home, way):
    user = unique("ann")
    link = shared.ctl_json("enrol", user)["link"]
    lines = textwrap.wrap(f"<{link}>.", 60, break_on_hyphens=False)
    mail = "".join(f"> {line}\n" for line in ["Your link:", "", *lines, "Regards"])
    if way == "words":
        said, _ = wardpost(home, "enrol", "--", *lines)
    else:
        said, _ = wardpost(home, "enrol", "-", data=SAVED["windows" if way == "piped" else way](mail))
    assert f"registered to {user}" in said


def test_piped_text_is_sent_without_what_the_editor_added(ann):
    for form in SAVED.values():
        _, warned = wardpost(ann, "send", "nobody", "--wait", data=form("250 µg\n\n  at 14:00\n"), check=65)
        assert "Windows-1252" not in warned
    assert "Windows-1252" in wardpost(ann, "send", "nobody", "--wait", data=b"250 \xb5g\r\n", check=65)[1]
    wardpost(ann, "send", "nobody", "-", "first", "item", "--wait", data=b"not this", check=65)
    said, _ = wardpost(ann, "history", "nobody", "-o", "json")
    texts = [json.loads(line)["text"] for line in said.splitlines()]
    assert texts == ["250 µg\n\n  at 14:00"] * 2 + ["250 µg", "- first item"]


def test_an_integration_sends_its_bytes_without_only_the_final_line_end(shared, unique):
    sender, receiver = (shared.add_person(unique(name)) for name in ("lab", "pump"))
    rows = [(b"one \r\ntwo", b"\r\n"), (BOM + b"one", b"\n"), (b"MSH|a \rPID|b\r", b"\n"), (b"MSH|a\r", b""),
            (b"\vMSH|a\x1c\r", b"\n"), (BOM + b"\x02\xff\r", b"\n"), (bytes(range(256)) + b"\r", b"")]
    for body, end in rows:
        wardpost(shared.dir, "--dir", shared.dir, "--as", sender[0], "send", receiver[0].split("/")[0],
                 data=body + end)
    with Device(shared.endpoint(), *receiver) as device:
        device.subscribe()
        assert [device.take().payload for _ in rows] == [body for body, _ in rows]


def test_a_pin_file_from_windows_holds_the_pin_that_is_typed(ann):
    script = {"WARDPOST_PIN_FD": "0"}
    wardpost(ann, "pin", data=BOM + b" \r\n", check=64, **script)
    wardpost(ann, "pin", data=BOM + b"2468 \r\n", **script)
    for close, pin in (("lock", b"2468\n"), ("stop", BOM + b"2468\r\n")):
        wardpost(ann, close)
        wardpost(ann, "chats", data=pin, **script)


@pytest.mark.full
def test_a_pin_that_really_ends_in_cr_still_unlocks(shared, unique, home):
    agent = enrol(shared, home, unique("ann"))
    agent.ask("pin", old="", new="2468\r")
    agent.stop()
    wardpost(home, "chats", data=b"2468\r\n", WARDPOST_PIN_FD="0")
    wardpost(home, "pin", data=b"2468\r\n1357\r\n", WARDPOST_PIN_FD="0")


@pytest.mark.full
@pytest.mark.parametrize("pin", ["2468", "2468 "])
def test_a_pin_with_a_trailing_blank_is_one_attempt(shared, unique, home, pin):
    """The cluster locks the device at the tenth wrong PIN."""
    agent = enrol(shared, home, unique("ann"))
    agent.ask("pin", old="", new=pin)
    agent.stop()
    for _ in range(9):
        wardpost(home, "chats", data=b"1357 \n", check=77, WARDPOST_PIN_FD="0")
        wardpost(home, "stop")
    wardpost(home, "chats", data=b"2468 \n", WARDPOST_PIN_FD="0")


# -- nothing fails silently


@pytest.mark.full
@pytest.mark.parametrize("script, mode, key, words", [
    (None, 0, "alert", "No such file"),
    (b"#!/bin/sh\n", 0o600, "alert", "chmod +x"),
    (b"#!/bin/sh\r\n", 0o700, "alert", "CRLF"),
    (b"#!/nonexistent/sh\n", 0o700, "alert", "interpreter"),
    (b"#!/bin/sh\n", 0o700, "alarm", 'unknown setting "alarm"')])
def test_a_broken_alert_setting_is_reported_at_start_and_by_status(ann, script, mode, key, words):
    program = ann / "ring"
    if script:
        program.write_bytes(script)
        program.chmod(mode)
    (ann / "settings").write_text(json.dumps({key: str(program)}))
    assert words in wardpost(ann, "chats")[1]
    assert words not in wardpost(ann, "chats")[1]
    assert words in wardpost(ann, "status")[0]
    assert words in json.loads(wardpost(ann, "status", "-o", "json")[0])["warnings"][0]
    assert "event=settings_warning" in (ann / "agent.log").read_text()


@pytest.mark.full
def test_status_reports_settings_that_are_not_in_effect_and_an_alert_that_failed(shared, unique, home):
    user = unique("ann")
    enrol(shared, home, user).stop()
    assert "warning" not in wardpost(home, "status")[0]
    (home / "settings").write_text("{")
    assert "cannot start again" in wardpost(home, "status")[0]
    (home / "settings").write_bytes(SAVED["windows"](json.dumps({"alert": shutil.which("false")}) + "\n"))
    assert "settings have changed" in wardpost(home, "status")[0]
    wardpost(home, "stop")
    assert "warning" not in wardpost(home, "status")[0]
    shared.wardpost(shared.add_person(unique("lab"))[0], "send", user, "K 6.9", "--lane", "stat")
    wait_until(lambda: "last ran: exit status 1" in wardpost(home, "status")[0], 20, "the warning")


def test_a_nul_byte_is_refused_at_once(ann):
    for words in (["send", "bob"], ["search", "-"]):
        for data in (b"bed 4 calls\0", b"K 6.1\0mmol/L"):
            assert "NUL byte" in wardpost(ann, *words, data=data, check=64)[1]


@pytest.mark.parametrize("text", ["-5 base excess", "-ok", "--- urgent", "-he is awake"])
def test_text_that_begins_with_a_dash_gets_a_hint(tmp_path, text):
    assert "wardpost send bob -- " in wardpost(tmp_path, "send", "bob", text, check=64)[1]
    assert "wardpost search -- " in wardpost(tmp_path, "search", text, check=64)[1]
    assert "no device is enrolled" in wardpost(tmp_path, "send", "bob", "--", text, check=78)[1]


@pytest.mark.full
def test_history_and_search_return_the_whole_count(shared, unique, home):
    """The agent puts at most 1,000 messages or 2 MiB of text into one answer."""
    agent = enrol(shared, home, unique("ann"))
    texts = [f"note {number} " + "x" * (60000 if number > 1060 else 1) for number in range(1100)]
    for text in texts:
        agent.send("nobody", text)
    for words in (["history", "nobody"], ["search", "note"]):
        for count in (1090, 5000):
            said, _ = wardpost(home, *words, "--count", str(count), "-o", "json")
            assert [json.loads(line)["text"] for line in said.splitlines()] == texts[-count:]
    agent.stop()
