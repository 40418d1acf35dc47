/* A page must not wait indefinitely for somebody who does not respond. For example, Ann sends Omar a STAT
 * while he is operating. At the deadline, Ann reads that the STAT is overdue, the alarm is raised, and a
 * round begins for Omar's cover. If Omar has no usable phone, the same happens without the wait.
 *
 * 1. Only the home begins a round, and successor.c chooses the address.
 * 2. A deadline moves the page on even if a cover's shard has not replied. Only a role's message below STAT
 *    that is not yet queued keeps waiting, because two rounds could each give the sender a final receipt.
 * 3. A queued page that follows its role or team does not end for want of a successor. The operator is
 * warned, and the page stays unopened, because the next holder or member may be able to read it.
 * 4. When one sender floods the fallback or last resort, further pages are merged into a count. A flood never
 *    merges a STAT, which somebody has to answer, or a correction that an owner lacks. */
#include "router/page/escalation.h"

#include <string.h>

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/arrival.h"
#include "router/page/inform.h"
#include "router/page/outcome.h"
#include "router/page/review.h"
#include "router/page/successor.h"

/* Returns the first awaited owner if a page below STAT waits only for owners, and otherwise NULL. */
static const char *owner_missed(const struct wp_page *page)
{
    if (wp_page_is_stat(page) || !page->first_person_reached) {
        return NULL;
    }
    return wp_party_owner_awaited(&page->parties);
}

/* Lists the people who acted on the earlier text and lack this correction, so that the next cover can call
 * them (wp_page_call.missed). Returns NULL when out of memory. */
static const char *missed_list(const struct wp_page_run *run)
{
    static const char rest[] = ",others";
    const struct wp_parties *parties = &run->page->parties;
    char list[UINT8_MAX + 1] = "";
    char *end = list;
    bool has_arrived = run->page->first_person_reached != NULL;
    if (!has_arrived) {
        end = stpcpy(end, ",");
    }
    for (const struct wp_party *party = parties->items; party < parties->items + parties->count; party++) {
        if (wp_page_is_stat(run->page)) {
            break; /* The owners of a STAT are reported after its end (inform.c). */
        }
        if (!party->is_awaited || (!has_arrived && strcmp(party->name, run->page->head.address) == 0)) {
            continue;
        }
        if ((size_t)(end - list) + 1 + strlen(party->name) + sizeof rest > sizeof list) {
            memcpy(end, rest, sizeof rest);
            break;
        }
        end = stpcpy(stpcpy(end, ","), party->name);
    }
    return wp_page_intern(run->world->names, list + 1);
}

/* Whether the page is a STAT that no device has stored, and that no cover so far could answer. */
static bool is_unreached_stat(const struct wp_page *page)
{
    return wp_page_is_stat(page) && wp_page_can_reroute(page) && page->chain.is_vacant &&
           !page->first_reached && page->chain.skipped == page->chain.cover_count;
}

static bool is_desk(const struct wp_page_world *world, const char *address)
{
    return strcmp(address, world->last_resort) == 0 ||
           (world->fallback.address && strcmp(address, world->fallback.address) == 0);
}

[[nodiscard]] static int round_begin(struct wp_page_run *run, struct wp_page_successor next)
{
    const struct wp_page *page = run->page;
    struct wp_page_call call = {.address = next.target.address,
        .named_ms = next.target.named_ms,
        .as_notice = !wp_page_is_stat(page) && !wp_page_not_yet_queued(page),
        .unreached = is_unreached_stat(page),
        .missed = missed_list(run)};
    if (!call.missed) {
        return WP_E_NOMEM;
    }
    struct wp_step cover = {WP_STEP_COVER, .name = next.target.address};
    if (page->head.rules->reroutes) {
        cover.cover.kind = next.kind;
    }
    cover.cover.is_desk = page->head.rules->keeps_status && is_desk(run->world, next.target.address);
    WP_ASSERT(page->chain.cover_count < UINT8_MAX);
    WP_TRY(wp_page_record(run, cover));
    if (page->head.rules->detects_vacancy) {
        call.round = (uint8_t)page->chain.cover_count;
    }
    const struct wp_page_event event = {
        WP_ON_CALL_COVER, .cover = {.call = call, .number = (int32_t)page->chain.cover_count}};
    return wp_page_send(run, call.address, event, true);
}

[[nodiscard]] static int chain_end(struct wp_page_run *run)
{
    return wp_page_record_later(run, (struct wp_step){.kind = WP_STEP_ENDED});
}

[[nodiscard]] static int stat_pass_on(struct wp_page_run *run, enum wp_page_trigger trigger)
{
    const struct wp_page *page = run->page;
    const struct wp_page_successor next = wp_page_successor_choose(run, trigger);
    bool has_ended = page->state == WP_PAGE_UNANSWERED;
    if (!next.target.address && has_ended) {
        return WP_OK;
    }
    if (!next.target.address) {
        return chain_end(run);
    }
    WP_TRY(round_begin(run, next));
    bool is_last = next.kind == WP_COVER_LAST_RESORT || has_ended || trigger == WP_WHEN_EVICTION;
    if (!is_last || !page->head.rules->ends_with_last_resort) {
        return WP_OK;
    }
    return chain_end(run);
}

