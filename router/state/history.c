/* A mailbox holds everything that its person was sent, so a new device needs only a key and a cursor to rebuild
 * the last days. Senders add a key part for the person's mailbox key, and acknowledged rows stay for a while.
 *
 * 1. A device holds only keys that its own enrolment or an earlier one has retired, never the current one.
 * 2. A key is not a device: it acknowledges nothing, and makes nobody reachable.
 * 3. Rows leave the history by the time at which they were written, in all lanes alike. So a page never
 *    outlasts the message that finishes it. */
#include "router/state/history.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/users.h"

#define HOUR_MS (UINT64_C(3600) * 1000)
/* A held key part can be released, and a queued message sent, long after it was encrypted. */
#define KEY_GRACE_MS (24 * HOUR_MS)

uint64_t wp_history_current_id(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    if (!wp_history_is_on(machine, mailbox)) {
        return 0;
    }
    return mailbox->history->keys[0]->id;
}

uint64_t wp_row_time_ms(const struct wp_machine *machine, uint32_t lane, const struct wp_row *row)
{
    if (lane == WP__LANE__RECEIPT) {
        return row->expires_ms - WP_RECEIPT_LIFE_MS;
    }
    return wp_machine_id_time_ms(machine, row->id);
}

/* Keys that were retired before this time open nothing that a new device would get. */
static uint64_t keys_needed_from_ms(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    uint64_t from_ms = machine->time_ms - MIN(machine->time_ms, machine->limits.history_hours * HOUR_MS);
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        for (uint32_t index = 0; index < mailbox->lanes[lane].count; index++) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            if (!row->acknowledged && row->has_mailbox_part) {
                from_ms = MIN(from_ms, wp_row_time_ms(machine, lane, row));
            }
        }
    }
    return from_ms - MIN(from_ms, KEY_GRACE_MS);
}

/* No later device can read the rows that were written until then, so a waiting one must be sent again. */
static void parts_forget(struct wp_machine *machine, struct wp_mailbox *mailbox, uint64_t until_ms)
{
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        for (uint32_t index = 0; index < mailbox->lanes[lane].count; index++) {
            struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            if (row->has_mailbox_part && wp_row_time_ms(machine, lane, row) <= until_ms) {
                row->has_mailbox_part = false;
                wp_mailbox_row_changed(machine, mailbox, lane, row);
            }
        }
    }
}

static int history_take(struct wp_machine *machine, struct wp_mailbox *mailbox, const Wp__RecordHistory *record)
{
    Wp__RecordHistory *copy = wp_record_copy(&record->base);
    if (!copy) {
        return WP_E_NOMEM;
    }
    if (mailbox->history) {
        wp__record_history__free_unpacked(mailbox->history, NULL);
    } else {
        machine->histories++;
    }
    mailbox->history = copy;
    return WP_OK;
}

int wp_history_key_set(
    struct wp_machine *machine, struct wp_mailbox *mailbox, Wp__SignedMailboxKey *key, uint32_t device)
{
    const Wp__RecordHistory *old = mailbox->history;
    const Wp__MailboxKey *claim = wp_mailbox_key_claim(key, &machine->arena);
    WP_ASSERT(claim && machine->level >= 5 && (device > 0 || !old));
    Wp__HistoryKey current = WP__HISTORY_KEY__INIT;
    Wp__HistoryKey retired;
    Wp__HistoryKey *keys[WP_MAILBOX_KEYS_MAX] = {&current};
    Wp__RecordHistory record = WP__RECORD_HISTORY__INIT;
    current.id = wp_mailbox_key_id(claim->key.data);
    current.salt = claim->salt;
    record.current = key;
    record.keys = keys;
    record.n_keys = 1;
    if (old) {
        const Wp__MailboxKey *old_claim = wp_mailbox_key_claim(old->current, &machine->arena);
        WP_ASSERT(old_claim);
        if (claim->created_ms <= old_claim->created_ms) {
            return WP_OK;
        }
        retired = *old->keys[0];
        retired.retired_by = device;
        retired.retired_ms = machine->time_ms;
        keys[record.n_keys++] = &retired;
        uint64_t from_ms = keys_needed_from_ms(machine, mailbox);
        for (size_t i = 1; i < old->n_keys && old->keys[i]->retired_ms >= from_ms; i++) {
            if (record.n_keys < WP_MAILBOX_KEYS_MAX) {
                keys[record.n_keys++] = old->keys[i];
            } else {
                parts_forget(machine, mailbox, old->keys[i]->retired_ms + WP_SEEN_AHEAD_MAX_MS);
            }
        }
    }
    struct wp_key place;
    wp_key_mailbox(&place, machine->shard, WP_KEY_HISTORY, mailbox->number);
    WP_TRY(wp_machine_put_packed(machine, &place, &record.base));
    return history_take(machine, mailbox, &record);
}

