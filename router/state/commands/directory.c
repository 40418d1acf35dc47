/* DIRECTORY: links users and teams to the staff directory, and follows people who leave it or come back.
 *
 * 1. A change to a linked user names the key, so a sync with an outdated view cannot hit another holder of
 *    the name. Every change can be repeated.
 * 2. Only a linked user is suspended. A suspended user gets no new device.
 * 3. Resuming unlocks only what suspending locked, and what nobody has locked or wiped since.
 * 4. A deactivated name is reused only if the directory saw its holder leave, so a sync never undoes a
 *    deactivation by the help desk. */
#include "base/assert.h"
#include "base/error.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/membership/staff.h"
#include "router/state/paging/paging.h"

static bool has_key(const struct wp_mailbox *mailbox, const Wp__DirectoryChange *change)
{
    return mailbox->directory_key.set && change->key.len == WP_UUID_SIZE &&
           memcmp(mailbox->directory_key.bytes, change->key.data, WP_UUID_SIZE) == 0;
}

static void user_dirty(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    WP_ASSERT(mailbox->directory_key.set || !mailbox->left_ms);
    mailbox->dirty_user = true;
    wp_machine_mailbox_dirty(machine, mailbox);
}

[[nodiscard]] static int device_lock(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    device->leaver_lock = !device->held; /* A held device may be one that the help desk had locked. */
    wp_device_held_set(machine, device, false);
    device->locked_ms = machine->time_ms;
    int error = wp_machine_journal_device(machine, WP_JOURNAL_LOCK, mailbox, device);
    return error ? error : wp_machine_emit(machine, WP_EVENT_DEVICE_LOCKED, mailbox->number, device->number);
}

[[nodiscard]] static int device_unlock(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    device->leaver_lock = false;
    device->locked_ms = 0;
    return wp_machine_journal_device(machine, WP_JOURNAL_UNLOCK, mailbox, device);
}

/* All devices change before messages are rerouted, so that none moves to a device that is locked next. */
[[nodiscard]] static int left_set(struct wp_machine *machine, struct wp_mailbox *mailbox, bool left)
{
    if (left == (mailbox->left_ms != 0)) {
        return WP_OK;
    }
    mailbox->left_ms = left ? machine->time_ms : 0;
    user_dirty(machine, mailbox);
    bool unreachable = wp_mailbox_unreachable(mailbox);
    int error = mailbox->kind == WP_USER_PERSON ? wp_staff_changed(machine, mailbox) : WP_OK;
    for (uint32_t i = 0; i < mailbox->device_count && !error; i++) {
        struct wp_device *device = mailbox->devices[i];
        WP_ASSERT(device->locked_ms || !device->leaver_lock);
        if (left ? !device->locked_ms : device->leaver_lock && wp_device_barred(device) == WP_E_LOCKED) {
            error = left ? device_lock(machine, mailbox, device) : device_unlock(machine, mailbox, device);
            device->confirmed_ms = 0;
            wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_RECORD);
        }
    }
    if (!error && left && machine->level >= 5) {
        error = wp_lost_device_review(machine, mailbox);
    }
    return error ? error : wp_mailbox_reroute(machine, mailbox, unreachable);
}

[[nodiscard]] static int key_set(struct wp_machine *machine, struct wp_mailbox *mailbox,
    const Wp__DirectoryChange *change, struct wp_result *result)
{
    if (has_key(mailbox, change)) {
        return WP_OK;
    }
    if (change->key.len > 0 && mailbox->kind == WP_USER_INTEGRATION && mailbox->device_count > 0) {
        result->error = WP_E_DENIED;
        return WP_OK;
    }
    int error = left_set(machine, mailbox, false);
    mailbox->directory_key = wp_directory_key_of(change->key);
    user_dirty(machine, mailbox);
    return error;
}

