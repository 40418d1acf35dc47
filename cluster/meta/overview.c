/* Why this file exists: one place decides what is well and what is not, for status, for the operator who
 * waits, and for alarms. */
#include "cluster/meta/overview.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/assert.h"
#include "base/error.h"

struct wp_overview *wp_overview_create(uint32_t shard_count)
{
    struct wp_overview *overview =
        calloc(1, sizeof(*overview) + ((size_t)shard_count + 1) * sizeof(overview->groups[0]));
    if (overview) {
        overview->shard_count = shard_count;
    }
    return overview;
}

const struct wp_overview_node *wp_overview_node(const struct wp_overview *overview, uint32_t number)
{
    for (uint32_t i = 0; i < overview->node_count; i++) {
        if (overview->nodes[i].number == number) {
            return &overview->nodes[i];
        }
    }
    return NULL;
}

const char *wp_overview_name(const struct wp_overview *overview, uint64_t replica)
{
    const struct wp_overview_node *node = wp_overview_node(overview, wp_raft_id_node(replica));
    return node ? node->name : "?";
}

const char *wp_overview_condition(const struct wp_overview *overview, const struct wp_overview_node *node)
{
    if (node->state == WP_NODE_REMOVED) {
        return "removed";
    }
    if (node->empty) {
        return overview->forming ? "forming" : "emptied";
    }
    if (!node->reachable) {
        return "down";
    }
    return node->forgotten ? "rebuilding" : "up";
}

void wp_overview_count(struct wp_overview *overview)
{
    for (uint32_t i = 0; i < overview->node_count; i++) {
        struct wp_overview_node *node = &overview->nodes[i];
        node->replicas = node->leads = 0;
        for (uint32_t g = 1; g <= overview->shard_count; g++) {
            const struct wp_overview_group *group = &overview->groups[g];
            node->leads += group->leader && wp_raft_id_node(group->leader) == node->number;
            for (uint32_t m = 0; m < group->member_count; m++) {
                node->replicas += wp_raft_id_node(group->members[m].replica) == node->number;
            }
        }
    }
}

bool wp_overview_no_users(const struct wp_overview *overview)
{
    for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
        if (!overview->groups[shard].no_users) {
            return false;
        }
    }
    return true;
}

bool wp_overview_holds_users(const struct wp_overview *overview)
{
    for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
        if (overview->groups[shard].holds_users) {
            return true;
        }
    }
    return false;
}

/* --- one group
 * ------------------------------------------------------------------------------------------------ */

uint32_t wp_overview_in_step(const struct wp_overview_group *group)
{
    uint32_t count = 0;
    for (uint32_t i = 0; group->leader && i < group->member_count; i++) {
        const struct wp_overview_member *member = &group->members[i];
        count += member->wanted && member->voter && member->reachable && member->has_lag &&
                 member->lag <= WP_OVERVIEW_STEP_LAG_MAX;
    }
    return count;
}

/* Voters in step, wanted or not: so many have what was accepted. */
static uint32_t voters_in_step(const struct wp_overview_group *group)
{
    uint32_t count = 0;
    for (uint32_t i = 0; group->leader && i < group->member_count; i++) {
        const struct wp_overview_member *member = &group->members[i];
        count +=
            member->voter && member->reachable && member->has_lag && member->lag <= WP_OVERVIEW_STEP_LAG_MAX;
    }
    return count;
}

bool wp_overview_moving(const struct wp_overview_group *group)
{
    uint32_t voters = 0, unwanted = 0;
    for (uint32_t i = 0; i < group->member_count; i++) {
        voters += group->members[i].wanted && group->members[i].voter;
        unwanted += !group->members[i].wanted;
    }
    uint32_t learners = 0; /* that are to become voters: those of the meta group are wanted as such */
    for (uint32_t i = 0; i < group->member_count; i++) {
        for (uint32_t j = 0; j < group->wanted_count; j++) {
            learners += !group->members[i].voter && group->members[i].wanted &&
                        wp_raft_id_node(group->members[i].replica) == wp_raft_id_node(group->wanted[j]);
        }
    }
    return voters != group->wanted_count || unwanted + learners > 0;
}

