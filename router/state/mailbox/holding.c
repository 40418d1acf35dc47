/* Who still holds a message, and when it leaves its mailbox.
 *
 * 1. A message goes when at least one device acknowledged it and no other active device is owed it, or when
 * it expires. Setting aside and inactivity let go of a message but never delete it: the acknowledgement does.
 *    Exception: a mailbox over WP_MAILBOX_KEPT_FACTOR times its bounds lets go of the oldest acknowledged
 * messages, so that a phone in a drawer neither makes senders see "full" nor fills the memory.
 * 2. Between commands no kept message is free to go by the devices' state as of the mailbox's last touch,
 * except a person's history (history.h), which never counts against the bounds. */
#include "router/state/machine_inner.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/history.h"
#include "router/state/directory/users.h"
#include "router/state/traces/traces.h"

#define SWEEP_DEAD_MIN 4096u /* dead entries in the expiry heap before it is swept */
#define OWN_BACKLOG_MAX 64u  /* a device that is owed more gets its own message back, to keep its gaps few */

/* Only STAT may exceed a mailbox's bounds, by a quarter. One message may take at most a quarter of the bytes
 * that remain, so STAT photos are refused while there is still room for STAT text. */
static bool reserve_has_room(
    const struct wp_machine_limits *limits, uint64_t messages, uint64_t bytes, uint64_t size)
{
    return messages < limits->mailbox_messages_max + (limits->mailbox_messages_max + 3) / 4 &&
           bytes + 4 * size <= limits->mailbox_bytes_max + limits->mailbox_bytes_max / 4;
}

/* Lowers a backlog to the messages that no device has had. */
static void history_discount(const struct wp_mailbox *mailbox, uint64_t *messages, uint64_t *bytes)
{
    uint64_t waiting = 0, waiting_bytes = 0;
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        for (uint32_t index = 0; index < mailbox->lanes[lane].count; index++) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            if (!row->acknowledged) {
                waiting++;
                waiting_bytes += row->size;
            }
        }
    }
    *messages = MIN(*messages, waiting);
    *bytes = MIN(*bytes, waiting_bytes);
}

bool wp_row_is_status(const struct wp_machine *machine, const struct wp_row *row)
{
    return row->for_role && row->receipt_state == WP_ROW_NOTICE &&
           wp_slice_equal(wp_intern_name(&machine->intern, row->sender), wp_text_slice(WP_NOTICE_SENDER));
}

/* Lowers a backlog by the statuses of pages that wait, which must not keep a message out. */
static void statuses_discount(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, uint64_t *messages, uint64_t *bytes)
{
    const struct wp_lane *rows = &mailbox->lanes[WP__LANE__ROUTINE];
    for (uint32_t index = 0; index < rows->count; index++) {
        const struct wp_row *row = wp_lane_row(rows, index);
        if (!row->acknowledged && wp_row_is_status(machine, row)) {
            *messages -= MIN(*messages, 1);
            *bytes -= MIN(*bytes, row->size);
        }
    }
}

static bool has_room(const struct wp_machine_limits *limits, uint64_t messages, uint64_t bytes, uint64_t size)
{
    return messages < limits->mailbox_messages_max && bytes + size <= limits->mailbox_bytes_max;
}

int wp_mailbox_room(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, uint64_t size)
{
    wp_mailbox_touch(machine, mailbox);
    const struct wp_lane *rows = &mailbox->lanes[lane];
    uint64_t messages, bytes;
    wp_mailbox_backlog(mailbox, &messages, &bytes);
    if (mailbox->history && !has_room(&machine->limits, messages, bytes, size)) {
        history_discount(mailbox, &messages, &bytes);
    }
    if (machine->level >= 6 && !has_room(&machine->limits, messages, bytes, size)) {
        statuses_discount(machine, mailbox, &messages, &bytes);
    }
    bool room = has_room(&machine->limits, messages, bytes, size);
    if (lane == WP__LANE__STAT && machine->level >= 2 && WP_BUG != 74) { /* 74: STAT has no reserve */
        room = room || reserve_has_room(&machine->limits, messages, bytes, size);
    }
    return room && rows->tail + 1 - wp_lane_head(rows) < UINT32_MAX ? WP_OK : WP_E_MAILBOX_FULL;
}

/* Rows kept: messages, or receipts. */
static uint64_t *kept_count(struct wp_machine *machine, uint32_t lane)
{
    return lane == WP__LANE__RECEIPT ? &machine->receipts : &machine->messages;
}

static int record_put(struct wp_machine *machine, const struct wp_mailbox *mailbox, uint32_t lane,
    const struct wp_row *row, uint64_t accepted_ms, struct wp_slice envelope)
{
    struct wp_key key;
    wp_key_position(&key, machine->shard, WP_KEY_MESSAGE, mailbox->number, (uint8_t)lane, row->sequence);
    return wp_machine_put_record(machine, &key, accepted_ms, row->expires_ms, envelope);
}

