/* Who is responsible for a page without a home.
 *
 * The cluster knows enough to wake people and to keep deadlines. What users see travels between devices, and
 * arrives in any order: Otto's Take can reach the nurse before the forward that gave Otto the page. So a page
 * keeps a log of events, sorted by a Lamport clock, and each device replays that log. Devices with the same
 * events agree.
 *
 * A statement's clock is just above the last event that its writer had. A reply's is also at least the
 * reply's order (sequence.h). Two more rules hold:
 * - A reply's clock stays when the outbox corrects the reply's time, because later events build on it.
 * - A statement says which follow-ups its writer had, because clocks cannot tell whether two events crossed.
 *   A Done that crosses the follow-up "BP now 70" leaves the page open, wherever it sorts.
 *
 * Nothing here uses the store. */
#ifndef WP_CORE_EVENT_LOG_H
#define WP_CORE_EVENT_LOG_H

#include "client/core/status/assignment.h"

#define WP_EVENT(name) WP__HOME_EVENT__KIND__##name

/* Inserts a copy of the event. Returns false if the log has it already, or is full. */
bool wp_event_add(struct wp_core *core, Wp__HomeMessage *page, const Wp__HomeEvent *event);
/* Removes what the reply `key` has caused, as far as it was recalled, has failed or is unproven. Returns
 * whether the log changed. */
bool wp_events_revoke(
    const struct wp_core *core, Wp__HomeMessage *page, int64_t key, const Wp__HomeMessage *reply);
/* The clock for an event that follows all known ones. */
uint64_t wp_event_clock_next(const Wp__HomeMessage *page);
/* Whether another device has given a clock, and not one that would outrank the events that follow it. */
bool wp_event_clock_is_plausible(const struct wp_core *core, uint64_t clock);

/* Replays the log. */
void wp_events_replay(
    const struct wp_core *core, const Wp__HomeMessage *page, struct wp_assignment *ret_assignment);

/* Whether the last forward to the person was the sender's, who kept the page's addressee. */
bool wp_page_has_only_added(const Wp__HomeMessage *page, const char *person);
/* The role's new holder whom a follow-up has last brought into this user's page, or NULL. */
const char *wp_page_successor(const Wp__HomeMessage *page);
/* That person, if they have not answered and nobody has the page taken or was asked by name. Else NULL. */
const char *wp_assignment_successor_awaited(
    const struct wp_assignment *assignment, const Wp__HomeMessage *page);
/* Whether this user has the page from its sender's device, as the new holder of its role. */
bool wp_page_is_inherited(const Wp__HomeMessage *page, const struct wp_assignment *assignment);

#endif
