/* `bridge secrets`. It creates only what is missing, so it can be run again for another bridge. */
#include "ctl/verbs/bridge.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "ctl/access/access.h"
#include "ctl/cluster/goal.h"
#include "ctl/pki/bridge_secrets.h"
#include "node/config/bridge.h"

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

[[nodiscard]] static int files_provide(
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
        error = ctl_bridge_secret_write(path, token, written, cluster->text, sizeof cluster->text);
    }
    return error ? ctl_fail(ctl_exit_of(error), "%s", cluster->text) : CTL_OK;
}

[[nodiscard]] static int bridge_secrets(const struct ctl_arguments *arguments)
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
