/* A program's line to an agent, against an agent that answers from a script. */
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/error.h"
#include "client/agent/talk.h"

static char home[64];
static pid_t agent;

/* Listens in the parent, so that a program that connects afterwards is never too early; the child gives one
 * answer of the script to each line, whatever it says. */
static void agent_play(const char *const *answers)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "%s/agent.sock", home);
    int listener = socket(AF_UNIX, SOCK_STREAM, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(listener, 4), 0);
    agent = fork();
    if (agent > 0) {
        close(listener);
        return;
    }
    alarm(30);
    int line = accept(listener, NULL, NULL);
    for (; *answers; answers++) {
        char byte = 0;
        while (byte != '\n') {
            if (read(line, &byte, 1) != 1) {
                _exit(1);
            }
        }
        if (write(line, *answers, strlen(*answers)) < 0) {
            _exit(1);
        }
    }
    _exit(0);
}

static int home_make(void **state)
{
    (void)state;
    snprintf(home, sizeof home, "/tmp/wp-talk-XXXXXX");
    return mkdtemp(home) ? 0 : -1;
}

static int home_remove(void **state)
{
    (void)state;
    char path[128];
    if (agent > 0) {
        kill(agent, SIGKILL);
        waitpid(agent, NULL, 0);
        agent = 0;
    }
    snprintf(path, sizeof path, "%s/agent.sock", home);
    unlink(path);
    return rmdir(home);
}

static void answer_is_told_from_events_and_late_answers(void **state)
{
    (void)state;
    static const char *const answers[] = {
        "{\"event\": \"state\", \"online\": true}\n{\"n\": 77}\n{\"event\": \"message\"}\n"
        "{\"n\": 1, \"unread\": 3}\n",
        NULL};
    agent_play(answers);
    struct wp_talk *talk;
    char text[200] = "";
    json_t *line;
    assert_int_equal(wp_talk_open(home, &talk, text, sizeof text), WP_OK);
    assert_int_equal(wp_talk_ask(talk, json_pack("{s:s}", "do", "state"), &line, text, sizeof text), WP_OK);
    assert_int_equal(json_integer_value(json_object_get(line, "unread")), 3);
    json_decref(line);
    assert_int_equal(wp_talk_next(talk, 0, &line), WP_OK);
    assert_string_equal(json_string_value(json_object_get(line, "event")), "state");
    json_decref(line);
    assert_int_equal(wp_talk_next(talk, 0, &line), WP_OK);
    assert_string_equal(json_string_value(json_object_get(line, "event")), "message");
    json_decref(line);
    wp_talk_close(&talk);
    assert_null(talk);
}

static void refusal_is_an_error_with_its_sentence(void **state)
{
    (void)state;
    static const char *const answers[] = {
        "{\"n\": 1, \"error\": \"unknown-recipient\", \"message\": \"nobody is called \\\"bbo\\\"\"}\n",
        NULL};
    agent_play(answers);
    struct wp_talk *talk;
    char text[200] = "";
    assert_int_equal(wp_talk_open(home, &talk, text, sizeof text), WP_OK);
    assert_int_equal(
        wp_talk_ask(talk, json_pack("{s:s}", "do", "send"), NULL, text, sizeof text), WP_E_UNKNOWN_RECIPIENT);
    assert_string_equal(text, "nobody is called \"bbo\"");
    /* The script is over, so the agent is gone. */
    assert_int_equal(
        wp_talk_ask(talk, json_pack("{s:s}", "do", "state"), NULL, text, sizeof text), WP_E_CLOSED);
    wp_talk_close(&talk);
}

static void refusal_of_an_unparsable_request_is_its_answer(void **state)
{
    (void)state;
    static const char *const answers[] = {"{\"error\": \"malformed\", \"message\": \"no NUL\"}\n", NULL};
    agent_play(answers);
    struct wp_talk *talk;
    char text[200] = "";
    assert_int_equal(wp_talk_open(home, &talk, text, sizeof text), WP_OK);
    json_t *request = json_pack("{s:s#}", "text", "a\0b", 3);
    assert_int_equal(wp_talk_ask(talk, request, NULL, text, sizeof text), WP_E_MALFORMED);
    assert_string_equal(text, "no NUL");
    wp_talk_close(&talk);
}