int wp_mailbox_append(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane,
    struct wp_row *row, uint64_t accepted_ms, struct wp_slice envelope)
{
    struct wp_lane *rows = &mailbox->lanes[lane];
    if (mailbox->exposed_term !=
        machine->entry_term) { /* An earlier leader may have sent all that is there. */
        mailbox->exposed_term = machine->entry_term;
        for (uint32_t i = 0; i < WP_LANE_COUNT && WP_BUG != 145;
            i++) { /* 145: earlier leaders are forgotten */
            mailbox->exposed[i] = mailbox->lanes[i].tail;
        }
    }
    row->sequence = rows->tail + 1;
    int error = wp_lane_append(rows, row);
    if (error) {
        return error;
    }
    rows->tail = row->sequence;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        wp_cursor_appended(&mailbox->devices[i]->cursors[lane], row);
    }
    mailbox->bytes += row->size;
    machine->bytes += row->size;
    ++*kept_count(machine, lane);
    mailbox->dirty_record = true;
    wp_machine_mailbox_dirty(machine, mailbox);
    struct wp_expiry_entry entry = {
        .expires_ms = row->expires_ms,
        .place = mailbox->number << 2 | lane,
        .sequence_low = (uint32_t)row->sequence,
    };
    const struct wp_appended appended = {
        .mailbox = mailbox->number,
        .lane = (Wp__Lane)lane,
        .sequence = row->sequence,
        .accepted_ms = accepted_ms,
        .expires_ms = row->expires_ms,
        .body = row->body,
        .envelope = envelope,
    };
    machine->appended_bytes += envelope.size;
    error = wp_expiry_push(&machine->expiry, &entry);
    error = error ? error : wp_buffer_append(&machine->appended, &appended, sizeof appended);
    if (!error && wp_pack_takes(machine, lane, row)) {
        return wp_pack_add(machine, mailbox, wp_lane_row(rows, rows->count - 1), accepted_ms, envelope);
    }
    if (!error && row->body) {
        error = wp_machine_body_hold(machine, row->body);
    } else if (!error && envelope.size > 0) {
        error = record_put(machine, mailbox, lane, row, accepted_ms, envelope);
    }
    if (!error) {
        error = wp_shared_index_add(machine, mailbox, lane, wp_lane_row(rows, rows->count - 1));
    }
    return error;
}

void wp_mailbox_row_changed(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, uint32_t lane, struct wp_row *row)
{
    if (wp_row_is_packed(lane, row)) {
        wp_pack_row_changed(machine, row);
        return;
    }
    bool was_shared = row->shared != 0;
    if (was_shared) {
        wp_shared_index_remove(machine, row);
    }
    wp_machine_put_index(machine, mailbox, lane, row, was_shared);
}

bool wp_machine_expiry_row(const struct wp_machine *machine, const struct wp_expiry_entry *entry,
    struct wp_mailbox **ret_mailbox, uint32_t *ret_lane, uint32_t *ret_index)
{
    struct wp_mailbox *mailbox = wp_machine_mailbox(machine, entry->place >> 2);
    uint32_t lane_number = entry->place & 3;
    const struct wp_lane *lane = &mailbox->lanes[lane_number];
    if (lane->count == 0) {
        return false;
    }
    uint64_t head = wp_lane_head(lane);
    uint64_t sequence = head + (uint32_t)(entry->sequence_low - (uint32_t)head);
    uint32_t index = wp_lane_find(lane, sequence);
    if (index == WP_ROW_NONE || wp_lane_row(lane, index)->expires_ms != entry->expires_ms) {
        return false;
    }
    *ret_mailbox = mailbox;
    *ret_lane = lane_number;
    *ret_index = index;
    return true;
}

static bool expiry_live(void *context, const struct wp_expiry_entry *entry)
{
    struct wp_mailbox *mailbox;
    uint32_t lane, index;
    return wp_machine_expiry_row(context, entry, &mailbox, &lane, &index);
}

