/* See replicas.h. */
#include "tests/sim/replicas.h"

#include <stdio.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "gateway/upstream/lease.h"
#include "proto/address.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/state/machine_inner.h"
#include "router/state/tables/keys.h"
#include "tests/sim/allocations.h"
#include "tests/sim/clocks.h"
#include "tests/sim/cluster.h"
#include "tests/sim/counters.h"
#include "tests/sim/faults.h"
#include "tests/sim/history.h"
#include "tests/sim/holder.h"
#include "tests/sim/operator.h"
#include "tests/sim/ports.h"
#include "tests/sim/leaver.h"
#include "tests/sim/profiles.h"
#include "tests/sim/record.h"
#include "tests/sim/rings.h"
#include "tests/sim/salvage.h"
#include "tests/sim/world.h"
#include "tests/sim/recall.h"
#include "tests/sim/stat.h"
#include "tests/sim/ward.h"

#define APPLIED_MAX 65536u
#define TERMS_MAX 4096u
#define STREAM_SLOTS_MAX 256u
#define BEHIND_MAX 5u /* entries that a replica may lack when nothing happens: cursors, expiry */
#define DEPOSED_US_MAX                                                                                       \
    700000u /* a leader may grant leases after another one is there: 500 ms, and what clocks differ */
#define AHEAD_MS_MAX (SIM_SKEW_MS_MAX + WP_CLOCK_AHEAD_MS_MAX) /* of leader time */
#define LEASE_US_MAX (WP_LEASE_MS * UINT64_C(1000) + 20000)

SIM_CHECK(began_below, "I8-level-below", "a cluster begins below the floor, raises its level and then serves");
SIM_CHECK(began_at_floor, "I8-level-floor", "a cluster serves at the floor, and is upgraded under faults");
SIM_CHECK(began_at_top, "I8-level-top", "a cluster begins at the highest feature level");

/* --- feature levels --- */

static uint32_t lowest_level = WP_FEATURE_LEVEL_MAX;

static void level_note(void)
{
    const struct wp_roster *roster = sim_roster_newest();
    if (roster && roster->version > 0 && roster->feature_level < lowest_level) {
        lowest_level = roster->feature_level;
    }
}

void sim_replicas_levels_count(void)
{
    if (lowest_level < WP_FEATURE_LEVEL_FLOOR) {
        sim_count(&began_below);
    } else if (lowest_level < sim_cluster.last_level) {
        sim_count(&began_at_floor);
    } else if (lowest_level == WP_FEATURE_LEVEL_MAX) {
        sim_count(&began_at_top);
    }
}

/* --- entries --- */

static uint64_t applied[SIM_SHARDS + 1][APPLIED_MAX]; /* hash of the entry; 0: nobody applied it yet */

/* For people who read traces: which messages an entry brings. */
static void entry_explain(uint32_t group, uint64_t index, uint64_t term, struct wp_slice entry)
{
    if (!sim_log_on) {
        return;
    }
    char text[256] = "";
    size_t used = 0;
    for (size_t at = 0; at + WP_UUID_SIZE <= entry.size && used < sizeof text - 16; at++) {
        const struct sim_message *message =
            entry.data[at + 6] >> 4 == 7 ? sim_history_find(entry.data + at) : NULL;
        if (message) {
            used += (size_t)snprintf(text + used, sizeof text - used, " %u", message->place);
        }
    }
    printf("%10.3f %-10s applies entry %llu of group %u, term %llu, %zu bytes, messages:%s\n",
        (double)sim_now_us() / 1000.0, sim_current()->name, (unsigned long long)index, group,
        (unsigned long long)term, entry.size, text);
}

static void applied_note(uint32_t group, uint64_t index, uint64_t term, struct wp_slice entry)
{
    WP_ASSERT(index < APPLIED_MAX);
    if (sim_router_outdated(sim_router_of(sim_current()))) {
        return;
    }
    sim_salvage_applied(group, index);
    uint64_t hash = XXH3_64bits_withSeed(entry.data, entry.size, term) | 1;
    uint64_t *known = &applied[group][index];
    if (*known && *known != hash) {
        sim_breach("I7", "%s applies another entry %llu of group %u than others did",
            sim_current() ? sim_current()->name : "-", (unsigned long long)index, group);
    }
    if (!*known && sim_cluster.epoch == 0) {
        sim_record_entry(group, index, term, entry);
    }
    *known = hash;
    entry_explain(group, index, term, entry);
}

