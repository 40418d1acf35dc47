/* Whose telephone an open STAT may ring: the turns of this shard's addresses that have a target. These are
 * reads, on the state machine's thread. Times are leader times. */
#ifndef WP_ROUTER_STATE_RING_TURN_H
#define WP_ROUTER_STATE_RING_TURN_H

#include "router/state/paging/paging.h"

/* An open STAT has turned to an address, which has not answered. */
struct wp_ring_turn {
    const struct wp_trace *trace;
    const char *address;
    uint64_t time_ms;
    bool is_cover;
    bool is_last_resort;
    bool is_vacant; /* No device there can show it, whatever the leader knows of connections. */
};

/* Calls `each` for the turns of `address`, or with NULL of every address, oldest trace first. One trace may
 * have several for an address. It stops at the first error of `each`, and returns that. */
[[nodiscard]] int wp_ring_turns_each(const struct wp_machine *machine, const char *address, uint64_t now_ms,
    int (*each)(void *context, const struct wp_ring_turn *turn), void *context);

/* Since when the address has left this STAT unanswered, or the earlier ones that it replaces. */
uint64_t wp_ring_turn_since_ms(const struct wp_machine *machine, const struct wp_ring_turn *turn);

#endif
