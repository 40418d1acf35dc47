/* The verbs `user cover` and `team cover`. A shard cannot check a cover on another one, so that is done here.
 */
#include "ctl/verbs/cover.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "ctl/access/access.h"
#include "ctl/cluster/goal.h"
#include "ctl/ring/rings.h"

[[nodiscard]] static int role_look_up(struct ctl_access *access, const char *role)
{
    char path[128];
    json_t *answer = NULL;
    snprintf(path, sizeof path, "/v1/roles/%.64s", role);
    int error = wp_operator_call(access->op, "GET", path, NULL, &answer, access->text, sizeof access->text);
    json_decref(answer);
    return error;
}

static void vacancy_warn(struct ctl_access *access, struct wp_address cover, const char *parts)
{
    char address[WP_ADDRESS_SIZE];
    wp_address_format(cover.kind, cover.name, address);
    if (ctl_ring_exists(access, address)) {
        ctl_fail(CTL_OK, "warning: \"%s\" has no %s, so it " CTL_RING_ONLY, cover.name, parts);
    } else {
        ctl_fail(CTL_OK, "warning: \"%s\" has no %s, and is skipped until it has one", cover.name, parts);
    }
}

[[nodiscard]] static int look_up(struct ctl_access *access, struct wp_address cover)
{
    if (cover.kind == WP_ADDRESS_ROLE) {
        return role_look_up(access, cover.name);
    }
    bool team = cover.kind == WP_ADDRESS_TEAM;
    char path[128];
    json_t *answer = NULL;
    snprintf(path, sizeof path, team ? "/v1/teams/%.64s/members" : "/v1/users/%.64s/devices", cover.name);
    int error = wp_operator_call(access->op, "GET", path, NULL, &answer, access->text, sizeof access->text);
    const char *parts = team ? "members" : "devices";
    if (!error && !team && wp_json_is(answer, "state", "deactivated")) {
        error = WP_E_NOT_FOUND;
    } else if (!error && json_object_get(answer, "left")) {
        fprintf(stderr, "wardpostctl: warning: \"%s\" has left the staff directory, and is skipped\n",
            cover.name);
    } else if (!error && wp_json_count(answer, parts) == 0) {
        vacancy_warn(access, cover, parts);
    } else if (!error && !team &&
               json_is_false(json_object_get(json_array_get(json_object_get(answer, parts), 0), "keys"))) {
        fprintf(stderr,
            "wardpostctl: warning: \"%s\" is an integration and cannot acknowledge: it is notified, and the "
            "STAT goes on to the next cover\n",
            cover.name);
    }
    json_decref(answer);
    return error;
}

int ctl_cover_resolve(
    const struct ctl_arguments *arguments, const char *typed, char ret_address[WP_ADDRESS_SIZE])
{
    struct wp_address cover = wp_address_parse(typed);
    struct ctl_access *access;
    if (!wp_address_valid(cover.name)) {
        return ctl_fail(
            CTL_USAGE, "\"%s\" is not a valid cover: give a username, a team, %%ROLE or none", typed);
    }
    int status = ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    int error = strcmp(typed, "none") == 0 ? WP_OK : look_up(access, cover);
    if (error == WP_E_NOT_FOUND && cover.kind == WP_ADDRESS_USER) {
        cover.kind = WP_ADDRESS_TEAM;
        error = look_up(access, cover);
    }
    if (error == WP_E_NOT_FOUND && cover.kind != WP_ADDRESS_ROLE) {
        status = ctl_fail(CTL_NOT_FOUND, "\"%s\" is neither an active user nor a team", typed);
    } else if (error) {
        status = ctl_fail(ctl_exit_of(error), "%s", access->text);
    }
    wp_address_format(cover.kind, cover.name, ret_address);
    ctl_access_close(&access);
    return status;
}

[[nodiscard]] static int cover_set(const struct ctl_arguments *arguments, const char *kind, const char *name)
{
    char path[128], cover[WP_ADDRESS_SIZE];
    json_t *answer = NULL;
    if (!wp_address_valid(name)) {
        return ctl_fail(CTL_USAGE, "\"%s\" is not a valid %s name: use 1 to 64 characters from a-z 0-9 . _ -",
            name, kind);
    }
    snprintf(path, sizeof path, "/v1/%ss/%.64s/cover", kind, name);
    int status = ctl_cover_resolve(arguments, arguments->words[1], cover);
    status =
        status ? status : ctl_call_once(arguments, "POST", path, json_pack("{s:s}", "cover", cover), &answer);
    if (!status && arguments->json) {
        ctl_print_json(answer);
    } else if (!status) {
        printf("cover of %s %s: %s\n", kind, name, cover);
    }
    json_decref(answer);
    return status;
}

[[nodiscard]] static int user_cover(const struct ctl_arguments *arguments)
{
    return cover_set(arguments, "user", arguments->name);
}

[[nodiscard]] static int team_cover(const struct ctl_arguments *arguments)
{
    return cover_set(arguments, "team", wp_address_skip_sigil(arguments->name, WP_ADDRESS_TEAM));
}

const struct ctl_verb ctl_cover_verbs[] = {
    {"user cover", "USER TARGET", "name the user, team or %ROLE that is told of an overdue STAT, or none",
        "wardpostctl user cover alice bob", FOR_CLUSTER, .run = user_cover, .console = true,
        .audit = {{"POST /v1/users/*/cover", "user cover"}}},
    {"team cover", "TEAM TARGET", "name who is told of a team's overdue STAT, or none",
        "wardpostctl team cover icu switchboard", FOR_CLUSTER, .run = team_cover, .console = true,
        .audit = {{"POST /v1/teams/*/cover", "team cover"}}},
    {0},
};
