/* A STAT to a team or role is meant for whoever does that job now, and staff change while the STAT is open.
 * For example, Dee joins #icu a minute after a STAT was sent there, and Cal leaves. Dee's phone rings, and
 * the STAT no longer waits for Cal.
 *
 * 1. The shard of the team or role signals each change to the shards of the people concerned.
 * 2. A new team or role does not get the pages of a removed team or role with the same name.
 * 3. An overdue STAT that is older than wp_page_world.ring_ms rings for nobody new.
 * 4. A page below STAT follows its own address until it is attended, for WP_PAGE_FOLLOW_MS. The new
 *    people get it as a notice with the text, because the sender must get no second final receipt.
 * 5. A person's decided page follows its role for as long as the status says so, even if it was opened.
 * 6. From level 7, the home learns who has left a covering team, even after the page has ended (people.c). */
#include "router/page/membership.h"

#include <string.h>

#include "base/bug.h"
#include "base/error.h"
#include "base/try.h"
#include "router/page/decision.h"
#include "router/page/holder.h"
#include "router/page/review.h"

static bool follows_unopened(const struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    if (wp_page_follows_by_status(page)) {
        return !wp_page_not_yet_queued(page) && wp_page_status_follows_role(&page->status) &&
               run->world->now_ms < wp_page_follow_end_ms(page);
    }
    return wp_page_follows_unopened(page) && page->is_home && wp_page_open(page->state) &&
           !wp_page_is_attended(page) && !wp_page_not_yet_queued(page) &&
           run->world->now_ms < page->timer.started_ms + WP_PAGE_FOLLOW_MS;
}

/* Whether the page follows this address. If so, *ret_call is the call that made the address a cover, or NULL
 * for the addressee. */
static bool follows_address(
    const struct wp_page_run *run, const char *address, const struct wp_page_call **ret_call)
{
    const struct wp_page *page = run->page;
    *ret_call = NULL;
    if (page->head.rules->follows_people && wp_page_is_stat(page)) {
        *ret_call = wp_page_call_find(page, address);
    } else if (!follows_unopened(run)) {
        return false;
    }
    return *ret_call || (!page->head.is_unrouted && strcmp(page->head.address, address) == 0);
}

/* When the page turned to the cover of this call, or with NULL to the addressee. */
static uint64_t named_ms(const struct wp_page *page, const struct wp_page_call *call)
{
    if (call) {
        return call->named_ms;
    }
    return page->head.time_ms;
}

static bool follows_role(const struct wp_page_run *run, const char *address, const Wp__RecordRole *role,
    const struct wp_page_call **ret_call)
{
    return follows_address(run, address, ret_call) &&
           wp_page_means_role(run->page, address, named_ms(run->page, *ret_call), role);
}

static bool has_aged(const struct wp_page_run *run)
{
    const struct wp_page *page = run->page;
    uint64_t ring_ms = run->world->ring_ms;
    return page->head.rules->ages && ring_ms && wp_page_overdue(page->state) &&
           run->world->now_ms >= page->head.time_ms + ring_ms;
}

int wp_page_on_team_changed(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page_call *as_cover = wp_page_call_find(run->page, event->team.address);
    bool leaves_cover = as_cover && !event->team.joined && run->page->head.rules->keeps_status;
    if (!(leaves_cover || follows_address(run, event->team.address, &as_cover)) ||
        named_ms(run->page, as_cover) < event->team.created_ms || (event->team.joined && has_aged(run))) {
        return WP_OK;
    }
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_CONFIRM}));
    struct wp_page_call call = {.address = event->team.address, .named_ms = run->world->now_ms};
    enum wp_page_event_kind kind = WP_ON_ADD_PEOPLE;
    if (as_cover) {
        call.round = as_cover->round;
        kind = WP_ON_CALL_PEOPLE;
    }
    if (!event->team.joined) {
        kind = WP_ON_REMOVE_PEOPLE;
    }
    return wp_page_send_people(run, kind, call, event->team.people);
}

[[nodiscard]] static int former_remove(
    struct wp_page_run *run, const struct wp_page_event *event, uint8_t round)
{
    if (!event->hand_over.former[0]) {
        return WP_OK;
    }
    const struct wp_page_call call = {
        .address = event->hand_over.address, .named_ms = run->world->now_ms, .round = round};
    return wp_page_send_people(run, WP_ON_REMOVE_PEOPLE, call, wp_page_people_one(event->hand_over.former));
}

/* An act can ask a holder too, so only the status knows who has a decided page for its role. */
static bool has_reached_holder(const struct wp_page *page, const char *holder)
{
    if (!wp_page_follows_by_status(page)) {
        return page->chain.holder && strcmp(page->chain.holder, holder) == 0;
    }
    const struct wp_page_part *part = wp_part_find(&page->status, holder);
    return part && part->side == WP_SIDE_ANSWERER &&
           (part->state == WP_PART_DECLINED || (part->is_holder && part->state != WP_PART_RELIEVED));
}

