#include "tests/sim/throttle.h"

#include <xxhash.h>

#include "gateway/upstream/submits_internal.h"
#include "storage/store.h"
#include "tests/sim/cluster.h"
#include "tests/sim/faults.h"
#include "tests/sim/world.h"

#define SPELL_US 900000u       /* A store's lag changes so often. */
#define PUMP_US 200000u        /* Within it, every gateway looks at every shard. */
#define LAPSE_US_MAX 10000000u /* The last report of a router counts for some seconds. */
#define RATE_DIVISOR 256u

static struct {
    uint64_t seed;
    bool on;
    uint64_t in_force_us; /* When a gateway last had a rate in force. */
} throttle;

void sim_throttle_begin(uint64_t seed)
{
    throttle.seed = seed;
    throttle.on = seed % 4 == 2;
    throttle.in_force_us = 0;
}

static uint64_t draw(uint64_t when, uint64_t bound)
{
    const uint64_t words[] = {when, sim_current()->index};
    return XXH3_64bits_withSeed(words, sizeof words, throttle.seed) % bound;
}

uint32_t __real_wp_store_lag(struct wp_store *store);
uint32_t __wrap_wp_store_lag(struct wp_store *store);
uint32_t __wrap_wp_store_lag(struct wp_store *store)
{
    static const uint32_t lags[] = {0, 0, 0, 0, 0, 20, 70, WP_THROTTLE_LAG_MAX};
    if (sim_cluster.has_real_phones) { /* The simulated store's cache is so small that it always lags. */
        return 0;
    }
    return throttle.on && sim_faults_active()
               ? lags[draw(sim_now_us() / SPELL_US, sizeof lags / sizeof *lags)]
               : __real_wp_store_lag(store);
}

struct wp_throttle_rates __real_wp_throttle_rates(uint32_t storage_lag, uint32_t team_lag, uint32_t shares);
struct wp_throttle_rates __wrap_wp_throttle_rates(uint32_t storage_lag, uint32_t team_lag, uint32_t shares);
struct wp_throttle_rates __wrap_wp_throttle_rates(uint32_t storage_lag, uint32_t team_lag, uint32_t shares)
{
    struct wp_throttle_rates rates =
        __real_wp_throttle_rates(storage_lag, storage_lag > team_lag ? storage_lag : team_lag, shares);
    rates.routine_bytes_per_s /= RATE_DIVISOR;
    rates.urgent_bytes_per_s /= RATE_DIVISOR;
    return rates;
}

void __real_wp_submits_throttle(struct wp_submits *submits, const Wp__Throttle *frame, uint64_t now_ms);
void __wrap_wp_submits_throttle(struct wp_submits *submits, const Wp__Throttle *frame, uint64_t now_ms);
void __wrap_wp_submits_throttle(struct wp_submits *submits, const Wp__Throttle *frame, uint64_t now_ms)
{
    bool lost = throttle.on && draw(sim_now_us() + frame->shard, 3) == 0;
    sim_trace("shard %u limits routine to %llu bytes/s%s", frame->shard,
        (unsigned long long)frame->routine_bytes_per_s, lost ? ", which is lost" : "");
    if (!lost) {
        __real_wp_submits_throttle(submits, frame, now_ms);
    }
}

bool __real_wp_submits_next(struct wp_submits *submits, uint32_t number, Wp__Lane lowest, uint64_t turn,
    uint64_t now_ms, Wp__Submit *ret_submit, Wp__Lane *ret_lane);
bool __wrap_wp_submits_next(struct wp_submits *submits, uint32_t number, Wp__Lane lowest, uint64_t turn,
    uint64_t now_ms, Wp__Submit *ret_submit, Wp__Lane *ret_lane);
bool __wrap_wp_submits_next(struct wp_submits *submits, uint32_t number, Wp__Lane lowest, uint64_t turn,
    uint64_t now_ms, Wp__Submit *ret_submit, Wp__Lane *ret_lane)
{
    bool found = __real_wp_submits_next(submits, number, lowest, turn, now_ms, ret_submit, ret_lane);
    const struct shard *shard = wp_submits_shard(submits, number);
    if (!found && lowest == WP__LANE__ROUTINE && now_ms >= shard->retry_ms &&
        shard->ready[WP__LANE__STAT].first) {
        sim_breach("I20", "a STAT message for shard %u waits although the link has room", number);
    }
    if (wp_pacer_rate(&shard->bytes[WP__LANE__ROUTINE], now_ms) > 0) {
        throttle.in_force_us = sim_now_us();
    }
    return found;
}

void sim_throttle_check(void)
{
    uint64_t end_us = sim_now_us() + LAPSE_US_MAX;
    while (sim_now_us() < throttle.in_force_us + PUMP_US && sim_run_until(sim_now_us() + PUMP_US)) {
        if (sim_now_us() > end_us) {
            sim_breach("I20", "a gateway is still throttled long after the last lag");
            return;
        }
    }
}
