/* /v1/nodes, /v1/gateways, /v1/cluster/upgrade and moves of replicas: from JSON to a change of the roster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "cluster/meta/stall.h"
#include "node/config/config.h"
#include "router/admin/meta.h"

#define REACTORS_MAX 64

static struct admin_answer done(
    struct wp_admin *admin, uint8_t command, const struct wp_roster_asked *asked, int status, json_t *body)
{
    struct admin_answer refusal;
    if (admin_change_perform(admin, command, asked, &refusal)) {
        json_decref(body);
        return refusal;
    }
    return admin_ok(status, body);
}

/* Copies a member of the body; false when it is missing or longer than there is room for. */
static bool text_take(const json_t *body, const char *member, char *out, size_t size)
{
    const char *text = json_string_value(json_object_get(body, member));
    return text && text[0] && (size_t)snprintf(out, size, "%s", text) < size;
}

static bool name_take(const json_t *body, const char *member, char out[WP_NAME_SIZE_MAX + 1])
{
    return text_take(body, member, out, WP_NAME_SIZE_MAX + 1) && wp_address_valid(out);
}

/* --- nodes
 * -------------------------------------------------------------------------------------------------- */

static struct admin_answer node_add(struct wp_admin *admin, const struct admin_request *request)
{
    const json_t *body = request->body;
    struct wp_roster_asked asked = {.reactors = 1};
    const json_t *reactors = json_object_get(body, "reactors");
    bool good = name_take(body, "node", asked.name) &&
                text_take(body, "endpoint", asked.endpoint, sizeof(asked.endpoint)) &&
                text_take(body, "key", asked.key, sizeof(asked.key));
    if (reactors) {
        json_int_t count = json_integer_value(reactors);
        good = good && count >= 1 && count <= REACTORS_MAX;
        asked.reactors = good ? (uint32_t)count : 1;
    }
    if (!good) {
        return admin_refusal(WP_E_INVALID,
            "the body must be {\"node\": NAME, \"endpoint\": \"tcp://ADDRESS:PORT\", \"key\": PUBLIC KEY, "
            "\"reactors\": N}");
    }
    if (!wp_config_endpoint_valid(asked.endpoint)) {
        return admin_refusal(WP_E_INVALID,
            "the endpoint must be tcp://HOST:PORT or tcp://[IPV6]:PORT, not \"%s\"", asked.endpoint);
    }
    return done(admin, WP_META_NODE_ADD, &asked, 201, json_pack("{s:s}", "node", asked.name));
}

/* A router that is removed is cut off at once, and would not hear of it: so it names another one to ask.
 * False when there is none; it has replicas then, or no majority, and is told so. */
static bool removal_pass_on(struct wp_admin *admin, struct admin_answer *ret_refusal)
{
    struct wp_overview *overview;
    int error = admin_overview(admin, &overview);
    if (error) {
        *ret_refusal = admin_failure(error);
        return true;
    }
    const char *other = NULL;
    for (uint32_t i = 0; i < overview->node_count && !other; i++) {
        const struct wp_overview_node *node = &overview->nodes[i];
        other = !node->self && node->reachable && node->state == WP_NODE_ACTIVE ? node->name : NULL;
    }
    if (other) {
        *ret_refusal = admin_refusal(WP_E_NOT_LEADER,
            "%s cannot remove itself; send the request to another router, such as %s", admin->config.node,
            other);
        json_object_set_new(ret_refusal->body, "leader", json_string(other));
    }
    free(overview);
    return other != NULL;
}

/* Adds to a refusal why replicas are not moving, if that is so. */
static void stall_explain(struct wp_admin *admin, struct admin_answer *refusal)
{
    char stall[WP_STALL_TEXT_SIZE];
    struct wp_overview *overview = NULL;
    json_t *message = json_object_get(refusal->body, "message");
    if (admin_overview(admin, &overview) == WP_OK && wp_stall_find(overview, stall)) {
        json_object_set_new(
            refusal->body, "message", json_sprintf("%s. Stalled: %s", json_string_value(message), stall));
    }
    free(overview);
}

