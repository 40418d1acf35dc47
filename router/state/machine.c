/* Life of the machine and the walk through an entry. What each command does stands in machine_submit.c,
 * machine_users.c, machine_cursors.c, machine_team.c, machine_outbox.c, machine_receipt.c,
 * machine_enrol.c, machine_prekeys.c, machine_limits.c and machine_audit.c; what is written and when in
 * machine_flush.c. */
#include "router/state/machine.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "proto/frame.h"
#include "router/state/intake/intake.h"
#include "router/state/machine_inner.h"
#include "router/state/paging/paging.h"
#include "router/state/commands/refusals.h"
#include "router/state/ring/table.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "storage/batch_digest.h"

#define COMMAND_ARENA_MAX                                                                                    \
    (64u * 1024 * 1024) /* an entry of 2 MiB of one-byte positions decodes to 16 MiB                         \
                         */

/* The machine is zeroed. Whatever the result, machine_fini must follow. */
static int machine_init(struct wp_machine *machine, struct wp_store *store, uint32_t shard,
    const struct wp_machine_limits *limits)
{
    uint64_t failures = wp_alloc_failures();
    machine->store = store;
    machine->shard = shard;
    machine->limits = *limits;
    machine->level = WP_FEATURE_LEVEL_MIN;
    machine->audit.first = 1;
    wp__command_time_set__init(&machine->correction);
    wp_names_init(&machine->users, wp_mailbox_key);
    wp_names_init(&machine->bridge_users, wp_mailbox_key);
    wp_streams_init(&machine->streams);
    wp_rates_init(&machine->rates);
    wp_aliases_init(machine);
    wp_watches_init(machine);
    wp_names_init(&machine->teams, wp_team_key);
    wp_machine_refusals_init(machine);
    wp_machine_covers_init(machine);
    wp_rings_init(machine);
    wp_machine_roles_init(machine);
    wp_traces_init(&machine->traces);
    wp_alerts_init(&machine->alerts);
    wp_reports_init(&machine->reports);
    wp_arena_init(&machine->entry_arena, COMMAND_ARENA_MAX);
    wp_arena_init(&machine->deferred_arena, COMMAND_ARENA_MAX);
    wp_intern_init(&machine->intern);
    wp_arena_init(&machine->arena, COMMAND_ARENA_MAX);
    int error = wp_seen_create(machine->limits.seen_ids_max, &machine->seen);
    error = error ? error : wp_ledger_init(machine);
    error = error ? error : wp_outbox_init(&machine->outbox, limits->shard_count);
    machine->batch = wp_state_batch_create(store);
    error = error ? error : machine->batch ? wp_machine_load(machine) : WP_E_NOMEM;
    uint64_t term;
    wp_state_applied(store, shard, &machine->applied_index, &term);
    return wp_alloc_check(failures, error);
}

int wp_machine_create(struct wp_store *store, uint32_t shard, const struct wp_machine_limits *limits,
    struct wp_machine **ret_machine)
{
    struct wp_machine *machine = calloc(1, sizeof *machine);
    if (!machine) {
        return WP_E_NOMEM;
    }
    int error = machine_init(machine, store, shard, limits);
    if (error) {
        wp_machine_destroy(&machine);
        return error;
    }
    *ret_machine = machine;
    return WP_OK;
}

static void machine_fini(struct wp_machine *taken)
{
    for (uint32_t i = 0; i < taken->mailbox_count; i++) {
        wp_mailbox_destroy(taken->mailboxes[i]);
    }
    free(taken->mailboxes);
    for (uint32_t i = 0; i < taken->teams.capacity; i++) {
        if (taken->teams.slots[i].object) {
            wp_team_destroy(taken->teams.slots[i].object);
        }
    }
    wp_machine_refusals_fini(taken);
    wp_aliases_fini(taken);
    wp_watches_fini(taken);
    wp_ledger_fini(taken);
    wp_machine_covers_fini(taken);
    wp_rings_fini(taken);
    wp_machine_roles_fini(taken);
    wp_traces_fini(&taken->traces);
    wp_alerts_fini(&taken->alerts);
    wp_reports_fini(&taken->reports);
    free(taken->floods.items);
    wp_arena_fini(&taken->entry_arena);
    wp_arena_fini(&taken->deferred_arena);
    wp_names_fini(&taken->teams);
    wp_names_fini(&taken->users);
    wp_names_fini(&taken->bridge_users);
    wp_outbox_fini(&taken->outbox);
    wp_bodies_fini(&taken->bodies);
    wp_handles_fini(&taken->shared_indexes.handles);
    wp_packs_fini(&taken->packs);
    wp_intern_fini(&taken->intern);
    wp_streams_fini(&taken->streams);
    wp_rates_fini(&taken->rates);
    wp_seen_destroy(&taken->seen);
    wp_expiry_fini(&taken->expiry);
    wp_state_batch_destroy(&taken->batch);
    wp_buffer_free(&taken->dirty_streams);
    wp_buffer_free(&taken->seen_ids);
    wp_buffer_free(&taken->removals);
    wp_buffer_free(&taken->appended);
    wp_buffer_free(&taken->idle);
    wp_buffer_free(&taken->events);
    wp_buffer_free(&taken->taken);
    wp_buffer_free(&taken->recalled);
    wp_buffer_free(&taken->ended);
    wp_buffer_free(&taken->ended_others);
    wp_buffer_free(&taken->item);
    wp_buffer_free(&taken->scratch);
    wp_arena_fini(&taken->arena);
}

