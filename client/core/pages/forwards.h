/* What a forward, which is a reply that names a newcomer, changes on this device besides its page's status.
 */
#ifndef WP_CORE_FORWARDS_H
#define WP_CORE_FORWARDS_H

#include "client/core/state/core.h"

/* A reply has been stored with its page. Does nothing unless it is a forward. */
void wp_forward_take(struct wp_core *core, int64_t page, const Wp__HomeMessage *reply);
/* Whether the letter would forward to its recipient a page that has been recalled, cancelled or replaced. */
bool wp_forward_is_outdated(struct wp_core *core, const Wp__HomeOutgoing *outgoing, const Wp__Letter *letter);
/* The forward `key` was recalled, or this user's has failed. */
void wp_forward_undo(struct wp_core *core, int64_t key, Wp__HomeMessage *reply);

#endif
