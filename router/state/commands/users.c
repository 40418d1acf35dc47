/* Users and devices: the commands that add, remove, attach and subscribe.
 *
 * 1. Mailbox numbers are 1, 2, 3 ... in the order of USER_ADD; users are never removed.
 * 2. Device numbers of a mailbox grow and are never reused, nor is an attach epoch of a device name: a
 * removed device leaves the epoch after its own as the floor for later ones, so that streams in other shards
 * keep their order, and its last connection is none of theirs. */
#include "router/state/machine_inner.h"

#include <stdlib.h>

#include "base/error.h"
#include "base/try.h"
#include "proto/address.h"
#include "router/state/directory/grants.h"
#include "router/state/paging/paging.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/directory/sign_ins.h"
#include "router/state/directory/tombstones.h"
#include "router/state/directory/users.h"

static struct wp_mailbox *user_find(const struct wp_machine *machine, const char *user)
{
    return wp_machine_user(machine, wp_slice(user, strlen(user)));
}

static int apply_user_add(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandUserAdd *command = message;
    if (!wp_address_valid(command->user)) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    struct wp_mailbox *mailbox = user_find(machine, command->user);
    if (mailbox) {
        result->error = mailbox->deactivated_ms ? WP_E_DEACTIVATED : WP_E_EXISTS;
        result->admin.mailbox = mailbox->number;
        return WP_OK;
    }
    if (machine->mailbox_count == WP_EXPIRY_MAILBOX_MAX) {
        result->error = WP_E_FULL;
        return WP_OK;
    }
    mailbox = wp_machine_mailbox_add(machine, wp_slice(command->user, strlen(command->user)));
    if (!mailbox) {
        return WP_E_NOMEM;
    }
    mailbox->created_ms = machine->time_ms;
    mailbox->dirty_user = true;
    mailbox->dirty_record = true;
    wp_machine_mailbox_dirty(machine, mailbox);
    result->admin.mailbox = mailbox->number;
    return WP_OK;
}

const struct wp_command_kind wp_command_user_add = {
    &wp__command_user_add__descriptor, apply_user_add, 1, WP_CMD_OPERATOR};

struct wp_device *wp_mailbox_device_new(
    struct wp_machine *machine, struct wp_mailbox *mailbox, const char *name)
{
    /* Vaults may hold shares under the numbers that lost entries gave out. */
    if (mailbox->next_device < machine->epoch.number) {
        uint32_t skipped = (uint32_t)machine->epoch.number - mailbox->next_device;
        mailbox->next_device += skipped;
        mailbox->reused_device += mailbox->reused_ms ? skipped : 0;
    }
    struct wp_device *device = wp_machine_device_add(machine, mailbox, name, mailbox->next_device);
    if (!device) {
        return NULL;
    }
    mailbox->next_device++;
    mailbox->dirty_user = true;
    device->created_ms = machine->time_ms;
    device->epoch = mailbox->epoch_floor;
    device->active_ms = machine->time_ms;
    wp_mailbox_device_active(machine, mailbox, device);
    wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_RECORD);
    return device;
}

void wp_device_begin(struct wp_mailbox *mailbox, struct wp_device *device, uint32_t lane, bool all)
{
    struct wp_cursor *cursor = &device->cursors[lane];
    cursor->passed = all ? 0 : mailbox->lanes[lane].tail;
    wp_cursor_recount(cursor, &mailbox->lanes[lane]);
    device->dirty |= WP_DEVICE_DIRTY_CURSOR(lane);
}

static int device_add_check(const struct wp_mailbox *mailbox, const Wp__CommandDeviceAdd *command)
{
    if (!wp_address_valid(command->device) || command->secret_hash.len != WP_SECRET_HASH_SIZE) {
        return WP_E_INVALID;
    }
    if (mailbox->deactivated_ms) {
        return WP_E_DEACTIVATED;
    }
    if (mailbox->left_ms) {
        return WP_E_LOCKED;
    }
    if (wp_mailbox_device_named(mailbox, command->device)) {
        return WP_E_EXISTS;
    }
    if (mailbox->kind == WP_USER_PERSON) {
        return WP_E_DENIED;
    }
    return mailbox->device_count < WP_DEVICES_MAX && mailbox->next_device < UINT32_MAX ? WP_OK : WP_E_FULL;
}

