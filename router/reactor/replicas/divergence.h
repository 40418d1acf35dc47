/* Detects replicas that make different writes from the same log entries
 * (docs/developer/cluster.md, "Comparing replicas"). Nothing here is stored, and a difference is only
 * reported. For the reactor's thread. Each function also takes the meta group's slot. */
#ifndef WP_ROUTER_REACTOR_DIVERGENCE_H
#define WP_ROUTER_REACTOR_DIVERGENCE_H

#include "router/reactor/shard.h"

#define WP_DIVERGENCE_ENTRIES 8192U /* How many of its latest entries a replica can compare. */

/* Records the digest of an applied entry's writes. `level` is the group's feature level after the entry. */
void wp_divergence_record(struct shard *shard, uint32_t level, uint64_t index, uint64_t digest);
/* Forgets all entries, because the replica is closed. */
void wp_divergence_reset(struct shard *shard);

/* Adds the digest of the entries that have not been reported yet, if there are any. */
void wp_divergence_fill(const struct shard *shard, Wp__GroupState *state);
/* Marks all entries of the reactor's replicas as reported. */
void wp_divergence_reported(struct wp_reactor *reactor);
/* Compares the digest that router `node`, of program version `version`, has reported with that of our own
 * replica. */
void wp_divergence_compare(
    struct wp_reactor *reactor, const char *node, const char *version, const Wp__GroupState *state);

#endif
