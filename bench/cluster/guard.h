/* Watches a deployed cluster during a run: prints its alarms, and orders a stop when real pages suffer
 * (alarms.h has the rules).
 *
 * A request to a struggling cluster can block for many seconds, which must delay neither the load nor Ctrl-C.
 * The guard therefore polls in a child process of the supervisor. That process orders a stop by exiting, so
 * the supervisor learns of it through SIGCHLD, and a guard that crashes stops the run too. */
#ifndef WP_BENCH_CLUSTER_GUARD_H
#define WP_BENCH_CLUSTER_GUARD_H

#include "bench/cluster/alarms.h"
#include "bench/cluster/deployment.h"

/* Prints the alarms that are on, and fails if pages are already being refused. Without `protect`, the guard
 * only reports. The deployment is borrowed, and its text describes an error. */
[[nodiscard]] int wp_guard_create(
    struct wp_deployment *deployment, bool protect, struct wp_guard **ret_guard);

/* Forks the guard's process. Returns false and sets errno if that fails. */
bool wp_guard_start(struct wp_guard *guard);

/* For the supervisor: returns why the run must stop, or NULL. It does not block. */
const char *wp_guard_stop_reason(struct wp_guard *guard);

/* For any process that was forked after wp_guard_create: copies the findings so far. */
void wp_guard_read(struct wp_guard *guard, struct wp_alarms *ret_alarms);

/* For the supervisor: ends the guard's process, if it runs. */
void wp_guard_end(struct wp_guard *guard);

/* Frees this process's part. Accepts a pointer to NULL. */
void wp_guard_destroy(struct wp_guard **guard);

#endif
