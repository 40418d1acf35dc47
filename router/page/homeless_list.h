/* Who has a page, and what is due, by the list alone (rule sets 5 and 6). See homeless.h. */
#ifndef WP_ROUTER_PAGE_HOMELESS_LIST_H
#define WP_ROUTER_PAGE_HOMELESS_LIST_H

#include "router/page/state.h"

/* Applies a recorded step that wp_page_list_replay has applied. */
void wp_page_homeless_replay(struct wp_page *page, const struct wp_step *step);
/* Why the owed forward of a homeless page ends when it is due. */
enum wp_forward_end wp_page_homeless_forward_end(
    const struct wp_page *page, const struct wp_forward *forward);
/* When the home is to end the follow-up of the link with this number; UINT64_MAX: never. */
uint64_t wp_page_follow_up_due_ms(const struct wp_page *page, uint32_t number);

#endif
