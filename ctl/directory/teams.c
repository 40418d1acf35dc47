/* A linked team is found by key alone, so it keeps its name when the group is renamed.
 *
 * 1. A member whom the group has listed goes when the group no longer does. Other members stay.
 * 2. A team whose group has vanished keeps its members, except leavers, so that pages still reach somebody.
 * 3. A deactivated leaver goes from every team.
 * 4. While a member of the group cannot be resolved, only leavers go, because it may stand for anybody.
 * 5. So too if the group has nobody, because a hidden list looks like an empty one. */
#include "ctl/directory/teams.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "ctl/cluster/goal.h"
#include "ctl/import/names.h"

/* Adds the group's key to `keys` under the name of its team. */
static void group_place(struct ctl_plan *plan, const char *key, const json_t *group, json_t *keys)
{
    char team[WP_NAME_SIZE_MAX + 1];
    bool valid = ctl_team_name_make(wp_json_string(group, "name"), team) && ctl_username_valid(team);
    if (!valid || json_object_get(keys, team)) {
        ctl_plan_problem(plan,
            "skipping %s: %s. To choose its team, run wardpostctl directory link '#TEAM' %s",
            wp_json_string(group, "dn"),
            valid ? "another group has the team of its name" : "its name is not valid for a team", key);
        return;
    }
    json_object_set_new(keys, team, json_string(key));
    json_object_set_new(plan->team_links, team, json_string(key));
    if (plan->import.verbose) {
        printf("%s team %s\n", json_object_get(plan->import.teams, team) ? "adopt" : "add", team);
    }
}

/* Returns the key of each group that has a team, by that team's name. */
static json_t *groups_place(struct ctl_plan *plan)
{
    json_t *keys = json_object();
    json_t *linked = json_object();
    const char *name;
    json_t *row;
    json_object_foreach(plan->import.teams, name, row)
    {
        const char *key = wp_json_string(row, "directory_key");
        if (key && json_object_get(plan->snapshot.groups, key)) {
            json_object_set_new(keys, name, json_string(key));
            json_object_set_new(linked, key, json_true());
        }
    }
    json_object_foreach(plan->snapshot.groups, name, row)
    {
        if (!json_object_get(linked, name)) {
            group_place(plan, name, row, keys);
        }
    }
    json_decref(linked);
    return keys;
}

static json_t *wanted_of(const struct ctl_plan *plan, const char *key)
{
    json_t *wanted = json_object();
    json_t *people = json_object_get(json_object_get(plan->snapshot.groups, key), "members");
    for (void *at = json_object_iter(people); at; at = json_object_iter_next(people, at)) {
        const char *user = wp_json_string(plan->placed, json_object_iter_key(at));
        if (user) {
            json_object_set_new(wanted, user, json_true());
        }
    }
    return wanted;
}

static void member_remove(struct ctl_plan *plan, json_t *leaving, const char *team, const char *user)
{
    if (!json_object_get(leaving, team)) {
        json_object_set_new(leaving, team, json_array());
    }
    json_array_append_new(json_object_get(leaving, team), json_string(user));
    plan->removals++;
    if (plan->import.verbose) {
        printf("remove %s from team %s\n", user, team);
    }
}

/* Takes the leavers who go out of `members`. */
static void leavers_remove(struct ctl_plan *plan, const char *team, bool linked, json_t *members)
{
    const char *name;
    json_t *synced;
    void *next;
    json_object_foreach_safe(members, next, name, synced)
    {
        const json_t *user = json_object_get(plan->import.users, name);
        if (ctl_user_left(user) &&
            (wp_json_is(user, "state", "deactivated") || (linked && json_is_true(synced)))) {
            member_remove(plan, plan->leaving_first, team, name);
            json_object_del(members, name);
        }
    }
}

/* Without referential integrity, a group still lists a deleted account, as "ann" or "uid=ann,...". */
static bool names_leaver(const struct ctl_plan *plan, const char *member)
{
    char name[WP_NAME_SIZE_MAX + 2];
    const char *value = strchr(member, '=') ? strchr(member, '=') + 1 : member;
    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(value, ","), value);
    wp_address_lower(name);
    return ctl_user_left(json_object_get(plan->import.users, name));
}

