/* Why: everything that a conversation knows follows from events and answers of the agent, so a test can tell
 * it a story and look at the screen.
 *
 * Invariants:
 *   1. `messages` is in the order to show, holds each key once, and lacks none above its lowest.
 *   2. What was typed belongs to one screen and is never sent from another.
 *   3. A message is marked as read when its end was on the screen, and somebody was at the keyboard. */
#include "client/cli/chat.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "client/cli/chat_compose.h"
#include "client/cli/chat_list.h"
#include "client/cli/chat_new.h"
#include "client/cli/label.h"
#include "proto/group_id.h"

#define UNDO_MS 5000U
#define REFRESH_MS 10000U /* Some statuses change with time alone. */
#define KEPT_COUNT 240 /* messages, or four screens of them */

int wp_chat_create(const char *open, struct wp_chat **ret_chat)
{
    struct wp_chat *chat = calloc(1, sizeof *chat);
    if (!chat) {
        return WP_E_NOMEM;
    }
    chat->messages = json_array();
    chat->drafts = json_object();
    chat->requests = json_array();
    chat->names = json_object();
    if (!chat->messages || !chat->drafts || !chat->requests || !chat->names) {
        wp_chat_destroy(&chat);
        return WP_E_NOMEM;
    }
    wp_chat_refresh(chat);
    if (open) {
        wp_chat_open(chat, open, 0);
    }
    *ret_chat = chat;
    return WP_OK;
}

void wp_chat_destroy(struct wp_chat **chat)
{
    struct wp_chat *taken = *chat;
    *chat = NULL;
    if (!taken) {
        return;
    }
    json_t *parts[] = {taken->state, taken->overview, taken->contacts, taken->messages, taken->drafts,
        taken->requests, taken->found, taken->matches, taken->profile, taken->page, taken->photo, taken->details,
        taken->list, taken->selected, taken->names, taken->subject, taken->finishing, taken->proposal};
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        json_decref(parts[i]);
    }
    wp_edit_free(&taken->edit);
    explicit_bzero(taken, sizeof *taken);
    free(taken);
}

void wp_chat_clock(struct wp_chat *chat, uint64_t mono_ms)
{
    if (chat->now_ms == 0) {
        chat->touched_ms = mono_ms;
    }
    chat->now_ms = mono_ms;
    if (mono_ms >= chat->finishing_ms + UNDO_MS) {
        wp_chat_commit(chat);
    }
    if (mono_ms >= chat->refreshed_ms + REFRESH_MS) {
        chat->refreshed_ms = mono_ms;
        wp_chat_statuses_ask(chat);
    }
}

/* The line "new" stands above the first message that was new when it came into sight. */
static void unread_note(struct wp_chat *chat)
{
    json_t *message;
    size_t i;
    json_array_foreach(chat->messages, i, message)
    {
        if (wp_chat_unread(message) || wp_json_number(message, "key") == chat->unread_key) {
            chat->unread_key = wp_json_number(message, "key");
            return;
        }
    }
}

static void message_drop(struct wp_chat *chat, json_int_t key)
{
    json_array_remove(chat->messages, wp_chat_index(chat, key));
}

/* Nobody looks at what is far above the end; scrolling up asks for it again. */
static void messages_trim(struct wp_chat *chat)
{
    size_t kept = 4 * (size_t)chat->height > KEPT_COUNT ? 4 * (size_t)chat->height : KEPT_COUNT;
    if (chat->scroll > 0 || chat->jump || json_array_size(chat->messages) < 2 * kept) {
        return;
    }
    while (json_array_size(chat->messages) > kept) {
        message_drop(chat, wp_chat_oldest_key(chat));
    }
    chat->older_done = false;
}

static void copy_update(json_t *holder, const char *member, json_t *message)
{
    if (json_equal(json_object_get(json_object_get(holder, member), "key"), json_object_get(message, "key"))) {
        json_object_set_new(holder, member, json_copy(message));
    }
}

/* A changed message may have been recalled, so no copy of its earlier text may stay on the screen. */
static void copies_update(struct wp_chat *chat, json_t *message)
{
    json_int_t key = wp_json_number(message, "key");
    json_t *holder, *lists[] = {chat->messages, chat->found, json_object_get(chat->details, "texts")};
    const char *name;
    size_t i;
    for (size_t list = 0; list < sizeof lists / sizeof lists[0]; list++) {
        json_array_foreach(lists[list], i, holder)
        {
            copy_update(holder, "quote", message);
            copy_update(holder, "last", message);
            if (wp_json_number(holder, "key") == key) {
                json_array_set(lists[list], i, message);
            }
        }
    }
    json_object_foreach(chat->drafts, name, holder)
    {
        copy_update(holder, "quote", message);
    }
    if (wp_json_number(chat->selected, "key") == key) {
        wp_chat_keep(&chat->selected, json_incref(message));
    }
}

