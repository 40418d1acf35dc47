/* Reads whether a page needs a call because the cluster has said that somebody has not opened it, has not
 * opened a follow-up, or has not taken a forward. Nothing here changes a message or uses the store;
 * pages/warnings.h does that.
 *
 * The cluster never takes a warning back, and its notice can overtake or follow the evidence against it. So
 * both are stored, and a warning is compared with the evidence whenever the page is shown. */
#ifndef WP_CORE_WARNING_STATUS_H
#define WP_CORE_WARNING_STATUS_H

#include "client/core/status/assignment.h"

enum wp_warning_kind {
    WP_WARNING_NONE,
    WP_WARNING_PAGE,      /* Nobody has opened this user's page. */
    WP_WARNING_FOLLOW_UP, /* Nobody who is responsible has opened this user's follow-up. */
    WP_WARNING_FORWARD,   /* The page has gone back to its forwarder. */
    WP_WARNING_ADDED,     /* Nobody has taken a page to which its sender has added this user. */
    WP_WARNING_DECLINED,  /* Everybody who has opened this user's page has said Can't, and others have it. */
};

/* Its names are borrowed from the page. */
struct wp_warning {
    enum wp_warning_kind kind;
    const char *awaited; /* The address that should have answered. */
    const char *callee;  /* The person to call, or NULL for the page's address. */
    uint64_t time_ms;
    int64_t follow_up; /* Its key. */
};

/* Who holds the page's role, as far as the page shows, or NULL. */
const char *wp_page_holder(const Wp__HomeMessage *page);
/* The most pressing warning that holds for a page which is not finished. */
struct wp_warning wp_warning_get(
    const struct wp_row *row, const Wp__HomeMessage *page, const struct wp_assignment *assignment);
/* The note for the page's status. */
json_t *wp_warning_note(struct wp_core *core, const Wp__HomeMessage *page, const struct wp_warning *warning);
/* Adds `unopened` or `returned` to the page's JSON, if a deadline has passed. */
void wp_warning_json_add(struct wp_core *core, const struct wp_warning *warning, json_t *out);

#endif
