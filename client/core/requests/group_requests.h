/* The requests `group` and `groups` (docs/reference/agent.md). */
#ifndef WP_CORE_GROUP_REQUESTS_H
#define WP_CORE_GROUP_REQUESTS_H

#include "client/core/state/request.h"

/* Shows, creates or changes a group. Returns WP_E_BUSY, with request->waits set, until the cluster has
 * answered.
 */
[[nodiscard]] int wp_groups_request_one(struct wp_core *core, struct wp_request *request);
/* Lists the groups that this user is in, from the store. */
[[nodiscard]] int wp_groups_request_all(struct wp_core *core, struct wp_request *request);

#endif
