/* See cluster.h. */
#include "tests/sim/cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

#include "base/assert.h"
#include "base/error.h"
#include "cluster/meta/self.h"
#include "router/reactor/policy.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/allow.h"
#include "router/reactor/replicas/epoch.h"
#include "router/reactor/replicas/report.h"
#include "router/reactor/replicas/report_table.h"
#include "router/reactor/replicas/roster_form.h"
#include "router/state/command.h"
#include "tests/sim/chronicle.h"
#include "tests/sim/disk.h"
#include "tests/sim/fairness.h"
#include "tests/sim/net.h"
#include "tests/sim/operator.h"
#include "tests/sim/phones/vault.h"
#include "tests/sim/push.h"
#include "tests/sim/replay.h"
#include "tests/sim/rings.h"
#include "tests/sim/stat.h"
#include "tests/sim/uv.h"
#include "tests/sim/ward.h"
#include "tests/sim/zap.h"
#include "tests/support/sim_store/sim.h"

#define CLUSTER_ID SIM_CLUSTER_ID

struct sim_cluster sim_cluster;

struct sim_router *sim_router_of(const struct sim_process *process)
{
    return process && process->index < sim_cluster.router_count ? &sim_cluster.routers[process->index] : NULL;
}

bool sim_router_outdated(const struct sim_router *router)
{
    return router && router->epoch.number < sim_cluster.epoch;
}

struct sim_gateway *sim_gateway_of(const struct sim_process *process)
{
    bool gateway = process && process->index >= SIM_ROUTERS_MAX;
    return gateway ? &sim_cluster.gateways[process->index - SIM_ROUTERS_MAX] : NULL;
}

static void keys_make(struct wp_keypair *keys)
{
    uint8_t raw[32];
    sim_random_bytes(raw, sizeof raw);
    zmq_z85_encode(keys->public_text, raw, sizeof raw);
}

/* --- configuration --- */

void sim_router_endpoint(const struct sim_router *router, uint32_t reactor, char out[64])
{
    snprintf(out, 64, "tcp://10.0.0.%u:%u", router->process.index + 1, 7400 + reactor);
}

static struct wp_config_peer router_row(struct sim_router *router, char endpoint[64])
{
    sim_router_endpoint(router, 0, endpoint);
    return (struct wp_config_peer){.node = router->process.name,
        .endpoint = endpoint,
        .key = router->keys.public_text,
        .reactors = SIM_REACTORS};
}

static struct wp_roster *roster_form(struct sim_router *router, uint32_t *ret_self)
{
    static char endpoints[SIM_ROUTERS_MAX][64];
    static char role_gateway[] = "gateway";
    struct wp_config_peer rows[SIM_ROUTERS_MAX] = {0};
    struct wp_config_peer allow[SIM_GATEWAYS_MAX] = {0};
    for (uint32_t i = 0; i < sim_cluster.founder_count; i++) {
        rows[i] = router_row(&sim_cluster.routers[i], endpoints[i]);
    }
    for (uint32_t i = 0; i < sim_cluster.gateway_count; i++) {
        allow[i] = (struct wp_config_peer){.node = sim_cluster.gateways[i].process.name,
            .role = role_gateway,
            .key = sim_cluster.gateways[i].keys.public_text};
    }
    const struct wp_router_config config = {.node = router->process.name,
        .cluster = {.shards = SIM_SHARDS,
            .replication = sim_cluster.founder_count >= 3 ? 3 : 1,
            .routers = rows,
            .router_count = sim_cluster.founder_count,
            .plain_integrations = true},
        .reactors = SIM_REACTORS,
        .fabric = {.allow = allow, .allow_count = sim_cluster.gateway_count},
        .limits = {.mailbox_messages_max = sim_cluster.mailbox_messages_max,
            .mailbox_bytes_max = 64u << 20,
            .body_bytes_max = 1u << 20,
            .ttl_default_s = 604800,
            .ttl_max_s = 2592000,
            .seen_ids_max = 100000}};
    struct wp_roster *roster;
    char text[256];
    int error = wp_roster_form(&config, router->keys.public_text, &roster, ret_self, text, sizeof text);
    WP_ASSERT(error == WP_OK);
    const struct wp_roster *newest = sim_roster_newest();
    if (!(newest && newest->version > 0)) { /* Later starts propose the highest level. */
        roster->feature_level = sim_cluster.first_level;
    }
    wp_policy_put(roster, WP_POLICY_INTEGRATIONS_TO_TEAMS, sim_cluster.plain_to_teams ? "plain" : "sealed");
    if (!sim_cluster.has_real_phones) {
        wp_policy_put(roster, WP_POLICY_STAT_DEADLINE_S, SIM_STAT_DEADLINE_S);
        wp_policy_put(roster, WP_POLICY_URGENT_DEADLINE_S, SIM_URGENT_DEADLINE_S);
    }
    if (!sim_cluster.urgent_climbs) {
        wp_policy_put(roster, WP_POLICY_URGENT_CLIMBS, "off");
    }
    if (sim_cluster.reroutes_unopened) {
        wp_policy_put(roster, WP_POLICY_REROUTE_UNOPENED, "all");
    }
    if (sim_replay_present()) {
        wp_policy_put(roster, WP_POLICY_HISTORY_HOURS, "72");
        wp_policy_put(roster, WP_POLICY_SHIFT_HOURS, "12");
    }
    if (sim_rings_present()) {
        wp_policy_put(roster, WP_POLICY_RINGER, SIM_RINGS_RINGER);
    }
    if (sim_cluster.has_last_resort) { /* Without a ward, its shard refuses. */
        wp_policy_put(roster, WP_POLICY_DEFAULT_COVER, SIM_WARD_DESK);
    }
    return roster;
}

