/* The committer and the state instance at work: group commit, many threads at once, and bounded files on
 * disk. */
#include "tests/support/storage_rocks.h"

#include <dirent.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/metric.h"
#include "base/prng.h"
#include "storage/rocks/rocks.h"
#include "tests/support/sim_store/sim.h"

#define MIB (1024ull * 1024ull)

static char directory[128];
static struct wp_store *store;

static int setup(void **state)
{
    (void)state;
    snprintf(directory, sizeof directory, "%s", rocks_directory_new());
    store = rocks_open(directory);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    wp_store_close(&store);
    rocks_directory_remove(directory);
    return 0;
}

static uint64_t clock_ahead_us; /* atomic */

uint64_t __real_wp_clock_mono_us(void);
uint64_t __wrap_wp_clock_mono_us(void);
uint64_t __wrap_wp_clock_mono_us(void)
{
    return __real_wp_clock_mono_us() + __atomic_load_n(&clock_ahead_us, __ATOMIC_SEQ_CST);
}

static bool stalled_after(uint64_t ms)
{
    struct wp_store_disk disk;
    __atomic_add_fetch(&clock_ahead_us, ms * 1000, __ATOMIC_SEQ_CST);
    wp_store_disk(store, &disk);
    return disk.stalled;
}

static sem_t held;
static sem_t release;

static void hold_committer(void *context, uint64_t tag)
{
    (void)context;
    (void)tag;
    sem_post(&held);
    sem_wait(&release);
}

static void what_arrives_during_a_sync_goes_in_the_next_one(void **state)
{
    (void)state;
    sem_init(&held, 0, 0);
    sem_init(&release, 0, 0);
    struct wp_log_hard_state hard = {.term = 1, .voted_for = 1};
    struct wp_log_write write = {.shard = 1, .hard = &hard, .done = hold_committer};
    assert_int_equal(wp_log_submit(store, &write), WP_OK);
    sem_wait(&held); /* the committer is busy; everything from here on queues up */
    uint64_t syncs = wp_metric_get(WP_M_LOG_SYNCS);
    uint64_t entries = wp_metric_get(WP_M_LOG_ENTRIES);
    for (uint64_t index = 1; index <= 100; index++) {
        for (uint32_t shard = 1; shard <= 8; shard++) {
            assert_int_equal(suite_append(store, shard, index, index, 1), WP_OK);
        }
    }
    sem_post(&release);
    rocks_settle(store);
    /* One for the 800 writes; at most one more when the settling write came after it had begun. */
    assert_in_range(wp_metric_get(WP_M_LOG_SYNCS) - syncs, 1, 2);
    assert_int_equal(wp_metric_get(WP_M_LOG_ENTRIES) - entries, 800);
}

static bool committer_sleeps(void)
{
    struct rocks_store *rocks = (struct rocks_store *)store;
    pthread_mutex_lock(&rocks->queue_guard);
    bool sleeps = rocks->committer_waits;
    pthread_mutex_unlock(&rocks->queue_guard);
    return sleeps;
}

static void writes_that_announce_more_share_the_sync_of_the_push(void **state)
{
    (void)state;
    enum { SHARDS = 8 };
    sem_init(&held, 0, 0);
    sem_init(&release, 0, SHARDS);
    while (!committer_sleeps()) {
        sched_yield();
    }
    uint64_t syncs = wp_metric_get(WP_M_LOG_SYNCS);
    struct wp_log_hard_state hard = {.term = 1};
    for (uint32_t shard = 1; shard <= SHARDS; shard++) {
        struct wp_log_write write = {.shard = shard, .hard = &hard, .more = true, .done = hold_committer};
        assert_int_equal(wp_log_submit(store, &write), WP_OK);
        assert_true(committer_sleeps());
    }
    wp_log_push(store);
    for (uint32_t shard = 1; shard <= SHARDS; shard++) {
        sem_wait(&held);
    }
    assert_int_equal(wp_metric_get(WP_M_LOG_SYNCS) - syncs, 1);
}

static void a_drop_alone_needs_no_sync(void **state)
{
    (void)state;
    assert_int_equal(suite_append(store, 1, 1, 10, 1), WP_OK);
    rocks_settle(store);
    sem_init(&held, 0, 0);
    sem_init(&release, 0, 1);
    uint64_t syncs = wp_metric_get(WP_M_LOG_SYNCS);
    struct wp_log_write write = {.shard = 1, .drop_below = 5, .done = hold_committer};
    assert_int_equal(wp_log_submit(store, &write), WP_OK);
    sem_wait(&held);
    assert_int_equal(wp_metric_get(WP_M_LOG_SYNCS), syncs);
}

