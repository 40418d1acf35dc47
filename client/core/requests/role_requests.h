/* The requests `role`, `roles`, `reach`, `steps` and `plan` (docs/reference/agent.md). They ask the cluster,
 * and return WP_E_BUSY with request->waits set until it has answered. */
#ifndef WP_CORE_ROLE_REQUESTS_H
#define WP_CORE_ROLE_REQUESTS_H

#include "client/core/state/request.h"

[[nodiscard]] int wp_role_request(struct wp_core *core, struct wp_request *request);
[[nodiscard]] int wp_roles_request(struct wp_core *core, struct wp_request *request);
[[nodiscard]] int wp_reach_request(struct wp_core *core, struct wp_request *request);
[[nodiscard]] int wp_steps_request(struct wp_core *core, struct wp_request *request);
[[nodiscard]] int wp_plan_request(struct wp_core *core, struct wp_request *request);

#endif
