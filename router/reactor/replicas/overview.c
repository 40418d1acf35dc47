/* What this reactor knows of the cluster (overview.h): of the groups that it leads from themselves, of others
 * from what their leaders report. */
#include "cluster/meta/overview.h"

#include <stdio.h>
#include <string.h>

#include "proto/frame.h"
#include "router/reactor/devices/bridges.h"
#include "router/reactor/devices/ring.h"
#include "router/reactor/devices/vault_sync.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/reactor/replicas/form.h"
#include "router/reactor/replicas/group_status.h"
#include "router/reactor/replicas/health.h"
#include "router/reactor/replicas/report.h"
#include "router/reactor/replicas/space.h"
#include "router/reactor/replicas/watch.h"
#include "router/state/paging/paging.h"
#include "router/state/directory/roles.h"

/* --- nodes
 * -------------------------------------------------------------------------------------------------- */

/* What the build of a node said of itself, on our connection to it. */
static void build_fill(const struct wp_reactor *reactor, struct wp_overview_node *node)
{
    for (uint32_t i = 0; i < reactor->core->router_count; i++) {
        const struct router_link *router = reactor->core->routers[i];
        if (router->node == node->number && router->up) {
            node->level_max = wp_link_level_max(router->link);
            snprintf(node->version, sizeof(node->version), "%s", wp_link_version(router->link));
        }
    }
}

static void gateway_fill(
    const struct wp_reactor *reactor, uint32_t place, struct wp_overview_gateway *gateway)
{
    const struct wp_link *link = wp_gateway_link(reactor, reactor->roster->gateways[place].name);
    *gateway = (struct wp_overview_gateway){
        .connected = link != NULL, .down = wp_watch_gateway_down(reactor, place)};
    if (link) {
        gateway->level_max = wp_link_level_max(link);
        snprintf(gateway->version, sizeof(gateway->version), "%s", wp_link_version(link));
    }
}

static void node_fill(
    struct wp_reactor *reactor, const struct wp_roster_node *from, struct wp_overview_node *node)
{
    int64_t median_ms = wp_clock_median_ms(reactor);
    *node =
        (struct wp_overview_node){.number = from->number, .state = from->state, .replacing = from->replacing};
    node->forgotten = wp_watch_rebuilding(reactor, from);
    node->empty = wp_watch_empty(reactor, from);
    snprintf(node->name, sizeof(node->name), "%s", from->name);
    snprintf(node->endpoint, sizeof(node->endpoint), "%s", from->endpoint);
    if (from->number == reactor->config.self) {
        node->self = node->reachable = true;
        node->level_max = WP_FEATURE_LEVEL_MAX;
        snprintf(node->version, sizeof(node->version), "%s", WP_VERSION);
        node->contacts_outdated =
            wp_roster_contacts_outdated(reactor->roster, reactor->config.contacts, from->number);
        node->gateway_level = wp_gateway_oldest(reactor, node->gateway);
        node->disk_full = reactor->disk_full;
        node->memory_full = reactor->memory_full;
        node->has_offset = reactor->report_count > 0;
        node->offset_ms = -median_ms;
    } else {
        const struct node_report *report = wp_report_of(reactor, from->number);
        node->reachable = report && wp_router_up(reactor, from->number, WP_META_GROUP);
        node->disk_full = report && report->disk_full;
        node->memory_full = report && report->memory_full;
        node->contacts_outdated = report && report->contacts_outdated;
        build_fill(reactor, node);
        node->gateway_level = report ? report->gateway_level : 0;
        snprintf(node->gateway, sizeof(node->gateway), "%s", report ? report->gateway : "");
        node->has_offset = report && report->has_offset;
        node->offset_ms = node->has_offset ? report->offset_ms - median_ms : 0;
    }
    int64_t off_ms = node->offset_ms < 0 ? -node->offset_ms : node->offset_ms;
    node->clock_off = node->has_offset && off_ms > (int64_t)WP_CLOCK_AHEAD_MS_MAX;
}

