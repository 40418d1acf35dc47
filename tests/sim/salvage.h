/* Which messages a recovery owes to whom (I15).
 *
 * The judgement rests on the entries that the survivors were seen to apply, not on what the recovery found. A
 * recipient is excused only if no survivor had its copy or the team's message, or if the outbox item between
 * the two is in a gap that the recovery reports. history.h then demands the rest.
 *
 * Nobody answers a STAT that was sent before the recovery. Its sender raises it again as a person's device
 * does, and counts as warned if that is refused. Otherwise it or its raise must become overdue or be settled,
 * in an entry that is not lost (I21). */
#ifndef WP_SIM_SALVAGE_H
#define WP_SIM_SALVAGE_H

#include "router/recovery/rebuild.h"
#include "tests/sim/cluster.h"

/* The current router applies an entry. */
void sim_salvage_applied(uint32_t shard, uint64_t index);
/* The current router's machine accepts a message for a person, or for a team if `person` is empty. */
void sim_salvage_accepted(const struct wp_machine *machine, const uint8_t *id, struct wp_slice person);

/* The machine makes a receipt or a notice about a message. */
void sim_salvage_notice(const struct wp_machine *machine, const uint8_t *id, Wp__ReceiptState state);

/* The next STAT that the device has to raise, or NULL. With `retries`, a raise without an answer is given up.
 */
const struct sim_message *sim_salvage_to_raise(uint32_t device, bool retries);
/* `raise` is NULL if the sender may no longer write there. */
void sim_salvage_raised(const struct sim_message *stat, const struct sim_message *raise);
/* NULL, or which STAT has stopped in silence. */
const char *sim_salvage_unfinished(void);

/* The steps of a recovery, in this order: each survivor, after wp_rebuild_load, after wp_rebuild_finish. */
void sim_salvage_survivor(const struct sim_router *router);
void sim_salvage_loaded(const struct wp_rebuild *rebuild, struct wp_store *const *survivors);
void sim_salvage_finished(const struct wp_rebuild *rebuild);

/* At the end: the recovery reported exactly the gaps that there were. */
void sim_salvage_check(void);

#endif
