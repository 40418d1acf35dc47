/* The fault `disaster` destroys a majority before the other faults begin. One router of three survives, or
 * two of five. Under load, each of their replicas stops hearing its group at a different moment. The other
 * routers are then destroyed, or restarted empty, and router/recovery/rebuild.h builds the new data
 * directory. The cluster grows back to three copies under the usual faults, and the lost routers return with
 * their old disks.
 *
 * salvage.h says which earlier messages are still owed. Those sent before the recovery may get a second
 * receipt, and I13 and I14 do not cover them. Senders raise their STAT messages again, as the device core
 * does in test_agent_restore. Backups, the journal, vaults and the swap of directories are tested end to end,
 * not here.
 *
 * The founders' numbers in the roster are their indexes plus one. */
#include "tests/sim/disaster.h"

#include "base/assert.h"
#include "base/error.h"
#include "router/reactor/replicas/epoch.h"
#include "router/reactor/router.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/disk.h"
#include "tests/sim/operator.h"
#include "tests/sim/people.h"
#include "tests/sim/ports.h"
#include "tests/sim/replicas.h"
#include "tests/sim/salvage.h"
#include "tests/support/sim_store/sim.h"

#define SECOND_US UINT64_C(1000000)
#define LAG_US (4 * SECOND_US)
#define REFUSAL_US_MAX (30 * SECOND_US)
#define LOOK_US 50000U
#define COPIES 3U

enum fate { LOST, EMPTIED, SURVIVES };

static struct {
    enum fate fates[SIM_ROUTERS_MAX];
    bool had_users[SIM_ROUTERS_MAX]; /* A lost router without any may start again empty. */
    uint32_t first;                  /* The survivor on which recovery runs. */
    uint64_t cut_from_us[SIM_ROUTERS_MAX + 1][SIM_SHARDS + 1]; /* By number and group; 0: never. */
} disaster;

static bool is_cut(uint32_t group, uint64_t replica)
{
    uint32_t number = wp_raft_id_node(replica);
    uint64_t from_us = number <= SIM_ROUTERS_MAX ? disaster.cut_from_us[number][group] : 0;
    return from_us && sim_now_us() >= from_us;
}

bool sim_disaster_drops(uint32_t group, uint64_t from, uint64_t to)
{
    return sim_cluster.epoch == 0 && (is_cut(group, from) || is_cut(group, to));
}

