/* Reports go out on the links that this reactor made and come in on those that others made, so each reactor
 * hears every reactor of every node. */
#include "router/reactor/replicas/report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "proto/frame.h"
#include "router/reactor/devices/bridges.h"
#include "router/reactor/devices/ring.h"
#include "router/reactor/devices/vault_sync.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/reactor/replicas/divergence.h"
#include "router/reactor/replicas/health.h"
#include "router/reactor/replicas/lead.h"
#include "router/reactor/replicas/space.h"
#include "router/state/intake/intake.h"
#include "router/state/paging/paging.h"
#include "router/state/commands/refusals.h"
#include "router/state/directory/roles.h"

/* --- sending
 * ------------------------------------------------------------------------------------------------
 */

struct role_alarms {
    Wp__RoleAlarm alarms[WP_ROLE_ALARMS], *list[WP_ROLE_ALARMS];
};

struct state_parts {
    struct role_alarms *roles;
    Wp__GroupState *groups;
    Wp__GroupState **rows;
    uint64_t (*members)[3 * WP_REPLICA_MEMBERS_MAX]; /* room for voters, learners, lags */
    Wp__DroppedPublishes *(*dropped)[WP_OVERVIEW_DROPPED_MAX];
    struct wp_overview_silent *silent;
    struct wp_refused_lanes *refused;
    size_t count;
};

static size_t dropped_list(const struct shard *shard, Wp__DroppedPublishes *users[WP_OVERVIEW_DROPPED_MAX])
{
    return shard->machine
               ? wp_machine_dropped(shard->machine, shard->reactor->leader_ms, users, WP_OVERVIEW_DROPPED_MAX)
               : 0;
}

static void dropped_copy(Wp__DroppedPublishes *const *users, size_t count,
    struct wp_overview_dropped rows[WP_OVERVIEW_DROPPED_MAX])
{
    for (size_t i = 0; i < count && i < WP_OVERVIEW_DROPPED_MAX; i++) {
        rows[i].count = users[i]->count;
        rows[i].error = users[i]->error;
        snprintf(rows[i].user, sizeof(rows[i].user), "%s", users[i]->user);
        snprintf(rows[i].recipient, sizeof(rows[i].recipient), "%s", users[i]->recipient);
    }
}

void wp_report_dropped(
    const struct shard *shard, struct wp_overview_dropped ret_rows[WP_OVERVIEW_DROPPED_MAX])
{
    Wp__DroppedPublishes *users[WP_OVERVIEW_DROPPED_MAX];
    dropped_copy(users, dropped_list(shard, users), ret_rows);
}

struct wp_overview_silent wp_report_silent(const struct shard *shard)
{
    struct wp_overview_silent silent;
    silent.count = wp_machine_silent(shard->machine, shard->reactor->leader_ms, silent.users, sizeof(silent.users));
    return silent;
}

static void group_fill(const struct shard *shard, Wp__GroupState *out, uint64_t *members)
{
    const struct wp_replica *replica = wp_group_replica(shard->group);
    wp__group_state__init(out);
    out->group = shard->number;
    out->replica = shard->replica;
    out->term = wp_group_term(shard->group);
    out->last_index = wp_replica_durable_index(replica);
    out->applied_index = wp_group_applied_index(shard->group);
    out->leading = wp_group_leading(shard->group);
    out->placed = wp_leads_placed_to(shard);
    out->shares_lacking = wp_vault_lacking(shard);
    wp_divergence_fill(shard, out);
    if (!out->leading) {
        return;
    }
    uint64_t index;
    const struct wp_membership *membership = wp_replica_committed_membership(replica, &index);
    out->voters = members;
    out->learners = members + WP_REPLICA_MEMBERS_MAX;
    for (uint32_t i = 0; i < membership->count; i++) {
        const struct wp_member *member = &membership->members[i];
        if (member->role == WP_MEMBER_VOTER) {
            out->voters[out->n_voters++] = member->id;
        } else {
            out->learners[out->n_learners++] = member->id;
        }
    }
    out->lags = members + 2 * WP_REPLICA_MEMBERS_MAX;
    for (size_t i = 0; i < out->n_voters; i++) {
        out->lags[out->n_lags++] = wp_report_lag(shard, out->voters[i]);
    }
    for (size_t i = 0; i < out->n_learners; i++) {
        out->lags[out->n_lags++] = wp_report_lag(shard, out->learners[i]);
    }
    out->forgot = wp_report_forgot(shard);
}

