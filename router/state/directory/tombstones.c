/* A shard keeps tombstones of each user's last 64 removed devices, so that such a device is still refused as
 * `removed` after a restore. They are one byte string, newest first. */
#include "router/state/directory/tombstones.h"

#include "base/error.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"

int wp_tombstones_load(struct wp_mailbox *mailbox, struct wp_slice stored)
{
    if (stored.size % WP_TOMBSTONE_SIZE != 0) {
        return WP_E_CORRUPT;
    }
    wp_bytes_release(&mailbox->tombstones);
    mailbox->tombstones = stored.size > 0 ? wp_bytes_copy(stored.data, stored.size) : NULL;
    return stored.size > 0 && !mailbox->tombstones ? WP_E_NOMEM : WP_OK;
}

int wp_tombstone_add(struct wp_mailbox *mailbox, const uint8_t sign_key[WP_TOMBSTONE_SIZE])
{
    uint8_t all[WP_TOMBSTONES_MAX * WP_TOMBSTONE_SIZE];
    const struct wp_bytes *old = mailbox->tombstones;
    size_t size = WP_TOMBSTONE_SIZE;
    memcpy(all, sign_key, size);
    if (old) {
        size = old->size < sizeof all ? size + old->size : sizeof all;
        memcpy(all + WP_TOMBSTONE_SIZE, old->data, size - WP_TOMBSTONE_SIZE);
    }
    return wp_tombstones_load(mailbox, wp_slice(all, size));
}

int wp_machine_absence(const struct wp_machine *machine, const char *user, const uint8_t sign_key[32])
{
    if (machine->epoch.number == 0) {
        /* Nothing was ever lost here, but an empty shard may be waiting for a restore. */
        return machine->mailbox_count > 0 ? WP_E_REMOVED : WP_E_UNKNOWN_DEVICE;
    }
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(user));
    const struct wp_bytes *all = mailbox ? mailbox->tombstones : NULL;
    for (size_t at = 0; all && at < all->size; at += WP_TOMBSTONE_SIZE) {
        if (memcmp(all->data + at, sign_key, WP_TOMBSTONE_SIZE) == 0) {
            return WP_E_REMOVED;
        }
    }
    return WP_E_UNKNOWN_DEVICE;
}
