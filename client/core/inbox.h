/* Incoming messages. Each is decrypted, deduplicated and stored before it is acknowledged. One that cannot be
 * decrypted is stored as unreadable and answered with a new session. */
#ifndef WP_CORE_INBOX_H
#define WP_CORE_INBOX_H

#include "client/core/core.h"

void wp_inbox_take(struct wp_core *core, const struct wp_connection_message *message);

#endif
