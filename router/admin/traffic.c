/* A router's traffic counters. The route names a shard, so any router can forward it to that shard's leader.
 */
#include "base/clock.h"
#include "base/error.h"
#include "base/metric.h"
#include "router/admin/admin_state.h"

/* Counts only the shards that the reactor leads, so the sum over all routers counts each message once. */
[[nodiscard]] static int queued_add(struct wp_reactor *reactor, uint32_t shard, void *sum)
{
    for (shard = wp_reactor_shard_first(reactor); shard; shard = wp_reactor_shard_next(reactor, shard)) {
        if (admin_leading_check(reactor, shard, NULL) == WP_OK) {
            struct wp_machine_totals totals;
            wp_machine_totals(wp_reactor_machine(reactor, shard), &totals);
            *(uint64_t *)sum += totals.messages;
        }
    }
    return WP_OK;
}

static json_t *buckets_pack(enum wp_metric_histogram histogram)
{
    json_t *buckets = json_array();
    uint64_t bound_us = 0;
    for (unsigned i = 0; bound_us != UINT64_MAX; i++) {
        uint64_t count = wp_metric_bucket(histogram, i, &bound_us);
        json_t *bound = bound_us == UINT64_MAX ? json_null() : json_integer((json_int_t)bound_us);
        json_array_append_new(
            buckets, json_pack("{s:o, s:I}", "up_to_us", bound, "count", (json_int_t)count));
    }
    return buckets;
}

static struct admin_answer traffic_get(struct wp_admin *admin, const struct admin_request *request)
{
    uint64_t queued = 0, asked = 0;
    int error = admin_call(admin, request->shard, admin_leading_check, &queued, sizeof queued);
    for (uint32_t shard = 1; !error && shard <= admin->config.shard_count; shard++) {
        uint64_t reactor = UINT64_C(1) << admin_reactor_of(admin, shard);
        error = asked & reactor ? WP_OK : admin_call(admin, shard, queued_add, &queued, sizeof queued);
        asked |= reactor;
    }
    if (error) {
        return error == WP_E_NOT_LEADER ? admin_not_leader(admin, request->shard) : admin_failure(error);
    }
    return admin_ok(
        200, json_pack("{s:s, s:I, s:f, s:I, s:I, s:I, s:o, s:o}", "node", admin->config.node, "boot",
                 (json_int_t)wp_store_boot(admin->config.store), "uptime_s",
                 (double)(wp_clock_boot_ms() - admin->started_ms) / 1000, "accepted",
                 (json_int_t)wp_metric_get(WP_M_ACCEPTED), "delivered",
                 (json_int_t)wp_metric_get(WP_M_DELIVERED), "queued", (json_int_t)queued, "commits",
                 buckets_pack(WP_H_COMMIT), "responses", buckets_pack(WP_H_STAT_RESPONSE)));
}

const struct admin_route admin_traffic_routes[] = {
    {"GET", "/v1/shards/*/traffic", WP_OPERATOR_VIEWER, {NULL}, traffic_get, ADMIN_READ},
    {0},
};
