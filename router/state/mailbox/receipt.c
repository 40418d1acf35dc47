/* How messages end and who is told: receipts.
 *
 * 1. A message ends once: at the first acknowledgement of a device, or by its expiry when there was none, or
 * by the refusal of a member's copy. Each makes one receipt, at the shard of the person.
 * 2. What ended in an entry is gathered and brought on its way at the end of the entry: to the senders of
 * this shard at once, to every other shard as one item of the outbox.
 * 3. A receipt has no record of its own: its index row says everything.
 * 4. No device shows a quiet message as sent. From feature level 3, its sender hears only that it failed.
 * 5. From feature level 4, the deliveries of one team message in an entry travel as one receipt that lists the
 * members. A delivery may thereby overtake that of another message, but never any other end. */
#include "router/state/machine_inner.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/try.h"
#include "proto/wire.h"
#include "router/state/directory/history.h"
#include "router/state/intake/intake.h"
#include "router/state/store/outbox.h"
#include "router/state/directory/users.h"
#include "router/state/traces/traces.h"

#define ITEM_RECEIPTS_MAX 1024u /* a larger entry makes several items, so that each fits into a frame */
#define SPARED_MAX 1024u        /* bounds the work of displacing one receipt */
#define RECEIPT_SIZE_MAX (10u + 2u * (2u + WP_NAME_SIZE_MAX) + 18u + 3u * WP_WIRE_FIELD_SIZE_MAX)

#define OTHERS_MAX (WP_SHARED_INDEX_ROWS_MAX - 1)

static struct wp_ended_other *other_at(const struct wp_machine *machine, uint32_t place)
{
    return (struct wp_ended_other *)(void *)machine->ended_others.data + place;
}

static uint32_t ended_count(const struct wp_machine *machine)
{
    return (uint32_t)(machine->ended.size / sizeof(struct wp_ended));
}

/* The copies of a message to a team end one after the other. */
static uint32_t sender_shard(const struct wp_machine *machine, struct wp_slice sender)
{
    const struct wp_ended *ended = (const struct wp_ended *)(const void *)machine->ended.data;
    size_t count = machine->ended.size / sizeof *ended;
    return count > 0 && wp_slice_equal(ended[count - 1].sender, sender)
               ? ended[count - 1].destination
               : wp_machine_shard_of(machine, sender);
}

int wp_machine_ended(struct wp_machine *machine, struct wp_slice sender, const uint8_t *id,
    struct wp_slice person, Wp__ReceiptState state, int error)
{
    if (sender.size == 0) {
        return WP_OK;
    }
    struct wp_ended ended = {
        .destination = sender_shard(machine, sender),
        .ordinal = (uint32_t)(machine->ended.size / sizeof ended),
        .sender = sender,
        .person = person,
        .state = (uint8_t)state,
        .error = (int16_t)error,
        .time_ms = machine->time_ms,
    };
    if (id) {
        memcpy(ended.id, id, WP_UUID_SIZE);
    }
    if (state != WP__RECEIPT_STATE__DELIVERED) {
        machine->deliveries_from = ended.ordinal;
    }
    if ((state == WP__RECEIPT_STATE__REFUSED || state == WP__RECEIPT_STATE__EXPIRED) &&
        wp_stat_undelivered(machine, sender, ended.id, person, error)) {
        return WP_E_NOMEM;
    }
    return wp_buffer_append(&machine->ended, &ended, sizeof ended);
}

int wp_machine_page_accepted(struct wp_machine *machine, struct wp_slice sender, const uint8_t *id,
    struct wp_slice person, struct wp_slice ledger_entry)
{
    int error = wp_machine_ended(machine, sender, id, person, WP__RECEIPT_STATE__PAGE_ACCEPTED, WP_OK);
    if (!error) {
        struct wp_ended *end = (void *)(machine->ended.data + machine->ended.size);
        end[-1].ledger_entry = ledger_entry;
    }
    return error;
}

bool wp_row_unreported(const struct wp_machine *machine, const struct wp_row *row, Wp__ReceiptState state)
{
    return machine->level >= 3 && row->quiet && row->subject < WP_ROW_SUBJECT_CORRECTION &&
           (state == WP__RECEIPT_STATE__DELIVERED || state == WP__RECEIPT_STATE__QUEUED);
}

