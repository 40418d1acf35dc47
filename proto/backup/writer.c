/* The backup writer. An encrypted file has a random stream key, sealed to the recipient. */
#include "proto/backup/writer.h"

#include <stdlib.h>

#include "base/io.h"
#include "proto/backup/layout.h"

struct wp_backup_writer {
    int fd;
    struct wp_backup_scan scan;
    bool encrypted;
    crypto_secretstream_xchacha20poly1305_state stream;
    uint8_t checksum[BACKUP_CHECKSUM_SIZE];
    uint8_t frame[BACKUP_FRAME_SIZE_MAX];
};

[[nodiscard]] static int checksummed_write(struct wp_backup_writer *writer, const void *data, size_t size)
{
    backup_checksum_advance(writer->checksum, data, size);
    bool written = wp_write_all(writer->fd, data, size) &&
                   wp_write_all(writer->fd, writer->checksum, sizeof writer->checksum);
    return written ? WP_OK : WP_E_IO;
}

[[nodiscard]] static int frame_write(struct wp_backup_writer *writer, const void *data, size_t size)
{
    uint8_t head[BACKUP_FRAME_HEAD_SIZE];
    wp_put_u32le(head, (uint32_t)size);
    wp_put_u32le(head + 4, ~(uint32_t)size);
    return wp_write_all(writer->fd, head, sizeof head) ? checksummed_write(writer, data, size) : WP_E_IO;
}

[[nodiscard]] static int encryption_begin(
    struct wp_backup_writer *writer, const uint8_t *recipient, struct backup_header *header)
{
    uint8_t key[crypto_secretstream_xchacha20poly1305_KEYBYTES];
    crypto_secretstream_xchacha20poly1305_keygen(key);
    crypto_secretstream_xchacha20poly1305_init_push(&writer->stream, header->stream, key);
    memcpy(header->recipient, recipient, sizeof header->recipient);
    int error = crypto_box_seal(header->sealed_key, key, sizeof key, recipient) ? WP_E_INVALID : WP_OK;
    sodium_memzero(key, sizeof key);
    writer->encrypted = true;
    return error;
}

int wp_backup_writer_create(int fd, const struct wp_backup_manifest *manifest, const uint8_t *recipient,
    struct wp_backup_writer **ret_writer)
{
    struct wp_backup_writer *writer = calloc(1, sizeof *writer);
    if (!writer) {
        return WP_E_NOMEM;
    }
    writer->fd = fd;
    writer->scan.manifest = *manifest;
    struct backup_header header = {0};
    memcpy(header.magic, BACKUP_MAGIC, sizeof header.magic);
    wp_put_u32le(header.version, BACKUP_VERSION);
    wp_backup_manifest_encode(manifest, header.manifest);
    int error = recipient ? encryption_begin(writer, recipient, &header) : WP_OK;
    error = error ? error : checksummed_write(writer, &header, sizeof header);
    if (error) {
        wp_backup_writer_destroy(&writer);
        return error;
    }
    *ret_writer = writer;
    return WP_OK;
}

void wp_backup_writer_destroy(struct wp_backup_writer **writer)
{
    if (*writer) {
        sodium_memzero(&(*writer)->stream, sizeof(*writer)->stream);
    }
    free(*writer);
    *writer = NULL;
}

int wp_backup_writer_add(struct wp_backup_writer *writer, struct wp_slice chunk)
{
    struct wp_backup_chunk decoded;
    int error = wp_backup_scan_next(&writer->scan, NULL, chunk, &decoded);
    if (!error && writer->encrypted) {
        unsigned long long size = 0;
        crypto_secretstream_xchacha20poly1305_push(&writer->stream, writer->frame, &size, chunk.data,
            chunk.size, NULL, 0, crypto_secretstream_xchacha20poly1305_TAG_MESSAGE);
        chunk = wp_slice(writer->frame, size);
    }
    error = error ? error : frame_write(writer, chunk.data, chunk.size);
    return !error && wp_backup_scan_done(&writer->scan) ? frame_write(writer, "", 0) : error;
}

const struct wp_backup_scan *wp_backup_writer_scan(const struct wp_backup_writer *writer)
{
    return &writer->scan;
}
