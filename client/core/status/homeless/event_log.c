#include "client/core/status/homeless/event_log.h"

#include <string.h>

#include "base/assert.h"
#include "client/core/status/link_status.h"
#include "client/core/status/proof.h"
#include "client/core/status/stat_status.h"
#include "client/core/status/thread_status.h"
#include "proto/address.h"

#define CLOCK_LEAD_MS 5000U
#define EVENTS_MAX 128U
#define ALIKE_MAX 8U /* Events of one kind by one person. The oldest then gives way. */

static bool is_same(const char *a, const char *b)
{
    return a && b && strcmp(a, b) == 0;
}

static bool precedes(const Wp__HomeEvent *a, const Wp__HomeEvent *b)
{
    if (a->clock != b->clock) {
        return a->clock < b->clock;
    }
    if (a->kind != b->kind) {
        return a->kind < b->kind;
    }
    return strcmp(a->person, b->person) < 0;
}

static void event_remove(Wp__HomeMessage *page, size_t index)
{
    WP_ASSERT(index < page->n_events);
    for (page->n_events--; index < page->n_events; index++) {
        page->events[index] = page->events[index + 1];
    }
}

bool wp_event_add(struct wp_core *core, Wp__HomeMessage *page, const Wp__HomeEvent *event)
{
    size_t alike = 0, oldest = 0;
    for (size_t i = page->n_events; i-- > 0;) {
        const Wp__HomeEvent *other = page->events[i];
        if (other->kind != event->kind || !is_same(other->person, event->person)) {
            continue;
        }
        if (other->reply == event->reply && is_same(other->to, event->to) &&
            (event->reply != 0 || other->clock == event->clock)) {
            return false;
        }
        alike++;
        oldest = i;
    }
    bool is_vital = is_same(event->person, core->identity.user) || is_same(event->person, page->from) ||
                    is_same(event->to, core->identity.user);
    if (alike >= ALIKE_MAX) {
        event_remove(page, oldest);
    } else if (page->n_events >= EVENTS_MAX && !is_vital) {
        return false;
    }
    size_t size = sizeof(Wp__HomeEvent *), at = page->n_events;
    Wp__HomeEvent **events = (Wp__HomeEvent **)wp_arena_copy(core, (void *)page->events, at * size, size);
    Wp__HomeEvent *kept = wp_arena_copy(core, event, sizeof *event, 0);
    if (!events || !kept) {
        return false;
    }
    kept->is_listed = kept->is_listed || wp_page_lists(page, kept->person);
    for (; at > 0 && precedes(kept, events[at - 1]); at--) {
        events[at] = events[at - 1];
    }
    events[at] = kept;
    page->events = events;
    page->n_events++;
    return true;
}

bool wp_events_revoke(
    const struct wp_core *core, Wp__HomeMessage *page, int64_t key, const Wp__HomeMessage *reply)
{
    size_t before = page->n_events;
    const char *target = NULL;
    for (size_t i = 0; i < page->n_events;) {
        const Wp__HomeEvent *event = page->events[i];
        bool is_void = event->reply == key &&
                       (reply->recall || wp_copy_is_unproven(reply) || wp_forward_is_void(reply, event->to));
        if (event->kind == WP_EVENT(FORWARDED) && is_void) {
            target = event->to;
        } else if (event->kind == WP_EVENT(FORWARDED) && is_same(event->to, target)) {
            target = NULL;
        } else if (event->kind == WP_EVENT(TAKEN) && is_same(event->person, target)) {
            is_void = !is_same(target, core->identity.user); /* The taker has to confirm the withdrawal. */
        } else if (event->kind == WP_EVENT(HIDDEN)) {
            is_void = target && reply->mine; /* The user had put the page away as somebody else's. */
        }
        if (is_void) {
            event_remove(page, i);
        } else {
            i++;
        }
    }
    return page->n_events < before;
}

uint64_t wp_event_clock_next(const Wp__HomeMessage *page)
{
    return page->n_events > 0 ? page->events[page->n_events - 1]->clock + 1 : 1;
}

bool wp_event_clock_is_plausible(const struct wp_core *core, uint64_t clock)
{
    return clock != 0 && clock / 1000 <= core->now_ms + CLOCK_LEAD_MS;
}

/* Finds or adds the person. NULL if there is no room. */
static struct wp_assignee *assignee_of(struct wp_assignment *assignment, const char *person)
{
    for (size_t i = 0; i < assignment->count; i++) {
        if (is_same(assignment->people[i].person, person)) {
            return &assignment->people[i];
        }
    }
    if (assignment->count == WP_ASSIGNEES_MAX) {
        return NULL;
    }
    assignment->people[assignment->count].person = person;
    return &assignment->people[assignment->count++];
}