/* Reports the members of the group that cannot be resolved. Returns whether there are any. */
static bool unresolved_report(struct ctl_plan *plan, const char *team, const char *key)
{
    size_t before = json_array_size(plan->problems);
    json_t *names = json_object_get(json_object_get(plan->snapshot.groups, key), "unresolved");
    for (void *at = json_object_iter(names); at; at = json_object_iter_next(names, at)) {
        if (!names_leaver(plan, json_object_iter_key(at))) {
            ctl_plan_problem(plan,
                "team %s: cannot resolve %s, so only leavers are removed. Correct the group, or let bind_dn "
                "read "
                "the entry and its members",
                team, json_object_iter_key(at));
        }
    }
    return json_array_size(plan->problems) > before;
}

/* With `partial`, the group may have more members than `wanted`. */
static void group_follow(
    struct ctl_plan *plan, const char *team, json_t *members, json_t *wanted, bool partial)
{
    json_t *going = json_array();
    size_t others = 0; /* Members who are not wanted. */
    size_t listed = 0;
    const char *name;
    json_t *synced;
    json_object_foreach(members, name, synced)
    {
        bool follows = json_is_true(synced) &&
                       wp_json_string(json_object_get(plan->import.users, name), "directory_key");
        listed += follows;
        others += !json_object_get(wanted, name);
        if (follows && !partial && !json_object_get(wanted, name)) {
            json_array_append_new(going, json_string(name));
        }
    }
    if (json_array_size(going) > 0 && json_object_size(wanted) == 0 && !plan->may_empty) {
        ctl_plan_problem(plan,
            "team %s keeps its members, although its group seems empty. Let bind_dn read the group's "
            "members, "
            "or if it is right, sync once with --leave-percent 100",
            team);
        json_array_clear(going);
    }
    size_t most = json_object_size(wanted) + others;
    plan->staffed += listed > 0;
    plan->emptied += listed > 0 && !partial && json_object_size(wanted) == 0;
    if (most - json_array_size(going) > CTL_TEAM_MEMBERS_MAX) {
        ctl_plan_problem(plan, "adding nobody to team %s, which would have more than %u members", team,
            CTL_TEAM_MEMBERS_MAX);
        json_object_clear(wanted);
    }
    ctl_import_team(&plan->import, team, members, wanted);
    for (size_t i = 0; i < json_array_size(going); i++) {
        member_remove(plan, most > CTL_TEAM_MEMBERS_MAX ? plan->leaving_first : plan->leaving_last, team,
            json_string_value(json_array_get(going, i)));
    }
    json_decref(going);
}

/* `key` is that of the team's group, or NULL. */
[[nodiscard]] static int team_plan(struct ctl_plan *plan, const char *team, const char *key)
{
    json_t *members = NULL;
    bool linked = key || wp_json_string(json_object_get(plan->import.teams, team), "directory_key");
    int status = ctl_import_members(&plan->import, team, &members);
    if (status) {
        return status;
    }
    leavers_remove(plan, team, linked, members);
    if (key) {
        json_t *wanted = wanted_of(plan, key);
        group_follow(plan, team, members, wanted, unresolved_report(plan, team, key));
        json_decref(wanted);
        ctl_import_team_phone(
            &plan->import, team, json_object_get(json_object_get(plan->snapshot.groups, key), "phone"));
    } else if (linked) {
        ctl_plan_problem(plan,
            "the group of team %s is gone, and the team keeps its members. Remove the team, or run "
            "wardpostctl "
            "directory unlink '#%s'",
            team, team);
    }
    json_decref(members);
    return CTL_OK;
}

int ctl_teams_plan(struct ctl_plan *plan)
{
    json_t *keys = groups_place(plan);
    json_t *all = json_copy(plan->import.teams);
    json_object_update_missing(all, keys);
    int status = CTL_OK;
    for (void *at = json_object_iter(all); at && !status; at = json_object_iter_next(all, at)) {
        status = team_plan(plan, json_object_iter_key(at), wp_json_string(keys, json_object_iter_key(at)));
    }
    json_decref(all);
    json_decref(keys);
    return status;
}
