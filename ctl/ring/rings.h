/* Reads the cluster's ring targets. A row is {"address", "call", "text"}, as in docs/reference/admin-api.md.
 * Functions that return an exit status print what is wrong. Single-threaded. */
#ifndef WP_CTL_RING_RINGS_H
#define WP_CTL_RING_RINGS_H

#include "ctl/access/access.h"
#include "proto/ring.h"

/* What warnings say about an address with a target and no device. */
#define CTL_RING_ONLY "is rung for a STAT but cannot read or acknowledge it"

/* Reads all rows as a new object, by address. After a failure it has those of the shards that answered. */
[[nodiscard]] int ctl_rings_get(struct ctl_access *access, json_t **ret_rows);

/* Reads one row as a new reference. Both channels are null for an address without targets. Returns a WP_E_*
 * code, with its sentence in access->text. */
[[nodiscard]] int ctl_ring_get(struct ctl_access *access, const char *address, json_t **ret_row);

/* The target of a channel in a row, which may be NULL. Returns "" if there is none. */
const char *ctl_ring_target_of(const json_t *row, Wp__RingChannel channel);

/* Whether the address has a target. It has none for a caller who may not read them. */
bool ctl_ring_exists(struct ctl_access *access, const char *address);

#endif
