#include "client/cli/home.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "client/cli/people.h"
#include "client/cli/show.h"
#include "client/cli/show_page.h"
#include "client/cli/text.h"
#include "proto/address.h"

#define LIST_WAIT_MS 1000U
#define LIST_POLL_MS 20
#define PIN_TRIES 3
#define REFUSAL_LOOKS 15 /* the agent looks once a second */
#define REFUSAL_LOOK_MS 150
#define CONNECT_MS 5000u /* an agent that was just started is connected by then, or will not be soon */

int wp_exit_of(int error)
{
    static const struct {
        int error;
        enum wp_exit exit;
    } rows[] = {{WP_OK, WP_EXIT_OK}, {WP_E_INVALID, WP_EXIT_USAGE}, {WP_E_MALFORMED, WP_EXIT_USAGE},
        {WP_E_NOT_FOUND, WP_EXIT_MISSING}, {WP_E_PIN, WP_EXIT_DENIED}, {WP_E_AUTH, WP_EXIT_DENIED},
        {WP_E_DENIED, WP_EXIT_DENIED}, {WP_E_LOCKED, WP_EXIT_DENIED}, {WP_E_WIPED, WP_EXIT_DENIED},
        {WP_E_REMOVED, WP_EXIT_DENIED}, {WP_E_PIN_REQUIRED, WP_EXIT_DENIED}, {WP_E_UNTRUSTED, WP_EXIT_DENIED},
        {WP_E_LINK_USED, WP_EXIT_DENIED}, {WP_E_LINK_EXPIRED, WP_EXIT_DENIED},
        {WP_E_UNKNOWN_DEVICE, WP_EXIT_DENIED}, {WP_E_SHARE_LOST, WP_EXIT_DENIED},
        {WP_E_UNAVAILABLE, WP_EXIT_UNAVAILABLE}, {WP_E_TIMEOUT, WP_EXIT_UNAVAILABLE},
        {WP_E_CLOSED, WP_EXIT_UNAVAILABLE}, {WP_E_BUSY, WP_EXIT_TEMPORARY}, {WP_E_IO, WP_EXIT_IO},
        {WP_E_NO_SPACE, WP_EXIT_IO}, {WP_E_CORRUPT, WP_EXIT_IO}, {WP_E_CONFIG, WP_EXIT_CONFIG}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].error == error) {
            return rows[i].exit;
        }
    }
    return wp_error_class(error) == WP_CLASS_RETRY ? WP_EXIT_TEMPORARY : WP_EXIT_REFUSED;
}

static bool refused(const json_t *state)
{
    return wp_json_text(state, "refused")[0] != '\0';
}

/* No PIN opens what the administrator locked. Asked for something, the agent looks whether that still holds.
 */
static int refusal_end(struct wp_talk *talk, json_t **state)
{
    char text[512] = "";
    int error = WP_E_LOCKED;
    for (int i = 0; error == WP_E_LOCKED && i < REFUSAL_LOOKS; i++) {
        poll(NULL, 0, i > 0 ? REFUSAL_LOOK_MS : 0);
        error = wp_talk_ask(talk, json_pack("{s:s}", "do", "chats"), NULL, text, sizeof text);
    }
    if (error == WP_E_LOCKED || error == WP_E_WIPED || error == WP_E_REMOVED) {
        fprintf(stderr, "wardpost: %s\n", text[0] ? text : wp_error_text(error));
        return wp_exit_of(error);
    }
    json_decref(*state);
    *state = NULL;
    return wp_home_ask(talk, json_pack("{s:s}", "do", "state"), state);
}

/* A locked device opens with its PIN. One that the administrator locked says so instead of asking for it. */
static int unlock(struct wp_talk *talk)
{
    json_t *state = NULL;
    int exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", "state"), &state);
    if (!exit_code && refused(state)) {
        exit_code = refusal_end(talk, &state);
    }
    /* An agent keeps running while its package is upgraded, and keeps the cluster's feature level waiting. */
    if (!exit_code && isatty(STDERR_FILENO) && !wp_json_is(state, "release", WP_VERSION)) {
        fputs("wardpost: the background agent is of another release; to replace it, run: wardpost stop; "
              "wardpost chats\n", stderr);
    }
    bool locked = wp_json_true(state, "locked"), pin_set = wp_json_true(state, "pin");
    json_decref(state);
    for (int i = 0; !exit_code && locked && i < PIN_TRIES; i++) {
        char pin[WP_PIN_SIZE_MAX + 1] = "", text[512] = "";
        if (pin_set && wp_pin_read("PIN: ", pin) != WP_OK) {
            return WP_EXIT_DENIED;
        }
        int error =
            wp_talk_ask(talk, json_pack("{s:s, s:s}", "do", "unlock", "pin", pin), NULL, text, sizeof text);
        explicit_bzero(pin, sizeof pin);
        locked = error != WP_OK;
        if (error) {
            fprintf(stderr, "wardpost: %s\n", text[0] ? text : wp_error_text(error));
        }
        if (error && (error != WP_E_PIN || i + 1 == PIN_TRIES || !isatty(STDIN_FILENO))) {
            exit_code = wp_exit_of(error);
        }
    }
    return exit_code;
}

