/* The request `correct`, and the member `heading` of other requests (docs/reference/agent-pages.md). */
#ifndef WP_CORE_CORRECT_H
#define WP_CORE_CORRECT_H

#include "client/core/state/request.h"

/* Makes the members of the `send` that the request stands for, which the caller owns. Without the member
 * `page`, they begin a new page, and the caller recalls the old one. */
[[nodiscard]] int wp_correct_request_read(
    struct wp_core *core, struct wp_request *request, json_t **ret_send);
/* Sets core->request_heading from the request's `heading`, or from the draft that the request continues.
 * Gives a page's draft that is to be saved its member `heading`. */
[[nodiscard]] int wp_request_heading_read(struct wp_core *core, struct wp_request *request);

#endif
