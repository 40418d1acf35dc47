/* The pages with a link key that this gateway has submitted in the last seconds. The sender's shard learns of
 * a page only after its PUBACK, and a laboratory that empties its queue sends the next report sooner than
 * that. No I/O and no clock; one thread. */
#ifndef WP_GATEWAY_RELAY_RECENT_LINKS_H
#define WP_GATEWAY_RELAY_RECENT_LINKS_H

#include "proto/schema.h"

struct wp_recent_links;

/* The header must have a link key and its final address. Allocates *links, which is released with free. Out
 * of memory, the page is not remembered. */
void wp_recent_links_add(struct wp_recent_links **links, const Wp__Header *header, uint64_t now_ms);

/* Returns the address of the next page that answers the link key of `ask`, newest first, or NULL. *cursor is
 * initially 0. `links` may be NULL. The address is borrowed until a page is added. */
const char *wp_recent_links_next(
    const struct wp_recent_links *links, const Wp__PreviousAsk *ask, uint64_t now_ms, uint32_t *cursor);

#endif
