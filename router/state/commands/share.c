/* SHARE_ASK, DEVICE_WIPE: the share of a device's store key that the cluster keeps (docs/developer/device.md,
 * "Lock and wipe"). The share itself is in the vaults (vault.h); here is only which one there must be.
 *
 * 1. A share is named here only after a majority of the replicas keeps it.
 * 2. A wrong proof is counted before anybody is answered; the tenth locks the device.
 * 3. A wiped device stays wiped until it is removed.
 * 4. A device that has a share never gets another: so it can be told which ones nobody will ever need.
 * 5. A deposit gives the device nothing, and is refused for one that is locked, wiped or held. */
#include "router/state/machine_inner.h"

#include <sodium.h>
#include <stdio.h>

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/grants.h"
#include "router/state/paging/paging.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/directory/sign_ins.h"
#include "router/state/directory/users.h"

#define PROOFS_WRONG_MAX 10u
#define WIPE_CONFIRM_MS (10ull * 60 * 1000)

static struct wp_device *device_named(struct wp_machine *machine, const char *user, const char *device,
    struct wp_mailbox **ret_mailbox, struct wp_result *result)
{
    *ret_mailbox = wp_machine_user(machine, wp_text_slice(user));
    struct wp_device *found = *ret_mailbox ? wp_mailbox_device_named(*ret_mailbox, device) : NULL;
    if (found) {
        result->admin.mailbox = (*ret_mailbox)->number;
        result->admin.device = found->number;
    }
    return found;
}

static int device_lock(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    bool unreachable = wp_mailbox_unreachable(mailbox);
    bool wiped = device->enrolled->share.wiped_ms != 0;
    if (wp_machine_journal_device(machine, wiped ? WP_JOURNAL_WIPE : WP_JOURNAL_LOCK, mailbox, device)) {
        return WP_E_NOMEM;
    }
    wp_device_held_set(machine, device, false);
    device->locked_ms = device->locked_ms ? device->locked_ms : machine->time_ms;
    device->pin_lock = !wiped && machine->level >= 5;
    device->confirmed_ms = 0; /* it has to hear of this too */
    wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_RECORD);
    WP_TRY(wp_machine_emit(machine, WP_EVENT_DEVICE_LOCKED, mailbox->number, device->number));
    WP_TRY(wp_lost_device_review(machine, mailbox));
    return wp_mailbox_reroute(machine, mailbox, unreachable);
}

/* --- the question ------------------------------------------------------------------------------------------
 */

/* Both count until the new one was used: the device may not have heard that it was taken. */
static void proof_renew(struct wp_share *share, const Wp__CommandShareAsk *command)
{
    if (command->new_proof.len == sizeof share->proof) {
        memcpy(share->proof_before, command->proof.data, sizeof share->proof_before);
        memcpy(share->proof, command->new_proof.data, sizeof share->proof);
        share->changed = true;
    }
}

static int proof_first(struct wp_share *share, const Wp__CommandShareAsk *command)
{
    if (command->share.len != sizeof share->id) {
        return WP_E_UNAVAILABLE; /* the leader thought that there was one: it asks again */
    }
    memcpy(share->id, command->share.data, sizeof share->id);
    memcpy(share->proof, command->proof.data, sizeof share->proof);
    share->named = true;
    proof_renew(share, command);
    return WP_OK;
}

static int proof_check(struct wp_share *share, const Wp__CommandShareAsk *command)
{
    bool now = sodium_memcmp(share->proof, command->proof.data, sizeof share->proof) == 0;
    bool before = share->changed &&
                  sodium_memcmp(share->proof_before, command->proof.data, sizeof share->proof_before) == 0;
    if (!now && !before) {
        share->wrong++;
        return share->wrong >= PROOFS_WRONG_MAX ? WP_E_LOCKED : WP_E_PIN;
    }
    share->wrong = 0;
    if (now) {
        sodium_memzero(share->proof_before, sizeof share->proof_before);
        share->changed = false;
    }
    proof_renew(share, command);
    return WP_OK;
}

/* The device has shown the share itself, which is all that a proof would get it. */
static int proof_deposit(
    const struct wp_machine *machine, struct wp_share *share, const Wp__CommandShareAsk *command)
{
    if (command->share.len != sizeof share->id ||
        (share->named && memcmp(share->id, command->share.data, sizeof share->id) != 0)) {
        return WP_E_DENIED;
    }
    sodium_memzero(share->proof_before, sizeof share->proof_before);
    share->changed = false;
    share->deposited_ms = machine->time_ms;
    return proof_first(share, command);
}

static int loss_end(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    bool unreachable = wp_mailbox_unreachable(mailbox);
    wp_device_loss_set(machine, device, WP_LOSS_NONE);
    int error = wp_grants_spare(machine, mailbox, device);
    return error ? error : wp_mailbox_reroute(machine, mailbox, unreachable);
}

