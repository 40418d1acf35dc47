/* Tells the home of a decided page that somebody has gone, or is back. An int result is WP_OK or WP_E_NOMEM.
 */
#ifndef WP_ROUTER_PAGE_PRESENCE_H
#define WP_ROUTER_PAGE_PRESENCE_H

#include "router/page/run.h"

/* At the home: what the status says of the person's own part. */
enum wp_page_work wp_page_work_of(const struct wp_page *page, const char *person);
/* Whether a change of somebody's presence can concern the page on this shard. */
bool wp_page_minds_presence(const struct wp_page *page);
/* Raises WP_ON_PRESENCE for those who have gone, among the contacts from the index `first` on. */
[[nodiscard]] int wp_page_contacts_check(struct wp_page_run *run, uint32_t first);
/* Watches a holder for whose next device the page waits, even if the page is a system's. */
[[nodiscard]] int wp_page_holder_watch(struct wp_page_run *run, const char *holder);

/* It confirms the event if the home is told. */
wp_page_handler wp_page_on_presence;
/* At the home, for a WP_STEP_ACT that is WP_ACT_GONE or WP_ACT_BACK. */
wp_page_handler wp_page_on_presence_report;

#endif
