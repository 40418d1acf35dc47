/* The home chooses a cover's address, but only the shard of that address knows the people behind the address,
 * and those people may live on further shards. For example, a STAT to Omar escalates to #icu. Omar's shard
 * calls the team's shard, which calls the shards of Cal and Dee, which queue the notices.
 *
 * 1. The cover's shard replies to the home with the cover's own cover, and with the number of shards that
 *    will report.
 * 2. The held text travels with each call. A shard releases key parts only for the people being notified.
 * 3. The sender is never a cover. Nor is the addressee, unless the page has skipped the addressee. */
#include "router/page/call.h"

#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "router/page/home.h"
#include "router/page/outcome.h"

static bool can_cover(const struct wp_page *page, const char *person)
{
    bool is_addressee = !page->head.is_unrouted && strcmp(person, page->head.address) == 0;
    return !wp_page_is_sender(page, person) && !is_addressee;
}

static bool any_can_cover(const struct wp_page *page, struct wp_page_people people)
{
    for (size_t i = 0; i < people.count; i++) {
        if (can_cover(page, wp_page_people_names(&people)[i])) {
            return true;
        }
    }
    return false;
}

/* This shard takes part in the round, and so owes the home a report. */
[[nodiscard]] static int call_note(struct wp_page_run *run, struct wp_page_call call)
{
    if (run->page->head.rules->detects_vacancy && !wp_page_call_find(run->page, call.address)) {
        const struct wp_step called = {
            WP_STEP_CALLED, .name = call.address, .round = call.round, .call.unreached = call.unreached};
        WP_TRY(wp_page_record(run, called));
    }
    return wp_page_review_later(run, NULL);
}

int wp_page_on_call_cover(struct wp_page_run *run, const struct wp_page_event *event)
{
    struct wp_page_call call = event->cover.call;
    const struct wp_page_addressing *addressing = wp_page_addressing_of(call.address);
    struct wp_page_event called = {WP_ON_COVER_CALLED, .cover = event->cover};
    struct wp_page_resolved resolved;
    WP_TRY(call_note(run, call));
    if (addressing->has_holder) {
        WP_TRY(wp_page_role_bind(run, call.address));
    }
    WP_TRY(addressing->resolve(run->world, wp_address_parse(call.address).name, call.named_ms, &resolved));
    called.cover.shards = 1;
    if (addressing->vacancy && !any_can_cover(run->page, resolved.people)) {
        WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_COVER_REFUSED, .name = call.address,
                                       .refusal.error = addressing->vacancy}));
        return wp_page_raise(run, called);
    }
    called.cover.shards += wp_page_other_shards(run, resolved.people, "");
    /* The people of a team or role may live on other shards, so this one cannot see what they get. */
    called.cover.notified = addressing->has_members || addressing->has_holder;
    call.named_ms = resolved.named_ms;
    WP_TRY(wp_page_send_people(run, WP_ON_CALL_PEOPLE, call, resolved.people));
    return wp_page_raise(run, called);
}

int wp_page_on_cover_called(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const struct wp_page_call *call = &event->cover.call;
    const struct wp_page_target next = run->world->view->covers(run->world->context, call->address).in_effect;
    struct wp_step reply = {
        WP_STEP_NEXT, .time_ms = next.named_ms, .name = next.address, .next.number = event->cover.number};
    if (page->head.rules->detects_vacancy) { /* The home concludes from the reports who was notified. */
        WP_TRY(wp_page_report(run, reply));
        return wp_page_report(run,
            (struct wp_step){WP_STEP_EXPECTED, .round = call->round, .expected.shards = event->cover.shards});
    }
    if (event->cover.notified ||
        wp_party_contact_find(&page->parties, call->address, WP_CONTACT_COVER_NOTICE)) {
        WP_TRY(wp_page_notify_covered(run, call->address));
    } else {
        reply.kind = WP_STEP_NEXT_NOW;
    }
    return wp_page_report(run, reply);
}

/* Raises an event of this kind for each of the people but the sender. */
[[nodiscard]] static int turns_raise(
    struct wp_page_run *run, const struct wp_page_event *event, enum wp_page_event_kind kind)
{
    char *const *people = wp_page_people_names(&event->people.list);
    for (size_t i = 0; i < event->people.list.count; i++) {
        if (wp_page_can_be_party(run->page, people[i])) {
            WP_TRY(wp_page_raise(run,
                (struct wp_page_event){kind, .turn = {.call = event->people.call, .person = people[i]}}));
        }
    }
    return WP_OK;
}

