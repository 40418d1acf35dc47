/* `bridge secrets`. It creates only what is missing, so it can be run again for another bridge. */
#include "ctl/verbs/bridge.h"

#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/json.h"
#include "ctl/access.h"
#include "ctl/file.h"
#include "ctl/goal.h"
#include "node/config/bridge.h"

void ctl_bridge_token_make(char ret_token[CTL_BRIDGE_TOKEN_SIZE])
{
    uint8_t random[CTL_BRIDGE_TOKEN_SIZE / 2];
    randombytes_buf(random, sizeof random);
    sodium_bin2hex(ret_token, CTL_BRIDGE_TOKEN_SIZE, random, sizeof random);
}

static int secret_write(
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

static int device_provide(struct wp_operator *op, const char *dir, const char *sender, const char *device,
    json_t *written, char *ret_text, size_t text_size)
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
    error = error ? error : secret_write(path, secret, written, ret_text, text_size);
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

int ctl_bridge_ringer_get(struct ctl_access *cluster, char *ret_name, size_t name_size)
{
    json_t *answer = NULL;
    int status = ctl_call(cluster, "GET", "/v1/policies", NULL, &answer);
    const char *name = ctl_policy_of(answer, "ringer");
    if (strcmp(name, "none") == 0) {
        name = "";
    }
    snprintf(ret_name, name_size, "%s", name);
    json_decref(answer);
    return status;
}

static int files_provide(
    const struct ctl_arguments *arguments, struct ctl_access *cluster, bool is_ringer, json_t *written)
{
    char path[PATH_MAX], token[CTL_BRIDGE_TOKEN_SIZE];
    int error = WP_OK;
    for (unsigned i = 1; i < arguments->word_count && !error; i++) {
        error = ctl_bridge_devices_provide(cluster->op, ".", arguments->name, arguments->all_words[i],
            is_ringer, written, cluster->text, sizeof cluster->text);
    }
    snprintf(path, sizeof path, "./%s.token", arguments->name);
    if (!error && !is_ringer && access(path, F_OK) != 0) {
        ctl_bridge_token_make(token);
        error = secret_write(path, token, written, cluster->text, sizeof cluster->text);
    }
    return error ? ctl_fail(ctl_exit_of(error), "%s", cluster->text) : CTL_OK;
}

static int bridge_secrets(const struct ctl_arguments *arguments)
{
    int status = ctl_user_check(arguments->name);
    for (unsigned i = 1; i < arguments->word_count && !status; i++) {
        const char *name = arguments->all_words[i];
        if (!wp_address_valid(name) || strlen(name) + strlen(WP_BRIDGE_STAT_SUFFIX) > WP_NAME_SIZE_MAX) {
            status = ctl_fail(
                CTL_USAGE, "\"%s\" is not a valid bridge name: use up to 59 of a-z, 0-9 and . _ -", name);
        }
    }
    if (!status && access(".", W_OK) != 0) {
        status = ctl_fail(CTL_IO, "the current directory is not writable");
    }
    struct ctl_access *cluster;
    status = status ? status : ctl_access_open(arguments, &cluster);
    if (status) {
        return status;
    }
    json_t *written = json_array();
    char ringer[WP_NAME_SIZE_MAX + 1];
    status = ctl_bridge_ringer_get(cluster, ringer, sizeof ringer);
    bool is_ringer = strcmp(ringer, arguments->name) == 0;
    if (!status) {
        status = files_provide(arguments, cluster, is_ringer, written);
    }
    for (size_t i = 0; !arguments->json && i < json_array_size(written); i++) {
        printf("wrote %s\n", json_string_value(json_array_get(written, i)));
    }
    if (!status && arguments->json) {
        ctl_print_json_new(json_pack("{s:s, s:O}", "sender", arguments->name, "files", written));
    } else if (!status && is_ringer) {
        puts("Copy each bridge's secret to its /etc/wardpost/bridge.");
    } else if (!status) {
        printf("Copy %s.token and each bridge's secrets to its /etc/wardpost/bridge, and give the token to "
               "the sender.\n",
            arguments->name);
    }
    json_decref(written);
    ctl_access_close(&cluster);
    return status;
}

const struct ctl_verb ctl_bridge_verbs[] = {
    {"bridge secrets", "SENDER BRIDGE...",
        "add a sending system, and write its token and the bridges' secrets to the current directory",
        "wardpostctl bridge secrets lab bridge-1 bridge-2", FOR_CLUSTER, .run = bridge_secrets},
    {0},
};
