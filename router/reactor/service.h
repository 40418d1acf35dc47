/* Reactor services: the parts of a reactor that keep state of their own and act on its events.
 *
 * A service is one file, which defines a private struct and `wp_NAME_service`, and one row in
 * WP_SERVICE_TABLE. It works through shard.h. All hooks are optional, run on the reactor's thread in table
 * order, and must not block. Hooks that take a shard are not called for the meta group. */
#ifndef WP_ROUTER_REACTOR_SERVICE_H
#define WP_ROUTER_REACTOR_SERVICE_H

#include <stddef.h>
#include <stdint.h>

struct shard;
struct wp_event;
struct wp_reactor;

// clang-format off
#define WP_SERVICE_TABLE(X) \
    X(clock) \
    X(correction) \
    X(outbox) \
    X(lag) \
    X(refusals) \
    X(deadlines) \
    X(locks) \
    X(vault) \
    X(push) \
    X(rings) \
    X(bridges) \
    X(health) \
    X(undelivered) \
    X(unreachable) \
    X(incidents) \
    X(roster) \
    X(meta) \
    X(watch) \
    X(form) \
    X(epoch) \
    X(replicas) \
    X(forwarding) \
    X(snapshots) \
    X(reports) \
    X(divergence) \
    X(throttle) \
    X(leadership) \
    X(reconcile) \
    X(directory) \
    X(shares)
// clang-format on

struct wp_reactor_service {
    /* Zeroed memory at reactor->services[WP_SERVICE_NAME] and, in every slot, at
     * shard->services[WP_SERVICE_NAME]. Both live as long as the reactor. With a size of 0 the service may
     * keep a pointer there until `close`. */
    size_t reactor_bytes;
    size_t shard_bytes;

    void (*start)(struct wp_reactor *reactor);   /* Before any shard is opened. */
    void (*tick)(struct wp_reactor *reactor);    /* Every 25 ms, after `shard_tick`. */
    bool (*busy)(struct wp_reactor *reactor);    /* True delays a clean stop, for a bounded time. */
    void (*stop)(struct wp_reactor *reactor);    /* The last chance to answer: the links close next. */
    void (*destroy)(struct wp_reactor *reactor); /* No work is running any more. */
    /* The connection to reactor `index` of router `node` broke; `was_up` is false if it never worked. */
    void (*router_lost)(struct wp_reactor *reactor, uint32_t node, uint32_t index, bool was_up);

    int (*open)(struct shard *shard); /* A replica opens. Returns WP_OK or WP_E_NOMEM. */
    void (*shard_tick)(struct shard *shard);
    void (*turn)(struct shard *shard); /* At the end of each loop turn, before its entry is proposed. */
    void (*event)(struct shard *shard, const struct wp_event *event);
    void (*applied)(struct shard *shard); /* After each entry, on every replica. */
    void (*leading)(struct shard *shard, bool leading);
    void (*close)(struct shard *shard); /* Also called for a slot that has no open replica. */
};

enum wp_service_id {
#define X(name) WP_SERVICE_##name,
    WP_SERVICE_TABLE(X)
#undef X
        WP_SERVICE_COUNT
};

#define X(name) extern const struct wp_reactor_service wp_##name##_service;
WP_SERVICE_TABLE(X)
#undef X

extern const struct wp_reactor_service *const wp_services[WP_SERVICE_COUNT];

/* Calls one hook of every service that has it. */
#define WP_SERVICES_CALL(hook, ...)                                                                          \
    for (int service_ = 0; service_ < WP_SERVICE_COUNT; service_++) {                                        \
        if (wp_services[service_]->hook) {                                                                   \
            wp_services[service_]->hook(__VA_ARGS__);                                                        \
        }                                                                                                    \
    }

/* Allocates the state of all services for a reactor, or for one of its slots. Returns WP_OK or WP_E_NOMEM;
 * call wp_services_free in both cases. */
[[nodiscard]] int wp_services_alloc(void *states[WP_SERVICE_COUNT], bool of_shard);
void wp_services_free(void *states[WP_SERVICE_COUNT]);

#endif