static void a_slow_write_is_told_for_a_minute(void **state)
{
    (void)state;
    sem_init(&held, 0, 0);
    sem_init(&release, 0, 0);
    struct wp_log_hard_state hard = {.term = 1, .voted_for = 1};
    struct wp_log_write write = {.shard = 1, .hard = &hard, .done = hold_committer};
    assert_int_equal(wp_log_submit(store, &write), WP_OK);
    sem_wait(&held);
    assert_false(stalled_after(0));
    assert_true(stalled_after(WP_STORE_STALLED_MS));
    sem_post(&release);
    while (__atomic_load_n(&((struct rocks_store *)store)->round_began_us, __ATOMIC_SEQ_CST) != 0) {
        sched_yield();
    }
    assert_true(stalled_after(WP_STORE_STALLED_KEEP_MS / 2));
    assert_false(stalled_after(WP_STORE_STALLED_KEEP_MS / 2));
}

struct worker {
    pthread_t thread;
    uint32_t shard;
    uint64_t last;      /* of the log, in the end */
    uint64_t completed; /* highest tag, by the committer */
    bool out_of_order;
};

static void worker_done(void *context, uint64_t tag)
{
    struct worker *worker = context;
    worker->out_of_order = worker->out_of_order || tag != worker->completed + 1;
    worker->completed = tag;
}

/* Appends, sometimes truncates and goes on in a higher term, now and then drops the oldest half. */
static void *log_work(void *context)
{
    struct worker *worker = context;
    struct wp_prng prng;
    wp_prng_init(&prng, worker->shard);
    uint64_t term = 1;
    uint64_t floor = 1;
    for (uint64_t tag = 1; tag <= 1500; tag++) {
        struct wp_log_write write = {
            .shard = worker->shard, .done = worker_done, .context = worker, .tag = tag};
        if (wp_prng_below(&prng, 20) == 0 && worker->last > floor + 4) {
            write.truncate_from = worker->last - wp_prng_below(&prng, 4);
            worker->last = write.truncate_from - 1;
            term++;
        }
        if (wp_prng_below(&prng, 50) == 0 && worker->last > floor) {
            floor += (worker->last - floor) / 2;
            write.drop_below = floor;
        }
        char text[64];
        uint64_t index = ++worker->last;
        snprintf(text, sizeof text, "%u/%llu/%llu", worker->shard, (unsigned long long)index,
            (unsigned long long)term);
        struct wp_log_entry entry = {index, term, 1, wp_bytes_copy(text, strlen(text))};
        write.entries = &entry;
        write.entry_count = 1;
        if (wp_log_submit(store, &write) != WP_OK) {
            worker->last = 0;
        }
        wp_bytes_release(&entry.data);
    }
    return NULL;
}

/* Commits batches of two keys that must always agree. */
static void *state_work(void *context)
{
    struct worker *worker = context;
    struct wp_state_batch *batch = wp_state_batch_create(store);
    for (uint64_t index = 1; index <= 1500; index++) {
        uint8_t key[2] = {(uint8_t)worker->shard, 'a'};
        uint8_t value[8];
        wp_put_u64be(value, index);
        wp_state_put(batch, wp_slice(key, 2), wp_slice(value, 8));
        key[1] = 'b';
        wp_state_put(batch, wp_slice(key, 2), wp_slice(value, 8));
        if (wp_state_commit(store, batch, worker->shard, index, 1) != WP_OK) {
            break;
        }
        struct wp_state_iter *iter = wp_state_iter_create(store, wp_slice(key, 1), SLICE("\xff"));
        uint8_t seen[8];
        memcpy(seen, wp_state_iter_value(iter).data, 8);
        wp_state_iter_next(iter);
        worker->out_of_order = worker->out_of_order || memcmp(seen, wp_state_iter_value(iter).data, 8) != 0;
        wp_state_iter_destroy(&iter);
        worker->last = index;
        if (index % 500 == 0) {
            wp_state_flush(store);
        }
    }
    wp_state_batch_destroy(&batch);
    return NULL;
}

static int entry_check(void *context, const struct wp_log_entry *entry)
{
    const struct worker *worker = context;
    char text[64];
    snprintf(text, sizeof text, "%u/%llu/%llu", worker->shard, (unsigned long long)entry->index,
        (unsigned long long)entry->term);
    assert_int_equal(entry->data->size, strlen(text));
    assert_memory_equal(entry->data->data, text, strlen(text));
    return WP_OK;
}

