/* Brings a role's message to a person. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_PAGE_HOLDER_H
#define WP_ROUTER_PAGE_HOLDER_H

#include "router/page/run.h"

/* At the home, passes the page to the role's holder, who may be NULL. `as_notice` is as in a call. */
[[nodiscard]] int wp_page_holder_send(struct wp_page_run *run, const Wp__RoleEntry *holder, bool as_notice);
/* Whether the page has ended, but its status still asks a new holder whom no review will serve. */
static inline bool wp_page_owes_holder(const struct wp_page *page)
{
    return page->head.rules->keeps_status && page->state == WP_PAGE_ROUTED && page->addressing->has_holder &&
           !page->head.from_system;
}

wp_page_handler wp_page_on_text_held, wp_page_on_holder_turn, wp_page_on_holder_served,
    wp_page_on_message_turn, wp_page_on_message_offered;

#endif
