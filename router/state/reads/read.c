/* Reads of the leader: nothing here changes the machine. */
#include "router/state/machine_inner.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/error.h"
#include "router/state/traces/traces.h"
#include "router/state/directory/clients.h"
#include "router/state/directory/users.h"

void wp_machine_secret_hash(
    const uint8_t key[32], struct wp_slice secret, uint8_t ret_hash[WP_SECRET_HASH_SIZE])
{
    _Static_assert(WP_SECRET_HASH_SIZE == crypto_generichash_BYTES, "BLAKE2b-256");
    crypto_generichash(ret_hash, WP_SECRET_HASH_SIZE, secret.data, secret.size, key, 32);
}

static struct wp_device *device_find(
    const struct wp_machine *machine, const char *user, const char *device, struct wp_mailbox **ret_mailbox)
{
    *ret_mailbox = wp_machine_user(machine, wp_slice(user, strlen(user)));
    return *ret_mailbox ? wp_mailbox_device_named(*ret_mailbox, device) : NULL;
}

static struct wp_device_view view_of(const struct wp_mailbox *mailbox, const struct wp_device *device)
{
    uint64_t wiped_ms = device->enrolled ? device->enrolled->share.wiped_ms : 0;
    return (struct wp_device_view){
        .mailbox = mailbox->number,
        .device = device->number,
        .epoch = device->epoch,
        .inbox_subscribed = device->inbox_subscribed,
        .receipts_subscribed = device->receipts_subscribed,
        .notices_subscribed = device->notices_subscribed,
        /* By chance also true of another one, once: it connects again, under an epoch above. */
        .is_new = device->epoch == mailbox->epoch_floor,
        .barred = wp_device_barred(device),
        .barred_ms = wiped_ms ? wiped_ms : device->locked_ms,
        .confirmed = device->confirmed_ms > 0,
        .sign_key = device->enrolled ? device->enrolled->sign_key : NULL,
        .token_ms = device->token_ms,
        .connection = device->connection,
        .one_time_left = device->enrolled ? device->enrolled->one_time_count : 0,
        .one_time_last = device->enrolled ? device->enrolled->one_time_last : 0,
        .until_ms = device->enrolled ? device->enrolled->until_ms : 0,
        .has_older_prekey = wp_device_has_older_prekey(device),
    };
}

void wp_machine_certificate_secret(
    const uint8_t key[32], const uint8_t public_key[32], uint8_t ret_secret[32])
{
    static const uint8_t context[] = "wardpost/certificate/v1"; /* with its zero byte */
    crypto_generichash_state state;
    crypto_generichash_init(&state, key, 32, 32);
    crypto_generichash_update(&state, context, sizeof context);
    crypto_generichash_update(&state, public_key, 32);
    crypto_generichash_final(&state, ret_secret, 32);
}

int wp_machine_authenticate(const struct wp_machine *machine, const uint8_t key[32], const char *user,
    const char *device, struct wp_slice secret, struct wp_device_view *ret_view)
{
    static const uint8_t nobody[WP_SECRET_HASH_SIZE];
    uint8_t hash[WP_SECRET_HASH_SIZE];
    wp_machine_secret_hash(key, secret, hash);
    struct wp_mailbox *mailbox;
    const struct wp_device *found = device_find(machine, user, device, &mailbox);
    int differ = sodium_memcmp(hash, found ? found->secret_hash : nobody, sizeof hash);
    if (!found || found->enrolled || differ) {
        return WP_E_AUTH;
    }
    *ret_view = view_of(mailbox, found);
    return WP_OK;
}

int wp_machine_device_find(
    const struct wp_machine *machine, const char *user, const char *device, struct wp_device_view *ret_view)
{
    struct wp_mailbox *mailbox;
    const struct wp_device *found = device_find(machine, user, device, &mailbox);
    if (!found) {
        return WP_E_NOT_FOUND;
    }
    *ret_view = view_of(mailbox, found);
    return WP_OK;
}

bool wp_machine_user_exists(const struct wp_machine *machine, const char *user)
{
    return wp_machine_user(machine, wp_slice(user, strlen(user))) != NULL;
}

const char *wp_machine_mailbox_user(const struct wp_machine *machine, uint64_t mailbox)
{
    const struct wp_mailbox *found = wp_machine_mailbox(machine, mailbox);
    return found ? found->user : NULL;
}

static bool row_pending(const struct wp_machine *machine, const struct wp_device *device, Wp__Lane lane,
    const struct wp_row *row, uint64_t now_ms, struct wp_pending *ret_pending)
{
    const struct wp_cursor *cursor = &device->cursors[lane];
    /* Dispatch serves the lane with either subscription, so the other one's rows are skipped here. */
    bool filtered = lane == WP__LANE__RECEIPT && device->receipts_subscribed != device->notices_subscribed;
    if (row->expires_ms <= now_ms || (filtered && !wp_device_wants(device, row->receipt_state))) {
        return false;
    }
    *ret_pending = (struct wp_pending){
        .sequence = row->sequence,
        .expires_ms = row->expires_ms,
        .body = row->body,
        .pack = wp_pack_number(machine, lane, row),
        .size = row->size,
        .sent_before = row->sequence <= cursor->sent,
        .notice = wp_receipt_is_notice(row->receipt_state),
    };
    return true;
}

