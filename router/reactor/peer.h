/* Gateways and routers that connected to a reactor, and how to reply to them. A peer is referred to by its
 * number, which stays safe to use after the link is gone. For the reactor's thread only. */
#ifndef WP_ROUTER_REACTOR_PEER_H
#define WP_ROUTER_REACTOR_PEER_H

#include <sys/queue.h>

#include "router/reactor/shard.h"

/* What the user pointer of a link points to. */
enum link_kind { LINK_PEER, LINK_ROUTER, LINK_SNAPSHOT };
struct link_user {
    enum link_kind kind;
};

/* A gateway or a router that connected to us. */
struct peer {
    enum link_kind kind; /* first: a link_user */
    bool refusal_logged;
    uint64_t heard_ms;  /* last frame of a router */
    uint64_t forgot_ms; /* since when it shows a directory that forgot; 0 = it does not */
    bool map_due;       /* a gateway whose link did not take what it is to know of leaders */
    uint32_t node;      /* number of a router; 0 = a gateway, or a router that the roster does not know */
    uint32_t number;    /* slot in the low bits, generation above: never reused while anybody may hold it */
    struct wp_link *link;
    STAILQ_HEAD(, held_reply) held;
    uint32_t held_count;
    uint32_t held_leases;
    uint32_t lanes_full;  /* link lanes below this number take no delivery until there is credit again */
    uint32_t first_shard; /* that delivers first then */
    bool first_served;    /* it has done so: another one is next */
};

[[nodiscard]] int wp_peer_open(struct wp_reactor *reactor, struct wp_link *link);
void wp_peer_close(struct wp_reactor *reactor, struct peer *peer);
void wp_peer_free(struct peer *peer);
struct peer *wp_peer_find(struct wp_reactor *reactor, uint32_t number);
/* Sends a reply on the control lane, or holds it until the link takes it. `credit` bytes go back when it
 * left. A link that is gone gets nothing: its soft state is gone too. */
void wp_peer_reply(struct wp_reactor *reactor, uint32_t peer, enum wp_frame_type type,
    const ProtobufCMessage *message, uint32_t credit);
void wp_peer_flush(struct wp_reactor *reactor, struct peer *peer);
/* The link of a connected gateway, or NULL. */
const struct wp_link *wp_gateway_link(const struct wp_reactor *reactor, const char *name);
/* The highest feature level and the name of the connected gateway with the oldest build; 0 without gateways.
 */
uint32_t wp_gateway_oldest(const struct wp_reactor *reactor, char ret_name[WP_NAME_SIZE_MAX + 1]);

#endif
