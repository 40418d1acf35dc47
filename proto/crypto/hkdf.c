/* libsodium has HKDF since 1.0.19; Debian 12 has 1.0.18, with HMAC-SHA256 (crypto_auth_hmacsha256). */
#include "proto/crypto/hkdf.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"

#define HASH_SIZE crypto_auth_hmacsha256_BYTES

void wp_hkdf(struct wp_slice salt, struct wp_slice key, struct wp_slice info, uint8_t *ret_key, size_t size)
{
    WP_ASSERT(size > 0 && size <= WP_HKDF_SIZE_MAX);
    crypto_auth_hmacsha256_state hmac;
    uint8_t extracted[HASH_SIZE];
    static const uint8_t none = 0; /* libsodium wants a place also for nothing */
    crypto_auth_hmacsha256_init(&hmac, salt.size > 0 ? salt.data : &none, salt.size);
    crypto_auth_hmacsha256_update(&hmac, key.data, key.size);
    crypto_auth_hmacsha256_final(&hmac, extracted);

    uint8_t block[HASH_SIZE];
    for (uint8_t number = 1; size > 0; number++) {
        crypto_auth_hmacsha256_init(&hmac, extracted, sizeof extracted);
        crypto_auth_hmacsha256_update(&hmac, block, number == 1 ? 0 : sizeof block);
        crypto_auth_hmacsha256_update(&hmac, info.data, info.size);
        crypto_auth_hmacsha256_update(&hmac, &number, 1);
        crypto_auth_hmacsha256_final(&hmac, block);
        size_t part = size < sizeof block ? size : sizeof block;
        memcpy(ret_key, block, part);
        ret_key += part;
        size -= part;
    }
    sodium_memzero(&hmac, sizeof hmac);
    sodium_memzero(extracted, sizeof extracted);
    sodium_memzero(block, sizeof block);
}