static void many_threads_do_not_mix(void **state)
{
    (void)state;
    struct worker workers[6] = {0};
    for (uint32_t i = 0; i < 6; i++) {
        workers[i].shard = i + 1;
        assert_int_equal(
            pthread_create(&workers[i].thread, NULL, i < 4 ? log_work : state_work, &workers[i]), 0);
    }
    for (uint32_t i = 0; i < 6; i++) {
        pthread_join(workers[i].thread, NULL);
    }
    for (int round = 0; round < 2; round++) {
        rocks_settle(store);
        for (uint32_t i = 0; i < 4; i++) {
            struct wp_log_hard_state hard;
            uint64_t first;
            uint64_t last;
            assert_int_equal(
                wp_log_load(store, workers[i].shard, workers[i].last, &hard, NULL, NULL, &first, &last),
                WP_OK);
            assert_int_equal(last, workers[i].last);
            assert_int_equal(wp_log_load(store, workers[i].shard, first - 1, &hard, entry_check, &workers[i],
                                 &first, &last),
                WP_OK);
            assert_int_equal(workers[i].completed, 1500);
            assert_false(workers[i].out_of_order);
        }
        for (uint32_t i = 4; i < 6; i++) {
            uint64_t index;
            uint64_t term;
            wp_state_applied(store, workers[i].shard, &index, &term);
            assert_int_equal(index, 1500);
            assert_int_equal(workers[i].last, 1500);
            assert_false(workers[i].out_of_order);
        }
        wp_store_close(&store);
        store = rocks_open(directory);
    }
}

/* Bytes of the files in PATH/folder whose name ends in suffix. */
static uint64_t files_size(const char *folder, const char *suffix)
{
    char path[600];
    snprintf(path, sizeof path, "%s/%s", directory, folder);
    DIR *listing = opendir(path);
    assert_non_null(listing);
    uint64_t total = 0;
    struct dirent *row;
    while ((row = readdir(listing)) != NULL) {
        struct stat stats;
        size_t length = strlen(row->d_name);
        snprintf(path, sizeof path, "%s/%s/%s", directory, folder, row->d_name);
        if (length > strlen(suffix) && strcmp(row->d_name + length - strlen(suffix), suffix) == 0 &&
            stat(path, &stats) == 0) {
            total += (uint64_t)stats.st_size;
        }
    }
    closedir(listing);
    return total;
}

/* The keeper thread frees files after the round that emptied them, and keeps surplus ones for a while.
 * Returns the log's size once it is within `bound`, or after ten seconds. */
static uint64_t log_size_await(uint64_t bound)
{
    uint64_t size = files_size("log", ".log");
    for (int i = 0; i < 1000 && size > bound; i++) {
        __atomic_add_fetch(&clock_ahead_us, WP_SEGMENTS_SURPLUS_MS * UINT64_C(1000), __ATOMIC_SEQ_CST);
        wp_clock_sleep_ms(10);
        size = files_size("log", ".log");
    }
    return size;
}

static void dropped_entries_give_their_space_back(void **state)
{
    (void)state;
    /* The cap, the next file, and two rounds of up to 64 entries. */
    const uint64_t bound = 4 * MIB + MIB / 2 + 2 * 2 * MIB;
    /* A hard state and entries at the very beginning, which nobody ever drops. */
    struct wp_log_hard_state hard = {.term = 1, .voted_for = 1};
    assert_int_equal(suite_append(store, 3, 1, 50, 1), WP_OK);
    struct wp_log_write write = {.shard = 2, .hard = &hard};
    assert_int_equal(wp_log_submit(store, &write), WP_OK);
    struct wp_bytes *data = wp_bytes_create(32 * 1024);
    struct wp_prng prng;
    wp_prng_init(&prng, 1);
    for (size_t i = 0; i + 8 <= data->size; i += 8) {
        wp_put_u64le(data->data + i, wp_prng_next(&prng));
    }
    for (uint64_t index = 1; index <= 2048; index++) { /* 64 MiB */
        struct wp_log_entry entry = {index, 1, 1, data};
        write = (struct wp_log_write){.shard = 1, .entries = &entry, .entry_count = 1};
        write.drop_below = index % 16 == 0 && index > 64 ? index - 32 : 0;
        assert_int_equal(wp_log_submit(store, &write), WP_OK);
        if (index % 64 == 0) {
            rocks_settle(store);
            assert_in_range(log_size_await(bound), 0, bound);
        }
    }
    wp_bytes_release(&data);
    struct wp_log_entry found;
    uint32_t count;
    assert_int_equal(wp_log_read(store, 1, 2040, 1, &found, &count), WP_OK);
    wp_bytes_release(&found.data);
    for (int i = 0; i < 2; i++) {
        uint64_t first;
        uint64_t last;
        struct suite_entries entries = {0};
        assert_int_equal(wp_log_load(store, 2, 0, &hard, NULL, NULL, &first, &last), WP_OK);
        assert_int_equal(hard.voted_for, 1);
        assert_int_equal(wp_log_load(store, 3, 0, &hard, suite_collect, &entries, &first, &last), WP_OK);
        assert_int_equal(first, 1);
        assert_int_equal(last, 50);
        suite_entries_free(&entries);
        wp_store_close(&store);
        store = rocks_open(directory);
    }
}

