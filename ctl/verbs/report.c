/* `report`: the response times that a router computes, as a table, JSON or CSV. The JSON includes the table's
 * cells and the CSV, which the console shows and saves unchanged. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/json.h"
#include "base/try.h"
#include "ctl/access/access.h"
#include "ctl/access/filter.h"
#include "ctl/cluster/goal.h"
#include "ctl/verbs/archive.h"

/* The columns from FIRST_SHARE on are shares of a row's STATs. */
static const struct ctl_column columns[] = {{"group", "GROUP"}, {"stats", "STATS"}, {"median", "MEDIAN"},
    {"p90", "P90"}, {"acknowledged", "ACKED"}, {"never_answered", "NEVER ANSWERED"},
    {"withdrawn", "WITHDRAWN"}, {"waiting", "WAITING"}, {"escalated", "ESCALATED"}, {"rung", "RUNG"},
    {"closed", "CLOSED"}, {"settled_by_sender", "SETTLED"}, {NULL, NULL}};
#define FIRST_SHARE (&columns[4])
/* In the CSV, the shares from here on follow the period, so that no released column moves. */
#define LATER_SHARE (&columns[11])

/* A date alone stands for the start of that day on the local clock, `days_later` days on. */
[[nodiscard]] static int time_read(const char *option, const char *text, int days_later, json_int_t *ret_ms)
{
    if (!text) {
        return CTL_OK;
    }
    json_int_t now_ms = (json_int_t)wp_clock_wall_ms(), ago_ms = (json_int_t)wp_duration_parse_ms(text);
    struct tm day = {.tm_isdst = -1};
    const char *rest = strptime(text, "%F", &day), *problem = NULL;
    if (ago_ms) {
        *ret_ms = MAX(now_ms - ago_ms, 1);
    } else if (rest && !rest[0] && ctl_time_parse_ms(text)) {
        day.tm_mday += days_later;
        *ret_ms = (json_int_t)mktime(&day) * 1000;
    } else {
        problem = ctl_local_time_parse(text, now_ms, false, ret_ms);
    }
    if (problem && !strchr(text, ':')) {
        problem = "expected a day that exists, such as 2026-03-31, a time such as 2026-03-31T19:00, or a "
                  "duration such as 30d";
    }
    if (problem) {
        return ctl_fail(CTL_USAGE, "invalid --%s \"%s\": %s", option, text, problem);
    }
    return CTL_OK;
}

[[nodiscard]] static int query_read(const struct ctl_arguments *arguments, json_t **ret_query)
{
    const char *by = arguments->by ? arguments->by : "recipient";
    json_int_t since = 0, until = 0;
    WP_TRY(time_read("since", arguments->since, 0, &since));
    WP_TRY(time_read("until", arguments->until, 1, &until));
    if (until && until <= since) {
        return ctl_fail(CTL_USAGE, "the period must end after it begins");
    }
    if (since > (json_int_t)wp_clock_wall_ms()) {
        return ctl_fail(CTL_USAGE, "the period begins in the future");
    }
    if (strcmp(by, "recipient") != 0 && strcmp(by, "role") != 0 && strcmp(by, "team") != 0 &&
        strcmp(by, "sender") != 0) {
        return ctl_fail(CTL_USAGE, "invalid --by \"%s\": expected recipient, role, team or sender", by);
    }
    if (arguments->csv && arguments->json) {
        return ctl_fail(CTL_USAGE, "choose either --csv or --json");
    }
    *ret_query = json_pack("{s:s, s:I, s:I}", "by", by, "since_ms", since, "until_ms", until);
    return CTL_OK;
}

/* In percent. Rounding never turns some into none, or most into all. */
static double share_of(const json_t *row, const char *key)
{
    long long part = wp_json_number(row, key), whole = wp_json_number(row, "stats");
    double share = 100.0 * (double)part / (double)MAX(whole, 1);
    if (part == 0 || part == whole) {
        return share;
    }
    return MIN(MAX(share, 0.1), 99.9);
}

static json_t *wait_cell(const json_t *row, const char *key)
{
    long long seconds = (wp_json_number(row, key) + 999) / 1000;
    if (json_is_null(json_object_get(row, key))) {
        return json_string(wp_json_number(row, "never_answered") ? "never" : "-");
    }
    if (seconds < 60) {
        return json_sprintf("%llds", seconds);
    }
    return json_sprintf("%lldm %02llds", seconds / 60, seconds % 60);
}

/* A name has only a-z 0-9 . _ and -, and follows its kind. So no spreadsheet takes the group for a formula, a
 * number or a date, and it needs neither quotes nor an encoding beyond ASCII. */
static json_t *cells_pack(const json_t *row)
{
    const char *name = wp_json_text(row, "name");
    json_t *cells = json_pack("{s:s++, s:I, s:o, s:o}", "group", wp_json_text(row, "kind"),
        name[0] ? " " : "", name, "stats", wp_json_number(row, "stats"), "median",
        wait_cell(row, "median_ms"), "p90", wait_cell(row, "p90_ms"));
    for (const struct ctl_column *column = FIRST_SHARE; column->key; column++) {
        json_object_set_new(cells, column->key, json_sprintf("%.1f%%", share_of(row, column->key)));
    }
    return cells;
}