static void state_set(struct wp_assignee *assignee, enum wp_assignee_state state)
{
    assignee->state = state;
    assignee->forwarder = NULL;
    assignee->forward = NULL;
    assignee->rings = false;
    assignee->replaces_all = false;
}

static void states_replace(
    struct wp_assignment *assignment, enum wp_assignee_state before, enum wp_assignee_state after)
{
    for (size_t i = 0; i < assignment->count; i++) {
        if (assignment->people[i].state == before && !assignment->people[i].forwarder) {
            assignment->people[i].state = after;
        }
    }
}

/* A Take relieves the chain of people who forwarded the page, and the others whom those had asked. */
static void take_apply(struct wp_assignment *assignment, struct wp_assignee *taker)
{
    if (taker->is_added) {
        state_set(taker, WP_ASSIGNEE_TAKEN);
        return;
    }
    for (size_t i = 0; taker->replaces_all && i < assignment->count; i++) {
        if (&assignment->people[i] != taker && assignment->people[i].state != WP_ASSIGNEE_NONE) {
            state_set(&assignment->people[i], WP_ASSIGNEE_RELIEVED);
        }
        assignment->awaits_addressee = false;
    }
    for (const char *forwarder = taker->forwarder, *next; forwarder; forwarder = next) {
        next = NULL;
        for (struct wp_assignee *other = assignment->people; other < assignment->people + assignment->count;
            other++) {
            if (is_same(other->person, forwarder)) {
                next = other->forwarder;
            }
            if (is_same(other->person, forwarder) || is_same(other->forwarder, forwarder)) {
                state_set(other, WP_ASSIGNEE_RELIEVED);
            }
        }
    }
    states_replace(assignment, WP_ASSIGNEE_ASKED, WP_ASSIGNEE_RELIEVED);
    state_set(taker, WP_ASSIGNEE_TAKEN);
    assignment->was_taken = true;
}

/* The forward of an open STAT lapses when somebody else takes that STAT. */
static bool has_lapsed(const Wp__HomeMessage *page, const Wp__HomeEvent *forward)
{
    return forward->is_escalating && page->stat && wp_stat_is_taken(page->stat) &&
           !wp_stat_has_taker(page->stat, forward->to);
}

static bool is_sole_addressee(
    const struct wp_assignment *assignment, const Wp__HomeMessage *page, const struct wp_assignee *assignee)
{
    if (wp_message_address(page).kind == WP_ADDRESS_TEAM) {
        return false;
    }
    if (page->mine) {
        return wp_message_had(page, assignee->person);
    }
    return assignee == assignment->people && !page->passed_by[0];
}

/* Whether the person has to answer the page even without a forward, as far as this device knows. */
static bool is_answerer(
    const struct wp_assignment *assignment, const Wp__HomeMessage *page, const struct wp_assignee *assignee)
{
    if (wp_assignee_has_part(assignee) && !assignee->is_added) {
        return true;
    }
    if (page->mine) {
        return wp_message_had(page, assignee->person);
    }
    return is_same(assignee->person, page->addressed) ||
           (assignee == assignment->people && !page->passed_by[0]);
}

static void forward_apply(struct wp_assignment *assignment, const Wp__HomeMessage *page,
    struct wp_assignee *forwarder, const Wp__HomeEvent *event)
{
    const char *sender = page->from;
    const char *to = event->to;
    struct wp_assignee *target = assignee_of(assignment, to);
    if (!target || target == forwarder || is_same(to, sender)) {
        return;
    }
    bool adds = is_same(forwarder->person, sender) && event->effect != WP__THREAD__EFFECT__REASSIGNS &&
                !is_answerer(assignment, page, target);
    if (has_lapsed(page, event)) {
        target->is_added = target->is_added || adds;
        if (target->state == WP_ASSIGNEE_NONE) {
            target->state = WP_ASSIGNEE_RELIEVED;
        }
        return;
    }
    assignment->is_ended = false;
    if (is_same(forwarder->forwarder, to)) { /* The page goes back where it came from. */
        state_set(forwarder, WP_ASSIGNEE_DECLINED);
        return;
    }
    target->is_added = adds;
    if (is_same(forwarder->person, sender)) {
        target->replaces_all = event->effect == WP__THREAD__EFFECT__REASSIGNS;
        bool is_unanswered = !assignment->was_taken && !assignment->is_addressee_in_log &&
                             !wp_assignment_find(assignment, WP_ASSIGNEE_DECLINED);
        if (is_sole_addressee(assignment, page, target)) { /* They now count like anybody who is asked. */
            assignment->is_addressee_in_log = true;
            assignment->awaits_addressee = false;
        } else if (is_unanswered && target != assignment->people) {
            assignment->awaits_addressee = true;
        }
    } else if (forwarder->state != WP_ASSIGNEE_TAKEN) {
        forwarder->state = WP_ASSIGNEE_ASKED;
    }
    if (!target->forwarder || !is_same(forwarder->person, sender)) {
        target->forwarder = forwarder->person;
    }
    target->forward = event;
    target->rings = event->is_owed;
    if (target->state == WP_ASSIGNEE_TAKEN) {
        take_apply(assignment, target);
    } else if (event->warning && target != assignment->people) {
        target->state = WP_ASSIGNEE_RETURNED;
    } else {
        target->state = WP_ASSIGNEE_ASKED;
    }
}

