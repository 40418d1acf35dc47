/* How commands become log entries: the commands of a loop turn share one, an entry is closed at
 * ENTRY_TARGET_BYTES, and batching.c decides when it is proposed.
 *
 * Invariants
 *   1. An entry has as many waiters as commands, in their order.
 *   2. Entries reach the group in the order in which they were closed; `in_flight` is the order of their
 * commit.
 *   3. Every waiter is answered once: by apply of its own entry or by a refusal. */
#include <stdlib.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "node/throttle.h"
#include "proto/frame.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/state/command.h"

#define LEASE_ECHO_MS 500u /* the shortest election timeout of the groups */
#define OPEN_KEEP_BYTES (2u * ENTRY_TARGET_BYTES)
/* Nobody waits for a receipt or a read mark, so it waits for a sync and a round trip that happen anyway. */
#define PATIENT_MS 50u

static void proposal_free(struct proposal *proposal)
{
    wp_bytes_release(&proposal->entry);
    free(proposal->waiters.items);
    free(proposal);
}

void wp_shard_entries_free(struct shard *shard)
{
    struct proposals *const lists[] = {&shard->log->sealed, &shard->log->in_flight};
    for (int i = 0; i < 2; i++) {
        for (struct proposal *proposal; (proposal = STAILQ_FIRST(lists[i]));) {
            STAILQ_REMOVE_HEAD(lists[i], next);
            proposal_free(proposal);
        }
    }
    free(shard->log->open_waiters.items);
    shard->log->open_waiters = (struct waiters){0};
    wp_buffer_free(&shard->log->open);
    shard->log->in_flight_count = 0;
    shard->log->open_hurries = false;
}

int wp_shard_seal(struct shard *shard)
{
    struct proposal *proposal = calloc(1, sizeof(*proposal));
    struct wp_bytes *entry = wp_bytes_copy(shard->log->open.data, shard->log->open.size);
    if (!proposal || !entry) {
        free(proposal);
        wp_bytes_release(&entry);
        return WP_E_NOMEM;
    }
    proposal->entry = entry;
    proposal->waiters = shard->log->open_waiters;
    shard->log->open_waiters = (struct waiters){0};
    STAILQ_INSERT_TAIL(&shard->log->sealed, proposal, next);
    if (shard->log->open.capacity > OPEN_KEEP_BYTES) {
        wp_buffer_free(&shard->log->open);
    }
    shard->log->open.size = 0;
    shard->log->open_hurries = false;
    return WP_OK;
}

struct wp_buffer *wp_shard_entry(struct shard *shard, size_t size)
{
    if (shard->log->open_waiters.count > 0 && shard->log->open.size + size > ENTRY_TARGET_BYTES &&
        wp_shard_seal(shard)) {
        return NULL;
    }
    if (shard->log->open.size == 0 && wp_entry_head_encode(shard->reactor->leader_ms, &shard->log->open)) {
        return NULL;
    }
    return &shard->log->open;
}

int wp_shard_waiter_reserve(struct shard *shard)
{
    struct waiters *waiters = &shard->log->open_waiters;
    return WP_ARRAY_RESERVE(waiters->items, waiters->count, waiters->capacity, 32);
}

void wp_shard_wait(struct shard *shard, const struct waiter *waiter)
{
    WP_ASSERT(shard->log->open_waiters.count < shard->log->open_waiters.capacity);
    shard->log->open_hurries = shard->log->open_hurries || waiter->hurries || waiter->stat;
    if (waiter->stat) {
        shard->log->stat_waits = true;
    }
    if (!waiter->patient) {
        shard->log->open_leaves_ms = 0;
    } else if (shard->log->open_waiters.count == 0) {
        shard->log->open_leaves_ms = shard->reactor->mono_ms + PATIENT_MS;
    }
    shard->log->open_waiters.items[shard->log->open_waiters.count++] = *waiter;
}

int wp_level_check(const struct wp_reactor *reactor, uint32_t number, uint8_t type)
{
    uint32_t level = number == WP_META_GROUP ? wp_meta_level(type) : wp_command_find(type)->level;
    bool is_above = level > WP_FEATURE_LEVEL_FLOOR && level > wp_roster_level(reactor->roster);
    return reactor->roster->version > 0 && is_above ? WP_E_FEATURE_LEVEL : WP_OK;
}

bool wp_shard_is_below_floor(const struct shard *shard)
{
    return shard->machine && wp_machine_level(shard->machine) < WP_FEATURE_LEVEL_FLOOR;
}

/* The feature-level gate, and what must precede the command in the log. A shard's own level suffices, since
 * this router's roster may be older than the shard's log. */
static int command_prepare(struct shard *shard, uint8_t type)
{
    if (shard->number == WP_META_GROUP) {
        return wp_level_check(shard->reactor, WP_META_GROUP, type);
    }
    const struct wp_command_kind *kind = wp_command_find(type);
    int error = WP_OK;
    if (kind->level > wp_machine_level(shard->machine) || wp_shard_is_below_floor(shard)) {
        if (wp_roster_level(shard->reactor->roster) < WP_FEATURE_LEVEL_FLOOR) {
            return WP_E_UNAVAILABLE; /* The meta group is about to name a level, or to raise it. */
        }
        error = wp_level_check(shard->reactor, shard->number, type);
        error = error || type == WP_COMMAND_LEVEL ? error : wp_shard_level_propose(shard, NULL);
    }
    /* A deposed leader may have missed the upgrade, and devices take this refusal as final. */
    if (error == WP_E_FEATURE_LEVEL && !(kind->flags & WP_CMD_OPERATOR) &&
        !wp_shard_confirmed(shard, wp_clock_boot_ms())) {
        return WP_E_UNAVAILABLE;
    }
    if (!error && kind->flags & WP_CMD_AFTER_CURSORS) {
        wp_shard_cursors(shard);
    }
    return error;
}

