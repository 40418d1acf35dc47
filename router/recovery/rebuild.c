/* Gathers the surviving state. rebuild_finish.c turns it into a new epoch. */
#include "router/recovery/rebuild.h"

#include <stdlib.h>

#include "base/error.h"
#include "cluster/raft/group.h"
#include "router/reactor/policy.h"
#include "router/reactor/replicas/epoch.h"
#include "router/recovery/divergence.h"
#include "router/state/tables/keys.h"

#define BATCH_BYTES (1u << 20)
#define ARENA_BYTES_MAX (64u << 20)

int wp_rebuild_create(
    struct wp_store *store, uint32_t shard_count, const uint8_t hash_key[16], struct wp_rebuild **ret_rebuild)
{
    struct wp_rebuild *rebuild = calloc(1, sizeof *rebuild + (shard_count + 1) * sizeof rebuild->groups[0]);
    struct wp_state_batch *batch = rebuild ? wp_state_batch_create(store) : NULL;
    if (!batch) {
        free(rebuild);
        return WP_E_NOMEM;
    }
    rebuild->store = store;
    rebuild->batch = batch;
    rebuild->limits = wp_policy_first_limits(shard_count, hash_key);
    *ret_rebuild = rebuild;
    return WP_OK;
}

void wp_rebuild_destroy(struct wp_rebuild **rebuild)
{
    struct wp_rebuild *taken = *rebuild;
    *rebuild = NULL;
    if (!taken) {
        return;
    }
    for (uint32_t shard = 1; shard <= taken->limits.shard_count; shard++) {
        wp_machine_destroy(&taken->groups[shard].machine);
    }
    wp_meta_destroy(&taken->meta);
    wp_state_batch_destroy(&taken->batch);
    free(taken);
}

[[nodiscard]] static int rows_commit(
    struct wp_rebuild *rebuild, uint32_t group, uint64_t index, uint64_t term)
{
    rebuild->batch_bytes = 0;
    return wp_state_commit(rebuild->store, rebuild->batch, group, index, term);
}

[[nodiscard]] static int row_put(
    struct wp_rebuild *rebuild, uint32_t group, struct wp_slice key, struct wp_slice value)
{
    wp_state_put(rebuild->batch, key, value);
    rebuild->batch_bytes += key.size + value.size;
    return rebuild->batch_bytes < BATCH_BYTES ? WP_OK : rows_commit(rebuild, group, 1, 1);
}

[[nodiscard]] static int group_load(struct wp_rebuild *rebuild, uint32_t group)
{
    return group == WP_META_GROUP
               ? wp_meta_create(rebuild->store, rebuild->limits.shard_count, &rebuild->meta)
               : wp_machine_create(rebuild->store, group, &rebuild->limits, &rebuild->groups[group].machine);
}

/* Calls `each` for the entries that the state does not include yet. */
[[nodiscard]] static int log_walk(struct wp_store *store, uint32_t group,
    int (*each)(void *context, const struct wp_log_entry *entry), void *context)
{
    struct wp_log_hard_state hard;
    uint64_t applied, term, first, last;
    wp_state_applied(store, group, &applied, &term);
    return wp_log_load(store, group, applied, &hard, each, context, &first, &last);
}

[[nodiscard]] static int entry_note(void *context, const struct wp_log_entry *entry)
{
    struct wp_rebuild_group *found = context;
    found->index = entry->index;
    found->term = entry->term;
    return entry->kind == WP_ENTRY_CHANGE
               ? wp_membership_decode(wp_slice(entry->data->data, entry->data->size), &found->membership)
               : WP_OK;
}

/* Compares logs as an election does. Entry 1 only lists the founders, and an emptied router has it too. */
[[nodiscard]] static int replica_consider(
    struct wp_rebuild_group *best, struct wp_store *store, uint32_t survivor, uint32_t group)
{
    struct wp_rebuild_group found = {.origin = WP_REBUILD_SURVIVOR, .survivor = survivor};
    wp_state_applied(store, group, &found.index, &found.term);
    int error = found.index > 0 ? wp_group_membership_stored(store, group, &found.membership) : WP_OK;
    error = error ? error : log_walk(store, group, entry_note, &found);
    if (!error && found.index > 1 &&
        (found.term > best->term || (found.term == best->term && found.index > best->index))) {
        *best = found;
    }
    return error;
}

struct replay {
    struct wp_meta *meta;
    struct wp_machine *machine;
    struct wp_arena arena;
};

[[nodiscard]] static int entry_apply(void *context, const struct wp_log_entry *entry)
{
    struct replay *replay = context;
    if (entry->kind != WP_ENTRY_COMMAND) {
        return WP_OK;
    }
    struct wp_slice data = wp_slice(entry->data->data, entry->data->size);
    wp_arena_reset(&replay->arena);
    if (replay->machine) {
        struct wp_applied applied;
        return wp_machine_apply(replay->machine, entry->index, entry->term, data, &replay->arena, &applied);
    }
    struct wp_meta_applied applied;
    return wp_meta_apply(replay->meta, entry->index, entry->term, data, &replay->arena, &applied);
}

