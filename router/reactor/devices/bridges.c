/* Reactor 0 learns of bridges from the gauges of this router's reactors and the reports of other routers. */
#include "router/reactor/devices/bridges.h"

#include "base/metric.h"
#include "proto/bridge.h"
#include "router/reactor/policy.h"
#include "router/reactor/replicas/group_status.h"
#include "router/reactor/replicas/report_table.h"
#include "router/state/reads/listing.h"

#define TICK_MS 1000U

struct bridge_watch {
    uint64_t ticked_ms;
    struct wp_bridges bridges;
};

struct collection {
    const struct shard *shard;
    struct wp_bridges *bridges;
    char ringer[WP_POLICY_VALUE_SIZE];
};

/* The ringer is no sender, and never uses the STAT device that `bridge secrets` may have given it. */
static void device_collect(void *context, const struct wp_bridge_device *device)
{
    const struct collection *collection = context;
    const struct shard *shard = collection->shard;
    bool connected = wp_dispatch_device_attached(shard->dispatch, device->mailbox, device->number);
    const char *unserved = "";
    if ((!connected || !device->is_paired) && strcmp(device->user, collection->ringer) != 0) {
        unserved = device->user;
    }
    wp_bridges_note(collection->bridges, device->bridge, connected, unserved, shard->reactor->mono_ms);
}

void wp_shard_bridges_collect(const struct shard *shard, struct wp_bridges *bridges)
{
    struct collection collection = {.shard = shard, .bridges = bridges};
    wp_policy_text(shard->reactor->roster, WP_POLICY_RINGER, collection.ringer);
    if (strcmp(collection.ringer, WP_POLICY_NOBODY) == 0) {
        memcpy(collection.ringer, WP_BRIDGE_RINGER, sizeof WP_BRIDGE_RINGER);
    }
    wp_machine_bridge_devices_each(shard->machine, device_collect, &collection);
}

void wp_reactor_bridges_take(struct wp_reactor *reactor, const Wp__NodeState *state)
{
    struct bridge_watch *watch = reactor->services[WP_SERVICE_bridges];
    for (size_t i = 0; reactor->config.index == 0 && i < state->n_bridges && i < WP_BRIDGES_MAX; i++) {
        const char *unserved = "";
        if (i < state->n_bridges_unserved && wp_address_valid(state->bridges_unserved[i])) {
            unserved = state->bridges_unserved[i];
        }
        if (wp_address_valid(state->bridges[i])) {
            wp_bridges_note(&watch->bridges, state->bridges[i], state->bridges_connected >> i & 1, unserved,
                reactor->mono_ms);
        }
    }
}

const struct wp_bridges *wp_reactor_bridges(const struct wp_reactor *reactor)
{
    const struct bridge_watch *watch = reactor->services[WP_SERVICE_bridges];
    return &watch->bridges;
}

static enum wp_bridge_coverage coverage_of(const struct wp_reactor *reactor, uint64_t led_here)
{
    uint64_t led = led_here;
    for (uint32_t shard = 1; shard <= reactor->config.shard_count; shard++) {
        const struct group_report *report = wp_group_leader_report(reactor, shard);
        led += report && wp_raft_id_node(report->replica) != reactor->config.self;
    }
    return led < reactor->config.shard_count ? WP_COVERAGE_LED : WP_COVERAGE_ALL;
}

static void bridges_tick(struct wp_reactor *reactor)
{
    const struct wp_reactor_config *config = &reactor->config;
    struct bridge_watch *watch = reactor->services[WP_SERVICE_bridges];
    if (config->index > 0 || !config->reactors || reactor->mono_ms < watch->ticked_ms + TICK_MS) {
        return;
    }
    watch->ticked_ms = reactor->mono_ms;
    uint64_t led_here = 0;
    for (uint32_t i = 0; i < config->reactor_count && config->reactors[i]; i++) {
        struct wp_reactor_gauges gauges;
        wp_reactor_gauges(config->reactors[i], &gauges);
        led_here += gauges.leads;
        for (uint32_t k = 0; k < gauges.bridges.count; k++) {
            const struct wp_bridge_row *row = &gauges.bridges.rows[k];
            wp_bridges_note(&watch->bridges, row->name, row->state == WP_BRIDGE_CONNECTED, row->unserved,
                reactor->mono_ms);
        }
    }
    wp_metric_set(WP_M_BRIDGES_MISSING,
        wp_bridges_tick(&watch->bridges, coverage_of(reactor, led_here), reactor->mono_ms));
}

const struct wp_reactor_service wp_bridges_service = {
    .reactor_bytes = sizeof(struct bridge_watch), .tick = bridges_tick};
