/* Compares a bundle with the files in /etc/wardpost. */
#include "ctl/setup/changes.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/error.h"
#include "base/input.h"
#include "ctl/command.h"
#include "ctl/setup/paths.h"
#include "ctl/setup/preflight.h"

bool ctl_file_equals(const char *path, const char *content)
{
    struct wp_input file = {0}, wanted = {0};
    bool equal = wp_input_read(path, WP_INPUT_SIZE_MAX, &file) == WP_OK &&
                 wp_input_decode(content, strlen(content), &wanted) == WP_OK &&
                 strcmp(file.text, wanted.text) == 0;
    wp_input_free(&file);
    wp_input_free(&wanted);
    return equal;
}

/* Whether the file at `path` already has the last certificate of `chain`. */
static bool has_root_of(const char *path, const char *chain)
{
    const char *root = chain;
    for (const char *at = chain; (at = strstr(at, "-----BEGIN")); at++) {
        root = at;
    }
    struct wp_input file = {0};
    bool found = root[0] && wp_input_read(path, WP_INPUT_SIZE_MAX, &file) == WP_OK &&
                 memmem(file.text, file.size, root, strlen(root) - 1); /* Without the last line end. */
    wp_input_free(&file);
    return found;
}

const char *ctl_changes_find(const struct ctl_bundle *bundle, json_t *names)
{
    bool restart = false, reload = false;
    const char *name;
    json_t *content;
    json_object_foreach(bundle->files, name, content)
    {
        struct ctl_path path = ctl_path(CTL_ETC_DIR "/%s", name);
        enum ctl_file_kind kind = ctl_bundle_file_kind(bundle, name);
        if (ctl_file_equals(path.text, json_string_value(content))) {
            continue;
        }
        json_array_append_new(names, json_string(name));
        if (kind == CTL_FILE_RENEWABLE_KEY) {
            reload = true;
        } else if (strcmp(name, "gateway-ca.pem") == 0) {
            restart |= !has_root_of(path.text, json_string_value(content));
        } else if (kind != CTL_FILE_PUBLIC) { /* A new peer matters only if the configuration names it. */
            restart = true;
        }
    }
    if (!(restart || reload) || !ctl_server_running(bundle->role)) {
        return NULL;
    }
    return restart ? "restart" : "reload";
}

int ctl_changes_mark(const struct ctl_bundle *bundle, const char *requirement)
{
    if (!requirement) {
        return CTL_OK;
    }
    struct ctl_path path = ctl_path("/run/wardpost-%s/%s-required", bundle->role, requirement);
    if (mkdir(path.text, 0755) != 0 && errno != EEXIST && errno != ENOENT) {
        return ctl_fail(CTL_IO, "cannot create \"%s\": %s", path.text, strerror(errno));
    }
    return CTL_OK;
}
