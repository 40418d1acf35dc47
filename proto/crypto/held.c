/* A pair of keys and a nonce encrypt one content key: the ephemeral key is new for each body, and the nonce
 * differs for each device, also if two devices publish the same prekey. */
#include "proto/crypto/held.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/crypto/signed.h"

#define DIGEST_SIZE 32U
#define BOX_SIZE (crypto_box_MACBYTES + WP_CONTENT_KEY_SIZE)

/* The bound data ends with a terminator and the key has a fixed size, so the three parts are unambiguous. */
[[nodiscard]] static int digest_make(const struct wp_letter_bound *bound,
    const uint8_t ephemeral[WP_KEY_SIZE], struct wp_slice body, uint8_t ret_digest[DIGEST_SIZE])
{
    struct wp_buffer data = WP_BUFFER_INIT;
    int error = wp_letter_bind(bound, NULL, &data);
    if (!error) {
        crypto_generichash_state state;
        crypto_generichash_init(&state, NULL, 0, DIGEST_SIZE);
        crypto_generichash_update(&state, data.data, data.size);
        crypto_generichash_update(&state, ephemeral, WP_KEY_SIZE);
        crypto_generichash_update(&state, body.data, body.size);
        crypto_generichash_final(&state, ret_digest, DIGEST_SIZE);
    }
    wp_buffer_free(&data);
    return error;
}

[[nodiscard]] static int nonce_make(
    const struct wp_letter_bound *bound, const char *device, uint8_t ret_nonce[crypto_box_NONCEBYTES])
{
    struct wp_buffer data = WP_BUFFER_INIT;
    int error = wp_letter_bind(bound, device, &data);
    if (!error) {
        crypto_generichash(ret_nonce, crypto_box_NONCEBYTES, data.data, data.size, NULL, 0);
    }
    wp_buffer_free(&data);
    return error;
}

void wp_held_begin(const struct wp_letter_bound *bound, struct wp_held_sealer *ret_sealer)
{
    *ret_sealer = (struct wp_held_sealer){.bound = bound};
    crypto_box_keypair(ret_sealer->ephemeral, ret_sealer->secret);
}

int wp_held_seal(struct wp_held_sealer *sealer, const char *device, const Wp__Prekey *prekey,
    const uint8_t key[WP_CONTENT_KEY_SIZE], struct wp_buffer *out)
{
    uint8_t nonce[crypto_box_NONCEBYTES];
    uint8_t box[BOX_SIZE];
    WP_TRY(nonce_make(sealer->bound, device, nonce));
    if (prekey->key.len != WP_KEY_SIZE ||
        crypto_box_easy(box, key, WP_CONTENT_KEY_SIZE, nonce, prekey->key.data, sealer->secret) != 0) {
        return WP_E_UNTRUSTED;
    }
    Wp__HeldKey held = WP__HELD_KEY__INIT;
    held.ephemeral = wp_lend_bytes(sealer->ephemeral, sizeof sealer->ephemeral);
    held.prekey = prekey->id;
    held.box = wp_lend_bytes(box, sizeof box);
    Wp__SealedKey sealed = WP__SEALED_KEY__INIT;
    sealed.held = &held;
    return wp_message_append(&sealed.base, out);
}

int wp_held_open(const struct wp_held_opener *opener, const struct wp_letter_bound *bound,
    struct wp_slice body, const Wp__HeldKey *held, uint8_t ret_key[WP_CONTENT_KEY_SIZE])
{
    uint8_t digest[DIGEST_SIZE];
    uint8_t nonce[crypto_box_NONCEBYTES];
    if (held->ephemeral.len != WP_KEY_SIZE || held->box.len != BOX_SIZE) {
        return WP_E_UNREADABLE;
    }
    if (held->signature.len > 0) {
        WP_TRY(digest_make(bound, held->ephemeral.data, body, digest));
        if (wp_signature_check(
                opener->sender_key, WP_SIGNED_HELD, wp_slice(digest, sizeof digest), &held->signature)) {
            return WP_E_UNREADABLE;
        }
    }
    WP_TRY(nonce_make(bound, opener->device, nonce));
    if (crypto_box_open_easy(
            ret_key, held->box.data, BOX_SIZE, nonce, held->ephemeral.data, opener->prekey_secret) != 0) {
        return WP_E_UNREADABLE;
    }
    return WP_OK;
}
