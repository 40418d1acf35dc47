/* GRANTS_VOID and ISSUERS_REVOKE: enrolment links and issuer keys are withdrawn.
 *
 * Each shard stores a revocation as a point in time, and voids the grants of issuers that were created
 * earlier. A void grant is refused as `link-expired`.
 *
 * 1. A void grant keeps its row until it expires, so that it cannot be added again.
 * 2. The time before which issuers are revoked only grows, and no usable grant is of an earlier issuer.
 * 3. Enrolled devices are not affected. */
#include "base/bug.h"
#include "base/error.h"
#include "router/state/directory/grants.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"

[[nodiscard]] static int apply_grants_void(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandGrantsVoid *command = message;
    struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(command->user));
    if (!mailbox) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    int error = WP_OK;
    result->admin.mailbox = mailbox->number;
    for (uint32_t i = 0; i < mailbox->grant_count && !error; i++) {
        error = mailbox->grants[i].used ? WP_OK : wp_grant_void(machine, mailbox, &mailbox->grants[i]);
    }
    return error;
}

const struct wp_command_kind wp_command_grants_void = {
    &wp__command_grants_void__descriptor, apply_grants_void, 3, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL};

[[nodiscard]] static int revoked_grants_void(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    int error = WP_OK;
    for (uint32_t i = 0; i < mailbox->grant_count && !error; i++) {
        struct wp_grant *grant = &mailbox->grants[i];
        error = grant->used ? WP_OK
                            : wp_issuer_admit(machine, wp_slice(grant->issuer->data, grant->issuer->size));
        error = error == WP_E_UNTRUSTED ? wp_grant_void(machine, mailbox, grant) : error;
    }
    return error;
}

[[nodiscard]] static int apply_issuers_revoke(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandIssuersRevoke *command = message;
    struct wp_key key;
    (void)result;
    if (command->before_ms <= machine->issuers_from_ms) {
        return WP_OK;
    }
    machine->issuers_from_ms = command->before_ms;
    int error = wp_machine_journal_name(machine, WP_JOURNAL_REVOKE, "issuers", "", command->before_ms);
    for (uint32_t i = 0; i < machine->mailbox_count && !error; i++) {
        error = revoked_grants_void(machine, machine->mailboxes[i]);
    }
    if (error || WP_BUG_IS(REVOCATION_NOT_STORED)) {
        return error;
    }
    wp_key_tag(&key, machine->shard, WP_KEY_ISSUERS);
    return wp_machine_put_packed(machine, &key, &command->base);
}

const struct wp_command_kind wp_command_issuers_revoke = {
    &wp__command_issuers_revoke__descriptor, apply_issuers_revoke, 3, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL};

[[nodiscard]] static int load_issuers(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__CommandIssuersRevoke *record = value;
    (void)key;
    machine->issuers_from_ms = record->before_ms;
    return record->before_ms > 0 ? WP_OK : WP_E_CORRUPT;
}

static void hash_issuers(const struct wp_machine *machine, XXH3_state_t *state)
{
    if (machine->issuers_from_ms > 0) {
        wp_hash_u64(state, machine->issuers_from_ms);
    }
}

const struct wp_record_kind wp_issuers_records = {
    WP_KEY_ISSUERS, 3, &wp__command_issuers_revoke__descriptor, load_issuers, .hash = hash_issuers};

uint64_t wp_machine_issuers_from_ms(const struct wp_machine *machine)
{
    return machine->issuers_from_ms;
}
