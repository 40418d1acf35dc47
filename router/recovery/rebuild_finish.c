/* Turns the gathered state into a new epoch. */
#include <sys/param.h>

#include "base/error.h"
#include "base/try.h"
#include "cluster/raft/group.h"
#include "proto/alias.h"
#include "router/reactor/replicas/epoch.h"
#include "router/recovery/rebuild.h"
#include "router/state/paging/paging.h"
#include "router/state/tables/keys.h"

#define EPOCH_LEVEL 2u
#define GENERATION_JUMP 100u
#define GENERATION_MAX 0xFFFFu
#define COUNTER_JUMP 1000u

/* A term or roster version above those of the lost entries. It follows the epoch, and so the clock, because
 * the same backup may be restored twice. */
static uint64_t counter_advance(const struct wp_rebuild *rebuild, uint64_t counter)
{
    return MAX(counter + COUNTER_JUMP, rebuild->epoch.number * 10);
}

/* Every shard is on this router, and in turn on as many of the others as it needs. */
static void shards_place(struct wp_roster *roster, uint32_t self)
{
    uint32_t next = 0;
    for (uint32_t shard = 1; shard <= roster->shard_count; shard++) {
        bool chosen[WP_ROSTER_NODES_MAX] = {false};
        for (uint32_t tried = 0, copies = 1; tried < roster->node_count && copies < roster->replication;
            tried++) {
            chosen[next] = roster->nodes[next].state == WP_NODE_ACTIVE && roster->nodes[next].number != self;
            copies += chosen[next];
            next = (next + 1) % roster->node_count;
        }
        struct wp_roster_wanted *wanted = &roster->wanted[shard];
        *wanted = (struct wp_roster_wanted){0};
        for (uint32_t i = 0; i < roster->node_count; i++) {
            if (chosen[i] || roster->nodes[i].number == self) {
                wanted->ids[wanted->count++] = roster->nodes[i].meta_replica;
            }
        }
    }
}

[[nodiscard]] static int roster_renew(struct wp_rebuild *rebuild, const struct wp_rebuild_order *order)
{
    struct wp_roster *roster = wp_roster_copy(order->roster);
    if (!roster) {
        return WP_E_NOMEM;
    }
    int error = WP_OK;
    for (uint32_t i = 0; i < roster->node_count; i++) {
        struct wp_roster_node *node = &roster->nodes[i];
        bool self = node->number == order->self;
        node->generation += GENERATION_JUMP;
        error = node->generation >= GENERATION_MAX ? WP_E_FULL : error;
        node->counts_from = node->generation;
        node->meta_replica = WP_RAFT_ID(node->number, node->generation);
        node->directory_id = self ? wp_store_directory_id(rebuild->store) : 0;
        node->boot = node->start_id = 0;
        node->forgotten = node->replaced_by = 0;
        node->replacing = false;
        node->state = self ? WP_NODE_ACTIVE : node->lost ? WP_NODE_REMOVED : node->state;
    }
    roster->version = counter_advance(rebuild, roster->version);
    roster->feature_level = MAX(roster->feature_level, EPOCH_LEVEL);
    wp_roster_place_meta(roster);
    if (roster->wanted[WP_META_GROUP].count == 1) { /* A sole voter cannot move to another router. */
        roster->wanted[WP_META_GROUP].ids[0] = wp_roster_node(roster, order->self)->meta_replica;
    }
    shards_place(roster, order->self);
    error = error ? error : wp_meta_replace(rebuild->meta, roster);
    wp_roster_release(&roster);
    return error;
}

/* A journal can take the shards to a level that the backup's roster had not reached. */
[[nodiscard]] static int level_follow(struct wp_rebuild *rebuild)
{
    struct wp_roster *roster = wp_roster_copy(wp_meta_roster(rebuild->meta));
    if (!roster) {
        return WP_E_NOMEM;
    }
    uint32_t before = roster->feature_level;
    for (uint32_t shard = 1; shard <= roster->shard_count; shard++) {
        roster->feature_level = MAX(roster->feature_level, wp_machine_level(rebuild->groups[shard].machine));
    }
    int error = roster->feature_level > before ? wp_meta_replace(rebuild->meta, roster) : WP_OK;
    wp_roster_release(&roster);
    return error;
}

