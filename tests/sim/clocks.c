/* See clocks.h. A round of a STAT begins when any replica first applies it. It is late if its shard's leader
 * has had time to spare after its end, however often that leader changes.
 *
 * All clocks step by up to 3 hours either way, also across a restart. I5, I14 and I40 then measure the
 * cluster's time less its corrections, which may gain on the true time only to catch up with the clocks.
 * TIME_LOST may end a round early after a step forward or a restart, also one that a replacement has taken
 * over. */
#include "tests/sim/clocks.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "cluster/meta/time_correction.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/state/machine_inner.h"
#include "tests/sim/cluster.h"
#include "tests/sim/faults.h"
#include "tests/sim/history.h"
#include "tests/sim/orders.h"
#include "tests/sim/ports.h"

#define ROUNDS_MAX 4096U
#define STEPS_MAX 1024U
#define STEP_MS_MIN 60000
#define STEP_MS_MAX (UINT64_C(3) * 3600 * 1000)
#define STEPPED_MS (INT64_C(3) * WP_TIME_TOLERANCE_MS) /* More than small errors add up to. */
#define APART_MS 3000
#define LOOK_US 20000U
#define IDLE_LOOKS_MAX 25U /* Half a second. A leader checks its deadlines five times as often. */
#define SETTLE_MS 700U     /* A new leader first waits for acknowledgements. */
/* After a restart, a clock that is behind by less than the tolerance may go unnoticed. */
#define RESTART_US ((2 * APART_MS + 2 * SIM_SKEW_MS_MAX) * UINT64_C(1000))

struct round {
    uint32_t shard, number;
    uint64_t trace;
    uint64_t end_us;
    uint64_t lives; /* Of all routers together, when it began. */
    uint64_t term;
    uint32_t idle_looks;
};

static struct {
    bool enabled, disturbed, stepped_forward, apart;
    int64_t error_ms, calendar_ms;
    int64_t errors_ms[STEPS_MAX]; /* The first is 0. */
    uint32_t step_count;
    int64_t lead_ms;       /* How far the clocks have moved the elapsed time ahead of the true time. */
    uint64_t restarted_us; /* When a router was last seen without a time, after the first disturbance. */
    uint64_t lost_ms;      /* What TIME_LOST says in the entry that is being applied, or 0. */
    uint64_t elapsed_ms[SIM_SHARDS + 1];
    uint64_t step_lives; /* Of all routers together, when their clocks last agreed with the cluster. */
    uint64_t indexes[SIM_SHARDS + 1], correction;
    Wp__CommandTimeSet newest; /* The last correction that any router has learnt of. */
    struct round rounds[ROUNDS_MAX];
    uint32_t round_count;
    struct sim_order *order;
} clocks;

void sim_clocks_init(bool enabled)
{
    memset(&clocks, 0, sizeof clocks);
    clocks.enabled = enabled;
}

bool sim_clocks_enabled(void)
{
    return clocks.enabled;
}

int64_t sim_clocks_error_ms(void)
{
    return clocks.error_ms;
}

int64_t sim_clocks_calendar_ms(void)
{
    return clocks.calendar_ms;
}

bool sim_clocks_disturbed(void)
{
    return clocks.disturbed;
}

bool sim_clocks_corrected(void)
{
    return clocks.correction > 0;
}

uint64_t sim_elapsed_ms(const struct wp_machine *machine, uint64_t time_ms)
{
    return time_ms - (uint64_t)machine->correction.total_ms;
}

uint64_t sim_elapsed_min_ms(void)
{
    uint64_t least_ms = UINT64_MAX;
    for (uint32_t shard = 1; shard <= SIM_SHARDS; shard++) {
        least_ms = MIN(least_ms, clocks.elapsed_ms[shard]);
    }
    return least_ms;
}

uint64_t sim_elapsed_max_ms(void)
{
    uint64_t most_ms = 0;
    for (uint32_t shard = 1; shard <= SIM_SHARDS; shard++) {
        most_ms = MAX(most_ms, clocks.elapsed_ms[shard]);
    }
    return most_ms;
}

