/* The check of the fallback alias in `cluster status`. */
#ifndef WP_CTL_CLUSTER_FALLBACK_H
#define WP_CTL_CLUSTER_FALLBACK_H

#include "ctl/access/access.h"

/* Adds the warning no-fallback to the cluster's `view` if the fallback's target cannot take a page. Status
 * must work during an outage, so this prints nothing, and gives up at the first request that fails. */
void ctl_fallback_check(struct ctl_access *access, json_t *view);

#endif
