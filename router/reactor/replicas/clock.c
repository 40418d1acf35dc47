/* Leader time measures elapsed time, because a wall clock can be set to anything at any moment.
 *
 * Invariants
 *   1. It advances at least as the boot clock does, less a thousandth while it is ahead of the clocks.
 *   2. It catches up with every shard's time, and with clocks that agree and are within the tolerance. Only
 *      an operator's correction moves it further, or back.
 *   3. A router that starts continues the time of those that run. Only if none does, the clocks decide.
 *   4. Whenever an unknown time may have passed, that is noted as doubt, and pages escalate.
 *   5. What was measured before our wall clock was set judges nothing after it. */
#include "router/reactor/replicas/clock.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/bug.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/metric.h"
#include "cluster/meta/time_correction.h"
#include "router/reactor/replicas/report_table.h"
#include "router/state/records/epoch.h"
#include "router/state/records/retime.h"

/* For the clocks of all, once so many routers are heard as a group needs to elect its leader. */
#define CLOCK_WAIT_MS 2000u
/* A router believes its own clock alone once that was not set, and no other was heard, for so long: it may be
 * set back at once, and those who know that it is wrong may be cut off for a moment. */
#define CLOCK_SETTLED_MS 60000u
#define CORRECTION_LATE_MS 120000 /* A router that runs has learnt of a correction by then. */
#define SLEW_EVERY_MS 1000u /* Leader time that is ahead of the clocks loses a millisecond so often. */

struct leader_clock {
    bool known;              /* wp_clock_known */
    int64_t wall_ahead_ms;   /* wall clock less boot clock */
    int64_t time_ahead_ms;   /* leader time less boot clock; 0 = the clocks are not known yet */
    uint64_t set_ms;         /* when the wall clock was set last; 0 = not since the start */
    uint64_t alone_ms;       /* since when it was not set and no other one was heard; 0 = the start */
    uint64_t heard_ms;       /* since when a majority of a group is heard, while the clocks are not known */
    uint64_t slewed_ms;      /* When leader time last lost a millisecond. */
    uint64_t doubt_ms;       /* wp_clock_doubt_ms */
    uint64_t roster_version; /* That was last searched for a correction. */
    int64_t alarm_s;         /* wp_clock_time_ahead_s */
};

struct shard_clock {
    bool was_led; /* Since the replica opened, here or elsewhere. */
};

static struct shard_clock *shard_clock_of(const struct shard *shard)
{
    return shard->services[WP_SERVICE_clock];
}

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
    if (clock_of(reactor)->known || roster->node_count == 0) {
        return true;
    }
    if (reactor->config.self == 0) {
        return false; /* It has not been admitted, so it hears nobody although the others run. */
    }
    uint32_t nodes = !wp_roster_node(roster, reactor->config.self), heard = 1, known = 1; /* with our own */
    for (uint32_t i = 0; i < roster->node_count; i++) {
        const struct wp_roster_node *node = &roster->nodes[i];
        const struct node_report *report = wp_report_of(reactor, node->number);
        bool other = report && node->number != reactor->config.self;
        nodes += node->state != WP_NODE_REMOVED;
        heard += other;
        known += other && report->has_offset;
    }
    if (heard <= roster->replication / 2 && roster->replication >= 3 && !votes_among_few(reactor)) {
        clock_of(reactor)->heard_ms = 0;
    } else if (clock_of(reactor)->heard_ms == 0) {
        clock_of(reactor)->heard_ms = reactor->mono_ms;
    }
    clock_of(reactor)->known =
        known >= nodes ||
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

/* What the routers' clocks show, less the boot clock. Returns false if that cannot be said: too few are
 * known, or two disagree. The earlier one is then given, because a time that is behind expires nothing. */
static bool clocks_read(const struct wp_reactor *reactor, int64_t *ret_ahead_ms)
{
    uint32_t count;
    int64_t median_ms = median_of(reactor, &count);
    bool off = llabs(median_ms) > WP_CLOCK_AHEAD_MS_MAX;
    *ret_ahead_ms = clock_of(reactor)->wall_ahead_ms;
    if (off && count == 2) {
        *ret_ahead_ms += MIN(2 * median_ms, 0);
        return false;
    }
    if (off) {
        *ret_ahead_ms += median_ms;
    }
    return count > reactor->roster->replication / 2;
}

/* Leader time must not be less than `time_ms`. Both clocks are read in whole milliseconds, so one is left
 * out: otherwise routers would drive each other ahead. */
