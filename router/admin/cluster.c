/* The cluster as this router sees it, and shards that change hands. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "cluster/meta/stall.h"
#include "cluster/raft/group.h"
#include "proto/frame.h"
#include "router/admin/admin_state.h"
#include "router/admin/reach.h"
#include "router/admin/upgrade.h"
#include "router/reactor/policy.h"
#include "router/reactor/replicas/meta.h"

/* --- JSON
 * --------------------------------------------------------------------------------------------------- */

static const char *state_word(enum wp_node_state state)
{
    switch (state) {
    case WP_NODE_DRAINING:
        return "draining";
    case WP_NODE_REMOVED:
        return "removed";
    default:
        return "active";
    }
}

/* Both are null for a program that is not connected. */
static json_t *build_pack(const char *version, uint32_t level_max)
{
    return json_pack("{s:s?, s:o?}", "version", version[0] ? version : NULL, "level_max",
        level_max ? json_integer(level_max) : NULL);
}

static json_t *nodes_pack(const struct wp_overview *overview)
{
    json_t *nodes = json_array();
    for (uint32_t i = 0; i < overview->node_count; i++) {
        const struct wp_overview_node *node = &overview->nodes[i];
        json_array_append_new(nodes,
            json_pack("{s:s, s:i, s:s, s:s, s:b, s:b, s:b, s:o, s:b, s:i, s:i, s:s}", "node", node->name,
                "number", (int)node->number, "state", state_word(node->state), "endpoint", node->endpoint,
                "reachable", node->reachable, "forgotten", node->forgotten, "clock_off", node->clock_off,
                "offset_ms", node->has_offset ? json_integer((json_int_t)node->offset_ms) : json_null(),
                "disk_full", node->disk_full, "replicas", (int)node->replicas, "leads", (int)node->leads,
                "condition", wp_overview_condition(overview, node)));
        json_object_update_new(json_array_get(nodes, i), build_pack(node->version, node->level_max));
    }
    return nodes;
}

static json_t *gateways_pack(const struct wp_overview *overview)
{
    json_t *gateways = json_array();
    for (uint32_t i = 0; i < overview->gateway_count; i++) {
        const struct wp_overview_gateway *link = &overview->gateway_links[i];
        json_array_append_new(gateways, json_pack("{s:s, s:b, s:b}", "node", overview->gateways[i].name, "up",
                                            link->connected, "revoked", overview->gateways[i].revoked));
        json_object_update_new(json_array_get(gateways, i), build_pack(link->version, link->level_max));
    }
    return gateways;
}

static json_t *bridges_pack(const struct wp_overview *overview)
{
    const struct wp_bridges *bridges = &overview->bridges;
    json_t *rows = json_array();
    for (uint32_t i = 0; i < bridges->count; i++) {
        enum wp_bridge_state state = bridges->rows[i].state;
        json_t *up = state == WP_BRIDGE_UNKNOWN ? json_null() : json_boolean(state == WP_BRIDGE_CONNECTED);
        json_array_append_new(rows, json_pack("{s:s, s:o}", "name", bridges->rows[i].name, "up", up));
        const struct wp_health_report *report = wp_health_reports_find(&overview->health, bridges->rows[i].name);
        json_object_update_new(
            json_array_get(rows, i), report ? build_pack(report->version, report->level) : build_pack("", 0));
    }
    return rows;
}

static json_t *leader_pack(const struct wp_overview *overview, const struct wp_overview_group *group)
{
    return group->leader ? json_string(wp_overview_name(overview, group->leader)) : json_null();
}

static json_t *members_pack(const struct wp_overview *overview, const struct wp_overview_group *group)
{
    json_t *members = json_array();
    for (uint32_t i = 0; i < group->member_count; i++) {
        const struct wp_overview_member *member = &group->members[i];
        const struct wp_overview_node *node = wp_overview_node(overview, wp_raft_id_node(member->replica));
        json_array_append_new(members,
            json_pack("{s:s, s:s, s:b, s:b, s:b, s:o}", "node", wp_overview_name(overview, member->replica),
                "role", member->voter ? "voter" : "learner", "wanted", member->wanted, "reachable",
                member->reachable, "empty", node && node->empty && !member->has_lag, "lag",
                member->has_lag ? json_integer((json_int_t)member->lag) : json_null()));
    }
    return members;
}

