/* Why: what people see of their messages, and how long it is kept.
 *
 * Invariants:
 *   1. A message is found by who sent it and its id, so that nobody can take the place of another's.
 *   2. The key of a message is never given out again: programs and waiting letters may know it still. */
#include "client/core/history/messages.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/crossing.h"
#include "client/core/history/heading.h"
#include "client/core/history/lists.h"
#include "client/core/history/order.h"
#include "client/core/history/page_source.h"
#include "client/core/history/photos.h"
#include "client/core/history/preferences.h"
#include "client/core/history/retention.h"
#include "client/core/people/groups.h"
#include "client/core/people/names.h"
#include "client/core/state/effects.h"
#include "client/core/state/fold.h"
#include "client/core/status/correction_status.h"
#include "client/core/status/home_status.h"
#include "client/core/status/link_status.h"
#include "client/core/status/proof.h"
#include "client/core/status/reaction_status.h"
#include "client/core/status/recall_status.h"
#include "client/core/status/ring_status.h"
#include "client/core/status/role_status.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/refusal.h"
#include "client/core/status/status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define DAY_MS (24ull * 3600 * 1000)
#define RECENT_SCANNED_MAX 5000U
#define LATE_ROUTINE_MS (5ull * 60 * 1000)
#define LATE_URGENT_MS (60ull * 1000)  /* Also for STAT. */
#define TIDY_COUNT 500u
#define TIDY_PHOTO 20u /* In a batch, a photo counts as this many messages: its pages are overwritten. */
#define PEOPLE_STEP 256u
#define EARLY_MS (2 * DAY_MS) /* a copy of what another device sent comes sooner, or never */
#define SEEN_COUNT 50000      /* more than a mailbox holds */

/* The page of a correction has a new heading. Returns whether the correction is to make no sound. */
static bool corrected_page_tell(struct wp_core *core, const Wp__HomeMessage *correction)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    bool is_silent = false;
    const struct wp_arena outer = wp_scope_begin(core);
    if (wp_message_get(core, correction->page_key, &row, &page) == WP_OK && page->page_key == 0) {
        is_silent = !correction->mine && strcmp(correction->from, page->from) == 0 && wp_correction_is_silent(core, &row, page);
        wp_effect_tell(core, 0,
            json_pack("{s:s, s:b, s:o}", "event", "message", "quiet", true, "message", wp_message_json(core, &row, page)));
    }
    wp_scope_end(core, outer);
    return is_silent;
}

static int message_tell(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message)
{
    if (core->is_replaying) {
        return WP_OK;
    }
    json_t *event =
        json_pack("{s:s, s:o}", "event", "message", "message", wp_message_json(core, row, message));
    if ((wp_message_is_correction(message) && corrected_page_tell(core, message)) ||
        wp_message_is_quiet(message, core->identity.user) ||
        (wp_row_is_unread(row) && wp_message_is_muted(core, message))) {
        json_object_set_new(event, "muted", json_true());
    }
    return wp_effect_tell(core, 0, event);
}

/* `message` is the last one of the chat. `added` has just been stored under `key`, or is NULL. */
static int chat_note(struct wp_core *core, const char *chat, const struct wp_row *message,
    const Wp__HomeMessage *added, int64_t key)
{
    struct wp_row row;
    uint8_t mark[WP_MARK_SIZE];
    Wp__HomeChat fresh = WP__HOME_CHAT__INIT, *head = &fresh;
    wp_store_mark(core->store, WP_TABLE_CHATS, wp_slice(chat, strlen(chat)), wp_slice(NULL, 0), mark);
    int error = wp_store_find(core->store, WP_TABLE_CHATS, mark, &row);
    if (error && error != WP_E_NOT_FOUND) {
        return wp_core_fail(core, error);
    }
    if (error) {
        row = (struct wp_row){.has_mark = true};
        memcpy(row.mark, mark, sizeof mark);
        head->urgent_below = 1;
    } else if (wp_row_head(core, &row, &wp__home_chat__descriptor, (ProtobufCMessage **)&head) != WP_OK) {
        return core->failed;
    }
    if (added && added->change && row.key && added->time_ms < row.time_ms) {
        return WP_OK; /* The device has learned of the change after a later message. */
    }
    head->chat = wp_text_copy(core, chat);
    row.group = message->key;
    row.time_ms = message->time_ms;
    Wp__Lane lane = added && !added->mine ? added->lane : WP__LANE__ROUTINE;
    head->stat = lane == WP__LANE__STAT && key > head->stat ? key : head->stat;
    if (lane == WP__LANE__URGENT || head->urgent_below == 0) {
        head->urgent_below = message->key + 1;
    }
    return wp_row_save(core, WP_TABLE_CHATS, &row, &head->base, wp_slice(NULL, 0));
}

/* Keeps the lists of pages in step with a message. */
static void pages_update(struct wp_core *core, int64_t key, const Wp__HomeMessage *message)
{
    if (message->page_key != 0) {
        wp_list_set(core, WP_LIST_ACTIVE_PAGES, message->page_key, true);
    }
    if (wp_message_is_correction(message)) {
        wp_heading_file(core, key, message);
    }
    if (!wp_message_is_page(message)) {
        return;
    }
    wp_list_set(core, WP_LIST_PAGES, key, true);
    wp_list_set(core, WP_LIST_ACTIVE_PAGES, key, true);
    if (!message->mine && !wp_stat_of(message)->cover_sender[0] && !core->is_upgrading) {
        const struct wp_work work = wp_home_work_get(core, NULL, message);
        wp_list_set(core, WP_LIST_TAKEN, key, work.is_own);
        if (work.is_forwarded_stat) {
            wp_list_set(core, WP_LIST_UNACKNOWLEDGED, key, true);
        }
    }
}

