#include "client/cli/show_thread.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/show.h"
#include "client/cli/text.h"
#include "proto/address.h"

#define QUOTE_COLUMNS 50U
#define QUOTE_BYTES 400U

void wp_show_quote(const json_t *quote, char ret_text[WP_THREAD_TEXT_SIZE])
{
    char *text = quote ? wp_show_text(quote, false) : NULL;
    ret_text[0] = '\0';
    if (!text) {
        return;
    }
    size_t size = wp_text_fit(text, strnlen(text, QUOTE_BYTES), QUOTE_COLUMNS);
    bool outdated = json_object_get(quote, "withdrawn") && !json_object_get(quote, "recalled");
    (void)snprintf(ret_text, WP_THREAD_TEXT_SIZE, "┌ %s: %s%s%s%.*s%s",
        wp_json_true(quote, "mine") ? "you" : wp_json_text(quote, "from"),
        json_object_get(quote, "key") ? "" : "(the quoted message is not on this device)",
        wp_json_true(quote, "unauthenticated") ? "(sender not verified) " : "",
        outdated ? "(withdrawn) " : "", (int)size, text, text[size] || wp_json_true(quote, "cut") ? "…" : "");
    explicit_bzero(text, strlen(text));
    free(text);
}

void wp_show_progress(const json_t *message, char ret_text[WP_THREAD_TEXT_SIZE])
{
    const char *finisher = wp_json_text(json_object_get(message, "done"), "person");
    ret_text[0] = '\0';
    wp_show_people(
        ret_text, WP_THREAD_TEXT_SIZE, "forwards the page to ", json_object_get(message, "forwarded_to"));
    wp_show_people(ret_text, WP_THREAD_TEXT_SIZE, ret_text[0] ? "; passed on to " : "passed on to ",
        json_object_get(message, "passed_to"));
    const json_t *forwards = json_object_get(message, "forwards");
    for (size_t i = 0; i < json_array_size(forwards) && !finisher[0]; i++) {
        const json_t *reader = json_array_get(forwards, i);
        if (!wp_json_true(reader, "read")) {
            wp_show_append(ret_text, WP_THREAD_TEXT_SIZE, "%s! %s has not confirmed reading it",
                ret_text[0] ? "; " : "", wp_json_text(reader, "person"));
        }
    }
    if (wp_json_true(message, "taken")) {
        wp_show_append(ret_text, WP_THREAD_TEXT_SIZE, "%snot done", ret_text[0] ? "; " : "");
    } else if (finisher[0]) {
        wp_show_append(
            ret_text, WP_THREAD_TEXT_SIZE, "%smarked done by %s", ret_text[0] ? "; " : "", finisher);
    }
}

void wp_show_unsigned(const json_t *message, char ret_text[WP_THREAD_TEXT_SIZE])
{
    const char *colleague = wp_json_text(json_object_get(message, "passed_by"), "person");
    ret_text[0] = '\0';
    if (colleague[0] && !wp_json_true(message, "signed") && !json_object_get(message, "recalled")) {
        wp_show_append(ret_text, WP_THREAD_TEXT_SIZE,
            "! Only %s, who passed it on, vouches that %s wrote this.", colleague,
            wp_json_text(message, "from"));
    }
}

void wp_show_writer(const json_t *message, char ret_text[WP_THREAD_TEXT_SIZE])
{
    const char *from = wp_json_text(message, "from");
    const char *colleague = wp_json_text(json_object_get(message, "passed_by"), "person");
    ret_text[0] = '\0';
    if (wp_json_true(message, "mine")) {
        wp_show_append(ret_text, WP_THREAD_TEXT_SIZE, "you: ");
    } else if (colleague[0]) {
        wp_show_append(ret_text, WP_THREAD_TEXT_SIZE, "%s, passed on by %s: ", from, colleague);
    } else if (strcmp(from, wp_address_of_chat(wp_json_text(message, "chat"))) != 0 &&
               !json_object_get(message, "change")) {
        wp_show_append(ret_text, WP_THREAD_TEXT_SIZE, "%s: ", from);
    }
}

/* The most pressing first. Each is a list of messages in the reply, or a flag of a row. */
static const struct {
    const char *member;
    const char *words;
} open_kinds[] = {{"overdue", "STAT overdue; "}, {"stat", ""}, {"unacknowledged", "STAT unanswered; "},
    {"delayed", "urgent not delivered; "}, {"urgent", ""}, {"taken", "not done; "},
    {"awaiting", "awaiting an answer; "}, {"unanswered", "awaiting an answer; "}};

#define OPEN_KIND_COUNT (sizeof open_kinds / sizeof open_kinds[0])

static bool is_open(const json_t *answer, const json_t *row, const char *member)
{
    const json_t *messages = json_object_get(answer, member);
    bool found = wp_json_true(row, member);
    for (size_t i = 0; i < json_array_size(messages) && !found; i++) {
        found = strcmp(wp_json_text(json_array_get(messages, i), "chat"), wp_json_text(row, "chat")) == 0;
    }
    return found;
}

void wp_show_open_first(json_t *answer)
{
    json_t *rows = json_object_get(answer, "chats");
    size_t placed = 0;
    for (size_t kind = 0; kind < OPEN_KIND_COUNT; kind++) {
        for (size_t i = 0; i < json_array_size(rows); i++) {
            json_t *row = json_array_get(rows, i);
            if (!is_open(answer, row, open_kinds[kind].member)) {
                continue;
            }
            if (!wp_json_text(row, "open")[0]) {
                json_object_set_new(row, "open", json_string(open_kinds[kind].words));
            }
            if (i >= placed && json_array_insert(rows, placed, row) == 0) {
                json_array_remove(rows, i + 1);
                placed++;
            }
        }
    }
}
