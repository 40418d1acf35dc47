/* Every event enters here and goes to one handler. Some rules hold for many kinds of event, and stand here so
 * that no handler can forget them. For example, a call makes Dee a cover for a potassium result just after
 * the laboratory has sent a correction. Whichever handler adds Dee, she must get the correction too.
 *
 * 1. A superseded page passes on each new reader and owner to the later page.
 * 2. An ended page ignores another shard's calls and changes of membership, unless the page is only ROUTED
 *    or a leaver's reading has to end.
 * 3. A shard that is called for covers joins the home first, and so learns the outcome.
 * 4. Whoever is given the page is reported to the home's list.
 * 5. Any signal can bring the text, which then goes to the people who have only a notice. */
#include "router/page/page.h"

#include "base/assert.h"
#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/act.h"
#include "router/page/answer.h"
#include "router/page/call.h"
#include "router/page/climb.h"
#include "router/page/delivery.h"
#include "router/page/escalation.h"
#include "router/page/forward.h"
#include "router/page/holder.h"
#include "router/page/home.h"
#include "router/page/homeless.h"
#include "router/page/inform.h"
#include "router/page/late_text.h"
#include "router/page/link.h"
#include "router/page/membership.h"
#include "router/page/opening.h"
#include "router/page/presence.h"
#include "router/page/replacement.h"
#include "router/page/review.h"
#include "router/page/wanted.h"

[[nodiscard]] static int on_note(struct wp_page_run *run, const struct wp_page_event *event)
{
    return wp_page_record(run, event->step);
}

[[nodiscard]] static int on_text(struct wp_page_run *run, const struct wp_page_event *event)
{
    if (!event->text) {
        return WP_OK;
    }
    return wp_page_emit(run, (struct wp_page_effect){WP_DO_KEEP_TEXT, .text = event->text});
}

[[nodiscard]] static int on_wanted(struct wp_page_run *run, const struct wp_page_event *event)
{
    return wp_page_request_handle(run, event->step);
}

[[nodiscard]] static int on_notice_queued(struct wp_page_run *run, const struct wp_page_event *event)
{
    WP_TRY(wp_page_text_fetch(run, event->party.person));
    return wp_page_text_request(run, event->party.person, NULL);
}

[[nodiscard]] static int on_step(struct wp_page_run *run, const struct wp_page_event *event)
{
    static const struct {
        wp_page_handler *handle;
        bool needs_list, needs_home;
    } steps[WP_STEP_KINDS] = {
        [WP_STEP_WANTED] = {on_wanted, false, false},
        [WP_STEP_TEXT_MISSING] = {wp_page_on_text_missing, false, true},
        [WP_STEP_ACT] = {wp_page_on_act_step, false, true},
        [WP_STEP_FORWARDED] = {wp_page_on_forwarded, false, false},
        [WP_STEP_FORWARD_OWED] = {wp_page_on_forward_owed, true, false},
        [WP_STEP_FORWARD_ENDED] = {wp_page_on_forward_ended, true, false},
        [WP_STEP_FORWARD_RETURNED] = {wp_page_on_forward_returned, true, false},
        [WP_STEP_DECLINED] = {wp_page_on_declined, true, false},
        [WP_STEP_LISTED] = {wp_page_on_listed, true, true},
        [WP_STEP_LINK_OPENED] = {wp_page_on_link_opened, true, true},
        [WP_STEP_LINK_WANTED] = {wp_page_on_link_wanted, true, true},
    };
    enum wp_page_step_kind kind = event->step.kind;
    if (!steps[kind].handle) {
        return wp_page_on_step(run, event);
    }
    if (steps[kind].needs_list && !wp_page_has_list(run->page)) {
        return wp_page_forward_without_list(run, &event->step);
    }
    if (steps[kind].needs_home && !run->page->is_home) {
        return WP_OK;
    }
    return steps[kind].handle(run, event);
}

/* A review that has acted raises this event again. */
[[nodiscard]] static int on_time(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    WP_TRY(wp_page_decision_review(run));
    WP_TRY(wp_page_follow_ups_review(run));
    if (!run->has_raised) {
        WP_TRY(wp_page_forwards_review(run));
    }
    if (!run->has_raised) {
        WP_TRY(wp_page_owners_review(run));
    }
    bool outlasts_end = wp_page_has_list(page) || page->status.number > 0;
    if (run->has_raised || (outlasts_end && !wp_page_open(page->state))) {
        return WP_OK;
    }
    return wp_page_on_time(run, event);
}

