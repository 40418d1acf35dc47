/* Reads and writes a packed ReceiptBatch (envelope.proto) in place, one receipt at a time. The router writes
 * it, the gateway checks it and passes it on, and the device reads it. Pure. */
#ifndef WP_PROTO_RECEIPT_BATCH_H
#define WP_PROTO_RECEIPT_BATCH_H

#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"

#define WP_RECEIPT_BATCH_MAX 256U         /* Receipts in one batch. */
#define WP_RECEIPT_BATCH_BYTES_MAX 32768U /* Of its MQTT packet. */

/* The CONNECT's user property that asks for batches, and their topic (docs/developer/protocol.md). */
#define WP_RECEIPT_BATCH_PROPERTY "wp-receipts"
#define WP_RECEIPT_BATCH_VALUE "batches"
#define WP_RECEIPT_BATCH_TOPIC "wp/v1/receipts/delivered"

/* The message `id` was delivered to `person`. The pointers are borrowed. */
struct wp_batched_receipt {
    uint64_t sequence;
    const uint8_t *id; /* WP_UUID_SIZE bytes. */
    struct wp_slice person;
    uint64_t time_ms;
};

/* Appends a receipt, whose person must be a valid name. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_receipt_batch_add(struct wp_buffer *batch, const struct wp_batched_receipt *receipt);

/* Takes the next receipt off the front of `rest`. Returns 1, 0 at the end, or WP_E_MALFORMED. */
[[nodiscard]] int wp_receipt_batch_next(struct wp_slice *rest, struct wp_batched_receipt *ret_receipt);

#endif
