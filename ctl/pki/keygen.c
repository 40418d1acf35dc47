/* Why this file exists: a cluster of several machines is formed by hand, and its keys must be made by
 * something that knows their format and their modes. */
#include "ctl/pki/keygen.h"

#include <errno.h>
#include <openssl/pem.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <zmq.h>

#include "base/error.h"
#include "base/input.h"
#include "ctl/command.h"
#include "ctl/io/file.h"
#include "ctl/pki/curve.h"
#include "proto/backup/key.h"

#define TEXT_SIZE 1024

void ctl_cluster_id_make(char ret_id[CTL_CLUSTER_ID_SIZE])
{
    unsigned char id[(CTL_CLUSTER_ID_SIZE - 1) / 2];
    randombytes_buf(id, sizeof id);
    sodium_bin2hex(ret_id, CTL_CLUSTER_ID_SIZE, id, sizeof id);
}

int ctl_cluster_key_make(const char *path, char *ret_text, size_t text_size)
{
    unsigned char key[32];
    char text[sizeof key * 2 + 2];
    randombytes_buf(key, sizeof key);
    sodium_bin2hex(text, sizeof text, key, sizeof key);
    strcat(text, "\n");
    int error = ctl_file_create(path, 0600, text, strlen(text), ret_text, text_size);
    sodium_memzero(key, sizeof key);
    sodium_memzero(text, sizeof text);
    return error;
}

int ctl_curve_key_make(const char *path, char ret_public[CTL_KEY_TEXT_SIZE], char *ret_text, size_t text_size)
{
    char secret_text[CTL_KEY_TEXT_SIZE], text[128];
    if (zmq_curve_keypair(ret_public, secret_text) != 0) {
        snprintf(ret_text, text_size, "libzmq was built without CURVE support");
        return WP_E_IO;
    }
    snprintf(text, sizeof text, "public: %s\nsecret: %s\n", ret_public, secret_text);
    int error = ctl_file_create(path, 0600, text, strlen(text), ret_text, text_size);
    sodium_memzero(secret_text, sizeof secret_text);
    sodium_memzero(text, sizeof text);
    return error;
}

int ctl_curve_key_read(const char *path, char ret_public[CTL_KEY_TEXT_SIZE], char *ret_text, size_t text_size)
{
    struct wp_input file = {0};
    bool good = wp_input_read(path, WP_INPUT_SIZE_MAX, &file) == WP_OK &&
                sscanf(file.text, " public: %40s", ret_public) == 1 &&
                strlen(ret_public) == CTL_KEY_TEXT_SIZE - 1;
    if (!good) {
        snprintf(ret_text, text_size, "cannot read a key from \"%s\": %s", path,
            file.text ? "the \"public:\" line is missing or invalid" : strerror(errno));
    }
    wp_input_free(&file);
    return good ? WP_OK : WP_E_IO;
}

int ctl_push_key_make(const char *path, char *ret_text, size_t text_size)
{
    snprintf(ret_text, text_size, "cannot generate a P-256 key");
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    BIO *pem = BIO_new(BIO_s_secmem());
    int error = WP_E_IO;
    if (key && pem && PEM_write_bio_PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL)) {
        char *data = NULL;
        long size = BIO_get_mem_data(pem, &data);
        error = ctl_file_create(path, 0600, data, (size_t)size, ret_text, text_size);
    }
    BIO_free(pem);
    EVP_PKEY_free(key);
    return error;
}

/* -- verbs
 * ------------------------------------------------------------------------------------------------------- */

/* One value under `key`, or alone on a line. */
static void value_print(const struct ctl_arguments *arguments, const char *key, const char *value)
{
    if (!arguments->json) {
        printf("%s\n", value);
        return;
    }
    ctl_print_json_new(json_pack("{s:s}", key, value));
}

static int ctl_keygen_id(const struct ctl_arguments *arguments)
{
    char id[CTL_CLUSTER_ID_SIZE];
    ctl_cluster_id_make(id);
    value_print(arguments, "id", id);
    return CTL_OK;
}

