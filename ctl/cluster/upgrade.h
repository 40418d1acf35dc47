/* The feature level for people: what it waits for, and the verb that raises it at once. */
#ifndef WP_CTL_CLUSTER_UPGRADE_H
#define WP_CTL_CLUSTER_UPGRADE_H

#include "ctl/command.h"

/* Prints the level of an answer to GET /v1/cluster and, during an upgrade, what it waits for. */
void ctl_feature_level_print(const json_t *view);
/* The `release` of a device's row, in words. It is NULL if that is unknown. */
const char *ctl_release_text(const json_t *device, bool is_outdated);
[[nodiscard]] int ctl_cluster_upgrade(const struct ctl_arguments *arguments);

#endif