struct wp_scan wp_chat_scan(struct wp_core *core, const char *chat)
{
    return (struct wp_scan){.table = WP_TABLE_MESSAGES,
        .down = true,
        .by_group = true,
        .group = wp_store_group(core->store, WP_TABLE_MESSAGES, chat)};
}

bool wp_message_next(struct wp_core *core, struct wp_scan *scan, struct wp_row *ret_row, Wp__HomeMessage **ret_message)
{
    return wp_store_next(core->store, scan, ret_row) == WP_OK &&
           wp_row_head(core, ret_row, &wp__home_message__descriptor, (ProtobufCMessage **)ret_message) == WP_OK;
}

bool wp_message_is_reply(struct wp_core *core, const Wp__HomeMessage *message)
{
    if (message->page_key == 0) {
        return false;
    }
    struct wp_row row;
    Wp__HomeMessage *page;
    const struct wp_arena outer = wp_scope_begin(core);
    bool has_page = wp_message_get(core, message->page_key, &row, &page) == WP_OK && page->page_key == 0;
    wp_scope_end(core, outer);
    return has_page;
}

bool wp_message_is_plain(struct wp_core *core, const Wp__HomeMessage *message)
{
    return !wp_message_is_page(message) && !wp_message_is_reply(core, message);
}

bool wp_message_is_reactable(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message)
{
    bool allows = wp_reaction_is_possible(core, row, message);
    if (allows && message->page_key != 0) {
        struct wp_row page_row;
        Wp__HomeMessage *page;
        const struct wp_arena outer = wp_scope_begin(core);
        allows = wp_message_get(core, message->page_key, &page_row, &page) == WP_OK &&
                 !wp_page_awaits_taker(core, &page_row, page);
        wp_scope_end(core, outer);
    }
    return allows;
}

int wp_message_add(struct wp_core *core, const Wp__HomeMessage *message, Wp__HomeState state,
    struct wp_slice text, int64_t *ret_key)
{
    struct wp_row row = {.group = wp_store_group(core->store, WP_TABLE_MESSAGES, message->chat),
        .state = state,
        .time_ms = message->time_ms,
        .has_mark = true};
    wp_message_mark(core, message->from, wp_binary_slice(message->id), row.mark);
    struct wp_row other;
    int error = wp_store_find(core->store, WP_TABLE_MESSAGES, row.mark, &other);
    if (error != WP_E_NOT_FOUND) {
        return error ? wp_core_fail(core, error) : WP_E_EXISTS;
    }
    Wp__HomeMessage filed = *message;
    filed.is_filed = true;
    filed.level = core->feature_level;
    WP_TRY(wp_row_save(core, WP_TABLE_MESSAGES, &row, &filed.base, text));
    pages_update(core, row.key, message);
    error = chat_note(core, message->chat, &row, message, row.key);
    if (!error) {
        row.body = text;
        error = message_tell(core, &row, message);
        *ret_key = row.key;
    }
    return error;
}

int wp_message_alias_add(struct wp_core *core, int64_t key, struct wp_slice id, const char *person)
{
    return wp_message_alias_put(core, key, core->identity.user, id, person);
}

int wp_message_alias_put(struct wp_core *core, int64_t key, const char *from, struct wp_slice id, const char *person)
{
    Wp__HomePerson whom = WP__HOME_PERSON__INIT;
    struct wp_row row = {.group = key, .time_ms = core->now_ms, .has_mark = true};
    whom.person = wp_text_copy(core, person);
    struct wp_row other;
    wp_message_mark(core, from, id, row.mark);
    if (wp_store_find(core->store, WP_TABLE_SENT, row.mark, &other) == WP_OK) {
        return WP_OK;
    }
    return wp_row_save(core, WP_TABLE_SENT, &row, &whom.base, id);
}

/* Tries each name of a table whose heads begin with one. They are decoded outside the arena, as they are
 * many. */
static int named_find(struct wp_core *core, enum wp_table table, struct wp_slice id, struct wp_row *ret_row,
    Wp__HomeMessage **ret_message)
{
    struct wp_scan scan = {.table = table};
    struct wp_row row;
    int error = WP_E_NOT_FOUND;
    while (error == WP_E_NOT_FOUND) {
        char alias[WP_NAME_SIZE_MAX + 1];
        WP_TRY(wp_store_next(core->store, &scan, &row));
        if (table == WP_TABLE_CONTACTS) {
            Wp__HomeContact *contact = wp__home_contact__unpack(NULL, row.head.size, row.head.data);
            error = contact ? wp_message_find(core, contact->name, id, ret_row, ret_message, alias) : WP_E_CORRUPT;
            wp__home_contact__free_unpacked(contact, NULL);
        } else {
            Wp__HomeChat *chat = wp__home_chat__unpack(NULL, row.head.size, row.head.data);
            error = chat ? wp_message_find(core, wp_address_of_chat(chat->chat), id, ret_row, ret_message, alias)
                         : WP_E_CORRUPT;
            wp__home_chat__free_unpacked(chat, NULL);
        }
    }
    return error;
}

