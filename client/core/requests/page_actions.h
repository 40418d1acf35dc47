/* Take, Can't, Done and Hide, for every kind of page.
 *
 * Each is an act (outbox/act_queue.h), and the answer to an open STAT also has an RPC of its own (stat.h). A
 * Can't carries a text, so that it rings. So does the Done of a sender whose page is taken, because its taker
 * may be on the way. On a page without a home, Done and Hide are local. */
#ifndef WP_CORE_PAGE_ACTIONS_H
#define WP_CORE_PAGE_ACTIONS_H

#include "client/core/state/request.h"

/* Whether the request names a STAT that was forwarded to this user, and awaits their answer. */
bool wp_page_is_forwarded_stat(struct wp_core *core, const struct wp_request *request);
/* The first half of the requests `take`, `cant`, `finish`, `hide` and `done`. If the answer needs a reply,
 * *ret_send has the members of that `send`, which the caller owns. */
[[nodiscard]] int wp_page_action_begin(struct wp_core *core, struct wp_request *request, json_t **ret_send);
/* The second half, after any such reply has been stored. */
[[nodiscard]] int wp_page_action_end(struct wp_core *core, struct wp_request *request);

#endif
