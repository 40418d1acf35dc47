/* What must hold for the people of the small world. README.md lists it. */
#ifndef WP_TESTS_EXPLORE_ORACLE_H
#define WP_TESTS_EXPLORE_ORACLE_H

#include "tests/explore/world.h"

/* Each new phone takes up to two milliseconds, during which a timer may come due. */
#define LATE_MS_MAX (UINT64_C(2) * PEOPLE)

/* What the timers show while no signal is on its way. */
struct rest {
    bool waits;   /* Something will still happen by itself, before the page is too old to follow its role. */
    bool is_due;  /* That is so without any time passing. */
    bool resends; /* The sender still has time to resend the text. */
};

/* Any member may be NULL. */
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
    /* No signal is on its way. */
    void (*at_rest)(struct world *world, struct rest rest);
};

extern const struct oracle stat_oracle, urgent_oracle, opening_oracle, owner_oracle, forward_oracle,
    link_oracle, climb_oracle, act_oracle;

/* Calls this member of each of the scenario's oracles. */
#define ORACLES_CALL(member, ...)                                                                            \
    do {                                                                                                     \
        for (const struct oracle *const *each = scenario->oracles; *each; each++) {                          \
            if ((*each)->member) {                                                                           \
                (*each)->member(__VA_ARGS__);                                                                \
            }                                                                                                \
        }                                                                                                    \
    } while (0)

/* The cluster has queued the link's message or only a notice of it, or has said that it is recalled. */
void link_oracle_queued(struct world *world, uint32_t number, enum person person, bool has_text);
void link_oracle_recalled(struct world *world, uint32_t number, enum person person);
/* The sender reads that the follow-up is unopened. */
void link_oracle_warned(struct world *world, uint32_t number);
/* Somebody reads, in the forwarder's place, that this reader has not taken the page. */
void forward_oracle_informed(struct world *world, enum person reader);
/* The person reads that this owner has not opened the correction. */
void owner_oracle_informed(struct world *world, enum person person, enum person owner);

/* Whether people have done something that has a deadline even after the page's end. */
static inline bool may_owe(const struct history *history)
{
    bool has_forward = false;
    for (enum person person = 0; person < PEOPLE; person++) {
        has_forward = has_forward || history->forwards[person].exists;
    }
    return has_forward || history->link_count || (is_stat() && history->owner);
}

static inline bool stat_has_ended(const struct history *history)
{
    return history->readers || history->recalled || history->closed || history->closed_by_sender;
}

/* Below STAT: those whose turn it is. A vacant role's page stays with one of the last holders. */
static inline unsigned turn_sure(const struct world *world)
{
    return world->history.sure_covers | (BIT(world->holder) & ~BIT(NOBODY));
}

/* The same, and those whose shard may not know yet that their turn is over. */
static inline unsigned turn_possible(const struct world *world)
{
    return turn_sure(world) | world->history.covers | world->history.holders;
}

/* The first property that did not hold, or NULL. */
extern const char *oracle_breach;

static inline void require(bool holds, const char *otherwise)
{
    if (!holds && !oracle_breach) {
        oracle_breach = otherwise;
    }
}

#endif
