#include "tests/unit/proto/secure_pool.h"

#include <stdbool.h>
#include <string.h>

#include "base/bytes.h"

#define POOL_SIZE 128u         /* a power of two */
#define CACHE_SIZE (1u << 16u) /* likewise */

int __real_crypto_box_keypair(unsigned char *public_key, unsigned char *secret_key);
int __wrap_crypto_box_keypair(unsigned char *public_key, unsigned char *secret_key);
int __real_crypto_scalarmult(unsigned char *result, const unsigned char *secret, const unsigned char *point);
int __wrap_crypto_scalarmult(unsigned char *result, const unsigned char *secret, const unsigned char *point);
int __wrap_crypto_scalarmult_base(unsigned char *result, const unsigned char *secret);
int __real_crypto_sign_verify_detached(const unsigned char *signature, const unsigned char *text,
    unsigned long long size, const unsigned char *key);
int __wrap_crypto_sign_verify_detached(const unsigned char *signature, const unsigned char *text,
    unsigned long long size, const unsigned char *key);

static struct {
    uint8_t public_key[32];
    uint8_t secret_key[32];
} pool[POOL_SIZE];
static unsigned filled;
static unsigned drawn = POOL_SIZE; /* in this schedule */
static unsigned first, stride;

static struct {
    uint8_t secret[32];
    uint8_t point[32];
    uint8_t result[32];
} cache[CACHE_SIZE];

void pool_begin(uint64_t seed)
{
    while (filled < POOL_SIZE) {
        __real_crypto_box_keypair(pool[filled].public_key, pool[filled].secret_key);
        filled++;
    }
    drawn = 0;
    first = (unsigned)(seed * 0x9e3779b97f4a7c15u >> 40);
    stride = (unsigned)(seed * 0xbf58476d1ce4e5b9u >> 40) | 1; /* odd: comes by all of them */
}

int __wrap_crypto_box_keypair(unsigned char *public_key, unsigned char *secret_key)
{
    if (drawn == POOL_SIZE) {
        return __real_crypto_box_keypair(public_key, secret_key);
    }
    unsigned place = (first + drawn++ * stride) % POOL_SIZE;
    memcpy(public_key, pool[place].public_key, 32);
    memcpy(secret_key, pool[place].secret_key, 32);
    return 0;
}

static bool cache_has(unsigned place, const unsigned char *secret, const unsigned char *point)
{
    return memcmp(cache[place].secret, secret, 32) == 0 && memcmp(cache[place].point, point, 32) == 0;
}

int __wrap_crypto_scalarmult(unsigned char *result, const unsigned char *secret, const unsigned char *point)
{
    static const uint8_t none[32];
    uint64_t mix = (wp_get_u64le(secret) ^ wp_get_u64le(point) * 3) * 0x9e3779b97f4a7c15u;
    unsigned place = (unsigned)(mix >> 40) % CACHE_SIZE;
    for (unsigned i = 0;
         i < 8 && !cache_has(place, secret, point) && memcmp(cache[place].secret, none, 32) != 0; i++) {
        place = (place + 1) % CACHE_SIZE;
    }
    if (!cache_has(place, secret, point)) {
        uint8_t fresh[32];
        if (__real_crypto_scalarmult(fresh, secret, point) != 0) {
            return -1;
        }
        memcpy(cache[place].secret, secret, 32);
        memcpy(cache[place].point, point, 32);
        memcpy(cache[place].result, fresh, 32);
    }
    memcpy(result, cache[place].result, 32);
    return 0;
}

int __wrap_crypto_scalarmult_base(unsigned char *result, const unsigned char *secret)
{
    static const uint8_t base[32] = {9};
    return __wrap_crypto_scalarmult(result, secret, base);
}

/* The prekeys of all schedules are the same few. */
int __wrap_crypto_sign_verify_detached(const unsigned char *signature, const unsigned char *text,
    unsigned long long size, const unsigned char *key)
{
    static struct {
        uint8_t signature[64], key[32], text[128];
        unsigned long long size;
    } right[16];
    unsigned place = signature[0] % 16;
    if (size > 0 && size <= sizeof right[place].text && right[place].size == size &&
        memcmp(right[place].signature, signature, 64) == 0 && memcmp(right[place].key, key, 32) == 0 &&
        memcmp(right[place].text, text, size) == 0) {
        return 0;
    }
    int error = __real_crypto_sign_verify_detached(signature, text, size, key);
    if (error == 0 && size <= sizeof right[place].text) {
        memcpy(right[place].signature, signature, 64);
        memcpy(right[place].key, key, 32);
        memcpy(right[place].text, text, size);
        right[place].size = size;
    }
    return error;
}
