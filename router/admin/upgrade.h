/* Raises the cluster's feature level by itself after an upgrade, and says what it waits for
 * (docs/operator/upgrade.md). */
#ifndef WP_ROUTER_ADMIN_UPGRADE_H
#define WP_ROUTER_ADMIN_UPGRADE_H

#include <jansson.h>

#include "cluster/meta/overview.h"
#include "router/admin/admin.h"

/* The member `upgrade` of GET /v1/cluster, which is null at this build's level. It may ask every shard's
 * leader. */
json_t *admin_upgrade_summary(struct wp_admin *admin, const struct wp_overview *overview);

/* Starts the thread that raises the level. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_admin_upgrade_watch_start(struct wp_admin *admin);
/* Call it before the reactors stop. It does nothing if the thread was not started. */
void wp_admin_upgrade_watch_stop(struct wp_admin *admin);

#endif
