/* The commands PUSH_SET and PUSH_RESULT, and their record.
 *
 * `woken` never decreases, so a row is reported as notified at most once for each device. */
#include "router/state/push/push.h"
#include "router/state/directory/clients.h"
#include "router/state/directory/history.h"

#include <stdlib.h>

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/push.h"
#include "router/state/directory/users.h"
#include "router/state/machine_inner.h"
#include "router/state/paging/paging.h"
#include "router/state/push/mutes.h"

#define SUBJECT_ROWS_MAX 128U /* A look must stay cheap, so further rows count as messages. */
#define PACKED_SIZE_MAX (WP_PUSH_ENDPOINT_MAX + WP_PUSH_APP_MAX + WP_PUSH_KEY_SIZE + WP_PUSH_AUTH_SIZE + 16U)

static struct wp_device *enrolled_find(const struct wp_machine *machine, uint64_t mailbox, uint64_t number)
{
    const struct wp_mailbox *box = wp_machine_mailbox(machine, mailbox);
    struct wp_device *device = box ? wp_mailbox_device(box, number) : NULL;
    return device && device->enrolled ? device : NULL;
}

const struct wp_device_push *wp_machine_push(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t device)
{
    static const struct wp_device_push none;
    const struct wp_device *found = enrolled_find(machine, mailbox, device);
    return found && found->enrolled->push ? found->enrolled->push : &none;
}

/* A phone whose share is lost is woken too: it may still hold the share, and deposits it when it is opened.
 */
static bool is_wakeable(const struct wp_device *device)
{
    return device && device->enrolled && device->enrolled->push &&
           device->enrolled->push->subscription_size > 0 && !wp_device_barred(device);
}

static uint32_t devices_list(const struct wp_mailbox *box, bool (*is)(const struct wp_device *device),
    uint32_t ret_devices[WP_DEVICES_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; box && i < box->device_count && count < WP_DEVICES_MAX; i++) {
        if (is(box->devices[i])) {
            ret_devices[count++] = box->devices[i]->number;
        }
    }
    return count;
}

uint32_t wp_machine_usable(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t ret_devices[WP_DEVICES_MAX])
{
    return devices_list(wp_machine_mailbox(machine, mailbox), wp_device_usable, ret_devices);
}

uint32_t wp_machine_wakeable(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t ret_devices[WP_DEVICES_MAX])
{
    return devices_list(wp_machine_mailbox(machine, mailbox), is_wakeable, ret_devices);
}

/* Whether the notice tells a recipient or cover that an unanswered STAT was taken back. */
static bool ends_stat(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_row *row)
{
    if (row->receipt_state != WP__RECEIPT_STATE__RECALLED &&
        row->receipt_state != WP__RECEIPT_STATE__CANCELLED) {
        return false;
    }
    const struct wp_trace *trace = wp_trace_newest(machine, row->id);
    return trace && wp_page_is_stat(&trace->page) && trace->page.rank == WP_BY_NOBODY &&
           strcmp(trace->page.head.sender, mailbox->user) != 0;
}

/* Whether the notice asks a sender for the text. A reader's shard has the trace, and a reader is not woken.
 * With an error, it is about a message that was delivered, and may have been read (paging/lost_device.c). */
static bool asks_sender(
    const struct wp_machine *machine, const struct wp_mailbox *mailbox, const struct wp_row *row)
{
    if (row->receipt_state != WP__RECEIPT_STATE__WANTED) {
        return row->receipt_state == WP__RECEIPT_STATE__RESEND && !row->receipt_error;
    }
    const struct wp_trace *trace = wp_trace_newest(machine, row->id);
    return !trace || strcmp(trace->page.head.sender, mailbox->user) == 0;
}

/* Whether the notice warns a sender or forwarder. An older client cannot show the last two kinds. */
static bool is_warning(
    const struct wp_machine *machine, const struct wp_device *device, const struct wp_row *row)
{
    bool is_new = row->receipt_state == WP__RECEIPT_STATE__UNOPENED ||
                  row->receipt_state == WP__RECEIPT_STATE__RETURNED;
    return row->receipt_state == WP__RECEIPT_STATE__DELAYED ||
           (is_new && wp_device_reports_pages(machine, device));
}

struct party_search {
    uint64_t mailbox;
    bool found;
};

static void party_match(void *context, uint64_t mailbox, uint64_t queued_ms)
{
    struct party_search *search = context;
    (void)queued_ms;
    search->found = search->found || mailbox == search->mailbox;
}

