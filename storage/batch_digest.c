/* A hash table holds the last write of each key, and the digest is the sum of their hashes. Hashing the
 * batch's bytes would be simpler, but correct replicas may order their writes differently: a restart rebuilds
 * their tables in another order. */
#include "storage/batch_digest.h"

#include <stdlib.h>
#define XXH_INLINE_ALL /* Most keys and values are short, so a call would cost as much as the hash. */
#include <xxhash.h>

#include "base/assert.h"
#include "storage/batch.h"

struct write {
    uint64_t key_hash; /* Odd, or 0 in a free slot. */
    uint64_t hash;     /* Of the key and what became of it; 0 if a range has deleted the key. */
};

struct writes {
    struct write *slots;
    size_t mask;
    uint64_t sum;
};

static uint64_t pair_hash(uint64_t first, uint64_t second)
{
    const uint64_t words[] = {first, second};
    return XXH3_64bits(words, sizeof words);
}

static uint64_t key_hash(struct wp_slice key)
{
    return XXH3_64bits(key.data, key.size) | 1;
}

/* Replaces the key's earlier write, if it has one. */
static void write_set(struct writes *writes, struct write write)
{
    size_t at = (write.key_hash >> 1) & writes->mask;
    while (writes->slots[at].key_hash != 0 && writes->slots[at].key_hash != write.key_hash) {
        at = (at + 1) & writes->mask;
    }
    writes->sum += write.hash - writes->slots[at].hash;
    writes->slots[at] = write;
}

/* Records the writes of one operation other than a range. With `range`, an array of its two ends, it instead
 * cancels those of them that lie in the range. */
static void keys_write(struct writes *writes, enum operation operation, struct wp_slice key,
    struct wp_slice value, const struct wp_slice *range)
{
    uint8_t run_key[WP_STATE_KEY_SIZE_MAX];
    uint64_t count = 1;
    if (operation == DELETE_RUN) {
        WP_ASSERT(key.size >= sizeof count && key.size <= sizeof run_key);
        count = wp_get_u64le(value.data);
        key.data = memcpy(run_key, key.data, key.size);
    }
    for (uint64_t i = 0; i < count; i++) {
        if (i > 0) {
            uint8_t *number = run_key + key.size - sizeof count;
            wp_put_u64be(number, wp_get_u64be(number) + 1);
        }
        if (range && (wp_slice_compare(key, range[0]) < 0 || wp_slice_compare(key, range[1]) >= 0)) {
            continue;
        }
        struct write write = {.key_hash = key_hash(key)};
        if (range) {
            write.hash = 0;
        } else if (operation == PUT || operation == INSERT) {
            write.hash = pair_hash(write.key_hash, XXH3_64bits(value.data, value.size));
        } else {
            write.hash = write.key_hash;
        }
        write_set(writes, write);
    }
}

/* Records a deleted range, and cancels what the operations before offset `end` wrote in it. Ranges are rare.
 */
static void range_delete(
    struct writes *writes, const struct wp_state_batch *batch, size_t end, const struct wp_slice range[2])
{
    struct operation_head head;
    struct wp_slice key;
    struct wp_slice value;
    for (size_t at = 0; at < end && operation_next(batch, &at, &head, &key, &value);) {
        if (head.operation != DELETE_RANGE) {
            keys_write(writes, head.operation, key, value, range);
        }
    }
    uint64_t hash = pair_hash(key_hash(range[0]), key_hash(range[1]) + 1) | 1;
    write_set(writes, (struct write){.key_hash = hash, .hash = hash});
}

int wp_state_batch_digest(const struct wp_state_batch *batch, uint64_t *ret_digest)
{
    size_t capacity = 4;
    while (capacity < 2 * batch->key_count) {
        capacity *= 2;
    }
    struct writes writes = {.slots = calloc(capacity, sizeof(struct write)), .mask = capacity - 1};
    if (!writes.slots) {
        return WP_E_NOMEM;
    }
    struct operation_head head;
    struct wp_slice key;
    struct wp_slice value;
    for (size_t at = 0; operation_next(batch, &at, &head, &key, &value);) {
        if (head.operation == DELETE_RANGE) {
            range_delete(&writes, batch, at, (const struct wp_slice[]){key, value});
        } else {
            keys_write(&writes, head.operation, key, value, NULL);
        }
    }
    free(writes.slots);
    *ret_digest = writes.sum;
    return WP_OK;
}
