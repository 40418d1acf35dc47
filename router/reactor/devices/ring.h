/* The service with which a shard's leader offers rings to bridges (router/state/ring/README.md). */
#ifndef WP_ROUTER_REACTOR_RING_H
#define WP_ROUTER_REACTOR_RING_H

#include "proto/ring.h"
#include "router/reactor/messages/ask.h"

#define WP_RING_BRIDGES_MAX 16U

/* The method "ring". */
[[nodiscard]] int wp_ring_asked(struct shard *shard, const struct asker *asker,
    const ProtobufCMessage *question, struct ask_wait *wait, bool *waits, struct wp_buffer *out);

/* Why no bridge can serve the target, as a cause; NULL if one can, or if a new leader cannot know yet. */
const char *wp_ring_obstacle(const struct shard *shard, const Wp__RecordRing *ring);
/* How many targets no bridge can serve; 0 unless the shard is led here. It is up to a second old. */
uint32_t wp_ring_unserved_count(const struct shard *shard);
/* The numbers from which the bridges call, each once. They are borrowed until the next frame. */
size_t wp_ring_callers(const struct shard *shard, char *ret_numbers[WP_RING_BRIDGES_MAX]);

#endif
