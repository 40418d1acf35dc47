"""The verbs of `wardpost` with an enrolled device, against an agent with a fixed story: what people see, exit codes, JSON, PINs."""
import contextlib
import json
import re
import signal
import subprocess

import pytest

from conftest import BIN, run, wait_until
from persons import Home, Terminal

MESSAGES = [
    {"text": "take the night shift?", "state": "read"},
    {"text": "yes", "mine": True, "state": "read"},
    {"text": "bed 4: \x1b[2Jheart rate\n38", "lane": "stat"},
    {"chat": "#icu", "from": "dora", "text": "late", "sealing": "gateway"},
    {"text": "look at the ECG"},
]


@pytest.fixture
def home(tmp_path):
    made = Home(tmp_path / "home", messages=MESSAGES, contacts=[{"user": "bob"}, {"user": "dora", "changed": True}])
    yield made
    made.close()


def rows(done):
    return [json.loads(line) for line in done.stdout.splitlines()]


def test_inbox_shows_what_is_new_once_and_in_order(home):
    lines = home.wardpost("inbox").stdout.splitlines()
    assert [re.sub(r"^[-\d]+ [\d:]+  ", "", line) for line in lines] == [
        "bob: STAT bed 4: ␛[2Jheart rate", "    38  [Taken by you]", "dora to #icu: late  [automated message]", "bob: look at the ECG"]
    assert home.wardpost("inbox").stderr == "no new messages\n"
    assert home.ask(do="state")["unread"] == 0


def test_inbox_waits_for_a_stalled_cluster(tmp_path):
    with contextlib.closing(Home(tmp_path / "home", stalls=1, waiting=[{"text": "bed 4"}])) as home:
        assert "bed 4" in home.wardpost("inbox").stdout


def test_send_says_why_no_member_of_a_team_got_it(home):
    said = home.wardpost("send", "#unenrolled", "bed 4", check=None).stderr
    assert "✗ Not delivered: call. It did not reach ann." in said
    assert "is overdue" in said


def test_what_cannot_be_opened_is_shown_once_and_again_when_it_can(home):
    home.wardpost("inbox")
    home.arrives("", chat="@carl", state="unreadable", new=True)
    assert "carl: (this message could not be decrypted" in home.wardpost("inbox").stdout
    assert home.wardpost("inbox").stderr == "no new messages\n"
    home.arrives("", chat="@carl", state="unreadable", new=True)
    listener = subprocess.Popen([BIN / "wardpost", "listen", "--count", "2"], env=home.environment, stdout=subprocess.PIPE, text=True)
    assert "could not be decrypted" in listener.stdout.readline()
    key = home.ask(do="messages", chat="@carl")["messages"][-1]["key"]
    home.arrives("sent again", key=key, state="new")
    assert "sent again" in listener.stdout.readline()
    listener.terminate()
    assert listener.wait(timeout=20) == 0


def test_a_forged_message_is_marked_and_its_replacement_is_shown(home):
    home.wardpost("inbox")
    home.arrives("give 10 mg", chat="@carl", sealing="plain", unauthenticated=True,
                 caution={"code": "check", "text": "Check with the sender"})
    assert "(Check with the sender) give 10 mg" in home.wardpost("chats").stdout
    listener = subprocess.Popen([BIN / "wardpost", "listen", "--count", "2"], env=home.environment, stdout=subprocess.PIPE, text=True)
    assert "give 10 mg  [Check with the sender]  [not encrypted]" in listener.stdout.readline()
    key = home.ask(do="messages", chat="@carl")["messages"][-1]["key"]
    home.arrives("give 1 mg", key=key, state="new", sealing="device", unauthenticated=False, replaced=True)
    home.arrives("the end")
    assert "give 1 mg  [Check with the sender]" in listener.stdout.readline()
    assert listener.wait(timeout=20) == 0