/* An integration that writes only to teams is neither a contact nor a conversation. */
static int recent_find(struct wp_core *core, struct wp_slice id, struct wp_row *ret_row, Wp__HomeMessage **ret_message)
{
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES, .down = true};
    for (unsigned i = 0; i < RECENT_SCANNED_MAX; i++) {
        WP_TRY(wp_store_next(core->store, &scan, ret_row));
        Wp__HomeMessage *message = wp__home_message__unpack(NULL, ret_row->head.size, ret_row->head.data);
        bool matches = message && wp_slice_equal(wp_binary_slice(message->id), id);
        wp__home_message__free_unpacked(message, NULL);
        if (matches) {
            return wp_message_get(core, ret_row->key, ret_row, ret_message);
        }
    }
    return WP_E_NOT_FOUND;
}

int wp_message_find_any(struct wp_core *core, struct wp_slice id, struct wp_row *ret_row, Wp__HomeMessage **ret_message)
{
    char alias[WP_NAME_SIZE_MAX + 1];
    int error = wp_message_find(core, core->identity.user, id, ret_row, ret_message, alias);
    if (error == WP_E_NOT_FOUND) {
        error = named_find(core, WP_TABLE_CONTACTS, id, ret_row, ret_message);
    }
    if (error == WP_E_NOT_FOUND) {
        error = named_find(core, WP_TABLE_CHATS, id, ret_row, ret_message);
    }
    if (error == WP_E_NOT_FOUND) {
        error = recent_find(core, id, ret_row, ret_message);
    }
    return error;
}

static int recall_due(struct wp_core *core, int64_t key)
{
    const struct wp_buffer *due = &core->recalls_due;
    for (size_t at = 0; at < due->size; at += sizeof key) {
        if (memcmp(due->data + at, &key, sizeof key) == 0) {
            return WP_OK;
        }
    }
    return wp_core_fail(core, wp_buffer_append(&core->recalls_due, &key, sizeof key));
}

int wp_message_recall_note(struct wp_core *core, struct wp_row *row, const Wp__HomeMessage *message)
{
    int error = wp_row_save(core, WP_TABLE_MESSAGES, row, &message->base, wp_slice(NULL, 0));
    return error ? error : recall_due(core, row->key);
}

Wp__RecallOutcome wp_message_recall_outcome(const struct wp_row *row, const Wp__HomeMessage *message)
{
    bool answered = message->stat && (message->stat->acknowledged_here || message->stat->declined_ms);
    bool shown = wp_row_was_opened(row, message) || message->offered || message->exposed;
    /* A copy that the device made by itself shows nothing to its user. But a sender that does not sign is too old
     * to learn of copies in another way. */
    for (size_t i = 0; i < message->n_copies; i++) {
        shown = shown || message->copies[i]->reply != 0 || !message->original;
    }
    return shown || answered ? WP__RECALL_OUTCOME__RECALL_READ : WP__RECALL_OUTCOME__RECALL_REMOVED;
}

int wp_message_erase(struct wp_core *core, struct wp_row *row, Wp__HomeMessage *message, uint64_t time_ms)
{
    Wp__HomeRecall *recall = wp_arena_alloc(&core->arena, sizeof *recall);
    if (!recall) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    wp__home_recall__init(recall);
    recall->time_ms = time_ms;
    if (!message->mine) {
        recall->outcome = wp_message_recall_outcome(row, message);
        row->state = WP__HOME_STATE__HOME_SEEN;
        message->sealing = WP__SEALING__DEVICE; /* No later copy replaces the marker. */
        message->lost = message->unrecorded = false;
    }
    message->recall = recall;
    message->photo = NULL;
    message->original = NULL;
    wp_core_fail(core, wp_store_delete_group(core->store, WP_TABLE_PHOTOS, row->key));
    wp_store_forget(core->store);
    recall_due(core, row->key); /* Its copies and quotations go too. */
    return wp_row_save(core, WP_TABLE_MESSAGES, row, &message->base, wp_slice("", 0));
}

int wp_message_change(
    struct wp_core *core, struct wp_row *row, const Wp__HomeMessage *message, struct wp_slice text)
{
    struct wp_slice body = row->body;
    pages_update(core, row->key, message);
    int error = wp_row_save(core, WP_TABLE_MESSAGES, row, &message->base, text);
    struct wp_row saved;
    if (!error && !text.data) {
        /* The text that was read may have been overwritten by other rows. */
        error = wp_core_fail(core, wp_store_get(core->store, WP_TABLE_MESSAGES, row->key, &saved));
        body = saved.body;
    }
    row->body = text.data ? text : body;
    WP_TRY(error);
    if (wp_recall_is_here(message) || wp_message_owes_recalls(message) || wp_forward_is_void(message, NULL)) {
        WP_TRY(recall_due(core, row->key));
    }
    WP_TRY(message_tell(core, row, message));
    /* So has reading its page, its quotation or the muted chats. */
    if ((message->thread || message->page_key || wp_row_is_unread(row) || wp_message_is_page(message)) && !text.data) {
        WP_TRY(wp_core_fail(core, wp_store_get(core->store, WP_TABLE_MESSAGES, row->key, &saved)));
        row->body = saved.body;
    }
    return WP_OK;
}

