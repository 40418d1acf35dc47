/* Gives the pages what they need to report that somebody has gone (router/page/presence.c). These are for
 * apply. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_PAGING_PRESENCE_H
#define WP_ROUTER_STATE_PAGING_PRESENCE_H

#include "router/state/paging/paging.h"

/* A status from another shard says this of the person's part. */
[[nodiscard]] int wp_presence_status_note(
    struct wp_machine *machine, const struct wp_page_head *head, const char *person, enum wp_page_work work);
/* The home has published the status. This does the same for the people of the home's own shard. */
[[nodiscard]] int wp_presence_parts_note(struct wp_machine *machine, struct wp_trace *trace);
/* Tells the pages of the people who were named to wp_presence_changed during the entry. */
[[nodiscard]] int wp_presence_changes_apply(struct wp_machine *machine);

#endif
