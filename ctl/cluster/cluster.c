/* Why this file exists: the verbs that look at the cluster as a whole, and wait for it. */
#include "ctl/cluster/cluster.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "ctl/cluster/check.h"
#include "ctl/cluster/goal.h"
#include "ctl/cluster/next_steps.h"
#include "ctl/cluster/upgrade.h"
#include "ctl/pki/authority.h"
#include "ctl/cluster/fallback.h"

#define POLL_MS 250L
/* More shards than this are not shown one by one when nothing is wrong with them. */
#define SHARDS_SHOWN_MAX 12u

/* --- view
 * --------------------------------------------------------------------------------------------------- */

static size_t down_count(const json_t *alarms)
{
    size_t count = 0, i;
    const json_t *alarm;
    json_array_foreach(alarms, i, alarm)
    {
        const char *word = json_string_value(json_object_get(alarm, "alarm"));
        count += word && strcmp(word, "node-down") == 0;
    }
    return count;
}

const json_t *ctl_view_best(const json_t *answers)
{
    const json_t *best = NULL, *answer;
    json_int_t newest = -1;
    size_t i, least = SIZE_MAX;
    json_array_foreach(answers, i, answer)
    {
        json_int_t version = json_integer_value(json_object_get(answer, "roster_version"));
        size_t count = down_count(json_object_get(answer, "alarms"));
        if (version > newest || (version == newest && count < least)) {
            newest = version;
            least = count;
            best = answer;
        }
    }
    return best;
}

int ctl_view_poll(struct ctl_poll *poll, json_t **ret_view)
{
    json_t *answers;
    int status = ctl_poll_all(poll, "/v1/cluster", &answers);
    if (status) {
        return status;
    }
    *ret_view = json_incref((json_t *)(uintptr_t)ctl_view_best(answers));
    json_decref(answers);
    return CTL_OK;
}

int ctl_view_get(struct ctl_access *access, json_t **ret_view)
{
    return ctl_view_poll(&(struct ctl_poll){.access = access}, ret_view);
}

int ctl_view_once(const struct ctl_arguments *arguments, json_t **ret_view)
{
    struct ctl_access *access;
    int status = ctl_access_open(arguments, &access);
    if (!status) {
        status = ctl_view_get(access, ret_view);
        ctl_access_close(&access);
    }
    return status;
}

const char *ctl_view_stall(const json_t *view)
{
    return json_string_value(json_object_get(view, "stalled"));
}

void ctl_summary_print(const char *summary, const json_t *alarms)
{
    size_t i;
    const json_t *alarm;
    json_array_foreach(alarms, i, alarm)
    {
        printf("! %s\n", json_string_value(json_object_get(alarm, "text")));
    }
    if (json_array_size(alarms) == 0 && summary) {
        printf("%s\n", summary);
    }
    printf("\n");
}

/* --- status
 * ------------------------------------------------------------------------------------------------- */

static void text_set(json_t *row, const char *key, const char *text)
{
    json_object_set_new(row, key, json_string(text));
}

static json_t *node_row(const json_t *node)
{
    char clock[32] = "-";
    json_t *row = json_deep_copy(node);
    const json_t *offset = json_object_get(node, "offset_ms");
    bool off = json_is_true(json_object_get(node, "clock_off"));
    if (json_is_integer(offset)) {
        snprintf(
            clock, sizeof clock, "%s%+lld ms", off ? "SKEWED " : "", (long long)json_integer_value(offset));
    }
    text_set(row, "clock", off || json_is_integer(offset) ? clock : "-");
    text_set(row, "disk", json_is_true(json_object_get(node, "disk_full")) ? "FULL" : "ok");
    if (json_is_true(json_object_get(node, "forgotten"))) {
        text_set(row, "disk", "REBUILDING");
    }
    if (!json_is_true(json_object_get(node, "reachable"))) {
        text_set(row, "clock", "-");
        text_set(row, "disk", "-");
        text_set(row, "reachable", "NO");
    }
    if (ctl_text_is(node, "condition", "emptied")) {
        text_set(row, "reachable", "yes"); /* It runs, although the others ignore what it says. */
        text_set(row, "disk", "EMPTIED");
    } else if (ctl_text_is(node, "condition", "forming")) {
        text_set(row, "disk", "NEW");
    }
    return row;
}

/* What is not as it should be with a member, as a mark before its name; marks_print explains them. */
static const char *mark_of(const json_t *member)
{
    const char *role = json_string_value(json_object_get(member, "role"));
    if (json_is_true(json_object_get(member, "empty"))) {
        return "?";
    }
    if (!json_is_true(json_object_get(member, "reachable"))) {
        return "!";
    }
    if (!json_is_true(json_object_get(member, "wanted"))) {
        return "-";
    }
    return role && strcmp(role, "learner") == 0 ? "+" : "";
}

