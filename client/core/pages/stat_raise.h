/* What becomes of this user's open STAT messages in a new epoch (README.md, "After a
 * restore"). Each is *raised*, which is to send it to its own address again so that it escalates, or it
 * *lapses*, and is then shown as overdue. None stays open in silence. An unanswered urgent page is raised
 * too. A raised page keeps its row on every device, and its home knows it by a new ID. */
#ifndef WP_CORE_STAT_RAISE_H
#define WP_CORE_STAT_RAISE_H

#include "client/core/state/core.h"

#define WP_STAT_RAISE_AGE_MAX_S 3600U /* An older STAT must not ring again. */

/* Whether it is this user's STAT, and was escalating, as far as this device knows. */
bool wp_stat_is_open(const struct wp_row *row, const Wp__HomeMessage *message);
/* Whether it is this user's urgent page of the last 12 hours, and nobody has answered it. */
bool wp_urgent_page_is_open(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *message);
/* This user's urgent page `key` is about to be raised. Ends it under its present ID. */
void wp_former_home_end(struct wp_core *core, int64_t key);
/* The cluster has somebody else's page `key` under `id`. Does nothing unless that ID is new for it.
 * `first_sent_ms` may be 0. */
void wp_page_raised(struct wp_core *core, int64_t key, struct wp_slice id, uint64_t first_sent_ms);
/* Marks message `key` as lapsed or as escalating again, if it is open. */
void wp_stat_lapse(struct wp_core *core, int64_t key, bool lapsed);
/* Moves a raise to the routine lane if its STAT has ended while it was queued. Somebody may still lack it. */
void wp_stat_raise_check(struct wp_core *core, Wp__HomeOutgoing *outgoing);
/* The cluster has accepted a raise, or it has ended with `error`. */
void wp_stat_raise_done(struct wp_core *core, const Wp__HomeOutgoing *outgoing, int error);
/* Applies the COPY by which another of this user's devices reports a raise. */
void wp_stat_raise_copied(struct wp_core *core, const Wp__Letter *copy);

#endif
