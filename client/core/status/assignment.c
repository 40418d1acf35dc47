#include "client/core/status/assignment.h"

#include <string.h>

#include "client/core/status/thread_status.h"
#include "proto/address.h"

bool wp_message_is_page(const Wp__HomeMessage *message)
{
    if (message->page_key != 0 || message->change) {
        return false;
    }
    if (message->is_page || message->as_page || message->lane == WP__LANE__STAT) {
        return true;
    }
    if (message->is_announcement) {
        return false;
    }
    if (message->service) { /* A notice with a sender stands for a page that cannot be shown. */
        return message->service->sender[0] != '\0';
    }
    if (!message->mine) { /* This includes a follow-up whose page is missing, which must not be overlooked. */
        return message->lane == WP__LANE__URGENT || message->addressed[0] || message->passed_by[0] ||
               message->unreached;
    }
    return !(message->thread && message->thread->page) &&
           (message->lane == WP__LANE__URGENT || wp_message_address(message).kind == WP_ADDRESS_ROLE);
}

static bool is_same(const char *a, const char *b)
{
    return a && b && strcmp(a, b) == 0;
}

enum wp_assignee_state wp_assignment_state(const struct wp_assignment *assignment, const char *person)
{
    for (size_t i = 0; i < assignment->count; i++) {
        if (is_same(assignment->people[i].person, person)) {
            return assignment->people[i].state;
        }
    }
    return WP_ASSIGNEE_NONE;
}

bool wp_assignment_is_forwarding(const struct wp_assignment *assignment, const char *person)
{
    for (size_t i = 0; i < assignment->count; i++) {
        if (is_same(assignment->people[i].forwarder, person) &&
            assignment->people[i].state != WP_ASSIGNEE_RETURNED) {
            return true;
        }
    }
    return false;
}

bool wp_assignment_has_taker(const struct wp_assignment *assignment, const char *person)
{
    for (size_t i = 0; assignment->was_taken && i < assignment->count; i++) {
        const struct wp_assignee *each = &assignment->people[i];
        if (is_same(each->person, person)) {
            return wp_assignee_has_part(each) && !each->forwarder && !each->is_added;
        }
    }
    return false;
}

bool wp_forwarded_stat_rings(const Wp__HomeMessage *page, const struct wp_assignment *assignment)
{
    const struct wp_assignee *own = &assignment->people[0];
    if (page->lane != WP__LANE__STAT || page->recall || !page->stat || page->stat->closed ||
        page->stat->withdrawn) {
        return false;
    }
    return own->rings && wp_assignment_is_own(assignment) &&
           !wp_assignment_is_forwarding(assignment, own->person);
}

static const char *person_find(
    const struct wp_assignment *assignment, enum wp_assignee_state state, bool is_added)
{
    const char *found = NULL;
    for (size_t i = 0; i < assignment->count; i++) {
        if (assignment->people[i].state == state && assignment->people[i].is_added == is_added &&
            (!found || wp_assignment_is_forwarding(assignment, found))) {
            found = assignment->people[i].person;
        }
    }
    return found;
}

const char *wp_assignment_find_answerer(const struct wp_assignment *assignment, enum wp_assignee_state state)
{
    return person_find(assignment, state, false);
}

const char *wp_assignment_find(const struct wp_assignment *assignment, enum wp_assignee_state state)
{
    const char *answerer = person_find(assignment, state, false);
    return answerer ? answerer : person_find(assignment, state, true);
}

bool wp_assignment_has_answerer(const struct wp_assignment *assignment)
{
    for (size_t i = 0; i < assignment->count; i++) {
        if (wp_assignee_has_part(&assignment->people[i]) && !assignment->people[i].is_added) {
            return true;
        }
    }
    return false;
}

bool wp_assignment_is_added(const struct wp_assignment *assignment, const char *person)
{
    for (size_t i = 0; i < assignment->count; i++) {
        if (is_same(assignment->people[i].person, person)) {
            return assignment->people[i].is_added;
        }
    }
    return false;
}

bool wp_assignment_is_own(const struct wp_assignment *assignment)
{
    enum wp_assignee_state state = assignment->people[0].state;
    return (state == WP_ASSIGNEE_ASKED || state == WP_ASSIGNEE_TAKEN) && !assignment->is_ended &&
           !assignment->is_hidden;
}
