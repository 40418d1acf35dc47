/* A replay is no more than a cursor that starts in the past. The device is owed each row that the history
 * keeps, and each waiting one that it can read.
 *
 * A row that expires as history is prolonged, and the devices that have missed it no longer get it. An
 * enrolment prolongs all of the history at once, so that none expires during the replay. A device that is
 * still owed such a row may then get it late. */
#include "router/state/mailbox/history_replay.h"

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/clients.h"
#include "router/state/directory/users.h"

int wp_history_row_prolong(
    struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, struct wp_row *row)
{
    uint64_t until_ms = wp_history_until_ms(machine, mailbox, lane, row);
    WP_ASSERT(row->acknowledged && until_ms > machine->time_ms);
    if (until_ms <= row->expires_ms) {
        return WP_OK;
    }
    WP_ASSERT(lane != WP__LANE__RECEIPT); /* Their life is longer than any history. */
    for (uint32_t i = 0; row->expires_ms <= machine->time_ms && i < mailbox->device_count; i++) {
        WP_TRY(wp_device_row_settle(machine, mailbox, mailbox->devices[i], lane, row->sequence));
    }
    row->expires_ms = until_ms;
    wp_mailbox_row_changed(machine, mailbox, lane, row);
    const struct wp_expiry_entry entry = {.expires_ms = until_ms,
        .place = mailbox->number << 2 | lane,
        .sequence_low = (uint32_t)row->sequence};
    return wp_expiry_push(&machine->expiry, &entry);
}

int wp_history_row_shelve(
    struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, struct wp_row *row)
{
    WP_ASSERT(machine->level >= 6 && !row->acknowledged);
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        WP_TRY(wp_device_row_settle(machine, mailbox, mailbox->devices[i], lane, row->sequence));
    }
    row->acknowledged = true;
    wp_mailbox_row_changed(machine, mailbox, lane, row);
    return WP_OK;
}

/* The history must not expire while a new device is being replayed it. */
[[nodiscard]] static int lane_prolong(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane)
{
    for (uint32_t index = 0; index < mailbox->lanes[lane].count; index++) {
        struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
        if (row->acknowledged && wp_history_keeps(machine, mailbox, lane, row)) {
            WP_TRY(wp_history_row_prolong(machine, mailbox, lane, row));
        }
    }
    return WP_OK;
}

/* A waiting message that the device cannot read is left to reroute.c, which has it sent again. A status
 * is left to wp_statuses_owe. */
static bool is_replayed(const struct wp_machine *machine, const struct wp_mailbox *mailbox, uint32_t lane,
    const struct wp_row *row)
{
    if (wp_row_is_status(machine, row)) {
        return false;
    }
    if (row->acknowledged) {
        return wp_history_keeps(machine, mailbox, lane, row);
    }
    return wp_row_outlives_devices(lane, row) || WP_BUG_IS(REPLAY_TAKES_UNREADABLE);
}

[[nodiscard]] static int lane_replay_begin(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    struct wp_device *device, uint32_t lane)
{
    const struct wp_lane *rows = &mailbox->lanes[lane];
    struct wp_cursor *cursor = &device->cursors[lane];
    uint32_t end = rows->count;
    while (end > 0 && is_replayed(machine, mailbox, lane, wp_lane_row(rows, end - 1))) {
        end--;
    }
    WP_ASSERT(cursor->owed_count == 0);
    cursor->passed = 0;
    for (uint32_t index = 0; index < end; index++) {
        const struct wp_row *row = wp_lane_row(rows, index);
        if (is_replayed(machine, mailbox, lane, row)) {
            WP_TRY(wp_cursor_push(cursor, &(struct wp_owed){.sequence = row->sequence}));
        }
        cursor->passed = row->sequence;
    }
    wp_cursor_recount(cursor, rows);
    device->dirty |= WP_DEVICE_DIRTY_CURSOR(lane);
    device->enrolled->replay_tails[lane] = rows->tail;
    return WP_OK;
}

int wp_history_replay_begin(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    WP_ASSERT(wp_history_is_on(machine, mailbox) && device->enrolled);
    device->enrolled->has_history = true;
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        WP_TRY(lane_prolong(machine, mailbox, lane));
        WP_TRY(lane_replay_begin(machine, mailbox, device, lane));
    }
    return WP_OK;
}

int wp_statuses_owe(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    bool has_any = false;
    for (uint32_t lane = 0; lane < WP__LANE__STAT; lane++) {
        for (uint32_t index = 0; index < mailbox->lanes[lane].count; index++) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            bool is_missed = !row->acknowledged || (wp_device_replays(device, lane, row) &&
                                                       wp_history_keeps(machine, mailbox, lane, row));
            if (wp_row_is_status(machine, row) && is_missed &&
                wp_cursor_owing(&device->cursors[lane], row->sequence) == WP_SETTLED) {
                WP_TRY(wp_cursor_owe(&device->cursors[lane], row));
                wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_CURSOR(lane));
                has_any = true;
            }
        }
    }
    if (!has_any || !device->inbox_subscribed) {
        return WP_OK;
    }
    return wp_machine_emit(machine, WP_EVENT_MAILBOX_CHANGED, mailbox->number, 0);
}

/* Without a history, no later device could read the page. */
static bool statuses_have_reader(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        if (!wp_device_is_older(machine, mailbox->devices[i])) {
            return true;
        }
    }
    return mailbox->history != NULL;
}

int wp_statuses_withhold(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    if (!wp_device_is_older(machine, device)) {
        return WP_OK;
    }
    bool has_reader = statuses_have_reader(machine, mailbox);
    for (uint32_t lane = 0; lane < WP__LANE__STAT; lane++) {
        for (uint32_t index = 0; index < mailbox->lanes[lane].count;) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            bool is_status = wp_row_is_status(machine, row);
            if (is_status && !has_reader) {
                WP_TRY(wp_mailbox_remove(machine, mailbox, lane, index));
                continue;
            }
            if (is_status && wp_cursor_owing(&device->cursors[lane], row->sequence) != WP_SETTLED) {
                WP_TRY(wp_device_row_settle(machine, mailbox, device, lane, row->sequence));
            }
            index++;
        }
    }
    return WP_OK;
}

static bool lane_is_replaying(const struct wp_lane *rows, const struct wp_cursor *cursor, uint64_t tail)
{
    for (uint32_t i = 0; i < cursor->owed_count && cursor->owed[i].sequence <= tail; i++) {
        if (!cursor->owed[i].set_aside) {
            return true;
        }
    }
    uint32_t next = wp_lane_lower_bound(rows, cursor->passed + 1);
    return next < rows->count && wp_lane_row(rows, next)->sequence <= tail;
}

bool wp_device_is_replaying(const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    for (uint32_t lane = 0; device->enrolled && lane < WP_SEQUENCE_COUNT; lane++) {
        uint64_t tail = device->enrolled->replay_tails[lane];
        if (lane_is_replaying(&mailbox->lanes[lane], &device->cursors[lane], tail)) {
            return true;
        }
    }
    return false;
}
