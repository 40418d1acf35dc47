/* Why: everything that a conversation knows follows from events and answers of the agent, so a test can tell
 * it a story and look at the screen.
 *
 * Invariants:
 *   1. `messages` is sorted by key, holds each key once, and lacks none between its first and its last.
 *   2. What was typed belongs to one conversation and is never sent to another.
 *   3. A message is marked as read when its end was on the screen. */
#include "client/cli/chat.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "client/cli/chat_new.h"
#include "client/cli/chat_state.h"
#include "client/cli/chat_target.h"
#include "client/cli/show.h"
#include "client/cli/show_stat.h"
#include "proto/address.h"
#include "proto/group_id.h"

#define PAGE_COUNT 60  /* messages asked for at a time */
#define FAR_COUNT 1000 /* on the way to one that was found, or the first new one */
#define KEPT_COUNT 240 /* messages, or four screens of them */

const char *const wp_chat_lanes[WP_CHAT_LANES] = {"routine", "urgent", "stat"};

int wp_chat_create(const char *open, struct wp_chat **ret_chat)
{
    struct wp_chat *chat = calloc(1, sizeof *chat);
    if (!chat) {
        return WP_E_NOMEM;
    }
    chat->chats = json_array();
    chat->contacts = json_array();
    chat->messages = json_array();
    chat->drafts = json_object();
    chat->targets = json_object();
    chat->requests = json_array();
    if (!chat->chats || !chat->contacts || !chat->messages || !chat->drafts || !chat->targets || !chat->requests) {
        wp_chat_destroy(&chat);
        return WP_E_NOMEM;
    }
    wp_chat_refresh(chat);
    if (open) {
        wp_chat_open(chat, open);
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
    json_t *parts[] = {taken->state, taken->chats, taken->contacts, taken->messages, taken->drafts,
        taken->requests, taken->found, taken->matches, taken->unacknowledged, taken->overdue, taken->profile, taken->targets, taken->taken};
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        json_decref(parts[i]);
    }
    wp_answers_free(&taken->answers);
    wp_edit_free(&taken->edit);
    explicit_bzero(taken, sizeof *taken);
    free(taken);
}

static void page_ask(struct wp_chat *chat)
{
    wp_chat_ask(
        chat, json_pack("{s:s, s:s, s:i}", "do", "messages", "chat", chat->name, "count", PAGE_COUNT));
}

/* The line "new" stands above the oldest message that was new when it came into sight. */
static void unread_note(struct wp_chat *chat)
{
    json_t *message;
    size_t i;
    json_array_foreach(chat->messages, i, message)
    {
        if (wp_show_new(message)) {
            json_int_t key = wp_json_number(message, "key");
            chat->unread_key = chat->unread_key && chat->unread_key < key ? chat->unread_key : key;
            return;
        }
    }
}

void wp_chat_draft_keep(struct wp_chat *chat)
{
    if (chat->edit.size > 0) {
        json_t *draft = json_pack("{s:s, s:i}", "text", chat->edit.text, "lane", (int)chat->lane);
        json_object_update_missing(draft, json_object_get(chat->drafts, chat->name));
        json_object_set_new(chat->drafts, chat->name, draft);
    } else {
        json_object_del(chat->drafts, chat->name);
    }
}

static void draft_show(struct wp_chat *chat)
{
    const json_t *draft = json_object_get(chat->drafts, chat->name);
    wp_edit_set(&chat->edit, wp_json_text(draft, "text"));
    chat->lane = (enum wp_chat_lane)wp_json_number(draft, "lane");
}

/* The view begins where something is new, else at the end. */
static void view_begin(struct wp_chat *chat)
{
    chat->unread_key = 0;
    chat->older_asked = false;
    chat->jump = true;
    chat->scroll = 0;
    unread_note(chat);
    page_ask(chat);
    wp_target_ask(chat, chat->edit.size == 0 && !json_object_get(chat->drafts, chat->name));
}

static void value_keep(json_t **kept, const json_t *value)
{
    json_decref(*kept);
    *kept = json_deep_copy(value);
}

const json_t *wp_chat_acknowledgeable(const struct wp_chat *chat)
{
    return json_array_get(chat->unacknowledged, 0);
}

