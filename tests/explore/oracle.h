/* What must hold for the people of the small world. README.md lists it. */
#ifndef WP_TESTS_EXPLORE_ORACLE_H
#define WP_TESTS_EXPLORE_ORACLE_H

#include "tests/explore/world.h"

/* The first property that did not hold, or NULL. */
extern const char *oracle_breach;

/* Notes who holds the role, who is in the team and who can answer. Call it after any of that changes. */
void oracle_observe(struct world *world);
/* The trace shows that the STAT has escalated to this address. */
void oracle_round(struct world *world, const char *address);
/* The STAT or its notice was queued for the person. */
void oracle_queued(struct world *world, enum person person);
void oracle_receipt(
    struct world *world, const char *user, Wp__ReceiptState state, const char *name, int error);
/* Time is about to pass, although no signal is on its way. */
void oracle_idle(const struct world *world);
/* No signal is on its way. `waits`: something will still happen by itself, and `resends`: the sender still
 * has time to resend the text. */
void oracle_at_rest(const struct world *world, bool waits, bool resends);

#endif
