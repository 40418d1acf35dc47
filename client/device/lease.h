/* How long a device with a PIN was without the cluster. Pure. Times: CLOCK_BOOTTIME, which goes on while the
 * machine sleeps, and CLOCK_MONOTONIC, which does not. */
#ifndef WP_DEVICE_LEASE_H
#define WP_DEVICE_LEASE_H

#include <stdbool.h>
#include <stdint.h>

/* After it woke up, a machine has its connections still, also those that ended while it slept: by then each
 * has shown whether it is alive (mqtt/dialer.h). */
#define WP_LEASE_PROVE_MS 30000u

struct wp_lease {
    uint64_t heard_ms; /* when it was last known to be connected */
    uint64_t slept_ms; /* in all */
    uint64_t woke_ms;
};

/* The agent starts. */
void wp_lease_begin(struct wp_lease *lease, uint64_t boot_ms, uint64_t mono_ms);
/* Now and then, and when a connection ended (`online` as before). Whether the machine slept since the last
 * time. */
bool wp_lease_tick(struct wp_lease *lease, uint64_t boot_ms, uint64_t mono_ms, bool online);
/* The cluster has just taken this device on a new connection: that proves it at once. */
void wp_lease_heard(struct wp_lease *lease, uint64_t boot_ms);

#endif