bool wp_overview_safe(const struct wp_overview_group *group)
{
    return group->leader && wp_overview_in_step(group) == group->wanted_count;
}

bool wp_overview_lag(const struct wp_overview_group *group, uint64_t *ret_lag)
{
    uint64_t lag = 0;
    for (uint32_t i = 0; i < group->member_count; i++) {
        const struct wp_overview_member *member = &group->members[i];
        if (member->wanted && !member->has_lag) {
            return false;
        }
        lag = member->wanted && member->lag > lag ? member->lag : lag;
    }
    *ret_lag = lag;
    return group->leader != 0;
}

/* --- judgement
 * ------------------------------------------------------------------------------------------------ */

static struct wp_alarm *alarm_add(
    struct wp_judgement *judgement, enum wp_alarm_kind kind, const char *subject)
{
    WP_ASSERT(judgement->alarm_count < sizeof(judgement->alarms) / sizeof(judgement->alarms[0]));
    struct wp_alarm *alarm = &judgement->alarms[judgement->alarm_count++];
    alarm->kind = kind;
    snprintf(alarm->subject, sizeof(alarm->subject), "%s", subject);
    return alarm;
}

/* Shards of which `is` is true, "1-3, 7"; what does not fit ends in "...". Their number. */
static uint32_t shards_text(const struct wp_overview *overview,
    bool (*is)(const struct wp_overview_group *group, uint32_t number), uint32_t number, char text[192])
{
    uint32_t count = 0;
    size_t used = 0;
    text[0] = '\0';
    for (uint32_t g = 1; g <= overview->shard_count; g++) {
        if (!is(&overview->groups[g], number)) {
            continue;
        }
        uint32_t last = g;
        while (last < overview->shard_count && is(&overview->groups[last + 1], number)) {
            last++;
        }
        count += last - g + 1;
        const char *gap = used ? ", " : "";
        if (used > 160) {
            used += used < 180 ? (size_t)snprintf(text + used, 192 - used, "%s...", gap) : 0;
        } else {
            used += (size_t)snprintf(text + used, 192 - used, "%s%u", gap, g);
            used += last > g ? (size_t)snprintf(text + used, 192 - used, "-%u", last) : 0;
        }
        g = last;
    }
    return count;
}

static bool leaderless(const struct wp_overview_group *group, uint32_t number)
{
    (void)number;
    return group->leader == 0;
}

/* Led, with exactly so many of its voters in step while more replicas are wanted. */
static bool short_of(const struct wp_overview_group *group, uint32_t in_step)
{
    return group->leader && in_step < group->wanted_count && voters_in_step(group) == in_step;
}

static bool unsafe(const struct wp_overview_group *group, uint32_t number)
{
    (void)number;
    return !wp_overview_safe(group);
}

static const char *are(uint32_t count)
{
    return count == 1 ? "" : "s";
}

static void clock_judge(
    const struct wp_overview *overview, const struct wp_overview_node *node, struct wp_judgement *judgement)
{
    const char *effect = "the clocks disagree and none is trusted, so it can still lead shards; correct the wrong one";
    for (uint32_t i = 0; i < overview->node_count; i++) {
        const struct wp_overview_node *other = &overview->nodes[i];
        if (other->state != WP_NODE_REMOVED && other->reachable && !other->clock_off) {
            effect = "it cannot lead shards until the clock is corrected";
        }
    }
    struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_CLOCK_OFF, node->name);
    snprintf(alarm->text, sizeof(alarm->text), "the clock of %s is off by %lld ms; %s", node->name,
        (long long)node->offset_ms, effect);
}

