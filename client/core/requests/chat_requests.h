/* The requests `react` and `preference` (docs/reference/agent.md). */
#ifndef WP_CORE_CHAT_REQUESTS_H
#define WP_CORE_CHAT_REQUESTS_H

#include "client/core/state/request.h"

[[nodiscard]] int wp_react_request(struct wp_core *core, struct wp_request *request);
[[nodiscard]] int wp_preference_request(struct wp_core *core, struct wp_request *request);
/* Adds `empty_pinned`: the pinned chats that have no message, and so are not among the overview's `chats`. */
void wp_empty_pinned_add(struct wp_core *core, json_t *overview);

#endif
