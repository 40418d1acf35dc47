/* What an integration may do: whom it writes to, in which lanes and how often, and who may write to it. The
 * first three are kept by its gateway, which gets them with each attachment; the last one here.
 *
 * Kept packed, as they came and as they are stored: nobody but these two reads them. */

#include "base/error.h"
#include "proto/wire.h"
#include "router/state/machine_inner.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/users.h"

#define FIELD_FROM 2u /* Rules.from */

static bool names_valid(const struct wp_machine *machine, char *const *names, size_t count, bool teams)
{
    bool valid = count <= WP_RULE_NAMES_MAX;
    for (size_t i = 0; i < count && valid; i++) {
        valid = teams ? wp_address_well_formed(names[i]) && wp_machine_address_known(machine, names[i])
                      : wp_address_valid(names[i]);
    }
    return valid;
}

static bool rules_valid(struct wp_machine *machine, struct wp_slice packed)
{
    Wp__Rules *rules;
    return packed.size == 0 || (wp_schema_decode(&wp__rules__descriptor, packed, &machine->arena,
                                    (ProtobufCMessage **)&rules) == WP_OK &&
                                   names_valid(machine, rules->to, rules->n_to, true) &&
                                   names_valid(machine, rules->from, rules->n_from, false));
}

int wp_mailbox_rules_set(struct wp_mailbox *mailbox, struct wp_slice packed)
{
    struct wp_bytes *rules = NULL;
    if (packed.size > 0) {
        rules = wp_bytes_copy(packed.data, packed.size);
        if (!rules) {
            return WP_E_NOMEM;
        }
    }
    wp_bytes_release(&mailbox->rules);
    mailbox->rules = rules;
    return WP_OK;
}

static int apply_user_rules(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandUserRules *command = message;
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_slice(command->user, strlen(command->user)));
    struct wp_slice packed = wp_slice(command->rules.data, command->rules.len);
    result->error = !mailbox                               ? WP_E_NOT_FOUND
                    : mailbox->kind != WP_USER_INTEGRATION ? WP_E_DENIED
                    : !rules_valid(machine, packed)        ? WP_E_INVALID
                                                           : WP_OK;
    if (result->error) {
        return WP_OK;
    }
    mailbox->dirty_user = true;
    wp_machine_mailbox_dirty(machine, mailbox);
    result->admin.mailbox = mailbox->number;
    int error = wp_mailbox_rules_set(mailbox, packed);
    return error ? error : wp_machine_emit(machine, WP_EVENT_MAILBOX_CHANGED, mailbox->number, 0);
}

const struct wp_command_kind wp_command_user_rules = {
    &wp__command_user_rules__descriptor, apply_user_rules, 1, WP_CMD_OPERATOR};

struct wp_slice wp_machine_rules(const struct wp_machine *machine, const char *user)
{
    const struct wp_mailbox *mailbox = user ? wp_machine_user(machine, wp_slice(user, strlen(user))) : NULL;
    return mailbox && mailbox->rules ? wp_slice(mailbox->rules->data, mailbox->rules->size)
                                     : wp_slice(NULL, 0);
}

int wp_mailbox_sender_check(const struct wp_mailbox *mailbox, struct wp_slice sender)
{
    if (!mailbox->rules) {
        return WP_OK;
    }
    struct wp_slice rest = wp_slice(mailbox->rules->data, mailbox->rules->size);
    struct wp_wire_field field;
    bool any = false, found = false;
    while (wp_wire_next(&rest, &field) == 1) {
        if (field.number == FIELD_FROM) {
            any = true;
            found = found || wp_slice_equal(field.bytes, sender);
        }
    }
    return any && !found ? WP_E_DENIED : WP_OK;
}
