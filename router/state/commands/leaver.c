/* USER_DEACTIVATE and USER_REUSE: a user leaves, and the name passes to someone else.
 *
 * 1. A deactivated mailbox has no device, grant, message or receipt, and takes none.
 * 2. A reused name keeps its mailbox, so that positions, device numbers and attach epochs never repeat.
 * 3. Nothing dated before the reuse reaches the new holder. */
#include "router/state/machine_inner.h"

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/grants.h"
#include "router/state/directory/sign_ins.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/history_keys.h"
#include "router/state/membership/staff.h"
#include "router/state/paging/paging.h"
#include "router/state/ring/table.h"

/* An acknowledged message has had its receipt. */
[[nodiscard]] static int lane_empty(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane)
{
    int error = WP_OK;
    while (mailbox->lanes[lane].count > 0 && !error) {
        const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], 0);
        if (lane != WP__LANE__RECEIPT && !row->acknowledged && !row->receipt_state &&
            !WP_BUG_IS(LEAVER_WITHOUT_RECEIPTS)) {
            error = wp_machine_ended(machine, wp_intern_name(&machine->intern, row->sender), row->id,
                wp_mailbox_key(mailbox), WP__RECEIPT_STATE__REFUSED, WP_E_UNKNOWN_RECIPIENT);
        }
        error = error ? error : wp_mailbox_remove(machine, mailbox, lane, 0);
    }
    return error;
}

[[nodiscard]] static int devices_remove(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    int error = WP_OK;
    for (uint32_t left = mailbox->device_count; left > 0 && !error; left--) {
        Wp__CommandDeviceRemove command = WP__COMMAND_DEVICE_REMOVE__INIT;
        struct wp_result result = {0};
        command.user = mailbox->user;
        command.device = mailbox->devices[0]->name;
        error = wp_command_device_remove.apply(machine, &command, &result);
    }
    return error;
}

static void user_changed(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_result *result)
{
    mailbox->dirty_user = true;
    wp_machine_mailbox_dirty(machine, mailbox);
    result->admin.mailbox = mailbox->number;
}

[[nodiscard]] static int apply_user_deactivate(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandUserDeactivate *command = message;
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    if (!mailbox) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    wp_mailbox_touch(machine, mailbox);
    if (!mailbox->deactivated_ms) {
        mailbox->deactivated_ms = machine->time_ms;
    }
    user_changed(machine, mailbox, result);
    wp_grants_drop(machine, mailbox);
    wp_history_keys_drop(machine, mailbox);
    if (wp_ring_targets_clear(machine, WP_ADDRESS_USER, mailbox->user)) {
        return WP_E_NOMEM;
    }
    /* The messages go first: removing a device would ask their senders to send them again. */
    int error =
        wp_machine_journal_name(machine, WP_JOURNAL_DEACTIVATE, mailbox->user, "", mailbox->created_ms);
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT && !error; lane++) {
        error = lane_empty(machine, mailbox, lane);
    }
    if (error) {
        return error;
    }
    WP_TRY(wp_staff_changed(machine, mailbox));
    WP_TRY(devices_remove(machine, mailbox));
    return wp_lost_device_review(machine, mailbox);
}

const struct wp_command_kind wp_command_user_deactivate = {&wp__command_user_deactivate__descriptor,
    apply_user_deactivate, 2, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};

[[nodiscard]] static int apply_user_reuse(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandUserReuse *command = message;
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    if (!mailbox || !mailbox->deactivated_ms) {
        result->error = mailbox ? WP_E_EXISTS : WP_E_NOT_FOUND;
        return WP_OK;
    }
    mailbox->deactivated_ms = 0;
    mailbox->created_ms = mailbox->reused_ms = machine->time_ms;
    mailbox->reused_device = mailbox->next_device;
    mailbox->directory_key = (struct wp_directory_key){0};
    mailbox->left_ms = 0;
    wp_mailbox_profile_drop(machine, mailbox);
    wp_sign_ins_drop(machine, mailbox);
    wp_machine_covers_drop(machine, mailbox->user);
    user_changed(machine, mailbox, result);
    int error = wp_staff_changed(machine, mailbox);
    return error ? error : wp_mailbox_rules_set(mailbox, wp_slice(NULL, 0));
}

const struct wp_command_kind wp_command_user_reuse = {
    &wp__command_user_reuse__descriptor, apply_user_reuse, 2, WP_CMD_OPERATOR};
