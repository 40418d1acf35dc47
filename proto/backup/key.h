/* The X25519 key files of encrypted backups: one line with a label, the key and check digits. */
#ifndef WP_PROTO_BACKUP_KEY_H
#define WP_PROTO_BACKUP_KEY_H

#include "proto/backup/chunk.h"

#define WP_BACKUP_KEY_TEXT_SIZE 128u

enum wp_backup_key_kind { WP_BACKUP_KEY_PUBLIC, WP_BACKUP_KEY_SECRET };

/* The contents of a key file. */
void wp_backup_key_format(
    enum wp_backup_key_kind kind, const uint8_t key[WP_BACKUP_KEY_SIZE], char out[WP_BACKUP_KEY_TEXT_SIZE]);

/* Returns WP_OK, or WP_E_IO or WP_E_INVALID with a sentence. */
[[nodiscard]] int wp_backup_key_read(enum wp_backup_key_kind kind, const char *path,
    uint8_t ret_key[WP_BACKUP_KEY_SIZE], char *ret_text, size_t text_size);

#endif
