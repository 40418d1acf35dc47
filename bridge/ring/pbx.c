/* A status may concern one number alone, so only a probe's status marks the telephone system as down. */
#include "bridge/ring/pbx.h"

#include <stdio.h>

#include "base/assert.h"

/* A proxy answers 408 for a PBX that is silent (RFC 3261 section 16.7). */
#define SIP_REQUEST_TIMEOUT 408U

void wp_pbx_probe_take(struct wp_pbx *pbx, const struct wp_call_event *outcome)
{
    if (outcome->type == WP_CALL_STOPPED) {
        return;
    }
    pbx->refuses_probes = outcome->type == WP_CALL_REFUSED;
    pbx->refuses_only_calls = pbx->refuses_only_calls && !pbx->refuses_probes;
    pbx->is_down = outcome->type != WP_CALL_AVAILABLE || outcome->status == SIP_REQUEST_TIMEOUT ||
                   pbx->refuses_only_calls;
}

Wp__RingOutcome wp_pbx_call_take(struct wp_pbx *pbx, const struct wp_call_event *outcome, bool has_rung)
{
    static const Wp__RingOutcome attempts[WP_CALL_EVENT_TYPE_COUNT] = {
        [WP_CALL_CONFIRMED] = WP_RING(RING_CONFIRMED),
        [WP_CALL_UNCONFIRMED] = WP_RING(RING_UNCONFIRMED),
        [WP_CALL_UNANSWERED] = WP_RING(RING_UNANSWERED),
        [WP_CALL_BUSY] = WP_RING(RING_BUSY)};
    WP_ASSERT(wp_call_event_is_outcome(outcome->type));
    if (!has_rung && outcome->status == SIP_REQUEST_TIMEOUT) {
        return WP_RING(RING_UNAVAILABLE);
    }
    if (attempts[outcome->type]) {
        pbx->is_down = pbx->refuses_only_calls = false;
        return attempts[outcome->type];
    }
    if (outcome->type == WP_CALL_STOPPED) {
        return WP_RING(RING_STOPPED);
    }
    /* 403 bars this number, unless probes are refused too. */
    if (outcome->type == WP_CALL_REFUSED && (outcome->cause != WP_CALL_CAUSE_STATUS || pbx->refuses_probes)) {
        pbx->is_down = true;
        pbx->refuses_only_calls = !pbx->refuses_probes;
        return WP_RING(RING_UNAVAILABLE);
    }
    if (outcome->type == WP_CALL_UNAVAILABLE) {
        pbx->is_down = true;
        return WP_RING(RING_UNAVAILABLE);
    }
    /* A PBX that hangs, fails or has no free trunk must not use up the attempts. */
    if (!has_rung && (outcome->status == 0 || outcome->status / 100 == 5)) {
        return WP_RING(RING_UNAVAILABLE);
    }
    return WP_RING(RING_FAILED);
}

void wp_pbx_cause_write(const struct wp_call_event *outcome, char ret_cause[WP_RING_CAUSE_SIZE])
{
    ret_cause[0] = '\0';
    if (outcome->cause == WP_CALL_CAUSE_STATUS || outcome->status == SIP_REQUEST_TIMEOUT) {
        snprintf(ret_cause, WP_RING_CAUSE_SIZE, "status-%u", outcome->status);
    } else if (outcome->cause != WP_CALL_CAUSE_NONE) {
        snprintf(ret_cause, WP_RING_CAUSE_SIZE, "%s", wp_call_cause_names[outcome->cause]);
    }
}
