/* Frames that arrive from other routers. `payload` is borrowed. A frame that is malformed or not allowed is
 * counted and dropped. For the reactor's thread only. */
#ifndef WP_ROUTER_REACTOR_ROUTER_FRAMES_H
#define WP_ROUTER_REACTOR_ROUTER_FRAMES_H

#include "router/reactor/router.h"

/* A request, on a link that the other router made. */
void wp_router_frame(
    struct wp_reactor *reactor, struct peer *peer, enum wp_frame_type type, struct wp_slice payload);
/* An answer, on one of our links. */
void wp_router_answer(
    struct wp_reactor *reactor, struct router_link *router, enum wp_frame_type type, struct wp_slice payload);

#endif
