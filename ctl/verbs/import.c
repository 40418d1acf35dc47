/* `user import`: compares a staff list with the cluster and sends only the differences. Everything that can
 * be checked is checked before the first change. Each change can be repeated, so an interrupted import is
 * finished by running it again. */
#include <stdio.h>
#include <string.h>

#include "ctl/list.h"
#include "ctl/staff.h"
#include "proto/profile.h"

#define BATCH_ROWS 1000U       /* The limit of POST /v1/profiles. */
#define TEAM_MEMBERS_MAX 5000U /* The routers' limit. */

struct plan {
    json_t *changes;   /* Rows for POST /v1/profiles. */
    json_t *joining;   /* By team, the set of users to add. */
    json_t *new_teams; /* A set. */
    json_t *skipped;   /* Deactivated users. */
    size_t added;
    size_t unchanged;
    size_t memberships;
    bool verbose;
};

static const char *text_of(const json_t *object, const char *member)
{
    return json_string_value(json_object_get(object, member));
}

/* `present` is the user's row of `user list`, or NULL. */
static void user_plan(struct plan *plan, const json_t *row, const json_t *present)
{
    const char *user = text_of(row, "user");
    if (text_of(present, "state") && strcmp(text_of(present, "state"), "deactivated") == 0) {
        ctl_fail(CTL_OK, "line %lld: skipping \"%s\", who is deactivated",
            (long long)json_integer_value(json_object_get(row, "line")), user);
        json_array_append_new(plan->skipped, json_string(user));
        return;
    }
    json_t *change = json_pack("{s:O}", "user", json_object_get(row, "user"));
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        json_t *value = json_object_get(row, wp_profile_fields[i]);
        if (value && !json_equal(value, json_object_get(present, wp_profile_fields[i]))) {
            json_object_set(change, wp_profile_fields[i], value);
        }
    }
    if (present && json_object_size(change) == 1) {
        plan->unchanged++;
    } else {
        plan->added += !present;
        json_array_append(plan->changes, change);
        if (plan->verbose) {
            printf("%s user %s\n", present ? "update" : "add", user);
        }
    }
    json_decref(change);
    size_t i;
    const json_t *name;
    json_array_foreach(json_object_get(row, "teams"), i, name)
    {
        const char *team = json_string_value(name);
        if (!json_object_get(plan->joining, team)) {
            json_object_set_new(plan->joining, team, json_object());
        }
        json_object_set(json_object_get(plan->joining, team), user, json_object_get(row, "line"));
    }
}

/* Takes those who are members already out of `joining`. */
static int team_plan(
    struct ctl_access *access, struct plan *plan, const char *team, bool exists, json_t *joining)
{
    char path[128];
    json_t *answer = NULL;
    (void)snprintf(path, sizeof path, "/v1/teams/%s/members", team);
    int status = exists ? ctl_call(access, "GET", path, NULL, &answer) : CTL_OK;
    size_t count = json_array_size(json_object_get(answer, "members"));
    for (size_t i = 0; i < count; i++) {
        json_object_del(joining, json_string_value(json_array_get(json_object_get(answer, "members"), i)));
    }
    json_decref(answer);
    if (!exists) {
        json_object_set_new(plan->new_teams, team, json_true());
    }
    const char *user;
    json_t *line;
    json_object_foreach(joining, user, line)
    {
        if (!status && ++count > TEAM_MEMBERS_MAX) {
            return ctl_fail(CTL_REFUSED,
                "line %lld: team \"%s\" would have more than %u members; nothing was changed",
                (long long)json_integer_value(line), team, TEAM_MEMBERS_MAX);
        }
        if (!status && plan->verbose) {
            printf("add %s to %steam %s\n", user, exists ? "" : "new ", team);
        }
    }
    plan->memberships += json_object_size(joining);
    return status;
}