static void nodes_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    for (uint32_t i = 0; i < overview->node_count; i++) {
        const struct wp_overview_node *node = &overview->nodes[i];
        if (node->state == WP_NODE_REMOVED) {
            continue;
        }
        if (node->empty) {
            struct wp_alarm *alarm =
                alarm_add(judgement, overview->forming ? WP_ALARM_FORMING : WP_ALARM_EMPTIED, node->name);
            snprintf(alarm->text, sizeof(alarm->text), "%s %s", node->name,
                overview->forming ? "has no data and is waiting for a new cluster to form"
                                  : "is running but has lost its data");
        } else if (!node->reachable) {
            struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_NODE_DOWN, node->name);
            snprintf(alarm->text, sizeof(alarm->text), "%s is down or unreachable", node->name);
        }
        if (node->forgotten && !node->empty) {
            struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_FORGOTTEN, node->name);
            snprintf(alarm->text, sizeof(alarm->text),
                "%s lost data on its disk and is being rebuilt from the other routers", node->name);
        }
        if (node->clock_off) {
            clock_judge(overview, node, judgement);
        }
        if (node->disk_full) {
            struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_DISK_FULL, node->name);
            snprintf(
                alarm->text, sizeof(alarm->text), "%s is low on disk space; free some space", node->name);
        }
        if (node->memory_full) {
            struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_MEMORY_FULL, node->name);
            snprintf(alarm->text, sizeof(alarm->text),
                "%s is out of memory for queued messages; check which recipients are not fetching theirs",
                node->name);
        }
    }
}

/* Whether a shard lacks a leader and the routers to elect one. */
static bool majority_lost(const struct wp_overview *overview)
{
    for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
        const struct wp_overview_group *group = &overview->groups[shard];
        uint32_t down = 0;
        for (uint32_t i = 0; i < group->wanted_count; i++) {
            const struct wp_overview_node *node =
                wp_overview_node(overview, wp_raft_id_node(group->wanted[i]));
            down += !node || !node->reachable;
        }
        if (!group->leader && down > 0 && 2 * down >= group->wanted_count) {
            return true;
        }
    }
    return false;
}

static void groups_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    char shards[192];
    uint32_t count = shards_text(overview, leaderless, 0, shards);
    if (count) {
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_NO_LEADER, shards);
        alarm->is_outage = majority_lost(overview);
        snprintf(alarm->text, sizeof(alarm->text),
            "shard%s %s ha%s no leader and cannot accept messages, not even STAT", are(count), shards,
            count == 1 ? "s" : "ve");
    }
    const struct wp_overview_group *meta = &overview->groups[WP_META_GROUP];
    if (meta->known && !meta->leader) {
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_NO_LEADER, "meta");
        snprintf(alarm->text, sizeof(alarm->text),
            "the meta group has no leader; the cluster configuration cannot be changed");
    }
    for (uint32_t in_step = 0; in_step < WP_REPLICA_MEMBERS_MAX; in_step++) {
        count = shards_text(overview, short_of, in_step, shards);
        if (count) {
            struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_BEHIND, shards);
            snprintf(alarm->text, sizeof(alarm->text), "shard%s %s ha%s %u of %u replicas in sync",
                are(count), shards, count == 1 ? "s" : "ve", in_step, overview->replication);
        }
    }
    if (meta->known && meta->leader && voters_in_step(meta) < meta->wanted_count) {
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_BEHIND, "meta");
        snprintf(alarm->text, sizeof(alarm->text), "the meta group has %u of %u replicas in sync",
            voters_in_step(meta), meta->wanted_count);
    }
}

static bool placed_on(const struct wp_overview_group *group, uint32_t routers)
{
    return group->known && group->wanted_count == routers;
}

/* Returns whether every group is placed on enough routers, which it is not after a recovery. */
static bool copies_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    char shards[192];
    bool enough = true;
    for (uint32_t copies = 1; copies < overview->replication; copies++) {
        uint32_t count = shards_text(overview, placed_on, copies, shards);
        if (count) {
            struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_UNDER_REPLICATED, shards);
            snprintf(alarm->text, sizeof(alarm->text), "shard%s %s ha%s only %u of %u copies", are(count),
                shards, count == 1 ? "s" : "ve", copies, overview->replication);
            enough = false;
        }
    }
    const struct wp_overview_group *meta = &overview->groups[WP_META_GROUP];
    if (enough && meta->known && meta->wanted_count < overview->replication) {
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_UNDER_REPLICATED, "meta");
        snprintf(alarm->text, sizeof(alarm->text), "the meta group has only %u of %u copies",
            meta->wanted_count, overview->replication);
        enough = false;
    }
    return enough;
}

