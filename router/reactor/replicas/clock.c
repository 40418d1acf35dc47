/* Why leader time follows the boot clock: the wall clock can be set to anything at any moment, and a time
 * that was once replicated holds for ever.
 *
 * Invariants
 *   1. Between two looks at the other clocks leader time advances as the boot clock does.
 *   2. What was measured before our wall clock was set judges nothing after it. */
#include "router/reactor/replicas/clock.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/metric.h"
#include "router/reactor/replicas/report_table.h"

/* For the clocks of all, once so many routers are heard as a group needs to elect its leader. */
#define CLOCK_WAIT_MS 2000u
/* A router believes its own clock alone once that was not set, and no other was heard, for so long: it may be
 * set back at once, and those who know that it is wrong may be cut off for a moment. */
#define CLOCK_SETTLED_MS 60000u

struct leader_clock {
    bool known;            /* wp_clock_known */
    int64_t wall_ahead_ms; /* wall clock less boot clock */
    int64_t time_ahead_ms; /* leader time less boot clock; 0 = the clocks are not known yet */
    uint64_t set_ms;       /* when the wall clock was set last; 0 = not since the start */
    uint64_t alone_ms;     /* since when it was not set and no other one was heard; 0 = the start */
    uint64_t heard_ms;     /* since when a majority of a group is heard, while the clocks are not known */
};

const struct wp_reactor_service wp_clock_service = {.reactor_bytes = sizeof(struct leader_clock)};

static struct leader_clock *clock_of(const struct wp_reactor *reactor)
{
    return reactor->services[WP_SERVICE_clock];
}

int64_t wp_clock_set_wall_ms(const struct wp_reactor *reactor)
{
    return (int64_t)clock_of(reactor)->set_ms + clock_of(reactor)->wall_ahead_ms;
}

static int offset_compare(const void *a, const void *b)
{
    int64_t left = *(const int64_t *)a;
    int64_t right = *(const int64_t *)b;
    return left < right ? -1 : left > right;
}

/* As wp_clock_median_ms; *ret_count: of how many clocks. */
static int64_t median_of(const struct wp_reactor *reactor, uint32_t *ret_count)
{
    int64_t offsets[WP_ROSTER_NODES_MAX + 1] = {0}; /* the first is our own */
    uint32_t count = 1;
    for (uint32_t i = 0; i < reactor->report_count; i++) {
        const struct node_report *report = wp_report_of(reactor, reactor->reports[i].node);
        if (report && report->has_offset) {
            offsets[count++] = report->offset_ms;
        }
    }
    qsort(offsets, count, sizeof(offsets[0]), offset_compare);
    *ret_count = count;
    return (offsets[(count - 1) / 2] + offsets[count / 2]) / 2;
}

int64_t wp_clock_median_ms(const struct wp_reactor *reactor)
{
    uint32_t count;
    return median_of(reactor, &count);
}

/* After a recovery, this router may be the only voter of a shard or one of two. It must then serve without
 * hearing a majority of `replication` routers. So must the only voter in a cluster that has begun to grow. */
static bool votes_among_few(struct wp_reactor *reactor)
{
    uint32_t few = reactor->config.epoch.number > 0 ? 2 : 1;
    for (struct shard *shard = wp_shard_next(reactor, NULL); shard; shard = wp_shard_next(reactor, shard)) {
        const struct wp_membership *members = wp_replica_membership(wp_group_replica(shard->group));
        const struct wp_member *self = wp_membership_find(members, shard->replica);
        if (self && self->role == WP_MEMBER_VOTER && wp_membership_voter_count(members) <= few) {
            return true;
        }
    }
    return false;
}

bool wp_clock_known(struct wp_reactor *reactor)
{
    const struct wp_roster *roster = reactor->roster;
    if (clock_of(reactor)->known ||
        roster->replication < 3) { /* of two nobody can say whose clock is wrong */
        return true;
    }
    uint32_t nodes = 0, heard = 1, known = 1; /* the last two with our own */
    for (uint32_t i = 0; i < roster->node_count; i++) {
        const struct wp_roster_node *node = &roster->nodes[i];
        const struct node_report *report = wp_report_of(reactor, node->number);
        bool other = report && node->number != reactor->config.self;
        nodes += node->state != WP_NODE_REMOVED;
        heard += other;
        known += other && report->has_offset;
    }
    if (heard <= roster->replication / 2) {
        clock_of(reactor)->heard_ms = 0;
    } else if (clock_of(reactor)->heard_ms == 0) {
        clock_of(reactor)->heard_ms = reactor->mono_ms;
    }
    clock_of(reactor)->known =
        known >= nodes || votes_among_few(reactor) ||
        (clock_of(reactor)->heard_ms > 0 && reactor->mono_ms >= clock_of(reactor)->heard_ms + CLOCK_WAIT_MS);
    return clock_of(reactor)->known;
}