static struct admin_answer node_change(
    struct wp_admin *admin, const struct admin_request *request, uint8_t command, enum wp_node_state state)
{
    struct wp_roster_asked asked = {.state = state};
    struct admin_answer refusal;
    snprintf(asked.name, sizeof(asked.name), "%s", request->name);
    if (json_object_get(request->body, "by") && !name_take(request->body, "by", asked.to)) {
        return admin_refusal(WP_E_INVALID, "\"by\" must be a valid router name");
    }
    bool removal = command == WP_META_NODE_STATE && state == WP_NODE_REMOVED;
    if (removal && !strcmp(request->name, admin->config.node) && removal_pass_on(admin, &refusal)) {
        return refusal;
    }
    struct admin_answer answer = done(admin, command, &asked, 200,
        json_pack("{s:s, s:s}", "node", request->name, "did", request->parts[3]));
    if (removal && answer.status == 409) {
        stall_explain(admin, &answer);
    }
    return answer;
}

static struct admin_answer node_drain(struct wp_admin *admin, const struct admin_request *request)
{
    return node_change(admin, request, WP_META_NODE_STATE, WP_NODE_DRAINING);
}

static struct admin_answer node_revive(struct wp_admin *admin, const struct admin_request *request)
{
    return node_change(admin, request, WP_META_NODE_STATE, WP_NODE_ACTIVE);
}

static struct admin_answer node_remove(struct wp_admin *admin, const struct admin_request *request)
{
    return node_change(admin, request, WP_META_NODE_STATE, WP_NODE_REMOVED);
}

static struct admin_answer node_replace(struct wp_admin *admin, const struct admin_request *request)
{
    return node_change(admin, request, WP_META_NODE_REPLACE, WP_NODE_REMOVED);
}

static struct admin_answer shard_move(struct wp_admin *admin, const struct admin_request *request)
{
    struct wp_roster_asked asked = {.shard = request->shard};
    if (!name_take(request->body, "from", asked.name) || !name_take(request->body, "to", asked.to)) {
        return admin_refusal(WP_E_INVALID, "the body must be {\"from\": NODE, \"to\": NODE}");
    }
    return done(admin, WP_META_WANTED_SET, &asked, 202,
        json_pack("{s:i, s:s, s:s}", "shard", (int)asked.shard, "from", asked.name, "to", asked.to));
}

static struct admin_answer cluster_replicate(struct wp_admin *admin, const struct admin_request *request)
{
    json_int_t copies = json_integer_value(json_object_get(request->body, "replication"));
    if (copies != 1 && copies != 3 && copies != 5) {
        return admin_refusal(WP_E_INVALID, "the number of copies (\"replication\") must be 3 or 5");
    }
    const struct wp_roster_asked asked = {.replication = (uint32_t)copies};
    return done(admin, WP_META_REPLICATION, &asked, 202, json_pack("{s:I}", "replication", copies));
}

/* --- feature level
 * ------------------------------------------------------------------------------------------ */

static uint32_t outdated(
    const char *kind, const char *name, uint32_t has, uint32_t level, struct admin_answer *ret_refusal)
{
    *ret_refusal = admin_refusal(WP_E_FEATURE_LEVEL,
        "cannot raise the feature level to %u: %s %s supports only level %u; upgrade it first", level, kind,
        name, has);
    return 0;
}

