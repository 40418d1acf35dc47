/* Why this file exists: see authority.h.
 *
 * Invariants
 * 1. A file with a secret is readable by its owner alone, from its first byte on; one that is not any more is
 * refused.
 * 2. issuer.key is replaced as a whole: at every moment there is one issuer whose certificate fits its key.
 */
#include "ctl/pki/authority.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/input.h"
#include "base/try.h"
#include "ctl/io/file.h"

#define PATH_SIZE (WP_PLAYGROUND_PATH_SIZE + 32)
#define ARENA_SIZE ((size_t)64 << 10)
#define FILE_SIZE_MAX 8192u
#define EXPIRY_NOTICE_MS (UINT64_C(90) * 24 * 3600 * 1000)

/* The number that 16 hex digits are. */
static int cluster_read(const char *text, uint64_t *ret_id, char *ret_text, size_t text_size)
{
    uint8_t bytes[8];
    size_t size = 0;
    if (strlen(text) != 16 || sodium_hex2bin(bytes, sizeof bytes, text, 16, NULL, &size, NULL) != 0 ||
        size != sizeof bytes) {
        snprintf(ret_text, text_size,
            "\"%.40s\" is not a valid cluster ID: expected 16 hex digits (cluster.id in router.yaml)", text);
        return WP_E_INVALID;
    }
    *ret_id = wp_get_u64be(bytes);
    return WP_OK;
}

/* -- files
 * ------------------------------------------------------------------------------------------------------- */

static int path_make(
    const char *dir, const char *name, char path[PATH_SIZE], char *ret_text, size_t text_size)
{
    if ((size_t)snprintf(path, PATH_SIZE, "%s/%s", dir, name) >= PATH_SIZE) {
        snprintf(ret_text, text_size, "the path \"%.60s...\" is too long", dir);
        return WP_E_IO;
    }
    return WP_OK;
}

