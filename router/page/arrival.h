/* Decides at the home whether a page below STAT has arrived. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_ARRIVAL_H
#define WP_ROUTER_PAGE_ARRIVAL_H

#include "router/page/run.h"

/* Ends the routing if the deliveries and openings so far allow that. */
[[nodiscard]] int wp_page_arrival_review(struct wp_page_run *run);
/* Ends the routing of a page that goes to no further round. The page may still have to be opened. */
[[nodiscard]] int wp_page_routing_end(struct wp_page_run *run);
/* Warns the sender of an UNOPENED page, or ends the page, if either is due. */
[[nodiscard]] int wp_page_unopened_review(struct wp_page_run *run);
/* Ends a page that climbs, once it needs no further taker. */
[[nodiscard]] int wp_page_climb_review(struct wp_page_run *run);

#endif
