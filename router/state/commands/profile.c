/* The command PROFILES, which changes users' profiles and can add the users. */
#include "base/error.h"
#include "router/state/directory/profiles.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"

[[nodiscard]] static int changes_check(const struct wp_machine *machine, const Wp__CommandProfiles *command)
{
    size_t missing = 0;
    for (size_t i = 0; i < command->n_changes; i++) {
        const Wp__ProfileChange *change = command->changes[i];
        const char *const fields[WP_PROFILE_FIELDS] = {
            change->name, change->title, change->department, change->phone};
        if (!wp_address_valid(change->user) || !wp_profile_fields_valid(fields)) {
            return WP_E_INVALID;
        }
        /* No older replica sees this: a router proposes a number only once the cluster is at level 3. */
        if (change->phone[0] && machine->level < 3) {
            return WP_E_FEATURE_LEVEL;
        }
        missing += !wp_machine_user(machine, wp_text_slice(change->user));
    }
    if (missing > 0 && !command->add) {
        return WP_E_NOT_FOUND;
    }
    return missing > WP_EXPIRY_MAILBOX_MAX - machine->mailbox_count ? WP_E_FULL : WP_OK;
}

[[nodiscard]] static int apply_profiles(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandProfiles *command = message;
    int error = WP_OK;
    result->error = changes_check(machine, command);
    for (size_t i = 0; i < command->n_changes && !result->error && !error; i++) {
        const Wp__ProfileChange *change = command->changes[i];
        struct wp_slice user = wp_text_slice(change->user);
        if (!wp_machine_user(machine, user)) {
            Wp__CommandUserAdd add = WP__COMMAND_USER_ADD__INIT;
            add.user = change->user;
            error = wp_command_user_add.apply(machine, &add, result);
        }
        if (!error && !result->error) {
            error = wp_mailbox_profile_change(machine, wp_machine_user(machine, user), change);
        }
    }
    return error;
}

const struct wp_command_kind wp_command_profiles = {
    &wp__command_profiles__descriptor, apply_profiles, 2, WP_CMD_OPERATOR};
