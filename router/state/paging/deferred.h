/* Starts the pages of copies that were only marked in a mailbox row (wp_row.deferred_ms), from feature level
 * 4. Only apply may call these functions. An int result is WP_OK, WP_E_NOMEM, or an error of the store. */
#ifndef WP_ROUTER_STATE_PAGING_DEFERRED_H
#define WP_ROUTER_STATE_PAGING_DEFERRED_H

#include "router/state/paging/paging.h"

/* Starts the pages that wp_page_start_later has queued, and gives them the losses of their copies. */
[[nodiscard]] int wp_deferred_start_queued(struct wp_machine *machine);
/* Starts the person's deferred pages at once. Call this before a later routine page to the person starts,
 * because pages are rerouted in the order in which they started. */
[[nodiscard]] int wp_deferred_start_earlier(struct wp_machine *machine, const char *person);
/* Starts the deferred copies of each team's page that would otherwise be reported as vacant. Call this before
 * the entry's reviews. */
[[nodiscard]] int wp_deferred_start_members(struct wp_machine *machine);

#endif
