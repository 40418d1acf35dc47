/* The trial takes a group through every event that passes memory to or from the library: a start from a
 * snapshot and a log, an election with the library's own barrier, a command, a repeated append, a membership
 * change and a compaction.
 *
 * The trial's heap releases no block before the end, so a second free is counted and harms nothing. */
#include "cluster/raft/library_check.h"

#include <raft.h>
#include <stdckdint.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/try.h"
#include "cluster/raft/replica.h"

#define REPLICAS 2U
#define LEADER 1U
#define FOLLOWER 2U
#define ELECTION_MS 500U
#define HEARTBEAT_MS 100U
#define MESSAGES_MAX 256U /* This is for the whole trial, which sends about 30. */

struct block {
    struct block *next;
    void *data;
    size_t size;
    bool is_freed;
};

struct heap {
    struct block *blocks;
    bool has_invalid_free;
};

struct trial {
    struct wp_replica *replicas[REPLICAS + 1]; /* Indexed by Raft ID. */
    uint64_t now_ms;
    struct {
        uint64_t from, to;
        struct wp_bytes *bytes;
    } messages[MESSAGES_MAX];
    unsigned sent, delivered;
};

static void *heap_aligned_alloc(void *context, size_t alignment, size_t size)
{
    struct heap *heap = context;
    struct block *block = malloc(sizeof *block);
    void *data;
    if (!block || posix_memalign(&data, alignment, size) != 0) {
        free(block);
        return nullptr;
    }
    *block = (struct block){.next = heap->blocks, .data = data, .size = size};
    heap->blocks = block;
    return memset(data, 0, size);
}

static void *heap_malloc(void *context, size_t size)
{
    return heap_aligned_alloc(context, alignof(max_align_t), size);
}

static void *heap_calloc(void *context, size_t count, size_t size)
{
    size_t total;
    if (ckd_mul(&total, count, size)) {
        return nullptr;
    }
    return heap_malloc(context, total);
}

/* Returns the size of the block, or 0 if `data` is not allocated. */
static size_t block_retire(struct heap *heap, const void *data)
{
    for (struct block *block = heap->blocks; block; block = block->next) {
        if (block->data == data && !block->is_freed) {
            block->is_freed = true;
            return block->size;
        }
    }
    if (data) {
        heap->has_invalid_free = true;
    }
    return 0;
}

static void heap_free(void *context, void *data)
{
    (void)block_retire(context, data);
}

static void heap_aligned_free(void *context, [[maybe_unused]] size_t alignment, void *data)
{
    heap_free(context, data);
}

static void *heap_realloc(void *context, void *data, size_t size)
{
    void *moved = heap_malloc(context, size);
    if (moved && data) {
        size_t old_size = block_retire(context, data);
        memcpy(moved, data, old_size < size ? old_size : size);
    }
    return moved;
}

/* Releases every block. Returns whether any was still allocated. */
static bool heap_release(struct heap *heap)
{
    bool has_leak = false;
    while (heap->blocks) {
        struct block *block = heap->blocks;
        heap->blocks = block->next;
        has_leak |= !block->is_freed;
        free(block->data);
        free(block);
    }
    return has_leak;
}

/* Queues the messages of a replica's update, and reports its writes as synced. */
[[nodiscard]] static int update_handle(struct trial *trial, uint64_t id, struct wp_replica_update *update)
{
    for (;;) {
        for (uint32_t i = 0; i < update->message_count; i++) {
            const struct wp_replica_message *message = &update->messages[i];
            if (trial->sent == MESSAGES_MAX) {
                return WP_E_FULL;
            }
            if (message->to <= REPLICAS && message->bytes) {
                trial->messages[trial->sent].from = id;
                trial->messages[trial->sent].to = message->to;
                trial->messages[trial->sent++].bytes = wp_bytes_retain(message->bytes);
            }
        }
        if (update->write == 0) {
            return WP_OK;
        }
        WP_TRY(wp_replica_persisted(trial->replicas[id], trial->now_ms, update->write, update));
    }
}

[[nodiscard]] static int message_deliver(struct trial *trial, unsigned number)
{
    uint64_t to = trial->messages[number].to;
    const struct wp_bytes *bytes = trial->messages[number].bytes;
    struct wp_replica_update update;
    WP_TRY(wp_replica_receive(trial->replicas[to], trial->now_ms, trial->messages[number].from,
        wp_slice(bytes->data, bytes->size), &update));
    return update_handle(trial, to, &update);
}

/* Handles an update of the leader and all that follows from it. The follower gets each message twice, because
 * entries that the library already has are freed by a different party. */
