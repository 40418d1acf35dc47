#include "client/core/status/homeless/warnings.h"

#include <string.h>

#include "base/assert.h"
#include "client/core/people/names.h"
#include "client/core/status/homeless/event_log.h"
#include "client/core/status/link_status.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"
#include "proto/group_id.h"

static bool stands(const Wp__HomeWarning *warning)
{
    return warning && !warning->is_dismissed;
}

/* The holder to whom the cluster has last given this user's page to a role, or NULL. */
static const Wp__HomePerson *holder_of(const Wp__HomeMessage *page)
{
    if (wp_message_address(page).kind != WP_ADDRESS_ROLE || page->n_people == 0) {
        return NULL;
    }
    const Wp__HomePerson *holder = page->people[0];
    for (size_t i = 1; i < page->n_people; i++) {
        if (page->people[i]->routed_ms >= holder->routed_ms) {
            holder = page->people[i];
        }
    }
    return holder;
}

/* A vacant role's step may be a team, whose other members are still awaited after one has said Can't. */
static const char *addressee_of(const Wp__HomeMessage *page, const struct wp_assignment *assignment)
{
    const Wp__HomePerson *holder = holder_of(page);
    if (!holder || wp_assignment_state(assignment, holder->person) == WP_ASSIGNEE_DECLINED) {
        return wp_address_of_chat(page->chat);
    }
    return holder->person;
}

/* Only the sender hears to whom a role's page goes. Its list tells the others whom it awaits. */
static const char *listed_holder(const Wp__HomeMessage *page)
{
    const Wp__PageState *list = wp_page_people(page);
    bool is_roles = wp_address_parse(page->addressed).kind == WP_ADDRESS_ROLE;
    for (size_t i = 0; list && is_roles && i < list->n_people; i++) {
        if (list->people[i]->is_awaited && !wp_page_has_only_added(page, list->people[i]->name)) {
            return list->people[i]->name;
        }
    }
    return NULL;
}

const char *wp_page_holder(const Wp__HomeMessage *page)
{
    if (!page->mine) {
        return listed_holder(page);
    }
    const char *successor = wp_page_successor(page);
    const Wp__HomePerson *holder = holder_of(page);
    if (successor || !holder) {
        return successor;
    }
    return holder->person;
}

/* A role's former holder does not count, and neither does somebody outside a team. */
static bool is_page_opened(const struct wp_row *row, const Wp__HomeMessage *page)
{
    if (wp_message_address(page).kind == WP_ADDRESS_ROLE) {
        const Wp__HomePerson *holder = holder_of(page);
        return holder && holder->state == WP__HOME_STATE__HOME_READ;
    }
    for (size_t i = 0; i < page->n_people; i++) {
        if (page->people[i]->state == WP__HOME_STATE__HOME_READ && !page->people[i]->outsider) {
            return true;
        }
    }
    return row->state == WP__HOME_STATE__HOME_READ;
}

/* The first opening ends the cluster's deadline, even if that member then says Can't. No notice will come, so
 * the page needs a call from then until another member opens it. */
static bool is_left_unopened(const Wp__HomeMessage *page, const struct wp_assignment *assignment)
{
    if (!page->mine || page->lane != WP__LANE__URGENT || assignment->was_taken ||
        wp_assignment_has_answerer(assignment) || wp_group_id_of_chat(page->chat)) {
        return false;
    }
    bool has_decliner = false, has_others = false;
    for (size_t i = 0; i < page->n_people; i++) {
        const Wp__HomePerson *person = page->people[i];
        if (person->outsider) {
            continue;
        }
        if (wp_assignment_state(assignment, person->person) == WP_ASSIGNEE_DECLINED) {
            has_decliner = true;
        } else if (person->state == WP__HOME_STATE__HOME_READ) {
            return false;
        } else {
            has_others = true;
        }
    }
    return has_decliner && has_others;
}

static bool is_follow_up_opened(
    const Wp__HomeMessage *page, const Wp__HomeEvent *event, const struct wp_assignment *assignment)
{
    const char *successor = wp_assignment_successor_awaited(assignment, page);
    bool is_successors = successor && strcmp(event->warning->name, successor) == 0;
    for (size_t i = 0; i < event->n_readers; i++) {
        const char *reader = event->readers[i];
        bool stands_in = !assignment->was_taken || wp_assignment_has_taker(assignment, reader) ||
                         (successor && strcmp(reader, successor) == 0);
        if ((stands_in && !is_successors) || strcmp(reader, event->warning->name) == 0) {
            return true;
        }
    }
    return false;
}

/* The cluster may name a taker who has handed the page on since. */
static const char *taker_of(const struct wp_assignment *assignment, const char *named)
{
    const char *taker = NULL;
    for (size_t i = 0; assignment->was_taken && i < assignment->count; i++) {
        const char *person = assignment->people[i].person;
        if (wp_assignment_has_taker(assignment, person) && (!taker || strcmp(person, named) == 0)) {
            taker = person;
        }
    }
    return taker;
}

static struct wp_warning follow_up_warning(
    const Wp__HomeMessage *page, const struct wp_assignment *assignment)
{
    for (size_t i = page->n_events; i-- > 0;) {
        const Wp__HomeEvent *event = page->events[i];
        if (event->kind == WP_EVENT(FOLLOWED_UP) && stands(event->warning) &&
            !is_follow_up_opened(page, event, assignment)) {
            const char *taker = wp_assignment_successor_awaited(assignment, page);
            if (!taker) {
                taker = taker_of(assignment, event->warning->name);
            }
            return (struct wp_warning){WP_WARNING_FOLLOW_UP, taker ? taker : addressee_of(page, assignment),
                taker, event->warning->time_ms, event->reply};
        }
    }
    return (struct wp_warning){0};
}

