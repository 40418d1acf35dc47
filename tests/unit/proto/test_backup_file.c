/* The backup file: what is written is read back, and no cut, flipped bit or foreign chunk goes unnoticed. */
#include <stdint.h>

#include <sodium.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "proto/backup/key.h"
#include "proto/backup/reader.h"
#include "proto/backup/writer.h"
#include "proto/frame.h"
#include "tests/support/test.h"

static const struct wp_backup_manifest manifest = {.level = 2, .shard_count = 1, .cluster_id = 7, .id = {1}};
static const uint8_t cluster_key[WP_BACKUP_KEY_SIZE] = {1};
static uint8_t public_key[WP_BACKUP_KEY_SIZE];
static int fd;
static char path[32], secret_path[32], text[512];

/* A chunk with one row, whose key is its group, the tag of users, and `name`. */
static struct wp_buffer chunk_make(struct wp_backup_chunk chunk, uint8_t key_group, uint8_t name)
{
    const uint8_t key[] = {0, 0, 0, key_group, WP_BACKUP_TAG_USER, name};
    struct wp_buffer rows = WP_BUFFER_INIT, out = WP_BUFFER_INIT;
    assert_int_equal(wp_backup_row_append(&rows, wp_slice(key, sizeof key), wp_text_slice("value")), WP_OK);
    chunk.rows = wp_slice(rows.data, rows.size);
    assert_int_equal(wp_backup_chunk_encode(cluster_key, &manifest, &chunk, &out), WP_OK);
    wp_buffer_free(&rows);
    return out;
}

/* Returns the file's size. */
static off_t file_write(const struct wp_backup_manifest *header, const uint8_t *recipient)
{
    struct wp_backup_writer *writer = NULL;
    assert_true(ftruncate(fd, 0) == 0 && lseek(fd, 0, SEEK_SET) == 0);
    assert_int_equal(wp_backup_writer_create(fd, header, recipient, &writer), WP_OK);
    for (uint8_t group = 0; group < 2; group++) {
        struct wp_buffer chunk = chunk_make(
            (struct wp_backup_chunk){.group = group, .index = 5, .term = 3, .last = true}, group, 0);
        assert_int_equal(wp_backup_writer_add(writer, wp_slice(chunk.data, chunk.size)), WP_OK);
        wp_buffer_free(&chunk);
    }
    wp_backup_writer_destroy(&writer);
    return lseek(fd, 0, SEEK_CUR);
}

/* Returns the number of rows, or the error. Without a cluster key it only skims. */
static int file_read(const char *secret, const uint8_t *key)
{
    struct wp_backup_reader *reader = NULL;
    struct wp_backup_chunk chunk;
    struct wp_slice row_key, value;
    int rows = 0, result = wp_backup_reader_open(path, secret, &reader, text, sizeof text);
    if (reader && !key) {
        result = wp_backup_reader_skim(reader, text, sizeof text);
    }
    while (reader && key && (result = wp_backup_reader_next(reader, key, &chunk, text, sizeof text)) > 0) {
        for (; wp_backup_row_next(&chunk.rows, &row_key, &value); rows++) {
            assert_true(chunk.index == 5 && chunk.term == 3 && wp_slice_equal(value, wp_text_slice("value")));
        }
    }
    wp_backup_reader_close(&reader);
    return result ? result : rows;
}

static void bit_flip(off_t offset)
{
    uint8_t byte = 0;
    assert_int_equal(pread(fd, &byte, 1, offset), 1);
    byte ^= 2;
    assert_int_equal(pwrite(fd, &byte, 1, offset), 1);
}