/* Off duty, a routine message wakes the phone only if it is for a role, or the cluster has passed it on. */
static bool wakes_off_duty(const struct wp_row *row)
{
    return (row->for_role && !WP_BUG_IS(OFF_DUTY_SILENCES_ROLE)) || row->receipt_state == WP_ROW_NOTICE;
}

/* The first row after position `after` that the device is owed and that its owner should hear of. */
static struct wp_row *ringing_find(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, uint32_t lane, uint64_t after, uint64_t now_ms, bool minds_duty)
{
    const struct wp_lane *rows = &mailbox->lanes[lane];
    struct wp_pending first;
    if (!wp_machine_next_pending(
            machine, mailbox->number, device->number, (Wp__Lane)lane, after, now_ms, &first)) {
        return NULL;
    }
    bool is_off_duty = minds_duty && lane == WP__LANE__ROUTINE && machine->level >= 4 &&
                       wp_machine_duty(machine, mailbox->user).off_duty;
    for (uint32_t i = wp_lane_lower_bound(rows, first.sequence); i < rows->count; i++) {
        struct wp_row *row = wp_lane_row(rows, i);
        if (row->acknowledged && wp_device_replays(device, lane, row)) {
            continue;
        }
        if (is_off_duty && !wakes_off_duty(row) && !WP_BUG_IS(OFF_DUTY_WOKEN)) {
            continue;
        }
        bool rings = row->receipt_state == WP__RECEIPT_STATE__OVERDUE ||
                     row->receipt_state == WP__RECEIPT_STATE__OVERDUE_TEAM ||
                     row->receipt_state == WP__RECEIPT_STATE__OVERDUE_ROLE ||
                     is_warning(machine, device, row) || asks_sender(machine, mailbox, row) ||
                     ends_stat(machine, mailbox, row);
        if (lane != WP__LANE__RECEIPT) {
            rings =
                !row->quiet && !(row->sender && wp_slice_equal(wp_intern_name(&machine->intern, row->sender),
                                                    wp_mailbox_key(mailbox)));
        }
        if (rings && row->expires_ms > now_ms &&
            wp_cursor_owing(&device->cursors[lane], row->sequence) == WP_OWED) {
            return row;
        }
    }
    return NULL;
}

static struct wp_row *ringing_next(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, uint32_t lane, uint64_t after, uint64_t now_ms)
{
    return ringing_find(machine, mailbox, device, lane, after, now_ms, true);
}

static uint32_t subject_bit(const struct wp_row *row)
{
    if (row->subject == WP_ROW_SUBJECT_STAT) {
        return WP_SUBJECT(MESSAGE) | 1U << WP_ROW_SUBJECT_STAT;
    }
    if (row->subject < 0 || row->subject > WP__PUSH_SUBJECT__PUSH_SESSION) {
        return WP_SUBJECT(MESSAGE);
    }
    return 1U << row->subject;
}

static uint32_t unwoken_subjects(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, uint32_t lane, uint64_t now_ms)
{
    uint32_t subjects = 0;
    uint64_t after = device->enrolled->push->woken[lane];
    for (uint32_t i = 0; i < SUBJECT_ROWS_MAX; i++) {
        const struct wp_row *row = ringing_next(machine, mailbox, device, lane, after, now_ms);
        if (!row) {
            return subjects;
        }
        subjects |= subject_bit(row);
        after = row->sequence;
    }
    return subjects | WP_SUBJECT(MESSAGE);
}

static bool has_ignored(const struct wp_machine *machine, const struct wp_mailbox *mailbox,
    const struct wp_device *device, uint32_t lane, uint64_t now_ms)
{
    const struct wp_row *oldest = ringing_next(machine, mailbox, device, lane, 0, now_ms);
    return oldest && oldest->sequence <= device->enrolled->push->woken[lane];
}

