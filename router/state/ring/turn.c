/* Finds the turns that rings are for.
 *
 * 1. A person is rung as the addressee, as a cover, as a role's holder or as the reader of a forward that is
 *    owed, but never as a member of a team. A taker is rung for a correction that she has yet to open.
 * 2. Nobody is rung who has declined or left. Off duty, only a role's holder, a taker and the last resort
 * are.
 * 3. A team's or role's own target is rung by the shard of its name, whoever else has the STAT.
 * 4. A turn older than the policy stat_ring_hours rings nobody. */
#include "router/state/ring/turn.h"

#include <sys/param.h>

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/directory/roles.h"
#include "router/state/directory/teams.h"
#include "router/state/directory/users.h"
#include "router/state/mailbox/reroute.h"
#include "router/state/ring/table.h"
#include "router/state/store/outbox.h"

#define EARLIER_TRACES_MAX 4096U /* Bounds the search for the pages that one replaces. */

struct search {
    const struct wp_machine *machine;
    const char *address; /* NULL: any. */
    uint64_t now_ms;
    int (*each)(void *context, const struct wp_ring_turn *turn);
    void *context;
};

static bool is_sought(const struct search *search, const char *address)
{
    if (search->address && strcmp(search->address, address) != 0) {
        return false;
    }
    return wp_machine_ring(search->machine, address, WP_RING_CALL) ||
           wp_machine_ring(search->machine, address, WP_RING_TEXT);
}

/* The address that has this round, or NULL if this shard takes no part in it. */
static const char *round_address(const struct wp_page *page, uint8_t round)
{
    if (round == 0) {
        return page->head.address;
    }
    for (uint32_t i = 0; i < page->call_count; i++) {
        if (page->calls[i].round == round) {
            return page->calls[i].address;
        }
    }
    return NULL;
}

/* An addressee counts as the last resort only once the page is overdue, since nobody follows it. */
static bool is_last_resort(const struct search *search, const struct wp_page *page, const char *address)
{
    return strcmp(address, search->machine->limits.default_cover) == 0 &&
           (strcmp(address, page->head.address) != 0 || wp_page_overdue(page->state) ||
               wp_page_call_find(page, address));
}

static bool is_too_old(const struct search *search, const struct wp_ring_turn *turn)
{
    uint64_t age_max_ms = search->machine->limits.stat_ring_hours * UINT64_C(3600000);
    return age_max_ms && search->now_ms >= turn->time_ms + age_max_ms;
}

[[nodiscard]] static int turn_give(const struct search *search, const struct wp_ring_turn *turn)
{
    if (is_too_old(search, turn)) {
        return WP_OK;
    }
    return search->each(search->context, turn);
}

/* A covering role's former holder stays a party of the page, so the page cannot say this. */
static bool is_holder(const struct wp_machine *machine, const char *role, const char *person)
{
    const Wp__RecordHolding *holding = wp_machine_holding(machine, role);
    return holding && strcmp(holding->holder->address, person) == 0;
}

/* `through` is the address that has led the page to the person. */
[[nodiscard]] static int person_give(
    const struct search *search, struct wp_ring_turn turn, const char *through)
{
    const struct wp_machine *machine = search->machine;
    const struct wp_mailbox *mailbox = wp_machine_user(machine, wp_text_slice(turn.address));
    struct wp_address named = wp_address_parse(through);
    if (!mailbox || mailbox->left_ms || wp_mailbox_holder_check(mailbox, turn.time_ms) ||
        named.kind == WP_ADDRESS_TEAM) {
        return WP_OK;
    }
    if (named.kind == WP_ADDRESS_ROLE && !is_holder(machine, named.name, turn.address)) {
        return WP_OK;
    }
    turn.is_last_resort = is_last_resort(search, &turn.trace->page, through);
    if (named.kind == WP_ADDRESS_USER && !turn.is_last_resort &&
        wp_machine_duty(machine, turn.address).off_duty) {
        return WP_OK;
    }
    turn.is_vacant = turn.is_vacant || mailbox->device_count == 0 || wp_mailbox_unreachable(mailbox);
    return turn_give(search, &turn);
}

