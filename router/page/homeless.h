/* What only pages from below feature level 7 need, because they can be *homeless*: without a status at their
 * home. Delete this module, homeless_list.c and the calls to them once no such page can be stored or
 * replayed. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_HOMELESS_H
#define WP_ROUTER_PAGE_HOMELESS_H

#include "router/page/run.h"

wp_page_handler wp_page_on_forward, wp_page_on_forward_turn, wp_page_on_link_opened;

/* Makes a decided page homeless, unless it keeps its status. It raises no event. */
[[nodiscard]] int wp_page_leave(struct wp_page_run *run, const char *person);
/* Whether everybody who was asked has declined, by the list. */
bool wp_page_all_declined(const struct wp_page_run *run);

/* At the home, adds a forward that is no act. `brought` has a bit for each link that has been passed on. */
[[nodiscard]] int wp_page_homeless_forward(
    struct wp_page_run *run, const char *reader, const char *forwarder, uint64_t brought);
/* Handles a step that needs a list, for a page that has none. A team's page can begin at its home before the
 * upgrade to feature level 5, and on a forwarder's shard after it. */
[[nodiscard]] int wp_page_forward_without_list(struct wp_page_run *run, const struct wp_step *step);
/* Sends the receipts for a forward that was declined or is late. */
[[nodiscard]] int wp_page_homeless_return(struct wp_page_run *run, struct wp_step end);
/* The sender is being warned. So are the people to whom the sender has forwarded the page. */
[[nodiscard]] int wp_page_readers_warn(struct wp_page_run *run);

bool wp_page_homeless_link_wakes(const struct wp_page *page, const char *person);
/* The event has brought the link with this number, which is the sender's follow-up. */
[[nodiscard]] int wp_page_follow_up_begin(
    struct wp_page_run *run, const struct wp_page_event *event, uint32_t number);
/* Records the follow-ups that the act opens or is. */
[[nodiscard]] int wp_page_follow_ups_note(struct wp_page_run *run, const struct wp_page_act *act);
/* Warns the sender of each follow-up that is due and unopened. */
[[nodiscard]] int wp_page_follow_ups_review(struct wp_page_run *run);

#endif
