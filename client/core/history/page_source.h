/* Which stored messages a new page can be made from: by correcting a page, or by forwarding chat. */
#ifndef WP_CORE_PAGE_SOURCE_H
#define WP_CORE_PAGE_SOURCE_H

#include "client/core/state/core.h"

/* Why this user cannot correct the message, or NULL. */
const char *wp_correction_obstacle(const Wp__HomeMessage *message);
/* Whether the message is a person's chat that a new page can quote. A system's message is forwarded as it is,
 * so that its corrections follow it, and so is an unproven one, so that it keeps its caution. */
bool wp_chat_forwards_as_page(const struct wp_row *row, const Wp__HomeMessage *message);

#endif