/* --- a router --- */

static void on_fatal(void *context, int error, const char *text)
{
    struct sim_router *router = context;
    if (!sim_disk_expects(router, error) && sim_effective()) {
        sim_breach("I7", "%s ended with %s: %s", router->process.name, wp_error_slug(error), text);
    }
    sim_chronicle_all("%s ends with %s: %s", router->process.name, wp_error_slug(error), text);
    sim_process_kill(&router->process, false);
}

static void on_superseded(void *context, const struct wp_fabric_epoch *newer)
{
    struct sim_router *router = context;
    (void)wp_epoch_save(router->store, WP_FACT_SUPERSEDED, newer);
    sim_process_kill(&router->process, false);
}

/* The steps of wp_data_directory_epoch, on a simulated disk. */
static int epoch_load(struct sim_router *router)
{
    struct wp_fabric_epoch newer;
    int error = wp_epoch_load(router->store, WP_FACT_EPOCH, &router->epoch);
    error = error ? error : wp_epoch_load(router->store, WP_FACT_SUPERSEDED, &newer);
    if (error || newer.number <= router->epoch.number) {
        return error;
    }
    enum wp_epoch_fate fate = wp_epoch_fate(router->store, SIM_SHARDS, &newer);
    if (fate == WP_EPOCH_REFUSED) {
        if (!router->retired) {
            sim_breach("I17", "%s is refused, and was not lost", router->process.name);
        }
        router->refused = true;
        return WP_E_DENIED;
    }
    if (fate == WP_EPOCH_EMPTY) {
        wp_store_close(&router->store);
        sim_disk_open(router);
    }
    router->epoch = newer;
    return wp_epoch_save(router->store, WP_FACT_EPOCH, &newer);
}

/* The roster that this disk has, if any, rules over the list. WP_E_DENIED: this router was removed. */
static int roster_load(struct sim_router *router)
{
    struct wp_meta *meta;
    int error = wp_meta_create(router->store, SIM_SHARDS, &meta);
    if (error) {
        return error;
    }
    const struct wp_roster *found = wp_meta_roster(meta);
    if (found) {
        wp_roster_release(&router->roster);
        router->roster = wp_roster_retain(found);
    }
    wp_meta_destroy(&meta);
    return wp_self_find(router->store, router->roster, router->keys.public_text, &router->self);
}

static int reactors_create(struct sim_router *router)
{
    uint64_t start_id;
    sim_random_bytes(&start_id, sizeof start_id);
    for (uint32_t i = 0; i < SIM_REACTORS; i++) {
        sim_router_endpoint(router, i, router->listen[i]);
        struct wp_reactor_config config = {.index = i,
            .reactor_count = SIM_REACTORS,
            .shard_count = SIM_SHARDS,
            .node = router->process.name,
            .listen = router->listen[i],
            .self = router->self,
            .roster = router->roster,
            .cluster_id = CLUSTER_ID,
            .incarnation = wp_store_boot(router->store),
            .directory_id = wp_store_directory_id(router->store),
            .start_id = start_id,
            .store = router->store,
            .vault = sim_cluster.has_real_phones ? sim_vault(router->process.index) : NULL,
            .zmq_context = router->zap,
            .zap = router->zap,
            .keys = &router->keys,
            .delivery_timeout_ms = sim_cluster.delivery_timeout_ms,
            .body_cache_bytes = 1u << 20,
            .log_keep_bytes = 16384,
            .reactors = router->reactors,
            .context = router,
            .epoch = router->epoch,
            .superseded = on_superseded,
            .fatal = on_fatal};
        memcpy(config.hash_key, sim_cluster.hash_key, sizeof config.hash_key);
        memcpy(config.secret_key, sim_cluster.secret_key, sizeof config.secret_key);
        char text[512];
        int error = wp_reactor_create(&config, &router->reactors[i], text, sizeof text);
        if (error) {
            sim_chronicle_all("cannot start: %s", text);
            return error;
        }
    }
    return WP_OK;
}

