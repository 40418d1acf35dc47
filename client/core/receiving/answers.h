/* Passes the answers to the RPCs of questions.h to the modules that they concern. */
#ifndef WP_CORE_ANSWERS_H
#define WP_CORE_ANSWERS_H

#include "client/core/state/core.h"

/* Takes the event ANSWER. Ignores it if its RPC is not open, and keeps the RPC open if it must be repeated.
 */
void wp_answer_take(struct wp_core *core, const struct wp_connection_event *event);

#endif
