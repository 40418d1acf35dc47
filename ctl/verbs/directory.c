/* Why this file exists: the verbs about users and devices are requests to the cluster; here they are put into
 * words.
 *
 * A secret is printed once, when the device is made, and cannot be read again. In a playground it is also
 * kept in DIR/devices/USER/DEVICE, where `wardpost` looks for it; with --socket there is no playground. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "ctl/access/access.h"
#include "ctl/cluster/upgrade.h"
#include "ctl/command.h"
#include "ctl/io/file.h"
#include "ctl/cluster/goal.h"
#include "ctl/access/list.h"
#include "ctl/verbs/profile.h"
#include "ctl/verbs/references.h"
#include "proto/address.h"

/* "." and ".." are names on the wire, but no names of files. */
static bool name_good(const char *name)
{
    return wp_address_valid(name) && strspn(name, ".") != strlen(name);
}

int ctl_user_check(const char *name)
{
    if (name_good(name)) {
        return CTL_OK;
    }
    return ctl_fail(CTL_USAGE,
        "\"%s\" is not a valid username: use 1 to 64 characters from a-z 0-9 . _ - (not only dots)", name);
}

int ctl_device_check(const char *name, char user[WP_NAME_SIZE_MAX + 1], char device[WP_NAME_SIZE_MAX + 1])
{
    if (wp_address_split(name, strlen(name), user, device) == WP_OK && name_good(user) && name_good(device)) {
        return CTL_OK;
    }
    return ctl_fail(CTL_USAGE,
        "\"%s\" is not a valid USER/DEVICE: for each part, use 1 to 64 characters from a-z 0-9 . _ - (not "
        "only dots)",
        name);
}

/* -- users
 * ------------------------------------------------------------------------------------------------------- */

static int ctl_user_add(const struct ctl_arguments *arguments)
{
    int status = ctl_user_check(arguments->name);
    if (status) {
        return status;
    }
    json_t *profile = ctl_profile_read(arguments);
    if (!profile) {
        return CTL_USAGE;
    }
    status = ctl_user_create(arguments, false);
    if (!status && (status = ctl_profile_send(arguments, profile))) {
        ctl_fail(CTL_OK, "the user was added without a name; set it with wardpostctl user set");
    }
    json_decref(profile);
    if (!status && arguments->json) {
        ctl_print_json_new(json_pack("{s:s}", "user", arguments->name));
    } else if (!status) {
        printf("user %s added\n", arguments->name);
    }
    return status;
}

/* "a,b" as ["a", "b"]; empty without a list. */
static json_t *list_pack(const char *list)
{
    json_t *names = json_array();
    while (list && *list) {
        size_t size = strcspn(list, ",");
        json_array_append_new(names, json_stringn(list, size));
        list += size + (list[size] == ',');
    }
    return names;
}

static int ctl_user_limit(const struct ctl_arguments *arguments)
{
    char path[128];
    json_t *answer;
    int status = ctl_user_check(arguments->name);
    if (status) {
        return status;
    }
    snprintf(path, sizeof path, "/v1/users/%.64s/rules", arguments->name);
    json_t *rules = json_pack("{s:o, s:o, s:o, s:i}", "to", list_pack(arguments->recipients), "from",
        list_pack(arguments->senders), "lanes", list_pack(arguments->lanes), "per_minute",
        (int)arguments->per_minute);
    status = ctl_call_once(arguments, "POST", path, rules, &answer);
    if (!status && arguments->json) {
        ctl_print_json(answer);
    } else if (!status) {
        bool free_again = json_is_null(json_object_get(answer, "rules"));
        printf("%s %s\n", arguments->name, free_again ? "has no limits" : "now has the specified limits");
    }
    if (!status) {
        json_decref(answer);
    }
    return status;
}

/* -- devices
 * ----------------------------------------------------------------------------------------------------- */

static void secret_path(
    const struct ctl_access *access, const char *user, const char *device, char *ret_path, size_t path_size)
{
    snprintf(ret_path, path_size, "%s/devices/%s%s%s", access->playground.dir, user, device ? "/" : "",
        device ? device : "");
}

