#include "client/core/requests/page_lists.h"

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/history/reports.h"
#include "client/core/history/sequence.h"
#include "client/core/pages/page_people.h"
#include "client/core/people/names.h"
#include "client/core/requests/drafts.h"
#include "client/core/requests/reply.h"
#include "client/core/status/home_status.h"
#include "client/core/status/link_status.h"
#include "client/core/status/status.h"
#include "proto/address.h"

#define PAGES_STANDARD 50U
#define PAGES_MAX 500U
#define REPLIES_MAX 1000U
#define SKIPPED_MIN 8U            /* Fewer messages are read again, which is cheaper than a commit. */
#define TEXTS_SIZE_MAX (2U << 20) /* Bytes in one reply to a request. */

struct replies {
    size_t count;
    int64_t keys[REPLIES_MAX];
};

static void replies_load(struct wp_core *core, int64_t page, struct replies *ret_replies)
{
    struct wp_scan scan = wp_list_scan(-page);
    ret_replies->count = 0;
    for (int64_t key; ret_replies->count < REPLIES_MAX && (key = wp_list_next(core, &scan));) {
        ret_replies->keys[ret_replies->count++] = key;
    }
    wp_sequence_sort(core, ret_replies->keys, ret_replies->count);
}

/* Yields the page's replies, newest first. A thread can list a message twice, or one that is chat. */
static bool reply_next(struct wp_core *core, int64_t page, struct replies *replies, struct wp_row *row,
    Wp__HomeMessage **ret_reply)
{
    while (replies->count > 0) {
        int64_t key = replies->keys[--replies->count];
        wp_arena_reset(&core->arena);
        if ((replies->count == 0 || replies->keys[replies->count - 1] != key) &&
            wp_message_get(core, key, row, ret_reply) == WP_OK && (*ret_reply)->page_key == page) {
            return true;
        }
    }
    return false;
}

/* Returns 1 for an unread message, which is also counted in `by_chat` unless that is NULL. */
static unsigned unread_count(const struct wp_row *row, const Wp__HomeMessage *message, json_t *by_chat)
{
    if (!wp_row_is_unread(row)) {
        return 0;
    }
    json_int_t count = wp_json_number(by_chat, message->chat);
    json_object_set_new(by_chat, message->chat, json_integer(count + 1));
    return 1;
}

static bool work_has(const json_t *page, const char *member)
{
    return json_object_get(json_object_get(page, "work"), member) != NULL;
}

/* A page as a list shows it, or NULL if the message is gone or is no page. */
static json_t *row_json(struct wp_core *core, int64_t key, json_t *unread_by_chat)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    struct replies replies;
    wp_arena_reset(&core->arena);
    if (wp_message_get(core, key, &row, &message) != WP_OK || !wp_message_is_page(message)) {
        return NULL;
    }
    json_t *out = wp_message_json(core, &row, message);
    unsigned unread = unread_count(&row, message, unread_by_chat);
    replies_load(core, key, &replies);
    while (reply_next(core, key, &replies, &row, &message)) {
        unread += unread_count(&row, message, unread_by_chat);
        bool is_forward = message->thread && message->thread->n_newcomers > 0; /* Each travels as urgent. */
        if (wp_row_is_unread(&row) && message->lane == WP__LANE__URGENT && !is_forward && !message->recall) {
            json_object_set_new(out, "urgent_reply", json_true());
        }
        bool is_last = !json_object_get(out, "last_reply");
        bool is_follow_up = work_has(out, "open") && !json_object_get(out, "follow_up") &&
                            wp_json_is(out, "from", message->from) && !is_forward && !message->recall &&
                            !(message->thread && message->thread->is_automatic);
        if (!is_last && !is_follow_up) {
            continue;
        }
        json_t *reply = wp_message_json(core, &row, message); /* Only once: it overwrites the row's text. */
        if (is_last) {
            json_object_set(out, "last_reply", reply);
        }
        if (is_follow_up) {
            json_object_set(out, "follow_up", reply);
        }
        json_decref(reply);
    }
    json_object_set_new(out, "unread", json_integer(unread));
    return out;
}

static bool is_sending(const json_t *message)
{
    return wp_json_is(json_object_get(message, "status"), "code", "sending");
}

static bool is_active(struct wp_core *core, int64_t key, const json_t *page)
{
    return is_sending(page) || is_sending(json_object_get(page, "last_reply")) || work_has(page, "open") ||
           wp_json_number(page, "unread") > 0 || (page && wp_page_has_draft(core, key));
}

