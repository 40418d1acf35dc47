/* `wardpost ack`, `wardpost decline`, `wardpost done`, `wardpost thank`, `wardpost continue`, `wardpost
 * close` and `wardpost duty`. */
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "client/cli/home.h"
#include "client/cli/people.h"
#include "client/cli/show.h"
#include "client/cli/show_role.h"
#include "proto/address.h"

#define CONFIRM_US 3000000U

/* An answer to a page, or its sender's closing. */
struct stat_answer {
    const char *verb;
    const char *purpose; /* Completes "to ... it". */
    const char *action;  /* The request, and its name in the page's `actions`. */
    const char *request; /* The request of earlier releases, whose refusals scripts rely on; or NULL. */
    const char *member;  /* Of the message; it has `unsent` until the cluster has accepted the answer. */
    const char *failure;
    const char *list; /* Of the request `chats`: the messages that the verb lists as JSON. */
    const char *done; /* The member that says so when the cluster has accepted it. */
    bool by_sender;
};

static bool is_offered(const json_t *page, const struct stat_answer *kind)
{
    return wp_show_offers(page, kind->action) &&
           (!kind->request || wp_json_true(page, "mine") == kind->by_sender);
}

[[nodiscard]] static int open_list(
    const struct wp_command *command, struct wp_talk *talk, const struct stat_answer *kind)
{
    json_t *answer = NULL;
    bool lists_pages = !command->json || !kind->request, is_empty = true;
    int exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", lists_pages ? "overview" : "chats"), &answer);
    const json_t *list = json_object_get(answer, lists_pages ? "pages" : kind->list);
    for (size_t i = json_array_size(list); i-- > 0;) {
        const json_t *page = json_array_get(list, i);
        if (lists_pages && !is_offered(page, kind)) {
            continue;
        }
        is_empty = false;
        wp_home_previewed(command, talk, page);
        wp_message_print(command, talk, page);
        if (!command->json) {
            bool also_takes = strcmp(kind->verb, "done") == 0 && wp_show_offers(page, "take");
            printf("    to %s%s it, run: wardpost %s %s\n", also_takes ? "take and " : "", kind->purpose,
                kind->verb, wp_json_text(page, "id"));
        }
    }
    if (!exit_code && is_empty && !command->json) {
        (void)fprintf(stderr, "no pages to %s\n", kind->purpose);
    }
    json_decref(answer);
    return exit_code;
}

/* Whether the named message is answered with `action`. Only `close` may stop an escalation. */
static bool takes_action(
    const struct wp_command *command, struct wp_talk *talk, const struct stat_answer *kind)
{
    const char *id = command->arguments[0];
    json_t *answer = wp_home_try(talk, json_pack("{s:s, s:s}", "do", "page", "id", id));
    const json_t *page = json_object_get(answer, "page");
    bool mine = wp_json_true(page, "mine"), is_stat = wp_json_is(page, "lane", "stat");
    bool takes = page && mine == kind->by_sender && (!is_stat || is_offered(page, kind));
    if (page && strcmp(kind->verb, "done") == 0) {
        /* Scripts for release 0.4.0 finish a taken page without reading its follow-ups. */
        bool is_scripted =
            wp_json_true(page, "taken") && !isatty(STDIN_FILENO) && command->argument_count == 1;
        takes = !is_scripted && !(mine && is_stat && wp_json_true(wp_show_work(page), "untaken"));
    }
    json_decref(answer);
    return takes;
}

static const char *unsent_of(const json_t *line, const struct stat_answer *kind)
{
    return wp_json_text(json_object_get(json_object_get(line, "message"), kind->member), "unsent");
}

static bool is_sending(const json_t *message)
{
    return wp_json_is(json_object_get(message, "status"), "code", "sending");
}

static bool is_queued(const json_t *line, const struct stat_answer *kind)
{
    return strcmp(unsent_of(line, kind), "queued") == 0 || is_sending(json_object_get(line, "message")) ||
           is_sending(json_object_get(line, "reply"));
}

static json_int_t key_of(const json_t *line, const char *member)
{
    return wp_json_number(json_object_get(line, member), "key");
}

/* Updates `line` from the agent's events while the answer is queued, for CONFIRM_US at most. */
static void line_await(struct wp_talk *talk, json_t *line, const struct stat_answer *kind)
{
    json_t *event;
    uint64_t end_us = wp_clock_mono_us() + CONFIRM_US;
    for (uint64_t now_us; is_queued(line, kind) && (now_us = wp_clock_mono_us()) < end_us &&
                          !wp_talk_next(talk, (unsigned)((end_us - now_us) / 1000) + 1, &event);) {
        if (key_of(event, "message") == key_of(line, "message")) {
            json_object_update(line, event);
        } else if (key_of(event, "message") == key_of(line, "reply")) {
            json_object_set(line, "reply", json_object_get(event, "message"));
        }
        json_decref(event);
    }
}

/* Gives `line` the page as its home has it after a Thanks. Returns whether an unread text keeps it open. */
static bool thanks_review(struct wp_talk *talk, json_t *line)
{
    json_t *answer = wp_home_try(talk, json_pack("{s:s, s:I}", "do", "page", "key", key_of(line, "message")));
    json_t *page = json_object_get(answer, "page");
    const json_t *replies = json_object_get(answer, "replies");
    bool is_unread = false;
    for (size_t i = 0; i < json_array_size(replies); i++) {
        is_unread = is_unread || wp_show_new(json_array_get(replies, i));
    }
    bool stays_open = is_unread && wp_json_true(wp_show_work(page), "needs_me");
    json_object_set(line, "message", page);
    json_decref(answer);
    return stays_open;
}

