/* Held devices and DEVICE_RELEASE. A restore holds persons' devices when it cannot tell which were locked.
 *
 * 1. To senders, a held device is a locked one: messages wait for it, and they are warned. The device itself
 *    gets a retryable refusal, so it closes and erases nothing.
 * 2. A device is never both held and locked, so a release never unlocks one. */
#include "base/bug.h"
#include "base/error.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "router/state/mailbox/reroute.h"

/* Changes the device `only`, or all if it is NULL. */
[[nodiscard]] static int mailbox_hold(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *only, bool held)
{
    bool unreachable = wp_mailbox_unreachable(mailbox), changed = false;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        struct wp_device *device = mailbox->devices[i];
        if ((!only || device == only) && device->enrolled && !device->locked_ms && device->held != held) {
            wp_device_held_set(machine, device, held);
            wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_RECORD);
            changed = true;
        }
        if (held && (device->leaver_lock || device->pin_lock)) { /* The help desk may have locked it too. */
            device->leaver_lock = device->pin_lock = false;
            wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_RECORD);
        }
        if (WP_BUG_IS(RELEASE_UNLOCKS) && !held) {
            device->locked_ms = 0;
        }
    }
    return changed ? wp_mailbox_reroute(machine, mailbox, unreachable) : WP_OK;
}

[[nodiscard]] static int shard_hold(struct wp_machine *machine, bool held)
{
    int error = WP_OK;
    for (uint32_t i = 0; i < machine->mailbox_count && !error; i++) {
        error = mailbox_hold(machine, machine->mailboxes[i], NULL, held);
    }
    return error;
}

int wp_machine_devices_hold(struct wp_machine *machine)
{
    return shard_hold(machine, true);
}

[[nodiscard]] static int apply_device_release(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandDeviceRelease *command = message;
    if (command->all) {
        return shard_hold(machine, false);
    }
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    struct wp_device *device = mailbox ? wp_mailbox_device_named(mailbox, command->device) : NULL;
    if (!device || device->locked_ms) {
        result->error = device ? wp_device_barred(device) : WP_E_NOT_FOUND;
        return WP_OK;
    }
    return mailbox_hold(machine, mailbox, device, false);
}

const struct wp_command_kind wp_command_device_release = {
    &wp__command_device_release__descriptor, apply_device_release, 2, WP_CMD_OPERATOR | WP_CMD_AFTER_CURSORS};
