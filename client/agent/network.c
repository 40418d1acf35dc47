/* Why: a connection over a network that is gone looks alive until something is asked, and a person waits
 * meanwhile.
 *
 * Invariant: what leaves no other addresses and no other default route wakes this process at most, and sends
 * nothing. */
#include "client/agent/network.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/error.h"
#include "base/log.h"

#define SETTLE_MS 250u
#define GROUPS (RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_ROUTE)

#define HASH_BEGIN 14695981039346656037ull /* FNV-1a */

static uint64_t hash_add(uint64_t hash, const void *data, size_t size)
{
    const uint8_t *bytes = data;
    for (size_t i = 0; i < size; i++) {
        hash = (hash ^ bytes[i]) * 1099511628211ull;
    }
    return hash;
}

/* Those that others can be reached from, in any order. */
static uint64_t addresses_look(void)
{
    uint64_t sum = 0;
    struct ifaddrs *list;
    if (getifaddrs(&list) != 0) {
        return 0;
    }
    for (const struct ifaddrs *at = list; at; at = at->ifa_next) {
        int family = at->ifa_addr && (at->ifa_flags & IFF_RUNNING) && !(at->ifa_flags & IFF_LOOPBACK)
                         ? at->ifa_addr->sa_family
                         : AF_UNSPEC;
        uint64_t hash = hash_add(HASH_BEGIN, at->ifa_name, strlen(at->ifa_name));
        if (family == AF_INET) {
            struct sockaddr_in address;
            memcpy(&address, at->ifa_addr, sizeof address);
            sum += hash_add(hash, &address.sin_addr, sizeof address.sin_addr);
        } else if (family == AF_INET6) {
            struct sockaddr_in6 address;
            memcpy(&address, at->ifa_addr, sizeof address);
            sum += IN6_IS_ADDR_LINKLOCAL(&address.sin6_addr)
                       ? 0
                       : hash_add(hash, &address.sin6_addr, sizeof address.sin6_addr);
        }
    }
    freeifaddrs(list);
    return sum;
}

/* Parts of a message begin at multiples of 4 (NLMSG_ALIGN, RTA_ALIGN). */
static void slice_cut(struct wp_slice *slice, size_t size)
{
    size_t whole = NLMSG_ALIGN(size) < slice->size ? NLMSG_ALIGN(size) : slice->size;
    *slice = wp_slice(slice->data + whole, slice->size - whole);
}

static bool route_note(struct wp_network *network, uint64_t which, uint64_t what)
{
    for (unsigned i = 0; i < WP_ROUTES_MAX; i++) {
        if (network->routes[i].which == which) {
            bool changes = network->routes[i].what != what;
            network->routes[i].what = what;
            return changes;
        }
    }
    unsigned at = network->routes_next++ % WP_ROUTES_MAX;
    network->routes[at].which = which;
    network->routes[at].what = what;
    return true;
}

/* Whether this says something new about a default route: IPv4 has one for each metric, IPv6 also one for each
 * gateway. How old it is counts for nothing: routers tell that again and again, and in turn. */
static bool route_changes(struct wp_network *network, uint16_t type, struct wp_slice message)
{
    struct rtmsg route;
    if (message.size < sizeof route) {
        return false;
    }
    memcpy(&route, message.data, sizeof route);
    if (route.rtm_dst_len != 0 || route.rtm_type != RTN_UNICAST) {
        return false;
    }
    uint64_t which = hash_add(HASH_BEGIN, &route.rtm_family, sizeof route.rtm_family);
    uint64_t what = hash_add(HASH_BEGIN, &type, sizeof type);
    struct rtattr part;
    for (slice_cut(&message, sizeof route); message.size >= sizeof part; slice_cut(&message, part.rta_len)) {
        memcpy(&part, message.data, sizeof part);
        if (part.rta_len < sizeof part || part.rta_len > message.size) {
            break;
        }
        if (part.rta_type == RTA_GATEWAY || part.rta_type == RTA_OIF || part.rta_type == RTA_PRIORITY) {
            what = hash_add(what, message.data, part.rta_len);
            bool names = route.rtm_family == AF_INET6 || part.rta_type == RTA_PRIORITY;
            which = names ? hash_add(which, message.data, part.rta_len) : which;
        }
    }
    return route_note(network, which, what);
}