void wp_history_keys_drop(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    if (!mailbox->history) {
        return;
    }
    struct wp_key place;
    wp_key_mailbox(&place, machine->shard, WP_KEY_HISTORY, mailbox->number);
    wp_state_delete(machine->batch, wp_key_slice(&place));
    parts_forget(machine, mailbox, UINT64_MAX);
    wp__record_history__free_unpacked(mailbox->history, NULL);
    mailbox->history = NULL;
    WP_ASSERT(machine->histories > 0);
    machine->histories--;
}

static const Wp__HistoryKey *key_find(const struct wp_mailbox *mailbox, uint64_t id)
{
    for (size_t i = 0; i < mailbox->history->n_keys; i++) {
        if (mailbox->history->keys[i]->id == id) {
            return mailbox->history->keys[i];
        }
    }
    return NULL;
}

const struct wp_key_part *wp_history_part(const struct wp_key_parts *parts, const struct wp_mailbox *mailbox)
{
    if (!mailbox->history) {
        return NULL;
    }
    const struct wp_key_part *part = wp_key_parts_find(parts, mailbox->user, WP_MAILBOX_DEVICE);
    if (!part || !key_find(mailbox, part->key_id)) {
        return NULL;
    }
    return part;
}

const struct wp_key_part *wp_history_part_for(
    const struct wp_key_parts *parts, const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    const struct wp_key_part *part = wp_history_part(parts, mailbox);
    if (!part || !device->enrolled || !device->enrolled->has_history) {
        return NULL;
    }
    uint32_t retired_by = key_find(mailbox, part->key_id)->retired_by;
    if (retired_by == 0 || retired_by > device->number) {
        return NULL;
    }
    return part;
}

bool wp_history_covers(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_slice envelope)
{
    if (!wp_history_is_on(machine, mailbox)) {
        return false;
    }
    struct wp_key_parts parts;
    (void)wp_key_parts_read(&parts, envelope); /* It was checked when submitted. */
    return wp_history_part(&parts, mailbox) != NULL;
}

/* A message that the next device cannot read stays too, unless it is quiet. It may be a correction, so the
 * device must show that something is missing. */
uint64_t wp_history_until_ms(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    uint32_t lane, const struct wp_row *row)
{
    if (!wp_history_is_on(machine, mailbox) || (row->quiet && !wp_row_outlives_devices(lane, row))) {
        return 0;
    }
    return wp_row_time_ms(machine, lane, row) + machine->limits.history_hours * HOUR_MS;
}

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

/* The history must not expire while a new device is being replayed it. */
static int lane_prolong(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane)
{
    for (uint32_t index = 0; index < mailbox->lanes[lane].count; index++) {
        struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
        if (row->acknowledged && wp_history_keeps(machine, mailbox, lane, row)) {
            WP_TRY(wp_history_row_prolong(machine, mailbox, lane, row));
        }
    }
    return WP_OK;
}

/* A waiting message that the device cannot read is left to reroute.c, which has it sent again. */
static bool is_replayed(const struct wp_machine *machine, const struct wp_mailbox *mailbox, uint32_t lane,
    const struct wp_row *row)
{
    if (row->acknowledged) {
        return wp_history_keeps(machine, mailbox, lane, row);
    }
    return wp_row_outlives_devices(lane, row) || WP_BUG_IS(REPLAY_TAKES_UNREADABLE);
}

static int lane_replay_begin(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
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

static int load_history(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordHistory *record = value;
    uint64_t number;
    if (wp_key_parse_mailbox(key, &number) || !wp_machine_mailbox(machine, number) || record->n_keys == 0 ||
        record->n_keys > WP_MAILBOX_KEYS_MAX || !wp_mailbox_key_claim(record->current, &machine->arena)) {
        return WP_E_CORRUPT;
    }
    for (size_t i = 0; i < record->n_keys; i++) {
        if (record->keys[i]->salt.len != WP_MAILBOX_SALT_SIZE) {
            return WP_E_CORRUPT;
        }
    }
    return history_take(machine, wp_machine_mailbox(machine, number), record);
}

static void hash_history(const struct wp_machine *machine, XXH3_state_t *state)
{
    for (uint32_t i = 0; i < machine->mailbox_count && machine->histories > 0; i++) {
        const Wp__RecordHistory *history = machine->mailboxes[i]->history;
        for (size_t k = 0; history && k < history->n_keys; k++) {
            const Wp__HistoryKey *key = history->keys[k];
            const uint64_t row[] = {i, key->id, key->retired_by, key->retired_ms};
            wp_hash_bytes(state, wp_slice(row, sizeof row));
        }
    }
}

const struct wp_record_kind wp_history_records = {
    WP_KEY_HISTORY, 5, &wp__record_history__descriptor, load_history, .hash = hash_history};
