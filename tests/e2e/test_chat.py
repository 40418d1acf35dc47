"""`wardpost chat` in a real terminal (tmux): what stands on the screen, and that the terminal is as before when it ends."""
import os
import signal
import time

import pytest

from conftest import BIN, wait_until
from persons import Home, Terminal


@pytest.fixture
def home(tmp_path):
    now = int(time.time() * 1000)
    older = [{"chat": "@carl", "text": f"number {i}", "time": now - 86400000, "state": "read"} for i in range(200)]
    made = Home(tmp_path / "home", messages=[{"text": "bed 4 needs you", "lane": "stat"}, *older], contacts=[{"user": "bob"}])
    yield made
    made.close()


@pytest.fixture
def terminal(home, tmp_path):
    opened = []

    def make(words="chat", columns=80, rows=24, **environment):
        opened.append(Terminal(tmp_path, {**home.environment, **environment}, columns, rows, f"{BIN}/wardpost {words}"))
        return opened[-1]

    yield make
    for one in opened:
        one.close()


def test_read_and_write(home, terminal):
    screen = terminal("chat bob")
    shown = screen.shows("bed 4 needs you")
    assert " STAT  bed 4 needs you" in shown and "online" in shown.splitlines()[0]
    screen.keys("-l", "I come, äöü 日本")
    screen.keys("Enter")
    screen.shows("you I come, äöü 日本  ✓✓ Delivered")
    home.arrives("thank you \x1b[2J\x1b[31m", chat="@bob")
    screen.shows("thank you ␛[2J␛[31m")
    wait_until(lambda: home.ask(do="state")["unread"] == 1, what="all but the page is read")
    home.is_now(online=False, why="no gateway answers")
    screen.keys("-l", "still there?")
    screen.keys("Enter")
    screen.shows("1 message queued\n No gateway answers. If it is urgent, call.")
    screen.shows("still there?  Sending")
    screen.keys("C-c")
    screen.shows("ended 0")
    assert "bed 4" not in screen.screen()  # nothing is left behind


def test_quitting_warns_of_an_unsent_page(home, terminal):
    home.is_now(online=False, waiting_pages=1)
    screen = terminal(columns=120)
    screen.shows("you are offline")
    screen.keys("q")
    assert "a page or answer has not been sent yet. If it is urgent, call." in screen.shows("ended 0")


def test_nothing_is_left_on_a_terminal_with_one_screen(home, tmp_path):
    screen = Terminal(tmp_path, home.environment, 80, 24, f"TERM=vt100 {BIN}/wardpost chat bob")
    try:
        screen.shows("bed 4 needs you")
        home.wardpost("lock")
        assert "bed 4" not in screen.shows("ended 0")
    finally:
        screen.close()


def test_list_scrolling_and_a_new_size(home, terminal):
    screen = terminal("")  # with a device and a terminal, `wardpost` alone is enough
    assert screen.shows("number 199").splitlines()[5].startswith("     carl")  # An older page is first.
    screen.keys("Down", "Enter")
    screen.shows("number 199")
    for _ in range(12):
        screen.keys("PPage")
    screen.shows("number 0\n")
    screen.tmux("resize-window", "-x", "40", "-y", "12")
    wait_until(lambda: len(screen.screen().splitlines()) == 12 and "routine>" in screen.screen(), what="the smaller screen")
    screen.keys("Escape")
    screen.shows("/ search  d delete  q quit")
    screen.keys("q")
    screen.shows("ended 0")


@pytest.mark.parametrize("name,end", [("bob", "ended 0"), ("flooded", "ended 75")])
def test_what_is_sent_right_before_the_end_leaves_or_its_writer_is_told(home, terminal, name, end):
    screen = terminal(f"chat {name}")
    screen.shows("routine>")
    home.agent.send_signal(signal.SIGSTOP)
    screen.keys("a", "Enter")
    time.sleep(0.5)  # the chat waits for the answer, and then takes all keys at once
    screen.keys("b", "Enter", "C-c")
    home.agent.send_signal(signal.SIGCONT)
    shown = screen.shows(end)
    assert ("wardpost: the last message to flooded was not sent: too many messages wait" in shown) == (name == "flooded")
    assert [m["text"] for m in home.ask(do="messages", chat=f"@{name}")["messages"] if m["mine"]] == ["a", "b"] * (name == "bob")


def test_a_refused_message_that_stays_behind_is_told(home, terminal):
    screen = terminal("chat flooded")
    screen.shows("routine>")
    screen.keys("a", "Enter")
    screen.shows("not sent to flooded: too many messages wait")
    screen.keys("C-c")
    assert "wardpost: the last message to flooded was not sent: too many messages wait" in screen.shows("ended 75")


def test_the_size_is_that_of_the_terminal_whatever_the_environment_says(terminal):
    screen = terminal("chat bob", columns=60, rows=15, COLUMNS="80", LINES="24")
    assert "routine>" in screen.shows("routine>").splitlines()[13]
    screen.tmux("resize-window", "-x", "100", "-y", "40")
    wait_until(lambda: "routine>" in "".join(screen.screen().splitlines()[38:39]), 20, "a larger screen")


