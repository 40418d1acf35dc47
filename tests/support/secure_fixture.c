#include "tests/support/secure_fixture.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/prng.h"

static struct wp_prng randomness;

static const char *seeded_name(void)
{
    return "seeded";
}

static uint32_t seeded_random(void)
{
    return (uint32_t)wp_prng_next(&randomness);
}

static void seeded_buf(void *const buffer, const size_t size)
{
    for (size_t i = 0; i < size; i += 8) {
        uint64_t value = wp_prng_next(&randomness);
        memcpy((uint8_t *)buffer + i, &value, size - i < 8 ? size - i : 8);
    }
}

void randomness_seed(uint64_t seed)
{
    static randombytes_implementation seeded = {
        .implementation_name = seeded_name, .random = seeded_random, .buf = seeded_buf};
    wp_prng_init(&randomness, seed);
    randombytes_set_implementation(&seeded);
}

void prekeys_make(struct prekeys *prekeys, struct device *device)
{
    struct wp_buffer bytes = WP_BUFFER_INIT;
    WP_ASSERT(wp_prekey_make(&device->keys, 7, NOW_MS, prekeys->secret, &bytes) == WP_OK);
    prekeys->prekey = signed_take(&bytes, &device->arena);
    wp_buffer_free(&bytes);
    crypto_box_keypair(prekeys->one_time_public, prekeys->one_time_secret);
    prekeys->one_time = (Wp__OneTimeKey)WP__ONE_TIME_KEY__INIT;
    prekeys->one_time.id = 9;
    prekeys->one_time.key = (ProtobufCBinaryData){.len = WP_KEY_SIZE, .data = prekeys->one_time_public};
}

void hospital_make(struct hospital *hospital)
{
    wp_sign_key_make(&hospital->root);
    wp_sign_key_make(&hospital->issuer);
    hospital->issued_ms = NOW_MS - 1000000;
}

ProtobufCMessage *message_take(
    struct wp_buffer *bytes, const ProtobufCMessageDescriptor *descriptor, struct wp_arena *arena)
{
    ProtobufCMessage *message;
    WP_ASSERT(wp_schema_decode(descriptor, wp_slice(bytes->data, bytes->size), arena, &message) == WP_OK);
    bytes->size = 0;
    return message;
}

Wp__Signed *signed_take(struct wp_buffer *bytes, struct wp_arena *arena)
{
    return (Wp__Signed *)message_take(bytes, &wp__signed__descriptor, arena);
}

void device_make(struct device *device, const struct hospital *hospital, const char *user, const char *name)
{
    *device = (struct device){.user = user, .name = name, .chain = WP__CHAIN__INIT};
    wp_arena_init(&device->arena, 1u << 20);
    wp_sign_key_make(&device->grant);
    wp_device_keys_make(&device->keys);
    struct wp_buffer bytes = WP_BUFFER_INIT;
    WP_ASSERT(wp_issuer_sign(&hospital->root, CLUSTER_ID, hospital->issuer.public_key, hospital->issued_ms,
                  &bytes) == WP_OK);
    device->chain.issuer = signed_take(&bytes, &device->arena);
    WP_ASSERT(wp_grant_sign(&hospital->issuer, CLUSTER_ID, user, device->grant.public_key, NOW_MS, &bytes) ==
              WP_OK);
    device->chain.grant = signed_take(&bytes, &device->arena);
    WP_ASSERT(wp_device_sign(&device->grant, CLUSTER_ID, user, name, &device->keys, NOW_MS, &bytes) == WP_OK);
    device->chain.device = signed_take(&bytes, &device->arena);
    wp_buffer_free(&bytes);
    WP_ASSERT(wp_chain_check(&device->chain, hospital->root.public_key, CLUSTER_ID, user, name,
                  &device->arena, &device->certificate) == WP_OK);
}

void device_free(struct device *device)
{
    wp_arena_fini(&device->arena);
}