static void commits_flush_by_themselves_when_due(void **state)
{
    (void)state;
    /* 2 MiB memtable: after 3 MiB the flusher must have moved the durable index without anybody waiting for
     * it. */
    struct wp_state_batch *batch = wp_state_batch_create(store);
    static uint8_t value[16 * 1024];
    uint64_t index = 0;
    while (wp_state_durable_index(store, 1) == 0 && index < 100000) {
        uint8_t key[8];
        wp_put_u64be(key, index);
        wp_state_put(batch, wp_slice(key, sizeof key), wp_slice(value, sizeof value));
        assert_int_equal(wp_state_commit(store, batch, 1, ++index, 1), WP_OK);
        wp_state_flush_if_due(store);
    }
    wp_state_batch_destroy(&batch);
    assert_in_range(wp_state_durable_index(store, 1), 1, index);
}

static bool flush_is_pending(void)
{
    uint64_t memtables = 0;
    rocksdb_property_int(((struct rocks_store *)store)->state, "rocksdb.num-immutable-mem-table", &memtables);
    return memtables > 0;
}

static void background_threads_set(rocksdb_env_t *env, int count)
{
    rocksdb_env_set_high_priority_background_threads(env, count);
    rocksdb_env_set_background_threads(env, count);
}

/* Without background threads, RocksDB's flush lasts until the test lets it go on. */
static void tables_are_settled_during_a_flush(void **state)
{
    (void)state;
    static uint8_t value[300 * 1024];
    store->behind.bytes_max = 256 * 1024;
    rocksdb_env_t *env = rocksdb_create_default_env();
    background_threads_set(env, 0);
    struct wp_state_batch *batch = wp_state_batch_create(store);
    wp_state_put(batch, wp_slice("first", 5), wp_slice(value, 10));
    assert_int_equal(wp_state_commit(store, batch, 1, 1, 1), WP_OK);
    wp_state_flush_soon(store);
    for (unsigned waited_ms = 0; !flush_is_pending() && waited_ms < 60000; waited_ms += 10) {
        wp_clock_sleep_ms(10);
    }
    wp_state_put(batch, wp_slice("second", 6), wp_slice(value, sizeof value));
    assert_int_equal(wp_state_commit(store, batch, 1, 2, 1), WP_OK);
    wp_state_batch_destroy(&batch);
    for (unsigned waited_ms = 0; wp_behind_moved(store, 1) && waited_ms < 20000; waited_ms += 10) {
        wp_clock_sleep_ms(10);
    }
    bool settled = !wp_behind_moved(store, 1), was_pending = flush_is_pending();
    uint64_t durable = wp_state_durable_index(store, 1);
    background_threads_set(env, 1);
    rocksdb_env_destroy(env);
    assert_true(settled && was_pending);
    assert_int_equal(durable, 0);
    for (unsigned waited_ms = 0; wp_state_durable_index(store, 1) == 0; waited_ms += 10) {
        assert_true(waited_ms < 60000);
        wp_clock_sleep_ms(10);
    }
    assert_int_equal(wp_state_durable_index(store, 1), 1);
}

static void *memtables_fill(void *context)
{
    (void)context;
    static uint8_t value[3 * MIB]; /* more than a memtable */
    struct wp_state_batch *batch = wp_state_batch_create(store);
    for (uint64_t index = 1; index <= 3; index++) {
        wp_state_put(batch, wp_slice(&index, sizeof index), wp_slice(value, sizeof value));
        assert_int_equal(wp_state_commit(store, batch, 1, index, 1), WP_OK);
        assert_int_equal(wp_behind_settle(store, 1), WP_OK);
    }
    wp_state_batch_destroy(&batch);
    return NULL;
}

