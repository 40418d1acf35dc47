/* GRANT_VOID. Whoever holds an enrolment link can give it up, so that a copy in a shared browser's history is
 * worthless. The leader has checked that they hold it. */
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/grants.h"
#include "router/state/directory/users.h"

[[nodiscard]] static int apply_grant_void(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandGrantVoid *command = message;
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    struct wp_grant *grant = NULL;
    if (mailbox && command->key.len == sizeof grant->key) {
        grant = wp_grant_find(mailbox, command->key.data);
    }
    if (!grant || grant->used) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    WP_TRY(wp_grant_void(machine, mailbox, grant));
    return wp_machine_audit(machine, mailbox->user, "link-cancel", mailbox->user, WP_OK);
}

const struct wp_command_kind wp_command_grant_void = {
    &wp__command_grant_void__descriptor, apply_grant_void, 6, WP_CMD_WHEN_FULL};