/* While the role is vacant, the page stays with whoever has it. */
[[nodiscard]] static int unopened_hand_over(struct wp_page_run *run, const Wp__RoleEntry *holder)
{
    const struct wp_page *page = run->page;
    const char *former = page->chain.holder;
    if (!holder || wp_page_is_sender(page, holder->address) || has_reached_holder(page, holder->address)) {
        return WP_OK;
    }
    WP_TRY(wp_page_holder_send(run, holder, true));
    if (!former || strcmp(former, holder->address) == 0) {
        return WP_OK;
    }
    const struct wp_page_call call = {.address = page->head.address, .named_ms = run->world->now_ms};
    return wp_page_send_people(run, WP_ON_REMOVE_PEOPLE, call, wp_page_people_one(former));
}

int wp_page_on_holder_review(struct wp_page_run *run, const struct wp_page_event *event)
{
    (void)event;
    const char *address = run->page->head.address;
    const Wp__RecordRole *role = run->world->view->role(run->world->context, wp_address_parse(address).name);
    const struct wp_page_call *as_cover;
    if (!role || !follows_role(run, address, role, &as_cover)) {
        return WP_OK;
    }
    return unopened_hand_over(run, role->holder);
}

int wp_page_on_holder_changed(struct wp_page_run *run, const struct wp_page_event *event)
{
    const struct wp_page *page = run->page;
    const Wp__RoleEntry *holder = event->hand_over.role->holder;
    const struct wp_page_call *as_cover;
    if (!follows_role(run, event->hand_over.address, event->hand_over.role, &as_cover) || has_aged(run)) {
        return WP_OK;
    }
    if ((!as_cover && !page->is_home) ||
        (WP_BUG_IS(OVERDUE_NOT_HANDED_OVER) && wp_page_overdue(page->state))) {
        return WP_OK;
    }
    WP_TRY(wp_page_emit(run, (struct wp_page_effect){.kind = WP_DO_CONFIRM}));
    if (!wp_page_is_stat(page)) {
        return unopened_hand_over(run, holder);
    }
    if (!as_cover) {
        WP_TRY(wp_page_holder_send(run, holder, false));
        return former_remove(run, event, 0);
    }
    if (!holder) {
        return former_remove(run, event, as_cover->round);
    }
    /* A cover's former holder stays a party, or the round could seem vacant before the successor reports. */
    const struct wp_page_call call = {
        .address = event->hand_over.address, .named_ms = holder->named_ms, .round = as_cover->round};
    return wp_page_send_people(run, WP_ON_CALL_PEOPLE, call, wp_page_people_one(holder->address));
}

int wp_page_on_add_people(struct wp_page_run *run, const struct wp_page_event *event)
{
    char *const *people = wp_page_people_names(&event->people.list);
    for (size_t i = 0; i < event->people.list.count; i++) {
        if (!wp_page_can_be_party(run->page, people[i])) {
            continue;
        }
        if (run->page->addressing->has_holder) {
            const struct wp_page_event turn = {
                WP_ON_HOLDER_TURN, .turn = {.call = event->people.call, .person = people[i]}};
            WP_TRY(wp_page_raise(run, turn));
        } else {
            WP_TRY(wp_page_party_add(run, people[i]));
        }
    }
    return WP_OK;
}

/* Reports those who have left a covering team, unless they have the page in another turn or have declined it.
 */
[[nodiscard]] static int leavers_report(struct wp_page_run *run, struct wp_page_people leavers)
{
    const struct wp_page *page = run->page;
    for (size_t i = 0; i < leavers.count; i++) {
        const char *person = wp_page_people_names(&leavers)[i];
        const struct wp_party *party = wp_party_find(&page->parties, person);
        if (party->removed && !party->declined && !wp_party_turn_find(&page->parties, person)) {
            const struct wp_step left = {WP_STEP_LISTED, .name = person, .listed.reason = WP_LISTED_LEFT};
            WP_TRY(wp_page_step_send(run, page->head.address, left));
        }
    }
    return WP_OK;
}

int wp_page_on_remove_people(struct wp_page_run *run, const struct wp_page_event *event)
{
    char *const *people = wp_page_people_names(&event->people.list);
    for (size_t i = 0; i < event->people.list.count; i++) {
        if (!wp_page_can_be_party(run->page, people[i]) ||
            !wp_party_had_turn(&run->page->parties, people[i])) {
            continue;
        }
        WP_TRY(wp_page_record(
            run, (struct wp_step){WP_STEP_REMOVED, .name = people[i], .round = event->people.call.round}));
        WP_TRY(wp_page_review_later(run, NULL));
    }
    if (!run->page->head.rules->keeps_status || event->people.call.round == 0 ||
        !wp_page_addressing_of(event->people.call.address)->has_members) {
        return WP_OK;
    }
    return leavers_report(run, event->people.list);
}
