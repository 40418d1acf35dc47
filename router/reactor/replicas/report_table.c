/* The table of the routers' latest reports.
 *
 * Invariant: a node has at most one row, and each row has a place for every group. */
#include "router/reactor/replicas/report_table.h"

#include <stdlib.h>
#include <string.h>

#define FORGOT_REPORTS 2u

/* Makes room by dropping the row of one removed node. */
static bool removed_drop(struct wp_reactor *reactor)
{
    for (uint32_t i = 0; i < reactor->report_count; i++) {
        const struct wp_roster_node *node = wp_roster_node(reactor->roster, reactor->reports[i].node);
        if (!node || node->state == WP_NODE_REMOVED) {
            free(reactor->reports[i].groups);
            reactor->reports[i] = reactor->reports[--reactor->report_count];
            return true;
        }
    }
    return false;
}

struct node_report *wp_report_slot(struct wp_reactor *reactor, uint32_t node)
{
    for (uint32_t i = 0; i < reactor->report_count; i++) {
        if (reactor->reports[i].node == node) {
            return &reactor->reports[i];
        }
    }
    if (reactor->report_count == WP_ROSTER_NODES_MAX && !removed_drop(reactor)) {
        return NULL;
    }
    struct node_report *report = &reactor->reports[reactor->report_count];
    *report = (struct node_report){0};
    report->groups = calloc((size_t)reactor->config.shard_count + 1, sizeof(*report->groups));
    if (!report->groups) {
        return NULL;
    }
    report->node = node;
    reactor->report_count++;
    return report;
}

void wp_report_drop(struct wp_reactor *reactor, uint32_t node)
{
    for (uint32_t i = 0; i < reactor->report_count; i++) {
        struct node_report *report = &reactor->reports[i];
        if (report->node == node) {
            report->at_ms = 0;
            report->has_offset = report->full = false;
            memset(report->groups, 0, ((size_t)reactor->config.shard_count + 1) * sizeof(*report->groups));
        }
    }
}

void wp_reports_free(struct wp_reactor *reactor)
{
    for (uint32_t i = 0; i < reactor->report_count; i++) {
        free(reactor->reports[i].groups);
    }
    reactor->report_count = 0;
}

const struct node_report *wp_report_of(const struct wp_reactor *reactor, uint32_t node)
{
    for (uint32_t i = 0; i < reactor->report_count; i++) {
        const struct node_report *report = &reactor->reports[i];
        if (report->node == node && reactor->mono_ms < report->at_ms + WP_REPORT_FRESH_MS) {
            return report;
        }
    }
    return NULL;
}

bool wp_report_yields(const struct wp_reactor *reactor, uint32_t node)
{
    for (uint32_t i = 0; i < reactor->report_count; i++) {
        if (reactor->reports[i].node == node) {
            return reactor->reports[i].yields;
        }
    }
    return false;
}

const struct group_report *wp_report_of_group(
    const struct wp_reactor *reactor, uint32_t node, uint32_t group, uint64_t fresh_ms)
{
    const struct node_report *report = wp_report_of(reactor, node);
    if (!report || group > reactor->config.shard_count) {
        return NULL;
    }
    const struct group_report *found = &report->groups[group];
    if (!found->replica || reactor->mono_ms >= found->at_ms + fresh_ms) {
        return NULL;
    }
    return found;
}

uint64_t wp_report_lag(const struct shard *shard, uint64_t replica)
{
    if (replica == shard->replica) {
        return 0;
    }
    const struct group_report *report =
        wp_report_of_group(shard->reactor, wp_raft_id_node(replica), shard->number, WP_REPORT_FRESH_MS);
    if (!report || report->replica != replica) {
        return WP_LAG_UNKNOWN;
    }
    /* A report from before we led is compared with our present log, which can only overstate the lag. */
    uint64_t last = wp_replica_last_index(wp_group_replica(shard->group));
    uint64_t behind = last > report->last_index ? last - report->last_index : 0;
    return report->behind < behind ? report->behind : behind;
}

uint64_t wp_report_forgot(const struct shard *shard)
{
    const struct wp_membership *membership = wp_replica_membership(wp_group_replica(shard->group));
    for (uint32_t i = 0; i < membership->count; i++) {
        uint64_t id = membership->members[i].id;
        const struct group_report *report =
            wp_report_of_group(shard->reactor, wp_raft_id_node(id), shard->number, WP_REPORT_FRESH_MS);
        if (report && report->replica == id && report->less_count >= FORGOT_REPORTS) {
            return id;
        }
    }
    return 0;
}
