/* Only what is missing is created, so the same folder can serve several bridges. */
#include "ctl/pki/bridge_secrets.h"

#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/json.h"
#include "ctl/io/file.h"
#include "node/config/bridge.h"
#include "proto/address.h"

void ctl_bridge_token_make(char ret_token[CTL_BRIDGE_TOKEN_SIZE])
{
    uint8_t random[CTL_BRIDGE_TOKEN_SIZE / 2];
    randombytes_buf(random, sizeof random);
    sodium_bin2hex(ret_token, CTL_BRIDGE_TOKEN_SIZE, random, sizeof random);
}

int ctl_bridge_secret_write(
    const char *path, const char *secret, json_t *written, char *ret_text, size_t text_size)
{
    char line[300];
    snprintf(line, sizeof line, "%s\n", secret);
    int error = ctl_file_create(path, 0600, line, strlen(line), ret_text, text_size);
    sodium_memzero(line, sizeof line);
    if (!error) {
        json_array_append_new(written, json_string(strrchr(path, '/') + 1));
    }
    return error;
}

static bool has_credentials(const char *dir, const char *sender, const char *device)
{
    char secret[PATH_MAX], certificate[PATH_MAX];
    snprintf(secret, sizeof secret, "%s/%s@%s.secret", dir, sender, device);
    snprintf(certificate, sizeof certificate, "%s/%s@%s.pem", dir, sender, device);
    return access(secret, F_OK) == 0 || access(certificate, F_OK) == 0;
}

[[nodiscard]] static int device_provide(struct wp_operator *op, const char *dir, const char *sender,
    const char *device, json_t *written, char *ret_text, size_t text_size)
{
    char path[PATH_MAX], route[128];
    if (has_credentials(dir, sender, device)) {
        return WP_OK;
    }
    snprintf(path, sizeof path, "%s/%s@%s.secret", dir, sender, device);
    snprintf(route, sizeof route, "/v1/users/%s/devices", sender);
    json_t *body = json_pack("{s:s}", "device", device), *answer = NULL;
    int error = wp_operator_call(op, "POST", route, body, &answer, ret_text, text_size);
    const char *secret = wp_json_string(answer, "secret");
    if (!error && !secret) {
        snprintf(ret_text, text_size, "the router's response contains no secret");
        error = WP_E_UNAVAILABLE;
    }
    if (!error) {
        error = ctl_bridge_secret_write(path, secret, written, ret_text, text_size);
    }
    if (error == WP_E_EXISTS && strstr(ret_text, "already has a device")) { /* Not every conflict is this. */
        size_t used = strlen(ret_text);
        snprintf(ret_text + used, text_size - used,
            "; if its secret is lost, run wardpostctl device remove %s/%s and try again", sender, device);
    }
    json_decref(body);
    json_decref(answer);
    return error;
}

int ctl_bridge_devices_provide(struct wp_operator *op, const char *dir, const char *sender,
    const char *bridge, bool is_ringer, json_t *written, char *ret_text, size_t text_size)
{
    char stat[WP_NAME_SIZE_MAX + sizeof WP_BRIDGE_STAT_SUFFIX];
    snprintf(stat, sizeof stat, "%s" WP_BRIDGE_STAT_SUFFIX, bridge);
    if (has_credentials(dir, sender, bridge) && (is_ringer || has_credentials(dir, sender, stat))) {
        return WP_OK;
    }
    json_t *body = json_pack("{s:s}", "user", sender);
    int error = wp_operator_call(op, "POST", "/v1/users", body, NULL, ret_text, text_size);
    json_decref(body);
    error = error && error != WP_E_EXISTS
                ? error
                : device_provide(op, dir, sender, bridge, written, ret_text, text_size);
    if (error || is_ringer) {
        return error;
    }
    return device_provide(op, dir, sender, stat, written, ret_text, text_size);
}
