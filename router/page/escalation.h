/* The handlers for timers, lost time and eviction, which move a page down the chain. */
#ifndef WP_ROUTER_PAGE_ESCALATION_H
#define WP_ROUTER_PAGE_ESCALATION_H

#include "router/page/run.h"

wp_page_handler wp_page_on_time, wp_page_on_time_lost, wp_page_on_evict;

#endif
