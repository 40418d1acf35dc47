/* The arithmetic that TIME_SET shares with the stamps that are in flight while it applies. */
#include "router/state/store/time_step.h"

#include <sys/param.h>

#include "router/state/machine_inner.h"

#define ORDER_TIME_SHIFT 22 /* See proto/alert_order.h. */

uint64_t wp_time_step_ms(int64_t step_ms, uint64_t time_ms)
{
    if (time_ms == 0 || time_ms > INT64_MAX / 2) { /* Neither stands for a time. */
        return time_ms;
    }
    return (uint64_t)MAX((int64_t)time_ms + step_ms, 1);
}

uint64_t wp_time_step_order(int64_t step_ms, uint64_t order)
{
    return wp_time_step_ms(step_ms, order >> ORDER_TIME_SHIFT) << ORDER_TIME_SHIFT |
           order % (UINT64_C(1) << ORDER_TIME_SHIFT);
}

/* A stamp is from before the correction if it is off by over half the step, which is over 10 s. */
uint64_t wp_retime_order(const struct wp_machine *machine, uint64_t order)
{
    int64_t step_ms = machine->step_ms, now_ms = (int64_t)machine->correction.time_ms;
    int64_t stamp_ms = (int64_t)(order >> ORDER_TIME_SHIFT);
    bool is_behind = step_ms > 0 && stamp_ms < now_ms - step_ms / 2;
    bool is_ahead = step_ms < 0 && stamp_ms > (int64_t)machine->time_ms - step_ms / 2 &&
                    stamp_ms + step_ms < now_ms + WP_TIME_STEP_RECENT_MS;
    if (!is_behind && !is_ahead) {
        return order;
    }
    return wp_time_step_order(step_ms, order);
}
