/* Leadership moves by Raft's transfer only (Ongaro 2014, 3.10): the log goes on without a gap, and proposals
 * that wait meanwhile are answered "not-leader" and sent to the new leader by their gateways.
 *
 * Invariants
 *   1. Nothing is given to a node that says that it gives everything away itself (it yields): routers that
 *      stop together would hand their shards to and fro.
 *   2. What the operator put on a node stays there until the shard has another leader, for whatever reason.
 */
#include "router/reactor/replicas/lead.h"

#include "base/error.h"
#include "base/log.h"
#include "cluster/meta/overview.h"
#include "router/reactor/replicas/clock.h"
#include "router/reactor/replicas/group_status.h"
#include "router/reactor/replicas/handover.h"
#include "router/reactor/replicas/space.h"
#include "router/reactor/router.h"

/* A leadership is given to the replica that should have it at most so often, and not before it settled. */
#define PREFER_MS 500u
#define PREFER_SETTLED_MS 10000u
/* A new leader has so long to hear how the others are before it gives the shard away because of itself. */
#define UNFIT_MS 2000u
/* So long must another voter of the meta group reach more routers: when one dies, not all notice it at once.
 */
#define NARROW_MS 5000u
/* After our disk hung for long the others have so long to say that theirs hangs too: it may be the same one.
 */
#define STALLED_TOLD_MS 1500u
/* Entries that the one who should lead may be behind. */
#define LAG_MAX 1000u

struct leadership {
    struct wp_handover handover;
    uint64_t placed_to; /* raft id that the operator gave it, when that was us; 0 = nobody */
    uint64_t narrow_ms; /* since when another voter reaches more routers than we; 0 = none does */
};

static struct leadership *lead_of(const struct shard *shard)
{
    return shard->services[WP_SERVICE_leadership];
}

uint64_t wp_leads_placed_to(const struct shard *shard)
{
    return lead_of(shard)->placed_to;
}

void wp_leads_pin(struct shard *shard)
{
    lead_of(shard)->handover.placed = true;
}

/* Whether the node is there for the shard, and gives nothing away itself. */
static bool serves(const struct shard *shard, uint32_t node)
{
    return !wp_report_yields(shard->reactor, node) && wp_router_up(shard->reactor, node, shard->number);
}

/* Who could take the shard at once; 0: nobody, since no other voter is connected that does not yield. When it
 * is for want of space alone, it goes only to one that has some. */
static uint64_t successor(const struct shard *shard)
{
    const struct wp_reactor *reactor = shard->reactor;
    bool for_space = reactor->full && !reactor->stopping && !reactor->clock_off && reactor->stalled_ms == 0;
    const struct wp_replica *replica = wp_group_replica(shard->group);
    const struct wp_membership *membership = wp_replica_membership(replica);
    uint64_t avoid[WP_REPLICA_MEMBERS_MAX];
    uint32_t avoid_count = 0;
    for (uint32_t i = 0; i < membership->count; i++) {
        uint32_t node = wp_raft_id_node(membership->members[i].id);
        const struct node_report *report = wp_report_of(reactor, node);
        if (!serves(shard, node) || (for_space && report && report->full)) {
            avoid[avoid_count++] = membership->members[i].id;
        }
    }
    return wp_replica_successor(replica, avoid, avoid_count);
}

static void hand_over(struct shard *shard, uint64_t to, const char *reason)
{
    if (to == 0 || wp_group_transferring(shard->group) != 0) {
        return;
    }
    int error = wp_group_transfer(shard->group, shard->reactor->mono_ms, to);
    if (!error) {
        lead_of(shard)->handover.to = to;
        wp_log(WP_LOG_INFO, "leadership_handed_over", "shard=%u term=%llu to=%u reason=%s", shard->number,
            (unsigned long long)wp_group_term(shard->group), wp_raft_id_node(to), reason);
    } else if (wp_error_class(error) == WP_CLASS_FATAL) {
        wp_reactor_fail(shard->reactor, error, "handing over leadership");
    }
}

/* We lead although we gave it away, and nothing is under way any more. */
static void failure_take(struct shard *shard)
{
    uint64_t to = lead_of(shard)->handover.to;
    if (to == 0 || wp_group_transferring(shard->group) != 0) {
        return;
    }
    lead_of(shard)->placed_to = 0;
    if (wp_handover_failed(&lead_of(shard)->handover, shard->reactor->mono_ms)) {
        wp_log(WP_LOG_WARN, "leadership_not_taken", "shard=%u term=%llu to=%u reason=\"%s\"", shard->number,
            (unsigned long long)wp_group_term(shard->group), wp_raft_id_node(to),
            wp_replica_transfer_failure(wp_group_replica(shard->group)));
    }
}