void wp_machine_destroy(struct wp_machine **machine)
{
    if (*machine) {
        machine_fini(*machine);
    }
    free(*machine);
    *machine = NULL;
}

/* As a restart does, except that the counters which the reactor compares go on. */
static int machine_reload(struct wp_machine *machine)
{
    const struct wp_machine before = *machine;
    machine_fini(machine);
    memset(machine, 0, sizeof *machine);
    int error = machine_init(machine, before.store, before.shard, &before.limits);
    memcpy(machine->drops, before.drops, sizeof machine->drops);
    memcpy(machine->traces.incidents, before.traces.incidents, sizeof machine->traces.incidents);
    machine->shares_version += before.shares_version;
    return error;
}

/* Number of commands; WP_E_CORRUPT when the entry is not one that this version writes. */
static int commands_count(struct wp_record_reader reader, uint32_t *ret_count)
{
    uint32_t count = 0;
    uint8_t type;
    struct wp_slice payload;
    int more;
    while ((more = wp_record_next(&reader, &type, &payload)) == 1) {
        if (!wp_command_find(type)) {
            return WP_E_CORRUPT;
        }
        count++;
    }
    *ret_count = count;
    return more ? WP_E_CORRUPT : WP_OK;
}

/* Rates that are full again are as good as none. Decided once a minute of machine time, so that replicas and
 * restarts agree on which rows there are. */
static int rates_drop(struct wp_machine *machine, uint64_t previous_ms)
{
    if (machine->time_ms / WP_RATE_FULL_MS == previous_ms / WP_RATE_FULL_MS || machine->rates.count == 0) {
        return WP_OK;
    }
    uint32_t count;
    void **rates = wp_names_sorted(&machine->rates, &count);
    if (!rates) {
        return WP_E_NOMEM;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct wp_rate *rate = rates[i];
        if (machine->time_ms - rate->time_ms >= WP_RATE_FULL_MS) {
            struct wp_key key;
            wp_key_name(&key, machine->shard, WP_KEY_RATE, wp_slice(rate->key, rate->key_size));
            wp_state_delete(machine->batch, wp_key_slice(&key));
            wp_rates_remove(&machine->rates, rate);
        }
    }
    free(rates);
    return WP_OK;
}

static int time_advance(struct wp_machine *machine, uint64_t given_ms)
{
    uint64_t previous_ms = machine->time_ms;
    machine->time_ms =
        given_ms > previous_ms || WP_BUG == 38 ? given_ms : previous_ms; /* 38: time runs back */
    wp_machine_seen_drop(machine, false);
    wp_ledger_age(machine);
    return rates_drop(machine, previous_ms);
}

static int command_run(struct wp_machine *machine, struct wp_slice payload, struct wp_result *result)
{
    const struct wp_command_kind *kind = wp_command_find(result->command);
    ProtobufCMessage *message;
    machine->ordinal = result->ordinal;
    if (kind->level > machine->level && result->command != WP_COMMAND_LEVEL) {
        result->error = WP_E_FEATURE_LEVEL;
        return WP_OK;
    }
    if (!kind->descriptor) {
        return kind->apply(machine, &payload, result);
    }
    if (wp_schema_decode(kind->descriptor, payload, &machine->arena, &message)) {
        return WP_E_CORRUPT;
    }
    return kind->apply(machine, message, result);
}

static int entry_run(
    struct wp_machine *machine, struct wp_slice entry, struct wp_arena *arena, struct wp_applied *applied)
{
    uint64_t time_ms;
    struct wp_record_reader reader;
    uint32_t count = 0;
    if (wp_entry_open(entry, &time_ms, &reader) || commands_count(reader, &count)) {
        return WP_E_CORRUPT;
    }
    struct wp_result *results = wp_arena_alloc(arena, count * sizeof *results);
    if (!results) {
        return WP_E_NOMEM;
    }
    memset(results, 0, count * sizeof *results);
    int error = time_advance(machine, time_ms);
    error = error ? error : wp_roles_hand_over(machine);
    uint8_t type;
    struct wp_slice payload;
    for (uint32_t i = 0; !error && i < count; i++) {
        if (i % WP_AHEAD_COUNT == 0 && count - i > 1) {
            wp_machine_commands_expect(machine, reader);
        }
        int more = wp_record_next(&reader, &type, &payload);
        WP_ASSERT(more == 1); /* they were counted */
        results[i].ordinal = i;
        results[i].command = type;
        wp_arena_reset(&machine->arena);
        if (wp_command_find(type)->flags & WP_CMD_REWRITES) {
            results[i].error = WP_E_INVALID; /* It is not alone. */
            continue;
        }
        error = command_run(machine, payload, &results[i]);
    }
    applied->results = results;
    applied->result_count = count;
    return error ? error : wp_roles_hand_over(machine);
}

