/* Recalled messages in mailboxes.
 *
 * 1. A recall is queued like any message, and also takes the position of the one that it recalls. A device
 *    therefore gets it before the sender's next message, which names the recalled one as its predecessor.
 * 2. A recalled message that no device had acknowledged ends with the receipt `refused`.
 * 3. Cursors are replicated lazily, so they cannot prove that a message was never sent. A leader can, if the
 *    message was queued in its own term and lies above the mailbox's `exposed` position.
 *
 * `exposed` is the highest position of the mailbox that the leader has passed to a gateway. The leader
 * reports a message above it with the command UNDELIVERED. */
#include "router/state/mailbox/recall.h"

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/history.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/traces/traces.h"

/* A message that the entry has taken back, and that no device is known to have had. */
struct wp_recalled {
    const struct wp_mailbox *mailbox;
    uint64_t sequence;
    uint32_t lane;
    uint32_t sender; /* Interned. */
    uint8_t id[WP_UUID_SIZE];
};

static bool row_is(const struct wp_row *row, uint32_t sender, const uint8_t *id)
{
    return row->sender == sender && memcmp(row->id, id, WP_UUID_SIZE) == 0;
}

[[nodiscard]] static int row_end(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_row *row)
{
    return row->acknowledged || row->receipt_state
               ? WP_OK
               : wp_machine_ended(machine, wp_intern_name(&machine->intern, row->sender), row->id,
                     wp_mailbox_key(mailbox), WP__RECEIPT_STATE__REFUSED, WP_E_RECALLED);
}

/* The row keeps its position and expiry, and delivers the recall from now on. */
[[nodiscard]] static int row_overwrite(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane,
    struct wp_row *row, const struct wp_row *recall)
{
    WP_ASSERT(recall->body && row->sender == recall->sender);
    const struct wp_removal cached = {mailbox->number, (Wp__Lane)lane, row->sequence};
    if (wp_buffer_append(&machine->removals, &cached, sizeof cached) ||
        wp_machine_body_hold(machine, recall->body)) {
        return WP_E_NOMEM;
    }
    if (row->deferred_ms) {
        WP_TRY(wp_page_start_later(machine, mailbox, row));
    }
    if (row->body) {
        wp_machine_body_release(machine, row->body);
    } else if (wp_row_is_packed(lane, row)) {
        wp_pack_release(machine, row);
        row->shared = 0;
    } else {
        struct wp_key key;
        wp_key_position(&key, machine->shard, WP_KEY_MESSAGE, mailbox->number, (uint8_t)lane, row->sequence);
        wp_state_delete(machine->batch, wp_key_slice(&key));
    }
    mailbox->bytes = mailbox->bytes - row->size + recall->size;
    machine->bytes = machine->bytes - row->size + recall->size;
    memcpy(row->id, recall->id, WP_UUID_SIZE);
    row->body = recall->body;
    row->size = recall->size;
    row->sealing = recall->sealing;
    row->has_mailbox_part = recall->has_mailbox_part;
    row->quiet = true;
    row->receipt_state = WP__RECEIPT_STATE__RECALLED; /* The recall's own row makes its receipts. */
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        wp_cursor_recount(&mailbox->devices[i]->cursors[lane], &mailbox->lanes[lane]);
    }
    wp_mailbox_row_changed(machine, mailbox, lane, row);
    return WP_OK;
}

[[nodiscard]] static int message_recall(struct wp_machine *machine, struct wp_mailbox *mailbox,
    uint32_t sender, const uint8_t *id, const struct wp_row *queued)
{
    struct wp_recalled recalled = {.mailbox = mailbox, .sender = sender};
    uint32_t rows = 0;
    bool had = false;
    int error = WP_OK;
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        for (uint32_t index = mailbox->lanes[lane].count; index-- > 0 && !error;) {
            struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            if (!row_is(row, sender, id) || row->quiet) {
                continue;
            }
            rows++;
            had = had || row->acknowledged || row->receipt_state;
            recalled.lane = lane;
            recalled.sequence = row->sequence;
            error = row_end(machine, mailbox, row);
            error = error                           ? error
                    : queued && !row->receipt_state ? row_overwrite(machine, mailbox, lane, row, queued)
                                                    : wp_mailbox_remove(machine, mailbox, lane, index);
        }
    }
    memcpy(recalled.id, id, WP_UUID_SIZE);
    return error || had || rows != 1 ? error
                                     : wp_buffer_append(&machine->recalled, &recalled, sizeof recalled);
}

/* `queued` is the recall's own row, or NULL. */
[[nodiscard]] static int messages_recall(struct wp_machine *machine, struct wp_mailbox *mailbox,
    const Wp__Header *header, const struct wp_row *queued)
{
    uint32_t sender = wp_intern_get(&machine->intern, wp_text_slice(header->sender));
    int error = sender ? WP_OK : WP_E_NOMEM;
    for (size_t at = 0; at < header->recalls.len && !error; at += WP_UUID_SIZE) {
        error = message_recall(machine, mailbox, sender, header->recalls.data + at, queued);
    }
    return error;
}

