/* What the screens show: the open pages and the chats, the finished pages, and one page with its replies.
 * Every function resets the arena. */
#ifndef WP_CORE_PAGE_LISTS_H
#define WP_CORE_PAGE_LISTS_H

#include "client/core/state/request.h"

/* Adds `pages` to the reply to `overview`. Returns how many unread messages those have in each conversation.
 */
json_t *wp_active_pages_add(struct wp_core *core, json_t *out);
/* The key of the newest message of a conversation that is neither a page nor a reply to one, or 0. `row` is
 * the conversation's, in which the result is cached. It leaves the arena as it is. */
int64_t wp_chat_last_plain(struct wp_core *core, struct wp_row *row, Wp__HomeChat *chat);

/* The requests `pages` and `page`. */
[[nodiscard]] int wp_pages_request(struct wp_core *core, struct wp_request *request);
[[nodiscard]] int wp_page_request(struct wp_core *core, struct wp_request *request);

#endif
