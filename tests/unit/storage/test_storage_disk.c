/* Disk space and write errors: the reserve with its hysteresis, refused configurations, and what happens when
 * a write of the log fails for good (a full tmpfs when we may mount one; a file size limit always). */
#include "tests/support/storage_rocks.h"

#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "storage/disk.h"
#include "storage/rocks/rocks.h"

#define MIB (1024ull * 1024ull)

static char directory[128];
static char text[1024];
static uint64_t reader_bytes;
static int reader_error;

static int reader(const char *path, uint64_t *ret_free_bytes)
{
    (void)path;
    if (reader_error == WP_OK) {
        *ret_free_bytes = reader_bytes;
    }
    return reader_error;
}

static int setup(void **state)
{
    (void)state;
    snprintf(directory, sizeof directory, "%s", rocks_directory_new());
    text[0] = '\0';
    reader_bytes = 10240 * MIB;
    reader_error = WP_OK;
    wp_disk_reader_set(reader);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    wp_disk_reader_set(NULL);
    rocks_directory_remove(directory);
    return 0;
}

static void reserve_is_reached_and_left_with_hysteresis(void **state)
{
    (void)state;
    struct wp_store *store = rocks_open(directory);
    struct rocks_store *rocks = (struct rocks_store *)store;
    struct wp_store_disk disk;
    wp_store_disk(store, &disk);
    assert_false(disk.full);
    assert_int_equal(disk.reserve_bytes, 64 * MIB);
    const struct {
        uint64_t free_bytes;
        bool full;
    } steps[] = {
        {64 * MIB, false}, {64 * MIB - 1, true}, {90 * MIB, true}, {96 * MIB, false}, {70 * MIB, false}};
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        reader_bytes = steps[i].free_bytes;
        assert_int_equal(rocks_disk_refresh(rocks), WP_OK);
        wp_store_disk(store, &disk);
        assert_int_equal(disk.full, steps[i].full);
        assert_int_equal(disk.free_bytes, steps[i].free_bytes);
    }
    /* Full is advice to the caller: what is on its way can still be written. */
    reader_bytes = 1;
    assert_int_equal(rocks_disk_refresh(rocks), WP_OK);
    assert_int_equal(suite_append(store, 1, 1, 5, 1), WP_OK);
    assert_int_equal(suite_put(store, 1, 1, 1, "k", "v"), WP_OK);
    rocks_settle(store);
    /* A reading that fails leaves the last one standing. */
    reader_error = WP_E_IO;
    assert_int_equal(rocks_disk_refresh(rocks), WP_E_IO);
    wp_store_disk(store, &disk);
    assert_true(disk.full);
    wp_store_close(&store);
}

static void reserve_below_the_formula_is_refused(void **state)
{
    (void)state;
    struct wp_store_config config = rocks_test_config(directory);
    config.disk_reserve_bytes = wp_store_reserve_bytes_min(&config) - 1;
    struct wp_store *store;
    assert_int_equal(wp_store_open_rocks(&config, &store, text, sizeof text), WP_E_CONFIG);
    assert_non_null(strstr(text, "disk_reserve_bytes"));
    config.disk_reserve_bytes++;
    assert_int_equal(wp_store_open_rocks(&config, &store, text, sizeof text), WP_OK);
    wp_store_close(&store);
}

static void unusable_paths_are_refused(void **state)
{
    (void)state;
    struct wp_store_config config = rocks_test_config("");
    struct wp_store *store;
    assert_int_equal(wp_store_open_rocks(&config, &store, text, sizeof text), WP_E_CONFIG);
    config.path = "/proc/self/cmdline/data";
    assert_int_equal(wp_store_open_rocks(&config, &store, text, sizeof text), WP_E_IO);
    assert_non_null(strstr(text, "/proc/self/cmdline"));
}

