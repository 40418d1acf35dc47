/* SHIFT_END and USER_UNBAR.
 *
 * A shift device that signs out or runs out is retired: it is removed, but what it has signed stays valid. It
 * leaves no tombstone and no entry in the lock journal, which hundreds of shifts would fill. So a restore
 * can bring it back until its end. */
#include <stdio.h>

#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/sign_ins.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/history_keys.h"
#include "router/state/mailbox/reroute.h"

static int device_retire(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device, const char *action)
{
    char name[2 * WP_NAME_SIZE_MAX + 2];
    (void)snprintf(name, sizeof name, "%s/%s", mailbox->user, device->name);
    wp_mailbox_touch(machine, mailbox);
    bool was_unreachable = wp_mailbox_unreachable(mailbox);
    if (wp_device_is_reported_lost(device)) {
        WP_TRY(wp_mailbox_device_remove(machine, mailbox, device));
    } else {
        WP_TRY(wp_mailbox_device_retire(machine, mailbox, device));
    }
    if (wp_history_is_on(machine, mailbox) && wp_mailbox_unreachable(mailbox)) {
        WP_TRY(wp_history_unread_keep(machine, mailbox));
    }
    WP_TRY(wp_mailbox_orphans_take(machine, mailbox, was_unreachable));
    return wp_machine_audit(machine, name, action, name, WP_OK);
}

static int ended_retire(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    for (uint32_t i = mailbox->device_count; i-- > 0;) {
        struct wp_device *device = mailbox->devices[i];
        if (!wp_device_is_shift(device)) {
            continue;
        }
        if (device->enrolled->until_ms <= machine->time_ms) {
            WP_TRY(device_retire(machine, mailbox, device, "shift-end"));
        } else {
            wp_machine_shift_note(machine, device->enrolled->until_ms);
        }
    }
    return WP_OK;
}

static int apply_shift_end(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandShiftEnd *command = message;
    if (!command->user[0]) {
        machine->shift_due_ms = 0;
        for (uint32_t i = 0; i < machine->mailbox_count; i++) {
            WP_TRY(ended_retire(machine, machine->mailboxes[i]));
        }
        return WP_OK;
    }
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    struct wp_device *device = NULL;
    if (mailbox) {
        device = wp_mailbox_device(mailbox, command->number);
    }
    if (!device || !wp_device_is_shift(device)) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    return device_retire(machine, mailbox, device, "sign-out");
}

const struct wp_command_kind wp_command_shift_end = {
    &wp__command_shift_end__descriptor, apply_shift_end, 5, WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};

bool wp_machine_shift_due(const struct wp_machine *machine, uint64_t now_ms)
{
    return machine->shift_due_ms != 0 && machine->shift_due_ms <= now_ms;
}

static int apply_user_unbar(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandUserUnbar *command = message;
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    if (!mailbox) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    return wp_mailbox_bar_set(machine, mailbox, false);
}

const struct wp_command_kind wp_command_user_unbar = {
    &wp__command_user_unbar__descriptor, apply_user_unbar, 5, WP_CMD_OPERATOR};
