/* Incoming messages. Each is decrypted, deduplicated and stored before it is acknowledged. One that cannot be
 * decrypted is stored as unreadable and answered with a new session. */
#ifndef WP_CORE_INBOX_H
#define WP_CORE_INBOX_H

#include "client/core/state/core.h"

void wp_inbox_take(struct wp_core *core, const struct wp_connection_message *message);
/* Takes a message from the peer of the direct channel. Returns false, and records no id, unless it is a
 * one-to-one text that a session with that device opens. */
bool wp_inbox_take_direct(struct wp_core *core, const Wp__DirectFrame *frame);

#endif
