#include "router/identity.h"

#include <errno.h>
#include <sodium.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/buffer.h"
#include "base/error.h"
#include "base/input.h"

#define FACT_SIZE_MAX 64u

static int key_file_read(
    const char *path, uint8_t ret_key[crypto_kdf_KEYBYTES], char *ret_text, size_t text_size)
{
    struct wp_input file;
    if (wp_input_read(path, WP_INPUT_SIZE_MAX, &file) != WP_OK) {
        snprintf(ret_text, text_size, "cluster.key_file: cannot read \"%s\": %s", path, strerror(errno));
        return WP_E_CONFIG;
    }
    size_t bytes = 0;
    bool exposed = file.mode & 077;
    bool valid =
        sodium_hex2bin(ret_key, crypto_kdf_KEYBYTES, file.text, file.size, " \t\n", &bytes, NULL) == 0 &&
        bytes == crypto_kdf_KEYBYTES;
    wp_input_free(&file);
    if (exposed) {
        snprintf(
            ret_text, text_size, "cluster.key_file: others may read \"%s\"; run: chmod 600 %s", path, path);
        return WP_E_CONFIG;
    }
    if (!valid) {
        snprintf(
            ret_text, text_size, "cluster.key_file: \"%s\" must hold exactly 64 hexadecimal digits", path);
        return WP_E_CONFIG;
    }
    return WP_OK;
}

static int id_parse(const char *text, uint64_t *ret_id)
{
    uint8_t bytes[8];
    size_t count = 0;
    if (strlen(text) != 16 || sodium_hex2bin(bytes, sizeof(bytes), text, 16, NULL, &count, NULL) ||
        count != 8) {
        return WP_E_INVALID;
    }
    *ret_id = wp_get_u64be(bytes);
    return WP_OK;
}

int wp_identity_load(const char *id_text, uint32_t shard_count, const char *key_file,
    struct wp_identity *ret_identity, char *ret_text, size_t text_size)
{
    struct wp_identity identity = {.shard_count = shard_count};
    if (id_parse(id_text, &identity.cluster_id)) {
        snprintf(ret_text, text_size, "cluster.id: \"%.40s\" must be 16 hexadecimal digits", id_text);
        return WP_E_CONFIG;
    }
    if (shard_count < 1 || (shard_count & (shard_count - 1)) || shard_count >= WP_STORE_SHARDS_MAX) {
        snprintf(ret_text, text_size, "cluster.shards: %u must be a power of two below %u", shard_count,
            WP_STORE_SHARDS_MAX);
        return WP_E_CONFIG;
    }
    uint8_t key[crypto_kdf_KEYBYTES];
    int error = key_file_read(key_file, key, ret_text, text_size);
    if (error) {
        return error;
    }
    crypto_kdf_derive_from_key(identity.hash_key, sizeof(identity.hash_key), 1, "wpshards", key);
    crypto_kdf_derive_from_key(identity.secret_key, sizeof(identity.secret_key), 2, "wpsecret", key);
    crypto_kdf_derive_from_key(identity.key_check, sizeof(identity.key_check), 3, "wpverify", key);
    crypto_kdf_derive_from_key(identity.vault_key, sizeof(identity.vault_key), 4, "wpvault_", key);
    crypto_kdf_derive_from_key(identity.audit_seed, sizeof(identity.audit_seed), 5, "wpaudit_", key);
    crypto_kdf_derive_from_key(identity.backup_key, sizeof(identity.backup_key), 6, "wpbackup", key);
    sodium_memzero(key, sizeof(key));
    *ret_identity = identity;
    return WP_OK;
}

/* One fact: recorded when it is missing, compared when it is there. */
static int fact_claim(struct wp_store *store, const char *name, const char *value, const char *what,
    char *ret_text, size_t text_size)
{
    struct wp_buffer found = WP_BUFFER_INIT;
    struct wp_slice wanted = wp_slice(value, strlen(value));
    int error = wp_store_fact_get(store, name, &found);
    if (error == WP_E_NOT_FOUND) {
        error = wp_store_fact_set(store, name, wanted);
        if (error) {
            char reason[256];
            wp_store_error_text(store, reason, sizeof(reason));
            snprintf(ret_text, text_size, "cannot record the %s in the data directory: %s", what,
                reason[0] ? reason : wp_error_text(error));
        }
    } else if (error) {
        char reason[256];
        wp_store_error_text(store, reason, sizeof(reason));
        snprintf(ret_text, text_size, "cannot read the %s from the data directory: %s", what,
            reason[0] ? reason : wp_error_text(error));
    } else if (!wp_slice_equal(wp_slice(found.data, found.size), wanted)) {
        snprintf(ret_text, text_size,
            "the data directory belongs to another cluster: the %s differs from the configuration; use the "
            "right data "
            "directory or the right configuration",
            what);
        error = WP_E_CONFIG;
    }
    wp_buffer_free(&found);
    return error;
}

int wp_identity_claim(
    struct wp_store *store, const struct wp_identity *identity, char *ret_text, size_t text_size)
{
    char value[FACT_SIZE_MAX];
    snprintf(value, sizeof(value), "%016llx", (unsigned long long)identity->cluster_id);
    int error = fact_claim(store, "cluster-id", value, "cluster id", ret_text, text_size);
    if (error) {
        return error;
    }
    snprintf(value, sizeof(value), "%u", identity->shard_count);
    error = fact_claim(store, "shard-count", value, "number of shards", ret_text, text_size);
    if (error) {
        return error;
    }
    sodium_bin2hex(value, sizeof(value), identity->key_check, sizeof(identity->key_check));
    return fact_claim(store, "cluster-key-check", value, "cluster key", ret_text, text_size);
}
