#include "client/device/lease.h"

#define SLEEP_MS 1000u /* less is the difference of two looks at two clocks */

void wp_lease_begin(struct wp_lease *lease, uint64_t boot_ms, uint64_t mono_ms)
{
    *lease = (struct wp_lease){.heard_ms = boot_ms, .slept_ms = boot_ms - mono_ms};
}

bool wp_lease_tick(struct wp_lease *lease, uint64_t boot_ms, uint64_t mono_ms, bool online)
{
    /* Signed: the clocks are read one after the other, so the difference may shrink, also below 0. */
    bool slept = (int64_t)(boot_ms - mono_ms - lease->slept_ms) > (int64_t)SLEEP_MS;
    if (slept) {
        lease->slept_ms = boot_ms - mono_ms;
        lease->woke_ms = boot_ms;
    }
    bool proved = lease->woke_ms == 0 || boot_ms >= lease->woke_ms + WP_LEASE_PROVE_MS;
    lease->heard_ms = online && proved ? boot_ms : lease->heard_ms;
    return slept;
}

void wp_lease_heard(struct wp_lease *lease, uint64_t boot_ms)
{
    lease->heard_ms = boot_ms;
    lease->woke_ms = 0;
}
