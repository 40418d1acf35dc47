#include "storage/rocks/reclaim.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/metric.h"
#include "storage/rocks/blobs.h"
#include "storage/rocks/rocks.h"

#define LOOK_MS 1000u
#define PAUSE_MS_MIN 5000u
#define PAUSE_FACTOR 9u /* A pause is so many times as long as the pass before it. */
#define WASTE_PAUSE_MS_MAX 20000u
#define RETRY_MS 60000u           /* After a pass that could not do everything. */
#define FREE_SHARE 4u             /* One round copies at most this fraction of the free space. */
#define BOTTOM_FORCE_OPTIMIZED 3u /* BottommostLevelCompaction::kForceOptimized */

/* Waste that is never worth a pass: 256 MiB by default. */
static uint64_t slack_bytes(const struct wp_store_sizes *sizes)
{
    return 4 * sizes->write_buffer_bytes;
}

enum rocks_reclaim_reason rocks_reclaim_reason(
    const struct wp_store_sizes *sizes, const struct rocks_reclaim_view *view)
{
    if (view->purge_due) {
        return ROCKS_RECLAIM_PURGE;
    }
    if (view->disk_full) {
        return view->blob_bytes > 0 ? ROCKS_RECLAIM_FULL : ROCKS_RECLAIM_NONE;
    }
    uint64_t needed = view->blob_bytes > view->garbage_bytes ? view->blob_bytes - view->garbage_bytes : 0;
    needed = view->needed_bytes < needed ? view->needed_bytes : needed;
    return view->blob_bytes > 2 * needed + slack_bytes(sizes) ? ROCKS_RECLAIM_WASTE : ROCKS_RECLAIM_NONE;
}

uint64_t rocks_reclaim_pause_ms(enum rocks_reclaim_reason reason, uint64_t pass_ms, bool may_repeat)
{
    uint64_t pause_ms = PAUSE_FACTOR * pass_ms;
    if (!may_repeat) {
        return MAX(pause_ms, RETRY_MS);
    }
    if (reason == ROCKS_RECLAIM_WASTE) {
        pause_ms = MIN(pause_ms, WASTE_PAUSE_MS_MAX);
    }
    return MAX(pause_ms, PAUSE_MS_MIN);
}

static uint64_t property(struct rocks_store *store, const char *name)
{
    uint64_t value = 0;
    (void)rocksdb_property_int(store->state, name, &value);
    return value;
}

static bool may_go_on(struct rocks_store *store)
{
    return !__atomic_load_n(&store->reclaimer_stop, __ATOMIC_RELAXED) &&
           wp_store_failure(&store->base) == WP_OK;
}

/* The free space beyond what a compaction of keys and the flushes beside it may need. */
static uint64_t spare_bytes(struct rocks_store *store)
{
    uint64_t free_bytes = 0, tables = property(store, "rocksdb.live-sst-files-size");
    uint64_t needed = store->sizes.memtable_bytes +
                      (tables < store->sizes.compaction_bytes ? tables : store->sizes.compaction_bytes);
    return wp_disk_free(store->path, &free_bytes) == WP_OK && free_bytes > needed ? free_bytes - needed : 0;
}

/* It reports no error. One that matters stops RocksDB, which the flusher notices. */
static void keys_compact(struct rocks_store *store)
{
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0);
    rocksdb_compactoptions_set_bottommost_level_compaction(options, BOTTOM_FORCE_OPTIMIZED);
    rocksdb_compact_range_opt(store->state, options, NULL, 0, NULL, 0);
    rocksdb_compactoptions_destroy(options);
}

/* From now on, compactions copy the live values out of the oldest `count` of `total` files. */
static void collection_set(struct rocks_store *store, uint32_t count, uint32_t total)
{
    WP_ASSERT(count <= total && total > 0);
    static const char *const keys[] = {
        "enable_blob_garbage_collection", "blob_garbage_collection_age_cutoff"};
    char cutoff[32], *text = NULL;
    /* RocksDB rounds the fraction times the total down. */
    snprintf(cutoff, sizeof cutoff, "%.9f", count < total ? (count + 0.5) / total : 1.0);
    const char *const values[] = {count > 0 ? "true" : "false", cutoff};
    rocksdb_set_options(store->state, 2, keys, values, &text);
    if (text) {
        rocks_state_fail(store, "instance state, change of options", &text);
    }
}

/* Less than what starts a pass, so that the next one is far off. */
static uint64_t garbage_allowed(
    const struct rocks_store *store, enum rocks_reclaim_reason reason, const struct rocks_blobs *blobs)
{
    uint64_t live = blobs->bytes - blobs->garbage_bytes;
    if (reason == ROCKS_RECLAIM_WASTE) {
        return (live + slack_bytes(&store->sizes)) / 2;
    }
    return reason == ROCKS_RECLAIM_FULL ? live / 16 : 0;
}

