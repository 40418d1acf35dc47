/* A sleeping phone or an unattended desktop stores a page without showing it to anybody. For example, Ann
 * sends an urgent page to %cardio at 06:55, and Omar goes home without looking. The page is UNOPENED, so it
 * follows the role to Dee at 07:00, and Ann is warned at 07:05 unless Dee has opened it.
 *
 * 1. A page that awaits opening ends when somebody opens it in their turn, or after WP_PAGE_FOLLOW_MS. Any
 *    other page ends when a person's device has it. A page that climbs needs a Take instead (climb.c),
 *    and from level 7 a person's routine page to a team needs an answer.
 * 2. Every result of a STAT order is urgent, so unopened results would drown the last resort. A stored page
 *    goes to the next round only while an owner has yet to see it, or if the policy says so.
 * 3. An opening or delivery in a later round stands in for the owners'. */
#include "router/page/arrival.h"

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/decision.h"
#include "router/page/outcome.h"

[[nodiscard]] static int routed_announce(struct wp_page_run *run)
{
    return wp_page_announce(run, (struct wp_step){.kind = WP_STEP_ROUTED});
}

static bool must_warn(const struct wp_page *page)
{
    return page->head.warns_sender && page->timer.deadline_ms && !wp_page_has(page, WP_STEP_UNOPENED);
}

int wp_page_routing_end(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    bool stays = wp_page_follows_unopened(page) || must_warn(page) || wp_page_is_climbing(page);
    if (wp_page_is_attended(page) || !stays || WP_BUG_IS(STORING_ENDS_PAGE)) {
        return routed_announce(run);
    }
    if (page->state != WP_PAGE_ROUTING) {
        return WP_OK;
    }
    return wp_page_record(run, (struct wp_step){.kind = WP_STEP_STORED});
}

int wp_page_arrival_review(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    bool awaits_opening = page->head.awaits_opening;
    if (!wp_page_awaits_delivery(page) && !(awaits_opening && page->list.is_opened)) {
        return WP_OK;
    }
    if (wp_party_owner_awaited(&page->parties) && !wp_page_has_stand_in(page)) {
        return WP_OK;
    }
    if (wp_page_is_attended(page) || (page->first_reached && !wp_page_has(page, WP_STEP_FOR_PEOPLE))) {
        return routed_announce(run);
    }
    bool goes_onward =
        awaits_opening && run->world->reroutes_unopened && page->head.from_system && page->timer.deadline_ms;
    if (!(page->first_person_reached || page->list.is_opened) || goes_onward) {
        return WP_OK;
    }
    return wp_page_routing_end(run);
}

int wp_page_climb_review(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    if (!page->head.climbs || !wp_page_is_attended(page) || wp_page_not_yet_queued(page)) {
        return WP_OK;
    }
    return routed_announce(run);
}

int wp_page_unopened_review(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    uint64_t now_ms = run->world->now_ms;
    if (wp_page_warning_due_ms(page) <= now_ms) {
        WP_TRY(wp_page_record(run, (struct wp_step){.kind = WP_STEP_UNOPENED}));
        WP_TRY(wp_page_receipt(run, page->head.sender, WP__RECEIPT_STATE__UNOPENED,
            wp_address_parse(page->head.address).name, WP_OK));
        WP_TRY(wp_page_readers_warn(run));
    }
    if (wp_page_unopened_end_ms(page) <= now_ms) {
        return routed_announce(run);
    }
    return wp_page_routing_end(run);
}
