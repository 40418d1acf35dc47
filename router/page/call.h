/* The handlers that bring a round to a cover's shard and to the cover's people. */
#ifndef WP_ROUTER_PAGE_CALL_H
#define WP_ROUTER_PAGE_CALL_H

#include "router/page/run.h"

wp_page_handler wp_page_on_call_cover, wp_page_on_cover_called, wp_page_on_call_people, wp_page_on_cover_turn,
    wp_page_on_cover_offered;

#endif
