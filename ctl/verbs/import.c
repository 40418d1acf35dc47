/* `user import`: adds and updates the people of a staff list. Everything that can be checked is checked
 * before the first change. */
#include "ctl/import/import.h"

#include <stdio.h>

#include "base/json.h"
#include "base/try.h"
#include "ctl/cluster/goal.h"
#include "ctl/import/ring.h"
#include "ctl/import/staff.h"
#include "ctl/import/staff_check.h"
#include "ctl/ring/target.h"
#include "ctl/schedule/preview.h"
#include "ctl/verbs/profile.h"

/* Adds the person's line to `wanted`, by team and user. */
static void person_plan(struct ctl_import *import, const json_t *person, json_t *wanted, json_t *skipped)
{
    const char *user = wp_json_string(person, "user");
    const json_t *present = json_object_get(import->users, user);
    json_t *line = json_object_get(person, "line");
    if (wp_json_is(present, "state", "deactivated")) {
        ctl_fail(CTL_OK, "line %lld: skipping \"%s\", who is deactivated",
            (long long)json_integer_value(line), user);
        json_array_append_new(skipped, json_string(user));
        return;
    }
    ctl_import_user(import, user, person, !present);
    json_t *teams = json_object_get(person, "teams");
    for (void *at = json_object_iter(teams); at; at = json_object_iter_next(teams, at)) {
        const char *team = json_object_iter_key(at);
        if (!json_object_get(wanted, team)) {
            json_object_set_new(wanted, team, json_object());
        }
        json_object_set(json_object_get(wanted, team), user, line);
    }
}

/* A team whose only rows are those of skipped people is not added, and so gets no number. */
static void team_phones_plan(struct ctl_import *import, const json_t *person)
{
    const json_t *rows = json_object_get(person, "team_phones");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *team = wp_json_string(json_array_get(rows, i), "team");
        if (json_object_get(import->teams, team) || json_object_get(import->new_teams, team)) {
            ctl_import_team_phone(import, team, json_object_get(json_array_get(rows, i), "phone"));
        }
    }
}

[[nodiscard]] static int team_plan(struct ctl_import *import, const char *team, json_t *wanted)
{
    json_t *members = NULL;
    int status = ctl_import_members(import, team, &members);
    size_t count = json_object_size(members);
    const char *user;
    json_t *line;
    json_object_foreach(wanted, user, line)
    {
        count += !json_object_get(members, user);
        if (!status && count > CTL_TEAM_MEMBERS_MAX) {
            status = ctl_fail(CTL_REFUSED,
                "line %lld: team \"%s\" would have more than %u members; nothing was changed",
                (long long)json_integer_value(line), team, CTL_TEAM_MEMBERS_MAX);
        }
    }
    if (!status) {
        ctl_import_team(import, team, members, wanted);
    }
    json_decref(members);
    return status;
}

/* Returns a new set of the existing users who join a team. */
static json_t *joiners_find(const struct ctl_import *import)
{
    json_t *joiners = json_object();
    const char *team;
    json_t *users;
    json_object_foreach(import->joining, team, users)
    {
        for (size_t i = 0; i < json_array_size(users); i++) {
            const char *user = json_string_value(json_array_get(users, i));
            if (json_object_get(import->users, user)) {
                json_object_set_new(joiners, user, json_true());
            }
        }
    }
    return joiners;
}

/* Somebody who joins a team may have moved, and would still get the pages of the former one. Other people's
 * unlisted teams are usually kept by hand, and naming them in every import would hide these. */
[[nodiscard]] static int former_teams_warn(struct ctl_import *import, const json_t *wanted)
{
    int status = CTL_OK;
    json_t *joiners = joiners_find(import);
    for (void *at = json_object_iter(import->teams); at && !status && json_object_size(joiners) > 0;
        at = json_object_iter_next(import->teams, at)) {
        const char *team = json_object_iter_key(at);
        json_t *members = NULL;
        status = ctl_import_members(import, team, &members);
        const char *user;
        json_t *is_synced;
        json_object_foreach(members, user, is_synced)
        {
            if (json_is_false(is_synced) && json_object_get(joiners, user) &&
                !json_object_get(json_object_get(wanted, team), user)) {
                ctl_fail(CTL_OK,
                    "%s joins a team and also stays in %s, which the file does not list for them; if they "
                    "have moved, run wardpostctl team member remove %s %s",
                    user, team, team, user);
            }
        }
        json_decref(members);
    }
    json_decref(joiners);
    return status;
}

/* Removes the rows that would give an enrolled person's username, and so their pages, to somebody else. */
static void strangers_skip(const struct ctl_import *import, json_t *people, json_t *skipped)
{
    for (size_t i = 0; i < json_array_size(people);) {
        const json_t *person = json_array_get(people, i);
        if (ctl_staff_warn_taken(person, json_object_get(import->users, wp_json_string(person, "user")))) {
            json_array_append(skipped, json_object_get(person, "user"));
            json_array_remove(people, i);
        } else {
            i++;
        }
    }
}