static int secret_save(struct ctl_access *access, const char *user, const char *device, const char *secret,
    char *ret_path, size_t path_size)
{
    char line[300];
    secret_path(access, user, NULL, ret_path, path_size);
    int error = ctl_folder_make(ret_path, access->text, sizeof access->text);
    secret_path(access, user, device, ret_path, path_size);
    snprintf(line, sizeof line, "%s\n", secret);
    error =
        error ? error : ctl_file_write(ret_path, 0600, line, strlen(line), access->text, sizeof access->text);
    explicit_bzero(line, sizeof line);
    return error;
}

static void device_print(const struct ctl_arguments *arguments, const char *secret, const char *path)
{
    if (arguments->json) {
        ctl_print_json_new(
            json_pack("{s:s, s:s, s:s*}", "username", arguments->name, "secret", secret, "file", path));
        return;
    }
    printf("device %s added\nusername  %s\nsecret    %s\n", arguments->name, arguments->name, secret);
    if (path) {
        printf("saved to  %s\n", path);
    } else {
        printf("Save the secret now; it cannot be shown again.\n");
    }
}

static int ctl_device_add(const struct ctl_arguments *arguments)
{
    char user[WP_NAME_SIZE_MAX + 1], device[WP_NAME_SIZE_MAX + 1], path[WP_PLAYGROUND_PATH_SIZE + 160],
        request[128];
    struct ctl_access *access;
    json_t *answer = NULL;
    int status = ctl_device_check(arguments->name, user, device);
    status = status ? status : ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    snprintf(request, sizeof request, "/v1/users/%s/devices", user);
    json_t *body = json_pack("{s:s}", "device", device);
    if (arguments->from) {
        json_object_set_new(body, "from_oldest", json_boolean(strcmp(arguments->from, "oldest") == 0));
    }
    status = ctl_call(access, "POST", request, body, &answer);
    if (status) {
        ctl_access_close(&access);
        return status;
    }
    const char *secret = json_string_value(json_object_get(answer, "secret"));
    if (!secret) {
        status = ctl_fail(CTL_UNAVAILABLE, "the router's response contains no secret");
    } else {
        bool keep = !arguments->no_save && !arguments->socket;
        int error = keep ? secret_save(access, user, device, secret, path, sizeof path) : WP_OK;
        /* Printed even when it could not be kept: it exists nowhere else. */
        device_print(arguments, secret, keep && !error ? path : NULL);
        status = error ? ctl_fail(CTL_IO, "%s", access->text) : CTL_OK;
    }
    json_decref(answer);
    ctl_access_close(&access);
    return status;
}

/* From the leader; over the socket of one router that does not lead, what its own replica holds. */
static int devices_get(struct ctl_access *access, const char *path, json_t **ret_answer)
{
    char any[160];
    int error =
        wp_operator_call(access->op, "GET", path, NULL, ret_answer, access->text, sizeof access->text);
    if (error != WP_E_NOT_LEADER || access->playground.node_count > 0) {
        return error ? ctl_fail(ctl_exit_of(error), "%s", access->text) : CTL_OK;
    }
    fprintf(
        stderr, "wardpostctl: %s; showing this router's replica, which may be out of date\n", access->text);
    snprintf(any, sizeof any, "%s?replica=any", path);
    return ctl_call(access, "GET", any, NULL, ret_answer);
}

/* Only the leader knows whether a lock is in effect. */
static const char *lock_text(const json_t *answer, const json_t *row)
{
    if (!json_is_true(json_object_get(row, "locked"))) {
        bool lost = json_is_true(json_object_get(row, "share_lost"));
        return json_is_true(json_object_get(row, "held")) ? "held" : lost ? "share lost" : "no";
    }
    if (json_is_true(json_object_get(row, "wiped"))) {
        return "wiped";
    }
    return !ctl_text_is(answer, "role", "leader")            ? "yes"
           : json_is_true(json_object_get(row, "in_effect")) ? "in effect"
                                                             : "requested";
}

