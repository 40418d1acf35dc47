/* Moves single times by the step of a correction of the shard's time. Nothing here changes the state. */
#ifndef WP_ROUTER_STATE_STORE_TIME_STEP_H
#define WP_ROUTER_STATE_STORE_TIME_STEP_H

#include "router/state/machine.h"

/* After a step back, the times in this last period keep their pace. */
#define WP_TIME_STEP_RECENT_MS INT64_C(60000)

/* The time after the step, at least 1. Zero and values that mean "never" stay as they are. */
uint64_t wp_time_step_ms(int64_t step_ms, uint64_t time_ms);
/* Likewise moves the time within a gateway's stamp (proto/alert_order.h). */
uint64_t wp_time_step_order(int64_t step_ms, uint64_t order);

/* A gateway's stamp (proto/alert_order.h) as the shard's records would have it now. One that was made before
 * the last correction, and arrives after it, is moved by that step. */
uint64_t wp_retime_order(const struct wp_machine *machine, uint64_t order);

#endif
