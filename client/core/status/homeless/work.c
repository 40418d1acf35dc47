/* A status has few words, so it must never sound safer than the truth. Each function therefore tests the
 * worst case first. */
#include "client/core/status/homeless/work.h"

#include <string.h>

#include "client/core/people/names.h"
#include "client/core/status/homeless/event_log.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

#define COVER_WAIT_MS 120000U /* The default deadline. No notice says that the last cover is silent. */

/* Whether the page went to a system or an old client, which will never take it. */
static bool ends_by_delivery(const struct wp_row *row, const Wp__HomeMessage *page)
{
    const Wp__HomeNotice *answer = wp_stat_of(page)->answer;
    if (answer) {
        return page->mine && answer->kind == WP__HOME_NOTICE__KIND__BY_DELIVERY;
    }
    return page->mine && page->sealing == WP__SEALING__PLAIN && row->state == WP__HOME_STATE__HOME_DELIVERED;
}

/* Who is in this state, as far as it decides the status. Somebody who is only added counts only on their own
 * devices. */
static const char *responsible_find(const struct wp_assignment *assignment, enum wp_assignee_state state)
{
    const char *answerer = wp_assignment_find_answerer(assignment, state);
    if (!answerer && assignment->people[0].state == state) {
        return assignment->people[0].person;
    }
    return answerer;
}

static bool is_finished(const struct wp_row *row, const Wp__HomeMessage *page, const struct wp_work *work)
{
    const struct wp_assignment *assignment = &work->assignment;
    if (work->is_withdrawn || work->is_escalating) {
        return work->is_withdrawn;
    }
    if (assignment->is_ended || (wp_stat_of(page)->closed && !assignment->was_taken)) {
        return true;
    }
    if (responsible_find(assignment, WP_ASSIGNEE_ASKED) || responsible_find(assignment, WP_ASSIGNEE_TAKEN)) {
        return false;
    }
    if (page->mine &&
        wp_assignment_find(assignment, WP_ASSIGNEE_ASKED)) { /* Somebody added has yet to take it. */
        return false;
    }
    if (assignment->people[0].state == WP_ASSIGNEE_DONE) {
        return true;
    }
    /* Somebody whom the sender has only added does not finish the addressee's part. */
    bool is_awaited =
        assignment->awaits_addressee && (page->mine || assignment->people[0].state == WP_ASSIGNEE_NONE);
    return (wp_assignment_find_answerer(assignment, WP_ASSIGNEE_DONE) && !is_awaited) ||
           ends_by_delivery(row, page) || (work->ends_by_opening && !wp_row_is_unread(row));
}

static bool is_open(const Wp__HomeMessage *page, const struct wp_work *work)
{
    const struct wp_assignment *assignment = &work->assignment;
    if (work->is_finished) { /* Whoever has acted on a text must learn that it no longer stands. */
        bool has_acted = (assignment->people[0].state == WP_ASSIGNEE_DONE || wp_stat_of(page)->was_opened) &&
                         !assignment->is_hidden;
        bool is_asked_anew = page->corrected_by != 0 && assignment->people[0].state == WP_ASSIGNEE_ASKED;
        return work->is_withdrawn && (has_acted || (wp_assignment_is_own(assignment) && !is_asked_anew));
    }
    if (page->mine) {
        return work->is_escalating || !assignment->is_hidden;
    }
    bool is_offered = assignment->people[0].state == WP_ASSIGNEE_NONE &&
                      (!assignment->was_taken || assignment->awaits_addressee) && !assignment->is_hidden &&
                      !wp_stat_is_declined(wp_stat_of(page));
    return is_offered || wp_work_is_ringing(page, work) || wp_assignment_is_own(assignment);
}

/* The page has probably gone to its role's next holder. It stays open until this user hides it, because the
 * cluster leaves it here while the role is vacant. */
static bool has_moved_on(const Wp__HomeMessage *page, const struct wp_work *work)
{
    return page->has_moved_on && work->assignment.people[0].state == WP_ASSIGNEE_NONE;
}

