/* Runs the exchanges' jobs on other threads, so that a slow message delays only its own sender. Every call
 * and every job's `done` is on the loop's thread. */
#ifndef WP_BRIDGE_NET_WORKERS_H
#define WP_BRIDGE_NET_WORKERS_H

#include <uv.h>

#include "bridge/core/exchange.h"

/* NULL when out of memory. */
struct wp_bridge_workers *wp_bridge_workers_create(uv_loop_t *loop, unsigned sender_count);
/* The hook `offload` of a host. */
void wp_bridge_workers_add(struct wp_bridge_workers *workers, unsigned sender, struct wp_bridge_job *job);
/* Waits until all jobs are done. The loop frees the workers. */
void wp_bridge_workers_destroy(struct wp_bridge_workers **workers);

#endif