static wp_page_handler *const handlers[WP_PAGE_EVENT_KINDS] = {
    [WP_ON_NOTE] = on_note,
    [WP_ON_TEXT] = on_text,

    [WP_ON_REJECTED] = wp_page_on_rejected,
    [WP_ON_ACCEPTED] = wp_page_on_accepted,
    [WP_ON_RESEND_ACCEPTED] = wp_page_on_resend_accepted,
    [WP_ON_DELIVERED] = wp_page_on_delivered,
    [WP_ON_RESEND_DELIVERED] = wp_page_on_resend_delivered,
    [WP_ON_LOST] = wp_page_on_lost,

    [WP_ON_ANSWER] = wp_page_on_answer,
    [WP_ON_RESEND_ANSWERED] = wp_page_on_resend_answered,
    [WP_ON_ACT] = wp_page_on_act,
    [WP_ON_FORWARD] = wp_page_on_forward,
    [WP_ON_FORWARD_TURN] = wp_page_on_forward_turn,
    [WP_ON_OPENED] = wp_page_on_opened,
    [WP_ON_LINK] = wp_page_on_link,
    [WP_ON_LINK_RECALLED] = wp_page_on_link_recalled,
    [WP_ON_LINK_COPY] = wp_page_on_link_copy,
    [WP_ON_LATER_READERS] = wp_page_on_later_readers,
    [WP_ON_INFORM] = wp_page_on_inform,
    [WP_ON_PRESENCE] = wp_page_on_presence,
    [WP_ON_STRANDED] = wp_page_on_stranded,
    [WP_ON_CLOSE] = wp_page_on_close,
    [WP_ON_RECALL] = wp_page_on_recall,

    [WP_ON_STEP] = on_step,
    [WP_ON_INHERIT] = wp_page_on_inherit,

    [WP_ON_SUPERSEDED] = wp_page_on_superseded,
    [WP_ON_TAKE_OVER] = wp_page_on_take_over,
    [WP_ON_TAKEN_OVER] = wp_page_on_taken_over,
    [WP_ON_READERS] = wp_page_on_readers,
    [WP_ON_OWNERS] = wp_page_on_owners,
    [WP_ON_ADD_READERS] = wp_page_on_add_readers,
    [WP_ON_READER_TURN] = wp_page_on_reader_turn,
    [WP_ON_READER_OFFERED] = wp_page_on_reader_offered,

    [WP_ON_TIME] = on_time,
    [WP_ON_TIME_LOST] = wp_page_on_time_lost,
    [WP_ON_EVICT] = wp_page_on_evict,

    [WP_ON_CALL_COVER] = wp_page_on_call_cover,
    [WP_ON_COVER_CALLED] = wp_page_on_cover_called,
    [WP_ON_CALL_PEOPLE] = wp_page_on_call_people,
    [WP_ON_COVER_TURN] = wp_page_on_cover_turn,
    [WP_ON_COVER_OFFERED] = wp_page_on_cover_offered,

    [WP_ON_TEAM_CHANGED] = wp_page_on_team_changed,
    [WP_ON_HOLDER_CHANGED] = wp_page_on_holder_changed,
    [WP_ON_HOLDER_REVIEW] = wp_page_on_holder_review,
    [WP_ON_ADD_PEOPLE] = wp_page_on_add_people,
    [WP_ON_REMOVE_PEOPLE] = wp_page_on_remove_people,

    [WP_ON_TEXT_HELD] = wp_page_on_text_held,
    [WP_ON_HOLDER_TURN] = wp_page_on_holder_turn,
    [WP_ON_HOLDER_SERVED] = wp_page_on_holder_served,
    [WP_ON_MESSAGE_TURN] = wp_page_on_message_turn,
    [WP_ON_MESSAGE_OFFERED] = wp_page_on_message_offered,

    [WP_ON_DEVICES_CHANGED] = wp_page_on_devices_changed,
    [WP_ON_REVIEW_PARTY] = wp_page_on_review_party,
    [WP_ON_REVIEW] = wp_page_on_review,
    [WP_ON_NOTICE_TURN] = wp_page_on_notice_turn,
    [WP_ON_NOTICE_OFFERED] = wp_page_on_notice_offered,
    [WP_ON_NOTICE_QUEUED] = on_notice_queued,

    [WP_ON_TEXT_ARRIVED] = wp_page_on_text_arrived,
    [WP_ON_TEXT_TURN] = wp_page_on_text_turn,
    [WP_ON_TEXT_OFFERED] = wp_page_on_text_offered,
};