static void roles_fill(const struct shard *shard, struct role_alarms *room, Wp__GroupState *out)
{
    struct wp_role_alarms alarms = wp_machine_role_alarms(shard->machine, shard->reactor->leader_ms);
    for (uint32_t i = 0; i < WP_ROLE_ALARMS; i++) {
        room->list[i] = &room->alarms[i];
        wp__role_alarm__init(room->list[i]);
        room->list[i]->count = alarms.count[i];
        room->list[i]->first = wp_lend_text(alarms.first[i]);
        out->n_role_alarms = alarms.count[i] ? i + 1 : out->n_role_alarms;
    }
    out->role_alarms = room->list;
}

static int parts_fill(struct wp_reactor *reactor, struct state_parts *parts)
{
    size_t room = reactor->shard_count + 1;
    parts->groups = calloc(room, sizeof(*parts->groups));
    parts->rows = calloc(room, sizeof(*parts->rows));
    parts->members = calloc(room, sizeof(*parts->members));
    parts->dropped = calloc(room, sizeof(*parts->dropped));
    parts->roles = calloc(room, sizeof(*parts->roles));
    parts->silent = calloc(room, sizeof(*parts->silent));
    parts->refused = calloc(room, sizeof(*parts->refused));
    if (!parts->groups || !parts->roles || !parts->rows || !parts->members || !parts->dropped ||
        !parts->silent || !parts->refused) {
        return WP_E_NOMEM;
    }
    for (struct shard *shard = wp_group_next(reactor, NULL); shard; shard = wp_group_next(reactor, shard)) {
        size_t at = parts->count++;
        group_fill(shard, &parts->groups[at], parts->members[at]);
        parts->groups[at].dropped = parts->dropped[at];
        parts->groups[at].n_dropped = parts->groups[at].leading ? dropped_list(shard, parts->dropped[at]) : 0;
        if (parts->groups[at].leading && shard->machine) {
            parts->groups[at].overdue = wp_machine_stat_totals(shard->machine, reactor->leader_ms).overdue;
            struct wp_machine_totals totals;
            wp_machine_totals(shard->machine, &totals);
            parts->groups[at].no_users = totals.users == 0;
            parts->groups[at].held = (uint32_t)totals.held;
            parts->silent[at] = wp_report_silent(shard);
            parts->groups[at].silent = parts->silent[at].count;
            parts->groups[at].silent_users = parts->silent[at].users;
            parts->groups[at].time_ahead_s = wp_clock_time_ahead_s(reactor);
            parts->groups[at].starved = wp_dispatch_starved(shard->dispatch);
            parts->groups[at].rings_unserved = wp_ring_unserved_count(shard);
            parts->groups[at].shares_lost = wp_vault_lost_count(shard);
            struct wp_unstaffed unstaffed = wp_machine_unstaffed(shard->machine);
            parts->groups[at].unstaffed = unstaffed.count;
            parts->groups[at].unstaffed_team = wp_lend_text(unstaffed.first);
            parts->refused[at] = wp_shard_refused_lanes(shard);
            parts->groups[at].refused = parts->refused[at].by;
            parts->groups[at].n_refused = WP_REFUSED_CAUSES;
            roles_fill(shard, &parts->roles[at], &parts->groups[at]);
        }
        parts->rows[at] = &parts->groups[at];
    }
    return WP_OK;
}

static void parts_free(struct state_parts *parts)
{
    free(parts->groups);
    free(parts->rows);
    free(parts->members);
    free(parts->dropped);
    free(parts->roles);
    free(parts->silent);
    free(parts->refused);
}