static json_t *groups_pack(const struct wp_overview *overview)
{
    json_t *groups = json_array();
    for (uint32_t number = 0; number <= overview->shard_count; number++) {
        const struct wp_overview_group *group = &overview->groups[number];
        uint64_t lag = 0;
        if (!group->known) {
            continue;
        }
        json_t *wanted = json_array();
        for (uint32_t i = 0; i < group->wanted_count; i++) {
            json_array_append_new(wanted, json_string(wp_overview_name(overview, group->wanted[i])));
        }
        json_t *slowest = wp_overview_lag(group, &lag) ? json_integer((json_int_t)lag) : json_null();
        json_array_append_new(
            groups, json_pack("{s:i, s:o, s:I, s:i, s:i, s:o, s:b, s:o, s:o}", "shard", (int)number, "leader",
                        leader_pack(overview, group), "term", (json_int_t)group->term, "in_step",
                        (int)wp_overview_in_step(group), "replicas", (int)group->wanted_count, "lag", slowest,
                        "moving", wp_overview_moving(group), "wanted", wanted, "members",
                        members_pack(overview, group)));
    }
    return groups;
}

static int limits_read(struct wp_reactor *reactor, uint32_t shard, void *ret_limits)
{
    (void)shard;
    wp_policy_limits(wp_reactor_roster(reactor), ret_limits);
    return WP_OK;
}

/* Policies under which an unanswered STAT can stay with its recipient. */
static json_t *warnings_pack(struct wp_admin *admin, const struct wp_overview *overview)
{
    json_t *warnings = json_array();
    struct wp_machine_limits limits = {0};
    if (overview->roster_version == 0) {
        return warnings; /* A router without data knows no policies. */
    }
    if (admin_call(admin, WP_META_GROUP, limits_read, &limits, sizeof(limits)) == WP_OK) {
        if (limits.stat_deadline_s == 0) {
            admin_warning_add(warnings, WP_ALARM_NO_DEADLINE,
                "no deadline for STAT; use wardpostctl policy set stat_deadline_s");
        }
        if (!limits.default_cover[0]) {
            admin_warning_add(warnings, WP_ALARM_NO_LAST_RESORT,
                "no last resort for STAT; use wardpostctl policy set default_cover");
        } else if (admin_reach_find(admin, overview, limits.default_cover) == ADMIN_REACH_NOBODY) {
            char text[320];
            snprintf(text, sizeof text,
                "no last resort can read a STAT: %s is unknown, has left, is empty or has no usable device, "
                "and a ring only announces a STAT; enrol a device there, or use wardpostctl policy set "
                "default_cover",
                limits.default_cover);
            admin_warning_add(warnings, WP_ALARM_NO_LAST_RESORT, text);
        }
    }
    return warnings;
}

static void copies_warn(const struct wp_overview *overview, json_t *warnings)
{
    uint32_t routers = 0;
    for (uint32_t i = 0; i < overview->node_count; i++) {
        routers += overview->nodes[i].state == WP_NODE_ACTIVE;
    }
    if (routers >= 3 && overview->replication == 1) {
        char text[192];
        snprintf(text, sizeof text,
            "%u routers keep only one copy of each shard, so the loss of one disk can stop paging and lose "
            "messages; run wardpostctl cluster replicate 3",
            routers);
        admin_warning_add(warnings, WP_ALARM_SINGLE_COPY, text);
    }
}

