/* See faults.h. One step draws at most one fault; what it breaks it also repairs, later. */
#include "tests/sim/faults.h"

#include "router/reactor/replicas/clock.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/allocations.h"
#include "tests/sim/cluster.h"
#include "tests/sim/disk.h"
#include "tests/sim/net.h"
#include "tests/sim/operator.h"
#include "tests/sim/people.h"
#include "tests/sim/teams.h"

#define STEP_US_MAX 1200000u

static struct {
    bool active;
    uint32_t kinds;
    uint64_t count;
    const bool *without;
    uint64_t ambush_until_us; /* of who is elected */
} faults;

static struct sim_router *any_router(void)
{
    struct sim_router *router;
    do {
        router = &sim_cluster.routers[sim_random(sim_cluster.router_count)];
    } while (router->retired);
    return router;
}

static struct sim_process *any_process(void)
{
    uint32_t routers = 2 * sim_cluster.router_count; /* they matter more */
    uint32_t at = (uint32_t)sim_random(routers + sim_cluster.gateway_count);
    return at < routers ? &any_router()->process : &sim_cluster.gateways[at - routers].process;
}

/* --- crash and come back --- */

static void revive(void *context, uint64_t argument)
{
    struct sim_process *process = context;
    struct sim_router *router = sim_router_of(process);
    if (process->alive || process->life != argument || (router && (router->retired || router->built))) {
        return;
    }
    if (router) {
        sim_router_start(router);
    } else {
        sim_gateway_start(sim_gateway_of(process));
    }
}

/* Whoever died for whatever reason is started again, as a service manager does. */
static void supervise(void *context, uint64_t argument)
{
    (void)context;
    (void)argument;
    for (uint32_t i = 0; i < sim_cluster.router_count + sim_cluster.gateway_count; i++) {
        struct sim_process *process = i < sim_cluster.router_count
                                          ? &sim_cluster.routers[i].process
                                          : &sim_cluster.gateways[i - sim_cluster.router_count].process;
        if (!process->alive) {
            sim_after(
                100000 + sim_random(faults.active ? 3000000 : 100000), NULL, revive, process, process->life);
        }
    }
    sim_after(500000, NULL, supervise, NULL, 0);
}

static void kill_one(void)
{
    struct sim_process *process = any_process();
    if (!process->alive) {
        return;
    }
    if (sim_chance(600)) {
        process->effects_left = 1 + sim_random(200); /* at any effect */
    } else {
        sim_process_kill(process, sim_chance(300));
    }
}

static void kill_all(void)
{
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        sim_process_kill(&sim_cluster.routers[i].process, sim_chance(500));
    }
}

static void pause_one(void)
{
    struct sim_process *process = any_process();
    uint64_t for_us = sim_chance(200) ? 2000000 + sim_random(8000000) : sim_random(2000000);
    if (process->alive && process->paused_until_us <= sim_now_us()) { /* what waits must not be overtaken */
        process->paused_until_us = sim_now_us() + for_us;
        sim_chronicle_all("%s pauses for %llu us", process->name, (unsigned long long)for_us);
    }
}

/* --- network --- */

static void heal(void *context, uint64_t argument)
{
    (void)context;
    sim_net_cut((uint32_t)(argument >> 8), argument & 255, false);
}

static void cut_way(uint32_t from, uint32_t to, uint64_t for_us)
{
    sim_net_cut(from, to, true);
    sim_after(for_us, NULL, heal, NULL, (uint64_t)from << 8 | to);
}

static uint32_t process_number(uint32_t i)
{
    return i < sim_cluster.router_count ? i : SIM_ROUTERS_MAX + i - sim_cluster.router_count;
}

static void break_fire(void *context, uint64_t ends)
{
    (void)context;
    sim_net_break((uint32_t)(ends >> 8), ends & 255);
}

/* Connections between two end, often because nothing came through for a while. */
static void break_some(uint32_t one, uint32_t other)
{
    uint64_t for_us = sim_chance(500) ? 0 : sim_random(500000);
    if (for_us > 0) {
        cut_way(one, other, for_us);
        cut_way(other, one, for_us);
    }
    sim_after(for_us, NULL, break_fire, NULL, (uint64_t)one << 8 | other);
}

static void cut_some(void)
{
    uint32_t all = sim_cluster.router_count + sim_cluster.gateway_count;
    uint32_t one = process_number((uint32_t)sim_random(all));
    uint32_t other = process_number((uint32_t)sim_random(all));
    uint64_t for_us = sim_chance(300) ? sim_random(12000000) : sim_random(2000000);
    uint64_t kind = sim_random(6);
    sim_chronicle_all("the network of process %u is cut for %llu us (kind=%llu other=%u)", one,
        (unsigned long long)for_us, (unsigned long long)kind, other);
    if (kind == 0 && one != other) {
        break_some(one, other);
        return;
    }
    for (uint32_t i = 0; i < all; i++) {
        uint32_t to = process_number(i);
        if (to == one || (kind == 1 && to != other)) {
            continue;
        }
        if (kind != 3) {
            cut_way(one, to, for_us);
        }
        if (kind != 4) {
            cut_way(to, one, for_us);
        }
    }
}

