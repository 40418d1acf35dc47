/* Why this file exists: the verbs that change who belongs to the cluster. Each is one request to the meta
 * group, which carries the change out on its own; --wait only watches. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ctl/cluster/goal.h"
#include "ctl/cluster/upgrade.h"
#include "ctl/playground/ports.h"
#include "ctl/playground/work.h"
#include "node/fabric/certificate.h"
#include "proto/address.h"

/* --- words
 * ------------------------------------------------------------------------------------------------- */

static int name_check(const char *what, const char *name)
{
    return wp_address_valid(name)
               ? CTL_OK
               : ctl_fail(CTL_USAGE,
                     "\"%s\" is not a valid %s name: use 1 to 64 characters from a-z 0-9 . _ -", name, what);
}

/* --key is a certificate file or the key itself. Returns NULL after printing why the file is unusable. */
static const char *key_read(const char *given, char room[WP_KEY_TEXT_SIZE])
{
    char text[1024];
    if (access(given, F_OK) != 0) {
        return given;
    }
    if (wp_zcert_load_public(given, room, text, sizeof text) != WP_OK) {
        ctl_fail(CTL_IO, "%s", text);
        return NULL;
    }
    return room;
}

/* --- goals
 * ------------------------------------------------------------------------------------------------ */

static json_int_t integer_of(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

/* Nothing is left on the node, in fact and in intention. */
static bool empty_reached(const struct ctl_goal *goal, const json_t *view, char *ret_line, size_t line_size)
{
    json_t *name = json_string(goal->node);
    const json_t *node = ctl_row_of(json_object_get(view, "nodes"), "node", name);
    json_decref(name);
    if (!node || ctl_text_is(node, "state", "removed")) {
        return true;
    }
    json_int_t left = integer_of(node, "replicas");
    snprintf(ret_line, line_size, "%s: %lld replicas left, %u shard%s moving", goal->node, (long long)left,
        ctl_moving_count(view), ctl_moving_count(view) == 1 ? " is" : "s are");
    return left == 0 && ctl_moving_count(view) == 0;
}

static bool gone_reached(const struct ctl_goal *goal, const json_t *view, char *ret_line, size_t line_size)
{
    json_t *name = json_string(goal->node);
    const json_t *node = ctl_row_of(json_object_get(view, "nodes"), "node", name);
    json_decref(name);
    snprintf(
        ret_line, line_size, "%s: %lld replicas left", goal->node, (long long)integer_of(node, "replicas"));
    return !node || ctl_text_is(node, "state", "removed");
}

static bool copies_reached(const struct ctl_goal *goal, const json_t *view, char *ret_line, size_t line_size)
{
    size_t done = 0, i;
    const json_t *shards = json_object_get(view, "shards"), *shard;
    json_array_foreach(shards, i, shard)
    {
        done += integer_of(shard, "shard") > 0 && integer_of(shard, "in_step") >= goal->number;
    }
    snprintf(ret_line, line_size, "%zu of %zu shards have %u copies", done, json_array_size(shards) - 1,
        goal->number);
    return integer_of(view, "replication") >= goal->number && json_is_true(json_object_get(view, "safe")) &&
           ctl_moving_count(view) == 0;
}

/* --- nodes
 * -------------------------------------------------------------------------------------------------- */

static int ctl_node_add(const struct ctl_arguments *arguments)
{
    char done[256];
    int status = name_check("router", arguments->name);
    if (!status && (!arguments->endpoint || !arguments->key)) {
        status = ctl_fail(
            CTL_USAGE, "node add requires --endpoint and --key (the router's fabric address and public key)");
    }
    if (status) {
        return status;
    }
    char room[WP_KEY_TEXT_SIZE];
    const char *key = key_read(arguments->key, room);
    if (!key) {
        return CTL_IO;
    }
    const struct ctl_goal goal = {ctl_goal_even, arguments->name, 0};
    snprintf(done, sizeof done, "%s added", arguments->name);
    status = ctl_change(arguments, "/v1/nodes",
        json_pack("{s:s, s:s, s:s, s:i}", "node", arguments->name, "endpoint", arguments->endpoint, "key",
            key, "reactors", (int)(arguments->reactors ? arguments->reactors : CTL_REACTORS_DEFAULT)),
        &goal, done);
    return status || arguments->socket ? status : ctl_work_mark(arguments, arguments->name, false);
}

/* POST /v1/nodes/NAME/VERB. */
static int node_change(const struct ctl_arguments *arguments, const char *verb, json_t *body,
    bool (*reached)(const struct ctl_goal *, const json_t *, char *, size_t), const char *started,
    const char *ended)
{
    char path[160], done[256];
    int status = name_check("router", arguments->name);
    if (status) {
        json_decref(body);
        return status;
    }
    const struct ctl_goal goal = {reached, arguments->name, 0};
    snprintf(path, sizeof path, "/v1/nodes/%s/%s", arguments->name, verb);
    snprintf(done, sizeof done, "%s %s", arguments->name, arguments->wait ? ended : started);
    status = ctl_change(arguments, path, body, &goal, done);
    bool goes = strcmp(verb, "remove") == 0 || strcmp(verb, "replace") == 0;
    return status || !goes || arguments->socket ? status : ctl_work_mark(arguments, arguments->name, true);
}

static int ctl_node_drain(const struct ctl_arguments *arguments)
{
    return node_change(arguments, "drain", NULL, empty_reached,
        "is draining; follow its replicas with wardpostctl cluster status",
        "is drained; remove it with wardpostctl node remove, or return it to service with wardpostctl node "
        "revive");
}

static int ctl_node_revive(const struct ctl_arguments *arguments)
{
    return node_change(arguments, "revive", NULL, ctl_goal_even, "is active again", "is active again");
}

static int ctl_node_remove(const struct ctl_arguments *arguments)
{
    return node_change(arguments, "remove", NULL, gone_reached, "was removed; you can stop its process",
        "was removed; you can stop its process");
}

static int ctl_node_replace(const struct ctl_arguments *arguments)
{
    json_t *body = arguments->by ? json_pack("{s:s}", "by", arguments->by) : NULL;
    return node_change(arguments, "replace", body, gone_reached,
        "is being replaced; follow its replicas with wardpostctl cluster status", "was replaced and removed");
}

static int ctl_node_list(const struct ctl_arguments *arguments)
{
    json_t *view;
    int status = ctl_view_once(arguments, &view);
    if (status) {
        return status;
    }
    if (arguments->json) {
        ctl_print_json_new(json_pack("{s:O}", "nodes", json_object_get(view, "nodes")));
    } else {
        static const struct ctl_column columns[] = {{"node", "NODE"}, {"number", "ID"}, {"state", "STATE"},
            {"reachable", "REACHABLE"}, {"replicas", "REPLICAS"}, {"leads", "LEADS"},
            {"endpoint", "ENDPOINT"}, {"version", "VERSION"}, {NULL, NULL}};
        ctl_print_table(json_object_get(view, "nodes"), columns);
    }
    json_decref(view);
    return CTL_OK;
}

/* --- gateways, feature level
 * -------------------------------------------------------------------------- */

static int ctl_cluster_set_time(const struct ctl_arguments *arguments)
{
    json_t *answer = NULL;
    int status = ctl_call_once(arguments, "POST", "/v1/cluster/time", NULL, &answer);
    long long step_ms = json_integer_value(json_object_get(answer, "step_ms"));
    long long step_s = llabs(step_ms) / 1000;
    if (!status && arguments->json) {
        ctl_print_json(answer);
    } else if (!status && step_ms == 0) {
        printf("the cluster's time already agrees with the routers' clocks\n");
    } else if (!status) {
        printf(
            "the cluster's time is set %s by %lld:%02lld:%02lld\nCheck the holders of roles with wardpostctl "
            "role list, and take a new backup.\n",
            step_ms < 0 ? "back" : "forward", step_s / 3600, step_s / 60 % 60, step_s % 60);
    }
    json_decref(answer);
    return status;
}

static int ctl_cluster_replicate(const struct ctl_arguments *arguments)
{
    char done[320];
    if (strlen(arguments->name) != 1 || !strchr("135", arguments->name[0])) {
        return ctl_fail(CTL_USAGE, "\"%s\" is not a valid number of copies: use 3 or 5", arguments->name);
    }
    const struct ctl_goal goal = {copies_reached, NULL, (unsigned)(arguments->name[0] - '0')};
    snprintf(done, sizeof done,
        "the replication factor is %u%s\nIf the cluster began with one router, then install that router's "
        "new bundle and restart it.\nWith its old configuration and an empty disk, it would form a second "
        "cluster.",
        goal.number,
        arguments->wait ? ", and every shard has its copies"
                        : "; wait for the copies with wardpostctl cluster await-safe");
    return ctl_change(
        arguments, "/v1/cluster/replicate", json_pack("{s:i}", "replication", (int)goal.number), &goal, done);
}

static int ctl_gateway_add(const struct ctl_arguments *arguments)
{
    char done[160];
    int status = name_check("gateway", arguments->name);
    if (!status && !arguments->key) {
        status = ctl_fail(CTL_USAGE, "gateway add requires --key (the gateway's public key)");
    }
    if (status) {
        return status;
    }
    char room[WP_KEY_TEXT_SIZE];
    const char *key = key_read(arguments->key, room);
    if (!key) {
        return CTL_IO;
    }
    snprintf(done, sizeof done, "gateway %s added; it can connect to all routers", arguments->name);
    return ctl_change(arguments, "/v1/gateways",
        json_pack("{s:s, s:s}", "gateway", arguments->name, "key", key), NULL, done);
}

static int ctl_gateway_revoke(const struct ctl_arguments *arguments)
{
    char path[160], done[200];
    int status = name_check("gateway", arguments->name);
    if (status) {
        return status;
    }
    snprintf(path, sizeof path, "/v1/gateways/%s/revoke", arguments->name);
    snprintf(done, sizeof done, "gateway %s revoked; it is disconnected and its key is permanently rejected",
        arguments->name);
    return ctl_change(arguments, path, NULL, NULL, done);
}

static int ctl_gateway_list(const struct ctl_arguments *arguments)
{
    static const struct ctl_column columns[] = {
        {"node", "GATEWAY"}, {"up", "CONNECTED"}, {"revoked", "REVOKED"}, {"key", "KEY"}, {NULL, NULL}};
    json_t *answer;
    int status = ctl_call_once(arguments, "GET", "/v1/gateways", NULL, &answer);
    if (!status) {
        if (arguments->json) {
            ctl_print_json(answer);
        } else {
            ctl_print_table(json_object_get(answer, "gateways"), columns);
        }
        json_decref(answer);
    }
    return status;
}

const struct ctl_verb ctl_nodes_verbs[] = {
    {"cluster upgrade", NULL, "raise the cluster's feature level now, instead of waiting until it rises",
        "wardpostctl cluster upgrade --dry-run", FOR_CLUSTER | FOR_UPGRADE, .run = ctl_cluster_upgrade,
        .audit = {{"POST /v1/cluster/*", "cluster"}}},
    {"cluster set-time", NULL, "set the cluster's time to the routers' clocks, after the alarm time-off",
        "wardpostctl cluster set-time", FOR_CLUSTER, .run = ctl_cluster_set_time},
    {"cluster replicate", "COPIES", "raise the number of copies of each shard to 3 or 5, without downtime",
        "wardpostctl cluster replicate 3 --wait", FOR_CLUSTER | FOR_WAIT, .run = ctl_cluster_replicate},
    {"node add", "NAME", "add a router to the cluster",
        "wardpostctl node add router-4 --endpoint tcp://10.0.0.14:7401 --key 'KEY'",
        FOR_CLUSTER | FOR_NODE_ADD | FOR_KEY | FOR_WAIT, .run = ctl_node_add,
        .audit = {{"POST /v1/nodes", "node add"}}},
    {"node list", NULL, "list routers", "wardpostctl node list", FOR_CLUSTER, .run = ctl_node_list},
    {"node drain", "NAME", "move all replicas off a router, which keeps running",
        "wardpostctl node drain router-2 --wait", FOR_CLUSTER | FOR_WAIT, .run = ctl_node_drain,
        .audit = {{"POST /v1/nodes/*/drain", "node drain"}}},
    {"node revive", "NAME", "return a drained router to service", "wardpostctl node revive router-2",
        FOR_CLUSTER | FOR_WAIT, .run = ctl_node_revive,
        .audit = {{"POST /v1/nodes/*/revive", "node revive"}}},
    {"node remove", "NAME", "permanently remove a drained router", "wardpostctl node remove router-2",
        FOR_CLUSTER | FOR_WAIT, .run = ctl_node_remove,
        .audit = {{"POST /v1/nodes/*/remove", "node remove"}}},
    {"node replace", "NAME", "rebuild a failed router's replicas on other routers, then remove it",
        "wardpostctl node replace router-2 --by router-4", FOR_CLUSTER | FOR_REPLACE | FOR_WAIT,
        .run = ctl_node_replace, .audit = {{"POST /v1/nodes/*/replace", "node replace"}}},
    {"gateway add", "NAME", "allow a gateway to connect to the routers",
        "wardpostctl gateway add gateway-2 --key 'KEY'", FOR_CLUSTER | FOR_KEY, .run = ctl_gateway_add,
        .audit = {{"POST /v1/gateways", "gateway add"}}},
    {"gateway list", NULL, "list gateways and their connection state", "wardpostctl gateway list",
        FOR_CLUSTER, .run = ctl_gateway_list, .console = true},
    {"gateway revoke", "NAME", "disconnect a gateway and permanently revoke its key",
        "wardpostctl gateway revoke gateway-2", FOR_CLUSTER, .run = ctl_gateway_revoke,
        .audit = {{"POST /v1/gateways/*/revoke", "gateway revoke"}}},
    {0},
};
