/* `inbox`, `listen`, `chats`, `history`, `search`, `delete`.
 *
 * Invariant: a message is marked as read, and its sender told, only after it was written to standard output.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "client/cli/home.h"
#include "client/cli/people.h"
#include "client/cli/show.h"
#include "client/cli/show_page.h"
#include "proto/address.h"

#define PAGE_COUNT 100
#define ANSWER_COUNT_MAX 1000 /* The most messages that the agent puts in one answer. */
#define COUNT_STANDARD 20u
#define QUIET_MS 400u /* what waited in the cluster comes without such a pause */
#define SETTLE_MS 8000u

/* Messages that were not read yet, of all conversations, in the order in which they came; also those that
 * could not be opened. */
struct unread {
    json_t *messages; /* {"KEY": message}, keys with leading zeros */
    json_t *shown;    /* {"@bob": {"from": lowest key shown, "until": highest}} */
};

static void unread_free(struct unread *unread)
{
    json_decref(unread->messages);
    json_decref(unread->shown);
}

static void shown_note(struct unread *unread, const char *chat, json_int_t key)
{
    const json_t *before = json_object_get(unread->shown, chat);
    json_int_t from = wp_json_number(before, "from"), until = wp_json_number(before, "until");
    json_object_set_new(unread->shown, chat,
        json_pack("{s:I, s:I}", "from", from && from < key ? from : key, "until", until > key ? until : key));
}

static int chat_collect(struct wp_talk *talk, const char *chat, json_int_t count, struct unread *unread)
{
    json_int_t before = 0;
    while (count > 0) {
        json_t *request = json_pack("{s:s, s:s, s:i}", "do", "messages", "chat", chat, "count", PAGE_COUNT),
               *answer = NULL, *message;
        if (before) {
            json_object_set_new(request, "before", json_integer(before));
        }
        int exit_code = wp_home_ask(talk, request, &answer);
        json_t *messages = json_object_get(answer, "messages");
        size_t i;
        json_array_foreach(messages, i, message)
        {
            char key[32];
            json_int_t number = wp_json_number(message, "key");
            if (wp_show_new(message)) {
                snprintf(key, sizeof key, "%020lld", (long long)number);
                json_object_set(unread->messages, key, message);
                count--;
                shown_note(unread, chat, number);
            }
        }
        before = wp_json_number(json_array_get(messages, 0), "key");
        json_decref(answer);
        if (exit_code || !before) {
            return exit_code;
        }
    }
    return WP_EXIT_OK;
}

static int key_compare(const void *a, const void *b)
{
    json_int_t first = wp_json_number(*(json_t *const *)a, "key"), second = wp_json_number(*(json_t *const *)b, "key");
    return (first > second) - (first < second);
}

static int order_compare(const void *a, const void *b)
{
    return wp_show_compare(*(json_t *const *)a, *(json_t *const *)b);
}

static int unread_print(const struct wp_command *command, struct wp_talk *talk, const struct unread *unread)
{
    size_t count = json_object_size(unread->messages), at = 0;
    json_t **sorted = calloc(count + 1, sizeof *sorted), *message;
    const char *key;
    if (!sorted) {
        return WP_EXIT_TEMPORARY;
    }
    json_object_foreach(unread->messages, key, message)
    {
        sorted[at++] = message;
    }
    qsort(sorted, count, sizeof *sorted, command->json ? key_compare : order_compare);
    for (size_t i = 0; i < count; i++) {
        wp_message_print(command, talk, sorted[i]);
    }
    free(sorted);
    if (fflush(stdout) != 0) {
        fprintf(stderr, "wardpost: cannot write the output; the messages remain unread\n");
        return WP_EXIT_IO;
    }
    return WP_EXIT_OK;
}

static int read_tell(struct wp_talk *talk, const char *chat, json_int_t from, json_int_t until)
{
    return wp_home_ask(talk,
        json_pack("{s:s, s:s, s:I, s:I}", "do", "read", "chat", chat, "from", from, "until", until), NULL);
}

