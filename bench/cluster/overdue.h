/* Keeps a run's STAT messages from disturbing the hospital. An undelivered one would be passed to the default
 * cover, a real person, and would raise an alarm that lasts even after its recipient is deactivated
 * (docs/concepts/escalation.md). Errors are described in the deployment's text. */
#ifndef WP_BENCH_CLUSTER_OVERDUE_H
#define WP_BENCH_CLUSTER_OVERDUE_H

#include "bench/cluster/deployment.h"

/* Fails if the cluster's policies would hide unacknowledged messages from wp_overdue_acknowledge. */
[[nodiscard]] int wp_overdue_policies_check(struct wp_deployment *deployment);

/* Gives the manifest's users and teams a chain of covers that have no device. It ends an escalation
 * before the default cover is reached. */
[[nodiscard]] int wp_overdue_covers_set(struct wp_deployment *deployment);

/* Acknowledges the open STAT messages that are both from and to the run's users, as their recipients. */
[[nodiscard]] int wp_overdue_acknowledge(struct wp_deployment *deployment);

#endif
