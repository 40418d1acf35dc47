/* SHIFT_END, SESSION_END and USER_UNBAR.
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
#include "router/state/membership/sign_out.h"
#include "router/state/paging/paging.h"

/* `actor` and `object` are devices of the mailbox's user. */
[[nodiscard]] static int audit(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const char *actor, const char *action, const char *object)
{
    char actor_name[2 * WP_NAME_SIZE_MAX + 2];
    char object_name[2 * WP_NAME_SIZE_MAX + 2];
    (void)snprintf(actor_name, sizeof actor_name, "%s/%s", mailbox->user, actor);
    (void)snprintf(object_name, sizeof object_name, "%s/%s", mailbox->user, object);
    return wp_machine_audit(machine, actor_name, action, object_name, WP_OK);
}

[[nodiscard]] static int device_retire(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    wp_mailbox_touch(machine, mailbox);
    WP_TRY(wp_notice_session_withdraw(machine, mailbox, device));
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
    return wp_sign_out_report(machine, mailbox);
}

[[nodiscard]] static int device_retire_audited(struct wp_machine *machine, struct wp_mailbox *mailbox,
    struct wp_device *device, const char *actor, const char *action)
{
    char name[WP_NAME_SIZE_MAX + 1];
    (void)snprintf(name, sizeof name, "%s", device->name);
    WP_TRY(device_retire(machine, mailbox, device));
    if (!actor) {
        actor = name;
    }
    return audit(machine, mailbox, actor, action, name);
}

[[nodiscard]] static int device_warn(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    struct wp_enrolled *enrolled = device->enrolled;
    uint32_t due = wp_shift_warnings_due(enrolled->until_ms, machine->time_ms);
    if (machine->level < 6 || due <= enrolled->warnings) {
        return WP_OK;
    }
    WP_TRY(wp_notice_session_withdraw(machine, mailbox, device));
    enrolled->warnings = due;
    if (!wp_device_barred(device)) {
        WP_TRY(wp_notice_session_ending(machine, mailbox, device));
    }
    return wp_enrolled_put(machine, mailbox, device);
}

[[nodiscard]] static int ended_retire(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    for (uint32_t i = mailbox->device_count; i-- > 0;) {
        struct wp_device *device = mailbox->devices[i];
        if (!wp_device_is_shift(device)) {
            continue;
        }
        if (device->enrolled->until_ms <= machine->time_ms) {
            WP_TRY(device_retire_audited(machine, mailbox, device, NULL, "shift-end"));
        } else {
            WP_TRY(device_warn(machine, mailbox, device));
            wp_machine_shift_note(machine, device->enrolled);
        }
    }
    return WP_OK;
}

/* A sign-out can arrive hours late, so it spares the sessions that have begun or been extended since. */
[[nodiscard]] static int others_retire(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const struct wp_device *leaver, uint64_t left_ms)
{
    for (uint32_t i = mailbox->device_count; i-- > 0;) {
        struct wp_device *device = mailbox->devices[i];
        if (device != leaver && wp_device_is_shift(device) &&
            wp_sign_in_began_ms(mailbox, device) < left_ms) {
            WP_TRY(device_retire_audited(machine, mailbox, device, leaver->name, "sign-out"));
        }
    }
    return WP_OK;
}

[[nodiscard]] static int apply_shift_end(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandShiftEnd *command = message;
    if (!command->user[0]) {
        machine->shift_due_ms = machine->warning_due_ms = 0;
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
    if (machine->level >= 6 && !wp_device_barred(device)) { /* A thief ends no session but the stolen one. */
        WP_TRY(others_retire(machine, mailbox, device, command->left_ms));
    }
    return device_retire_audited(machine, mailbox, device, NULL, "sign-out");
}

const struct wp_command_kind wp_command_shift_end = {
    &wp__command_shift_end__descriptor, apply_shift_end, 5, WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};

bool wp_machine_shift_due(const struct wp_machine *machine, uint64_t now_ms)
{
    if (machine->level >= 6 && machine->warning_due_ms != 0 && machine->warning_due_ms <= now_ms) {
        return true;
    }
    return machine->shift_due_ms != 0 && machine->shift_due_ms <= now_ms;
}

[[nodiscard]] static int missing_lock(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const Wp__CommandSessionEnd *command, struct wp_result *result)
{
    Wp__CommandDeviceLock lock = WP__COMMAND_DEVICE_LOCK__INIT;
    lock.user = command->user;
    lock.device = command->device;
    lock.locked = true;
    WP_TRY(wp_command_device_lock.apply(machine, &lock, result));
    return audit(machine, mailbox, command->asker, "lock", command->device);
}

[[nodiscard]] static int apply_session_end(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandSessionEnd *command = message;
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    struct wp_device *device = NULL;
    if (mailbox) {
        device = wp_mailbox_device_named(mailbox, command->device);
    }
    bool is_operators = !command->asker[0];
    if (!device ||
        (!is_operators && !(device->enrolled && wp_enrolled_has_key(device->enrolled, command->key_id)))) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    if (!wp_device_is_shift(device) || strcmp(command->asker, command->device) == 0) {
        result->error = WP_E_DENIED;
        return WP_OK;
    }
    if (is_operators) {
        return device_retire(machine, mailbox, device); /* The admin API has audited the request. */
    }
    if (command->is_missing) {
        return missing_lock(machine, mailbox, command, result);
    }
    return device_retire_audited(machine, mailbox, device, command->asker, "end-session");
}

const struct wp_command_kind wp_command_session_end = {&wp__command_session_end__descriptor,
    apply_session_end, 6, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};

[[nodiscard]] static int apply_user_unbar(
    struct wp_machine *machine, const void *message, struct wp_result *result)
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
