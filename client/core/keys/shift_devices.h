/* Other people's devices for one shift (docs/developer/cryptography.md, "Shift devices"). One that has ended
 * is retired: nothing is encrypted for it, but what it has written still counts. */
#ifndef WP_CORE_SHIFT_DEVICES_H
#define WP_CORE_SHIFT_DEVICES_H

#include "client/core/state/core.h"

/* Whether something that happened at `time_ms` is too late for a device that ends at `until_ms`, or never
 * (0). */
bool wp_shift_is_over(uint64_t until_ms, uint64_t time_ms);
/* Whether the device is neither removed nor retired. */
bool wp_device_is_present(const struct wp_core *core, const Wp__HomeDevice *device);
/* Whether the device stays out of safety numbers and of warnings about changed keys. */
bool wp_device_is_exempt(const struct wp_core *core, const Wp__HomeDevice *device);
/* Whether the cluster's last list said that this shift device was locked, wiped or removed. */
bool wp_contact_has_revoked(const Wp__HomeContact *contact, uint64_t key_id);

/* For a shift device that has left the cluster's list. */
void wp_device_retire(const struct wp_core *core, Wp__HomeDevice *device);
/* Forgets the oldest retired devices, with their sessions. */
void wp_retired_devices_trim(struct wp_core *core, Wp__HomeContact *contact);

#endif
