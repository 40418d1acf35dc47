/* Reads and writes a RecordPack in place, so that a reader of one message does not copy the others. Pure. */
#ifndef WP_ROUTER_STATE_TABLES_PACK_FORMAT_H
#define WP_ROUTER_STATE_TABLES_PACK_FORMAT_H

#include "base/buffer.h"
#include "base/bytes.h"

/* A PackItem. Its slices are borrowed. */
struct wp_pack_item {
    uint64_t mailbox;
    uint64_t sequence;
    uint64_t accepted_ms;
    uint64_t expires_ms;
    struct wp_slice envelope;
    struct wp_slice deferred;
};

/* Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_pack_item_append(struct wp_buffer *pack, const struct wp_pack_item *item);
/* Returns WP_OK, WP_E_NOT_FOUND or WP_E_CORRUPT. */
[[nodiscard]] int wp_pack_item_find(
    struct wp_slice pack, uint64_t mailbox, uint64_t sequence, struct wp_pack_item *ret_item);

#endif