void wp_mailbox_drop(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, uint32_t index)
{
    struct wp_row row = *wp_lane_row(&mailbox->lanes[lane], index);
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        struct wp_device *device = mailbox->devices[i];
        struct wp_cursor *cursor = &device->cursors[lane];
        uint32_t holes = cursor->owed_count;
        wp_cursor_forget(cursor, &row);
        if (cursor->owed_count != holes) {
            wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_CURSOR(lane));
        }
    }
    wp_lane_erase(&mailbox->lanes[lane], index);
    WP_ASSERT(mailbox->bytes >= row.size && machine->bytes >= row.size && *kept_count(machine, lane) > 0);
    mailbox->bytes -= row.size;
    machine->bytes -= row.size;
    --*kept_count(machine, lane);
    mailbox->dirty_record = true;
    wp_machine_mailbox_dirty(machine, mailbox);
    if (row.body) {
        wp_machine_body_release(machine, row.body);
    }
    if (wp_row_is_packed(lane, &row)) {
        wp_pack_release(machine, &row);
    } else if (row.shared) {
        wp_shared_index_remove(machine, &row);
    } else {
        wp_machine_delete_message(machine, mailbox, lane, &row);
    }
    if (machine->expiry.count > 2 * (machine->messages + machine->receipts) + SWEEP_DEAD_MIN) {
        wp_expiry_sweep(&machine->expiry, expiry_live, machine);
    }
}

int wp_mailbox_remove(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, uint32_t index)
{
    struct wp_removal removal = {.mailbox = mailbox->number,
        .lane = (Wp__Lane)lane,
        .sequence = wp_lane_row(&mailbox->lanes[lane], index)->sequence};
    struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
    int error = wp_buffer_append(&machine->removals, &removal, sizeof removal);
    if (!error && row->deferred_ms) {
        error = wp_page_start_later(machine, mailbox, row);
    }
    if (!error) {
        wp_mailbox_drop(machine, mailbox, lane, index);
    }
    return error;
}

static bool mailbox_over(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    uint64_t messages = 0;
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        messages += mailbox->lanes[lane].count;
    }
    return messages > WP_MAILBOX_KEPT_FACTOR * machine->limits.mailbox_messages_max ||
           mailbox->bytes > WP_MAILBOX_KEPT_FACTOR * machine->limits.mailbox_bytes_max;
}

/* First message that somebody has, routine before urgent before stat. Of a history it is the oldest in any lane,
 * or a STAT would stay without the routine message that finishes it. */
static bool delivered_first(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    uint32_t *ret_lane, uint32_t *ret_index)
{
    uint64_t oldest_ms = UINT64_MAX;
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        const struct wp_lane *rows = &mailbox->lanes[lane];
        uint32_t index = 0;
        while (index < rows->count && !wp_lane_row(rows, index)->acknowledged) {
            index++;
        }
        if (index == rows->count || wp_row_time_ms(machine, lane, wp_lane_row(rows, index)) > oldest_ms) {
            continue;
        }
        oldest_ms = wp_row_time_ms(machine, lane, wp_lane_row(rows, index));
        *ret_lane = lane;
        *ret_index = index;
        if (!mailbox->history) {
            return true;
        }
    }
    return oldest_ms != UINT64_MAX;
}

int wp_mailbox_trim(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    uint32_t lane = 0, index = 0;
    while (mailbox_over(machine, mailbox) && delivered_first(machine, mailbox, &lane, &index)) {
        bool is_history = wp_mailbox_row_is_free(mailbox, lane, wp_lane_row(&mailbox->lanes[lane], index));
        int error = wp_mailbox_remove(machine, mailbox, lane, index);
        if (error) {
            return error;
        }
        machine->drops[is_history && mailbox->history ? WP_DROP_HISTORY : WP_DROP_MESSAGE_TRIMMED]++;
    }
    return WP_OK;
}

bool wp_mailbox_row_is_free(const struct wp_mailbox *mailbox, uint32_t lane, const struct wp_row *row)
{
    if (!row->acknowledged && WP_BUG != 39) { /* 39: setting aside deletes */
        return false;
    }
    for (uint32_t i = 0; i < mailbox->device_count && WP_BUG != 33;
        i++) { /* 33: goes with the first device */
        const struct wp_device *device = mailbox->devices[i];
        bool wants = lane != WP__LANE__RECEIPT || wp_device_wants(device, row->receipt_state);
        if (wants && !device->inactive && wp_cursor_owing(&device->cursors[lane], row->sequence) == WP_OWED) {
            return false;
        }
    }
    return true;
}

/* A phone that was unused for a week must still get the page that its owner's unattended desktop has stored,
 * and the receipts that end it. From level 5, only the time to live and the mailbox's limits take those away.
 * With history, the phone gets them anyway. Whether a device is usable must not matter here, because a lock
 * frees no rows, and the sweep after a restart would. */
static bool is_owed_to_person(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, uint32_t lane, const struct wp_row *row)
{
    for (uint32_t i = 0; machine->level >= 5 && !mailbox->history && i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        bool wants = lane != WP__LANE__RECEIPT || wp_device_wants(device, row->receipt_state);
        if (device->inactive && device->enrolled && wants &&
            wp_cursor_owing(&device->cursors[lane], row->sequence) == WP_OWED) {
            return true;
        }
    }
    return false;
}

