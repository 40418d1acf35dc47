/* Which pages below STAT a hand-over proposes. Nobody takes those or marks them done, so the device can only
 * tell which of them certainly need attention. */
#ifndef WP_CORE_HANDOVER_H
#define WP_CORE_HANDOVER_H

#include "client/core/core.h"

/* Sets "open" in those `role_pages` of the reply to `chats` that are unread, have an unread reply, or correct
 * a page that is `taken`. Resets the arena. */
void wp_handover_mark(struct wp_core *core, json_t *lists);

#endif
