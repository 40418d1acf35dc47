/* Checks the frames of other routers, and passes each to its handler.
 *
 * Invariant: a request is accepted only from a node of the roster that runs on the data directory that the
 * roster knows, unless it shows that our roster is outdated (roster_is_behind). */
#include "router/reactor/router_frames.h"

#include "base/error.h"
#include "base/log.h"
#include "cluster/raft/message.h"
#include "proto/frame.h"
#include "router/reactor/devices/vault_sync.h"
#include "router/reactor/messages/outbox.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/report.h"
#include "router/reactor/replicas/snapshot.h"
#include "router/reactor/roster_update.h"

static void frame_refuse(struct wp_reactor *reactor, struct peer *peer, const char *why)
{
    wp_metric_add(WP_M_PEER_REFUSED, 1);
    if (!peer->refusal_logged) {
        peer->refusal_logged = true;
        wp_log(WP_LOG_WARN, "peer_frame_refused", "peer=%s reactor=%u reason=%s", wp_link_node(peer->link),
            reactor->config.index, why);
    }
}

static bool is_append(const Wp__Raft *raft)
{
    struct wp_rpc rpc;
    return wp_rpc_decode(wp_slice(raft->rpc.data, raft->rpc.len), &rpc) == WP_OK && rpc.type == WP_RPC_APPEND;
}

/* Until there is a roster, nodes have the numbers of the configuration, with which the cluster began. A node
 * that was added again has a new number, and reveals it when it leads the meta group. */
static void renumber(struct wp_reactor *reactor, const struct peer *peer, const Wp__Raft *raft)
{
    uint32_t number = wp_raft_id_node(raft->from);
    if (reactor->roster->version > 0 || raft->group != WP_META_GROUP || peer->node == 0 ||
        number <= reactor->roster->last_node || !is_append(raft)) {
        return;
    }
    struct wp_roster *roster = wp_roster_copy(reactor->roster);
    if (!roster) {
        return;
    }
    const struct wp_roster_node *self =
        wp_roster_node_keyed(reactor->roster, reactor->config.keys->public_text);
    for (uint32_t i = 0; i < roster->node_count; i++) {
        struct wp_roster_node *node = &roster->nodes[i];
        if (node->number == peer->node) {
            node->number = number;
        } else if (self && node->number == self->number) {
            node->number = wp_raft_id_node(raft->to);
        }
    }
    wp_reactor_roster_set(reactor, roster);
    wp_roster_release(&roster);
}

static void take_raft(struct wp_reactor *reactor, struct peer *peer, const ProtobufCMessage *message)
{
    const Wp__Raft *raft = (const Wp__Raft *)message;
    struct shard *shard = wp_reactor_group_of(reactor, raft->group);
    if (wp_raft_id_node(raft->from) != peer->node) {
        renumber(reactor, peer, raft); /* This may change peer->node. */
    }
    if (wp_raft_id_node(raft->from) != peer->node) {
        frame_refuse(reactor, peer, "raft-id-of-another-node");
        return;
    }
    if (!wp_roster_counts(reactor->roster, raft->from)) {
        frame_refuse(reactor, peer, "replica-of-a-forgotten-disk");
        return;
    }
    if (!shard || raft->to != shard->replica) {
        if (is_append(raft)) { /* Only a leader may start a replica here; a candidate may be outdated. */
            wp_replica_called(reactor, raft->group, raft->to);
        }
        frame_refuse(reactor, peer, "not-our-replica");
        return;
    }
    /* A lease needs a clock reading from after the frame arrived: a reactor that was paused reads old frames
     * first. */
    wp_reactor_clock(reactor);
    int error =
        wp_group_receive(shard->group, reactor->mono_ms, raft->from, wp_slice(raft->rpc.data, raft->rpc.len));
    if (error && wp_error_class(error) == WP_CLASS_PEER) {
        frame_refuse(reactor, peer, wp_error_slug(error));
    } else if (error) {
        wp_reactor_fail(reactor, error, "receiving from a peer");
    }
}

static void take_propose(struct wp_reactor *reactor, struct peer *peer, const ProtobufCMessage *message)
{
    const Wp__Propose *propose = (const Wp__Propose *)message;
    if (propose->command == WP_COMMAND_LOOK) {
        wp_look_take(reactor, peer, propose);
    } else {
        wp_propose_take(reactor, peer, propose);
    }
}

struct router_row {
    const ProtobufCMessageDescriptor *descriptor;
    void (*take)(struct wp_reactor *reactor, struct peer *peer, const ProtobufCMessage *message);
};

static const struct router_row router_rows[] = {
    [WP_FRAME_RAFT] = {&wp__raft__descriptor, take_raft},
    [WP_FRAME_NODE_STATE] = {&wp__node_state__descriptor, wp_report_take},
    [WP_FRAME_PROPOSE] = {&wp__propose__descriptor, take_propose},
    [WP_FRAME_TRANSFER] = {&wp__transfer__descriptor, wp_transfer_take},
    [WP_FRAME_SNAPSHOT_OFFER] = {&wp__snapshot_offer__descriptor, wp_snapshot_offer_take},
    [WP_FRAME_SNAPSHOT_PULL] = {&wp__snapshot_pull__descriptor, wp_snapshot_pull_take},
    [WP_FRAME_VAULT] = {&wp__vault__descriptor, wp_vault_take},
};