static void actions_decide(const struct wp_row *row, const Wp__HomeMessage *page, struct wp_work *work)
{
    const struct wp_assignee *own = &work->assignment.people[0];
    bool has_text = wp_page_has_text(row, page);
    if (work->is_withdrawn) {
        work->can_finish = work->is_open;
        return;
    }
    /* A team hears of a Take, but not of a forward. */
    bool awaits_team = !page->mine && wp_message_address(page).kind == WP_ADDRESS_TEAM &&
                       !work->ends_by_opening && !work->assignment.was_taken && !own->forwarder;
    bool can_travel = !awaits_team;
    if (work->is_escalating && !wp_stat_of(page)->forwarded) { /* The new reader must be able to stop it. */
        can_travel = row->state != WP__HOME_STATE__HOME_WAITING;
    }
    work->can_forward = has_text && can_travel && !wp_group_id_of_chat(page->chat) &&
                        (!wp_stat_of(page)->closed || work->assignment.was_taken);
    if (page->mine && work->is_escalating) {
        work->can_finish = wp_stat_can_close(row, page);
    } else if (page->mine) { /* The recipients of a queued page are not known yet. It can be recalled. */
        work->can_finish = !work->is_finished && row->state != WP__HOME_STATE__HOME_WAITING;
    } else if (work->is_escalating && wp_stat_can_acknowledge(page)) {
        work->can_take = !row->is_damaged;
        work->can_decline = wp_work_is_ringing(page, work);
        work->can_finish = has_text && !work->is_forwarding;
    } else if (!has_text) {
        work->can_hide = work->is_open;
    } else if (has_moved_on(page, work) && work->is_open) {
        work->can_take = work->can_finish = true;
        work->can_hide = !work->ends_by_opening;
    } else if (!work->is_forwarding) {
        bool is_new = work->is_open && own->state != WP_ASSIGNEE_TAKEN;
        work->can_take = own->state != WP_ASSIGNEE_TAKEN && (!work->is_finished || work->ends_by_opening);
        work->can_decline = is_new && (own->forwarder || !work->ends_by_opening);
        work->can_finish = work->is_open;
        work->can_hide = work->can_decline && own->state == WP_ASSIGNEE_NONE &&
                         wp_message_address(page).kind == WP_ADDRESS_TEAM;
    }
}

void wp_homeless_work_get(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page, struct wp_work *work)
{
    work->is_finished = is_finished(row, page, work);
    work->is_open = is_open(page, work);
    work->follows_role = page->follows_role && row->state == WP__HOME_STATE__HOME_NEW && !work->is_finished &&
                         !work->assignment.was_taken &&
                         work->assignment.people[0].state == WP_ASSIGNEE_NONE &&
                         wp_time_distance_ms(core->now_ms, wp_message_written_ms(page)) < WP_SHIFT_MS;
    if (!work->is_finished) {
        work->warning = wp_warning_get(row, page, &work->assignment);
    }
    actions_decide(row, page, work);
    work->version = 2 * work->assignment.follow_up_clock + work->is_withdrawn;
}

static bool has_declined(const Wp__HomeMessage *page, const struct wp_work *work, const char *person)
{
    Wp__HomeNotice decline = WP__HOME_NOTICE__INIT;
    decline.kind = WP__HOME_NOTICE__KIND__DECLINED;
    decline.name = wp_lend_text(person);
    return wp_assignment_state(&work->assignment, person) == WP_ASSIGNEE_DECLINED ||
           wp_notices_have(wp_stat_of(page)->declines, wp_stat_of(page)->n_declines, &decline);
}