/* What holds for all devices of the user stands in each row of the table, and what people call it. */
static void rows_complete(json_t *answer)
{
    size_t i;
    json_t *row, *kind = json_object_get(answer, "kind");
    json_array_foreach(json_object_get(answer, "devices"), i, row)
    {
        json_object_set(row, "kind", kind);
        json_object_set_new(row, "lock", json_string(lock_text(answer, row)));
        const char *release = ctl_release_text(row, json_is_true(json_object_get(row, "outdated")));
        json_object_set_new(row, "release",
            json_is_true(json_object_get(row, "refused")) ? json_sprintf("%s (refused)", release) : json_pack("s?", release));
        const char *push = json_string_value(json_object_get(row, "push"));
        int http_status = (int)json_integer_value(json_object_get(row, "push_http_status"));
        if (push && http_status) {
            json_object_set_new(row, "push", json_sprintf("%s (HTTP %d)", push, http_status));
        }
    }
}

static int ctl_device_list(const struct ctl_arguments *arguments)
{
    static const struct ctl_column columns[] = {{"device", "DEVICE"}, {"kind", "TYPE"}, {"lock", "LOCKED"},
        {"confirmed_ms", "CONFIRMED"}, {"attached", "CONNECTED"}, {"subscribed", "SUBSCRIBED"},
        {"receipts", "RECEIPTS"}, {"pending", "QUEUED (STAT/URGENT/ROUTINE)"}, {"set_aside", "SET ASIDE"},
        {"created_ms", "CREATED"}, {"push", "PUSH"}, {"release", "RELEASE"}, {NULL, NULL}};
    char path[128];
    struct ctl_access *access;
    json_t *answer = NULL;
    int status = ctl_user_check(arguments->name);
    status = status ? status : ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    snprintf(path, sizeof path, "/v1/users/%s/devices", arguments->name);
    status = devices_get(access, path, &answer);
    if (!status && arguments->json) {
        ctl_print_json(answer);
    } else if (!status) {
        rows_complete(answer);
        ctl_print_table(json_object_get(answer, "devices"), columns);
        json_int_t silence_s = json_integer_value(json_object_get(answer, "silence_max_s"));
        if (silence_s > 0) {
            printf("watched: it may be silent for %lld s\n", (long long)silence_s);
        }
    }
    json_decref(answer);
    ctl_access_close(&access);
    return status;
}

/* Deletes the secret that a playground keeps of a removed device. */
static int secret_delete(
    const struct ctl_arguments *arguments, struct ctl_access *access, const char *user, const char *device)
{
    char path[WP_PLAYGROUND_PATH_SIZE + 160];
    secret_path(access, user, device, path, sizeof path);
    if (!arguments->socket && unlink(path) != 0 && errno != ENOENT) {
        return ctl_fail(CTL_IO, "the device was removed, but its secret file \"%s\" could not be deleted: %s",
            path, strerror(errno));
    }
    return CTL_OK;
}

static int device_drop(
    const struct ctl_arguments *arguments, struct ctl_access *access, const char *user, const char *device)
{
    char request[256];
    snprintf(request, sizeof request, "/v1/users/%s/devices/%s", user, device);
    int status = ctl_call(access, "DELETE", request, NULL, NULL);
    return status ? status : secret_delete(arguments, access, user, device);
}

static int ctl_device_remove(const struct ctl_arguments *arguments)
{
    char user[WP_NAME_SIZE_MAX + 1], device[WP_NAME_SIZE_MAX + 1];
    struct ctl_access *access;
    int status = ctl_device_check(arguments->name, user, device);
    status = status ? status : ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    status = device_drop(arguments, access, user, device);
    json_t *output = json_pack("{s:s}", "removed", arguments->name), *warnings = json_array();
    if (!status) {
        ctl_references_check_vacant(access, user, warnings);
    }
    ctl_warnings_report(warnings, output);
    if (!status && arguments->json) {
        ctl_print_json(output);
    } else if (!status) {
        printf("device %s removed\n", arguments->name);
    }
    json_decref(output);
    ctl_access_close(&access);
    return status;
}

