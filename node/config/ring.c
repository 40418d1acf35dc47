/* The checks of the `ring` section that need only the text of its keys. */
#include "node/config/ring.h"

#include <string.h>
#include <sys/socket.h>

#include "base/error.h"
#include "base/try.h"
#include "node/config/load.h"
#include "proto/ring.h"

#define RING struct wp_ring_config
#define ROUTE struct wp_ring_route_config

[[nodiscard]] static int pbx_check(struct wp_config_guard *guard, unsigned line, const RING *ring)
{
    char host[64];
    uint32_t port;
    if (wp_ring_config_simulates(ring) || (wp_config_address_split(ring->pbx, host, sizeof host, &port) &&
                                              port > 0 && wp_config_host_family(host) != AF_UNSPEC)) {
        return WP_OK;
    }
    return wp_config_guard_fail(
        guard, line, "\"pbx\" must be IPV4:PORT or [IPV6]:PORT, not \"%s\"", ring->pbx);
}

[[nodiscard]] static int calls_check(struct wp_config_guard *guard, const RING *ring)
{
    unsigned line = wp_config_guard_line(guard, "ring", "pbx");
    WP_TRY(pbx_check(guard, line, ring));
    if (!ring->allow[0]) {
        return wp_config_guard_fail(
            guard, line, "\"pbx\" needs ring.allow, the numbers that may be dialled, such as 4XXX");
    }
    if (!ring->caller_id[0]) {
        return wp_config_guard_fail(
            guard, line, "\"pbx\" needs ring.caller_id, the number that calls come from");
    }
    if (!ring->realm[0] != !ring->credentials_file[0]) {
        return wp_config_guard_fail(guard, line, "a login needs both ring.realm and ring.credentials_file");
    }
    if (strcmp(ring->transport, "udp") != 0 && strcmp(ring->transport, "tcp") != 0) {
        return wp_config_guard_fail(guard, wp_config_guard_line(guard, "ring", "transport"),
            "\"transport\" must be udp or tcp, not \"%s\"", ring->transport);
    }
    return WP_OK;
}

[[nodiscard]] static int route_check(struct wp_config_guard *guard, const RING *ring, uint32_t index)
{
    const ROUTE *route = &ring->routes[index];
    unsigned line = wp_config_guard_item_line(guard, "ring", "routes", index);
    if (index == WP_RING_ROUTES_MAX) {
        return wp_config_guard_fail(guard, line, "a bridge has at most %u routes", WP_RING_ROUTES_MAX);
    }
    for (const ROUTE *other = ring->routes; other < route; other++) {
        if (strcmp(other->name, route->name) == 0) {
            return wp_config_guard_fail(guard, line, "the route \"%s\" is listed twice", route->name);
        }
    }
    return wp_config_check_name(guard, line, "name", route->name);
}

bool wp_ring_config_enabled(const RING *ring)
{
    return ring->pbx[0] || ring->routes_count > 0;
}

bool wp_ring_config_simulates(const RING *ring)
{
    return strcmp(ring->pbx, "simulated") == 0;
}

int wp_ring_config_check(struct wp_config_guard *guard, const RING *ring)
{
    WP_TRY(wp_config_check_name(
        guard, wp_config_guard_line(guard, "ring", "account"), "account", ring->account));
    if (ring->pbx[0]) {
        WP_TRY(calls_check(guard, ring));
    } else if (ring->allow[0] || ring->caller_id[0]) {
        const char *key = ring->allow[0] ? "allow" : "caller_id";
        return wp_config_guard_fail(guard, wp_config_guard_line(guard, "ring", key),
            "\"%s\" needs ring.pbx, the address of the telephone system", key);
    }
    for (uint32_t i = 0; i < ring->routes_count; i++) {
        WP_TRY(route_check(guard, ring, i));
    }
    return WP_OK;
}
