/* `bridge list` and `bridge forget`. They read the senders' devices, so they are never behind a change, and
 * work in a half-upgraded cluster. */
#include <stdio.h>

#include "base/json.h"
#include "ctl/access/list.h"
#include "ctl/cluster/goal.h"
#include "ctl/verbs/bridge.h"
#include "proto/bridge.h"

static const json_t *device_find(const json_t *devices, const json_t *bridge, const char *suffix)
{
    json_t *name = json_sprintf("%s%s", json_string_value(bridge), suffix);
    const json_t *device = ctl_row_of(devices, "device", name);
    json_decref(name);
    return device;
}

static const char *login_state(const json_t *device)
{
    if (!device) {
        return "removed";
    }
    if (wp_json_true(device, "locked")) {
        return "locked";
    }
    return wp_json_true(device, "attached") ? "connected" : "offline";
}

/* Adds a row for each bridge with a device in the account, keeping `logins` in order of bridge. */
static void logins_add(json_t *logins, const char *sender, bool is_ringer, const json_t *devices)
{
    for (size_t i = 0; i < json_array_size(devices); i++) {
        const json_t *device = json_array_get(devices, i);
        json_t *name =
            json_stringn(wp_json_text(device, "device"), wp_bridge_stem_size(wp_json_text(device, "device")));
        const json_t *stat = device_find(devices, name, WP_BRIDGE_STAT_SUFFIX);
        const json_t *other = device_find(devices, name, "");
        bool listed = is_ringer || (stat && other) || wp_json_true(device, "of_bridge");
        if (device != stat && (stat || !listed)) {
            json_decref(name);
            continue;
        }
        bool stat_up = wp_json_true(stat, "attached");
        bool other_up = wp_json_true(other, "attached");
        size_t at = json_array_size(logins);
        while (at > 0 &&
               strcmp(wp_json_text(json_array_get(logins, at - 1), "name"), json_string_value(name)) > 0) {
            at--;
        }
        json_array_insert_new(logins, at,
            json_pack("{s:o, s:s, s:b, s:b, s:b, s:b, s:s*, s:s}", "name", name, "sender", sender, "up",
                stat_up || other_up, "serves", other_up && (stat_up || is_ringer), "listed", listed,
                "has_stat", stat != NULL, "stat", is_ringer ? NULL : login_state(stat), "other",
                login_state(other)));
    }
}

/* Fails unless every shard answers. */
[[nodiscard]] static int logins_read(struct ctl_access *access, json_t *logins)
{
    json_t *users = NULL;
    char ringer[WP_NAME_SIZE_MAX + 1];
    int status = ctl_bridge_ringer_get(access, ringer, sizeof ringer);
    if (!status) {
        status = ctl_list_by_name(access, CTL_LIST_USERS, &users);
    }
    for (void *at = json_object_iter(users); at && !status; at = json_object_iter_next(users, at)) {
        if (!wp_json_true(json_object_iter_value(at), "integration")) {
            continue;
        }
        char path[128];
        json_t *answer = NULL;
        (void)snprintf(path, sizeof path, "/v1/users/%s/devices", json_object_iter_key(at));
        status = ctl_call(access, "GET", path, NULL, &answer);
        logins_add(logins, json_object_iter_key(at),
            strcmp(json_object_iter_key(at), ringer[0] ? ringer : WP_BRIDGE_RINGER) == 0,
            json_object_get(answer, "devices"));
        json_decref(answer);
    }
    json_decref(users);
    return status;
}

[[nodiscard]] static int list_print(
    const struct ctl_arguments *arguments, struct ctl_access *access, const json_t *logins)
{
    static const struct ctl_column columns[] = {{"name", "BRIDGE"}, {"sender", "SENDER"},
        {"stat", "STAT LOGIN"}, {"other", "OTHER LOGIN"}, {NULL, NULL}};
    (void)access;
    json_t *rows = json_array();
    json_t *bridges = json_array();
    for (size_t i = 0; i < json_array_size(logins); i++) {
        json_t *login = json_array_get(logins, i);
        json_t *name = json_object_get(login, "name");
        bool up = wp_json_true(login, "up");
        if (!wp_json_true(login, "listed")) {
            continue;
        }
        json_array_append(rows, login);
        if (!ctl_row_of(bridges, "name", name)) {
            json_array_append_new(
                bridges, json_pack("{s:O, s:b, s:[]}", "name", name, "up", false, "senders"));
        }
        json_t *bridge = json_array_get(bridges, json_array_size(bridges) - 1);
        json_array_append_new(
            json_object_get(bridge, "senders"), json_pack("{s:s, s:b}", "name", wp_json_text(login, "sender"),
                                                    "up", wp_json_true(login, "serves")));
        if (up) {
            json_object_set_new(bridge, "up", json_true());
        }
    }
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:O}", "bridges", bridges));
    } else if (json_array_size(rows) > 0) {
        ctl_print_table(rows, columns);
    } else {
        puts("no bridges; wardpostctl bridge secrets adds one");
    }
    json_decref(rows);
    json_decref(bridges);
    return CTL_OK;
}