const json_t *wp_chat_closable(const struct wp_chat *chat)
{
    if (wp_json_true(json_array_get(chat->overdue, 0), "closable")) {
        return json_array_get(chat->overdue, 0);
    }
    for (size_t i = json_array_size(chat->messages); chat->mode == WP_CHAT_TALK && i-- > 0;) {
        if (wp_json_true(json_array_get(chat->messages, i), "closable")) {
            return json_array_get(chat->messages, i);
        }
    }
    return NULL;
}

const json_t *wp_chat_taken(const struct wp_chat *chat)
{
    for (size_t i = 0; chat->mode == WP_CHAT_TALK && i < json_array_size(chat->taken); i++) {
        if (strcmp(wp_json_text(json_array_get(chat->taken, i), "chat"), chat->name) == 0) {
            return json_array_get(chat->taken, i);
        }
    }
    return NULL;
}

void wp_chat_clock(struct wp_chat *chat, uint64_t mono_ms)
{
    chat->answers.now_ms = mono_ms;
}

void wp_chat_open(struct wp_chat *chat, const char *name)
{
    if (strcmp(chat->name, name) != 0) {
        snprintf(chat->name, sizeof chat->name, "%s", name);
        json_array_clear(chat->messages);
        chat->older_done = false;
        wp_edit_free(&chat->edit); /* older lines were for somebody else */
        value_keep(&chat->profile, NULL);
    }
    wp_chat_profile_ask(chat);
    chat->mode = WP_CHAT_TALK;
    chat->sought_key = 0;
    draft_show(chat);
    view_begin(chat);
}

void wp_chat_top(struct wp_chat *chat)
{
    chat->chosen = 0;
    chat->picked = false;
}

void wp_chat_older(struct wp_chat *chat)
{
    json_int_t first = wp_json_number(json_array_get(chat->messages, 0), "key");
    if (!chat->older_done && !chat->older_asked && first > 0) {
        chat->older_asked = true;
        wp_chat_ask(chat, json_pack("{s:s, s:s, s:I, s:i}", "do", "messages", "chat", chat->name, "before",
                              first, "count", chat->jump ? FAR_COUNT : PAGE_COUNT));
    }
}

/* Puts a message where its key says, in the place of an older version of it. */
static void message_put(struct wp_chat *chat, json_t *message)
{
    json_int_t key = wp_json_number(message, "key");
    size_t at = json_array_size(chat->messages);
    while (at > 0 && wp_json_number(json_array_get(chat->messages, at - 1), "key") > key) {
        at--;
    }
    if (at > 0 && wp_json_number(json_array_get(chat->messages, at - 1), "key") == key) {
        json_array_set(chat->messages, at - 1, message);
    } else {
        json_array_insert(chat->messages, at, message);
    }
}

/* Nobody looks at what is far above the end; scrolling up asks for it again. */
static void messages_trim(struct wp_chat *chat)
{
    size_t kept = 4 * (size_t)chat->page > KEPT_COUNT ? 4 * (size_t)chat->page : KEPT_COUNT;
    bool wanted = chat->mode == WP_CHAT_TALK && (chat->scroll > 0 || chat->jump);
    if (wanted || json_array_size(chat->messages) < 2 * kept) {
        return;
    }
    while (json_array_size(chat->messages) > kept) {
        json_array_remove(chat->messages, 0);
    }
    chat->older_done = false;
}

static void message_drop(struct wp_chat *chat, json_int_t key)
{
    for (size_t i = json_array_size(chat->messages); i-- > 0;) {
        if (wp_json_number(json_array_get(chat->messages, i), "key") == key) {
            json_array_remove(chat->messages, i);
        }
    }
}

/* The agent does not report the replies that quote a changed message, which may have been recalled. */
static void quotes_update(struct wp_chat *chat, json_t *message)
{
    json_t *reply;
    size_t i;
    json_array_foreach(chat->messages, i, reply)
    {
        if (json_equal(json_object_get(json_object_get(reply, "quote"), "key"), json_object_get(message, "key"))) {
            json_object_set_new(reply, "quote", json_copy(message));
        }
    }
}

