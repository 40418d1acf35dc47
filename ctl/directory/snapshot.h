/* The people and groups of the staff directory, read completely or not at all. */
#ifndef WP_CTL_DIRECTORY_SNAPSHOT_H
#define WP_CTL_DIRECTORY_SNAPSHOT_H

#include <jansson.h>

#include "base/input.h"
#include "ctl/directory/entry.h"
#include "node/config/directory.h"

/* All text is safe to print. */
struct ctl_snapshot {
    /* By directory key, {"dn", "user", "enabled", "changed_s"} and the profile fields that the directory
     * provides. "user" is in lower case, but may be empty or invalid. "call" and "text" are arrays with
     * the values of the ring attributes, if there are any. */
    json_t *people;
    /* By directory key, {"dn", "name", "members", "unresolved"}: the set of its members' keys, with those of
     * nested groups, and the set of the names that could not be resolved. It may have a "phone". */
    json_t *groups;
    char missing[CTL_ENTRY_TEXT_SIZE]; /* A group in people_filter that does not exist, if any. */
    int64_t filter_changed_s;          /* The last change to a group in people_filter. */
};

/* Reads the server at `url`. Returns an exit status, and prints what is wrong. Call ctl_snapshot_free after
 * any outcome. */
[[nodiscard]] int ctl_snapshot_read(const struct wp_directory_config *config, const char *url,
    const struct wp_input *password, struct ctl_snapshot *snapshot);
void ctl_snapshot_free(struct ctl_snapshot *snapshot);

#endif
