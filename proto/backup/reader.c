/* The backup reader. A frame's checksum is verified before it is decrypted, so that damage is never reported
 * as a wrong key. */
#include "proto/backup/reader.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/io.h"
#include "proto/backup/key.h"
#include "proto/backup/layout.h"
#include "proto/frame.h"

struct wp_backup_reader {
    const char *path;
    int fd;
    uint64_t offset;
    struct backup_header header;
    struct wp_backup_scan scan;
    bool has_secret;
    crypto_secretstream_xchacha20poly1305_state stream;
    uint8_t checksum[BACKUP_CHECKSUM_SIZE];
    uint32_t frame_size;
    uint8_t frame[BACKUP_FRAME_SIZE_MAX];
    uint8_t plain[WP_BACKUP_CHUNK_SIZE_MAX];
};

/* Writes the sentence for `error` and returns it. */
[[nodiscard]] static int explain(const struct wp_backup_reader *reader, int error, char *text, size_t size)
{
    const char *path = reader->path;
    char recipient[17];
    switch (error) {
    case WP_OK:
        break;
    case WP_E_MALFORMED:
        snprintf(text, size, "\"%s\" is not a Wardpost backup", path);
        break;
    case WP_E_VERSION:
        snprintf(text, size, "\"%s\" was made by a newer version of Wardpost; upgrade to read it", path);
        break;
    case WP_E_TRUNCATED:
        snprintf(text, size, "\"%s\" is truncated after %" PRIu64 " bytes; use another copy", path,
            reader->offset);
        break;
    case WP_E_CORRUPT:
        snprintf(text, size, "\"%s\" is damaged (detected at byte %" PRIu64 "); use another copy", path,
            reader->offset);
        break;
    case WP_E_UNTRUSTED:
        snprintf(text, size, "\"%s\" was altered, or was not written with this cluster's key", path);
        break;
    case WP_E_DENIED:
        sodium_bin2hex(recipient, sizeof recipient, reader->header.recipient, sizeof recipient / 2);
        snprintf(text, size,
            "%s\"%s\" is encrypted to the public key %s...; give its secret key with --secret-key",
            reader->has_secret ? "wrong key: " : "", path, recipient);
        break;
    default:
        snprintf(text, size, "cannot read \"%s\": %s", path, strerror(errno));
    }
    return error;
}

[[nodiscard]] static int bytes_read(struct wp_backup_reader *reader, void *data, size_t size)
{
    ssize_t count = wp_read_all(reader->fd, data, size);
    if (count < 0) {
        return WP_E_IO;
    }
    reader->offset += (uint64_t)count;
    return (size_t)count < size ? WP_E_TRUNCATED : WP_OK;
}

/* Reads the checksum that follows `data`. */
[[nodiscard]] static int checksum_read(struct wp_backup_reader *reader, const void *data, size_t size)
{
    uint8_t stored[BACKUP_CHECKSUM_SIZE];
    backup_checksum_advance(reader->checksum, data, size);
    int error = bytes_read(reader, stored, sizeof stored);
    return !error && memcmp(stored, reader->checksum, sizeof stored) != 0 ? WP_E_CORRUPT : error;
}

[[nodiscard]] static int header_read(struct wp_backup_reader *reader)
{
    struct backup_header *header = &reader->header;
    int error = bytes_read(reader, header, sizeof *header);
    size_t magic_size = reader->offset < sizeof header->magic ? reader->offset : sizeof header->magic;
    if (memcmp(header->magic, BACKUP_MAGIC, magic_size) != 0) {
        return WP_E_MALFORMED;
    }
    if (wp_get_u32le(header->version) > BACKUP_VERSION) {
        return WP_E_VERSION;
    }
    error = error ? error : checksum_read(reader, header, sizeof *header);
    reader->scan.manifest = wp_backup_manifest_decode(header->manifest);
    return !error && reader->scan.manifest.level > WP_FEATURE_LEVEL_MAX ? WP_E_VERSION : error;
}

[[nodiscard]] static int secret_use(
    struct wp_backup_reader *reader, const char *path, char *ret_text, size_t text_size)
{
    const struct backup_header *header = &reader->header;
    uint8_t secret[WP_BACKUP_KEY_SIZE], key[crypto_secretstream_xchacha20poly1305_KEYBYTES];
    int error = wp_backup_key_read(WP_BACKUP_KEY_SECRET, path, secret, ret_text, text_size);
    reader->has_secret = true;
    if (!error && wp_backup_reader_recipient(reader) &&
        (crypto_box_seal_open(
             key, header->sealed_key, sizeof header->sealed_key, header->recipient, secret) ||
            crypto_secretstream_xchacha20poly1305_init_pull(&reader->stream, header->stream, key))) {
        error = explain(reader, WP_E_DENIED, ret_text, text_size);
    }
    sodium_memzero(secret, sizeof secret);
    sodium_memzero(key, sizeof key);
    return error;
}

