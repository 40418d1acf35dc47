/* Take, Can't, Done and Hide, for every kind of page.
 *
 * The answer to an open STAT goes to the cluster (stat.h). Any other is a statement between devices, which
 * wakes no phone. Two answers are replies instead: Can't, which must ring, and the Take of a team's page,
 * because every letter to a team wakes its members. A sender who ends a taken page also says so in a reply,
 * because its taker may be on the way. The cluster is told of each too (tracking.h). */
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
