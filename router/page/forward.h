/* People to whom a reader has forwarded an integration's page. */
#ifndef WP_ROUTER_PAGE_FORWARD_H
#define WP_ROUTER_PAGE_FORWARD_H

#include "router/page/run.h"

wp_page_handler wp_page_on_forward;

/* Takes a WP_STEP_FORWARDED at the shard of the person whom it names. */
int wp_page_forward_handle(struct wp_page_run *run, const struct wp_page_event *event);

#endif
