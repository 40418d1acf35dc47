/* The blob files of `state`. RocksDB writes each large value to one of them when it flushes, and compactions
 * then move only its key. A file never changes, and is deleted when none of its values is left. */
#ifndef WP_STORAGE_ROCKS_BLOBS_H
#define WP_STORAGE_ROCKS_BLOBS_H

#include <stdint.h>

#define ROCKS_BLOB_BYTES_MIN 384u /* Smaller values stay beside their keys. */

struct rocks_store;

struct rocks_blob {
    uint64_t number;
    uint64_t bytes;
    uint64_t garbage_bytes; /* Of deleted values whose keys a compaction has dropped. */
};

/* Oldest first. */
struct rocks_blobs {
    struct rocks_blob *files; /* The caller frees it. */
    uint32_t count;
    uint32_t capacity;
    uint64_t bytes;
    uint64_t garbage_bytes;
};

/* Lists the files that RocksDB's manifest names. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int rocks_blobs_list(struct rocks_store *store, struct rocks_blobs *ret_blobs);
/* Checks that each of them exists and is whole, which RocksDB does only for tables when it opens. Returns
 * WP_OK or an error that was noted: WP_E_CORRUPT, or that of the file system. */
[[nodiscard]] int rocks_blobs_check(struct rocks_store *store);
/* How many of the oldest files to rewrite so that at most `garbage_max` is left in the others, as far as that
 * is possible by copying at most `copy_max` bytes. Pure. */
uint32_t rocks_blobs_to_collect(const struct rocks_blobs *blobs, uint64_t garbage_max, uint64_t copy_max);

#endif
