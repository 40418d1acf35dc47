/* Each change makes a new record from the old one. A retired key stays while a new device may need it, and a
 * row has `has_mailbox_part` only while its key does.
 *
 * After its key is deleted, a waiting message is sent again for the next device, as it is without history. */
#include "router/state/mailbox/history_keys.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/users.h"

/* A held key part can be released, and a queued message sent, long after it was encrypted. */
#define KEY_GRACE_MS (UINT64_C(24) * 3600 * 1000)

#define ABSENCES_MAX WP_MAILBOX_KEYS_MAX /* Most end with a new key, and history reaches back no further. */

/* These two are for feature level 5. Somebody who is back from leave may sign in more than once before
 * reading what has waited, and what is unread stays as long as a message waits by default. */
#define LATE_KEPT_MS (UINT64_C(24) * 3600 * 1000)
#define UNREAD_KEPT_MS (UINT64_C(7) * 24 * 3600 * 1000)

/* When the oldest message was written that a shift has left unread; UINT64_MAX if none is kept. */
static uint64_t unread_from_ms(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    if (mailbox->history->unread_until_ms > machine->time_ms) {
        return mailbox->history->unread_from_ms;
    }
    return UINT64_MAX;
}

/* Keys that were retired before this time open nothing that a new device would get. */
static uint64_t keys_needed_from_ms(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    uint64_t from_ms = MIN(wp_history_horizon_ms(machine, mailbox), unread_from_ms(machine, mailbox));
    if (mailbox->history->late_until_ms > machine->time_ms) {
        from_ms = MIN(from_ms, mailbox->history->late_from_ms);
    }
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

/* A new device is about to take the waiting messages. Their history would otherwise end at once if they are
 * old. */
static void late_note(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, Wp__RecordHistory *record)
{
    uint64_t until_ms = machine->time_ms + MIN(LATE_KEPT_MS, wp_history_period_ms(machine));
    uint64_t from_ms = unread_from_ms(machine, mailbox);
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        for (uint32_t index = 0; index < mailbox->lanes[lane].count; index++) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            if (!row->acknowledged && wp_row_outlives_devices(lane, row)) {
                from_ms = MIN(from_ms, wp_row_time_ms(machine, lane, row));
            }
        }
    }
    record->unread_from_ms = record->unread_until_ms = 0;
    if (from_ms < until_ms - MIN(until_ms, wp_history_period_ms(machine))) {
        record->late_from_ms = from_ms;
        record->late_until_ms = until_ms;
    }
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

[[nodiscard]] static int history_take(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const Wp__RecordHistory *record)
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

[[nodiscard]] static int history_store(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const Wp__RecordHistory *record)
{
    struct wp_key place;
    wp_key_mailbox(&place, machine->shard, WP_KEY_HISTORY, mailbox->number);
    WP_TRY(wp_machine_put_packed(machine, &place, &record->base));
    return history_take(machine, mailbox, record);
}

int wp_history_key_set(
    struct wp_machine *machine, struct wp_mailbox *mailbox, Wp__SignedMailboxKey *key, uint32_t device)
{
    const Wp__RecordHistory *old = mailbox->history;
    const Wp__MailboxKey *claim = wp_mailbox_key_claim(key, &machine->arena);
    WP_ASSERT(machine->level >= 5 && (device > 0 || !old));
    if (!claim) { /* The key has been decoded before. */
        return WP_E_NOMEM;
    }
    Wp__HistoryKey current = WP__HISTORY_KEY__INIT;
    Wp__HistoryKey retired;
    Wp__HistoryKey *keys[WP_MAILBOX_KEYS_MAX] = {&current};
    Wp__RecordHistory record = WP__RECORD_HISTORY__INIT;
    if (old) {
        record = *old;
    }
    current.id = wp_mailbox_key_id(claim->key.data);
    current.salt = claim->salt;
    record.current = key;
    record.keys = keys;
    record.n_keys = 1;
    if (old) {
        const Wp__MailboxKey *old_claim = wp_mailbox_key_claim(old->current, &machine->arena);
        if (!old_claim) {
            return WP_E_NOMEM;
        }
        if (claim->created_ms <= old_claim->created_ms) {
            return WP_OK;
        }
        if (machine->level < 6) {
            late_note(machine, mailbox, &record);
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
                parts_forget(machine, mailbox, old->keys[i]->retired_ms + (uint64_t)WP_SEEN_AHEAD_MAX_MS);
            }
        }
    }
    return history_store(machine, mailbox, &record);
}

