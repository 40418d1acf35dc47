/* The status says whether a forward waits, but the reader's own shard has to ring and to accept an answer.
 * For example, Omar forwards a potassium result to Dee and goes home. The home registers Dee with her shard,
 * which sends her the laboratory's correction, and tells that shard when the status no longer waits for her.
 *
 * 1. The reader hears of a cancel or replacement, and gets the later page (replacement.c).
 * 2. The reader has no turn, so a forward never postpones an escalation.
 * 3. If a forward comes back to a forwarder who has no device, the page's address is told. */
#include "router/page/forward.h"

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/arrival.h"
#include "router/page/decision.h"
#include "router/page/home.h"
#include "router/page/homeless_list.h"
#include "router/page/inform.h"
#include "router/page/link.h"
#include "router/page/outcome.h"
#include "router/page/people.h"

struct wp_step wp_forward_end_step(const char *reader, const char *forwarder, enum wp_forward_end reason)
{
    return (struct wp_step){
        WP_STEP_FORWARD_ENDED, .name = reader, .forwarder = forwarder, .forward_end.reason = reason};
}

static bool is_here(const struct wp_page_run *run, const char *person)
{
    return run->world->view->shard_of(run->world->context, person) == run->world->shard;
}

int wp_page_forward_begin(
    struct wp_page_run *run, const char *reader, const char *forwarder, uint32_t seconds)
{
    const struct wp_page_list *list = &run->page->list;
    if (wp_page_list_forward_owed(list, reader, forwarder)) {
        return WP_OK;
    }
    const struct wp_step owed = {
        WP_STEP_FORWARD_OWED, .name = reader, .forwarder = forwarder, .start.deadline_s = seconds};
    WP_TRY(wp_page_record(run, owed));
    WP_TRY(wp_page_reader_register(run, reader, forwarder, false));
    if (list->forwards[list->forward_count - 1].is_silent) {
        return WP_OK;
    }
    if (is_here(run, reader)) {
        return wp_page_raise(run, (struct wp_page_event){WP_ON_FORWARD_TURN, .step = owed});
    }
    return wp_page_step_send(run, reader, owed);
}

static uint32_t forwards_count(const struct wp_parties *parties)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < parties->contact_count; i++) {
        count += parties->contacts[i].kind == WP_CONTACT_FORWARD;
    }
    return count;
}

int wp_page_on_forwarded(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const struct wp_step *step = &event->step;
    bool stands = wp_party_forward_find(&page->parties, step->name, step->forwarder) != NULL;
    if (stands && step->forward.undone) {
        return wp_page_record(run, *step);
    }
    const struct wp_page_user user = wp_page_user_find(run, step->name);
    if (stands || step->forward.undone || wp_page_user_check(&user, run->world->now_ms) ||
        forwards_count(&page->parties) >= WP_PAGE_FORWARDS_MAX) {
        return WP_OK;
    }
    if (!page->is_home && !WP_BUG_IS(FORWARD_NOT_JOINED)) {
        WP_TRY(wp_page_report(run, (struct wp_step){WP_STEP_COVER_JOINED, .join.shard = run->world->shard}));
    }
    WP_TRY(wp_page_record(run, *step));
    if (page->state != WP_PAGE_RECALLED) {
        return WP_OK;
    }
    return wp_page_notify_latecomer(run, step->name);
}

static uint32_t deadline_s(const struct wp_page_run *run)
{
    uint32_t seconds = 0;
    if (wp_page_is_stat(run->page)) {
        seconds = run->world->deadline_s;
    } else if (run->page->head.lane == WP__LANE__URGENT) {
        seconds = run->world->urgent_deadline_s;
    }
    if (seconds == 0) {
        return WP_PAGE_FOLLOW_MS / 1000;
    }
    return seconds;
}

