/* Registers the people to whom a reader has forwarded a page with an alert key. */
#ifndef WP_ROUTER_PAGE_FORWARD_H
#define WP_ROUTER_PAGE_FORWARD_H

#include "router/page/run.h"

wp_page_handler wp_page_on_forward;

/* Handles a WP_STEP_FORWARDED at the new reader's shard. Returns WP_OK or WP_E_NOMEM. */
int wp_page_forward_handle(struct wp_page_run *run, const struct wp_page_event *event);

#endif