/* Opening a page moves its row only if the row stood higher for something unread. */
static unsigned rank_of(const json_t *page)
{
    const json_t *work = json_object_get(page, "work");
    bool is_unread = wp_json_number(page, "unread") > 0;
    /* An unread answer has its page's priority, even if the page is finished. */
    bool is_open = work_has(page, "open") || (is_unread && wp_json_is(work, "side", "asker"));
    unsigned alert = work_has(page, "alert");
    if (work_has(page, "settled") && !is_unread && !alert) {
        return 0;
    }
    bool is_with_taker = wp_json_true(page, "mine") &&
                         wp_json_is(json_object_get(page, "status"), "code", "taken") &&
                         !json_object_get(page, "caution");
    bool is_with_asker = is_open && wp_json_is(work, "side", "answerer") && work_has(page, "not_seen") &&
                         !work_has(page, "needs_me");
    if ((is_with_taker || is_with_asker) && !is_unread && !alert && !wp_json_is(page, "lane", "routine")) {
        return 3U; /* It asks nothing of this user, so it must not bury a page that does. */
    }
    if ((is_open && wp_json_is(page, "lane", "stat")) || work_has(page, "unseen")) {
        return 6U + alert;
    }
    if ((is_open && wp_json_is(page, "lane", "urgent")) || wp_json_true(page, "urgent_reply")) {
        return 4U + alert;
    }
    return is_open ? 1U + alert : 0;
}

/* Lanes overtake each other, so pages that ask for nothing stand by their time, and not by their arrival. */
static bool precedes(const json_t *page, const json_t *other)
{
    unsigned rank = rank_of(page), other_rank = rank_of(other);
    if (rank == 0 && other_rank == 0) {
        return wp_json_number(page, "time") > wp_json_number(other, "time");
    }
    return rank > other_rank;
}

json_t *wp_active_pages_add(struct wp_core *core, json_t *out)
{
    json_t *pages = json_array(), *unread_by_chat = json_object();
    struct wp_scan scan = wp_list_scan(WP_LIST_ACTIVE_PAGES);
    for (int64_t key; (key = wp_list_next(core, &scan));) {
        json_t *page = row_json(core, key, unread_by_chat);
        if (!is_active(core, key, page)) {
            wp_list_set(core, WP_LIST_ACTIVE_PAGES, key, false);
            json_decref(page);
            continue;
        }
        size_t at = json_array_size(pages);
        while (at > 0 && precedes(page, json_array_get(pages, at - 1))) {
            at--;
        }
        json_array_insert_new(pages, at, page);
        if (json_array_remove(pages, PAGES_MAX) == 0) {
            json_object_set_new(out, "more", json_true());
        }
    }
    json_object_set_new(out, "pages", pages);
    return unread_by_chat;
}

int64_t wp_chat_last_plain(struct wp_core *core, struct wp_row *row, Wp__HomeChat *chat)
{
    struct wp_scan scan = wp_chat_scan(core, chat->chat);
    struct wp_row other;
    Wp__HomeMessage *message;
    int64_t found = 0, first = 0;
    int64_t line =
        0; /* A new device learns of a group's changes after it has the messages that follow them. */
    uint64_t line_ms = 0;
    unsigned skipped = 0;
    const struct wp_arena outer = wp_scope_begin(core);
    while (found == 0 && wp_message_next(core, &scan, &other, &message)) {
        first = first ? first : other.key;
        if (message->change) {
            line_ms = line ? line_ms : message->time_ms;
            line = line ? line : other.key;
        } else if (wp_message_is_plain(core, message)) {
            found = line && line_ms >= message->time_ms ? line : other.key;
        } else if (other.key <= chat->pages_until && other.key > chat->pages_after) {
            scan.from = chat->pages_after + 1;
        } else {
            skipped++;
        }
        wp_arena_reset(&core->arena);
    }
    found = found ? found : line;
    if (skipped >= SKIPPED_MIN && line == 0) {
        chat->pages_after = found;
        chat->pages_until = first;
        wp_row_save(core, WP_TABLE_CHATS, row, &chat->base, wp_slice(NULL, 0));
    }
    if (found != 0 && wp_message_get(core, found, &other, &message) == WP_OK &&
        wp_message_get(core, message->overtaken_by, &other, &message) == WP_OK && other.group == scan.group &&
        wp_message_is_plain(core, message)) {
        found = other.key;
    }
    wp_scope_end(core, outer);
    return found;
}

int wp_pages_request(struct wp_core *core, struct wp_request *request)
{
    json_int_t before = wp_json_number(request->in, "before");
    json_int_t count = wp_json_number(request->in, "count");
    struct wp_scan scan = wp_list_scan(WP_LIST_PAGES);
    json_t *pages = json_array();
    size_t size = 0;
    if (count <= 0) {
        count = PAGES_STANDARD;
    }
    for (int64_t key; (json_int_t)json_array_size(pages) < count && json_array_size(pages) < PAGES_MAX &&
                      size < TEXTS_SIZE_MAX && (key = wp_list_next(core, &scan));) {
        if (before != 0) { /* A forward makes an old message a page, so the keys are not sorted. */
            before = key == before ? 0 : before;
            continue;
        }
        json_t *page = row_json(core, key, NULL);
        if (page && !is_active(core, key, page)) {
            size += json_string_length(json_object_get(page, "text"));
            json_array_append(pages, page);
        }
        json_decref(page);
    }
    return json_object_set_new(request->out, "pages", pages) ? WP_E_NOMEM : WP_OK;
}

