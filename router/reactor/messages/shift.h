/* The RPCs "end-session" and "extend", by which people manage their own shift devices. For the reactor's
 * thread. */
#ifndef WP_ROUTER_REACTOR_SHIFT_H
#define WP_ROUTER_REACTOR_SHIFT_H

#include "router/reactor/messages/ask.h"

[[nodiscard]] int wp_end_session_asked(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out);
[[nodiscard]] int wp_extend_asked(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out);

#endif
