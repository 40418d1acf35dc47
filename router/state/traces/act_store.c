/* The records of a page's acts, in their order. They stay in memory too, because every status needs the
 * proofs. A person has at most one record with a proof. */
#include "router/state/traces/act_store.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/machine_inner.h"
#include "router/state/records.h"

[[nodiscard]] static int record_keep(struct wp_trace *trace, uint32_t number, const Wp__RecordAct *record)
{
    WP_ASSERT(number <= trace->act_count);
    Wp__RecordAct *copy = wp_record_copy(&record->base);
    if (!copy) {
        return WP_E_NOMEM;
    }
    if (number < trace->act_count) {
        wp__record_act__free_unpacked(trace->acts[number], NULL);
    } else {
        void *grown = realloc((void *)trace->acts, (number + 1) * sizeof(Wp__RecordAct *));
        if (!grown) {
            wp__record_act__free_unpacked(copy, NULL);
            return WP_E_NOMEM;
        }
        trace->acts = (Wp__RecordAct **)grown;
        trace->act_count++;
    }
    trace->acts[number] = copy;
    return WP_OK;
}

[[nodiscard]] static int record_put(
    struct wp_machine *machine, struct wp_trace *trace, uint32_t number, const Wp__RecordAct *record)
{
    struct wp_key key;
    wp_key_pair(&key, machine->shard, WP_KEY_ACT, trace->number, number);
    WP_TRY(wp_machine_put_packed(machine, &key, &record->base));
    return record_keep(trace, number, record);
}

/* Returns the count of records if the person has no proof. */
static uint32_t proof_number(const struct wp_trace *trace, const char *person)
{
    uint32_t number = 0;
    while (number < trace->act_count &&
           !(trace->acts[number]->proof && strcmp(trace->acts[number]->person, person) == 0)) {
        number++;
    }
    return number;
}

int wp_act_store(struct wp_machine *machine, struct wp_trace *trace, const Wp__RecordAct *record)
{
    uint32_t earlier = proof_number(trace, record->person);
    if (record->proof && earlier < trace->act_count) {
        Wp__RecordAct bare = *trace->acts[earlier];
        bare.proof = NULL;
        WP_TRY(record_put(machine, trace, earlier, &bare));
    }
    return record_put(machine, trace, trace->act_count, record);
}

const Wp__RecordAct *wp_act_record_find(const struct wp_trace *trace, const uint8_t id[WP_UUID_SIZE])
{
    for (uint32_t i = 0; i < trace->act_count; i++) {
        if (memcmp(trace->acts[i]->id.data, id, WP_UUID_SIZE) == 0) {
            return trace->acts[i];
        }
    }
    return NULL;
}

Wp__SignedAct *wp_act_proof_find(const struct wp_trace *trace, const char *person)
{
    uint32_t number = proof_number(trace, person);
    if (number == trace->act_count) {
        return NULL;
    }
    return trace->acts[number]->proof;
}

void wp_act_records_delete(struct wp_machine *machine, const struct wp_trace *trace)
{
    for (uint32_t i = 0; i < trace->act_count; i++) {
        struct wp_key key;
        wp_key_pair(&key, machine->shard, WP_KEY_ACT, trace->number, i);
        wp_state_delete(machine->batch, wp_key_slice(&key));
    }
}

void wp_acts_free(struct wp_trace *trace)
{
    for (uint32_t i = 0; i < trace->act_count; i++) {
        wp__record_act__free_unpacked(trace->acts[i], NULL);
    }
    free((void *)trace->acts);
}

/* Records come in the order of their traces, so the search goes on from the one that was loaded last. */
[[nodiscard]] static int load_act(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordAct *record = value;
    uint64_t trace_number, number;
    if (wp_key_parse_pair(key, &trace_number, &number) || record->id.len != WP_UUID_SIZE) {
        return WP_E_CORRUPT;
    }
    struct wp_trace *trace = machine->traces.loading;
    if (!trace) {
        trace = TAILQ_FIRST(&machine->traces.all);
    }
    while (trace && trace->number != trace_number) {
        trace = TAILQ_NEXT(trace, all);
    }
    if (!trace || number != trace->act_count) {
        return WP_E_CORRUPT;
    }
    machine->traces.loading = trace;
    return record_keep(trace, trace->act_count, record);
}

[[nodiscard]] static int acts_loaded(struct wp_machine *machine)
{
    machine->traces.loading = NULL;
    return WP_OK;
}

static void hash_acts(const struct wp_machine *machine, XXH3_state_t *state)
{
    for (const struct wp_trace *trace = TAILQ_FIRST(&machine->traces.all); trace;
        trace = TAILQ_NEXT(trace, all)) {
        if (trace->page.status.number > 0) {
            wp_hash_u64(state, trace->page.status.number);
        }
        for (uint32_t i = 0; i < trace->act_count; i++) {
            wp_hash_bytes(state, wp_slice(trace->acts[i]->id.data, WP_UUID_SIZE));
            wp_hash_u64(state, wp__record_act__get_packed_size(trace->acts[i]));
        }
    }
}

const struct wp_record_kind wp_act_records = {
    WP_KEY_ACT, 6, &wp__record_act__descriptor, load_act, acts_loaded, hash_acts};
