/* The states of a page and the transitions between them. A state is never stored, but follows from the page's
 * steps. A test compares the transitions with the table in docs/reference/page-states.md. */
#ifndef WP_ROUTER_PAGE_LIFECYCLE_H
#define WP_ROUTER_PAGE_LIFECYCLE_H

#include "router/page/step.h"

/* The open states come first. */
enum wp_page_state {
    WP_PAGE_WAITING,
    WP_PAGE_ESCALATING,
    WP_PAGE_ROUTING,  /* A page below STAT begins here, and ends as routed or returned. */
    WP_PAGE_UNOPENED, /* Nobody has opened it. Only a page that climbs goes to further rounds. */
    WP_PAGE_UNANSWERED,
    WP_PAGE_ROUTED,
    WP_PAGE_RETURNED,
    WP_PAGE_SETTLED,
    WP_PAGE_CLOSED,
    WP_PAGE_COVERED,
    WP_PAGE_ACKNOWLEDGED,
    WP_PAGE_RECALLED,
};

static inline bool wp_page_open(enum wp_page_state state)
{
    return state <= WP_PAGE_UNANSWERED;
}

static inline bool wp_page_overdue(enum wp_page_state state)
{
    return state == WP_PAGE_ESCALATING || state == WP_PAGE_UNANSWERED;
}

enum wp_page_trigger {
    WP_WHEN_DEADLINE,
    WP_WHEN_VACANCY,   /* Nobody in the current round can answer. */
    WP_WHEN_CHAIN_END, /* The last resort was called, or there is none. */
    WP_WHEN_EVICTION,  /* A full shard is about to drop the page. */
    WP_WHEN_DELIVERY,  /* A delivery counts as the answer. */
    WP_WHEN_COVER_ANSWER,
    WP_WHEN_RECIPIENT_ANSWER,
    WP_WHEN_CLOSE,
    WP_WHEN_RECALL, /* By a person, or with an alert key. */
    WP_WHEN_QUEUED, /* A page below STAT needs no further tracking. */
    WP_WHEN_STORED, /* A page below STAT waits only to be opened. */
    WP_WHEN_OWNER,  /* The page must also reach somebody who acknowledged a replaced page. */
    WP_WHEN_NOTHING
};

enum wp_page_action {
    WP_ACTION_ALARM = 1,       /* Notify the sender that the page is overdue, and raise the alarm. */
    WP_ACTION_NEXT_COVER = 2,  /* Begin the next round. */
    WP_ACTION_LAST_RESORT = 4, /* Begin the round of the last resort. */
    WP_ACTION_ANNOUNCE = 8,    /* Notify the sender and everybody whom the page has reached. */
};

struct wp_page_transition {
    unsigned from; /* A bit for each state. */
    enum wp_page_trigger trigger;
    enum wp_page_state to;
    unsigned actions;
};

/* The last row has no `from`. */
extern const struct wp_page_transition wp_page_transitions[];

/* Returns NULL if the trigger changes nothing in this state. */
const struct wp_page_transition *wp_page_transition_find(
    enum wp_page_state state, enum wp_page_trigger trigger);
/* The trigger that a step records, or WP_WHEN_NOTHING. */
enum wp_page_trigger wp_page_trigger_of(const struct wp_step *step);

#endif