static int ctl_keygen_cluster(const struct ctl_arguments *arguments)
{
    char text[TEXT_SIZE];
    int error = ctl_cluster_key_make(arguments->name, text, sizeof text);
    if (error) {
        return ctl_fail(ctl_exit_of(error), "%s", text);
    }
    value_print(arguments, "file", arguments->name);
    return CTL_OK;
}

static int ctl_keygen_curve(const struct ctl_arguments *arguments)
{
    char text[TEXT_SIZE], public_text[CTL_KEY_TEXT_SIZE];
    int error = ctl_curve_key_make(arguments->name, public_text, text, sizeof text);
    if (error) {
        return ctl_fail(ctl_exit_of(error), "%s", text);
    }
    value_print(arguments, "public", public_text);
    return CTL_OK;
}

static int ctl_keygen_certificate(const struct ctl_arguments *arguments)
{
    char text[TEXT_SIZE];
    int error = ctl_zcert_make(arguments->name, text, sizeof text);
    if (error) {
        return ctl_fail(ctl_exit_of(error), "%s", text);
    }
    value_print(arguments, "file", arguments->name);
    return CTL_OK;
}

static int ctl_keygen_push(const struct ctl_arguments *arguments)
{
    char text[TEXT_SIZE];
    int error = ctl_push_key_make(arguments->name, text, sizeof text);
    if (error) {
        return ctl_fail(ctl_exit_of(error), "%s", text);
    }
    value_print(arguments, "file", arguments->name);
    return CTL_OK;
}

static int backup_key_write(enum wp_backup_key_kind kind, const char *path, const uint8_t *key)
{
    char line[WP_BACKUP_KEY_TEXT_SIZE], text[TEXT_SIZE];
    wp_backup_key_format(kind, key, line);
    mode_t mode = kind == WP_BACKUP_KEY_SECRET ? 0600 : 0644;
    int error = ctl_file_create(path, mode, line, strlen(line), text, sizeof text);
    sodium_memzero(line, sizeof line);
    return error ? ctl_fail(ctl_exit_of(error), "%s", text) : CTL_OK;
}

static int ctl_keygen_backup(const struct ctl_arguments *arguments)
{
    uint8_t public_key[WP_BACKUP_KEY_SIZE], secret_key[WP_BACKUP_KEY_SIZE];
    char public_path[4096];
    snprintf(public_path, sizeof public_path, "%s.pub", arguments->name);
    crypto_box_keypair(public_key, secret_key);
    int status = backup_key_write(WP_BACKUP_KEY_SECRET, arguments->name, secret_key);
    sodium_memzero(secret_key, sizeof secret_key);
    if (status) {
        return status;
    }
    status = backup_key_write(WP_BACKUP_KEY_PUBLIC, public_path, public_key);
    if (status) {
        unlink(arguments->name);
    } else if (arguments->json) {
        ctl_print_json_new(json_pack("{s:s, s:s}", "file", arguments->name, "public_file", public_path));
    } else {
        printf("Secret key: %s (keep it offline; a restore needs it)\n", arguments->name);
        printf("Public key: %s (for backup create --encrypt-to)\n", public_path);
    }
    return status;
}

const struct ctl_verb ctl_keygen_verbs[] = {
    {"keygen id", NULL, "generate a value for cluster.id", "wardpostctl keygen id", 0, .run = ctl_keygen_id},
    {"keygen cluster", "FILE", "generate the key that all routers of a cluster share",
        "wardpostctl keygen cluster /etc/wardpost/cluster.key", 0, .run = ctl_keygen_cluster},
    {"keygen curve", "FILE", "generate the key pair of a router or gateway and print the public key",
        "wardpostctl keygen curve /etc/wardpost/router.key", 0, .run = ctl_keygen_curve},
    {"keygen certificate", "FILE", "generate a node's key pair as the certificates FILE and FILE_secret",
        "wardpostctl keygen certificate router-4.cert", 0, .run = ctl_keygen_certificate},
    {"keygen push", "FILE", "generate the Web Push (VAPID) key that all gateways share",
        "wardpostctl keygen push /etc/wardpost/push.key", 0, .run = ctl_keygen_push},
    {"keygen backup", "FILE", "generate the key pair for encrypted backups as FILE and FILE.pub",
        "wardpostctl keygen backup backup.key", 0, .run = ctl_keygen_backup},
    {0},
};
