/* Why this file exists: the verbs about teams are requests to the router that leads the shard of the team's
 * name. */
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "ctl/access/access.h"
#include "ctl/command.h"
#include "ctl/cluster/goal.h"
#include "ctl/verbs/profile.h"
#include "ctl/verbs/references.h"
#include "proto/address.h"

static int team_check(const char *name)
{
    return wp_address_valid(name)
               ? CTL_OK
               : ctl_fail(CTL_USAGE,
                     "\"%s\" is not a valid team name: use 1 to 64 characters from a-z 0-9 . _ -", name);
}

/* Warns if the request has left the team without members, or closed it to integrations. */
static void references_warn(const struct ctl_arguments *arguments, const json_t *body, json_t *answer)
{
    struct ctl_access *access;
    bool closes = ctl_text_is(body, "senders", "members");
    if ((!closes && !json_object_get(body, "remove")) || ctl_access_open(arguments, &access)) {
        return;
    }
    char address[WP_ADDRESS_SIZE];
    json_t *warnings = json_array();
    wp_address_format(WP_ADDRESS_TEAM, arguments->name, address);
    if (closes) {
        ctl_references_check_aliases(access, address, " (only its members may write to it)", warnings);
    } else {
        ctl_references_check_vacant(access, address, warnings);
    }
    ctl_warnings_report(warnings, answer);
    ctl_access_close(&access);
}

/* One request about `arguments->name`; `done` is said of it. */
static int change(const struct ctl_arguments *arguments, const char *method, const char *path, json_t *body,
    const char *done)
{
    int status = team_check(arguments->name);
    if (status) {
        json_decref(body);
        return status;
    }
    json_t *answer = NULL;
    status = ctl_call_once(arguments, method, path, json_incref(body), &answer);
    if (!status) {
        references_warn(arguments, body, answer);
    }
    json_decref(body);
    if (!status && arguments->json) {
        ctl_print_json(answer);
    } else if (!status) {
        printf("team %s %s\n", arguments->name, done);
    }
    json_decref(answer);
    return status;
}

static int ctl_team_add(const struct ctl_arguments *arguments)
{
    return change(arguments, "POST", "/v1/teams", json_pack("{s:s}", "team", arguments->name), "added");
}

static int ctl_team_remove(const struct ctl_arguments *arguments)
{
    WP_TRY(team_check(arguments->name));
    return ctl_address_remove(arguments, WP_ADDRESS_TEAM, arguments->name);
}

static int members_change(const struct ctl_arguments *arguments, const char *what)
{
    char path[128];
    json_t *users = json_array();
    for (unsigned i = 1; i < arguments->word_count; i++) {
        json_array_append_new(users, json_string(arguments->all_words[i]));
    }
    snprintf(path, sizeof path, "/v1/teams/%.64s/members", arguments->name);
    return change(arguments, "POST", path, json_pack("{s:o}", what, users), "updated");
}

/* A team's shard does not know the users of other shards, so each name is looked up. */
static void strangers_warn(const struct ctl_arguments *arguments)
{
    struct ctl_access *access;
    if (ctl_access_open(arguments, &access)) {
        return;
    }
    int error = WP_OK;
    for (unsigned i = 1; i < arguments->word_count && (!error || error == WP_E_NOT_FOUND); i++) {
        const char *user = arguments->all_words[i];
        char path[128];
        json_t *answer = NULL;
        snprintf(path, sizeof path, "/v1/users/%.64s/devices", user);
        error = wp_operator_call(access->op, "GET", path, NULL, &answer, access->text, sizeof access->text);
        const char *state = json_string_value(json_object_get(answer, "state"));
        if (error == WP_E_NOT_FOUND) {
            fprintf(stderr, "wardpostctl: warning: \"%s\" is not a user and receives nothing until added\n",
                user);
        } else if (error) {
            fprintf(stderr, "wardpostctl: warning: cannot check that the members exist: %s\n", access->text);
        } else if (state && strcmp(state, "deactivated") == 0) {
            fprintf(stderr, "wardpostctl: warning: \"%s\" is deactivated and receives nothing\n", user);
        }
        json_decref(answer);
    }
    ctl_access_close(&access);
}

