/* How a page stands for this user, and the words of its status. status.c fills these from the status that the
 * page's home has published or, without one, by the rules in homeless/. */
#ifndef WP_CORE_WORK_H
#define WP_CORE_WORK_H

#include <string.h>

#include "client/core/status/assignment.h"
#include "client/core/status/homeless/warnings.h"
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

/* What the page's home says. */
struct wp_home_view {
    bool is_set;
    bool needs_call;
    struct wp_page_summary summary; /* Without `part` and `unseen`, whose copies follow. */
    struct wp_page_part part;
    struct wp_page_text unseen; /* Its writer is NULL if there is none. */
};

struct wp_work {
    struct wp_home_view home;
    struct wp_assignment assignment;
    bool is_withdrawn;
    bool is_escalating; /* It is a STAT for which the cluster still looks for a taker. */
    bool ends_by_opening;
    bool is_finished;
    bool is_open; /* It belongs on this user's list. */
    bool is_forwarding;
    bool is_forwarded_stat; /* It was forwarded to this user, and rings until they answer. */
    bool follows_role;      /* Nobody has opened it, so it goes to its role's next holder by itself. */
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

/* Whether the cluster awaits this user's answer to a STAT that nobody has taken. */
static inline bool wp_work_is_ringing(const Wp__HomeMessage *page, const struct wp_work *work)
{
    return work->is_escalating && wp_stat_can_acknowledge(page) && !wp_stat_is_declined(page->stat);
}

#endif