/* Whether the entry has one command, which is one with WP_CMD_REWRITES. */
static bool is_rewrite(struct wp_slice entry, uint8_t *ret_type, struct wp_slice *ret_payload)
{
    uint64_t time_ms;
    struct wp_record_reader reader;
    if (wp_entry_open(entry, &time_ms, &reader) || wp_record_next(&reader, ret_type, ret_payload) != 1) {
        return false;
    }
    const struct wp_command_kind *kind = wp_command_find(*ret_type);
    return kind && kind->flags & WP_CMD_REWRITES && reader.rest.size == 0;
}

/* No time passes with such an entry, and nothing is written from memory. */
static int rewrite_run(struct wp_machine *machine, uint8_t type, struct wp_slice payload,
    struct wp_arena *arena, struct wp_applied *applied)
{
    struct wp_result *result = wp_arena_alloc(arena, sizeof *result);
    if (!result) {
        return WP_E_NOMEM;
    }
    memset(result, 0, sizeof *result);
    result->command = type;
    applied->results = result;
    applied->result_count = 1;
    wp_arena_reset(&machine->arena);
    return command_run(machine, payload, result);
}

/* What the entry before gathered was lent to the caller of apply until now. */
static void lent_take_back(struct wp_machine *machine)
{
    machine->removals.size = 0;
    machine->appended.size = 0;
    machine->appended_bytes = 0;
    machine->idle.size = 0;
    machine->traces.responses.size = 0;
    machine->events.size = 0;
    machine->taken.size = 0;
    machine->recalled.size = 0;
    wp_arena_reset(&machine->entry_arena);
}

/* Lends what gathered: a copy of many rows need not fit into an arena. */
static void lend(const struct wp_machine *machine, struct wp_applied *applied)
{
    applied->removals = (const void *)machine->removals.data;
    applied->removal_count = (uint32_t)(machine->removals.size / sizeof *applied->removals);
    applied->appended = (const void *)machine->appended.data;
    applied->appended_count = (uint32_t)(machine->appended.size / sizeof *applied->appended);
    applied->idle = (const void *)machine->idle.data;
    applied->idle_count = (uint32_t)(machine->idle.size / sizeof *applied->idle);
    applied->events = (const void *)machine->events.data;
    applied->event_count = (uint32_t)(machine->events.size / sizeof *applied->events);
}

static int entry_close(struct wp_machine *machine)
{
    int error = wp_paging_entry_close(machine);
    error = error ? error : wp_machine_ended_close(machine);
    if (!error) {
        error = wp_shared_indexes_flush(machine);
    }
    if (!error) {
        error = wp_packs_flush(machine);
    }
    return error ? error : wp_machine_flush(machine);
}

int wp_machine_edit(struct wp_machine *machine, uint64_t time_ms,
    int (*edit)(struct wp_machine *machine, void *context), void *context)
{
    uint64_t failures = wp_alloc_failures();
    uint64_t index, term;
    wp_state_applied(machine->store, machine->shard, &index, &term);
    machine->applied_index = machine->entry_index = ++index;
    lent_take_back(machine);
    wp_arena_reset(&machine->arena);
    int error = machine->failed ? machine->failed : time_advance(machine, time_ms);
    error = error ? error : edit(machine, context);
    error = error ? error : entry_close(machine);
    error = wp_alloc_check(failures, error);
    machine->failed =
        error ? error : wp_state_commit(machine->store, machine->batch, machine->shard, index, term);
    return machine->failed;
}

int wp_machine_apply(struct wp_machine *machine, uint64_t index, uint64_t term, struct wp_slice entry,
    struct wp_arena *arena, struct wp_applied *ret_applied)
{
    struct wp_applied applied = {0};
    if (machine->failed) {
        return machine->failed;
    }
    if (index <= machine->applied_index) {
        *ret_applied = applied;
        return WP_OK;
    }
    machine->entry_index = index;
    machine->entry_term = term;
    lent_take_back(machine);
    uint64_t failures = wp_alloc_failures();
    int error = WP_OK;
    uint8_t type;
    struct wp_slice payload;
    bool rewrites = is_rewrite(entry, &type, &payload);
    if (rewrites) {
        error = rewrite_run(machine, type, payload, arena, &applied);
    } else if (entry.size > 0) {
        error = entry_run(machine, entry, arena, &applied);
        error = error ? error : entry_close(machine);
        lend(machine, &applied);
    }
    /* A command may have taken a failed allocation for malformed input, on this replica alone. */
    if (!WP_BUG_IS(FAILED_ALLOCATION_IGNORED)) {
        error = wp_alloc_check(failures, error);
    }
    if (!error) {
        error = wp_state_batch_digest(machine->batch, &applied.digest);
    }
    error = error ? error : wp_state_commit(machine->store, machine->batch, machine->shard, index, term);
    if (!error && rewrites && applied.results[0].error == WP_OK) {
        error = machine_reload(machine);
    }
    if (error) {
        machine->failed = error;
        return error;
    }
    machine->applied_index = index;
    *ret_applied = applied;
    return WP_OK;
}
