#include "client/core/keys/shift_devices.h"

#include <sys/param.h>

#include "base/assert.h"
#include "client/core/keys/sessions.h"

/* Their sessions open what they sent while this device was away. */
#define RETIRED_MAX 16U

bool wp_shift_is_over(uint64_t until_ms, uint64_t time_ms)
{
    return until_ms != 0 && time_ms > until_ms + WP_TOKEN_WINDOW_MS;
}

static bool is_retired(const struct wp_core *core, const Wp__HomeDevice *device)
{
    return device->until_ms != 0 && !device->gone &&
           (device->gone_ms != 0 || wp_shift_is_over(device->until_ms, core->now_ms));
}

bool wp_device_is_present(const struct wp_core *core, const Wp__HomeDevice *device)
{
    return !device->gone && !is_retired(core, device);
}

bool wp_device_is_exempt(const struct wp_core *core, const Wp__HomeDevice *device)
{
    return device->until_ms != 0 && core->policy.shift_hours > 0;
}

bool wp_contact_has_revoked(const Wp__HomeContact *contact, uint64_t key_id)
{
    for (size_t i = 0; contact && i < contact->n_revoked; i++) {
        if (contact->revoked[i] == key_id) {
            return true;
        }
    }
    return false;
}

void wp_device_retire(const struct wp_core *core, Wp__HomeDevice *device)
{
    WP_ASSERT(device->until_ms != 0);
    device->listed = false;
    device->prekey = NULL;
    device->gone_ms = MIN(core->now_ms, device->until_ms);
}

void wp_retired_devices_trim(struct wp_core *core, Wp__HomeContact *contact)
{
    size_t retired = 0, kept = 0;
    for (size_t i = 0; i < contact->n_devices; i++) {
        retired += is_retired(core, contact->devices[i]);
    }
    for (size_t i = 0; i < contact->n_devices; i++) {
        Wp__HomeDevice *device = contact->devices[i];
        if (retired > RETIRED_MAX && is_retired(core, device)) {
            retired--;
            wp_sessions_drop(core, contact->name, device->device, device->key_id);
        } else {
            contact->devices[kept++] = device;
        }
    }
    contact->n_devices = kept;
}
