/* Finds the cluster for a command that names none. wardpostctl and wardpost-bench both try, in this order:
 *
 *   1. the playground, so that a command meant for one never reaches a real cluster;
 *   2. this machine's router, which its configuration file identifies even while it is stopped;
 *   3. the routers of the inventory in the working directory, over ssh.
 *
 * Only files are read; nothing is contacted. */
#ifndef WP_CTL_API_DISCOVERY_H
#define WP_CTL_API_DISCOVERY_H

#include "ctl/api/ssh_hosts.h"

struct wp_discovery {
    /* For wp_operator_create_at. Empty if the playground was chosen, or nothing was found. */
    char socket[sizeof(struct wp_ssh_hosts)];
    bool inventory_unused; /* The playground took precedence over an inventory. */
    char problem[256];
};

/* `playground` is a directory, or NULL to skip step 1. Step 3 needs `remote`. Returns WP_OK, or WP_E_CONFIG
 * with a sentence in `problem` if the inventory's routers cannot be read. */
[[nodiscard]] int wp_discovery_run(struct wp_discovery *discovery, const char *playground, bool remote);

#endif
