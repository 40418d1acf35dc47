/* The request `sign-ins` (docs/reference/agent.md). */
#ifndef WP_CORE_SIGN_INS_H
#define WP_CORE_SIGN_INS_H

#include "client/core/state/request.h"

[[nodiscard]] int wp_sign_ins_request(struct wp_core *core, struct wp_request *request);
[[nodiscard]] int wp_end_session_request(struct wp_core *core, struct wp_request *request);
[[nodiscard]] int wp_extend_request(struct wp_core *core, struct wp_request *request);

#endif
