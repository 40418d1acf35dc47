/* Proposes TIME_SET for a shard that has not applied the cluster's last correction of the time. At most one
 * is in flight.
 *
 * `cluster set-time` puts a numbered correction into the roster. A shard serves nobody until it has applied
 * that correction, and takes outbox items only from shards with the same number. TIME_SET rewrites the
 * shard's records (router/state/records/retime.c). Gateways then disconnect the devices, which learn the time
 * when they connect. */
#include "base/error.h"
#include "router/reactor/reactor_state.h"
#include "router/reactor/replicas/clock.h"
#include "router/reactor/shard.h"

static bool *in_flight_of(const struct shard *shard)
{
    return shard->services[WP_SERVICE_correction];
}

[[nodiscard]] static int correction_open(struct shard *shard)
{
    *in_flight_of(shard) = false;
    return WP_OK;
}

static void correction_answer(
    struct shard *shard, const struct waiter *waiter, const struct wp_result *result)
{
    (void)waiter;
    (void)result;
    *in_flight_of(shard) = false;
}

/* The command must be alone in its entry. If it is not, the shard refuses it, and it is proposed again. */
static void correction_propose(struct shard *shard)
{
    bool *in_flight = in_flight_of(shard);
    if (*in_flight || !wp_shard_awaits_correction(shard) || !wp_group_leading(shard->group)) {
        return;
    }
    if (shard->log->open_waiters.count > 0 && wp_shard_seal(shard)) {
        return;
    }
    const struct waiter waiter = {correction_answer, .stat = true};
    *in_flight =
        wp_shard_command(shard, WP_COMMAND_TIME_SET, &shard->reactor->correction.base, &waiter) == WP_OK;
    if (*in_flight) {
        (void)wp_shard_seal(shard);
    }
}

const struct wp_reactor_service wp_correction_service = {
    .shard_bytes = sizeof(bool), .open = correction_open, .turn = correction_propose};