static void text_that_is_no_utf8_is_named(void **state)
{
    (void)state;
    static const char *const answers[] = {NULL};
    agent_play(answers);
    struct wp_talk *talk;
    char text[200] = "";
    assert_int_equal(wp_talk_open(home, &talk, text, sizeof text), WP_OK);
    assert_int_equal(
        wp_talk_ask(talk, json_pack("{s:s}", "text", "\xff"), NULL, text, sizeof text), WP_E_INVALID);
    assert_string_equal(text, "the text is not valid UTF-8");
    wp_talk_close(&talk);
}

static void script_gives_the_pin_when_it_is_wanted(void **state)
{
    (void)state;
    static const char *const answers[] = {"{\"n\": 1, \"locked\": true, \"pin\": true}\n",
        "{\"n\": 2, \"error\": \"wrong-pin\", \"message\": \"no\"}\n", NULL};
    agent_play(answers);
    int pipes[2];
    assert_int_equal(pipe(pipes), 0);
    assert_int_equal(write(pipes[1], "2468\nrest", 9), 9);
    close(pipes[1]);
    char number[16];
    snprintf(number, sizeof number, "%d", pipes[0]);
    setenv("WARDPOST_PIN_FD", number, 1);
    struct wp_talk *talk = NULL;
    char text[200] = "";
    assert_int_equal(wp_talk_open(home, &talk, text, sizeof text), WP_E_PIN);
    assert_string_equal(text, "no");
    assert_null(getenv("WARDPOST_PIN_FD"));
}

static void pin_is_one_line_of_bounded_size(void **state)
{
    (void)state;
    static const struct {
        size_t size;
        int error;
    } cases[] = {
        {1, WP_OK}, {WP_PIN_SIZE_MAX, WP_OK}, {WP_PIN_SIZE_MAX + 1, WP_E_INVALID}, {0, WP_E_INVALID}};
    char pin[WP_PIN_SIZE_MAX + 1];
    unsetenv("WARDPOST_PIN_FD");
    assert_int_equal(wp_talk_pin(pin), WP_E_NOT_FOUND);
    for (unsigned i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        int pipes[2];
        char bytes[WP_PIN_SIZE_MAX + 1], number[16];
        memset(bytes, '7', sizeof bytes);
        assert_int_equal(pipe(pipes), 0);
        assert_int_equal(write(pipes[1], bytes, cases[i].size), (int)cases[i].size);
        close(pipes[1]);
        snprintf(number, sizeof number, "%d", pipes[0]);
        setenv("WARDPOST_PIN_FD", number, 1);
        assert_int_equal(wp_talk_pin(pin), cases[i].error);
        assert_true(cases[i].error || strlen(pin) == cases[i].size);
    }
}

static void home_without_a_device_says_what_to_do(void **state)
{
    (void)state;
    struct wp_talk *talk = NULL;
    char text[400] = "";
    assert_int_equal(wp_talk_open(home, &talk, text, sizeof text), WP_E_NOT_FOUND);
    assert_non_null(strstr(text, "wardpost enrol LINK"));
    assert_null(talk);
}

static void home_is_found_by_rank(void **state)
{
    (void)state;
    char found[WP_HOME_SIZE_MAX], longest[WP_HOME_SIZE_MAX + 1];
    setenv("HOME", "/home/ann", 1);
    unsetenv("WARDPOST_HOME");
    assert_int_equal(wp_talk_home(NULL, found), WP_OK);
    assert_string_equal(found, "/home/ann/.wardpost");
    setenv("WARDPOST_HOME", "/srv/ann", 1);
    assert_int_equal(wp_talk_home(NULL, found), WP_OK);
    assert_string_equal(found, "/srv/ann");
    assert_int_equal(wp_talk_home("here", found), WP_OK);
    assert_string_equal(found, "here");
    memset(longest, 'x', WP_HOME_SIZE_MAX);
    longest[WP_HOME_SIZE_MAX] = '\0';
    assert_int_equal(wp_talk_home(longest, found), WP_E_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(answer_is_told_from_events_and_late_answers, home_make, home_remove),
        cmocka_unit_test_setup_teardown(refusal_is_an_error_with_its_sentence, home_make, home_remove),
        cmocka_unit_test_setup_teardown(
            refusal_of_an_unparsable_request_is_its_answer, home_make, home_remove),
        cmocka_unit_test_setup_teardown(text_that_is_no_utf8_is_named, home_make, home_remove),
        cmocka_unit_test_setup_teardown(script_gives_the_pin_when_it_is_wanted, home_make, home_remove),
        cmocka_unit_test(pin_is_one_line_of_bounded_size),
        cmocka_unit_test_setup_teardown(home_without_a_device_says_what_to_do, home_make, home_remove),
        cmocka_unit_test(home_is_found_by_rank),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