static void gateways_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    const char *asked = "this router";
    for (uint32_t i = 0; i < overview->node_count; i++) {
        asked = overview->nodes[i].self ? overview->nodes[i].name : asked;
    }
    bool is_any_connected = false;
    for (uint32_t i = 0; i < overview->gateway_count; i++) {
        is_any_connected = is_any_connected || overview->gateway_links[i].connected;
    }
    for (uint32_t i = 0; i < overview->gateway_count; i++) {
        if (overview->gateway_links[i].down) {
            struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_GATEWAY_DOWN, overview->gateways[i].name);
            alarm->is_outage = !is_any_connected;
            snprintf(alarm->text, sizeof(alarm->text), "%s is not connected to %s",
                overview->gateways[i].name, asked);
        }
    }
}

static void bridges_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    const struct wp_bridges *bridges = &overview->bridges;
    const char *effect = "no hospital system can page through a bridge";
    for (uint32_t i = 0; i < bridges->count; i++) {
        if (bridges->rows[i].state != WP_BRIDGE_MISSING) {
            effect = "systems that use only this bridge cannot page";
        }
    }
    for (uint32_t i = 0; i < bridges->count; i++) {
        if (bridges->rows[i].state == WP_BRIDGE_MISSING) {
            struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_BRIDGE_DOWN, bridges->rows[i].name);
            snprintf(alarm->text, sizeof(alarm->text), "%s is not connected, so %s", bridges->rows[i].name,
                effect);
        } else if (wp_bridge_is_impaired(&bridges->rows[i])) {
            struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_BRIDGE_DOWN, bridges->rows[i].name);
            snprintf(alarm->text, sizeof(alarm->text),
                "%s lacks a login for the sender %s, so it refuses some or all of that sender's pages",
                bridges->rows[i].name, bridges->rows[i].unserved);
        }
    }
}

/* `key` is lanes * WP_REFUSED_CAUSES + cause. */
static bool refuses(const struct wp_overview_group *group, uint32_t key)
{
    return group->leader && group->refused.by[key % WP_REFUSED_CAUSES] == key / WP_REFUSED_CAUSES;
}

static void refusals_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    static const char *const words[] = {NULL, "routine", "routine and urgent", "routine, urgent and STAT"};
    static const char *const causes[WP_REFUSED_CAUSES] = {
        [WP_REFUSED_SPACE] = "disk or memory is full",
        [WP_REFUSED_WINDOW] = "the deduplication window is full",
        [WP_REFUSED_OUTBOX] = "too much is queued for other shards",
        [WP_REFUSED_STALL] = "the leader's disk is not responding",
        [WP_REFUSED_TIME] = "the leader is waiting for the cluster's time",
    };
    for (uint32_t lanes = 3; lanes > 0; lanes--) {
        for (uint32_t cause = 0; cause < WP_REFUSED_CAUSES; cause++) {
            char shards[192];
            uint32_t count = shards_text(overview, refuses, lanes * WP_REFUSED_CAUSES + cause, shards);
            if (count) {
                struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_PAGES_REFUSED, shards);
                snprintf(alarm->text, sizeof(alarm->text), "%s pages%s are refused on shard%s %s: %s",
                    words[lanes], cause == WP_REFUSED_OUTBOX ? " to teams and roles" : "", are(count), shards,
                    causes[cause]);
            }
        }
    }
}

static void held_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    uint32_t count = 0;
    for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
        count += overview->groups[shard].held;
    }
    if (count > 0) {
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_HELD, "devices");
        snprintf(alarm->text, sizeof(alarm->text), "%u device%s held and cannot connect until released",
            count, count == 1 ? " is" : "s are");
    }
}

static void time_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    long long ahead_s = 0;
    for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
        if (llabs(overview->groups[shard].time_ahead_s) > llabs(ahead_s)) {
            ahead_s = overview->groups[shard].time_ahead_s;
        }
    }
    if (ahead_s != 0) {
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_TIME_OFF, "cluster");
        long long off_s = llabs(ahead_s);
        snprintf(alarm->text, sizeof(alarm->text),
            "the cluster's time is %lld:%02lld:%02lld %s the routers' clocks, and shifts follow it; check "
            "the "
            "clocks, and if they are right, run wardpostctl cluster set-time",
            off_s / 3600, off_s / 60 % 60, off_s % 60, ahead_s > 0 ? "ahead of" : "behind");
    }
}

