"""wardpost-check as an operator calls it, on histories that this file writes: the format is the one that any driver can write."""
import json

import pytest

from conftest import run
from history import ANSWER, CONNECTED, DELIVERY, END, FAILED, HEAD, MEMBER, SUBMIT, record

pytestmark = pytest.mark.full
ANNA, SENDERS = 0, (10, 11)
KINDS = ("lost", "invented", "repeated", "out_of_order", "leaked", "late")


def write(path, records):
    """Records are (time_us, kind, client, message, value)."""
    path.write_bytes(HEAD + b"".join(record(time_us, kind, client, message, bytes([message] * 16), value=value)
                                     for time_us, kind, client, message, value in records))
    return path


def sender(path, client, messages):
    """One device that sends these to Anna and hears that they are accepted."""
    rows = []
    for message in messages:
        rows += [(1000 * message, SUBMIT, client, message, 600), (1000 * message + 300, ANSWER, client, message, 0)]
    return write(path, [(0, CONNECTED, client, 0, 0), *rows])


def anna(path, messages):
    rows = [(100000 + place, DELIVERY, ANNA, message, 0) for place, message in enumerate(messages)]
    return write(path, [(0, MEMBER, ANNA, 0, 0), (0, CONNECTED, ANNA, 0, 0), *rows, (200000, END, 0, 0, 0)])


def check(*files, status):
    return json.loads(run("wardpost-check", "--json", *files, check=status).stdout)


def test_files_of_several_drivers_are_read_together(tmp_path):
    files = [sender(tmp_path / "a", SENDERS[0], (1, 3, 5)), sender(tmp_path / "b", SENDERS[1], (2, 4)),
             anna(tmp_path / "anna", (1, 2, 4, 3, 5))]
    answer = check(*files, status=0)
    assert answer["clean"] and answer["accepted"] == answer["delivered"] == 5 and answer["records"] == 20
    assert "every promise was kept" in run("wardpost-check", *files, check=0).stdout


def test_broken_promises_are_told_with_their_ids(tmp_path):
    sent = sender(tmp_path / "a", SENDERS[0], range(1, 10))
    answer = check(sent, anna(tmp_path / "anna", (2, 1, 7, 7, 50)), status=1)
    assert {kind: answer[kind] for kind in KINDS} == {
        "lost": 6, "invented": 1, "repeated": 1, "out_of_order": 1, "leaked": 0, "late": 0}
    lost = [row for row in answer["breaches"] if row["kind"] == "lost"]
    assert [row["message"] for row in lost] == [3, 4, 5, 6, 8, 9]
    assert lost[0]["id"] == "03030303-0303-0303-0303-030303030303" and lost[0]["to"] == "device 0"
    table = run("wardpost-check", "--show", "2", sent, tmp_path / "anna", check=1).stdout
    assert "and 4 more" in table and "PROMISES WERE BROKEN" in table


def refused(path, client, message):
    path.write_bytes(HEAD + record(10, SUBMIT, client, message) + record(20, ANSWER, client, message, outcome=FAILED))
    return path


def test_refusals_are_part_of_the_verdict(tmp_path):
    no = refused(tmp_path / "no", SENDERS[1], 9)
    answer = check(no, anna(tmp_path / "nothing", ()), status=69)
    assert (answer["verdict"], answer["clean"], answer["refused"]) == ("nothing-accepted", True, 1)
    files = [no, sender(tmp_path / "a", SENDERS[0], (1, 2)), anna(tmp_path / "anna", (1, 2))]
    table = run("wardpost-check", *files, check=0).stdout
    assert "1 of 3 messages FAILED" in table and "every promise" not in table
    assert "1 refused permanently, 0 refused temporarily or unanswered" in table


def test_files_that_cannot_be_judged(tmp_path):
    sent = sender(tmp_path / "a", SENDERS[0], (1, 2))
    assert "has no end" in run("wardpost-check", sent, check=65).stdout
    assert "contradicts" in run("wardpost-check", sent, sent, check=65).stderr  # each message is sent twice
    (tmp_path / "text").write_text("no history at all, but long enough for one")
    assert "is no history" in run("wardpost-check", tmp_path / "text", check=65).stderr
    assert "No such file" in run("wardpost-check", tmp_path / "none", check=66).stderr
    assert "a file is missing" in run("wardpost-check", check=64).stderr
    assert "no number" in run("wardpost-check", "--show", "many", sent, check=64).stderr
    assert "Example:" in run("wardpost-check", "--help", check=0).stdout