/* Notifies the sender, at most once, that no device has stored an urgent message. */
[[nodiscard]] static int delay_report(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    if (wp_page_delay_due_ms(page) == UINT64_MAX) {
        return WP_OK;
    }
    const char *name = owner_missed(page);
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_DELAYED, .name = name}));
    if (!name) {
        name = wp_address_parse(page->head.address).name;
    }
    WP_TRY(wp_page_readers_warn(run));
    return wp_page_receipt(run, page->head.sender, WP__RECEIPT_STATE__DELAYED, name, WP_OK);
}

/* Ends the path of a page below STAT that has reached nobody. A delay is reported now, because the deadline
 * ends. */
[[nodiscard]] static int message_return(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    if (!wp_page_not_yet_queued(page)) { /* Otherwise the sender gets a refusal. */
        WP_TRY(delay_report(run));
    }
    bool has_copy = page->chain.was_queued || wp_page_has(page, WP_STEP_KEPT_FOR_HOLDER);
    if (page->head.rules->outlasts_chain && wp_page_follows_unopened(page) && has_copy &&
        !wp_page_not_yet_queued(page)) {
        return wp_page_record(run, (struct wp_step){.kind = WP_STEP_EXHAUSTED});
    }
    return wp_page_announce(run, (struct wp_step){WP_STEP_RETURNED, .refusal.error = WP_E_VACANT});
}

/* Ends a page below STAT that goes nowhere else. Queued copies remain, and end with their own receipts. */
[[nodiscard]] static int message_leave(struct wp_page_run *run)
{
    return wp_page_announce(run, (struct wp_step){.kind = WP_STEP_ROUTED});
}

/* Ends a correction that has been opened and has no round left, for example because it went straight to the
 * last resort. That desk is first told of each owner who has not seen it. */
[[nodiscard]] static int opened_leave(struct wp_page_run *run)
{
    const char *owner = wp_party_owner_awaited(&run->page->parties);
    if (!owner) {
        return message_leave(run);
    }
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_OWNER_MISSED, .name = owner}));
    WP_TRY(wp_page_inform(run, "", WP_CALL_OWNER_MISSED, owner));
    return wp_page_raise(run, (struct wp_page_event){.kind = WP_ON_TIME});
}

static bool was_queued(const struct wp_page *page)
{
    return wp_page_has(page, WP_STEP_ACCEPTED) || wp_page_has(page, WP_STEP_JOINED);
}

/* A team of integrations has no use for the fallback. A page that has no copy may be for anybody. */
static bool is_for_people(const struct wp_page *page)
{
    return wp_page_has(page, WP_STEP_FOR_PEOPLE) || !was_queued(page);
}

[[nodiscard]] static int message_merge(struct wp_page_run *run)
{
    WP_TRY(delay_report(run));
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){WP_DO_COUNT, .count.is_merged = true}));
    WP_TRY(wp_page_record(run, (struct wp_step){.kind = WP_STEP_MERGED}));
    return message_leave(run);
}

[[nodiscard]] static int reroute_begin(struct wp_page_run *run, struct wp_page_successor next)
{
    const struct wp_page *page = run->page;
    bool can_flood = next.kind >= WP_COVER_FALLBACK && page->chain.stage < WP_COVER_FALLBACK &&
                     !wp_page_not_yet_queued(page) && !page->head.merged &&
                     !wp_party_owner_awaited(&page->parties);
    bool is_backlog = page->head.rules->passes_backlog && was_queued(page);
    if (can_flood && run->world->view->is_flooded(run->world->context, page->head.sender, is_backlog)) {
        return message_merge(run);
    }
    if (can_flood) {
        WP_TRY(wp_page_emit(run, (struct wp_page_effect){WP_DO_COUNT, .count.is_backlog = is_backlog}));
    }
    return round_begin(run, next);
}

/* Without a last resort, a role's message ends with the role's steps. The sender gets a refusal, even if
 * somebody gets a notice afterwards: the fallback, a holder who signs in, or the next holder. */
[[nodiscard]] static int role_refuse(struct wp_page_run *run, struct wp_page_successor next)
{
    const struct wp_page_head *head = &run->page->head;
    WP_TRY(wp_page_record(
        run, (struct wp_step){WP_STEP_REFUSED, .name = head->address, .refusal.error = WP_E_VACANT}));
    if (next.target.address) {
        WP_TRY(reroute_begin(run, next));
    } else if (head->from_system) {
        WP_TRY(message_return(run));
    } else {
        WP_TRY(wp_page_routing_end(run));
    }
    return wp_page_receipt(
        run, head->sender, WP__RECEIPT_STATE__REFUSED, wp_address_parse(head->address).name, WP_E_VACANT);
}

