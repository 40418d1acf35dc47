/* Compactions go no faster than they have to. One that runs as fast as it may takes a core and the disk for
 * seconds, and every synced write meanwhile waits behind it; yet nobody needs its result before the next one
 * is due.
 *
 * RocksDB's C interface cannot change a rate limiter, which flushes would share. A compaction filter sees
 * each row on the thread that compacts, with no lock held: ours keeps all of them and rests between portions.
 *
 * When they fall behind all the same, commits are braked, little by little. RocksDB would hold up a whole
 * table at once, and then a reactor stands still for longer than an election takes.
 *
 * Invariants:
 *   1. No row is changed or removed here.
 *   2. No compaction rests when twice the files that start a compaction wait, which is before RocksDB slows
 * writes down (options.c), nor when the disk is short of space. */
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "storage/rocks/rocks.h"

#define PORTION_BYTES (64u * 1024)
#define ROW_BYTES 64u    /* what a row costs beside its bytes: small ones take the processor, not the disk */
#define LEISURE_SHARE 8u /* of the background rate, while nothing presses */
#define BRAKE_FILES 36u  /* at level 0; more than twice the most that start a compaction */

uint64_t rocks_throttle_rate(const struct wp_store_sizes *sizes, uint64_t level0_files, uint64_t free_bytes)
{
    uint64_t trigger = (uint64_t)sizes->level0_files;
    if (level0_files >= 2 * trigger || free_bytes / 2 < sizes->reserve_bytes) {
        return 0;
    }
    uint64_t least = sizes->background_bytes_per_s / LEISURE_SHARE;
    uint64_t over = level0_files > trigger ? level0_files - trigger : 0;
    return least + (sizes->background_bytes_per_s - least) * over * over / (trigger * trigger);
}

void rocks_throttle_refresh(struct rocks_store *store)
{
    struct wp_store_disk disk;
    rocks_disk(&store->base, &disk);
    char *text = rocksdb_property_value(store->state, "rocksdb.num-files-at-level0");
    uint64_t files = text ? strtoull(text, NULL, 10) : 0;
    uint64_t rate = text ? rocks_throttle_rate(&store->sizes, files, disk.free_bytes) : 0;
    rocksdb_free(text);
    uint32_t lag = wp_behind_lag(files, BRAKE_FILES, ROCKS_SLOWDOWN_FILES);
    __atomic_store_n(&store->base.behind.body_lag, lag, __ATOMIC_RELAXED);
    __atomic_store_n(&store->compaction_bytes_per_s, rate, __ATOMIC_RELAXED);
    rocks_priority_observe(&store->priority, disk.full ? WP_BEHIND_LAG_MAX : lag); /* they make room */
}

static void portion_count(struct rocks_store *store, size_t size)
{
    static _Thread_local uint64_t bytes, began_us;
    bytes += size;
    if (bytes < PORTION_BYTES) {
        return;
    }
    uint64_t rate = __atomic_load_n(&store->compaction_bytes_per_s, __ATOMIC_RELAXED);
    uint64_t now_us = wp_clock_mono_us();
    uint64_t due_us = rate ? began_us + bytes * 1000000 / rate : 0;
    uint64_t rest_us = due_us > now_us ? due_us - now_us : 0;
    if (rest_us > 0) {
        const struct timespec rest = {(time_t)(rest_us / 1000000), (long)(rest_us % 1000000) * 1000};
        clock_nanosleep(CLOCK_MONOTONIC, 0, &rest, NULL);
    }
    bytes = 0;
    began_us = now_us + rest_us;
}

static unsigned char filter_row(void *store, int level, const char *key, size_t key_size, const char *value,
    size_t value_size, char **new_value, size_t *new_size, unsigned char *changed)
{
    (void)level, (void)key, (void)value, (void)new_value, (void)new_size;
    *changed = 0;
    portion_count(store, key_size + value_size + ROW_BYTES);
    return 0;
}

static const char *filter_name(void *store)
{
    (void)store;
    return "wardpost.throttle";
}

static void filter_end(void *store)
{
    (void)store;
}

rocksdb_compactionfilter_t *rocks_throttle_create(struct rocks_store *store)
{
    return rocksdb_compactionfilter_create(store, filter_end, filter_row, filter_name);
}