bool wp_machine_next_pending(const struct wp_machine *machine, uint64_t mailbox, uint32_t device,
    Wp__Lane lane, uint64_t after, uint64_t now_ms, struct wp_pending *ret_pending)
{
    const struct wp_mailbox *box = wp_machine_mailbox(machine, mailbox);
    const struct wp_device *found = box ? wp_mailbox_device(box, device) : NULL;
    if (!found || lane >= WP_SEQUENCE_COUNT) {
        return false;
    }
    const struct wp_cursor *cursor = &found->cursors[lane];
    const struct wp_lane *rows = &box->lanes[lane];
    for (uint32_t i = wp_cursor_lower_bound(cursor, after + 1); i < cursor->owed_count; i++) {
        const struct wp_owed *owed = &cursor->owed[i];
        const struct wp_row *row = wp_lane_row(rows, wp_lane_find(rows, owed->sequence));
        if (!owed->set_aside && row_pending(machine, found, lane, row, now_ms, ret_pending)) {
            return true;
        }
    }
    uint64_t above = after > cursor->passed ? after : cursor->passed;
    for (uint32_t i = wp_lane_lower_bound(rows, above + 1); i < rows->count; i++) {
        if (row_pending(machine, found, lane, wp_lane_row(rows, i), now_ms, ret_pending)) {
            return true;
        }
    }
    return false;
}

uint64_t wp_machine_expiry_due_ms(const struct wp_machine *machine)
{
    const struct wp_expiry_entry *first = wp_expiry_first(&machine->expiry);
    uint64_t due_ms = wp_packs_due_ms(machine);
    if (first && first->expires_ms < due_ms) {
        return first->expires_ms;
    }
    return due_ms;
}

uint64_t wp_machine_seen_window_ms(const struct wp_machine *machine, uint64_t now_ms)
{
    return wp_seen_window_ms(machine->seen, now_ms);
}

void wp_machine_totals(const struct wp_machine *machine, struct wp_machine_totals *ret_totals)
{
    *ret_totals = (struct wp_machine_totals){
        .users = machine->mailbox_count,
        .devices = machine->devices,
        .held = machine->held,
        .shares_lost = machine->shares_lost,
        .messages = machine->messages,
        .bytes = machine->bytes,
        .receipts = machine->receipts,
        .bodies = machine->bodies.count,
        .teams = machine->teams.count - machine->group_count,
        .outbox_items = machine->outbox.items,
        .outbox_pushed = machine->outbox.pushed,
        .outbox_bytes = machine->outbox.bytes,
    };
    memcpy(ret_totals->drops, machine->drops, sizeof ret_totals->drops);
}

static uint64_t set_aside_count(const struct wp_device *device)
{
    uint64_t count = 0;
    for (uint32_t lane = 0; lane < WP_LANE_COUNT; lane++) {
        for (uint32_t i = 0; i < device->cursors[lane].owed_count; i++) {
            count += device->cursors[lane].owed[i].set_aside;
        }
    }
    return count;
}

/* A restore moves each device's last sign of life forward by the lost period, so that the period does not
 * count as idle time. People must see the true time, for example that of a lost phone. */
static uint64_t active_before_epoch(const struct wp_machine_epoch *epoch, uint64_t active_ms)
{
    if (epoch->state_ms >= epoch->began_ms || active_ms > epoch->began_ms) {
        return active_ms;
    }
    return active_ms - MIN(active_ms, epoch->began_ms - epoch->state_ms);
}

int wp_machine_devices_each(const struct wp_machine *machine, const char *user,
    void (*each)(void *context, const struct wp_device_detail *detail), void *context)
{
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_slice(user, strlen(user)));
    if (!mailbox) {
        return WP_E_NOT_FOUND;
    }
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        struct wp_device_detail detail = {
            .device = device->name,
            .number = device->number,
            .created_ms = device->created_ms,
            .epoch = device->epoch,
            .active_ms = active_before_epoch(&machine->epoch, device->active_ms),
            .seen_ms = device->seen_ms,
            .inbox_subscribed = device->inbox_subscribed,
            .receipts_subscribed = device->receipts_subscribed,
            .inactive = device->inactive,
            .enrolled = device->enrolled != NULL,
            .of_bridge = wp_device_is_bridge(mailbox, device),
            .locked_ms = device->locked_ms,
            .share_lost = wp_device_share_lost(device),
            .confirmed_ms = device->confirmed_ms,
            .one_time_left = device->enrolled ? device->enrolled->one_time_count : 0,
            .set_aside = set_aside_count(device),
            .until_ms = device->enrolled ? device->enrolled->until_ms : 0,
            .release = wp_device_release(device),
            .is_usable = wp_device_usable(device),
            .is_refused = wp_device_is_refused(machine, device),
        };
        for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
            detail.pending[lane] = device->cursors[lane].pending;
        }
        each(context, &detail);
    }
    return WP_OK;
}