int wp_page_on_call_people(struct wp_page_run *run, const struct wp_page_event *event)
{
    WP_TRY(call_note(run, event->people.call));
    if (!wp_page_is_stat(run->page) && !event->people.call.as_notice) {
        /* The people get the message in the holder's place. */
        return turns_raise(run, event, WP_ON_MESSAGE_TURN);
    }
    const struct wp_page_effect open = {WP_DO_NOTICE_OPEN, .notice = {.reason = WP_NOTICE_OVERDUE,
                                                               .to = event->people.call.address,
                                                               .missed = event->people.call.missed,
                                                               .people = event->people.list}};
    WP_TRY(wp_page_emit(run, open));
    WP_TRY(turns_raise(run, event, WP_ON_COVER_TURN));
    return wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_NOTICE_CLOSE});
}

/* A covering role's former holder stays a party, so a second turn in one round means that the person holds
 * the role again. */
static bool has_role_back(const struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const struct wp_party_contact *turn = wp_party_turn_find(&page->parties, event->turn.person);
    return page->head.rules->rings_on_return && wp_page_is_stat(page) && turn &&
           turn->round == event->turn.call.round &&
           wp_page_addressing_of(event->turn.call.address)->has_holder &&
           !run->world->view->is_queued(run->world->context, event->turn.person);
}

/* Below STAT, no review replaces a notice that has expired, or has gone with the name's former holder. */
static bool has_lost_notice(const struct wp_page_run *run, const char *person)
{
    const struct wp_page_user user = wp_page_user_find(run, person);
    return wp_page_awaits_delivery(run->page) && !run->page->was_passed_on &&
           user.kind == WP_PAGE_USER_PERSON && user.device &&
           !run->world->view->is_queued(run->world->context, person);
}

int wp_page_on_cover_turn(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const char *person = event->turn.person;
    const struct wp_party party = *wp_party_find(&page->parties, person);
    if (!can_cover(page, person) || wp_party_has_passed(&party)) {
        return WP_OK;
    }
    /* Below STAT, a notice that the person got only as a reader has not counted as a delivery. */
    bool has_notice =
        !has_role_back(run, event) &&
        wp_party_contact_find(&page->parties, person, WP_CONTACT_COVER_NOTICE) &&
        (wp_page_is_stat(page) || wp_party_contact_find(&page->parties, person, WP_CONTACT_ADDED));
    const struct wp_page_user user = wp_page_user_find(run, person);
    int refusal = wp_page_user_check(&user, event->turn.call.named_ms);
    if (page->head.rules->detects_vacancy && !refusal) {
        WP_TRY(wp_page_record(
            run, (struct wp_step){WP_STEP_ADDED, .name = person, .round = event->turn.call.round}));
    }
    if (has_notice && !party.removed && !has_lost_notice(run, person)) {
        if (refusal) {
            return WP_OK;
        }
        /* The notice of an earlier round serves, if the review finds that the person still has one. */
        return wp_page_review_later(run, person);
    }
    return wp_page_emit(
        run, (struct wp_page_effect){WP_DO_NOTICE_OFFER,
                 .event = {WP_ON_COVER_OFFERED,
                     .turn = {.call = event->turn.call, .person = person, .refusal = refusal}}});
}

int wp_page_on_cover_offered(struct wp_page_run *run, const struct wp_page_event *event)
{
    const char *person = event->turn.person;
    uint8_t round = event->turn.call.round;
    if (event->turn.refusal) {
        const struct wp_step refused = {
            WP_STEP_COVER_REFUSED, .name = person, .round = round, .refusal.error = event->turn.refusal};
        WP_TRY(wp_page_record(run, refused));
        if (event->turn.has_text) { /* The review tries again without the text. */
            return wp_page_review_later(run, person);
        }
        return WP_OK;
    }
    WP_TRY(wp_page_record(run, (struct wp_step){WP_STEP_COVER_NOTIFIED, .name = person, .round = round}));
    if (wp_page_addressing_of(event->turn.call.address)->has_holder) {
        WP_TRY(wp_page_notify_covered(run, person));
    }
    return wp_page_notice_queue(run, person, false);
}
