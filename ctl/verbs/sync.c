/* `directory sync`, and the verbs that correct its links by hand. A sync reads the cluster before the
 * directory: whatever another sync has linked by then is in the directory's answer, and so is never taken for
 * a leaver. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/json.h"
#include "ctl/access/list.h"
#include "ctl/cluster/goal.h"
#include "ctl/directory/people.h"
#include "ctl/directory/ring_targets.h"
#include "ctl/directory/servers.h"
#include "ctl/directory/teams.h"
#include "ctl/import/names.h"
#include "ctl/setup/paths.h"
#include "ctl/verbs/references.h"

#define CONFIG_PATH CTL_ETC_DIR "/directory.yaml"
#define STATUS_PATH "/v1/directory/status"

static json_t *names_of(json_t *set)
{
    json_t *names = json_array();
    for (void *at = json_object_iter(set); at; at = json_object_iter_next(set, at)) {
        json_array_append_new(names, json_string(json_object_iter_key(at)));
    }
    return names;
}

static json_t *locked_of(const struct ctl_plan *plan)
{
    json_t *locked = names_of(plan->adopted_leavers);
    for (void *at = json_object_iter(plan->suspend); at; at = json_object_iter_next(plan->suspend, at)) {
        if (wp_json_is(json_object_get(plan->import.users, json_object_iter_key(at)), "state", "active")) {
            json_array_append_new(locked, json_string(json_object_iter_key(at)));
        }
    }
    return locked;
}

/* Takes `names`. */
static void names_print(const char *done, json_t *names)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        printf("%s user %s\n", done, json_string_value(json_array_get(names, i)));
    }
    json_decref(names);
}

static void plan_print(const struct ctl_arguments *arguments, const struct ctl_plan *plan)
{
    const struct ctl_import *import = &plan->import;
    if (arguments->json) {
        json_t *counts = ctl_import_counts(import);
        ctl_ring_import_counts_add(&plan->rings, counts);
        json_object_update_new(
            counts, json_pack("{s:b, s:I, s:I, s:o, s:o, s:o, s:O}", "dry_run", arguments->dry_run, "adopted",
                        (json_int_t)plan->adopted, "memberships_removed", (json_int_t)plan->removals,
                        "locked", locked_of(plan), "unlocked", names_of(plan->resume), "deactivated",
                        names_of(plan->expire), "problems", plan->problems));
        ctl_print_json_new(counts);
        return;
    }
    if (!arguments->dry_run) { /* A dry run has named them while planning. */
        names_print("locked", locked_of(plan));
        names_print("unlocked", names_of(plan->resume));
        names_print("deactivated", names_of(plan->expire));
    }
    ctl_import_phones_print(import);
    ctl_ring_import_print(&plan->rings);
    printf("users: %zu added, %zu adopted, %zu updated, %zu unchanged, %zu locked, %zu unlocked, %zu "
           "deactivated; "
           "teams: %zu added; memberships: %zu added, %zu removed; problems: %zu\n%s",
        import->added, plan->adopted, import->updated, import->unchanged, plan->leavers,
        json_object_size(plan->resume), json_object_size(plan->expire), json_object_size(import->new_teams),
        import->memberships, plan->removals, json_array_size(plan->problems),
        arguments->dry_run ? "This was a dry run; nothing was changed.\n" : "");
}

[[nodiscard]] static int plan_make(const struct ctl_arguments *arguments, struct ctl_plan *plan)
{
    struct wp_directory_config *config = NULL;
    char text[1024];
    if (wp_directory_config_load(
            arguments->config ? arguments->config : CONFIG_PATH, &config, text, sizeof text)) {
        return ctl_fail(CTL_REFUSED, "%s", text);
    }
    plan->may_empty = arguments->leave_percent && strtoul(arguments->leave_percent, NULL, 10) == 100;
    plan->grace_ms = wp_duration_parse_ms(config->deactivate_after);
    plan->grace_ms = plan->grace_ms ? plan->grace_ms : UINT64_MAX;
    int status = ctl_plan_begin(plan);
    if (!status && arguments->scheduled && json_object_size(plan->import.users) == 0) {
        status = ctl_fail(CTL_REFUSED, "the cluster has no users; restore it, or run the first sync by hand");
    }
    if (!status) {
        status = ctl_servers_read(config, plan);
    }
    if (!status) {
        ctl_people_plan(plan, wp_clock_wall_ms());
        ctl_ring_targets_plan(plan, config);
        status = ctl_teams_plan(plan);
    }
    unsigned percent = arguments->leave_percent ? (unsigned)strtoul(arguments->leave_percent, NULL, 10)
                                                : config->leave_percent;
    wp_directory_config_free(&config);
    return status ? status : ctl_plan_check(plan, percent);
}