int wp_message_change_quietly(struct wp_core *core, struct wp_row *row, const Wp__HomeMessage *message)
{
    pages_update(core, row->key, message);
    WP_TRY(wp_row_save(core, WP_TABLE_MESSAGES, row, &message->base, wp_slice(NULL, 0)));
    if (core->is_upgrading) {
        return WP_OK;
    }
    WP_TRY(wp_core_fail(core, wp_store_get(core->store, WP_TABLE_MESSAGES, row->key, row)));
    return wp_effect_tell(core, 0,
        json_pack("{s:s, s:b, s:o}", "event", "message", "quiet", true, "message",
            wp_message_json(core, row, message)));
}

/* Looks up the last message of a chat again. A chat without messages is deleted. */
static int chat_refresh(struct wp_core *core, const char *chat, const Wp__HomeMessage *added, int64_t key)
{
    struct wp_scan scan = wp_chat_scan(core, chat);
    struct wp_row row;
    uint8_t mark[WP_MARK_SIZE];
    int error = wp_store_next(core->store, &scan, &row);
    if (error != WP_E_NOT_FOUND) {
        return error ? wp_core_fail(core, error) : chat_note(core, chat, &row, added, key);
    }
    wp_store_mark(core->store, WP_TABLE_CHATS, wp_slice(chat, strlen(chat)), wp_slice(NULL, 0), mark);
    error = wp_store_find(core->store, WP_TABLE_CHATS, mark, &row);
    error = error ? error : wp_store_delete(core->store, WP_TABLE_CHATS, row.key);
    return error == WP_E_NOT_FOUND ? WP_OK : wp_core_fail(core, error);
}

int wp_message_replace(struct wp_core *core, struct wp_row *row, const char *old_chat,
    const Wp__HomeMessage *message, struct wp_slice text)
{
    row->group = wp_store_group(core->store, WP_TABLE_MESSAGES, message->chat);
    row->time_ms = message->time_ms;
    int error = wp_message_change(core, row, message, text);
    error = error ? error : chat_refresh(core, old_chat, NULL, 0);
    return error ? error : chat_refresh(core, message->chat, message, row->key);
}

bool wp_message_unauthenticated(struct wp_core *core, const Wp__HomeMessage *message)
{
    return wp_copy_is_unproven(message) ||
           (!wp_link_is_missing(message) && wp_message_claims_person(core, message));
}

Wp__HomePerson *wp_message_person(
    struct wp_core *core, Wp__HomeMessage *message, const char *person, size_t *room)
{
    for (size_t i = 0; i < message->n_people; i++) {
        if (strcmp(message->people[i]->person, person) == 0) {
            return message->people[i];
        }
    }
    Wp__HomePerson *entry = wp_arena_alloc(&core->arena, sizeof *entry);
    if (*room == 0) {
        Wp__HomePerson **people =
            wp_arena_alloc(&core->arena, (message->n_people + PEOPLE_STEP) * sizeof *people);
        if (people && message->n_people > 0) {
            memcpy(people, message->people, message->n_people * sizeof *people);
        }
        message->people = people;
        *room = PEOPLE_STEP;
    }
    if (!message->people || !entry) {
        message->n_people = 0;
        wp_core_fail(core, WP_E_NOMEM);
        return NULL;
    }
    wp__home_person__init(entry);
    entry->person = wp_text_copy(core, person);
    message->people[message->n_people++] = entry;
    --*room;
    return entry;
}

Wp__HomeStat *wp_stat_ensure(struct wp_core *core, Wp__HomeMessage *message)
{
    static const Wp__HomeStat empty = WP__HOME_STAT__INIT;
    if (!message->stat) {
        message->stat = wp_arena_copy(core, &empty, sizeof empty, 0);
    }
    return message->stat;
}

int64_t wp_messages_unread(struct wp_core *core, const int64_t *group)
{
    return wp_store_count(core->store, WP_TABLE_MESSAGES, WP__HOME_STATE__HOME_NEW, group) +
           wp_store_count(core->store, WP_TABLE_MESSAGES, WP__HOME_STATE__HOME_UNREADABLE, group);
}

int wp_message_people(struct wp_core *core, Wp__HomeMessage *message, const Wp__HomeContact *team)
{
    size_t known = message->n_people;
    Wp__HomePerson **people = wp_arena_alloc(&core->arena, (known + team->n_members + 1) * sizeof *people);
    Wp__HomePerson *fresh = wp_arena_alloc(&core->arena, (team->n_members + 1) * sizeof *fresh);
    if (!people || !fresh) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    if (known > 0) {
        memcpy(people, message->people, known * sizeof *people);
    }
    for (size_t i = 0; i < team->n_members; i++) {
        bool there = strcmp(team->members[i], core->identity.user) == 0;
        for (size_t j = 0; j < known && !there; j++) {
            there = strcmp(people[j]->person, team->members[i]) == 0;
        }
        if (!there) {
            wp__home_person__init(&fresh[i]);
            fresh[i].person = team->members[i];
            people[message->n_people++] = &fresh[i];
        }
    }
    message->people = people;
    return WP_OK;
}

static const char *state_name(int64_t state)
{
    static const char *const names[] = {"waiting", "sent", "delivered", "read", "expired", "refused", "new",
        "read", "unreadable", "unreadable"};
    return state >= 0 && state < 10 ? names[state] : "";
}