static bool has_copy(const Wp__HomeMessage *page, const char *person)
{
    for (size_t i = 0; i < page->n_copies; i++) {
        if (!page->copies[i]->recalled && is_same(page->copies[i]->person, person)) {
            return true;
        }
    }
    return false;
}

/* Anybody who knows a page's id can write a statement, so only people who were given the page count. A member
 * cannot know who else was in the team at the time. */
static bool may_answer(
    const Wp__HomeMessage *page, const struct wp_assignee *assignee, const Wp__HomeEvent *answer)
{
    if (is_same(assignee->person, page->from)) {
        return false;
    }
    if (assignee->state != WP_ASSIGNEE_NONE || has_copy(page, assignee->person)) {
        return true;
    }
    if (page->mine) {
        return wp_message_had(page, assignee->person) || wp_message_plans_for(page, assignee->person);
    }
    return answer->is_listed || wp_message_address(page).kind == WP_ADDRESS_TEAM;
}

/* A role's new holder gets a copy with a follow-up, and answers in the place of the holder who took the page.
 * Only the sender knows of that copy, so the new holder's statements tell the others. */
static bool is_successor(const struct wp_assignment *assignment, const Wp__HomeMessage *page,
    const struct wp_assignee *actor, const Wp__HomeEvent *answer)
{
    if (!assignment->was_taken || actor->state != WP_ASSIGNEE_NONE) {
        return false;
    }
    if (page->mine) {
        return wp_message_address(page).kind == WP_ADDRESS_ROLE && has_copy(page, actor->person);
    }
    return answer->is_successors && wp_address_parse(page->addressed).kind == WP_ADDRESS_ROLE;
}

static void predecessors_relieve(struct wp_assignment *assignment)
{
    for (struct wp_assignee *each = assignment->people; each < assignment->people + assignment->count;
        each++) {
        bool is_unfinished = each->state == WP_ASSIGNEE_TAKEN || each->state == WP_ASSIGNEE_ASKED;
        if (is_unfinished && !each->forwarder && !each->is_added) {
            each->state = WP_ASSIGNEE_RELIEVED;
        }
    }
}

/* Whether a follow-up sorts before the statement, although the statement's writer did not have it. */
static bool has_crossed_follow_up(const struct wp_assignment *assignment, const Wp__HomeEvent *statement)
{
    return statement->unseen_from != 0 && assignment->follow_up_clock >= statement->unseen_from;
}

/* The result must not depend on other takers, because a team's members do not hear of each other's Done. */
static void done_apply(struct wp_assignment *assignment, struct wp_assignee *actor, const Wp__HomeEvent *done)
{
    take_apply(assignment, actor);
    actor->state = has_crossed_follow_up(assignment, done) ? WP_ASSIGNEE_ASKED : WP_ASSIGNEE_DONE;
}

/* No device offers Can't on a page that its user has taken, so the two came from different devices. */
static bool was_taken_later(const struct wp_assignee *actor, const Wp__HomeEvent *decline)
{
    return (actor->state == WP_ASSIGNEE_TAKEN || actor->state == WP_ASSIGNEE_DONE) &&
           actor->taken_ms > decline->time_ms;
}