static int plan_make(struct ctl_access *access, const json_t *rows, struct plan *plan)
{
    json_t *users = NULL;
    json_t *teams = NULL;
    int status = ctl_list_by_name(access, CTL_LIST_USERS, &users);
    status = status ? status : ctl_list_by_name(access, CTL_LIST_TEAMS, &teams);
    for (size_t i = 0; i < json_array_size(rows) && !status; i++) {
        const json_t *row = json_array_get(rows, i);
        user_plan(plan, row, json_object_get(users, text_of(row, "user")));
    }
    const char *team;
    json_t *joining;
    json_object_foreach(plan->joining, team, joining)
    {
        status =
            status ? status : team_plan(access, plan, team, json_object_get(teams, team) != NULL, joining);
    }
    json_decref(users);
    json_decref(teams);
    return status;
}

static int team_join(struct ctl_access *access, const char *team, bool is_new, json_t *joining)
{
    int status =
        is_new ? ctl_call(access, "POST", "/v1/teams", json_pack("{s:s}", "team", team), NULL) : CTL_OK;
    if (status || json_object_size(joining) == 0) {
        return status;
    }
    json_t *users = json_array();
    for (void *at = json_object_iter(joining); at; at = json_object_iter_next(joining, at)) {
        json_array_append_new(users, json_string(json_object_iter_key(at)));
    }
    char path[128];
    (void)snprintf(path, sizeof path, "/v1/teams/%s/members", team);
    return ctl_call(access, "POST", path, json_pack("{s:o}", "add", users), NULL);
}

static int plan_apply(struct ctl_access *access, const struct plan *plan)
{
    int status = CTL_OK;
    for (size_t at = 0; at < json_array_size(plan->changes) && !status;) {
        json_t *batch = json_array();
        for (size_t end = at + BATCH_ROWS; at < end && at < json_array_size(plan->changes); at++) {
            json_array_append(batch, json_array_get(plan->changes, at));
        }
        status = ctl_call(access, "POST", "/v1/profiles", json_pack("{s:o}", "users", batch), NULL);
    }
    const char *team;
    json_t *joining;
    json_object_foreach(plan->joining, team, joining)
    {
        status = status ? status
                        : team_join(access, team, json_object_get(plan->new_teams, team) != NULL, joining);
    }
    if (status) {
        ctl_fail(CTL_OK, "the import is incomplete; it is safe to run it again");
    }
    return status;
}

static void plan_print(const struct ctl_arguments *arguments, const struct plan *plan)
{
    size_t updated = json_array_size(plan->changes) - plan->added;
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:b, s:I, s:I, s:I, s:O, s:I, s:I}", "dry_run", arguments->dry_run,
            "added", (json_int_t)plan->added, "updated", (json_int_t)updated, "unchanged",
            (json_int_t)plan->unchanged, "skipped", plan->skipped, "teams_added",
            (json_int_t)json_object_size(plan->new_teams), "memberships_added",
            (json_int_t)plan->memberships));
        return;
    }
    printf("users: %zu added, %zu updated, %zu unchanged, %zu skipped; teams: %zu added; memberships: %zu "
           "added\n%s",
        plan->added, updated, plan->unchanged, json_array_size(plan->skipped),
        json_object_size(plan->new_teams), plan->memberships,
        arguments->dry_run ? "This was a dry run; nothing was changed.\n" : "");
}

static int user_import(const struct ctl_arguments *arguments)
{
    json_t *rows = NULL;
    struct ctl_access *access;
    int status = ctl_staff_read(arguments->name, &rows);
    status = status ? status : ctl_access_open(arguments, &access);
    if (status) {
        json_decref(rows);
        return status;
    }
    struct plan plan = {.changes = json_array(),
        .joining = json_object(),
        .new_teams = json_object(),
        .skipped = json_array(),
        .verbose = arguments->dry_run && !arguments->json};
    status = plan_make(access, rows, &plan);
    status = status || arguments->dry_run ? status : plan_apply(access, &plan);
    if (!status) {
        plan_print(arguments, &plan);
    }
    json_decref(plan.changes);
    json_decref(plan.joining);
    json_decref(plan.new_teams);
    json_decref(plan.skipped);
    json_decref(rows);
    ctl_access_close(&access);
    return status;
}

const struct ctl_verb ctl_import_verbs[] = {
    {"user import", "FILE", "add and update users from a CSV file (user, name, title, department, teams)",
        "wardpostctl user import staff.csv --dry-run", FOR_CLUSTER | FOR_IMPORT, user_import},
    {0},
};