/* The attachment under which each device submitted last, by its place in the map. */
struct epochs {
    uint32_t count, capacity;
    uint64_t rows[STREAM_SLOTS_MAX];
};

static void epochs_note(const struct wp_machine *machine, struct epochs *out)
{
    const struct wp_names *streams = &machine->streams;
    WP_ASSERT(streams->capacity <= STREAM_SLOTS_MAX);
    out->count = streams->count;
    out->capacity = streams->capacity;
    for (uint32_t i = 0; i < streams->capacity; i++) {
        const struct wp_stream *stream = streams->slots[i].object;
        out->rows[i] = stream ? stream->epoch : 0;
    }
}

static void epochs_look(const struct shard *shard, const struct epochs *before)
{
    struct epochs after;
    epochs_note(shard->machine, &after);
    bool moved = after.count != before->count || after.capacity != before->capacity;
    for (uint32_t i = 0; i < after.capacity && !moved; i++) {
        if (after.rows[i] < before->rows[i]) {
            sim_breach("I2", "shard %u takes a message of attachment %llu after one of %llu", shard->number,
                (unsigned long long)after.rows[i], (unsigned long long)before->rows[i]);
        }
    }
}

int __real_wp_shard_apply(void *context, uint64_t index, uint64_t term, struct wp_slice entry, bool ours);
int __wrap_wp_shard_apply(void *context, uint64_t index, uint64_t term, struct wp_slice entry, bool ours);
int __wrap_wp_shard_apply(void *context, uint64_t index, uint64_t term, struct wp_slice entry, bool ours)
{
    const struct shard *shard = context;
    uint64_t before_ms = sim_elapsed_ms(shard->machine, shard->machine->time_ms);
    uint64_t correction = shard->machine->correction.number;
    struct epochs epochs;
    epochs_note(shard->machine, &epochs);
    if (sim_effective()) {
        applied_note(shard->number, index, term, entry);
    }
    sim_clocks_applying(shard->number, entry);
    sim_allocations_applying(shard);
    int error = __real_wp_shard_apply(context, index, term, entry, ours);
    sim_allocations_applied(shard, error);
    uint64_t after_ms = sim_elapsed_ms(shard->machine, shard->machine->time_ms);
    if (after_ms < before_ms) {
        sim_breach("I5", "the time of shard %u goes back by %llu ms", shard->number,
            (unsigned long long)(before_ms - after_ms));
    }
    /* Once clocks are wrong, sim_clocks_applied checks this. */
    if (!sim_clocks_disturbed() && shard->machine->time_ms > sim_wall_ms() + AHEAD_MS_MAX) {
        sim_breach("I5", "the time of shard %u is %llu ms ahead", shard->number,
            (unsigned long long)(shard->machine->time_ms - sim_wall_ms()));
    }
    if (shard->machine->level < WP_FEATURE_LEVEL_FLOOR && shard->machine->mailbox_count > 0) {
        sim_breach("I7", "shard %u is served at level %u", shard->number, shard->machine->level);
    }
    if (shard->machine->level > sim_cluster.level) {
        sim_breach(
            "I7", "shard %u reaches level %u before the upgrade", shard->number, shard->machine->level);
    }
    if (shard->machine->correction.number == correction) { /* Otherwise the table was loaded again. */
        epochs_look(shard, &epochs);
    }
    if (sim_effective() && !error) {
        sim_clocks_applied(shard->machine);
        sim_holder_look(shard->machine, index);
        sim_stat_look(shard->machine);
        sim_ward_look(shard->machine);
        sim_recall_look(shard->machine);
        sim_rings_look(shard->machine, wp_group_leading(shard->group));
    }
    return error;
}

int __real_wp_meta_group_apply(
    void *context, uint64_t index, uint64_t term, struct wp_slice entry, bool ours);
int __wrap_wp_meta_group_apply(
    void *context, uint64_t index, uint64_t term, struct wp_slice entry, bool ours);
