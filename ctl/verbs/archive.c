/* Updates a router's archive, keeps a copy of it, and reports from such a copy. */
#include "ctl/verbs/archive.h"

#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/json.h"
#include "base/try.h"
#include "ctl/access/access.h"
#include "ctl/access/filter.h"
#include "proto/report/figures.h"
#include "proto/report/sync.h"

static json_t *router_get(void *access, const char *path)
{
    json_t *answer = NULL;
    if (ctl_call(access, "GET", path, NULL, &answer)) {
        return NULL;
    }
    return answer;
}

[[nodiscard]] static int copy_update(struct ctl_access *access, const char *directory, json_t *result)
{
    struct wp_archive copy = {.directory = directory};
    struct wp_archive_source source = {.get = router_get, .context = access};
    int error = wp_archive_pull(&copy, WP_ARCHIVE_ALL, &source);
    if (!error) {
        error = wp_archive_run_note(&copy);
    }
    if (error == WP_E_UNAVAILABLE) {
        return ctl_fail(CTL_TEMPORARY, "the copy in %s is not up to date; try again", directory);
    }
    if (error) {
        return ctl_fail(CTL_IO, "%s", wp_archive_problem(&copy, error));
    }
    if (source.skipped) {
        return ctl_fail(CTL_REFUSED,
            "%u of the router's files are damaged, and only the others were copied; "
            "wardpostctl report --since 2000-01-01 names them",
            source.skipped);
    }
    json_object_set_new(result, "copy",
        json_pack("{s:s, s:I, s:I}", "directory", directory, "files_written", (json_int_t)copy.written,
            "files_set_aside", (json_int_t)copy.set_aside));
    return CTL_OK;
}

static void place_print(const char *place, const json_t *result)
{
    long long written = wp_json_number(result, "files_written"),
              aside = wp_json_number(result, "files_set_aside");
    printf("%s: %lld %s written to %s\n", place, written, written == 1 ? "file" : "files",
        wp_json_text(result, "directory"));
    if (aside) {
        printf("%s: %lld damaged %s set aside\n", place, aside, aside == 1 ? "file" : "files");
    }
}

static void result_print(const json_t *result)
{
    const json_t *copy = json_object_get(result, "copy"), *silent = json_object_get(result, "silent_routers");
    place_print(wp_json_text(result, "node"), result);
    if (copy) {
        place_print("copy", copy);
    }
    for (size_t i = 0; i < json_array_size(silent); i++) {
        printf("The archive of %s could not be fetched; the next run tries again.\n",
            json_string_value(json_array_get(silent, i)));
    }
    if (wp_json_true(result, "traces_off")) {
        puts("No STATs are archived while the policy trace_lanes is off.");
    }
}

int ctl_archive_run(const struct ctl_arguments *arguments)
{
    struct ctl_access *access;
    WP_TRY(ctl_access_open(arguments, &access));
    json_t *result = NULL;
    int status = ctl_call(access, "POST", "/v1/archive", json_object(), &result);
    if (!status && arguments->out) {
        status = copy_update(access, arguments->out, result);
    }
    ctl_access_close(&access);
    if (!status && arguments->json) {
        ctl_print_json(result);
    } else if (!status) {
        result_print(result);
    }
    json_decref(result);
    return status;
}

/* Widens the period to the days of the named files, so that a damaged first or last file is a gap too. */
static struct wp_period period_widen(struct wp_period period, const json_t *names)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        char day[sizeof "2026-03-01"];
        snprintf(day, sizeof day, "%.10s", json_string_value(json_array_get(names, i)));
        uint64_t day_ms = (uint64_t)ctl_time_parse_ms(day);
        if (day_ms) {
            period.since_ms = MIN(period.since_ms, day_ms);
            period.until_ms = MAX(period.until_ms, day_ms + WP_ARCHIVE_DAY_MS);
        }
    }
    return period;
}

[[nodiscard]] static int report_make(struct wp_archive *archive, struct wp_report_query query,
    struct wp_stat_set *set, json_t *damaged, json_t **ret_report)
{
    uint64_t now_ms = wp_clock_wall_ms();
    query.until_ms = MIN(query.until_ms, now_ms);
    struct wp_period period = {query.since_ms, query.until_ms ? query.until_ms : now_ms};
    int error = wp_archive_load(archive, period, set, damaged);
    if (error) {
        return ctl_fail(error == WP_E_IO ? CTL_IO : CTL_REFUSED, "%s", wp_archive_problem(archive, error));
    }
    struct wp_period extent = wp_stat_set_extent(set);
    if (!extent.until_ms && json_array_size(damaged) > 0) {
        return ctl_fail(CTL_REFUSED, "the files in %s are damaged or unreadable", archive->directory);
    }
    if (!extent.until_ms) {
        return ctl_fail(CTL_NOT_FOUND, "no archive found in %s: expected files such as 2026-03-01.csv",
            archive->directory);
    }
    struct wp_period whole = period_widen(extent, damaged);
    if (!query.until_ms) { /* A period with a start runs until now, however old the copy is. */
        query.until_ms = query.since_ms ? now_ms : whole.until_ms;
    }
    if (!query.since_ms) {
        query.since_ms = MIN(whole.since_ms, query.until_ms - 1);
    }
    json_t *report =
        json_pack("{s:I, s:O}", "archived_from_ms", (json_int_t)extent.since_ms, "damaged_files", damaged);
    if (json_object_update_new(report, wp_report_figures(set, &query))) {
        json_decref(report);
        return ctl_fail(CTL_TEMPORARY, "out of memory");
    }
    *ret_report = report;
    return CTL_OK;
}

int ctl_archive_report(const char *directory, const json_t *body, json_t **ret_report)
{
    struct wp_report_query query;
    if (!wp_report_query_read(body, &query)) {
        return ctl_fail(CTL_USAGE, "the period is not valid");
    }
    struct wp_archive archive = {.directory = directory};
    struct wp_stat_set set = {0};
    json_t *damaged = json_array();
    int status = report_make(&archive, query, &set, damaged, ret_report);
    json_decref(damaged);
    wp_stat_set_free(&set);
    return status;
}