/* Nodes whose meta group we could lead. */
static size_t reaches_fill(const struct wp_reactor *reactor, uint32_t reaches[WP_ROSTER_NODES_MAX])
{
    const struct wp_roster *roster = reactor->roster;
    size_t count = 0;
    for (uint32_t i = 0; i < roster->node_count; i++) {
        if (wp_router_mutual(reactor, roster->nodes[i].number)) {
            reaches[count++] = roster->nodes[i].number;
        }
    }
    return count;
}

/* What every other node and the planner are told; it refers to `parts`. */
static Wp__NodeState state_of(const struct wp_reactor *reactor, const struct state_parts *parts)
{
    Wp__NodeState state = WP__NODE_STATE__INIT;
    state.wall_ms = wp_clock_wall_ms();
    wp_clock_report(reactor, &state);
    state.full = reactor->full;
    state.disk_full = reactor->disk_full;
    state.space_short = reactor->space_short;
    state.memory_full = reactor->memory_full;
    state.yields = reactor->stopping || reactor->clock_off || reactor->stalled_ms > 0;
    state.storage_lag = wp_store_lag(reactor->config.store);
    state.groups = parts->rows;
    state.n_groups = parts->count;
    return state;
}

static void state_send(
    struct wp_reactor *reactor, const struct router_link *router, const struct state_parts *parts)
{
    const struct node_report *heard = wp_report_of(reactor, router->node);
    Wp__NodeState state = state_of(reactor, parts);
    uint32_t reaches[WP_ROSTER_NODES_MAX];
    char gateway[WP_NAME_SIZE_MAX + 1];
    state.gateway_level = wp_gateway_oldest(reactor, gateway);
    state.gateway = gateway;
    Wp__Health health = wp_health_own();
    state.health = &health;
    state.contacts_outdated =
        wp_roster_contacts_outdated(reactor->roster, reactor->config.contacts, reactor->config.self);
    state.reaches = reaches;
    state.n_reaches = reaches_fill(reactor, reaches);
    _Static_assert(WP_BRIDGES_MAX <= 64, "each bridge needs a bit of bridges_connected");
    struct wp_bridges *bridges = &reactor->core->gauges.bridges;
    char *names[WP_BRIDGES_MAX], *unserved[WP_BRIDGES_MAX];
    for (uint32_t i = 0; i < bridges->count; i++) {
        names[i] = bridges->rows[i].name;
        unserved[i] = bridges->rows[i].unserved;
        state.bridges_connected |= (uint64_t)(bridges->rows[i].state == WP_BRIDGE_CONNECTED) << i;
    }
    state.bridges = names;
    state.bridges_unserved = unserved;
    state.n_bridges = state.n_bridges_unserved = bridges->count;
    if (heard) {
        state.time_echo_ms = heard->wall_ms;
        state.time_held_ms = (uint32_t)(wp_clock_boot_ms() - heard->at_ms);
    }
    if (wp_link_send(router->link, WP_LINK_CONTROL, WP_FRAME_NODE_STATE, &state.base)) {
        wp_metric_add(WP_M_PEER_DROPPED, 1);
    }
}

void wp_report_send(struct wp_reactor *reactor, const struct router_link *router)
{
    struct state_parts parts = {0};
    if (parts_fill(reactor, &parts) == WP_OK) {
        state_send(reactor, router, &parts);
    }
    parts_free(&parts);
}

/* What this reactor would tell other nodes, for reactor 0 of this one: the planner's view is made there. */
struct own_job {
    struct wp_reactor_job job; /* first */
    size_t size;
    uint8_t packed[];
};

static void report_take(struct wp_reactor *reactor, uint32_t node, const Wp__NodeState *state);

static void own_run(struct wp_reactor_job *base, struct wp_reactor *reactor)
{
    struct own_job *job = (struct own_job *)base;
    ProtobufCMessage *message;
    wp_arena_reset(&reactor->frame_arena);
    if (wp_schema_decode(&wp__node_state__descriptor, wp_slice(job->packed, job->size), &reactor->frame_arena,
            &message) == WP_OK) {
        report_take(reactor, reactor->config.self, (const Wp__NodeState *)message);
    }
    free(job);
}

