/* Backup key files. Without check digits, a mistyped public key would yield backups that nobody can read. */
#include "proto/backup/key.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>

#include "base/input.h"

#define CHECKED_SIZE (WP_BACKUP_KEY_SIZE + 4u)

static const char *const kinds[] = {"public", "secret"};
static const char *const labels[] = {"wardpost-backup-public-key", "wardpost-backup-secret-key"};

static uint32_t check_of(const uint8_t key[WP_BACKUP_KEY_SIZE])
{
    uint8_t hash[crypto_generichash_BYTES];
    crypto_generichash(hash, sizeof hash, key, WP_BACKUP_KEY_SIZE, NULL, 0);
    return wp_get_u32be(hash);
}

void wp_backup_key_format(
    enum wp_backup_key_kind kind, const uint8_t key[WP_BACKUP_KEY_SIZE], char out[WP_BACKUP_KEY_TEXT_SIZE])
{
    char hex[2 * WP_BACKUP_KEY_SIZE + 1];
    sodium_bin2hex(hex, sizeof hex, key, WP_BACKUP_KEY_SIZE);
    snprintf(out, WP_BACKUP_KEY_TEXT_SIZE, "%s %s%08x\n", labels[kind], hex, check_of(key));
    sodium_memzero(hex, sizeof hex);
}

static bool digits_parse(const char *text, uint8_t ret_key[WP_BACKUP_KEY_SIZE])
{
    uint8_t checked[CHECKED_SIZE];
    size_t size = 0;
    bool valid = sodium_hex2bin(checked, sizeof checked, text, strlen(text), " \t\n", &size, NULL) == 0 &&
                 size == sizeof checked && wp_get_u32be(checked + WP_BACKUP_KEY_SIZE) == check_of(checked);
    if (valid) {
        memcpy(ret_key, checked, WP_BACKUP_KEY_SIZE);
    }
    sodium_memzero(checked, sizeof checked);
    return valid;
}

int wp_backup_key_read(enum wp_backup_key_kind kind, const char *path, uint8_t ret_key[WP_BACKUP_KEY_SIZE],
    char *ret_text, size_t text_size)
{
    struct wp_input file;
    if (wp_input_read(path, WP_INPUT_SIZE_MAX, &file)) {
        snprintf(
            ret_text, text_size, "cannot read the %s key \"%s\": %s", kinds[kind], path, strerror(errno));
        return WP_E_IO;
    }
    const char *label = strstr(file.text, labels[kind]);
    int error = WP_E_INVALID;
    if (label && digits_parse(label + strlen(labels[kind]), ret_key)) {
        error = WP_OK;
    } else if (label) {
        snprintf(ret_text, text_size, "the key in \"%s\" is damaged or mistyped", path);
    } else if (strstr(file.text, labels[!kind])) {
        snprintf(ret_text, text_size, "\"%s\" is a %s key, but the %s key is needed", path, kinds[!kind],
            kinds[kind]);
    } else {
        snprintf(ret_text, text_size, "\"%s\" is not a backup key; see wardpostctl keygen backup", path);
    }
    wp_input_free(&file);
    return error;
}
