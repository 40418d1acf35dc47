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
/* Sends a quiet event for each crossed text that the page's status has gained after the number `since`. */
void wp_home_crossings_tell(struct wp_core *core, int64_t key, const Wp__HomeMessage *page, uint32_t since);

/* Applies the notice that a statement has become (put_away.h). Returns whether the caller has to save the
 * page. */
bool wp_page_statement_merge(struct wp_core *core, Wp__HomeMessage *page, const Wp__HomeNotice *statement);

#endif
