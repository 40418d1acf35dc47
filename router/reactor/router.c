/* Why routers have links of their own in both directions: what a node sends leaves on connections that it
 * made, so a frame's sender is known from the link alone and a lost connection concerns one direction.
 *
 * Invariant: Raft frames are dropped rather than queued when the link is over its byte cap. Raft repeats
 * them. */
#include "router/reactor/reactor_state.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "proto/frame.h"

/* --- links
 * --------------------------------------------------------------------------------------------------
 */

static struct router_link *router_find(const struct wp_reactor *reactor, uint32_t node, uint32_t index)
{
    for (uint32_t i = 0; i < reactor->core->router_count; i++) {
        if (reactor->core->routers[i]->node == node && reactor->core->routers[i]->index == index) {
            return reactor->core->routers[i];
        }
    }
    return NULL;
}

static struct router_link *router_of(const struct wp_reactor *reactor, uint32_t node, uint32_t group)
{
    const struct wp_roster_node *found = wp_roster_node(reactor->roster, node);
    return found ? router_find(reactor, node, wp_reactor_of(group, found->reactors)) : NULL;
}

static bool router_fits(const struct wp_reactor *reactor, const struct router_link *router)
{
    const struct wp_roster_node *node = wp_roster_node(reactor->roster, router->node);
    char endpoint[WP_ENDPOINT_SIZE_MAX];
    return node && node->state != WP_NODE_REMOVED && router->index < node->reactors &&
           strcmp(router->key, node->key) == 0 &&
           wp_roster_endpoint(node, router->index + 1, endpoint) == WP_OK &&
           strcmp(endpoint, router->endpoint) == 0;
}

static int router_open(struct wp_reactor *reactor, const struct wp_roster_node *node, uint32_t index)
{
    struct router_link *router = calloc(1, sizeof(*router));
    if (!router) {
        return WP_E_NOMEM;
    }
    router->kind = LINK_ROUTER;
    router->node = node->number;
    router->index = index;
    memcpy(router->key, node->key, sizeof(router->key));
    int error = wp_roster_endpoint(node, index + 1, router->endpoint);
    error = error ? error : wp_fabric_connect(reactor->fabric, router->endpoint, router->key, &router->link);
    if (error) {
        wp_log(WP_LOG_ERROR, "router_unreachable", "node=%s endpoint=%s reason=%s", node->name,
            node->endpoint, wp_error_slug(error));
        free(router);
        return error == WP_E_NOMEM ? error : WP_OK;
    }
    wp_link_set_user(router->link, router);
    reactor->core->routers[reactor->core->router_count++] = router;
    return WP_OK;
}

static void routers_close_unfit(struct wp_reactor *reactor)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < reactor->core->router_count; i++) {
        struct router_link *router = reactor->core->routers[i];
        if (router_fits(reactor, router)) {
            reactor->core->routers[kept++] = router;
            continue;
        }
        wp_link_set_user(router->link, NULL);
        wp_fabric_disconnect(reactor->fabric, &router->link);
        free(router);
    }
    reactor->core->router_count = kept;
}

int wp_routers_update(struct wp_reactor *reactor)
{
    const struct wp_roster *roster = reactor->roster;
    routers_close_unfit(reactor);
    for (uint32_t i = 0; i < roster->node_count; i++) {
        const struct wp_roster_node *node = &roster->nodes[i];
        if (node->number == reactor->config.self || node->state == WP_NODE_REMOVED) {
            continue;
        }
        for (uint32_t index = 0; index < node->reactors; index++) {
            if (router_find(reactor, node->number, index) ||
                reactor->core->router_count == ROUTER_LINKS_MAX) {
                continue;
            }
            int error = router_open(reactor, node, index);
            if (error) {
                return error;
            }
        }
    }
    return WP_OK;
}

void wp_routers_free(struct wp_reactor *reactor)
{
    for (uint32_t i = 0; i < reactor->core->router_count; i++) {
        free(reactor->core->routers[i]); /* the fabric owns the link */
    }
    reactor->core->router_count = 0;
}

void wp_router_link_up(struct wp_reactor *reactor, struct router_link *router)
{
    router->up = true;
    wp_log(WP_LOG_INFO, "router_up", "peer=%s endpoint=%s reactor=%u", wp_link_node(router->link),
        router->endpoint, reactor->config.index);
}

void wp_router_link_down(struct wp_reactor *reactor, struct router_link *router)
{
    if (router->up) {
        wp_log(WP_LOG_WARN, "router_down", "peer=%s endpoint=%s reactor=%u", wp_link_node(router->link),
            router->endpoint, reactor->config.index);
    }
    bool was_up = router->up;
    router->up = false;
    WP_SERVICES_CALL(router_lost, reactor, router->node, router->index, was_up);
}

/* --- sending
 * ------------------------------------------------------------------------------------------------
 */

bool wp_router_up(const struct wp_reactor *reactor, uint32_t node, uint32_t group)
{
    const struct router_link *router = router_of(reactor, node, group);
    return router && router->up;
}

bool wp_router_mutual(const struct wp_reactor *reactor, uint32_t node)
{
    bool up = wp_router_up(reactor, node, WP_META_GROUP);
    for (uint32_t slot = 0; up && slot < PEERS_MAX; slot++) {
        if (reactor->core->peers[slot] && reactor->core->peers[slot]->node == node) {
            return true;
        }
    }
    return false;
}

int wp_router_send(struct wp_reactor *reactor, uint32_t node, uint32_t group, enum wp_frame_type type,
    const ProtobufCMessage *message)
{
    struct router_link *router = router_of(reactor, node, group);
    int error =
        router && router->up ? wp_link_send(router->link, WP_LINK_CONTROL, type, message) : WP_E_CLOSED;
    if (error) {
        wp_metric_add(WP_M_PEER_DROPPED, 1);
    }
    return error;
}

void wp_shard_send(void *context, uint64_t to, struct wp_bytes *message)
{
    struct shard *shard = context;
    Wp__Raft raft = WP__RAFT__INIT;
    raft.group = shard->number;
    raft.from = shard->replica;
    raft.to = to;
    raft.rpc = (ProtobufCBinaryData){message->size, message->data};
    (void)wp_router_send(shard->reactor, wp_raft_id_node(to), shard->number, WP_FRAME_RAFT, &raft.base);
}