/* Adds the member to an earlier delivery of the same message in this entry, if there is one. */
static int copy_delivered(struct wp_machine *machine, const struct wp_row *row, struct wp_slice person)
{
    struct wp_slice sender = wp_intern_name(&machine->intern, row->sender);
    uint32_t *open = &machine->deliveries_open[XXH3_64bits(row->id, WP_UUID_SIZE) % WP_DELIVERIES_OPEN_MAX];
    struct wp_ended *first = NULL;
    if (*open > machine->deliveries_from) {
        first = (struct wp_ended *)(void *)machine->ended.data + *open - 1;
    }
    if (!first || first->other_count == OTHERS_MAX || memcmp(first->id, row->id, WP_UUID_SIZE) != 0 ||
        !wp_slice_equal(first->sender, sender)) {
        WP_TRY(wp_machine_ended(machine, sender, row->id, person, WP__RECEIPT_STATE__DELIVERED, WP_OK));
        *open = ended_count(machine);
        return WP_OK;
    }
    uint32_t place = (uint32_t)(machine->ended_others.size / sizeof(struct wp_ended_other));
    WP_TRY(wp_buffer_append(&machine->ended_others, &(struct wp_ended_other){.person = person}, sizeof(struct wp_ended_other)));
    if (first->other_count++ == 0) {
        first->first_other = place;
    } else {
        other_at(machine, first->last_other)->next = place;
    }
    first->last_other = place;
    return WP_OK;
}

int wp_machine_row_ended(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_row *row, Wp__ReceiptState state)
{
    if (row->receipt_state) {
        return WP_OK; /* it has ended already, and was kept as a notice */
    }
    if (wp_row_unreported(machine, row, state)) {
        return WP_OK;
    }
    if (machine->level >= 4 && row->body && row->sender && state == WP__RECEIPT_STATE__DELIVERED) {
        return copy_delivered(machine, row, wp_slice(mailbox->user, mailbox->user_size));
    }
    return wp_machine_ended(machine, wp_intern_name(&machine->intern, row->sender), row->id,
        wp_slice(mailbox->user, mailbox->user_size), state, WP_OK);
}

static bool receipts_wanted(const struct wp_mailbox *mailbox, uint32_t state)
{
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        if (wp_device_wants(mailbox->devices[i], state)) {
            return true;
        }
    }
    return false;
}

/* The receipt that gives way in a full lane. Without a failure or a notice, a sender would go on reading
 * "sent" and would not send again. So from feature level 3, those that no device has had go last. A group's
 * notices do not: any member can cause many, and devices also list their groups. A notice that is history may
 * be all that tells the next device that a page has ended. */
static uint32_t displaced_find(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    const struct wp_lane *rows = &mailbox->lanes[WP__LANE__RECEIPT];
    for (uint32_t i = 0; machine->level >= 3 && i < rows->count && i <= SPARED_MAX; i++) {
        const struct wp_row *row = wp_lane_row(rows, i);
        bool is_needed = !row->acknowledged || (wp_receipt_is_notice(row->receipt_state) &&
                                                   wp_history_keeps(machine, mailbox, WP__LANE__RECEIPT, row));
        if (!is_needed || row->receipt_state == WP__RECEIPT_STATE__DELIVERED ||
            row->receipt_state == WP__RECEIPT_STATE__GROUP || row->receipt_state == WP__RECEIPT_STATE__PRESENCE) {
            return i;
        }
    }
    return 0;
}

