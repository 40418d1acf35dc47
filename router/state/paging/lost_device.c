/* An urgent page ends at its delivery, but may lie unread on a lost phone.
 *
 * 1. Only a sender's device knows whether its message was read, so it decides whether to resend. It is not
 *    woken, because a wake-up would report a failure for every message that was read.
 * 2. That device may be offline, and an integration cannot resend. So the person is also told who wrote.
 * 3. Both happen once for each new device. The step DEVICE_LOST records that.
 * 4. There may never be a new device, and nobody waits for a system's page that a phone has stored. So when a
 *    person's last device goes, the last resort hears of each system whose urgent page they never opened. */
#include <stdio.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/history.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/sign_ins.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/paging/apply.h"
#include "router/state/paging/notice.h"
#include "router/state/traces/trace.h"

#define AGE_MAX_MS (UINT64_C(72) * 3600 * 1000) /* A replacement can take a weekend. */
#define PAGES_MAX 1000U                         /* For one entry. */
#define SENDERS_MAX 32U

/* The newest device that a sender can write to, or NULL. */
static const struct wp_device *successor_find(const struct wp_mailbox *mailbox)
{
    for (uint32_t i = mailbox->device_count; i-- > 0;) {
        const struct wp_device *device = mailbox->devices[i];
        if (wp_device_usable(device) && device->enrolled && device->enrolled->prekey) {
            return device;
        }
    }
    return NULL;
}

/* Whether the page is on a device that the person can no longer use, and not on `successor`. */
static bool is_on_lost_device(
    const struct wp_page *page, const struct wp_mailbox *mailbox, const struct wp_device *successor)
{
    bool is_lost = false;
    for (uint32_t i = 0; i < page->parties.device_count; i++) {
        const struct wp_party_device *got = &page->parties.devices[i];
        uint64_t time_ms = MAX(got->text_ms, MAX(got->notice_ms, got->cover_notice_ms));
        if (time_ms <= mailbox->reused_ms || strcmp(got->person, mailbox->user) != 0) {
            continue;
        }
        const struct wp_device *device = wp_mailbox_device_named(mailbox, got->name);
        if (!device || time_ms <= device->created_ms || !wp_device_usable(device)) {
            is_lost = true;
        } else if (device == successor) {
            return false;
        }
    }
    return is_lost;
}

/* Whether the history gives the page to `successor`. A shift device is not expected to have any more than
 * that. */
static bool is_covered_by_history(const struct wp_machine *machine, const struct wp_page *page,
    const struct wp_mailbox *mailbox, const struct wp_device *successor)
{
    if (!successor->enrolled->has_history) {
        return false;
    }
    if (wp_device_is_shift(successor)) {
        return true;
    }
    const struct wp_lane *rows = &mailbox->lanes[WP__LANE__URGENT];
    for (uint32_t index = rows->count; index-- > 0;) {
        const struct wp_row *row = wp_lane_row(rows, index);
        bool is_too_old = row->acknowledged && !wp_history_keeps(machine, mailbox, WP__LANE__URGENT, row);
        if (!is_too_old && memcmp(row->id, page->head.id, WP_UUID_SIZE) == 0) {
            return row->has_mailbox_part || row->receipt_state == WP_ROW_NOTICE;
        }
    }
    return false;
}

static bool needs_report(const struct wp_machine *machine, const struct wp_trace *trace,
    const struct wp_mailbox *mailbox, const struct wp_device *successor)
{
    const struct wp_page *page = &trace->page;
    if (page->head.lane != WP__LANE__URGENT || page->head.time_ms + AGE_MAX_MS < machine->time_ms ||
        page->head.time_ms > successor->created_ms || wp_page_has(page, WP_STEP_RECALLED) ||
        !is_on_lost_device(page, mailbox, successor) ||
        is_covered_by_history(machine, page, mailbox, successor)) {
        return false;
    }
    const struct wp_step *reported = wp_trace_step(trace, WP_STEP_DEVICE_LOST, mailbox->user);
    return !reported || reported->time_ms < successor->created_ms;
}

/* Somebody else may have carried out or stopped an order to a team, or to a role that has been handed on. */
static bool is_still_theirs(const struct wp_machine *machine, const struct wp_page *page, const char *user)
{
    const struct wp_page_head *head = &page->head;
    if (page->head.awaits_opening && wp_page_open(page->state) && wp_party_turn_find(&page->parties, user)) {
        return true; /* Nobody has opened it. */
    }
    const struct wp_address to = wp_address_parse(head->address);
    if (to.kind != WP_ADDRESS_ROLE) {
        return strcmp(head->address, user) == 0;
    }
    const Wp__RecordHolding *holding = wp_machine_holding(machine, to.name);
    return holding && strcmp(holding->holder->address, user) == 0;
}

