/* What happens when an entry is committed: the machine applies it, those who wait for its commands are
 * answered, and dispatch learns what changed. Nobody is answered from anywhere else with a success (raft.md,
 * rule 11). */
#include <stdlib.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/reactor/replicas/divergence.h"
#include "router/state/records/epoch.h"
#include "router/state/audit/journal.h"
#include "router/state/paging/paging.h"
#include "router/state/records/retime.h"

static void responses_observe(const struct shard *shard)
{
    const struct wp_buffer *responses = &wp_machine_traces(shard->machine)->responses;
    const uint64_t *waits_ms = (const void *)responses->data;
    for (size_t i = 0; i < responses->size / sizeof *waits_ms; i++) {
        wp_metric_observe_us(WP_H_STAT_RESPONSE, waits_ms[i] * 1000);
    }
}

static void idle_log(struct shard *shard, const struct wp_applied *applied)
{
    for (uint32_t i = 0; i < applied->idle_count; i++) {
        const struct wp_idle *idle = &applied->idle[i];
        const char *user = wp_machine_mailbox_user(shard->machine, idle->mailbox);
        wp_metric_add(WP_M_IDLE_DEVICES, 1);
        wp_log(WP_LOG_WARN, "device_idle", "user=%s device=%u unseen_h=%llu", user, idle->device,
            (unsigned long long)((shard->reactor->leader_ms - idle->active_ms) / 3600000));
    }
}

static void event_take(struct shard *shard, const struct wp_event *event)
{
    if (event->type == WP_EVENT_DEVICE_REMOVED) {
        wp_dispatch_kick(shard->dispatch, event->mailbox, event->device, WP_E_NOT_FOUND);
    } else if (event->type == WP_EVENT_MAILBOX_CHANGED) {
        wp_dispatch_renew(shard->dispatch, event->mailbox);
    }
    WP_SERVICES_CALL(event, shard, event);
}

static void results_take(struct shard *shard, const struct wp_applied *applied, const struct waiters *waiters)
{
    uint32_t event = 0;
    WP_ASSERT(waiters->count == 0 || waiters->count == applied->result_count);
    for (uint32_t i = 0; i < applied->result_count; i++) {
        if (waiters->count > 0 && waiters->items[i].answer) {
            waiters->items[i].answer(shard, &waiters->items[i], &applied->results[i]);
        }
        while (event < applied->event_count && applied->events[event].ordinal == i) {
            event_take(shard, &applied->events[event++]);
        }
    }
    wp_shard_appended(shard, applied->appended, applied->appended_count);
    for (uint32_t i = 0; i < applied->removal_count; i++) { /* some may have come with this entry */
        const struct wp_removal *removal = &applied->removals[i];
        wp_dispatch_expired(shard->dispatch, removal->mailbox, removal->lane, removal->sequence);
    }
    if (waiters->count > 0) {
        idle_log(shard, applied);
        responses_observe(shard);
    }
}

int wp_shard_apply(void *context, uint64_t index, uint64_t term, struct wp_slice entry, bool ours)
{
    struct shard *shard = context;
    struct wp_reactor *reactor = shard->reactor;
    struct wp_applied applied = {0};
    uint64_t time_ms;
    struct wp_record_reader reader;
    int error = wp_entry_open(entry, &time_ms, &reader);
    if (error) {
        return WP_E_CORRUPT;
    }
    uint64_t correction = wp_machine_correction(shard->machine)->number;
    wp_arena_reset(&reactor->core->apply_arena);
    const struct wp_journal_head *journal = wp_machine_journal(shard->machine), before = *journal;
    error = wp_machine_apply(shard->machine, index, term, entry, &reactor->core->apply_arena, &applied);
    if (error == WP_E_VERSION) { /* Callers would take this error for a peer's fault. */
        wp_reactor_fail(reactor, error, "the log needs a newer version of Wardpost");
    } else if (error == WP_E_NOMEM) { /* Some callers would try again. */
        wp_reactor_fail(reactor, error, "applying an entry");
    }
    if (error) {
        return error;
    }
    wp_divergence_record(shard, wp_machine_level(shard->machine), index, applied.digest);
    if ((journal->last != before.last || journal->began_ms != before.began_ms) &&
        reactor->config.journalled) {
        reactor->config.journalled(reactor->config.context);
    }
    wp_clock_observe(reactor, wp_machine_time_ms(shard->machine), wp_machine_correction(shard->machine));
    if (wp_machine_correction(shard->machine)->number != correction) {
        wp_dispatch_kick_all(shard->dispatch, WP_E_UNAVAILABLE); /* Gateways learn the time as they attach. */
    }
    struct waiters waiters = ours ? wp_shard_committed(shard) : (struct waiters){0};
    wp_dispatch_tick(shard->dispatch, reactor->mono_ms, reactor->leader_ms);
    results_take(shard, &applied, &waiters);
    WP_SERVICES_CALL(applied, shard);
    free(waiters.items);
    return WP_OK;
}