static void isolate(uint32_t process, uint64_t for_us)
{
    for (uint32_t i = 0; i < SIM_PROCESSES_MAX; i++) {
        if (i != process) {
            cut_way(process, i, for_us);
            cut_way(i, process, for_us);
        }
    }
}

void sim_faults_term(struct sim_process *process)
{
    bool may = faults.active && (faults.kinds & SIM_FAULT_KILL) && (faults.kinds & SIM_FAULT_CUT);
    if (may && process->effects_left == 0 && sim_chance(20)) {
        process->effects_left = 1 + sim_random(8);
        faults.ambush_until_us = sim_now_us() + 300000;
    }
}

bool sim_faults_repeat(uint64_t *ret_later_us)
{
    bool does = faults.active && (faults.kinds & SIM_FAULT_CUT) && sim_chance(30);
    *ret_later_us = does ? sim_random(300000) : 0;
    return does;
}

void sim_faults_elected(uint32_t process)
{
    if (!faults.active || sim_now_us() > faults.ambush_until_us) {
        return;
    }
    uint64_t for_us = 1000000 + sim_random(3000000);
    faults.ambush_until_us = 0;
    sim_chronicle_all("router-%u is cut off as soon as it is elected", process + 1);
    isolate(process, for_us);
}

static void unslow(void *context, uint64_t argument)
{
    struct sim_router *router = context;
    (void)argument;
    router->disk_slow_us = 0;
    for (uint32_t i = 0; i < SIM_PROCESSES_MAX; i++) {
        sim_net_slow(router->process.index, i, 0);
    }
}

static void isolate_fire(void *context, uint64_t for_us)
{
    const struct sim_process *process = context;
    if (faults.active) {
        isolate(process->index, for_us);
    }
}

/* A disk hangs, and meanwhile its router is cut off: what it led goes on elsewhere before its own disk has
 * what the others made final. */
static void hang_one(void)
{
    struct sim_router *router = any_router();
    router->disk_slow_us = 1500000 + sim_random(2000000);
    sim_chronicle_all("%s: the disk hangs", router->process.name);
    sim_after(10000 + sim_random(300000), NULL, isolate_fire, &router->process, 700000 + sim_random(1000000));
    sim_after(1000000, NULL, unslow, router, 0);
}

static void slow_one(void)
{
    struct sim_router *router = any_router();
    if ((faults.kinds & SIM_FAULT_CUT) && sim_chance(150)) {
        hang_one();
        return;
    }
    if (sim_chance(500)) {
        router->disk_slow_us = sim_random(sim_chance(150) ? 1500000 : 100000);
    } else {
        sim_net_slow(router->process.index, (uint32_t)sim_random(SIM_ROUTERS_MAX), sim_random(200000));
    }
    sim_after(sim_random(4000000), NULL, unslow, router, 0);
}

/* --- disks, clocks, operators --- */

static void disk_lost(void *context, uint64_t what)
{
    struct sim_router *router = context;
    if (!router->process.alive && !router->built) {
        sim_router_disk(router, (enum sim_disk)what);
    }
}

static void disk_hurt(void)
{
    struct sim_router *router = any_router();
    if (!router->process.alive || !router->built) {
        return;
    }
    uint64_t kind = sim_random(10);
    if (kind < 3) {
        sim_disk_fail(router);
    } else if (kind < 5) {
        sim_disk_fill(router, sim_random(5000000), sim_chance(300));
    } else if (!sim_cluster_spares_disk()) {
        return;
    } else if (kind < 7) {
        sim_disk_flip(router);
    } else {
        sim_process_kill(&router->process, true);
        bool back = (faults.kinds & SIM_FAULT_ROLL_BACK) && sim_chance(500);
        sim_after(10, NULL, disk_lost, router, back ? SIM_DISK_ROLLED_BACK : SIM_DISK_EMPTIED);
    }
}

static void transfer_fire(void *context, uint64_t shard)
{
    struct sim_router *router = context;
    wp_reactor_transfer(router->reactors[(shard - 1) % SIM_REACTORS], (uint32_t)shard,
        1 + (uint32_t)sim_random(sim_cluster.router_count));
}

