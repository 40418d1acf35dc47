/* The reasons and the history behind a message's status, in sentences for people. */
#ifndef WP_CORE_DETAILS_H
#define WP_CORE_DETAILS_H

#include "client/core/state/request.h"

/* The request `details`. */
[[nodiscard]] int wp_details_request(struct wp_core *core, struct wp_request *request);

#endif
