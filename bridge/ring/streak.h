/* Tells the failure of a whole telephone system or text route from that of one number. Pure.
 *
 * No single response can: Asterisk sends 503 both for a handset that is switched off and for a trunk that is
 * down, and answers probes in both cases. But a system that has failed treats every number alike. So it
 * counts as down once several different numbers in a row have failed in the same way. */
#ifndef WP_BRIDGE_RING_STREAK_H
#define WP_BRIDGE_RING_STREAK_H

#include "proto/ring.h"

#define WP_STREAK_TARGETS 3U

/* Zero it at first, and after each success. */
struct wp_streak {
    char targets[WP_STREAK_TARGETS][WP_RING_TARGET_SIZE];
    unsigned count;
    unsigned status;
};

/* Notes a failure with its SIP or HTTP status, or 0. No failure ends an outage. */
void wp_streak_add(struct wp_streak *streak, const char *target, unsigned status);
bool wp_streak_is_outage(const struct wp_streak *streak);

#endif
