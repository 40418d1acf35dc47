/* What ends each turn of the loop: deliveries, then the shards' entries, then the roster, then the log's
 * writes.
 *
 * Invariant: afterwards nothing that could be proposed or sent waits for the tick. If deliveries exceed the
 * turn's budget, the loop is woken again. */
#include "router/reactor/turn.h"

#include "router/reactor/batching.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/reactor/roster_update.h"

static bool entries_in_flight(struct wp_reactor *reactor)
{
    const struct shard *shard = wp_group_next(reactor, NULL);
    while (shard && shard->log->in_flight_count == 0) {
        shard = wp_group_next(reactor, shard);
    }
    return shard != NULL;
}

/* If one shard proposes, the entries of the others that could wait share its sync. */
static void shards_propose(struct wp_reactor *reactor)
{
    bool along = false;
    for (struct shard *shard = wp_shard_next(reactor, NULL); shard && !reactor->failed;
        shard = wp_shard_next(reactor, shard)) {
        WP_SERVICES_CALL(turn, shard);
        along |= wp_shard_propose(shard, false);
    }
    if (!along) {
        return;
    }
    for (struct shard *shard = wp_shard_next(reactor, NULL); shard; shard = wp_shard_next(reactor, shard)) {
        (void)wp_shard_propose(shard, true);
    }
}

static void meta_settle(struct wp_reactor *reactor)
{
    struct shard *meta = wp_reactor_group_of(reactor, WP_META_GROUP);
    if (meta && reactor->config.index == 0) {
        (void)wp_shard_propose(meta, false);
        wp_reactor_roster_publish(meta);
    }
}

void wp_reactor_settle(struct wp_reactor *reactor)
{
    if (reactor->failed || reactor->closing) {
        return;
    }
    wp_reactor_clock(reactor);
    wp_reactor_time(reactor);
    if (!entries_in_flight(reactor)) {
        wp_pace_answered(reactor->core->pace);
    }
    for (struct shard *shard = wp_shard_next(reactor, NULL); shard; shard = wp_shard_next(reactor, shard)) {
        wp_dispatch_tick(shard->dispatch, reactor->mono_ms, reactor->leader_ms);
    }
    bool more = wp_reactor_pump(reactor);
    shards_propose(reactor);
    meta_settle(reactor);
    wp_log_push(reactor->config.store);
    if (more) {
        wp_reactor_wake(reactor);
    }
}