/* What we tell the one whom the operator gave the shard holds as long as it leads. */
static void placed_forget(struct shard *shard)
{
    uint64_t leader = wp_group_leader(shard->group);
    if (leader != 0 && leader != shard->replica && leader != lead_of(shard)->placed_to) {
        lead_of(shard)->placed_to = 0;
    }
}

/* Where the shard's order among its wanted replicas begins. The same for all shards of a reactor: led
 * together they share turns, frames and synced writes. In a cluster with more routers than copies, which was
 * made for more work than that, shards take turns one by one. From the roster alone, so that all routers say
 * the same. */
static uint32_t turn_of(const struct wp_roster *roster, uint32_t group)
{
    uint32_t fewest = UINT32_MAX, active = 0;
    for (uint32_t i = 0; i < roster->node_count; i++) {
        const struct wp_roster_node *node = &roster->nodes[i];
        if (node->state == WP_NODE_ACTIVE) {
            fewest = node->reactors < fewest ? node->reactors : fewest;
            active++;
        }
    }
    bool many = active > roster->wanted[group].count;
    return group == WP_META_GROUP ? 0 : many ? group - 1 : wp_reactor_of(group, fewest);
}

/* Whether all replicas of the node are in step: one that fills its shards would lead slowly. Of groups that
 * another reactor of this node leads nothing is known here. */
static bool node_in_step(struct wp_reactor *reactor, uint32_t node)
{
    const struct wp_roster *roster = reactor->roster;
    struct wp_overview_group group;
    for (uint32_t number = 1; number <= roster->shard_count; number++) {
        bool here = wp_reactor_of(number, reactor->config.reactor_count) == reactor->config.index;
        wp_reactor_overview_group(reactor, number, &group);
        if (!wp_roster_replica(roster, number, node) || (!here && group.leader == 0)) {
            continue;
        }
        bool in_step = false;
        for (uint32_t i = 0; i < group.member_count; i++) {
            const struct wp_overview_member *member = &group.members[i];
            in_step = in_step || (wp_raft_id_node(member->replica) == node && member->wanted &&
                                     member->has_lag && member->lag <= LAG_MAX);
        }
        if (!in_step) {
            return false;
        }
    }
    return true;
}

static bool reaches(const struct node_report *report, uint32_t node)
{
    for (uint32_t i = 0; i < report->reach_count; i++) {
        if (report->reaches[i] == node) {
            return true;
        }
    }
    return report->node == node;
}

/* Whether the node is connected to all that we are connected to; *ret_more: and to another one. */
static bool reaches_as_many(const struct wp_reactor *reactor, uint32_t node, bool *ret_more)
{
    const struct wp_roster *roster = reactor->roster;
    const struct node_report *report = wp_report_of(reactor, node);
    *ret_more = false;
    for (uint32_t i = 0; report && i < roster->node_count; i++) {
        uint32_t number = roster->nodes[i].number;
        bool ours = wp_router_mutual(reactor, number);
        bool theirs = reaches(report, number);
        if (ours && !theirs) {
            return false;
        }
        *ret_more = *ret_more || (theirs && !ours && number != reactor->config.self);
    }
    return report != NULL;
}

bool wp_leads_offer(const struct wp_reactor *reactor, uint32_t node)
{
    bool more;
    return !wp_report_yields(reactor, node) && reaches_as_many(reactor, node, &more);
}

/* Whether the clock of the node is known, and one to lead by. A router learns only from the others that its
 * own is wrong; until then it would take an hour off the life of every message. */
static bool keeps_time(const struct wp_reactor *reactor, uint32_t node)
{
    const struct node_report *report = wp_report_of(reactor, node);
    int64_t off_ms = report ? report->offset_ms - wp_clock_median_ms(reactor) : 0;
    return report && report->has_offset && off_ms <= (int64_t)WP_CLOCK_AHEAD_MS_MAX &&
           off_ms >= -(int64_t)WP_CLOCK_AHEAD_MS_MAX;
}