static void nodes_fill(struct wp_reactor *reactor, struct wp_overview *overview)
{
    const struct wp_roster *roster = reactor->roster;
    overview->roster_version = roster->version;
    overview->epoch = reactor->config.epoch.number;
    overview->forming = wp_form_pending(reactor);
    overview->feature_level = wp_roster_level(roster);
    overview->sync = wp_sync_status_read(roster, WP_SYNC_STATUS_KEY);
    overview->schedules = wp_sync_status_read(roster, WP_SCHEDULES_STATUS_KEY);
    overview->now_s = wp_reactor_time(reactor) / 1000;
    overview->replication = roster->replication;
    overview->node_count = roster->node_count;
    overview->bridges = *wp_reactor_bridges(reactor);
    overview->health = *wp_reactor_health(reactor);
    overview->gateway_count = roster->gateway_count;
    memcpy(overview->gateways, roster->gateways, sizeof(overview->gateways));
    for (uint32_t i = 0; i < roster->gateway_count; i++) {
        gateway_fill(reactor, i, &overview->gateway_links[i]);
    }
    for (uint32_t i = 0; i < roster->node_count; i++) {
        node_fill(reactor, &roster->nodes[i], &overview->nodes[i]);
    }
}

/* --- groups
 * -------------------------------------------------------------------------------------------------- */

void wp_reactor_overview(struct wp_reactor *reactor, struct wp_overview *overview)
{
    const struct wp_reactor_config *config = &reactor->config;
    if (config->index == 0) {
        nodes_fill(reactor, overview);
        wp_reactor_overview_group(reactor, WP_META_GROUP, &overview->groups[WP_META_GROUP]);
    }
    for (uint32_t number = 1 + config->index; number <= config->shard_count;
        number += config->reactor_count) {
        struct wp_overview_group *group = &overview->groups[number];
        const struct shard *shard = wp_reactor_shard(reactor, number);
        const struct group_report *report = wp_group_leader_report(reactor, number);
        wp_reactor_overview_group(reactor, number, group);
        if (shard) {
            wp_report_dropped(shard, group->dropped);
            group->overdue =
                shard->machine ? wp_machine_stat_totals(shard->machine, reactor->leader_ms).overdue : 0;
        } else if (report) {
            memcpy(group->dropped, report->dropped, sizeof(group->dropped));
            group->overdue = report->overdue;
        }
        struct wp_machine_totals totals = {};
        if (shard && shard->machine) {
            wp_machine_totals(shard->machine, &totals);
        }
        group->holds_users = totals.users > 0;
        /* Only a leader knows these: a replica that is being rebuilt has no users either. */
        if (shard && shard->machine && wp_group_leading(shard->group)) {
            group->no_users = totals.users == 0;
            group->held = (uint32_t)totals.held;
            group->refused = wp_shard_refused_lanes(shard);
            group->silent = wp_report_silent(shard);
            group->time_ahead_s = wp_clock_time_ahead_s(reactor);
            group->starved = wp_dispatch_starved(shard->dispatch);
            group->rings_unserved = wp_ring_unserved_count(shard);
            group->shares_lost = wp_vault_lost_count(shard);
            struct wp_unstaffed unstaffed = wp_machine_unstaffed(shard->machine);
            group->unstaffed.count = unstaffed.count;
            snprintf(group->unstaffed.first, sizeof(group->unstaffed.first), "%s", unstaffed.first);
            struct wp_role_alarms roles = wp_machine_role_alarms(shard->machine, reactor->leader_ms);
            for (uint32_t i = 0; i < WP_ROLE_ALARMS; i++) {
                group->roles[i].count = roles.count[i];
                snprintf(group->roles[i].first, sizeof(group->roles[i].first), "%s", roles.first[i]);
            }
        } else if (report) {
            group->no_users = report->no_users;
            group->held = report->held;
            group->refused = report->refused;
            group->silent = report->silent;
            group->time_ahead_s = report->time_ahead_s;
            group->starved = report->starved;
            group->rings_unserved = report->rings_unserved;
            group->shares_lost = report->shares_lost;
            group->unstaffed = report->unstaffed;
            memcpy(group->roles, report->roles, sizeof(group->roles));
        }
    }
}
