/* Runs a scenario on a deployed cluster in a child process, and cleans up however the child ends. */
#ifndef WP_BENCH_CLUSTER_SUPERVISOR_H
#define WP_BENCH_CLUSTER_SUPERVISOR_H

#include "bench/bench.h"

/* Carries out --cluster, with a scenario or with `clean`. `measure` runs in the child. Both processes return,
 * each with its exit status. No thread may run yet. */
[[nodiscard]] int wp_supervisor_run(struct wp_bench *bench, int (*measure)(struct wp_bench *bench));

#endif