/* One of three survives, or two of five that together have every shard. */
static void fates_draw(void)
{
    const struct wp_roster *roster = sim_roster_newest();
    uint32_t count = sim_cluster.founder_count;
    uint32_t second = 0;
    for (bool covered = false; !covered;) {
        disaster.first = (uint32_t)sim_random(count);
        second = count == COPIES ? disaster.first : (uint32_t)sim_random(count);
        covered = true;
        for (uint32_t shard = 1; shard <= SIM_SHARDS; shard++) {
            covered = covered && (wp_roster_replica(roster, shard, disaster.first + 1) ||
                                     wp_roster_replica(roster, shard, second + 1));
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        disaster.fates[i] = sim_chance(300) ? EMPTIED : LOST;
    }
    disaster.fates[disaster.first] = disaster.fates[second] = SURVIVES;
    for (uint32_t group = 0; group <= SIM_SHARDS; group++) {
        disaster.cut_from_us[disaster.first + 1][group] = sim_now_us() + sim_random(LAG_US + SECOND_US);
        disaster.cut_from_us[second + 1][group] = sim_now_us() + sim_random(LAG_US + SECOND_US);
    }
}

static bool run_for(uint64_t us)
{
    return sim_run_until(sim_now_us() + us);
}

static bool routers_kill(enum fate fate)
{
    for (uint32_t i = 0; i < sim_cluster.founder_count; i++) {
        if (disaster.fates[i] == fate) {
            sim_cluster.routers[i].retired = fate == LOST;
            sim_process_kill(&sim_cluster.routers[i].process, sim_chance(500));
        }
    }
    return run_for(10);
}

static void routers_start(enum fate fate)
{
    for (uint32_t i = 0; i < sim_cluster.founder_count; i++) {
        struct sim_router *router = &sim_cluster.routers[i];
        if (disaster.fates[i] == fate && !router->process.alive && !router->built) {
            if (fate == EMPTIED) {
                sim_disk_free(router);
            }
            sim_router_start(router);
        }
    }
}

static int epoch_begin(struct wp_rebuild *rebuild)
{
    struct wp_roster *roster = wp_roster_copy(wp_meta_roster(rebuild->meta));
    WP_ASSERT(roster);
    for (uint32_t i = 0; i < roster->node_count; i++) {
        roster->nodes[i].lost = disaster.fates[i] == LOST;
    }
    const struct wp_rebuild_order order = {
        .roster = roster, .self = disaster.first + 1, .now_ms = sim_wall_ms(), .actor = "root"};
    int error = wp_rebuild_finish(rebuild, &order);
    wp_roster_release(&roster);
    return error;
}

static bool recover(void)
{
    struct wp_store *sources[SIM_ROUTERS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < sim_cluster.founder_count; i++) {
        if (disaster.fates[i] == SURVIVES) {
            sources[count++] = sim_cluster.routers[i].image;
            sim_salvage_survivor(&sim_cluster.routers[i]);
        } else if (disaster.fates[i] == LOST) {
            disaster.had_users[i] = wp_store_populated(sim_cluster.routers[i].image, SIM_SHARDS);
        }
    }
    struct wp_store *store = wp_sim_create();
    struct wp_rebuild *rebuild = NULL;
    int error = wp_rebuild_create(store, SIM_SHARDS, sim_cluster.hash_key, &rebuild);
    error = error ? error : wp_rebuild_survivors(rebuild, sources, count);
    error = error ? error : wp_rebuild_load(rebuild);
    if (!error) {
        sim_salvage_loaded(rebuild, sources);
        error = epoch_begin(rebuild);
    }
    if (error) {
        sim_breach("I15", "the recovery fails: %s", wp_error_slug(error));
    } else {
        sim_chronicle_all("router-%u recovers from %u survivors", disaster.first + 1, count);
        sim_salvage_finished(rebuild);
        sim_cluster.epoch = rebuild->epoch.number;
        sim_replicas_forget();
        sim_disk_free(&sim_cluster.routers[disaster.first]);
        sim_cluster.routers[disaster.first].image = wp_sim_crash(store, sim_random(UINT64_MAX));
    }
    wp_rebuild_destroy(&rebuild);
    wp_store_close(&store);
    return !error;
}

static void links_look(void *context, uint64_t argument)
{
    for (uint32_t i = 0; i < sim_cluster.founder_count; i++) {
        const struct sim_router *lost = &sim_cluster.routers[i];
        bool runs = disaster.fates[i] == LOST && lost->process.alive && lost->reactors[0];
        bool adopted = disaster.had_users[i] && !sim_router_outdated(lost);
        if (runs && (adopted || wp_router_up(lost->reactors[0], disaster.first + 1, 0)) &&
            !sim_router_outdated(&sim_cluster.routers[disaster.first])) {
            sim_breach("I17", "%s was lost, and is let into the new epoch", lost->process.name);
        }
    }
    sim_after(LOOK_US, NULL, links_look, context, argument);
}

static void return_early(void *context, uint64_t argument)
{
    (void)argument;
    sim_router_start(context);
}

bool sim_disaster_run(void)
{
    if (!run_for(SECOND_US)) { /* The survivors get the users and teams. */
        return false;
    }
    fates_draw();
    sim_people_away(LAG_US);
    if (!run_for(LAG_US) || !routers_kill(LOST) || !routers_kill(EMPTIED)) {
        return false;
    }
    routers_start(EMPTIED);
    if (!run_for(sim_random(sim_chance(200) ? 12 * SECOND_US : SECOND_US)) || !routers_kill(SURVIVES) ||
        !recover()) {
        return false;
    }
    routers_start(SURVIVES);
    uint32_t remaining = sim_cluster.founder_count;
    for (uint32_t i = 0; i < sim_cluster.founder_count; i++) {
        if (disaster.fates[i] == LOST && --remaining < COPIES) {
            sim_operator_add();
        }
    }
    /* One alone has no majority, so it cannot serve a gateway that has not met the new epoch yet. */
    uint32_t early = (uint32_t)sim_random(COPIES);
    if (sim_cluster.founder_count == COPIES && disaster.fates[early] == LOST) {
        sim_after(sim_random(SECOND_US), NULL, return_early, &sim_cluster.routers[early], 0);
    }
    links_look(NULL, 0);
    return true;
}

/* A lost router accepts only the keys that it knew, and is called only while the roster has its row. */
static const struct sim_router *not_refused(void)
{
    const struct wp_roster *roster = sim_roster_newest();
    const struct sim_router *found = NULL;
    bool known_key = false;
    for (uint32_t i = 0; i < sim_cluster.founder_count; i++) {
        const struct sim_router *router = &sim_cluster.routers[i];
        known_key = known_key || !router->retired;
        if (disaster.fates[i] == LOST && !router->refused && sim_router_outdated(router) &&
            wp_roster_node(roster, i + 1)) {
            found = router;
        }
    }
    return known_key ? found : NULL;
}

void sim_disaster_return(void)
{
    uint64_t end_us = sim_now_us() + REFUSAL_US_MAX;
    do {
        routers_start(LOST);
    } while (run_for(SECOND_US) && not_refused() && sim_now_us() < end_us);
    const struct sim_router *running = not_refused();
    if (running) {
        sim_breach("I17", "%s was lost, and keeps running on its old disk", running->process.name);
    }
}

static struct wp_store *backup;

void sim_backup_make(void)
{
    wp_store_close(&backup);
    backup = wp_sim_crash(sim_cluster.routers[0].store, sim_random(UINT64_MAX));
}

void sim_backup_restore(void)
{
    struct sim_router *router = &sim_cluster.routers[0];
    WP_ASSERT(sim_cluster.router_count == 1);
    disaster.fates[0] = SURVIVES;
    if (!routers_kill(SURVIVES)) {
        return;
    }
    if (backup) {
        sim_disk_free(router);
        router->image = backup;
        backup = NULL;
    }
    if (run_for(2 * SECOND_US) && recover()) {
        routers_start(SURVIVES);
        run_for(20 * SECOND_US);
    }
}