def test_a_machine_gets_what_is_not_encrypted_after_a_word_of_the_person(home, terminal):
    screen = terminal("chat pump", columns=60, rows=15)
    screen.shows("routine>")
    screen.keys("-l", "slower")
    screen.keys("Enter")
    screen.shows("slower  ✗ Not delivered: call")
    screen.shows("Ctrl-Y send unencrypted from now on")
    screen.keys("C-y")
    screen.shows("slower  ✓✓ Delivered  not encrypted")


def test_send_and_delete_ask_who_sits_in_front_of_them(home, terminal):
    screen = terminal("send pump slower; wardpost delete bob", PATH=f"{BIN}:{os.environ['PATH']}")
    screen.shows("Send this and future messages to them unencrypted? [y/N]")
    screen.keys("y", "Enter")
    screen.shows("✓✓ Delivered  pump")
    screen.shows("Permanently delete the conversation with bob from this device? [y/N]")
    screen.keys("Enter")
    screen.shows("nothing was deleted")
    assert home.ask(do="messages", chat="@bob")["messages"]


def test_a_device_that_was_stopped_stays_stopped(home, terminal):
    """The chat says so and starts no other agent."""
    screen = terminal("chat bob")
    screen.shows("bed 4 needs you")
    home.wardpost("stop")
    assert "the background agent was stopped; to continue, run: wardpost chat" in screen.shows("ended 0")
    assert not (home.path / "agent.sock").exists()


def test_a_conversation_is_deleted_after_a_question(home, terminal):
    screen = terminal("chat")
    screen.shows("number 199")
    screen.keys("Down", "d")
    screen.shows("Ctrl-Y delete chat with carl")
    screen.keys("Escape")
    screen.shows("Enter open  n new")
    screen.keys("d", "C-y")
    wait_until(lambda: "number 199" not in screen.screen(), what="the conversation is gone")
    screen.shows("bed 4 needs you")
    assert home.ask(do="messages", chat="@carl")["messages"] == []


def test_a_paste_is_one_message(home, terminal):
    screen = terminal("chat bob")
    screen.shows("routine>")
    screen.tmux("set-buffer", "first line\nsecond line")
    screen.tmux("paste-buffer", "-p")
    screen.shows("second line")
    assert home.ask(do="messages", chat="@bob")["messages"][-1]["text"] == "bed 4 needs you"
    screen.keys("Enter")
    wait_until(lambda: home.ask(do="messages", chat="@bob")["messages"][-1]["text"] == "first line\nsecond line", what="the message")


@pytest.mark.parametrize("environment", [{"NO_COLOR": "1"}, {"LC_ALL": "C", "LANG": "C"}])
def test_stat_stands_out_without_colours_and_umlauts_without_a_locale(home, terminal, environment):
    home.arrives("für später", chat="@bob")
    screen = terminal("chat bob", **environment)
    screen.shows("für später")
    row = next(line for line in screen.screen("-e").splitlines() if "STAT" in line)
    assert "\x1b[1m\x1b[7m" in row or "\x1b[1;7m" in row or "\x1b[7m" in row
    assert ("\x1b[31m" in row) == ("NO_COLOR" not in environment)


def test_the_agent_that_goes_away_is_told(home, terminal):
    screen = terminal("chat bob")
    screen.shows("bed 4 needs you")
    os.remove(home.path / "identity")  # so that none can be started in its place
    home.close()
    screen.shows("the background agent stopped")
    screen.shows("ended 69")


def test_the_pin_is_asked_for_and_not_shown(tmp_path):
    home = Home(tmp_path / "home", pin="1234", messages=[{"text": "a secret"}])
    screen = Terminal(tmp_path, home.environment, 80, 24, f"{BIN}/wardpost inbox")
    try:
        screen.shows("PIN:")
        screen.keys("-l", "0000")
        screen.keys("Enter")
        screen.shows("wrong PIN")
        # The prompt discards what was typed before it.
        wait_until(lambda: screen.screen().splitlines().count("PIN:") == 2, 20, "the second prompt")
        screen.keys("-l", "12x")
        screen.keys("BSpace")
        screen.keys("-l", "34")
        screen.keys("Enter")
        shown = screen.shows("ended 0")
        assert "a secret" in shown
        assert [line for line in shown.splitlines() if line.startswith("PIN:")] == ["PIN:", "PIN:"]
    finally:
        screen.close()
        home.close()


@pytest.mark.full
@pytest.mark.parametrize("keys", [[], ["C-c"], ["C-z"]])
def test_done_is_sent_after_a_wait_or_when_the_screen_goes(home, terminal, keys):
    screen = terminal()
    screen.shows("Taken by you")
    screen.keys("Enter")
    screen.shows("Ctrl-T done")
    screen.keys("C-t", *keys)
    wait_until(lambda: not home.ask(do="overview")["pages"], 20, "the page is finished")
