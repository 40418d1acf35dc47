/* The service that keeps a router's list of bridges (cluster/meta/bridges.h) on reactor 0. */
#ifndef WP_ROUTER_REACTOR_BRIDGES_H
#define WP_ROUTER_REACTOR_BRIDGES_H

#include "cluster/meta/bridges.h"
#include "router/reactor/shard.h"

/* Adds the bridges of a shard that is led here. */
void wp_shard_bridges_collect(const struct shard *shard, struct wp_bridges *bridges);
/* Takes the bridges in another router's report. */
void wp_reactor_bridges_take(struct wp_reactor *reactor, const Wp__NodeState *state);
/* The list is empty except on reactor 0. */
const struct wp_bridges *wp_reactor_bridges(const struct wp_reactor *reactor);

#endif
