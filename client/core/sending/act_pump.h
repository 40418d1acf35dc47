/* Sends the queued acts (outbox/act_queue.h) with the RPC `act`, and the recalls among them with `link`. */
#ifndef WP_CORE_ACT_PUMP_H
#define WP_CORE_ACT_PUMP_H

#include "client/core/state/core.h"

/* Runs once in each turn, after the outbox. */
void wp_acts_pump(struct wp_core *core);
/* Takes the answer to an RPC `act`, `link` or `page`. Returns false for any other. */
bool wp_acts_answer(
    struct wp_core *core, struct wp_question *question, const struct wp_connection_event *event);
void wp_acts_down(struct wp_core *core);

#endif
