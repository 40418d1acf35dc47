/* See clocks.h. A round of a STAT begins when any replica first applies it. It is late if its shard's leader
 * has had time to spare after its end, however often that leader changes. */
#include "tests/sim/clocks.h"

#include <stdio.h>
#include <stdlib.h>

#include "cluster/meta/time_correction.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/state/machine_inner.h"
#include "tests/sim/cluster.h"
#include "tests/sim/faults.h"
#include "tests/sim/orders.h"
#include "tests/sim/ports.h"

#define ROUNDS_MAX 4096U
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
    bool enabled, disturbed;
    int64_t error_ms, calendar_ms;
    uint64_t step_lives; /* Of all routers together, when their clocks last agreed with the cluster. */
    uint64_t indexes[SIM_SHARDS + 1], correction;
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

bool sim_clocks_void(const char *invariant)
{
    return clocks.disturbed &&
           (strcmp(invariant, "I5") == 0 || strcmp(invariant, "I14") == 0 || strcmp(invariant, "I40") == 0);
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

void sim_clocks_applied(const struct wp_machine *machine)
{
    if (!clocks.enabled || machine->applied_index <= clocks.indexes[machine->shard]) {
        return;
    }
    clocks.indexes[machine->shard] = machine->applied_index;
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

static void look(void *context, uint64_t argument)
{
    for (uint32_t i = 0; i < sim_cluster.router_count * SIM_REACTORS; i++) {
        const struct sim_router *router = &sim_cluster.routers[i / SIM_REACTORS];
        struct wp_reactor *reactor = is_running(router) ? router->reactors[i % SIM_REACTORS] : NULL;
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
        clocks.step_lives = lives_count();
    }
    clocks.disturbed = true;
    int64_t sign = sim_chance(500) ? 1 : -1;
    if (sim_chance(250)) {
        struct sim_router *router = &sim_cluster.routers[sim_random(sim_cluster.router_count)];
        router->process.skew_ms = sign * APART_MS;
        sim_trace(
            "the clock of %s is off by %lld ms", router->process.name, (long long)router->process.skew_ms);
    } else {
        clocks.error_ms += sign * (STEP_MS_MIN + (int64_t)sim_random(STEP_MS_MAX));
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
