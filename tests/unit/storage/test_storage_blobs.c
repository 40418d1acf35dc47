/* Bodies in blob files: they are written once, their space comes back, and damage to them is noticed. */
#include "tests/support/storage_rocks.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/metric.h"
#include "storage/rocks/blobs.h"
#include "storage/rocks/reclaim.h"
#include "storage/rocks/rocks.h"
#include "tests/support/test.h"

#define MIB (UINT64_C(1) << 20)
#define SHARD 1u
#define BODY_SIZE 4096u
#define RECIPIENTS 20u
#define MESSAGES 3000u /* 12 MiB: six write buffers, and more than the waste that is tolerated. */
#define QUEUED_BYTES ((uint64_t)MESSAGES * BODY_SIZE)
#define KEY_SIZE 12u

#define WAIT_UNTIL(condition)                                                                                \
    for (unsigned waited = 0; !(condition); waited++, wp_clock_sleep_ms(20)) {                               \
        assert_true(waited < 6000);                                                                          \
    }

static char directory[128];
static struct wp_store *store;
static uint64_t applied;
static uint64_t free_bytes; /* Atomic. */

static int free_read(const char *path, uint64_t *ret_free_bytes)
{
    (void)path;
    *ret_free_bytes = __atomic_load_n(&free_bytes, __ATOMIC_RELAXED);
    return WP_OK;
}

static struct rocks_store *rocks(void)
{
    return (struct rocks_store *)store;
}

static void free_set(uint64_t bytes)
{
    __atomic_store_n(&free_bytes, bytes, __ATOMIC_RELAXED);
}

/* Without the thread, a test decides when there is a pass. */
static void open_without_reclaimer(void)
{
    store = rocks_open(directory);
    pthread_mutex_lock(&rocks()->keeper_guard);
    __atomic_store_n(&rocks()->reclaimer_stop, true, __ATOMIC_RELAXED);
    pthread_cond_signal(&rocks()->reclaimer_wake);
    pthread_mutex_unlock(&rocks()->keeper_guard);
    pthread_join(rocks()->reclaimer, NULL);
    rocks()->threads_started--;
    rocks()->reclaimer_stop = false;
}

static int set_up(void **state)
{
    (void)state;
    snprintf(directory, sizeof directory, "%s", rocks_directory_new());
    free_set(10240 * MIB);
    wp_disk_reader_set(free_read);
    applied = 0;
    open_without_reclaimer();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    if (store) {
        wp_store_close(&store);
    }
    wp_disk_reader_set(NULL);
    rocks_directory_remove(directory);
    return 0;
}

TEST_FIXTURE(set_up, tear_down);

/* Message n is for recipient n % RECIPIENTS, so every file has some of each. */
static struct wp_slice key_of(uint32_t message, uint8_t key[KEY_SIZE])
{
    wp_put_u32be(key, SHARD);
    wp_put_u32be(key + 4, message % RECIPIENTS);
    wp_put_u32be(key + 8, message);
    return wp_slice(key, KEY_SIZE);
}

static struct wp_slice body_of(uint32_t message)
{
    static char body[BODY_SIZE];
    memset(body, 'x', sizeof body);
    snprintf(body, sizeof body, "body-%05u.", message);
    return wp_slice(body, sizeof body);
}

/* The log has to reach as far as the state, or the next open refuses the directory. */
static void commit(struct wp_state_batch **batch)
{
    applied++;
    assert_int_equal(suite_append(store, SHARD, applied, applied, 1), WP_OK);
    assert_int_equal(wp_state_commit(store, *batch, SHARD, applied, 1), WP_OK);
    wp_state_batch_destroy(batch);
}

static void queue(uint32_t count)
{
    uint8_t key[KEY_SIZE];
    for (uint32_t first = 0; first < count; first += 250) {
        struct wp_state_batch *batch = wp_state_batch_create(store);
        for (uint32_t i = first; i < first + 250 && i < count; i++) {
            wp_state_insert(batch, key_of(i, key), body_of(i));
        }
        commit(&batch);
        assert_int_equal(wp_state_flush(store), WP_OK);
    }
}

/* The recipients from `first` on take their messages. The deletions stay in the write-back cache. */
static void deliver_from(uint32_t first)
{
    uint8_t key[KEY_SIZE];
    struct wp_state_batch *batch = wp_state_batch_create(store);
    for (uint32_t i = 0; i < MESSAGES; i++) {
        if (i % RECIPIENTS >= first) {
            wp_state_delete(batch, key_of(i, key));
        }
    }
    commit(&batch);
}

