#include "router/reactor/replicas/epoch.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "cluster/raft/replica.h"
#include "router/reactor/shard.h"
#include "router/state/tables/keys.h"

#define FACT_SIZE (sizeof(uint64_t) * (1 + WP_EPOCH_MERGED_MAX))
#define CALL_LOST_S (UINT64_C(90) * 24 * 3600)

int wp_epoch_load(struct wp_store *store, const char *fact, struct wp_fabric_epoch *ret_epoch)
{
    struct wp_buffer value = WP_BUFFER_INIT;
    *ret_epoch = (struct wp_fabric_epoch){0};
    int error = wp_store_fact_get(store, fact, &value);
    error = !error && value.size != FACT_SIZE ? WP_E_CORRUPT : error;
    if (!error) {
        ret_epoch->number = wp_get_u64le(value.data);
        for (size_t i = 0; i < WP_EPOCH_MERGED_MAX; i++) {
            ret_epoch->merged[i] = wp_get_u64le(value.data + sizeof(uint64_t) * (i + 1));
        }
    }
    wp_buffer_free(&value);
    return error == WP_E_NOT_FOUND ? WP_OK : error;
}

int wp_epoch_save(struct wp_store *store, const char *fact, const struct wp_fabric_epoch *epoch)
{
    uint8_t value[FACT_SIZE];
    wp_put_u64le(value, epoch->number);
    for (size_t i = 0; i < WP_EPOCH_MERGED_MAX; i++) {
        wp_put_u64le(value + sizeof(uint64_t) * (i + 1), epoch->merged[i]);
    }
    return wp_store_fact_set(store, fact, wp_slice(value, sizeof value));
}

[[nodiscard]] static int entry_without_user(void *context, const struct wp_log_entry *entry)
{
    uint64_t time_ms;
    struct wp_record_reader reader;
    uint8_t type;
    struct wp_slice payload;
    (void)context;
    if (entry->kind != WP_ENTRY_COMMAND ||
        wp_entry_open(wp_slice(entry->data->data, entry->data->size), &time_ms, &reader)) {
        return WP_OK;
    }
    while (wp_record_next(&reader, &type, &payload) == 1) {
        if (type == WP_COMMAND_USER_ADD) {
            return WP_E_EXISTS;
        }
    }
    return WP_OK;
}

bool wp_store_populated(struct wp_store *store, uint32_t shard_count)
{
    struct wp_buffer user = WP_BUFFER_INIT;
    bool populated = false;
    for (uint32_t shard = 1; shard <= shard_count && !populated; shard++) {
        struct wp_key key;
        struct wp_log_hard_state hard;
        uint64_t applied, term, first, last;
        wp_state_applied(store, shard, &applied, &term);
        wp_key_mailbox(&key, shard, WP_KEY_USER, 1); /* Mailbox numbers have no gaps. */
        populated =
            wp_state_get(store, wp_key_slice(&key), &user) != WP_E_NOT_FOUND ||
            wp_log_load(store, shard, applied, &hard, entry_without_user, NULL, &first, &last) != WP_OK;
    }
    wp_buffer_free(&user);
    return populated;
}

enum wp_epoch_fate wp_epoch_fate(
    struct wp_store *store, uint32_t shard_count, const struct wp_fabric_epoch *newer)
{
    for (size_t i = 0; i < WP_EPOCH_MERGED_MAX; i++) {
        if (newer->merged[i] == wp_store_directory_id(store)) {
            return WP_EPOCH_EMPTY;
        }
    }
    if (wp_store_populated(store, shard_count)) {
        return WP_EPOCH_REFUSED;
    }
    for (uint32_t group = 0; group <= shard_count; group++) {
        uint64_t applied, term;
        wp_state_applied(store, group, &applied, &term);
        /* Entry 1 only lists the founders of a group. */
        if (applied > 1 || wp_log_term(store, group, 2, &term) != WP_E_NOT_FOUND) {
            return WP_EPOCH_EMPTY;
        }
    }
    return WP_EPOCH_ADOPT;
}

void wp_epoch_greeted(void *context, const struct wp_greeting *greeting)
{
    const struct wp_reactor_config *config = &((struct wp_reactor *)context)->config;
    /* Only lost routers are probed, and they are no longer trusted. */
    if (!greeting->probed && greeting->epoch.number > config->epoch.number && config->superseded) {
        wp_log(WP_LOG_WARN, "newer_epoch", "peer=%s epoch=%" PRIu64, greeting->node, greeting->epoch.number);
        config->superseded(config->context, &greeting->epoch);
    }
}

bool wp_epoch_populated(void *context)
{
    const struct wp_reactor_config *config = &((struct wp_reactor *)context)->config;
    return wp_store_populated(config->store, config->shard_count);
}

/* Lost routers cannot connect, because their keys are revoked. Two that returned would form the old majority
 * again, so they are called until they can learn of the new epoch from the Hello. */
struct lost_call {
    uint32_t node; /* 0: none. */
    struct wp_link *link;
};

static bool call_wanted(const struct wp_reactor *reactor, const struct wp_roster_node *node)
{
    const struct wp_roster *roster = reactor->roster;
    bool wanted = node->lost && wp_clock_wall_ms() / 1000 < reactor->config.epoch.number + CALL_LOST_S;
    for (uint32_t i = 0; i < roster->node_count && wanted; i++) {
        wanted = roster->nodes[i].state == WP_NODE_REMOVED ||
                 strcmp(roster->nodes[i].endpoint, node->endpoint) != 0;
    }
    return wanted;
}

static void lost_call(struct wp_reactor *reactor)
{
    struct lost_call *calls = reactor->services[WP_SERVICE_epoch];
    for (uint32_t i = 0; i < reactor->roster->node_count && reactor->config.index == 0; i++) {
        const struct wp_roster_node *node = &reactor->roster->nodes[i];
        uint32_t wanted = call_wanted(reactor, node) ? node->number : 0;
        if (calls[i].node == wanted) {
            continue;
        }
        wp_fabric_disconnect(reactor->fabric, &calls[i].link);
        calls[i].node = 0;
        if (wanted &&
            wp_fabric_connect(reactor->fabric, node->endpoint, node->key, &calls[i].link) == WP_OK) {
            wp_link_probe(calls[i].link);
            calls[i].node = wanted;
        }
    }
}

const struct wp_reactor_service wp_epoch_service = {
    .reactor_bytes = WP_ROSTER_NODES_MAX * sizeof(struct lost_call), .tick = lost_call};
