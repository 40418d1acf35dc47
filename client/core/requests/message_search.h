/* The request `search` (docs/reference/agent.md). */
#ifndef WP_CORE_MESSAGE_SEARCH_H
#define WP_CORE_MESSAGE_SEARCH_H

#include "client/core/state/request.h"

/* Reads a slice of the messages, and returns WP_E_BUSY if more are to be read. Resets the arena. */
[[nodiscard]] int wp_search_request(struct wp_core *core, struct wp_request *request);

#endif
