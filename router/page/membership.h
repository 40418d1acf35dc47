/* The handlers with which an open page follows the members of a team and the holder of a role. */
#ifndef WP_ROUTER_PAGE_MEMBERSHIP_H
#define WP_ROUTER_PAGE_MEMBERSHIP_H

#include "router/page/run.h"

wp_page_handler wp_page_on_team_changed, wp_page_on_holder_changed, wp_page_on_holder_review,
    wp_page_on_add_people, wp_page_on_remove_people;

#endif
