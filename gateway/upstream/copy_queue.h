/* The copies of a connection's team messages that have not been submitted yet. A message is held once, with
 * its members grouped by shard, so that each shard can take copies at its own pace. No I/O; one thread. */
#ifndef WP_GATEWAY_COPY_QUEUE_H
#define WP_GATEWAY_COPY_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/schema.h"

struct wp_queued_message;

/* All zero when empty. */
struct wp_copy_queue {
    struct wp_queued_message *first;
};

struct wp_copy_members {
    char *const *names;
    const uint32_t *shards; /* Of each name, from 1 to shard_count. */
    uint32_t count;
    uint32_t shard_count;
};

void wp_copy_queue_fini(struct wp_copy_queue *queue);

/* Queues a copy of the team message for each member; nothing is borrowed. Returns WP_OK or WP_E_NOMEM. */
int wp_copy_queue_add(struct wp_copy_queue *queue, uint64_t publish, const Wp__Envelope *envelope,
    const struct wp_copy_members *members, uint64_t now_ms);

/* Takes the next copy for `shard`: the highest lane first, then in the order of queueing. The envelope is
 * valid until the next call on the queue. Returns NULL if there is none. */
const Wp__Envelope *wp_copy_queue_take(struct wp_copy_queue *queue, uint32_t shard, uint64_t *ret_publish);

/* Discards one copy for `shard` that belongs to `publish` or was queued at or before `before_ms`. Returns its
 * publish, or 0 if there is none. */
uint64_t wp_copy_queue_abandon(
    struct wp_copy_queue *queue, uint32_t shard, uint64_t publish, uint64_t before_ms);

#endif