struct shard_edit {
    struct wp_rebuild *rebuild;
    struct wp_rebuild_group *group;
    struct wp_machine_epoch epoch;
    const char *actor;
};

[[nodiscard]] static int shard_begin(struct wp_machine *machine, void *context)
{
    const struct shard_edit *edit = context;
    for (uint32_t shard = 1; shard <= edit->rebuild->limits.shard_count; shard++) {
        const struct wp_machine *other = edit->rebuild->groups[shard].machine;
        edit->group->skipped += other == machine ? 0 : wp_machine_outbox_agree(machine, other);
    }
    const struct wp_machine_limits *limits = &edit->rebuild->limits;
    uint32_t owner = wp_shard_of(limits->hash_key, limits->shard_count, WP_ALIAS_FALLBACK);
    WP_TRY(wp_machine_fallback_agree(machine, edit->rebuild->groups[owner].machine));
    return wp_machine_epoch_begin(machine, &edit->epoch, edit->actor);
}

/* Links and one-time keys may have been used in the lost entries. Streams may name attach epochs that their
 * devices' shards have lost. */
static bool row_void(uint32_t group, struct wp_slice key)
{
    uint8_t tag = key.data[sizeof group];
    return group != WP_META_GROUP && (tag == WP_KEY_GRANT || tag == WP_KEY_ONE_TIME || tag == WP_KEY_STREAM);
}

/* Installs the group's own rows as a snapshot, which leaves it with an empty log in a new term. */
[[nodiscard]] static int group_seal(struct wp_rebuild *rebuild, uint32_t group, uint64_t replica)
{
    uint64_t index = 0, term = 0;
    struct wp_state_install *install = NULL;
    const struct wp_membership alone = {1, {{replica, WP_MEMBER_VOTER}}};
    int error = wp_group_membership_force(rebuild->store, group, &alone);
    error = error ? error : wp_state_install_begin(rebuild->store, group, &install);
    struct wp_state_iter *view = error ? NULL : wp_state_view_create(rebuild->store, group, &index, &term);
    error = error || view ? error : WP_E_NOMEM;
    for (; !error && wp_state_iter_valid(view); wp_state_iter_next(view)) {
        struct wp_slice key = wp_state_iter_key(view);
        error = row_void(group, key) ? WP_OK : wp_state_install_add(install, key, wp_state_iter_value(view));
    }
    error = error ? error : wp_state_iter_error(view);
    wp_state_iter_destroy(&view);
    term = counter_advance(rebuild, rebuild->groups[group].term);
    error = error
                ? error
                : wp_state_install_commit(&install, MAX(index, rebuild->groups[group].index) + 1, term, term);
    wp_state_install_abort(&install);
    return error;
}

int wp_rebuild_finish(struct wp_rebuild *rebuild, const struct wp_rebuild_order *order)
{
    uint32_t shard_count = rebuild->limits.shard_count;
    uint64_t highest = MAX(rebuild->epoch.number, order->epoch_seen);
    rebuild->epoch.number = MAX(order->now_ms / 1000, highest + 1);
    int error = rebuild->epoch.number < UINT32_MAX ? roster_renew(rebuild, order) : WP_E_INVALID;
    for (uint32_t shard = 1; shard <= shard_count && !error; shard++) {
        struct wp_rebuild_group *group = &rebuild->groups[shard];
        struct wp_machine_epoch epoch = {.number = rebuild->epoch.number,
            .began_ms = order->now_ms,
            .state_ms = wp_machine_time_ms(group->machine),
            .restored = group->origin == WP_REBUILD_BACKUP};
        struct shard_edit edit = {rebuild, group, epoch, order->actor};
        error = wp_machine_edit(group->machine, order->now_ms, shard_begin, &edit);
    }
    for (uint32_t shard = 1; shard <= shard_count && !error && order->edit; shard++) {
        error = wp_machine_edit(rebuild->groups[shard].machine, order->now_ms, order->edit, order->context);
    }
    error = error ? error : level_follow(rebuild);
    for (uint32_t group = 0; group <= shard_count && !error; group++) {
        error =
            group_seal(rebuild, group, wp_roster_replica(wp_meta_roster(rebuild->meta), group, order->self));
    }
    return error ? error : wp_epoch_save(rebuild->store, WP_FACT_EPOCH, &rebuild->epoch);
}
