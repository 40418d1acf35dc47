/* The operator who changes the cluster while it works: routers are added, drained, revived, removed and
 * replaced, shards are moved, each as `wardpostctl` asks for it (router/roster_change.h). Two plans at a time
 * at most. */
#ifndef WP_SIM_OPERATOR_H
#define WP_SIM_OPERATOR_H

#include <stdbool.h>

#include "tests/sim/cluster.h"

/* Begins one more plan, if there is something to do. */
void sim_operator_plan(void);
/* Begins a plan that adds a router. Fewer than two plans must be under way. */
void sim_operator_add(void);
/* Raises the cluster's feature level after this time. */
void sim_operator_upgrade(uint64_t after_us);
/* Every plan came to its end. */
bool sim_operator_done(void);
/* The newest that a living router has; NULL: none is there. */
const struct wp_roster *sim_roster_newest(void);
/* NULL, or what is not as the roster wants it, as the leader of the meta group sees it. */
const char *sim_cluster_lacks(void);
/* Whether a disk may be lost now: one at a time, so that a majority keeps what it acknowledged. */
bool sim_cluster_spares_disk(void);
/* The router's disk is gone for good, or emptied: until the cluster knows, it is not whole. */
void sim_router_forgets(struct sim_router *router);

#endif