static int apply_device_add(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandDeviceAdd *command = message;
    struct wp_mailbox *mailbox = user_find(machine, command->user);
    if (!mailbox) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    wp_mailbox_touch(machine, mailbox);
    result->admin.mailbox = mailbox->number;
    result->error = device_add_check(mailbox, command);
    if (result->error) {
        return WP_OK;
    }
    wp_grants_drop(machine, mailbox); /* the first device decides */
    struct wp_device *device = wp_mailbox_device_new(machine, mailbox, command->device);
    if (!device) {
        return WP_E_NOMEM;
    }
    memcpy(device->secret_hash, command->secret_hash.data, WP_SECRET_HASH_SIZE);
    /* The first one gets everything kept, a later one what comes from now on unless the operator says so. */
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        wp_device_begin(mailbox, device, lane, command->from_oldest || mailbox->device_count == 1);
    }
    result->admin.device = device->number;
    return WP_OK;
}

const struct wp_command_kind wp_command_device_add = {
    &wp__command_device_add__descriptor, apply_device_add, 1, WP_CMD_OPERATOR};

/* Messages that only the removed device would still have got go to the ones that stay: adding a new phone and
 * then removing the lost one must not leave anything behind. */
static int orphans_adopt(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane,
    const struct wp_row *row, bool *inherited)
{
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        if (wp_cursor_owing(&mailbox->devices[i]->cursors[lane], row->sequence) != WP_SETTLED) {
            return WP_OK;
        }
    }
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        struct wp_device *device = mailbox->devices[i];
        int error = wp_cursor_owe(&device->cursors[lane], row);
        if (error) {
            return error;
        }
        wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_CURSOR(lane));
        *inherited = true;
    }
    return WP_OK;
}

int wp_mailbox_orphans_take(struct wp_machine *machine, struct wp_mailbox *mailbox, bool was_unreachable)
{
    bool inherited = false;
    bool reroutes = wp_mailbox_reroutes(machine, mailbox);
    int returned = reroutes ? wp_mailbox_reroute(machine, mailbox, was_unreachable)
                            : wp_mailbox_unreadable_return(machine, mailbox);
    if (returned) {
        return returned;
    }
    for (uint32_t lane = reroutes ? WP__LANE__RECEIPT : 0; lane < WP_SEQUENCE_COUNT; lane++) {
        for (uint32_t index = 0; index < mailbox->lanes[lane].count; index++) {
            const struct wp_row *row = wp_lane_row(&mailbox->lanes[lane], index);
            int error = row->acknowledged ? WP_OK : orphans_adopt(machine, mailbox, lane, row, &inherited);
            if (error) {
                return error;
            }
        }
    }
    wp_mailbox_sweep(machine, mailbox);
    return inherited ? wp_machine_emit(machine, WP_EVENT_MAILBOX_CHANGED, mailbox->number, 0) : WP_OK;
}

static void device_delete_rows(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    struct wp_key key;
    wp_key_device(&key, machine->shard, mailbox->number, device->number);
    wp_state_delete(machine->batch, wp_key_slice(&key));
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        wp_key_cursor(&key, machine->shard, mailbox->number, device->number, (uint8_t)lane);
        wp_state_delete(machine->batch, wp_key_slice(&key));
    }
    wp_enrolled_delete(machine, mailbox, device);
}