/* Shows what is unread and says that it was read. `ret_shown` has the messages' keys. */
static int unread_show(const struct wp_command *command, struct wp_talk *talk, struct unread *unread)
{
    json_t *answer = NULL, *chat, *shown;
    const char *name;
    size_t i;
    int exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", "chats"), &answer);
    json_array_foreach(json_object_get(answer, "chats"), i, chat)
    {
        if (!exit_code && wp_json_number(chat, "unread") > 0) {
            exit_code =
                chat_collect(talk, wp_json_text(chat, "chat"), wp_json_number(chat, "unread"), unread);
        }
    }
    json_decref(answer);
    exit_code = exit_code ? exit_code : unread_print(command, talk, unread);
    json_object_foreach(unread->shown, name, shown)
    {
        exit_code =
            exit_code ? exit_code
                      : read_tell(talk, name, wp_json_number(shown, "from"), wp_json_number(shown, "until"));
    }
    return exit_code;
}

/* An empty mailbox is silent, and so is a stalled cluster. The user's own shard answers a question about the
 * duty status, so any answer to that, also a refusal, shows that it serves. False: none came in time. */
static bool cluster_await(struct wp_talk *talk, bool just_connected)
{
    char text[256];
    json_t *event;
    uint64_t start_us = wp_clock_mono_us(), end_us = start_us + 1000ull * SETTLE_MS;
    for (;;) {
        int error = wp_talk_ask(talk, json_pack("{s:s}", "do", "duty"), NULL, text, sizeof text);
        bool answered = !error || wp_error_class(error) != WP_CLASS_RETRY;
        if (answered && !just_connected && wp_clock_mono_us() < start_us + 1000ull * QUIET_MS) {
            return true;
        }
        do { /* What waited may follow the answer. */
            error = wp_talk_next(talk, QUIET_MS, &event);
            json_decref(error ? NULL : event);
        } while (!error && wp_clock_mono_us() < end_us);
        if (answered || error != WP_E_TIMEOUT || wp_clock_mono_us() >= end_us) {
            return answered;
        }
    }
}

/* The agent may have been started by this command: then what waited for this device is on its way. The text
 * says since when there is no connection; it is empty when there is one. False: there is one, but the
 * cluster does not answer. */
static bool settle(struct wp_talk *talk, char *ret_offline, size_t text_size)
{
    json_t *state = NULL, *event;
    uint64_t end_us = wp_clock_mono_us() + 1000ull * SETTLE_MS;
    wp_home_ask(talk, json_pack("{s:s}", "do", "watch"), NULL);
    wp_home_ask(talk, json_pack("{s:s}", "do", "state"), &state);
    bool fresh = wp_home_fresh(state);
    while (wp_home_fresh(state) && wp_clock_mono_us() < end_us) {
        int error = wp_talk_next(talk, QUIET_MS, &event);
        if (error == WP_OK && strcmp(wp_json_text(event, "event"), "state") == 0) {
            json_decref(state);
            state = event;
        } else if (error == WP_OK) {
            json_decref(event);
        } else if (error != WP_E_TIMEOUT || wp_json_true(state, "online")) {
            break;
        }
    }
    wp_show_offline(state, wp_clock_wall_ms(), ret_offline, text_size);
    bool online = wp_json_true(state, "online");
    json_decref(state);
    return !online || cluster_await(talk, fresh);
}

int wp_person_inbox(const struct wp_command *command)
{
    struct wp_talk *talk;
    struct unread unread = {json_object(), json_object()};
    char offline[512] = "";
    bool stalled = false;
    int exit_code = wp_home_open(command, true, &talk);
    if (!exit_code) {
        stalled = !settle(talk, offline, sizeof offline);
        exit_code = unread_show(command, talk, &unread);
        if (!exit_code) {
            wp_home_overdue_print(talk, NULL);
        }
        wp_talk_close(&talk);
    }
    if (!exit_code && stalled) {
        fprintf(stderr, "! the service does not answer, so messages may still be waiting; try again\n");
    } else if (!exit_code && json_object_size(unread.messages) == 0 && !command->json) {
        fprintf(stderr, "no new messages\n");
    }
    if (!exit_code && offline[0]) {
        fprintf(stderr, "%s\nNew messages will arrive when this device reconnects.\n", offline);
    }
    unread_free(&unread);
    return exit_code;
}

/* Everything that was shown is written and marked: nothing is left to do. */
static void stop_listening(int number)
{
    (void)number;
    _exit(WP_EXIT_OK);
}

