/* The `push` request (docs/operator/push.md). The browser owns the subscription; the device stores none. */
#ifndef WP_CORE_PUSH_H
#define WP_CORE_PUSH_H

#include "client/core/state/request.h"

/* Returns WP_E_BUSY, with request->waits set, until the cluster has answered. */
[[nodiscard]] int wp_push_request(struct wp_core *core, struct wp_request *request);

#endif
