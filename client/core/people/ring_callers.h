/* The numbers from which bridges telephone this user, for the app to offer as a contact. */
#ifndef WP_CORE_RING_CALLERS_H
#define WP_CORE_RING_CALLERS_H

#include "client/core/state/request.h"

/* Stores what the cluster has answered. The event `callers` follows a change. An error fails the turn. */
void wp_ring_callers_update(struct wp_core *core, const Wp__PrekeysState *state);
/* The request `callers` (docs/reference/agent.md). It answers from the store, also while offline. */
[[nodiscard]] int wp_ring_callers_request(struct wp_core *core, struct wp_request *request);

#endif
