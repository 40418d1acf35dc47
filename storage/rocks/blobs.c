/* RocksDB's C interface has no list of blob files, so it is read from the property "rocksdb.sstables", which
 * has one line for each. Keys in that text are hexadecimal, so no user's data can look like such a line. */
#include "storage/rocks/blobs.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "storage/file.h"
#include "storage/rocks/rocks.h"

#define FRAME_BYTES 62u /* A file's header and footer (db/blob/blob_log_format.h). */

static uint64_t number_after(const char *line, const char *label)
{
    const char *found = strstr(line, label);
    return found ? strtoull(found + strlen(label), NULL, 10) : 0;
}

int rocks_blobs_list(struct rocks_store *store, struct rocks_blobs *ret_blobs)
{
    struct rocks_blobs blobs = {0};
    char *text = rocksdb_property_value(store->state, "rocksdb.sstables");
    int error = text ? WP_OK : WP_E_NOMEM;
    for (char *rest = text; rest && !error;) {
        const char *line = strsep(&rest, "\n");
        const struct rocks_blob blob = {number_after(line, "blob_file_number: "),
            number_after(line, " total_blob_bytes: "), number_after(line, " garbage_blob_bytes: ")};
        if (blob.bytes == 0) {
            continue;
        }
        error = WP_ARRAY_RESERVE(blobs.files, blobs.count, blobs.capacity, 64);
        if (!error) {
            blobs.files[blobs.count++] = blob;
            blobs.bytes += blob.bytes;
            blobs.garbage_bytes += blob.garbage_bytes;
        }
    }
    rocksdb_free(text);
    if (error) {
        free(blobs.files);
        return error;
    }
    *ret_blobs = blobs;
    return WP_OK;
}

/* A compaction may have begun with the open, and dropped the file since it was listed. */
static bool still_listed(struct rocks_store *store, uint64_t number)
{
    struct rocks_blobs blobs = {0};
    bool listed = rocks_blobs_list(store, &blobs) != WP_OK;
    for (uint32_t i = 0; i < blobs.count; i++) {
        listed = listed || blobs.files[i].number == number;
    }
    free(blobs.files);
    return listed;
}

[[nodiscard]] static int blob_check(struct rocks_store *store, const struct rocks_blob *blob)
{
    char path[ROCKS_PATH_SIZE + 48];
    snprintf(path, sizeof path, "%s/state/%06" PRIu64 ".blob", store->path, blob->number);
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0 && errno != ENOENT) {
        const char *reason = strerror(errno);
        return wp_store_note(
            &store->base, wp_file_failure(), "instance state, cannot open \"%s\": %s", path, reason);
    }
    if (file < 0) {
        return still_listed(store, blob->number)
                   ? wp_store_note(&store->base, WP_E_CORRUPT, "instance state: \"%s\" is missing", path)
                   : WP_OK;
    }
    int64_t size = lseek(file, 0, SEEK_END);
    close(file);
    if (size != (int64_t)(blob->bytes + FRAME_BYTES)) {
        return wp_store_note(&store->base, WP_E_CORRUPT,
            "instance state: \"%s\" has %" PRId64 " bytes instead of %" PRIu64, path, size,
            blob->bytes + FRAME_BYTES);
    }
    return WP_OK;
}

int rocks_blobs_check(struct rocks_store *store)
{
    struct rocks_blobs blobs;
    int error = rocks_blobs_list(store, &blobs);
    if (error) {
        return wp_store_note(&store->base, error, "instance state, list of blob files: out of memory");
    }
    for (uint32_t i = 0; i < blobs.count && !error; i++) {
        error = blob_check(store, &blobs.files[i]);
    }
    free(blobs.files);
    return error;
}

uint32_t rocks_blobs_to_collect(const struct rocks_blobs *blobs, uint64_t garbage_max, uint64_t copy_max)
{
    uint64_t garbage = blobs->garbage_bytes, copied = 0;
    uint32_t count = 0;
    for (; count < blobs->count && garbage > garbage_max; count++) {
        copied += blobs->files[count].bytes - blobs->files[count].garbage_bytes;
        if (copied > copy_max) {
            break;
        }
        garbage -= blobs->files[count].garbage_bytes;
    }
    return count;
}