bool sim_clocks_restarted_since(uint64_t since_us)
{
    return clocks.restarted_us > since_us;
}

bool sim_clocks_round_lost(const struct wp_machine *machine, uint64_t began_ms)
{
    return clocks.lost_ms && sim_elapsed_ms(machine, clocks.lost_ms) >= began_ms;
}

void sim_clocks_queued(const struct wp_machine *machine, const uint8_t *id)
{
    struct sim_message *message = clocks.enabled ? sim_history_find(id) : NULL;
    if (message && machine->entry_index > clocks.indexes[machine->shard]) {
        message->queued_us = sim_now_us();
    }
}

void sim_clocks_applying(uint32_t shard, struct wp_slice entry)
{
    struct wp_record_reader reader;
    struct wp_slice payload;
    uint64_t time_ms;
    uint8_t type;
    clocks.lost_ms = 0;
    if (!clocks.disturbed || wp_entry_open(entry, &time_ms, &reader)) {
        return;
    }
    while (wp_record_next(&reader, &type, &payload) == 1) {
        if (type != WP_COMMAND_TIME_LOST) {
            continue;
        }
        Wp__CommandTimeLost *command = wp__command_time_lost__unpack(NULL, payload.size, payload.data);
        WP_ASSERT(command);
        clocks.lost_ms = MAX(clocks.lost_ms, command->before_ms);
        wp__command_time_lost__free_unpacked(command, NULL);
    }
    if (clocks.lost_ms && !clocks.stepped_forward && !clocks.restarted_us) {
        sim_breach("I14", "shard %u ends its rounds, although no time can have passed unnoticed", shard);
    }
}

static uint64_t lives_count(void)
{
    uint64_t lives = 0;
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        lives += sim_cluster.routers[i].process.life;
    }
    return lives;
}

static struct round *round_find(uint32_t shard, const struct wp_trace *trace)
{
    for (uint32_t i = clocks.round_count; i-- > 0;) {
        struct round *round = &clocks.rounds[i];
        if (round->shard == shard && round->trace == trace->number &&
            round->number == trace->page.chain.cover_count) {
            return round;
        }
    }
    return NULL;
}

static void calendar_follow(const struct wp_machine *machine)
{
    int64_t step_ms = (int64_t)(machine->time_ms - sim_wall_ms());
    if (machine->correction.number > clocks.correction) {
        clocks.correction = machine->correction.number;
        clocks.calendar_ms += step_ms;
    } else if (machine->correction.number == clocks.correction && step_ms > STEPPED_MS) {
        if (lives_count() == clocks.step_lives) {
            sim_breach("I51", "the time of shard %u follows a step of %lld ms while all routers run",
                machine->shard, (long long)step_ms);
        }
        clocks.calendar_ms += step_ms;
    }
}

static bool clocks_have_shown(int64_t ahead_ms, int64_t slack_ms)
{
    for (uint32_t i = 0; i <= clocks.step_count; i++) {
        if (ahead_ms <= clocks.errors_ms[i] + slack_ms && ahead_ms >= clocks.errors_ms[i] - STEPPED_MS) {
            return true;
        }
    }
    return false;
}

/* The elapsed time gains on the true time only by catching up with a time that the clocks have shown. A
 * leader that has not learnt of a correction may continue the time of a router that has, and that started by
 * the clocks. */