void wp_warnings_print(FILE *out, const char *prefix, const json_t *state)
{
    const json_t *warnings = json_object_get(state, "warnings");
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const json_t *warning = json_array_get(warnings, i);
        char *text = wp_text_clean(json_string_value(warning), json_string_length(warning), false);
        fprintf(out, "%swarning: %s\n", prefix, text ? text : "");
        free(text);
    }
}

void wp_home_warn(struct wp_talk *talk)
{
    json_t *state = NULL;
    if (wp_talk_started(talk) && wp_home_ask(talk, json_pack("{s:s}", "do", "state"), &state) == WP_EXIT_OK) {
        wp_warnings_print(stderr, "wardpost: ", state);
    }
    json_decref(state);
}

json_t *wp_home_try(struct wp_talk *talk, json_t *request)
{
    char text[256];
    json_t *answer = NULL;
    wp_talk_ask(talk, request, &answer, text, sizeof text);
    return answer;
}

int wp_home_open(const struct wp_command *command, bool unlocked, struct wp_talk **ret_talk)
{
    char text[1024] = "";
    int error = wp_talk_open(command->home, ret_talk, text, sizeof text);
    if (error) {
        fprintf(stderr, "wardpost: %s\n", text[0] ? text : wp_error_text(error));
        return error == WP_E_NOT_FOUND ? WP_EXIT_CONFIG : wp_exit_of(error);
    }
    if (unlocked) { /* Of the other commands, `status` prints the warnings itself. */
        wp_home_warn(*ret_talk);
    }
    int exit_code = unlocked ? unlock(*ret_talk) : WP_EXIT_OK;
    if (exit_code) {
        wp_talk_close(ret_talk);
    }
    return exit_code;
}

int wp_home_ask(struct wp_talk *talk, json_t *request, json_t **ret_answer)
{
    char text[1024] = "";
    int error = wp_talk_ask(talk, request, ret_answer, text, sizeof text);
    if (error) {
        fprintf(stderr, "wardpost: %s\n", text[0] ? text : wp_error_text(error));
    }
    return wp_exit_of(error);
}

int wp_home_barred(struct wp_talk *talk, const char *consequence)
{
    json_t *state = NULL;
    char text[256];
    wp_talk_ask(talk, json_pack("{s:s}", "do", "state"), &state, text, sizeof text);
    const char *slug = wp_json_text(state, "refused");
    int error = slug[0] ? wp_error_find(slug, strlen(slug)) : WP_OK;
    if (error) {
        fprintf(stderr, "wardpost: %s: %s\n", consequence, wp_error_text(error));
    }
    json_decref(state);
    return wp_exit_of(error);
}

int wp_chat_name(const struct wp_command *command, char ret_chat[WP_NAME_SIZE_MAX + 2], int *ret_first)
{
    const char *word = command->team                 ? command->team
                       : command->argument_count > 0 ? command->arguments[0]
                                                     : "";
    struct wp_address typed = wp_address_parse_chat(word);
    enum wp_address_kind kind = command->team                   ? WP_ADDRESS_TEAM
                                : typed.kind == WP_ADDRESS_NONE ? WP_ADDRESS_USER
                                                                : typed.kind;
    *ret_first = command->team ? 0 : 1;
    char name[WP_NAME_SIZE_MAX + 2]; /* one too long stays so */
    snprintf(name, sizeof name, "%s", typed.name);
    wp_address_lower(name);
    if (!wp_address_valid(name)) {
        fprintf(stderr, "wardpost: \"%s\" is not a valid %s: use only a-z, 0-9 and . _ -\n", typed.name,
            kind == WP_ADDRESS_TEAM   ? "team name"
            : kind == WP_ADDRESS_ROLE ? "role name"
                                      : "username");
        if (strchr(typed.name, ' ')) {
            fputs("to see usernames, run: wardpost find NAME; to see the ids of groups: wardpost group\n",
                stderr);
        }
        return WP_EXIT_USAGE;
    }
    wp_address_format_chat(kind, name, ret_chat);
    return WP_EXIT_OK;
}

