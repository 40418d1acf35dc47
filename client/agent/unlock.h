/* How the store's key is got: from the PIN and a share of 32 bytes that is kept elsewhere. Pure but for
 * random numbers. A copy of the home directory without the share opens nothing and lets nobody try PINs. */
#ifndef WP_AGENT_UNLOCK_H
#define WP_AGENT_UNLOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "client/core/store.h"

#define WP_SHARE_SIZE 32u
#define WP_PIN_MEMORY_BYTES (64ull << 20) /* of Argon2id */

#define WP_PIN_LENGTH_MIN 4u /* characters, whatever the cluster's policy says */

/* WP_OK, also for none (empty); WP_E_INVALID: it has fewer characters than `least` or that, or too many
 * bytes. */
int wp_pin_check(const char *pin, uint32_t least);

struct wp_unlock {
    bool pin;    /* one is needed */
    bool proved; /* the cluster knows its proof, and has the share */
    bool tidy;   /* the PIN is known to have nothing that wp_input_tidy removes */
    uint8_t salt[16];
    uint8_t local[32]; /* in the place of a PIN */
    uint8_t sealed[24 + WP_STORE_KEY_SIZE + 16];
};

/* In parts: draws salt or local secret for a PIN; then wp_unlock_close seals `key` under both and the share.
 */
void wp_unlock_begin(struct wp_unlock *ret_unlock, const char *pin);
int wp_unlock_close(struct wp_unlock *unlock, const char *pin, const uint8_t share[WP_SHARE_SIZE],
    const uint8_t key[WP_STORE_KEY_SIZE]);
/* What the cluster is shown for the PIN before it gives the share; it tells nothing of the key. WP_OK,
 * WP_E_NOMEM. */
int wp_unlock_prove(const struct wp_unlock *unlock, const char *pin, uint8_t ret_proof[32]);

/* Both. Seals `key` under the PIN (NULL or empty: none) and the share. WP_OK, WP_E_NOMEM (Argon2id needs 64
 * MiB).
 */
int wp_unlock_seal(struct wp_unlock *ret_unlock, const char *pin, const uint8_t share[WP_SHARE_SIZE],
    const uint8_t key[WP_STORE_KEY_SIZE]);

/* WP_OK; WP_E_PIN: wrong PIN or share; WP_E_NOMEM. */
int wp_unlock_open(const struct wp_unlock *unlock, const char *pin, const uint8_t share[WP_SHARE_SIZE],
    uint8_t ret_key[WP_STORE_KEY_SIZE]);

#endif