/* Who can still answer this user's page at its address, or NULL. */
static const char *addressee_of(const Wp__HomeMessage *page, const struct wp_work *work)
{
    const char *address = wp_address_of_chat(page->chat);
    if (page->n_people == 0) {
        return has_declined(page, work, address) ? NULL : address;
    }
    const Wp__HomePerson *latest = NULL; /* A role can return to an earlier holder. */
    size_t holders = 0;
    for (size_t i = 0; i < page->n_people; i++) {
        const Wp__HomePerson *person = page->people[i];
        if (person->state >= WP__HOME_STATE__HOME_EXPIRED || has_declined(page, work, person->person)) {
            continue;
        }
        holders += person->routed_ms != 0;
        if (!latest || person->routed_ms >= latest->routed_ms) {
            latest = person;
        }
    }
    if (!latest) {
        return NULL;
    }
    const Wp__HomeStat *stat = wp_stat_of(page);
    if (page->lane != WP__LANE__STAT && holders == 0 && stat->n_covers > 0) { /* Its role was vacant. */
        return stat->covers[stat->n_covers - 1];
    }
    /* No notice says that a STAT has returned to an earlier holder, so only the role's name stays true. */
    bool may_have_returned = page->lane == WP__LANE__STAT && holders > 1;
    if (wp_message_address(page).kind == WP_ADDRESS_TEAM || may_have_returned) {
        return address;
    }
    return latest->person;
}

/* The cluster calls a STAT overdue at the first Can't, although a cover's time has only just begun. */
static struct wp_caption overdue_status(
    const struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work)
{
    const Wp__HomeStat *stat = page->stat;
    if (stat->n_covers == 0 || stat->n_covers > stat->n_declines || stat->lapsed || stat->answer) {
        return (struct wp_caption){WP_CODE_UNANSWERED, NULL};
    }
    const char *cover = stat->covers[stat->n_covers - 1];
    uint64_t waited_ms = wp_time_distance_ms(core->now_ms, stat->declines[stat->n_declines - 1]->time_ms);
    if (addressee_of(page, work) || has_declined(page, work, cover) || waited_ms >= COVER_WAIT_MS) {
        return (struct wp_caption){WP_CODE_UNANSWERED, NULL};
    }
    return (struct wp_caption){WP_CODE_WAITING, cover};
}

static struct wp_caption untaken_status(const struct wp_core *core, const Wp__HomeMessage *page,
    const struct wp_work *work, enum wp_status_code delivery)
{
    const Wp__HomeStat *stat = wp_stat_of(page);
    if (work->is_escalating && stat->answer && stat->answer->notice_only && !wp_work_is_ringing(page, work)) {
        return (struct wp_caption){WP_CODE_UNANSWERED, stat->answer->name};
    }
    if (!work->is_escalating && work->assignment.is_hidden) {
        return (struct wp_caption){page->mine ? delivery : WP_CODE_READ, NULL};
    }
    if (!page->mine) {
        bool is_awaited = work->is_open && work->can_take;
        if (wp_message_address(page).kind == WP_ADDRESS_TEAM) {
            return (struct wp_caption){WP_CODE_WAITING, page->chat};
        }
        if (has_moved_on(page, work)) {
            return (struct wp_caption){WP_CODE_WAITING, page->addressed};
        }
        return (struct wp_caption){
            WP_CODE_WAITING, is_awaited || work->can_hide || work->can_decline ? core->identity.user : NULL};
    }
    if (wp_stat_is_overdue(stat)) {
        return overdue_status(core, page, work);
    }
    if (delivery == WP_CODE_SENDING || delivery == WP_CODE_UNDELIVERED) {
        return (struct wp_caption){delivery, NULL};
    }
    const char *addressee = addressee_of(page, work);
    if (!addressee || (work->assignment.was_taken && !work->is_escalating &&
                          !work->assignment.awaits_addressee)) { /* Its taker has given it up. */
        return (struct wp_caption){WP_CODE_UNANSWERED, NULL};
    }
    return (struct wp_caption){WP_CODE_WAITING, addressee};
}

/* Whether this user has sent or forwarded an open STAT that its addressee has asked `person` to take. */
static bool is_passed_on_open(const Wp__HomeMessage *page, const struct wp_work *work, const char *person)
{
    const struct wp_assignment *assignment = &work->assignment;
    if (!work->is_escalating || assignment->awaits_addressee || !(page->mine || work->is_forwarding)) {
        return false;
    }
    for (size_t i = 0; i < assignment->count; i++) {
        if (assignment->people[i].person == person) {
            return assignment->people[i].forward && assignment->people[i].forward->is_owed;
        }
    }
    return false;
}

