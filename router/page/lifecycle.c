/* Answers, deadlines and recalls can arrive in any order, and this table says which of them still change a
 * page. For example, Omar's cover acknowledges an overdue STAT, which becomes COVERED. Omar's own answer then
 * makes the STAT ACKNOWLEDGED, but a second cover's answer leaves the state as before.
 *
 * 1. A state has at most one row for each trigger. A trigger without a row leaves the state as before.
 * 2. RECALLED is final. The only ended page that opens again is a ROUTED page that has to reach an owner. */
#include "router/page/lifecycle.h"

#include <stddef.h>

#include "base/assert.h"

#define IN(state) (1U << WP_PAGE_##state)
#define OPEN (IN(WAITING) | IN(ESCALATING) | IN(UNANSWERED))

const struct wp_page_transition wp_page_transitions[] = {
    {IN(WAITING), WP_WHEN_DEADLINE, WP_PAGE_ESCALATING, WP_ACTION_ALARM | WP_ACTION_NEXT_COVER},
    {IN(WAITING), WP_WHEN_VACANCY, WP_PAGE_ESCALATING, WP_ACTION_ALARM | WP_ACTION_NEXT_COVER},
    {IN(WAITING), WP_WHEN_EVICTION, WP_PAGE_UNANSWERED, WP_ACTION_ALARM | WP_ACTION_LAST_RESORT},
    {IN(ESCALATING), WP_WHEN_DEADLINE, WP_PAGE_ESCALATING, WP_ACTION_NEXT_COVER},
    {IN(ESCALATING), WP_WHEN_VACANCY, WP_PAGE_ESCALATING, WP_ACTION_NEXT_COVER},
    {IN(ESCALATING), WP_WHEN_EVICTION, WP_PAGE_UNANSWERED, WP_ACTION_LAST_RESORT},
    {IN(ESCALATING), WP_WHEN_CHAIN_END, WP_PAGE_UNANSWERED, 0},
    {IN(UNANSWERED), WP_WHEN_VACANCY, WP_PAGE_UNANSWERED, WP_ACTION_LAST_RESORT},
    {OPEN, WP_WHEN_DELIVERY, WP_PAGE_SETTLED, WP_ACTION_ANNOUNCE},
    {OPEN, WP_WHEN_CLOSE, WP_PAGE_CLOSED, WP_ACTION_ANNOUNCE},
    {OPEN | IN(SETTLED) | IN(CLOSED), WP_WHEN_COVER_ANSWER, WP_PAGE_COVERED, WP_ACTION_ANNOUNCE},
    {OPEN | IN(SETTLED) | IN(CLOSED) | IN(COVERED), WP_WHEN_RECIPIENT_ANSWER, WP_PAGE_ACKNOWLEDGED,
        WP_ACTION_ANNOUNCE},
    {IN(ROUTING), WP_WHEN_DEADLINE, WP_PAGE_ROUTING, WP_ACTION_NEXT_COVER},
    {IN(ROUTING), WP_WHEN_VACANCY, WP_PAGE_ROUTING, WP_ACTION_NEXT_COVER},
    {IN(ROUTING), WP_WHEN_STORED, WP_PAGE_UNOPENED, 0},
    {IN(ROUTING) | IN(UNOPENED), WP_WHEN_QUEUED, WP_PAGE_ROUTED, WP_ACTION_ANNOUNCE},
    {IN(UNOPENED) | IN(ROUTED), WP_WHEN_OWNER, WP_PAGE_ROUTING, 0},
    {IN(ROUTING), WP_WHEN_CHAIN_END, WP_PAGE_RETURNED, WP_ACTION_ANNOUNCE},
    {IN(ROUTING), WP_WHEN_EVICTION, WP_PAGE_RETURNED, WP_ACTION_ANNOUNCE},
    {OPEN | IN(ROUTING) | IN(UNOPENED) | IN(ROUTED) | IN(RETURNED) | IN(SETTLED) | IN(CLOSED) | IN(COVERED) |
            IN(ACKNOWLEDGED),
        WP_WHEN_RECALL, WP_PAGE_RECALLED, WP_ACTION_ANNOUNCE},
    {0},
};

const struct wp_page_transition *wp_page_transition_find(
    enum wp_page_state state, enum wp_page_trigger trigger)
{
    for (const struct wp_page_transition *row = wp_page_transitions; row->from; row++) {
        if (row->trigger == trigger && row->from & 1U << state) {
            return row;
        }
    }
    return NULL;
}

enum wp_page_trigger wp_page_trigger_of(const struct wp_step *step)
{
    static const enum wp_page_trigger answers[] = {[WP_BY_DELIVERY] = WP_WHEN_DELIVERY,
        [WP_BY_COVER] = WP_WHEN_COVER_ANSWER,
        [WP_BY_RECIPIENT] = WP_WHEN_RECIPIENT_ANSWER};
    switch (step->kind) {
    case WP_STEP_OVERDUE: /* The other triggers that raise the alarm lead through the same state. */
        return WP_WHEN_DEADLINE;
    case WP_STEP_ENDED:
    case WP_STEP_RETURNED: /* An eviction leads to the same state as the end of the chain. */
        return WP_WHEN_CHAIN_END;
    case WP_STEP_ACKNOWLEDGED:
        WP_ASSERT(step->ack.rank >= WP_BY_DELIVERY && step->ack.rank <= WP_BY_RECIPIENT);
        return answers[step->ack.rank];
    case WP_STEP_CLOSED:
        return WP_WHEN_CLOSE;
    case WP_STEP_RECALLED:
        return WP_WHEN_RECALL;
    case WP_STEP_ROUTED:
        return WP_WHEN_QUEUED;
    case WP_STEP_STORED:
    case WP_STEP_EXHAUSTED:
        return WP_WHEN_STORED;
    case WP_STEP_OWNER:
        if (step->owner.kind != WP_OWNER_AWAITED) {
            return WP_WHEN_NOTHING;
        }
        return WP_WHEN_OWNER;
    default:
        return WP_WHEN_NOTHING;
    }
}
