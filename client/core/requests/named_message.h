/* Finds the message or page that a request names. */
#ifndef WP_CORE_NAMED_MESSAGE_H
#define WP_CORE_NAMED_MESSAGE_H

#include "client/core/state/request.h"

/* Loads the message that `name` gives by key or id. With NULL, the request's own `key` or `id` does. */
[[nodiscard]] int wp_named_message_get(struct wp_core *core, struct wp_request *request, const json_t *name,
    struct wp_row *ret_row, Wp__HomeMessage **ret_message);
/* The same for a page, which may be named by one of its replies. */
[[nodiscard]] int wp_named_page_get(struct wp_core *core, struct wp_request *request, const json_t *name,
    struct wp_row *ret_row, Wp__HomeMessage **ret_page);

#endif
