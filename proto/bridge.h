/* How a cluster recognizes a bridge: by its two devices in a sender's account. One has the bridge's name, and
 * the other, which carries STAT, adds a suffix. */
#ifndef WP_PROTO_BRIDGE_H
#define WP_PROTO_BRIDGE_H

#include <string.h>

#define WP_BRIDGE_STAT_SUFFIX ".stat"
#define WP_BRIDGE_RINGER "ringer" /* The default of ring.account, which is no sender. */

/* The length of the device's name before that suffix, or 0 if it lacks the suffix. */
static inline size_t wp_bridge_name_size(const char *device)
{
    const char *dot = strrchr(device, '.');
    return dot && strcmp(dot, WP_BRIDGE_STAT_SUFFIX) == 0 ? (size_t)(dot - device) : 0;
}

/* The length of the bridge's name in the name of either device. */
static inline size_t wp_bridge_stem_size(const char *device)
{
    size_t size = wp_bridge_name_size(device);
    return size ? size : strlen(device);
}

#endif