static void own_tell(struct wp_reactor *reactor, const struct state_parts *parts)
{
    Wp__NodeState state = state_of(reactor, parts);
    size_t size = protobuf_c_message_get_packed_size(&state.base);
    struct own_job *job = calloc(1, sizeof(*job) + size);
    if (!job) {
        return;
    }
    job->job.run = own_run;
    job->size = protobuf_c_message_pack(&state.base, job->packed);
    if (wp_reactor_post(reactor->config.reactors[0], &job->job)) {
        free(job);
    }
}

void wp_reports_tick(struct wp_reactor *reactor)
{
    if (reactor->mono_ms - reactor->reported_ms < WP_REPORT_MS) {
        return;
    }
    reactor->reported_ms = reactor->mono_ms;
    wp_vaults_compare(reactor); /* what is told of them is true now, however many shares are made */
    wp_clock_check(reactor);
    if (reactor->core->router_count == 0) {
        return;
    }
    struct state_parts parts = {0};
    if (parts_fill(reactor, &parts) == WP_OK) {
        for (uint32_t i = 0; i < reactor->core->router_count; i++) {
            if (reactor->core->routers[i]->up) {
                state_send(reactor, reactor->core->routers[i], &parts);
            }
        }
        if (reactor->config.index > 0 && reactor->config.reactors && reactor->config.self) {
            own_tell(reactor, &parts);
        }
        wp_divergence_reported(reactor);
    }
    parts_free(&parts);
}

/* --- receiving
 * ----------------------------------------------------------------------------------------------
 */

static void group_take(struct wp_reactor *reactor, struct node_report *report, const Wp__GroupState *state)
{
    if (state->group > reactor->config.shard_count || wp_raft_id_node(state->replica) != report->node ||
        !wp_roster_counts(reactor->roster, state->replica)) {
        return;
    }
    struct group_report *group = &report->groups[state->group];
    uint32_t less_count = group->replica == state->replica ? group->less_count : 0;
    *group = (struct group_report){
        .replica = state->replica,
        .term = state->term,
        .last_index = state->last_index,
        .applied_index = state->applied_index,
        .shares_lacking = state->shares_lacking,
        .at_ms = reactor->mono_ms,
        .leading = state->leading,
        .behind = WP_LAG_UNKNOWN,
        .forgot = state->leading ? state->forgot : 0,
    };
    dropped_copy(state->dropped, state->n_dropped, group->dropped);
    for (size_t i = 0; i < state->n_refused && i < WP_REFUSED_CAUSES; i++) {
        group->refused.by[i] = state->refused[i];
    }
    group->overdue = state->overdue;
    group->no_users = state->no_users;
    group->held = state->held;
    group->time_ahead_s = state->time_ahead_s;
    group->silent.count = state->silent;
    snprintf(group->silent.users, sizeof(group->silent.users), "%s", state->silent_users);
    group->starved = state->starved;
    group->rings_unserved = state->rings_unserved;
    group->shares_lost = state->shares_lost;
    group->unstaffed.count = state->unstaffed;
    snprintf(group->unstaffed.first, sizeof(group->unstaffed.first), "%s", state->unstaffed_team);
    for (size_t i = 0; i < state->n_role_alarms && i < WP_ROLE_ALARMS; i++) {
        group->roles[i].count = state->role_alarms[i]->count;
        snprintf(group->roles[i].first, sizeof(group->roles[i].first), "%s", state->role_alarms[i]->first);
    }
    struct shard *shard = wp_reactor_group_of(reactor, state->group);
    if (shard && wp_group_leading(shard->group) && report->node != reactor->config.self) {
        const struct wp_replica *replica = wp_group_replica(shard->group);
        uint64_t last = wp_replica_last_index(replica);
        group->behind = last > state->last_index ? last - state->last_index : 0;
        bool less = state->term == wp_group_term(shard->group) &&
                    state->last_index < wp_replica_acknowledged(replica, state->replica);
        group->less_count = less ? less_count + 1 : 0;
        if (state->placed == shard->replica) {
            wp_leads_pin(shard);
        }
    }
    if (state->n_voters + state->n_learners > WP_REPLICA_MEMBERS_MAX) {
        return;
    }
    for (size_t i = 0; i < state->n_voters; i++) {
        group->membership.members[group->membership.count++] =
            (struct wp_member){state->voters[i], WP_MEMBER_VOTER};
    }
    for (size_t i = 0; i < state->n_learners; i++) {
        group->membership.members[group->membership.count++] =
            (struct wp_member){state->learners[i], WP_MEMBER_LEARNER};
    }
    for (uint32_t i = 0; i < group->membership.count; i++) {
        group->lags[i] = i < state->n_lags ? state->lags[i] : WP_LAG_UNKNOWN;
    }
}