static bool has_failed(const Wp__HomePerson *person)
{
    return person->state == WP__HOME_STATE__HOME_REFUSED || person->state == WP__HOME_STATE__HOME_EXPIRED;
}

/* A warning holds while the message waits in the cluster. */
static void warning_add(json_t *out, bool locked, bool unreachable, int64_t state)
{
    if ((locked || unreachable) && state == WP__HOME_STATE__HOME_SENT) {
        json_object_set_new(out, "warning", json_string(locked ? "locked" : "unreachable"));
    }
}

static bool is_warned(const Wp__HomePerson *person)
{
    return (person->locked || person->unreachable) && person->state == WP__HOME_STATE__HOME_SENT;
}

json_t *wp_people_json(struct wp_core *core, const Wp__HomeMessage *message, bool failed)
{
    json_t *people = json_array();
    for (size_t i = 0; i < message->n_people; i++) {
        const Wp__HomePerson *person = message->people[i];
        if (!failed ||
            ((has_failed(person) || is_warned(person)) && json_array_size(people) < WP_PEOPLE_SHOWN)) {
            json_t *entry = json_pack("{s:s, s:s, s:I}", "person", person->person, "state",
                state_name(person->state), "time", (json_int_t)person->time_ms);
            if (person->error) {
                json_object_set_new(entry, "error", json_string(wp_error_slug(person->error)));
            }
            if (person->notified) {
                json_object_set_new(entry, "notified", json_true());
            }
            if (person->outsider) {
                json_object_set_new(entry, "outsider", json_true());
            }
            wp_name_add(core, entry, "name", person->person);
            if (person->locked && person->state == WP__HOME_STATE__HOME_SENT &&
                wp_name_is_signed_out(core, person->person)) {
                json_object_set_new(entry, "signed_out", json_true());
            }
            warning_add(entry, person->locked, person->unreachable, person->state);
            json_array_append_new(people, entry);
        }
    }
    return people;
}

/* The text of a queued act has no recipients until its page's home has chosen them. */
static void intended_people_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *people)
{
    for (size_t i = 0; message->thread && i < message->thread->n_people; i++) {
        const char *person = message->thread->people[i];
        json_t *entry = json_pack("{s:s, s:s, s:I}", "person", person, "state",
            state_name(WP__HOME_STATE__HOME_WAITING), "time", (json_int_t)message->time_ms);
        wp_name_add(core, entry, "name", person);
        json_array_append_new(people, entry);
    }
}

static json_t *reach_json(const Wp__HomeMessage *message)
{
    json_int_t read = 0, delivered = 0, failed = 0;
    for (size_t i = 0; i < message->n_people; i++) {
        const Wp__HomePerson *person = message->people[i];
        read += person->state == WP__HOME_STATE__HOME_READ;
        delivered += person->state == WP__HOME_STATE__HOME_DELIVERED;
        failed += has_failed(person);
    }
    return json_pack("{s:I, s:I, s:I, s:I}", "all", (json_int_t)message->n_people, "delivered",
        delivered + read, "read", read, "failed", failed);
}

static void times_add(const Wp__HomeMessage *message, json_t *out)
{
    uint64_t written_ms = message->written_ms ? message->written_ms : message->time_ms;
    uint64_t late_ms = message->lane == WP__LANE__ROUTINE ? LATE_ROUTINE_MS : LATE_URGENT_MS;
    json_object_set_new(out, "written", json_integer((json_int_t)written_ms));
    if (message->mine || message->received_ms == 0) {
        return;
    }
    json_object_set_new(out, "received", json_integer((json_int_t)message->received_ms));
    if (message->received_ms >= written_ms + late_ms) {
        json_object_set_new(out, "late", json_true());
    }
    if (message->claimed_ms > 0 && message->time_ms >= message->claimed_ms + late_ms) {
        json_object_set_new(out, "claimed", json_integer((json_int_t)message->claimed_ms));
    }
}

/* The quoted message as it is stored now. Without "key", it is not on this device. */
static json_t *quote_json(struct wp_core *core, const Wp__Reference *quote)
{
    struct wp_row row;
    Wp__HomeMessage *quoted;
    json_t *out = json_pack("{s:s}", "from", quote->sender);
    wp_name_add(core, out, "from_name", quote->sender);
    if (wp_reference_find(core, quote, &row, &quoted) != WP_OK || strcmp(quoted->from, quote->sender) != 0) {
        return out;
    }
    struct wp_slice excerpt = wp_excerpt(row.body);
    json_object_set_new(out, "key", json_integer(row.key));
    json_object_set_new(out, "text", wp_text_json(excerpt));
    json_object_set_new(out, "caution", wp_copy_caution_json(core, quoted, false));
    const struct {
        const char *name;
        bool is_set;
    } flags[] = {{"mine", quoted->mine}, {"cut", excerpt.size < row.body.size}, {"photo", quoted->photo != NULL},
        {"recalled", quoted->recall != NULL}, {"withdrawn", quoted->stat && quoted->stat->withdrawn},
        {"unauthenticated", wp_message_unauthenticated(core, quoted)}};
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        if (flags[i].is_set) {
            json_object_set_new(out, flags[i].name, json_true());
        }
    }
    return out;
}

