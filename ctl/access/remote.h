/* The routers that wardpostctl reaches over ssh. Each function returns an exit status, and prints errors. */
#ifndef WP_CTL_ACCESS_REMOTE_H
#define WP_CTL_ACCESS_REMOTE_H

#include "ctl/command.h"

/* Makes `arguments->socket` stand for the routers of --ssh. */
int ctl_remote_from_option(struct ctl_arguments *arguments);

/* Likewise for the routers of the inventory in the working directory, if there is one. */
int ctl_remote_from_inventory(struct ctl_arguments *arguments);

/* Warns if the working directory has an inventory's routers, over which `playground` takes precedence. */
void ctl_remote_warn_unused(const char *playground);

/* Asks each router of `list`, or only `node` unless that is NULL, for its own status. No router stands in for
 * another. The result is that of ctl_call_all. */
int ctl_remote_statuses(const char *list, const char *node, json_t **ret_all);

#endif