int wp_machine_receipt_append(struct wp_machine *machine, const struct wp_ended *ended)
{
    int failure = wp_ledger_take(machine, ended);
    if (failure || ended->state == WP__RECEIPT_STATE__PAGE_ACCEPTED ||
        ended->state == WP__RECEIPT_STATE__PAGE_READ || ended->state == WP__RECEIPT_STATE__PAGE_LOST) {
        return failure;
    }
    struct wp_mailbox *mailbox = wp_machine_user(machine, ended->sender);
    if (!mailbox || !(receipts_wanted(mailbox, ended->state) || wp_history_is_on(machine, mailbox))) {
        return WP_OK;
    }
    if (ended->state != WP__RECEIPT_STATE__IDLE &&
        wp_mailbox_holder_check(mailbox, wp_machine_id_time_ms(machine, ended->id))) {
        return WP_OK; /* an earlier holder of the name sent the message */
    }
    wp_mailbox_touch(machine, mailbox);
    while (mailbox->lanes[WP__LANE__RECEIPT].count >= WP_RECEIPTS_MAX) {
        uint32_t index = displaced_find(machine, mailbox);
        bool taken = wp_lane_row(&mailbox->lanes[WP__LANE__RECEIPT], index)->acknowledged;
        machine->drops[WP_DROP_RECEIPT_DISPLACED] += !taken;
        int error = wp_mailbox_remove(machine, mailbox, WP__LANE__RECEIPT, index);
        if (error) {
            return error;
        }
    }
    struct wp_row row = {
        .expires_ms = ended->time_ms + WP_RECEIPT_LIFE_MS,
        .sender = wp_intern_get(&machine->intern, ended->person),
        .receipt_state = ended->state,
        .receipt_error = ended->error,
    };
    memcpy(row.id, ended->id, WP_UUID_SIZE);
    return row.sender ? wp_mailbox_append(
                            machine, mailbox, WP__LANE__RECEIPT, &row, ended->time_ms, wp_slice(NULL, 0))
                      : WP_E_NOMEM;
}

/* --- the end of an entry -----------------------------------------------------------------------------------
 */

static int ended_compare(const void *a, const void *b)
{
    const struct wp_ended *x = a;
    const struct wp_ended *y = b;
    if (x->destination != y->destination) {
        return x->destination < y->destination ? -1 : 1;
    }
    return x->ordinal < y->ordinal ? -1 : 1;
}

/* OutboxReceipt as field 1. */
static uint8_t *receipt_put(const struct wp_machine *machine, uint8_t *p, const struct wp_ended *ended)
{
    uint8_t inner[RECEIPT_SIZE_MAX];
    uint8_t *q = wp_wire_put_slice(inner, 1, wp_slice(ended->id, WP_UUID_SIZE));
    q = wp_wire_put_slice(q, 2, ended->person);
    q = wp_wire_put_u64(q, 3, ended->state);
    q = wp_wire_put_i32(q, 4, ended->error);
    q = wp_wire_put_u64(q, 5, ended->time_ms);
    uint8_t outer[2 * RECEIPT_SIZE_MAX + OTHERS_MAX * (2 + WP_NAME_SIZE_MAX)];
    uint8_t *o = wp_wire_put_slice(outer, 1, ended->sender);
    o = wp_wire_put_slice(o, 2, wp_slice(inner, (size_t)(q - inner)));
    for (uint32_t i = 0, place = ended->first_other; i < ended->other_count; i++) {
        o = wp_wire_put_slice(o, WP_RECEIPT_OTHERS, other_at(machine, place)->person);
        place = other_at(machine, place)->next;
    }
    if (ended->ledger_entry.size > 0) {
        o = wp_wire_put_bytes_head(o, 3, ended->ledger_entry.size);
        p = wp_wire_put_bytes_head(p, 1, (size_t)(o - outer) + ended->ledger_entry.size);
        memcpy(p, outer, (size_t)(o - outer));
        memcpy(p + (o - outer), ended->ledger_entry.data, ended->ledger_entry.size);
        return p + (o - outer) + ended->ledger_entry.size;
    }
    return wp_wire_put_slice(p, 1, wp_slice(outer, (size_t)(o - outer)));
}

