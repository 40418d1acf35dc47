/* Both sides of a pull. Equal sets have equal bytes, so archives that are in sync exchange only an index. */
#include "proto/report/sync.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <xxhash.h>

#include "base/json.h"
#include "base/try.h"
#include "proto/report/day_file.h"

#define BASE64 sodium_base64_VARIANT_ORIGINAL
#define CHUNK_SIZE ((size_t)96 << 10) /* Small, because it shares a link with the routers' other traffic. */
#define PATH_SIZE 96U

/* Returns a new string, or NULL if the file cannot be read. */
static json_t *file_hash(struct wp_archive *archive, const char *name)
{
    struct wp_buffer bytes = WP_BUFFER_INIT;
    json_t *hash = NULL;
    if (wp_archive_read(archive, name, 0, WP_ARCHIVE_FILE_MAX, &bytes) == WP_OK) {
        hash = json_sprintf("%016" PRIx64, XXH64(bytes.data, bytes.size, 0));
    }
    wp_buffer_free(&bytes);
    return hash;
}

int wp_archive_index(struct wp_archive *archive, struct wp_period period, json_t **ret_answer)
{
    json_t *names = json_array(), *files = json_object();
    int error = wp_archive_list(archive, period, names);
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        json_object_set_new(files, name, file_hash(archive, name));
    }
    if (!error) {
        *ret_answer = json_pack("{s:O}", "files", files);
    }
    json_decref(names);
    json_decref(files);
    return error;
}

int wp_archive_chunk(struct wp_archive *archive, const char *name, size_t offset, json_t **ret_answer)
{
    if (!wp_archive_name_valid(name) || offset > WP_ARCHIVE_FILE_MAX) {
        return WP_E_NOT_FOUND;
    }
    size_t size = sodium_base64_encoded_len(CHUNK_SIZE, BASE64);
    char *text = malloc(size);
    if (!text) {
        return WP_E_NOMEM;
    }
    struct wp_buffer bytes = WP_BUFFER_INIT;
    int error = wp_archive_read(archive, name, offset, CHUNK_SIZE, &bytes);
    if (!error) {
        sodium_bin2base64(text, size, bytes.data, bytes.size, BASE64);
        *ret_answer = json_pack("{s:s, s:b}", "chunk", text, "more", bytes.size == CHUNK_SIZE);
    }
    wp_buffer_free(&bytes);
    free(text);
    return error;
}

[[nodiscard]] static int file_fetch(
    const struct wp_archive_source *source, const char *name, struct wp_buffer *out)
{
    for (bool has_more = true; has_more && out->size < WP_ARCHIVE_FILE_MAX;) {
        uint8_t *room = wp_buffer_reserve(out, CHUNK_SIZE);
        if (!room) {
            return WP_E_NOMEM;
        }
        char path[PATH_SIZE];
        snprintf(path, sizeof path, "/v1/archive/files/%s/%zu", name, out->size);
        json_t *answer = source->get(source->context, path);
        const char *text = wp_json_string(answer, "chunk");
        size_t size = 0;
        bool failed =
            !text || sodium_base642bin(room, CHUNK_SIZE, text, strlen(text), NULL, &size, NULL, BASE64) != 0;
        has_more = size > 0 && wp_json_true(answer, "more");
        json_decref(answer);
        if (failed) {
            return WP_E_UNAVAILABLE;
        }
        out->size += size;
    }
    return WP_OK;
}

[[nodiscard]] static int file_merge(
    struct wp_archive *archive, const char *name, const struct wp_archive_source *source)
{
    struct wp_buffer bytes = WP_BUFFER_INIT;
    struct wp_stat_set set = {0};
    int error = file_fetch(source, name, &bytes);
    if (!error) {
        error = wp_day_file_parse(wp_slice(bytes.data, bytes.size), &set);
    }
    if (!error) {
        error = wp_archive_store(archive, &set);
    }
    wp_stat_set_free(&set);
    wp_buffer_free(&bytes);
    return error;
}

[[nodiscard]] static int files_pull(
    struct wp_archive *archive, json_t *files, struct wp_archive_source *source)
{
    if (!json_is_object(files)) {
        return WP_E_UNAVAILABLE;
    }
    for (void *each = json_object_iter(files); each; each = json_object_iter_next(files, each)) {
        const char *name = json_object_iter_key(each);
        if (!wp_archive_name_valid(name)) {
            return WP_E_UNAVAILABLE;
        }
        json_t *own = file_hash(archive, name);
        bool is_same = json_equal(own, json_object_iter_value(each));
        json_decref(own);
        if (is_same) {
            continue;
        }
        int error = file_merge(archive, name, source);
        if (error == WP_E_CORRUPT) { /* The source may have replaced the file between two chunks. */
            error = file_merge(archive, name, source);
        }
        if (error == WP_E_CORRUPT) {
            source->skipped++;
        } else {
            WP_TRY(error);
        }
    }
    return WP_OK;
}

int wp_archive_pull(struct wp_archive *archive, struct wp_period period, struct wp_archive_source *source)
{
    char path[PATH_SIZE];
    snprintf(path, sizeof path, "/v1/archive/index/%" PRIu64 "/%" PRIu64, period.since_ms, period.until_ms);
    json_t *index = source->get(source->context, path);
    int error = files_pull(archive, json_object_get(index, "files"), source);
    json_decref(index);
    return error;
}
