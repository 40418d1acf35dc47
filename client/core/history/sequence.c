#include "client/core/history/sequence.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "client/core/history/messages.h"
#include "client/core/status/thread_status.h"

#define SCANNED_MAX 4U
#define CLOCK_ERROR_MS (2ULL * WP_TIME_STEP_MS)

struct newest {
    int64_t key;
    uint64_t order_us;
    Wp__Lane lane;
};

static bool is_time_estimated(const struct wp_core *core, const struct wp_row *row)
{
    if (core->time_known || row->state != WP__HOME_STATE__HOME_WAITING) {
        return false;
    }
    for (size_t i = core->outgoing_count; i-- > 0;) {
        if (core->outgoing[i].message == row->key && core->outgoing[i].is_time_estimated) {
            return true;
        }
    }
    return false;
}

static void newest_update(const struct wp_core *core, struct newest *newest, const struct wp_row *row,
    const Wp__HomeMessage *message)
{
    /* An estimate may be hours ahead, and the outbox corrects times but not floors. Any other time must
     * count, because the clock can step back at each connection. */
    uint64_t order_us = is_time_estimated(core, row) ? message->floor_us : wp_message_order(message);
    if (order_us > newest->order_us) {
        *newest = (struct newest){row->key, order_us, message->lane};
    }
}

/* Only the last `count` arrivals are read, because a late one names the message that overtook it. */
static struct newest newest_find(struct wp_core *core, const char *chat, unsigned count)
{
    struct newest newest = {0};
    struct wp_scan scan = wp_chat_scan(core, chat);
    struct wp_row row;
    Wp__HomeMessage *message;
    const struct wp_arena outer = wp_scope_begin(core);
    for (unsigned i = 0; i < count && wp_message_next(core, &scan, &row, &message); i++) {
        newest_update(core, &newest, &row, message);
        if (message->overtaken_by && wp_message_get(core, message->overtaken_by, &row, &message) == WP_OK) {
            newest_update(core, &newest, &row, message);
        }
    }
    wp_scope_end(core, outer);
    return newest;
}

void wp_sequence_stamp(struct wp_core *core, Wp__HomeMessage *message)
{
    const struct newest newest = newest_find(core, message->chat, SCANNED_MAX);
    message->floor_us = MAX(message->floor_us, newest.order_us + 1);
}

void wp_sequence_receive(
    struct wp_core *core, const Wp__Letter *letter, uint64_t accepted_ms, Wp__HomeMessage *message)
{
    const struct newest newest = newest_find(core, message->chat, 1);
    if (letter->floor_us != 0) {
        uint64_t limit_ms = accepted_ms + CLOCK_ERROR_MS;
        uint64_t floor_us = MIN(letter->floor_us, MAX(limit_ms * 1000, newest.order_us + 1));
        message->floor_us = MAX(floor_us, MIN(letter->written_ms, limit_ms) * 1000);
    }
    uint64_t precision_us = letter->floor_us != 0 ? 1 : 1000;
    if (newest.order_us / precision_us > wp_message_order(message) / precision_us) {
        message->overtaken_by = newest.key;
        message->overtaken_lane = newest.lane;
    }
}

struct position {
    uint64_t order_us;
    char from[WP_NAME_SIZE_MAX + 1];
    int64_t key;
};

static int position_compare(const void *first, const void *second)
{
    const struct position *a = first, *b = second;
    if (a->order_us != b->order_us) {
        return a->order_us < b->order_us ? -1 : 1;
    }
    int by_name = strcmp(a->from, b->from);
    return by_name != 0 ? by_name : (a->key > b->key) - (a->key < b->key);
}

void wp_sequence_sort(struct wp_core *core, int64_t *keys, size_t count)
{
    struct position *positions = calloc(count + 1, sizeof *positions);
    if (!positions) {
        wp_core_fail(core, WP_E_NOMEM);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        struct wp_row row;
        Wp__HomeMessage *message;
        const struct wp_arena outer = wp_scope_begin(core);
        positions[i].key = keys[i];
        if (wp_message_get(core, keys[i], &row, &message) == WP_OK) {
            positions[i].order_us = wp_message_order(message);
            (void)snprintf(positions[i].from, sizeof positions[i].from, "%s", message->from);
        }
        wp_scope_end(core, outer);
    }
    qsort(positions, count, sizeof *positions, position_compare);
    for (size_t i = 0; i < count; i++) {
        keys[i] = positions[i].key;
    }
    free(positions);
}

json_t *wp_sequence_preview(struct wp_core *core, const Wp__HomeMessage *last)
{
    struct wp_row row;
    Wp__HomeMessage *newer;
    if (!last->overtaken_by || wp_message_get(core, last->overtaken_by, &row, &newer) != WP_OK ||
        newer->recall || newer->lane < last->lane || strcmp(newer->chat, last->chat) != 0) {
        return NULL;
    }
    return wp_message_json(core, &row, newer);
}
