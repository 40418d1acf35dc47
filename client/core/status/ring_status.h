/* What the sender of an open STAT knows about the calls and texts that it has caused
 * (router/state/ring/README.md). Nothing here uses the store; stat.h does that.
 *
 * A ring is only a hint, so no other status of a message depends on it. Notices may be repeated and may come
 * in any order. */
#ifndef WP_CORE_RING_STATUS_H
#define WP_CORE_RING_STATUS_H

#include "client/core/state/core.h"

/* A call counts as ended after this time, because the notice of its end can be lost. */
#define WP_RING_CALLING_MAX_MS 75000U

/* Reads the cluster's notice `ring`. Returns false if it is malformed, or its outcome is unknown. */
bool wp_ring_notice_read(
    struct wp_core *core, const struct wp_connection_receipt *receipt, Wp__HomeNotice *ret_notice);
/* Takes such a notice, which `stat` then borrows. Returns whether `stat` has changed. */
bool wp_ring_notice_merge(struct wp_core *core, Wp__HomeStat *stat, Wp__HomeNotice *notice);
/* Whether a call has started, and has neither ended nor expired. */
bool wp_ring_is_calling(const Wp__HomeStat *stat);
/* Ends the calls that have lasted too long. Returns whether there was one. */
bool wp_ring_calls_expire(Wp__HomeStat *stat, uint64_t now_ms);
/* Adds `rings` to the JSON of this user's STAT, while that is open. */
void wp_ring_json_add(struct wp_core *core, const Wp__HomeMessage *message, json_t *out);

#endif
