/* RocksDB's options, with the reason for each that is not the default, and the translation of its error
 * texts.
 *
 * Never set: unordered_write, pipelined write, atomic_flush (raft.md, rules 13 and 20), mmap writes,
 * compression (bodies are small or end-to-end encrypted), a compaction filter (with one, every compaction reads
 * every blob). */
#include <string.h>

#include "base/error.h"
#include "storage/rocks/blobs.h"
#include "storage/rocks/rocks.h"

#define KIB 1024ull
#define MIB (1024ull * 1024ull)
#define LIMITER_US 2500
#define WRITE_BYTES (128 * KIB)

static rocksdb_options_t *options_create(const struct rocks_store *store)
{
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_options_set_paranoid_checks(options, 1);
    rocksdb_options_set_compression(options, rocksdb_no_compression);
    rocksdb_options_set_max_write_buffer_number(options, 2);
    /* Batches come in the order of their keys, from one thread: each row then has its place beside the one
     * before. */
    rocksdb_options_set_allow_concurrent_memtable_write(options, 0);
    rocksdb_options_set_write_buffer_size(options, store->sizes.write_buffer_bytes);
    rocksdb_options_set_max_compaction_bytes(options, store->sizes.compaction_bytes);
    /* Bodies are written once. Their space is freed by reclaim.h, not by RocksDB's own collection. */
    rocksdb_options_set_enable_blob_files(options, 1);
    rocksdb_options_set_min_blob_size(options, ROCKS_BLOB_BYTES_MIN);
    rocksdb_options_set_blob_file_size(options, store->sizes.write_buffer_bytes);
    rocksdb_options_set_target_file_size_base(options, store->sizes.write_buffer_bytes / 4);
    /* A compaction of level 0 takes all of it and all of level 1, which are sized for keys without bodies.
     * The fewer of them, the less is written again; reads hardly notice, since the index is in memory and
     * catch-up iterates one lane. */
    rocksdb_options_set_level0_file_num_compaction_trigger(options, store->sizes.level0_files);
    rocksdb_options_set_max_bytes_for_level_base(options, store->sizes.compaction_bytes / 16);
    /* Compaction that lags is answered by the throttle (behind.h) and the disk reserve, not by a stall. */
    rocksdb_options_set_level0_slowdown_writes_trigger(options, ROCKS_SLOWDOWN_FILES);
    rocksdb_options_set_level0_stop_writes_trigger(options, 80);
    rocksdb_options_set_soft_pending_compaction_bytes_limit(options, 0);
    rocksdb_options_set_hard_pending_compaction_bytes_limit(options, 0);
    rocksdb_options_set_max_background_jobs(options, 2);
    rocksdb_options_set_max_open_files(options, 512);
    /* Without it a compaction reads block by block. Each of its files has a buffer of this size. */
    rocksdb_options_compaction_readahead_size(options, 256 * KIB);
    /* A start reads large index records, which lie side by side in blob files. RocksDB reads each blob on its
     * own, so only the kernel can read ahead. */
    rocksdb_options_set_advise_random_on_open(options, 0);
    /* Spreads the write-back of a flush, so that the next sync of the log does not wait behind all of it. */
    rocksdb_options_set_bytes_per_sync(options, WRITE_BYTES);
    rocksdb_options_set_writable_file_max_buffer_size(options, WRITE_BYTES);
    /* Compactions come in bursts that take disk and processor for a second; who commits waits meanwhile. In
     * small portions: one of a tenth of a second, RocksDB's default, is such a burst again.
     *
     * The limiter of RocksDB 7 can lose the wake-up of a waiting flush (facebook/rocksdb issue 11742). The
     * flush then never ends, and the router throttles its cluster and hangs. */
    if (WP_ROCKSDB_MAJOR >= 9) {
        rocksdb_ratelimiter_t *limiter =
            rocksdb_ratelimiter_create((int64_t)store->sizes.background_bytes_per_s, LIMITER_US, 10);
        rocksdb_options_set_ratelimiter(options, limiter);
        rocksdb_ratelimiter_destroy(limiter); /* the options hold it */
    }
    rocksdb_options_set_allow_mmap_writes(options, 0);
    rocksdb_options_set_allow_mmap_reads(options, 0);
    /* Nothing into its own log file but what it says at the start: after a write to that file failed (a full
     * disk) the next one ends the process on an assertion. Errors come to us with each call. */
    rocksdb_options_set_info_log_level(options, 4);
    rocksdb_options_set_keep_log_file_num(options, 4);
    rocksdb_options_set_max_log_file_size(options, 4 * MIB);
    rocksdb_options_set_stats_dump_period_sec(options, 0);
    rocksdb_options_set_stats_persist_period_sec(options, 0);
    return options;
}