struct wp_caption wp_homeless_caption(const struct wp_core *core, const struct wp_row *row,
    const Wp__HomeMessage *message, const struct wp_work *work, enum wp_status_code delivery)
{
    const struct wp_assignment *assignment = &work->assignment;
    const struct wp_assignee *own = &assignment->people[0];
    if (work->is_finished &&
        (assignment->was_taken || work->ends_by_opening || own->state == WP_ASSIGNEE_DONE)) {
        return (struct wp_caption){WP_CODE_DONE, wp_assignment_find(assignment, WP_ASSIGNEE_DONE)};
    }
    if (work->is_finished) {
        return (struct wp_caption){ends_by_delivery(row, message) ? WP_CODE_DELIVERED : WP_CODE_CLOSED, NULL};
    }
    if (work->warning.kind != WP_WARNING_NONE) {
        return (struct wp_caption){WP_CODE_UNANSWERED, work->warning.callee};
    }
    const char *asked = responsible_find(assignment, WP_ASSIGNEE_ASKED);
    const char *taker = responsible_find(assignment, WP_ASSIGNEE_TAKEN);
    const char *successor = wp_assignment_successor_awaited(assignment, message);
    if (successor && !work->is_escalating && !assignment->is_hidden) {
        return (struct wp_caption){WP_CODE_WAITING, successor};
    }
    const char *finisher = wp_assignment_find_answerer(assignment, WP_ASSIGNEE_DONE);
    if (message->mine && finisher && !asked && !taker && !work->is_escalating &&
        !assignment->awaits_addressee) {
        return (struct wp_caption){WP_CODE_DONE, finisher};
    }
    if (work->is_escalating || (!asked && !taker) ||
        (!own->is_added && !wp_assignment_has_answerer(assignment)) ||
        (assignment->awaits_addressee && (message->mine ? !asked : own->state == WP_ASSIGNEE_NONE))) {
        struct wp_caption status = untaken_status(core, message, work, delivery);
        if (status.code == WP_CODE_WAITING && is_passed_on_open(message, work, asked)) {
            status.address = asked;
        }
        return status;
    }
    if (asked) {
        return (struct wp_caption){WP_CODE_WAITING, asked};
    }
    return (struct wp_caption){WP_CODE_TAKEN, taker};
}

/* Who is responsible until the person whom the status names has taken a forwarded page, or NULL. */
static json_t *keeper_note(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work, const char *asked)
{
    const char *keeper = wp_assignment_find_answerer(&work->assignment, WP_ASSIGNEE_TAKEN);
    for (size_t i = 0; i < work->assignment.count; i++) {
        const struct wp_assignee *each = &work->assignment.people[i];
        if (each->person == asked && each->forwarder && strcmp(each->forwarder, page->from) != 0) {
            keeper = each->forwarder;
        }
    }
    if (!page->mine && (work->is_forwarding || work->assignment.people[0].state == WP_ASSIGNEE_TAKEN)) {
        return json_string("still yours");
    }
    return keeper ? json_sprintf("still with %s", wp_display_name(core, keeper)) : NULL;
}

/* Why a page that is done stays open for its sender, or NULL. */
static json_t *added_note(struct wp_core *core, const struct wp_work *work)
{
    const char *added = wp_assignment_find(&work->assignment, WP_ASSIGNEE_ASKED);
    return added ? json_sprintf("%s has not taken it", wp_display_name(core, added)) : NULL;
}

json_t *wp_homeless_note(
    struct wp_core *core, const Wp__HomeMessage *page, const struct wp_work *work, struct wp_caption status)
{
    if (status.code == WP_CODE_UNANSWERED && work->warning.kind != WP_WARNING_NONE) {
        return wp_warning_note(core, page, &work->warning);
    }
    if (status.code == WP_CODE_WAITING && !work->assignment.awaits_addressee &&
        (!work->is_escalating || is_passed_on_open(page, work, status.address))) {
        return keeper_note(core, page, work, status.address);
    }
    if (status.code == WP_CODE_DONE && !work->is_finished) {
        return added_note(core, work);
    }
    return NULL;
}