static int message_read(uint32_t message)
{
    uint8_t key[KEY_SIZE];
    struct wp_buffer out = WP_BUFFER_INIT;
    int error = wp_state_get(store, key_of(message, key), &out);
    assert_true(error ? out.size == 0 : wp_slice_equal(wp_slice(out.data, out.size), body_of(message)));
    wp_buffer_free(&out);
    return error;
}

static void expect_waiting_for(uint32_t recipients)
{
    for (uint32_t i = 0; i < MESSAGES; i++) {
        assert_int_equal(message_read(i), i % RECIPIENTS < recipients ? WP_OK : WP_E_NOT_FOUND);
    }
}

static glob_t files_named(const char *pattern)
{
    char path[256];
    glob_t found = {0};
    snprintf(path, sizeof path, "%s/state/%s", directory, pattern);
    (void)glob(path, 0, NULL, &found);
    return found;
}

static uint64_t bytes_in(const char *pattern)
{
    glob_t files = files_named(pattern);
    uint64_t bytes = 0;
    for (size_t i = 0; i < files.gl_pathc; i++) {
        struct stat stats;
        bytes += stat(files.gl_pathv[i], &stats) == 0 ? (uint64_t)stats.st_size : 0;
    }
    globfree(&files);
    return bytes;
}

/* Where the body of a message is on the disk: its offset, or -1 if it is nowhere. */
static off_t body_find(uint32_t message, char ret_path[256])
{
    static char content[4 * MIB];
    const char *text = (const char *)body_of(message).data;
    glob_t files = files_named("*");
    off_t offset = -1;
    for (size_t i = 0; i < files.gl_pathc && offset < 0; i++) {
        int file = open(files.gl_pathv[i], O_RDONLY);
        ssize_t size = file < 0 ? 0 : read(file, content, sizeof content);
        assert_in_range(size, 0, sizeof content - 1);
        const char *place = memmem(content, (size_t)size, text, strlen(text));
        offset = place ? place - content : -1;
        snprintf(ret_path, 256, "%s", files.gl_pathv[i]);
        if (file >= 0) {
            close(file);
        }
    }
    globfree(&files);
    return offset;
}

static void body_damage(uint32_t message, char ret_path[256])
{
    off_t offset = body_find(message, ret_path);
    int file = open(ret_path, O_WRONLY);
    assert_int_equal(pwrite(file, "y", 1, offset + 100), 1);
    close(file);
}

TEST(compactions_leave_bodies_where_they_are)
{
    char before[256], after[256];
    queue(MESSAGES);
    assert_true(body_find(0, before) >= 0);
    assert_true(rocks_reclaim(rocks(), ROCKS_RECLAIM_PURGE));
    assert_true(body_find(0, after) >= 0);
    assert_string_equal(before, after);
    assert_in_range(bytes_in("*.blob"), QUEUED_BYTES, QUEUED_BYTES + QUEUED_BYTES / 20);
    WAIT_UNTIL(bytes_in("*.sst") < QUEUED_BYTES / 20);
    struct rocks_blobs blobs;
    assert_int_equal(rocks_blobs_list(rocks(), &blobs), WP_OK);
    assert_in_range(blobs.bytes, QUEUED_BYTES, bytes_in("*.blob"));
    assert_int_equal(blobs.garbage_bytes, 0);
    free(blobs.files);
    expect_waiting_for(RECIPIENTS);
}

TEST(a_drained_queue_leaves_no_file)
{
    queue(MESSAGES);
    deliver_from(0);
    assert_true(rocks_reclaim(rocks(), ROCKS_RECLAIM_WASTE));
    WAIT_UNTIL(bytes_in("*.blob") == 0);
    expect_waiting_for(0);
}

/* The thread does it by itself, in a store to which nothing more is written. */
TEST(one_absent_recipient_in_twenty_does_not_pin_the_files)
{
    wp_store_close(&store);
    store = rocks_open(directory);
    wp_store_queued_set(store, QUEUED_BYTES);
    queue(MESSAGES);
    deliver_from(1);
    wp_store_queued_set(store, QUEUED_BYTES / RECIPIENTS);
    WAIT_UNTIL(bytes_in("*.blob") < QUEUED_BYTES / 2);
    wp_store_close(&store);
    open_without_reclaimer();
    expect_waiting_for(1);
}

