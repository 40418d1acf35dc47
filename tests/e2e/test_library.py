"""libwardpost as another program gets it: installed, found by pkg-config, with the example of its documentation."""
import os
import subprocess
import time
from contextlib import closing

import pytest

from conftest import BIN, BUILD, ROOT, run, wait_until
from library import library_program
from persons import Home

PRINT_ROLES = """
#include <stdio.h>
#include "client/lib/wardpost.h"

static void each(void *line, const struct wardpost_message *message)
{
    printf("%s [%s] %d\\n", message->text, wardpost_role(line), wardpost_acknowledged_unread(line));
}

int main(int argc, char **argv)
{
    struct wardpost *line;
    char why[256];
    return argc != 3 || wardpost_open(argv[1], &line, why, sizeof why) ||
           wardpost_history(line, argv[2], 0, 10, each, line);
}
"""


def test_the_example_answers_through_an_installed_library(playground, tmp_path):
    root = tmp_path / "usr"
    run("cmake", "--install", BUILD, "--prefix", root, check=0)
    found = {**os.environ, "PKG_CONFIG_PATH": str(root / "lib/pkgconfig")}
    flags = run("pkg-config", "--cflags", "--libs", "wardpost", check=0, env=found).stdout.split()
    example = (ROOT / "client/lib/example.c").read_text()
    assert "60000" in example
    (tmp_path / "pong.c").write_text(example.replace("60000", "10"))  # many quiet times go by before the ping
    run("cc", "-Wall", "-Wextra", "-Werror", "-std=c11", "-o", tmp_path / "pong", tmp_path / "pong.c", *flags, check=0)

    homes = {}
    for user in ("alice", "bob"):
        homes[user] = tmp_path / user
        link = playground.ctl_json("enrol", user)["link"]
        run("wardpost", "--home", homes[user], "enrol", link, "--device", "phone", check=0)
    environment = {**os.environ, "LD_LIBRARY_PATH": str(root / "lib"), "PATH": f"{BIN}:{os.environ['PATH']}"}
    pong = subprocess.Popen([tmp_path / "pong", homes["bob"]], env=environment, stderr=subprocess.PIPE, text=True)
    try:
        def answered():
            """A ping that arrives before the example watches gets no answer."""
            run("wardpost", "--home", homes["alice"], "send", "bob", "ping", check=0)
            return "pong" in run("wardpost", "--home", homes["alice"], "history", "bob", check=0).stdout
        wait_until(answered, 60, "the pong")
    finally:
        pong.terminate()
        pong.wait(10)
        for home in homes.values():
            run("wardpost", "--home", home, "stop")


LOOP = '''
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "client/lib/wardpost.h"

/* A loop that waits for its own input and for messages at once; each line of input is sent to alice. */
int main(int argc, char **argv)
{
    struct wardpost *line;
    struct wardpost_message message;
    char why[256], text[4096];
    if (wardpost_open(argv[argc - 1], &line, why, sizeof why) || wardpost_watch(line)) {
        return 1;
    }
    puts("ready");
    for (;;) {
        int error;
        while ((error = wardpost_next(line, 0, &message)) == 0) {
            if (!message.mine) {
                printf("%s\\n", message.text);
            }
        }
        if (strcmp(wardpost_word(error), "timeout") != 0) {
            printf("over: %s\\n", wardpost_word(error));
            return 0;
        }
        fflush(stdout);
        struct pollfd wait[2] = {{wardpost_fd(line), POLLIN, 0}, {0, POLLIN, 0}};
        if (poll(wait, 2, -1) < 0) {
            return 2;
        }
        if (wait[1].revents) {
            ssize_t size = read(0, text, sizeof text - 1);
            if (size <= 0) {
                return 3;
            }
            text[size] = 0; /* whole lines: each is written at once */
            for (char *one = strtok(text, "\\n"); one; one = strtok(NULL, "\\n")) {
                wardpost_send(line, &(struct wardpost_letter){.to = "alice", .text = one}, NULL);
            }
        }
    }
}'''


@pytest.mark.full
def test_a_loop_of_its_own_waits_for_messages_and_for_more(people, tmp_path):
    alice, bob = people("alice"), people("bob")
    (tmp_path / "loop.c").write_text(LOOP)
    run("cc", "-Wall", "-Wextra", "-Werror", "-I", ROOT, "-o", tmp_path / "loop", tmp_path / "loop.c", BUILD / "lib/libwardpost.so", check=0)
    with subprocess.Popen([tmp_path / "loop", bob.home], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1,
                          env={**os.environ, "LD_LIBRARY_PATH": str(BUILD / "lib")}) as loop:
        try:
            assert loop.stdout.readline() == "ready\n"
            for number in range(20):  # what comes while it sends is not forgotten
                alice.send("bob", f"to bob {number}")
                loop.stdin.write(f"to alice {number}\n")
                time.sleep(0.01)
            assert [loop.stdout.readline() for _ in range(20)] == [f"to bob {number}\n" for number in range(20)]
            wait_until(lambda: [text for text in alice.texts("@bob") if text.startswith("to alice")] == [f"to alice {n}" for n in range(20)], 20)
            bob.stop()
            assert loop.stdout.readline() == "over: closed\n"
        finally:
            loop.kill()


def test_a_program_learns_the_role_and_whether_only_a_notice_was_acknowledged(tmp_path):
    stat, answer = {"chat": "%cardio", "mine": True, "lane": "stat"}, {"person": "cem", "by": "cover"}
    story = [{**stat, "text": "unseen", "acknowledged": {**answer, "notice_only": True}},
             {**stat, "text": "seen", "acknowledged": answer},
             {"text": "on call", "addressed": {"chat": "%renal"}}, {"text": "personal"}]
    history = library_program(tmp_path, PRINT_ROLES)
    with closing(Home(tmp_path / "home", messages=story)) as home:
        assert history(home.path, "%cardio") == "unseen [%cardio] 1\nseen [%cardio] 0\n"
        assert history(home.path, "@bob") == "on call [%renal] 0\npersonal [] 0\n"


def test_a_home_without_a_device_is_a_sentence(tmp_path):
    program = library_program(tmp_path, '''
#include "client/lib/wardpost.h"
#include <stdio.h>
int main(int argc, char **argv)
{
    struct wardpost *line;
    char why[256];
    int error = wardpost_open(argv[argc - 1], &line, why, sizeof why);
    printf("%s: %s", wardpost_word(error), why);
    return 0;
}''')
    said = program(tmp_path / "nothing")
    assert said.startswith("not-found: no device is enrolled in") and "wardpost enrol LINK" in said
