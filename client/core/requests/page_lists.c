#include "client/core/requests/page_lists.h"

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/try.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/history/replies.h"
#include "client/core/history/reports.h"
#include "client/core/pages/page_people.h"
#include "client/core/people/names.h"
#include "client/core/requests/drafts.h"
#include "client/core/requests/named_message.h"
#include "client/core/requests/page_row.h"
#include "client/core/requests/reply.h"
#include "client/core/status/home_status.h"
#include "client/core/status/link_status.h"
#include "proto/address.h"

#define PAGES_STANDARD 50U
#define PAGES_MAX 500U
#define SKIPPED_MIN 8U            /* Fewer messages are read again, which is cheaper than a commit. */
#define TEXTS_SIZE_MAX (2U << 20) /* Bytes in one reply to a request. */

static bool work_has(const json_t *page, const char *member)
{
    return json_object_get(json_object_get(page, "work"), member) != NULL;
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

/* A page that is listed only for a draft, or for a text that asks nothing, has no priority. */
static unsigned priority_of(const json_t *page)
{
    bool is_unread = wp_json_number(page, "unread") > 0;
    if (work_has(page, "settled") && !work_has(page, "alert") && !(is_unread && work_has(page, "needs_me"))) {
        return 0;
    }
    if (!work_has(page, "open") && !work_has(page, "needs_me")) {
        return 1;
    }
    if (wp_json_is(page, "lane", "stat")) {
        return 4;
    }
    if (wp_json_is(page, "lane", "urgent") || wp_json_true(page, "urgent_reply") ||
        work_has(page, "pressed")) {
        return 3;
    }
    return 2;
}

static unsigned rank_of(const json_t *page)
{
    return 4 * priority_of(page) + 2U * work_has(page, "alert") + (wp_json_number(page, "unread") > 0);
}

/* Lanes overtake each other, so a page's age is that of its writing, and not of its arrival. */
static bool precedes(const json_t *page, const json_t *other)
{
    if (rank_of(page) != rank_of(other)) {
        return rank_of(page) > rank_of(other);
    }
    if (wp_json_number(page, "written") != wp_json_number(other, "written")) {
        return wp_json_number(page, "written") < wp_json_number(other, "written");
    }
    return wp_json_number(page, "key") < wp_json_number(other, "key");
}

json_t *wp_active_pages_add(struct wp_core *core, json_t *out)
{
    json_t *pages = json_array(), *unread_by_chat = json_object();
    struct wp_scan scan = wp_list_scan(WP_LIST_ACTIVE_PAGES);
    for (int64_t key; (key = wp_list_next(core, &scan));) {
        json_t *page = wp_page_row_json(core, key, unread_by_chat);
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
        json_t *page = wp_page_row_json(core, key, NULL);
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
    if (!wp_page_has_home(page) || !page->status) {
        return NULL;
    }
    const struct wp_page_status *status = wp_home_status_get(core, page, &buffer);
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
    struct wp_replies replies;
    WP_TRY(wp_named_page_get(core, request, NULL, &row, &message));
    int64_t page = row.key;
    json_object_set_new(request->out, "page", wp_page_json(core, page));
    WP_TRY(wp_message_get(core, page, &row, &message));
    if (message->awaits_look) {
        message->awaits_look = false;
        WP_TRY(wp_row_save(core, WP_TABLE_MESSAGES, &row, &message->base, wp_slice(NULL, 0)));
    }
    json_t *to = wp_reply_recipients_json(core, page, message);
    json_object_set_new(request->out, "list", wp_page_people_json(core, page, message));
    json_object_set_new(request->out, "also", further_readers_json(core, message, to));
    json_object_set_new(request->out, "to", to);
    json_object_set_new(request->out, "away", away_json(core, message));
    json_object_set_new(request->out, "later_reports", later_reports_json(core, page, message));
    json_t *list = json_array();
    wp_replies_load(core, page, &replies);
    for (size_t size = 0; size < TEXTS_SIZE_MAX && wp_reply_next(core, &replies, &row, &message);) {
        size += row.body.size;
        json_array_insert_new(list, 0, wp_message_json(core, &row, message));
    }
    return json_object_set_new(request->out, "replies", list) ? WP_E_NOMEM : WP_OK;
}