static bool is_open_chat(const struct wp_chat *chat, const json_t *item)
{
    return chat->mode == WP_CHAT_TALK && !chat->place.page_key && wp_json_is(item, "chat", chat->place.name);
}

/* One that changed or came. What stands before the messages that were asked for comes with those between. */
static void message_take(struct wp_chat *chat, json_t *message)
{
    json_int_t first = wp_chat_oldest_key(chat), key = wp_json_number(message, "key");
    if (chat->place.page_key) {
        return; /* A page's replies come with the request `page`. */
    }
    message_drop(chat, key); /* It may have moved to a page or to another conversation. */
    if (!is_open_chat(chat, message) || json_object_get(message, "page_key")) {
        return;
    }
    if (chat->older_done || (first > 0 && key >= first)) {
        wp_show_insert(chat->messages, message);
        messages_trim(chat);
    } else if (first == 0) {
        wp_chat_newest(chat);
    }
}

static void messages_take(struct wp_chat *chat, const json_t *request, const json_t *answer)
{
    json_t *messages = json_object_get(answer, "messages"), *message;
    size_t i;
    json_int_t before = wp_json_number(request, "before");
    if (!is_open_chat(chat, request)) {
        return; /* another one was opened meanwhile */
    }
    if (before && before != wp_chat_oldest_key(chat)) {
        chat->older_asked = false; /* asked before everything began anew */
        return;
    }
    json_array_foreach(messages, i, message)
    {
        if (!before) {
            message_drop(chat, wp_json_number(message, "key"));
        }
        wp_show_insert(chat->messages, message);
    }
    if (before || json_array_size(messages) == 0) {
        chat->older_done = json_array_size(messages) == 0;
        chat->older_asked = false;
    }
    unread_note(chat);
}

static void state_take(struct wp_chat *chat, const json_t *state)
{
    json_decref(chat->state);
    chat->state = json_deep_copy(state);
    wp_chat_profile_ask(chat);
    if (wp_json_true(state, "locked")) {
        const char *refused = wp_json_text(state, "refused");
        chat->over = true;
        snprintf(chat->why, sizeof chat->why, "%s",
            strcmp(refused, "locked") == 0 ? "your administrator locked this device; ask them to unlock it"
            : strcmp(refused, "wiped") == 0
                ? "your administrator wiped this device; ask them for a new enrolment link"
            : strcmp(refused, "removed") == 0
                ? "your administrator removed this device; ask them for a new enrolment link"
                : "this device is locked; to unlock it, run: wardpost chat");
    }
}

static void overview_take(struct wp_chat *chat, const json_t *answer)
{
    json_t *page;
    size_t i;
    wp_chat_keep(&chat->overview, json_deep_copy(answer));
    wp_list_update(chat);
    json_array_foreach(json_object_get(chat->overview, "pages"), i, page)
    {
        if (is_open_chat(chat, page)) { /* Its card gets the status and the number of unread replies. */
            json_array_set(chat->messages, wp_chat_index(chat, wp_json_number(page, "key")), page);
        }
    }
}

static void page_take(struct wp_chat *chat, const json_t *request, const json_t *answer)
{
    json_int_t key = wp_json_number(json_object_get(answer, "page"), "key");
    if (!wp_chat_on_page(chat) || wp_json_number(request, "key") != chat->place.page_key) {
        return;
    }
    if (!key) {
        wp_chat_leave(chat);
        WP_CHAT_NOTICE(chat, "that page was deleted, or its text has arrived as a new page");
        return;
    }
    if (key != chat->place.page_key && chat->edit.size == 0) { /* A reply stood in for its page. */
        wp_chat_open(chat, "", key);
    }
    chat->place.page_key = key;
    wp_chat_keep(&chat->page, json_deep_copy(answer));
    json_array_clear(chat->messages);
    json_array_extend(chat->messages, json_object_get(chat->page, "replies"));
    json_t *reports = json_object_get(chat->page, "later_reports");
    for (size_t i = 0; i < json_array_size(reports); i++) { /* They come last, where the view begins. */
        json_object_set_new(json_array_get(reports, i), "is_later_report", json_true());
    }
    json_array_extend(chat->messages, reports);
    unread_note(chat);
}

