/* Reads a page's status (docs/developer/pages.md), and adds this user's unsent acts. Nothing here decides
 * anything, changes a message or uses the store. */
#ifndef WP_CORE_HOME_STATUS_H
#define WP_CORE_HOME_STATUS_H

#include "client/core/status/work.h"
#include "proto/page/codec.h"

/* Whether the cluster no longer has the page. It keeps its last status, and Done and Hide are local. */
static inline bool wp_page_is_untracked(const Wp__HomeMessage *page)
{
    return page->is_untracked;
}

/* Whether this device sends acts for the page. */
bool wp_page_has_home(const Wp__HomeMessage *page);
/* Whether the user has done something with the page that its home has not confirmed. */
bool wp_page_has_unsent_act(const Wp__HomeMessage *page);
/* The queued act that carries the message `key`, or NULL. */
Wp__HomeAct *wp_page_act_of(const Wp__HomeMessage *page, int64_t key);
/* Whether the page's status has an alert for this user, even a dismissed one. */
bool wp_page_has_alert(const struct wp_core *core, const Wp__HomeMessage *page);
/* This user's side. */
enum wp_side wp_page_side(const struct wp_core *core, const Wp__HomeMessage *page);

/* Another asker, if the page's sender was relieved or has gone; or NULL. The result borrows from the page. */
const char *wp_page_next_asker(const struct wp_core *core, const Wp__HomeMessage *page);

/* The page's status as this device knows it. The result is in the buffer, and borrows from the page. */
const struct wp_page_status *wp_home_status_get(
    const struct wp_core *core, const Wp__HomeMessage *page, struct wp_page_status_buffer *ret_buffer);
/* Whether somebody other than the sender has the part by a person's act, and not only by the cluster's. */
bool wp_part_is_named(const struct wp_page_status *status, const struct wp_page_part *part);
/* The same, and the person is asked, has taken the page or has finished it. `part` may be NULL. */
bool wp_part_is_engaged(const struct wp_page_status *status, const struct wp_page_part *part);
/* wp_work_get, without the limits for a group's former member. `row` may be NULL if only `home`, `was_taken`,
 * `is_own` and `is_forwarded_stat` are needed. */
struct wp_work wp_home_work_get(
    const struct wp_core *core, const struct wp_row *row, const Wp__HomeMessage *page);
/* Whether this user's page was forwarded during this shift to somebody who has not opened it. */
bool wp_page_awaits_reader(const struct wp_core *core, const Wp__HomeMessage *page);
/* Whether the status says that the person has taken or finished the page, and no signed act confirms that. */
bool wp_home_claim_is_unproven(const struct wp_core *core, const Wp__HomeMessage *page, const char *person);

#endif
