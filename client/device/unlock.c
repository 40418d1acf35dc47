/* Why: the key that opens the store is drawn once and only sealed anew when the PIN changes, so that nothing
 * else has to be. */
#include "client/device/unlock.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/input.h"
#include "proto/crypto/hkdf.h"

static const char purpose[] = "wardpost/store/v1";

int wp_pin_check(const char *pin, uint32_t least)
{
    uint32_t length = 0;
    for (const char *p = pin; *p; p++) {
        length += ((uint8_t)*p & 0xc0) != 0x80; /* UTF-8: where a character begins */
    }
    least = least > WP_PIN_LENGTH_MIN ? least : WP_PIN_LENGTH_MIN;
    return !pin[0] || (length >= least && strlen(pin) <= WP_PIN_SIZE_MAX) ? WP_OK : WP_E_INVALID;
}

int wp_pin_hash(const char *pin, const uint8_t salt[WP_PIN_SALT_SIZE], uint8_t ret_hash[WP_PIN_HASH_SIZE])
{
    int result = crypto_pwhash(ret_hash, WP_PIN_HASH_SIZE, pin, strlen(pin), salt,
        crypto_pwhash_OPSLIMIT_MODERATE, WP_PIN_MEMORY_BYTES, crypto_pwhash_ALG_ARGON2ID13);
    return result == 0 ? WP_OK : WP_E_NOMEM;
}

/* The key that the store's key is sealed under. */
static void outer_key(const struct wp_unlock *unlock, const uint8_t *hash, const uint8_t share[WP_SHARE_SIZE],
    uint8_t ret_key[32])
{
    uint8_t secret[WP_PIN_HASH_SIZE + WP_SHARE_SIZE];
    memcpy(secret, unlock->pin ? hash : unlock->local, WP_PIN_HASH_SIZE);
    memcpy(secret + WP_PIN_HASH_SIZE, share, WP_SHARE_SIZE);
    wp_hkdf(
        wp_slice("", 0), wp_slice(secret, sizeof secret), wp_slice(purpose, sizeof purpose - 1), ret_key, 32);
    sodium_memzero(secret, sizeof secret);
}

void wp_unlock_prove(const struct wp_unlock *unlock, const uint8_t *hash, uint8_t ret_proof[WP_PROOF_SIZE])
{
    static const char proof[] = "wardpost/proof/v1";
    wp_hkdf(wp_slice("", 0), wp_slice(unlock->pin ? hash : unlock->local, WP_PIN_HASH_SIZE),
        wp_slice(proof, sizeof proof - 1), ret_proof, WP_PROOF_SIZE);
}

void wp_unlock_begin(struct wp_unlock *ret_unlock, const char *pin)
{
    *ret_unlock = (struct wp_unlock){.pin = pin && pin[0]};
    randombytes_buf(ret_unlock->salt, sizeof ret_unlock->salt);
    if (!ret_unlock->pin) {
        randombytes_buf(ret_unlock->local, sizeof ret_unlock->local);
        return;
    }
    char tidied[WP_PIN_SIZE_MAX + 1];
    snprintf(tidied, sizeof tidied, "%s", pin);
    wp_input_tidy(tidied, strlen(tidied));
    ret_unlock->tidy = strcmp(tidied, pin) == 0;
    sodium_memzero(tidied, sizeof tidied);
}

void wp_unlock_close(struct wp_unlock *unlock, const uint8_t *hash, const uint8_t share[WP_SHARE_SIZE],
    const uint8_t key[WP_STORE_KEY_SIZE])
{
    uint8_t outer[32];
    outer_key(unlock, hash, share, outer);
    randombytes_buf(unlock->sealed, 24);
    crypto_aead_xchacha20poly1305_ietf_encrypt(unlock->sealed + 24, NULL, key, WP_STORE_KEY_SIZE,
        (const uint8_t *)purpose, sizeof purpose, NULL, unlock->sealed, outer);
    sodium_memzero(outer, sizeof outer);
}

int wp_unlock_open(const struct wp_unlock *unlock, const uint8_t *hash, const uint8_t share[WP_SHARE_SIZE],
    uint8_t ret_key[WP_STORE_KEY_SIZE])
{
    uint8_t outer[32];
    outer_key(unlock, hash, share, outer);
    int result = crypto_aead_xchacha20poly1305_ietf_decrypt(ret_key, NULL, NULL, unlock->sealed + 24,
        sizeof unlock->sealed - 24, (const uint8_t *)purpose, sizeof purpose, unlock->sealed, outer);
    sodium_memzero(outer, sizeof outer);
    return result == 0 ? WP_OK : WP_E_PIN;
}
