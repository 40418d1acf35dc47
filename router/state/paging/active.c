/* The commands STAT_DUE and TIME_LOST, changes of members and holders, and the reads of the list of active
 * pages. An entry adds a bounded number of steps. Deadlines beyond that fire in the next one. */
#include "router/state/paging/active.h"

#include <sys/param.h>

#include "base/error.h"
#include "base/try.h"
#include "router/page/decision.h"
#include "router/state/directory/cover.h"
#include "router/state/directory/users.h"
#include "router/state/paging/apply.h"
#include "router/state/paging/flood.h"
#include "router/state/paging/notice.h"
#include "router/state/paging/view.h"

#define ENTRY_RECORDS_MAX 10000U /* An entry stops once it has added about this many steps. */

/* The notice of a flood is a page without a recipient, so it takes the same path as those it stands for. */
[[nodiscard]] static int flood_report(struct wp_machine *machine, const char *sender, uint32_t count)
{
    struct wp_page_head head = {.sender = sender,
        .address = sender,
        .rules = wp_page_rules_choose(machine->level, true),
        .time_ms = machine->time_ms,
        .lane = WP__LANE__URGENT,
        .from_system = true,
        .is_unrouted = true,
        .merged = count};
    wp_notice_id_make(machine, wp_text_slice(sender), count, head.id);
    struct wp_trace *trace;
    WP_TRY(wp_trace_get(machine, &head, &trace));
    return wp_paging_apply(
        machine, trace, &(struct wp_page_event){WP_ON_ACCEPTED, .accepted.time_ms = machine->time_ms});
}

[[nodiscard]] static int floods_report(struct wp_machine *machine)
{
    for (;;) {
        const char *sender;
        uint32_t count;
        WP_TRY(wp_flood_take(machine, &sender, &count));
        if (count == 0) {
            return WP_OK;
        }
        WP_TRY(flood_report(machine, sender, count));
    }
}

[[nodiscard]] static int apply_stat_due(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    (void)message;
    struct wp_traces *traces = &machine->traces;
    uint64_t records_max = traces->records + ENTRY_RECORDS_MAX;
    WP_TRY(wp_covers_expire(machine)); /* First, so that no STAT goes to a cover whose time is over. */
    for (struct wp_trace *trace = TAILQ_FIRST(&traces->active), *next; trace && traces->records < records_max;
        trace = next) {
        next = TAILQ_NEXT(trace, active);
        if (wp_page_due_ms(&trace->page) > machine->time_ms) {
            continue;
        }
        bool was_waiting = trace->page.state == WP_PAGE_WAITING;
        WP_TRY(wp_paging_apply(machine, trace, &(struct wp_page_event){.kind = WP_ON_TIME}));
        if (was_waiting && wp_page_overdue(trace->page.state)) {
            result->overdue++;
        }
    }
    return floods_report(machine);
}

/* A delivery that counts as the acknowledgement must enter the log first. */
const struct wp_command_kind wp_command_stat_due = {
    NULL, apply_stat_due, 2, WP_CMD_AFTER_CURSORS | WP_CMD_WHEN_FULL};

[[nodiscard]] static int apply_time_lost(
    struct wp_machine *machine, const void *message, struct wp_result *result)
{
    (void)result;
    const struct wp_page_event event = {
        WP_ON_TIME_LOST, .time_lost.before_ms = ((const Wp__CommandTimeLost *)message)->before_ms};
    for (struct wp_trace *trace = TAILQ_FIRST(&machine->traces.active), *next; trace; trace = next) {
        next = TAILQ_NEXT(trace, active);
        WP_TRY(wp_paging_apply(machine, trace, &event));
    }
    return WP_OK;
}

const struct wp_command_kind wp_command_time_lost = {
    &wp__command_time_lost__descriptor, apply_time_lost, 4, WP_CMD_AFTER_CURSORS | WP_CMD_WHEN_FULL};

/* Gives a change of `people` persons to the active pages. The newest come first, because those beyond the
 * bound miss the change. */
[[nodiscard]] static int change_apply(
    struct wp_machine *machine, const struct wp_page_event *event, size_t people)
{
    size_t records = 0;
    for (struct wp_trace *trace = TAILQ_LAST(&machine->traces.active, wp_trace_list);
        trace && records < ENTRY_RECORDS_MAX; trace = TAILQ_PREV(trace, wp_trace_list, active)) {
        if (!wp_page_is_active(&trace->page) && !wp_page_follow_end_ms(&trace->page)) {
            continue;
        }
        bool concerned;
        WP_TRY(wp_paging_ask(machine, trace, event, &concerned));
        if (concerned) {
            records += people;
        }
    }
    return WP_OK;
}

