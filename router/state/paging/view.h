/* The shard's state as a page sees it (router/page/world.h). It belongs to the state machine's thread. */
#ifndef WP_ROUTER_STATE_PAGING_VIEW_H
#define WP_ROUTER_STATE_PAGING_VIEW_H

#include "router/state/paging/paging.h"

struct wp_paging_view {
    struct wp_machine *machine;
    const struct wp_trace *trace; /* Whose page is asking. */
    char **members;               /* Of the team that was looked up last. The owner of the view frees them. */
};

/* The result borrows `view`. */
struct wp_page_world wp_paging_world(struct wp_paging_view *view);
/* As wp_page_user.has_older_device. */
bool wp_paging_has_older_device(const struct wp_machine *machine, const struct wp_mailbox *mailbox);

#endif
