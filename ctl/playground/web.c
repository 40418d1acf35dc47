/* The web app in a playground. Configuration files name the link DIR/web, so they stay valid when the app
 * moves. */
#include "ctl/playground/web.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/input.h"
#include "ctl/playground/ports.h"
#include "ctl/playground/settings.h"

static bool app_resolve(const char *folder, char ret_path[PATH_MAX])
{
    char index[PATH_MAX + sizeof "/index.html"];
    snprintf(index, sizeof index, "%s/index.html", folder);
    return access(index, R_OK) == 0 && realpath(folder, ret_path);
}

static bool app_find_beside_program(char ret_path[PATH_MAX])
{
    static const char *const places[] = {"../share/wardpost/web", "../../web"};
    char folder[PATH_MAX];
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        wp_playground_program(places[i], folder, sizeof folder);
        if (folder[0] == '/' && app_resolve(folder, ret_path)) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int link_point(
    const struct wp_playground *playground, const char *app, char *ret_text, size_t text_size)
{
    char link[WP_PLAYGROUND_PATH_SIZE + 16], fresh[WP_PLAYGROUND_PATH_SIZE + 16], target[PATH_MAX];
    snprintf(link, sizeof link, "%s/web", playground->dir);
    snprintf(fresh, sizeof fresh, "%s/web.new", playground->dir);
    if (realpath(link, target) && strcmp(target, app) == 0) {
        return WP_OK;
    }
    unlink(fresh);
    if (symlink(app, fresh) != 0 || rename(fresh, link) != 0) {
        snprintf(ret_text, text_size, "cannot create the link \"%s\": %s", link, strerror(errno));
        return WP_E_IO;
    }
    return WP_OK;
}

[[nodiscard]] static int gateway_provide(struct wp_playground *playground, struct wp_playground_node *node,
    unsigned port_base, char *ret_text, size_t text_size)
{
    char path[WP_PLAYGROUND_PATH_SIZE];
    struct wp_input settings;
    /* A file that cannot be read is left for the gateway to report. */
    if (wp_playground_path(playground, node, ctl_settings_name(node), path, sizeof path) != WP_OK ||
        wp_input_read(path, WP_INPUT_SIZE_MAX, &settings) != WP_OK) {
        return WP_OK;
    }
    int error = WP_OK;
    if (strncmp(settings.text, "web:", strlen("web:")) != 0 && !strstr(settings.text, "\nweb:")) {
        error = ctl_ports_pick_web(playground, node, port_base, ret_text, text_size);
        error = error ? error : wp_playground_save(playground, ret_text, text_size);
        error = error ? error : ctl_settings_add_web(playground, node, settings.text, ret_text, text_size);
    }
    wp_input_free(&settings);
    return error;
}

int ctl_playground_web_provide(
    struct wp_playground *playground, unsigned port_base, char *ret_text, size_t text_size)
{
    char app[PATH_MAX];
    const char *named = getenv("WARDPOST_WEB");
    if (named ? !named[0] : !app_find_beside_program(app)) {
        return WP_OK;
    }
    if (named && !app_resolve(named, app)) {
        snprintf(ret_text, text_size, "WARDPOST_WEB is \"%s\", which contains no readable index.html", named);
        return WP_E_NOT_FOUND;
    }
    int error = link_point(playground, app, ret_text, text_size);
    for (unsigned i = 0; i < playground->node_count && !error; i++) {
        struct wp_playground_node *node = &playground->nodes[i];
        if (node->kind == WP_PLAYGROUND_GATEWAY && !wp_playground_process_alive(&node->process)) {
            error = gateway_provide(playground, node, port_base, ret_text, text_size);
        }
    }
    return error;
}
