/* Tells when this machine's way to others may have changed: another Wi-Fi, a cable, a VPN, a default route.
 * What changes nothing of that (signal strength, an address that was confirmed) is not told. One loop's
 * thread. */
#ifndef WP_AGENT_NETWORK_H
#define WP_AGENT_NETWORK_H

#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

#include "base/bytes.h"

#define WP_ROUTES_MAX 8u

struct wp_network {
    uv_poll_t poll;
    uv_timer_t settle;  /* changes come in groups */
    int fd;             /* rtnetlink(7); -1: there is none, and nothing is ever told */
    uint64_t addresses; /* what they were when it was told last, as a number */
    struct {
        uint64_t which, what;
    } routes[WP_ROUTES_MAX]; /* what was said last about each default route */
    unsigned routes_next;    /* takes the place of the oldest */
    bool hint;               /* a default route changed, or the kernel said more than was read */
    void (*changed)(void *context);
    void *context;
};

/* WP_OK or WP_E_IO: the system gives no such socket. */
int wp_network_start(
    uv_loop_t *loop, void (*changed)(void *context), void *context, struct wp_network *network);
/* The memory is needed until the loop has closed its handles. */
void wp_network_stop(struct wp_network *network);

/* For its tests. Takes what the kernel said; whether it may mean a change. */
bool wp_network_take(struct wp_network *network, struct wp_slice messages);

#endif
