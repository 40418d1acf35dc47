/* What a page's status means for one person: the headline, whether the page is on their list, and what they
 * can do. A device adds only what it alone knows, such as unread texts and its own unsent acts. */
#ifndef WP_PROTO_PAGE_SUMMARY_H
#define WP_PROTO_PAGE_SUMMARY_H

#include "proto/page/query.h"

enum wp_headline {
    WP_HEADLINE_WAITING,        /* For `about`, or with NULL for the page's address. */
    WP_HEADLINE_TAKEN,          /* By `about`. */
    WP_HEADLINE_ANSWERED,       /* By `about`. */
    WP_HEADLINE_DONE,           /* By `about`, if that is not NULL. */
    WP_HEADLINE_CLOSED,         /* The page has ended without an answer, or a last reply from `about`. */
    WP_HEADLINE_CORRECTION,     /* `about` has not seen the correction. */
    WP_HEADLINE_OVERDUE,        /* Nobody has the page in time. */
    WP_HEADLINE_DECLINED,       /* By `about`, and nobody else is asked. */
    WP_HEADLINE_GONE,           /* `about` has gone, and has left work. */
    WP_HEADLINE_NOT_TAKEN_OVER, /* By `about`. */
};

/* Its pointers are borrowed from the status. */
struct wp_page_summary {
    const struct wp_page_part *part; /* The person's own, their team's, or a reader's. Never NULL. */
    enum wp_headline headline;
    const char *about;
    uint64_t takers;      /* With WP_HEADLINE_TAKEN: a bit for the part of each taker, among them `about`. */
    const char *answerer; /* With WP_HEADLINE_OVERDUE: who has answered without taking the page, or NULL. */
    bool has_gone;        /* With WP_HEADLINE_WAITING: `about` has gone. That rings nobody. */
    const char *keeper;   /* Who stays responsible until `about` has taken a forward, or NULL. */
    /* The person's oldest text that is not seen yet, or one of their side that is late; or NULL. A late
     * one that is seen lacks an answer. */
    const struct wp_page_text *unseen;
    const char *unseen_by; /* With `unseen`: who has yet to open or answer it, or NULL. */
    enum wp_manner manner; /* How the person's next text starts. */
    bool chooses_manner;   /* The person has two equal ways to send it: as `manner`, or urgently. */
    bool is_open;          /* The page is on the person's list. */
    bool needs_person;     /* The next step is theirs. */
    bool is_finished;      /* The work is over, and so is the person's part. */
    bool is_settled;
    bool owes_reply;    /* The person has to answer, and the last word is an asker's. Only they know what it
                           asks. */
    bool is_pressed;    /* The person has to answer an Urgent text. */
    bool is_forwarding; /* The person waits for somebody to take their part. */
    bool can_take, can_decline, can_finish, can_thank, can_hide;
};

/* The caller knows that the person has the page. */
struct wp_page_summary wp_page_summary_get(const struct wp_page_status *status, const char *person);

#endif