static void tmpfs_is_refused_unless_allowed(void **state)
{
    (void)state;
    char name[16];
    bool in_memory = false;
    if (wp_disk_file_system("/dev/shm", name, &in_memory) != WP_OK || !in_memory) {
        print_message("SKIPPED: /dev/shm is no tmpfs here\n");
        skip();
    }
    char path[64];
    snprintf(path, sizeof path, "/dev/shm/wardpost-test-%ld", (long)getpid());
    struct wp_store_config config = rocks_test_config(path);
    struct wp_store *store;
    assert_int_equal(wp_store_open_rocks(&config, &store, text, sizeof text), WP_E_CONFIG);
    assert_non_null(strstr(text, "tmpfs"));
    assert_non_null(strstr(text, "--allow-volatile"));
    config.allow_volatile = true;
    assert_int_equal(wp_store_open_rocks(&config, &store, text, sizeof text), WP_OK);
    struct wp_store_disk disk;
    wp_store_disk(store, &disk);
    assert_string_equal(disk.file_system, "tmpfs");
    wp_store_close(&store);
    rocks_directory_remove(path);
}

/* What a run of writes up to the failure saw. */
static struct {
    sem_t event;
    uint64_t acknowledged; /* atomic: highest index completed */
    uint32_t failures;     /* atomic: calls of on_failure */
    int error;
} seen;

static void seen_done(void *context, uint64_t tag)
{
    (void)context;
    __atomic_store_n(&seen.acknowledged, tag, __ATOMIC_SEQ_CST);
    sem_post(&seen.event);
}

static void seen_failure(void *context, int error, const char *problem)
{
    assert_ptr_equal(context, &seen);
    print_message("on_failure: %s: %s\n", wp_error_slug(error), problem);
    seen.error = error;
    __atomic_add_fetch(&seen.failures, 1, __ATOMIC_SEQ_CST);
    sem_post(&seen.event);
}

/* Appends 64 KiB entries until the store fails or `count_max` are acknowledged. */
static void fill(struct wp_store *store, uint64_t count_max)
{
    memset(&seen, 0, sizeof seen);
    sem_init(&seen.event, 0, 0);
    wp_store_on_failure(store, seen_failure, &seen);
    struct wp_bytes *data = wp_bytes_create(64 * 1024);
    memset(data->data, 'x', data->size);
    for (uint64_t index = 1; index <= count_max; index++) {
        struct wp_log_entry entry = {index, 1, 1, data};
        struct wp_log_write write = {
            .shard = 1, .entries = &entry, .entry_count = 1, .done = seen_done, .tag = index};
        if (wp_log_submit(store, &write) != WP_OK) {
            break;
        }
        sem_wait(&seen.event);
    }
    wp_bytes_release(&data);
}

/* After a failure nothing is accepted or completed, and it is told once. */
static void expect_stopped(struct wp_store *store, int error)
{
    assert_int_equal(__atomic_load_n(&seen.failures, __ATOMIC_SEQ_CST), 1);
    assert_int_equal(seen.error, error);
    uint64_t acknowledged = seen.acknowledged;
    assert_true(acknowledged > 0);
    assert_int_equal(suite_append(store, 2, 1, 1, 1), error);
    assert_int_equal(suite_put(store, 1, 1, 1, "k", "v"), error);
    assert_int_equal(seen.acknowledged, acknowledged);
    assert_int_equal(seen.failures, 1);
    char problem[512];
    wp_store_error_text(store, problem, sizeof problem);
    /* Which of them meets the full disk first is a matter of timing. */
    assert_true(strstr(problem, "instance log") || strstr(problem, "watermark"));
}

static int count_entry(void *context, const struct wp_log_entry *entry)
{
    assert_int_equal(entry->data->size, 64 * 1024);
    *(uint64_t *)context = entry->index;
    return WP_OK;
}

static void expect_acknowledged(struct wp_store *store)
{
    struct wp_log_hard_state hard;
    uint64_t first;
    uint64_t last;
    uint64_t counted = 0;
    assert_int_equal(wp_log_load(store, 1, 0, &hard, count_entry, &counted, &first, &last), WP_OK);
    assert_int_equal(counted, last);
    assert_true(last >= seen.acknowledged);
}