void wp_lines_print(char **text)
{
    char *taken = *text;
    *text = NULL;
    for (const char *at = taken ? taken : "", *end; *at; at = end) {
        end = strchrnul(at, '\n');
        end += *end == '\n';
        printf("%s%.*s", at == taken ? "" : "    ", (int)(end - at), at);
    }
    if (taken) {
        explicit_bzero(taken, strlen(taken));
    }
    free(taken);
}

json_t *wp_home_details(struct wp_talk *talk, json_int_t key)
{
    return wp_home_try(talk, json_pack("{s:s, s:I}", "do", "details", "key", key));
}

void wp_home_explain(struct wp_talk *talk, const json_t *message, char ret_text[WP_LINE_SIZE])
{
    json_t *details = wp_home_details(talk, wp_json_number(message, "key")), *reason;
    size_t i;
    wp_show_status(message, ret_text);
    wp_show_append(ret_text, WP_LINE_SIZE, ".");
    json_array_foreach(json_object_get(details, "reasons"), i, reason)
    {
        wp_show_clean(ret_text, WP_LINE_SIZE, " ", json_string_value(reason));
    }
    if (!details) {
        wp_show_clean(ret_text, WP_LINE_SIZE, " ", wp_json_text(message, "reason"));
    }
    json_decref(details);
}

void wp_page_name_print(FILE *out, const struct wp_command *command, struct wp_talk *talk, const json_t *reply)
{
    if (!json_object_get(reply, "page_key")) {
        return;
    }
    char text[WP_LINE_SIZE] = "";
    json_t *details = wp_home_details(talk, wp_json_number(reply, "page_key"));
    const json_t *page = json_object_get(details, "message");
    wp_home_previewed(command, talk, page);
    wp_show_excerpt(text, page, 50);
    fprintf(out, "┌ reply to the page: %s%s\n", wp_show_lane(page), page ? text : "(not on this device)");
    json_decref(details);
}

void wp_message_print(const struct wp_command *command, struct wp_talk *talk, const json_t *message)
{
    if (command->json) {
        wp_json_line(message);
        return;
    }
    char when[WP_TIME_SIZE], line[WP_LINE_SIZE], status[WP_STATUS_SIZE], caution[WP_STATUS_SIZE];
    const json_t *quote = json_object_get(message, "quote");
    if (wp_json_true(quote, "implied")) {
        quote = NULL;
    }
    wp_page_name_print(stdout, command, talk, message);
    if (quote && !json_equal(json_object_get(quote, "key"), json_object_get(message, "page_key"))) {
        wp_show_quote(quote, line);
        puts(line);
    }
    wp_show_heading(message, WP_WHOLE_COLUMNS, line);
    if (line[0]) {
        printf("┌ %s\n", line);
    }
    wp_show_crossing(message, WP_WHOLE_COLUMNS, line);
    if (line[0]) {
        printf("┌ %s\n", line);
    }
    wp_show_time(wp_show_written_ms(message), when);
    if (json_object_get(message, "change")) {
        wp_label_chat(message, line);
        printf("%s  %s * ", when, line);
    } else {
        wp_show_route(message, NULL, line);
        printf("%s  %s: %s%s", when, line, wp_show_lane(message),
            wp_json_is(json_object_get(message, "status"), "code", "corrected") ? "(outdated) " : "");
    }
    char *text = wp_show_text(message, true);
    wp_lines_print(&text);
    wp_show_status(message, status);
    bool is_doubtful = wp_show_caution(message, caution);
    wp_show_reactions(message, line);
    const char *marks[] = {status, line, wp_show_later(message), caution, wp_show_sealing(message),
        wp_json_true(message, "changed") ? "safety number changed: run wardpost verify" : ""};
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        if (marks[i][0]) {
            printf("  [%s]", marks[i]);
        }
    }
    if (command->ids || is_doubtful || wp_show_failed(message)) { /* `wardpost status ID` explains a warning. */
        printf("  %s", wp_json_text(message, "id"));
    }
    putchar('\n');
}

static bool awaits_list(struct wp_talk *talk, const json_t *details)
{
    if (!wp_json_true(json_object_get(details, "list"), "fetching")) {
        return false;
    }
    json_t *state = wp_home_try(talk, json_pack("{s:s}", "do", "state"));
    bool connects = wp_home_connects(state);
    json_decref(state);
    return connects;
}

