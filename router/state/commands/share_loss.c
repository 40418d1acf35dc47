/* SHARES_LOST: which devices cannot get their key share (router/reactor/devices/README.md).
 *
 * 1. To senders, such a device is a locked one: messages wait for it, and they are warned.
 * 2. A wiped device has no share to lose.
 * 3. A vault that turns up does not bring back a lost proof. Only the device can (commands/share.c). */
#include "base/error.h"
#include "router/state/directory/grants.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "router/state/mailbox/reroute.h"

static bool change_applies(const struct wp_share *share, uint32_t loss)
{
    if (share->wiped_ms || share->loss == loss || share->loss == WP_LOSS_PROOF) {
        return false;
    }
    return loss == WP_LOSS_NONE || loss == WP_LOSS_PROOF || (loss == WP_LOSS_SHARE && share->named);
}

[[nodiscard]] static int change_apply(struct wp_machine *machine, const Wp__ShareChange *change)
{
    struct wp_mailbox *mailbox = wp_machine_mailbox(machine, change->mailbox);
    struct wp_device *device = mailbox ? wp_mailbox_device(mailbox, change->device) : NULL;
    if (!device || !device->enrolled || !change_applies(&device->enrolled->share, change->loss)) {
        return WP_OK;
    }
    bool unreachable = wp_mailbox_unreachable(mailbox);
    wp_device_loss_set(machine, device, (enum wp_share_loss)change->loss);
    machine->shares_version++;
    int error = wp_enrolled_put(machine, mailbox, device);
    error = error || !wp_device_usable(device) ? error : wp_grants_spare(machine, mailbox, device);
    return error ? error : wp_mailbox_reroute(machine, mailbox, unreachable);
}

[[nodiscard]] static int apply_shares_lost(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandSharesLost *command = message;
    int error = WP_OK;
    (void)result;
    for (size_t i = 0; i < command->n_changes && !error; i++) {
        error = change_apply(machine, command->changes[i]);
    }
    return error;
}

const struct wp_command_kind wp_command_shares_lost = {
    &wp__command_shares_lost__descriptor, apply_shares_lost, 3, WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};
