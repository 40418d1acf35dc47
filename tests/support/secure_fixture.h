/* A hospital with its keys, and devices that it vouches for. */
#ifndef WP_TESTS_UNIT_SECURE_FIXTURE_H
#define WP_TESTS_UNIT_SECURE_FIXTURE_H

#include "proto/crypto/ratchet.h"

#define CLUSTER_ID 0x1122334455667788u
#define NOW_MS 1790000000000u

struct hospital {
    struct wp_sign_key root;
    struct wp_sign_key issuer;
    uint64_t issued_ms; /* when the issuer's certificate was made */
};

struct device {
    const char *user;
    const char *name;
    struct wp_sign_key grant;
    struct wp_device_keys keys;
    struct wp_arena arena;
    Wp__Chain chain; /* lives in the arena, as does what follows */
    Wp__DeviceCertificate *certificate;
};

void hospital_make(struct hospital *hospital);
/* A device that enrolled at NOW_MS. */
void device_make(struct device *device, const struct hospital *hospital, const char *user, const char *name);
void device_free(struct device *device);

/* A device's keys for sessions that others start. */
struct prekeys {
    uint8_t secret[WP_KEY_SIZE];
    Wp__Signed *prekey; /* number 7; in the device's arena */
    uint8_t one_time_secret[WP_KEY_SIZE];
    uint8_t one_time_public[WP_KEY_SIZE];
    Wp__OneTimeKey one_time; /* number 9 */
};
void prekeys_make(struct prekeys *prekeys, struct device *device);

/* Random numbers that follow from a seed, until the program ends. */
void randomness_seed(uint64_t seed);

/* Decodes packed bytes; fails the test when they are none. Empties `bytes`. */
ProtobufCMessage *message_take(
    struct wp_buffer *bytes, const ProtobufCMessageDescriptor *descriptor, struct wp_arena *arena);
Wp__Signed *signed_take(struct wp_buffer *bytes, struct wp_arena *arena);

#endif