static void lead_check(const struct wp_machine *machine)
{
    int64_t slack_ms = WP_CLOCK_AHEAD_MS_MAX + (clocks.apart ? APART_MS : SIM_SKEW_MS_MAX);
    int64_t ahead_ms = (int64_t)(machine->time_ms - sim_wall_ms()) + clocks.calendar_ms;
    int64_t lead_ms = ahead_ms - machine->correction.total_ms;
    bool awaits_correction = machine->correction.number < clocks.newest.number;
    if (clocks_have_shown(ahead_ms, slack_ms) ||
        (awaits_correction && clocks_have_shown(lead_ms + clocks.newest.total_ms, slack_ms))) {
        clocks.lead_ms = MAX(clocks.lead_ms, lead_ms);
    }
    /* A router may also start by the clocks, and learn of a step back before it has written any entry. */
    if (machine->step_ms < 0 && lives_count() != clocks.step_lives &&
        clocks_have_shown(ahead_ms - machine->step_ms, slack_ms)) {
        clocks.lead_ms = MAX(clocks.lead_ms, lead_ms);
    }
    if (lead_ms > clocks.lead_ms + slack_ms) {
        sim_breach("I5", "the time of shard %u gains %lld ms, and no clock explains it", machine->shard,
            (long long)(lead_ms - clocks.lead_ms));
    }
}

void sim_clocks_applied(const struct wp_machine *machine)
{
    if (!clocks.enabled || machine->applied_index <= clocks.indexes[machine->shard]) {
        return;
    }
    clocks.indexes[machine->shard] = machine->applied_index;
    if (machine->time_ms) {
        clocks.elapsed_ms[machine->shard] = sim_elapsed_ms(machine, machine->time_ms);
    }
    lead_check(machine);
    calendar_follow(machine);
    for (const struct wp_trace *trace = TAILQ_FIRST(&machine->traces.active);
        trace && clocks.round_count < ROUNDS_MAX; trace = TAILQ_NEXT(trace, active)) {
        const struct wp_page *page = &trace->page;
        if (wp_page_is_stat(page) && page->timer.escalate_ms && !round_find(machine->shard, trace)) {
            clocks.rounds[clocks.round_count++] = (struct round){machine->shard, page->chain.cover_count,
                trace->number, sim_now_us() + wp_page_wait_ms(page, page->chain.cover_count) * 1000,
                .lives = lives_count()};
        }
    }
}

static void leader_look(const struct shard *shard)
{
    if (wp_shard_serves(shard) || shard->reactor->mono_ms < shard->leading_ms + SETTLE_MS ||
        !STAILQ_EMPTY(&shard->log->in_flight) || !STAILQ_EMPTY(&shard->log->sealed) ||
        shard->log->open_waiters.count > 0) {
        return;
    }
    for (const struct wp_trace *trace = TAILQ_FIRST(&shard->machine->traces.active); trace;
        trace = TAILQ_NEXT(trace, active)) {
        if (!wp_page_open(trace->page.state)) {
            continue; /* It has no round, and stays active only for a forward or a follow-up. */
        }
        struct round *round = trace->page.timer.escalate_ms ? round_find(shard->number, trace) : NULL;
        if (!round || sim_now_us() < round->end_us + (round->lives == lives_count() ? 0 : RESTART_US)) {
            continue;
        }
        if (round->term != wp_group_term(shard->group)) {
            round->term = wp_group_term(shard->group);
            round->idle_looks = 0;
        }
        if (++round->idle_looks > IDLE_LOOKS_MAX) {
            sim_breach("I50", "round %u of page %llu on shard %u is %llu ms late", round->number,
                (unsigned long long)round->trace, shard->number,
                (unsigned long long)(sim_now_us() - round->end_us) / 1000);
        }
    }
}

static bool is_running(const struct sim_router *router)
{
    return router->process.alive && router->built && router->process.paused_until_us <= sim_now_us();
}

static bool has_time(const struct sim_router *router)
{
    Wp__NodeState state = WP__NODE_STATE__INIT;
    if (router->process.alive && router->built) {
        wp_clock_report(router->reactors[0], &state);
    }
    return state.elapsed_ms != 0;
}

static uint64_t restarts_unfinished(void)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        const struct sim_router *router = &sim_cluster.routers[i];
        count += router->process.alive && router->process.life > 1 && !has_time(router);
    }
    return count;
}