/* By how many clocks ours can be judged now: those of a majority, or itself alone where one router is one; 0:
 * it cannot. */
static uint32_t clock_judge(struct wp_reactor *reactor, int64_t *ret_median_ms, bool *ret_off)
{
    uint32_t count;
    uint64_t boot_ms = wp_clock_boot_ms();
    *ret_median_ms = median_of(reactor, &count);
    *ret_off = llabs(*ret_median_ms) > WP_CLOCK_AHEAD_MS_MAX;
    if (count > 1) {
        clock_of(reactor)->alone_ms = boot_ms;
    }
    bool judged = count > reactor->roster->replication / 2 &&
                  (count > 1 || boot_ms >= clock_of(reactor)->alone_ms + CLOCK_SETTLED_MS);
    return judged ? count : 0;
}

/* Notices that the wall clock was set. */
static void clock_watch(struct wp_reactor *reactor, uint64_t boot_ms, int64_t wall_ahead_ms)
{
    if (clock_of(reactor)->wall_ahead_ms != 0 &&
        llabs(wall_ahead_ms - clock_of(reactor)->wall_ahead_ms) > WP_CLOCK_AHEAD_MS_MAX) {
        clock_of(reactor)->set_ms = clock_of(reactor)->alone_ms = boot_ms;
        for (uint32_t i = 0; i < reactor->report_count; i++) {
            reactor->reports[i].has_offset = false;
        }
    }
    clock_of(reactor)->wall_ahead_ms = wall_ahead_ms;
}

/* How far leader time is ahead of the boot clock from now on. */
static int64_t time_ahead_ms(struct wp_reactor *reactor)
{
    int64_t median_ms;
    bool off;
    uint32_t clocks = clock_judge(reactor, &median_ms, &off);
    int64_t wall_ms = clock_of(reactor)->wall_ahead_ms;
    int64_t most_ms = wall_ms + median_ms + WP_CLOCK_AHEAD_MS_MAX;
    if (clock_of(reactor)->time_ahead_ms == 0) {
        return wall_ms < most_ms ? wall_ms : most_ms;
    }
    if (clocks > 0 && !off) {
        return wall_ms;
    }
    /* Of two clocks nobody can say which one is wrong: ours does not wait for the other. */
    return clocks > 2 && most_ms < clock_of(reactor)->time_ahead_ms ? most_ms
                                                                    : clock_of(reactor)->time_ahead_ms;
}

uint64_t wp_reactor_time(struct wp_reactor *reactor)
{
    int64_t wall_ms = (int64_t)wp_clock_wall_ms();
    uint64_t boot_ms = wp_clock_boot_ms();
    clock_watch(reactor, boot_ms, wall_ms - (int64_t)boot_ms);
    if (wp_clock_known(reactor)) {
        clock_of(reactor)->time_ahead_ms = time_ahead_ms(reactor);
        uint64_t time_ms = (uint64_t)((int64_t)boot_ms + clock_of(reactor)->time_ahead_ms);
        reactor->leader_ms = time_ms > reactor->leader_ms ? time_ms : reactor->leader_ms;
    }
    return reactor->leader_ms;
}

void wp_clock_check(struct wp_reactor *reactor)
{
    int64_t median_ms;
    bool off;
    if (clock_judge(reactor, &median_ms, &off) > 0 && off != reactor->clock_off) {
        reactor->clock_off = off;
        wp_log(off ? WP_LOG_ERROR : WP_LOG_INFO, off ? "clock_off" : "clock_good",
            "reactor=%u behind_the_median_ms=%lld", reactor->config.index, (long long)median_ms);
    }
    if (reactor->config.index == 0) {
        wp_metric_set(WP_M_CLOCK_OFF, reactor->clock_off);
    }
}
