/* What must be true of replicas (invariants of docs/developer/reliability.md): one leader a term, the same entries
 * everywhere, time that never goes back, leases that end, counters within their bounds. Entries and leases
 * are looked at when the product applies and grants them (linked with --wrap). */
#ifndef WP_SIM_REPLICAS_H
#define WP_SIM_REPLICAS_H

#include <stdint.h>

/* A new epoch writes other entries at the indexes that were lost. */
void sim_replicas_forget(void);
/* Every 20 ms. */
void sim_replicas_look(void);
/* Attach epoch of a device after entry *ret_index of its shard, the last one that a living replica has
 * applied. 0: there is no such device, or nobody to ask. */
uint64_t sim_replicas_epoch(const char *user, const char *device, uint64_t *ret_index);
/* Once nobody sends any more: NULL, or which replica is behind or keeps what everybody has. */
const char *sim_replicas_unfinished(void);
/* At the end: replicas that applied as much have the same state. */
void sim_replicas_compare(void);
/* At the end: counts how the run began, by the lowest feature level that its roster has had. */
void sim_replicas_levels_count(void);

#endif
