/* Deletes messages by the hospital's policy device_keep_days.
 *
 * The period can be as short as a day, so age alone would lose work. A message that waited over the weekend
 * would be deleted as it arrives, and a page would go while its patient still waits. Therefore:
 *
 * 1. The period begins when a message reaches this device.
 * 2. A page and its replies go together, when nothing has happened on the page for the period.
 * 3. A page stays while it is open or has something unread, and so does anything still under way.
 *
 * wp_messages_tidy still applies the device's own limits, also to pages that stay. */
#ifndef WP_CORE_RETENTION_H
#define WP_CORE_RETENTION_H

#include "client/core/state/core.h"

#define WP_KEEP_DAYS_DEFAULT 90U

/* The age beyond which the device keeps nothing. A policy can raise the default, but not a user's setting. */
static inline uint32_t wp_keep_days_max(const struct wp_core *core)
{
    if (core->settings.keep_days == WP_KEEP_DAYS_DEFAULT && core->policy.keep_days > WP_KEEP_DAYS_DEFAULT) {
        return core->policy.keep_days;
    }
    return core->settings.keep_days;
}

/* How long an ordinary message or draft is kept. */
uint32_t wp_keep_days(const struct wp_core *core);
/* Deletes one batch, and sends the event `expired`. Returns whether more may remain. Resets the arena. */
bool wp_retention_apply(struct wp_core *core);

#endif