/* A return undoes neither the help desk's locks nor those that a restore has repeated. */
static void locks_warn(const struct ctl_plan *plan)
{
    for (void *at = json_object_iter(plan->resume); at; at = json_object_iter_next(plan->resume, at)) {
        const char *user = json_object_iter_key(at);
        char path[128];
        json_t *answer = NULL;
        (void)snprintf(path, sizeof path, "/v1/users/%s/devices", user);
        if (ctl_call(plan->import.access, "GET", path, NULL, &answer)) {
            return;
        }
        const json_t *devices = json_object_get(answer, "devices");
        for (size_t i = 0; i < json_array_size(devices); i++) {
            const json_t *device = json_array_get(devices, i);
            if (wp_json_true(device, "locked") && !wp_json_true(device, "wiped")) {
                ctl_fail(CTL_OK,
                    "warning: %s/%s stays locked; unless it is lost, run wardpostctl device unlock", user,
                    wp_json_string(device, "device"));
            }
        }
        json_decref(answer);
    }
}

[[nodiscard]] static int sync_run(const struct ctl_arguments *arguments, struct ctl_plan *plan)
{
    int status = plan_make(arguments, plan);
    if (status) {
        return ctl_fail((enum ctl_exit)status, "nothing was changed");
    }
    status = arguments->dry_run ? CTL_OK : ctl_plan_apply(plan);
    if (status) {
        return ctl_fail((enum ctl_exit)status, "the sync is incomplete; the next one finishes it");
    }
    plan_print(arguments, plan);
    if (!arguments->dry_run) {
        locks_warn(plan);
    }
    json_t *locked = locked_of(plan);
    if (json_array_size(locked) > 0) {
        json_t *warnings = json_array();
        ctl_references_check(plan->import.access, json_incref(locked), warnings);
        ctl_warnings_report(warnings, NULL);
    }
    json_decref(locked);
    return CTL_OK;
}

[[nodiscard]] static int directory_sync(const struct ctl_arguments *arguments)
{
    const char *percent = arguments->leave_percent;
    if (percent && (percent[strspn(percent, "0123456789")] || strtoul(percent, NULL, 10) > 100)) {
        return ctl_fail(
            CTL_USAGE, "invalid --leave-percent \"%s\": expected a number from 0 to 100", percent);
    }
    struct ctl_plan plan = {.import = {.verbose = arguments->dry_run && !arguments->json, .synced = true},
        .adopt = arguments->adopt,
        .unlock = arguments->unlock};
    int status = ctl_access_open(arguments, &plan.import.access);
    if (status) {
        return status;
    }
    /* Without the cluster, the directory is not read, and no outcome can be reported. */
    const int reach_status = ctl_call(plan.import.access, "GET", "/v1/status", NULL, NULL);
    status = reach_status ? reach_status : sync_run(arguments, &plan);
    if (!reach_status && !arguments->dry_run) {
        json_t *outcome = json_pack("{s:s, s:I}", "result", status ? "failed" : "ok", "problems",
            (json_int_t)json_array_size(plan.problems));
        int reported = ctl_call(plan.import.access, "POST", STATUS_PATH, outcome, NULL);
        status = status ? status : reported;
    }
    ctl_access_close(&plan.import.access);
    ctl_plan_free(&plan);
    return status;
}

