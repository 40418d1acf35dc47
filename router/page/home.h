/* Starts a page, and reports steps to the page's home. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_HOME_H
#define WP_ROUTER_PAGE_HOME_H

#include "router/page/run.h"

/* Starts the deadline, if this is the home of a page that has not started. */
[[nodiscard]] int wp_page_start(struct wp_page_run *run, uint64_t accepted_ms);
/* Whether a report from another shard can be the first that the home hears of the page. */
bool wp_page_is_first_report(const struct wp_step *report);
/* Gives a step to the home, which may be this shard. */
[[nodiscard]] int wp_page_report(struct wp_page_run *run, struct wp_step step);
/* Gives a step to the home, and also records the step on this shard. */
[[nodiscard]] int wp_page_share(struct wp_page_run *run, struct wp_step step);
/* Shares a step, unless this shard has a step of that kind. */
[[nodiscard]] int wp_page_share_once(struct wp_page_run *run, struct wp_step step);
/* Shares what keeps a delivery from settling the page, now that `person` is a recipient. With `accepted_ms`,
 * the report can start the page at the home. */
[[nodiscard]] int wp_page_share_capability(struct wp_page_run *run, const char *person, uint64_t accepted_ms);
/* Handles a WP_STEP_OWNER that has a time. Every shard of the page waits for an awaited owner, and a page
 * that has been routed opens again. */
[[nodiscard]] int wp_page_owner_add(struct wp_page_run *run, struct wp_step owner);
/* Whether one of the person's devices has stored their copy, or a notice with a key part for that device. */
bool wp_page_has_text(const struct wp_page_run *run, const char *person);
/* Reports to the home if the person is an awaited owner who now has the text. That is only for a page from
 * below feature level 5. Later pages wait for the opening. */
[[nodiscard]] int wp_page_owner_review(struct wp_page_run *run, const char *person);
/* Registers this shard with the home, as one that has recipients. `accepted_ms` is as above. */
[[nodiscard]] int wp_page_join(struct wp_page_run *run, uint64_t accepted_ms);

wp_page_handler wp_page_on_step, wp_page_on_inherit;
/* Makes a decided page homeless, unless it keeps its status. It raises no event. */
[[nodiscard]] int wp_page_leave(struct wp_page_run *run, const char *person);
/* Tells the reader's shard that the reader has the page by this forward, or no longer has. */
[[nodiscard]] int wp_page_reader_register(
    struct wp_page_run *run, const char *reader, const char *forwarder, bool undone);

#endif
