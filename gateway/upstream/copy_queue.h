/* The copies of a connection's team messages that have not been answered yet (docs/developer/device.md,
 * "Messages from integrations"). A message is held and encrypted once, with its members grouped by shard, so
 * that each shard can take copies at its own pace. No I/O; one thread. */
#ifndef WP_GATEWAY_COPY_QUEUE_H
#define WP_GATEWAY_COPY_QUEUE_H

#include <stdint.h>

#include "gateway/upstream/sealing.h"
#include "gateway/upstream/submits.h"

/* What may still be done in this turn of the loop. A key agreement takes about 100 microseconds, and a key
 * part less than one. A take can overdraw it. */
struct wp_sealing_work {
    int32_t agreements;
    int32_t parts;
};

static inline bool wp_sealing_work_left(struct wp_sealing_work work)
{
    return work.agreements > 0 && work.parts > 0;
}

struct wp_queued_message;

/* All zero when empty. */
struct wp_copy_queue {
    struct wp_queued_message *first;
    uint32_t last_batch;
    struct wp_buffer envelope, members; /* Of the batch that was taken last. */
};

struct wp_copy_members {
    char *const *names;
    const uint32_t *shards; /* Of each name, from 1 to shard_count. */
    uint32_t count;
    uint32_t shard_count;
    bool for_people; /* SubmitReply.for_people. */
    uint64_t epoch;  /* Team.epoch. */
};

struct wp_copy_turn {
    struct wp_sealing *sealing;
    uint64_t cluster_ms;
    struct wp_sealing_work *work;
    Wp__Lane lowest; /* Messages of lower lanes stay. */
};

/* It is valid until the next call on the queue. */
struct wp_taken_copies {
    struct wp_submit_batch batch; /* To be settled. */
    int error;                    /* The batch cannot be submitted, and this is its answer. */
};

void wp_copy_queue_fini(struct wp_copy_queue *queue);

/* Queues a copy of the packed team message for each member; nothing is borrowed. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_copy_queue_add(struct wp_copy_queue *queue, uint64_t publish, struct wp_slice envelope,
    const struct wp_copy_members *members, uint64_t now_ms);

/* The highest lane of any message; routine if there is none. */
Wp__Lane wp_copy_queue_lane(const struct wp_copy_queue *queue);

/* Takes the next copies for `shard`: the highest lane first, then in the order of queueing. Returns false if
 * there are none now. If the turn's work is used up then, there may be some in the next turn. */
bool wp_copy_queue_take(struct wp_copy_queue *queue, uint32_t shard, const struct wp_copy_turn *turn,
    struct wp_taken_copies *ret_taken);

/* The batch has this reply, which names stale members. Queues them again, with all members of the shard's
 * later batches. The batch is still to be settled. */
void wp_copy_queue_stale(
    struct wp_copy_queue *queue, uint32_t shard, uint32_t batch, const Wp__SubmitReply *reply);

/* The batch has been answered. Returns for how many members that is final. */
uint32_t wp_copy_queue_settle(struct wp_copy_queue *queue, uint32_t shard, uint64_t publish, uint32_t batch);

/* Discards the copies for `shard` that are not taken yet of one message, which is `publish` or was queued at
 * or before `before_ms`. Returns their number, or 0 if there are none. */
uint32_t wp_copy_queue_abandon(
    struct wp_copy_queue *queue, uint32_t shard, uint64_t publish, uint64_t before_ms, uint64_t *ret_publish);

#endif