void wp_report_take(struct wp_reactor *reactor, struct peer *peer, const ProtobufCMessage *message)
{
    const Wp__NodeState *state = (const Wp__NodeState *)message;
    report_take(reactor, peer->node, state);
    wp_reactor_bridges_take(reactor, state);
    wp_reactor_health_take(reactor, peer, state->health);
    for (size_t i = 0; i < state->n_groups; i++) {
        wp_divergence_compare(reactor, wp_link_node(peer->link), wp_link_version(peer->link), state->groups[i]);
    }
    /* It heard nothing of us yet: with an answer it knows at once how our clocks differ. */
    for (uint32_t i = 0; i < reactor->core->router_count && state->time_echo_ms == 0; i++) {
        if (reactor->core->routers[i]->up && reactor->core->routers[i]->node == peer->node) {
            wp_report_send(reactor, reactor->core->routers[i]);
        }
    }
}

static void report_take(struct wp_reactor *reactor, uint32_t node, const Wp__NodeState *state)
{
    struct node_report *report = wp_report_slot(reactor, node);
    if (!report) {
        return;
    }
    report->reach_count = 0;
    for (size_t i = 0; i < state->n_reaches && i < WP_ROSTER_NODES_MAX; i++) {
        report->reaches[report->reach_count++] = state->reaches[i];
    }
    uint64_t wall_ms = wp_clock_wall_ms();
    report->at_ms = wp_clock_boot_ms();
    report->wall_ms = state->wall_ms;
    report->elapsed_ms = state->elapsed_ms;
    report->doubt_ms = state->doubt_ms;
    report->correction = state->correction;
    report->full = state->full;
    report->disk_full = state->disk_full;
    report->space_short = state->space_short;
    report->memory_full = state->memory_full;
    report->yields = state->yields;
    report->storage_lag = state->storage_lag;
    report->contacts_outdated = state->contacts_outdated;
    report->gateway_level = state->gateway_level;
    snprintf(report->gateway, sizeof report->gateway, "%s", state->gateway);
    uint64_t passed_ms = wall_ms - state->time_echo_ms;
    int64_t set_ms = wp_clock_set_wall_ms(reactor);
    /* Half of the way there and back, as NTP does; a clock that was set meanwhile makes no sense of it. */
    if (state->time_echo_ms > 0 && (int64_t)state->time_echo_ms >= set_ms && wall_ms >= state->time_echo_ms &&
        passed_ms >= state->time_held_ms && passed_ms - state->time_held_ms < WP_REPORT_MS) {
        report->has_offset = true;
        report->offset_ms =
            (int64_t)state->wall_ms + (int64_t)(passed_ms - state->time_held_ms) / 2 - (int64_t)wall_ms;
    }
    for (size_t i = 0; i < state->n_groups; i++) {
        group_take(reactor, report, state->groups[i]);
    }
}

const struct wp_reactor_service wp_reports_service = {.tick = wp_reports_tick, .destroy = wp_reports_free};