/* Rewrites the oldest files in rounds. Files that appear meanwhile are left alone, so that it ends. */
static bool garbage_collect(struct rocks_store *store, enum rocks_reclaim_reason reason)
{
    uint64_t newest = 0, oldest = 0;
    for (;;) {
        struct rocks_blobs blobs;
        if (!may_go_on(store) || rocks_blobs_list(store, &blobs) != WP_OK) {
            return false;
        }
        uint32_t total = blobs.count;
        newest = newest || total == 0 ? newest : blobs.files[total - 1].number;
        uint64_t allowed = garbage_allowed(store, reason, &blobs);
        while (blobs.count > 0 && blobs.files[blobs.count - 1].number > newest) {
            blobs.garbage_bytes -= blobs.files[--blobs.count].garbage_bytes;
        }
        uint64_t spare = spare_bytes(store);
        uint32_t count = spare > 0 ? rocks_blobs_to_collect(&blobs, allowed, spare / FREE_SHARE) : 0;
        bool stuck = count == 0 || blobs.files[0].number == oldest;
        oldest = count > 0 ? blobs.files[0].number : oldest;
        free(blobs.files);
        if (stuck) {
            return blobs.garbage_bytes <= allowed;
        }
        collection_set(store, count, total);
        keys_compact(store);
        collection_set(store, 0, total);
    }
}

bool rocks_reclaim(struct rocks_store *store, enum rocks_reclaim_reason reason)
{
    WP_ASSERT(reason != ROCKS_RECLAIM_NONE);
    /* The deletions may still be in the write-back cache. */
    if (spare_bytes(store) == 0 || wp_behind_settle_all(&store->base) != WP_OK) {
        return false;
    }
    bool viewed = property(store, "rocksdb.num-snapshots") > 0; /* A view keeps what was deleted since. */
    keys_compact(store);
    bool done = garbage_collect(store, reason);
    wp_metric_add(WP_M_RECLAIMS, 1);
    return done && !viewed;
}

struct schedule {
    uint64_t pause_until_ms;
    uint64_t purge_ms;
    uint64_t other_bytes; /* What the last pass found in the files beyond the queued bytes. */
};

static void reclaimer_step(struct rocks_store *store, struct schedule *schedule)
{
    uint64_t began_ms = wp_clock_mono_us() / 1000;
    uint64_t queued = __atomic_load_n(&store->base.queued_bytes, __ATOMIC_RELAXED);
    struct wp_store_disk disk;
    rocks_disk(&store->base, &disk);
    const struct rocks_reclaim_view view = {.blob_bytes = property(store, "rocksdb.live-blob-file-size"),
        .garbage_bytes = property(store, "rocksdb.live-blob-file-garbage-size"),
        .needed_bytes = queued + schedule->other_bytes,
        .disk_full = disk.full,
        .purge_due = began_ms >= schedule->purge_ms};
    wp_metric_set(WP_M_BLOB_BYTES, view.blob_bytes);
    enum rocks_reclaim_reason reason = rocks_reclaim_reason(&store->sizes, &view);
    if (reason == ROCKS_RECLAIM_NONE || began_ms < schedule->pause_until_ms) {
        return;
    }
    bool done = rocks_reclaim(store, reason);
    uint64_t now_ms = wp_clock_mono_us() / 1000;
    schedule->pause_until_ms = now_ms + rocks_reclaim_pause_ms(reason, now_ms - began_ms, done || disk.full);
    if (!done) {
        return;
    }
    schedule->purge_ms = reason == ROCKS_RECLAIM_PURGE ? now_ms + ROCKS_PURGE_MS : schedule->purge_ms;
    /* The larger of the two readings, or a queue that drained during the pass would count as live. */
    uint64_t queued_now = __atomic_load_n(&store->base.queued_bytes, __ATOMIC_RELAXED);
    uint64_t known = property(store, "rocksdb.live-blob-file-garbage-size");
    known += queued > queued_now ? queued : queued_now;
    uint64_t bytes = property(store, "rocksdb.live-blob-file-size");
    schedule->other_bytes = bytes > known ? bytes - known : 0;
}

void *rocks_reclaimer_run(void *context)
{
    struct rocks_store *store = context;
    uint64_t now_ms = wp_clock_mono_us() / 1000;
    struct schedule schedule = {now_ms + PAUSE_MS_MIN, now_ms + ROCKS_PURGE_FIRST_MS, 0};
    pthread_mutex_lock(&store->keeper_guard);
    while (may_go_on(store)) {
        rocks_wait_ms(&store->reclaimer_wake, &store->keeper_guard, LOOK_MS);
        pthread_mutex_unlock(&store->keeper_guard);
        if (may_go_on(store)) {
            reclaimer_step(store, &schedule);
        }
        pthread_mutex_lock(&store->keeper_guard);
    }
    pthread_mutex_unlock(&store->keeper_guard);
    return NULL;
}

void rocks_reclaimer_stop(struct rocks_store *store)
{
    pthread_mutex_lock(&store->keeper_guard);
    __atomic_store_n(&store->reclaimer_stop, true, __ATOMIC_RELAXED);
    pthread_cond_signal(&store->reclaimer_wake);
    pthread_mutex_unlock(&store->keeper_guard);
    rocksdb_disable_manual_compaction(store->state);
}
