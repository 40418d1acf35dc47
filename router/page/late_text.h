/* Releases a system's text to the people who were notified before their shard had it. */
#ifndef WP_ROUTER_PAGE_LATE_TEXT_H
#define WP_ROUTER_PAGE_LATE_TEXT_H

#include "router/page/run.h"

/* A notice has been queued for the person. Asks the home for the text, if this shard has none. Returns WP_OK
 * or WP_E_NOMEM. */
[[nodiscard]] int wp_page_text_fetch(struct wp_page_run *run, const char *person);

/* The first handles a WP_STEP_TEXT_MISSING at the home. */
wp_page_handler wp_page_on_text_missing, wp_page_on_text_arrived, wp_page_on_text_turn,
    wp_page_on_text_offered;

#endif
