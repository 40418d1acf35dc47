/* How the store's key is got: from the PIN and a share of 32 bytes that is kept elsewhere. Pure but for
 * random numbers. A copy of the home directory without the share opens nothing and lets nobody try PINs. */
#ifndef WP_DEVICE_UNLOCK_H
#define WP_DEVICE_UNLOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "client/core/state/store.h"
#include "client/device/biometric.h"
#include "client/device/host.h"

#define WP_SHARE_SIZE 32u
#define WP_PROOF_SIZE 32u
#define WP_PIN_MEMORY_BYTES (64ull << 20) /* of Argon2id */

#define WP_PIN_LENGTH_MIN 4u /* characters, whatever the cluster's policy says */

/* WP_OK, also for none (empty); WP_E_INVALID: it has fewer characters than `least` or that, or too many
 * bytes. */
int wp_pin_check(const char *pin, uint32_t least);

struct wp_unlock {
    bool pin;           /* one is needed */
    bool proved;        /* the cluster knows its proof, and has the share */
    bool tidy;          /* the PIN is known to have nothing that wp_input_tidy removes */
    uint64_t proved_ms; /* ShareAsk.proved_ms */
    uint8_t salt[WP_PIN_SALT_SIZE];
    uint8_t local[32]; /* in the place of a PIN */
    uint8_t sealed[24 + WP_STORE_KEY_SIZE + 16];
    struct wp_biometric biometric; /* on only with a PIN */
};

/* Draws the salt for a PIN, or the local secret if it is NULL or empty. */
void wp_unlock_begin(struct wp_unlock *ret_unlock, const char *pin);

/* Below, `hash` is that of the PIN with unlock->salt (wp_pin_hash). It is not used if there is no PIN. */

/* Seals `key` under the PIN and the share. */
void wp_unlock_close(struct wp_unlock *unlock, const uint8_t *hash, const uint8_t share[WP_SHARE_SIZE],
    const uint8_t key[WP_STORE_KEY_SIZE]);
/* What the cluster is shown before it gives the share. It reveals nothing about the key. */
void wp_unlock_prove(const struct wp_unlock *unlock, const uint8_t *hash, uint8_t ret_proof[WP_PROOF_SIZE]);
/* WP_OK, or WP_E_PIN for a wrong PIN or share. */
int wp_unlock_open(const struct wp_unlock *unlock, const uint8_t *hash, const uint8_t share[WP_SHARE_SIZE],
    uint8_t ret_key[WP_STORE_KEY_SIZE]);

#endif