int wp_page_homeless_forward(
    struct wp_page_run *run, const char *reader, const char *forwarder, uint64_t brought)
{
    const struct wp_page *page = run->page;
    WP_TRY(wp_page_leave(run, forwarder));
    if (page->list.forward_count >= WP_PAGE_FORWARDS_MAX) {
        return WP_OK;
    }
    bool was_listed = wp_page_is_listed(page, run->world, wp_page_list_find(&page->list, reader));
    WP_TRY(wp_page_forward_begin(run, reader, forwarder, deadline_s(run)));
    if (was_listed) {
        return WP_OK;
    }
    return wp_page_links_send(run, reader, brought);
}

/* An older client does not tell the cluster of a Take, so its user would be rung in vain. */
int wp_page_on_forward_turn(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_step *owed = &event->step;
    const struct wp_page_user user = wp_page_user_find(run, owed->name);
    if (!user.device || user.reports_pages) {
        return WP_OK;
    }
    return wp_page_step_send(
        run, run->page->head.address, wp_forward_end_step(owed->name, owed->forwarder, WP_FORWARD_UNTRACKED));
}

/* The step comes to the home from the forwarder's shard, and to the reader's shard from the home. */
int wp_page_on_forward_owed(struct wp_page_run *run, const struct wp_page_event *event)
{
    if (run->page->is_home) {
        return wp_page_homeless_forward(run, event->step.name, event->step.forwarder, 0);
    }
    WP_TRY(wp_page_record(run, event->step));
    return wp_page_on_forward_turn(run, event);
}

static bool is_sender_warned(const struct wp_page *page)
{
    bool was_warned = wp_page_has(page, WP_STEP_UNOPENED) || wp_page_has(page, WP_STEP_DELAYED);
    return wp_page_overdue(page->state) ||
           (wp_page_open(page->state) && was_warned && !wp_page_is_attended(page));
}

/* A reader's Can't reaches the forwarder and the sender as a reply, so only the deadline needs notices. */
[[nodiscard]] static int homeless_return(struct wp_page_run *run, struct wp_step end)
{
    const struct wp_page *page = run->page;
    bool is_senders = wp_page_is_sender(page, end.forwarder);
    if (end.forward_end.reason != WP_FORWARD_LATE) {
        /* This may be the Take of somebody who was added after the deadline. */
        if (is_senders && is_sender_warned(page)) {
            return wp_page_reader_warn(run, end.name);
        }
        return WP_OK;
    }
    WP_TRY(wp_page_receipt(run, end.forwarder, WP__RECEIPT_STATE__RETURNED, end.name, WP_OK));
    if (is_senders || page->head.from_system) {
        return WP_OK;
    }
    return wp_page_receipt(run, page->head.sender, WP__RECEIPT_STATE__RETURNED, end.name, WP_OK);
}

[[nodiscard]] static int forward_return(struct wp_page_run *run, struct wp_step end)
{
    const struct wp_page *page = run->page;
    if (wp_page_is_homeless(page)) {
        WP_TRY(homeless_return(run, end));
    }
    if (wp_page_is_sender(page, end.forwarder) || wp_page_is_open_stat(page)) {
        return WP_OK; /* Nobody else waits, or the escalation finds somebody. */
    }
    return wp_page_step_send(run, end.forwarder,
        (struct wp_step){WP_STEP_FORWARD_RETURNED, .name = end.name, .forwarder = end.forwarder});
}

[[nodiscard]] static int forward_end(struct wp_page_run *run, struct wp_step end)
{
    WP_TRY(wp_page_record(run, end));
    if (!is_here(run, end.name)) {
        WP_TRY(wp_page_step_send(run, end.name, end));
    }
    switch (end.forward_end.reason) {
    case WP_FORWARD_UNDONE:
        return wp_page_reader_register(run, end.name, end.forwarder, true);
    case WP_FORWARD_DECLINED:
    case WP_FORWARD_LATE:
        return forward_return(run, end);
    case WP_FORWARD_UNTRACKED:
        return wp_page_climb_review(run);
    case WP_FORWARD_OVERTAKEN:
        if (run->page->state == WP_PAGE_RECALLED) {
            return WP_OK; /* The reader's shard has said so. */
        }
        if (wp_page_open(run->page->state)) {
            return WP_OK; /* The status has ended the forward, and tells the reader. */
        }
        return wp_page_outcome_notify(run, end.name);
    default:
        return WP_OK;
    }
}

