/* The bodies of deliveries in the lane of the receipts: one receipt, or a batch. Private to dispatch.
 *
 * A batch is only a framing. Each of its receipts is open, acknowledged and resumed under its own position,
 * so an acknowledgement can never cover a receipt that the device was not sent. Only the last one counts
 * against the window. */
#ifndef WP_ROUTER_DELIVERY_RECEIPTS_H
#define WP_ROUTER_DELIVERY_RECEIPTS_H

#include "proto/receipt_batch.h"
#include "router/delivery/dispatch_state.h"

struct wp_receipts {
    struct wp_body body; /* Borrowed until the next call. */
    uint32_t count;      /* With more than 1, the body is a ReceiptBatch. */
    uint64_t sequences[WP_RECEIPT_BATCH_MAX];
};

/* Packs the pending receipt `first`. With `batch`, a DELIVERED one takes along those that directly follow it.
 * WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_receipts_pack(struct wp_dispatch *dispatch, const struct attachment *at, uint64_t first,
    bool batch, struct wp_receipts *ret_receipts);

#endif