static int device_delete(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    uint32_t number = device->number;
    WP_TRY(wp_stat_devices_changed(machine, mailbox));
    wp_device_held_set(machine, device, false);
    /* 36: epochs begin anew with a new device */
    if (device->epoch > 0 && device->epoch >= mailbox->epoch_floor && WP_BUG != 36) {
        mailbox->epoch_floor = device->epoch + 1;
    }
    mailbox->dirty_user = true;
    wp_machine_mailbox_dirty(machine, mailbox);
    struct wp_device *peer = wp_device_bridge_peer(mailbox, device);
    if (peer && machine->level >= 4) {
        peer->of_bridge = true;
        wp_machine_device_dirty(machine, mailbox, peer, WP_DEVICE_DIRTY_RECORD);
    }
    device_delete_rows(machine, mailbox, device);
    wp_machine_device_drop(machine, mailbox, device);
    return wp_machine_emit(machine, WP_EVENT_DEVICE_REMOVED, mailbox->number, number);
}

int wp_mailbox_device_remove(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    WP_TRY(wp_machine_journal_device(machine, WP_JOURNAL_REMOVE, mailbox, device));
    if (machine->level >= 2 && device->enrolled) {
        WP_TRY(wp_tombstone_add(mailbox, device->enrolled->sign_key));
    }
    WP_TRY(wp_sign_in_end(machine, mailbox, device, true));
    return device_delete(machine, mailbox, device);
}

int wp_mailbox_device_retire(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device)
{
    WP_TRY(wp_sign_in_end(machine, mailbox, device, false));
    return device_delete(machine, mailbox, device);
}

static int apply_device_remove(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandDeviceRemove *command = message;
    struct wp_mailbox *mailbox = user_find(machine, command->user);
    struct wp_device *device = mailbox ? wp_mailbox_device_named(mailbox, command->device) : NULL;
    if (!device) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    wp_mailbox_touch(machine, mailbox);
    result->admin.mailbox = mailbox->number;
    result->admin.device = device->number;
    bool unreachable = wp_mailbox_unreachable(mailbox);
    WP_TRY(wp_mailbox_device_remove(machine, mailbox, device));
    WP_TRY(wp_lost_device_review(machine, mailbox));
    return wp_mailbox_orphans_take(machine, mailbox, unreachable);
}

const struct wp_command_kind wp_command_device_remove = {&wp__command_device_remove__descriptor,
    apply_device_remove, 1, WP_CMD_OPERATOR | WP_CMD_WHEN_FULL | WP_CMD_AFTER_CURSORS};

/* What is set aside counts as passed, so an acknowledged message may be free to go now. */
static int lane_attach(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device,
    uint32_t lane, bool went_well, uint32_t *set_aside)
{
    struct wp_cursor *cursor = &device->cursors[lane];
    uint32_t count;
    int error = wp_cursor_attach(cursor, &mailbox->lanes[lane], WP_SET_ASIDE_ATTEMPTS, went_well, &count);
    if (error) {
        return error;
    }
    wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_CURSOR(lane));
    *set_aside += count;
    for (uint32_t i = cursor->owed_count; i > 0 && count > 0; i--) {
        const struct wp_owed *owed = &cursor->owed[i - 1];
        if (owed->set_aside) {
            uint32_t index = wp_lane_find(&mailbox->lanes[lane], owed->sequence);
            *set_aside -= wp_mailbox_drop_if_free(machine, mailbox, lane, index);
        }
    }
    return WP_OK;
}

/* A device that does not want receipts holds none. */
static void subscribe_receipts(struct wp_machine *machine, struct wp_mailbox *mailbox,
    struct wp_device *device, bool receipts, bool notices)
{
    bool ended = (device->receipts_subscribed && !receipts) || (device->notices_subscribed && !notices);
    device->notices_subscribed = notices;
    device->acknowledges = device->acknowledges || (notices && device->enrolled);
    device->receipts_subscribed = receipts;
    if (ended) {
        wp_mailbox_sweep(machine, mailbox);
    }
}

static int apply_attach(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandAttach *command = message;
    struct wp_mailbox *mailbox = user_find(machine, command->user);
    struct wp_device *device = mailbox ? wp_mailbox_device_named(mailbox, command->device) : NULL;
    if (!device) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    return wp_device_attach(machine, mailbox, device, command, result);
}

