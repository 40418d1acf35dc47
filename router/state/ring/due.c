/* The schedule of rings. It is derived from open pages, so it ends with them and survives a change of leader.
 *
 * 1. A turn has two attempts on each channel, and needs no second after a success. The first calls that the
 *    telephone system refuses are free, since they hold no line and a handset or trunk is often back soon.
 * 2. The last resort is rung again until somebody takes a call. Its text is repeated only if it has no
 *    number to call.
 * 3. A claim or a rest delays a ring, and never drops it. */
#include "router/state/ring/due.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/state/machine_inner.h"
#include "router/state/ring/turn.h"

#define ATTEMPTS 2U
#define FREE_REFUSALS 4U
#define TEST_WAIT_MS 60000U /* After that, the operator has stopped waiting. */

struct wp_ring_history wp_ring_history_read(
    const struct wp_trace *trace, const Wp__RecordRing *ring, uint64_t since_ms)
{
    struct wp_ring_history history = {0};
    for (uint32_t i = 0; wp_page_has(&trace->page, WP_STEP_RING) && i < trace->step_count; i++) {
        const struct wp_step *step = &trace->steps[i];
        if (step->kind != WP_STEP_RING || strcmp(step->name, ring->address) != 0) {
            continue;
        }
        const struct wp_ring_outcome *outcome = wp_ring_outcome_find(step->ring.outcome);
        WP_ASSERT(outcome);
        if (outcome->channel != ring->channel) {
            continue;
        }
        history.steps++;
        history.last = (Wp__RingOutcome)step->ring.outcome;
        if (step->time_ms >= since_ms) {
            history.attempts += outcome->is_attempt;
            history.refusals += history.last == WP_RING(RING_FAILED) &&
                                strncmp(step->ring_cause, "status-", strlen("status-")) == 0;
            history.has_succeeded =
                history.has_succeeded ||
                (outcome->is_success && strcmp(step->ring_cause, WP_RING_INCOMPLETE) != 0);
        }
    }
    return history;
}

struct search {
    const struct wp_machine *machine;
    const struct wp_ring_query *query;
    struct wp_ring_dues *dues;
};

static uint64_t first_due_ms(const struct search *search, const struct wp_ring_turn *turn)
{
    const struct wp_ring_query *query = search->query;
    bool is_person = wp_address_parse(turn->address).kind == WP_ADDRESS_USER;
    if (turn->is_vacant || turn->is_last_resort ||
        (is_person && query->is_unreachable(query->context, turn->address))) {
        return MIN(turn->time_ms, query->now_ms);
    }
    uint64_t delay_ms = search->machine->limits.ring_after_s * UINT64_C(1000);
    if (turn->time_ms + delay_ms <= query->now_ms) {
        return turn->time_ms + delay_ms;
    }
    return wp_ring_turn_since_ms(search->machine, turn) + delay_ms;
}

static bool is_repeated(const struct search *search, const struct wp_ring_turn *turn,
    const Wp__RecordRing *ring, const struct wp_ring_history *history)
{
    if (!turn->is_last_resort) {
        return false;
    }
    if (ring->channel == WP_RING_CALL) {
        return !history->has_succeeded;
    }
    return !wp_machine_ring(search->machine, ring->address, WP_RING_CALL);
}

static int due_compare(const void *left, const void *right)
{
    const struct wp_ring_due *a = left, *b = right;
    if (a->ring->channel != b->ring->channel) {
        return (int)a->ring->channel - (int)b->ring->channel;
    }
    if (a->ring != b->ring) {
        return strcmp(a->ring->address, b->ring->address);
    }
    if (a->is_repeat != b->is_repeat) {
        return a->is_repeat - b->is_repeat;
    }
    if (a->due_ms != b->due_ms) {
        return (a->due_ms > b->due_ms) - (a->due_ms < b->due_ms);
    }
    return (a->trace->number > b->trace->number) - (a->trace->number < b->trace->number);
}

/* Of a trace's turns for one target, the most pressing one counts. */
[[nodiscard]] static int due_add(struct wp_ring_dues *dues, const struct wp_ring_due *due)
{
    for (uint32_t i = dues->count; i > 0 && dues->items[i - 1].trace == due->trace; i--) {
        struct wp_ring_due *known = &dues->items[i - 1];
        if (known->ring != due->ring) {
            continue;
        }
        if (due_compare(due, known) < 0) {
            *known = *due;
        }
        return WP_OK;
    }
    WP_TRY(WP_ARRAY_RESERVE(dues->items, dues->count, dues->capacity, 8));
    dues->items[dues->count++] = *due;
    return WP_OK;
}