int wp_page_on_forward_ended(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page_list *list = &run->page->list;
    const struct wp_step *end = &event->step;
    if (!run->page->is_home) {
        return wp_page_record(run, *end);
    }
    for (uint32_t i = 0; i < list->forward_count; i++) {
        const struct wp_forward *forward = &list->forwards[i];
        bool can_end =
            forward->is_owed || (end->forward_end.reason == WP_FORWARD_UNDONE && !forward->is_undone);
        if (can_end && strcmp(forward->reader, end->name) == 0 &&
            strcmp(forward->forwarder, end->forwarder) == 0) {
            return forward_end(run, *end);
        }
    }
    return WP_OK;
}

int wp_page_on_forward_returned(struct wp_page_run *run, const struct wp_page_event *event)
{
    const char *forwarder = event->step.forwarder, *address = run->page->head.address;
    const struct wp_page_user user = wp_page_user_find(run, forwarder);
    if (user.device && !user.deactivated) {
        return WP_OK;
    }
    if (strcmp(address, forwarder) == 0 || run->page->head.is_unrouted) {
        address = "";
    }
    return wp_page_inform(run, address, WP_CALL_FORWARD_STRANDED, event->step.name);
}

int wp_page_forwards_decline(struct wp_page_run *run, const char *reader)
{
    const struct wp_page_list *list = &run->page->list;
    for (uint32_t i = 0; i < list->forward_count; i++) {
        const struct wp_forward *forward = &list->forwards[i];
        if (forward->is_owed && strcmp(forward->reader, reader) == 0) {
            WP_TRY(wp_page_step_send(run, run->page->head.address,
                wp_forward_end_step(reader, forward->forwarder, WP_FORWARD_DECLINED)));
        }
    }
    return WP_OK;
}

/* Why the status no longer waits for the forward. */
static enum wp_forward_end decided_reason(const struct wp_page *page, const struct wp_forward *forward)
{
    const struct wp_page_part *reader = wp_part_find(&page->status, forward->reader);
    if (!reader || !wp_page_is_decided(page)) {
        return WP_FORWARD_OVERTAKEN;
    }
    if (wp_part_is_pending(reader) && reader->is_late) {
        return WP_FORWARD_LATE;
    }
    if (reader->state == WP_PART_DECLINED) {
        return WP_FORWARD_DECLINED;
    }
    if (reader->state == WP_PART_RELIEVED) {
        return WP_FORWARD_OVERTAKEN;
    }
    return WP_FORWARD_TAKEN;
}

int wp_page_forwards_review(struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    for (uint32_t i = 0; i < page->list.forward_count; i++) {
        const struct wp_forward *forward = &page->list.forwards[i];
        if (wp_page_forward_due_ms(page, forward) > run->world->now_ms) {
            continue;
        }
        enum wp_forward_end reason = decided_reason(page, forward);
        if (wp_page_is_homeless(page)) {
            reason = wp_page_homeless_forward_end(page, forward);
        }
        if (reason == WP_FORWARD_LATE && WP_BUG_IS(FORWARD_NEVER_RETURNS)) {
            reason = WP_FORWARD_TAKEN;
        }
        if (wp_page_forward_is_taken(page, forward) && forward->was_escalating &&
            !wp_page_open(page->state)) {
            reason = WP_FORWARD_OVERTAKEN; /* The reader's other devices have to stop ringing. */
        }
        WP_TRY(forward_end(run, wp_forward_end_step(forward->reader, forward->forwarder, reason)));
        return wp_page_raise(run, (struct wp_page_event){.kind = WP_ON_TIME}); /* Others may be due too. */
    }
    return WP_OK;
}