/* Sends the answer, with the words after the ID as its text. Returns an exit code. */
[[nodiscard]] static int answer_ask(
    const struct wp_command *command, struct wp_talk *talk, const char *verb, json_t **ret_line)
{
    json_t *text = NULL;
    int exit_code = WP_EXIT_OK;
    if (command->argument_count > 1) {
        wp_page_away_print(talk, command->arguments[0]);
        exit_code = wp_body_text_read(command, 1, &text);
    }
    if (!exit_code) {
        exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", "watch"), NULL);
    }
    if (!exit_code) {
        exit_code = wp_home_ask(talk,
            json_pack("{s:s, s:s, s:O*, s:s*}", "do", verb, "id", command->arguments[0], "text", text,
                "manner", command->manner),
            ret_line);
    }
    json_decref(text);
    return exit_code;
}

/* Waits briefly for the cluster, and prints the message with its text. The answer is stored either way. */
[[nodiscard]] static int answer_give(
    const struct wp_command *command, struct wp_talk *talk, const struct stat_answer *kind)
{
    json_t *line = NULL;
    bool is_action = !kind->request || takes_action(command, talk, kind);
    int exit_code = answer_ask(command, talk, is_action ? kind->action : kind->request, &line);
    line_await(talk, line, kind);
    if (!exit_code) {
        bool is_overtaken = strcmp(kind->action, "thank") == 0 && thanks_review(talk, line);
        const json_t *message = json_object_get(line, "message");
        wp_message_print(command, talk, message);
        if (is_queued(line, kind)) {
            exit_code = wp_home_barred(talk, kind->failure);
        } else if (unsent_of(line, kind)[0]) {
            char reasons[WP_LINE_SIZE];
            wp_home_explain(talk, message, reasons);
            (void)fprintf(stderr, "wardpost: %s: %s\n", kind->failure, reasons);
            exit_code = WP_EXIT_REFUSED;
        } else if (wp_json_true(wp_show_work(message), "untracked") &&
                   wp_json_true(wp_show_work(message), "refused")) {
            (void)fflush(stdout);
            (void)fprintf(
                stderr, "wardpost: %s: the page is no longer tracked; call instead\n", kind->failure);
            exit_code = WP_EXIT_REFUSED;
        } else if (wp_json_true(json_object_get(line, "reply"), "can_continue")) {
            (void)fflush(stdout);
            (void)fprintf(stderr,
                "wardpost: your text was not sent; to send it as a new page, run: wardpost continue %s\n",
                wp_json_text(json_object_get(line, "reply"), "id"));
            exit_code = WP_EXIT_REFUSED;
        } else if (is_overtaken || wp_json_is(wp_show_work(message), "too_late", kind->action)) {
            (void)fflush(stdout);
            (void)fprintf(stderr,
                "wardpost: %s: the page has changed%s; to read what is new, run: wardpost inbox\n",
                kind->failure, json_object_get(line, "reply") ? ", so only your text was sent" : "");
            exit_code = WP_EXIT_REFUSED;
        } else if (command->argument_count > 1 && !json_object_get(line, "reply")) {
            (void)fflush(stdout);
            (void)fputs("wardpost: your text was not sent; use wardpost send --reply-to ID\n", stderr);
            exit_code = WP_EXIT_REFUSED;
        } else if (!is_action && !json_object_get(message, kind->done)) {
            (void)fflush(stdout);
            (void)fprintf(stderr, "%s: this page is not open, so nothing was changed\n", kind->failure);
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

[[nodiscard]] static int answer_run(const struct wp_command *command, const struct stat_answer *kind)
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
    static const struct stat_answer kind = {"ack", "take", "take", "acknowledge", "acknowledged",
        "not acknowledged", "unacknowledged", "acknowledged", false};
    return answer_run(command, &kind);
}

int wp_person_decline(const struct wp_command *command)
{
    static const struct stat_answer kind = {"decline", "decline", "cant", "decline", "declined_here",
        "not declined", "unacknowledged", "declined_here", false};
    return answer_run(command, &kind);
}

int wp_person_done(const struct wp_command *command)
{
    static const struct stat_answer kind = {
        "done", "finish", "finish", "done", "done", "not done", "taken", "done", false};
    return answer_run(command, &kind);
}

int wp_person_thank(const struct wp_command *command)
{
    static const struct stat_answer kind = {
        "thank", "thank for", "thank", NULL, "", "not finished", "", "", false};
    return answer_run(command, &kind);
}

int wp_person_continue(const struct wp_command *command)
{
    static const struct stat_answer kind = {
        "continue", "continue", "continue", NULL, "", "not sent", "", "", false};
    return answer_run(command, &kind);
}

int wp_person_close(const struct wp_command *command)
{
    static const struct stat_answer kind = {
        "close", "close", "finish", "close", "closing", "not closed", "overdue", "closed", true};
    return answer_run(command, &kind);
}

static void duty_print(const struct wp_command *command, json_t *duty)
{
    char text[WP_LINE_SIZE];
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
