/* A bundle: one JSON file with everything that one router, gateway or bridge needs, including its secret
 * keys.
 *
 *     {"wardpost_bundle": 1, "name", "role", "address", "reactors", "public_key", "created_ms",
 *      "files": {PATH BELOW /etc/wardpost: TEXT, ...}}
 *
 * These functions return an exit status, and print what is wrong. */
#ifndef WP_CTL_SETUP_BUNDLE_H
#define WP_CTL_SETUP_BUNDLE_H

#include <jansson.h>

struct ctl_bundle {
    json_t *root; /* Owns the other members of a loaded bundle. Release it with json_decref. */
    json_t *files;
    const char *name, *role, *address, *public_key;
    json_int_t created_ms;
    int reactors;
    bool router;
};

/* How a file is installed. */
enum ctl_file_kind {
    CTL_FILE_UNKNOWN,
    CTL_FILE_CONFIG, /* Local edits are kept. */
    CTL_FILE_PUBLIC,
    CTL_FILE_PERMANENT_KEY, /* Never replaced. */
    CTL_FILE_RENEWABLE_KEY,
};

enum ctl_file_kind ctl_bundle_file_kind(const struct ctl_bundle *bundle, const char *name);

/* A loaded bundle has every file of its role, and none of an unknown kind. */
[[nodiscard]] int ctl_bundle_load(const char *path, struct ctl_bundle *ret_bundle);
[[nodiscard]] int ctl_bundle_save(const char *path, const struct ctl_bundle *bundle);

#endif
