/* The handlers for a recipient's copy that is refused, accepted, delivered or lost. */
#ifndef WP_ROUTER_PAGE_DELIVERY_H
#define WP_ROUTER_PAGE_DELIVERY_H

#include "router/page/run.h"

wp_page_handler wp_page_on_rejected, wp_page_on_accepted, wp_page_on_resend_accepted, wp_page_on_delivered,
    wp_page_on_resend_delivered, wp_page_on_lost;

/* Counts a delivery of the text that came before the person's present turn. */
[[nodiscard]] int wp_page_delivery_recount(struct wp_page_run *run, const char *person, const char *device);

#endif
