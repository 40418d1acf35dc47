/* Release 0.6.0 corrects a page by sending a new one that names it. Such a letter can still arrive. */
#ifndef WP_CORE_REPLACED_PAGE_H
#define WP_CORE_REPLACED_PAGE_H

#include "client/core/state/core.h"

/* Ends the page that the authenticated letter replaces, if any. Its text is stored as the message `key`. */
void wp_replaced_page_end(
    struct wp_core *core, const Wp__Letter *letter, int64_t key, const Wp__HomeMessage *message);

#endif
