/* Tombstones of removed devices. After a restore or recovery, a device that a shard lacks was either removed
 * or enrolled in entries that were lost, and only the first kind may be told to close its store. */
#ifndef WP_ROUTER_STATE_DIRECTORY_TOMBSTONES_H
#define WP_ROUTER_STATE_DIRECTORY_TOMBSTONES_H

#include "router/state/machine.h"

#define WP_TOMBSTONE_SIZE ((size_t)8) /* The start of the device's signing key. */
#define WP_TOMBSTONES_MAX 64U         /* For each user; the oldest is dropped. */

struct wp_mailbox;

/* The caller marks the user's record as dirty. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_tombstone_add(struct wp_mailbox *mailbox, const uint8_t sign_key[WP_TOMBSTONE_SIZE]);
/* Takes RecordUser.removed_keys. WP_OK, WP_E_CORRUPT or WP_E_NOMEM. */
[[nodiscard]] int wp_tombstones_load(struct wp_mailbox *mailbox, struct wp_slice stored);

/* WP_E_REMOVED or WP_E_UNKNOWN_DEVICE, for somebody who holds a key that no device of `user` has. The answer
 * to a made-up key does not reveal whether the user exists, unless the shard has no users at all. */
[[nodiscard]] int wp_machine_absence(
    const struct wp_machine *machine, const char *user, const uint8_t sign_key[32]);

#endif