[[nodiscard]] static int replica_import(struct wp_rebuild *rebuild, struct wp_store *source, uint32_t group)
{
    uint64_t index = 0, term = 0;
    struct wp_state_iter *view = wp_state_view_create(source, group, &index, &term);
    int error = view ? WP_OK : WP_E_NOMEM;
    for (; !error && wp_state_iter_valid(view); wp_state_iter_next(view)) {
        error = row_put(rebuild, group, wp_state_iter_key(view), wp_state_iter_value(view));
    }
    error = error ? error : wp_state_iter_error(view);
    wp_state_iter_destroy(&view);
    error = error || index == 0 ? error : rows_commit(rebuild, group, index, term);
    error = error ? error : group_load(rebuild, group);
    struct replay replay = {.meta = rebuild->meta, .machine = rebuild->groups[group].machine};
    wp_arena_init(&replay.arena, ARENA_BYTES_MAX);
    error = error ? error : log_walk(source, group, entry_apply, &replay);
    wp_arena_fini(&replay.arena);
    return error;
}

[[nodiscard]] static int outboxes_repair(struct wp_rebuild *rebuild, struct wp_store *const *stores)
{
    uint32_t shard_count = rebuild->limits.shard_count;
    struct wp_machine **machines = (struct wp_machine **)calloc(shard_count + 1, sizeof(struct wp_machine *));
    if (!machines) {
        return WP_E_NOMEM;
    }
    for (uint32_t shard = 1; shard <= shard_count; shard++) {
        machines[shard] = rebuild->groups[shard].machine;
    }
    int error = WP_OK;
    for (uint32_t shard = 1; shard <= shard_count && !error; shard++) {
        if (machines[shard]) {
            error = wp_divergence_repair(machines, shard, stores[rebuild->groups[shard].survivor]);
        }
    }
    free((void *)machines);
    return error;
}

int wp_rebuild_survivors(struct wp_rebuild *rebuild, struct wp_store *const *stores, uint32_t count)
{
    int error = count <= WP_EPOCH_MERGED_MAX ? WP_OK : WP_E_TOO_LARGE;
    for (uint32_t i = 0; i < count && !error; i++) {
        struct wp_fabric_epoch epoch;
        error = wp_epoch_load(stores[i], WP_FACT_EPOCH, &epoch);
        error = !error && i > 0 && epoch.number != rebuild->epoch.number ? WP_E_INVALID : error;
        rebuild->epoch.number = epoch.number;
        rebuild->epoch.merged[i] = wp_store_directory_id(stores[i]);
    }
    for (uint32_t group = 0; group <= rebuild->limits.shard_count && !error; group++) {
        struct wp_rebuild_group *best = &rebuild->groups[group];
        for (uint32_t i = 0; i < count && !error; i++) {
            error = replica_consider(best, stores[i], i, group);
        }
        if (!error && best->origin == WP_REBUILD_SURVIVOR) {
            error = replica_import(rebuild, stores[best->survivor], group);
        }
    }
    if (error) {
        return error;
    }
    return outboxes_repair(rebuild, stores);
}

/* A backup has each lane's positions, but none of its messages. */
[[nodiscard]] static int mailbox_put_empty(
    struct wp_rebuild *rebuild, uint32_t group, struct wp_slice key, struct wp_slice value)
{
    uint8_t packed[256];
    Wp__RecordMailbox *record = wp__record_mailbox__unpack(NULL, value.size, value.data);
    for (size_t i = 0; record && i < record->n_lanes; i++) {
        record->lanes[i]->head = record->lanes[i]->tail + 1;
        record->lanes[i]->messages = 0;
    }
    int error = record && wp__record_mailbox__get_packed_size(record) <= sizeof packed
                    ? row_put(rebuild, group, key, wp_slice(packed, wp__record_mailbox__pack(record, packed)))
                    : WP_E_CORRUPT;
    wp__record_mailbox__free_unpacked(record, NULL);
    return error;
}

int wp_rebuild_row(struct wp_rebuild *rebuild, uint32_t group, struct wp_slice key, struct wp_slice value)
{
    if (group > rebuild->limits.shard_count || key.size <= sizeof group || key.size > WP_STATE_KEY_SIZE_MAX ||
        wp_get_u32be(key.data) != group) {
        return WP_E_CORRUPT;
    }
    if (rebuild->groups[group].origin != WP_REBUILD_MISSING) {
        return WP_OK;
    }
    return group != WP_META_GROUP && key.data[sizeof group] == WP_KEY_MAILBOX
               ? mailbox_put_empty(rebuild, group, key, value)
               : row_put(rebuild, group, key, value);
}

int wp_rebuild_rows_end(struct wp_rebuild *rebuild, uint32_t group, uint64_t index, uint64_t term)
{
    if (group > rebuild->limits.shard_count) {
        return WP_E_CORRUPT;
    }
    if (rebuild->groups[group].origin != WP_REBUILD_MISSING) {
        return WP_OK;
    }
    rebuild->groups[group] =
        (struct wp_rebuild_group){.origin = WP_REBUILD_BACKUP, .index = index, .term = term};
    return rows_commit(rebuild, group, index, term);
}

int wp_rebuild_load(struct wp_rebuild *rebuild)
{
    int error = WP_OK;
    for (uint32_t group = 0; group <= rebuild->limits.shard_count && !error; group++) {
        const struct wp_rebuild_group *found = &rebuild->groups[group];
        if (found->origin != WP_REBUILD_SURVIVOR) {
            error = found->origin == WP_REBUILD_BACKUP ? group_load(rebuild, group) : WP_E_NOT_FOUND;
        }
        if (found->machine && wp_machine_epoch(found->machine).number > rebuild->epoch.number) {
            rebuild->epoch.number = wp_machine_epoch(found->machine).number;
        }
    }
    return error || wp_meta_roster(rebuild->meta) ? error : WP_E_NOT_FOUND;
}
