#include "client/core/history/retention.h"

#include "base/error.h"
#include "client/core/history/lists.h"
#include "client/core/history/messages.h"
#include "client/core/state/effects.h"
#include "client/core/status/status.h"

#define DAY_MS (UINT64_C(24) * 3600 * 1000)
#define BATCH 200U
#define PHOTO_WEIGHT 20U /* A photo counts as this many messages, because its bytes are overwritten. */
/* Keys are in the order of arrival, but a better copy gives an old row a new time. So the scan ends only
 * after this many recent rows. */
#define RECENT_MAX 200U

uint32_t wp_keep_days(const struct wp_core *core)
{
    uint32_t days = wp_keep_days_max(core);
    if (core->policy.keep_days > 0 && core->policy.keep_days < days) {
        return core->policy.keep_days;
    }
    return days;
}

static bool is_old(const struct wp_row *row, const Wp__HomeMessage *message, uint64_t before_ms)
{
    /* If its reader replaces their phone, only this device can send an undelivered message again. */
    bool is_under_way = row->state == WP__HOME_STATE__HOME_WAITING ||
                        (row->state == WP__HOME_STATE__HOME_SENT && !message->recall);
    return !is_under_way && row->time_ms < before_ms && message->received_ms < before_ms;
}

/* Resets the arena. */
static bool reply_next(
    struct wp_core *core, int64_t page, struct wp_scan *scan, struct wp_row *row, Wp__HomeMessage **ret_reply)
{
    for (int64_t key; (key = wp_list_next(core, scan));) {
        wp_arena_reset(&core->arena);
        if (wp_message_get(core, key, row, ret_reply) == WP_OK && (*ret_reply)->page_key == page) {
            return true;
        }
    }
    return false;
}

static bool page_stays(
    struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page, uint64_t before_ms)
{
    struct wp_work work;
    wp_work_get(core, row, page, &work);
    bool stays = work.is_open || wp_row_is_unread(row) || page->n_acts > 0 ||
                 (page->status && page->status->changed_ms >= before_ms);
    stays = stays || page->finished_ms >= before_ms;
    struct wp_scan scan = wp_list_scan(-row->key);
    struct wp_row reply_row;
    Wp__HomeMessage *reply;
    const struct wp_arena outer = wp_scope_begin(core);
    while (!stays && reply_next(core, row->key, &scan, &reply_row, &reply)) {
        stays = wp_row_is_unread(&reply_row) || !is_old(&reply_row, reply, before_ms);
    }
    wp_scope_end(core, outer);
    return stays;
}

/* Returns the message's share of a batch. */
static unsigned purge(struct wp_core *core, int64_t key, const Wp__HomeMessage *message)
{
    wp_message_purge(core, key, message->chat);
    return message->photo ? PHOTO_WEIGHT : 1;
}

bool wp_retention_apply(struct wp_core *core)
{
    uint64_t period_ms = core->policy.keep_days * DAY_MS;
    if (period_ms == 0 || !core->time_known || core->now_ms < period_ms) {
        return false;
    }
    uint64_t before_ms = core->now_ms - period_ms;
    struct wp_scan scan = {.table = WP_TABLE_MESSAGES, .no_values = true};
    struct wp_row row;
    Wp__HomeMessage *message;
    unsigned deleted = 0, recent = 0;
    while (deleted < BATCH && recent < RECENT_MAX && !core->failed &&
           wp_store_next(core->store, &scan, &row) == WP_OK) {
        wp_arena_reset(&core->arena);
        recent += row.time_ms >= before_ms;
        int64_t key = row.key;
        if (row.time_ms >= before_ms || wp_message_get(core, key, &row, &message) != WP_OK ||
            !is_old(&row, message, before_ms) || wp_message_is_reply(core, message) ||
            (wp_message_is_page(message) && page_stays(core, &row, message, before_ms))) {
            continue;
        }
        deleted += purge(core, key, message);
        struct wp_scan replies = wp_list_scan(-key);
        while (reply_next(core, key, &replies, &row, &message)) {
            if (is_old(&row, message, before_ms)) {
                deleted += purge(core, row.key, message);
            }
        }
    }
    if (deleted > 0) {
        wp_store_forget(core->store);
        wp_effect_tell(core, 0, json_pack("{s:s}", "event", "expired"));
    }
    return deleted >= BATCH && !core->failed;
}
