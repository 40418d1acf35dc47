/* Links messages to pages (router/page/link.h). These are for apply. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_PAGING_LINK_H
#define WP_ROUTER_STATE_PAGING_LINK_H

#include "router/state/paging/paging.h"

#define WP_LINK_SENT_TO_MAX 80U

bool wp_page_ask_is_valid(const Wp__PageAsk *ask);
/* Returns NULL unless this shard is the page's home, and the person is one of the page's people. */
struct wp_trace *wp_page_find_at_home(struct wp_machine *machine, const Wp__PageAsk *ask, const char *person);
/* Gives the message its envelope, in the command's arena, unless `sealed` is NULL or has no key part.
 * `address` is the page's. It can also return WP_E_INVALID. */
[[nodiscard]] int wp_link_envelope_make(struct wp_machine *machine, const char *device, const char *address,
    const Wp__Sealed *sealed, Wp__RecordLink *message);
/* Makes everybody who has the earlier page, or gets it later, a reader of the later one. It can be called on
 * any shard, and again. Of the heads, only ID, sender, address and lane count. */
[[nodiscard]] int wp_link_report(
    struct wp_machine *machine, const struct wp_page_head *earlier, const struct wp_page_head *later);
/* Returns a bit for each of the page's links that has one of these IDs. */
uint64_t wp_link_bits(const struct wp_trace *trace, const ProtobufCBinaryData *ids, size_t count);

#endif