static void csv_wait_write(FILE *out, const json_t *row, const char *key)
{
    if (json_is_null(json_object_get(row, key))) {
        fputs(wp_json_number(row, "never_answered") ? ",never" : ",", out);
    } else {
        fprintf(out, ",%.3f", (double)wp_json_number(row, key) / 1000);
    }
}

/* A time of 0 is left empty. */
static void csv_time_write(FILE *out, const char *separator, long long time_ms)
{
    char text[CTL_LOCAL_TIME_SIZE] = "";
    struct tm parts = {0};
    if (time_ms) {
        localtime_r(&(time_t){time_ms / 1000}, &parts);
        strftime(text, sizeof text, "%FT%T%z", &parts);
    }
    fprintf(out, "%s%s", separator, text);
}

/* One field of ISO 8601 intervals, with blanks between them. */
static void csv_gaps_write(FILE *out, const json_t *gaps)
{
    fputc(',', out);
    for (size_t i = 0; i < json_array_size(gaps); i++) {
        csv_time_write(out, i > 0 ? " " : "", wp_json_number(json_array_get(gaps, i), "since_ms"));
        csv_time_write(out, "/", wp_json_number(json_array_get(gaps, i), "until_ms"));
    }
}

/* Adds "table" and "csv" (RFC 4180). Every line of the CSV has the period, and says whether it is complete.
 */
static bool formats_add(json_t *report)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    if (!out) {
        return false;
    }
    fputs("group,data,stats,median_s,p90_s", out);
    for (const struct ctl_column *column = FIRST_SHARE; column->key; column++) {
        if (column == LATER_SHARE) {
            fputs(",since,until,traces_since,gaps", out);
        }
        fprintf(out, ",%s,%s_percent", column->key, column->key);
    }
    fputs("\r\n", out);
    const json_t *rows = json_object_get(report, "rows");
    const char *data = wp_json_true(report, "complete") ? "complete" : "INCOMPLETE";
    json_t *table = json_array();
    for (size_t i = 0; i <= json_array_size(rows); i++) {
        const json_t *row = i == 0 ? json_object_get(report, "total") : json_array_get(rows, i - 1);
        json_t *cells = cells_pack(row);
        fprintf(out, "%s,%s,%lld", wp_json_text(cells, "group"), data, wp_json_number(row, "stats"));
        csv_wait_write(out, row, "median_ms");
        csv_wait_write(out, row, "p90_ms");
        for (const struct ctl_column *column = FIRST_SHARE; column->key; column++) {
            if (column == LATER_SHARE) {
                csv_time_write(out, ",", wp_json_number(report, "since_ms"));
                csv_time_write(out, ",", wp_json_number(report, "until_ms"));
                csv_time_write(out, ",", wp_json_number(report, "covered_from_ms"));
                csv_gaps_write(out, json_object_get(report, "gaps"));
            }
            fprintf(out, ",%lld,%.1f", wp_json_number(row, column->key), share_of(row, column->key));
        }
        fputs("\r\n", out);
        json_array_append_new(table, cells);
    }
    json_object_set_new(report, "table", table);
    bool added = fclose(out) == 0 && json_object_set_new(report, "csv", json_string(text)) == 0;
    free(text);
    return added;
}

static void archive_notes_add(const json_t *report, json_t *notes)
{
    const json_t *damaged = json_object_get(report, "damaged_files");
    const json_t *silent = json_object_get(report, "silent_routers");
    const char *problem = wp_json_string(report, "archive_problem");
    bool has_gaps = wp_json_count(report, "gaps") > 0;
    if (has_gaps && json_is_null(json_object_get(report, "archived_from_ms"))) {
        json_array_append_new(notes,
            json_string("Nothing is archived yet: check that wardpost-archive.timer runs on every router."));
    }
    if (problem) {
        json_array_append_new(notes, json_sprintf("The router's archive has a problem: %s.", problem));
    }
    for (size_t i = 0; i < json_array_size(damaged); i++) {
        json_array_append_new(
            notes, json_sprintf("The archive's file %s is damaged or unreadable, and was not used.",
                       json_string_value(json_array_get(damaged, i))));
    }
    for (size_t i = 0; has_gaps && i < json_array_size(silent); i++) {
        json_array_append_new(
            notes, json_sprintf("The archive of %s could not be fetched, and may fill a gap.",
                       json_string_value(json_array_get(silent, i))));
    }
    if (wp_json_number(report, "unfinished")) {
        json_array_append_new(
            notes, json_sprintf("Still open when last archived, and counted as they were then: %lld.",
                       wp_json_number(report, "unfinished")));
    }
}

