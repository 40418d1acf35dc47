/* Consent to unencrypted messages. Only the user can give it, never the cluster. */
#ifndef WP_CORE_PLAIN_H
#define WP_CORE_PLAIN_H

#include "client/core/state/core.h"

struct wp_recipients;

/* WP_OK: the text may be sent. WP_E_PLAIN: no recipient can decrypt and the user has not consented.
 * WP_E_UNKNOWN_RECIPIENT: there are no recipients. */
[[nodiscard]] int wp_plain_check(
    struct wp_core *core, const Wp__HomeOutgoing *outgoing, const struct wp_recipients *recipients);
/* Records consent and queues what was withheld of message `id`. WP_OK, WP_E_NOT_FOUND, WP_E_FULL;
 * WP_E_INVALID: nothing was withheld. */
[[nodiscard]] int wp_plain_send(
    struct wp_core *core, struct wp_slice id, struct wp_row *ret_row, Wp__HomeMessage **ret_message);

#endif