/* `receipts` counts the other members too. */
static int receipts_send(
    struct wp_machine *machine, const struct wp_ended *ended, uint32_t count, uint32_t receipts)
{
    if (machine->outbox.bytes > WP_OUTBOX_KEPT_FACTOR * wp_machine_outbox_bytes_max(machine)) {
        machine->drops[WP_DROP_RECEIPT_OUTBOX] += receipts;
        return WP_OK;
    }
    size_t size_max = (size_t)count * (2 * RECEIPT_SIZE_MAX + WP_WIRE_FIELD_SIZE_MAX);
    for (uint32_t i = 0; i < count; i++) {
        size_max += ended[i].ledger_entry.size + ended[i].other_count * (2 + WP_NAME_SIZE_MAX);
    }
    struct wp_buffer *item = &machine->item;
    item->size = 0;
    if (!wp_buffer_reserve(item, WP_WIRE_FIELD_SIZE_MAX + size_max)) {
        return WP_E_NOMEM;
    }
    uint8_t *body = item->data + WP_WIRE_FIELD_SIZE_MAX;
    uint8_t *end = body;
    for (uint32_t i = 0; i < count; i++) {
        end = receipt_put(machine, end, &ended[i]);
    }
    /* The head goes right before what it measures. */
    uint8_t head[WP_WIRE_FIELD_SIZE_MAX];
    size_t body_size = (size_t)(end - body);
    uint32_t field = receipts > count ? WP_ITEM_RECEIPTS_4 : WP_ITEM_RECEIPTS;
    size_t head_size = (size_t)(wp_wire_put_bytes_head(head, field, body_size) - head);
    memcpy(body - head_size, head, head_size);
    return wp_machine_outbox_add(
        machine, ended->destination, wp_slice(body - head_size, head_size + body_size), receipts);
}

static int receipts_take(struct wp_machine *machine, const struct wp_ended *ended, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct wp_ended one = ended[i];
        WP_TRY(wp_machine_receipt_append(machine, &one));
        for (uint32_t k = 0, place = one.first_other; k < one.other_count; k++) {
            one.person = other_at(machine, place)->person;
            WP_TRY(wp_machine_receipt_append(machine, &one));
            place = other_at(machine, place)->next;
        }
    }
    return WP_OK;
}

int wp_machine_ended_close(struct wp_machine *machine)
{
    struct wp_ended *ended = (struct wp_ended *)(void *)machine->ended.data;
    uint32_t count = (uint32_t)(machine->ended.size / sizeof *ended);
    int error = WP_OK;
    uint32_t sorted = 1;
    while (sorted < count && ended[sorted - 1].destination <= ended[sorted].destination) {
        sorted++;
    }
    if (sorted < count) {
        qsort(ended, count, sizeof *ended, ended_compare);
    }
    for (uint32_t from = 0, to; from < count && !error; from = to) {
        uint32_t receipts = 0;
        for (to = from; to < count && ended[to].destination == ended[from].destination &&
                        receipts + 1 + ended[to].other_count <= ITEM_RECEIPTS_MAX; to++) {
            receipts += 1 + ended[to].other_count;
        }
        error = ended[from].destination == machine->shard
                    ? receipts_take(machine, &ended[from], to - from)
                    : receipts_send(machine, &ended[from], to - from, receipts);
    }
    if (count > 0) {
        memset(machine->deliveries_open, 0, sizeof machine->deliveries_open);
    }
    machine->ended.size = machine->ended_others.size = 0;
    machine->deliveries_from = 0;
    return error;
}

int wp_machine_receipt(
    const struct wp_machine *machine, uint64_t mailbox, uint64_t sequence, struct wp_receipt_view *ret_view)
{
    const struct wp_mailbox *box = wp_machine_mailbox(machine, mailbox);
    const struct wp_lane *rows = box ? &box->lanes[WP__LANE__RECEIPT] : NULL;
    uint32_t index = rows ? wp_lane_find(rows, sequence) : WP_ROW_NONE;
    if (index == WP_ROW_NONE) {
        return WP_E_NOT_FOUND;
    }
    const struct wp_row *row = wp_lane_row(rows, index);
    *ret_view = (struct wp_receipt_view){
        .person = (const char *)wp_intern_name(&machine->intern, row->sender).data,
        .state = (Wp__ReceiptState)row->receipt_state,
        .error = row->receipt_error,
        .time_ms = row->expires_ms - WP_RECEIPT_LIFE_MS,
        .expires_ms = row->expires_ms,
    };
    memcpy(ret_view->id, row->id, sizeof ret_view->id);
    return WP_OK;
}
