/* Who is responsible for a page, in the terms of the released JSON members. It is read from the status that
 * the page's home has published or, without one, from the page's log of events. Nothing here uses the store.
 */
#ifndef WP_CORE_ASSIGNMENT_H
#define WP_CORE_ASSIGNMENT_H

#include "client/core/state/core.h"

#define WP_ASSIGNEES_MAX 64U

enum wp_assignee_state {
    WP_ASSIGNEE_NONE,
    WP_ASSIGNEE_ASKED, /* The page was forwarded to the person, came back, or was reopened. */
    WP_ASSIGNEE_TAKEN,
    WP_ASSIGNEE_DONE,
    WP_ASSIGNEE_DECLINED,
    WP_ASSIGNEE_RELIEVED, /* Somebody else has taken it over. */
    WP_ASSIGNEE_RETURNED, /* The person has not taken a forward in time, but still may. */
};

struct wp_assignee {
    const char *person;
    enum wp_assignee_state state;
    const char *forwarder;        /* Who awaits this person's Take, or NULL. */
    const Wp__HomeEvent *forward; /* With `forwarder`: the last forward to this person. */
    uint64_t taken_ms;            /* The time of the person's last Take in the log, or 0. */
    bool replaces_all;            /* The sender has asked this person instead of the others. */
    /* The sender has only added this person, such as the next nurse. They wait for the answer as the sender
     * does, so their Take and Done concern only their own part. */
    bool is_added;
    bool rings; /* A STAT that is forwarded to this person rings until they answer. */
};

/* Its names are borrowed from the page. */
struct wp_assignment {
    size_t count;
    struct wp_assignee people[WP_ASSIGNEES_MAX]; /* The first is this user. */
    uint64_t follow_up_clock;                    /* Of the last follow-up, or 0. */
    bool was_taken;                              /* By somebody who is not only added. */
    bool is_addressee_in_log;
    bool awaits_addressee; /* The sender has only added somebody, such as the next nurse. */
    bool is_ended;         /* By its sender. */
    bool is_hidden;        /* By this user. */
};

static inline bool wp_assignee_has_part(const struct wp_assignee *assignee)
{
    return assignee->state >= WP_ASSIGNEE_ASKED && assignee->state <= WP_ASSIGNEE_DONE;
}

/* Whether the message asks somebody to act (docs/developer/threads.md). */
bool wp_message_is_page(const Wp__HomeMessage *message);

enum wp_assignee_state wp_assignment_state(const struct wp_assignment *assignment, const char *person);
/* A person in this state who is not only added, or NULL. It prefers this user, and anybody who has not
 * forwarded the page. */
const char *wp_assignment_find_answerer(const struct wp_assignment *assignment, enum wp_assignee_state state);
/* The same or, failing that, somebody who is only added. */
const char *wp_assignment_find(const struct wp_assignment *assignment, enum wp_assignee_state state);
/* Whether somebody who is not only added is asked to take the page, has taken it, or has finished it. */
bool wp_assignment_has_answerer(const struct wp_assignment *assignment);
bool wp_assignment_is_added(const struct wp_assignment *assignment, const char *person);
/* Whether somebody to whom the person has forwarded the page has yet to answer. */
bool wp_assignment_is_forwarding(const struct wp_assignment *assignment, const char *person);
/* Whether the person has taken the page and has not been relieved. A follow-up may have reopened it since. */
bool wp_assignment_has_taker(const struct wp_assignment *assignment, const char *person);
/* Whether the page is a STAT that was forwarded to this user, and rings until they answer. */
bool wp_forwarded_stat_rings(const Wp__HomeMessage *page, const struct wp_assignment *assignment);
/* Whether this user has taken the page or is asked to, and has not finished. */
bool wp_assignment_is_own(const struct wp_assignment *assignment);

#endif
