/* A shard's table of ring targets: one record for each channel of an address that has one. It belongs to the
 * state machine's thread. What a read returns is borrowed until that record changes. */
#ifndef WP_ROUTER_STATE_RING_TABLE_H
#define WP_ROUTER_STATE_RING_TABLE_H

#include "proto/ring.h"
#include "router/state/machine.h"

/* Returns NULL if there is none, or no such channel. */
const Wp__RecordRing *wp_machine_ring(
    const struct wp_machine *machine, const char *address, Wp__RingChannel channel);
bool wp_machine_has_rings(const struct wp_machine *machine);
/* Iterates over all records in an order that is not replicated, from a *cursor of 0. NULL ends it. */
const Wp__RecordRing *wp_machine_ring_next(const struct wp_machine *machine, uint32_t *cursor);

void wp_rings_init(struct wp_machine *machine);
void wp_rings_fini(struct wp_machine *machine);

/* The following are for apply. They return WP_OK or WP_E_NOMEM. */

/* Stores a copy, which may borrow from the record that it replaces. One without a target and without a claim
 * is deleted. */
[[nodiscard]] int wp_ring_store(struct wp_machine *machine, const Wp__RecordRing *ring);
/* Sets a valid target, or removes it if it is empty. A ring to the former target is stopped. */
[[nodiscard]] int wp_ring_target_set(
    struct wp_machine *machine, const char *address, Wp__RingChannel channel, const char *target);
/* Removes the targets of a user who leaves, or of a team or role that is removed. */
[[nodiscard]] int wp_ring_targets_clear(
    struct wp_machine *machine, enum wp_address_kind kind, const char *name);

#endif
