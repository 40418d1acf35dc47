/* The device's small files (client/device/host.h), encrypted, in fixed slots of one host file. Browsers
 * cannot rename a file or use WebCrypto synchronously, so atomic replacement and encryption are done here. */
#ifndef WP_WASM_SLOTS_H
#define WP_WASM_SLOTS_H

#include "client/device/host.h"

#define WP_SLOTS_KEY_SIZE 32u

struct wp_slots {
    const char *folder; /* Of the host file "slots", and of the store. */
    uint8_t key[WP_SLOTS_KEY_SIZE];
    int file;
};

/* Opens the host file and reserves all its space, so that full storage never prevents a later write. The
 * caller has set `folder` and `key`, and keeps `slots` alive. WP_OK, WP_E_NO_SPACE or WP_E_IO. */
[[nodiscard]] int wp_slots_open(struct wp_slots *slots, struct wp_files *ret_files);

#endif
