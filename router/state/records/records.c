/* Walks the record table to load a shard and to hash it. The hash covers every stored row and the memory
 * built from the rows, so a machine whose memory has drifted from its store differs from one that was just
 * loaded. */
#include <stdlib.h>

#include "base/bug.h"
#include "base/error.h"
#include "router/state/machine_inner.h"

const struct wp_record_kind *const wp_record_kinds[] = {
#define X(name) &wp_##name##_records,
    WP_RECORD_TABLE(X)
#undef X
        NULL};

[[nodiscard]] static int load_machine(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordMachine *record = value;
    (void)key;
    machine->time_ms = record->time_ms;
    if (machine->body_last > record->last_body && !WP_BUG_IS(BODY_NUMBER_REUSED)) {
        return WP_E_CORRUPT; /* A row names a body that was never allocated. */
    }
    machine->body_last = record->last_body;
    machine->traces.dropped_ms = record->stat_dropped_ms;
    machine->last_role_generation = record->last_role_generation;
    int error = wp_seen_load_end(machine->seen, record->seen_floor_ms, record->seen_bucket);
    return error ? error : (machine->mailbox_count == record->last_mailbox ? WP_OK : WP_E_CORRUPT);
}

static void hash_machine(const struct wp_machine *machine, XXH3_state_t *state)
{
    wp_hash_u64(state, machine->time_ms);
    wp_hash_u64(state, machine->body_last);
    if (machine->traces.dropped_ms) { /* Released levels keep their hashes. */
        wp_hash_u64(state, machine->traces.dropped_ms);
    }
    if (machine->last_role_generation) {
        wp_hash_u64(state, machine->last_role_generation);
    }
}

const struct wp_record_kind wp_machine_records = {
    WP_KEY_MACHINE, 1, &wp__record_machine__descriptor, load_machine, .hash = hash_machine};

struct wp_state_iter *wp_machine_tags_iterate(
    const struct wp_machine *machine, enum wp_key_tag first, enum wp_key_tag end)
{
    struct wp_key from, to;
    wp_key_tag(&from, machine->shard, first);
    wp_key_tag(&to, machine->shard, end);
    return wp_state_iter_create(machine->store, wp_key_slice(&from), wp_key_slice(&to));
}

[[nodiscard]] static int kind_load(struct wp_machine *machine, const struct wp_record_kind *kind)
{
    struct wp_state_iter *iter = wp_machine_tags_iterate(machine, kind->tag, kind->tag + 1);
    if (!iter) {
        return WP_E_NOMEM;
    }
    int error = WP_OK;
    for (; wp_state_iter_valid(iter) && !error; wp_state_iter_next(iter)) {
        struct wp_slice value = wp_state_iter_value(iter);
        ProtobufCMessage *record = NULL;
        wp_arena_reset(&machine->arena);
        error = kind->descriptor && wp_schema_decode(kind->descriptor, value, &machine->arena, &record)
                    ? WP_E_CORRUPT
                    : kind->load(machine, wp_state_iter_key(iter), record ? (void *)record : &value);
    }
    error = error ? error : wp_state_iter_error(iter);
    wp_state_iter_destroy(&iter);
    return error || !kind->loaded ? error : kind->loaded(machine);
}

int wp_machine_load(struct wp_machine *machine)
{
    int error = WP_OK;
    for (size_t i = 0; wp_record_kinds[i] && !error; i++) {
        machine->record_levels[wp_record_kinds[i]->tag] = wp_record_kinds[i]->level;
        error = kind_load(machine, wp_record_kinds[i]);
    }
    free(machine->lanes_expected);
    machine->lanes_expected = NULL;
    return error;
}

int wp_machine_hash(struct wp_machine *machine, uint64_t *ret_hash)
{
    XXH3_state_t *state = XXH3_createState();
    struct wp_state_iter *iter = state ? wp_machine_tags_iterate(machine, 0, WP_KEY_END) : NULL;
    if (!iter) {
        XXH3_freeState(state);
        return WP_E_NOMEM;
    }
    XXH3_64bits_reset(state);
    for (size_t i = 0; wp_record_kinds[i]; i++) {
        if (wp_record_kinds[i]->hash) {
            wp_record_kinds[i]->hash(machine, state);
        }
    }
    for (; wp_state_iter_valid(iter); wp_state_iter_next(iter)) {
        wp_hash_bytes(state, wp_state_iter_key(iter));
        wp_hash_bytes(state, wp_state_iter_value(iter));
    }
    int error = wp_state_iter_error(iter);
    if (!error) {
        *ret_hash = XXH3_64bits_digest(state);
    }
    wp_state_iter_destroy(&iter);
    XXH3_freeState(state);
    return error;
}
