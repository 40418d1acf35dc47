/* Admission by disk and memory. A voter that has not reported counts as having space.
 *
 * Invariant: while a shard stays full, each reserve admits at most RESERVE_BYTES. */
#include "router/reactor/replicas/space.h"

#include "base/error.h"
#include "router/reactor/replicas/report_table.h"

#define RESERVE_BYTES (8u << 20)
#define AROUND_BYTES 1024u /* The trace, receipt and ID of a message. */
#define PAGE_BYTES 4096U   /* A text that is encrypted for several devices. */
#define SETTLE_MS 5000U    /* A new leader may take so long to learn the time. */

bool wp_shard_space(const struct shard *shard)
{
    const struct wp_reactor *reactor = shard->reactor;
    const struct wp_membership *membership = wp_replica_membership(wp_group_replica(shard->group));
    uint32_t with_room = 0;
    for (uint32_t i = 0; i < membership->count; i++) {
        const struct wp_member *member = &membership->members[i];
        if (member->role != WP_MEMBER_VOTER) {
            continue;
        }
        bool full = reactor->full;
        bool memory_full = reactor->memory_full;
        if (member->id != shard->replica) {
            const struct node_report *report = wp_report_of(reactor, wp_raft_id_node(member->id));
            full = report && report->full;
            memory_full = report && report->memory_full;
        }
        if (memory_full) {
            return false;
        }
        with_room += !full;
    }
    return with_room > wp_membership_voter_count(membership) / 2;
}

bool wp_shard_full(const struct shard *shard)
{
    return shard->reactor->full || !wp_shard_space(shard);
}

bool wp_shard_space_short(const struct shard *shard)
{
    const struct wp_membership *membership = wp_replica_membership(wp_group_replica(shard->group));
    for (uint32_t i = 0; i < membership->count; i++) {
        const struct node_report *report =
            wp_report_of(shard->reactor, wp_raft_id_node(membership->members[i].id));
        if (membership->members[i].id != shard->replica && report && report->space_short) {
            return true;
        }
    }
    return shard->reactor->space_short;
}

/* As in a mailbox, one message may take a quarter of what remains, so photos leave room for text. */
static bool reserve_has_room(const struct shard *shard, enum wp_reserve reserve, uint64_t bytes)
{
    return shard->reserve_used[reserve] + 4 * bytes <= RESERVE_BYTES;
}

bool wp_shard_space_take(struct shard *shard, enum wp_reserve reserve, bool stat, uint64_t bytes)
{
    uint32_t *used = &shard->reserve_used[reserve];
    if (!wp_shard_full(shard)) {
        *used = 0;
        return true;
    }
    bytes += AROUND_BYTES;
    if (!stat || !reserve_has_room(shard, reserve, bytes)) {
        return false;
    }
    *used += (uint32_t)bytes;
    return true;
}

struct wp_refused_lanes wp_shard_refused_lanes(const struct shard *shard)
{
    const struct wp_reactor *reactor = shard->reactor;
    struct wp_refused_lanes lanes = {0};
    if (wp_shard_full(shard)) {
        bool takes_stat = reserve_has_room(shard, WP_RESERVE_SUBMITS, PAGE_BYTES) &&
                          reserve_has_room(shard, WP_RESERVE_TRANSFERS, PAGE_BYTES);
        lanes.by[WP_REFUSED_SPACE] = WP_LANE_COUNT - takes_stat;
    }
    if (reactor->stalled_ms > 0) {
        lanes.by[WP_REFUSED_STALL] = WP_LANE_COUNT;
    }
    if (wp_shard_serves(shard) == WP_OK) {
        wp_machine_lanes_refused(
            shard->machine, reactor->leader_ms, &lanes.by[WP_REFUSED_WINDOW], &lanes.by[WP_REFUSED_OUTBOX]);
    } else if (!reactor->stopping && reactor->mono_ms >= shard->leading_ms + SETTLE_MS) {
        lanes.by[WP_REFUSED_TIME] = WP_LANE_COUNT;
    }
    return lanes;
}