static json_t *notes_pack(const json_t *report)
{
    const char *limit = wp_json_text(report, "covered_limit");
    const char *why = "Older traces are deleted under the policy trace_keep_days.";
    if (strcmp(limit, "dropped") == 0) {
        why = "Older traces were dropped early: a shard was full, or trace_keep_days was lower.";
    } else if (strcmp(limit, "restore") == 0) {
        why = "The cluster was restored or recovered then, which loses traces.";
    }
    json_t *notes = json_array();
    if (limit[0]) {
        json_array_append_new(notes, json_string(why));
    }
    archive_notes_add(report, notes);
    const json_t *excluded = json_object_get(report, "excluded");
    long long refused = wp_json_number(excluded, "refused"), settled = wp_json_number(excluded, "settled"),
              tests = wp_json_number(excluded, "load_test");
    if (refused || settled || tests) {
        json_array_append_new(
            notes, json_sprintf("Not counted: %lld refused, %lld settled by delivery, %lld of load tests.",
                       refused, settled, tests));
    }
    return notes;
}

static void table_print(const json_t *report)
{
    char since[CTL_LOCAL_TIME_SIZE], until[CTL_LOCAL_TIME_SIZE];
    printf("STATs from %s to %s%s\n\n", ctl_local_time_format(wp_json_number(report, "since_ms"), since),
        ctl_local_time_format(wp_json_number(report, "until_ms"), until),
        wp_json_true(report, "complete") ? "" : " (INCOMPLETE)");
    ctl_print_table(json_object_get(report, "table"), columns);
    putchar('\n');
    for (size_t i = 0; i < wp_json_count(report, "gaps"); i++) {
        const json_t *gap = json_array_get(json_object_get(report, "gaps"), i);
        printf("Gap: STATs may be missing from %s to %s.\n",
            ctl_local_time_format(wp_json_number(gap, "since_ms"), since),
            ctl_local_time_format(wp_json_number(gap, "until_ms"), until));
    }
    if (wp_json_number(report, "archived_from_ms")) {
        printf("The archive goes back to %s.\n",
            ctl_local_time_format(wp_json_number(report, "archived_from_ms"), since));
    }
    if (wp_json_number(report, "covered_from_ms")) {
        printf("The kept traces cover the time since %s.\n",
            ctl_local_time_format(wp_json_number(report, "covered_from_ms"), since));
    }
    const json_t *notes = json_object_get(report, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        puts(json_string_value(json_array_get(notes, i)));
    }
}

[[nodiscard]] static int report_print(const struct ctl_arguments *arguments, json_t *report)
{
    size_t missing = wp_json_count(report, "missing_shards");
    bool is_covered = wp_json_count(report, "gaps") == 0;
    json_object_set_new(report, "complete", json_boolean(is_covered && !missing));
    json_object_set_new(report, "notes", notes_pack(report));
    if (!formats_add(report)) {
        return ctl_fail(CTL_TEMPORARY, "out of memory");
    }
    if (arguments->json) {
        ctl_print_json(report);
    } else if (arguments->csv) {
        fputs(wp_json_text(report, "csv"), stdout);
    } else {
        table_print(report);
    }
    if (fflush(stdout) != 0 || ferror(stdout)) {
        return ctl_fail(CTL_IO, "the report could not be written");
    }
    if (missing) {
        return ctl_fail(CTL_TEMPORARY,
            "the report is incomplete: %zu of the shards did not answer; check the cluster's status and try "
            "again",
            missing);
    }
    if (!is_covered) {
        return ctl_fail(CTL_REFUSED, "the report is incomplete: a part of the period is neither in the kept "
                                     "traces nor in the archive");
    }
    return CTL_OK;
}

[[nodiscard]] static int report_fetch(
    const struct ctl_arguments *arguments, json_t *query, json_t **ret_report)
{
    if (arguments->archive) {
        return ctl_archive_report(arguments->archive, query, ret_report);
    }
    struct ctl_access *access;
    WP_TRY(ctl_access_open(arguments, &access));
    int status = ctl_call(access, "POST", "/v1/report", json_incref(query), ret_report);
    ctl_access_close(&access);
    return status;
}

[[nodiscard]] static int ctl_report(const struct ctl_arguments *arguments)
{
    json_t *query = NULL, *report = NULL;
    WP_TRY(query_read(arguments, &query));
    int status = report_fetch(arguments, query, &report);
    json_decref(query);
    if (!status) {
        status = report_print(arguments, report);
    }
    json_decref(report);
    return status;
}

/* The first verb that matches is run, so the longer one comes first. */
const struct ctl_verb ctl_report_verbs[] = {
    {"report archive", NULL, "save the response times beyond the traces' age limit; a timer runs this",
        "wardpostctl report archive --out response-times", FOR_CLUSTER | FOR_ARCHIVE, .run = ctl_archive_run,
        .audit = {{"POST /v1/archive", "report archive"}}},
    {"report", NULL, "show how quickly STAT messages were acknowledged",
        "wardpostctl report --since 24h --by sender", FOR_CLUSTER | FOR_REPORT, .run = ctl_report,
        .console = true, .audit = {{"POST /v1/report", "report"}}},
    {0},
};