bool wp_machine_push_backlog(const struct wp_machine *machine, uint64_t mailbox, uint32_t device,
    uint64_t now_ms, struct wp_push_backlog *ret_backlog)
{
    const struct wp_device *found = enrolled_find(machine, mailbox, device);
    if (!is_wakeable(found)) {
        return false;
    }
    const struct wp_mailbox *box = wp_machine_mailbox(machine, mailbox);
    const uint64_t *woken = found->enrolled->push->woken;
    for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT; lane++) {
        const struct wp_row *row = ringing_next(machine, box, found, lane, woken[lane], now_ms);
        ret_backlog->first[lane] = row ? row->sequence : 0;
        ret_backlog->tail[lane] = box->lanes[lane].tail;
        ret_backlog->subjects[lane] = 0;
        if (row && lane <= WP__LANE__URGENT) {
            ret_backlog->subjects[lane] = unwoken_subjects(machine, box, found, lane, now_ms);
        }
    }
    const struct wp_row *notice =
        ringing_next(machine, box, found, WP__LANE__RECEIPT, woken[WP__LANE__RECEIPT], now_ms);
    bool resend = false, delayed = false;
    while (notice && (asks_sender(machine, box, notice) || is_warning(machine, found, notice) ||
                         ends_stat(machine, box, notice))) {
        resend = resend || asks_sender(machine, box, notice);
        delayed = delayed || is_warning(machine, found, notice);
        notice = ringing_next(machine, box, found, WP__LANE__RECEIPT, notice->sequence, now_ms);
    }
    ret_backlog->resend = resend && !notice;
    ret_backlog->delayed = delayed && !resend && !notice;
    ret_backlog->recalled = ret_backlog->first[WP__LANE__RECEIPT] && !resend && !delayed && !notice;
    struct party_search open = {.mailbox = mailbox};
    if (ret_backlog->recalled) {
        wp_machine_unacknowledged_each(machine, 0, party_match, &open);
    }
    ret_backlog->no_stat = ret_backlog->recalled && !open.found;
    ret_backlog->ignored = has_ignored(machine, box, found, WP__LANE__ROUTINE, now_ms);
    ret_backlog->ignored_urgent = has_ignored(machine, box, found, WP__LANE__URGENT, now_ms);
    return true;
}

/* A page that was opened on another device, or a STAT that has ended, must not make chat sound urgent. */
static bool awaits_reader(const struct wp_machine *machine, const struct wp_mailbox *mailbox, uint32_t lane,
    const struct wp_row *row)
{
    if (lane == WP__LANE__URGENT && !row->acknowledged) {
        return true;
    }
    const struct wp_trace *trace = wp_trace_newest(machine, row->id);
    if (!trace || !wp_page_is_active(&trace->page)) {
        return false;
    }
    const struct wp_party *party = wp_party_find(&trace->page.parties, mailbox->user);
    return !party->has_opened && !party->acknowledged && !wp_party_has_passed(party);
}

uint32_t wp_machine_push_awaits(
    const struct wp_machine *machine, uint64_t mailbox, uint32_t device, Wp__Lane lane, uint64_t now_ms)
{
    const struct wp_device *found = enrolled_find(machine, mailbox, device);
    if (!found) {
        return 0;
    }
    const struct wp_mailbox *box = wp_machine_mailbox(machine, mailbox);
    const struct wp_row *row = ringing_next(machine, box, found, lane, 0, now_ms);
    uint32_t subjects = 0;
    while (row && !(subjects & WP_SUBJECT(MESSAGE))) {
        if (awaits_reader(machine, box, lane, row)) {
            subjects |= subject_bit(row);
        }
        row = ringing_next(machine, box, found, lane, row->sequence, now_ms);
    }
    return subjects;
}

const struct wp_appended *wp_machine_appended(const struct wp_machine *machine, size_t *ret_count)
{
    *ret_count = machine->appended.size / sizeof(struct wp_appended);
    return (const void *)machine->appended.data;
}

static struct wp_slice mutes_of(const struct wp_device_push *push)
{
    return wp_slice(push->subscription + push->subscription_size, push->mutes_size);
}

/* Replaces the device's state by `head`, `subscription` and `mutes`. Returns NULL if out of memory. */
static struct wp_device_push *push_replace(struct wp_device *device, const struct wp_device_push *head,
    struct wp_slice subscription, struct wp_slice mutes)
{
    struct wp_device_push *push = malloc(sizeof *push + subscription.size + mutes.size);
    if (push) {
        *push = *head;
        push->subscription_size = subscription.size;
        if (subscription.size > 0) {
            memcpy(push->subscription, subscription.data, subscription.size);
        }
        push->mutes_size = mutes.size;
        if (mutes.size > 0) {
            memcpy(push->subscription + subscription.size, mutes.data, mutes.size);
        }
        free(device->enrolled->push);
        device->enrolled->push = push;
    }
    return push;
}