[[nodiscard]] static int user_link(
    struct wp_machine *machine, const Wp__DirectoryChange *change, struct wp_result *result)
{
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(change->name));
    int error = WP_OK;
    if (!mailbox) {
        error = wp_command_user_add.apply(machine, &(Wp__CommandUserAdd){.user = change->name}, result);
        mailbox = wp_machine_user(machine, wp_text_slice(change->name));
    } else if (mailbox->deactivated_ms && mailbox->left_ms) {
        error = wp_command_user_reuse.apply(machine, &(Wp__CommandUserReuse){.user = change->name}, result);
    } else if (mailbox->directory_key.set && !has_key(mailbox, change)) {
        result->error = WP_E_EXISTS;
    }
    return error || result->error ? error : key_set(machine, mailbox, change, result);
}

[[nodiscard]] static int user_expire(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const Wp__DirectoryChange *change, struct wp_result *result)
{
    if (mailbox->deactivated_ms) {
        return WP_OK;
    }
    if (!mailbox->left_ms || machine->time_ms - mailbox->left_ms < change->grace_ms) {
        result->error = WP_E_EXISTS;
        return WP_OK;
    }
    return wp_command_user_deactivate.apply(
        machine, &(Wp__CommandUserDeactivate){.user = change->name}, result);
}

[[nodiscard]] static int team_link(
    struct wp_machine *machine, const Wp__DirectoryChange *change, struct wp_result *result)
{
    struct wp_team *team = wp_machine_team(machine, wp_text_slice(change->name));
    if (!team && change->key.len == 0) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    int error = team
                    ? WP_OK
                    : wp_command_team_add.apply(machine, &(Wp__CommandTeamAdd){.team = change->name}, result);
    if (error || result->error) {
        return error;
    }
    team = wp_machine_team(machine, wp_text_slice(change->name));
    team->directory_key = wp_directory_key_of(change->key);
    return wp_team_put(machine, team);
}

[[nodiscard]] static int change_apply(
    struct wp_machine *machine, const Wp__DirectoryChange *change, struct wp_result *result)
{
    Wp__DirectoryAction action = change->action;
    bool may_unlink =
        action == WP__DIRECTORY_ACTION__USER_RELINK || action == WP__DIRECTORY_ACTION__TEAM_LINK;
    if (!wp_address_valid(change->name) || (uint32_t)action > WP__DIRECTORY_ACTION__TEAM_LINK ||
        !(change->key.len == WP_UUID_SIZE || (change->key.len == 0 && may_unlink))) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    if (action == WP__DIRECTORY_ACTION__TEAM_LINK) {
        return team_link(machine, change, result);
    }
    if (action == WP__DIRECTORY_ACTION__USER_LINK) {
        return user_link(machine, change, result);
    }
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(change->name));
    if (mailbox && action == WP__DIRECTORY_ACTION__USER_RELINK) {
        return key_set(machine, mailbox, change, result);
    }
    if (!mailbox || !has_key(mailbox, change)) {
        result->error = mailbox ? WP_E_EXISTS : WP_E_NOT_FOUND;
        return WP_OK;
    }
    if (action == WP__DIRECTORY_ACTION__USER_EXPIRE) {
        return user_expire(machine, mailbox, change, result);
    }
    if (action == WP__DIRECTORY_ACTION__USER_RESUME && mailbox->deactivated_ms) {
        result->error = WP_E_DEACTIVATED;
        return WP_OK;
    }
    return left_set(machine, mailbox, action == WP__DIRECTORY_ACTION__USER_SUSPEND);
}

[[nodiscard]] static int apply_directory(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandDirectory *command = message;
    int error = WP_OK;
    for (size_t i = 0; i < command->n_changes && !error; i++) {
        struct wp_result one = {0};
        error = change_apply(machine, command->changes[i], &one);
        result->error = result->error ? result->error : one.error;
    }
    return error;
}

const struct wp_command_kind wp_command_directory = {&wp__command_directory__descriptor, apply_directory, 3,
    WP_CMD_OPERATOR | WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};
