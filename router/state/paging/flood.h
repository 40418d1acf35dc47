/* Floods of pages that reach nobody. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_PAGING_FLOOD_H
#define WP_ROUTER_STATE_PAGING_FLOOD_H

#include "router/state/paging/paging.h"

/* Whether this shard is to count the sender's next page, instead of passing it on. `is_backlog`: the page
 * had been queued, and has become undeliverable. */
bool wp_flood_is_on(const struct wp_machine *machine, const char *sender, bool is_backlog);
/* Whether a count awaits its notice by `now_ms`. */
bool wp_flood_due(const struct wp_machine *machine, uint64_t now_ms);

/* The following are for apply. */

/* One of the sender's pages is passed on singly. */
[[nodiscard]] int wp_flood_pass(struct wp_machine *machine, const char *sender, bool is_backlog);
/* Takes one count that is due, for the caller to report. *ret_count is 0 if there is none. The sender's name
 * is interned. */
[[nodiscard]] int wp_flood_take(struct wp_machine *machine, const char **ret_sender, uint32_t *ret_count);

#endif
