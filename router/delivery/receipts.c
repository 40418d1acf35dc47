/* Packs receipts from the rows of a mailbox. They have no stored body, so none waits for a read. */
#include "router/delivery/receipts.h"

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "proto/schema.h"

static struct wp_receipt_view view_of(
    const struct wp_dispatch *dispatch, const struct attachment *at, uint64_t sequence)
{
    struct wp_receipt_view view;
    int error = dispatch->index.receipt(dispatch->index.context, at->device->mailbox, sequence, &view);
    WP_ASSERT(!error); /* It was pending a moment ago. */
    return view;
}

[[nodiscard]] static int single_pack(struct wp_buffer *out, const struct wp_receipt_view *view)
{
    Wp__Receipt receipt = WP__RECEIPT__INIT;
    receipt.message_id =
        wp_lend_bytes(view->id, view->state == WP__RECEIPT_STATE__IDLE ? 0 : sizeof view->id);
    receipt.person = wp_lend_text(view->person);
    receipt.state = view->state;
    receipt.error = view->error;
    receipt.time_ms = view->time_ms;
    uint8_t *bytes = wp_buffer_reserve(out, wp__receipt__get_packed_size(&receipt));
    if (!bytes) {
        return WP_E_NOMEM;
    }
    out->size += wp__receipt__pack(&receipt, bytes);
    return WP_OK;
}

[[nodiscard]] static int batch_add(
    struct wp_buffer *out, uint64_t sequence, const struct wp_receipt_view *view)
{
    const struct wp_batched_receipt receipt = {
        sequence, view->id, wp_text_slice(view->person), view->time_ms};
    return wp_receipt_batch_add(out, &receipt);
}

/* The receipt that can follow `after` in its batch, or 0. One that this connection has already had ends the
 * batch. A rescan needs no such test: what it has covered lies below the batch's first receipt. */
static uint64_t follower_find(const struct wp_dispatch *dispatch, const struct attachment *at, uint64_t after,
    struct wp_receipt_view *ret_view)
{
    struct wp_pending next;
    if (!dispatch->index.next_pending(dispatch->index.context, at->device->mailbox, at->device->number,
            WP__LANE__RECEIPT, after, dispatch->leader_ms, &next) ||
        wp_positions_have(&at->lanes[WP__LANE__RECEIPT].skip, next.sequence)) {
        return 0;
    }
    *ret_view = view_of(dispatch, at, next.sequence);
    return ret_view->state == WP__RECEIPT_STATE__DELIVERED || WP_BUG_IS(BATCH_TAKES_ANY_RECEIPT)
               ? next.sequence
               : 0;
}

int wp_receipts_pack(struct wp_dispatch *dispatch, const struct attachment *at, uint64_t first, bool batch,
    struct wp_receipts *ret_receipts)
{
    struct wp_buffer *out = &dispatch->receipt;
    struct wp_receipt_view view = view_of(dispatch, at, first), follower;
    bool leads = batch && view.state == WP__RECEIPT_STATE__DELIVERED;
    uint64_t next = leads ? follower_find(dispatch, at, first, &follower) : 0;
    uint32_t count = 0;
    out->size = 0;
    int error = next ? batch_add(out, first, &view) : single_pack(out, &view);
    ret_receipts->sequences[count++] = first;
    while (next && !error) {
        error = batch_add(out, next, &follower);
        ret_receipts->sequences[count++] = next;
        next = count < WP_RECEIPT_BATCH_MAX ? follower_find(dispatch, at, next, &follower) : 0;
    }
    ret_receipts->count = count;
    ret_receipts->body = (struct wp_body){.accepted_ms = view.time_ms,
        .expires_ms = view.expires_ms,
        .envelope = wp_slice(out->data, out->size)};
    return error;
}
