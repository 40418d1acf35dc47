/* The device's view of the cluster's time. It is set at each connection and kept in a file, so that it
 * survives restarts. Losing that file costs only accuracy until the next connection. */
#ifndef WP_DEVICE_TIMEKEEPER_H
#define WP_DEVICE_TIMEKEEPER_H

#include "client/core/state/cluster_time.h"
#include "client/device/host.h"

struct wp_timekeeper {
    const struct wp_host *host; /* Borrowed. */
    struct wp_time_sample synced;
};

void wp_timekeeper_open(const struct wp_host *host, struct wp_timekeeper *ret_keeper);
/* Takes the time that the cluster has just reported. */
void wp_timekeeper_sync(struct wp_timekeeper *keeper, uint64_t cluster_ms);
/* Saves the new offset if the wall clock has been set. Call it periodically. */
void wp_timekeeper_tick(struct wp_timekeeper *keeper);

/* The best estimate of the cluster's time. Without any contact so far, this is the wall clock. */
uint64_t wp_timekeeper_now_ms(const struct wp_timekeeper *keeper);
struct wp_time_sample wp_timekeeper_sample(const struct wp_timekeeper *keeper);

#endif
