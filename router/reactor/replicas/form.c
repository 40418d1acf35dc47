/* See reactor_form.h for why. */
#include "router/reactor/replicas/form.h"

#include <stdio.h>

#include "base/error.h"
#include "base/log.h"
#include "router/reactor/replicas/group_status.h"
#include "router/reactor/replicas/report_table.h"

#define FOUNDING_INDEX 1u
#define TELL_MS 10000u

static void fact_name(uint32_t group, char name[24])
{
    snprintf(name, 24, "founder-%u", group);
}

int wp_form_accept(struct wp_store *store, uint32_t group)
{
    char name[24];
    fact_name(group, name);
    return wp_store_fact_set(store, name, wp_slice("1", 1));
}

static void call_fact_name(uint32_t group, char name[24])
{
    snprintf(name, 24, "called-%u", group);
}

int wp_form_call_note(struct wp_store *store, uint32_t group, uint64_t replica)
{
    char name[24];
    uint8_t id[sizeof replica];
    call_fact_name(group, name);
    wp_put_u64le(id, replica);
    return wp_store_fact_set(store, name, wp_slice(id, sizeof id));
}

static bool was_called(const struct shard *shard)
{
    struct wp_buffer id = WP_BUFFER_INIT;
    char name[24];
    call_fact_name(shard->number, name);
    bool called = wp_store_fact_get(shard->reactor->config.store, name, &id) == WP_OK &&
                  id.size == sizeof shard->replica && wp_get_u64le(id.data) == shard->replica;
    wp_buffer_free(&id);
    return called;
}

/* Whether the cluster knows this directory, and that the replica is of it: after a disk was lost the roster
 * names the new directory, while a replica from before waits for its successor. */
static bool roster_names(const struct shard *shard)
{
    const struct wp_reactor *reactor = shard->reactor;
    const struct wp_roster_node *self = wp_roster_node(reactor->roster, reactor->config.self);
    return reactor->roster->version > 0 && self && self->directory_id == reactor->config.directory_id &&
           wp_roster_counts(reactor->roster, shard->replica);
}

void wp_form_bar(struct shard *shard)
{
    struct wp_reactor *reactor = shard->reactor;
    struct wp_membership founders;
    struct wp_buffer value = WP_BUFFER_INIT;
    char name[24];
    fact_name(shard->number, name);
    wp_roster_membership(reactor->roster, shard->number, &founders);
    shard->barred = (founders.count > 1 || reactor->config.epoch.number > 0) && !roster_names(shard) &&
                    wp_store_fact_get(reactor->config.store, name, &value) != WP_OK && !was_called(shard);
    wp_buffer_free(&value);
    wp_group_bar(shard->group, shard->barred);
}

static void accept_as_founder(struct shard *shard, const char *why)
{
    int error = wp_form_accept(shard->reactor->config.store, shard->number);
    if (error) {
        wp_reactor_fail(shard->reactor, error, "noting that a group accepted this data directory");
        return;
    }
    shard->barred = false;
    wp_group_bar(shard->group, false);
    wp_log(WP_LOG_DEBUG, "founder_accepted", "shard=%u because=%s", shard->number, why);
}

/* A member of the group that has not said that it holds nothing; 0 = all have. */
static uint32_t member_holding(const struct shard *shard)
{
    const struct wp_membership *membership = wp_replica_membership(wp_group_replica(shard->group));
    for (uint32_t i = 0; i < membership->count; i++) {
        uint32_t node = wp_raft_id_node(membership->members[i].id);
        const struct group_report *report =
            wp_report_of_group(shard->reactor, node, shard->number, WP_REPORT_FRESH_MS);
        if (node != shard->reactor->config.self && !(report && report->last_index <= FOUNDING_INDEX)) {
            return node;
        }
    }
    return 0;
}

/* The last index of a node's replica; 0 if it has none or did not report. */
static uint64_t last_index_of(struct wp_reactor *reactor, uint32_t node, uint32_t group)
{
    const struct shard *own = node == reactor->config.self ? wp_reactor_group_of(reactor, group) : NULL;
    const struct group_report *report = wp_report_of_group(reactor, node, group, WP_REPORT_FRESH_MS);
    return own ? wp_replica_last_index(wp_group_replica(own->group)) : report ? report->last_index : 0;
}

bool wp_form_pending(struct wp_reactor *reactor)
{
    bool pending = reactor->roster->version == 0;
    for (uint32_t i = 0; pending && i < reactor->roster->node_count; i++) {
        pending = last_index_of(reactor, reactor->roster->nodes[i].number, WP_META_GROUP) <= FOUNDING_INDEX;
    }
    return pending;
}

bool wp_form_empty(struct wp_reactor *reactor, const struct wp_roster_node *node)
{
    const struct wp_roster *roster = reactor->roster;
    bool self = node->number == reactor->config.self;
    if (self && roster->version == 0) {
        return last_index_of(reactor, node->number, WP_META_GROUP) <= FOUNDING_INDEX;
    }
    /* Where a group has a leader, an empty replica is only behind. So is one on the only directory that the
     * roster has ever known of its node. */
    for (uint32_t group = 0; group <= roster->shard_count; group++) {
        bool told = node->forgotten > 0 ? self || wp_report_of(reactor, node->number)
                                        : group == WP_META_GROUP && node->directory_id == 0 &&
                                              wp_report_of_group(reactor, node->number, group, WP_REPORT_FRESH_MS);
        struct wp_plan_group led;
        wp_reactor_plan_group(reactor, group, &led);
        if (told && !led.known && wp_roster_replica(roster, group, node->number) &&
            last_index_of(reactor, node->number, group) <= FOUNDING_INDEX) {
            return true;
        }
    }
    return false;
}

static void waiting_tell(struct wp_reactor *reactor, uint32_t waits_for)
{
    uint64_t *told_ms = reactor->services[WP_SERVICE_form];
    bool first = *told_ms == 0;
    if (!first && reactor->mono_ms < *told_ms + TELL_MS) {
        return;
    }
    *told_ms = reactor->mono_ms;
    const struct wp_roster_node *node = wp_roster_node(reactor->roster, waits_for);
    if (!first) { /* a cluster that forms needs no such line */
        wp_log(WP_LOG_WARN, "forming_waits",
            "for=%s reactor=%u hint=\"a new cluster forms when every router of cluster.routers is there; a "
            "router whose "
            "disk was emptied waits until the others rebuild it\"",
            node ? node->name : "-", reactor->config.index);
    }
}

static void wp_form_tick(struct wp_reactor *reactor)
{
    uint32_t waits_for = 0;
    for (struct shard *shard = wp_group_next(reactor, NULL); shard && !reactor->failed;
         shard = wp_group_next(reactor, shard)) {
        uint32_t holds = shard->barred ? member_holding(shard) : 0;
        if (shard->barred && roster_names(shard)) {
            accept_as_founder(shard, "the-roster-names-it");
        } else if (shard->barred && holds == 0 && reactor->config.epoch.number == 0) {
            accept_as_founder(shard, "nobody-holds-anything");
        } else {
            waits_for = holds ? holds : waits_for;
        }
    }
    if (waits_for) {
        waiting_tell(reactor, waits_for);
    }
}

const struct wp_reactor_service wp_form_service = {.reactor_bytes = sizeof(uint64_t), .tick = wp_form_tick};
