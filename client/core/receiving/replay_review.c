/* History begins at one time for all messages, so it can begin between a page and its reply. "Give 500 ml"
 * would then stand in a conversation without its patient. */
#include "client/core/receiving/replay_review.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/people/names.h"
#include "client/core/status/home_status.h"
#include "proto/crypto/certificate.h"

#define TEXT_SIZE 800U
#define HOUR_MS UINT64_C(3600000)

/* The next message that was accepted before the enrolment. */
static bool replayed_next(
    struct wp_core *core, struct wp_scan *scan, struct wp_row *ret_row, Wp__HomeMessage **ret_message)
{
    while (!core->failed && wp_store_next(core->store, scan, ret_row) == WP_OK) {
        wp_arena_reset(&core->arena);
        if (ret_row->time_ms < core->replay.until_ms &&
            wp_message_get(core, ret_row->key, ret_row, ret_message) == WP_OK) {
            return true;
        }
    }
    return false;
}

/* Whether somebody else had taken over or finished this user's part, or that of their team, before the
 * enrolment. Whoever has opened a page of their own must still read how it was finished. */
static bool was_done_by_others(const struct wp_core *core, const Wp__HomeMessage *page)
{
    struct wp_page_status_buffer buffer;
    const struct wp_page_part *part =
        wp_part_of(wp_home_status_get(core, page, &buffer), core->identity.user);
    if (!page->status || !part || part->time_ms >= core->replay.until_ms) {
        return false;
    }
    if (part == wp_part_of_team(&buffer.status)) {
        return part->state == WP_PART_DONE || part->state == WP_PART_RELIEVED;
    }
    return part->ended_at > 0 &&
           (part->state == WP_PART_RELIEVED || (part->state == WP_PART_DONE && !part->has_opened));
}

static bool is_shift_device(struct wp_core *core)
{
    const Wp__Chain *chain = wp_own_chain(core);
    if (!chain) {
        return false;
    }
    const Wp__Grant *grant = wp_chain_grant(chain, &core->arena);
    return grant && grant->shift_ms != 0;
}

void wp_replay_finished_mark(struct wp_core *core)
{
    if (!is_shift_device(core)) {
        return; /* A person's own new phone shows what the old one did. */
    }
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES, .no_values = true};
    struct wp_row row, page_row;
    Wp__HomeMessage *message;
    while (replayed_next(core, &scan, &row, &message)) {
        Wp__HomeMessage *page = message;
        if (row.state != WP__HOME_STATE__HOME_NEW ||
            (message->page_key != 0 && wp_message_get(core, message->page_key, &page_row, &page) != WP_OK) ||
            !was_done_by_others(core, page)) {
            continue;
        }
        row.state = WP__HOME_STATE__HOME_SEEN;
        message->received_ms = message->time_ms;
        wp_message_change_quietly(core, &row, message);
    }
}

/* A recent page that is missing may yet be sent, and so may one that is being forwarded to this user. */
static bool has_lost_page(struct wp_core *core, const Wp__HomeMessage *message)
{
    struct wp_row row;
    Wp__HomeMessage *page;
    const Wp__Thread *thread = message->thread;
    if (!thread || !thread->page || !thread->is_chosen || message->lane == WP__LANE__STAT ||
        wp_message_introduces(message, core->identity.user)) {
        return false;
    }
    uint64_t written_ms = wp_uuid7_time_ms(thread->page->id.data);
    return written_ms + core->policy.history_hours * HOUR_MS <= core->replay.until_ms &&
           wp_reference_find(core, thread->page, &row, &page) == WP_E_NOT_FOUND;
}

static void notice_add(struct wp_core *core, const Wp__HomeMessage *reply)
{
    char text[TEXT_SIZE];
    int64_t key;
    Wp__HomeMessage message = WP__HOME_MESSAGE__INIT;
    message.id = reply->id;
    message.chat = reply->chat;
    message.from = reply->from;
    message.sealing = WP__SEALING__GATEWAY;
    message.lost = true;
    message.time_ms = message.received_ms = reply->time_ms;
    (void)snprintf(text, sizeof text,
        "%s wrote on a page that is too old to be shown here. Ask them whether it still matters.",
        wp_display_name(core, reply->from));
    (void)wp_message_add(core, &message, WP__HOME_STATE__HOME_NEW, wp_text_slice(text), &key);
}

void wp_replay_orphans_remove(struct wp_core *core)
{
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES, .no_values = true};
    struct wp_row row;
    Wp__HomeMessage *message;
    while (replayed_next(core, &scan, &row, &message)) {
        if (!has_lost_page(core, message)) {
            continue;
        }
        wp_message_delete(core, row.key, message->chat);
        if (wp_row_is_unread(&row) && !message->thread->is_quiet) {
            notice_add(core, message);
        }
    }
}
