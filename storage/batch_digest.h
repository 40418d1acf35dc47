/* A digest of the net writes of a state batch, by which replicas compare what they made of a log entry. */
#ifndef WP_STORAGE_BATCH_DIGEST_H
#define WP_STORAGE_BATCH_DIGEST_H

#include <stdint.h>

struct wp_state_batch;

/* The digest covers the deleted ranges, and the last write of each key that no later range deletes. The order
 * of the keys does not count, an insert equals a put, and a run equals its single deletes. An empty batch
 * gives 0. The function may change between program versions, so never store a digest. Returns WP_OK or
 * WP_E_NOMEM. */
[[nodiscard]] int wp_state_batch_digest(const struct wp_state_batch *batch, uint64_t *ret_digest);

#endif
