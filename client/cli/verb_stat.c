/* `wardpost ack`, `wardpost decline`, `wardpost close` and `wardpost duty`. */
#include <string.h>

#include "base/clock.h"
#include "client/cli/home.h"
#include "client/cli/people.h"
#include "client/cli/show.h"
#include "client/cli/show_stat.h"
#include "proto/address.h"

#define CONFIRM_US 3000000U
#define SIGNATURE_US 2000000U /* A signature follows the cluster's notice within this time. */

/* An answer to a STAT, or its sender's closing. */
struct stat_answer {
    const char *verb;
    const char *request;
    const char *member; /* Of the message; it has `unsent` until the cluster has accepted the answer. */
    const char *failure;
    const char *list; /* Of the request `chats`: the messages that the verb lists without an ID. */
    const char *done; /* The member that says so when the cluster has accepted it. */
};

static int open_list(const struct wp_command *command, struct wp_talk *talk, const struct stat_answer *kind)
{
    json_t *answer = NULL;
    int exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", "chats"), &answer);
    const json_t *list = json_object_get(answer, kind->list);
    for (size_t i = json_array_size(list); i-- > 0;) {
        wp_home_previewed(command, talk, json_array_get(list, i));
        wp_message_print(command, json_array_get(list, i));
        if (!command->json) {
            printf("    to %s it, run: wardpost %s %s\n", kind->request, kind->verb,
                wp_json_text(json_array_get(list, i), "id"));
        }
    }
    if (!exit_code && !list && !command->json) {
        (void)fprintf(stderr, "no %s STAT messages\n", kind->list);
    }
    json_decref(answer);
    return exit_code;
}

static const char *unsent_of(const json_t *line, const struct stat_answer *kind)
{
    return wp_json_text(json_object_get(json_object_get(line, "message"), kind->member), "unsent");
}

static bool is_queued(const json_t *line, const struct stat_answer *kind)
{
    return strcmp(unsent_of(line, kind), "queued") == 0;
}

static json_int_t key_of(const json_t *line)
{
    return wp_json_number(json_object_get(line, "message"), "key");
}

static bool is_unsigned(const json_t *line, const struct stat_answer *kind)
{
    const json_t *message = json_object_get(line, "message");
    return !unsent_of(line, kind)[0] && wp_show_taker(message)[0] &&
           !wp_json_true(json_object_get(message, "acknowledged"), "verified");
}

/* Updates `line` from the agent's events while it `is_pending`, for `wait_us` at most. */
static void line_await(struct wp_talk *talk, json_t *line, const struct stat_answer *kind,
    bool (*is_pending)(const json_t *, const struct stat_answer *), uint64_t wait_us)
{
    json_t *event;
    uint64_t end_us = wp_clock_mono_us() + wait_us;
    for (uint64_t now_us; is_pending(line, kind) && (now_us = wp_clock_mono_us()) < end_us &&
                          !wp_talk_next(talk, (unsigned)((end_us - now_us) / 1000) + 1, &event);) {
        if (key_of(event) == key_of(line)) {
            json_object_update(line, event);
        }
        json_decref(event);
    }
}

static const char *end_of(const json_t *message)
{
    if (json_object_get(message, "withdrawn")) {
        return "is already taken back";
    }
    if (json_object_get(message, "closed")) {
        return "is already closed";
    }
    return json_object_get(message, "acknowledged") ? "is already acknowledged" : "is not open";
}

/* Waits briefly for the cluster, and prints the message with its text. The answer is stored either way. */
static int answer_give(const struct wp_command *command, struct wp_talk *talk, const struct stat_answer *kind)
{
    json_t *line = NULL;
    int exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", "watch"), NULL);
    if (!exit_code) {
        exit_code = wp_home_ask(
            talk, json_pack("{s:s, s:s}", "do", kind->request, "id", command->arguments[0]), &line);
    }
    line_await(talk, line, kind, is_queued, CONFIRM_US);
    line_await(talk, line, kind, is_unsigned, SIGNATURE_US);
    if (!exit_code) {
        const json_t *message = json_object_get(line, "message");
        wp_message_print(command, message);
        if (is_queued(line, kind)) {
            exit_code = wp_home_barred(talk, kind->failure);
        } else if (unsent_of(line, kind)[0]) {
            exit_code = WP_EXIT_REFUSED;
        } else if (!json_object_get(message, kind->done)) {
            (void)fflush(stdout);
            (void)fprintf(
                stderr, "%s: this STAT %s, so nothing was changed\n", kind->failure, end_of(message));
        } else if (wp_json_true(json_object_get(message, kind->done), "notice_only") && !command->json) {
            (void)fflush(stdout);
            (void)fputs(
                "! this was only a notice, so the STAT stays open; to see whether its text has arrived, "
                "run: wardpost ack\n",
                stderr);
        }
    }
    json_decref(line);
    return exit_code;
}

static int answer_run(const struct wp_command *command, const struct stat_answer *kind)
{
    struct wp_talk *talk;
    int exit_code = wp_home_open(command, true, &talk);
    if (!exit_code) {
        exit_code =
            command->argument_count > 0 ? answer_give(command, talk, kind) : open_list(command, talk, kind);
        wp_talk_close(&talk);
    }
    return exit_code;
}

int wp_person_ack(const struct wp_command *command)
{
    static const struct stat_answer kind = {
        "ack", "acknowledge", "acknowledged", "not acknowledged", "unacknowledged", "acknowledged"};
    return answer_run(command, &kind);
}

int wp_person_decline(const struct wp_command *command)
{
    static const struct stat_answer kind = {
        "decline", "decline", "declined_here", "not declined", "unacknowledged", "declined_here"};
    return answer_run(command, &kind);
}

int wp_person_close(const struct wp_command *command)
{
    static const struct stat_answer kind = {"close", "close", "closing", "not closed", "overdue", "closed"};
    return answer_run(command, &kind);
}

static void duty_print(const struct wp_command *command, json_t *duty)
{
    char text[WP_STAT_TEXT_SIZE];
    if (command->json) {
        json_object_del(duty, "n");
        wp_json_line(duty);
        return;
    }
    wp_show_duty("your status", duty, text);
    puts(text[0] ? text : "your status is on duty");
}

int wp_person_duty(const struct wp_command *command)
{
    int count = command->argument_count;
    bool off = count > 0 && strcmp(command->arguments[0], "off") == 0;
    if (count > 0 && !off && (count > 1 || strcmp(command->arguments[0], "on") != 0)) {
        (void)fputs("wardpost: expected \"on\", \"off\", \"off USER\" or \"off '#TEAM'\"\n", stderr);
        return WP_EXIT_USAGE;
    }
    struct wp_talk *talk;
    int exit_code = wp_home_open(command, true, &talk);
    if (exit_code) {
        return exit_code;
    }
    const char *cover = count > 1 ? command->arguments[1] : "";
    json_t *answer = NULL;
    wp_directory_await(talk);
    exit_code = wp_home_ask(talk,
        count > 0
            ? json_pack("{s:s, s:b, s:s}", "do", "duty", "off_duty", off, "cover", wp_address_of_chat(cover))
            : json_pack("{s:s}", "do", "duty"),
        &answer);
    if (!exit_code) {
        duty_print(command, answer);
    }
    json_decref(answer);
    wp_talk_close(&talk);
    return exit_code;
}
