/* An empty file that says that a cluster has had users.
 *
 * Routers whose data was erased form a cluster that looks new and healthy. Routers and gateways therefore
 * keep this marker outside the data, and a cluster without users raises data-lost if any of them has it. */
#ifndef WP_NODE_USER_MARKER_H
#define WP_NODE_USER_MARKER_H

#include <limits.h>

struct wp_user_marker {
    char path[PATH_MAX];
    bool is_set;
};

/* Reads the marker, whose path is `prefix`, "had-users-" and the cluster's ID.
 * A marker that is zeroed instead is kept only in memory. */
void wp_user_marker_open(struct wp_user_marker *marker, const char *prefix, const char *cluster_id);
/* Creates the file at the first call. A failure is logged, and the marker then lasts until a restart. */
void wp_user_marker_set(struct wp_user_marker *marker);

#endif
