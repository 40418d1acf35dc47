/* This router's archive of response times. The archive is outside the replicated state, so that it outlives a
 * restore. Every router has all of it: each run and each report also pulls from the other routers, which
 * fills a new router, the time when a timer was off, and files that were deleted or damaged. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/metric.h"
#include "base/try.h"
#include "proto/report/sync.h"
#include "router/admin/stats.h"

#define SYNC_PATIENCE_MS 20000U /* The next run continues where this one stopped. */

struct other_router {
    struct wp_admin *admin;
    uint32_t node;
    uint64_t deadline_ms;
};

static json_t *router_get(void *context, const char *path)
{
    const struct other_router *other = context;
    struct admin_answer answer;
    if (wp_clock_boot_ms() > other->deadline_ms ||
        admin_router_ask(other->admin, other->node, path, &answer)) {
        return NULL;
    }
    if (answer.status != 200) {
        json_decref(answer.body);
        return NULL;
    }
    return answer.body;
}

int admin_archive_sync(
    struct wp_admin *admin, struct wp_archive *archive, struct wp_period period, json_t *silent)
{
    struct wp_overview *overview;
    WP_TRY(admin_overview(admin, &overview));
    struct other_router other = {.admin = admin, .deadline_ms = wp_clock_boot_ms() + SYNC_PATIENCE_MS};
    struct wp_archive_source source = {.get = router_get, .context = &other};
    int error = WP_OK;
    for (uint32_t i = 0; !error && i < overview->node_count; i++) {
        const struct wp_overview_node *node = &overview->nodes[i];
        if (node->self) {
            continue;
        }
        other.node = node->number;
        if (node->reachable) {
            error = wp_archive_pull(archive, period, &source);
        }
        if (!node->reachable || error == WP_E_UNAVAILABLE) {
            json_array_append_new(silent, json_string(node->name));
            error = WP_OK;
        }
    }
    free(overview);
    if (archive->set_aside) {
        wp_log(WP_LOG_WARN, "archive_damaged", "files_set_aside=%u", archive->set_aside);
    }
    return error;
}

static struct admin_answer archive_refusal(const struct wp_archive *archive, int error)
{
    return admin_refusal(error, "%s", wp_archive_problem(archive, error));
}

/* Without all shards, the records are stored, but no period counts as covered. Nor does an empty cluster
 * cover any: it may have lost its data and await a restore. */
[[nodiscard]] static int live_store(struct wp_archive *archive, struct admin_stats *all)
{
    if (all->is_in_use && json_array_size(all->missing_shards) == 0) {
        WP_TRY(wp_stat_set_cover(&all->set, all->covered_from_ms, all->began_ms));
    }
    return wp_archive_store(archive, &all->set);
}

static struct admin_answer archive_run(struct wp_admin *admin, struct admin_stats *all, json_t *silent)
{
    struct wp_archive archive = {.directory = admin->config.archive};
    struct admin_answer refusal;
    int error = admin_stats_collect(admin, all, &refusal);
    bool is_off = error == WP_E_DENIED;
    if (is_off) {
        json_decref(refusal.body);
        error = WP_OK;
    } else if (error) {
        return refusal;
    } else {
        error = live_store(&archive, all);
    }
    if (!error) {
        error = admin_archive_sync(admin, &archive, WP_ARCHIVE_ALL, silent);
    }
    if (error) {
        return archive_refusal(&archive, error);
    }
    if (json_array_size(all->missing_shards) > 0) {
        return admin_refusal(WP_E_UNAVAILABLE,
            "the archive is not up to date: %zu of the shards did not answer; see wardpostctl cluster status",
            json_array_size(all->missing_shards));
    }
    error = wp_archive_run_note(&archive);
    if (error) {
        return archive_refusal(&archive, error);
    }
    wp_metric_set(WP_M_ARCHIVE_TIME, wp_archive_run_time_s(archive.directory));
    return admin_ok(
        200, json_pack("{s:s, s:s, s:b, s:I, s:I, s:O}", "node", admin->config.node, "directory",
                 archive.directory, "traces_off", is_off, "files_written", (json_int_t)archive.written,
                 "files_set_aside", (json_int_t)archive.set_aside, "silent_routers", silent));
}

static struct admin_answer archive_post(struct wp_admin *admin, const struct admin_request *request)
{
    (void)request;
    struct admin_stats all = {0};
    json_t *silent = json_array();
    struct admin_answer answer = archive_run(admin, &all, silent);
    json_decref(silent);
    admin_stats_free(&all);
    return answer;
}

static bool number_parse(const char *text, uint64_t *ret_number)
{
    *ret_number = strtoull(text, NULL, 10);
    return text[strspn(text, "0123456789")] == '\0';
}

static struct admin_answer index_get(struct wp_admin *admin, const struct admin_request *request)
{
    struct wp_archive archive = {.directory = admin->config.archive};
    struct wp_period period;
    if (!number_parse(request->parts[3], &period.since_ms) ||
        !number_parse(request->parts[4], &period.until_ms)) {
        return admin_refusal(WP_E_INVALID, "the period must be two Unix times in milliseconds");
    }
    json_t *body;
    int error = wp_archive_index(&archive, period, &body);
    if (error) {
        return archive_refusal(&archive, error);
    }
    return admin_ok(200, body);
}

static struct admin_answer chunk_get(struct wp_admin *admin, const struct admin_request *request)
{
    struct wp_archive archive = {.directory = admin->config.archive};
    uint64_t offset;
    if (!number_parse(request->parts[4], &offset)) {
        return admin_refusal(WP_E_INVALID, "the offset must be a number");
    }
    json_t *body;
    int error = wp_archive_chunk(&archive, request->parts[3], offset, &body);
    if (error) {
        return archive_refusal(&archive, error);
    }
    return admin_ok(200, body);
}

const struct admin_route admin_archive_routes[] = {
    {"POST", "/v1/archive", WP_OPERATOR_ADMIN, {NULL}, archive_post, ADMIN_AUDIT_REQUIRED},
    {"GET", "/v1/archive/index/*/*", WP_OPERATOR_ADMIN, {NULL}, index_get, ADMIN_READ},
    {"GET", "/v1/archive/files/*/*", WP_OPERATOR_ADMIN, {NULL}, chunk_get, ADMIN_READ},
    {0},
};