[[nodiscard]] static int group_settle(struct trial *trial, struct wp_replica_update *update)
{
    WP_TRY(update_handle(trial, LEADER, update));
    for (; trial->delivered < trial->sent; trial->delivered++) {
        WP_TRY(message_deliver(trial, trial->delivered));
        if (trial->messages[trial->delivered].to == FOLLOWER) {
            WP_TRY(message_deliver(trial, trial->delivered));
        }
    }
    return WP_OK;
}

[[nodiscard]] static int time_advance(struct trial *trial, unsigned duration_ms)
{
    struct wp_replica_update update;
    trial->now_ms += duration_ms;
    WP_TRY(wp_replica_tick(trial->replicas[LEADER], trial->now_ms, &update));
    return group_settle(trial, &update);
}

[[nodiscard]] static int replica_start(struct trial *trial, uint64_t id, const struct wp_replica_start *start)
{
    const struct wp_replica_config config = {
        .id = id, .election_ms = ELECTION_MS, .heartbeat_ms = HEARTBEAT_MS, .inflight_entries = 8};
    struct wp_replica_update update;
    WP_TRY(wp_replica_create(&config, &trial->replicas[id]));
    WP_TRY(wp_replica_start(trial->replicas[id], trial->now_ms, start, &update));
    return update_handle(trial, id, &update);
}

/* The entry above the snapshot is not known to be committed, so the library appends a barrier of its own. */
[[nodiscard]] static int group_start(
    struct trial *trial, const struct wp_membership *membership, struct wp_bytes *command)
{
    const struct wp_replica_start start = {.hard.term = 1,
        .snapshot_index = 1,
        .snapshot_term = 1,
        .membership = *membership,
        .membership_index = 1,
        .entries = &(struct wp_log_entry){.index = 2, .term = 1, .kind = WP_ENTRY_COMMAND, .data = command},
        .entry_count = 1};
    WP_TRY(replica_start(trial, LEADER, &start));
    WP_TRY(replica_start(trial, FOLLOWER, &start));
    WP_TRY(time_advance(trial, 2 * ELECTION_MS));
    return time_advance(trial, HEARTBEAT_MS);
}

/* Takes `*command` once it is proposed. */
[[nodiscard]] static int trial_run(struct trial *trial, struct wp_bytes **command)
{
    struct wp_membership membership = {
        .count = REPLICAS, .members = {{LEADER, WP_MEMBER_VOTER}, {FOLLOWER, WP_MEMBER_VOTER}}};
    WP_TRY(group_start(trial, &membership, *command));

    struct wp_replica *leader = trial->replicas[LEADER];
    struct wp_replica_update update;
    uint64_t index;
    WP_TRY(wp_replica_propose(leader, trial->now_ms, command, &index, &update));
    WP_TRY(group_settle(trial, &update));

    membership.members[membership.count++] = (struct wp_member){REPLICAS + 1, WP_MEMBER_LEARNER};
    WP_TRY(wp_replica_propose_change(leader, trial->now_ms, &membership, &index, &update));
    WP_TRY(group_settle(trial, &update));
    WP_TRY(time_advance(trial, HEARTBEAT_MS));

    /* This fails unless the follower knows that the change is committed. */
    return wp_replica_compacted(trial->replicas[FOLLOWER], trial->now_ms, index, index, &update);
}

[[nodiscard]] static int trial_perform(void)
{
    struct wp_bytes *command = wp_bytes_copy("trial", sizeof "trial");
    if (!command) {
        return WP_E_NOMEM;
    }
    struct trial trial = {.now_ms = 1};
    int error = trial_run(&trial, &command);
    wp_bytes_release(&command);
    for (unsigned i = 0; i < trial.sent; i++) {
        wp_bytes_release(&trial.messages[i].bytes);
    }
    wp_replica_destroy(&trial.replicas[LEADER]);
    wp_replica_destroy(&trial.replicas[FOLLOWER]);
    return error;
}

enum wp_library_verdict wp_library_check(void)
{
    struct heap heap = {};
    struct raft_heap recording = {
        &heap, heap_malloc, heap_free, heap_calloc, heap_realloc, heap_aligned_alloc, heap_aligned_free};
    raft_heap_set(&recording);
    int error = trial_perform();
    raft_heap_set_default();
    bool has_leak = heap_release(&heap);
    if (heap.has_invalid_free) {
        return WP_LIBRARY_UNSAFE;
    }
    if (error) {
        return WP_LIBRARY_UNPROVEN;
    }
    return has_leak ? WP_LIBRARY_LEAKS : WP_LIBRARY_COMPATIBLE;
}
