/* Decides what becomes of a waiting message that no usable device can decrypt.
 *
 * 1. Nothing ends while the person has no usable device: nobody could be given a new copy or a notice.
 * 2. A person's message is refused as stale-devices, so that its sender encrypts it again. That waits for a
 *    device with a prekey, because the new copy would otherwise be unauthenticated.
 * 3. An integration's message is refused and passes to the usable devices, which cannot decrypt it and show
 *    a notice. Below feature level 3, it first waits until a locked device is wiped or removed.
 * 4. A row that passed on this way has a receipt_state, and never makes a second receipt.
 * 5. A plain message passes on as it is. */
#include "router/state/mailbox/reroute.h"

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/history.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/history_keys.h"
#include "router/state/traces/traces.h"

/* The best device that is owed a message. */
enum reader { READER_NONE, READER_LOCKED, READER_USABLE };

static enum reader reader_of(const struct wp_device *device)
{
    if (wp_device_usable(device)) {
        return READER_USABLE;
    }
    return wp_device_barred(device) == WP_E_WIPED ? READER_NONE : READER_LOCKED;
}

/* Of the devices that are owed `row`, or of all if it is NULL. */
static enum reader reader_best(const struct wp_mailbox *mailbox, uint32_t lane, const struct wp_row *row)
{
    enum reader best = READER_NONE;
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        bool owed = !row || wp_cursor_owing(&device->cursors[lane], row->sequence) != WP_SETTLED;
        if (owed && reader_of(device) > best) {
            best = reader_of(device);
        }
    }
    return best;
}

bool wp_mailbox_unreachable(const struct wp_mailbox *mailbox)
{
    return mailbox->kind == WP_USER_PERSON && reader_best(mailbox, 0, NULL) != READER_USABLE;
}

bool wp_mailbox_lacks_devices(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    return mailbox->device_count == 0 ||
           (wp_mailbox_reroutes(machine, mailbox) && reader_best(mailbox, 0, NULL) == READER_NONE);
}

bool wp_mailbox_takes_messages(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    return wp_history_is_on(machine, mailbox) || !wp_mailbox_lacks_devices(machine, mailbox);
}

bool wp_mailbox_reroutes(const struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    return machine->level >= 2 && mailbox->kind == WP_USER_PERSON;
}

static bool sealed_as(const struct wp_row *row, Wp__Sealing sealing)
{
    return row->sealing == 1 + sealing;
}

[[nodiscard]] static int sender_tell(struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_row *row, Wp__ReceiptState state, int error)
{
    if (wp_row_unreported(machine, row, state)) {
        return WP_OK;
    }
    return wp_machine_ended(machine, wp_intern_name(&machine->intern, row->sender), row->id,
        wp_mailbox_key(mailbox), state, error);
}

int wp_mailbox_queue(struct wp_machine *machine, struct wp_mailbox *mailbox, uint32_t lane,
    struct wp_row *row, uint64_t accepted_ms, struct wp_slice envelope, Wp__Sealing sealing)
{
    row->sealing = wp_mailbox_reroutes(machine, mailbox) ? (1 + sealing) & WP_ROW_SEALING_MAX : 0;
    row->has_mailbox_part = wp_history_covers(machine, mailbox, envelope);
    int error = wp_mailbox_append(machine, mailbox, lane, row, accepted_ms, envelope);
    if (!error && sealed_as(row, WP__SEALING__DEVICE) && wp_mailbox_unreachable(mailbox)) {
        error = sender_tell(machine, mailbox, row, WP__RECEIPT_STATE__QUEUED, WP_E_LOCKED);
    }
    return error;
}

int wp_mailbox_resend_ask(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, struct wp_slice sender, const uint8_t *id)
{
    struct wp_slice person = wp_mailbox_key(mailbox);
    bool wakes = machine->level >= 3 && mailbox->kind == WP_USER_PERSON && !wp_slice_equal(person, sender);
    return wakes ? wp_machine_ended(machine, sender, id, person, WP__RECEIPT_STATE__RESEND, WP_OK) : WP_OK;
}

struct pass {
    struct wp_machine *machine;
    struct wp_mailbox *mailbox;
    bool unreachable;
    bool changed;   /* `unreachable` is new. */
    bool prekeys;   /* A usable device can start sessions. */
    bool inherited; /* A subscribed device is owed something below its position. */
};

[[nodiscard]] static int row_pass_on(struct pass *pass, uint32_t lane, const struct wp_row *row)
{
    int error = WP_OK;
    for (uint32_t i = 0; i < pass->mailbox->device_count && !error; i++) {
        struct wp_device *device = pass->mailbox->devices[i];
        struct wp_cursor *cursor = &device->cursors[lane];
        if (wp_row_is_status(pass->machine, row)) {
            continue; /* It waits until the device says that it can show one (wp_statuses_owe). */
        }
        if (reader_of(device) == READER_USABLE && wp_cursor_owing(cursor, row->sequence) == WP_SETTLED) {
            error = wp_cursor_owe(cursor, row);
            wp_machine_device_dirty(pass->machine, pass->mailbox, device, WP_DEVICE_DIRTY_CURSOR(lane));
            pass->inherited = pass->inherited || device->inbox_subscribed;
        }
    }
    return error;
}

