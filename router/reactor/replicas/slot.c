/* Opens and closes the replica in a slot, and connects its Raft group, state machine and dispatcher to the
 * reactor. replica.c and snapshot_pull.c decide when.
 *
 * Invariant: a shard that loses leadership or is evicted keeps no waiter and no attached device. */
#include "router/reactor/replicas/slot.h"

#include "base/error.h"
#include "base/log.h"
#include "base/try.h"
#include "router/reactor/policy.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/divergence.h"
#include "router/reactor/replicas/meta.h"
#include "router/reactor/replicas/snapshot.h"

#define GROUP_INFLIGHT 12u
/* Kept below what a crash would leave applied, for peers that were away for a moment, and log_keep_bytes of
 * them at most; a sole replica keeps nothing. */
#define LOG_KEEP_ENTRIES 100000u
#define FLIGHT_BYTES_MAX (4u << 20)
#define READ_BYTES_MAX (256u << 10)

struct set_aside_search {
    uint32_t device;
    uint64_t count;
};

static bool index_next_pending(const void *context, uint64_t mailbox, uint32_t device, Wp__Lane lane,
    uint64_t after, uint64_t now_ms, struct wp_pending *ret_pending)
{
    return wp_machine_next_pending(context, mailbox, device, lane, after, now_ms, ret_pending);
}

static void set_aside_each(void *context, const struct wp_device_detail *detail)
{
    struct set_aside_search *search = context;
    if (detail->number == search->device) {
        search->count = detail->set_aside;
    }
}

static uint64_t index_set_aside(const void *context, uint64_t mailbox, uint32_t device)
{
    const struct wp_machine *machine = context;
    const char *user = wp_machine_mailbox_user(machine, mailbox);
    struct set_aside_search search = {.device = device};
    if (user && wp_machine_devices_each(machine, user, set_aside_each, &search)) {
        return 0;
    }
    return search.count;
}

[[nodiscard]] static int index_receipt(
    const void *context, uint64_t mailbox, uint64_t sequence, struct wp_receipt_view *ret_view)
{
    return wp_machine_receipt(context, mailbox, sequence, ret_view);
}

static void shard_leading(void *context, bool leading)
{
    struct shard *shard = context;
    wp_log(WP_LOG_INFO, "leadership", "shard=%u leading=%d term=%llu", shard->number, leading,
        (unsigned long long)wp_group_term(shard->group));
    if (leading) {
        shard->leading_ms = shard->reactor->mono_ms;
        shard->reactor->reported_ms = 0; /* The next tick reports it to the other routers. */
    }
    WP_SERVICES_CALL(leading, shard, leading);
    if (leading) {
        wp_map_tell_shard(shard);
        return;
    }
    wp_shard_refuse_all(shard, WP_E_NOT_LEADER);
    wp_dispatch_kick_all(shard->dispatch, WP_E_NOT_LEADER);
}

/* Runs on the committer's thread. */
static void shard_wake(void *context, uint32_t number, uint64_t tag)
{
    struct wp_reactor *reactor = ((struct shard *)context)->reactor;
    pthread_mutex_lock(&reactor->core->guard);
    struct reactor_core *core = reactor->core;
    bool first = core->completion_count == 0;
    if (WP_ARRAY_RESERVE(core->completions, core->completion_count, core->completion_capacity, 256)) {
        /* A completion that is lost would hang its shard permanently. */
        reactor->config.fatal(reactor->config.context, WP_E_NOMEM, "cannot take a completion of the log");
    } else if (!core->hand_over_closed) {
        core->completions[core->completion_count++] = (struct completion){number, tag};
    }
    pthread_mutex_unlock(&reactor->core->guard);
    if (first) {
        wp_waker_wake(&reactor->core->waker); /* After the unlock, since the reactor needs the lock. */
    }
}

/* The same on every router, whatever its file and its roster say: the first leader's first command brings the
 * roster's. */
struct wp_machine_limits wp_shard_limits(const struct wp_reactor *reactor)
{
    return wp_policy_first_limits(reactor->config.shard_count, reactor->config.hash_key);
}

/* Creates what a shard has and the meta group has not. */
[[nodiscard]] static int delivery_create(struct shard *shard)
{
    struct wp_reactor *reactor = shard->reactor;
    const struct wp_reactor_config *config = &reactor->config;
    if (!shard->machine) { /* After a snapshot, a worker thread has loaded it. */
        struct wp_machine_limits limits = wp_shard_limits(reactor);
        WP_TRY(wp_machine_create(config->store, shard->number, &limits, &shard->machine));
    }
    for (int i = 0; i < WP_SERVICE_COUNT; i++) {
        if (wp_services[i]->open) {
            WP_TRY(wp_services[i]->open(shard));
        }
    }
    const struct wp_dispatch_config dispatch = {
        .shard = shard->number,
        .delivery_timeout_ms = config->delivery_timeout_ms,
        .flight_bytes_max = FLIGHT_BYTES_MAX,
        .read_bytes_max = READ_BYTES_MAX,
        .reads_max = 1 + READS_MAX / reactor->shard_count,
    };
    const struct wp_dispatch_index index = {
        shard->machine, index_next_pending, index_receipt, index_set_aside};
    return wp_dispatch_create(&dispatch, &index, reactor->core->cache, &shard->dispatch);
}

int wp_shard_open(struct shard *shard, uint64_t replica, const struct wp_membership *bootstrap)
{
    struct wp_reactor *reactor = shard->reactor;
    const struct wp_reactor_config *config = &reactor->config;
    const bool meta = shard->number == WP_META_GROUP;
    struct wp_group_callbacks callbacks = {
        shard, wp_shard_apply, shard_leading, shard_wake, wp_shard_send, wp_snapshot_needed};
    if (meta) {
        WP_TRY(wp_meta_create(config->store, config->shard_count, &shard->meta));
        callbacks.apply = wp_meta_group_apply;
        callbacks.leading = wp_meta_group_leading;
    } else {
        WP_TRY(delivery_create(shard));
    }
    struct wp_group_config group = {
        .shard = shard->number,
        .replica_id = replica,
        .seed = shard->number * 31 + config->self,
        .log_keep_entries = LOG_KEEP_ENTRIES,
        .log_keep_for_peers = true,
        .log_keep_bytes = config->log_keep_bytes ? config->log_keep_bytes : 1,
        .inflight_entries = GROUP_INFLIGHT,
        .owner_pushes = true,
        .owner_applies = !meta,
        .accept_loss = config->accept_loss && config->accept_loss[shard->number],
    };
    if (bootstrap) {
        group.bootstrap = *bootstrap;
    }
    shard->replica = replica;
    return wp_group_create(config->store, &group, &callbacks, &shard->group);
}

void wp_shard_evict(struct shard *shard)
{
    wp_shard_refuse_all(shard, WP_E_NOT_LEADER);
    if (shard->dispatch) {
        wp_dispatch_kick_all(shard->dispatch, WP_E_NOT_LEADER);
        while (wp_shard_pump(shard)) {
        }
    }
}

void wp_shard_shut(struct shard *shard)
{
    wp_shard_entries_free(shard);
    if (shard->number != WP_META_GROUP) {
        WP_SERVICES_CALL(close, shard);
    }
    wp_divergence_reset(shard);
    shard->replica = 0;
    wp_group_destroy(&shard->group);
    wp_dispatch_destroy(&shard->dispatch);
    wp_machine_destroy(&shard->machine);
    wp_meta_destroy(&shard->meta);
}