[[nodiscard]] static int push_put(
    struct wp_machine *machine, uint64_t mailbox, const struct wp_device *device)
{
    struct wp_device_push *push = device->enrolled->push;
    Wp__RecordPush record = WP__RECORD_PUSH__INIT;
    record.state = push->state;
    record.http_status = push->http_status;
    record.subscription = (ProtobufCBinaryData){push->subscription_size, push->subscription};
    record.subscription_id = push->subscription_id;
    record.mutes = wp_lend_bytes(mutes_of(push).data, push->mutes_size);
    record.woken = push->woken;
    record.n_woken = WP_SEQUENCE_COUNT;
    struct wp_key key;
    wp_key_pair(&key, machine->shard, WP_KEY_PUSH, mailbox, device->number);
    return wp_machine_put_packed(machine, &key, &record.base);
}

/* If an earlier row awaits a wake-up, now or when its reader is back on duty, that one covers this row too.
 */
int wp_push_skip_muted(
    struct wp_machine *machine, const struct wp_mailbox *mailbox, const Wp__Header *header, uint64_t sequence)
{
    for (uint32_t i = 0; i < mailbox->device_count; i++) {
        const struct wp_device *device = mailbox->devices[i];
        struct wp_device_push *push = device->enrolled ? device->enrolled->push : NULL;
        if (!push || !wp_mutes_cover(mutes_of(push), header, machine->time_ms)) {
            continue;
        }
        uint64_t *woken = &push->woken[WP__LANE__ROUTINE];
        const struct wp_row *first =
            ringing_find(machine, mailbox, device, WP__LANE__ROUTINE, *woken, machine->time_ms, false);
        if (first && (first->sequence == sequence || WP_BUG_IS(MUTE_SKIPS_EARLIER_ROW))) {
            *woken = sequence;
            WP_TRY(push_put(machine, mailbox->number, device));
        }
    }
    return WP_OK;
}

static Wp__PushState choice_state(const Wp__PushChoice *choice)
{
    if (choice->subscription) {
        return WP__PUSH_STATE__PUSH_ON;
    }
    return choice->denied ? WP__PUSH_STATE__PUSH_DENIED : WP__PUSH_STATE__PUSH_OFF;
}

/* Apps report their subscription at every start, which must not revive one that is gone. */
static bool subscription_changes(const struct wp_device_push *push, const Wp__PushChoice *choice)
{
    uint8_t packed[PACKED_SIZE_MAX];
    if (!choice->subscription) {
        return push->state != choice_state(choice);
    }
    return push->subscription_id !=
           XXH3_64bits(packed, wp__push_subscription__pack(choice->subscription, packed));
}

static struct wp_slice choice_mutes(
    const Wp__PushChoice *choice, uint32_t level, uint8_t room[WP_MUTES_SIZE_MAX])
{
    if (level < WP_MUTES_LEVEL || !choice->subscription) {
        return wp_slice(room, 0);
    }
    return wp_mutes_pack(choice, room);
}

bool wp_push_changes(const struct wp_device_push *push, const Wp__PushChoice *choice, uint32_t level)
{
    uint8_t room[WP_MUTES_SIZE_MAX] = {0};
    return subscription_changes(push, choice) ||
           (push->subscription_size > 0 &&
               !wp_slice_equal(mutes_of(push), choice_mutes(choice, level, room)));
}

[[nodiscard]] static int apply_push_set(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandPushSet *command = message;
    const Wp__PushChoice *choice = command->choice;
    struct wp_device *device = enrolled_find(machine, command->mailbox, command->device);
    if (!device || !choice || (choice->subscription && !wp_push_subscription_valid(choice->subscription))) {
        result->error = device ? WP_E_INVALID : WP_E_NOT_FOUND;
        return WP_OK;
    }
    result->admin.mailbox = command->mailbox;
    result->admin.device = command->device;
    const struct wp_device_push *old = wp_machine_push(machine, command->mailbox, command->device);
    if (!wp_push_changes(old, choice, machine->level)) {
        return WP_OK;
    }
    struct wp_device_push head = *old;
    uint8_t packed[PACKED_SIZE_MAX] = {0};
    uint8_t mutes[WP_MUTES_SIZE_MAX] = {0};
    size_t size = choice->subscription ? wp__push_subscription__pack(choice->subscription, packed) : 0;
    if (subscription_changes(old, choice)) {
        head.state = choice_state(choice);
        head.http_status = 0;
        head.subscription_id = size > 0 ? XXH3_64bits(packed, size) : 0;
    }
    if (!push_replace(device, &head, wp_slice(packed, size), choice_mutes(choice, machine->level, mutes))) {
        return WP_E_NOMEM;
    }
    return push_put(machine, command->mailbox, device);
}

const struct wp_command_kind wp_command_push_set = {&wp__command_push_set__descriptor, apply_push_set, 2, 0};

