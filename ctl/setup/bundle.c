/* Reads and writes bundles. Root installs them, so only known file names are accepted. */
#include "ctl/setup/bundle.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/input_json.h"
#include "ctl/command.h"
#include "ctl/io/file.h"
#include "node/config/config.h"

#define VERSION 1
#define MEMBERS "{s:i, s:s, s:s, s:s, s:i, s:s, s:I, s:o}"

static const struct {
    const char *name, *role;
    enum ctl_file_kind kind;
} role_files[] = {
    {"router.yaml", "router", CTL_FILE_CONFIG},
    {"router.key", "router", CTL_FILE_PERMANENT_KEY},
    {"cluster.key", "router", CTL_FILE_PERMANENT_KEY},
    {"gateway.yaml", "gateway", CTL_FILE_CONFIG},
    {"gateway.key", "gateway", CTL_FILE_PERMANENT_KEY},
    {"gateway-tls.key", "gateway", CTL_FILE_RENEWABLE_KEY},
    {"gateway-tls.pem", "gateway", CTL_FILE_RENEWABLE_KEY}, /* Some CAs put the key in the chain's file. */
    {"bridge.yaml", "bridge", CTL_FILE_CONFIG},
    {"gateway-ca.pem", "bridge", CTL_FILE_PUBLIC},
};

enum ctl_file_kind ctl_bundle_file_kind(const struct ctl_bundle *bundle, const char *name)
{
    for (size_t i = 0; i < sizeof role_files / sizeof role_files[0]; i++) {
        if (strcmp(role_files[i].role, bundle->role) == 0 && strcmp(role_files[i].name, name) == 0) {
            return role_files[i].kind;
        }
    }
    if (strcmp(bundle->role, "gateway") == 0 && strcmp(name, "push.key") == 0) { /* It is optional. */
        return CTL_FILE_PERMANENT_KEY;
    }
    return fnmatch("peers/*.cert", name, FNM_PATHNAME) == 0 ? CTL_FILE_PUBLIC : CTL_FILE_UNKNOWN;
}

static bool files_valid(const struct ctl_bundle *bundle)
{
    const char *name;
    json_t *content;
    json_object_foreach(bundle->files, name, content)
    {
        if (!json_is_string(content) || ctl_bundle_file_kind(bundle, name) == CTL_FILE_UNKNOWN) {
            return false;
        }
    }
    for (size_t i = 0; i < sizeof role_files / sizeof role_files[0]; i++) {
        if (strcmp(role_files[i].role, bundle->role) == 0 &&
            !json_object_get(bundle->files, role_files[i].name)) {
            return false;
        }
    }
    return true;
}

int ctl_bundle_load(const char *path, struct ctl_bundle *ret_bundle)
{
    if (access(path, R_OK) != 0) {
        return ctl_fail(
            errno == ENOENT ? CTL_NOT_FOUND : CTL_IO, "cannot read \"%s\": %s", path, strerror(errno));
    }
    int version = 0;
    struct ctl_bundle bundle = {.root = wp_input_json(path, WP_INPUT_SIZE_MAX, NULL)};
    bool complete =
        json_unpack(bundle.root, MEMBERS, "wardpost_bundle", &version, "name", &bundle.name, "role",
            &bundle.role, "address", &bundle.address, "reactors", &bundle.reactors, "public_key",
            &bundle.public_key, "created_ms", &bundle.created_ms, "files", &bundle.files) == 0;
    bundle.router = complete && strcmp(bundle.role, "router") == 0;
    if (complete && version == VERSION &&
        (bundle.router || strcmp(bundle.role, "gateway") == 0 || strcmp(bundle.role, "bridge") == 0) &&
        wp_address_valid(bundle.name) && wp_config_host_valid(bundle.address) && files_valid(&bundle)) {
        *ret_bundle = bundle;
        return CTL_OK;
    }
    json_decref(bundle.root);
    return ctl_fail(CTL_REFUSED, "\"%s\" %s", path,
        version > VERSION ? "needs a newer wardpostctl"
                          : "is damaged or is not a bundle from wardpostctl cluster init");
}

int ctl_bundle_save(const char *path, const struct ctl_bundle *bundle)
{
    char text[1024] = "out of memory";
    json_t *root = json_pack(MEMBERS, "wardpost_bundle", VERSION, "name", bundle->name, "role", bundle->role,
        "address", bundle->address, "reactors", bundle->reactors, "public_key", bundle->public_key,
        "created_ms", bundle->created_ms, "files", json_incref(bundle->files));
    char *content = json_dumps(root, JSON_INDENT(2));
    int error =
        content ? ctl_file_write(path, 0600, content, strlen(content), text, sizeof text) : WP_E_NOMEM;
    free(content);
    json_decref(root);
    return error ? ctl_fail(ctl_exit_of(error), "%s", text) : CTL_OK;
}