static json_t *pointer_json(ProtobufCBinaryData id, int64_t key)
{
    char text[WP_UUID_TEXT_SIZE];
    wp_uuid_format(id.data, text);
    return json_pack("{s:s, s:I}", "id", text, "key", (json_int_t)key);
}

/* `out` has its status already. */
static void corrections_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out)
{
    struct wp_row row;
    Wp__HomeMessage *other;
    if (!wp_correction_obstacle(message)) {
        json_object_set_new(out, "correctable", json_true());
    }
    const struct wp_arena outer = wp_scope_begin(core);
    json_t *status = json_object_get(out, "status");
    if (message->corrected_by != 0 && wp_message_get(core, message->corrected_by, &row, &other) == WP_OK) {
        json_object_set_new(out, "corrected_by", pointer_json(other->id, row.key));
    } else if (!message->mine && message->sealing == WP__SEALING__DEVICE &&
               wp_json_is(status, "code", "corrected")) {
        json_object_set_new(status, "note", json_sprintf("call %s", wp_display_name(core, message->from)));
    }
    wp_scope_end(core, outer);
}

/* Whether the message is, or is on, an open page that this user answers. A thumbs-up would neither ring nor finish it. */
static bool is_to_be_answered(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message)
{
    if (message->page_key == 0) {
        return wp_message_is_page(message) && wp_page_awaits_own_answer(core, row, message);
    }
    struct wp_row page_row;
    Wp__HomeMessage *page;
    const struct wp_arena outer = wp_scope_begin(core);
    bool is_open = wp_message_get(core, message->page_key, &page_row, &page) == WP_OK &&
                   wp_page_awaits_own_answer(core, &page_row, page);
    wp_scope_end(core, outer);
    return is_open;
}

/* A page's status knows a text only by its tag. */
static void follow_up_resolve(struct wp_core *core, int64_t page, json_t *unopened)
{
    if (!json_object_get(unopened, "follow_up")) {
        return;
    }
    const json_int_t tag = json_integer_value(json_object_get(unopened, "follow_up"));
    struct wp_scan scan = wp_list_scan(-page);
    json_object_del(unopened, "follow_up");
    for (int64_t key; (key = wp_list_next(core, &scan));) {
        struct wp_row row;
        Wp__HomeMessage *reply;
        const struct wp_arena outer = wp_scope_begin(core);
        if (wp_message_get(core, key, &row, &reply) == WP_OK && wp_text_tag(reply->id.data) == tag) {
            json_object_set_new(unopened, "follow_up", json_integer(key));
        }
        wp_scope_end(core, outer);
    }
}

json_t *wp_message_json(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message)
{
    static const char *const lanes[] = {"routine", "urgent", "stat"}, *const sealings[] = {
                                                                          "plain", "device", "gateway"};
    char id[WP_UUID_TEXT_SIZE] = "";
    if (message->id.len == WP_UUID_SIZE) {
        wp_uuid_format(message->id.data, id);
    }
    json_t *out = json_pack("{s:I, s:s, s:s, s:s, s:s, s:b, s:o, s:I, s:s, s:s, s:s}", "key",
        (json_int_t)row->key, "id", id, "chat", message->chat, "from", message->from, "from_device",
        message->from_device, "mine", message->mine, "text", wp_text_json(row->body), "time",
        (json_int_t)message->time_ms, "lane", lanes[message->lane <= 2 ? message->lane : 0], "sealing",
        sealings[message->sealing <= 2 ? message->sealing : 0], "state", state_name(row->state));
    if (!out) {
        wp_core_fail(core, WP_E_NOMEM);
        return NULL;
    }
    times_add(message, out);
    if (message->overtaken_by && !message->recall && !message->passed_by[0] && (unsigned)message->overtaken_lane <= WP__LANE__STAT) {
        json_object_set_new(out, "overtaken", json_string(lanes[message->overtaken_lane]));
        if (message->overtaken_elsewhere) {
            json_object_set_new(out, "overtaken_elsewhere", json_true());
        }
    }
    if (message->report && message->report->has_later) {
        json_object_set_new(out, "has_later_report", json_true());
    }
    if (message->recovered && !message->recall) {
        json_object_set_new(out, "recovered", json_true());
    }
    wp_stat_json_add(core, row, message, out);
    wp_ring_json_add(core, message, out);
    wp_role_json_add(core, message, out);
    wp_groups_message_json(core, message, out);
    wp_recall_json_add(core, message, out);
    wp_thread_json_add(core, message, out);
    wp_link_json_add(core, message, out);
    if (wp_message_quote(message) && !message->recall) {
        const struct wp_arena outer = wp_scope_begin(core);
        json_object_set_new(out, "quote", quote_json(core, wp_message_quote(message)));
        if (!message->thread->quote) {
            json_object_set_new(json_object_get(out, "quote"), "implied", json_true());
        }
        wp_scope_end(core, outer);
    }
    json_object_set_new(out, "photo", wp_photo_json(message));
    wp_name_add(core, out, "from_name", message->from);
    if (message->error) {
        json_object_set_new(out, "error", json_string(wp_error_slug(message->error)));
        json_object_set_new(out, "reason", wp_text_json(wp_slice(message->reason, strlen(message->reason))));
    }
    if (row->state == WP__HOME_STATE__HOME_UNREADABLE) {
        json_object_set_new(out, "new", json_true());
    }
    if (row->is_damaged) {
        json_object_set_new(out, "damaged", json_true());
    }
    if (message->original) {
        json_object_set_new(out, "signed", json_true());
    }
    if (message->changed) {
        json_object_set_new(out, "changed", json_true());
    }
    if (wp_message_unauthenticated(core, message)) {
        json_object_set_new(out, "unauthenticated", json_true());
    }
    if (message->non_member && !message->mine) {
        json_object_set_new(out, "non_member", json_true());
    }
    warning_add(out, message->locked, message->unreachable, row->state);
    if (message->lost && !message->mine) {
        json_object_set_new(out, "notice", json_string(message->linked ? "link" : "lost"));
    }
    if (message->replaced) {
        json_object_set_new(out, "replaced", json_true());
    }
    if (message->direct) {
        json_object_set_new(out, "direct", json_true());
    }
    if (!message->unrecorded && wp_order_misses(core, message)) { /* A direct copy may overtake. */
        json_object_set_new(out, "missing", json_true());
    }
    if (message->mine && wp_message_address(message).kind != WP_ADDRESS_USER) {
        bool many = message->n_people > WP_PEOPLE_SHOWN;
        json_t *people = wp_people_json(core, message, many);
        if (message->n_people == 0 && row->state == WP__HOME_STATE__HOME_WAITING) {
            intended_people_add(core, message, people);
        }
        json_object_set_new(out, "people", people);
        json_object_set_new(out, "reach", many ? reach_json(message) : NULL);
    }
    if (wp_message_is_reply(core, message)) {
        json_object_set_new(out, "page_key", json_integer(message->page_key));
    }
    if (wp_message_is_reactable(core, row, message)) {
        json_object_set_new(out, "reactable", json_true());
        if (is_to_be_answered(core, row, message)) {
            json_object_set_new(out, "to_be_answered", json_true());
        }
    }
    if (wp_chat_forwards_as_page(row, message)) {
        json_object_set_new(out, "forwards_as_page", json_true());
    }
    wp_reactions_json_add(core, row, message, out);
    json_object_set_new(out, "order", json_integer((json_int_t)wp_message_order(message)));
    wp_status_json_add(core, row, message, out);
    follow_up_resolve(core, row->key, json_object_get(out, "unopened"));
    wp_refusal_json_add(core, message, out);
    corrections_json_add(core, message, out);
    if (wp_message_is_page(message)) {
        wp_correction_work_json_add(core, row, message, json_object_get(out, "work"));
    }
    wp_heading_json_add(core, row->key, message, out);
    wp_crossing_json_add(core, message, out);
    return out;
}