static void reader_add(struct wp_core *core, const json_t *to, const char *person, json_t *out)
{
    bool is_named = strcmp(person, core->identity.user) == 0;
    for (size_t i = 0; i < json_array_size(to) && !is_named; i++) {
        const char *chat = wp_json_string(json_array_get(to, i), "chat");
        is_named = chat && wp_address_includes(core, wp_address_of_chat(chat), person);
    }
    if (!is_named) {
        json_array_append_new(out, wp_peer_json(core, person));
    }
}

/* Who gets a reply through its link, besides those in `to`. NULL if the page has no list. */
static json_t *further_readers_json(struct wp_core *core, const Wp__HomeMessage *page, const json_t *to)
{
    const Wp__PageState *state = wp_page_people(page);
    if (!state) {
        return NULL;
    }
    json_t *out = json_array();
    if (page->sealing == WP__SEALING__DEVICE || page->unverified) {
        reader_add(core, to, page->from, out);
    }
    for (size_t i = 0; i < state->n_people; i++) {
        reader_add(core, to, state->people[i]->name, out);
    }
    if (page->mine && state->holder[0]) {
        reader_add(core, to, state->holder, out);
    }
    return out;
}

/* Resets the arena. If the texts are too long together, the newest are listed. */
static json_t *later_reports_json(struct wp_core *core, int64_t key, const Wp__HomeMessage *page)
{
    struct wp_later_reports reports;
    json_t *list = json_array();
    wp_later_reports_load(core, key, page, &reports);
    for (size_t i = reports.count, size = 0; i > 0 && size < TEXTS_SIZE_MAX; i--) {
        struct wp_row row;
        Wp__HomeMessage *report;
        wp_arena_reset(&core->arena);
        if (wp_message_get(core, reports.keys[i - 1], &row, &report) == WP_OK) {
            size += row.body.size;
            json_array_insert_new(list, 0, wp_message_json(core, &row, report));
        }
    }
    return list;
}

static void away_add(
    struct wp_core *core, const char *person, const char *reason, const char *offer, json_t *out)
{
    json_t *entry = wp_peer_json(core, person);
    wp_name_add_profile(core, entry, person);
    json_object_set_new(entry, "reason", json_string(reason));
    if (offer) {
        json_object_set_new(entry, "holder", wp_peer_json(core, offer));
    } else if (!json_object_get(entry, "off_duty")) {
        wp_name_refresh(core, person); /* The cached profile may be too old to name the cover. */
    }
    json_array_append_new(out, entry);
}

/* Those of the other side for whom a text would be meant, and who have gone or have left the page's role. The
 * profile of somebody who is off duty names their cover. NULL if there are none. */
static json_t *away_json(struct wp_core *core, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    if (!wp_page_has_home(core, page) || !wp_home_status_get(core, page, &buffer)) {
        return NULL;
    }
    const struct wp_page_status *status = &buffer.status;
    const Wp__PageState *state = wp_page_people(page);
    const char *holder = NULL;
    if (wp_page_people_are_current(core, page) && wp_address_valid(state->role_holder)) {
        holder = state->role_holder;
    }
    enum wp_side side = wp_side_other(wp_page_side(core, page));
    bool is_open = wp_side_is_open(status, side);
    json_t *out = json_array();
    for (const struct wp_page_part *part = status->parts; part < status->parts + status->part_count; part++) {
        if (part->side != side || !(wp_part_is_open(part) || (!is_open && part->state == WP_PART_DONE))) {
            continue;
        }
        if (part->is_holder && holder && strcmp(holder, part->name) != 0) {
            away_add(core, part->name, "left_role", holder, out);
        } else if (part->has_gone) {
            away_add(core, part->name, "gone", NULL, out);
        }
    }
    if (json_array_size(out) == 0) {
        json_decref(out);
        return NULL;
    }
    return out;
}

int wp_page_request(struct wp_core *core, struct wp_request *request)
{
    struct wp_row row;
    Wp__HomeMessage *message;
    struct replies replies;
    WP_TRY(wp_named_page_get(core, request, NULL, &row, &message));
    int64_t page = row.key;
    json_object_set_new(request->out, "page", wp_message_json(core, &row, message));
    json_t *to = wp_reply_recipients_json(core, page, message);
    json_object_set_new(request->out, "list", wp_page_people_json(core, page, message));
    json_object_set_new(request->out, "also", further_readers_json(core, message, to));
    json_object_set_new(request->out, "to", to);
    json_object_set_new(request->out, "away", away_json(core, message));
    json_object_set_new(request->out, "later_reports", later_reports_json(core, page, message));
    json_t *list = json_array();
    replies_load(core, page, &replies);
    for (size_t size = 0; size < TEXTS_SIZE_MAX && reply_next(core, page, &replies, &row, &message);) {
        size += row.body.size;
        json_array_insert_new(list, 0, wp_message_json(core, &row, message));
    }
    return json_object_set_new(request->out, "replies", list) ? WP_E_NOMEM : WP_OK;
}