static void transfer_from(struct sim_router *router, uint64_t after_us, uint64_t shard)
{
    if (router->process.alive && router->built) {
        sim_after(after_us, &router->process, transfer_fire, router, shard);
    }
}

static void transfer_some(void)
{
    transfer_from(any_router(), 1, 1 + sim_random(SIM_SHARDS));
}

/* A clock is set ahead by up to a day while its router runs. One at a time: of two wrong ones nobody could
 * say that they are, and the others remember a wrong one until its last report is stale. One that does not
 * know the others yet would begin with it. */
static void clock_jump(void)
{
    struct sim_router *router = any_router();
    bool known = router->process.alive && router->built && sim_cluster.router_count >= 3;
    for (uint32_t i = 0; i < SIM_REACTORS; i++) {
        known = known && router->reactors[i] && router->reactors[i]->roster->wanted[WP_META_GROUP].count >= 3 &&
                wp_clock_known(router->reactors[i]);
    }
    known = known && sim_cluster.founder_count >= 3; /* A sole voter has nobody to hand over to. */
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        sim_clock_right(&sim_cluster.routers[i]);
    }
    known = known && sim_now_us() >= sim_cluster.jump_remembered_us;
    router->process.skew_ms = known ? (int64_t)sim_random(24 * 3600 * 1000) : 0;
}

/* What a router led whose clock is ahead goes on under another clock. */
static void clock_skew(void)
{
    if (sim_chance(300)) {
        clock_jump();
        return;
    }
    struct sim_router *router = any_router();
    sim_clock_right(router);
    router->process.skew_ms =
        sim_chance(500) ? 0 : (int64_t)sim_random(2 * SIM_SKEW_MS_MAX) - SIM_SKEW_MS_MAX;
    for (uint64_t shard = 1; shard <= SIM_SHARDS && (faults.kinds & SIM_FAULT_TRANSFER); shard++) {
        if (router->process.skew_ms > 0) {
            transfer_from(router, 100000 + sim_random(1000000), shard);
        }
    }
}

/* --- the schedule --- */

static void fault_step(void *context, uint64_t argument)
{
    static const struct {
        uint32_t kind;
        uint32_t weight;
        void (*make)(void);
    } rows[] = {{SIM_FAULT_KILL, 30, kill_one}, {SIM_FAULT_KILL_ALL, 4, kill_all},
        {SIM_FAULT_PAUSE, 12, pause_one}, {SIM_FAULT_CUT, 25, cut_some}, {SIM_FAULT_SLOW, 12, slow_one},
        {SIM_FAULT_DISK, 6, disk_hurt}, {SIM_FAULT_CLOCK, 5, clock_skew},
        {SIM_FAULT_TRANSFER, 6, transfer_some}, {SIM_FAULT_ROUTERS, 15, sim_operator_plan},
        {SIM_FAULT_TEAMS, 15, sim_teams_change}, {SIM_FAULT_TEAMS, 5, sim_people_change}};
    (void)context;
    (void)argument;
    if (!faults.active) {
        return;
    }
    sim_random_from(++faults.count);
    uint64_t at = sim_random(135);
    unsigned row = 0;
    for (; at >= rows[row].weight; row++) {
        at -= rows[row].weight;
    }
    sim_after(sim_random(STEP_US_MAX), NULL, fault_step, NULL, 0);
    bool left_out = faults.without && faults.count < SIM_FAULTS_MAX && faults.without[faults.count];
    if ((faults.kinds & rows[row].kind) && !left_out) {
        rows[row].make();
    }
    sim_random_from(0);
}

void sim_faults_begin(uint32_t kinds, const bool *without)
{
    bool first = faults.kinds == 0;
    faults.active = true;
    faults.kinds = kinds;
    faults.without = without;
    sim_allocations_begin(kinds & SIM_FAULT_ALLOCATIONS);
    sim_after(sim_random(STEP_US_MAX), NULL, fault_step, NULL, 0);
    if (first) {
        sim_after(0, NULL, supervise, NULL, 0);
    }
}

bool sim_faults_active(void)
{
    return faults.active;
}

void sim_faults_end(void)
{
    faults.active = false;
    sim_disks_heal();
    for (uint32_t from = 0; from < SIM_PROCESSES_MAX; from++) {
        for (uint32_t to = 0; to < SIM_PROCESSES_MAX; to++) {
            sim_net_cut(from, to, false);
            sim_net_slow(from, to, 0);
        }
    }
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        struct sim_router *router = &sim_cluster.routers[i];
        router->process.skew_ms = 0;
        router->process.effects_left = 0;
    }
    for (uint32_t i = 0; i < sim_cluster.gateway_count; i++) {
        sim_cluster.gateways[i].process.effects_left = 0;
    }
}

uint64_t sim_faults_count(void)
{
    return faults.count;
}