int __wrap_wp_meta_group_apply(void *context, uint64_t index, uint64_t term, struct wp_slice entry, bool ours)
{
    if (sim_effective()) {
        applied_note(WP_META_GROUP, index, term, entry);
        level_note();
    }
    sim_allocations_applying(context);
    int error = __real_wp_meta_group_apply(context, index, term, entry, ours);
    sim_allocations_applied(context, error);
    return error;
}

/* --- leaders, and the leases that they grant --- */

static struct {
    uint64_t leaders[TERMS_MAX]; /* raft id that led in a term */
    uint64_t newest_term, newest_us;
    uint64_t granted_us;
} groups[SIM_SHARDS + 1];

void sim_replicas_forget(void)
{
    memset(applied, 0, sizeof applied);
    for (uint32_t group = 0; group <= SIM_SHARDS; group++) {
        memset(groups[group].leaders, 0, sizeof groups[group].leaders);
    }
}

static uint32_t process_of(const struct shard *shard)
{
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        if (sim_cluster.routers[i].reactors[shard->reactor->config.index] == shard->reactor) {
            return i;
        }
    }
    return 0;
}

static void leader_look(const struct shard *shard)
{
    uint64_t term = wp_group_term(shard->group);
    if (!wp_group_leading(shard->group)) {
        return;
    }
    uint64_t *leader = &groups[shard->number].leaders[term % TERMS_MAX];
    if (*leader && *leader != shard->replica) {
        sim_breach("I7", "two leaders of group %u in term %llu", shard->number, (unsigned long long)term);
    }
    if (!*leader) {
        sim_faults_elected(process_of(shard));
    }
    *leader = shard->replica;
    if (term > groups[shard->number].newest_term) {
        groups[shard->number].newest_term = term;
        groups[shard->number].newest_us = sim_now_us();
    }
}

static const struct shard *shard_of_group(const struct wp_group *group)
{
    struct sim_router *router = sim_router_of(sim_current());
    for (uint32_t i = 0; router && !sim_router_outdated(router) && i < SIM_REACTORS; i++) {
        for (struct shard *shard = wp_shard_next(router->reactors[i], NULL); shard;
             shard = wp_shard_next(router->reactors[i], shard)) {
            if (shard->group == group) {
                return shard;
            }
        }
    }
    return NULL;
}

uint64_t __real_wp_group_lease_ms(const struct wp_group *group);
uint64_t __wrap_wp_group_lease_ms(const struct wp_group *group);
uint64_t __wrap_wp_group_lease_ms(const struct wp_group *group)
{
    uint64_t accepted_ms = __real_wp_group_lease_ms(group);
    const struct shard *shard = accepted_ms > 0 ? shard_of_group(group) : NULL;
    if (!shard || wp_clock_boot_ms() >= accepted_ms + 500) {
        return accepted_ms;
    }
    uint64_t newest_us = groups[shard->number].newest_us;
    groups[shard->number].granted_us = sim_now_us();
    if (wp_group_term(group) < groups[shard->number].newest_term &&
        sim_now_us() > newest_us + DEPOSED_US_MAX) {
        sim_breach("I6", "%s grants leases of shard %u, which another router has led for %llu ms",
            sim_current()->name, shard->number, (unsigned long long)(sim_now_us() - newest_us) / 1000);
    }
    return accepted_ms;
}

bool __real_wp_lease_held(const struct wp_leases *leases, uint32_t shard, uint64_t now_ms);
bool __real_wp_leases_granted(struct wp_leases *leases, uint32_t shard, uint64_t stamp_ms, uint64_t now_ms);
bool __wrap_wp_leases_granted(struct wp_leases *leases, uint32_t shard, uint64_t stamp_ms, uint64_t now_ms);
bool __wrap_wp_leases_granted(struct wp_leases *leases, uint32_t shard, uint64_t stamp_ms, uint64_t now_ms)
{
    static uint64_t asked_ms[SIM_GATEWAYS_MAX][SIM_SHARDS + 1]; /* the newest request that was answered */
    bool granted = __real_wp_leases_granted(leases, shard, stamp_ms, now_ms);
    const struct sim_gateway *gateway = sim_gateway_of(sim_current());
    if (gateway && shard <= SIM_SHARDS) {
        uint64_t *newest_ms = &asked_ms[gateway - sim_cluster.gateways][shard];
        *newest_ms = stamp_ms > *newest_ms ? stamp_ms : *newest_ms;
        if (__real_wp_lease_held(leases, shard, *newest_ms + WP_LEASE_MS)) {
            sim_breach("I6", "%s holds a lease of shard %u for longer than %u ms after it asked",
                gateway->process.name, shard, WP_LEASE_MS);
        }
    }
    return granted;
}

