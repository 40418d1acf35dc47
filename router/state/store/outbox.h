/* Which shard holds a name, and the replicated queues of items for the other shards. It belongs to the state
 * machine's thread. */
#ifndef WP_ROUTER_STATE_STORE_OUTBOX_H
#define WP_ROUTER_STATE_STORE_OUTBOX_H

#include "router/state/machine_inner.h"

/* Shard of a user or team. */
uint32_t wp_machine_shard_of(const struct wp_machine *machine, struct wp_slice name);
static inline uint32_t wp_machine_home_of(const struct wp_machine *machine, struct wp_address address)
{
    return wp_machine_shard_of(machine, wp_text_slice(address.name));
}
uint64_t wp_machine_outbox_bytes_max(const struct wp_machine *machine);
/* Adds an item. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_machine_outbox_add(
    struct wp_machine *machine, uint32_t destination, struct wp_slice packed, uint32_t receipts);
/* Fields of OutboxItem that hold receipts, and the field of OutboxReceipt that lists further persons. */
enum { WP_ITEM_RECEIPTS = 2, WP_ITEM_RECEIPTS_4 = 7, WP_RECEIPT_OTHERS = 4 };
/* Fields of OutboxItem that hold a signal. */
enum wp_item_field {
    WP_ITEM_SIGNAL = 3,
    WP_ITEM_SIGNAL_3 = 4,
    WP_ITEM_STAFF = 5,
    WP_ITEM_SIGNAL_4 = 6,
    WP_ITEM_SIGNAL_5 = 8,
    WP_ITEM_SIGNAL_6 = 9
};
/* The field for a TraceSignal, which makes the destination wait until it has this shard's feature level. */
enum wp_item_field wp_machine_signal_field(const struct wp_machine *machine);
/* Adds an item with one such field, unless the outbox is far over its bound. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_machine_outbox_signal(struct wp_machine *machine, uint32_t destination,
    enum wp_item_field field, const ProtobufCMessage *signal);
/* The same whatever the outbox's size, for a signal that is rare and that nothing repeats. */
[[nodiscard]] int wp_machine_outbox_signal_force(struct wp_machine *machine, uint32_t destination,
    enum wp_item_field field, const ProtobufCMessage *signal);
/* Calls `each` once for every shard that has any of these users, with those users in their order. Returns its
 * first error, or WP_E_NOMEM. */
[[nodiscard]] int wp_machine_by_shard(struct wp_machine *machine, char *const *users, size_t count,
    int (*each)(struct wp_machine *machine, const void *context, uint32_t shard, char **users, size_t count),
    const void *context);
/* The destination has everything up to `watermark`, which must be above the previous one. */
void wp_machine_outbox_advance(struct wp_machine *machine, uint32_t destination, uint64_t watermark);
/* This shard has applied the items of `source` up to `sequence`. */
void wp_machine_outbox_taken_set(
    struct wp_machine *machine, struct wp_outbox_peer *source, uint64_t sequence);
/* Writes RecordOutbox and RecordWatermark of what changed. */
void wp_machine_outbox_flush(struct wp_machine *machine);

#endif
