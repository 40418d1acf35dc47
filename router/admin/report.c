/* The report of response times, from the live traces and the archive. Like a search of the traces, it is an
 * audited POST. */
#include <sys/param.h>

#include "base/try.h"
#include "proto/report/figures.h"
#include "router/admin/stats.h"

/* Adds the archive's records to `set`, and its state to `report`. A disk that fails costs only the periods
 * that are then missing, and those are reported as gaps. */
[[nodiscard]] static int archive_add(struct wp_admin *admin, struct wp_archive *archive,
    struct wp_period period, struct wp_stat_set *set, json_t *report)
{
    int problem = admin_archive_sync(admin, archive, period, json_object_get(report, "silent_routers"));
    int error = wp_archive_load(archive, period, set, json_object_get(report, "damaged_files"));
    if (error == WP_E_IO) {
        problem = error;
    } else {
        WP_TRY(error);
    }
    if (problem) {
        json_object_set_new(report, "archive_problem", json_string(wp_archive_problem(archive, problem)));
    }
    if (set->period_count > 0) {
        json_object_set_new(
            report, "archived_from_ms", json_integer((json_int_t)wp_stat_set_extent(set).since_ms));
    }
    return WP_OK;
}

/* A period as long as trace_keep_days loses its first moments while the request is under way. */
static bool has_just_aged(const struct admin_stats *all, uint64_t since_ms)
{
    for (uint32_t i = 0; i < all->set.period_count; i++) {
        if (all->set.periods[i].since_ms <= since_ms && since_ms < all->set.periods[i].until_ms) {
            return false;
        }
    }
    return all->limit == WP__STAT_BATCH__LIMIT__AGE && since_ms < all->covered_from_ms &&
           all->covered_from_ms - since_ms <= ADMIN_STATS_PATIENCE_MS;
}

[[nodiscard]] static int figures_add(struct wp_admin *admin, struct wp_archive *archive,
    struct wp_report_query query, struct admin_stats *all, json_t *report)
{
    if (!query.until_ms || query.until_ms > all->now_ms) {
        query.until_ms = MAX(all->now_ms + 1, query.since_ms);
    }
    if (!query.since_ms && query.until_ms >= all->covered_from_ms) {
        query.since_ms = all->covered_from_ms;
    }
    WP_TRY(
        archive_add(admin, archive, (struct wp_period){query.since_ms, query.until_ms}, &all->set, report));
    if (has_just_aged(all, query.since_ms)) {
        query.since_ms = MIN(all->covered_from_ms, query.until_ms - 1);
    }
    WP_TRY(wp_stat_set_cover(&all->set, all->covered_from_ms, UINT64_MAX));
    if (!query.since_ms) { /* The period ends before the traces begin. */
        query.since_ms = MIN(wp_stat_set_extent(&all->set).since_ms, query.until_ms - 1);
    }
    if (json_object_update_new(report, wp_report_figures(&all->set, &query))) {
        return WP_E_NOMEM;
    }
    return WP_OK;
}

static struct admin_answer report_make(
    struct wp_admin *admin, struct wp_report_query query, struct admin_stats *all)
{
    static const char *const limits[] = {[WP__STAT_BATCH__LIMIT__AGE] = "age",
        [WP__STAT_BATCH__LIMIT__DROPPED] = "dropped",
        [WP__STAT_BATCH__LIMIT__EPOCH] = "restore"};
    struct wp_archive archive = {.directory = admin->config.archive};
    json_t *report = json_pack("{s:I, s:s, s:O, s:n, s:[], s:[]}", "covered_from_ms",
        (json_int_t)all->covered_from_ms, "covered_limit", limits[all->limit], "missing_shards",
        all->missing_shards, "archived_from_ms", "damaged_files", "silent_routers");
    int error = figures_add(admin, &archive, query, all, report);
    if (error) {
        json_decref(report);
        return admin_refusal(error, "%s", wp_archive_problem(&archive, error));
    }
    return admin_ok(200, report);
}

static struct admin_answer report_post(struct wp_admin *admin, const struct admin_request *request)
{
    struct wp_report_query query;
    if (!wp_report_query_read(request->body, &query)) {
        return admin_refusal(WP_E_INVALID, "the body may have \"by\" (recipient, role, team or sender), "
                                           "\"since_ms\" and a later \"until_ms\"");
    }
    struct admin_stats all = {0};
    struct admin_answer answer;
    if (admin_stats_collect(admin, &all, &answer) == WP_OK) {
        answer = report_make(admin, query, &all);
    }
    admin_stats_free(&all);
    return answer;
}

const struct admin_route admin_report_routes[] = {
    {"POST", "/v1/report", WP_OPERATOR_HELPDESK, {"by", "since_ms", "until_ms"}, report_post,
        ADMIN_AUDIT_REQUIRED},
    {0},
};
