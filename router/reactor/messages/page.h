/* The RPCs "page", "link" and "act", which a page's home answers for its people. For the reactor's thread. */
#ifndef WP_ROUTER_REACTOR_PAGE_H
#define WP_ROUTER_REACTOR_PAGE_H

#include "router/reactor/messages/ask.h"

[[nodiscard]] int wp_page_asked(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out);
[[nodiscard]] int wp_link_asked(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out);
[[nodiscard]] int wp_act_asked(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out);

#endif