/* Names each sender once, in as many notices as that takes. */
[[nodiscard]] static int senders_list(
    struct wp_machine *machine, struct wp_mailbox *mailbox, struct wp_trace *const *traces, uint32_t count)
{
    char list[WP_NOTICE_SENDERS_SIZE];
    size_t size = 0;
    for (uint32_t i = 0; i < count; i++) {
        const char *sender = traces[i]->page.head.sender; /* Interned. */
        uint32_t first = 0;
        while (traces[first]->page.head.sender != sender) {
            first++;
        }
        if (first == i) {
            size += (size_t)snprintf(list + size, sizeof list - size, "%s%s", size ? ", " : "", sender);
            WP_ASSERT(size < sizeof list);
        }
        if (size > 0 && (i + 1 == count || size + sizeof ", " + WP_NAME_SIZE_MAX > sizeof list)) {
            WP_TRY(wp_notice_lost_device(machine, mailbox, list));
            size = 0;
        }
    }
    return WP_OK;
}

/* Whether it is a system's urgent page to the person or their role, which their phone has only stored. */
static bool is_left_unopened(
    const struct wp_machine *machine, const struct wp_page *page, const struct wp_mailbox *mailbox)
{
    const struct wp_page_head *head = &page->head;
    if (!head->from_system || !head->awaits_opening || head->lane != WP__LANE__URGENT ||
        head->time_ms + AGE_MAX_MS < machine->time_ms || head->time_ms < mailbox->reused_ms) {
        return false;
    }
    const struct wp_party *party = wp_party_find(&page->parties, mailbox->user);
    if (page->list.is_opened || party->has_opened || party->acknowledged) {
        return false;
    }
    if (page->addressing->has_holder) { /* It is open until somebody opens it, but may wait for hours. */
        return wp_page_open(page->state) && wp_party_turn_find(&page->parties, mailbox->user) &&
               is_on_lost_device(page, mailbox, NULL);
    }
    return strcmp(head->address, mailbox->user) == 0 && page->state == WP_PAGE_ROUTED &&
           page->first_person_reached && page->chain.cover_count == 0;
}

/* The newest page of each sender stands for the others, so that the desk gets few notices. */
[[nodiscard]] static int unopened_report(struct wp_machine *machine, const struct wp_mailbox *mailbox)
{
    struct wp_trace *newest[SENDERS_MAX];
    uint32_t count = 0;
    for (struct wp_trace *trace = TAILQ_LAST(&machine->traces.all, wp_trace_list);
        trace && count < SENDERS_MAX; trace = TAILQ_PREV(trace, wp_trace_list, all)) {
        if (!is_left_unopened(machine, &trace->page, mailbox)) {
            continue;
        }
        uint32_t i = 0;
        while (i < count && newest[i]->page.head.sender != trace->page.head.sender) { /* Interned. */
            i++;
        }
        if (i == count) {
            newest[count++] = trace;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        WP_TRY(wp_paging_apply(
            machine, newest[i], &(struct wp_page_event){WP_ON_STRANDED, .party.person = mailbox->user}));
    }
    return WP_OK;
}

int wp_lost_device_review(struct wp_machine *machine, struct wp_mailbox *mailbox)
{
    if (machine->level >= 5 && wp_mailbox_unreachable(mailbox)) {
        return unopened_report(machine, mailbox);
    }
    const struct wp_device *successor = successor_find(mailbox);
    if (machine->level < 4 || mailbox->deactivated_ms || !successor || successor->number == 1) {
        return WP_OK;
    }
    struct wp_trace *traces[PAGES_MAX]; /* Newest first. */
    uint32_t count = 0;
    for (struct wp_trace *trace = TAILQ_LAST(&machine->traces.all, wp_trace_list); trace && count < PAGES_MAX;
        trace = TAILQ_PREV(trace, wp_trace_list, all)) {
        if (needs_report(machine, trace, mailbox, successor)) {
            traces[count++] = trace;
        }
    }
    for (uint32_t i = count; i-- > 0;) {
        const struct wp_page_head *head = &traces[i]->page.head;
        const struct wp_step step = {WP_STEP_DEVICE_LOST, .name = mailbox->user};
        WP_TRY(wp_trace_note(machine, traces[i], step));
        if (head->resendable && is_still_theirs(machine, &traces[i]->page, mailbox->user)) {
            WP_TRY(wp_machine_ended(machine, wp_text_slice(head->sender), head->id, wp_mailbox_key(mailbox),
                WP__RECEIPT_STATE__RESEND, WP_E_NO_DEVICE));
        }
    }
    return senders_list(machine, mailbox, traces, count);
}
