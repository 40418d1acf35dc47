/* Numbers of a reactor for metrics, gathered once a second and read by any thread. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "cluster/meta/overview.h"
#include "router/reactor/devices/bridges.h"
#include "router/reactor/devices/ring.h"
#include "router/reactor/devices/vault_sync.h"
#include "router/reactor/policy.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/group_status.h"
#include "router/reactor/replicas/report.h"
#include "router/reactor/replicas/space.h"
#include "router/state/paging/paging.h"
#include "router/state/directory/roles.h"
#include "router/state/tables/expiry.h"
#include "router/state/tables/mailbox.h"

/* Of what waits: its row and its entry in the expiry heap, in arrays that grow by half. */
#define ROW_BYTES (3 * (sizeof(struct wp_row) + sizeof(struct wp_expiry_entry)) / 2)

/* Mailboxes are bounded one by one; many that nobody empties must not take the memory of all replicas.
 * Reactor 0 decides for all: near the bound each would see another sum. */
static void memory_check(struct wp_reactor *reactor)
{
    const struct wp_reactor_config *config = &reactor->config;
    if (config->queue_memory_bytes == 0 || config->index > 0) {
        return;
    }
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < config->reactor_count; i++) {
        struct wp_reactor_gauges gauges;
        wp_reactor_gauges(config->reactors[i], &gauges);
        bytes += (gauges.messages + gauges.receipts) * ROW_BYTES;
    }
    uint64_t from = config->queue_memory_bytes / 10 * (reactor->memory_full ? 9 : 10);
    bool full = bytes > from;
    if (full != reactor->memory_full) {
        wp_log(full ? WP_LOG_WARN : WP_LOG_INFO, full ? "memory_bound_reached" : "memory_bound_free",
            "bytes=%llu bytes_max=%llu", (unsigned long long)bytes,
            (unsigned long long)config->queue_memory_bytes);
    }
    __atomic_store_n(&reactor->memory_full, full, __ATOMIC_RELAXED);
    __atomic_store_n(&reactor->memory_short, bytes > config->queue_memory_bytes / 4 * 3, __ATOMIC_RELAXED);
    wp_metric_set(WP_M_MEMORY_FULL, full);
}

static void queued_tell(const struct wp_reactor_config *config)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < config->reactor_count; i++) {
        struct wp_reactor_gauges gauges;
        if (!config->reactors || !config->reactors[i]) {
            return;
        }
        wp_reactor_gauges(config->reactors[i], &gauges);
        bytes += gauges.bytes + gauges.outbox_bytes;
    }
    wp_store_queued_set(config->store, bytes);
}

/* The threshold is that of the alert WardpostDeduplicationShort. It ends later, so that it does not flap. */
static bool window_check(bool was_short, uint64_t window_s)
{
    bool is_short = window_s < (was_short ? 2 * 3600 : 3600);
    if (is_short != was_short) {
        wp_log(is_short ? WP_LOG_WARN : WP_LOG_INFO, is_short ? "deduplication_short" : "deduplication_long",
            "window_s=%llu policy=seen_ids_max", (unsigned long long)window_s);
    }
    return is_short;
}

static bool is_preferred_leader(const struct wp_roster *roster, uint32_t self)
{
    uint32_t lowest = UINT32_MAX;
    for (uint32_t i = 0; i < roster->node_count; i++) {
        if (roster->nodes[i].state == WP_NODE_ACTIVE) {
            lowest = MIN(lowest, roster->nodes[i].number);
        }
    }
    return lowest == self;
}

