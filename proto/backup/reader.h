/* Reads a backup file from start to end in at most 2 MiB of memory. Blocking; one thread.
 *
 *     while ((more = wp_backup_reader_next(reader, key, &chunk, text, sizeof text)) > 0)
 *         while (wp_backup_row_next(&chunk.rows, &row_key, &row_value)) ...
 *
 * Every error is final and comes with a sentence that names the file:
 *
 *     WP_E_MALFORMED  not a backup               WP_E_VERSION    newer format or feature level
 *     WP_E_TRUNCATED  ends early                 WP_E_CORRUPT    damaged
 *     WP_E_INVALID    not a secret key           WP_E_DENIED     the secret key is wrong or missing
 *     WP_E_IO, WP_E_NOMEM                        WP_E_UNTRUSTED  not written with this cluster key */
#ifndef WP_PROTO_BACKUP_READER_H
#define WP_PROTO_BACKUP_READER_H

#include "proto/backup/chunk.h"

struct wp_backup_reader;

/* Reads the header. `path` must outlive the reader. `secret_key_path` may be NULL. */
[[nodiscard]] int wp_backup_reader_open(const char *path, const char *secret_key_path,
    struct wp_backup_reader **ret_reader, char *ret_text, size_t text_size);
/* *reader may be NULL. */
void wp_backup_reader_close(struct wp_backup_reader **reader);

/* The manifest is authenticated with the first chunk. */
const struct wp_backup_manifest *wp_backup_reader_manifest(const struct wp_backup_reader *reader);
/* What has been read so far. */
const struct wp_backup_scan *wp_backup_reader_scan(const struct wp_backup_reader *reader);
/* The public key that the file is encrypted to, or NULL. */
const uint8_t *wp_backup_reader_recipient(const struct wp_backup_reader *reader);

/* Returns 1 with a verified chunk that is valid until the next call, 0 at the end of a complete file, or an
 * error. `key` is the cluster's backup key; with NULL, chunks are not authenticated. */
[[nodiscard]] int wp_backup_reader_next(struct wp_backup_reader *reader, const uint8_t *key,
    struct wp_backup_chunk *ret_chunk, char *ret_text, size_t text_size);

/* Reads to the end and verifies only the checksums, which needs no key. */
[[nodiscard]] int wp_backup_reader_skim(struct wp_backup_reader *reader, char *ret_text, size_t text_size);

#endif
