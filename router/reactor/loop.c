/* The event loop's own sources of events: the tick, work from other threads, and the moment before it sleeps.
 * link.c has those of the fabric.
 *
 * Invariants
 *   1. A tick or a hand-over settles what it caused before it returns (turn.h).
 *   2. Every job that wp_reactor_post accepted runs, at the latest when the reactor closes. */
#include "router/reactor/loop.h"

#include "base/clock.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/reactor/turn.h"

#define GAUGES_MS 1000u
#define STOP_MS_MAX 3000u
/* What followers apply in one turn. An entry is not divided. */
#define APPLY_STEP_BYTES 2048u
#define APPLY_STEPS_MAX 16u
#define APPLY_US_MAX 500u

static void apply_check(struct wp_reactor *reactor, int error)
{
    if (error) {
        wp_reactor_fail(reactor, error, "applying the log");
    }
}

static void jobs_run(struct wp_reactor *reactor, struct wp_reactor_job *jobs)
{
    while (jobs) {
        struct wp_reactor_job *job = jobs;
        jobs = job->next;
        job->run(job, reactor);
    }
}

/* Followers catch up after each tick, a portion in each turn, so that frames are answered in between. */
static void followers_apply(struct wp_reactor *reactor)
{
    struct reactor_core *core = reactor->core;
    uint64_t until_us = wp_clock_mono_us() + APPLY_US_MAX;
    uint32_t done = 0; /* Consecutive slots that have nothing more to apply. */
    for (uint32_t steps = 0; done < reactor->shard_count && !reactor->failed;) {
        struct shard *shard = &reactor->shards[core->apply_next];
        core->apply_next = (core->apply_next + 1) % reactor->shard_count;
        uint64_t budget = APPLY_STEP_BYTES;
        if (shard->group) {
            apply_check(reactor, wp_group_apply_due(shard->group, &budget));
        }
        if (budget > 0) {
            done++;
            continue;
        }
        done = 0;
        steps++;
        if (steps == APPLY_STEPS_MAX || wp_clock_mono_us() >= until_us) {
            break;
        }
    }
    core->applying = done < reactor->shard_count && !reactor->failed;
    if (core->applying) {
        wp_reactor_wake(reactor);
    }
}

static void shard_tick(struct shard *shard)
{
    struct wp_reactor *reactor = shard->reactor;
    wp_group_no_candidate(shard->group, !wp_clock_known(reactor));
    int error = wp_group_tick(shard->group, reactor->mono_ms);
    if (error) {
        wp_reactor_fail(reactor, error, "group tick");
        return;
    }
    WP_SERVICES_CALL(shard_tick, shard);
}

static bool leader_known(const struct shard *shard)
{
    uint64_t leader = wp_group_leader(shard->group);
    if (leader == shard->replica) {
        return wp_group_leading(shard->group);
    }
    return leader != 0;
}

/* Publishes the result of wp_reactor_ready. Without a roster the feature level is unknown. */
static void ready_refresh(struct wp_reactor *reactor)
{
    bool ready = true;
    for (const struct shard *shard = wp_group_next(reactor, NULL); shard && ready;
        shard = wp_group_next(reactor, shard)) {
        ready = leader_known(shard) && reactor->roster->version > 0 && !wp_shard_is_below_floor(shard);
    }
    __atomic_store_n(&reactor->core->ready, ready, __ATOMIC_RELAXED);
}

static bool is_idle(struct wp_reactor *reactor)
{
    for (int i = 0; i < WP_SERVICE_COUNT; i++) {
        if (wp_services[i]->busy && wp_services[i]->busy(reactor)) {
            return false;
        }
    }
    for (struct shard *shard = wp_group_next(reactor, NULL); shard; shard = wp_group_next(reactor, shard)) {
        if (!wp_shard_idle(shard)) {
            return false;
        }
    }
    return true;
}

/* Once nothing waits for an answer, sends the last replies and closes the handles, which ends the loop. */
static void stop_if_idle(struct wp_reactor *reactor)
{
    bool idle = is_idle(reactor);
    if (reactor->closing ||
        (!idle && !reactor->failed && reactor->mono_ms < reactor->core->stop_deadline_ms)) {
        return;
    }
    reactor->closing = true;
    pthread_mutex_lock(&reactor->core->guard);
    reactor->core->hand_over_closed = true;
    struct wp_reactor_job *jobs = reactor->core->jobs_first;
    reactor->core->jobs_first = NULL;
    reactor->core->jobs_last = &reactor->core->jobs_first;
    pthread_mutex_unlock(&reactor->core->guard);
    jobs_run(reactor, jobs);
    WP_SERVICES_CALL(stop, reactor);
    wp_fabric_flush(reactor->fabric);
    wp_fabric_destroy(&reactor->fabric);
    wp_waker_close(&reactor->core->waker);
    wp_pace_destroy(&reactor->core->pace);
    uv_close((uv_handle_t *)&reactor->core->timer, NULL);
    uv_close((uv_handle_t *)&reactor->core->prepare, NULL);
}

/* Runs at the first tick after wp_reactor_stop_begin. */
static void stop_begin(struct wp_reactor *reactor)
{
    reactor->stopping = true;
    reactor->core->stop_deadline_ms = reactor->mono_ms + STOP_MS_MAX;
    reactor->reported_ms = 0; /* The other routers must know before anything is handed over. */
}