static void starved_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    uint32_t count = 0;
    for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
        count += overview->groups[shard].starved;
    }
    if (count > 0) {
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_STARVED, "devices");
        snprintf(alarm->text, sizeof(alarm->text),
            "%u connected device%s not keeping up with incoming messages; see wardpostctl user list", count,
            count == 1 ? " is" : "s are");
    }
}

static void rings_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    uint32_t count = 0;
    for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
        count += overview->groups[shard].rings_unserved;
    }
    if (count > 0) {
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_RING, "rings");
        snprintf(alarm->text, sizeof(alarm->text),
            "no bridge can ring %u telephone or pager number%s about an unanswered STAT; see wardpostctl "
            "ring list",
            count, count == 1 ? "" : "s");
    }
}

static void shares_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    uint32_t count = 0;
    for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
        count += overview->groups[shard].shares_lost;
    }
    if (count > 0) {
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_SHARES_LOST, "devices");
        snprintf(alarm->text, sizeof(alarm->text),
            "%u device%s not usable, because the key share for the PIN is lost", count,
            count == 1 ? " is" : "s are");
    }
}

static void overdue_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    uint32_t count = 0;
    for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
        count += overview->groups[shard].overdue;
    }
    if (count > 0) {
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_OVERDUE, "messages");
        snprintf(alarm->text, sizeof(alarm->text),
            "%u STAT message%s overdue; see wardpostctl message list --state overdue", count,
            count == 1 ? " is" : "s are");
    }
}

static void teams_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    uint32_t count = 0;
    const char *first = NULL;
    for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
        const struct wp_overview_unstaffed *teams = &overview->groups[shard].unstaffed;
        count += teams->count;
        first = teams->count > 0 && (!first || strcmp(teams->first, first) < 0) ? teams->first : first;
    }
    if (first) {
        char others[48] = "";
        if (count > 1) {
            snprintf(others, sizeof(others), ", like %u other team%s", count - 1, are(count - 1));
        }
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_UNSTAFFED, first);
        snprintf(alarm->text, sizeof(alarm->text),
            "the team %s has lost its last person%s; add a member or remove the team", first, others);
    }
}

static void roles_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    static const struct {
        enum wp_alarm_kind kind;
        const char *problem;
    } rows[WP_ROLE_ALARMS] = {[WP_ROLE_VACANT] = {WP_ALARM_ROLE_VACANT, "has no holder"},
        [WP_ROLE_GAP] = {WP_ALARM_ROLE_GAP, "will soon have no holder"},
        [WP_ROLE_UNREACHABLE] = {WP_ALARM_ROLE_UNREACHABLE, "has a holder without a usable device"}};
    for (uint32_t i = 0; i < WP_ROLE_ALARMS; i++) {
        uint32_t count = 0;
        const char *first = NULL;
        for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
            const struct wp_overview_roles *roles = &overview->groups[shard].roles[i];
            count += roles->count;
            first = roles->count > 0 && (!first || strcmp(roles->first, first) < 0) ? roles->first : first;
        }
        char others[48] = "";
        if (count > 1) {
            snprintf(others, sizeof(others), ", like %u other role%s", count - 1, are(count - 1));
        }
        if (first) {
            struct wp_alarm *alarm = alarm_add(judgement, rows[i].kind, first);
            snprintf(alarm->text, sizeof(alarm->text), "the role %s %s%s; see wardpostctl role show %s",
                first, rows[i].problem, others, first);
        }
    }
}