def test_listen_shows_a_page_again_when_it_has_reached_nobody(home):
    home.wardpost("inbox")
    home.arrives("K 3.6", chat="@carl")
    listener = subprocess.Popen([BIN / "wardpost", "listen", "--count", "2"], env=home.environment, stdout=subprocess.PIPE, text=True)
    assert "K 3.6" in listener.stdout.readline()
    key = home.ask(do="messages", chat="@carl")["messages"][-1]["key"]
    home.arrives("K 3.6", key=key, state="new", unreached=True)
    home.arrives("the end")
    assert "K 3.6" in listener.stdout.readline()
    assert listener.wait(timeout=20) == 0


def test_inbox_leaves_what_came_meanwhile(home):
    """`read` says up to which message, so that one that was not shown stays new."""
    home.ask(do="read", chat="@bob", until=3)
    assert [row["text"] for row in rows(home.wardpost("inbox", "-o", "json"))] == ["late", "look at the ECG"]


def test_send_says_how_far_the_message_came(home):
    assert home.wardpost("send", "bob", "hello", "there").stdout.startswith("✓✓ Delivered  bob  ")
    assert home.wardpost("send", "--team", "icu", "hello", "--lane", "stat", "-o", "json").stdout.startswith('{"key":')
    sent = home.ask(do="messages", chat="#icu")["messages"][-1]
    assert (sent["text"], sent["lane"], sent["mine"]) == ("hello", "stat", True)
    done = home.wardpost("send", "nobody", "hello", check=65)
    assert done.stderr == "wardpost: ✗ Not delivered: call. no such recipient\n"


def test_what_would_leave_unencrypted_is_kept_until_somebody_agrees(home):
    done = home.wardpost("send", "pump", "slower", check=65)
    assert "pump cannot read encrypted messages" in done.stderr and "add --plain" in done.stderr
    home.wardpost("send", "pump", "slower", "--plain")
    assert home.wardpost("send", "pump", "faster").stdout.startswith("✓✓ Delivered  pump")


def test_names_may_be_typed_with_capitals(home):
    home.wardpost("send", "Bob", "hello")
    home.wardpost("send", "--team", "ICU", "hello")
    assert [home.ask(do="messages", chat=chat)["messages"][-1]["text"] for chat in ("@bob", "#icu")] == ["hello", "hello"]


def test_send_reads_a_pipe(home):
    home.wardpost("send", "bob", text="from a pipe\nwith two lines\n")
    assert home.ask(do="messages", chat="@bob")["messages"][-1]["text"] == "from a pipe\nwith two lines"


def test_send_without_a_connection_keeps_the_message(home):
    home.is_now(online=False, why="no gateway answers", since=0)
    assert home.wardpost("send", "bob", "hello").stdout == (
        "queued for bob; it will be sent automatically\noffline, 1 message queued\nNo gateway answers. If it is urgent, call.\n")
    done = home.wardpost("send", "bob", "hello", "--wait", "--timeout", "1", check=69)
    assert done.stderr.startswith("offline, 2 messages queued\nNo gateway answers. If it is urgent, call.\n"
                                  "Waiting for a connection. If you press Ctrl-C, the message stays queued.")
    number = re.search(r"wardpost status (\S+)", done.stderr).group(1)
    assert "you to bob: hello  [Sending]" in home.wardpost("status", number).stdout


def test_inbox_without_a_connection_says_that_there_may_be_more(home):
    home.is_now(online=False, why="no gateway answers", since=0)
    for _ in range(2):
        assert home.wardpost("inbox").stderr.endswith(
            "offline\nNo gateway answers. If it is urgent, call.\nNew messages will arrive when this device reconnects.\n")


