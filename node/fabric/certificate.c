/* Reads CZMQ certificates with CZMQ's ZPL parser. zcert_load is not used: it prefers FILE_secret to the named
 * file, and cannot take text that base/input.h has decoded. */
#include "node/fabric/certificate.h"

#include <czmq.h>

#include "base/error.h"

#define FILE_SIZE_MAX 16384u
#define LINE_SIZE_MAX 1000u /* CZMQ's parser handles lines of at most 1,024 bytes. */

static bool lines_fit(const char *text)
{
    while (*text) {
        size_t size = strcspn(text, "\n");
        if (size > LINE_SIZE_MAX) {
            return false;
        }
        text += size + (text[size] != '\0');
    }
    return true;
}

/* Moves a key out of the tree. A missing or invalid one becomes empty. */
static void key_take(zconfig_t *root, const char *path, char ret_key[WP_KEY_TEXT_SIZE])
{
    uint8_t raw[32];
    char *value = zconfig_get(root, path, NULL);
    ret_key[0] = '\0';
    if (value && strlen(value) == WP_KEY_TEXT_SIZE - 1 && zmq_z85_decode(raw, value)) {
        memcpy(ret_key, value, WP_KEY_TEXT_SIZE);
        explicit_bzero(value, WP_KEY_TEXT_SIZE);
    }
    explicit_bzero(raw, sizeof raw);
}

bool wp_zcert_parse(const struct wp_input *file, struct wp_keypair *ret_keys)
{
    bool plausible = file->size <= FILE_SIZE_MAX && strstr(file->text, "public-key") && lines_fit(file->text);
    zconfig_t *root = plausible ? zconfig_str_load(file->text) : NULL;
    if (!root) {
        return false;
    }
    key_take(root, "/curve/public-key", ret_keys->public_text);
    key_take(root, "/curve/secret-key", ret_keys->secret_text);
    zconfig_destroy(&root);
    return ret_keys->public_text[0] != '\0';
}

int wp_zcert_load_public(const char *path, char ret_key[WP_KEY_TEXT_SIZE], char *ret_text, size_t text_size)
{
    struct stat info;
    struct wp_input file = {0};
    struct wp_keypair keys;
    const char *problem = NULL;
    if (stat(path, &info) == 0 && !S_ISREG(info.st_mode)) {
        problem = "it is not a regular file";
    } else if (wp_input_read(path, FILE_SIZE_MAX, &file) != WP_OK) {
        problem = strerror(errno);
    } else if (!wp_zcert_parse(&file, &keys)) {
        problem = "it is not a CURVE certificate";
    } else if (keys.secret_text[0]) {
        problem = "it contains a secret key; use the public certificate";
    } else {
        memcpy(ret_key, keys.public_text, WP_KEY_TEXT_SIZE);
    }
    wp_input_free(&file);
    explicit_bzero(&keys, sizeof keys);
    if (problem) {
        snprintf(ret_text, text_size, "cannot use the certificate \"%s\": %s", path, problem);
    }
    return problem ? WP_E_CONFIG : WP_OK;
}
