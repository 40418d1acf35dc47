/* A new device's replay of its user's history (docs/developer/history.md, "Replay").
 *
 * The cluster delivers each lane, and the receipts, at its own pace. So the device first stores them all, and
 * then applies them in the order of their times, as its predecessor had met them. Meanwhile
 * core->is_replaying keeps them from ringing and from being answered again. */
#ifndef WP_CORE_REPLAY_H
#define WP_CORE_REPLAY_H

#include "client/core/state/core.h"

#define WP_REPLAY_ROUND_MS 10000U /* After so long, what has arrived is applied without the rest. */

/* For an enrolment: notes in the new store that a replay is due, if the cluster's answer has secrets. */
[[nodiscard]] int wp_replay_prepare(
    struct wp_store *store, const struct wp_enrol_link *link, const Wp__Devices *devices);
/* Reads that state when the store is opened, and after a failed turn. */
[[nodiscard]] int wp_replay_load(struct wp_core *core);
void wp_replay_free(struct wp_core *core);

/* Takes a MESSAGE or RECEIPT event, now or in its turn. */
void wp_delivery_take(struct wp_core *core, const struct wp_connection_event *event);
/* Takes the answer to the RPC `history` and closes that, or returns false for another RPC. */
bool wp_replay_answer(
    struct wp_core *core, struct wp_question *question, const struct wp_connection_event *event);
/* Asks the cluster whether more is to come, and applies some of what is due. */
void wp_replay_turn(struct wp_core *core);
/* When it needs the next tick; 0: it does not. */
uint64_t wp_replay_due_ms(const struct wp_core *core);

#endif
