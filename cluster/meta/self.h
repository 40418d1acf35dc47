/* Which node of the cluster this router is, found at its start from what its disk has. */
#ifndef WP_ROUTER_SELF_H
#define WP_ROUTER_SELF_H

#include "cluster/meta/roster.h"
#include "storage/store.h"

/* Raft id of the replica that the store has of a group, 0 = none; *ret_written: something of the group is
 * there. */
uint64_t wp_replica_stored(struct wp_store *store, uint32_t group, bool *ret_written);

/* This router's number; 0: it never joined. WP_E_DENIED: it was removed from the cluster.
 *
 * A crash may take the roster back to before this router was added, but not its replicas. So their raft ids
 * tell the number then: who had none would begin them anew, and forget what they voted for and acknowledged.
 */
int wp_self_find(
    struct wp_store *store, const struct wp_roster *roster, const char *own_key, uint32_t *ret_self);

#endif
