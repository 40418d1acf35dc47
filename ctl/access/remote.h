/* The routers that wardpostctl reaches over ssh. Each function returns an exit status, and prints errors. */
#ifndef WP_CTL_ACCESS_REMOTE_H
#define WP_CTL_ACCESS_REMOTE_H

#include "ctl/command.h"

/* Makes `arguments->socket` stand for the routers of --ssh. */
[[nodiscard]] int ctl_remote_from_option(struct ctl_arguments *arguments);

/* Likewise for the cluster that ctl/api/discovery.h finds, unless that is the playground. */
[[nodiscard]] int ctl_remote_discover(struct ctl_arguments *arguments, bool remote);

/* Asks each router of `list`, or only `node` unless that is NULL, for its own status. No router stands in for
 * another. The result is that of ctl_call_all. */
[[nodiscard]] int ctl_remote_statuses(const char *list, const char *node, json_t **ret_all);

#endif
