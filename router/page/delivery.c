/* A queued copy has not yet reached anybody, and may still expire or become unreadable. This file follows
 * each copy from acceptance to a device, and reports the deliveries that count to the home. For example, Omar
 * replaces his phone while Ann's STAT is queued, and Ann's phone resends the text. The delivery of that
 * resend must count for the first STAT, whose deadline is running.
 *
 * 1. A resend is a separate message with a separate trace. The resend's acceptance and delivery also count
 *    for the original.
 * 2. A recipient whose device has only a notice does not have the page.
 * 3. Below STAT, a notice does count for a person to whom the page was passed on. */
#include "router/page/delivery.h"

#include "base/error.h"
#include "base/try.h"
#include "router/page/home.h"
#include "router/page/opening.h"
#include "router/page/outcome.h"

#define REJECTIONS_MAX 8U /* A sender who retries must not fill the shard. */

[[nodiscard]] static int original_raise(struct wp_page_run *run, struct wp_page_event event)
{
    return wp_page_emit(run, (struct wp_page_effect){WP_DO_RAISE_ORIGINAL, .event = event});
}

int wp_page_on_rejected(struct wp_page_run *run, const struct wp_page_event *event)
{
    if (run->page->step_count >= REJECTIONS_MAX) {
        return WP_OK;
    }
    return wp_page_record(run, (struct wp_step){WP_STEP_REJECTED, .refusal.error = event->rejected.error});
}

[[nodiscard]] static int recipient_add(struct wp_page_run *run, const char *person, uint64_t accepted_ms)
{
    if (!wp_page_has(run->page, WP_STEP_ACCEPTED)) {
        WP_TRY(wp_page_join(run, accepted_ms));
    }
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_ACCEPTED, .time_ms = accepted_ms, .name = person}));
    return wp_page_review_later(run, NULL);
}

[[nodiscard]] static int choices_report(struct wp_page_run *run, const struct wp_page_event *event)
{
    for (size_t i = 0; wp_page_can_reroute(run->page) && i < event->accepted.choice_count; i++) {
        const Wp__Choice *choice = event->accepted.choices[i];
        if (wp_address_well_formed(choice->address)) {
            WP_TRY(wp_page_report(
                run, (struct wp_step){WP_STEP_CHOICE, .time_ms = choice->named_ms, .name = choice->address}));
        }
    }
    return WP_OK;
}

int wp_page_on_accepted(struct wp_page_run *run, const struct wp_page_event *event)
{
    const char *person = event->accepted.person;
    uint64_t accepted_ms = event->accepted.time_ms;
    WP_TRY(wp_page_start(run, accepted_ms));
    if (!person) {
        return choices_report(run, event);
    }
    if (run->world->has_original) {
        WP_TRY(original_raise(run, (struct wp_page_event){WP_ON_RESEND_ACCEPTED, .party.person = person}));
        return recipient_add(run, person, accepted_ms);
    }
    bool is_first = !wp_page_has(run->page, WP_STEP_ACCEPTED);
    /* This goes first, or the home could let a delivery count as soon as the shard has joined. */
    WP_TRY(wp_page_share_capability(run, person, accepted_ms));
    WP_TRY(recipient_add(run, person, accepted_ms));
    if (is_first) {
        WP_TRY(choices_report(run, event));
    }
    return wp_page_notify_latecomer(run, person);
}

int wp_page_on_resend_accepted(struct wp_page_run *run, const struct wp_page_event *event)
{
    WP_TRY(wp_page_share_capability(run, event->party.person, 0));
    return wp_page_notify_latecomer(run, event->party.person);
}

static struct wp_step delivery_step(enum wp_page_step_kind kind, const struct wp_page_event *event)
{
    return (struct wp_step){kind, .name = event->delivered.person, .device = event->delivered.device};
}

/* An older client does not report that a page was opened. */
[[nodiscard]] static int older_client_count(struct wp_page_run *run, const char *person)
{
    if (!wp_page_tracks_opening(run->page)) {
        return WP_OK;
    }
    const struct wp_page_user user = wp_page_user_find(run, person);
    if (user.kind != WP_PAGE_USER_PERSON || user.reports_pages || !wp_page_has_text(run, person)) {
        return WP_OK;
    }
    return wp_page_opening_assume(run, person);
}

/* Whether an unopened page has followed its role or team away from the person. */
static bool has_moved_on(const struct wp_page *page, const char *person)
{
    return page->head.awaits_opening && wp_party_find(&page->parties, person)->removed &&
           !wp_party_turn_find(&page->parties, person);
}

static bool is_urgent_from_system(const struct wp_page *page)
{
    return page->head.awaits_opening && page->head.from_system && page->head.lane == WP__LANE__URGENT;
}

/* A sign-out would erase a system's urgent page unseen, so on a shift device it counts only once it is
 * opened. */
static bool must_be_opened(const struct wp_page *page, const struct wp_page_user *user)
{
    return user->is_on_shift && is_urgent_from_system(page);
}

/* The same holds, in every round, for somebody who is off duty. */
static bool must_open_off_duty(const struct wp_page_run *run, const char *person)
{
    const struct wp_page_world *world = run->world;
    return run->page->head.rules->leaves_off_duty && is_urgent_from_system(run->page) &&
           world->urgent_deadline_s > 0 && world->view->presence(world->context, person) == WP_OFF_DUTY;
}