def test_listen_shows_old_and_new_and_marks_them_as_read(home):
    listener = subprocess.Popen([BIN / "wardpost", "listen", "-o", "json"], env=home.environment, stdout=subprocess.PIPE, text=True)
    texts = [json.loads(listener.stdout.readline())["text"] for _ in range(3)]
    home.arrives("one more", chat="@carl")
    texts.append(json.loads(listener.stdout.readline())["text"])
    assert texts == [MESSAGES[2]["text"], "late", "look at the ECG", "one more"]
    wait_until(lambda: home.ask(do="state")["unread"] == 0, what="everything is read")
    listener.send_signal(signal.SIGINT)
    assert listener.wait(timeout=20) == 0
    home.arrives("and the last", chat="@carl")
    assert "and the last" in home.wardpost("listen", "--count", "1").stdout


def test_chats_history_and_search(home):
    assert re.match(r"Pages\n +1 new  bob .* STAT bed 4.*\n +\[Taken by you\] .*\nChats\n +1 new  bob  +\d\d:\d\d +look at the ECG\n +1 new  #icu ", home.wardpost("chats").stdout)
    assert len(rows(home.wardpost("history", "bob", "--count", "2", "-o", "json"))) == 2
    assert "dora to #icu: late" in home.wardpost("history", "--team", "icu").stdout
    assert [row["text"] for row in rows(home.wardpost("search", "ecg", "-o", "json"))] == ["look at the ECG"]
    assert home.wardpost("search", "unheard", check=66).stderr == "no messages found\n"
    home.wardpost("history", "zoe", check=66)
    home.wardpost("send", "nobody", "hello", check=65)
    assert "✗ you: hello" in home.wardpost("chats").stdout


def test_a_conversation_is_deleted_when_somebody_means_it(home):
    assert "add --yes" in home.wardpost("delete", "bob", check=64).stderr
    assert home.wardpost("delete", "bob", "--yes").stdout == "deleted\n"
    home.wardpost("history", "bob", check=66)
    assert "dora to #icu: late" in home.wardpost("history", "--team", "icu").stdout


def test_verify_compares_a_number(home):
    assert re.search(r"dora .*safety number changed: run wardpost verify", home.wardpost("contacts").stdout)
    done = home.wardpost("verify", "dora")  # no terminal, nobody to ask: only shown
    assert "    12345 12345 12345 12345\n" * 3 in done.stdout and "verified" not in done.stdout
    assert "dora is verified." in home.wardpost("verify", "dora", "--yes").stdout
    assert rows(home.wardpost("verify", "dora", "-o", "json"))[0]["verified"] is True
    assert "Tell your administrator" in home.wardpost("verify", "dora", "--no").stdout
    assert "send a message first" in home.wardpost("verify", "zoe", check=66).stderr


def test_pin_is_set_changed_and_asked_for(home):
    assert "no PIN is set" in home.wardpost("status").stdout
    home.wardpost("pin", pins=["1234"])
    assert "must have a second line with the new PIN" in home.wardpost("pin", pins=["1234"], check=64).stderr
    home.wardpost("pin", pins=["0000", "5678"], check=77)
    home.wardpost("pin", pins=["1234", "5678"])
    home.wardpost("lock")
    assert "locked" in home.wardpost("status").stdout
    assert "WARDPOST_PIN_FD" in home.wardpost("inbox", check=77).stderr
    assert home.wardpost("inbox", pins=["0000"], check=77).stderr == "wardpost: wrong PIN\n"
    assert "look at the ECG" in home.wardpost("inbox", pins=["5678"]).stdout


def test_status_and_stop(home):
    assert home.wardpost("status").stdout.startswith("alice/laptop is online\n3 unread\n")
    assert rows(home.wardpost("status", "-o", "json"))[0]["unread"] == 3
    assert "there is no message" in home.wardpost("status", "0", check=66).stderr
    home.wardpost("stop")
    assert home.agent.wait(timeout=20) == 0
    assert home.wardpost("stop").stdout == "agent stopped; the next command starts it again\n"  # and starts none for that


