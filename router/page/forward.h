/* Registers the people to whom a page is forwarded, and follows each forward until it is taken. An int result
 * is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_FORWARD_H
#define WP_ROUTER_PAGE_FORWARD_H

#include "router/page/run.h"

wp_page_handler wp_page_on_forward_turn;
/* The following handle a step of their name. */
wp_page_handler wp_page_on_forwarded, wp_page_on_forward_owed, wp_page_on_forward_ended,
    wp_page_on_forward_returned;

/* At the home, lists the reader, who has so many seconds to take the page. The list must have room. */
[[nodiscard]] int wp_page_forward_begin(
    struct wp_page_run *run, const char *reader, const char *forwarder, uint32_t seconds);
/* The reader, who is on this shard, cannot take the forwards that are owed. */
[[nodiscard]] int wp_page_forwards_decline(struct wp_page_run *run, const char *reader);
/* At the home, ends one forward that is due. */
[[nodiscard]] int wp_page_forwards_review(struct wp_page_run *run);
struct wp_step wp_forward_end_step(const char *reader, const char *forwarder, enum wp_forward_end reason);
/* At the home, adds a forward that is no act. `brought` has a bit for each link that has been passed on. */
[[nodiscard]] int wp_page_homeless_forward(
    struct wp_page_run *run, const char *reader, const char *forwarder, uint64_t brought);

#endif