/* The highest level of any router; 0 with a refusal unless every router and connected gateway supports it. */
static uint32_t level_of_all(const struct wp_overview *overview, struct admin_answer *ret_refusal)
{
    const struct wp_overview_node *router = NULL;  /* The oldest router. */
    const struct wp_overview_node *gateway = NULL; /* The router that has the oldest gateway. */
    uint32_t level = 0;
    for (uint32_t i = 0; i < overview->node_count; i++) {
        const struct wp_overview_node *node = &overview->nodes[i];
        if (node->state == WP_NODE_REMOVED) {
            continue;
        }
        if (!node->reachable || node->level_max == 0) {
            *ret_refusal = admin_refusal(WP_E_UNAVAILABLE,
                "cannot determine the feature level of %s because it is unreachable; restore or remove it "
                "first",
                node->name);
            return 0;
        }
        level = node->level_max > level ? node->level_max : level;
        if (!router || node->level_max < router->level_max) {
            router = node;
        }
        if (node->gateway_level && (!gateway || node->gateway_level < gateway->gateway_level)) {
            gateway = node;
        }
    }
    if (!router ||
        overview->roster_version == 0) { /* Without a roster, routers may be missing from the list. */
        *ret_refusal = admin_failure(WP_E_UNAVAILABLE);
        return 0;
    }
    if (router->level_max < level) {
        return outdated("router", router->name, router->level_max, level, ret_refusal);
    }
    if (gateway && gateway->gateway_level < level) {
        return outdated("gateway", gateway->gateway, gateway->gateway_level, level, ret_refusal);
    }
    return level;
}

static struct admin_answer cluster_upgrade(struct wp_admin *admin, const struct admin_request *request)
{
    (void)request;
    struct wp_overview *overview;
    struct admin_answer refusal;
    int error = admin_overview(admin, &overview);
    if (error) {
        return admin_failure(error);
    }
    struct wp_roster_asked asked = {.level = level_of_all(overview, &refusal)};
    uint32_t before = overview->feature_level;
    free(overview);
    if (asked.level == 0) {
        return refusal;
    }
    json_t *body = json_pack("{s:i, s:i}", "before", (int)before, "feature_level", (int)asked.level);
    return asked.level == before ? admin_ok(200, body)
                                 : done(admin, WP_META_FEATURE_LEVEL, &asked, 200, body);
}

/* --- gateways
 * ----------------------------------------------------------------------------------------------- */

static struct admin_answer gateway_add(struct wp_admin *admin, const struct admin_request *request)
{
    const json_t *body = request->body;
    struct wp_roster_asked asked = {0};
    if (!name_take(body, "gateway", asked.name) || !text_take(body, "key", asked.key, sizeof(asked.key))) {
        return admin_refusal(WP_E_INVALID,
            "the body must be {\"gateway\": NAME, \"key\": KEY} with a 40-character public key");
    }
    return done(admin, WP_META_GATEWAY_ADD, &asked, 201, json_pack("{s:s}", "gateway", asked.name));
}

static struct admin_answer gateway_revoke(struct wp_admin *admin, const struct admin_request *request)
{
    struct wp_roster_asked asked = {0};
    snprintf(asked.name, sizeof(asked.name), "%s", request->name);
    return done(admin, WP_META_GATEWAY_REVOKE, &asked, 200, json_pack("{s:s}", "gateway", request->name));
}

const struct admin_route admin_node_routes[] = {
    {"POST", "/v1/nodes", WP_OPERATOR_ADMIN, {"node"}, node_add, ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/nodes/*/drain", WP_OPERATOR_ADMIN, {NULL}, node_drain, ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/nodes/*/revive", WP_OPERATOR_ADMIN, {NULL}, node_revive, ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/nodes/*/remove", WP_OPERATOR_ADMIN, {NULL}, node_remove, ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/nodes/*/replace", WP_OPERATOR_ADMIN, {"by"}, node_replace, ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/shards/*/move", WP_OPERATOR_ADMIN, {"from", "to"}, shard_move, ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/cluster/upgrade", WP_OPERATOR_ADMIN, {NULL}, cluster_upgrade, ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/cluster/replicate", WP_OPERATOR_ADMIN, {"replication"}, cluster_replicate,
        ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/gateways", WP_OPERATOR_ADMIN, {"gateway"}, gateway_add, ADMIN_AUDIT_BEST_EFFORT},
    {"POST", "/v1/gateways/*/revoke", WP_OPERATOR_ADMIN, {NULL}, gateway_revoke, ADMIN_AUDIT_BEST_EFFORT},
    {0},
};