int wp_stat_team_changed(
    struct wp_machine *machine, const struct wp_team *team, char *const *users, size_t count, bool joined)
{
    char address[WP_ADDRESS_SIZE];
    wp_address_format(WP_ADDRESS_TEAM, team->name, address);
    const struct wp_page_event event = {
        WP_ON_TEAM_CHANGED, .team = {address, team->created_ms, {.count = count, .many = users}, joined}};
    WP_TRY(change_apply(machine, &event, count));
    if (joined || machine->level < 7) {
        return WP_OK;
    }
    /* People still write on a page that has ended, and a former member of its covering team must not read on.
     */
    size_t records = 0;
    for (struct wp_trace *trace = TAILQ_LAST(&machine->traces.all, wp_trace_list);
        trace && records < ENTRY_RECORDS_MAX; trace = TAILQ_PREV(trace, wp_trace_list, all)) {
        const struct wp_page *page = &trace->page;
        if (wp_page_call_find(page, address) && page->head.rules->keeps_status && !wp_page_is_active(page) &&
            !wp_page_follow_end_ms(page)) {
            WP_TRY(wp_paging_apply(machine, trace, &event));
            records += count;
        }
    }
    return WP_OK;
}

int wp_stat_holder_changed(struct wp_machine *machine, const Wp__RecordRole *role, const char *former)
{
    char address[WP_ADDRESS_SIZE];
    wp_address_format(WP_ADDRESS_ROLE, role->role, address);
    const struct wp_page_event event = {WP_ON_HOLDER_CHANGED, .hand_over = {address, role, former}};
    return change_apply(machine, &event, 1);
}

struct wp_stat_totals wp_machine_stat_totals(const struct wp_machine *machine, uint64_t now_ms)
{
    struct wp_stat_totals totals = {0};
    for (const struct wp_trace *trace = TAILQ_FIRST(&machine->traces.active); trace;
        trace = TAILQ_NEXT(trace, active)) {
        const struct wp_page *page = &trace->page;
        uint64_t age_ms = now_ms - MIN(now_ms, page->timer.started_ms);
        if (wp_page_is_open_stat(page) && age_ms < page->head.rules->alarm_ms) {
            totals.overdue += wp_page_overdue(page->state);
            totals.oldest_ms = MAX(totals.oldest_ms, age_ms);
        }
    }
    return totals;
}

static void forwards_each(const struct wp_machine *machine, const struct wp_page_list *list,
    uint64_t since_ms, void (*each)(void *context, uint64_t mailbox, uint64_t queued_ms), void *context)
{
    for (uint32_t i = 0; i < list->forward_count; i++) {
        const struct wp_forward *forward = &list->forwards[i];
        const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(forward->reader));
        if (mailbox && wp_forward_rings(forward) && forward->time_ms >= since_ms) {
            each(context, mailbox->number, 0);
        }
    }
}

void wp_machine_unacknowledged_each(const struct wp_machine *machine, uint64_t since_ms,
    void (*each)(void *context, uint64_t mailbox, uint64_t queued_ms), void *context)
{
    for (const struct wp_trace *trace = TAILQ_LAST(&machine->traces.active, wp_trace_list); trace;
        trace = TAILQ_PREV(trace, wp_trace_list, active)) {
        const struct wp_parties *parties = &trace->page.parties;
        if (!wp_page_is_stat(&trace->page)) {
            continue;
        }
        forwards_each(machine, &trace->page.list, since_ms, each, context);
        for (uint32_t i = 0; wp_page_rings_takers(&trace->page) && i < parties->count; i++) {
            const struct wp_party *taker = &parties->items[i];
            const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(taker->name));
            if (mailbox && taker->correction_ms && taker->correction_ms >= since_ms) {
                each(context, mailbox->number, taker->correction_ms);
            }
        }
        for (uint32_t i = 0; wp_page_is_active(&trace->page) && i < parties->contact_count; i++) {
            const struct wp_party_contact *contact = &parties->contacts[i];
            if (contact->time_ms < since_ms || !wp_party_contact_awaits_answer(parties, contact)) {
                continue;
            }
            const struct wp_mailbox *mailbox =
                wp_machine_user(machine, wp_text_slice(wp_party_of(parties, contact)->name));
            if (mailbox) {
                each(context, mailbox->number, contact->time_ms);
            }
        }
    }
}

void wp_machine_untaken_each(const struct wp_machine *machine, uint64_t since_ms,
    void (*each)(void *context, uint64_t mailbox, uint64_t asked_ms), void *context)
{
    for (const struct wp_trace *trace = TAILQ_FIRST(&machine->traces.active); trace;
        trace = TAILQ_NEXT(trace, active)) {
        const struct wp_parties *parties = &trace->page.parties;
        for (uint32_t i = 0; wp_page_is_climbing(&trace->page) && i < parties->contact_count; i++) {
            const struct wp_party_contact *turn = &parties->contacts[i];
            if (turn->time_ms < since_ms || !wp_party_contact_is_turn(turn) ||
                turn->standing != WP_STANDING_IN) {
                continue;
            }
            const struct wp_party *party = wp_party_of(parties, turn);
            const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(party->name));
            if (wp_page_is_to_group(&trace->page) && wp_machine_duty(machine, party->name).off_duty) {
                continue; /* People stay in their groups when they go home. */
            }
            /* An older device does not report a Can't, which may have followed the opening. */
            if (mailbox && !(party->has_opened && wp_paging_has_older_device(machine, mailbox))) {
                each(context, mailbox->number, turn->time_ms);
            }
        }
    }
}