[[nodiscard]] static int lane_cover(
    struct wp_machine *machine, const Wp__CommandPushResult *command, struct wp_device *device, uint32_t lane)
{
    struct wp_mailbox *mailbox = wp_machine_mailbox(machine, command->mailbox);
    uint64_t *woken = &device->enrolled->push->woken[lane];
    uint64_t until = command->covers[lane];
    if (until <= *woken || until > mailbox->lanes[lane].tail) {
        return WP_OK;
    }
    int error = WP_OK;
    while (!error && command->outcome == WP__PUSH_STATE__PUSH_ON && lane != WP__LANE__RECEIPT) {
        struct wp_row *row = ringing_next(machine, mailbox, device, lane, *woken, machine->time_ms);
        if (!row || row->sequence > until) {
            break;
        }
        *woken = row->sequence;
        error = wp_machine_notified(machine, mailbox, device, row);
    }
    *woken = until;
    return error;
}

[[nodiscard]] static int apply_push_result(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    const Wp__CommandPushResult *command = message;
    struct wp_device *device = enrolled_find(machine, command->mailbox, command->device);
    struct wp_device_push *push = device ? device->enrolled->push : NULL;
    if (command->n_covers != WP_SEQUENCE_COUNT || command->outcome < WP__PUSH_STATE__PUSH_ON ||
        command->outcome > WP__PUSH_STATE__PUSH_UNREACHABLE) {
        result->error = WP_E_INVALID;
        return WP_OK;
    }
    if (!push || push->subscription_size == 0 || push->subscription_id != command->subscription_id) {
        result->error = WP_E_NOT_FOUND;
        return WP_OK;
    }
    int error = WP_OK;
    push->state = command->outcome;
    push->http_status = push->state == WP__PUSH_STATE__PUSH_ON ? 0 : command->http_status;
    if (push->state == WP__PUSH_STATE__PUSH_GONE) {
        push->subscription_size = push->mutes_size = 0;
    } else if (push->state != WP__PUSH_STATE__PUSH_UNREACHABLE) {
        for (uint32_t lane = 0; lane < WP_SEQUENCE_COUNT && !error; lane++) {
            error = lane_cover(machine, command, device, lane);
        }
    }
    if (error || WP_BUG_IS(WAKE_UP_NOT_STORED)) {
        return error;
    }
    return push_put(machine, command->mailbox, device);
}

const struct wp_command_kind wp_command_push_result = {
    &wp__command_push_result__descriptor, apply_push_result, 2, WP_CMD_WHEN_FULL};

[[nodiscard]] static int load_push(struct wp_machine *machine, struct wp_slice key, const void *value)
{
    const Wp__RecordPush *record = value;
    uint64_t mailbox = 0;
    uint64_t number = 0;
    struct wp_device *device =
        wp_key_parse_pair(key, &mailbox, &number) ? NULL : enrolled_find(machine, mailbox, number);
    if (!device || record->n_woken != WP_SEQUENCE_COUNT || record->mutes.len % WP_MUTE_SIZE != 0) {
        return WP_E_CORRUPT;
    }
    struct wp_device_push head = {.state = record->state,
        .http_status = record->http_status,
        .subscription_id = record->subscription_id};
    memcpy(head.woken, record->woken, sizeof head.woken);
    return push_replace(device, &head, wp_slice(record->subscription.data, record->subscription.len),
               wp_slice(record->mutes.data, record->mutes.len))
               ? WP_OK
               : WP_E_NOMEM;
}

static void hash_push(const struct wp_machine *machine, XXH3_state_t *state)
{
    for (uint32_t i = 0; i < machine->mailbox_count; i++) {
        for (uint32_t k = 0; k < machine->mailboxes[i]->device_count; k++) {
            const struct wp_enrolled *enrolled = machine->mailboxes[i]->devices[k]->enrolled;
            const struct wp_device_push *push = enrolled ? enrolled->push : NULL;
            if (push) {
                const uint64_t row[] = {i, k, push->state, push->http_status, push->subscription_id};
                wp_hash_bytes(state, wp_slice(row, sizeof row));
                wp_hash_bytes(state, wp_slice(push->woken, sizeof push->woken));
                wp_hash_bytes(
                    state, wp_slice(push->subscription, push->subscription_size + push->mutes_size));
            }
        }
    }
}

const struct wp_record_kind wp_push_records = {
    WP_KEY_PUSH, 2, &wp__record_push__descriptor, load_push, .hash = hash_push};
