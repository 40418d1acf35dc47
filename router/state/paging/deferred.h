/* Deferred pages, from feature level 4. An integration's routine page has no deadline and is not shown, so
 * nothing needs its trace while its copy simply waits for a usable device. Most never need one. Such a copy
 * is only marked in its mailbox row (wp_row.deferred_ms). Its page starts, dated at its acceptance, when
 * anything but a delivery happens to the copy or to its recipient's devices.
 *
 * These are for apply. An int result is WP_OK, WP_E_NOMEM, or an error of the store. */
#ifndef WP_ROUTER_STATE_PAGING_DEFERRED_H
#define WP_ROUTER_STATE_PAGING_DEFERRED_H

#include "router/state/paging/paging.h"

/* Starts the pages that wp_page_start_later has queued, and gives them the losses of their copies. */
int wp_deferred_start_queued(struct wp_machine *machine);
/* Starts the person's deferred pages at once. It precedes the start of a later routine page to them, because
 * pages are rerouted in the order in which they started. */
int wp_deferred_start_earlier(struct wp_machine *machine, const char *person);
/* Precedes the entry's reviews: starts the deferred copies of each team's page that would otherwise report
 * that nobody can take it. */
int wp_deferred_start_members(struct wp_machine *machine);

#endif
