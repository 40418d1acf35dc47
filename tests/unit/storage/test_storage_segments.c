/* The files of a log that swells beyond its size and shrinks, again and again: they are used again, and go
 * when the load has gone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <dirent.h>
#include <sys/stat.h>

#include "base/error.h"
#include "storage/segments.h"
#include "tests/support/storage_rocks.h"

#define FILE_BYTES (16u * 1024)
#define FILES_MAX 4u
#define FILES_SWOLLEN 8u

static const char *directory;
static struct wp_segments segments;
static uint64_t now_ms;

static int set_up(void **state)
{
    (void)state;
    directory = rocks_directory_new();
    wp_segments_init(&segments, directory, FILE_BYTES, FILES_MAX * FILE_BYTES);
    now_ms = 1000000;
    return mkdir(directory, 0700);
}

static int tear_down(void **state)
{
    (void)state;
    wp_segments_fini(&segments);
    rocks_directory_remove(directory);
    return 0;
}

static unsigned files_count(void)
{
    DIR *folder = opendir(directory);
    unsigned count = 0;
    assert_non_null(folder);
    for (const struct dirent *row; (row = readdir(folder));) {
        count += row->d_name[0] != '.';
    }
    closedir(folder);
    return count;
}

static void keep_for(uint64_t ms)
{
    for (uint64_t until_ms = now_ms + ms; now_ms < until_ms; now_ms += 100) {
        assert_int_equal(wp_segments_keep(&segments, now_ms, false), WP_OK);
    }
}

/* Begins segments, whose records are needed, until there are so many. */
static void swell_to(uint32_t count)
{
    while (segments.count < count) {
        struct wp_buffer round = WP_BUFFER_INIT;
        const uint8_t bytes[WP_ROUND_HEAD_SIZE + 1] = {0};
        uint64_t offset;
        assert_int_equal(wp_buffer_append(&round, bytes, sizeof bytes), WP_OK);
        assert_int_equal(wp_segments_begin(&segments, &round, &offset), WP_OK);
        wp_buffer_free(&round);
        segments.current->live = 1;
        keep_for(100);
    }
}

static void flush(void)
{
    for (uint32_t i = 0; i < segments.count; i++) {
        segments.list[i]->live = 0;
    }
    keep_for(100);
    assert_int_equal(segments.count, 1);
}

static void under_load_no_file_is_removed_and_made_again(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++) {
        swell_to(FILES_SWOLLEN);
        flush();
        keep_for(WP_SEGMENTS_SURPLUS_MS / 2);
        assert_int_equal(files_count(), FILES_SWOLLEN + 1);
    }
}

static void on_a_full_disk_they_go_without_the_delay(void **state)
{
    (void)state;
    swell_to(FILES_SWOLLEN);
    flush();
    for (unsigned i = 0; i < FILES_SWOLLEN; i++) {
        assert_int_equal(wp_segments_keep(&segments, now_ms, true), WP_OK);
    }
    assert_int_equal(files_count(), FILES_MAX);
}

static int round_count(void *count, struct wp_segment *segment, uint64_t offset, struct wp_slice payload)
{
    (void)segment, (void)offset, (void)payload;
    ++*(unsigned *)count;
    return WP_OK;
}

static void after_the_load_the_last_files_go_and_the_log_goes_on(void **state)
{
    (void)state;
    swell_to(FILES_SWOLLEN);
    flush();
    uint64_t next = segments.ready->number;
    keep_for(2 * WP_SEGMENTS_SURPLUS_MS);
    assert_int_equal(files_count(), FILES_MAX);
    assert_int_equal(segments.ready->number, next);

    swell_to(FILES_SWOLLEN);
    wp_segments_fini(&segments);
    wp_segments_init(&segments, directory, FILE_BYTES, FILES_MAX * FILE_BYTES);
    unsigned rounds = 0;
    uint64_t damaged = 0;
    assert_int_equal(wp_segments_load(&segments, false, round_count, &rounds, &damaged), WP_OK);
    assert_int_equal(rounds, FILES_SWOLLEN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(on_a_full_disk_they_go_without_the_delay, set_up, tear_down),
        cmocka_unit_test_setup_teardown(under_load_no_file_is_removed_and_made_again, set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            after_the_load_the_last_files_go_and_the_log_goes_on, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
