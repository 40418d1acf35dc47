/* The signature is appended as a protobuf field of fixed size. Releases that do not know the field skip it,
 * and a verifier needs no canonical encoding: it hashes the bytes as they came. */
#include "proto/crypto/letter_signature.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/crypto/signed.h"

#define DIGEST_SIZE 32U
#define KEY_RANDOM_SIZE 24U

/* The tag of Letter.signature, and its length. */
static const uint8_t field_head[] = {0xfa, 0x7f, WP_SIGNATURE_SIZE};
#define FIELD_SIZE (sizeof field_head + WP_SIGNATURE_SIZE)

/* The bound data has a fixed number of terminated names, so it cannot run into the content. */
[[nodiscard]] static int digest_make(
    const struct wp_letter_bound *bound, struct wp_slice content, uint8_t ret_digest[DIGEST_SIZE])
{
    struct wp_buffer data = WP_BUFFER_INIT;
    int error = wp_letter_bind(bound, NULL, &data);
    if (!error) {
        crypto_generichash_state state;
        crypto_generichash_init(&state, NULL, 0, DIGEST_SIZE);
        crypto_generichash_update(&state, data.data, data.size);
        crypto_generichash_update(&state, content.data, content.size);
        crypto_generichash_final(&state, ret_digest, DIGEST_SIZE);
    }
    wp_buffer_free(&data);
    return error;
}

int wp_letter_sign(const struct wp_sign_key *key, const struct wp_letter_bound *bound,
    const Wp__Letter *letter, struct wp_signature_cache *cache, struct wp_buffer *out)
{
    static_assert(sizeof cache->digest == DIGEST_SIZE, "a BLAKE2b-256 hash");
    static_assert(sizeof cache->signature == WP_SIGNATURE_SIZE, "an Ed25519 signature");
    WP_ASSERT(letter->signature.len == 0);
    uint8_t digest[DIGEST_SIZE];
    size_t size = wp__letter__get_packed_size(letter);
    uint8_t *packed = wp_buffer_reserve(out, size + FIELD_SIZE);
    if (!packed) {
        return WP_E_NOMEM;
    }
    wp__letter__pack(letter, packed);
    WP_TRY(digest_make(bound, wp_slice(packed, size), digest));
    if (memcmp(digest, cache->digest, sizeof digest) != 0) {
        memcpy(cache->digest, digest, sizeof digest);
        wp_signature_make(key, WP_SIGNED_MESSAGE, wp_slice(digest, sizeof digest), cache->signature);
    }
    memcpy(packed + size, field_head, sizeof field_head);
    memcpy(packed + size + sizeof field_head, cache->signature, WP_SIGNATURE_SIZE);
    out->size += size + FIELD_SIZE;
    return WP_OK;
}

int wp_letter_verify(
    const uint8_t sign_key[WP_KEY_SIZE], const struct wp_letter_bound *bound, struct wp_slice packed)
{
    if (packed.size < FIELD_SIZE) {
        return WP_E_AUTH;
    }
    size_t size = packed.size - FIELD_SIZE;
    if (memcmp(packed.data + size, field_head, sizeof field_head) != 0) {
        return WP_E_AUTH;
    }
    uint8_t digest[DIGEST_SIZE];
    WP_TRY(digest_make(bound, wp_slice(packed.data, size), digest));
    const ProtobufCBinaryData signature =
        wp_lend_bytes(packed.data + size + sizeof field_head, WP_SIGNATURE_SIZE);
    return wp_signature_check(sign_key, WP_SIGNED_MESSAGE, wp_slice(digest, sizeof digest), &signature);
}

static void mark_make(const uint8_t key[WP_CONTENT_KEY_SIZE], uint8_t ret_hash[DIGEST_SIZE])
{
    static const uint8_t context[] = "wardpost/signed-key/v1";
    crypto_generichash(ret_hash, DIGEST_SIZE, key, KEY_RANDOM_SIZE, context, sizeof context - 1);
}

void wp_content_key_make_marked(uint8_t ret_key[WP_CONTENT_KEY_SIZE])
{
    uint8_t hash[DIGEST_SIZE];
    randombytes_buf(ret_key, KEY_RANDOM_SIZE);
    mark_make(ret_key, hash);
    memcpy(ret_key + KEY_RANDOM_SIZE, hash, WP_CONTENT_KEY_SIZE - KEY_RANDOM_SIZE);
    sodium_memzero(hash, sizeof hash);
}

bool wp_content_key_is_marked(const uint8_t key[WP_CONTENT_KEY_SIZE])
{
    uint8_t hash[DIGEST_SIZE];
    mark_make(key, hash);
    bool marked = sodium_memcmp(key + KEY_RANDOM_SIZE, hash, WP_CONTENT_KEY_SIZE - KEY_RANDOM_SIZE) == 0;
    sodium_memzero(hash, sizeof hash);
    return marked;
}
