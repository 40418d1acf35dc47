/* The life of the replica in a slot (struct shard). For the reactor's thread only, except wp_shard_limits. */
#ifndef WP_ROUTER_REACTOR_SLOT_H
#define WP_ROUTER_REACTOR_SLOT_H

#include "router/reactor/shard.h"

/* Loads the slot's data as Raft id `replica` without starting it. `bootstrap` is the membership of a new
 * group; with NULL the replica waits to be added. Returns WP_OK, WP_E_NOMEM or an error of the store. */
[[nodiscard]] int wp_shard_open(struct shard *shard, uint64_t replica, const struct wp_membership *bootstrap);
/* Before a replica is closed: refuses every waiter and disconnects every device. */
void wp_shard_evict(struct shard *shard);
/* Frees the replica, once all of its writes have completed. The slot stays. */
void wp_shard_shut(struct shard *shard);
/* The limits with which a shard's state machine starts. */
struct wp_machine_limits wp_shard_limits(const struct wp_reactor *reactor);

#endif