@pytest.mark.parametrize("words, sentence", [
    (["snd", "bob"], "did you mean wardpost send?"),
    (["unlock"], "run wardpost inbox and enter your PIN"),
    (["send"], 'Example: wardpost send bob "bed 4 needs you" --lane stat'),
    (["inbox", "bob"], "Usage: wardpost inbox"),
    (["inbox", "--lane", "stat"], "inbox does not accept --lane"),
    (["send", "Zoë", "hi"], '"Zoë" is not a valid username'),
    (["send", "bob", "hi", "--lane", "soon"], "\"soon\": expected stat, urgent or routine"),
    (["receipts"], "specify a device with --as USER/DEVICE"),
    (["chats", "--as", "alice/phone"], "chats does not accept --as"),
    (["chat"], "chat needs a terminal"),
])
def test_wrong_input_says_what_to_do(home, words, sentence):
    assert sentence in home.wardpost(*words, check=64).stderr


def test_without_a_device_the_first_step_is_told(tmp_path):
    done = run("wardpost", "--home", tmp_path, "inbox", check=78)
    assert "ask your administrator for a link, then run: wardpost enrol LINK" in done.stderr


def test_help_has_each_verb_with_an_example():
    text = run("wardpost", "--help", check=0).stdout
    verbs = re.findall(r"^  ([a-z]+)\b.*\n {20,}(wardpost .*)$", text, re.MULTILINE)
    assert len(verbs) >= 14
    for verb, example in verbs:
        assert f" {verb}" in example
        assert run("wardpost", verb, "--help", check=0).stdout.startswith(f"Usage: wardpost {verb}")


def test_all_help_fits_80_columns():
    overview = run("wardpost", "--help", check=0).stdout
    verbs = re.findall(r"^  ([a-z]+) ", overview, re.MULTILINE)
    assert {"enrol", "send", "agent"} <= set(verbs)
    for text in [overview, *(run("wardpost", verb, "--help", check=0).stdout for verb in verbs)]:
        assert [line for line in text.splitlines() if len(line) > 80] == []


def test_send_fails_if_the_device_is_locked_while_the_message_is_queued(tmp_path):
    home = Home(tmp_path / "home", state={"online": False})
    try:
        command = [BIN / "wardpost", "send", "bob", "bed 4", "--wait"]
        with subprocess.Popen(command, env=home.environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as send:
            wait_until(lambda: home.ask(do="state")["waiting"], 20, "the message is queued")
            home.is_now(locked=True, refused="locked")
            said, complaint = send.communicate(timeout=20)
        assert (send.returncode, said) == (77, "")
        assert "not sent: this device is locked" in complaint
    finally:
        home.close()


def test_chats_marks_an_unread_urgent_message(tmp_path):
    home = Home(tmp_path / "home", messages=[{"text": "hold the next dose", "lane": "urgent"}, {"text": "thanks"}])
    try:
        assert "urgent hold the next dose" in home.wardpost("chats").stdout
    finally:
        home.close()


def test_history_is_in_the_agents_order_across_its_replies(tmp_path):
    messages = [*({"text": str(i), "order": 2 * i} for i in range(2100)), {"text": "late", "order": 1}]
    with contextlib.closing(Home(tmp_path / "home", messages=messages)) as home:
        texts = [row["text"] for row in rows(home.wardpost("history", "bob", "--count", "3000", "-o", "json"))]
        assert texts == ["0", "late", *map(str, range(1, 2100))]


def test_a_reply_names_its_page(home):
    home.wardpost("inbox")
    home.arrives("now 30", page_key=3)
    assert home.wardpost("inbox").stdout.startswith("┌ reply to the page: STAT bed 4")


def test_an_agent_of_another_release_is_reported_on_a_terminal_only(tmp_path):
    with contextlib.closing(Home(tmp_path / "home", release="0.6.0", messages=MESSAGES)) as home:
        done = home.wardpost("chats")
        assert "look at the ECG" in done.stdout and done.stderr == ""
        with contextlib.closing(Terminal(tmp_path, home.environment, 120, 30, f"{BIN}/wardpost chats")) as terminal:
            assert "run: wardpost stop" in terminal.shows("look at the ECG")
