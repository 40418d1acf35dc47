/* Sends a reply as one letter to each person of its list. */
#ifndef WP_CORE_LISTED_REPLY_H
#define WP_CORE_LISTED_REPLY_H

#include "client/core/state/core.h"

/* Queues the stored reply `key`. WP_OK, WP_E_FULL or an error that fails the turn. */
[[nodiscard]] int wp_reply_send(struct wp_core *core, int64_t key);

#endif