void wp_chat_event(struct wp_chat *chat, const json_t *event)
{
    json_t *message = json_object_get(event, "message");
    wp_label_learn(chat->names, event);
    if (wp_json_is(event, "event", "state")) {
        state_take(chat, event);
    } else if (wp_json_is(event, "event", "stop")) {
        chat->over = true;
        snprintf(chat->why, sizeof chat->why, "%s",
            "the background agent was stopped; to continue, run: wardpost chat");
    } else if (wp_json_is(event, "event", "delete") && is_open_chat(chat, event)) {
        wp_chat_open(chat, chat->place.name, 0);
    } else if (wp_json_is(event, "event", "expired") && chat->mode == WP_CHAT_TALK && !chat->place.page_key) {
        json_array_clear(chat->messages);
        wp_chat_newest(chat);
    } else if (wp_json_is(event, "event", "reaction") && is_open_chat(chat, event)) {
        wp_chat_newest(chat);
    } else if (wp_json_is(event, "event", "remove")) {
        message_drop(chat, wp_json_number(event, "key"));
    } else if (wp_json_is(event, "event", "names") && wp_group_id_of_chat(chat->place.name)) {
        wp_chat_newest(chat); /* Changes are sentences with names in them. */
    } else if (!message && !wp_json_is(event, "event", "list")) {
        wp_chat_profile_ask(chat);
    }
    wp_chat_statuses_ask(chat);
    if (!json_is_object(message)) {
        return;
    }
    copies_update(chat, message);
    message_take(chat, message);
    unread_note(chat);
    if (wp_json_true(message, "mine") && !wp_json_true(chat->state, "online")) {
        wp_chat_ask(chat, json_pack("{s:s}", "do", "state")); /* how many wait */
    }
    if (wp_json_true(message, "changed")) {
        wp_chat_ask(chat, json_pack("{s:s}", "do", "contacts"));
    }
}

bool wp_chat_wants(const struct wp_chat *chat)
{
    return json_array_size(chat->requests) > 0;
}

void wp_chat_refresh(struct wp_chat *chat)
{
    static const char *const verbs[] = {"watch", "state", "overview", "contacts"};
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        wp_chat_ask(chat, json_pack("{s:s}", "do", verbs[i]));
    }
    if (chat->mode == WP_CHAT_TALK) { /* much may have come meanwhile: what is here has no end to join */
        wp_chat_open(chat, chat->place.name, chat->place.page_key);
    }
}

json_t *wp_chat_request(struct wp_chat *chat)
{
    json_t *request = json_incref(json_array_get(chat->requests, 0));
    if (request) {
        json_array_remove(chat->requests, 0);
    }
    return request;
}

/* A new page opens its screen, unless the user has moved on or is typing the next message. */
static void sent_take(struct wp_chat *chat, const json_t *request, json_t *message)
{
    char name[WP_ADDRESS_SIZE];
    wp_chat_draft_name(chat, name);
    bool is_correction = wp_json_true(message, "correction");
    if ((wp_show_work(message) || is_correction) && chat->mode == WP_CHAT_TALK && chat->edit.size == 0 &&
        wp_json_is(json_object_get(request, "context"), "name", name)) {
        wp_chat_open(chat, "", wp_json_number(message, is_correction ? "page_key" : "key"));
    }
    message_take(chat, message);
    wp_chat_statuses_ask(chat);
}

/* Takes whether the open role's holder can be reached, if `person` is about them. */
static void holder_take(struct wp_chat *chat, const json_t *person)
{
    json_t *holder = json_object_get(chat->profile, "holder");
    if (json_equal(json_object_get(holder, "person"), json_object_get(person, "person"))) {
        json_object_del(holder, "warning");
        json_object_del(holder, "off_duty");
        json_object_del(holder, "signed_out");
        json_object_update_new(holder, json_deep_copy(person));
    }
}

/* What was known of the same holder stays until it is checked again. */
static void role_take(struct wp_chat *chat, const json_t *role)
{
    if (strcmp(wp_json_text(role, "chat"), chat->place.name) != 0) {
        return;
    }
    json_t *known = json_incref(json_object_get(chat->profile, "holder"));
    json_decref(chat->profile);
    chat->profile = json_deep_copy(role);
    holder_take(chat, known);
    json_decref(known);
    const char *holder = wp_json_text(json_object_get(role, "holder"), "person");
    if (holder[0] && !wp_json_true(role, "mine")) {
        wp_chat_ask(chat, json_pack("{s:s, s:[s]}", "do", "reach", "users", holder));
    }
}

