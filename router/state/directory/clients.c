/* A prekey is stored as the device has signed it, so routers that do not know a field keep it all the same.
 */
#include "router/state/directory/clients.h"

#include <stdio.h>

#include "base/error.h"
#include "proto/wire.h"

enum : unsigned { REPORTS_PAGES = 6, SENDS_ACTS, LEVEL, RELEASE }; /* The numbers of Prekey's fields. */

/* Returns false if there is no prekey, or it is malformed. Field n is at n - 1. */
static bool fields_read(const struct wp_enrolled *enrolled, struct wp_wire_field *ret_fields, unsigned count)
{
    struct wp_wire_field body;
    const struct wp_bytes *prekey = enrolled->prekey;
    return prekey && wp_wire_fields(wp_slice(prekey->data, prekey->size), &body, 1) == WP_OK &&
           wp_wire_fields(body.bytes, ret_fields, count) == WP_OK;
}

void wp_client_abilities_read(struct wp_enrolled *enrolled)
{
    struct wp_wire_field fields[SENDS_ACTS];
    bool is_read = fields_read(enrolled, fields, SENDS_ACTS);
    enrolled->reports_pages = is_read && fields[REPORTS_PAGES - 1].value != 0;
    enrolled->sends_acts = is_read && fields[SENDS_ACTS - 1].value != 0;
}

struct wp_client_release wp_device_release(const struct wp_device *device)
{
    struct wp_wire_field fields[RELEASE];
    if (!device->enrolled || !fields_read(device->enrolled, fields, RELEASE)) {
        return (struct wp_client_release){};
    }
    if (!device->enrolled->sends_acts) {
        return (struct wp_client_release){.level = WP_FEATURE_LEVEL_MIN};
    }
    struct wp_client_release release = {WP_FEATURE_LEVEL_UNNAMED, "0.6.0"};
    const struct wp_slice name = fields[RELEASE - 1].bytes;
    if (name.size > 0) {
        char text[sizeof release.name];
        release = (struct wp_client_release){(uint32_t)fields[LEVEL - 1].value, "?"};
        (void)snprintf(text, sizeof text, "%.*s", (int)name.size, (const char *)name.data);
        (void)sscanf(text, WP_VERSION_SCAN, release.name);
    }
    return release;
}

bool wp_device_is_refused(const struct wp_machine *machine, const struct wp_device *device)
{
    uint32_t level = wp_device_release(device).level;
    return level > 0 && level < machine->level;
}

bool wp_device_has_older_prekey(const struct wp_device *device)
{
    return device->enrolled && device->enrolled->prekey && !device->enrolled->sends_acts;
}

bool wp_device_is_older(const struct wp_machine *machine, const struct wp_device *device)
{
    return machine->level < 7 && wp_device_has_older_prekey(device);
}

bool wp_device_reports_pages(const struct wp_machine *machine, const struct wp_device *device)
{
    return device->enrolled && (machine->level >= 7 || device->enrolled->reports_pages);
}
