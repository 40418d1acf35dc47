/* A correction must reach everybody who may act on the wrong text, and must not restart the escalation. For
 * example, a STAT reports a potassium of 6.8 to Omar and escalates to Dee, and then the laboratory corrects
 * the value to 7.4. The new STAT is overdue at once, and goes to Dee as well as Omar.
 *
 * A reader is somebody who was given an earlier text, and an owner has acknowledged an earlier STAT. The two
 * pages communicate only through the sender's shard (router/state/paging/alert.c).
 *
 * 1. An open STAT ends as replaced only after a later STAT has taken over, along with any alarm. Any other
 *    page ends at once, unless the event says `stays`, or the page is open and the replacement has no text.
 * 2. Every shard of a superseded page passes on the readers, including readers who come later (page.c).
 * 3. A reader gets the later page as a cover does, and may answer, but the page does not wait for a reader.
 * 4. A delivery settles the later STAT only if such a delivery would have settled the earlier STAT.
 * 5. Owners are passed on whatever the outcome. A page with an urgent deadline stays open, or opens again,
 *    until every owner or a person of a later round has opened it. Whoever has opened the earlier text counts
 *    as an owner, unless the page is only an update. A STAT reports its owners after its end (inform.c).
 * 6. Somebody whose forward was taken is no longer an owner, but still a reader. */
#include "router/page/replacement.h"

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/home.h"
#include "router/page/outcome.h"

[[nodiscard]] static int replaced_announce(struct wp_page_run *run)
{
    return wp_page_announce(run, (struct wp_step){WP_STEP_RECALLED, .recall.reason = WP_RECALL_REPLACED});
}

[[nodiscard]] static int hand_over(struct wp_page_run *run)
{
    return wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_HAND_OVER});
}

/* Whether the page has given way to a still later page, which must get the hand-overs instead. */
static bool is_replaced(const struct wp_page *page)
{
    return page->state == WP_PAGE_RECALLED && page->outcome.recall.reason == WP_RECALL_REPLACED;
}

int wp_page_on_superseded(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    WP_ASSERT(page->is_home);
    if (!wp_page_has(page, WP_STEP_SUPERSEDED)) {
        const struct wp_step superseded = {.kind = WP_STEP_SUPERSEDED};
        WP_TRY(wp_page_record(run, superseded));
        WP_TRY(wp_page_peers_notify(run, superseded));
    }
    if (event->superseded.stays) {
        return WP_OK;
    }
    if (wp_page_is_open_stat(page)) {
        return hand_over(run);
    }
    if (event->superseded.later_lacks_text && wp_page_open(page->state)) {
        return WP_OK;
    }
    return replaced_announce(run);
}

static bool can_take_over(const struct wp_page *page, const struct wp_page_event *event)
{
    if (!wp_page_is_stat(page) || !page->timer.started_ms) {
        return false;
    }
    if ((event->inherit.for_people && !wp_page_goes_to_people(page)) ||
        (event->inherit.capable && page->rank == WP_BY_DELIVERY)) {
        return false;
    }
    return !is_replaced(page) || wp_page_is_answered(page);
}

int wp_page_on_take_over(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    if (!can_take_over(page, event)) {
        return WP_OK;
    }
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_CONFIRM}));
    if (!wp_page_open(page->state)) {
        return WP_OK;
    }
    uint32_t step_count = page->step_count;
    if (event->inherit.capable) { /* The earlier recipients get this page as readers. */
        WP_TRY(wp_page_share_once(run, (struct wp_step){.kind = WP_STEP_CAPABLE}));
    } else if (event->inherit.for_people) {
        WP_TRY(wp_page_share_once(run, (struct wp_step){.kind = WP_STEP_FOR_PEOPLE}));
    }
    WP_TRY(wp_page_on_inherit(run, event));
    if (page->step_count == step_count) {
        return WP_OK;
    }
    WP_TRY(wp_page_raise(run, (struct wp_page_event){.kind = WP_ON_TIME}));
    if (wp_page_has(page, WP_STEP_SUPERSEDED)) {
        return hand_over(run);
    }
    return WP_OK;
}

int wp_page_on_taken_over(struct wp_page_run *run, const struct wp_page_event *event)
{
    if (wp_page_overdue(run->page->state) && !event->inherit.overdue) {
        return hand_over(run); /* The page has become overdue since the last hand-over. */
    }
    return replaced_announce(run);
}