/* A device sends its own person a copy of what they write, and a mark for what they read. */
static uint64_t last_active_ms(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    uint64_t time_ms = 0;
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        for (uint32_t index = 0; index < mailbox->lanes[lane].count; index++) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            if (row->sender && wp_history_keeps(machine, mailbox, lane, row) &&
                wp_slice_equal(wp_intern_name(&machine->intern, row->sender), wp_text_slice(mailbox->user))) {
                time_ms = MAX(time_ms, wp_row_time_ms(machine, lane, row));
            }
        }
    }
    return time_ms;
}

int wp_history_unread_keep(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    WP_ASSERT(wp_history_is_on(machine, mailbox));
    if (machine->level >= 6) {
        return WP_OK;
    }
    uint64_t active_ms = last_active_ms(machine, mailbox);
    Wp__RecordHistory record = *mailbox->history;
    record.unread_from_ms = UINT64_MAX;
    record.unread_until_ms = 0;
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        for (uint32_t index = 0; index < mailbox->lanes[lane].count; index++) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            uint64_t time_ms = wp_row_time_ms(machine, lane, row);
            if (row->acknowledged && row->has_mailbox_part && !row->quiet && time_ms > active_ms &&
                time_ms + UNREAD_KEPT_MS > machine->time_ms &&
                wp_history_keeps(machine, mailbox, lane, row)) {
                record.unread_from_ms = MIN(record.unread_from_ms, time_ms);
                record.unread_until_ms = MAX(record.unread_until_ms, time_ms + UNREAD_KEPT_MS);
            }
        }
    }
    if (record.unread_until_ms == 0) {
        return WP_OK;
    }
    return history_store(machine, mailbox, &record);
}

int wp_history_absence_note(struct wp_machine *machine, struct wp_mailbox *mailbox, bool is_absent)
{
    const Wp__RecordHistory *old = mailbox->history;
    if (machine->level < 6 || !old) {
        return WP_OK;
    }
    bool was_absent = old->n_absences > 0 && old->absences[0]->until_ms == 0;
    if (is_absent == was_absent) {
        return WP_OK;
    }
    Wp__Absence newest = WP__ABSENCE__INIT;
    Wp__Absence *absences[ABSENCES_MAX] = {&newest};
    Wp__RecordHistory record = *old;
    record.absences = absences;
    record.n_absences = 1;
    newest.from_ms = machine->time_ms;
    if (was_absent) {
        newest.from_ms = old->absences[0]->from_ms;
        newest.until_ms = machine->time_ms;
    }
    uint64_t horizon_ms = wp_history_horizon_ms(machine, mailbox);
    for (size_t i = was_absent; i < old->n_absences && record.n_absences < ABSENCES_MAX; i++) {
        if (old->absences[i]->until_ms > horizon_ms) {
            absences[record.n_absences++] = old->absences[i];
        }
    }
    return history_store(machine, mailbox, &record);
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

[[nodiscard]] static int load_history(struct wp_machine *machine, struct wp_slice key, const void *value)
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
            const uint64_t row[] = {i, key->id, key->retired_by, key->retired_ms, history->late_from_ms,
                history->late_until_ms, history->unread_from_ms, history->unread_until_ms};
            wp_hash_bytes(state, wp_slice(row, sizeof row));
        }
        for (size_t k = 0; history && k < history->n_absences; k++) {
            wp_hash_u64(state, history->absences[k]->from_ms);
            wp_hash_u64(state, history->absences[k]->until_ms);
        }
    }
}

const struct wp_record_kind wp_history_records = {
    WP_KEY_HISTORY, 5, &wp__record_history__descriptor, load_history, .hash = hash_history};
