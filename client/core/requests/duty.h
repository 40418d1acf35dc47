/* The requests about who is off duty (docs/reference/agent.md). */
#ifndef WP_CORE_DUTY_H
#define WP_CORE_DUTY_H

#include "client/core/state/request.h"

/* `duty` reads or changes this user's status. It is never queued: the user must know whether it took effect.
 * Returns WP_E_BUSY, with request->waits set, until the cluster has answered. */
[[nodiscard]] int wp_duty_request(struct wp_core *core, struct wp_request *request);
/* `profile` answers from the cache and refreshes it. The event `names` follows if anything has changed. */
[[nodiscard]] int wp_profile_request(struct wp_core *core, struct wp_request *request);

#endif
