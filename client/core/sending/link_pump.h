/* Deposits the messages of the link queue at their pages' homes with the RPC `link`, and takes recalled ones
 * back (docs/developer/threads.md, "Links"). */
#ifndef WP_CORE_LINK_PUMP_H
#define WP_CORE_LINK_PUMP_H

#include "client/core/state/core.h"

/* Runs after the outbox in each turn, and may lower core->plan_due_ms. Resets the arena. */
void wp_links_pump(struct wp_core *core);
/* Takes the answer to an RPC `link` or `page`, or returns false if it is about another RPC. */
bool wp_links_answer(
    struct wp_core *core, struct wp_question *question, const struct wp_connection_event *event);
void wp_links_down(struct wp_core *core);

#endif
