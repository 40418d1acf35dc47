/* The leader and members of a Raft group, combined from our own replica and the reports of other routers.
 *
 * Invariant: where they disagree, the higher Raft term wins. */
#include "router/reactor/replicas/group_status.h"

#include "router/reactor/reactor_state.h"

const struct group_report *wp_group_leader_report(const struct wp_reactor *reactor, uint32_t group)
{
    const struct group_report *newest = NULL;
    for (uint32_t i = 0; i < reactor->report_count; i++) {
        const struct group_report *report =
            wp_report_of_group(reactor, reactor->reports[i].node, group, WP_REPORT_FRESH_MS);
        if (report && report->leading && (!newest || report->term > newest->term)) {
            newest = report;
        }
    }
    return newest;
}

/* Whether the running process of the node is the one that the roster knows. */
static bool start_known(const struct wp_reactor *reactor, const struct wp_roster_node *node)
{
    const struct wp_reactor_config *config = &reactor->config;
    if (node->number == config->self) {
        return node->start_id == config->start_id;
    }
    for (uint32_t i = 0; i < reactor->core->router_count; i++) {
        const struct router_link *router = reactor->core->routers[i];
        if (router->node == node->number && router->up && wp_link_start_id(router->link) == node->start_id) {
            return true;
        }
    }
    return false;
}

static void member_put(const struct wp_reactor *reactor, uint32_t number, struct wp_overview_group *group,
    const struct wp_member *from, uint64_t lag)
{
    uint32_t node = wp_raft_id_node(from->id);
    const struct wp_roster_node *of = wp_roster_node(reactor->roster, node);
    bool here = node == reactor->config.self;
    /* A start that is not in the roster yet could be rolled back unnoticed: nobody relies on it so far.
     * Without a leader nothing is in sync anyway, and the roster may be unable to learn of starts. */
    bool there = of && (!group->leader || start_known(reactor, of)) && wp_report_of(reactor, node);
    group->members[group->member_count++] = (struct wp_overview_member){
        .replica = from->id,
        .voter = from->role == WP_MEMBER_VOTER,
        .wanted = wp_roster_wants(reactor->roster, number, from),
        .reachable = here || (there && wp_router_up(reactor, node, number)),
        .has_lag = lag != WP_LAG_UNKNOWN,
        .lag = lag != WP_LAG_UNKNOWN ? lag : 0,
    };
}

static void led_here(const struct shard *shard, struct wp_overview_group *group)
{
    uint64_t index;
    const struct wp_membership *membership =
        wp_replica_committed_membership(wp_group_replica(shard->group), &index);
    group->leader = shard->replica;
    group->term = wp_group_term(shard->group);
    for (uint32_t i = 0; i < membership->count; i++) {
        const struct wp_member *member = &membership->members[i];
        member_put(shard->reactor, shard->number, group, member, wp_report_lag(shard, member->id));
    }
}

static void led_elsewhere(const struct wp_reactor *reactor, uint32_t number,
    const struct group_report *report, struct wp_overview_group *group)
{
    uint32_t node = wp_raft_id_node(report->replica);
    if (!wp_router_up(reactor, node, number)) {
        return;
    }
    group->leader = report->replica;
    group->term = report->term;
    for (uint32_t i = 0; i < report->membership.count; i++) {
        member_put(reactor, number, group, &report->membership.members[i], report->lags[i]);
    }
}

/* The leader has not reported yet, so this uses what our own replica knows. */
static void led_unreported(const struct shard *shard, struct wp_overview_group *group)
{
    uint64_t index;
    const struct wp_membership *membership =
        wp_replica_committed_membership(wp_group_replica(shard->group), &index);
    uint64_t leader = wp_group_leader(shard->group);
    if (leader == 0 || leader == shard->replica ||
        !wp_router_up(shard->reactor, wp_raft_id_node(leader), shard->number)) {
        return;
    }
    /* A replica that cannot stand for election never forgets its leader, so the leader's own word counts. */
    const struct wp_member *self = wp_membership_find(membership, shard->replica);
    const struct group_report *report =
        wp_report_of_group(shard->reactor, wp_raft_id_node(leader), shard->number, WP_REPORT_FRESH_MS);
    if ((shard->barred || !self || self->role != WP_MEMBER_VOTER) && report && !report->leading &&
        report->term >= wp_group_term(shard->group)) {
        return;
    }
    group->leader = leader;
    group->term = wp_group_term(shard->group);
    for (uint32_t i = 0; i < membership->count; i++) {
        const struct wp_member *member = &membership->members[i];
        member_put(shard->reactor, shard->number, group, member, member->id == leader ? 0 : WP_LAG_UNKNOWN);
    }
}

void wp_reactor_overview_group(struct wp_reactor *reactor, uint32_t number, struct wp_overview_group *group)
{
    const struct wp_roster_wanted *wanted = &reactor->roster->wanted[number];
    const struct shard *shard = wp_reactor_group_of(reactor, number);
    const struct group_report *report = wp_group_leader_report(reactor, number);
    *group = (struct wp_overview_group){.known = true, .wanted_count = wanted->count};
    for (uint32_t i = 0; i < wanted->count; i++) {
        group->wanted[i] = wanted->ids[i];
    }
    /* A leader that was cut off goes on reporting for a moment: the higher term identifies the present one.
     */
    bool here =
        shard && wp_group_leading(shard->group) && (!report || report->term <= wp_group_term(shard->group));
    if (here) {
        led_here(shard, group);
    } else if (report && (!shard || report->term >= wp_group_term(shard->group))) {
        led_elsewhere(reactor, number, report, group);
    } else if (shard) {
        led_unreported(shard, group);
    }
    for (uint32_t i = 0; !group->leader && i < wanted->count; i++) {
        const struct wp_member member = {wanted->ids[i], WP_MEMBER_VOTER};
        member_put(reactor, number, group, &member, WP_LAG_UNKNOWN);
    }
}

void wp_reactor_plan_group(struct wp_reactor *reactor, uint32_t group, struct wp_plan_group *out)
{
    const struct shard *shard = wp_reactor_group_of(reactor, group);
    uint64_t term = 0;
    uint64_t index;
    *out = (struct wp_plan_group){0};
    if (shard && wp_group_leading(shard->group)) {
        out->known = true;
        out->membership = *wp_replica_committed_membership(wp_group_replica(shard->group), &index);
        term = wp_group_term(shard->group);
    }
    for (uint32_t i = 0; i < reactor->report_count; i++) {
        const struct group_report *report =
            wp_report_of_group(reactor, reactor->reports[i].node, group, WP_REPORT_FRESH_MS);
        if (report && report->leading && report->term > term && report->membership.count > 0) {
            out->known = true;
            out->membership = report->membership;
            term = report->term;
        }
    }
}
