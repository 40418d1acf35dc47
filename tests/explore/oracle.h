/* What must hold for the people of the small world. README.md lists it. */
#ifndef WP_TESTS_EXPLORE_ORACLE_H
#define WP_TESTS_EXPLORE_ORACLE_H

#include "tests/explore/world.h"

#define LATE_MS_MAX PEOPLE /* Each new phone takes a millisecond, during which a timer may come due. */

struct oracle {
    /* Notes who holds the role, who is in the team and who can answer. Call it after any of that changes. */
    void (*observe)(struct world *world);
    /* The trace shows that the page has moved on to this address. */
    void (*round)(struct world *world, const char *address);
    /* These bits of enum content were queued for the person. */
    void (*queued)(struct world *world, enum person person, unsigned content);
    void (*receipt)(
        struct world *world, const char *user, Wp__ReceiptState state, const char *name, int error);
    /* Time is about to pass, although no signal is on its way. */
    void (*idle)(const struct world *world);
    /* No signal is on its way. `waits`: something will still happen by itself, and `resends`: the sender
     * still has time to resend the text. */
    void (*at_rest)(struct world *world, bool waits, bool resends);
};

extern const struct oracle stat_oracle, urgent_oracle;

/* The first property that did not hold, or NULL. */
extern const char *oracle_breach;

static inline void require(bool holds, const char *otherwise)
{
    if (!holds && !oracle_breach) {
        oracle_breach = otherwise;
    }
}

#endif
