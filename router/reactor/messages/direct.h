/* The RPC "direct": passes and signalling for the direct path (docs/operator/direct.md). */
#ifndef WP_ROUTER_REACTOR_DIRECT_H
#define WP_ROUTER_REACTOR_DIRECT_H

#include "proto/direct.pb-c.h"
#include "router/reactor/messages/ask.h"

/* Appends a DirectPass to `out`. WP_E_DENIED: the policy is off, or the peer is not a usable device. */
[[nodiscard]] int wp_direct_asked(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out);

#endif