int wp_backup_reader_open(const char *path, const char *secret_key_path, struct wp_backup_reader **ret_reader,
    char *ret_text, size_t text_size)
{
    struct wp_backup_reader *reader = calloc(1, sizeof *reader);
    if (!reader) {
        snprintf(ret_text, text_size, "out of memory");
        return WP_E_NOMEM;
    }
    reader->path = path;
    reader->fd = open(path, O_RDONLY | O_CLOEXEC);
    int error = explain(reader, reader->fd < 0 ? WP_E_IO : header_read(reader), ret_text, text_size);
    if (!error && secret_key_path) {
        error = secret_use(reader, secret_key_path, ret_text, text_size);
    }
    if (error) {
        wp_backup_reader_close(&reader);
        return error;
    }
    *ret_reader = reader;
    return WP_OK;
}

void wp_backup_reader_close(struct wp_backup_reader **reader)
{
    if (*reader && (*reader)->fd >= 0) {
        close((*reader)->fd);
        sodium_memzero(&(*reader)->stream, sizeof(*reader)->stream);
    }
    free(*reader);
    *reader = NULL;
}

const struct wp_backup_manifest *wp_backup_reader_manifest(const struct wp_backup_reader *reader)
{
    return &reader->scan.manifest;
}

const struct wp_backup_scan *wp_backup_reader_scan(const struct wp_backup_reader *reader)
{
    return &reader->scan;
}

const uint8_t *wp_backup_reader_recipient(const struct wp_backup_reader *reader)
{
    const struct backup_header *header = &reader->header;
    return sodium_is_zero(header->recipient, sizeof header->recipient) ? NULL : header->recipient;
}

/* Nothing may follow the empty frame. */
[[nodiscard]] static int frame_read(struct wp_backup_reader *reader)
{
    uint8_t head[BACKUP_FRAME_HEAD_SIZE];
    int error = bytes_read(reader, head, sizeof head);
    if (error) {
        return error;
    }
    uint32_t size = reader->frame_size = wp_get_u32le(head);
    if (size != ~wp_get_u32le(head + 4) || size > sizeof reader->frame) {
        return WP_E_CORRUPT;
    }
    error = bytes_read(reader, reader->frame, size);
    error = error ? error : checksum_read(reader, reader->frame, size);
    if (error || size > 0) {
        return error;
    }
    ssize_t extra = wp_read_all(reader->fd, head, 1);
    return extra < 0 ? WP_E_IO : extra > 0 ? WP_E_CORRUPT : WP_OK;
}

[[nodiscard]] static int frame_decode(
    struct wp_backup_reader *reader, const uint8_t *key, struct wp_backup_chunk *ret_chunk)
{
    struct wp_slice data = wp_slice(reader->frame, reader->frame_size);
    if (data.size == 0) {
        return wp_backup_scan_done(&reader->scan) ? WP_OK : WP_E_TRUNCATED;
    }
    if (wp_backup_reader_recipient(reader)) {
        unsigned long long size = 0;
        if (!reader->has_secret) {
            return WP_E_DENIED;
        }
        if (crypto_secretstream_xchacha20poly1305_pull(
                &reader->stream, reader->plain, &size, NULL, data.data, data.size, NULL, 0)) {
            return WP_E_CORRUPT;
        }
        data = wp_slice(reader->plain, size);
    }
    return wp_backup_scan_next(&reader->scan, key, data, ret_chunk);
}

int wp_backup_reader_next(struct wp_backup_reader *reader, const uint8_t *key,
    struct wp_backup_chunk *ret_chunk, char *ret_text, size_t text_size)
{
    int error = frame_read(reader);
    error = error ? error : frame_decode(reader, key, ret_chunk);
    return error ? explain(reader, error, ret_text, text_size) : reader->frame_size > 0;
}

int wp_backup_reader_skim(struct wp_backup_reader *reader, char *ret_text, size_t text_size)
{
    int error;
    do {
        error = frame_read(reader);
    } while (!error && reader->frame_size > 0);
    return explain(reader, error, ret_text, text_size);
}