static int event_show(
    const struct wp_command *command, struct wp_talk *talk, struct unread *unread, const json_t *event)
{
    json_t *message = json_object_get(event, "message");
    char key[32];
    snprintf(key, sizeof key, "%020lld", (long long)wp_json_number(message, "key"));
    const json_t *before = json_object_get(unread->messages, key);
    bool replaced = wp_json_true(message, "replaced"), unreached = wp_json_true(message, "unreached");
    /* One that could not be opened, was forged, or has since reached nobody, comes again in its place. */
    if (wp_json_true(message, "mine") || !wp_show_new(message) ||
        (strcmp(wp_json_text(before, "state"), wp_json_text(message, "state")) == 0 &&
            wp_json_true(before, "replaced") == replaced && wp_json_true(before, "unreached") == unreached)) {
        return WP_EXIT_OK;
    }
    json_object_set_new(unread->messages, key,
        json_pack("{s:s, s:b, s:b}", "state", wp_json_text(message, "state"), "replaced", replaced, "unreached", unreached));
    wp_message_print(command, talk, message);
    if (fflush(stdout) != 0) {
        return WP_EXIT_IO;
    }
    json_int_t number = wp_json_number(message, "key");
    return read_tell(talk, wp_json_text(message, "chat"), number, number);
}

/* Text that has been printed cannot be removed, so its reader is told, once. */
static void taken_back_print(json_t *told, const json_t *message)
{
    const char *id = wp_json_text(message, "id"),
               *reason = wp_json_text(json_object_get(message, "withdrawn"), "reason");
    reason = json_object_get(message, "recalled") ? "recalled" : reason;
    if (reason[0] && !wp_json_true(message, "mine") && !json_object_get(message, "cover") &&
        !json_object_get(told, id)) {
        json_object_set_new(told, id, json_true());
        fprintf(stderr, "! %s has %s a message (%s)\n", wp_json_text(message, "from"), reason, id);
    }
}

int wp_person_listen(const struct wp_command *command)
{
    struct wp_talk *talk;
    struct unread unread = {json_object(), json_object()};
    int exit_code = wp_home_open(command, true, &talk);
    if (exit_code) {
        unread_free(&unread);
        return exit_code;
    }
    signal(SIGINT, stop_listening);
    signal(SIGTERM, stop_listening);
    exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", "watch"), NULL);
    exit_code = exit_code ? exit_code : unread_show(command, talk, &unread);
    json_t *overdue = json_object(), *taken_back = json_object();
    if (!exit_code) {
        wp_home_overdue_print(talk, overdue);
    }
    if (!exit_code && !command->json &&
        (!command->count || json_object_size(unread.messages) < command->count)) {
        fprintf(stderr, "listening for messages; press Ctrl-C to quit\n");
    }
    while (!exit_code && (!command->count || json_object_size(unread.messages) < command->count)) {
        json_t *event = NULL;
        int error = wp_talk_next(talk, 60000, &event);
        if (error == WP_OK && wp_json_true(event, "locked")) {
            fprintf(stderr, "wardpost: this device is locked; no messages arrive until it is unlocked\n");
        }
        if (error == WP_OK) {
            wp_overdue_print(talk, overdue, json_object_get(event, "message"));
            exit_code = event_show(command, talk, &unread, event);
            taken_back_print(taken_back, json_object_get(event, "message"));
            json_decref(event);
        } else if (error != WP_E_TIMEOUT) {
            fprintf(stderr, "wardpost: the background agent stopped; to continue, run: wardpost listen\n");
            exit_code = WP_EXIT_TEMPORARY;
        }
    }
    wp_talk_close(&talk);
    json_decref(overdue);
    json_decref(taken_back);
    unread_free(&unread);
    return exit_code;
}

/* A row of `chats`, for a page or for a chat's last message. */
static void row_print(const struct wp_command *command, struct wp_talk *talk, const json_t *row, uint64_t now_ms)
{
    const json_t *message = wp_show_work(row) ? row : json_object_get(row, "last");
    char when[32], count[32] = "", label[WP_LABEL_SIZE], text[WP_LINE_SIZE], status[WP_STATUS_SIZE];
    wp_home_previewed(command, talk, message);
    wp_show_when(wp_show_written_ms(message), now_ms, when, sizeof when);
    if (wp_json_number(row, "unread") > 0) {
        snprintf(count, sizeof count, "%lld new", (long long)wp_json_number(row, "unread"));
    }
    wp_label_user(wp_json_text(row, "chat"), row, label);
    wp_show_preview(message, 60, text);
    printf("%7s  %-16s %-10s  %s%s\n", count, label, when, wp_show_lane(message), text);
    if (wp_show_work(row)) {
        wp_show_status(row, status);
        printf("%9s[%s]  %s\n", "", status, wp_json_text(row, "id"));
    }
    const json_t *follow_up = json_object_get(row, "follow_up");
    if (json_object_get(json_object_get(row, "last_reply"), "crossed")) {
        follow_up = json_object_get(row, "last_reply");
    }
    if (follow_up) {
        wp_home_previewed(command, talk, follow_up);
        wp_show_follow_up(follow_up, 60, text);
        printf("%9s%s\n", "", text);
    }
}