TEST(a_purge_removes_every_deleted_body)
{
    char path[256];
    queue(MESSAGES);
    deliver_from(RECIPIENTS - 1);
    assert_true(rocks_reclaim(rocks(), ROCKS_RECLAIM_WASTE));
    assert_true(body_find(RECIPIENTS - 1, path) >= 0); /* So little is not worth the copying. */
    assert_true(rocks_reclaim(rocks(), ROCKS_RECLAIM_PURGE));
    WAIT_UNTIL(body_find(RECIPIENTS - 1, path) < 0 && body_find(MESSAGES - 1, path) < 0);
    expect_waiting_for(RECIPIENTS - 1);
}

TEST(a_view_keeps_its_bodies_and_the_pass_is_repeated)
{
    uint64_t index, term;
    uint32_t count = 0;
    queue(MESSAGES);
    struct wp_state_iter *view = wp_state_view_create(store, SHARD, &index, &term);
    deliver_from(0);
    assert_false(rocks_reclaim(rocks(), ROCKS_RECLAIM_PURGE));
    for (; wp_state_iter_valid(view); wp_state_iter_next(view), count++) {
        uint32_t message = wp_get_u32be(wp_state_iter_key(view).data + 8);
        assert_true(wp_slice_equal(wp_state_iter_value(view), body_of(message)));
    }
    assert_int_equal(count, MESSAGES);
    wp_state_iter_destroy(&view);
    assert_true(rocks_reclaim(rocks(), ROCKS_RECLAIM_PURGE));
    WAIT_UNTIL(bytes_in("*.blob") == 0);
}

/* The snapshot is made of the shard's own rows, as another replica would send them. */
TEST(a_snapshot_carries_bodies_and_frees_those_that_it_replaces)
{
    uint64_t index, term;
    struct wp_state_install *install;
    queue(MESSAGES);
    struct wp_state_iter *view = wp_state_view_create(store, SHARD, &index, &term);
    assert_int_equal(wp_state_install_begin(store, SHARD, &install), WP_OK);
    for (; wp_state_iter_valid(view) && wp_get_u32be(wp_state_iter_key(view).data + 4) < 2;
        wp_state_iter_next(view)) {
        assert_int_equal(
            wp_state_install_add(install, wp_state_iter_key(view), wp_state_iter_value(view)), WP_OK);
    }
    wp_state_iter_destroy(&view);
    rocks_settle(store);
    assert_int_equal(wp_state_install_commit(&install, index + 1, 1, 1), WP_OK);
    expect_waiting_for(2);
    assert_true(rocks_reclaim(rocks(), ROCKS_RECLAIM_WASTE));
    WAIT_UNTIL(bytes_in("*.blob") + bytes_in("*.sst") < QUEUED_BYTES / 8);
    assert_true(bytes_in("*.blob") > QUEUED_BYTES / 10); /* The installed bodies have moved there. */
    wp_store_close(&store);
    open_without_reclaimer();
    expect_waiting_for(2);
}

TEST(a_full_disk_is_relieved_within_the_space_that_is_left)
{
    queue(MESSAGES);
    deliver_from(RECIPIENTS / 2);
    uint64_t passes = wp_metric_get(WP_M_RECLAIMS);
    free_set(rocks()->sizes.memtable_bytes);
    assert_false(rocks_reclaim(rocks(), ROCKS_RECLAIM_FULL));
    assert_int_equal(wp_metric_get(WP_M_RECLAIMS), passes);
    assert_true(bytes_in("*.blob") > QUEUED_BYTES);
    free_set(rocks()->sizes.memtable_bytes + 8 * MIB); /* Each round can copy a third of what is live. */
    assert_true(rocks_reclaim(rocks(), ROCKS_RECLAIM_FULL));
    WAIT_UNTIL(bytes_in("*.blob") < QUEUED_BYTES / 10 * 6);
    expect_waiting_for(RECIPIENTS / 2);
}

TEST(a_damaged_body_is_never_served)
{
    char path[256], text[512];
    uint8_t from[KEY_SIZE], to[KEY_SIZE];
    queue(RECIPIENTS);
    body_damage(3, path);
    assert_int_equal(message_read(2), WP_OK);
    assert_int_equal(message_read(3), WP_E_CORRUPT);
    wp_store_error_text(store, text, sizeof text);
    assert_non_null(strstr(text, "instance state"));
    struct wp_state_iter *iter = wp_state_iter_create(store, key_of(3, from), key_of(5, to));
    assert_false(wp_state_iter_valid(iter));
    assert_int_equal(wp_state_iter_error(iter), WP_E_CORRUPT);
    wp_state_iter_destroy(&iter);
    assert_true(wp_store_damaged(directory));
}

