/* A conversation is kept in order of arrival, so that nothing new appears above what has been read. A
 * correction in a higher lane can therefore stand above the message that it corrects. That message is marked
 * as overtaken, and does not represent its conversation in the list. */
#ifndef WP_CORE_OVERTAKING_H
#define WP_CORE_OVERTAKING_H

#include "client/core/core.h"

/* Sets `overtaken_by` and `overtaken_lane` of a message that will be stored under `key` (0: at the end). */
void wp_overtaking_mark(struct wp_core *core, Wp__HomeMessage *message, int64_t key);
/* A STAT is read first, so the stored `message` also overtakes its sender's unread answers to pages in other
 * conversations. */
void wp_overtaking_mark_unread(struct wp_core *core, const Wp__HomeMessage *message, int64_t key);
/* The message to preview in place of a conversation's `last` one, or NULL. */
json_t *wp_overtaking_preview(struct wp_core *core, const Wp__HomeMessage *last);

#endif
