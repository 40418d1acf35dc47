/* Writes a backup file to a descriptor that the caller owns. Blocking; one thread. Errors are final; after
 * WP_E_IO, errno describes it. */
#ifndef WP_PROTO_BACKUP_WRITER_H
#define WP_PROTO_BACKUP_WRITER_H

#include "proto/backup/chunk.h"

struct wp_backup_writer;

/* Writes the header. `recipient` is the public key to encrypt to, or NULL. Returns WP_OK, WP_E_INVALID (an
 * unusable key), WP_E_IO or WP_E_NOMEM. */
[[nodiscard]] int wp_backup_writer_create(int fd, const struct wp_backup_manifest *manifest,
    const uint8_t *recipient, struct wp_backup_writer **ret_writer);
/* *writer may be NULL. */
void wp_backup_writer_destroy(struct wp_backup_writer **writer);

/* Appends an encoded chunk, and ends the file after the last one. Returns WP_OK, WP_E_IO, or WP_E_CORRUPT for
 * a chunk that a reader would refuse. */
[[nodiscard]] int wp_backup_writer_add(struct wp_backup_writer *writer, struct wp_slice chunk);
/* What has been written, and which chunk comes next. */
const struct wp_backup_scan *wp_backup_writer_scan(const struct wp_backup_writer *writer);

#endif
