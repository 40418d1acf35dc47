/* See disk.h. */
#include "tests/sim/disk.h"

#include "base/assert.h"
#include "base/error.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/digest.h"
#include "tests/sim/faults.h"
#include "tests/sim/operator.h"
#include "tests/sim/steps.h"
#include "tests/support/sim_store/sim.h"

#define FREE_BYTES (UINT64_C(1) << 40)
#define STEPS_MAX 6u /* of a wipe or an installation */

static uint64_t full_until_us;

static void space_set(struct sim_router *router)
{
    bool full = sim_now_us() < router->disk_full_us;
    wp_sim_disk_set(router->store, full ? 0 : FREE_BYTES);
    if (full && router->disk_fails) {
        wp_sim_fail_sync(router->store, WP_E_NO_SPACE);
    }
}

void sim_disk_open(struct sim_router *router)
{
    if (router->disk_damaged && router->image) {
        sim_router_disk(router, SIM_DISK_EMPTIED);
    }
    router->store = router->image ? router->image : wp_sim_create();
    router->image = NULL;
    router->sync_scheduled = false;
    router->disk_damaged = false;
    router->disk_fails = router->disk_fails && sim_now_us() < router->disk_full_us;
    space_set(router);
}

void sim_disk_crash(struct sim_router *router)
{
    router->image = wp_sim_crash(router->store, sim_random(UINT64_MAX));
    if (!router->earlier && sim_chance(300)) {
        router->earlier = wp_sim_crash(router->store, sim_random(UINT64_MAX));
    }
}

void sim_disk_free(struct sim_router *router)
{
    if (router->image) {
        wp_store_close(&router->image);
    }
    if (router->earlier) {
        wp_store_close(&router->earlier);
    }
}

bool sim_disk_expects(struct sim_router *router, int error)
{
    if (error == WP_E_CORRUPT && router->disk_flipped) {
        router->disk_flipped = false;
        router->disk_damaged = true;
        return true;
    }
    return router->disk_fails && (error == WP_E_IO || error == WP_E_NO_SPACE);
}

/* --- what goes wrong --- */

void sim_router_disk(struct sim_router *router, enum sim_disk what)
{
    sim_chronicle_all("%s: disk %s", router->process.name, what == SIM_DISK_EMPTIED ? "emptied" : "rolled back");
    if (what == SIM_DISK_ROLLED_BACK && !router->earlier) {
        return;
    }
    sim_router_forgets(router);
    router->disk_flipped = false;
    if (router->image) {
        wp_store_close(&router->image);
    }
    if (what == SIM_DISK_ROLLED_BACK) {
        router->image = router->earlier;
        router->earlier = NULL;
    }
}

void sim_disk_fail(struct sim_router *router)
{
    router->disk_fails = true;
    wp_sim_fail_sync(router->store, sim_chance(500) ? WP_E_IO : WP_E_NO_SPACE);
    sim_chronicle_all("%s: the next sync fails", router->process.name);
}

static void space_back(void *context, uint64_t argument)
{
    struct sim_router *router = context;
    (void)argument;
    if (router->built) {
        space_set(router);
    }
}

void sim_disk_fill(struct sim_router *router, uint64_t for_us, bool hard)
{
    sim_chronicle_all("%s: disk full for %llu us%s", router->process.name, (unsigned long long)for_us,
        hard ? ", reserve and all" : "");
    router->disk_full_us = sim_now_us() + for_us;
    full_until_us = router->disk_full_us > full_until_us ? router->disk_full_us : full_until_us;
    router->disk_fails = router->disk_fails || hard;
    space_set(router);
    sim_after(for_us + 1, NULL, space_back, router, 0);
}

uint64_t sim_disks_full_us(void)
{
    return full_until_us;
}

static bool state_flip(struct sim_router *router)
{
    static const uint8_t last[] = {0xff, 0xff, 0xff, 0xff};
    struct wp_state_iter *iter =
        wp_state_iter_create(router->store, wp_slice(NULL, 0), wp_slice(last, sizeof last));
    WP_ASSERT(iter);
    for (uint64_t skip = sim_random(300); skip > 0 && wp_state_iter_valid(iter); skip--) {
        wp_state_iter_next(iter);
    }
    bool found = wp_state_iter_valid(iter) &&
                 wp_sim_flip_state(router->store, wp_state_iter_key(iter), sim_random(UINT64_MAX)) == WP_OK;
    wp_state_iter_destroy(&iter);
    return found;
}

static int entry_skip(void *context, const struct wp_log_entry *entry)
{
    (void)context;
    (void)entry;
    return WP_OK;
}

