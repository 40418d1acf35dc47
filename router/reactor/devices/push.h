/* The service with which a shard's leader has gateways wake devices (docs/operator/push.md). */
#ifndef WP_ROUTER_REACTOR_PUSH_H
#define WP_ROUTER_REACTOR_PUSH_H

#include "router/reactor/messages/ask.h"

/* The gateway's Lease says that it sends wake-ups. */
void wp_push_offered(struct wp_reactor *reactor, const struct peer *peer);
void wp_frame_push_reply(struct wp_reactor *reactor, struct peer *peer, const ProtobufCMessage *message);
/* The method "push". */
[[nodiscard]] int wp_push_asked(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out);
/* False if no device of the mailbox is connected or has a subscription that works. */
bool wp_push_can_reach(const struct shard *shard, uint64_t mailbox);

#endif
