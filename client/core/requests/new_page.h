/* The requests that begin a page in another way than by its lane or address (docs/reference/agent-pages.md).
 */
#ifndef WP_CORE_NEW_PAGE_H
#define WP_CORE_NEW_PAGE_H

#include "client/core/state/request.h"

/* Applies `as_page` to a new message, which has its chat and lane, and to its letter. */
[[nodiscard]] int wp_new_page_prepare(
    struct wp_request *request, Wp__HomeMessage *message, Wp__Letter *letter);

#endif