static bool entry_flip(struct sim_router *router)
{
    uint32_t group = (uint32_t)sim_random(SIM_SHARDS + 1);
    struct wp_log_hard_state hard;
    uint64_t applied, term, first = 0, last = 0;
    wp_state_applied(router->store, group, &applied, &term);
    (void)wp_log_load(router->store, group, applied, &hard, entry_skip, NULL, &first, &last);
    uint64_t index = last - sim_random(last - first < 50 ? last - first + 1 : 50);
    return wp_sim_flip_entry(router->store, group, index, sim_random(UINT64_MAX)) == WP_OK;
}

void sim_disk_flip(struct sim_router *router)
{
    bool entry = sim_chance(500);
    router->disk_flipped = entry ? entry_flip(router) : state_flip(router);
    sim_chronicle_all("%s: a bit turns in %s: %d", router->process.name, entry ? "the log" : "the state",
        router->disk_flipped);
}

void sim_disks_heal(void)
{
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        struct sim_router *router = &sim_cluster.routers[i];
        router->disk_slow_us = 0;
        router->disk_full_us = 0;
        if (router->built) {
            space_set(router);
        }
    }
}

/* --- calls of the store that are effects --- */

static void sync_run(void *context, uint64_t argument)
{
    struct sim_router *router = context;
    (void)argument;
    router->sync_scheduled = false;
    sim_effect(); /* it may end just before the disk has it, */
    if (!sim_effective()) {
        return;
    }
    uint32_t pending = wp_sim_pending(router->store);
    if (pending > 0 && !wp_sim_sync(router->store, sim_chance(500) ? 0 : 1 + (uint32_t)sim_random(pending))) {
        sim_effect(); /* or just after */
    }
    if (sim_effective() && wp_sim_pending(router->store) > 0) {
        router->sync_scheduled = true;
        sim_after(50 + sim_random(300) + router->disk_slow_us, &router->process, sync_run, router, 0);
    }
}

int __real_wp_log_submit(struct wp_store *store, const struct wp_log_write *write);
int __wrap_wp_log_submit(struct wp_store *store, const struct wp_log_write *write);
int __wrap_wp_log_submit(struct wp_store *store, const struct wp_log_write *write)
{
    struct sim_router *router = sim_router_of(sim_current());
    if (router && write->hard && write->hard->term > router->terms[write->shard]) {
        router->terms[write->shard] = write->hard->term;
        sim_faults_term(&router->process);
    }
    if (router && sim_effective()) {
        sim_steps_write(router, write);
    }
    sim_effect();
    int error = __real_wp_log_submit(store, write);
    if (router && sim_effective() && !router->sync_scheduled) {
        uint64_t delay_us =
            80 + sim_random(400) + router->disk_slow_us + (sim_chance(10) ? sim_random(50000) : 0);
        router->sync_scheduled = true;
        sim_after(delay_us, &router->process, sync_run, router, 0);
    }
    return error;
}

int __real_wp_state_commit(
    struct wp_store *store, struct wp_state_batch *batch, uint32_t shard, uint64_t index, uint64_t term);
int __wrap_wp_state_commit(
    struct wp_store *store, struct wp_state_batch *batch, uint32_t shard, uint64_t index, uint64_t term);
int __wrap_wp_state_commit(
    struct wp_store *store, struct wp_state_batch *batch, uint32_t shard, uint64_t index, uint64_t term)
{
    sim_effect();
    sim_digest_commit(shard, index, term);
    return __real_wp_state_commit(store, batch, shard, index, term);
}

/* A wipe and an installation are several writes: the power may fail after each. */
static void steps_begin(struct sim_router *router)
{
    if (router && sim_chance(sim_faults_active() ? 100 : 0)) {
        router->disk_fails = true;
        wp_sim_fail_step(router->store, 1 + (uint32_t)sim_random(STEPS_MAX));
    }
}

int __real_wp_store_shard_wipe(struct wp_store *store, uint32_t shard, const struct wp_log_hard_state *hard);
int __wrap_wp_store_shard_wipe(struct wp_store *store, uint32_t shard, const struct wp_log_hard_state *hard);
int __wrap_wp_store_shard_wipe(struct wp_store *store, uint32_t shard, const struct wp_log_hard_state *hard)
{
    steps_begin(sim_router_of(sim_current()));
    int error = __real_wp_store_shard_wipe(store, shard, hard);
    wp_sim_fail_step(store, 0);
    return error;
}

int __real_wp_state_install_commit(
    struct wp_state_install **install, uint64_t index, uint64_t term, uint64_t leader_term);
int __wrap_wp_state_install_commit(
    struct wp_state_install **install, uint64_t index, uint64_t term, uint64_t leader_term);
int __wrap_wp_state_install_commit(
    struct wp_state_install **install, uint64_t index, uint64_t term, uint64_t leader_term)
{
    struct sim_router *router = sim_router_of(sim_current());
    steps_begin(router);
    int error = __real_wp_state_install_commit(install, index, term, leader_term);
    if (router) {
        wp_sim_fail_step(router->store, 0);
    }
    return error;
}