static void silence_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    char users[sizeof(judgement->alarms[0].subject)] = "";
    size_t used = 0;
    uint32_t count = 0;
    for (uint32_t shard = 1; shard <= overview->shard_count; shard++) {
        const struct wp_overview_silent *silent = &overview->groups[shard].silent;
        count += silent->count;
        if (silent->count > 0 && used + 2 + strlen(silent->users) < sizeof(users)) {
            used +=
                (size_t)snprintf(users + used, sizeof(users) - used, "%s%s", used ? ", " : "", silent->users);
        }
    }
    if (count > 0) {
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_SILENT, users);
        snprintf(alarm->text, sizeof(alarm->text),
            "%u watched integration%s been silent for too long, so pages may be missing: %s", count,
            count == 1 ? " has" : "s have", users);
    }
}

static void sync_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    char text[sizeof(judgement->alarms[0].text)];
    if (wp_sync_status_judge(&overview->sync, overview->now_s, text, sizeof(text))) {
        snprintf(alarm_add(judgement, WP_ALARM_SYNC, "directory")->text, sizeof(text), "%s", text);
    }
    if (wp_sync_status_stale(&overview->schedules, overview->now_s)) {
        snprintf(alarm_add(judgement, WP_ALARM_SCHEDULES, "schedules")->text, sizeof(text),
            "a schedule is not being imported from its feed, so a role may reach the wrong person; see "
            "wardpostctl role sync --dry-run");
    }
}

static void integrations_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    uint32_t named = 0;
    for (uint32_t i = 0; i < WP_OVERVIEW_DROPPED_MAX; i++) {
        for (uint32_t g = 1; g <= overview->shard_count && named < WP_ALARMS_DROPPED_MAX; g++) {
            const struct wp_overview_dropped *dropped = &overview->groups[g].dropped[i];
            if (dropped->count == 0) {
                continue;
            }
            named++;
            struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_REFUSED, dropped->user);
            snprintf(alarm->text, sizeof(alarm->text),
                "%llu message%s from the integration %s %s refused and dropped; the last was to %s (%s)",
                (unsigned long long)dropped->count, dropped->count == 1 ? "" : "s", dropped->user,
                dropped->count == 1 ? "was" : "were", dropped->recipient, wp_error_slug(dropped->error));
        }
    }
}

/* A user is never deleted, so a cluster that has had users and has none has lost its data. */
static void loss_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    bool had_users = overview->had_users;
    for (uint32_t i = 0; i < overview->health.count; i++) {
        had_users = had_users || overview->health.rows[i].failed >> WP_HEALTH_HAD_USERS & 1;
    }
    if (had_users && wp_overview_no_users(overview) && !wp_overview_holds_users(overview)) {
        struct wp_alarm *alarm = alarm_add(judgement, WP_ALARM_DATA_LOST, "cluster");
        snprintf(alarm->text, sizeof(alarm->text),
            "the cluster has lost all its users and messages, so nobody can be paged");
    }
}

static void contacts_judge(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    for (uint32_t i = 0; i < overview->node_count; i++) {
        const struct wp_overview_node *node = &overview->nodes[i];
        if (node->contacts_outdated && node->state == WP_NODE_ACTIVE) {
            struct wp_alarm *warning = &judgement->warnings[judgement->warning_count++];
            warning->kind = WP_ALARM_CONTACTS_OUTDATED;
            snprintf(warning->text, sizeof(warning->text),
                "if %s ever loses its disk, it will be unable to rejoin, because its cluster.routers lists "
                "no other current router; install a new bundle or correct the list, and restart it",
                node->name);
        }
    }
}

