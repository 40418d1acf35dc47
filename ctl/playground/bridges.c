/* A bridge enters playground.json only after its files are written, so an interrupted command can be
 * repeated. */
#include "ctl/playground/bridges.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "ctl/cluster/goal.h"
#include "ctl/io/file.h"
#include "ctl/pki/bridge_secrets.h"
#include "ctl/pki/certificate.h"
#include "ctl/playground/ports.h"
#include "ctl/playground/settings.h"
#include "node/config/bridge.h"

#define PATH_SIZE (WP_PLAYGROUND_PATH_SIZE + 64u)

[[nodiscard]] static int token_provide(struct wp_playground *playground, char *ret_text, size_t text_size)
{
    char folder[PATH_SIZE], path[PATH_SIZE];
    if (playground->bridge_token[0]) {
        return WP_OK;
    }
    snprintf(folder, sizeof folder, "%s/" CTL_BRIDGE_CREDENTIALS, playground->dir);
    snprintf(path, sizeof path, "%s/" CTL_BRIDGE_CREDENTIALS "/" CTL_BRIDGE_SENDER ".token", playground->dir);
    ctl_bridge_token_make(playground->bridge_token);
    int error = ctl_folder_make(folder, ret_text, text_size);
    return error ? error
                 : ctl_file_write(path, 0600, playground->bridge_token, strlen(playground->bridge_token),
                       ret_text, text_size);
}

/* For commands in the manual, which cannot know the port. */
[[nodiscard]] static int url_write(
    const struct wp_playground_node *node, const char *folder, char *ret_text, size_t text_size)
{
    char path[PATH_SIZE + 8], url[48];
    snprintf(path, sizeof path, "%s/url", folder);
    snprintf(url, sizeof url, "http://127.0.0.1:%u\n", (unsigned)node->ports[WP_PLAYGROUND_HTTP]);
    return ctl_file_write(path, 0644, url, strlen(url), ret_text, text_size);
}

[[nodiscard]] static int bridge_add(
    struct wp_playground *playground, unsigned number, unsigned port_base, char *ret_text, size_t text_size)
{
    char folder[PATH_SIZE];
    WP_ASSERT(playground->node_count < WP_PLAYGROUND_NODES_MAX);
    unsigned index = playground->node_count++;
    struct wp_playground_node *node = &playground->nodes[index];
    *node = (struct wp_playground_node){.kind = WP_PLAYGROUND_BRIDGE};
    snprintf(node->id, sizeof node->id, "bridge-%u", number);
    snprintf(folder, sizeof folder, "%s/bridge-%u", playground->dir, number);
    int error = ctl_ports_pick_bridge(playground, node, number, port_base, ret_text, text_size);
    error = error ? error : token_provide(playground, ret_text, text_size);
    error = error ? error : ctl_folder_make(folder, ret_text, text_size);
    error = error ? error : ctl_certificate_make(playground->dir, folder, node->id, ret_text, text_size);
    error = error ? error : url_write(node, folder, ret_text, text_size);
    error = error ? error : ctl_settings_write(playground, index, NULL, ret_text, text_size);
    return error ? error : wp_playground_save(playground, ret_text, text_size);
}

int ctl_playground_bridges_add(
    struct wp_playground *playground, unsigned count, unsigned port_base, char *ret_text, size_t text_size)
{
    unsigned present = 0;
    for (unsigned i = 0; i < playground->node_count; i++) {
        present += playground->nodes[i].kind == WP_PLAYGROUND_BRIDGE;
    }
    int error = WP_OK;
    while (present < count && !error) {
        error = bridge_add(playground, ++present, port_base, ret_text, text_size);
    }
    return error;
}

/* The policy is set only with a new bridge, so a later change by the operator stays. */
[[nodiscard]] static int ringer_admit(
    struct wp_operator *op, const struct wp_bridge_config *config, char *ret_text, size_t text_size)
{
    json_t *written = json_array(), *body = json_pack("{s:s}", "value", config->ring.account);
    int error = ctl_bridge_devices_provide(
        op, config->credentials, config->ring.account, config->node, true, written, ret_text, text_size);
    if (!error && json_array_size(written) > 0) {
        error = wp_operator_call(op, "POST", "/v1/policies/ringer", body, NULL, ret_text, text_size);
    }
    json_decref(body);
    json_decref(written);
    return error;
}

bool ctl_playground_bridge_is_unknown(struct wp_operator *op, const struct wp_playground_node *node)
{
    char text[256];
    json_t *answer = NULL, *name = json_string(node->id);
    int error = wp_operator_call(
        op, "GET", "/v1/users/" CTL_BRIDGE_SENDER "/devices", NULL, &answer, text, sizeof text);
    bool has_device = ctl_row_of(json_object_get(answer, "devices"), "device", name) != NULL;
    json_decref(answer);
    json_decref(name);
    return error == WP_E_NOT_FOUND || (!error && !has_device);
}

int ctl_playground_bridge_admit(const struct wp_playground *playground, struct wp_operator *op,
    const struct wp_playground_node *node, char *ret_text, size_t text_size)
{
    char folder[PATH_SIZE];
    snprintf(folder, sizeof folder, "%s/" CTL_BRIDGE_CREDENTIALS, playground->dir);
    WP_TRY(ctl_bridge_devices_provide(
        op, folder, CTL_BRIDGE_SENDER, node->id, false, NULL, ret_text, text_size));
    char path[PATH_SIZE];
    struct wp_bridge_config *config = NULL;
    WP_TRY(wp_playground_path(playground, node, ctl_settings_name(node), path, sizeof path));
    WP_TRY(wp_bridge_config_load(path, &config, ret_text, text_size));
    int error = WP_OK;
    if (wp_ring_config_enabled(&config->ring)) {
        error = ringer_admit(op, config, ret_text, text_size);
    }
    wp_bridge_config_free(&config);
    return error;
}