int wp_shard_command(
    struct shard *shard, uint8_t type, const ProtobufCMessage *message, const struct waiter *waiter)
{
    size_t size = WP_RECORD_HEAD_SIZE + protobuf_c_message_get_packed_size(message);
    if (size > WP_ENTRY_SIZE_MAX - WP_ENTRY_HEAD_SIZE) {
        return WP_E_TOO_LARGE; /* the group would refuse the whole entry, which nobody could answer */
    }
    int error = command_prepare(shard, type);
    if (error) {
        return error;
    }
    struct wp_buffer *entry = wp_shard_entry(shard, size);
    if (!entry || wp_shard_waiter_reserve(shard) || wp_schema_append(entry, type, message)) {
        return WP_E_NOMEM;
    }
    wp_shard_wait(shard, waiter ? waiter : &(struct waiter){0});
    return WP_OK;
}

int wp_shard_level_propose(struct shard *shard, const struct waiter *waiter)
{
    Wp__CommandLevel command = WP__COMMAND_LEVEL__INIT;
    command.level = wp_roster_level(shard->reactor->roster);
    return wp_shard_command(shard, WP_COMMAND_LEVEL, &command.base, waiter);
}

bool wp_shard_backlogged(const struct shard *shard, uint32_t count)
{
    for (const struct proposal *at = STAILQ_FIRST(&shard->log->sealed); at && count > 0;
        at = STAILQ_NEXT(at, next)) {
        count--;
    }
    return count == 0;
}

int wp_shard_serves(const struct shard *shard)
{
    if (!shard || shard->reactor->stopping || !wp_group_leading(shard->group) ||
        wp_shard_is_below_floor(shard) || wp_shard_awaits_correction(shard) ||
        !wp_clock_known(shard->reactor)) {
        return WP_E_NOT_LEADER;
    }
    return WP_OK;
}

bool wp_shard_confirmed(const struct shard *shard, uint64_t boot_ms)
{
    uint64_t accepted_ms = wp_group_lease_ms(shard->group);
    return wp_shard_serves(shard) == WP_OK && accepted_ms > 0 && boot_ms < accepted_ms + LEASE_ECHO_MS;
}

void wp_shard_cursors(struct shard *shard)
{
    static const struct waiter nobody;
    bool added = true;
    while (added) {
        struct wp_buffer *entry = wp_shard_entry(shard, CURSORS_BYTES_MAX);
        if (!entry || wp_shard_waiter_reserve(shard) ||
            wp_dispatch_cursors_take(shard->dispatch, entry, &added)) {
            return; /* still gathered; the next turn tries again */
        }
        if (added) {
            wp_shard_wait(shard, &nobody);
        }
    }
}

bool wp_shard_idle(const struct shard *shard)
{
    return shard->log->open_waiters.count == 0 && STAILQ_EMPTY(&shard->log->sealed) &&
           STAILQ_EMPTY(&shard->log->in_flight) &&
           (!shard->dispatch || wp_dispatch_cursors_due_ms(shard->dispatch) == UINT64_MAX);
}

struct waiters wp_shard_committed(struct shard *shard)
{
    struct proposal *proposal = STAILQ_FIRST(&shard->log->in_flight);
    struct waiters waiters = {0};
    if (proposal) {
        STAILQ_REMOVE_HEAD(&shard->log->in_flight, next);
        shard->log->in_flight_count--;
        waiters = proposal->waiters;
        proposal->waiters.items = NULL;
        proposal_free(proposal);
    }
    return waiters;
}

void wp_answer_relay(struct shard *shard, const struct waiter *waiter, const struct wp_result *result)
{
    struct wp_answer *answer = waiter->context;
    (void)shard;
    answer->answered(answer, (uint32_t)waiter->number, result->error);
}

static void waiters_refuse(struct shard *shard, const struct waiters *waiters, int error, int answer_error)
{
    for (uint32_t i = 0; i < waiters->count; i++) {
        const struct waiter *waiter = &waiters->items[i];
        if (waiter->answer) {
            waiter->answer(shard, waiter,
                &(struct wp_result){.error = waiter->answer == wp_answer_relay ? answer_error : error});
        }
    }
}

void wp_shard_refuse_all(struct shard *shard, int error)
{
    struct proposals *const lists[] = {&shard->log->in_flight, &shard->log->sealed};
    for (int i = 0; i < 2; i++) {
        /* What gateways sent is known again by its ids and numbers. A command of the operator is not: what is
         * in flight may still be committed, and must not be given again by itself. */
        int answer_error = lists[i] == &shard->log->in_flight ? WP_E_TIMEOUT : error;
        for (struct proposal *proposal; (proposal = STAILQ_FIRST(lists[i]));) {
            STAILQ_REMOVE_HEAD(lists[i], next);
            waiters_refuse(shard, &proposal->waiters, error, answer_error);
            proposal_free(proposal);
        }
    }
    shard->log->in_flight_count = 0;
    waiters_refuse(shard, &shard->log->open_waiters, error, error);
    shard->log->open_waiters.count = 0;
    shard->log->open.size = 0;
    shard->log->open_hurries = false;
}

void wp_reactor_gauges(const struct wp_reactor *reactor, struct wp_reactor_gauges *ret_gauges)
{
    pthread_mutex_lock(&reactor->core->guard);
    *ret_gauges = reactor->core->gauges;
    pthread_mutex_unlock(&reactor->core->guard);
}
