/* What only pages from below feature level 7 need, because they can be *homeless*: without a status at their
 * home. Delete this module, homeless_list.c, the calls to them and the branches for such pages in
 * forward.c, link.c, home.c and outcome.c once no such page can be stored or replayed. An int result is WP_OK
 * or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_HOMELESS_H
#define WP_ROUTER_PAGE_HOMELESS_H

#include "router/page/run.h"

wp_page_handler wp_page_on_forward, wp_page_on_link_opened;

/* Handles a step that needs a list, for a page that has none. A team's page can begin at its home before the
 * upgrade to feature level 5, and on a forwarder's shard after it. */
[[nodiscard]] int wp_page_forward_without_list(struct wp_page_run *run, const struct wp_step *step);

/* Records the follow-ups that the act opens or is. */
[[nodiscard]] int wp_page_follow_ups_note(struct wp_page_run *run, const struct wp_page_act *act);
/* Warns the sender of each follow-up that is due and unopened. */
[[nodiscard]] int wp_page_follow_ups_review(struct wp_page_run *run);

#endif