/* Names of the members in one cell. */
static void members_text(const json_t *shard, char *text, size_t size)
{
    size_t i, used = 0;
    const json_t *member;
    text[0] = '\0';
    json_array_foreach(json_object_get(shard, "members"), i, member)
    {
        if (used < size) {
            used += (size_t)snprintf(text + used, size - used, "%s%s%s", used ? " " : "", mark_of(member),
                json_string_value(json_object_get(member, "node")));
        }
    }
}

/* The marks that occur. */
static void marks_print(const json_t *rows)
{
    static const char *const marks[][2] = {
        {"!", "! down"}, {"?", "? no data"}, {"+", "+ joining"}, {"-", "- leaving"}};
    const char *gap = "";
    for (size_t m = 0; m < sizeof marks / sizeof marks[0]; m++) {
        bool occurs = false;
        size_t i, k;
        const json_t *row, *member;
        json_array_foreach(rows, i, row)
        {
            json_array_foreach(json_object_get(row, "members"), k, member)
            {
                occurs = occurs || strcmp(mark_of(member), marks[m][0]) == 0;
            }
        }
        if (occurs) {
            printf("%s%s", gap[0] ? gap : "Legend: ", marks[m][1]);
            gap = "   ";
        }
    }
    printf("%s", gap[0] ? "\n" : "");
}

static json_t *shard_row(const json_t *shard)
{
    char text[512];
    json_t *row = json_deep_copy(shard);
    if (json_integer_value(json_object_get(shard, "shard")) == 0) {
        text_set(row, "shard", "meta");
    }
    snprintf(text, sizeof text, "%d of %d", (int)json_integer_value(json_object_get(shard, "in_step")),
        (int)json_integer_value(json_object_get(shard, "replicas")));
    text_set(row, "step", text);
    members_text(shard, text, sizeof text);
    text_set(row, "replicas", text);
    return row;
}

static bool shard_fine(const json_t *shard)
{
    return json_is_string(json_object_get(shard, "leader")) &&
           !json_is_true(json_object_get(shard, "moving")) &&
           json_equal(json_object_get(shard, "in_step"), json_object_get(shard, "replicas"));
}

void ctl_shards_print(const json_t *shards, bool shorten)
{
    static const struct ctl_column columns[] = {{"shard", "SHARD"}, {"leader", "LEADER"}, {"term", "TERM"},
        {"step", "IN SYNC"}, {"lag", "LAG"}, {"replicas", "REPLICAS"}, {NULL, NULL}};
    json_t *rows = json_array(), *shard;
    size_t i, left_out = 0;
    json_array_foreach(shards, i, shard)
    {
        if (shorten && json_array_size(shards) > SHARDS_SHOWN_MAX && shard_fine(shard)) {
            left_out++;
        } else {
            json_array_append_new(rows, shard_row(shard));
        }
    }
    if (json_array_size(rows)) {
        ctl_print_table(rows, columns);
        marks_print(rows);
    }
    if (left_out) {
        printf("%zu healthy shards not shown; see wardpostctl shard list\n", left_out);
    }
    json_decref(rows);
}

/* The routers, gateways and bridges, then the feature level. */
static void nodes_print(const json_t *view)
{
    static const struct ctl_column columns[] = {{"node", "NODE"}, {"number", "ID"}, {"state", "STATE"},
        {"reachable", "REACHABLE"}, {"clock", "CLOCK"}, {"disk", "DISK"}, {"replicas", "REPLICAS"},
        {"leads", "LEADS"}, {"version", "VERSION"}, {NULL, NULL}};
    json_t *rows = json_array(), *node;
    json_int_t level = json_integer_value(json_object_get(view, "feature_level"));
    bool newer = false;
    size_t i;
    json_array_foreach(json_object_get(view, "nodes"), i, node)
    {
        const char *state = json_string_value(json_object_get(node, "state"));
        if (!state || strcmp(state, "removed") != 0) {
            json_array_append_new(rows, node_row(node));
            newer = newer || json_integer_value(json_object_get(node, "level_max")) > level;
        }
    }
    json_array_foreach(json_object_get(view, "gateways"), i, node)
    {
        if (!json_is_true(json_object_get(node, "revoked"))) {
            json_array_append_new(rows, json_deep_copy(node));
            json_t *row = json_array_get(rows, json_array_size(rows) - 1);
            text_set(row, "state", "gateway");
            text_set(row, "reachable", json_is_true(json_object_get(node, "up")) ? "yes" : "NO");
        }
    }
    json_array_foreach(json_object_get(view, "bridges"), i, node)
    {
        json_t *row = json_pack("{s:O, s:s, s:s}", "node", json_object_get(node, "name"), "state", "bridge",
            "reachable", json_is_true(json_object_get(node, "up")) ? "yes" : "NO");
        json_object_set(row, "version", json_object_get(node, "version"));
        if (json_is_null(json_object_get(node, "up"))) {
            text_set(row, "reachable", "unknown");
        }
        json_array_append_new(rows, row);
    }
    ctl_print_table(rows, columns);
    json_decref(rows);
    if (newer && !ctl_roster_is_current(view)) {
        puts("Feature level unknown, until the meta group has a leader");
        return;
    }
    ctl_feature_level_print(view);
}

