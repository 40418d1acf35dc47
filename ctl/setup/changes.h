/* What installing a bundle changes, and what the running server then requires.
 *
 * The requirement is recorded as an empty directory, restart-required or reload-required, in the server's
 * runtime directory. systemd empties that when the server stops, and whoever reloads removes the marker. */
#ifndef WP_CTL_SETUP_CHANGES_H
#define WP_CTL_SETUP_CHANGES_H

#include "ctl/setup/bundle.h"

/* Ignores differences in encoding and line ends. */
bool ctl_file_equals(const char *path, const char *content);

/* Appends the files that differ from the installed ones to `names`. Returns "restart" or "reload", or NULL if
 * the server needs neither or is not running. */
const char *ctl_changes_find(const struct ctl_bundle *bundle, json_t *names);

/* Records a result of ctl_changes_find. Returns an exit status. */
[[nodiscard]] int ctl_changes_mark(const struct ctl_bundle *bundle, const char *requirement);

#endif