[[nodiscard]] static int message_pass_on(struct wp_page_run *run, enum wp_page_trigger trigger)
{
    const struct wp_page *page = run->page;
    if (trigger == WP_WHEN_DEADLINE) {
        WP_TRY(delay_report(run));
    }
    if (trigger == WP_WHEN_DEADLINE && wp_page_not_yet_queued(page)) {
        WP_ASSERT(wp_page_has(page, WP_STEP_DELAYED));
        return WP_OK; /* A further round could give the sender a second final receipt. */
    }
    bool is_test = wp_page_is_load_test(run);
    if (!wp_page_not_yet_queued(page) && !page->head.from_system && !is_test) {
        return wp_page_routing_end(run);
    }
    if (!wp_page_not_yet_queued(page) && (!is_for_people(page) || is_test)) {
        return message_leave(run);
    }
    if (is_test && !page->head.rules->reroutes) {
        return chain_end(run);
    }
    const struct wp_page_successor next = wp_page_successor_choose(run, trigger);
    if (!next.target.address && page->list.is_opened) {
        return opened_leave(run);
    }
    if (!next.target.address && wp_page_not_yet_queued(page) && wp_page_has(page, WP_STEP_KEPT_FOR_HOLDER)) {
        return role_refuse(run, next);
    }
    if (!next.target.address) {
        return message_return(run);
    }
    if (wp_page_not_yet_queued(page) && next.kind != WP_COVER_NAMED && !run->world->last_resort[0]) {
        return role_refuse(run, next);
    }
    return reroute_begin(run, next);
}

/* A page that is dropped can be followed no further, so an integration's is counted as lost. */
[[nodiscard]] static int message_evict(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    if (wp_page_not_yet_queued(page)) {
        return message_return(run);
    }
    if (page->head.from_system && !page->head.merged && is_for_people(page) && !wp_page_is_load_test(run)) {
        return message_merge(run);
    }
    return message_leave(run);
}

/* Moves the page on, if the page's state has a transition for the trigger. */
[[nodiscard]] static int escalate(struct wp_page_run *run, enum wp_page_trigger trigger)
{
    const struct wp_page *page = run->page;
    const struct wp_page_transition *transition = wp_page_transition_find(page->state, trigger);
    if (!transition) {
        return WP_OK;
    }
    if (transition->to == WP_PAGE_RETURNED) {
        return message_evict(run);
    }
    WP_ASSERT(page->timer.started_ms && transition->actions & (WP_ACTION_NEXT_COVER | WP_ACTION_LAST_RESORT));
    if (trigger == WP_WHEN_VACANCY) {
        WP_TRY(
            wp_page_record(run, (struct wp_step){WP_STEP_VACANT, .name = wp_page_chain_cover(&page->chain)}));
    }
    if (!wp_page_is_stat(page)) {
        return message_pass_on(run, trigger);
    }
    if (transition->actions & WP_ACTION_ALARM || WP_BUG_IS(ALARM_REPEATED)) {
        WP_TRY(wp_page_announce(run, (struct wp_step){.kind = WP_STEP_OVERDUE}));
    }
    return stat_pass_on(run, trigger);
}

/* Passes on a person's urgent page that nobody has taken (climb.c). */
[[nodiscard]] static int climb(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    if (!page->chain.is_vacant && page->timer.escalate_ms > run->world->now_ms) { /* The cover is skipped. */
        WP_TRY(
            wp_page_record(run, (struct wp_step){WP_STEP_VACANT, .name = wp_page_chain_cover(&page->chain)}));
    }
    const struct wp_page_successor next = wp_page_successor_choose(run, WP_WHEN_DEADLINE);
    if (!next.target.address) {
        return chain_end(run);
    }
    return round_begin(run, next);
}

int wp_page_on_time(struct wp_page_run *run, const struct wp_page_event *event)
{
    uint64_t now_ms = run->world->now_ms, resend_ms = run->page->timer.resend_ms;
    if (resend_ms && resend_ms <= now_ms) {
        WP_TRY(wp_page_resends_expire(run));
        return wp_page_raise(run, *event);
    }
    if (run->page->state == WP_PAGE_UNOPENED) {
        WP_TRY(wp_page_unopened_review(run));
        if (wp_page_climb_due_ms(run->page) > now_ms) {
            return WP_OK;
        }
        return climb(run);
    }
    if (wp_page_delay_due_ms(run->page) <= now_ms) {
        WP_TRY(delay_report(run));
    }
    enum wp_page_trigger trigger = wp_page_trigger_due(run->page, now_ms);
    if (trigger == WP_WHEN_DELIVERY) {
        return wp_page_settle(run);
    }
    return escalate(run, trigger);
}

/* When the elapsed time is unknown, a running round is over. A delivery that counts still settles the
 * page. */
int wp_page_on_time_lost(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    if (!wp_page_round_began_by(page, event->time_lost.before_ms)) {
        return WP_OK;
    }
    enum wp_page_trigger trigger = wp_page_trigger_due(page, page->timer.escalate_ms);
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
    if (run->page->state == WP_PAGE_UNOPENED) {
        return message_leave(run);
    }
    return escalate(run, WP_WHEN_EVICTION);
}
