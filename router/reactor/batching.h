/* Proposes the entries that shard.c has filled. For the reactor's thread only. */
#ifndef WP_ROUTER_REACTOR_BATCHING_H
#define WP_ROUTER_REACTOR_BATCHING_H

#include "router/reactor/shard.h"

/* Proposes what is due. With `along`, another shard has proposed in this turn, and what could wait shares its
 * sync and its round trip. Returns whether something left that others may join without delaying an urgent
 * entry. An error of the group fails the reactor. */
bool wp_shard_propose(struct shard *shard, bool along);
/* Whether the open entry is held back for batching: one of this reactor left a moment ago, or enough of the
 * shard are in flight. */
bool wp_shard_gathers(const struct shard *shard);

#endif
