/* Who should lead: hand-over before a planned stop, with a wrong clock or a disk that takes nothing, and to
 * the router that should lead. Shared by router/reactor*.c only; the reactor's thread. */
#ifndef WP_ROUTER_REACTOR_LEAD_H
#define WP_ROUTER_REACTOR_LEAD_H

#include "router/reactor/replicas/report.h"

/* Every tick. */
void wp_leads_tick(struct wp_reactor *reactor);
/* Whether nothing is led here that another node could lead: what a clean stop waits for. */
bool wp_leads_handed_over(struct wp_reactor *reactor);
/* Whether leadership may be offered to the node: it takes some, and is connected to all that we are connected
 * to. Who reaches fewer routers may win no election, or would shut some out. */
bool wp_leads_offer(const struct wp_reactor *reactor, uint32_t node);
/* The connection to `node` broke: elections of the shards that it led begin at once. */
void wp_leads_lost(struct wp_reactor *reactor, const struct router_link *router);

#endif