static void space_refresh(struct wp_reactor *reactor)
{
    const struct wp_reactor_config *config = &reactor->config;
    if (config->queue_memory_bytes > 0 && config->index > 0) {
        reactor->memory_full = __atomic_load_n(&config->reactors[0]->memory_full, __ATOMIC_RELAXED);
        reactor->memory_short = __atomic_load_n(&config->reactors[0]->memory_short, __ATOMIC_RELAXED);
    }
    struct wp_store_disk disk;
    wp_store_disk(config->store, &disk);
    reactor->disk_full = disk.full;
    reactor->full = disk.full || reactor->memory_full;
    bool is_measured = disk.free_bytes > 0 || disk.full;
    reactor->space_short = reactor->memory_short || (is_measured && disk.free_bytes < 2 * disk.reserve_bytes);
    if (!disk.stalled) {
        reactor->stalled_ms = 0;
    } else if (reactor->stalled_ms == 0) {
        reactor->stalled_ms = reactor->mono_ms;
        reactor->reported_ms = 0; /* The other routers must know before anything is handed over. */
    }
}

void wp_reactor_on_timer(uv_timer_t *timer)
{
    struct wp_reactor *reactor = timer->data;
    wp_reactor_clock(reactor);
    wp_reactor_time(reactor);
    if (!reactor->stopping && __atomic_load_n(&reactor->core->stop_asked, __ATOMIC_RELAXED)) {
        stop_begin(reactor);
    }
    /* The shards take turns to be first, since a gateway may have room for the wake-ups of only a few. */
    for (uint32_t i = 0; i < reactor->shard_count && !reactor->failed; i++) {
        struct shard *shard = &reactor->shards[(reactor->mono_ms / TICK_MS + i) % reactor->shard_count];
        if (shard->group) {
            shard_tick(shard);
        }
    }
    followers_apply(reactor);
    WP_SERVICES_CALL(tick, reactor);
    ready_refresh(reactor);
    space_refresh(reactor);
    if (reactor->config.index == 0) {
        wp_state_flush_if_due(reactor->config.store);
    }
    if (reactor->mono_ms - reactor->core->gauges_ms >= GAUGES_MS) {
        wp_reactor_gauges_refresh(reactor);
    }
    for (uint32_t slot = 0; slot < PEERS_MAX; slot++) {
        struct peer *peer = reactor->core->peers[slot];
        if (peer && peer->held_count > 0) {
            wp_peer_flush(reactor, peer);
        }
        if (peer && peer->map_due) {
            wp_map_tell_all(reactor, peer);
        }
    }
    wp_reactor_settle(reactor);
    if (reactor->stopping) {
        stop_if_idle(reactor);
    }
}

/* Swaps the arrays, so that the committer never waits for the work of this thread. */
static uint32_t completions_take(struct wp_reactor *reactor, struct wp_reactor_job **ret_jobs)
{
    pthread_mutex_lock(&reactor->core->guard);
    struct completion *items = reactor->core->completions;
    uint32_t capacity = reactor->core->completion_capacity;
    uint32_t count = reactor->core->completion_count;
    reactor->core->completions = reactor->core->completions_taken;
    reactor->core->completion_capacity = reactor->core->completions_taken_capacity;
    reactor->core->completion_count = 0;
    *ret_jobs = reactor->core->jobs_first;
    reactor->core->jobs_first = NULL;
    reactor->core->jobs_last = &reactor->core->jobs_first;
    reactor->core->job_count = 0;
    pthread_mutex_unlock(&reactor->core->guard);
    reactor->core->completions_taken = items;
    reactor->core->completions_taken_capacity = capacity;
    return count;
}

void wp_reactor_on_hand_over(void *context)
{
    struct wp_reactor *reactor = context;
    struct wp_reactor_job *jobs;
    uint32_t count = completions_take(reactor, &jobs);
    reactor->core->turn_worked = true;
    wp_reactor_clock(reactor);
    for (uint32_t i = 0; i < count && !reactor->failed; i++) {
        const struct completion *completion = &reactor->core->completions_taken[i];
        struct shard *shard = wp_reactor_group_of(reactor, completion->shard);
        if (shard) {
            apply_check(reactor, wp_group_persisted(shard->group, reactor->mono_ms, completion->tag));
        }
    }
    jobs_run(reactor, jobs);
    wp_reactor_settle(reactor);
    if (reactor->core->applying && !reactor->closing) {
        wp_fabric_send_early(reactor->fabric); /* Replies and deliveries do not wait for followers. */
        followers_apply(reactor);
    }
}

/* One turn is everything since the last prepare, without the time that the loop slept. */
void wp_reactor_on_prepare(uv_prepare_t *prepare)
{
    struct wp_reactor *reactor = prepare->data;
    wp_log_push(reactor->config.store); /* Nothing is settled at the start, or after a failure. */
    uint64_t now_us = wp_clock_mono_us();
    uint64_t idle_us = uv_metrics_idle_time(&reactor->loop) / 1000;
    uint64_t slept_us = idle_us - reactor->core->idle_us;
    uint64_t passed_us = now_us - reactor->core->prepared_us;
    if (reactor->core->turn_worked) {
        wp_metric_observe_us(WP_H_TURN, passed_us > slept_us ? passed_us - slept_us : 0);
    }
    reactor->core->prepared_us = now_us;
    reactor->core->idle_us = idle_us;
    reactor->core->turn_worked = false;
    __atomic_store_n(&reactor->core->turns, reactor->core->turns + 1, __ATOMIC_RELAXED);
}
