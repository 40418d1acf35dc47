/* How a new roster takes effect in the reactors of a router. For the reactor's thread only. */
#ifndef WP_ROUTER_REACTOR_ROSTER_UPDATE_H
#define WP_ROUTER_REACTOR_ROSTER_UPDATE_H

#include "router/reactor/shard.h"

/* Makes `roster` this reactor's own, retaining it, and updates policies, links and gateways. Running out of
 * memory fails the reactor. */
void wp_reactor_roster_set(struct wp_reactor *reactor, const struct wp_roster *roster);
/* On reactor 0: gives the roster that the meta group has applied to each reactor that lacks it. */
void wp_reactor_roster_publish(struct shard *meta);

#endif