/* What the old connection acknowledged must be recorded before the new epoch counts delivery attempts. */
const struct wp_command_kind wp_command_attach = {
    &wp__command_attach__descriptor, apply_attach, 1, WP_CMD_AFTER_CURSORS};

/* From level 5, a device without subscriptions can have a session too, so that its MQTT library sends again
 * what is unacknowledged. Only enrolled devices have tokens, so the others record it in `connection`. */
static bool keeps_bare_session(const struct wp_machine *machine, const struct wp_device *device)
{
    return machine->level >= 5 && !device->enrolled && device->connection != 0;
}

static bool is_subscribed(const struct wp_device *device)
{
    return device->inbox_subscribed || device->receipts_subscribed || device->notices_subscribed;
}

/* Each token opens one connection, which may ask more than once: its answer was lost. */
static int attach_check(const struct wp_device *device, const Wp__CommandAttach *command)
{
    if (command->number && command->number != device->number) {
        return WP_E_AUTH;
    }
    if (wp_device_barred(device)) {
        return wp_device_barred(device);
    }
    bool again = command->token_ms == device->token_ms && command->connection == device->connection &&
                 device->token_ms > 0;
    bool fresh =
        command->token_ms > device->token_ms || WP_BUG == 51; /* 51: a token opens many connections */
    return !device->enrolled || fresh || again ? WP_OK : WP_E_AUTH;
}

int wp_device_attach(struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_device *device,
    const Wp__CommandAttach *command, struct wp_result *result)
{
    int error = WP_OK;
    result->error = attach_check(device, command);
    if (result->error) {
        return WP_OK;
    }
    device->token_ms = command->token_ms;
    bool resumes_bare = keeps_bare_session(machine, device) && !command->clean_start;
    if (!resumes_bare) {
        device->connection = command->connection;
    }
    wp_mailbox_touch(machine, mailbox);
    wp_mailbox_device_active(machine, mailbox, device);
    device->epoch++;
    device->inbox_subscribed = device->inbox_subscribed && !command->clean_start;
    subscribe_receipts(machine, mailbox, device, device->receipts_subscribed && !command->clean_start,
        device->notices_subscribed && !command->clean_start);
    result->attach.session_present = resumes_bare || is_subscribed(device);
    wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_RECORD);
    bool went_well = true;
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        went_well = went_well && device->cursors[lane].overdue == 0;
    }
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT && !error; lane++) {
        error = lane_attach(machine, mailbox, device, lane, went_well, &result->attach.set_aside);
    }
    result->attach.mailbox = mailbox->number;
    result->attach.device = device->number;
    result->attach.epoch = device->epoch;
    result->attach.inbox_subscribed = device->inbox_subscribed;
    result->attach.receipts_subscribed = device->receipts_subscribed;
    result->attach.notices_subscribed = device->notices_subscribed;
    return error;
}

static int apply_subscribe(struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandSubscribe *command = message;
    struct wp_mailbox *mailbox = user_find(machine, command->user);
    struct wp_device *device = mailbox ? wp_mailbox_device_named(mailbox, command->device) : NULL;
    if (!device) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    result->admin.mailbox = mailbox->number;
    result->admin.device = device->number;
    if (command->epoch != device->epoch) {
        result->error = WP_E_STALE_EPOCH;
        return WP_OK;
    }
    wp_mailbox_touch(machine, mailbox);
    if (machine->level >= 5 && !device->enrolled) { /* From nothing to nothing: it asks for a bare session. */
        device->connection =
            !is_subscribed(device) && !command->inbox && !command->receipts && !command->notices;
    }
    device->inbox_subscribed = command->inbox;
    result->admin.had_receipts = device->receipts_subscribed;
    result->admin.had_notices = device->notices_subscribed;
    subscribe_receipts(machine, mailbox, device, command->receipts, command->notices && machine->level >= 2);
    wp_machine_device_dirty(machine, mailbox, device, WP_DEVICE_DIRTY_RECORD);
    return WP_OK;
}

const struct wp_command_kind wp_command_subscribe = {
    &wp__command_subscribe__descriptor, apply_subscribe, 1, 0};