/* Names the runbook, or the section of the manual, of each alarm that has one. */
static void manuals_print(const json_t *alarms)
{
    static const char *const manuals[][2] = {
#include "ctl/cluster/alarm_manuals.inc"
    };
    const char *heading = "\nIn the manual (/usr/share/doc/wardpost):\n";
    for (size_t i = 0; i < sizeof manuals / sizeof manuals[0]; i++) {
        json_t *word = json_string(manuals[i][0]);
        if (ctl_row_of(alarms, "alarm", word)) {
            printf("%s  %-21s %s\n", heading, manuals[i][0], manuals[i][1]);
            heading = "";
        }
        json_decref(word);
    }
}

/* A router raises gateway-down only after 10 s, and never if no gateway is admitted. */
static void gateways_warn(json_t *view)
{
    if (ctl_no_gateway_connected(view) && json_integer_value(json_object_get(view, "roster_version")) > 0) {
        json_array_append_new(json_object_get(view, "warnings"),
            json_pack("{s:s, s:s}", "warning", wp_alarm_word(WP_ALARM_NO_GATEWAY), "text",
                "no gateway is connected to this router, so no device can connect"));
    }
}

/* Whether a warning is printed first, like an alarm. */
static bool is_headline(const json_t *warning)
{
    return ctl_text_is(warning, "severity", wp_severity_word(WP_SEVERITY_CRITICAL)) ||
           ctl_text_is(warning, "warning", wp_alarm_word(WP_ALARM_NO_GATEWAY));
}

static void headlines_print(const json_t *view)
{
    json_t *headlines = json_array(), *warning;
    size_t i;
    json_array_extend(headlines, json_object_get(view, "alarms"));
    json_array_foreach(json_object_get(view, "warnings"), i, warning)
    {
        if (is_headline(warning)) {
            json_array_append(headlines, warning);
        }
    }
    ctl_summary_print(json_string_value(json_object_get(view, "summary")), headlines);
    json_decref(headlines);
}

static int ctl_cluster_status(const struct ctl_arguments *arguments)
{
    const char *playground = arguments->socket ? NULL : arguments->dir;
    int status = ctl_audience_check(arguments);
    if (status) {
        return status;
    }
    json_t *view;
    status = ctl_view_once(arguments, &view);
    bool denied = arguments->socket && access(arguments->socket, W_OK) != 0 && errno == EACCES;
    if ((status == CTL_UNAVAILABLE || status == CTL_TEMPORARY) && !denied) {
        json_t *steps = status == CTL_TEMPORARY ? ctl_next_steps_unresponsive(playground)
                                                : ctl_next_steps(NULL, playground);
        ctl_next_steps_print(stderr, steps);
        json_decref(steps);
    }
    if (status) {
        return status;
    }
    struct ctl_access *cluster;
    if (!ctl_access_open(arguments, &cluster)) {
        ctl_fallback_check(cluster, view);
        ctl_access_close(&cluster);
    }
    char room[1024];
    ctl_authority_expiry_warn(
        ctl_ca_dir(arguments, room, sizeof room), wp_clock_wall_ms(), json_object_get(view, "warnings"));
    gateways_warn(view);
    json_object_set_new(view, "next", ctl_next_steps(view, playground));
    if (arguments->audience) {
        ctl_audience_select(view, arguments->audience);
    }
    enum wp_severity health = ctl_health_complete(view);
    if (arguments->check) {
        ctl_check_print(view, arguments->json);
        json_decref(view);
        return (int)health;
    }
    if (arguments->json) {
        ctl_print_json(view);
    } else {
        headlines_print(view);
        json_int_t epoch = json_integer_value(json_object_get(view, "epoch"));
        if (epoch) {
            printf("Epoch %lld (the cluster was restored or recovered)\n\n", (long long)epoch);
        }
        nodes_print(view);
        printf("\n");
        ctl_shards_print(json_object_get(view, "shards"), true);
        const json_t *warning;
        const char *gap = "\n";
        size_t i;
        json_array_foreach(json_object_get(view, "warnings"), i, warning)
        {
            if (is_headline(warning)) {
                continue;
            }
            char text[1024];
            snprintf(text, sizeof text, "Warning: %s", json_string_value(json_object_get(warning, "text")));
            printf("%s", gap);
            gap = "";
            ctl_wrapped_print(stdout, text);
            printf("\n");
        }
        manuals_print(json_object_get(view, "alarms"));
        ctl_next_steps_print(stdout, json_object_get(view, "next"));
    }
    json_decref(view);
    return CTL_OK;
}