/* No shard can tell whether a user or team of another shard has the key. */
[[nodiscard]] static int key_check(
    struct ctl_access *access, enum ctl_list which, const char *name, const char *key)
{
    json_t *rows = NULL;
    const char *other;
    json_t *row;
    int status = ctl_list_by_name(access, which, &rows);
    json_object_foreach(rows, other, row)
    {
        const char *theirs = wp_json_string(row, "directory_key");
        if (!status && theirs && strcasecmp(theirs, key) == 0 && strcmp(other, name) != 0 &&
            !wp_json_is(row, "state", "deactivated")) {
            status = ctl_fail(CTL_REFUSED, "%s is linked to this key; unlink it first", other);
        }
    }
    json_decref(rows);
    return status;
}

/* An empty key unlinks. */
[[nodiscard]] static int link_set(const struct ctl_arguments *arguments, const char *key)
{
    char typed[WP_ADDRESS_SIZE + 1];
    char path[128];
    (void)snprintf(typed, sizeof typed, "%s", arguments->name);
    wp_address_lower(typed);
    struct wp_address address = wp_address_parse(typed);
    bool team = address.kind == WP_ADDRESS_TEAM;
    if (!ctl_username_valid(address.name)) {
        return ctl_fail(CTL_USAGE, "\"%s\" is neither a valid username nor '#TEAM'", arguments->name);
    }
    struct ctl_access *access;
    int status = ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    (void)snprintf(path, sizeof path, "/v1/%s/%s/directory", team ? "teams" : "users", address.name);
    status = key[0] ? key_check(access, team ? CTL_LIST_TEAMS : CTL_LIST_USERS, address.name, key) : CTL_OK;
    json_t *answer = NULL;
    status = status ? status : ctl_call(access, "POST", path, json_pack("{s:s}", "key", key), &answer);
    if (!status && arguments->json) {
        ctl_print_json(answer);
    } else if (!status) {
        printf("%s %s\n", typed,
            key[0] ? "is linked; the next sync updates it" : "no longer follows the directory");
    }
    json_decref(answer);
    ctl_access_close(&access);
    return status;
}

[[nodiscard]] static int directory_link(const struct ctl_arguments *arguments)
{
    return arguments->words[1][0] ? link_set(arguments, arguments->words[1])
                                  : ctl_fail(CTL_USAGE, "the key must not be empty");
}

[[nodiscard]] static int directory_unlink(const struct ctl_arguments *arguments)
{
    return link_set(arguments, "");
}

[[nodiscard]] static int directory_stop(const struct ctl_arguments *arguments)
{
    int status = ctl_call_once(arguments, "POST", STATUS_PATH, json_pack("{s:s}", "result", "stopped"), NULL);
    if (!status && arguments->json) {
        ctl_print_json_new(json_pack("{s:b}", "stopped", true));
    } else if (!status) {
        printf("no further directory sync is expected; disable wardpost-directory.timer wherever it is "
               "enabled\n");
    }
    return status;
}

const struct ctl_verb ctl_sync_verbs[] = {
    {"directory sync", NULL,
        "follow LDAP or Active Directory: add and update people and teams, and lock leavers",
        "wardpostctl directory sync --dry-run", FOR_CLUSTER | FOR_IMPORT | FOR_SYNC, .run = directory_sync,
        .audit = {{"POST /v1/users/*/suspend", "user suspend"}, {"POST /v1/users/*/resume", "user resume"},
            {"POST /v1/users/*/expire", "user expire"}, {"POST /v1/directory/links", "directory sync"},
            {"POST /v1/directory/status", "directory status"}}},
    {"directory link", "NAME KEY",
        "link a user or '#team' to the directory entry with this objectGUID or entryUUID",
        "wardpostctl directory link jsmith2 6f1c2a34-9b7d-4e21-8c55-0a1b2c3d4e5f", FOR_CLUSTER,
        .run = directory_link,
        .audit = {{"POST /v1/users/*/directory", "directory link"},
            {"POST /v1/teams/*/directory", "directory link team"}}},
    {"directory unlink", "NAME", "manage a user or '#team' by hand again; undoes a leaver's lock",
        "wardpostctl directory unlink alice", FOR_CLUSTER, .run = directory_unlink},
    {"directory stop", NULL, "expect no more syncs, which ends the alarm directory-sync",
        "wardpostctl directory stop", FOR_CLUSTER, .run = directory_stop},
    {0},
};