[[nodiscard]] static int device_remove(
    struct ctl_access *access, const json_t *login, const char *suffix, json_t *removed)
{
    char path[256];
    const char *sender = wp_json_text(login, "sender");
    (void)snprintf(
        path, sizeof path, "/v1/users/%s/devices/%s%s", sender, wp_json_text(login, "name"), suffix);
    json_array_append_new(removed, json_sprintf("%s/%s%s", sender, wp_json_text(login, "name"), suffix));
    return ctl_call(access, "DELETE", path, NULL, NULL);
}

/* The STAT device goes last, so that a second run finds what an interrupted one left. */
[[nodiscard]] static int devices_remove(
    const struct ctl_arguments *arguments, struct ctl_access *access, const json_t *logins)
{
    const char *name = arguments->name;
    for (size_t i = 0; i < json_array_size(logins) && !arguments->yes; i++) {
        const json_t *login = json_array_get(logins, i);
        if (wp_json_is(login, "name", name) && wp_json_true(login, "up")) {
            return ctl_fail(CTL_REFUSED,
                "%s is connected and carries the pages of %s; stop it first, or cut it off with --yes", name,
                wp_json_text(login, "sender"));
        }
    }
    json_t *removed = json_array();
    int status = CTL_OK;
    for (size_t i = 0; i < json_array_size(logins) && !status; i++) {
        const json_t *login = json_array_get(logins, i);
        if (!wp_json_is(login, "name", name)) {
            continue;
        }
        if (!wp_json_is(login, "other", "removed")) {
            status = device_remove(access, login, "", removed);
        }
        if (!status && wp_json_true(login, "has_stat")) {
            status = device_remove(access, login, WP_BRIDGE_STAT_SUFFIX, removed);
        }
    }
    if (!status && arguments->json) {
        ctl_print_json_new(json_pack("{s:s, s:O}", "name", name, "removed", removed));
    } else if (!status && json_array_size(removed) > 0) {
        printf("%s is forgotten, and its credentials no longer work; delete your copies of them\n", name);
    } else if (!status) {
        printf("no bridge is named %s; nothing was changed\n", name);
    }
    json_decref(removed);
    return status;
}

[[nodiscard]] static int with_logins(const struct ctl_arguments *arguments,
    int (*use)(const struct ctl_arguments *arguments, struct ctl_access *access, const json_t *logins))
{
    struct ctl_access *access;
    int status = ctl_access_open(arguments, &access);
    if (status) {
        return status;
    }
    json_t *logins = json_array();
    status = logins_read(access, logins);
    if (!status) {
        status = use(arguments, access, logins);
    }
    json_decref(logins);
    ctl_access_close(&access);
    return status;
}

[[nodiscard]] static int bridge_list(const struct ctl_arguments *arguments)
{
    return with_logins(arguments, list_print);
}

[[nodiscard]] static int bridge_forget(const struct ctl_arguments *arguments)
{
    if (!wp_address_valid(arguments->name)) {
        return ctl_fail(
            CTL_USAGE, "\"%s\" is not a valid bridge name; see wardpostctl bridge list", arguments->name);
    }
    return with_logins(arguments, devices_remove);
}

const struct ctl_verb ctl_bridge_list_verbs[] = {
    {"bridge list", NULL, "list the bridges, and for which senders they are connected",
        "wardpostctl bridge list", FOR_CLUSTER, .run = bridge_list},
    {"bridge forget", "NAME", "revoke a retired bridge's credentials, which ends its alarm",
        "wardpostctl bridge forget bridge-2", FOR_CLUSTER | FOR_FORGET, .run = bridge_forget},
    {0},
};
