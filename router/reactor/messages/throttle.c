/* Tells gateways how fast they may submit to the shards that are led here (node/throttle.h).
 *
 * The rates follow from two backlogs:
 *
 * 1. On any voter, the write-back cache grows from 48 to 96 MiB, or RocksDB's level 0 from 36 to 60 files.
 *    That slows routine bytes down to about 2 MiB/s, and urgent ones from halfway.
 * 2. Connected members (lag.c), or another shard, fall behind with team messages. That slows routine team
 *    messages down to 4 submits/s for each gateway and shard.
 *
 * A reactor sleeps, for up to 20 ms per commit, only at the end of the first range. That avoids a stall
 * in RocksDB, which would block the reactor for 300 ms or more.
 *
 * The storage lag of a shard is that of its slowest voter, even if a majority is faster: that router leads
 * other shards, and their STAT messages would wait if its store stalled. */
#include "node/throttle.h"

#include "router/reactor/messages/outbox.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/report_table.h"

#define REPORT_MS_MIN 100u /* Between the extra reports that tell other routers of a change in our lag. */

struct throttle {
    uint32_t reported_lag;
    uint64_t ticked_ms;
};

struct shard_throttle {
    struct wp_throttle_rates told;
    uint64_t told_ms;
};

static bool is_gateway(const struct peer *peer)
{
    return wp_link_role(peer->link) == WP__ROLE__ROLE_GATEWAY;
}

static uint32_t gateways_count(const struct wp_reactor *reactor)
{
    uint32_t count = 0;
    for (uint32_t slot = 0; slot < PEERS_MAX; slot++) {
        const struct peer *peer = reactor->core->peers[slot];
        count += peer && is_gateway(peer);
    }
    return count;
}

/* A router that yields leads nothing, so it need not be protected. */
static uint32_t storage_lag(const struct shard *shard, uint32_t own_lag)
{
    const struct wp_membership *membership = wp_replica_membership(wp_group_replica(shard->group));
    uint32_t lag = own_lag;
    for (uint32_t i = 0; i < membership->count; i++) {
        const struct wp_member *member = &membership->members[i];
        const struct node_report *report = wp_report_of(shard->reactor, wp_raft_id_node(member->id));
        if (member->role == WP_MEMBER_VOTER && member->id != shard->replica && report && !report->yields &&
            report->storage_lag > lag) {
            lag = report->storage_lag;
        }
    }
    return lag;
}

static bool limits(const struct wp_throttle_rates *rates)
{
    return rates->routine_bytes_per_s > 0 || rates->team_submits_per_s > 0;
}

/* A frame that a link does not take is not missed for long: a limit is repeated, or it lapses. */
static void rates_tell(struct shard *shard, const struct wp_throttle_rates *rates)
{
    struct wp_reactor *reactor = shard->reactor;
    struct shard_throttle *state = shard->services[WP_SERVICE_throttle];
    bool changed = rates->routine_bytes_per_s != state->told.routine_bytes_per_s ||
                   rates->team_submits_per_s != state->told.team_submits_per_s;
    if (!changed && (!limits(rates) || reactor->mono_ms < state->told_ms + WP_THROTTLE_REPEAT_MS)) {
        return;
    }
    *state = (struct shard_throttle){*rates, reactor->mono_ms};
    Wp__Throttle frame = WP__THROTTLE__INIT;
    frame.shard = shard->number;
    frame.routine_bytes_per_s = rates->routine_bytes_per_s;
    frame.urgent_bytes_per_s = rates->urgent_bytes_per_s;
    frame.team_submits_per_s = rates->team_submits_per_s;
    for (uint32_t slot = 0; slot < PEERS_MAX; slot++) {
        const struct peer *peer = reactor->core->peers[slot];
        if (peer && is_gateway(peer)) {
            (void)wp_link_send(peer->link, WP_LINK_CONTROL, WP_FRAME_THROTTLE, &frame.base);
        }
    }
}

/* What concerns the whole router is done by reactor 0. */
static void store_watch(struct wp_reactor *reactor, uint32_t lag)
{
    struct throttle *state = reactor->services[WP_SERVICE_throttle];
    wp_metric_set(WP_M_STORAGE_LAG, lag);
    if (lag > 0 && state->ticked_ms > 0) {
        wp_metric_add(WP_M_BRAKED, (reactor->mono_ms - state->ticked_ms) * 1000);
    }
    state->ticked_ms = reactor->mono_ms;
    if (lag != state->reported_lag && reactor->mono_ms >= reactor->reported_ms + REPORT_MS_MIN) {
        state->reported_lag = lag;
        reactor->reported_ms = 0;
    }
}

static void throttle_tick(struct wp_reactor *reactor)
{
    uint32_t gateways = gateways_count(reactor);
    uint32_t own_lag = wp_store_lag(reactor->config.store);
    if (reactor->config.index == 0) {
        store_watch(reactor, own_lag);
    }
    uint32_t shares = reactor->config.shard_count * (gateways ? gateways : 1);
    for (struct shard *shard = wp_shard_next(reactor, NULL); shard; shard = wp_shard_next(reactor, shard)) {
        if (wp_group_leading(shard->group)) {
            uint32_t team_lag = wp_outbox_lag(shard);
            team_lag = team_lag > shard->delivery_lag ? team_lag : shard->delivery_lag;
            struct wp_throttle_rates rates = wp_throttle_rates(storage_lag(shard, own_lag), team_lag, shares);
            rates_tell(shard, &rates);
        }
    }
}

const struct wp_reactor_service wp_throttle_service = {.reactor_bytes = sizeof(struct throttle),
    .shard_bytes = sizeof(struct shard_throttle),
    .tick = throttle_tick};
