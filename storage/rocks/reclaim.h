/* Reclaims the disk space of deleted messages, on a thread of its own.
 *
 * A blob file stays until its last body is deleted. Old files are therefore rewritten when they reach twice
 * the queued bytes plus 256 MiB, when the disk is full, and every six hours.
 *
 * RocksDB's own collection would copy old bodies in every compaction, also while a queue only grows, so it is
 * off. A pass first compacts all keys, which drops the blob files that are wholly dead and makes the count of
 * garbage exact. If too much is left, it turns collection on and compacts again.
 *
 * Invariants:
 *   1. Nothing is compacted without the free space for it, because RocksDB does not survive a full disk.
 *   2. Passes take at most a tenth of the time, unless waste builds up faster than that removes it. A busy
 *      router's passes are slow, and the disk would otherwise grow by minutes of its traffic. */
#ifndef WP_STORAGE_ROCKS_RECLAIM_H
#define WP_STORAGE_ROCKS_RECLAIM_H

#include <stdint.h>

#include "storage/disk.h"

#define ROCKS_PURGE_FIRST_MS (UINT64_C(3600) * 1000)
#define ROCKS_PURGE_MS (6 * ROCKS_PURGE_FIRST_MS)

struct rocks_store;

enum rocks_reclaim_reason {
    ROCKS_RECLAIM_NONE,
    ROCKS_RECLAIM_WASTE, /* The files are much larger than what is queued. */
    ROCKS_RECLAIM_FULL,  /* The disk has reached its reserve. */
    ROCKS_RECLAIM_PURGE, /* It is time to remove every deleted body, however little space that frees. */
};

struct rocks_reclaim_view {
    uint64_t blob_bytes;
    uint64_t garbage_bytes; /* As far as RocksDB knows. */
    uint64_t needed_bytes;  /* An upper estimate of what is not garbage. */
    bool disk_full;
    bool purge_due;
};

/* Pure. */
enum rocks_reclaim_reason rocks_reclaim_reason(
    const struct wp_store_sizes *sizes, const struct rocks_reclaim_view *view);
/* The pause after a pass. `may_repeat` is false if another would soon fail in the same way. Pure. */
uint64_t rocks_reclaim_pause_ms(enum rocks_reclaim_reason reason, uint64_t pass_ms, bool may_repeat);
/* One pass. Returns whether it could do all that the reason asks for. An error fails the store. */
bool rocks_reclaim(struct rocks_store *store, enum rocks_reclaim_reason reason);
void *rocks_reclaimer_run(void *context);
/* Makes the thread end soon, cancelling its compaction. */
void rocks_reclaimer_stop(struct rocks_store *store);

#endif
