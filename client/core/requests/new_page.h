/* The requests that begin a page in another way than by its lane or address (docs/reference/agent-pages.md).
 */
#ifndef WP_CORE_NEW_PAGE_H
#define WP_CORE_NEW_PAGE_H

#include "client/core/state/request.h"

/* Applies `as_page`, or the request `correct`, to a new message, which has its chat and lane, and to its
 * letter. */
[[nodiscard]] int wp_new_page_prepare(
    struct wp_core *core, struct wp_request *request, Wp__HomeMessage *message, Wp__Letter *letter);
/* Makes the members of the `send` that the request `correct` stands for. */
[[nodiscard]] int wp_correct_request_read(
    struct wp_core *core, struct wp_request *request, json_t **ret_send);
/* The usernames of the colleagues who were added to the page that the request corrects. */
json_t *wp_correction_askers(struct wp_core *core, const struct wp_request *request);

#endif
