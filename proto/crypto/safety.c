#include <sodium.h>
#include <stdio.h>

#include "proto/crypto/certificate.h"

#define HASH_SIZE 64u
#define GROUPS 12u

static const struct wp_slice *next_after(
    const struct wp_slice *last, const struct wp_slice *certificates, unsigned count)
{
    const struct wp_slice *next = NULL;
    for (unsigned i = 0; i < count; i++) {
        if ((!last || wp_slice_compare(certificates[i], *last) > 0) &&
            (!next || wp_slice_compare(certificates[i], *next) < 0)) {
            next = &certificates[i];
        }
    }
    return next;
}

/* The name and the certificates in the order of their bytes; one that is listed twice counts once. */
static void person_hash(
    const char *user, const struct wp_slice *certificates, unsigned count, uint8_t ret_hash[HASH_SIZE])
{
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, HASH_SIZE);
    crypto_generichash_update(&state, (const uint8_t *)user, strlen(user) + 1);
    for (const struct wp_slice *next = NULL; (next = next_after(next, certificates, count)) != NULL;) {
        uint8_t hash[32];
        crypto_generichash(hash, sizeof hash, next->data, next->size, NULL, 0);
        crypto_generichash_update(&state, hash, sizeof hash);
    }
    crypto_generichash_final(&state, ret_hash, HASH_SIZE);
}

void wp_safety_number(const char *user_a, const struct wp_slice *certificates_a, unsigned count_a,
    const char *user_b, const struct wp_slice *certificates_b, unsigned count_b,
    char ret_text[WP_SAFETY_SIZE])
{
    static const char purpose[] = "wardpost/safety/v1";
    uint8_t both[2][HASH_SIZE];
    person_hash(user_a, certificates_a, count_a, both[0]);
    person_hash(user_b, certificates_b, count_b, both[1]);
    int first = memcmp(both[0], both[1], HASH_SIZE) > 0;
    uint8_t hash[HASH_SIZE];
    crypto_generichash_state state;
    crypto_generichash_init(&state, (const uint8_t *)purpose, sizeof purpose - 1, HASH_SIZE);
    crypto_generichash_update(&state, both[first], HASH_SIZE);
    crypto_generichash_update(&state, both[!first], HASH_SIZE);
    crypto_generichash_final(&state, hash, HASH_SIZE);
    for (unsigned i = 0; i < GROUPS; i++) {
        uint64_t value = (uint64_t)hash[5 * i] << 32 | wp_get_u32be(hash + 5 * i + 1);
        snprintf(ret_text + 6 * i, WP_SAFETY_SIZE - 6 * i, i + 1 < GROUPS ? "%05u " : "%05u",
            (unsigned)(value % 100000));
    }
}