/* -- who leaves
 * --------------------------------------------------------------------------------------------------- */

/* Deactivates the user in its shard and appends the names of its devices to `gone`. Sets *ret_marked once
 * the shard has done that. */
static int devices_drop(
    const struct ctl_arguments *arguments, struct ctl_access *access, json_t *gone, bool *ret_marked)
{
    char path[WP_PLAYGROUND_PATH_SIZE + 160];
    size_t i;
    const json_t *row;
    json_t *answer = NULL;
    snprintf(path, sizeof path, "/v1/users/%s/devices", arguments->name);
    int status = devices_get(access, path, &answer);
    if (status) {
        return status;
    }
    snprintf(path, sizeof path, "/v1/users/%s/deactivate", arguments->name);
    status = ctl_call(access, "POST", path, NULL, NULL);
    *ret_marked = !status;
    json_array_foreach(json_object_get(answer, "devices"), i, row)
    {
        const char *device = json_string_value(json_object_get(row, "device"));
        if (!status) {
            status = secret_delete(arguments, access, arguments->name, device);
        }
        if (status) {
            break;
        }
        json_array_append_new(gone, json_string(device));
    }
    json_decref(answer);
    return status;
}

static int team_leave(
    const struct ctl_arguments *arguments, struct ctl_access *access, const char *team, json_t *left)
{
    char path[128];
    size_t i;
    const json_t *member;
    json_t *answer = NULL;
    snprintf(path, sizeof path, "/v1/teams/%s/members", team);
    int status = ctl_call(access, "GET", path, NULL, &answer);
    json_array_foreach(json_object_get(answer, "members"), i, member)
    {
        if (!status && strcmp(json_string_value(member), arguments->name) == 0) {
            snprintf(path, sizeof path, "/v1/teams/%s/members", team);
            status = ctl_call(access, "POST", path, json_pack("{s:[s]}", "remove", arguments->name), NULL);
            json_array_append_new(left, status ? NULL : json_string(team));
            break;
        }
    }
    json_decref(answer);
    return status;
}

static int teams_leave(const struct ctl_arguments *arguments, struct ctl_access *access, json_t *left)
{
    size_t i;
    const json_t *row;
    json_t *teams;
    int status = ctl_teams_get(access, &teams); /* with some shards missing: as many teams as there are */
    json_array_foreach(teams, i, row)
    {
        int failed = team_leave(arguments, access, json_string_value(json_object_get(row, "team")), left);
        status = status ? status : failed;
    }
    json_decref(teams);
    return status;
}

/* The deactivation may have stopped before it reached every team. */
static int name_reuse(const struct ctl_arguments *arguments, struct ctl_access *access)
{
    char path[128];
    json_t *left = json_array();
    int status = teams_leave(arguments, access, left);
    json_decref(left);
    snprintf(path, sizeof path, "/v1/users/%s/reuse", arguments->name);
    return status ? status : ctl_call(access, "POST", path, NULL, NULL);
}

int ctl_user_create(const struct ctl_arguments *arguments, bool exists_fine)
{
    struct ctl_access *access;
    int status = ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    json_t *body = json_pack("{s:s}", "user", arguments->name);
    int error =
        wp_operator_call(access->op, "POST", "/v1/users", body, NULL, access->text, sizeof access->text);
    json_decref(body);
    if (arguments->reuse && error == WP_E_DEACTIVATED) {
        status = name_reuse(arguments, access);
    } else if (arguments->reuse && error == WP_E_EXISTS) {
        status = ctl_fail(
            CTL_REFUSED, "user \"%s\" is active; only a deactivated name can be reused", arguments->name);
    } else if (error && !(exists_fine && error == WP_E_EXISTS)) {
        status = ctl_fail(ctl_exit_of(error), "%s", access->text);
    }
    ctl_access_close(&access);
    return status;
}

