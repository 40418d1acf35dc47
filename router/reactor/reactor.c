/* The toolbox of a reactor: failure, finding shards, and what other threads may ask of it. It calls no other
 * file of the reactor; the loop is in loop.c.
 *
 * Invariants
 *   1. Only the loop's thread touches shards, peers and the fabric; the guarded part is all that others see.
 *   2. After wp_reactor_fail nothing is proposed, applied or answered. */
#include "router/reactor/reactor_state.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/error.h"

void wp_reactor_fail(struct wp_reactor *reactor, int error, const char *what)
{
    if (reactor->failed) {
        return;
    }
    reactor->failed = true;
    char store_text[256];
    char text[384];
    wp_store_error_text(reactor->config.store, store_text, sizeof(store_text));
    snprintf(text, sizeof(text), "reactor %u: %s: %s%s%s", reactor->config.index, what, wp_error_text(error),
        store_text[0] ? ": " : "", store_text);
    reactor->config.fatal(reactor->config.context, error, text);
}

struct shard *wp_reactor_shard(struct wp_reactor *reactor, uint64_t number)
{
    const struct wp_reactor_config *config = &reactor->config;
    if (number < 1 || number > config->shard_count || (number - 1) % config->reactor_count != config->index) {
        return NULL;
    }
    struct shard *shard = &reactor->shards[(number - 1) / config->reactor_count];
    return shard->group ? shard : NULL;
}

struct shard *wp_shard_next(struct wp_reactor *reactor, const struct shard *shard)
{
    uint32_t i = shard ? (uint32_t)(shard - reactor->shards) + 1 : 0;
    while (i < reactor->shard_count && !reactor->shards[i].group) {
        i++;
    }
    return i < reactor->shard_count ? &reactor->shards[i] : NULL;
}

struct shard *wp_reactor_group_of(struct wp_reactor *reactor, uint64_t number)
{
    struct shard *meta = &reactor->shards[reactor->shard_count];
    return number != WP_META_GROUP ? wp_reactor_shard(reactor, number) : meta->group ? meta : NULL;
}

struct shard *wp_group_next(struct wp_reactor *reactor, const struct shard *shard)
{
    uint32_t i = shard ? (uint32_t)(shard - reactor->shards) + 1 : 0;
    while (i <= reactor->shard_count && !reactor->shards[i].group) {
        i++;
    }
    return i <= reactor->shard_count ? &reactor->shards[i] : NULL;
}

void wp_reactor_clock(struct wp_reactor *reactor)
{
    reactor->mono_ms = wp_clock_boot_ms();
}

void wp_reactor_wake(struct wp_reactor *reactor)
{
    wp_waker_wake(&reactor->core->waker);
}

bool wp_reactor_ready(const struct wp_reactor *reactor)
{
    return __atomic_load_n(&reactor->core->ready, __ATOMIC_RELAXED);
}

void wp_reactor_stop_begin(struct wp_reactor *reactor)
{
    __atomic_store_n(&reactor->core->stop_asked, true, __ATOMIC_RELAXED);
}

void wp_reactor_stop(struct wp_reactor *reactor)
{
    if (!reactor->core->thread_started) {
        return;
    }
    wp_reactor_stop_begin(reactor);
    pthread_join(reactor->core->thread, NULL);
    reactor->core->thread_started = false;
}

uint64_t wp_reactor_turns(const struct wp_reactor *reactor)
{
    return __atomic_load_n(&reactor->core->turns, __ATOMIC_RELAXED);
}

int wp_reactor_post(struct wp_reactor *reactor, struct wp_reactor_job *job)
{
    pthread_mutex_lock(&reactor->core->guard);
    int error = reactor->core->hand_over_closed        ? WP_E_CLOSED
                : reactor->core->job_count >= JOBS_MAX ? WP_E_FULL
                                                       : WP_OK;
    if (!error) {
        job->next = NULL;
        *reactor->core->jobs_last = job;
        reactor->core->jobs_last = &job->next;
        reactor->core->job_count++;
    }
    pthread_mutex_unlock(&reactor->core->guard);
    if (!error) {
        wp_waker_wake(&reactor->core->waker);
    }
    return error;
}

/* --- for jobs
 * --------------------------------------------------------------------------------------------------- */

struct wp_machine *wp_reactor_machine(struct wp_reactor *reactor, uint32_t shard)
{
    struct shard *found = wp_reactor_shard(reactor, shard);
    return found ? found->machine : NULL;
}

struct wp_dispatch *wp_reactor_dispatch(struct wp_reactor *reactor, uint32_t shard)
{
    struct shard *found = wp_reactor_shard(reactor, shard);
    return found ? found->dispatch : NULL;
}

struct wp_group *wp_reactor_group(struct wp_reactor *reactor, uint32_t shard)
{
    struct shard *found = wp_reactor_shard(reactor, shard);
    return found ? found->group : NULL;
}

bool wp_reactor_leads_meta(struct wp_reactor *reactor)
{
    const struct shard *meta = wp_reactor_group_of(reactor, WP_META_GROUP);
    return meta && wp_group_leading(meta->group);
}

uint32_t wp_reactor_shard_first(struct wp_reactor *reactor)
{
    const struct shard *shard = wp_shard_next(reactor, NULL);
    return shard ? shard->number : 0;
}

uint32_t wp_reactor_shard_next(struct wp_reactor *reactor, uint32_t number)
{
    const struct shard *shard = wp_shard_next(reactor, wp_reactor_shard(reactor, number));
    return shard ? shard->number : 0;
}

void wp_reactor_peers_each(
    const struct wp_reactor *reactor, void (*each)(void *context, const char *node), void *context)
{
    for (uint32_t slot = 0; slot < PEERS_MAX; slot++) {
        if (reactor->core->peers[slot] &&
            wp_link_role(reactor->core->peers[slot]->link) == WP__ROLE__ROLE_GATEWAY) {
            each(context, wp_link_node(reactor->core->peers[slot]->link));
        }
    }
}