bool __wrap_wp_lease_held(const struct wp_leases *leases, uint32_t shard, uint64_t now_ms);
bool __wrap_wp_lease_held(const struct wp_leases *leases, uint32_t shard, uint64_t now_ms)
{
    bool held = __real_wp_lease_held(leases, shard, now_ms);
    if (held && sim_now_us() > groups[shard].granted_us + LEASE_US_MAX) {
        sim_breach("I6", "%s may deliver of shard %u %llu ms after the last lease was granted",
            sim_current() ? sim_current()->name : "-", shard,
            (unsigned long long)(sim_now_us() - groups[shard].granted_us) / 1000);
    }
    return held;
}

/* --- all of them --- */

/* The reactors that are at work, one after the other; NULL at the end. */
static struct wp_reactor *reactor_next(uint32_t *at)
{
    while (*at < sim_cluster.router_count * SIM_REACTORS) {
        const struct sim_router *router = &sim_cluster.routers[*at / SIM_REACTORS];
        struct wp_reactor *reactor = router->reactors[(*at)++ % SIM_REACTORS];
        if (router->process.alive && router->built && reactor && !sim_router_outdated(router)) {
            return reactor;
        }
    }
    return NULL;
}

/* Counters of what may grow, against what was configured. */
static void bounds_look(const struct wp_reactor *reactor)
{
    uint64_t cached = wp_body_cache_bytes(reactor->core->cache);
    if (cached > reactor->config.body_cache_bytes) {
        sim_breach(
            "I10", "the body cache of %s holds %llu bytes", reactor->config.node, (unsigned long long)cached);
    }
}

void sim_replicas_look(void)
{
    uint32_t at = 0;
    for (struct wp_reactor *reactor; (reactor = reactor_next(&at));) {
        bounds_look(reactor);
        for (struct shard *shard = wp_group_next(reactor, NULL); shard;
             shard = wp_group_next(reactor, shard)) {
            leader_look(shard);
        }
    }
}

/* What is kept although everybody has it. */
static const char *left_over(const struct shard *shard)
{
    struct wp_machine_totals totals;
    wp_machine_totals(shard->machine, &totals);
    if (totals.messages + totals.receipts + totals.bodies + totals.outbox_items == 0) {
        return NULL;
    }
    return sim_text("shard %u keeps %llu messages, %llu receipts, %llu bodies, %llu outbox items",
        shard->number, (unsigned long long)totals.messages, (unsigned long long)totals.receipts,
        (unsigned long long)totals.bodies, (unsigned long long)totals.outbox_items);
}

/* One that the cluster wants: a router that was removed may run on, and does not know it. */
static bool is_wanted(const struct shard *shard)
{
    const struct wp_roster *roster = sim_roster_newest();
    const struct wp_member member = {shard->replica, WP_MEMBER_VOTER};
    return roster && wp_roster_wants(roster, shard->number, &member);
}

const char *sim_replicas_unfinished(void)
{
    uint64_t most[SIM_SHARDS + 1] = {0};
    uint32_t at = 0;
    for (struct wp_reactor *reactor; (reactor = reactor_next(&at));) {
        for (struct shard *shard = wp_group_next(reactor, NULL); shard;
             shard = wp_group_next(reactor, shard)) {
            uint64_t index = wp_group_applied_index(shard->group);
            most[shard->number] = index > most[shard->number] ? index : most[shard->number];
        }
    }
    at = 0;
    for (struct wp_reactor *reactor; (reactor = reactor_next(&at));) {
        for (struct shard *shard = wp_group_next(reactor, NULL); shard;
             shard = wp_group_next(reactor, shard)) {
            bool wanted = is_wanted(shard);
            uint64_t index = wp_group_applied_index(shard->group);
            const char *left = wanted && shard->machine ? left_over(shard) : NULL;
            if (wanted && index + BEHIND_MAX < most[shard->number]) {
                return sim_text("%s has applied entry %llu of group %u, others %llu", reactor->config.node,
                    (unsigned long long)index, shard->number, (unsigned long long)most[shard->number]);
            }
            if (wanted && shard->machine && shard->machine->level < sim_cluster.last_level) {
                return sim_text("%s has shard %u at feature level %u", reactor->config.node, shard->number,
                    shard->machine->level);
            }
            if (left) {
                return left;
            }
        }
    }
    return NULL;
}