/* One that changed or came. What stands before the messages that were asked for comes with those between. */
static void message_take(struct wp_chat *chat, json_t *message)
{
    json_int_t first = wp_json_number(json_array_get(chat->messages, 0), "key");
    if (strcmp(wp_json_text(message, "chat"), chat->name) != 0) {
        /* It may have replaced a forged or unreadable message that was shown in this conversation. */
        message_drop(chat, wp_json_number(message, "key"));
        return;
    }
    wp_target_ask(chat, false);
    if (chat->older_done || (first > 0 && wp_json_number(message, "key") >= first)) {
        message_put(chat, message);
        messages_trim(chat);
    } else if (first == 0) {
        page_ask(chat);
    }
}

/* The agent counts them all. */
json_int_t wp_chat_older_new(const struct wp_chat *chat, bool *ret_stat)
{
    json_int_t count = 0;
    const json_t *row, *message;
    size_t i;
    *ret_stat = false;
    json_array_foreach(chat->chats, i, row)
    {
        if (strcmp(wp_json_text(row, "chat"), chat->name) == 0) {
            count = wp_json_number(row, "unread");
            *ret_stat = wp_json_true(row, "stat");
        }
    }
    json_array_foreach(chat->messages, i, message)
    {
        if (wp_show_new(message)) {
            count--;
            *ret_stat = *ret_stat && strcmp(wp_json_text(message, "lane"), "stat") != 0;
        }
    }
    *ret_stat = *ret_stat && count > 0;
    return count > 0 ? count : 0;
}

