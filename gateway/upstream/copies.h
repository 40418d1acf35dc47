/* One PUBLISH to a team is a copy for each member (docs/developer/device.md, "Sealing"). Here its answers become one:
 * the last copy's answer ends it. Pure; one list for each connection. */
#ifndef WP_GATEWAY_COPIES_H
#define WP_GATEWAY_COPIES_H

#include <stdbool.h>
#include <stdint.h>

#include "gateway/upstream/submits.h"

struct wp_copies_open;

#define WP_COPIES_OPEN_MAX 4u   /* PUBLISHes of a connection that are copied at the same time */
#define WP_COPIES_CROWD_MS 250u /* older ones hold back no other teams */
#define WP_COPIES_WAIT_MS 4000u /* as long as a shard may be without a leader: then the others go on */

struct wp_copies {
    struct wp_copies_open *open;
    uint32_t count, capacity;
    bool apart; /* a message of this connection was copied: from now on they wait for each other */
    bool batches; /* it has had copies, so its submits name their followers */
};

void wp_copies_fini(struct wp_copies *copies);
/* `count` answers (at least 1) will come for this PUBLISH, whatever was said before. `line`: a hash of team
 * and lane, with the lane in its last two bits. WP_E_NOMEM. */
int wp_copies_begin(
    struct wp_copies *copies, uint64_t publish, uint32_t count, uint32_t line, uint64_t now_ms);
/* Whether this PUBLISH to a team may be sent: not while another one of its line is open, for at most
 * WP_COPIES_WAIT_MS; behind one that took longer nothing waits again. Nor while too many others are, which
 * STAT passes. When it may, it is open with one answer to come. */
bool wp_copies_may_go(struct wp_copies *copies, uint64_t publish, uint32_t line, uint64_t now_ms);
/* Whether it has to wait for an earlier one of its line. For a PUBLISH that is not going to be copied. */
bool wp_copies_before(const struct wp_copies *copies, uint64_t publish, uint32_t line, uint64_t now_ms);
/* An answer came. True: *answer is to be told to the device, now that of the whole PUBLISH. An error that
 * later may be none becomes WP_E_UNAVAILABLE when other members have it: then it is not called refused. Such
 * an error also takes precedence over a permanent one. */
bool wp_copies_answered(struct wp_copies *copies, struct wp_submit_answer *answer);

#endif
