/* What the verbs about bridges share. */
#ifndef WP_CTL_VERBS_BRIDGE_H
#define WP_CTL_VERBS_BRIDGE_H

#include "ctl/access/access.h"

/* The account that the policy ringer names, or "". Returns an exit status. */
[[nodiscard]] int ctl_bridge_ringer_get(struct ctl_access *cluster, char *ret_name, size_t name_size);

#endif