static void refusal_take(struct wp_chat *chat, const json_t *request, int error, const char *text)
{
    const json_t *context = json_object_get(request, "context");
    const char *page = json_string_value(json_object_get(context, "page"));
    bool has_draft = json_object_get(context, "name");
    if (has_draft && error == WP_E_TIMEOUT) {
        WP_CHAT_NOTICE(chat, "no response; the message may still be sent, so check before resending");
    } else if (has_draft) {
        wp_compose_refused(chat, request, error, text);
    }
    if (page) {
        snprintf(chat->refusal, sizeof chat->refusal, "%s \"%s\"",
            wp_json_is(request, "do", "finish") ? "Not done:" : "Not answered:", page);
        wp_show_clean(chat->refusal, sizeof chat->refusal, ": ", text);
        wp_chat_statuses_ask(chat);
    } else if (wp_json_is(request, "do", "page") && error == WP_E_NOT_FOUND) {
        page_take(chat, request, NULL);
    } else if (!has_draft && !wp_json_is(request, "do", "reach") && !wp_json_is(request, "do", "previewed")) {
        WP_CHAT_NOTICE(chat, "%s", text);
        wp_chat_keep(&chat->proposal, NULL); /* Its question is no longer on the screen. */
        chat->asks_send = false;
        chat->jump = false; /* what it waits for does not come */
    }
}

void wp_chat_answer(
    struct wp_chat *chat, const json_t *request, int error, const char *text, const json_t *answer)
{
    const char *verb = wp_json_text(request, "do");
    json_int_t key = wp_json_number(request, "key");
    const json_t *work = wp_show_work(json_object_get(answer, "message"));
    wp_label_learn(chat->names, answer);
    if (error) {
        refusal_take(chat, request, error, text);
    } else if ((strcmp(verb, "finish") == 0 || strcmp(verb, "cant") == 0) && json_object_get(request, "text") &&
               !json_object_get(answer, "reply")) { /* The page had ended. */
        wp_compose_refused(chat, request, WP_E_INVALID, "your text is still on its page; send it with Enter");
    } else if (strcmp(verb, "state") == 0) {
        state_take(chat, answer);
    } else if (strcmp(verb, "overview") == 0) {
        overview_take(chat, answer);
    } else if (strcmp(verb, "page") == 0) {
        page_take(chat, request, answer);
    } else if (strcmp(verb, "contacts") == 0) {
        wp_chat_keep(&chat->contacts, json_deep_copy(answer));
    } else if (strcmp(verb, "photo") == 0) {
        wp_chat_keep(&chat->photo, json_deep_copy(answer));
    } else if (strcmp(verb, "details") == 0 && key == wp_json_number(json_object_get(chat->details, "message"), "key")) {
        json_object_update_new(chat->details, json_deep_copy(answer));
        copies_update(chat, json_object_get(answer, "message"));
    } else if (strcmp(verb, "messages") == 0) {
        messages_take(chat, request, answer);
    } else if (strcmp(verb, "send") == 0 || strcmp(verb, "plain") == 0 || strcmp(verb, "correct") == 0) {
        sent_take(chat, request, json_object_get(answer, "message"));
    } else if (wp_chat_on_page(chat) && key == chat->place.page_key &&
               (strcmp(verb, "hide") == 0 || (strcmp(verb, "thank") == 0 && !wp_json_true(work, "open")))) {
        wp_chat_leave(chat);
        wp_chat_statuses_ask(chat);
    } else if (strcmp(verb, "profile") == 0 && wp_json_is(request, "user", wp_address_of_chat(chat->place.name))) {
        wp_chat_keep(&chat->profile, json_deep_copy(answer));
    } else if (strcmp(verb, "role") == 0) {
        role_take(chat, answer);
    } else if (strcmp(verb, "delete") == 0) {
        json_object_del(chat->drafts, wp_json_text(request, "chat"));
        if (wp_json_true(answer, "open")) {
            WP_CHAT_NOTICE(chat, "an open page and what follows it were not deleted");
        }
    } else if (strcmp(verb, "reach") == 0) {
        holder_take(chat, json_array_get(json_object_get(answer, "people"), 0));
    } else if (strcmp(verb, "directory") == 0) {
        wp_chat_new_found(chat, request, answer);
    } else if (strcmp(verb, "search") == 0 || strcmp(verb, "pages") == 0) {
        wp_list_found(chat, request, answer);
    } /* what was read comes as an event */
}

json_t *wp_chat_drafts(struct wp_chat *chat)
{
    wp_chat_draft_keep(chat);
    return chat->drafts;
}

bool wp_chat_over(const struct wp_chat *chat, const char **ret_why)
{
    *ret_why = chat->why;
    return chat->over;
}