/* One entry names all machines on which a check fails, since they usually share the cause. */
static void health_judge(
    const struct wp_health_reports *reports, enum wp_health_check check, struct wp_judgement *judgement)
{
    struct wp_alarm alarm = {.kind = (enum wp_alarm_kind)(WP_ALARM_HEALTH + (unsigned)check)};
    uint64_t expires_s = UINT32_MAX;
    size_t used = 0;
    for (const struct wp_health_report *row = reports->rows; row < reports->rows + reports->count; row++) {
        if (row->failed >> check & 1 && used < sizeof(alarm.subject)) {
            used += (size_t)snprintf(
                alarm.subject + used, sizeof(alarm.subject) - used, "%s%s", used ? ", " : "", row->node);
            expires_s = row->expires_s < expires_s ? row->expires_s : expires_s;
        }
    }
    if (used == 0) {
        return;
    }
    char date[32] = "";
    if (check == WP_HEALTH_CERTIFICATE_EXPIRED || check == WP_HEALTH_CERTIFICATE_EXPIRING) {
        struct tm parts;
        strftime(date, sizeof(date), " (%Y-%m-%d %H:%M UTC)", gmtime_r(&(time_t){(time_t)expires_s}, &parts));
    }
    const struct wp_health_rule *rule = &wp_health_rules[check];
    if (check == WP_HEALTH_BACKUP_OVERDUE || check == WP_HEALTH_LAST_RESORT_LOST ||
        check == WP_HEALTH_UPGRADE_OVERDUE) { /* Of no one machine. */
        snprintf(alarm.subject, sizeof(alarm.subject), "cluster");
        snprintf(alarm.text, sizeof(alarm.text), "%s", rule->text);
    } else {
        snprintf(alarm.text, sizeof(alarm.text), "on %s, %s%s", alarm.subject, rule->text, date);
    }
    if (rule->list == WP_HEALTH_LIST_ALARM) {
        *alarm_add(judgement, alarm.kind, "") = alarm;
    } else if (rule->list == WP_HEALTH_LIST_WARNING) {
        judgement->warnings[judgement->warning_count++] = alarm;
    }
}

/* The most important alarms in one sentence: what is wrong with nodes, then what that means for shards. */
static void summary_write(const struct wp_overview *overview, struct wp_judgement *judgement)
{
    char shards[192];
    size_t used = 0;
    if (judgement->safe && judgement->alarm_count == 0) {
        snprintf(judgement->summary, sizeof(judgement->summary),
            "all %u shard%s ha%s %u of %u replica%s in sync", overview->shard_count,
            are(overview->shard_count), overview->shard_count == 1 ? "s" : "ve", overview->replication,
            overview->replication, are(overview->replication));
        return;
    }
    judgement->summary[0] = '\0';
    if (judgement->alarm_count == 0) {
        uint32_t count = shards_text(overview, unsafe, 0, shards);
        snprintf(judgement->summary, sizeof(judgement->summary), "%s%s %s moving to other routers",
            count ? count == 1 ? "shard " : "shards " : "the meta group", shards, count > 1 ? "are" : "is");
        return;
    }
    for (uint32_t i = 0; i < judgement->alarm_count && used + 1 < sizeof(judgement->summary); i++) {
        used += (size_t)snprintf(judgement->summary + used, sizeof(judgement->summary) - used, "%s%s",
            used ? "; " : "", judgement->alarms[i].text);
    }
}

void wp_overview_judge(const struct wp_overview *overview, struct wp_judgement *ret_judgement)
{
    char shards[192];
    memset(ret_judgement, 0, sizeof(*ret_judgement));
    loss_judge(overview, ret_judgement);
    refusals_judge(overview, ret_judgement);
    nodes_judge(overview, ret_judgement);
    groups_judge(overview, ret_judgement);
    bool enough = copies_judge(overview, ret_judgement);
    gateways_judge(overview, ret_judgement);
    bridges_judge(overview, ret_judgement);
    held_judge(overview, ret_judgement);
    starved_judge(overview, ret_judgement);
    time_judge(overview, ret_judgement);
    shares_judge(overview, ret_judgement);
    overdue_judge(overview, ret_judgement);
    rings_judge(overview, ret_judgement);
    teams_judge(overview, ret_judgement);
    roles_judge(overview, ret_judgement);
    silence_judge(overview, ret_judgement);
    sync_judge(overview, ret_judgement);
    integrations_judge(overview, ret_judgement);
    contacts_judge(overview, ret_judgement);
    for (enum wp_health_check check = 0; check < WP_HEALTH_CHECKS; check++) {
        health_judge(&overview->health, check, ret_judgement);
    }
    const struct wp_overview_group *meta = &overview->groups[WP_META_GROUP];
    ret_judgement->safe =
        enough && shards_text(overview, unsafe, 0, shards) == 0 && (!meta->known || wp_overview_safe(meta));
    summary_write(overview, ret_judgement);
}
