/* The cluster's aliases, for other verbs. */
#ifndef WP_CTL_VERBS_ALIAS_H
#define WP_CTL_VERBS_ALIAS_H

#include "ctl/access/access.h"

/* Reads all aliases into a new object, by their canonical form. CTL_OK, or an exit status after printing the
 * reason; the caller frees the object in both cases. */
[[nodiscard]] int ctl_aliases_get(struct ctl_access *access, json_t **ret_aliases);

#endif
