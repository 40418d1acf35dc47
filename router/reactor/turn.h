/* The end of a loop turn. For the reactor's thread only. */
#ifndef WP_ROUTER_REACTOR_TURN_H
#define WP_ROUTER_REACTOR_TURN_H

#include "router/reactor/shard.h"

/* Proposes and sends what is pending. Call it at the end of a callback that the reactor did not make itself,
 * such as the completion of a worker's job. Does nothing once the reactor has failed or is closing. */
void wp_reactor_settle(struct wp_reactor *reactor);

#endif