[[nodiscard]] static int channel_visit(
    const struct search *search, const struct wp_ring_turn *turn, Wp__RingChannel channel)
{
    const Wp__RecordRing *ring = wp_machine_ring(search->machine, turn->address, channel);
    if (!ring || !ring->target[0]) {
        return WP_OK;
    }
    struct wp_ring_history history =
        wp_ring_history_read(turn->trace, ring, MAX(turn->time_ms, ring->set_ms));
    if (WP_BUG_IS(LOST_RING_COUNTS) && history.last == WP_RING(RING_LOST)) {
        return WP_OK;
    }
    uint32_t attempts_max = ATTEMPTS;
    if (search->machine->level >= 5) {
        attempts_max += MIN(history.refusals, FREE_REFUSALS);
    }
    struct wp_ring_due due = {ring, turn->trace, ring->repeat_ms, turn->is_cover, turn->is_vacant,
        turn->is_last_resort, .is_repeat = history.attempts >= attempts_max || history.has_succeeded};
    if (due.is_repeat && !is_repeated(search, turn, ring, &history)) {
        return WP_OK;
    }
    if (due.is_repeat) {
        return due_add(search->dues, &due);
    }
    due.due_ms = first_due_ms(search, turn);
    if (history.attempts > 0) { /* The person may have become reachable since the first. */
        due.due_ms = MIN(due.due_ms, search->query->now_ms);
    }
    if (due.due_ms > search->query->now_ms) {
        return WP_OK;
    }
    return due_add(search->dues, &due);
}

[[nodiscard]] static int turn_visit(void *context, const struct wp_ring_turn *turn)
{
    WP_TRY(channel_visit(context, turn, WP_RING_CALL));
    return channel_visit(context, turn, WP_RING_TEXT);
}

int wp_ring_dues_find(
    const struct wp_machine *machine, const struct wp_ring_query *query, struct wp_ring_dues *dues)
{
    WP_ASSERT(dues->count == 0);
    struct search search = {machine, query, dues};
    WP_TRY(wp_ring_turns_each(machine, query->address, query->now_ms, turn_visit, &search));
    if (dues->count > 1) {
        qsort(dues->items, dues->count, sizeof *dues->items, due_compare);
    }
    return WP_OK;
}

const struct wp_ring_due *wp_ring_dues_end(const struct wp_ring_dues *dues, const struct wp_ring_due *first)
{
    const struct wp_ring_due *end = first;
    while (end < dues->items + dues->count && end->ring == first->ring) {
        end++;
    }
    return end;
}

bool wp_ring_can_begin(const struct wp_ring_due *first, uint64_t now_ms)
{
    return !first->ring->claim && first->ring->next_ms <= now_ms && first->due_ms <= now_ms;
}

uint64_t wp_ring_queued_ms(const struct wp_ring_due *first)
{
    if (first->is_last_resort) {
        return 0;
    }
    return MAX(first->due_ms, first->ring->outcome_ms);
}

bool wp_ring_test_is_due(const Wp__RecordRing *ring, uint64_t now_ms)
{
    return !ring->claim && ring->test_ms && now_ms < ring->test_ms + TEST_WAIT_MS;
}

bool wp_ring_is_unreported(const struct wp_ring_due *due, uint64_t now_ms)
{
    struct wp_ring_history history = wp_ring_history_read(due->trace, due->ring, 0);
    return !due->ring->claim && due->due_ms <= now_ms && history.steps < WP_RING_STEPS_MAX &&
           history.last != WP_RING(RING_UNAVAILABLE) && history.last != WP_RING(TEXT_UNAVAILABLE);
}

/* Returns WP_E_EXISTS, which ends the search, if the turn needs the claim. A replacement needs it too, or an
 * alarm that is often replaced would cut every call short. */
[[nodiscard]] static int claim_match(void *context, const struct wp_ring_turn *turn)
{
    const Wp__RingClaim *claim = context;
    const struct wp_page_head *head = &turn->trace->page.head;
    for (size_t i = 0; i < claim->n_pages; i++) {
        if (claim->pages[i]->trace == turn->trace->number) {
            return WP_E_EXISTS;
        }
    }
    for (size_t i = 0; head->alert_order && i < claim->n_senders; i++) {
        if (strcmp(claim->senders[i], head->sender) == 0) {
            return WP_E_EXISTS;
        }
    }
    return WP_OK;
}

[[nodiscard]] static int any_match(void *context, const struct wp_ring_turn *turn)
{
    const Wp__RecordRing *ring = context;
    if (turn->time_ms < ring->outcome_ms) {
        return WP_OK; /* It was not due when the test began. */
    }
    return WP_E_EXISTS;
}

bool wp_ring_is_needed(const struct wp_machine *machine, const Wp__RecordRing *ring, uint64_t now_ms)
{
    WP_ASSERT(ring->claim);
    if (ring->claim->is_void) {
        return false;
    }
    if (ring->claim->notice == WP__RING_NOTICE__NOTICE_TEST) { /* It gives way to a new STAT. */
        Wp__RecordRing copy = *ring;
        return wp_ring_turns_each(machine, ring->address, now_ms, any_match, &copy) == WP_OK;
    }
    return WP_BUG_IS(RING_OUTLASTS_STAT) ||
           wp_ring_turns_each(machine, ring->address, now_ms, claim_match, ring->claim) == WP_E_EXISTS;
}