[[nodiscard]] static int plan_make(
    const struct ctl_arguments *arguments, struct ctl_import *import, json_t *people, json_t *skipped)
{
    if (!arguments->rename) {
        strangers_skip(import, people, skipped);
    }
    struct ctl_csv csv = {.literal = arguments->literal};
    ctl_staff_check(&csv, people, import->users, import->teams);
    int status = ctl_csv_finish(&csv, arguments->name);
    json_t *wanted = json_object();
    for (size_t i = 0; i < json_array_size(people) && !status; i++) {
        person_plan(import, json_array_get(people, i), wanted, skipped);
    }
    const char *team;
    json_t *users;
    json_object_foreach(wanted, team, users)
    {
        status = status ? status : team_plan(import, team, users);
    }
    for (size_t i = 0; i < json_array_size(people) && !status; i++) {
        team_phones_plan(import, json_array_get(people, i));
    }
    status = status ? status : former_teams_warn(import, wanted);
    json_decref(wanted);
    return status;
}

static void person_rings_plan(struct ctl_ring_import *rings, const json_t *person, bool literal)
{
    const char *user = wp_json_string(person, "user");
    for (Wp__RingChannel channel = 0; channel < WP_RING_CHANNELS; channel++) {
        const char *word = wp_ring_channel_word(channel);
        const char *target = wp_json_string(person, word);
        const char *before = ctl_ring_target_of(json_object_get(rings->present, user), channel);
        if (target && !literal && ctl_ring_target_is_truncated(target, before)) {
            ctl_fail(CTL_OK,
                "keeping the ring %s of %s, which has lost its leading + or 0 in the file; format the column "
                "as text, or use --literal",
                word, user);
        } else if (target) {
            ctl_ring_import_plan(rings, user, channel, target);
        }
    }
}

/* A file without targets makes no request about them. */
[[nodiscard]] static int rings_plan(
    const struct ctl_import *import, struct ctl_ring_import *rings, const json_t *people, bool literal)
{
    for (size_t i = 0; i < json_array_size(people); i++) {
        const json_t *person = json_array_get(people, i);
        const char *user = wp_json_string(person, "user");
        bool has_target = json_object_get(person, "call") || json_object_get(person, "text");
        if (!has_target || wp_json_is(json_object_get(import->users, user), "state", "deactivated")) {
            continue;
        }
        if (!rings->present) {
            WP_TRY(ctl_ring_import_begin(rings, import->access, import->verbose));
        }
        person_rings_plan(rings, person, literal);
    }
    return CTL_OK;
}

[[nodiscard]] static int plan_apply(const struct ctl_import *import, const struct ctl_ring_import *rings)
{
    WP_TRY(ctl_import_apply(import));
    return ctl_ring_import_apply(rings, import->access);
}

/* One name shows whether its parts are in the right order. */
static void reading_print(const json_t *columns, const json_t *people)
{
    ctl_preview_columns_print(columns);
    for (size_t i = 0; i < json_array_size(people); i++) {
        const json_t *person = json_array_get(people, i);
        if (wp_json_string(person, "name")) {
            printf("For example, %s is named \"%s\".\n", wp_json_text(person, "user"),
                wp_json_text(person, "name"));
            break;
        }
    }
    putchar('\n');
}

static void plan_print(const struct ctl_arguments *arguments, const struct ctl_import *import,
    const struct ctl_ring_import *rings, json_t *skipped, json_t *columns)
{
    if (arguments->json) {
        json_t *counts = ctl_import_counts(import);
        ctl_ring_import_counts_add(rings, counts);
        json_object_update_new(counts, json_pack("{s:b, s:O, s:O}", "dry_run", arguments->dry_run, "skipped",
                                           skipped, "columns", columns));
        ctl_print_json_new(counts);
        return;
    }
    ctl_import_phones_print(import);
    ctl_ring_import_print(rings);
    printf("users: %zu added, %zu updated, %zu unchanged, %zu skipped; teams: %zu added; memberships: %zu "
           "added\n%s",
        import->added, import->updated, import->unchanged, json_array_size(skipped),
        json_object_size(import->new_teams), import->memberships,
        arguments->dry_run ? "This was a dry run; nothing was changed.\n" : "");
}

[[nodiscard]] static int user_import(const struct ctl_arguments *arguments)
{
    json_t *people = NULL;
    json_t *columns = NULL;
    struct ctl_import import = {.verbose = arguments->dry_run && !arguments->json};
    int status = ctl_staff_read(arguments, &people, &columns);
    status = status ? status : ctl_access_open(arguments, &import.access);
    if (status) {
        json_decref(columns);
        json_decref(people);
        return status;
    }
    json_t *skipped = json_array();
    struct ctl_ring_import rings = {0};
    status = ctl_import_begin(&import);
    status = status ? status : plan_make(arguments, &import, people, skipped);
    if (!status) {
        status = rings_plan(&import, &rings, people, arguments->literal);
    }
    if (!status && !arguments->dry_run && (status = plan_apply(&import, &rings))) {
        ctl_fail(CTL_OK, "the import is incomplete; it is safe to run it again");
    }
    if (!status && import.verbose) {
        reading_print(columns, people);
    }
    if (!status) {
        plan_print(arguments, &import, &rings, skipped, columns);
    }
    ctl_ring_import_free(&rings);
    ctl_import_free(&import);
    json_decref(skipped);
    json_decref(columns);
    json_decref(people);
    ctl_access_close(&import.access);
    return status;
}

const struct ctl_verb ctl_import_verbs[] = {
    {"user import", "FILE",
        "add and update users from a CSV file (user, name, title, department, phone, teams, team phone, ring "
        "call, ring text)",
        "wardpostctl user import staff.csv --dry-run", FOR_CLUSTER | FOR_IMPORT | FOR_CSV | FOR_STAFF,
        .run = user_import, .audit = {{"POST /v1/profiles", "user import"}}},
    {0},
};
