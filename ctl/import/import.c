/* Nothing is sent before ctl_import_apply, so a caller can check the whole plan first. */
#include "ctl/import/import.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/json.h"
#include "ctl/access/list.h"
#include "proto/profile.h"

int ctl_import_begin(struct ctl_import *import)
{
    import->changes = json_array();
    import->joining = json_object();
    import->new_teams = json_object();
    import->team_phones = json_object();
    int status = ctl_list_by_name(import->access, CTL_LIST_USERS, &import->users);
    return status ? status : ctl_list_by_name(import->access, CTL_LIST_TEAMS, &import->teams);
}

void ctl_import_free(struct ctl_import *import)
{
    json_decref(import->users);
    json_decref(import->teams);
    json_decref(import->changes);
    json_decref(import->joining);
    json_decref(import->new_teams);
    json_decref(import->team_phones);
}

/* Prints, for example, ' (title "Nurse" to "Sister"; phone "4100" to "")'. */
static void fields_print(const json_t *present, const json_t *change)
{
    const char *opening = " (";
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        const char *field = wp_profile_fields[i];
        const char *value = wp_json_string(change, field);
        if (value) {
            printf("%s%s \"%s\" to \"%s\"", opening, field, wp_json_text(present, field), value);
            opening = "; ";
        }
    }
    putchar(')');
}

void ctl_import_user(struct ctl_import *import, const char *user, const json_t *fields, bool is_new)
{
    const json_t *present = is_new ? NULL : json_object_get(import->users, user);
    WP_ASSERT(is_new || present);
    json_t *change = json_pack("{s:s}", "user", user);
    for (int i = 0; i < WP_PROFILE_FIELDS; i++) {
        json_t *value = json_object_get(fields, wp_profile_fields[i]);
        if (value && strcmp(json_string_value(value), wp_json_text(present, wp_profile_fields[i])) != 0) {
            json_object_set(change, wp_profile_fields[i], value);
        }
    }
    if (present && json_object_size(change) == 1) {
        import->unchanged++;
    } else {
        *(present ? &import->updated : &import->added) += 1;
        json_array_append(import->changes, change);
        if (import->verbose) {
            printf("%s user %s", present ? "update" : "add", user);
            if (present) {
                fields_print(present, change);
            }
            putchar('\n');
        }
    }
    json_decref(change);
}

static void members_mark(json_t *members, const json_t *names, bool synced)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        json_object_set_new(members, json_string_value(json_array_get(names, i)), json_boolean(synced));
    }
}

int ctl_import_members(struct ctl_import *import, const char *team, json_t **ret_members)
{
    char path[128];
    json_t *answer = NULL;
    (void)snprintf(path, sizeof path, "/v1/teams/%s/members", team);
    int status =
        json_object_get(import->teams, team) ? ctl_call(import->access, "GET", path, NULL, &answer) : CTL_OK;
    if (!status) {
        *ret_members = json_object();
        members_mark(*ret_members, json_object_get(answer, "members"), false);
        members_mark(*ret_members, json_object_get(answer, "synced"), true);
    }
    json_decref(answer);
    return status;
}

void ctl_import_team(struct ctl_import *import, const char *team, json_t *members, json_t *wanted)
{
    bool is_new = !json_object_get(import->teams, team);
    json_t *joining = json_array();
    if (is_new) {
        json_object_set_new(import->new_teams, team, json_true());
    }
    for (void *at = json_object_iter(wanted); at; at = json_object_iter_next(wanted, at)) {
        const char *user = json_object_iter_key(at);
        const json_t *member = json_object_get(members, user);
        if (!member || (import->synced && json_is_false(member))) {
            json_array_append_new(joining, json_string(user));
        }
        import->memberships += !member;
        if (!member && import->verbose) {
            printf("add %s to %steam %s\n", user, is_new ? "new " : "", team);
        }
    }
    json_object_set_new(import->joining, team, joining);
}

void ctl_import_team_phone(struct ctl_import *import, const char *team, json_t *phone)
{
    if (!phone || json_object_get(import->team_phones, team) ||
        json_equal(phone, json_object_get(json_object_get(import->teams, team), "phone"))) {
        return;
    }
    json_object_set(import->team_phones, team, phone);
    if (import->verbose) {
        printf("set the phone of team %s to %s\n", team, json_string_value(phone));
    }
}

int ctl_import_post(struct ctl_access *access, const char *path, const char *member, const json_t *rows)
{
    int status = CTL_OK;
    for (size_t at = 0; at < json_array_size(rows) && !status;) {
        json_t *batch = json_array();
        for (size_t end = at + CTL_IMPORT_BATCH_ROWS; at < end && at < json_array_size(rows); at++) {
            json_array_append(batch, json_array_get(rows, at));
        }
        status = ctl_call(access, "POST", path, json_pack("{s:o}", member, batch), NULL);
    }
    return status;
}

/* A sync has added its teams already, together with their keys. */
[[nodiscard]] static int team_join(const struct ctl_import *import, const char *team, json_t *users)
{
    int status = json_object_get(import->new_teams, team) && !import->synced
                     ? ctl_call(import->access, "POST", "/v1/teams", json_pack("{s:s}", "team", team), NULL)
                     : CTL_OK;
    if (status || json_array_size(users) == 0) {
        return status;
    }
    char path[128];
    (void)snprintf(path, sizeof path, "/v1/teams/%s/members", team);
    json_t *body = json_pack("{s:O, s:o*}", "add", users, "synced", import->synced ? json_true() : NULL);
    return ctl_call(import->access, "POST", path, body, NULL);
}

int ctl_import_apply(const struct ctl_import *import)
{
    int status = ctl_import_post(import->access, "/v1/profiles", "users", import->changes);
    const char *team;
    json_t *users;
    json_object_foreach(import->joining, team, users)
    {
        status = status ? status : team_join(import, team, users);
    }
    json_t *phone;
    json_object_foreach(import->team_phones, team, phone)
    {
        char path[128];
        (void)snprintf(path, sizeof path, "/v1/teams/%s/phone", team);
        status = status ? status
                        : ctl_call(import->access, "POST", path, json_pack("{s:O}", "phone", phone), NULL);
    }
    return status;
}

void ctl_import_phones_print(const struct ctl_import *import)
{
    if (json_object_size(import->team_phones) > 0) {
        printf("team phones: %zu set\n", json_object_size(import->team_phones));
    }
}

json_t *ctl_import_counts(const struct ctl_import *import)
{
    size_t phones = json_object_size(import->team_phones);
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:o*}", "added", (json_int_t)import->added, "updated",
        (json_int_t)import->updated, "unchanged", (json_int_t)import->unchanged, "teams_added",
        (json_int_t)json_object_size(import->new_teams), "memberships_added", (json_int_t)import->memberships,
        "team_phones", phones ? json_integer((json_int_t)phones) : NULL);
}