static int apply_share_ask(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandShareAsk *command = message;
    struct wp_mailbox *mailbox;
    struct wp_device *device = device_named(machine, command->user, command->device, &mailbox, result);
    if (!device || !device->enrolled || device->number != command->number) {
        result->error = WP_E_NOT_FOUND;
    } else if (command->proof.len != sizeof device->enrolled->share.proof) {
        result->error = WP_E_INVALID;
    } else {
        result->error = wp_device_barred(device);
    }
    if (result->error) {
        return WP_OK;
    }
    struct wp_share *share = &device->enrolled->share;
    bool first = !share->named;
    bool deposit = command->deposit && machine->level >= 3;
    result->error = deposit ? proof_deposit(machine, share, command)
                    : first ? proof_first(share, command)
                            : proof_check(share, command);
    int error = WP_OK;
    char name[2 * WP_NAME_SIZE_MAX + 2];
    snprintf(name, sizeof name, "%s/%s", mailbox->user, device->name);
    if (result->error == WP_E_LOCKED) {
        share->wrong = 0; /* ten more once it is unlocked */
        error = device_lock(machine, mailbox, device);
        error = error ? error : wp_machine_audit(machine, name, "lock", name, WP_E_PIN);
    } else if (!result->error) {
        error = share->loss ? loss_end(machine, mailbox, device) : WP_OK;
        error = error || !deposit ? error : wp_machine_audit(machine, name, "deposit", name, WP_OK);
    }
    machine->shares_version += first;
    return error ? error : wp_enrolled_put(machine, mailbox, device);
}

const struct wp_command_kind wp_command_share_ask = {
    &wp__command_share_ask__descriptor, apply_share_ask, 1, 0};

/* --- wipe --------------------------------------------------------------------------------------------------
 */

/* Whether somebody else asked for it just now, and one of the two is an administrator. */
static bool wipe_confirmed(
    const struct wp_machine *machine, const struct wp_share *share, const char *by, bool helpdesk)
{
    if (helpdesk && share->asked_by_helpdesk && !WP_BUG_IS(HELPDESK_WIPES_ALONE)) {
        return false;
    }
    return share->asked_by[0] && strcmp(share->asked_by, by) != 0 &&
           machine->time_ms < share->asked_ms + WIPE_CONFIRM_MS;
}

static int apply_device_wipe(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandDeviceWipe *command = message;
    struct wp_mailbox *mailbox;
    struct wp_device *device = device_named(machine, command->user, command->device, &mailbox, result);
    if (!device) {
        result->error = WP_E_NOT_FOUND;
    } else if (!device->enrolled) {
        result->error = WP_E_DENIED;
    } else if (!command->by[0] || strlen(command->by) > WP_NAME_SIZE_MAX) {
        result->error = WP_E_INVALID;
    }
    if (result->error || device->enrolled->share.wiped_ms) {
        return WP_OK;
    }
    struct wp_share *share = &device->enrolled->share;
    int error = WP_OK;
    bool helpdesk = command->from_helpdesk && machine->level >= 4;
    if (command->alone || wipe_confirmed(machine, share, command->by, helpdesk)) {
        share->wiped_ms = machine->time_ms;
        sodium_memzero(share->proof, sizeof share->proof);
        sodium_memzero(share->proof_before, sizeof share->proof_before);
        share->changed = false;
        WP_TRY(wp_mailbox_bar_set(machine, mailbox, true));
        error = device_lock(machine, mailbox, device);
        wp_device_loss_set(machine, device, WP_LOSS_NONE);
    } else {
        strcpy(share->asked_by, command->by); /* checked before */
        share->asked_ms = machine->time_ms;
        share->asked_by_helpdesk = helpdesk;
    }
    machine->shares_version++;
    return error ? error : wp_enrolled_put(machine, mailbox, device);
}

const struct wp_command_kind wp_command_device_wipe = {&wp__command_device_wipe__descriptor,
    apply_device_wipe, 1, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};

/* --- records -----------------------------------------------------------------------------------------------
 */

/* --- reads -------------------------------------------------------------------------------------------------
 */

static struct wp_share_view view_of(const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    const struct wp_share *share = &device->enrolled->share;
    return (struct wp_share_view){
        .mailbox = mailbox->number,
        .device = device->number,
        .id = share->named ? share->id : NULL,
        .wiped_ms = share->wiped_ms,
        .asked_by = share->asked_by,
        .asked_ms = share->asked_ms,
        .loss = (enum wp_share_loss)share->loss,
        .deposited_ms = share->deposited_ms,
    };
}

int wp_machine_share_find(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t device, struct wp_share_view *ret_view)
{
    const struct wp_mailbox *box = wp_machine_mailbox(machine, mailbox);
    const struct wp_device *found = box ? wp_mailbox_device(box, device) : NULL;
    if (!found || !found->enrolled) {
        return WP_E_NOT_FOUND;
    }
    *ret_view = view_of(box, found);
    return WP_OK;
}

bool wp_machine_share_possible(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t device, const uint8_t id[16])
{
    const struct wp_mailbox *box = wp_machine_mailbox(machine, mailbox);
    const struct wp_device *found = box ? wp_mailbox_device(box, device) : NULL;
    if (!found) {
        return !box || device >= box->next_device;
    }
    const struct wp_share *share = found->enrolled ? &found->enrolled->share : NULL;
    return share && (!share->named || memcmp(share->id, id, sizeof share->id) == 0);
}

void wp_machine_shares_each(const struct wp_machine *machine,
    void (*each)(void *context, const struct wp_share_view *view), void *context)
{
    for (uint32_t i = 0; i < machine->mailbox_count && machine->persons > 0; i++) {
        const struct wp_mailbox *mailbox = machine->mailboxes[i];
        for (uint32_t d = 0; d < mailbox->device_count; d++) {
            const struct wp_device *device = mailbox->devices[d];
            if (device->enrolled && device->enrolled->share.named) {
                const struct wp_share_view view = view_of(mailbox, device);
                each(context, &view);
            }
        }
    }
}

uint64_t wp_machine_shares_version(const struct wp_machine *machine)
{
    return machine->shares_version;
}