/* Whether somebody has taken, declined, finished or forwarded the page since. */
static bool has_moved_since(
    const Wp__HomeMessage *page, const struct wp_assignment *assignment, uint64_t time_ms)
{
    for (size_t i = 0; i < page->n_events; i++) {
        const Wp__HomeEvent *event = page->events[i];
        bool is_aside = event->kind <= WP_EVENT(DONE) && wp_assignment_is_added(assignment, event->person);
        if (event->kind <= WP_EVENT(ENDED) && !is_aside && event->time_ms >= time_ms) {
            return true;
        }
    }
    return false;
}

static struct wp_warning forward_warning(const Wp__HomeMessage *page, const struct wp_assignment *assignment)
{
    for (size_t i = 0; i < assignment->count; i++) {
        const struct wp_assignee *reader = &assignment->people[i];
        if (reader->state != WP_ASSIGNEE_RETURNED) {
            continue;
        }
        const Wp__HomeEvent *forward = reader->forward;
        WP_ASSERT(forward && forward->warning);
        bool is_own = strcmp(forward->person, assignment->people[0].person) == 0;
        if ((is_own || page->mine) && stands(forward->warning) &&
            !has_moved_since(page, assignment, forward->warning->time_ms)) {
            return (struct wp_warning){WP_WARNING_FORWARD, reader->person,
                is_own ? reader->person : forward->person, forward->warning->time_ms, 0};
        }
    }
    return (struct wp_warning){0};
}

/* Somebody who is added gets no read receipts, so only a Take ends the warning that the sender has had. */
static struct wp_warning added_warning(const Wp__HomeMessage *page, const struct wp_assignment *assignment)
{
    const Wp__HomeStat *stat = page->stat;
    const char *address = page->addressed;
    if (!stat || !address[0] || !assignment->people[0].is_added || !wp_assignment_is_own(assignment)) {
        return (struct wp_warning){0};
    }
    if (stands(stat->unopened) && !assignment->was_taken) {
        return (struct wp_warning){WP_WARNING_ADDED, address, NULL, stat->unopened->time_ms, 0};
    }
    if (stat->dismissed || wp_assignment_has_answerer(assignment) ||
        wp_address_parse(address).kind == WP_ADDRESS_TEAM) {
        return (struct wp_warning){0};
    }
    const char *decliner = wp_assignment_find_answerer(assignment, WP_ASSIGNEE_DECLINED);
    for (size_t i = page->n_events; decliner && i-- > 0;) {
        const Wp__HomeEvent *event = page->events[i];
        if (event->kind == WP_EVENT(DECLINED) && strcmp(event->person, decliner) == 0) {
            return (struct wp_warning){WP_WARNING_ADDED, address, NULL, event->time_ms, 0};
        }
    }
    return (struct wp_warning){0};
}

struct wp_warning wp_warning_get(
    const struct wp_row *row, const Wp__HomeMessage *page, const struct wp_assignment *assignment)
{
    const Wp__HomeStat *stat = page->stat;
    /* Until a delayed page arrives, its status says that it has not. */
    if (page->mine && stat && stands(stat->unopened) && !wp_stat_is_delayed(row, page) &&
        !assignment->was_taken && !is_page_opened(row, page)) {
        return (struct wp_warning){
            WP_WARNING_PAGE, addressee_of(page, assignment), NULL, stat->unopened->time_ms, 0};
    }
    struct wp_warning warning = follow_up_warning(page, assignment);
    if (warning.kind == WP_WARNING_NONE) {
        warning = forward_warning(page, assignment);
    }
    if (warning.kind == WP_WARNING_NONE) {
        warning = added_warning(page, assignment);
    }
    if (warning.kind == WP_WARNING_NONE && !(stat && stat->dismissed) && is_left_unopened(page, assignment)) {
        warning = (struct wp_warning){.kind = WP_WARNING_DECLINED, .awaited = wp_address_of_chat(page->chat)};
    }
    return warning;
}

json_t *wp_warning_note(struct wp_core *core, const Wp__HomeMessage *page, const struct wp_warning *warning)
{
    static const char *const omissions[] = {[WP_WARNING_PAGE] = "opened it",
        [WP_WARNING_FOLLOW_UP] = "opened your follow-up",
        [WP_WARNING_FORWARD] = "taken it",
        [WP_WARNING_ADDED] = "taken it"};
    WP_ASSERT(warning->kind != WP_WARNING_NONE);
    if (warning->kind == WP_WARNING_DECLINED) {
        return json_string("nobody else has opened it");
    }
    return json_sprintf("%s has not %s%s", wp_display_name(core, warning->awaited), omissions[warning->kind],
        page->mine || warning->kind == WP_WARNING_ADDED ? "" : "; still yours");
}

void wp_warning_json_add(struct wp_core *core, const struct wp_warning *warning, json_t *out)
{
    if (warning->kind == WP_WARNING_NONE || warning->kind == WP_WARNING_DECLINED) {
        return;
    }
    json_t *shown = wp_peer_json(core, warning->awaited);
    json_object_set_new(shown, "time", json_integer((json_int_t)warning->time_ms));
    if (warning->follow_up != 0) {
        json_object_set_new(shown, "follow_up", json_integer(warning->follow_up));
    }
    json_object_set_new(out, warning->kind == WP_WARNING_FORWARD ? "returned" : "unopened", shown);
}
