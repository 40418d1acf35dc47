/* A site's own settings: the files in the directory `settings` beside the inventory. ROLE.yaml applies to
 * every machine of that role, and then NAME.yaml to one machine. */
#ifndef WP_CTL_SETUP_SETTINGS_H
#define WP_CTL_SETUP_SETTINGS_H

#include <jansson.h>

#include "node/config/inventory.h"
#include "node/config/partial.h"

/* Whether a key says which node this is or who its peers are. Only the inventory sets such a key, because a
 * recovery must be able to change it. */
bool ctl_key_from_inventory(const struct wp_config_row *row);

/* Finds the files in `dir`, which need not exist, and warns of those that apply to no machine. Returns an
 * exit status. With CTL_OK, `ret_files` is a new object {ROLE or NAME: PATH}, and every file in it is valid.
 * `routers` is the number of initial routers. */
[[nodiscard]] int ctl_site_settings_find(
    const char *dir, const struct wp_inventory *inventory, unsigned routers, json_t **ret_files);

/* Replaces `*config`, the generated configuration of a machine, if any file applies to it. Returns an exit
 * status. */
[[nodiscard]] int ctl_site_settings_apply(
    const json_t *files, const struct wp_inventory_machine *machine, char **config);

#endif