int wp_recall_queue(struct wp_machine *machine, struct wp_mailbox *mailbox, const Wp__Header *header,
    struct wp_row *row, uint64_t accepted_ms, struct wp_slice envelope)
{
    WP_ASSERT(wp_header_recalls(machine->level, header));
    bool shared = row->body != 0;
    /* From feature level 6, a device can ask for a wake-up, because the reader may be acting on the text. */
    row->quiet = header->quiet || header->sealing != WP__SEALING__DEVICE || machine->level < 6;
    int error =
        shared ? WP_OK : wp_machine_body_put(machine, accepted_ms, row->expires_ms, envelope, &row->body);
    error =
        error ? error
              : wp_mailbox_queue(machine, mailbox, header->lane, row, accepted_ms, envelope, header->sealing);
    error = error ? error : messages_recall(machine, mailbox, header, row);
    if (!error && !shared) {
        wp_machine_body_release(machine, row->body);
    }
    return error;
}

int wp_recall_refused(struct wp_machine *machine, struct wp_mailbox *mailbox, const Wp__Header *header)
{
    return wp_header_recalls(machine->level, header) ? messages_recall(machine, mailbox, header, NULL)
                                                     : WP_OK;
}

/* A cancelled or replaced page stays on the devices that have it, and so in the history. */
[[nodiscard]] static int row_settle(
    struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane, uint64_t sequence)
{
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        WP_TRY(wp_device_row_settle(machine, mailbox, mailbox->devices[i], lane, sequence));
    }
    return WP_OK;
}

int wp_recall_rows_remove(struct wp_machine *machine, struct wp_mailbox *mailbox, const char *sender,
    const uint8_t *id, Wp__Lane lane, bool spare_text)
{
    uint32_t interned = wp_intern_get(&machine->intern, wp_text_slice(sender));
    if (!interned) {
        return WP_E_NOMEM;
    }
    const struct wp_lane *rows = &mailbox->lanes[lane];
    for (uint32_t index = rows->count; index-- > 0;) {
        const struct wp_row *row = wp_lane_row(rows, index);
        if (!row_is(row, interned, id) || (spare_text && !row->receipt_state)) {
            continue;
        }
        if (!spare_text && row->acknowledged && wp_history_keeps(machine, mailbox, lane, row)) {
            WP_TRY(row_settle(machine, mailbox, lane, row->sequence));
        } else {
            WP_TRY(row_end(machine, mailbox, row));
            WP_TRY(wp_mailbox_remove(machine, mailbox, lane, index));
        }
    }
    return WP_OK;
}

int wp_recall_texts_remove(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const char *writer, const uint8_t *id)
{
    uint32_t interned = wp_intern_get(&machine->intern, wp_text_slice(writer));
    if (!interned) {
        return WP_E_NOMEM;
    }
    for (uint32_t lane = 0; lane < WP__LANE__STAT; lane++) {
        for (uint32_t index = mailbox->lanes[lane].count; index-- > 0;) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            if (row_is(row, interned, id) && row->for_role && !row->body) {
                WP_TRY(row_end(machine, mailbox, row));
                WP_TRY(wp_mailbox_remove(machine, mailbox, lane, index));
            }
        }
    }
    return WP_OK;
}

void wp_machine_expose(struct wp_machine *machine, uint64_t mailbox, Wp__Lane lane, uint64_t sequence)
{
    struct wp_mailbox *box = lane < WP_LANE_COUNT ? wp_machine_mailbox(machine, mailbox) : NULL;
    if (box && sequence > box->exposed[lane] && !WP_BUG_IS(RACING_DELIVERY_OVERLOOKED)) {
        box->exposed[lane] = sequence;
    }
}

bool wp_machine_undelivered_next(
    const struct wp_machine *machine, uint64_t term, size_t *cursor, Wp__Undelivered *ret_message)
{
    const struct wp_recalled *list = (const void *)machine->recalled.data;
    while (*cursor < machine->recalled.size / sizeof *list) {
        const struct wp_recalled *recalled = &list[(*cursor)++];
        const struct wp_mailbox *mailbox = recalled->mailbox;
        bool unsent = mailbox->exposed_term == term && recalled->sequence > mailbox->exposed[recalled->lane];
        if (unsent) {
            wp__undelivered__init(ret_message);
            ret_message->id = wp_lend_bytes(recalled->id, WP_UUID_SIZE);
            ret_message->sender =
                wp_lend_text((const char *)wp_intern_name(&machine->intern, recalled->sender).data);
            ret_message->person = wp_lend_text(mailbox->user);
            return true;
        }
    }
    return false;
}