void wp_reactor_gauges_refresh(struct wp_reactor *reactor)
{
    struct wp_reactor_gauges sum = {.seen_window_min_s = UINT64_MAX};
    /* The cluster's time is 0 until a starting router has learnt it. */
    uint64_t now_ms = reactor->leader_ms ? reactor->leader_ms : wp_clock_wall_ms();
    for (struct shard *shard = wp_shard_next(reactor, NULL); shard; shard = wp_shard_next(reactor, shard)) {
        struct wp_machine_totals totals;
        wp_machine_totals(shard->machine, &totals);
        sum.messages += totals.messages;
        sum.bytes += totals.bytes;
        sum.outbox_bytes += totals.outbox_bytes;
        sum.receipts += totals.receipts;
        sum.stat_held_bytes += wp_machine_traces(shard->machine)->held_bytes;
        sum.attached += wp_dispatch_attached_count(shard->dispatch);
        sum.starved += wp_dispatch_starved(shard->dispatch);
        sum.rings_unserved += wp_ring_unserved_count(shard);
        sum.delivery_lag = shard->delivery_lag;
        uint64_t window_s = wp_machine_seen_window_ms(shard->machine, now_ms) / 1000;
        sum.seen_window_min_s = window_s < sum.seen_window_min_s ? window_s : sum.seen_window_min_s;
        sum.leaderless += wp_group_leader(shard->group) == 0;
        if (wp_group_leading(shard->group)) {
            struct wp_overview_group group;
            wp_reactor_overview_group(reactor, shard->number, &group);
            struct wp_stat_totals stat = wp_machine_stat_totals(shard->machine, reactor->leader_ms);
            sum.stat_overdue += stat.overdue;
            sum.stat_oldest_ms = stat.oldest_ms > sum.stat_oldest_ms ? stat.oldest_ms : sum.stat_oldest_ms;
            struct wp_trace_usage traces = wp_machine_trace_usage(shard->machine);
            sum.trace_records = MAX(sum.trace_records, traces.records);
            sum.trace_open = MAX(sum.trace_open, traces.open);
            sum.trace_limit = MAX(sum.trace_limit, traces.limit);
            sum.held += totals.held;
            sum.silent += wp_report_silent(shard).count;
            sum.shares_lost += wp_vault_lost_count(shard);
            sum.unstaffed += wp_machine_unstaffed(shard->machine).count;
            struct wp_role_alarms roles = wp_machine_role_alarms(shard->machine, reactor->leader_ms);
            for (uint32_t i = 0; i < WP_ROLE_ALARMS; i++) {
                sum.roles[i] += roles.count[i];
            }
            wp_shard_bridges_collect(shard, &sum.bridges);
            struct wp_refused_lanes refused = wp_shard_refused_lanes(shard);
            for (uint32_t i = 0; i < WP_REFUSED_CAUSES; i++) {
                sum.lanes_refused = MAX(sum.lanes_refused, refused.by[i]);
            }
            sum.leads++;
            sum.behind += group.wanted_count - wp_overview_in_step(&group);
        }
    }
    sum.seen_short = window_check(reactor->core->gauges.seen_short, sum.seen_window_min_s);
    pthread_mutex_lock(&reactor->core->guard);
    reactor->core->gauges = sum;
    pthread_mutex_unlock(&reactor->core->guard);
    reactor->core->gauges_ms = reactor->mono_ms;
    memory_check(reactor);
    if (reactor->config.index == 0) {
        queued_tell(&reactor->config);
        wp_metric_set(WP_M_PREFERRED_LEADER, is_preferred_leader(reactor->roster, reactor->config.self));
        const char *backup_s = wp_roster_policy(reactor->roster, WP_POLICY_KEY_BACKUP_TIME);
        wp_metric_set(WP_M_BACKUP_TIME, backup_s ? strtoull(backup_s, NULL, 10) : 0);
        const struct wp_sync_status sync = wp_sync_status_read(reactor->roster, WP_SYNC_STATUS_KEY);
        wp_metric_set(WP_M_SYNC_TIME, sync.success_s);
        wp_metric_set(WP_M_SYNC_FAILED, sync.failed);
        wp_metric_set(WP_M_SYNC_PROBLEMS, sync.problems);
        const struct wp_sync_status feeds = wp_sync_status_read(reactor->roster, WP_SCHEDULES_STATUS_KEY);
        wp_metric_set(WP_M_SCHEDULES_STALE, wp_sync_status_stale(&feeds, wp_clock_wall_ms() / 1000));
    }
}