/* RocksDB refuses to begin a flush while both of its memtables are full. */
static void a_write_stop_during_a_flush_is_no_failure(void **state)
{
    (void)state;
    rocksdb_env_t *env = rocksdb_create_default_env();
    background_threads_set(env, 0);
    pthread_t writer;
    assert_int_equal(pthread_create(&writer, NULL, memtables_fill, NULL), 0);
    uint64_t stopped = 0;
    for (unsigned waited_ms = 0; !stopped && waited_ms < 60000; waited_ms += 10) {
        wp_clock_sleep_ms(10);
        rocksdb_property_int(((struct rocks_store *)store)->state, "rocksdb.is-write-stopped", &stopped);
    }
    int error = rocks_flush_begin((struct rocks_store *)store);
    background_threads_set(env, 1);
    rocksdb_env_destroy(env);
    pthread_join(writer, NULL);
    assert_true(stopped);
    assert_int_equal(error, WP_OK);
    assert_int_equal(wp_store_failure(store), WP_OK);
}

/* Large submits that are refused leave next to nothing in state, and all of their bytes in the log. */
static void a_long_log_is_a_reason_to_flush(void **state)
{
    (void)state;
    struct wp_state_batch *batch = wp_state_batch_create(store);
    struct wp_bytes *data = wp_bytes_create(32 * 1024);
    memset(data->data, 7, data->size);
    uint64_t index = 0;
    while (index < 4 * MIB / data->size) { /* what the log's files hold */
        struct wp_log_entry entry = {++index, 1, 1, data};
        struct wp_log_write write = {.shard = 1, .entries = &entry, .entry_count = 1};
        assert_int_equal(wp_log_submit(store, &write), WP_OK);
        wp_state_put(batch, wp_slice("key", 3), wp_slice(&index, sizeof index));
        assert_int_equal(wp_state_commit(store, batch, 1, index, 1), WP_OK);
        wp_state_flush_if_due(store);
        rocks_settle(store);
    }
    wp_bytes_release(&data);
    wp_state_batch_destroy(&batch);
    for (unsigned waited_ms = 0; wp_state_durable_index(store, 1) == 0; waited_ms += 10) {
        assert_true(waited_ms < 60000);
        wp_clock_sleep_ms(10);
    }
}

/* For how many microseconds a commit of a new row of 16 KiB was braked. */
static uint64_t braked_us(struct wp_store *into, uint32_t shard, uint64_t index)
{
    static char value[16 * 1024];
    char key[24];
    memset(value, 'x', sizeof value - 1);
    snprintf(key, sizeof key, "%u", (unsigned)index);
    uint64_t before = wp_metric_get(WP_M_BRAKED), began_us = __real_wp_clock_mono_us();
    assert_int_equal(suite_put(into, shard, index, 1, key, value), WP_OK);
    uint64_t rest_us = wp_metric_get(WP_M_BRAKED) - before;
    assert_true(__real_wp_clock_mono_us() - began_us >= rest_us);
    return rest_us;
}

static void the_brake_leaves_all_but_the_largest_lag_to_the_throttle(void **state)
{
    (void)state;
    assert_int_equal(wp_behind_lag(36, 36, 60), 0);
    assert_int_equal(wp_behind_lag(48, 36, 60), WP_BEHIND_LAG_MAX / 2);
    assert_int_equal(wp_behind_lag(1000, 36, 60), WP_BEHIND_LAG_MAX);
    struct wp_store *lagging = wp_sim_create();
    lagging->behind.brake_us_per_kib = 10;
    lagging->behind.body_lag = WP_BEHIND_LAG_MAX - 1;
    assert_int_equal(wp_store_lag(lagging), WP_BEHIND_LAG_MAX - 1);
    assert_int_equal(braked_us(lagging, 1, 1), 0);
    lagging->behind.body_lag = WP_BEHIND_LAG_MAX;
    assert_in_range(braked_us(lagging, 1, 2), 16 * 10, 20 * 10);
    wp_store_close(&lagging);
}

static uint32_t lag_told;

static void settle_never(struct wp_store *of, uint32_t lag)
{
    (void)of;
    lag_told = lag;
}

