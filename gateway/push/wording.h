/* The words of a push notification. They name no person and no patient. Pure. */
#ifndef WP_GATEWAY_PUSH_WORDING_H
#define WP_GATEWAY_PUSH_WORDING_H

#include "proto/push.h"

struct wp_push_wording {
    const char *kind, *title, *body;
};

/* `push` must have a known kind. The result is static. */
const struct wp_push_wording *wp_push_wording_of(const Wp__Push *push);

#endif