static void time_raise(struct wp_reactor *reactor, uint64_t time_ms)
{
    struct leader_clock *clock = clock_of(reactor);
    reactor->leader_ms = MAX(reactor->leader_ms, time_ms);
    if (clock->time_ahead_ms == 0 || WP_BUG_IS(DEADLINE_FOLLOWS_WALL_CLOCK)) {
        return;
    }
    int64_t ahead_ms = (int64_t)time_ms - (int64_t)wp_clock_boot_ms() - 1;
    if (ahead_ms > clock->time_ahead_ms + WP_TIME_TOLERANCE_MS) {
        clock->doubt_ms = time_ms; /* Nothing tells how long ago that time was right. */
    }
    clock->time_ahead_ms = MAX(clock->time_ahead_ms, ahead_ms);
}

/* Of the routers that run, the earliest time counts. If that is too early, the shards raise it. One that
 * has missed a correction may have started by the clocks, and so have made that step already. */
static void time_start(struct wp_reactor *reactor, uint64_t boot_ms)
{
    struct leader_clock *clock = clock_of(reactor);
    int64_t total_ms = reactor->correction.total_ms;
    uint64_t own_doubt_ms = clock->doubt_ms; /* Only a router that has lost no time can clear it. */
    bool continues = false;
    (void)clocks_read(reactor, &clock->time_ahead_ms);
    for (uint32_t i = 0; i < reactor->report_count; i++) {
        const struct node_report *report = wp_report_of(reactor, reactor->reports[i].node);
        if (!report || report->elapsed_ms == 0 || report->correction < reactor->correction.number) {
            continue;
        }
        int64_t ahead_ms = (int64_t)report->elapsed_ms + total_ms - (int64_t)report->at_ms;
        if (!continues || ahead_ms < clock->time_ahead_ms) {
            clock->time_ahead_ms = ahead_ms;
            clock->doubt_ms = report->doubt_ms ? MAX(own_doubt_ms, report->doubt_ms + (uint64_t)total_ms) : 0;
        }
        continues = true;
    }
    clock->slewed_ms = boot_ms;
    time_raise(reactor, reactor->leader_ms);
}

static void clocks_follow(struct wp_reactor *reactor, uint64_t boot_ms)
{
    struct leader_clock *clock = clock_of(reactor);
    int64_t median_ms, ahead_ms;
    bool off;
    if (clock_judge(reactor, &median_ms, &off) == 0 || !clocks_read(reactor, &ahead_ms)) {
        return;
    }
    if (ahead_ms > clock->time_ahead_ms + WP_TIME_TOLERANCE_MS) {
        return;
    }
    if (ahead_ms >= clock->time_ahead_ms || WP_BUG_IS(DEADLINE_FOLLOWS_WALL_CLOCK)) {
        clock->time_ahead_ms = ahead_ms;
    } else if (boot_ms >= clock->slewed_ms + SLEW_EVERY_MS) {
        clock->time_ahead_ms--;
        clock->slewed_ms = boot_ms;
    }
}

/* A router that started by the clocks, and has seen no shard's time since, has made the step already. If the
 * clocks have moved again, that shows in its having reached the time to which the correction leads, or
 * being far beyond the one from which it was planned. A step that is wrongly left out comes from the shards. */
static bool has_made_step(const struct wp_reactor *reactor, const Wp__CommandTimeSet *correction, int64_t step_ms)
{
    int64_t time_ahead_ms = clock_of(reactor)->time_ahead_ms, ahead_ms;
    bool are_known = clocks_read(reactor, &ahead_ms);
    if (are_known && llabs(time_ahead_ms - ahead_ms) <= WP_TIME_TOLERANCE_MS) {
        return true;
    }
    if (step_ms <= 0 || llabs(time_ahead_ms + step_ms - ahead_ms) <= WP_TIME_TOLERANCE_MS) {
        return false;
    }
    int64_t time_ms = (int64_t)wp_clock_boot_ms() + time_ahead_ms;
    int64_t planned_ms = (int64_t)correction->time_ms - step_ms;
    return time_ms + WP_CLOCK_AHEAD_MS_MAX >= planned_ms + MIN(step_ms, CORRECTION_LATE_MS);
}