TEST(every_flip_and_cut_is_noticed_with_and_without_keys)
{
    for (int encrypted = 0; encrypted < 2; encrypted++) {
        off_t size = file_write(&manifest, encrypted ? public_key : NULL);
        assert_int_equal(file_read(secret_path, cluster_key), 2);
        assert_int_equal(file_read(NULL, NULL), WP_OK);
        for (off_t at = 0; at < size; at++) {
            int expected = at < 8 ? WP_E_MALFORMED : at < 12 ? WP_E_VERSION : WP_E_CORRUPT;
            bit_flip(at);
            assert_int_equal(file_read(secret_path, cluster_key), expected);
            assert_int_equal(file_read(NULL, NULL), expected);
            bit_flip(at);
        }
        assert_int_equal(ftruncate(fd, size + 1), 0);
        assert_int_equal(file_read(secret_path, cluster_key), WP_E_CORRUPT);
        while (size-- > 0) {
            assert_int_equal(ftruncate(fd, size), 0);
            assert_int_equal(file_read(secret_path, cluster_key), WP_E_TRUNCATED);
            assert_int_equal(file_read(NULL, NULL), WP_E_TRUNCATED);
        }
    }
}

TEST(correct_checksums_are_not_enough)
{
    const uint8_t other_key[WP_BACKUP_KEY_SIZE] = {2};
    file_write(&manifest, public_key);
    assert_int_equal(file_read(NULL, cluster_key), WP_E_DENIED);
    assert_int_equal(file_read(secret_path, other_key), WP_E_UNTRUSTED);
    struct wp_backup_manifest altered = manifest;
    altered.time_ms++;
    file_write(&altered, NULL);
    assert_int_equal(file_read(NULL, cluster_key), WP_E_UNTRUSTED);
    altered.level = WP_FEATURE_LEVEL_MAX + 1;
    file_write(&altered, NULL);
    assert_int_equal(file_read(NULL, cluster_key), WP_E_VERSION);
}

/* The verdict on a chunk that follows chunk 0 of group 0, which has the name 5. */
static int second_chunk_scan(struct wp_backup_chunk second, uint8_t key_group, uint8_t name)
{
    struct wp_backup_scan scan = {.manifest = manifest};
    struct wp_buffer chunks[] = {
        chunk_make((struct wp_backup_chunk){0}, 0, 5), chunk_make(second, key_group, name)};
    int error = WP_OK;
    for (int i = 0; i < 2; i++) {
        assert_int_equal(error, WP_OK);
        error = wp_backup_scan_next(&scan, cluster_key, wp_slice(chunks[i].data, chunks[i].size), &second);
        wp_buffer_free(&chunks[i]);
    }
    return error;
}

TEST(chunks_continue_one_view_in_order)
{
    assert_int_equal(second_chunk_scan((struct wp_backup_chunk){.number = 1}, 0, 6), WP_OK);
    assert_int_equal(second_chunk_scan((struct wp_backup_chunk){.number = 1}, 0, 5), WP_E_CORRUPT);
    assert_int_equal(second_chunk_scan((struct wp_backup_chunk){.number = 1}, 1, 6), WP_E_CORRUPT);
    assert_int_equal(second_chunk_scan((struct wp_backup_chunk){.number = 2}, 0, 6), WP_E_CORRUPT);
    assert_int_equal(second_chunk_scan((struct wp_backup_chunk){.group = 1}, 1, 6), WP_E_CORRUPT);
    assert_int_equal(
        second_chunk_scan((struct wp_backup_chunk){.number = 1, .index = 9}, 0, 6), WP_E_CORRUPT);
}

static int files_create(void **state)
{
    (void)state;
    uint8_t secret[WP_BACKUP_KEY_SIZE];
    assert_true(sodium_init() >= 0);
    crypto_box_keypair(public_key, secret);
    wp_backup_key_format(WP_BACKUP_KEY_SECRET, secret, text);
    int secret_fd = memfd_create("key", 0);
    fd = memfd_create("backup", 0);
    snprintf(secret_path, sizeof secret_path, "/proc/self/fd/%d", secret_fd);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    return dprintf(secret_fd, "%s", text) < 0;
}

TEST_GROUP_FIXTURE(files_create, NULL);