/* The memory of the machine keeps nothing; neither may its store. */
static void stored_look(const struct wp_reactor *reactor, const struct shard *shard)
{
    struct wp_key from, to;
    wp_key_tag(&from, shard->number, WP_KEY_BODY);
    wp_key_tag(&to, shard->number, WP_KEY_BODY + 1);
    struct wp_state_iter *iter =
        wp_state_iter_create(reactor->config.store, wp_key_slice(&from), wp_key_slice(&to));
    if (wp_state_iter_valid(iter) && !left_over(shard)) {
        sim_breach(
            "I10", "%s stores a body in shard %u that nobody is to get", reactor->config.node, shard->number);
    }
    wp_state_iter_destroy(&iter);
    wp_key_tag(&from, shard->number, WP_KEY_DEFERRED);
    wp_key_tag(&to, shard->number, WP_KEY_DEFERRED + 1);
    iter = wp_state_iter_create(reactor->config.store, wp_key_slice(&from), wp_key_slice(&to));
    if (wp_state_iter_valid(iter) && !left_over(shard)) {
        sim_breach("I10", "%s stores the key parts of a deferred page that has ended in shard %u",
            reactor->config.node, shard->number);
    }
    wp_state_iter_destroy(&iter);
    wp_key_tag(&from, shard->number, WP_KEY_PACK_INDEX);
    wp_key_tag(&to, shard->number, WP_KEY_PACK + 1);
    iter = wp_state_iter_create(reactor->config.store, wp_key_slice(&from), wp_key_slice(&to));
    if (wp_state_iter_valid(iter) && !left_over(shard)) {
        sim_breach("I10", "%s stores a pack without rows in shard %u", reactor->config.node, shard->number);
    }
    wp_state_iter_destroy(&iter);
}

uint64_t sim_replicas_epoch(const char *user, const char *device, uint64_t *ret_index)
{
    uint32_t number = wp_shard_of(sim_cluster.hash_key, SIM_SHARDS, user);
    struct wp_device_view view;
    uint64_t epoch = 0;
    uint32_t at = 0;
    *ret_index = 0;
    for (struct wp_reactor *reactor; (reactor = reactor_next(&at));) {
        struct shard *shard = wp_reactor_shard(reactor, number);
        if (shard && wp_group_applied_index(shard->group) > *ret_index) {
            bool found = wp_machine_device_find(shard->machine, user, device, &view) == WP_OK;
            *ret_index = wp_group_applied_index(shard->group);
            epoch = found ? view.epoch : 0;
        }
    }
    return epoch;
}

void sim_replicas_compare(void)
{
    static struct {
        uint64_t index, hash;
    } known[SIM_SHARDS + 1][SIM_ROUTERS_MAX];
    uint32_t counts[SIM_SHARDS + 1] = {0};
    uint32_t at = 0;
    for (struct wp_reactor *reactor; (reactor = reactor_next(&at));) {
        for (struct shard *shard = wp_shard_next(reactor, NULL); shard;
             shard = wp_shard_next(reactor, shard)) {
            uint32_t number = shard->number;
            uint64_t index = wp_group_applied_index(shard->group), hash;
            stored_look(reactor, shard);
            if (is_wanted(shard)) {
                sim_leaver_check(reactor->config.node, number, shard->machine);
                sim_profiles_check(reactor->config.node, number, shard->machine);
            }
            if (wp_machine_hash(shard->machine, &hash)) {
                continue;
            }
            for (uint32_t i = 0; i < counts[number]; i++) {
                if (known[number][i].index == index && known[number][i].hash != hash) {
                    sim_breach("I7", "%s has another state of shard %u at entry %llu", reactor->config.node,
                        number, (unsigned long long)index);
                }
            }
            known[number][counts[number]].index = index;
            known[number][counts[number]++].hash = hash;
        }
    }
}