static void correction_take(struct wp_reactor *reactor, const Wp__CommandTimeSet *correction)
{
    struct leader_clock *clock = clock_of(reactor);
    if (correction->number <= reactor->correction.number) {
        return;
    }
    int64_t step_ms = correction->total_ms - reactor->correction.total_ms;
    reactor->correction = *correction;
    reactor->leader_ms += reactor->leader_ms ? (uint64_t)step_ms : 0;
    clock->doubt_ms += clock->doubt_ms ? (uint64_t)step_ms : 0;
    if (clock->time_ahead_ms == 0) {
        return;
    }
    wp_log(WP_LOG_WARN, "time_set", "reactor=%u step_ms=%lld", reactor->config.index, (long long)step_ms);
    if (has_made_step(reactor, correction, step_ms)) {
        reactor->leader_ms -= reactor->leader_ms ? (uint64_t)step_ms : 0;
        return;
    }
    clock->time_ahead_ms += step_ms;
}

uint64_t wp_reactor_time(struct wp_reactor *reactor)
{
    struct leader_clock *clock = clock_of(reactor);
    int64_t wall_ms = (int64_t)wp_clock_wall_ms();
    uint64_t boot_ms = wp_clock_boot_ms();
    clock_watch(reactor, boot_ms, wall_ms - (int64_t)boot_ms);
    if (clock->roster_version != reactor->roster->version) {
        clock->roster_version = reactor->roster->version;
        const Wp__CommandTimeSet correction = wp_time_correction_read(reactor->roster);
        correction_take(reactor, &correction);
    }
    if (!wp_clock_known(reactor)) {
        return reactor->leader_ms;
    }
    if (clock->time_ahead_ms == 0) {
        time_start(reactor, boot_ms);
    }
    clocks_follow(reactor, boot_ms);
    reactor->leader_ms = MAX(reactor->leader_ms, (uint64_t)((int64_t)boot_ms + clock->time_ahead_ms));
    return reactor->leader_ms;
}

void wp_clock_observe(struct wp_reactor *reactor, uint64_t time_ms, const Wp__CommandTimeSet *correction)
{
    correction_take(reactor, correction);
    uint64_t elapsed_ms = time_ms - (uint64_t)correction->total_ms;
    uint64_t corrected_ms = elapsed_ms + (uint64_t)reactor->correction.total_ms;
    /* If correction_take left out a step that the shards made, they are ahead although no time has passed. */
    if (time_ms == 0 || (elapsed_ms <= reactor->observed_ms && corrected_ms <= reactor->leader_ms)) {
        return;
    }
    __atomic_store_n(&reactor->observed_ms, MAX(elapsed_ms, reactor->observed_ms), __ATOMIC_RELAXED);
    time_raise(reactor, corrected_ms);
}

bool wp_shard_awaits_correction(const struct shard *shard)
{
    return shard->machine &&
           wp_machine_correction(shard->machine)->number < shard->reactor->correction.number;
}

uint64_t wp_clock_doubt_ms(const struct wp_reactor *reactor)
{
    return clock_of(reactor)->doubt_ms;
}

int64_t wp_clock_time_ahead_s(const struct wp_reactor *reactor)
{
    return clock_of(reactor)->alarm_s;
}

void wp_clock_report(const struct wp_reactor *reactor, Wp__NodeState *state)
{
    const struct leader_clock *clock = clock_of(reactor);
    int64_t total_ms = reactor->correction.total_ms;
    state->correction = reactor->correction.number;
    if (clock->time_ahead_ms != 0) {
        state->elapsed_ms = wp_clock_boot_ms() + (uint64_t)(clock->time_ahead_ms - total_ms);
    }
    if (clock->doubt_ms != 0) {
        state->doubt_ms = clock->doubt_ms - (uint64_t)total_ms;
    }
}

/* How far leader time is ahead of the clocks. Returns false if that cannot be said. */
static bool time_judge(struct wp_reactor *reactor, int64_t *ret_ahead_ms)
{
    int64_t time_ms = (int64_t)wp_reactor_time(reactor), ahead_ms;
    if (clock_of(reactor)->time_ahead_ms == 0 || !clocks_read(reactor, &ahead_ms)) {
        return false;
    }
    *ret_ahead_ms = time_ms - (int64_t)wp_clock_boot_ms() - ahead_ms;
    return true;
}