bool wp_mailbox_drop_if_free(
    struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, uint32_t index)
{
    const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
    if (!wp_mailbox_row_is_free(mailbox, lane, row) || is_owed_to_person(machine, mailbox, lane, row) ||
        (wp_history_keeps(machine, mailbox, lane, row) && !WP_BUG_IS(HISTORY_NOT_KEPT))) {
        return false;
    }
    wp_mailbox_drop(machine, mailbox, lane, index);
    return true;
}

int wp_device_row_settle(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device,
    uint32_t lane, uint64_t sequence)
{
    struct wp_cursor *cursor = &device->cursors[lane];
    uint64_t sent = cursor->sent;
    bool settled;
    WP_TRY(wp_cursor_acknowledge(cursor, &mailbox->lanes[lane], sequence, &settled));
    cursor->sent = sent; /* What waits before it must not go out as a repeat. */
    wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_CURSOR(lane));
    return WP_OK;
}

int wp_mailbox_own_settle(
    struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, struct wp_device *author)
{
    struct wp_lane *rows = &mailbox->lanes[lane];
    struct wp_appended *appended =
        (void *)(machine->appended.data + machine->appended.size - sizeof *appended);
    WP_ASSERT(appended->mailbox == mailbox->number && appended->sequence == rows->tail);
    if (author->cursors[lane].pending > OWN_BACKLOG_MAX) {
        return WP_OK;
    }
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        struct wp_device *device = mailbox->devices[i];
        if (device != author && WP_BUG != 120) { /* 120: it is settled for the other devices too */
            continue;
        }
        WP_TRY(wp_device_row_settle(machine, mailbox, device, lane, rows->tail));
    }
    appended->own = true;
    struct wp_row *row = wp_lane_row(rows, rows->count - 1);
    row->acknowledged = true;
    if (!wp_mailbox_drop_if_free(machine, mailbox, lane, rows->count - 1)) {
        wp_mailbox_row_changed(machine, mailbox, lane, row);
    }
    return WP_OK;
}

void wp_mailbox_sweep(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        for (uint32_t index = 0; index < mailbox->lanes[lane].count;) {
            if (!wp_mailbox_drop_if_free(machine, mailbox, lane, index)) {
                index++;
            }
        }
    }
}

void wp_mailbox_touch(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    if (machine->time_ms < mailbox->inactive_due_ms) {
        return;
    }
    bool turned = false;
    mailbox->inactive_due_ms = UINT64_MAX;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        struct wp_device *device = mailbox->devices[i];
        uint64_t due_ms = device->active_ms + machine->limits.inactive_ms;
        if (device->inactive) {
            continue;
        }
        if (machine->time_ms >= due_ms) {
            device->inactive = true;
            turned = true;
        } else if (due_ms < mailbox->inactive_due_ms) {
            mailbox->inactive_due_ms = due_ms;
        }
    }
    /* After a restart, devices turn inactive once more. A sweep would then drop history that has aged since, on
     * this replica alone. HISTORY_TRIM drops what the devices have let go of. */
    if (turned && !mailbox->history) {
        wp_mailbox_sweep(machine, mailbox);
    }
}

void wp_mailbox_device_active(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    /* Written coarsely: exact times would rewrite the device with every acknowledgement. */
    bool absent = device->inactive || device->warned;
    if (absent || machine->time_ms - device->active_ms >= machine->limits.inactive_ms / 168) {
        device->active_ms = machine->time_ms;
        wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_RECORD);
    }
    device->seen_ms = machine->time_ms;
    device->inactive = false;
    device->warned = false;
    uint64_t due_ms = device->active_ms + machine->limits.inactive_ms;
    if (due_ms < mailbox->inactive_due_ms) {
        mailbox->inactive_due_ms = due_ms;
    }
}

void wp_mailbox_backlog(const struct wp_mailbox *mailbox, uint64_t *ret_messages, uint64_t *ret_bytes)
{
    uint64_t messages = UINT64_MAX;
    uint64_t bytes = UINT64_MAX;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        uint64_t device_messages = 0;
        uint64_t device_bytes = 0;
        for (uint32_t lane = 0; lane < WP_LANE_COUNT && !device->inactive; lane++) {
            device_messages += device->cursors[lane].pending;
            device_bytes += device->cursors[lane].pending_bytes;
        }
        if (!device->inactive) {
            messages = device_messages < messages ? device_messages : messages;
            bytes = device_bytes < bytes ? device_bytes : bytes;
        }
    }
    if (messages == UINT64_MAX) {
        messages = 0;
        for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
            messages += mailbox->lanes[lane].count;
        }
        bytes = mailbox->bytes;
    }
    *ret_messages = messages;
    *ret_bytes = bytes;
}