/* The log is drained first, as at the end of the real program: a completion must not find its reactor gone.
 */
static void reactors_destroy(struct sim_router *router)
{
    (void)wp_sim_sync(router->store, 0);
    for (uint32_t i = 0; i < SIM_REACTORS; i++) {
        if (router->reactors[i]) {
            router->reactors[i]->closing =
                true; /* what other threads still bring is only freed, as after a stop */
        }
        wp_reactor_destroy(&router->reactors[i]);
    }
}

static void on_store_failure(void *context, int error, const char *text)
{
    on_fatal(context, error, text);
}

static int router_build(struct sim_router *router)
{
    int error = epoch_load(router);
    wp_store_on_failure(router->store, on_store_failure, router);
    router->roster = roster_form(router, &router->self);
    router->zap = sim_zap_create(router->keys.public_text);
    router->built = true;
    error = error ? error : roster_load(router);
    if (error) {
        return error;
    }
    for (uint32_t i = 0; i < sim_cluster.gateway_count; i++) {
        wp_zap_allow(router->zap, sim_cluster.gateways[i].keys.public_text,
            sim_cluster.gateways[i].process.name, WP__ROLE__ROLE_GATEWAY);
    }
    wp_allow_roster(router->zap, NULL, router->roster, router->self);
    return reactors_create(router);
}

static void router_take_apart(struct sim_router *router)
{
    if (!router->built) {
        return;
    }
    router->built = false;
    reactors_destroy(router);
    wp_zap_destroy(&router->zap);
    wp_roster_release(&router->roster);
    wp_store_close(&router->store);
}

static void router_run(void *context, uint64_t argument)
{
    struct sim_router *router = context;
    (void)argument;
    sim_disk_open(router);
    int error = router_build(router);
    if (error == WP_E_DENIED) {
        router->retired = true;
        sim_process_kill(&router->process, false);
        return;
    }
    if (error) { /* the directory is set aside, the others rebuild this router */
        if (!sim_disk_expects(router, error)) {
            sim_breach("I7", "%s cannot start: %s", router->process.name, wp_error_slug(error));
        }
        router->disk_damaged = true;
        sim_process_kill(&router->process, false);
        return;
    }
    sim_chronicle_all(
        "%s starts, boot=%llu", router->process.name, (unsigned long long)wp_store_boot(router->store));
    for (uint32_t i = 0; i < SIM_REACTORS; i++) {
        wp_reactor_begin(router->reactors[i]);
    }
}

static void process_begin(struct sim_process *process)
{
    WP_ASSERT(!process->alive);
    process->alive = true;
    process->life++;
    process->paused_until_us = 0;
    process->effects_left = 0;
}

void sim_clock_right(struct sim_router *router)
{
    if (router->process.skew_ms > SIM_SKEW_MS_MAX) {
        router->process.skew_ms = 0;
        sim_cluster.jump_remembered_us = sim_now_us() + (WP_REPORT_FRESH_MS + WP_REPORT_MS) * UINT64_C(1000);
    }
}

void sim_router_start(struct sim_router *router)
{
    sim_clock_right(router);
    WP_ASSERT(!router->built);
    process_begin(&router->process);
    sim_after(0, &router->process, router_run, router, 0);
}

/* --- a gateway --- */

static void gateway_run(void *context, uint64_t argument)
{
    struct sim_gateway *gateway = context;
    static char endpoints[SIM_ROUTERS_MAX][64];
    static struct wp_config_peer rows[SIM_ROUTERS_MAX];
    uint32_t row_count = 0;
    (void)argument;
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        struct sim_router *router = &sim_cluster.routers[i];
        if (!router->retired) {
            rows[row_count++] = router_row(router, endpoints[i]);
        }
    }
    uv_loop_init(&gateway->loop);
    struct wp_gateway_setup setup = {.policy = {.receive_maximum = 16,
                                         .window = 16,
                                         .body_bytes_max = 1u << 20,
                                         .packet_bytes_max = (1u << 20) + 65536,
                                         .connect_timeout_ms = 10000},
        .routing = {.fabric = {.loop = &gateway->loop,
                        .node = gateway->process.name,
                        .role = WP__ROLE__ROLE_GATEWAY,
                        .cluster_id = CLUSTER_ID,
                        .incarnation = UINT64_C(1700000000000) + sim_now_us() / 1000,
                        .window_bytes = sim_fairness_window_bytes(),
                        .keys = &gateway->keys},
            .routers = rows,
            .router_count = row_count},
        .push = sim_cluster.push,
        .context = gateway,
        .output = sim_edge_output,
        .resume = sim_edge_resume};
    int error = wp_gateway_create(&setup, &gateway->gateway);
    WP_ASSERT(error == WP_OK);
    gateway->built = true;
    sim_trace("start");
}

