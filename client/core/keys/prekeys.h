/* This device's signed and one-time prekeys. A private key is stored before its public key is published. */
#ifndef WP_CORE_PREKEYS_H
#define WP_CORE_PREKEYS_H

#include "client/core/state/core.h"

#define WP_PREKEY_LIFE_MS (7ull * 24 * 3600 * 1000)
#define WP_PREKEY_KEPT_MS (30ull * 24 * 3600 * 1000) /* After rotation; equals the longest time to live. */
#define WP_ONE_TIME_COUNT 100u
#define WP_ONE_TIME_LOW 25u

/* Generates and publishes the keys that are due. The reply has the number left and the policies.
 * After WP_E_FULL, which means that there is no room for the RPC, the keys stay due. */
[[nodiscard]] int wp_prekeys_tell(struct wp_core *core, uint32_t fresh);
[[nodiscard]] int wp_prekeys_answer(struct wp_core *core, const Wp__PrekeysState *state);
/* Whether the cluster has confirmed the last upload, and no other is called for. */
bool wp_prekeys_published(const struct wp_core *core);
/* Restores the last known policies when the store is opened. */
[[nodiscard]] int wp_device_policy_load(struct wp_core *core);
/* Reads the private key of a prekey. WP_OK or WP_E_NOT_FOUND. */
[[nodiscard]] int wp_prekey_secret(
    struct wp_core *core, uint32_t id, bool one_time, uint8_t ret_secret[WP_KEY_SIZE]);

#endif
