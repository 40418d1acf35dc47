/* A placeholder stands for a message of this user's that the cluster reports as overdue, delayed or unopened,
 * and that this device lacks because it was enrolled later or has deleted it. It carries the warning, and
 * takes later receipts and notices as the message would. It names no device as its writer, so it is never
 * resent. */
#ifndef WP_CORE_PLACEHOLDER_H
#define WP_CORE_PLACEHOLDER_H

#include "client/core/state/core.h"

/* Records that a conversation is being deleted. Only a keyed hash of its name is kept, for two days. */
[[nodiscard]] int wp_placeholder_deletion_note(struct wp_core *core, const char *chat);
/* Adds a placeholder if the notice needs one. The caller then applies the notice. */
void wp_placeholder_add(struct wp_core *core, const struct wp_connection_receipt *notice);

#endif
