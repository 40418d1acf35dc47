/* The write throttle: a shard's leader turns lag into rates, and each gateway paces its submits by them.
 *
 * A lag is the size of a backlog on a scale from 0 to 100. A rate falls with the square of its lag, so the
 * backlog settles where the rate equals what the slowest part can do, and the leader needs no state. It is a
 * rate, not a count in flight, because a single submit in flight is enough to outrun a large team.
 *
 * Invariants:
 *   1. No rate applies to STAT.
 *   2. A rate lapses after WP_THROTTLE_VALID_MS unless it is repeated, so no lost frame leaves it in force.
 *   3. A pacer never waits longer than WP_THROTTLE_PAUSE_MS_MAX, whatever it was charged.
 *
 * Pure. */
#ifndef WP_NODE_THROTTLE_H
#define WP_NODE_THROTTLE_H

#include <stdint.h>

#define WP_THROTTLE_LAG_MAX 100u
#define WP_THROTTLE_REPEAT_MS 100u
#define WP_THROTTLE_VALID_MS 500u
#define WP_THROTTLE_PAUSE_MS_MAX 250u

/* For one gateway and one shard; 0 means no limit. */
struct wp_throttle_rates {
    uint64_t routine_bytes_per_s;
    uint64_t urgent_bytes_per_s;
    uint32_t team_submits_per_s;
};

struct wp_pacer {
    uint64_t rate; /* Units per second; 0 means no limit. */
    uint64_t until_ms;
    uint64_t due_ns;
};

/* The lag of a backlog: 0 up to `from`, and WP_THROTTLE_LAG_MAX from `to` on. */
uint32_t wp_throttle_lag(uint64_t amount, uint64_t from, uint64_t to);
/* `shares` is the number of pairs of a gateway and a shard that write to the same disks. */
struct wp_throttle_rates wp_throttle_rates(uint32_t storage_lag, uint32_t team_lag, uint32_t shares);

void wp_pacer_set(struct wp_pacer *pacer, uint64_t rate, uint64_t now_ms);
/* The rate that is in force, or 0. */
uint64_t wp_pacer_rate(const struct wp_pacer *pacer, uint64_t now_ms);
bool wp_pacer_open(const struct wp_pacer *pacer, uint64_t now_ms);
/* Accounts for `units` that were sent, which is allowed even if the pacer is closed. */
void wp_pacer_charge(struct wp_pacer *pacer, uint32_t units, uint64_t now_ms);

#endif
