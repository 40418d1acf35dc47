/* Stores the status that a page's home publishes, and lets a page go on without a home
 * (docs/developer/pages.md, "Pages without a home"). */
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

/* The cluster no longer has the page, which keeps its last status. The caller saves the page. */
void wp_page_untrack(struct wp_core *core, int64_t key, Wp__HomeMessage *page);

/* From now on the page has only its log of events, which begins with what the status said. Its queued acts
 * become letters (requests/act_fallback.h). With `tells_home`, the home is asked to publish no more. The
 * caller saves the page. */
void wp_home_leave(struct wp_core *core, int64_t key, Wp__HomeMessage *page, bool tells_home);
/* Whether the statement shows that one of the page's people has gone on without its home. */
bool wp_home_is_ended_by(const Wp__HomeMessage *page, const Wp__HomeNotice *statement);

#endif
