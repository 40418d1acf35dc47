/* Who should lead: hand-over before a planned stop, with a wrong clock or a disk that takes nothing, and to
 * the router that should lead. Shared by router/reactor*.c only; the reactor's thread. */
#ifndef WP_ROUTER_REACTOR_LEAD_H
#define WP_ROUTER_REACTOR_LEAD_H

#include "router/reactor/replicas/report_table.h"

/* The `leading` hook, which the meta group needs too. */
void wp_leads_changed(struct shard *shard, bool leading);
/* The Raft id to which the operator moved the shard from here, while that replica leads; else 0. */
uint64_t wp_leads_placed_to(const struct shard *shard);
/* The operator put the leadership here: it stays even if another replica is preferred. */
void wp_leads_pin(struct shard *shard);
/* Whether leadership may be offered to the node: it takes some, and is connected to all that we are connected
 * to. Who reaches fewer routers may win no election, or would shut some out. */
bool wp_leads_offer(const struct wp_reactor *reactor, uint32_t node);

#endif