/* The other ids that a message went under. */
static int sent_delete(struct wp_core *core, int64_t message)
{
    struct wp_scan scan = {.table = WP_TABLE_SENT, .by_group = true, .group = message, .no_values = true};
    struct wp_row row;
    int error;
    while ((error = wp_store_next(core->store, &scan, &row)) == WP_OK) {
        error = wp_store_delete(core->store, WP_TABLE_SENT, row.key);
        if (error) {
            break;
        }
    }
    return error == WP_E_NOT_FOUND ? WP_OK : error;
}

#define KEY_VALUE "message-key"

int wp_message_keys_load(struct wp_core *core)
{
    struct wp_slice value;
    int error = wp_store_value_read(core->store, KEY_VALUE, &value);
    if (!error && value.size == 8) {
        wp_store_key_skip(core->store, WP_TABLE_MESSAGES, (int64_t)wp_get_u64le(value.data));
    }
    return error == WP_E_NOT_FOUND ? WP_OK : error;
}

/* With the newest messages gone, the table does not show any more which keys were given out. */
static int keys_keep(struct wp_core *core)
{
    uint8_t value[8];
    wp_put_u64le(value, (uint64_t)wp_store_key_next(core->store, WP_TABLE_MESSAGES) - 1);
    return wp_core_fail(core, wp_store_value_save(core->store, KEY_VALUE, wp_slice(value, sizeof value)));
}

int wp_message_purge(struct wp_core *core, int64_t key, const char *chat)
{
    WP_TRY(wp_core_fail(core, wp_store_delete(core->store, WP_TABLE_MESSAGES, key)));
    wp_photo_release(core, key);
    WP_TRY(keys_keep(core));
    return chat_refresh(core, chat, NULL, 0);
}

int wp_message_delete(struct wp_core *core, int64_t key, const char *chat)
{
    WP_TRY(wp_message_purge(core, key, chat));
    return wp_effect_tell(core, 0, json_pack("{s:s, s:s, s:I}", "event", "remove", "chat", chat, "key", (json_int_t)key));
}

