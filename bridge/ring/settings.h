/* What the `ring` section means: whether it is usable, and the order for a call.
 *
 * A credentials_file is in the bridge's credentials folder, with mode 0600. It has a user name and a password
 * on a line each, or, for a text route, only a key. It is read for each use, so a new one needs no reload.
 * Errors come with a sentence, which contains no secret and no dialled number. */
#ifndef WP_BRIDGE_RING_SETTINGS_H
#define WP_BRIDGE_RING_SETTINGS_H

#include "bridge/call/order.h"
#include "node/config/bridge.h"

struct wp_ring_credentials {
    char username[256], password[256];
};

/* Checks the allow list, the SIP settings, each route and the files that they name. Only a probe checks the
 * recordings. WP_OK or WP_E_CONFIG. */
[[nodiscard]] int wp_ring_settings_check(
    const struct wp_bridge_config *settings, char *ret_text, size_t text_size);

/* An empty `file` gives empty credentials. Wipe them after use. WP_OK or WP_E_CONFIG. */
[[nodiscard]] int wp_ring_credentials_read(const struct wp_bridge_config *settings, const char *file,
    struct wp_ring_credentials *ret_credentials, char *ret_text, size_t text_size);

/* Makes a valid order with the standard times. A probe has "" for `to`. Wipe `order` after use, whatever the
 * result: WP_OK, WP_E_DENIED (ring.allow does not match `to`) or WP_E_CONFIG. */
[[nodiscard]] int wp_ring_order_make(const struct wp_bridge_config *settings, enum wp_call_kind kind,
    const char *to, const struct wp_call_senders *senders, struct wp_call_order *order, char *ret_text,
    size_t text_size);

#endif