[[nodiscard]] static int people_give(const struct search *search, const struct wp_trace *trace)
{
    const struct wp_parties *parties = &trace->page.parties;
    for (uint32_t i = 0; i < parties->contact_count; i++) {
        const struct wp_party_contact *contact = &parties->contacts[i];
        const char *through = round_address(&trace->page, contact->round);
        const char *person = wp_party_of(parties, contact)->name;
        if (!wp_party_contact_is_turn(contact) || contact->standing == WP_STANDING_OUT || !through ||
            !is_sought(search, person)) {
            continue;
        }
        const struct wp_ring_turn turn = {trace, person, contact->time_ms, .is_cover = contact->round > 0,
            .is_vacant = contact->standing == WP_STANDING_REFUSED};
        WP_TRY(person_give(search, turn, through));
    }
    return WP_OK;
}

[[nodiscard]] static int readers_give(const struct search *search, const struct wp_trace *trace)
{
    const struct wp_page_list *list = &trace->page.list;
    for (uint32_t i = 0; i < list->forward_count; i++) {
        const struct wp_forward *forward = &list->forwards[i];
        if (wp_forward_rings(forward) && is_sought(search, forward->reader)) {
            const struct wp_ring_turn turn = {trace, forward->reader, .time_ms = forward->time_ms};
            WP_TRY(person_give(search, turn, forward->reader));
        }
    }
    return WP_OK;
}

[[nodiscard]] static int takers_give(const struct search *search, const struct wp_trace *trace)
{
    const struct wp_parties *parties = &trace->page.parties;
    for (uint32_t i = 0; wp_page_rings_takers(&trace->page) && i < parties->count; i++) {
        const struct wp_party *taker = &parties->items[i];
        const struct wp_mailbox *mailbox = wp_machine_user(search->machine, wp_text_slice(taker->name));
        if (!taker->correction_ms || !is_sought(search, taker->name) || !mailbox || mailbox->left_ms ||
            wp_mailbox_holder_check(mailbox, taker->correction_ms)) {
            continue;
        }
        const struct wp_ring_turn turn = {trace, taker->name, taker->correction_ms,
            .is_vacant = mailbox->device_count == 0 || wp_mailbox_unreachable(mailbox)};
        WP_TRY(turn_give(search, &turn));
    }
    return WP_OK;
}

/* For a team or role, which does not get the pages of a removed one of its name. */
[[nodiscard]] static int collective_give(const struct search *search, struct wp_ring_turn turn)
{
    struct wp_address address = wp_address_parse(turn.address);
    if (address.kind == WP_ADDRESS_TEAM) {
        const struct wp_team *team = wp_machine_team(search->machine, wp_text_slice(address.name));
        if (!team || team->created_ms > turn.time_ms) {
            return WP_OK;
        }
        turn.is_vacant = turn.is_vacant || team->person_count == 0;
    } else {
        const struct wp_rota *rota = wp_machine_role(search->machine, address.name);
        if (!rota || !wp_page_means_role(&turn.trace->page, turn.address, turn.time_ms, rota->role)) {
            return WP_OK;
        }
        turn.is_vacant = turn.is_vacant || !rota->role->holder;
        /* The role's telephone passes to the next holder, who has heard none of its calls. */
        const struct wp_span *span = wp_rota_span(rota, search->now_ms);
        if (span->holder && !is_too_old(search, &turn)) {
            turn.time_ms = MAX(turn.time_ms, span->from_ms);
        }
    }
    turn.is_last_resort = is_last_resort(search, &turn.trace->page, turn.address);
    return turn_give(search, &turn);
}