int wp_person_chats(const struct wp_command *command)
{
    struct wp_talk *talk;
    json_t *answer = NULL, *row;
    size_t i;
    int exit_code = wp_home_open(command, true, &talk);
    if (exit_code) {
        return exit_code;
    }
    uint64_t now_ms = wp_home_now_ms(talk);
    bool lists_pages = !command->json;
    exit_code = wp_home_ask(talk, json_pack("{s:s}", "do", lists_pages ? "overview" : "chats"), &answer);
    json_array_foreach(json_object_get(answer, "pages"), i, row)
    {
        fputs(i == 0 ? "Pages\n" : "", stdout);
        row_print(command, talk, row, now_ms);
    }
    bool has_pages = i > 0;
    json_array_foreach(json_object_get(answer, "chats"), i, row)
    {
        if (command->json) {
            wp_json_line(row);
        } else {
            fputs(i == 0 && has_pages ? "Chats\n" : "", stdout);
            row_print(command, talk, row, now_ms);
        }
    }
    if (!exit_code && i == 0 && !has_pages && !command->json) {
        fprintf(stderr, "no open pages or chats; to start a conversation, run: wardpost chat\n");
    }
    json_array_foreach(json_object_get(answer, "delayed"), i, row)
    {
        if (!command->json && !wp_show_work(row)) { /* A reply has no row of its own. */
            wp_overdue_print(talk, NULL, row);
        }
    }
    json_decref(answer);
    wp_talk_close(&talk);
    return exit_code;
}

/* A part of a listing: up to `count` messages with keys below `before` (0: the newest). */
struct page {
    json_int_t before;
    json_int_t count;
    json_int_t later_order; /* The lowest `order` in the newer parts. */
};

static int page_fetch(struct wp_talk *talk, const json_t *query, struct page page, json_t **ret_messages)
{
    json_t *request = json_deep_copy(query), *answer = NULL;
    json_object_set_new(request, "count", json_integer(page.count));
    if (page.before) {
        json_object_set_new(request, "before", json_integer(page.before));
    }
    int exit_code = wp_home_ask(talk, request, &answer);
    *ret_messages = json_incref(json_object_get(answer, "messages"));
    json_decref(answer);
    return exit_code;
}

static json_t *nth_oldest(const json_t *messages, bool newest_first, size_t index)
{
    return json_array_get(messages, newest_first ? json_array_size(messages) - 1 - index : index);
}

/* Walks back until `wanted` messages are found. Only the bounds of the pages are kept, newest page first, so
 * that a long listing is never in memory as a whole. `*oldest` gets the messages of the last one. */
static int pages_find(struct wp_talk *talk, const json_t *query, bool newest_first, json_int_t wanted,
    struct wp_buffer *pages, json_t **oldest)
{
    for (json_int_t before = 0, lowest = INT64_MAX; wanted > 0;) {
        json_t *messages;
        struct page page = {before, wanted < ANSWER_COUNT_MAX ? wanted : ANSWER_COUNT_MAX, lowest};
        int exit_code = page_fetch(talk, query, page, &messages);
        size_t count = json_array_size(messages);
        if (count == 0) {
            json_decref(messages);
            return exit_code;
        }
        json_int_t newest = wp_json_number(nth_oldest(messages, newest_first, count - 1), "key");
        json_decref(*oldest);
        *oldest = messages;
        page = (struct page){newest + 1, (json_int_t)count, lowest};
        for (size_t i = 0; i < count; i++) {
            json_int_t order = wp_json_number(json_array_get(messages, i), "order");
            lowest = order < lowest ? order : lowest;
        }
        if (wp_buffer_append(pages, &page, sizeof page) != WP_OK) {
            fprintf(stderr, "wardpost: %s\n", wp_error_text(WP_E_NOMEM));
            return WP_EXIT_TEMPORARY;
        }
        before = wp_json_number(nth_oldest(messages, newest_first, 0), "key");
        wanted -= page.count;
    }
    return WP_EXIT_OK;
}

