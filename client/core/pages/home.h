/* Stores the status that a page's home publishes, and what this user does with a page that has no home
 * (docs/developer/pages.md, "Untracked pages"). */
#ifndef WP_CORE_HOME_H
#define WP_CORE_HOME_H

#include "client/core/state/core.h"

/* Takes a status that has arrived for the page. The caller saves the page. Returns false if the status is
 * malformed, is another page's, or is not newer. *ret_alerts says whether it has a new alert for this user.
 */
bool wp_home_status_merge(
    struct wp_core *core, int64_t key, Wp__HomeMessage *page, Wp__PageStatus *status, bool *ret_alerts);
/* The same for the stored page `key`, which is saved. */
void wp_home_status_take(struct wp_core *core, int64_t key, Wp__PageStatus *status);

/* This user finishes or hides the page, or confirms its withdrawal, on their own devices only. Saves it. */
[[nodiscard]] int wp_page_put_away(
    struct wp_core *core, struct wp_row *row, Wp__HomeMessage *page, bool is_done);
/* Takes the signed letter in which another device says so, or keeps it if its page has yet to arrive. */
void wp_page_statement_take(
    struct wp_core *core, const char *person, const Wp__Answer *answer, uint64_t time_ms);
/* Applies the notice that it has become. Returns whether the caller has to save the page. */
bool wp_page_statement_merge(struct wp_core *core, Wp__HomeMessage *page, const Wp__HomeNotice *statement);

#endif
