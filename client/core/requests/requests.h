/* Requests about messages and contacts from local programs (docs/reference/agent.md). */
#ifndef WP_CORE_REQUESTS_H
#define WP_CORE_REQUESTS_H

#include "client/core/state/request.h"

/* WP_OK; WP_E_BUSY: unfinished, call again after other work; WP_E_VERSION: unknown request; or an error. */
[[nodiscard]] int wp_request_do(struct wp_core *core, struct wp_request *request);

#endif