static rocksdb_block_based_table_options_t *tables_create(rocksdb_cache_t *cache)
{
    rocksdb_block_based_table_options_t *tables = rocksdb_block_based_options_create();
    rocksdb_block_based_options_set_block_cache(tables, cache);
    /* Read by iteration more than by key, and each block costs its writer and every compaction. */
    rocksdb_block_based_options_set_block_size(tables, 16u * KIB);
    /* Index blocks count against the cache: memory stays bounded whatever the number of files. */
    rocksdb_block_based_options_set_cache_index_and_filter_blocks(tables, 1);
    rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(tables, 1);
    rocksdb_block_based_options_set_format_version(tables, 5);
    rocksdb_block_based_options_set_filter_policy(tables, rocksdb_filterpolicy_create_bloom_full(10));
    return tables;
}

void rocks_options_create(struct rocks_store *store)
{
    store->cache = rocksdb_cache_create_lru(store->sizes.write_buffer_bytes);
    store->tables = tables_create(store->cache);
    store->options = options_create(store);
    rocksdb_options_set_block_based_table_factory(store->options, store->tables);
    store->write_no_wal = rocksdb_writeoptions_create();
    rocksdb_writeoptions_disable_WAL(store->write_no_wal, 1);
    store->read_plain = rocksdb_readoptions_create();
    rocksdb_readoptions_set_verify_checksums(store->read_plain, 1);
    store->read_persisted = rocksdb_readoptions_create();
    rocksdb_readoptions_set_verify_checksums(store->read_persisted, 1);
    rocksdb_readoptions_set_read_tier(store->read_persisted, 2); /* kPersistedTier */
    store->flush_wait = rocksdb_flushoptions_create();
    rocksdb_flushoptions_set_wait(store->flush_wait, 1);
    store->flush_begin = rocksdb_flushoptions_create();
    rocksdb_flushoptions_set_wait(store->flush_begin, 0);
}

void rocks_options_destroy(struct rocks_store *store)
{
    rocksdb_options_destroy(store->options);
    rocksdb_block_based_options_destroy(store->tables);
    rocksdb_cache_destroy(store->cache);
    rocksdb_writeoptions_destroy(store->write_no_wal);
    rocksdb_readoptions_destroy(store->read_plain);
    rocksdb_readoptions_destroy(store->read_persisted);
    rocksdb_flushoptions_destroy(store->flush_wait);
    rocksdb_flushoptions_destroy(store->flush_begin);
}

void rocks_count_nothing(void)
{
    rocksdb_set_perf_level(rocksdb_disable);
}

int rocks_error(struct rocks_store *store, const char *operation, char **text)
{
    /* RocksDB's C API gives a sentence and no code: "Corruption: ...", "IO error: No space left on device:
     * ...". */
    int error = WP_E_IO;
    if (strncmp(*text, "Corruption", 10) == 0 || strstr(*text, "hecksum mismatch") != NULL ||
        strstr(*text, "No such file or directory") != NULL) { /* a file that the others name is gone */
        error = WP_E_CORRUPT;
    } else if (strstr(*text, "No space left on device") != NULL ||
               strstr(*text, "Disk quota exceeded") != NULL) {
        error = WP_E_NO_SPACE;
    } else if (strstr(*text, "Permission denied") != NULL || strstr(*text, "Read-only file system") != NULL) {
        error = WP_E_DENIED;
    }
    wp_store_note(&store->base, error, "%s: %s", operation, *text);
    rocksdb_free(*text);
    *text = NULL;
    return error;
}
