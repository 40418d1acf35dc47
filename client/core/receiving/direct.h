/* Messages on the direct path (docs/operator/direct.md). Any frame may be dropped: a routed copy follows. */
#ifndef WP_CORE_DIRECT_H
#define WP_CORE_DIRECT_H

#include "client/core/state/request.h"

/* The request "direct". */
[[nodiscard]] int wp_direct_request(struct wp_core *core, struct wp_request *request);
/* Accepts the frames that are ready, and sends what the outbox has for the peer. */
void wp_direct_turn(struct wp_core *core);
/* Closes the channel without telling the program. */
void wp_direct_close(struct wp_core *core);

#endif