void sim_gateway_start(struct sim_gateway *gateway)
{
    WP_ASSERT(!gateway->built);
    process_begin(&gateway->process);
    sim_after(0, &gateway->process, gateway_run, gateway, 0);
}

static void gateway_take_apart(struct sim_gateway *gateway)
{
    if (gateway->built) {
        gateway->built = false;
        sim_edge_gone(gateway);
        wp_gateway_destroy(&gateway->gateway);
        uv_run(&gateway->loop, UV_RUN_DEFAULT);
    }
}

/* --- ends --- */

/* Outside of everything that the process may still be doing. */
static void bury(void *context, uint64_t argument)
{
    struct sim_process *process = context;
    (void)argument;
    if (sim_router_of(process)) {
        router_take_apart(sim_router_of(process));
    } else {
        gateway_take_apart(sim_gateway_of(process));
    }
}

void sim_process_kill(struct sim_process *process, bool silent)
{
    struct sim_router *router = sim_router_of(process);
    if (!process->alive) {
        return;
    }
    sim_chronicle_all("%s dies%s", process->name, silent ? " silently" : "");
    process->alive = false;
    sim_net_gone(process, silent);
    if (router && router->store) {
        sim_disk_crash(router);
    }
    sim_after(1, NULL, bury, process, 0);
}

static void on_died(struct sim_process *process)
{
    sim_process_kill(process, sim_chance(300));
}

static void machine_make(struct sim_process *process, const char *kind, uint32_t number, uint32_t index)
{
    snprintf(process->name, sizeof process->name, "%s-%u", kind, number);
    process->index = index;
    process->boot_us = sim_random(UINT64_C(1) << 40);
    process->drift_ppm = (int64_t)sim_random(401) - 200;
}

struct sim_router *sim_router_add(void)
{
    if (sim_cluster.router_count == SIM_ROUTERS_MAX) {
        return NULL;
    }
    struct sim_router *router = &sim_cluster.routers[sim_cluster.router_count];
    sim_cluster.router_count++;
    machine_make(&router->process, "router", sim_cluster.router_count, sim_cluster.router_count - 1);
    keys_make(&router->keys);
    return router;
}

void sim_cluster_create(uint32_t routers, uint32_t gateways)
{
    memset(&sim_cluster, 0, sizeof sim_cluster);
    sim_cluster.founder_count = routers;
    sim_cluster.gateway_count = gateways;
    sim_cluster.mailbox_messages_max = sim_chance(200) ? 60 : SIM_MAILBOX_ROOMY;
    sim_cluster.has_last_resort = true;
    sim_cluster.push.send = sim_push_send;
    sim_cluster.plain_to_teams = sim_chance(500);
    sim_cluster.delivery_timeout_ms = sim_chance(200) ? 1500 : 30000;
    sim_random_bytes(sim_cluster.hash_key, sizeof sim_cluster.hash_key);
    sim_cluster.urgent_climbs = sim_cluster.hash_key[0] % 4 != 0;
    sim_random_bytes(sim_cluster.secret_key, sizeof sim_cluster.secret_key);
    sim_died = on_died;
    for (uint32_t i = 0; i < routers; i++) {
        sim_router_add();
    }
    for (uint32_t i = 0; i < gateways; i++) {
        struct sim_gateway *gateway = &sim_cluster.gateways[i];
        machine_make(&gateway->process, "gateway", i + 1, SIM_ROUTERS_MAX + i);
        keys_make(&gateway->keys);
    }
}

void sim_cluster_destroy(void)
{
    for (uint32_t i = 0; i < sim_cluster.gateway_count; i++) {
        sim_cluster.gateways[i].process.alive = false;
        gateway_take_apart(&sim_cluster.gateways[i]);
    }
    for (uint32_t i = 0; i < sim_cluster.router_count; i++) {
        struct sim_router *router = &sim_cluster.routers[i];
        router->process.alive = false;
        router_take_apart(router);
        sim_disk_free(router);
    }
}