/* Returns the sender's Raft id if only a leader of the meta group sends this frame, else 0. */
static uint64_t meta_leader_of(enum wp_frame_type type, const ProtobufCMessage *message)
{
    if (type == WP_FRAME_SNAPSHOT_OFFER) {
        const Wp__SnapshotOffer *offer = (const Wp__SnapshotOffer *)message;
        if (offer->group == WP_META_GROUP) {
            return offer->from;
        }
    } else if (type == WP_FRAME_RAFT) {
        const Wp__Raft *raft = (const Wp__Raft *)message;
        if (raft->group == WP_META_GROUP && is_append(raft)) {
            return raft->from;
        }
    }
    return 0;
}

/* Whether the frame shows that our roster is outdated. A node gets a higher Raft id when the others notice
 * that it lost data. If it leads the meta group under that id, we must accept its log, or a router that was
 * away meanwhile would never catch up. Nothing else is accepted: the node may have lost data again, so its
 * votes and answers must not count yet. */
static bool roster_is_behind(const struct wp_reactor *reactor, const struct peer *peer,
    enum wp_frame_type type, const ProtobufCMessage *message)
{
    const struct wp_roster_node *node = wp_roster_node(reactor->roster, peer->node);
    uint64_t from = meta_leader_of(type, message);
    return node && wp_raft_id_node(from) == peer->node && from > node->meta_replica;
}

static bool peer_forgot(const struct wp_reactor *reactor, const struct peer *peer)
{
    return wp_meta_node_check(reactor->roster, peer->node, wp_link_directory_id(peer->link),
               wp_link_incarnation(peer->link), wp_link_start_id(peer->link)) == WP_META_SEEN_FORGOTTEN;
}

/* The node may have been added, removed or rebuilt since the link came up. */
static bool peer_accepted(struct wp_reactor *reactor, struct peer *peer)
{
    const struct wp_roster_node *node = wp_roster_node(reactor->roster, peer->node);
    if (!node || node->state == WP_NODE_REMOVED) {
        frame_refuse(reactor, peer, "no-node-of-the-roster");
        return false;
    }
    return true;
}

void wp_router_frame(
    struct wp_reactor *reactor, struct peer *peer, enum wp_frame_type type, struct wp_slice payload)
{
    ProtobufCMessage *message;
    peer->heard_ms = reactor->mono_ms;
    if (!peer_accepted(reactor, peer)) {
        return;
    }
    if ((size_t)type >= sizeof(router_rows) / sizeof(*router_rows) || !router_rows[type].take) {
        frame_refuse(reactor, peer, "unexpected-type");
        return;
    }
    int error = wp_schema_decode(router_rows[type].descriptor, payload, &reactor->frame_arena, &message);
    if (error) {
        frame_refuse(reactor, peer, wp_error_slug(error));
        return;
    }
    if (peer_forgot(reactor, peer) && !roster_is_behind(reactor, peer, type, message)) {
        frame_refuse(reactor, peer, "forgotten-directory");
        return;
    }
    router_rows[type].take(reactor, peer, message);
}

static void take_vault_reply(struct wp_reactor *reactor, const ProtobufCMessage *message)
{
    const Wp__VaultReply *reply = (const Wp__VaultReply *)message;
    if (wp_vault_replied(reactor, reply)) {
        wp_share_kept(reactor, reply->id.data, reply->node);
    }
}

struct answer_row {
    const ProtobufCMessageDescriptor *descriptor;
    void (*take)(struct wp_reactor *reactor, const ProtobufCMessage *message);
};

static const struct answer_row answer_rows[] = {
    [WP_FRAME_PROPOSE_REPLY] = {&wp__propose_reply__descriptor, wp_forward_answered},
    [WP_FRAME_TRANSFER_REPLY] = {&wp__transfer_reply__descriptor, wp_transfer_replied},
    [WP_FRAME_VAULT_REPLY] = {&wp__vault_reply__descriptor, take_vault_reply},
};

void wp_router_answer(
    struct wp_reactor *reactor, struct router_link *router, enum wp_frame_type type, struct wp_slice payload)
{
    ProtobufCMessage *message;
    if ((size_t)type < sizeof(answer_rows) / sizeof(*answer_rows) && answer_rows[type].take &&
        wp_schema_decode(answer_rows[type].descriptor, payload, &reactor->frame_arena, &message) == WP_OK) {
        answer_rows[type].take(reactor, message);
        return;
    }
    wp_metric_add(WP_M_PEER_REFUSED, 1);
    wp_log(WP_LOG_WARN, "peer_answer_refused", "peer=%s reactor=%u type=%d", wp_link_node(router->link),
        reactor->config.index, (int)type);
}
