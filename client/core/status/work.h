/* How a page stands for this user, and the words of its status. home_status.c fills these from the status. */
#ifndef WP_CORE_WORK_H
#define WP_CORE_WORK_H

#include <string.h>

#include "client/core/status/stat_status.h"
#include "client/core/status/thread_status.h"
#include "proto/page/summary.h"

enum wp_status_code {
    WP_CODE_NONE,
    WP_CODE_SENDING,
    WP_CODE_SENT,
    WP_CODE_DELIVERED,
    WP_CODE_READ,
    WP_CODE_UNDELIVERED,
    WP_CODE_WAITING,
    WP_CODE_UNANSWERED,
    WP_CODE_TAKEN,
    WP_CODE_DONE,
    WP_CODE_CLOSED,
    WP_CODE_CORRECTED,
    WP_CODE_WITHDRAWN,
};

struct wp_caption {
    enum wp_status_code code;
    const char *address; /* Whom it is about, or NULL. */
};

enum wp_warning_kind {
    WP_WARNING_NONE,
    WP_WARNING_PAGE,      /* Nobody has the page in time. */
    WP_WARNING_FOLLOW_UP, /* An Urgent text is not opened or answered in time. */
    WP_WARNING_FORWARD,   /* The page has gone back to its forwarder. */
};

/* The members `unopened` and `returned`. */
struct wp_warning {
    enum wp_warning_kind kind;
    const char *awaited; /* The address that should have answered. */
    uint64_t time_ms;
};

/* What the page's status says. Its names are borrowed from the page. */
struct wp_home_view {
    bool needs_call;
    bool has_answer;
    bool is_take_optional;
    const char *address;
    const char *holder;             /* Who has the page for its role, or NULL. */
    const char *taker;              /* An answerer who has taken it and not finished, or NULL. */
    const char *former_taker;       /* That person or else one who has finished, if it is not this user. */
    struct wp_page_summary summary; /* Without `part` and `unseen`, whose copies follow. */
    struct wp_page_part part;
    struct wp_page_text unseen; /* Its writer is NULL if there is none. */
};

struct wp_work {
    struct wp_home_view home;
    bool was_taken;
    bool is_own; /* This user has taken the page or was forwarded it, and has not finished. */
    bool is_withdrawn;
    bool is_shut_out;   /* This user has left the page's group, and with it the page. */
    bool is_escalating; /* It is a STAT for which the cluster still looks for a taker. */
    bool is_finished;
    bool is_open; /* It belongs on this user's list. */
    bool is_forwarding;
    bool is_forwarded_stat; /* It was forwarded to this user, and rings until they answer. */
    bool follows_role;      /* It goes to its role's next holder by itself. */
    struct wp_warning warning;
    bool can_take, can_decline, can_forward, can_finish, can_hide;
    uint64_t version;
};

static inline const Wp__HomeStat *wp_stat_of(const Wp__HomeMessage *message)
{
    static const Wp__HomeStat empty = WP__HOME_STAT__INIT;
    if (!message->stat) {
        return &empty;
    }
    return message->stat;
}

/* Whether this device can show the page's own text. */
static inline bool wp_page_has_text(const struct wp_row *row, const Wp__HomeMessage *page)
{
    return !row->is_damaged && !page->lost && row->state < WP__HOME_STATE__HOME_UNREADABLE &&
           strcmp(page->from, WP_SERVICE_NAME) != 0;
}

/* Whether an untouched page has probably gone to its role's next holder. It stays open until this user hides
 * it, because the cluster leaves it here while the role is vacant. */
static inline bool wp_page_has_moved_on(const Wp__HomeMessage *page)
{
    return page->has_moved_on && !page->status && page->n_acts == 0;
}

/* Whether the cluster awaits this user's answer to a STAT that nobody has taken. */
static inline bool wp_work_is_ringing(const Wp__HomeMessage *page, const struct wp_work *work)
{
    return work->is_escalating && wp_stat_can_acknowledge(page) && !wp_stat_is_declined(page->stat);
}

#endif
