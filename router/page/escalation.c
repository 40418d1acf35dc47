/* Deadlines, and the choice of the next cover. A role's steps are covers that were chosen in advance.
 *
 * 1. The home chooses each cover, and never one that it has chosen before.
 * 2. A deadline moves the page on even if a cover's shard has not replied. A page without one waits. */
#include "router/page/escalation.h"

#include <string.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "proto/cover.h"
#include "router/page/outcome.h"
#include "router/page/review.h"

#define ROUNDS_MAX 15U /* Skipped ones included, before the last resort. */

static const struct wp_page_nominee nobody = {NULL, 0};

static bool is_untried(const struct wp_page *page, const char *cover)
{
    return cover && cover[0] && strcmp(cover, page->head.address) != 0 &&
           !wp_page_chain_has_tried(&page->chain, cover);
}

static struct wp_page_nominee planned_choose(const struct wp_page_chain *chain)
{
    uint32_t round = chain->cover_count;
    if (WP_BUG_IS(ROLE_STEP_REPEATED) && round > 0) {
        round--;
    }
    const struct wp_page_planned *planned = wp_page_chain_planned(chain, round);
    if (!planned) {
        return nobody;
    }
    return planned->cover;
}

/* The next cover whom somebody has named, or nobody. */
static struct wp_page_nominee cover_choose(const struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    const struct wp_page_chain *chain = &page->chain;
    if (page->target->has_holder) {
        return planned_choose(chain);
    }
    if (chain->cover_count >= WP_COVER_STEPS_MAX + chain->skipped || chain->cover_count >= ROUNDS_MAX) {
        return nobody;
    }
    const struct wp_page_covers own = run->world->view->covers(run->world->context, page->head.address);
    const struct wp_page_nominee candidates[] = {chain->next, own.chosen, own.standing};
    for (size_t i = 0; i < sizeof candidates / sizeof candidates[0]; i++) {
        if (is_untried(page, candidates[i].address)) {
            return candidates[i];
        }
    }
    return nobody;
}

static struct wp_page_nominee last_resort_choose(const struct wp_page_run *run)
{
    if (WP_BUG_IS(LAST_RESORT_SKIPPED) && run->page->chain.cover_count > 0) {
        return nobody;
    }
    if (!is_untried(run->page, run->world->last_resort)) {
        return nobody;
    }
    return (struct wp_page_nominee){run->world->last_resort, run->world->now_ms};
}

static int round_begin(struct wp_page_run *run, struct wp_page_nominee cover)
{
    const struct wp_page *page = run->page;
    WP_ASSERT(page->chain.cover_count <= ROUNDS_MAX);
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_COVER, .name = cover.address}));
    struct wp_page_event call = {WP_ON_CALL_COVER,
        .cover = {.call = {cover.address, cover.named_ms, 0}, .number = (int32_t)page->chain.cover_count}};
    if (page->head.rules->detects_vacancy) {
        call.cover.call.round = (uint8_t)page->chain.cover_count;
    }
    return wp_page_send(run, cover.address, call, true);
}

static int chain_end(struct wp_page_run *run)
{
    return wp_page_record_later(run, (struct wp_step){.kind = WP_STEP_ENDED});
}

/* Gives up a message below STAT that nobody has got. */
static int message_return(struct wp_page_run *run)
{
    return wp_page_announce(run, (struct wp_step){WP_STEP_RETURNED, .refusal.error = WP_E_VACANT});
}

static int last_resort_call(struct wp_page_run *run)
{
    bool is_routing = run->page->state == WP_PAGE_ROUTING;
    struct wp_page_nominee last_resort = last_resort_choose(run);
    if (!last_resort.address && is_routing) {
        return message_return(run);
    }
    if (!last_resort.address) {
        return chain_end(run);
    }
    WP_TRY(round_begin(run, last_resort));
    if (is_routing || !run->page->head.rules->ends_with_last_resort) {
        return WP_OK;
    }
    return chain_end(run);
}

/* A load test's users have a mark in their names and a reserved cover, so that they wake no real person. */
static bool is_load_test(const struct wp_page *page, const char *cover)
{
    if (!page->head.rules->ends_with_last_resort || strcmp(cover, WP_COVER_LOAD_TEST) != 0) {
        return false;
    }
    for (const char *dash = strchr(page->head.address, '-'); dash; dash = strchr(dash + 1, '-')) {
        size_t digits = strspn(dash + 1, "0123456789abcdef");
        if (digits == WP_LOAD_TEST_DIGITS && dash[1 + digits] == '-') {
            return true;
        }
    }
    return false;
}

static int next_cover_call(struct wp_page_run *run)
{
    struct wp_page_nominee cover = cover_choose(run);
    if (!cover.address) {
        return last_resort_call(run);
    }
    if (is_load_test(run->page, cover.address)) {
        return chain_end(run);
    }
    return round_begin(run, cover);
}

/* Carries out the transition for a trigger that moves the page on, if its state has one. */
static int escalate(struct wp_page_run *run, enum wp_page_trigger trigger)
{
    const struct wp_page *page = run->page;
    const struct wp_page_transition *transition = wp_page_transition_find(page->state, trigger);
    if (!transition) {
        return WP_OK;
    }
    if (transition->to == WP_PAGE_RETURNED) {
        return message_return(run);
    }
    WP_ASSERT(page->timer.started_ms && transition->actions & (WP_ACTION_NEXT_COVER | WP_ACTION_LAST_RESORT));
    if (trigger == WP_WHEN_VACANCY) {
        WP_TRY(
            wp_page_record(run, (struct wp_step){WP_STEP_VACANT, .name = wp_page_chain_cover(&page->chain)}));
    }
    if (transition->actions & WP_ACTION_ALARM || WP_BUG_IS(ALARM_REPEATED)) {
        WP_TRY(wp_page_announce(run, (struct wp_step){.kind = WP_STEP_OVERDUE}));
    }
    if (transition->actions & WP_ACTION_LAST_RESORT) {
        return last_resort_call(run);
    }
    return next_cover_call(run);
}

int wp_page_on_time(struct wp_page_run *run, const struct wp_page_event *event)
{
    uint64_t now_ms = run->world->now_ms, resend_ms = run->page->timer.resend_ms;
    if (resend_ms && resend_ms <= now_ms) {
        WP_TRY(wp_page_resends_expire(run));
        return wp_page_raise(run, *event);
    }
    enum wp_page_trigger trigger = wp_page_trigger_due(run->page, now_ms);
    if (trigger == WP_WHEN_DELIVERY) {
        return wp_page_settle(run);
    }
    return escalate(run, trigger);
}

int wp_page_on_evict(struct wp_page_run *run, const struct wp_page_event *event)
{
    (void)event;
    if (!run->page->head.rules->kept_until_answered || !run->page->timer.started_ms) {
        return WP_OK;
    }
    return escalate(run, WP_WHEN_EVICTION);
}
