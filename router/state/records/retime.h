/* Corrections of a shard's time. It belongs to the state machine's thread. */
#ifndef WP_ROUTER_STATE_RECORDS_RETIME_H
#define WP_ROUTER_STATE_RECORDS_RETIME_H

#include "router/state/machine.h"

/* A clock that shows less was never set. The other bounds, of 139 years, keep the arithmetic in range. */
static inline bool wp_correction_valid(const Wp__CommandTimeSet *correction)
{
    const int64_t min_ms = INT64_C(1600000000000), max_ms = INT64_C(1) << 42;
    return correction->time_ms >= (uint64_t)min_ms && correction->time_ms < (uint64_t)max_ms &&
           correction->total_ms > -max_ms && correction->total_ms < max_ms;
}

/* The last correction that the shard has applied; its number is 0 if there was none. */
const Wp__CommandTimeSet *wp_machine_correction(const struct wp_machine *machine);

#endif