TEST(damage_that_a_pass_finds_fails_the_store)
{
    char path[256];
    queue(MESSAGES);
    body_damage(0, path);
    deliver_from(1);
    assert_false(rocks_reclaim(rocks(), ROCKS_RECLAIM_WASTE));
    WAIT_UNTIL(wp_store_failure(store) != WP_OK);
    assert_int_equal(wp_store_failure(store), WP_E_CORRUPT);
    assert_true(wp_store_damaged(directory));
}

TEST(a_short_or_missing_file_is_noticed_at_the_open)
{
    char path[256], text[1024];
    struct wp_store_config config = rocks_test_config(directory);
    queue(RECIPIENTS);
    wp_store_close(&store);
    off_t offset = body_find(RECIPIENTS - 1, path);
    assert_int_equal(truncate(path, offset), 0);
    assert_int_equal(wp_store_open_rocks(&config, &store, text, sizeof text), WP_E_CORRUPT);
    assert_non_null(strstr(text, path));
    assert_int_equal(unlink(path), 0);
    assert_int_equal(wp_store_open_rocks(&config, &store, text, sizeof text), WP_E_CORRUPT);
    assert_non_null(strstr(text, ".blob\" is missing"));
}

TEST_WITH(passes_have_a_reason, NULL, NULL)
{
    const struct wp_store_sizes sizes = {.write_buffer_bytes = 64 * MIB};
    const struct {
        struct rocks_reclaim_view view;
        enum rocks_reclaim_reason reason;
    } cases[] = {
        {{.blob_bytes = 9000 * MIB, .needed_bytes = 8000 * MIB}, ROCKS_RECLAIM_NONE},
        {{.blob_bytes = 456 * MIB, .needed_bytes = 100 * MIB}, ROCKS_RECLAIM_NONE},
        {{.blob_bytes = 457 * MIB, .needed_bytes = 100 * MIB}, ROCKS_RECLAIM_WASTE},
        /* Queued bytes count a team's body once for each member. */
        {{.blob_bytes = 500 * MIB, .garbage_bytes = 400 * MIB, .needed_bytes = 9000 * MIB},
            ROCKS_RECLAIM_WASTE},
        {{.blob_bytes = MIB, .needed_bytes = MIB, .disk_full = true}, ROCKS_RECLAIM_FULL},
        {{.disk_full = true}, ROCKS_RECLAIM_NONE},
        {{.purge_due = true}, ROCKS_RECLAIM_PURGE},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(rocks_reclaim_reason(&sizes, &cases[i].view), cases[i].reason);
    }
    struct rocks_blob files[] = {{1, 100, 90}, {2, 100, 0}, {3, 100, 50}, {4, 100, 0}};
    const struct rocks_blobs blobs = {files, 4, 4, 400, 140};
    assert_int_equal(rocks_blobs_to_collect(&blobs, 140, 1000), 0);
    assert_int_equal(rocks_blobs_to_collect(&blobs, 50, 1000), 1);
    assert_int_equal(rocks_blobs_to_collect(&blobs, 0, 1000), 3);
    assert_int_equal(rocks_blobs_to_collect(&blobs, 0, 159), 2);
    assert_int_equal(rocks_blobs_to_collect(&blobs, 0, 9), 0);
}

TEST(slow_passes_do_not_let_waste_build_up_for_minutes)
{
    assert_int_equal(rocks_reclaim_pause_ms(ROCKS_RECLAIM_WASTE, 100, true), 5000);
    assert_int_equal(rocks_reclaim_pause_ms(ROCKS_RECLAIM_WASTE, 2000, true), 18000);
    assert_int_equal(rocks_reclaim_pause_ms(ROCKS_RECLAIM_WASTE, 30000, true), 20000);
    assert_int_equal(rocks_reclaim_pause_ms(ROCKS_RECLAIM_PURGE, 30000, true), 270000);
    assert_int_equal(rocks_reclaim_pause_ms(ROCKS_RECLAIM_WASTE, 100, false), 60000);
}
