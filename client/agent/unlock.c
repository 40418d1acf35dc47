/* Why: the key that opens the store is drawn once and only sealed anew when the PIN changes, so that nothing
 * else has to be. */
#include "client/agent/unlock.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/input.h"
#include "client/agent/talk.h"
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

/* What only the PIN gives, or this home where there is none. */
static int secret_derive(const struct wp_unlock *unlock, const char *pin, uint8_t ret_secret[32])
{
    memcpy(ret_secret, unlock->local, 32);
    return !unlock->pin || crypto_pwhash(ret_secret, 32, pin ? pin : "", pin ? strlen(pin) : 0, unlock->salt,
                               crypto_pwhash_OPSLIMIT_MODERATE, WP_PIN_MEMORY_BYTES,
                               crypto_pwhash_ALG_ARGON2ID13) == 0
               ? WP_OK
               : WP_E_NOMEM;
}

/* The key that the store's key is sealed under. */
static int outer_key(
    const struct wp_unlock *unlock, const char *pin, const uint8_t share[WP_SHARE_SIZE], uint8_t ret_key[32])
{
    uint8_t secret[32 + WP_SHARE_SIZE];
    int error = secret_derive(unlock, pin, secret);
    memcpy(secret + 32, share, WP_SHARE_SIZE);
    if (!error) {
        wp_hkdf(wp_slice("", 0), wp_slice(secret, sizeof secret), wp_slice(purpose, sizeof purpose - 1),
            ret_key, 32);
    }
    sodium_memzero(secret, sizeof secret);
    return error;
}

int wp_unlock_prove(const struct wp_unlock *unlock, const char *pin, uint8_t ret_proof[32])
{
    static const char proof[] = "wardpost/proof/v1";
    uint8_t secret[32];
    int error = secret_derive(unlock, pin, secret);
    if (!error) {
        wp_hkdf(wp_slice("", 0), wp_slice(secret, sizeof secret), wp_slice(proof, sizeof proof - 1),
            ret_proof, 32);
    }
    sodium_memzero(secret, sizeof secret);
    return error;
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

int wp_unlock_close(struct wp_unlock *unlock, const char *pin, const uint8_t share[WP_SHARE_SIZE],
    const uint8_t key[WP_STORE_KEY_SIZE])
{
    uint8_t outer[32];
    int error = outer_key(unlock, pin, share, outer);
    if (!error) {
        randombytes_buf(unlock->sealed, 24);
        crypto_aead_xchacha20poly1305_ietf_encrypt(unlock->sealed + 24, NULL, key, WP_STORE_KEY_SIZE,
            (const uint8_t *)purpose, sizeof purpose, NULL, unlock->sealed, outer);
    }
    sodium_memzero(outer, sizeof outer);
    return error;
}

int wp_unlock_seal(struct wp_unlock *ret_unlock, const char *pin, const uint8_t share[WP_SHARE_SIZE],
    const uint8_t key[WP_STORE_KEY_SIZE])
{
    struct wp_unlock unlock;
    wp_unlock_begin(&unlock, pin);
    int error = wp_unlock_close(&unlock, pin, share, key);
    if (!error) {
        *ret_unlock = unlock;
    }
    sodium_memzero(&unlock, sizeof unlock);
    return error;
}

int wp_unlock_open(const struct wp_unlock *unlock, const char *pin, const uint8_t share[WP_SHARE_SIZE],
    uint8_t ret_key[WP_STORE_KEY_SIZE])
{
    uint8_t outer[32];
    int error = outer_key(unlock, pin, share, outer);
    if (!error && crypto_aead_xchacha20poly1305_ietf_decrypt(ret_key, NULL, NULL, unlock->sealed + 24,
                      sizeof unlock->sealed - 24, (const uint8_t *)purpose, sizeof purpose, unlock->sealed,
                      outer) != 0) {
        error = WP_E_PIN;
    }
    sodium_memzero(outer, sizeof outer);
    return error;
}
