/* The sources of the report of response times: the live traces of all shards, and the routers' archives.
 * Call these on a request's thread. */
#ifndef WP_ROUTER_ADMIN_STATS_H
#define WP_ROUTER_ADMIN_STATS_H

#include "proto/report/archive.h"
#include "router/admin/admin_state.h"

#define ADMIN_STATS_PATIENCE_MS 30000U /* Shards that are not reached by then are missing. */

/* Zero-initialise it. */
struct admin_stats {
    struct wp_stat_set set; /* Collecting adds no period to it. */
    json_t *missing_shards;
    bool is_in_use; /* Some shard has users or traces. */
    uint64_t covered_from_ms;
    Wp__StatBatch__Limit limit;
    uint64_t began_ms, now_ms; /* The earliest and the latest time of a batch. */
};

/* Fetches the live traces. WP_OK if any shard answered; otherwise *ret_refusal is set, and WP_E_DENIED means
 * that the policy hides traces. Free `all` in either case. */
[[nodiscard]] int admin_stats_collect(
    struct wp_admin *admin, struct admin_stats *all, struct admin_answer *ret_refusal);
void admin_stats_free(struct admin_stats *all);

/* archive.c: merges what the other routers have for `period` into this router's archive. Appends the names of
 * those that did not answer to the array `silent`. Errors of wp_archive_store and admin_overview. */
[[nodiscard]] int admin_archive_sync(
    struct wp_admin *admin, struct wp_archive *archive, struct wp_period period, json_t *silent);

#endif
