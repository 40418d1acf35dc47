/* The agent's view of the cluster's time. It is set at each connection and kept in the file `clock-offset` of
 * the home, so that it survives restarts. Losing that file costs only accuracy until the next connection. */
#ifndef WP_AGENT_TIMEKEEPER_H
#define WP_AGENT_TIMEKEEPER_H

#include "client/core/cluster_time.h"

struct wp_timekeeper {
    int folder; /* The home's descriptor; borrowed. */
    uint64_t boot_id;
    uint64_t boot_start_ms; /* On the boot clock. */
    struct wp_time_sample synced;
};

void wp_timekeeper_open(int folder, struct wp_timekeeper *ret_keeper);
/* Takes the time that the cluster has just reported. */
void wp_timekeeper_sync(struct wp_timekeeper *keeper, uint64_t cluster_ms);
/* Saves the new offset if the wall clock has been set. Call it periodically. */
void wp_timekeeper_tick(struct wp_timekeeper *keeper);

/* The best estimate of the cluster's time. Without any contact so far, this is the wall clock. */
uint64_t wp_timekeeper_now_ms(const struct wp_timekeeper *keeper);
struct wp_time_sample wp_timekeeper_sample(const struct wp_timekeeper *keeper);

#endif