static int ctl_team_member_add(const struct ctl_arguments *arguments)
{
    int status = members_change(arguments, "add");
    if (!status) {
        strangers_warn(arguments);
    }
    return status;
}

static int ctl_team_senders(const struct ctl_arguments *arguments)
{
    char path[128];
    const char *senders = arguments->words[1];
    bool anyone = strcmp(senders, "anyone") == 0;
    if (!anyone && strcmp(senders, "members") != 0) {
        return ctl_fail(CTL_USAGE, "invalid senders \"%s\": expected members or anyone", senders);
    }
    snprintf(path, sizeof path, "/v1/teams/%.64s/senders", arguments->name);
    return change(arguments, "POST", path, json_pack("{s:s}", "senders", senders),
        anyone ? "accepts messages from anyone" : "accepts messages only from its members");
}

static int ctl_team_member_remove(const struct ctl_arguments *arguments)
{
    return members_change(arguments, "remove");
}

static int ctl_team_member_list(const struct ctl_arguments *arguments)
{
    char path[128];
    json_t *answer = NULL;
    int status = team_check(arguments->name);
    if (status) {
        return status;
    }
    snprintf(path, sizeof path, "/v1/teams/%s/members", arguments->name);
    status = ctl_call_once(arguments, "GET", path, NULL, &answer);
    if (!status && arguments->json) {
        ctl_print_json(answer);
    } else if (!status) {
        size_t i;
        const json_t *user;
        json_array_foreach(json_object_get(answer, "members"), i, user)
        {
            printf("%s\n", json_string_value(user));
        }
    }
    json_decref(answer);
    return status;
}

const struct ctl_verb ctl_team_verbs[] = {
    {"team add", "TEAM", "add a team", "wardpostctl team add icu", FOR_CLUSTER, .run = ctl_team_add,
        .console = true, .audit = {{"POST /v1/teams", "team add"}}},
    {"team remove", "TEAM", "remove a team; messages already sent to it are still delivered",
        "wardpostctl team remove icu", FOR_CLUSTER | FOR_REMOVAL, .run = ctl_team_remove, .console = true,
        .audit = {{"DELETE /v1/teams/*", "team remove"}}},
    {"team senders", "TEAM WHO", "set who may send to a team: members (the default) or anyone",
        "wardpostctl team senders code anyone", FOR_CLUSTER, .run = ctl_team_senders, .console = true,
        .audit = {{"POST /v1/teams/*/senders", "team senders"}}},
    {"team name", "TEAM TEXT", "set the name that the app shows for a team, or none",
        "wardpostctl team name icu 'Intensive care'", FOR_CLUSTER, .run = ctl_team_name, .console = true,
        .audit = {{"POST /v1/teams/*/name", "team name"}}},
    {"team phone", "TEAM NUMBER", "set the telephone number at which every user can call a team, or none",
        "wardpostctl team phone icu '+44 20 7946 0958'", FOR_CLUSTER, .run = ctl_team_phone, .console = true,
        .audit = {{"POST /v1/teams/*/phone", "team phone"}}},
    {"team member add", "TEAM USER...", "add users to a team (all or none)",
        "wardpostctl team member add icu alice bob", FOR_CLUSTER, .run = ctl_team_member_add, .console = true,
        .audit = {{"POST /v1/teams/*/members", "team member "}}},
    {"team member list", "TEAM", "list the members of a team", "wardpostctl team member list icu",
        FOR_CLUSTER, .run = ctl_team_member_list, .console = true},
    {"team member remove", "TEAM USER...", "remove users from a team",
        "wardpostctl team member remove icu bob", FOR_CLUSTER, .run = ctl_team_member_remove,
        .console = true},
    {0},
};