static int deactivation_preview(const struct ctl_arguments *arguments, struct ctl_access *access)
{
    char path[128];
    snprintf(path, sizeof path, "/v1/users/%s/devices", arguments->name);
    int status = ctl_call(access, "GET", path, NULL, NULL);
    if (status) {
        return status;
    }
    json_t *warnings = json_array();
    ctl_references_check_leaver(access, arguments->name, warnings);
    ctl_references_check(access, json_pack("[s]", arguments->name), warnings);
    return ctl_warnings_dry_run(arguments, warnings);
}

static int ctl_user_deactivate(const struct ctl_arguments *arguments)
{
    struct ctl_access *access;
    int status = ctl_user_check(arguments->name);
    status = status ? status : ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    if (arguments->dry_run) {
        status = deactivation_preview(arguments, access);
        ctl_access_close(&access);
        return status;
    }
    json_t *devices = json_array(), *teams = json_array(), *warnings = json_array(), *name;
    size_t i;
    bool marked = false;
    ctl_references_check_leaver(access, arguments->name, warnings);
    status = devices_drop(arguments, access, devices, &marked);
    if (marked) { /* The teams still list the user. */
        ctl_references_check(access, json_pack("[s]", arguments->name), warnings);
    } else {
        json_array_clear(warnings);
    }
    status = status ? status : teams_leave(arguments, access, teams);
    json_t *output = json_pack("{s:s, s:O, s:O}", "user", arguments->name, "devices", devices, "teams", teams);
    ctl_warnings_report(warnings, output);
    if (arguments->json) {
        ctl_print_json(output);
    } else {
        json_array_foreach(devices, i, name)
        {
            printf("device %s/%s removed\n", arguments->name, json_string_value(name));
        }
        json_array_foreach(teams, i, name)
        {
            printf("%s removed from team %s\n", arguments->name, json_string_value(name));
        }
        if (!status) {
            printf("user %s deactivated: no devices or team memberships remain\n", arguments->name);
        }
    }
    json_decref(output);
    json_decref(devices);
    json_decref(teams);
    ctl_access_close(&access);
    return status;
}

const struct ctl_verb ctl_directory_verbs[] = {
    {"user add", "NAME", "add a user", "wardpostctl user add alice --name 'Alice Smith' --title Nurse",
        FOR_CLUSTER | FOR_PROFILE | FOR_REUSE, .run = ctl_user_add, .console = true,
        .audit = {{"POST /v1/users", "user add"}, {"POST /v1/users/*/reuse", "user reuse"}}},
    {"user limit", "NAME", "restrict what an integration may do; without options, remove all its limits",
        "wardpostctl user limit pump --recipients '#icu,alice' --lanes urgent,stat --per-minute 30",
        FOR_CLUSTER | FOR_LIMIT, .run = ctl_user_limit, .audit = {{"POST /v1/users/*/rules", "user limit"}}},
    {"user deactivate", "NAME",
        "end a user's waiting messages; remove its devices, links and team memberships",
        "wardpostctl user deactivate alice", FOR_CLUSTER | FOR_REMOVAL, .run = ctl_user_deactivate,
        .console = true, .audit = {{"POST /v1/users/*/deactivate", "user deactivate"}}},
    {"device add", "USER/DEVICE", "add a device and print its secret (shown only once)",
        "wardpostctl device add alice/phone", FOR_CLUSTER | FOR_SECRET | FOR_DEVICE, .run = ctl_device_add,
        .audit = {{"POST /v1/users/*/devices", "device add"}}},
    {"device list", "USER", "list a user's devices", "wardpostctl device list alice", FOR_CLUSTER,
        .run = ctl_device_list, .console = true},
    {"device remove", "USER/DEVICE", "remove a device, so that it cannot connect",
        "wardpostctl device remove alice/phone", FOR_CLUSTER, .run = ctl_device_remove,
        .audit = {{"DELETE /v1/users/*/devices/*", "device remove"}}},
    {"device revoke", "USER/DEVICE", "permanently remove a person's device and revoke its certificate",
        "wardpostctl device revoke alice/phone", FOR_CLUSTER, .run = ctl_device_remove},
    {0},
};