bool wp_network_take(struct wp_network *network, struct wp_slice messages)
{
    bool any = false;
    struct nlmsghdr header;
    for (; messages.size >= sizeof header; slice_cut(&messages, header.nlmsg_len)) {
        memcpy(&header, messages.data, sizeof header);
        if (header.nlmsg_len < sizeof header || header.nlmsg_len > messages.size) {
            break;
        }
        any = true;
        if (header.nlmsg_type == RTM_NEWROUTE || header.nlmsg_type == RTM_DELROUTE) {
            network->hint |= route_changes(network, header.nlmsg_type,
                wp_slice(messages.data + NLMSG_HDRLEN, header.nlmsg_len - NLMSG_HDRLEN));
        }
    }
    return any;
}

static void settled(uv_timer_t *timer)
{
    struct wp_network *network = timer->data;
    uint64_t addresses = addresses_look();
    bool changed = network->hint || addresses != network->addresses;
    network->addresses = addresses;
    network->hint = false;
    if (changed) {
        wp_log(WP_LOG_INFO, "network_changed", "%s", "");
        network->changed(network->context);
    }
}

/* When the kernel had to drop something, libuv tells an error and stops: the next read says ENOBUFS, and all
 * is well again. */
static void readable(uv_poll_t *poll, int status, int events)
{
    struct wp_network *network = poll->data;
    uint8_t bytes[16384];
    bool any = false;
    (void)events;
    for (unsigned i = 0; i < 64; i++) {
        ssize_t size = recv(network->fd, bytes, sizeof bytes, 0);
        if (size < 0 && errno == ENOBUFS) {
            network->hint = any = true;
        } else if (size <= 0) {
            break;
        } else {
            any = wp_network_take(network, wp_slice(bytes, (size_t)size)) || any;
        }
    }
    if (any && !uv_is_active((uv_handle_t *)&network->settle)) {
        uv_timer_start(&network->settle, settled, SETTLE_MS, 0);
    }
    if (status != 0 && any) {
        uv_poll_start(poll, UV_READABLE, readable);
    } else if (status != 0) {
        wp_log(WP_LOG_WARN, "network_unwatched", "%s", "");
    }
}

int wp_network_start(
    uv_loop_t *loop, void (*changed)(void *context), void *context, struct wp_network *network)
{
    struct sockaddr_nl address = {.nl_family = AF_NETLINK, .nl_groups = GROUPS};
    *network = (struct wp_network){.changed = changed, .context = context};
    network->fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
    if (network->fd >= 0 && (bind(network->fd, (struct sockaddr *)&address, sizeof address) != 0 ||
                                uv_poll_init(loop, &network->poll, network->fd) != 0)) {
        close(network->fd);
        network->fd = -1;
    }
    if (network->fd < 0) {
        return WP_E_IO;
    }
    uv_timer_init(loop, &network->settle);
    network->poll.data = network->settle.data = network;
    network->addresses = addresses_look();
    uv_poll_start(&network->poll, UV_READABLE, readable);
    return WP_OK;
}

static void poll_closed(uv_handle_t *handle)
{
    struct wp_network *network = handle->data;
    close(network->fd);
    network->fd = -1;
}

void wp_network_stop(struct wp_network *network)
{
    if (network->fd >= 0 && !uv_is_closing((uv_handle_t *)&network->poll)) {
        uv_close((uv_handle_t *)&network->settle, NULL);
        uv_close((uv_handle_t *)&network->poll, poll_closed);
    }
}
