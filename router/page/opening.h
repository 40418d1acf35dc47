/* Reports to the home that a person has opened a page. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_OPENING_H
#define WP_ROUTER_PAGE_OPENING_H

#include "router/page/run.h"

wp_page_handler wp_page_on_opened;
/* The person, who is a party on this shard, has had the text before their eyes. */
[[nodiscard]] int wp_page_opening_report(struct wp_page_run *run, const char *person);
/* Counts a delivery to the person as the opening, because no report will come. */
[[nodiscard]] int wp_page_opening_assume(struct wp_page_run *run, const char *person);

#endif