/* Asks for messages and prints them in order. A message is held back while a newer part may precede it. */
static int messages_print(
    const struct wp_command *command, json_t *request, bool newest_first, const char *none)
{
    struct wp_talk *talk;
    struct wp_buffer pages = WP_BUFFER_INIT;
    json_t *messages = NULL;
    int exit_code = wp_home_open(command, true, &talk);
    if (exit_code) {
        json_decref(request);
        return exit_code;
    }
    exit_code = pages_find(
        talk, request, newest_first, command->count ? command->count : COUNT_STANDARD, &pages, &messages);
    if (!exit_code && pages.size == 0) {
        fprintf(stderr, "%s\n", none);
        exit_code = WP_EXIT_MISSING;
    }
    json_int_t last_key = 0;
    json_t *held = json_array();
    for (size_t left = pages.size / sizeof(struct page); !exit_code && left > 0; left--) {
        struct page page = ((const struct page *)(void *)pages.data)[left - 1];
        if (!messages) {
            exit_code = page_fetch(talk, request, page, &messages);
        }
        for (size_t i = 0; i < json_array_size(messages); i++) {
            json_t *message = nth_oldest(messages, newest_first, i);
            if (wp_json_number(message, "key") > last_key) { /* Pages overlap if a message was just deleted. */
                last_key = wp_json_number(message, "key");
                wp_show_insert(held, message);
            }
        }
        while (json_array_size(held) > 0 && wp_json_number(json_array_get(held, 0), "order") < page.later_order) {
            wp_home_previewed(command, talk, json_array_get(held, 0));
            wp_message_print(command, talk, json_array_get(held, 0));
            json_array_remove(held, 0);
        }
        json_decref(messages);
        messages = NULL;
    }
    json_decref(held);
    json_decref(messages);
    json_decref(request);
    wp_buffer_free(&pages);
    wp_talk_close(&talk);
    return fflush(stdout) == 0 ? exit_code : WP_EXIT_IO;
}

int wp_person_history(const struct wp_command *command)
{
    char chat[WP_NAME_SIZE_MAX + 2];
    int first;
    int exit_code = wp_chat_name(command, chat, &first);
    return exit_code ? exit_code
                     : messages_print(command, json_pack("{s:s, s:s}", "do", "messages", "chat", chat), false,
                           "no messages in this conversation");
}

int wp_person_search(const struct wp_command *command)
{
    json_t *text = NULL;
    int exit_code = wp_body_text_read(command, 0, &text);
    if (exit_code) {
        return exit_code;
    }
    json_t *request = json_pack("{s:s, s:o}", "do", "search", "text", text);
    return messages_print(command, request, true, "no messages found");
}

int wp_person_delete(const struct wp_command *command)
{
    char chat[WP_NAME_SIZE_MAX + 2], line[16] = "";
    struct wp_talk *talk;
    json_t *answer = NULL;
    int first;
    int exit_code = wp_chat_name(command, chat, &first);
    if (exit_code) {
        return exit_code;
    }
    const char *name = wp_address_of_chat(chat);
    if (!command->yes && !isatty(STDIN_FILENO)) {
        fprintf(stderr,
            "wardpost: cannot confirm without a terminal; to delete the conversation with %s, add --yes\n",
            name);
        return WP_EXIT_USAGE;
    }
    if (!command->yes) {
        fprintf(stderr, "Permanently delete the conversation with %s from this device? [y/N] ", name);
        if (!fgets(line, sizeof line, stdin) || (line[0] != 'y' && line[0] != 'Y')) {
            fprintf(stderr, "nothing was deleted\n");
            return WP_EXIT_OK;
        }
    }
    exit_code = wp_home_open(command, true, &talk);
    if (exit_code) {
        return exit_code;
    }
    exit_code = wp_home_ask(talk, json_pack("{s:s, s:s, s:b}", "do", "delete", "chat", chat, "keep_open", !command->yes), &answer);
    json_int_t waiting = wp_json_number(answer, "waiting");
    if (wp_json_true(answer, "open")) {
        printf("deleted, except for an open page and what follows it; to delete those too, add --yes\n");
    } else if (!exit_code && waiting > 0) {
        printf("deleted, except for %lld queued message%s; delete again once %s been sent\n",
            (long long)waiting, waiting == 1 ? "" : "s", waiting == 1 ? "it has" : "they have");
    } else if (!exit_code) {
        printf("deleted\n");
    }
    json_decref(answer);
    wp_talk_close(&talk);
    return exit_code;
}