/* --- waiting
 * ------------------------------------------------------------------------------------------------ */

void ctl_progress(const char *text)
{
    if (isatty(STDERR_FILENO)) {
        fprintf(stderr, "\r\033[K%.78s", text);
    }
}

size_t ctl_fine_count(const json_t *shards)
{
    size_t count = 0, i;
    const json_t *shard;
    json_array_foreach(shards, i, shard)
    {
        count += shard_fine(shard);
    }
    return count;
}

/* The view once it is safe, or the last one at the end of patience. */
static int safe_wait(struct ctl_access *access, unsigned timeout_s, json_t **ret_view)
{
    uint64_t end_us = wp_clock_mono_us() + (uint64_t)timeout_s * 1000000;
    struct ctl_poll poll = {.access = access, .end_us = end_us};
    for (;;) {
        json_t *view = NULL;
        int status = ctl_view_poll(&poll, &view);
        if (status) {
            return status;
        }
        if (json_is_true(json_object_get(view, "safe")) || wp_clock_mono_us() >= end_us) {
            ctl_progress("");
            *ret_view = view;
            return CTL_OK;
        }
        char line[600];
        const json_t *shards = json_object_get(view, "shards");
        snprintf(line, sizeof line, "%zu of %zu shards are in sync: %s", ctl_fine_count(shards),
            json_array_size(shards), json_string_value(json_object_get(view, "summary")));
        ctl_progress(line);
        json_decref(view);
        wp_clock_sleep_ms(POLL_MS);
    }
}

/* Unlike the view's summary, it leaves out the alarms that have no bearing on replicas. */
static void sync_describe(const json_t *view, char *ret_text, size_t text_size)
{
    static const char *const related[] = {"node-down", "node-emptied", "forming", "forgotten", "no-leader",
        "replicas-behind", "under-replicated", "disk-full"};
    const json_t *shards = json_object_get(view, "shards"), *alarm;
    size_t count = (size_t)json_integer_value(
        json_object_get(json_array_get(shards, json_array_size(shards) - 1), "shard"));
    long long copies = json_integer_value(json_object_get(view, "replication"));
    size_t used = 0, i;
    if (json_is_true(json_object_get(view, "safe"))) {
        snprintf(ret_text, text_size, "all %zu shard%s %lld of %lld replica%s in sync", count,
            count == 1 ? " has" : "s have", copies, copies, copies == 1 ? "" : "s");
        return;
    }
    json_array_foreach(json_object_get(view, "alarms"), i, alarm)
    {
        for (size_t k = 0; k < sizeof related / sizeof related[0] && used < text_size; k++) {
            if (ctl_text_is(alarm, "alarm", related[k])) {
                used += (size_t)snprintf(ret_text + used, text_size - used, "%s%s", used ? "; " : "",
                    json_string_value(json_object_get(alarm, "text")));
            }
        }
    }
    if (used < text_size && (used == 0 || ctl_view_stall(view))) {
        snprintf(ret_text + used, text_size - used, "%s%s", used ? "; " : "",
            ctl_view_stall(view) ? ctl_view_stall(view) : "replicas are moving to other routers");
    }
}

static int ctl_cluster_await_safe(const struct ctl_arguments *arguments)
{
    struct ctl_access *access;
    json_t *view;
    int status = ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    status = safe_wait(access, arguments->timeout_s, &view);
    if (status) {
        ctl_access_close(&access);
        return status;
    }
    char summary[1024];
    bool safe = json_is_true(json_object_get(view, "safe"));
    sync_describe(view, summary, sizeof summary);
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:b, s:s}", "safe", safe, "summary", summary));
    } else if (safe) {
        printf("%s\n", summary);
    }
    status = safe ? CTL_OK
                  : ctl_fail(CTL_TEMPORARY, "the cluster is not in sync after %u s: %s", arguments->timeout_s,
                        summary);
    json_decref(view);
    ctl_access_close(&access);
    return status;
}

const struct ctl_verb ctl_cluster_verbs[] = {
    {"cluster status", NULL, "show routers, shards, alarms and what to do next", "wardpostctl cluster status",
        FOR_CLUSTER | FOR_CA | FOR_CHECK, .run = ctl_cluster_status, .console = true},
    {"cluster await-safe", NULL,
        "wait until all replicas of every shard are in sync (exit status 75 on timeout)",
        "wardpostctl cluster await-safe --timeout 120", FOR_CLUSTER | FOR_PATIENCE,
        .run = ctl_cluster_await_safe},
    {0},
};