/* Whether the replica could take the shard from us at once, and would lead it well. */
static bool would_lead(const struct shard *shard, uint64_t id)
{
    struct wp_reactor *reactor = shard->reactor;
    uint32_t node = wp_raft_id_node(id);
    const struct node_report *report = wp_report_of(reactor, node);
    bool more;
    const struct wp_roster_node *wanted = wp_roster_node(reactor->roster, node);
    if (!wanted || wanted->state != WP_NODE_ACTIVE || !report || report->full || !serves(shard, node) ||
        !keeps_time(reactor, node) || !reaches_as_many(reactor, node, &more)) {
        return false; /* who reaches fewer routers may win no election, or would shut some out */
    }
    const struct wp_replica *replica = wp_group_replica(shard->group);
    const struct wp_member *member = wp_membership_find(wp_replica_membership(replica), id);
    const struct group_report *group = wp_report_of_group(reactor, node, shard->number, WP_REPORT_FRESH_MS);
    return member && member->role == WP_MEMBER_VOTER && group && group->replica == id &&
           group->last_index + LAG_MAX >= wp_replica_last_index(replica) && node_in_step(reactor, node);
}

/* The first one in the shard's order that would lead it well; 0: ours. Leadership only goes forward in that
 * order, which all routers see alike, so it comes to rest. */
static uint64_t preferred(const struct shard *shard)
{
    const struct wp_roster *roster = shard->reactor->roster;
    const struct wp_roster_wanted *wanted = &roster->wanted[shard->number];
    const struct wp_membership *membership = wp_replica_membership(wp_group_replica(shard->group));
    uint32_t turn = turn_of(roster, shard->number);
    const struct wp_roster_node *self = wp_roster_node(roster, shard->reactor->config.self);
    bool stays = self && self->state == WP_NODE_ACTIVE; /* who is drained gives its leaderships first */
    for (uint32_t i = 0; i < wanted->count; i++) {
        uint32_t node = wp_raft_id_node(wanted->ids[(turn + i) % wanted->count]);
        const struct wp_member *member = wp_roster_member(roster, shard->number, node, membership);
        if (stays && member && member->id == shard->replica) {
            return 0;
        }
        if (member && member->id != shard->replica && would_lead(shard, member->id)) {
            return member->id;
        }
    }
    return 0;
}

/* Who should lead the meta group, since it reaches a router that we do not; 0: nobody. A router that was away
 * while ours was added lets nobody in with our key, and would learn of it from us alone. */
static uint64_t wider(const struct shard *meta)
{
    struct wp_reactor *reactor = meta->reactor;
    const struct wp_membership *membership = wp_replica_membership(wp_group_replica(meta->group));
    uint64_t *since_ms = &lead_of(meta)->narrow_ms;
    for (uint32_t i = 0; i < membership->count; i++) {
        const struct wp_member *member = &membership->members[i];
        uint32_t node = wp_raft_id_node(member->id);
        bool more;
        if (member->role == WP_MEMBER_VOTER && member->id != meta->replica &&
            !wp_report_yields(reactor, node) && wp_router_up(reactor, node, WP_META_GROUP) &&
            reaches_as_many(reactor, node, &more) && more) {
            *since_ms = *since_ms ? *since_ms : reactor->mono_ms;
            return reactor->mono_ms - *since_ms >= NARROW_MS ? member->id : 0;
        }
    }
    *since_ms = 0;
    return 0;
}

/* Whether the shard can do without our disk. Else its next leader needs our vote, which counts only once it
 * is on that disk; by then it would have asked again in a later term, and so on. */
static bool disk_spared(const struct shard *shard)
{
    const struct wp_membership *membership = wp_replica_membership(wp_group_replica(shard->group));
    uint32_t voters = 0, others = 0;
    for (uint32_t i = 0; i < membership->count; i++) {
        const struct wp_member *member = &membership->members[i];
        bool voter = member->role == WP_MEMBER_VOTER;
        voters += voter;
        others += voter && member->id != shard->replica && serves(shard, wp_raft_id_node(member->id));
    }
    return others > voters / 2;
}

/* Why the shard is better led by another router although ours goes on; NULL: it is not. */
static const char *unfit(const struct shard *shard)
{
    const struct wp_reactor *reactor = shard->reactor;
    if (reactor->stalled_ms > 0) { /* nothing is accepted here before our own disk has it */
        bool told = reactor->mono_ms >= reactor->stalled_ms + STALLED_TOLD_MS;
        return told && disk_spared(shard) ? "disk-stalled" : NULL;
    }
    if (reactor->clock_off) {
        return "clock";
    }
    /* The meta group takes its few commands without space too, and belongs where most routers are reached. */
    return reactor->full && shard->number != WP_META_GROUP && wp_shard_space(shard) ? "full" : NULL;
}

/* Whether the shard is ours to hand over. A winner whose disk hangs never begins to lead, but its heartbeats
 * prevent another election. */