static void messages_take(struct wp_chat *chat, const json_t *request, const json_t *answer)
{
    json_t *messages = json_object_get(answer, "messages"), *message;
    size_t i;
    json_int_t before = wp_json_number(request, "before");
    if (strcmp(wp_json_text(request, "chat"), chat->name) != 0) {
        return; /* another one was opened meanwhile */
    }
    if (before && before != wp_json_number(json_array_get(chat->messages, 0), "key")) {
        chat->older_asked = false; /* asked before everything began anew */
        return;
    }
    json_array_foreach(messages, i, message)
    {
        message_put(chat, message);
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

static void list_take(json_t **list, const json_t *answer, const char *name)
{
    json_t *found = json_object_get(answer, name);
    if (json_is_array(found)) {
        json_decref(*list);
        *list = json_incref(found);
    }
}

/* The chosen conversation stays chosen when another one moves to the top: Enter opens what was looked at. One
 * that nobody went to and that leaves the screen on its way down does not take the view along, away from what
 * is new. */
static void chats_take(struct wp_chat *chat, const json_t *unsorted)
{
    json_t *answer = json_deep_copy(unsorted);
    wp_show_open_first(answer);
    value_keep(&chat->taken, json_object_get(answer, "taken"));
    json_t *before = json_incref(chat->chats);
    const char *chosen = wp_json_text(json_array_get(before, chat->chosen), "chat");
    const json_t *row;
    size_t i, place = chat->chosen;
    list_take(&chat->chats, answer, "chats");
    value_keep(&chat->unacknowledged, json_object_get(answer, "unacknowledged"));
    value_keep(&chat->overdue, json_object_get(answer, "overdue"));
    if (!chat->overdue) {
        value_keep(&chat->overdue, json_object_get(answer, "delayed"));
    }
    json_array_foreach(chat->chats, i, row)
    {
        place = strcmp(wp_json_text(row, "chat"), chosen) == 0 ? i : place;
    }
    if (!chat->found) {
        chat->chosen = !chat->picked && place >= chat->rows ? 0 : place;
    }
    json_decref(before);
    json_decref(answer);
}

void wp_chat_event(struct wp_chat *chat, const json_t *event)
{
    json_t *message = json_object_get(event, "message");
    if (strcmp(wp_json_text(event, "event"), "state") == 0) {
        state_take(chat, event);
        return;
    }
    if (strcmp(wp_json_text(event, "event"), "delete") == 0) {
        if (strcmp(wp_json_text(event, "chat"), chat->name) == 0) {
            json_array_clear(chat->messages);
            page_ask(chat);
            wp_target_ask(chat, true);
        }
        wp_chat_ask(chat, json_pack("{s:s}", "do", "chats"));
        return;
    }
    if (strcmp(wp_json_text(event, "event"), "remove") == 0) {
        message_drop(chat, wp_json_number(event, "key"));
        wp_chat_ask(chat, json_pack("{s:s}", "do", "chats"));
        return;
    }
    bool names = strcmp(wp_json_text(event, "event"), "names") == 0;
    if (names && wp_group_id_of_chat(chat->name)) {
        page_ask(chat); /* Changes are sentences with names in them. */
    }
    if (names || strcmp(wp_json_text(event, "event"), "group") == 0 ||
        strcmp(wp_json_text(event, "event"), "role") == 0) {
        wp_chat_profile_ask(chat);
        wp_chat_ask(chat, json_pack("{s:s}", "do", "chats"));
        return;
    }
    if (strcmp(wp_json_text(event, "event"), "stop") == 0) {
        chat->over = true;
        snprintf(chat->why, sizeof chat->why, "%s",
            "the background agent was stopped; to continue, run: wardpost chat");
        return;
    }
    if (!json_is_object(message)) {
        return;
    }
    wp_answers_changed(&chat->answers, message);
    if (wp_show_answer_failed(message)) {
        char text[WP_STAT_TEXT_SIZE];
        wp_show_acknowledgement(message, text);
        snprintf(chat->notice, sizeof chat->notice, "%.399s", text);
    }
    quotes_update(chat, message);
    message_take(chat, message);
    unread_note(chat);
    wp_chat_ask(chat, json_pack("{s:s}", "do", "chats"));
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
    static const char *const verbs[] = {"watch", "state", "chats", "contacts"};
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        wp_chat_ask(chat, json_pack("{s:s}", "do", verbs[i]));
    }
    if (chat->name[0]) { /* more than a page may have come meanwhile: what is here has no end to join */
        json_array_clear(chat->messages);
        chat->older_done = false;
        view_begin(chat);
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

static enum wp_chat_lane lane_find(const char *name)
{
    enum wp_chat_lane lane = WP_CHAT_STAT;
    while (lane > WP_CHAT_ROUTINE && strcmp(wp_chat_lanes[lane], name) != 0) {
        lane--;
    }
    return lane;
}

/* The text goes back to where it was typed, before what was begun there meanwhile, as urgent as it was. */
static void send_undo(struct wp_chat *chat, const char *name, const json_t *request)
{
    const json_t *draft = json_object_get(chat->drafts, name);
    enum wp_chat_lane lane = lane_find(wp_json_text(request, "lane")),
                      other = (enum wp_chat_lane)wp_json_number(draft, "lane");
    json_object_set_new(chat->drafts, name,
        json_pack("{s:s++, s:i}", "text", wp_json_text(request, "text"), draft ? "\n" : "",
            wp_json_text(draft, "text"), "lane", (int)(lane > other ? lane : other)));
}

void wp_chat_of_send(const json_t *request, char ret_name[WP_ADDRESS_SIZE])
{
    const char *to = wp_json_text(request, "to"), *team = wp_json_text(request, "team");
    struct wp_address peer = wp_address_parse_chat(wp_json_text(request, "chat"));
    if (to[0] || team[0]) {
        peer = to[0] ? wp_address_parse(to) : (struct wp_address){WP_ADDRESS_TEAM, team};
    }
    wp_address_format_chat(peer.kind, peer.name, ret_name);
}

/* Those that were sent after it and still wait here come back with it: none passes another. */
static void send_failed(struct wp_chat *chat, const json_t *request, int error, const char *text)
{
    char name[WP_ADDRESS_SIZE], other[WP_ADDRESS_SIZE];
    wp_chat_of_send(request, name);
    wp_target_restore(chat, name);
    bool open = chat->mode == WP_CHAT_TALK && strcmp(name, chat->name) == 0;
    if (open) {
        wp_chat_draft_keep(chat);
    }
    for (size_t i = json_array_size(chat->requests); i > 0; i--) {
        const json_t *later = json_array_get(chat->requests, i - 1);
        if (strcmp(wp_json_text(later, "do"), "send") != 0) {
            continue;
        }
        wp_chat_of_send(later, other);
        if (strcmp(other, name) == 0) {
            send_undo(chat, name, later);
            json_array_remove(chat->requests, i - 1);
        }
    }
    send_undo(chat, name, request);
    json_t *draft = json_object_get(chat->drafts, name);
    json_object_set_new(draft, "error", json_integer(error));
    json_object_set_new(draft, "why", json_string(text));
    if (open) {
        draft_show(chat);
    }
    snprintf(chat->notice, sizeof chat->notice, "not sent%s%s: %s", open ? "" : " to ",
        open ? "" : wp_address_of_chat(name), text);
}

/* Takes whether the open role's holder can be reached, if `person` is about them. */
static void holder_take(struct wp_chat *chat, const json_t *person)
{
    json_t *holder = json_object_get(chat->profile, "holder");
    if (json_equal(json_object_get(holder, "person"), json_object_get(person, "person"))) {
        json_object_del(holder, "warning");
        json_object_del(holder, "off_duty");
        json_object_update_new(holder, json_deep_copy(person));
    }
}

/* What was known of the same holder stays until it is checked again. */
static void role_take(struct wp_chat *chat, const json_t *role)
{
    if (strcmp(wp_json_text(role, "chat"), chat->name) != 0) {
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

void wp_chat_answer(
    struct wp_chat *chat, const json_t *request, int error, const char *text, const json_t *answer)
{
    const char *verb = wp_json_text(request, "do");
    if (error == WP_E_TIMEOUT && strcmp(verb, "send") == 0) {
        snprintf(chat->notice, sizeof chat->notice, "%s",
            "no response; the message may still be sent, so check before resending");
    } else if (error && strcmp(verb, "send") == 0) {
        send_failed(chat, request, error, text);
    } else if (strcmp(verb, "thread") == 0 && (!error || json_object_get(request, "chat"))) {
        wp_target_take(chat, request, answer); /* An older agent has no threads. */
    } else if (error && strcmp(verb, "reach") == 0) {
        return; /* An older agent does not know it. */
    } else if (error && strcmp(verb, "previewed") != 0) { /* An older agent does not know that one. */
        snprintf(chat->notice, sizeof chat->notice, "%s", text);
        chat->jump = false; /* what it waits for does not come */
    } else if (strcmp(verb, "state") == 0) {
        state_take(chat, answer);
    } else if (strcmp(verb, "chats") == 0) {
        chats_take(chat, answer);
    } else if (strcmp(verb, "contacts") == 0) {
        list_take(&chat->contacts, answer, "contacts");
    } else if (strcmp(verb, "messages") == 0) {
        messages_take(chat, request, answer);
    } else if (strcmp(verb, "send") == 0 || strcmp(verb, "plain") == 0) {
        message_take(chat, json_object_get(answer, "message"));
        wp_chat_ask(chat, json_pack("{s:s}", "do", "chats"));
    } else if (strcmp(verb, "profile") == 0 &&
               strcmp(wp_json_text(request, "user"), wp_address_parse_chat(chat->name).name) == 0) {
        value_keep(&chat->profile, answer);
    } else if (strcmp(verb, "role") == 0) {
        wp_target_holder_take(chat, answer);
        role_take(chat, answer);
    } else if (strcmp(verb, "delete") == 0 && wp_json_true(answer, "open")) {
        snprintf(chat->notice, sizeof chat->notice, "an open page and what follows it were not deleted");
    } else if (strcmp(verb, "reach") == 0) {
        holder_take(chat, json_array_get(json_object_get(answer, "people"), 0));
    } else if (strcmp(verb, "directory") == 0) {
        wp_chat_new_found(chat, request, answer);
    } else if (strcmp(verb, "search") == 0) {
        wp_chat_found(chat, answer);
    } /* what was read comes as an event */
}

json_t *wp_chat_drafts(struct wp_chat *chat)
{
    if (chat->mode == WP_CHAT_TALK) {
        wp_chat_draft_keep(chat);
    }
    return chat->drafts;
}

bool wp_chat_over(const struct wp_chat *chat, const char **ret_why)
{
    *ret_why = chat->why;
    return chat->over;
}
