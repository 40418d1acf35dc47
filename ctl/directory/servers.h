/* Reads the staff directory from the replicas that `url` names. */
#ifndef WP_CTL_DIRECTORY_SERVERS_H
#define WP_CTL_DIRECTORY_SERVERS_H

#include "ctl/directory/plan.h"

/* Sets the plan's snapshot to the first complete answer. If a leaver is enabled in it, the servers after that
 * one are asked too, which sets `unconfirmed` and `outdated`. Returns an exit status. */
[[nodiscard]] int ctl_servers_read(const struct wp_directory_config *config, struct ctl_plan *plan);

#endif