/* Packs bytes as text; a new reference or NULL. */
static json_t *bytes_json(const void *data, size_t size)
{
    char text[2048];
    if (sodium_base64_ENCODED_LEN(size, sodium_base64_VARIANT_URLSAFE_NO_PADDING) > sizeof text) {
        return NULL;
    }
    sodium_bin2base64(text, sizeof text, data, size, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    json_t *value = json_string(text);
    sodium_memzero(text, sizeof text);
    return value;
}

/* The bytes of a member; 0 when it is none, or over `room_size`. */
static size_t bytes_read(const json_t *root, const char *key, void *room, size_t room_size)
{
    const json_t *value = json_object_get(root, key);
    size_t size = 0;
    if (!json_is_string(value) ||
        sodium_base642bin(room, room_size, json_string_value(value), json_string_length(value), NULL, &size,
            NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0) {
        return 0;
    }
    return size;
}

/* Takes `root`. `make` is ctl_file_create or ctl_file_write. */
static int json_save(const char *path, mode_t mode, json_t *root,
    int (*make)(const char *, mode_t, const void *, size_t, char *, size_t), char *ret_text, size_t text_size)
{
    char text[FILE_SIZE_MAX];
    size_t size = root ? json_dumpb(root, text, sizeof text - 1, JSON_INDENT(2)) : 0;
    json_decref(root);
    if (size == 0 || size >= sizeof text) {
        snprintf(ret_text, text_size, "cannot write \"%s\": out of memory", path);
        return WP_E_NOMEM;
    }
    text[size] = '\n';
    int error = make(path, mode, text, size + 1, ret_text, text_size);
    sodium_memzero(text, sizeof text);
    return error;
}

/* The JSON object in a file; one with a secret must be its owner's alone. */
static int json_read(const char *path, bool secret, json_t **ret_root, char *ret_text, size_t text_size)
{
    struct wp_input file;
    int error = wp_input_read(path, WP_INPUT_SIZE_MAX, &file);
    if (error) {
        snprintf(ret_text, text_size, "cannot read \"%s\": %s", path, strerror(errno));
        return error == WP_E_NOT_FOUND ? error : WP_E_IO;
    }
    if (secret && (file.mode & 077) != 0) {
        wp_input_free(&file);
        snprintf(
            ret_text, text_size, "\"%s\" is accessible to other users; run chmod 600 \"%s\"", path, path);
        return WP_E_CONFIG;
    }
    json_t *root = json_loadb(file.text, file.size, 0, NULL);
    wp_input_free(&file);
    if (!json_is_object(root)) {
        json_decref(root);
        snprintf(ret_text, text_size, "\"%s\" is corrupt; restore it from a backup", path);
        return WP_E_CONFIG;
    }
    *ret_root = root;
    return WP_OK;
}

/* A key pair whose halves fit each other. */
static bool sign_key_read(const json_t *root, struct wp_sign_key *ret_key)
{
    uint8_t public_key[WP_KEY_SIZE];
    if (bytes_read(root, "public", ret_key->public_key, WP_KEY_SIZE) != WP_KEY_SIZE ||
        bytes_read(root, "secret", ret_key->secret_key, WP_SIGN_SECRET_SIZE) != WP_SIGN_SECRET_SIZE) {
        return false;
    }
    crypto_sign_ed25519_sk_to_pk(public_key, ret_key->secret_key);
    return memcmp(public_key, ret_key->public_key, WP_KEY_SIZE) == 0;
}

/* -- making
 * ------------------------------------------------------------------------------------------------------ */

static int root_save(
    const char *dir, const char *cluster, const struct wp_sign_key *root, char *ret_text, size_t text_size)
{
    char path[PATH_SIZE];
    int error = path_make(dir, "root.key", path, ret_text, text_size);
    return error ? error
                 : json_save(path, 0600,
                       json_pack("{s:s, s:s, s:o, s:o}", "what",
                           "root key of Wardpost: keep it offline, in two places", "cluster", cluster,
                           "public", bytes_json(root->public_key, WP_KEY_SIZE), "secret",
                           bytes_json(root->secret_key, WP_SIGN_SECRET_SIZE)),
                       ctl_file_create, ret_text, text_size);
}

/* Makes an issuer, signs it and writes its file. */
static int issuer_save(const char *dir, const char *cluster, const struct wp_sign_key *root,
    int (*make)(const char *, mode_t, const void *, size_t, char *, size_t), char *ret_text, size_t text_size)
{
    char path[PATH_SIZE];
    uint64_t cluster_id;
    struct wp_sign_key issuer;
    struct wp_buffer certificate = WP_BUFFER_INIT;
    int error = path_make(dir, "issuer.key", path, ret_text, text_size);
    error = error ? error : cluster_read(cluster, &cluster_id, ret_text, text_size);
    if (error) {
        return error;
    }
    wp_sign_key_make(&issuer);
    error = wp_issuer_sign(root, cluster_id, issuer.public_key, wp_clock_wall_ms(), &certificate);
    if (error) {
        snprintf(ret_text, text_size, "cannot sign the issuer's key: %s", wp_error_text(error));
    } else {
        error = json_save(path, 0600,
            json_pack("{s:s, s:s, s:o, s:o, s:o, s:o}", "what",
                "issuer of Wardpost: whoever has it can enrol devices", "cluster", cluster, "root",
                bytes_json(root->public_key, WP_KEY_SIZE), "public",
                bytes_json(issuer.public_key, WP_KEY_SIZE), "secret",
                bytes_json(issuer.secret_key, WP_SIGN_SECRET_SIZE), "certificate",
                bytes_json(certificate.data, certificate.size)),
            make, ret_text, text_size);
    }
    wp_buffer_free(&certificate);
    sodium_memzero(&issuer, sizeof issuer);
    return error;
}

int ctl_authority_make(const char *dir, const char *cluster, char *ret_text, size_t text_size)
{
    struct wp_sign_key root;
    uint64_t cluster_id;
    int error = cluster_read(cluster, &cluster_id, ret_text, text_size);
    error = error ? error : ctl_folder_make(dir, ret_text, text_size);
    if (error) {
        return error;
    }
    wp_sign_key_make(&root);
    error = root_save(dir, cluster, &root, ret_text, text_size);
    error = error ? error : issuer_save(dir, cluster, &root, ctl_file_create, ret_text, text_size);
    sodium_memzero(&root, sizeof root);
    return error;
}

int ctl_authority_rotate(const char *dir, const char *root, char *ret_text, size_t text_size)
{
    struct ctl_authority old;
    struct wp_sign_key key;
    char ignored[256];
    json_t *file = NULL;
    int error = json_read(root, true, &file, ret_text, text_size);
    if (error) {
        return error;
    }
    const char *cluster = json_string_value(json_object_get(file, "cluster"));
    bool old_good = ctl_authority_load(dir, &old, ignored, sizeof ignored) == WP_OK;
    if (!cluster || !sign_key_read(file, &key)) {
        snprintf(ret_text, text_size, "\"%s\" does not contain a valid root key", root);
        error = WP_E_CONFIG;
    } else if (old_good && (memcmp(key.public_key, old.root_key, WP_KEY_SIZE) != 0 ||
                               strcmp(cluster, old.cluster) != 0)) {
        snprintf(ret_text, text_size,
            "the root key in \"%s\" does not belong to the certificate authority in \"%s\"", root, dir);
        error = WP_E_DENIED;
    } else {
        error = issuer_save(dir, cluster, &key, ctl_file_write, ret_text, text_size);
    }
    sodium_memzero(&key, sizeof key);
    if (old_good) {
        ctl_authority_fini(&old);
    }
    json_decref(file);
    return error;
}

/* -- reading
 * ----------------------------------------------------------------------------------------------------- */

/* What the certificate says, once it is known to be signed by the root for this key and cluster. */
static bool certificate_read(struct ctl_authority *authority)
{
    struct wp_arena arena;
    Wp__Signed *certificate = NULL;
    Wp__IssuerCertificate *body = NULL;
    wp_arena_init(&arena, ARENA_SIZE);
    bool good =
        wp_schema_decode(&wp__signed__descriptor,
            wp_slice(authority->certificate.data, authority->certificate.size), &arena,
            (ProtobufCMessage **)&certificate) == WP_OK &&
        wp_issuer_check(certificate, authority->root_key, authority->cluster_id, &arena, &body) == WP_OK &&
        memcmp(body->key.data, authority->issuer.public_key, WP_KEY_SIZE) == 0;
    if (good) {
        authority->created_ms = body->created_ms;
        authority->expires_ms = body->expires_ms;
    }
    wp_arena_fini(&arena);
    return good;
}

int ctl_authority_load(const char *dir, struct ctl_authority *ret_authority, char *ret_text, size_t text_size)
{
    char path[PATH_SIZE];
    uint8_t certificate[1024];
    json_t *root = NULL;
    struct ctl_authority authority = {0};
    int error = path_make(dir, "issuer.key", path, ret_text, text_size);
    error = error ? error : json_read(path, true, &root, ret_text, text_size);
    if (error == WP_E_NOT_FOUND) {
        snprintf(ret_text, text_size,
            "no certificate authority in \"%s\"; specify its directory with --ca DIR (run wardpostctl ca "
            "init only if the cluster never had one)",
            dir);
    }
    if (error) {
        return error;
    }
    const char *cluster = json_string_value(json_object_get(root, "cluster"));
    size_t size = bytes_read(root, "certificate", certificate, sizeof certificate);
    bool good = cluster && cluster_read(cluster, &authority.cluster_id, ret_text, text_size) == WP_OK &&
                size > 0 && bytes_read(root, "root", authority.root_key, WP_KEY_SIZE) == WP_KEY_SIZE &&
                sign_key_read(root, &authority.issuer);
    if (good) {
        memcpy(authority.cluster, cluster, sizeof authority.cluster);
        error = wp_buffer_append(&authority.certificate, certificate, size);
        good = !error && certificate_read(&authority);
    }
    json_decref(root);
    if (!good) {
        snprintf(ret_text, text_size,
            "\"%s\" is corrupt; restore it from a backup, or create a new issuer with wardpostctl ca rotate "
            "--root FILE",
            path);
        ctl_authority_fini(&authority);
        return error ? error : WP_E_CONFIG;
    }
    *ret_authority = authority;
    sodium_memzero(&authority, sizeof authority);
    return WP_OK;
}

void ctl_authority_fini(struct ctl_authority *authority)
{
    wp_buffer_free(&authority->certificate);
    sodium_memzero(authority, sizeof *authority);
}

int ctl_authority_history_key(const char *dir, bool create, uint8_t ret_key[32], char *ret_text, size_t text_size)
{
    char path[PATH_SIZE];
    WP_TRY(path_make(dir, "history.key", path, ret_text, text_size));
    if (create) {
        randombytes_buf(ret_key, 32);
        return json_save(
            path, 0600, json_pack("{s:o}", "secret", bytes_json(ret_key, 32)), ctl_file_create, ret_text, text_size);
    }
    json_t *root;
    WP_TRY(json_read(path, true, &root, ret_text, text_size));
    size_t size = bytes_read(root, "secret", ret_key, 32);
    json_decref(root);
    if (size != 32) {
        snprintf(ret_text, text_size, "\"%s\" is corrupt; restore it from a backup", path);
        return WP_E_CONFIG;
    }
    return WP_OK;
}

void ctl_authority_expiry_warn(const char *dir, uint64_t wall_ms, json_t *warnings)
{
    char problem[256], day[16];
    struct ctl_authority authority;
    if (ctl_authority_load(dir, &authority, problem, sizeof problem) != WP_OK) {
        return;
    }
    if (authority.expires_ms < wall_ms + EXPIRY_NOTICE_MS) {
        struct tm parts;
        time_t expires_s = (time_t)(authority.expires_ms / 1000);
        strftime(day, sizeof day, "%Y-%m-%d", gmtime_r(&expires_s, &parts));
        json_t *text = json_sprintf("no device can be enrolled from %s, the issuer's expiry date; "
                                    "run wardpostctl ca rotate --root FILE",
            day);
        json_array_append_new(warnings, json_pack("{s:s, s:o}", "warning", "issuer-expiring", "text", text));
    }
    ctl_authority_fini(&authority);
}

bool ctl_authority_root_here(const char *dir)
{
    char path[PATH_SIZE], ignored[128];
    return path_make(dir, "root.key", path, ignored, sizeof ignored) == WP_OK && access(path, F_OK) == 0;
}