static struct admin_answer cluster_get(struct wp_admin *admin, const struct admin_request *request)
{
    (void)request;
    struct wp_overview *overview;
    struct wp_judgement *judgement = malloc(sizeof(*judgement));
    int error = judgement ? admin_overview(admin, &overview) : WP_E_NOMEM;
    if (error) {
        free(judgement);
        return admin_failure(error);
    }
    admin_judge(admin, overview, judgement);
    struct admin_answer answer =
        admin_ok(200, json_pack("{s:s, s:s, s:I, s:i, s:i, s:b, s:s, s:o, s:o, s:o}", "cluster_id",
                          admin->config.cluster_id, "asked", admin->config.node, "roster_version",
                          (json_int_t)overview->roster_version, "feature_level", (int)overview->feature_level,
                          "replication", (int)overview->replication, "safe", judgement->safe, "summary",
                          judgement->summary, "alarms", admin_alarms_pack(judgement), "nodes",
                          nodes_pack(overview), "shards", groups_pack(overview)));
    json_object_set_new(
        answer.body, "uptime_s", json_integer((json_int_t)((wp_clock_boot_ms() - admin->started_ms) / 1000)));
    json_object_set_new(answer.body, "no_users", json_boolean(wp_overview_no_users(overview)));
    json_t *warnings = warnings_pack(admin, overview);
    copies_warn(overview, warnings);
    admin_warnings_append(warnings, judgement);
    char stall[WP_STALL_TEXT_SIZE];
    if (wp_stall_find(overview, stall)) {
        admin_warning_add(warnings, WP_ALARM_STALLED, stall);
    }
    json_object_set_new(answer.body, "warnings", warnings);
    json_object_set_new(answer.body, "stalled", stall[0] ? json_string(stall) : json_null());
    json_object_set_new(answer.body, "gateways", gateways_pack(overview));
    json_object_set_new(answer.body, "bridges", bridges_pack(overview));
    json_object_set_new(answer.body, "upgrade", admin_upgrade_summary(admin, overview));
    json_object_set_new(answer.body, "epoch", json_integer((json_int_t)overview->epoch));
    free(judgement);
    free(overview);
    return answer;
}

/* --- transfer
 * ----------------------------------------------------------------------------------------------- */

static int transfer_begin(struct wp_reactor *reactor, uint32_t shard, void *to)
{
    return wp_reactor_transfer(reactor, shard, *(const uint32_t *)to);
}

/* The last of that name: those that were removed stand before it. */
static const struct wp_overview_node *node_named(const struct wp_overview *overview, const char *name)
{
    const struct wp_overview_node *found = NULL;
    for (uint32_t i = 0; i < overview->node_count; i++) {
        found = strcmp(overview->nodes[i].name, name) ? found : &overview->nodes[i];
    }
    return found;
}

static struct admin_answer transfer_answer(
    struct wp_admin *admin, uint32_t shard, const char *name, int outcome)
{
    switch (outcome) {
    case WP_OK:
        return admin_ok(202, json_pack("{s:i, s:s}", "shard", (int)shard, "to", name));
    case WP_E_NOT_LEADER:
        return admin_not_leader(admin, shard);
    case WP_E_EXISTS:
        return admin_ok(200, json_pack("{s:i, s:s}", "shard", (int)shard, "to", name));
    case WP_E_NOT_FOUND:
        return admin_refusal(
            WP_E_EXISTS, "%s has no voting replica of shard %u; see wardpostctl shard list", name, shard);
    case WP_E_TIMEOUT:
    case WP_E_NOMEM:
        return admin_failure(outcome);
    default:
        return admin_refusal(outcome,
            "cannot transfer shard %u to %s: the router is unavailable, or another transfer is in progress",
            shard, name);
    }
}

static struct admin_answer shard_transfer(struct wp_admin *admin, const struct admin_request *request)
{
    const char *name = admin_body_name(request->body, "to");
    if (!name) {
        return admin_refusal(WP_E_INVALID, "the body must be {\"to\": NODE} with a valid router name");
    }
    struct wp_overview *overview;
    int error = admin_overview(admin, &overview);
    if (error) {
        return admin_failure(error);
    }
    const struct wp_overview_node *node = node_named(overview, name);
    uint32_t to = node ? node->number : 0;
    free(overview);
    if (to == 0) {
        return admin_refusal(
            WP_E_NOT_FOUND, "router \"%.80s\" not found; see wardpostctl cluster status", name);
    }
    error = admin_call(admin, request->shard, transfer_begin, &to, sizeof(to));
    return transfer_answer(admin, request->shard, name, error);
}

const struct admin_route admin_cluster_routes[] = {
    {"GET", "/v1/cluster", WP_OPERATOR_VIEWER, {NULL}, cluster_get, ADMIN_READ},
    {"POST", "/v1/shards/*/transfer", WP_OPERATOR_ADMIN, {"to"}, shard_transfer, ADMIN_AUDIT_BEST_EFFORT},
    {0},
};
