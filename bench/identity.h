/* A device that the load generator connects as: an integration with a secret, or a person's device. */
#ifndef WP_BENCH_IDENTITY_H
#define WP_BENCH_IDENTITY_H

#include <string.h>

#include "proto/crypto/letter.h"

struct wp_bench_keys {
    uint64_t cluster_id;
    uint64_t key_id; /* Identifies the device's certificate. */
    struct wp_device_keys device;
    struct wp_agreed agreed; /* All senders encrypt content keys for this device with it. */
};

struct wp_bench_identity {
    char username[160]; /* "user/device" */
    char secret[64];
    bool enrolled; /* It has `keys` instead of `secret`. */
    struct wp_bench_keys keys;
};

struct wp_bench_name {
    char user[WP_NAME_SIZE_MAX + 1];
    char device[WP_NAME_SIZE_MAX + 1];
};

static inline struct wp_bench_name wp_bench_name_of(const struct wp_bench_identity *identity)
{
    struct wp_bench_name name = {0};
    wp_address_split(identity->username, strlen(identity->username), name.user, name.device);
    return name;
}

#endif
