/* The format of a state batch: its operations, one after the other in a buffer. behind.c writes and commits a
 * batch, and batch_digest.c hashes it. Private to storage/. */
#ifndef WP_STORAGE_BATCH_H
#define WP_STORAGE_BATCH_H

#include <string.h>

#include "storage/store.h"

enum operation { PUT, INSERT, DELETE, DELETE_RANGE, DELETE_RUN };

/* An operation of a batch; key and value follow. */
struct operation_head {
    uint32_t value_size; /* DELETE_RANGE: of the end; DELETE_RUN: of the count */
    uint16_t key_size;
    uint8_t operation;
    uint8_t reserved;
};

struct wp_state_batch {
    struct wp_store *store;
    struct wp_buffer operations;
    uint64_t key_count; /* How many keys the operations name, with repeats. A range counts as one. */
    bool incomplete;    /* An operation is missing for lack of memory. */
};

/* Reads the operation at offset `*at`, and moves past it. Returns false at the end of the batch. */
static inline bool operation_next(const struct wp_state_batch *batch, size_t *at,
    struct operation_head *ret_head, struct wp_slice *ret_key, struct wp_slice *ret_value)
{
    if (*at == batch->operations.size) {
        return false;
    }
    const uint8_t *p = batch->operations.data + *at;
    memcpy(ret_head, p, sizeof *ret_head);
    *ret_key = wp_slice(p + sizeof *ret_head, ret_head->key_size);
    *ret_value = wp_slice(ret_key->data + ret_key->size, ret_head->value_size);
    *at += sizeof *ret_head + ret_key->size + ret_value->size;
    return true;
}

#endif
