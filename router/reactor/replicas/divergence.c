/* Replicas report at different indexes, and begin at different ones after a restart or a snapshot, so a hash
 * chain could not be compared. Each replica instead keeps a running sum of its entries' digests. The
 * difference between the sums at two indexes is the digest of the entries between them, wherever the sum
 * began.
 *
 * For example, a follower reports entries 101 to 140. The leader has applied 150, and compares sum[140] -
 * sum[100] with the report. A replica that has applied only 130 ignores the report: its own next one is
 * compared by the others. */
#include "router/reactor/replicas/divergence.h"

#include <inttypes.h>
#include <string.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/log.h"

/* Invariant: first <= reported <= last, and sums are known from `first` to `last`. All are 0 before the first
 * entry. */
struct digests {
    uint64_t first;
    uint64_t reported;
    uint64_t last;
    uint64_t sums[WP_DIVERGENCE_ENTRIES]; /* A ring, by index. */
};

const struct wp_reactor_service wp_divergence_service = {.shard_bytes = sizeof(struct digests)};

static struct digests *digests_of(const struct shard *shard)
{
    return shard->services[WP_SERVICE_divergence];
}

static uint64_t sum_at(const struct digests *digests, uint64_t index)
{
    WP_ASSERT(index >= digests->first && index <= digests->last);
    return digests->sums[index % WP_DIVERGENCE_ENTRIES];
}

void wp_divergence_record(struct shard *shard, uint32_t level, uint64_t index, uint64_t digest)
{
    struct digests *digests = digests_of(shard);
    if (level < WP_FEATURE_LEVEL_FLOOR || digest == 0) {
        return;
    }
    WP_ASSERT(index > digests->last);
    if (digests->last == 0) {
        digests->first = digests->reported = digests->last = index - 1;
    }
    uint64_t sum = sum_at(digests, digests->last);
    while (++digests->last < index) { /* Raft's own entries, and those without writes, add nothing. */
        digests->sums[digests->last % WP_DIVERGENCE_ENTRIES] = sum;
    }
    digests->sums[index % WP_DIVERGENCE_ENTRIES] = sum + XXH3_64bits_withSeed(&digest, sizeof digest, index);
    if (index - digests->first >= WP_DIVERGENCE_ENTRIES) {
        digests->first = index - WP_DIVERGENCE_ENTRIES + 1;
    }
    if (digests->reported < digests->first) {
        digests->reported = digests->first;
    }
}

void wp_divergence_reset(struct shard *shard)
{
    struct digests *digests = digests_of(shard);
    digests->first = digests->reported = digests->last = 0;
}

void wp_divergence_fill(const struct shard *shard, Wp__GroupState *state)
{
    const struct digests *digests = digests_of(shard);
    if (digests->reported < digests->last) {
        state->digest_after = digests->reported;
        state->digest_last = digests->last;
        state->digest = sum_at(digests, digests->last) - sum_at(digests, digests->reported);
    }
}

void wp_divergence_reported(struct wp_reactor *reactor)
{
    for (struct shard *shard = wp_group_next(reactor, NULL); shard; shard = wp_group_next(reactor, shard)) {
        digests_of(shard)->reported = digests_of(shard)->last;
    }
}

void wp_divergence_compare(
    struct wp_reactor *reactor, const char *node, const char *version, const Wp__GroupState *state)
{
    const struct shard *shard = wp_reactor_group_of(reactor, state->group);
    if (!shard || strcmp(version, WP_VERSION) != 0) {
        return;
    }
    const struct digests *digests = digests_of(shard);
    uint64_t after = state->digest_after;
    uint64_t last = state->digest_last;
    if (after >= last || after < digests->first || last > digests->last) {
        return;
    }
    wp_metric_add(WP_M_DIGESTS_COMPARED, 1);
    if (sum_at(digests, last) - sum_at(digests, after) != state->digest) {
        wp_metric_add(WP_M_DIGESTS_DIFFERED, 1);
        wp_log(WP_LOG_WARN, "replicas_differ", "shard=%u peer=%s first=%" PRIu64 " last=%" PRIu64,
            shard->number, node, after + 1, last);
    }
}