static bool calls_covers(const struct wp_page_event *event)
{
    return event->kind == WP_ON_CALL_COVER || event->kind == WP_ON_CALL_PEOPLE;
}

static bool names_people(const struct wp_page_event *event)
{
    return calls_covers(event) || event->kind == WP_ON_ADD_PEOPLE || event->kind == WP_ON_REMOVE_PEOPLE;
}

bool wp_page_begins_with(const struct wp_page_event *signal)
{
    if (signal->kind == WP_ON_STEP) {
        return wp_page_is_first_report(&signal->step) || signal->step.kind == WP_STEP_FORWARDED;
    }
    return calls_covers(signal) || signal->kind == WP_ON_ADD_PEOPLE || signal->kind == WP_ON_ADD_READERS ||
           signal->kind == WP_ON_LINK_COPY || signal->kind == WP_ON_INFORM;
}

static bool has_warned(const struct wp_page *page)
{
    return wp_page_has(page, WP_STEP_UNOPENED) || wp_page_has(page, WP_STEP_DELAYED);
}

[[nodiscard]] static int handle_with_list(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    uint32_t contact_count = page->parties.contact_count;
    bool was_unqueued = page->is_home && wp_page_follows_unopened(page) && wp_page_not_yet_queued(page);
    bool had_warned = has_warned(page), was_open = wp_page_open(page->state);
    WP_TRY(handlers[event->kind](run, event));
    WP_TRY(wp_page_contacts_list(run, event, contact_count));
    WP_TRY(wp_page_contacts_check(run, contact_count));
    if (!had_warned && has_warned(page) && page->head.warns_sender) {
        WP_TRY(wp_page_sender_check(run, ""));
    }
    if (was_open && wp_page_owes_holder(page)) {
        WP_TRY(wp_page_holders_serve(run));
    }
    if (was_unqueued && !wp_page_not_yet_queued(page)) {
        return wp_page_raise(run, (struct wp_page_event){.kind = WP_ON_HOLDER_REVIEW});
    }
    return WP_OK;
}

int wp_page_handle(struct wp_page *page, const struct wp_page_world *world, const struct wp_page_event *event,
    struct wp_page_effects *effects)
{
    WP_ASSERT(event->kind < WP_PAGE_EVENT_KINDS && handlers[event->kind]);
    struct wp_page_run run = {.page = page, .world = world, .effects = effects};
    if (event->from_peer && names_people(event)) {
        /* A delivery to one member ends a team's routing, but the other members still need the message. */
        bool ends_reading = event->kind == WP_ON_REMOVE_PEOPLE && page->head.rules->keeps_status;
        if (!wp_page_open(page->state) && page->state != WP_PAGE_ROUTED && !ends_reading) {
            return WP_OK;
        }
        WP_TRY(on_text(&run, event));
    }
    if (event->from_peer && calls_covers(event)) {
        WP_TRY(wp_page_report(&run, (struct wp_step){WP_STEP_COVER_JOINED, .join.shard = world->shard}));
    }
    uint32_t passed = 0; /* The contacts before this one have been passed on to the later page. */
    bool was_superseded = wp_page_has(page, WP_STEP_SUPERSEDED);
    uint32_t passed_owners = 0;
    if (was_superseded) {
        passed = page->parties.contact_count;
        passed_owners = page->parties.owner_count;
    }
    if (wp_page_has_list(page)) {
        WP_TRY(handle_with_list(&run, event));
    } else {
        WP_TRY(handlers[event->kind](&run, event));
    }
    if (event->text && !world->holds_text && wp_page_serves_late_text(page)) {
        WP_TRY(wp_page_raise(&run, (struct wp_page_event){.kind = WP_ON_TEXT_ARRIVED}));
    }
    if (!wp_page_has(page, WP_STEP_SUPERSEDED) || WP_BUG_IS(REPLACEMENT_SKIPS_READERS)) {
        return WP_OK;
    }
    if (passed == page->parties.contact_count && passed_owners == page->parties.owner_count) {
        return WP_OK;
    }
    return wp_page_emit(
        &run, (struct wp_page_effect){WP_DO_PASS_READERS, .readers = {passed, page->parties.contact_count}});
}