static void event_apply(
    struct wp_assignment *assignment, const Wp__HomeMessage *page, const Wp__HomeEvent *event)
{
    struct wp_assignee *actor = assignee_of(assignment, event->person);
    bool is_own = actor == &assignment->people[0];
    bool is_answer = event->kind <= WP_EVENT(DONE);
    if (!actor || (is_answer && !is_own && !may_answer(page, actor, event))) {
        return;
    }
    const char *user = assignment->people[0].person;
    if (is_own || is_same(event->to, user) || event->kind == WP_EVENT(FOLLOWED_UP) ||
        (event->kind == WP_EVENT(DECLINED) && is_same(actor->forwarder, user))) {
        assignment->is_hidden = event->kind == WP_EVENT(HIDDEN) && !has_crossed_follow_up(assignment, event);
    }
    bool is_addressee = page->mine ? wp_message_had(page, event->person) : actor->state == WP_ASSIGNEE_NONE;
    if (is_addressee && !is_same(event->person, page->from)) {
        assignment->is_addressee_in_log = true;
        assignment->awaits_addressee = false;
    }
    if (is_answer && is_successor(assignment, page, actor, event)) {
        predecessors_relieve(assignment);
    }
    switch (event->kind) {
    case WP_EVENT(TAKEN):
        take_apply(assignment, actor);
        actor->taken_ms = event->time_ms;
        break;
    case WP_EVENT(DECLINED):
        if (!was_taken_later(actor, event)) {
            state_set(actor, WP_ASSIGNEE_DECLINED);
        }
        break;
    case WP_EVENT(DONE):
        done_apply(assignment, actor, event);
        break;
    case WP_EVENT(FORWARDED):
        forward_apply(assignment, page, actor, event);
        break;
    case WP_EVENT(ENDED):
        assignment->is_ended = true;
        states_replace(assignment, WP_ASSIGNEE_TAKEN, WP_ASSIGNEE_DONE);
        break;
    case WP_EVENT(FOLLOWED_UP):
        assignment->follow_up_clock = event->clock;
        assignment->is_ended = false;
        if (event->effect == WP__THREAD__EFFECT__REOPENS) { /* A team's other members do not hear of Done. */
            states_replace(assignment, WP_ASSIGNEE_TAKEN, WP_ASSIGNEE_DONE);
        }
        if (!wp_assignment_find_answerer(assignment, WP_ASSIGNEE_TAKEN)) {
            states_replace(assignment, WP_ASSIGNEE_DONE, WP_ASSIGNEE_ASKED);
        }
        break;
    default:
        break;
    }
}

static void acknowledgement_apply(struct wp_assignment *assignment, const Wp__HomeNotice *answer)
{
    struct wp_assignee *taker = assignee_of(assignment, answer->name);
    if (taker) {
        take_apply(assignment, taker);
    }
}

void wp_events_replay(
    const struct wp_core *core, const Wp__HomeMessage *page, struct wp_assignment *ret_assignment)
{
    const Wp__HomeStat *stat = page->stat;
    *ret_assignment = (struct wp_assignment){.count = 1, .people[0].person = core->identity.user};
    assignee_of(ret_assignment, page->from); /* The sender's events always find room. */
    for (size_t i = 0; stat && i < stat->n_takers; i++) {
        acknowledgement_apply(ret_assignment, stat->takers[i]);
    }
    if (stat && stat->n_takers == 0 && wp_stat_is_taken(stat)) { /* Release 0.3.0 kept no list. */
        acknowledgement_apply(ret_assignment, stat->answer);
    }
    for (size_t i = 0; i < page->n_events; i++) {
        event_apply(ret_assignment, page, page->events[i]);
    }
}

bool wp_page_has_only_added(const Wp__HomeMessage *page, const char *person)
{
    for (size_t i = page->n_events; i-- > 0;) {
        const Wp__HomeEvent *event = page->events[i];
        if (event->kind == WP_EVENT(FORWARDED) && is_same(event->to, person)) {
            return is_same(event->person, page->from) && event->effect != WP__THREAD__EFFECT__REASSIGNS;
        }
    }
    return false;
}

const char *wp_page_successor(const Wp__HomeMessage *page)
{
    for (size_t i = page->n_events; i-- > 0;) {
        if (page->events[i]->successor[0]) {
            return page->events[i]->successor;
        }
    }
    return NULL;
}

const char *wp_assignment_successor_awaited(
    const struct wp_assignment *assignment, const Wp__HomeMessage *page)
{
    const char *successor = wp_page_successor(page);
    if (!successor || wp_assignment_state(assignment, successor) != WP_ASSIGNEE_NONE ||
        wp_assignment_find_answerer(assignment, WP_ASSIGNEE_TAKEN)) {
        return NULL;
    }
    for (size_t i = 0; i < assignment->count; i++) {
        const struct wp_assignee *each = &assignment->people[i];
        if (each->state == WP_ASSIGNEE_ASKED && each->forwarder && !each->is_added) {
            return NULL;
        }
    }
    return successor;
}

bool wp_page_is_inherited(const Wp__HomeMessage *page, const struct wp_assignment *assignment)
{
    return wp_address_parse(page->addressed).kind == WP_ADDRESS_ROLE &&
           is_same(page->passed_by, page->from) && assignment->follow_up_clock != 0 &&
           assignment->people[0].state == WP_ASSIGNEE_NONE;
}
