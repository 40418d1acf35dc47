/* The requests that begin a page in another way than by its lane or address (docs/integrator/agent.md). They
 * need feature level 6. */
#ifndef WP_CORE_NEW_PAGE_H
#define WP_CORE_NEW_PAGE_H

#include "client/core/state/request.h"

/* Applies the member `as_page` of `send` to a new message, which has its chat and lane, and to its letter. */
int wp_new_page_prepare(
    struct wp_core *core, struct wp_request *request, Wp__HomeMessage *message, Wp__Letter *letter);

#endif
