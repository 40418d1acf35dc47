/* When a round fails, the page needs a next address, although covers can be missing or name each other. For
 * example, Omar and Dee cover each other, and neither answers a STAT to Omar. After Dee, the STAT goes to the
 * switchboard as the last resort, and not back to Omar. The full path is: the covers or the role's steps, the
 * sender's further choices, the fallback, and the last resort.
 *
 * 1. A role's steps are followed as planned. Any other address is skipped if already tried.
 * 2. A STAT tries the choices and the fallback only if nobody has been reached, and nobody in the last round
 *    could answer. Otherwise they would only delay the last resort.
 * 3. The fallback stands in for a last resort that is missing, or where nobody can answer.
 * 4. A person's urgent page that climbs stops after the covers or the role's steps.
 * 5. A load test (proto/load_test.h) wakes no real person. */
#include "router/page/successor.h"

#include <string.h>

#include "base/bug.h"
#include "proto/load_test.h"

#define NAMED_ROUNDS_MAX 15U /* Skipped covers included. */

static const struct wp_page_successor nobody = {{NULL, 0}, WP_COVER_NAMED};

static bool is_untried(const struct wp_page *page, const char *cover)
{
    return cover && cover[0] && strcmp(cover, page->head.address) != 0 &&
           !wp_page_chain_has_tried(&page->chain, cover);
}

static struct wp_page_successor first_untried(
    const struct wp_page *page, const struct wp_page_target *targets, size_t count, enum wp_cover_kind kind)
{
    for (size_t i = 0; i < count; i++) {
        if (is_untried(page, targets[i].address)) {
            return (struct wp_page_successor){targets[i], kind};
        }
    }
    return nobody;
}

static struct wp_page_successor planned_choose(const struct wp_page_chain *chain)
{
    uint32_t round = chain->cover_count;
    if (WP_BUG_IS(ROLE_STEP_REPEATED) && round > 0) {
        round--;
    }
    const struct wp_page_planned *planned = wp_page_chain_planned(chain, round);
    if (!planned) {
        return nobody;
    }
    return (struct wp_page_successor){planned->cover, WP_COVER_NAMED};
}

/* The next cover whom somebody has named. Only a STAT or a page that climbs goes to the covers of a user or
 * team. */
static struct wp_page_successor named_choose(const struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    const struct wp_page_chain *chain = &page->chain;
    if (chain->stage != WP_COVER_NAMED || page->head.is_unrouted) {
        return nobody;
    }
    if (page->addressing->has_holder) {
        return planned_choose(chain);
    }
    if (!(wp_page_is_stat(page) || page->head.climbs) ||
        chain->cover_count >= WP_COVER_STEPS_MAX + chain->skipped || chain->cover_count >= NAMED_ROUNDS_MAX) {
        return nobody;
    }
    const struct wp_page_covers own = run->world->view->covers(run->world->context, page->head.address);
    const struct wp_page_target candidates[] = {chain->next, own.chosen, own.standing};
    return first_untried(page, candidates, sizeof candidates / sizeof candidates[0], WP_COVER_NAMED);
}

static struct wp_page_successor fallback_choose(const struct wp_page_run *run)
{
    if (!wp_page_can_reroute(run->page) || run->page->head.skips_fallback || WP_BUG_IS(FALLBACK_SKIPPED)) {
        return nobody;
    }
    return first_untried(run->page, &run->world->fallback, 1, WP_COVER_FALLBACK);
}

static struct wp_page_successor reroute_choose(const struct wp_page_run *run, enum wp_page_trigger trigger)
{
    const struct wp_page *page = run->page;
    if (!wp_page_can_reroute(page) ||
        (wp_page_is_stat(page) && (trigger != WP_WHEN_VACANCY || page->first_reached))) {
        return nobody;
    }
    struct wp_page_successor choice =
        first_untried(page, page->chain.choices, page->chain.choice_count, WP_COVER_CHOICE);
    if (choice.target.address) {
        return choice;
    }
    return fallback_choose(run);
}

static struct wp_page_successor last_resort_choose(const struct wp_page_run *run)
{
    const struct wp_page_target last_resort = {run->world->last_resort, run->world->now_ms};
    if (WP_BUG_IS(LAST_RESORT_SKIPPED) && run->page->chain.cover_count > 0) {
        return nobody;
    }
    return first_untried(run->page, &last_resort, 1, WP_COVER_LAST_RESORT);
}

bool wp_page_is_load_test(const struct wp_page_run *run)
{
    const struct wp_page_head *head = &run->page->head;
    if (!wp_load_test_id_find(head->address) || !head->rules->ends_with_last_resort) {
        return false;
    }
    const char *cover = named_choose(run).target.address;
    if (cover) {
        return strcmp(cover, WP_COVER_LOAD_TEST) == 0;
    }
    return head->rules->reroutes && wp_load_test_same_run(head->sender, head->address);
}

struct wp_page_successor wp_page_successor_choose(const struct wp_page_run *run, enum wp_page_trigger trigger)
{
    struct wp_page_successor next = nobody;
    if ((trigger != WP_WHEN_EVICTION || run->page->head.rules->reroutes) && wp_page_is_load_test(run)) {
        return nobody;
    }
    if (run->page->state == WP_PAGE_UNOPENED) {
        return named_choose(run);
    }
    if (trigger != WP_WHEN_EVICTION && run->page->state != WP_PAGE_UNANSWERED) {
        next = named_choose(run);
        if (!next.target.address) {
            next = reroute_choose(run, trigger);
        }
    }
    if (!next.target.address) {
        next = last_resort_choose(run);
    }
    if (!next.target.address && (!run->world->last_resort[0] || trigger == WP_WHEN_VACANCY)) {
        next = fallback_choose(run);
    }
    return next;
}