static void look(void *context, uint64_t argument)
{
    for (uint32_t i = 0; i < sim_cluster.router_count * SIM_REACTORS; i++) {
        const struct sim_router *router = &sim_cluster.routers[i / SIM_REACTORS];
        if (clocks.disturbed && !router->retired && !has_time(router)) {
            clocks.restarted_us = sim_now_us();
        }
        struct wp_reactor *reactor = is_running(router) ? router->reactors[i % SIM_REACTORS] : NULL;
        if (reactor && reactor->correction.number > clocks.newest.number) {
            clocks.newest = reactor->correction;
        }
        for (struct shard *shard = reactor ? wp_shard_next(reactor, NULL) : NULL; shard;
            shard = wp_shard_next(reactor, shard)) {
            leader_look(shard);
        }
    }
    sim_after(LOOK_US, NULL, look, context, argument);
}

/* As "wardpostctl cluster set-time" does, at the router that it reaches. */
static void time_set(void *context, uint64_t argument)
{
    struct sim_router *router = context;
    Wp__CommandTimeSet correction;
    int64_t step_ms;
    (void)argument;
    if (!router->built || wp_reactor_correction_plan(router->reactors[0], &correction, &step_ms)) {
        return;
    }
    sim_trace("the operator moves the time by %lld ms", (long long)step_ms);
    clocks.order = sim_order_create();
    clocks.order->change.command = WP_META_POLICY;
    (void)snprintf(
        clocks.order->change.asked.name, sizeof clocks.order->change.asked.name, WP_TIME_CORRECTION_KEY);
    wp_time_correction_format(&correction, clocks.order->change.asked.value);
}

static void operate(void *context, uint64_t argument)
{
    struct sim_router *router = &sim_cluster.routers[sim_random(sim_cluster.router_count)];
    bool is_free = !clocks.order || sim_order_pursue(clocks.order);
    if (is_free && is_running(router) && !router->retired && sim_chance(sim_faults_active() ? 20 : 100)) {
        sim_after(10, &router->process, time_set, router, 0);
    }
    sim_after(100000, NULL, operate, context, argument);
}

static void disturb(void *context, uint64_t argument)
{
    if (!sim_faults_active()) {
        return;
    }
    if (!clocks.disturbed) {
        clocks.step_lives = lives_count() - restarts_unfinished();
    }
    clocks.disturbed = true;
    int64_t sign = sim_chance(500) ? 1 : -1;
    if (sim_chance(250)) {
        struct sim_router *router = &sim_cluster.routers[sim_random(sim_cluster.router_count)];
        router->process.skew_ms = sign * APART_MS;
        clocks.apart = true;
        sim_trace(
            "the clock of %s is off by %lld ms", router->process.name, (long long)router->process.skew_ms);
    } else {
        clocks.error_ms += sign * (STEP_MS_MIN + (int64_t)sim_random(STEP_MS_MAX));
        clocks.stepped_forward = clocks.stepped_forward || sign > 0;
        WP_ASSERT(clocks.step_count + 1 < STEPS_MAX);
        clocks.errors_ms[++clocks.step_count] = clocks.error_ms;
        sim_trace("all clocks are off by %lld ms", (long long)clocks.error_ms);
        bool restarts = sim_chance(300);
        for (uint32_t i = 0; restarts && i < sim_cluster.router_count; i++) {
            sim_process_kill(&sim_cluster.routers[i].process, true);
        }
    }
    sim_after(sim_random(8000000), NULL, disturb, context, argument);
}

void sim_clocks_begin(void)
{
    if (clocks.enabled) {
        sim_after(LOOK_US, NULL, look, NULL, 0);
        sim_after(0, NULL, operate, NULL, 0);
        sim_after(sim_random(3000000), NULL, disturb, NULL, 0);
    }
}

const char *sim_clocks_unfinished(void)
{
    int64_t ahead_ms = clocks.calendar_ms - clocks.error_ms;
    if (llabs(ahead_ms) > STEPPED_MS) {
        return sim_text("the cluster's time stays %lld ms ahead of the clocks", (long long)ahead_ms);
    }
    return NULL;
}
