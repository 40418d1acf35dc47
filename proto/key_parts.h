/* An index of the key parts of a packed Envelope. A team message has up to 256 parts, in any order, and each
 * of its members needs their own: the envelope is parsed once, and a lookup then takes constant time.
 *
 * Pure; nothing is allocated. The index borrows from the envelope. */
#ifndef WP_PROTO_KEY_PARTS_H
#define WP_PROTO_KEY_PARTS_H

#include <stdint.h>

#include "base/bytes.h"
#include "proto/address.h"
#include "proto/schema.h"

struct wp_key_part {
    struct wp_slice field; /* In the envelope, with its tag and length. */
    struct wp_slice user;
    struct wp_slice device;
    uint64_t key_id;
    uint32_t shard; /* Of the user, once the caller has filled it in; 0 until then. */
    uint16_t next;  /* Index + 1 of the next part in the same bucket; 0 at the end. */
};

struct wp_key_parts {
    struct wp_slice envelope;
    uint32_t count;
    uint32_t mask;
    uint16_t buckets[2 * WP_KEY_PARTS_MAX];     /* By hash of the user, encoded as `next`. */
    struct wp_key_part items[WP_KEY_PARTS_MAX]; /* In the order of the envelope. */
};

/* Indexes `envelope`. Returns WP_OK, or WP_E_MALFORMED if it is truncated, has too many parts or has one that
 * names no device; the index then holds the parts that could be read. */
[[nodiscard]] int wp_key_parts_read(struct wp_key_parts *parts, struct wp_slice envelope);

/* Iterates over the parts for the devices of `user`, starting from NULL. Returns NULL at the end. */
const struct wp_key_part *wp_key_parts_of(
    const struct wp_key_parts *parts, struct wp_slice user, const struct wp_key_part *previous);

/* Returns the first part for the device, or NULL. */
const struct wp_key_part *wp_key_parts_find(
    const struct wp_key_parts *parts, const char *user, const char *device);

/* Writes the envelope with only the `chosen` parts, in that order, and returns its size. With `to` NULL it
 * only measures. */
size_t wp_key_parts_select(
    const struct wp_key_parts *parts, const struct wp_key_part *const *chosen, uint32_t count, uint8_t *to);

/* The same with only the parts whose `shard` is the given one. Every field keeps its place. */
size_t wp_key_parts_select_shard(const struct wp_key_parts *parts, uint32_t shard, uint8_t *to);

#endif
