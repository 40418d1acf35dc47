/* A notice from the cluster that carries the message it is about, with this device's held key part
 * (docs/developer/device.md, "Held key parts"). Nothing in it is trusted until it has opened. */
#ifndef WP_CORE_RELEASED_H
#define WP_CORE_RELEASED_H

#include "client/core/keys/unseal.h"

struct wp_released {
    struct wp_slice notice;       /* The sentence to show if the message does not open. */
    const Wp__Envelope *original; /* NULL if it is malformed. Otherwise its header has valid names. */
    const Wp__KeyPart *part;
    char address[WP_ADDRESS_SIZE]; /* To which it was written. */
};

/* Returns false for any other delivery. */
bool wp_released_read(
    struct wp_core *core, const struct wp_connection_message *message, struct wp_released *ret_released);
/* WP_OK or WP_E_UNREADABLE. */
[[nodiscard]] int wp_released_open(
    struct wp_core *core, const struct wp_released *released, struct wp_unsealed *ret_unsealed);

#endif