static bool holds(const struct shard *shard)
{
    return shard->reactor->stalled_ms > 0 ? wp_group_is_leader(shard->group) : wp_group_leading(shard->group);
}

static void wp_leads_tick(struct wp_reactor *reactor)
{
    uint64_t *preferred_ms =
        reactor->services[WP_SERVICE_leadership]; /* when it last asked who should lead */
    bool may_prefer = reactor->stalled_ms == 0 && reactor->mono_ms >= *preferred_ms + PREFER_MS;
    for (struct shard *shard = wp_group_next(reactor, NULL); shard; shard = wp_group_next(reactor, shard)) {
        if (!holds(shard)) {
            /* A winner that never led gets no call of wp_leads_changed. */
            lead_of(shard)->handover = (struct wp_handover){0};
            placed_forget(shard);
            continue;
        }
        failure_take(shard);
        const char *why = unfit(shard);
        uint64_t wider_id = shard->number == WP_META_GROUP ? wider(shard) : 0;
        if (reactor->stopping) {
            hand_over(shard, successor(shard), "stop");
        } else if (!wp_handover_may(&lead_of(shard)->handover, reactor->mono_ms)) {
            continue;
        } else if (why && reactor->mono_ms >= shard->leading_ms + UNFIT_MS) {
            hand_over(shard, successor(shard), why);
        } else if (wider_id) {
            hand_over(shard, wider_id, "reaches-more");
        } else if (may_prefer && !why && !lead_of(shard)->handover.placed &&
                   reactor->mono_ms >= shard->leading_ms + PREFER_SETTLED_MS) {
            uint64_t to = preferred(shard);
            hand_over(shard, to, "preferred");
            *preferred_ms = reactor->mono_ms; /* also when nobody should: the question is not cheap */
            may_prefer = to == 0;
        }
    }
}

int wp_reactor_transfer(struct wp_reactor *reactor, uint32_t number, uint32_t to)
{
    struct shard *shard = wp_reactor_shard(reactor, number);
    if (!shard || !wp_group_leading(shard->group)) {
        return WP_E_NOT_LEADER;
    }
    if (to == reactor->config.self) {
        wp_leads_pin(shard); /* it leads already, and is to go on */
        return WP_E_EXISTS;
    }
    const struct wp_membership *membership = wp_replica_membership(wp_group_replica(shard->group));
    const struct wp_member *found = NULL;
    for (uint32_t i = 0; i < membership->count; i++) {
        const struct wp_member *member = &membership->members[i];
        if (wp_raft_id_node(member->id) == to && member->role == WP_MEMBER_VOTER) {
            found = member;
        }
    }
    if (!found) {
        return WP_E_NOT_FOUND;
    }
    if (wp_group_transferring(shard->group) != 0 || !wp_router_up(reactor, to, number) ||
        wp_report_yields(reactor, to)) {
        return WP_E_UNAVAILABLE;
    }
    hand_over(shard, found->id, "operator");
    if (wp_group_transferring(shard->group) != found->id) {
        return WP_E_UNAVAILABLE;
    }
    lead_of(shard)->placed_to = found->id;
    return WP_OK;
}

/* A clean stop waits while a group is led here that another node could lead. */
static bool leads_busy(struct wp_reactor *reactor)
{
    for (struct shard *shard = wp_group_next(reactor, NULL); shard; shard = wp_group_next(reactor, shard)) {
        if (holds(shard) && successor(shard) != 0) {
            return true;
        }
    }
    return false;
}

/* Elections for the groups that it led begin at once. */
static void wp_leads_lost(struct wp_reactor *reactor, uint32_t number, uint32_t index, bool was_up)
{
    const struct wp_roster_node *node = was_up ? wp_roster_node(reactor->roster, number) : NULL;
    for (struct shard *shard = wp_group_next(reactor, NULL); node && shard;
        shard = wp_group_next(reactor, shard)) {
        if (wp_raft_id_node(wp_group_leader(shard->group)) == number &&
            wp_reactor_of(shard->number, node->reactors) == index) {
            wp_group_leader_lost(shard->group, reactor->mono_ms);
        }
    }
}

void wp_leads_changed(struct shard *shard, bool leading)
{
    *lead_of(shard) = (struct leadership){.placed_to = leading ? 0 : lead_of(shard)->placed_to};
}

const struct wp_reactor_service wp_leadership_service = {.reactor_bytes = sizeof(uint64_t),
    .shard_bytes = sizeof(struct leadership),
    .tick = wp_leads_tick,
    .busy = leads_busy,
    .router_lost = wp_leads_lost,
    .leading = wp_leads_changed};