[[nodiscard]] static int persons_row_handle(struct pass *pass, uint32_t lane, uint32_t index)
{
    const struct wp_row *row = wp_lane_row(&pass->mailbox->lanes[lane], index);
    if (pass->prekeys && reader_best(pass->mailbox, lane, row) != READER_USABLE) {
        int error =
            sender_tell(pass->machine, pass->mailbox, row, WP__RECEIPT_STATE__REFUSED, WP_E_STALE_DEVICES);
        if (!error && !row->quiet) {
            error = wp_mailbox_resend_ask(
                pass->machine, pass->mailbox, wp_intern_name(&pass->machine->intern, row->sender), row->id);
        }
        return error ? error : wp_mailbox_remove(pass->machine, pass->mailbox, lane, index);
    }
    int warning = pass->unreachable ? WP_E_LOCKED : WP_OK;
    return pass->changed ? sender_tell(pass->machine, pass->mailbox, row, WP__RECEIPT_STATE__QUEUED, warning)
                         : WP_OK;
}

/* Also takes a row that was queued at feature level 1, which may be a person's. */
[[nodiscard]] static int other_row_handle(struct pass *pass, uint32_t lane, struct wp_row *row)
{
    enum reader reader = reader_best(pass->mailbox, lane, row);
    if (row->receipt_state || (sealed_as(row, WP__SEALING__PLAIN) && reader != READER_USABLE)) {
        return row_pass_on(pass, lane, row);
    }
    bool waits = reader == READER_USABLE || (reader == READER_LOCKED && pass->machine->level < 3);
    if (pass->unreachable || waits || (!row->sealing && !pass->prekeys)) {
        return WP_OK;
    }
    row->receipt_state = WP_BUG_IS(NOTICE_ENDS_TWICE) ? 0 : WP__RECEIPT_STATE__REFUSED;
    wp_mailbox_row_changed(pass->machine, pass->mailbox, lane, row);
    int error =
        sender_tell(pass->machine, pass->mailbox, row, WP__RECEIPT_STATE__REFUSED, WP_E_STALE_DEVICES);
    return error ? error : row_pass_on(pass, lane, row);
}

[[nodiscard]] static int lane_scan(struct pass *pass, uint32_t lane)
{
    const struct wp_lane *rows = &pass->mailbox->lanes[lane];
    int error = WP_OK;
    for (uint32_t index = 0; index < rows->count && !error;) {
        struct wp_row *row = wp_lane_row(rows, index);
        uint32_t count = rows->count;
        if (!row->acknowledged) {
            error = sealed_as(row, WP__SEALING__DEVICE) ? persons_row_handle(pass, lane, index)
                                                        : other_row_handle(pass, lane, row);
        }
        index += rows->count == count;
    }
    return error;
}

/* Whether the person can still take them is for each page to decide. */
[[nodiscard]] static int deferred_pages_start(struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    const struct wp_lane *rows = &mailbox->lanes[WP__LANE__ROUTINE];
    for (uint32_t index = 0; index < rows->count; index++) {
        struct wp_row *row = wp_lane_row(rows, index);
        if (row->deferred_ms) {
            WP_TRY(wp_page_start_later(machine, mailbox, row));
            wp_mailbox_row_changed(machine, mailbox, WP__LANE__ROUTINE, row);
        }
    }
    return WP_OK;
}

int wp_mailbox_reroute(struct wp_machine *machine, struct wp_mailbox *mailbox, bool was_unreachable)
{
    WP_TRY(wp_history_absence_note(machine, mailbox, wp_mailbox_unreachable(mailbox)));
    WP_TRY(deferred_pages_start(machine, mailbox));
    int error = wp_stat_devices_changed(machine, mailbox);
    if (error || !wp_mailbox_reroutes(machine, mailbox)) {
        return error;
    }
    struct pass pass = {
        .machine = machine, .mailbox = mailbox, .unreachable = wp_mailbox_unreachable(mailbox)};
    pass.changed = pass.unreachable != was_unreachable;
    pass.prekeys = wp_mailbox_has_prekey(mailbox);
    for (uint32_t lane = 0; lane < WP_LANE_COUNT && !error; lane++) {
        error = lane_scan(&pass, lane);
    }
    return error || !pass.inherited ? error
                                    : wp_machine_emit(machine, WP_EVENT_MAILBOX_CHANGED, mailbox->number, 0);
}