[[nodiscard]] static int addressee_give(const struct search *search, const struct wp_trace *trace)
{
    const struct wp_page *page = &trace->page;
    if (!page->timer.started_ms || page->head.is_unrouted || !is_sought(search, page->head.address)) {
        return WP_OK;
    }
    struct wp_ring_turn turn = {trace, page->head.address, page->head.time_ms, .is_vacant = true};
    if (wp_address_parse(turn.address).kind != WP_ADDRESS_USER) {
        turn.is_vacant = wp_trace_step(trace, WP_STEP_VACANT, "") != NULL;
        return collective_give(search, turn);
    }
    if (wp_page_has_no_copy(page)) { /* A user whose copy was refused is no party. */
        return person_give(search, turn, turn.address);
    }
    return WP_OK;
}

[[nodiscard]] static int covers_give(const struct search *search, const struct wp_trace *trace)
{
    for (uint32_t i = 0; i < trace->page.call_count; i++) {
        const struct wp_page_call *call = &trace->page.calls[i];
        if (wp_address_parse(call->address).kind != WP_ADDRESS_USER && is_sought(search, call->address)) {
            const struct wp_ring_turn turn = {trace, call->address, call->named_ms, .is_cover = true};
            WP_TRY(collective_give(search, turn));
        }
    }
    return WP_OK;
}

int wp_ring_turns_each(const struct wp_machine *machine, const char *address, uint64_t now_ms,
    int (*each)(void *context, const struct wp_ring_turn *turn), void *context)
{
    if (!wp_machine_has_rings(machine)) {
        return WP_OK;
    }
    const struct search search = {machine, address, now_ms, each, context};
    for (const struct wp_trace *trace = TAILQ_FIRST(&machine->traces.active); trace;
        trace = TAILQ_NEXT(trace, active)) {
        if (!wp_page_is_stat(&trace->page)) {
            continue;
        }
        WP_TRY(readers_give(&search, trace));
        WP_TRY(takers_give(&search, trace));
        if (wp_page_is_active(&trace->page)) {
            WP_TRY(addressee_give(&search, trace));
            WP_TRY(covers_give(&search, trace));
            WP_TRY(people_give(&search, trace));
        }
    }
    return WP_OK;
}

/* When the page turned to the address; UINT64_MAX: never. */
static uint64_t turn_time_ms(const struct wp_page *page, const char *address)
{
    const struct wp_party_contact *turn = wp_party_turn_find(&page->parties, address);
    const struct wp_page_call *call = wp_page_call_find(page, address);
    if (turn) {
        return turn->time_ms;
    }
    if (call) {
        return call->named_ms;
    }
    if (strcmp(page->head.address, address) == 0) {
        return page->head.time_ms;
    }
    return UINT64_MAX;
}

static bool has_same_key(const struct wp_page_head *a, const struct wp_page_head *b)
{
    return b->alert_order && memcmp(a->alert, b->alert, WP_ALERT_SIZE) == 0 &&
           strcmp(a->sender, b->sender) == 0;
}

/* An alarm that is replaced every few seconds would otherwise never be old enough to ring. */
uint64_t wp_ring_turn_since_ms(const struct wp_machine *machine, const struct wp_ring_turn *turn)
{
    const struct wp_page_head *head = &turn->trace->page.head;
    uint64_t since_ms = turn->time_ms, delay_ms = machine->limits.ring_after_s * UINT64_C(1000);
    if (!head->alert_order || WP_BUG_IS(REPLACEMENT_DELAYS_RING)) {
        return since_ms;
    }
    const struct wp_trace *earlier = turn->trace;
    for (uint32_t i = 0; i < EARLIER_TRACES_MAX && since_ms + delay_ms > turn->time_ms; i++) {
        earlier = TAILQ_PREV(earlier, wp_trace_list, all);
        if (!earlier) {
            break;
        }
        const struct wp_page *page = &earlier->page;
        if (!has_same_key(head, &page->head)) {
            continue;
        }
        bool is_cancelled =
            page->state == WP_PAGE_RECALLED && page->outcome.recall.reason != WP_RECALL_REPLACED;
        if (!wp_page_is_stat(page) || wp_page_is_answered(page) || is_cancelled) {
            break;
        }
        since_ms = MIN(since_ms, turn_time_ms(page, turn->address));
    }
    return since_ms;
}
