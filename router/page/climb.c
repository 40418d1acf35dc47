/* Opening an urgent page does not mean that anybody acts on it. For example, Ana pages Marta about a
 * saturation of 88, and Marta glances at the page and falls asleep again. With the policy urgent_climbs,
 * Marta's phone rings again. At the deadline Ana is warned, and Tom is asked as Marta's cover.
 *
 * 1. The page stays UNOPENED until an answerer takes it or the sender ends it (arrival.c). Each round lasts
 *    one deadline, and escalation.c begins the next one.
 * 2. The page goes only to named covers and a role's steps, raises no alarm and rings no telephone.
 * 3. A round ends early if nobody at the cover can answer, or if everybody who was asked has said Can't.
 * 4. An older client reports no Take. Once such a client has the page, an opening ends it. */
#include "router/page/climb.h"

#include "base/error.h"
#include "base/try.h"
#include "proto/page/query.h"

/* Whether the page is on its way to somebody of whom the home has yet to hear. */
static bool is_in_transit(const struct wp_page *page)
{
    if (page->chain.cover_count > 0) {
        return page->chain.best != WP_CAN_ANSWER;
    }
    return page->addressing->has_holder && page->chain.shards_missing > 0;
}

int wp_page_climb_decline(struct wp_page_run *run, const char *person, bool is_last)
{
    const struct wp_page *page = run->page;
    if (!wp_page_is_climbing(page)) {
        return WP_OK;
    }
    if (is_last && !page->chain.is_vacant && !is_in_transit(page)) {
        WP_TRY(
            wp_page_record(run, (struct wp_step){WP_STEP_VACANT, .name = wp_page_chain_cover(&page->chain)}));
    }
    const struct wp_step declined = {WP_STEP_DECLINED, .name = person};
    return wp_page_step_send(run, person, declined);
}

/* Somebody who hides the page is not rung again either, although their part stays open. */
int wp_page_climb_act_note(struct wp_page_run *run, const struct wp_page_act *act)
{
    const struct wp_page_status *status = &run->page->status;
    const struct wp_page_part *part = wp_part_find(status, act->person);
    if ((act->kind != WP_ACT_DECLINE && act->kind != WP_ACT_HIDE) || !part ||
        part->side != WP_SIDE_ANSWERER) {
        return WP_OK;
    }
    return wp_page_climb_decline(run, act->person, !wp_side_is_open(status, WP_SIDE_ANSWERER));
}

/* The person is no longer rung, and is skipped in later rounds. */
int wp_page_on_declined(struct wp_page_run *run, const struct wp_page_event *event)
{
    if (!wp_page_is_climbing(run->page) || !wp_party_turn_find(&run->page->parties, event->step.name)) {
        return WP_OK;
    }
    return wp_page_record(run, event->step);
}
