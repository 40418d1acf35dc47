/* Tells the throttle how far connected team members are behind, and logs devices that stay behind.
 *
 * Accepting is cheaper than delivering, so the throttle slows routine team messages when members lag
 * (router/delivery/lag.h). A member counts once, with the device that is least behind. Offline and stuck
 * devices are left out, so a few slow phones never slow a team.
 *
 * The shards of a reactor share its thread and its links, so their members are counted together. Each gateway
 * is judged alone: the members behind one that is overloaded may be a small part of all.
 *
 * The worst gateway's lag is wardpost_router_delivery_lag_percent. It slows all teams, because any of them
 * may have members there. Urgent and STAT messages are exempt. A connected device that has had unsent
 * messages for 30 s without a break raises the alarm `devices-behind`. */
#include "router/delivery/lag.h"

#include "base/log.h"
#include "router/reactor/reactor_state.h"

struct starved {
    bool logged;
};

static uint32_t reactor_lag(struct wp_reactor *reactor)
{
    struct shard *shard = wp_shard_next(reactor, NULL);
    while (shard && !wp_lag_possible(shard->dispatch)) {
        shard = wp_shard_next(reactor, shard);
    }
    uint32_t worst = 0;
    for (uint32_t slot = 0; shard && slot < PEERS_MAX; slot++) {
        const struct peer *peer = reactor->core->peers[slot];
        if (!peer || wp_link_role(peer->link) != WP__ROLE__ROLE_GATEWAY) {
            continue;
        }
        struct wp_lag lag = {0};
        for (struct shard *at = wp_shard_next(reactor, NULL); at; at = wp_shard_next(reactor, at)) {
            wp_lag_count(at->dispatch, peer->number, &lag);
        }
        uint32_t level = wp_lag_level(&lag);
        worst = level > worst ? level : worst;
    }
    return worst;
}

static void starved_log(struct shard *shard)
{
    struct starved *starved = shard->services[WP_SERVICE_lag];
    uint32_t count = wp_dispatch_starved(shard->dispatch);
    if ((count > 0) != starved->logged) {
        starved->logged = count > 0;
        wp_log(count > 0 ? WP_LOG_WARN : WP_LOG_INFO, count > 0 ? "devices_behind" : "devices_caught_up",
            "shard=%u devices=%u", shard->number, count);
    }
}

static void lag_tick(struct wp_reactor *reactor)
{
    uint32_t lag = reactor_lag(reactor);
    for (struct shard *shard = wp_shard_next(reactor, NULL); shard; shard = wp_shard_next(reactor, shard)) {
        shard->delivery_lag = lag;
        starved_log(shard);
    }
}

const struct wp_reactor_service wp_lag_service = {.shard_bytes = sizeof(struct starved), .tick = lag_tick};