int wp_chat_delete(struct wp_core *core, const char *chat, int64_t kept, int64_t *ret_left)
{
    int64_t group = wp_store_group(core->store, WP_TABLE_MESSAGES, chat);
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES, .by_group = true, .group = group, .no_values = true};
    struct wp_row row = {0};
    uint8_t mark[WP_MARK_SIZE];
    unsigned deleted = 0;
    wp_store_mark(core->store, WP_TABLE_CHATS, wp_slice(chat, strlen(chat)), wp_slice(NULL, 0), mark);
    int error = wp_store_find(core->store, WP_TABLE_CHATS, mark, &row);
    int64_t place = row.key;
    while (!error && deleted < TIDY_COUNT) {
        error = wp_store_next(core->store, &scan, &row);
        if (!error && row.state != WP__HOME_STATE__HOME_WAITING && !wp_acts_wait_for(core, row.key) && (kept == 0 || row.key < kept)) {
            int64_t key = row.key;
            error = wp_store_delete(core->store, WP_TABLE_MESSAGES, key);
            error = error ? error : sent_delete(core, key);
            deleted += !error && wp_photo_release(core, key) ? TIDY_PHOTO : 1;
        }
    }
    if (error && error != WP_E_NOT_FOUND) {
        return wp_core_fail(core, error);
    }
    if (deleted > 0 && keys_keep(core) != WP_OK) {
        return core->failed;
    }
    wp_store_forget(core->store);
    *ret_left = wp_store_count(core->store, WP_TABLE_MESSAGES, WP__HOME_STATE__HOME_WAITING, &group);
    if (!error) {
        return WP_E_BUSY;
    }
    if (place == 0) {
        return WP_E_NOT_FOUND;
    }
    return chat_refresh(core, chat, NULL, 0);
}

/* Deletes the oldest rows of a table that are older than `before_ms`. */
static int old_delete(struct wp_core *core, enum wp_table table, uint64_t before_ms)
{
    struct wp_scan scan = {.table = table, .no_values = true};
    struct wp_row row;
    int64_t until = 0;
    int error = WP_OK;
    for (unsigned i = 0; i < TIDY_COUNT && (error = wp_store_next(core->store, &scan, &row)) == WP_OK; i++) {
        if (row.time_ms >= before_ms) {
            break;
        }
        until = row.key;
    }
    if (error && error != WP_E_NOT_FOUND) {
        return wp_core_fail(core, error);
    }
    return until ? wp_core_fail(core, wp_store_delete_until(core->store, table, until)) : WP_OK;
}

static bool store_large(struct wp_core *core)
{
    return wp_store_size_bytes(core->store) > (uint64_t)core->settings.keep_mib << 20;
}

int wp_messages_tidy(struct wp_core *core)
{
    const struct wp_settings *settings = &core->settings;
    uint64_t kept_ms = wp_keep_days_max(core) * DAY_MS;
    /* A clock that is wrong must not cost what nobody has read. */
    uint64_t before_ms = core->time_known && core->now_ms > kept_ms ? core->now_ms - kept_ms : 0;
    int64_t highest = wp_store_key_next(core->store, WP_TABLE_MESSAGES) - 1;
    bool large = store_large(core);
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES, .no_values = true};
    struct wp_row row;
    unsigned deleted = 0;
    int error = WP_OK;
    while (deleted < TIDY_COUNT && (error = wp_store_next(core->store, &scan, &row)) == WP_OK) {
        if (row.time_ms >= before_ms && highest - row.key < settings->keep_messages && !large) {
            break;
        }
        if (row.state != WP__HOME_STATE__HOME_WAITING) {
            error = wp_store_delete(core->store, WP_TABLE_MESSAGES, row.key);
            deleted += !error && wp_photo_release(core, row.key) ? TIDY_PHOTO : 1;
            large = large && store_large(core);
        }
        if (error) {
            wp_core_fail(core, error);
            return 0;
        }
    }
    if (error && error != WP_E_NOT_FOUND) {
        wp_core_fail(core, error);
        return 0;
    }
    if (deleted > 0 && keys_keep(core) != WP_OK) {
        return 0;
    }
    int64_t seen = wp_store_key_next(core->store, WP_TABLE_SEEN) - SEEN_COUNT;
    if (seen > 0) {
        wp_core_fail(core, wp_store_delete_until(core->store, WP_TABLE_SEEN, seen));
    }
    old_delete(core, WP_TABLE_SENT, before_ms);
    old_delete(core, WP_TABLE_STATS, before_ms);
    old_delete(
        core, WP_TABLE_EARLY, core->time_known && core->now_ms > EARLY_MS ? core->now_ms - EARLY_MS : 0);
    return deleted >= TIDY_COUNT;
}

int wp_message_letter(struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message,
    Wp__HomeOutgoing *ret_outgoing, Wp__Letter *ret_letter)
{
    uint8_t *text = wp_arena_alloc(&core->arena, row->body.size + 1);
    if (!text) {
        return wp_core_fail(core, WP_E_NOMEM);
    }
    if (row->body.size > 0) {
        memcpy(text, row->body.data, row->body.size);
    }
    wp__home_outgoing__init(ret_outgoing);
    ret_outgoing->lane = message->lane;
    ret_outgoing->ttl_s = message->ttl_s;
    ret_outgoing->message = row->key;
    wp__letter__init(ret_letter);
    ret_letter->text = wp_binary(wp_slice(text, row->body.size));
    ret_letter->written_ms = message->time_ms;
    ret_letter->time_corrected = message->time_corrected;
    ret_letter->non_member = message->non_member;
    ret_letter->reply = message->reply;
    ret_letter->floor_us = message->floor_us;
    ret_letter->thread = message->thread;
    if (wp_message_is_page(message)) {
        wp_heading_letter_fill(core, row->key, message, ret_letter);
    }
    ret_letter->as_page = message->as_page;
    ret_letter->is_announcement = message->is_announcement;
    return message->photo ? wp_photo_attach(core, ret_outgoing, ret_letter) : WP_OK;
}
