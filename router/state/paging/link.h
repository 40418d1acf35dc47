/* Links messages to pages (router/page/link.h). These are for apply. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_PAGING_LINK_H
#define WP_ROUTER_STATE_PAGING_LINK_H

#include "router/state/paging/paging.h"

/* Makes everybody who has the earlier page, or gets it later, a reader of the later one. It can be called on
 * any shard, and again. Of the heads, only ID, sender, address and lane count. */
int wp_link_report(
    struct wp_machine *machine, const struct wp_page_head *earlier, const struct wp_page_head *later);
/* Returns a bit for each of the page's links that has one of these IDs. */
uint64_t wp_link_bits(const struct wp_trace *trace, const ProtobufCBinaryData *ids, size_t count);

#endif
