/* Links between routers as a reactor has them: it connects to every reactor of every other node of the roster
 * and sends only there; what other routers send comes on links that they made (struct peer with a node).
 * Shared by router/reactor*.c only; the reactor's thread. */
#ifndef WP_ROUTER_REACTOR_ROUTER_H
#define WP_ROUTER_REACTOR_ROUTER_H

#include "router/reactor/peer.h"

/* Our connection to one reactor of another router. */
struct router_link {
    enum link_kind kind; /* first: a link_user */
    bool up;
    uint32_t node;
    uint32_t index; /* of the reactor there */
    struct wp_link *link;
    char endpoint[WP_ENDPOINT_SIZE_MAX];
    char key[WP_KEY_TEXT_SIZE];
};

/* Brings the links in line with the roster: new nodes are connected, removed ones let go. WP_OK or
 * WP_E_NOMEM. */
int wp_routers_update(struct wp_reactor *reactor);
void wp_routers_free(struct wp_reactor *reactor);

/* To the reactor of `node` that has `group`. WP_E_CLOSED (no link or not up) and the errors of wp_link_send:
 * the frame is dropped and counted; the sender repeats. */
int wp_router_send(struct wp_reactor *reactor, uint32_t node, uint32_t group, enum wp_frame_type type,
    const ProtobufCMessage *message);
bool wp_router_up(const struct wp_reactor *reactor, uint32_t node, uint32_t group);
/* Whether the node has also connected to us. One whose roster lacks us does not, and ignores what we send,
 * even if its fabric.allow lets us in. */
bool wp_router_mutual(const struct wp_reactor *reactor, uint32_t node);

void wp_router_link_up(struct wp_reactor *reactor, struct router_link *router);
void wp_router_link_down(struct wp_reactor *reactor, struct router_link *router);

/* reactor_propose.c: commands for leaders elsewhere, and commands from elsewhere */
int wp_reactor_forward(struct wp_reactor *reactor, uint32_t shard, uint8_t command,
    const ProtobufCMessage *message, struct wp_answer *answer, uint32_t item);
void wp_forward_answered(struct wp_reactor *reactor, const ProtobufCMessage *message);
void wp_propose_take(struct wp_reactor *reactor, const struct peer *peer, const Wp__Propose *propose);
void wp_propose_reply(struct wp_reactor *reactor, uint32_t peer, uint64_t number, int error);

/* reactor_look.c: a Propose that only reads */
#define WP_COMMAND_LOOK 0u
void wp_look_take(struct wp_reactor *reactor, const struct peer *peer, const Wp__Propose *propose);

/* Callback of a group: sends one RPC. */
void wp_shard_send(void *context, uint64_t to, struct wp_bytes *message);

#endif
