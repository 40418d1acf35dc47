/* Reads arbitrary bytes as a key file and as a backup. Their checksums are corrected for a second reading, so
 * that mutations reach the chunks and rows. */
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/io.h"
#include "proto/backup/key.h"
#include "proto/backup/layout.h"
#include "proto/backup/reader.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void backup_read(const char *path)
{
    char text[256] = "";
    struct wp_backup_reader *reader = NULL;
    struct wp_backup_chunk chunk;
    uint64_t groups = 0;
    int result = wp_backup_reader_open(path, NULL, &reader, text, sizeof text);
    while (reader && (result = wp_backup_reader_next(reader, NULL, &chunk, text, sizeof text)) > 0) {
        for (struct wp_slice key, value; wp_backup_row_next(&chunk.rows, &key, &value);) {
            WP_ASSERT(key.size > WP_BACKUP_TAG_OFFSET && wp_get_u32be(key.data) == groups);
        }
        WP_ASSERT(chunk.rows.size == 0);
        groups += chunk.last;
    }
    WP_ASSERT(result ? text[0] != '\0' : groups - 1 == wp_backup_reader_manifest(reader)->shard_count);
    wp_backup_reader_close(&reader);
}

static void checksums_correct(int fd, const uint8_t *data, size_t size)
{
    uint8_t checksum[BACKUP_CHECKSUM_SIZE] = {0};
    for (size_t at = 0, part = sizeof(struct backup_header); at + part <= size;) {
        backup_checksum_advance(checksum, data + at, part);
        ssize_t written = pwrite(fd, checksum, sizeof checksum, (off_t)(at + part));
        WP_ASSERT(written == sizeof checksum);
        at += part + sizeof checksum + BACKUP_FRAME_HEAD_SIZE;
        part = at <= size ? wp_get_u32le(data + at - BACKUP_FRAME_HEAD_SIZE) : 0;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char path[32], text[256];
    uint8_t key[WP_BACKUP_KEY_SIZE];
    int fd = memfd_create("backup", 0);
    bool ready = sodium_init() >= 0 && wp_write_all(fd, data, size);
    WP_ASSERT(ready);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    (void)wp_backup_key_read(WP_BACKUP_KEY_PUBLIC, path, key, text, sizeof text);
    backup_read(path);
    checksums_correct(fd, data, size);
    backup_read(path);
    close(fd);
    return 0;
}