static void full_disk_stops_the_store_and_loses_nothing(void **state)
{
    (void)state;
    assert_int_equal(mkdir(directory, 0700), 0);
    if (mount("tmpfs", directory, "tmpfs", 0, "size=24m") != 0) {
        print_message("SKIPPED: mounting a small tmpfs needs root\n");
        skip();
    }
    struct wp_store_config config = rocks_test_config(directory);
    config.allow_volatile = true;
    struct wp_store *store = NULL;
    int error = wp_store_open_rocks(&config, &store, text, sizeof text);
    if (error == WP_OK) {
        fill(store, 10000);
        if (seen.failures > 0) {
            /* RocksDB's own flush may meet the full disk first, and tells only that it failed; both codes end
             * a router with status 74. Debian 13's RocksDB does so each time. */
            assert_true(seen.error == WP_E_NO_SPACE || seen.error == WP_E_IO);
            expect_stopped(store, seen.error);
        }
        wp_store_close(&store);
        mount("tmpfs", directory, "tmpfs", MS_REMOUNT, "size=200m");
        error = wp_store_open_rocks(&config, &store, text, sizeof text);
    }
    if (error == WP_OK) {
        expect_acknowledged(store);
        wp_store_close(&store);
    }
    umount2(directory, MNT_DETACH);
    assert_string_equal(text, "");
    assert_int_equal(error, WP_OK);
    assert_int_equal(seen.failures, 1);
}

/* In a process of its own: the limit is for all its files. Exit code 0 = as it must be. */
static int limited_main(const char *path)
{
    snprintf(directory, sizeof directory, "%s", path);
    struct wp_store *store = rocks_open(path);
    signal(SIGXFSZ, SIG_IGN);
    struct rlimit limit = {MIB / 4, MIB / 4}; /* half of a file of the log; the next one is there already */
    if (wp_segments_keep(&((struct rocks_store *)store)->segments, 0, false) != WP_OK ||
        setrlimit(RLIMIT_FSIZE, &limit) != 0) {
        return 2;
    }
    fill(store, 200);
    if (seen.failures != 1 || seen.error != WP_E_IO || seen.acknowledged == 0) {
        fprintf(stderr, "failures=%u error=%d acknowledged=%llu\n", seen.failures, seen.error,
            (unsigned long long)seen.acknowledged);
        return 1;
    }
    printf("%llu\n", (unsigned long long)seen.acknowledged);
    fflush(stdout);
    wp_store_close(&store);
    return 0;
}

static void failed_write_is_never_acknowledged(void **state)
{
    (void)state;
    char command[256];
    snprintf(command, sizeof command, "/proc/%ld/exe limited %s", (long)getpid(), directory);
    FILE *child = popen(command, "r");
    assert_non_null(child);
    char line[64] = "";
    while (fgets(line, sizeof line, child) != NULL) {
    }
    assert_int_equal(pclose(child), 0);
    memset(&seen, 0, sizeof seen);
    seen.acknowledged = strtoull(line, NULL, 10);
    assert_true(seen.acknowledged > 0);
    struct wp_store *store = rocks_open(directory);
    expect_acknowledged(store);
    wp_store_close(&store);
}

static void failure_is_told_to_a_late_listener(void **state)
{
    (void)state;
    struct wp_store *store = rocks_open(directory);
    memset(&seen, 0, sizeof seen);
    sem_init(&seen.event, 0, 0);
    assert_int_equal(wp_store_fail(store, WP_E_IO, "instance log: %s", "made up"), WP_E_IO);
    assert_int_equal(wp_store_fail(store, WP_E_CORRUPT, "a second one"), WP_E_CORRUPT);
    wp_store_on_failure(store, seen_failure, &seen);
    wp_store_on_failure(store, seen_failure, &seen);
    assert_int_equal(seen.failures, 1);
    assert_int_equal(seen.error, WP_E_IO);
    assert_int_equal(suite_append(store, 1, 1, 1, 1), WP_E_IO);
    wp_store_close(&store);
}

int main(int argc, char **argv)
{
    if (argc == 3) {
        return limited_main(argv[2]);
    }
#define STEP(function) cmocka_unit_test_setup_teardown(function, setup, teardown)
    const struct CMUnitTest tests[] = {
        STEP(reserve_is_reached_and_left_with_hysteresis),
        STEP(reserve_below_the_formula_is_refused),
        STEP(unusable_paths_are_refused),
        STEP(tmpfs_is_refused_unless_allowed),
        STEP(full_disk_stops_the_store_and_loses_nothing),
        STEP(failed_write_is_never_acknowledged),
        STEP(failure_is_told_to_a_late_listener),
    };
#undef STEP
    cmocka_set_test_filter(getenv("WP_TEST_FILTER"));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
