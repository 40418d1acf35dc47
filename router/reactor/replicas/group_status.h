/* What this reactor knows of the leader and members of any group, whether or not it has a replica of it.
 * `group` and `number` are at most the number of shards. For the reactor's thread only. */
#ifndef WP_ROUTER_REACTOR_GROUP_STATUS_H
#define WP_ROUTER_REACTOR_GROUP_STATUS_H

#include "cluster/meta/plan.h"
#include "router/reactor/replicas/report_table.h"

/* Returns the fresh report of the group's leader with the highest term, or NULL. */
const struct group_report *wp_group_leader_report(const struct wp_reactor *reactor, uint32_t group);
/* Fills in the group's leader, and the reachability and lag of each member. */
void wp_reactor_overview_group(struct wp_reactor *reactor, uint32_t number, struct wp_overview_group *group);
/* Fills in the newest committed membership of a group that is led here or reported by its leader. */
void wp_reactor_plan_group(struct wp_reactor *reactor, uint32_t group, struct wp_plan_group *out);

#endif