static void one_busy_shard_lags_fully_before_it_has_to_settle(void **state)
{
    (void)state;
    struct wp_store *stuck = wp_sim_create();
    struct wp_store_body body = *stuck->body;
    body.settle_soon = settle_never;
    stuck->body = &body;
    stuck->behind.bytes_max = MIB;
    uint64_t index = 0;
    uint32_t lag = 0;
    assert_int_equal(braked_us(stuck, 2, 1) + braked_us(stuck, 3, 1), 0);
    do {
        lag = wp_store_lag(stuck);
        assert_int_equal(braked_us(stuck, 1, ++index), 0);
    } while (index < 1000 && wp_behind_moved(stuck, 1));
    assert_int_equal(lag, WP_BEHIND_LAG_MAX);
    assert_int_equal(lag_told, WP_BEHIND_LAG_MAX);
    assert_in_range(index * 16 * 1024, 3 * MIB, 5 * MIB); /* the memory is still bounded */
    wp_store_close(&stuck);
}

/* This thread stands for the flusher. That nothing is behind a moment later does not take it back. */
static void background_threads_come_forward_when_they_are_far_behind(void **state)
{
    (void)state;
    struct rocks_priority own = {.guard = PTHREAD_MUTEX_INITIALIZER};
    int usual = getpriority(PRIO_PROCESS, 0);
    int policy = sched_getscheduler(0);
    rocks_priority_begin(&own);
    assert_int_equal(sched_getscheduler(0), own.count > 0 && policy == SCHED_OTHER ? SCHED_BATCH : policy);
    rocks_priority_observe(&own, WP_BEHIND_LAG_MAX / 8);
    assert_int_equal(getpriority(PRIO_PROCESS, 0) > usual, own.count > 0 && usual < 19);
    rocks_priority_observe(&own, WP_BEHIND_LAG_MAX / 4);
    rocks_priority_observe(&own, 0);
    assert_int_equal(getpriority(PRIO_PROCESS, 0), usual);
    rocks_priority_end(&own);
}

static void a_batch_serves_again_without_its_rows(void **state)
{
    (void)state;
    struct wp_body_batch *first = rocks_batch_create(store);
    rocks_batch_put(first, SLICE("given up"), SLICE("v"));
    rocks_batch_destroy(first);
    assert_ptr_equal(((struct rocks_store *)store)->spare_batch, first);
    struct wp_body_batch *again = rocks_batch_create(store), *beside = rocks_batch_create(store);
    assert_ptr_equal(again, first);
    assert_ptr_not_equal(beside, first);
    rocks_batch_put(again, SLICE("written"), SLICE("v"));
    assert_int_equal(rocks_state_commit(store, again, 1, 1, 1), WP_OK);
    rocks_batch_destroy(again);
    rocks_batch_destroy(beside);
    suite_expect(store, "given up", NULL);
    suite_expect(store, "written", "v");
}

static void a_batch_larger_than_all_tables_gives_its_memory_back(void **state)
{
    (void)state;
    static const uint8_t value[MIB];
    struct wp_body_batch *batch = rocks_batch_create(store);
    for (uint64_t size = 0; size < store->behind.bytes_max; size += sizeof value) {
        rocks_batch_put(batch, SLICE("key"), wp_slice(value, sizeof value));
    }
    rocks_batch_destroy(batch);
    assert_null(((struct rocks_store *)store)->spare_batch);
}

int main(void)
{
#define STEP(function) cmocka_unit_test_setup_teardown(function, setup, teardown)
    const struct CMUnitTest tests[] = {
        STEP(what_arrives_during_a_sync_goes_in_the_next_one),
        STEP(writes_that_announce_more_share_the_sync_of_the_push),
        STEP(a_drop_alone_needs_no_sync),
        STEP(a_slow_write_is_told_for_a_minute),
        STEP(many_threads_do_not_mix),
        STEP(dropped_entries_give_their_space_back),
        STEP(commits_flush_by_themselves_when_due),
        STEP(a_long_log_is_a_reason_to_flush),
        STEP(tables_are_settled_during_a_flush),
        STEP(a_write_stop_during_a_flush_is_no_failure),
        STEP(the_brake_leaves_all_but_the_largest_lag_to_the_throttle),
        STEP(one_busy_shard_lags_fully_before_it_has_to_settle),
        STEP(background_threads_come_forward_when_they_are_far_behind),
        STEP(a_batch_serves_again_without_its_rows),
        STEP(a_batch_larger_than_all_tables_gives_its_memory_back),
    };
#undef STEP
    return cmocka_run_group_tests(tests, NULL, NULL);
}
