/* The handlers for both sides of a replacement: the superseded page, and the later page of the alert key. */
#ifndef WP_ROUTER_PAGE_REPLACEMENT_H
#define WP_ROUTER_PAGE_REPLACEMENT_H

#include "router/page/run.h"

wp_page_handler wp_page_on_superseded, wp_page_on_take_over, wp_page_on_taken_over, wp_page_on_readers,
    wp_page_on_owners, wp_page_on_add_readers, wp_page_on_reader_turn, wp_page_on_reader_offered;

#endif