int wp_page_on_readers(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    if (is_replaced(page)) {
        return WP_OK;
    }
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_CONFIRM}));
    if (page->state == WP_PAGE_RECALLED) {
        return WP_OK;
    }
    const struct wp_page_call call = {.address = page->head.address, .named_ms = event->people.call.named_ms};
    return wp_page_send_people(run, WP_ON_ADD_READERS, call, event->people.list);
}

static bool awaits_owners(const struct wp_page *page, bool only_opened)
{
    if (!page->timer.deadline_ms) {
        return false;
    }
    if (wp_page_is_stat(page)) {
        return page->head.rules->lists_people && !page->head.is_update && !only_opened;
    }
    return wp_page_awaits_delivery(page) && !wp_page_has_stand_in(page) &&
           !(only_opened && page->head.is_update);
}

int wp_page_on_owners(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    if (is_replaced(page)) {
        return WP_OK;
    }
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_CONFIRM}));
    if (event->people.only_opened && !page->head.rules->lists_people) {
        return WP_OK;
    }
    struct wp_step owner = {WP_STEP_OWNER, .time_ms = event->people.call.named_ms};
    if (awaits_owners(page, event->people.only_opened) && !WP_BUG_IS(OWNER_NOT_AWAITED)) {
        owner.owner.kind = WP_OWNER_AWAITED;
    } else if (event->people.only_opened) {
        owner.owner.kind = WP_OWNER_OPENER;
    }
    for (size_t i = 0; i < event->people.list.count; i++) {
        owner.name = wp_page_people_names(&event->people.list)[i];
        WP_TRY(wp_page_owner_add(run, owner));
    }
    return WP_OK;
}

int wp_page_on_add_readers(struct wp_page_run *run, const struct wp_page_event *event)
{
    if (event->text) {
        WP_TRY(wp_page_emit(run, (struct wp_page_effect){WP_DO_KEEP_TEXT, .text = event->text}));
    }
    if (event->from_peer) {
        WP_TRY(wp_page_report(run, (struct wp_step){WP_STEP_COVER_JOINED, .join.shard = run->world->shard}));
    }
    char *const *people = wp_page_people_names(&event->people.list);
    for (size_t i = 0; i < event->people.list.count; i++) {
        const struct wp_page_event turn = {
            WP_ON_READER_TURN, .turn = {.call = event->people.call, .person = people[i]}};
        WP_TRY(wp_page_raise(run, turn));
    }
    return WP_OK;
}

int wp_page_on_reader_turn(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const char *person = event->turn.person;
    uint64_t since_ms = event->turn.call.named_ms;
    if (!wp_page_can_be_party(page, person) || wp_party_had_turn(&page->parties, person) ||
        wp_party_contact_find(&page->parties, person, WP_CONTACT_READER)) {
        return WP_OK;
    }
    const struct wp_page_user user = wp_page_user_find(run, person);
    if (wp_page_user_check(&user, since_ms)) {
        return WP_OK;
    }
    enum wp_notice_reason reason = WP_NOTICE_REPLACED;
    if (event->turn.call.reason == WP_CALL_LATER_REPORT) {
        reason = WP_NOTICE_LATER;
        since_ms = run->world->now_ms; /* The call is dated by the earlier page. */
    }
    const struct wp_step reader = {WP_STEP_READER, .time_ms = since_ms, .name = person,
        .reader.of_earlier_report = reason == WP_NOTICE_LATER && page->head.rules->serves_late_text};
    WP_TRY(wp_page_record(run, reader));
    if (page->state == WP_PAGE_RECALLED) {
        return WP_OK;
    }
    if (event->turn.call.copy.is_enclosure) { /* A forward has brought the text, so no notice is needed. */
        const struct wp_step listed = {WP_STEP_LISTED, .name = person, .listed.reason = WP_LISTED_LATER};
        return wp_page_step_send(run, page->head.address, listed);
    }
    return wp_page_notice_offer(run, reason, WP_ON_READER_OFFERED, event->turn.call, person);
}

int wp_page_on_reader_offered(struct wp_page_run *run, const struct wp_page_event *event)
{
    const char *person = event->turn.person;
    if (event->turn.refusal) {
        return wp_page_record(run,
            (struct wp_step){WP_STEP_COVER_REFUSED, .name = person, .refusal.error = event->turn.refusal});
    }
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_COVER_NOTIFIED, .name = person}));
    WP_TRY(wp_page_notice_queue(run, person, false));
    return wp_page_notify_latecomer(run, person);
}