void wp_details_print(struct wp_talk *talk, const json_t *message)
{
    json_t *details = wp_home_details(talk, wp_json_number(message, "key"));
    /* The request has made the agent fetch the page's list. */
    for (unsigned waited_ms = 0; waited_ms < LIST_WAIT_MS && awaits_list(talk, details);
        waited_ms += LIST_POLL_MS) {
        (void)poll(NULL, 0, LIST_POLL_MS);
        json_decref(details);
        details = wp_home_details(talk, wp_json_number(message, "key"));
    }
    char line[WP_LINE_SIZE];
    for (size_t i = 0; wp_show_detail(details, i, line); i++) {
        printf("    %s\n", line);
    }
    json_decref(details);
}

/* Whether a page or follow-up was not opened, or a forward not taken, in time. */
static bool needs_call(const json_t *page)
{
    return json_object_get(page, "unopened") || json_object_get(page, "returned");
}

static void unanswered_print(json_t *told, const json_t *page)
{
    char status[WP_STATUS_SIZE], route[WP_LINE_SIZE];
    const char *id = wp_json_text(page, "id");
    wp_show_status(page, status);
    wp_show_route(page, NULL, route);
    if (!wp_json_is(told, id, status)) {
        json_object_set_new(told, id, json_string(status));
        fflush(stdout);
        fprintf(stderr, "! the page from %s (%s): %s\n", route, id, status);
    }
}

void wp_overdue_print(struct wp_talk *talk, json_t *told, const json_t *message)
{
    const json_t *overdue = json_object_get(message, "overdue");
    const json_t *alarm = overdue ? overdue : json_object_get(message, "delayed");
    const char *id = wp_json_text(message, "id");
    if (!alarm && needs_call(message)) {
        unanswered_print(told, message);
        return;
    }
    if (!alarm || wp_json_true(alarm, "dismissed")) {
        json_object_del(told, id);
        return;
    }
    char text[WP_LINE_SIZE], name[WP_LABEL_SIZE];
    wp_home_explain(talk, message, text);
    wp_label_chat(message, name);
    if (!wp_json_is(told, id, text)) {
        json_object_set_new(told, id, json_string(text));
        fflush(stdout);
        fprintf(stderr, overdue ? "! your STAT to %s is overdue (%s). %s\n" : "! your urgent message to %s has not arrived (%s). %s\n",
            name, id, text);
    }
}

void wp_home_overdue_print(struct wp_talk *talk, json_t *told)
{
    json_t *answer = NULL;
    char text[256];
    wp_talk_ask(talk, json_pack("{s:s}", "do", "chats"), &answer, text, sizeof text);
    static const char *const lists[] = {"delayed", "overdue"};
    for (size_t list = 0; list < sizeof lists / sizeof lists[0]; list++) {
        const json_t *messages = json_object_get(answer, lists[list]);
        for (size_t i = json_array_size(messages); i-- > 0;) {
            wp_overdue_print(talk, told, json_array_get(messages, i));
        }
    }
    for (size_t i = json_array_size(json_object_get(answer, "warned")); i-- > 0;) {
        const json_t *page = json_array_get(json_object_get(answer, "warned"), i);
        if (!json_object_get(page, "overdue")) {
            unanswered_print(told, page);
        }
    }
    json_decref(answer);
}

void wp_home_previewed(const struct wp_command *command, struct wp_talk *talk, const json_t *message)
{
    char text[256];
    if (!command->json && wp_show_new(message)) {
        wp_talk_ask(talk, json_pack("{s:s, s:I}", "do", "previewed", "key", wp_json_number(message, "key")),
            NULL, text, sizeof text);
    }
    if (!command->json && json_object_get(message, "headings")) { /* The text was that of a correction. */
        json_int_t heading = wp_json_number(wp_show_work(message), "heading");
        wp_talk_ask(talk, json_pack("{s:s, s:I}", "do", "previewed", "key", heading), NULL, text, sizeof text);
    }
}

uint64_t wp_home_now_ms(struct wp_talk *talk)
{
    json_t *state = NULL;
    char text[256];
    wp_talk_ask(talk, json_pack("{s:s}", "do", "state"), &state, text, sizeof text);
    uint64_t now_ms = wp_show_now_ms(state, wp_clock_wall_ms());
    json_decref(state);
    return now_ms;
}

bool wp_home_fresh(const json_t *state)
{
    uint64_t since_ms = (uint64_t)wp_json_number(state, "since");
    return wp_json_text(state, "refused")[0] == '\0' &&
           wp_show_now_ms(state, wp_clock_wall_ms()) < since_ms + CONNECT_MS;
}

bool wp_home_connects(const json_t *state)
{
    return wp_json_true(state, "online") || wp_home_fresh(state);
}

void wp_json_line(const json_t *value)
{
    json_dumpf(value, stdout, JSON_COMPACT | (isatty(STDOUT_FILENO) ? JSON_ENSURE_ASCII : 0));
    putchar('\n');
}