/* Lets the home know that the text is on a device. `is_known`: the home has seen the delivery itself. */
[[nodiscard]] static int delivery_count(
    struct wp_page_run *run, const struct wp_page_event *event, bool is_known)
{
    const struct wp_page *page = run->page;
    const char *person = event->delivered.person;
    WP_TRY(wp_page_share_capability(run, person, 0));
    if (!is_known || (wp_page_awaits_delivery(page) && !wp_page_has(page, WP_STEP_FOR_PEOPLE))) {
        WP_TRY(wp_page_share_once(run, delivery_step(WP_STEP_REACHED, event)));
    }
    WP_TRY(older_client_count(run, person));
    const struct wp_page_user user = wp_page_user_find(run, person);
    if (page->head.rules->needs_reader && !wp_page_has(page, WP_STEP_CAPABLE) &&
        !has_moved_on(page, person) && user.kind == WP_PAGE_USER_PERSON && !must_be_opened(page, &user) &&
        !must_open_off_duty(run, person)) {
        WP_TRY(wp_page_share_once(run, delivery_step(WP_STEP_REACHED_PERSON, event)));
    }
    if (page->addressing->settles_at_once && wp_page_settled_by(page)) {
        return wp_page_settle(run);
    }
    return WP_OK;
}

int wp_page_delivery_recount(struct wp_page_run *run, const char *person, const char *device)
{
    return delivery_count(
        run, &(struct wp_page_event){WP_ON_DELIVERED, .delivered = {person, device}}, false);
}

/* A role's message is one row for all of a person's devices. Only a device with a key part has the text. */
static bool is_only_notice(const struct wp_page *page, const struct wp_page_event *event)
{
    if (event->delivered.is_notice) {
        return true;
    }
    return page->addressing->has_holder &&
           !wp_party_device_find(&page->parties, event->delivered.person, event->delivered.device)
                ->released_ms;
}

/* A cover's notice for the name's former holder went with that person's mailbox. */
static bool has_cover_notice(const struct wp_page_run *run, const char *person)
{
    const struct wp_party_contact *notice =
        wp_party_contact_find(&run->page->parties, person, WP_CONTACT_COVER_NOTICE);
    if (notice && run->page->head.awaits_opening) {
        return notice->time_ms >= wp_page_user_find(run, person).reused_ms;
    }
    return notice != NULL;
}

/* Below STAT nobody answers, so a page ends when a person of a later round has the notice. */
[[nodiscard]] static int notice_delivery_handle(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const char *person = event->delivered.person;
    if (!has_cover_notice(run, person)) {
        WP_TRY(wp_page_record(run, delivery_step(WP_STEP_NOTICE_DELIVERED, event)));
        if (page->head.awaits_opening && wp_page_has_text(run, person)) { /* The page has followed them. */
            return delivery_count(run, event, false);
        }
        return WP_OK;
    }
    WP_TRY(wp_page_record(run, delivery_step(WP_STEP_COVER_DELIVERED, event)));
    WP_TRY(wp_page_owner_review(run, person));
    WP_TRY(older_client_count(run, person));
    if (!wp_page_awaits_delivery(page) || wp_page_user_find(run, person).kind != WP_PAGE_USER_PERSON ||
        !wp_party_had_turn(&page->parties, person)) {
        return WP_OK;
    }
    struct wp_step reached = delivery_step(WP_STEP_REACHED_PERSON, event);
    const struct wp_party_contact *turn = wp_party_contact_find(&page->parties, person, WP_CONTACT_ADDED);
    if ((!turn || page->head.climbs) && !wp_page_has_text(run, person)) {
        return WP_OK; /* A recipient needs the text, also if they have a reader's notice. So does a taker. */
    }
    if (wp_party_contact_find(&page->parties, person, WP_CONTACT_NOTICE) && !wp_page_has_text(run, person) &&
        run->world->view->is_queued(run->world->context, person)) {
        return WP_OK; /* This may be the notice of an earlier turn, which did not count. */
    }
    if (turn && turn->round > 0 && wp_page_tracks_opening(page) && !wp_page_has_text(run, person)) {
        WP_TRY(wp_page_opening_assume(run, person)); /* Devices report no opening of a mere notice. */
    }
    if (must_open_off_duty(run, person)) {
        return WP_OK;
    }
    if (turn && turn->round > 0 && !page->was_passed_on) {
        reached.round = turn->round;
        return wp_page_share(run, reached);
    }
    return wp_page_share_once(run, reached);
}

int wp_page_on_delivered(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    if (is_only_notice(page, event)) {
        return notice_delivery_handle(run, event);
    }
    WP_TRY(wp_page_record(run, delivery_step(WP_STEP_DELIVERED, event)));
    if (run->world->has_original) {
        return original_raise(
            run, (struct wp_page_event){WP_ON_RESEND_DELIVERED, .delivered = event->delivered});
    }
    WP_TRY(wp_page_owner_review(run, event->delivered.person));
    return delivery_count(run, event, page->is_home);
}

int wp_page_on_resend_delivered(struct wp_page_run *run, const struct wp_page_event *event)
{
    if (run->page->head.rules->follows_people) {
        WP_TRY(wp_page_record(run, delivery_step(WP_STEP_DELIVERED, event)));
        WP_TRY(wp_page_review_later(run, NULL));
    }
    return delivery_count(run, event, false);
}

int wp_page_on_lost(struct wp_page_run *run, const struct wp_page_event *event)
{
    struct wp_step step = {WP_STEP_EXPIRED, .name = event->lost.person};
    if (event->lost.error) {
        step.kind = WP_STEP_REFUSED;
        step.refusal.error = event->lost.error;
    }
    const struct wp_party_contact *copy =
        wp_party_contact_find(&run->page->parties, event->lost.person, WP_CONTACT_RECIPIENT);
    if (copy && wp_page_awaits_delivery(run->page)) { /* A role's step has a later round. */
        step.round = copy->round;
    }
    WP_TRY(wp_page_record(run, step));
    return wp_page_review_later(run, event->lost.person);
}