int wp_reactor_correction_plan(
    struct wp_reactor *reactor, Wp__CommandTimeSet *ret_correction, int64_t *ret_step_ms)
{
    int64_t ahead_ms;
    if (!time_judge(reactor, &ahead_ms)) {
        return WP_E_CLOCK;
    }
    if (llabs(ahead_ms) <= WP_TIME_TOLERANCE_MS) {
        return WP_E_EXISTS;
    }
    *ret_step_ms = -ahead_ms;
    wp__command_time_set__init(ret_correction);
    ret_correction->number = reactor->correction.number + 1;
    ret_correction->total_ms = reactor->correction.total_ms - ahead_ms;
    ret_correction->time_ms = reactor->leader_ms - (uint64_t)ahead_ms;
    return wp_correction_valid(ret_correction) ? WP_OK : WP_E_CLOCK;
}

static void time_check(struct wp_reactor *reactor)
{
    struct leader_clock *clock = clock_of(reactor);
    int64_t ahead_ms;
    if (!time_judge(reactor, &ahead_ms)) {
        return;
    }
    int64_t alarm_s = llabs(ahead_ms) > WP_TIME_TOLERANCE_MS ? ahead_ms / 1000 : 0;
    if ((clock->alarm_s - alarm_s) * 1000 > WP_TIME_TOLERANCE_MS && alarm_s < 0) {
        clock->doubt_ms = reactor->leader_ms; /* The clocks may be right: all machines were paused. */
    }
    if (alarm_s != 0 && clock->alarm_s == 0) {
        wp_log(WP_LOG_ERROR, "time_off", "reactor=%u ahead_of_the_clocks_s=%lld", reactor->config.index,
            (long long)alarm_s);
    } else if (alarm_s == 0 && clock->alarm_s != 0) {
        wp_log(WP_LOG_INFO, "time_good", "reactor=%u", reactor->config.index);
    }
    clock->alarm_s = alarm_s;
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
    time_check(reactor);
    if (reactor->config.index == 0) {
        wp_metric_set(WP_M_CLOCK_OFF, reactor->clock_off);
        wp_metric_set(WP_M_TIME_OFF, (uint64_t)llabs(clock_of(reactor)->alarm_s));
    }
}

static int clock_open(struct shard *shard)
{
    *shard_clock_of(shard) = (struct shard_clock){0};
    wp_clock_observe(
        shard->reactor, wp_machine_time_ms(shard->machine), wp_machine_correction(shard->machine));
    return WP_OK;
}

static void leader_note(struct shard *shard)
{
    uint64_t leader = wp_group_leader(shard->group);
    shard_clock_of(shard)->was_led |= leader != 0 && leader != shard->replica;
}

/* The first leader after an outage has the whole log by now. If that is ahead of the clocks, they do not tell
 * how long the outage was. Nor does a correction that the shard has yet to make. */
static void clock_leading(struct shard *shard, bool leading)
{
    struct leader_clock *clock = clock_of(shard->reactor);
    int64_t ahead_ms;
    if (!leading || shard_clock_of(shard)->was_led) {
        return;
    }
    shard_clock_of(shard)->was_led = true;
    (void)wp_reactor_time(shard->reactor); /* A sole voter leads before anything has read the clocks. */
    (void)clocks_read(shard->reactor, &ahead_ms);
    uint64_t time_ms = wp_machine_time_ms(shard->machine);
    uint64_t corrected_ms = time_ms;
    if (time_ms != 0 && wp_shard_awaits_correction(shard)) {
        corrected_ms +=
            (uint64_t)(shard->reactor->correction.total_ms - wp_machine_correction(shard->machine)->total_ms);
    }
    if ((int64_t)MAX(time_ms, corrected_ms) > (int64_t)wp_clock_boot_ms() + ahead_ms + WP_TIME_TOLERANCE_MS) {
        clock->doubt_ms = MAX(clock->doubt_ms, corrected_ms);
    }
}

/* The reactors of a router keep one time, although each has only some of the shards. */
static void clock_tick(struct wp_reactor *reactor)
{
    for (uint32_t i = 0; reactor->config.reactors && i < reactor->config.reactor_count; i++) {
        const struct wp_reactor *other = reactor->config.reactors[i];
        uint64_t elapsed_ms = other ? __atomic_load_n(&other->observed_ms, __ATOMIC_RELAXED) : 0;
        if (elapsed_ms > reactor->observed_ms) {
            wp_clock_observe(
                reactor, elapsed_ms + (uint64_t)reactor->correction.total_ms, &reactor->correction);
        }
    }
}

const struct wp_reactor_service wp_clock_service = {.reactor_bytes = sizeof(struct leader_clock),
    .shard_bytes = sizeof(struct shard_clock),
    .shard_tick = leader_note,
    .leading = clock_leading,
    .tick = clock_tick,
    .open = clock_open};
