#include "node/pace.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"

#define INTERVAL_US 4000u
#define WAIT_MS 3u /* of libuv's clock, which is cut to whole ones: less as a rule */

struct wp_pace {
    uv_timer_t timer;
    uv_prepare_t prepare;
    unsigned open_handles;
    void (*due)(void *context);
    void *context;
    uint64_t left_us; /* when something last left that did not have to wait; 0 = what waits may leave */
    uint64_t turn_us; /* when this turn first asked; 0 = it has not yet */
};

static void timer_run(uv_timer_t *timer)
{
    struct wp_pace *pace = timer->data;
    pace->left_us = 0;
    pace->due(pace->context);
}

static void prepare_run(uv_prepare_t *prepare)
{
    ((struct wp_pace *)prepare->data)->turn_us = 0;
}

int wp_pace_create(uv_loop_t *loop, void (*due)(void *context), void *context, struct wp_pace **ret_pace)
{
    struct wp_pace *pace = calloc(1, sizeof *pace);
    if (!pace) {
        return WP_E_NOMEM;
    }
    pace->due = due;
    pace->context = context;
    uv_timer_init(loop, &pace->timer);
    uv_prepare_init(loop, &pace->prepare);
    pace->timer.data = pace->prepare.data = pace;
    pace->open_handles = 2;
    uv_prepare_start(&pace->prepare, prepare_run);
    *ret_pace = pace;
    return WP_OK;
}

static void handle_closed(uv_handle_t *handle)
{
    struct wp_pace *pace = handle->data;
    if (--pace->open_handles == 0) {
        free(pace);
    }
}

void wp_pace_destroy(struct wp_pace **pace)
{
    struct wp_pace *taken = *pace;
    *pace = NULL;
    if (taken) {
        uv_close((uv_handle_t *)&taken->timer, handle_closed);
        uv_close((uv_handle_t *)&taken->prepare, handle_closed);
    }
}

static bool turn_holds(struct wp_pace *pace)
{
    pace->turn_us = pace->turn_us ? pace->turn_us : wp_clock_mono_us();
    return pace->turn_us > pace->left_us && pace->turn_us < pace->left_us + INTERVAL_US;
}

bool wp_pace_holds(struct wp_pace *pace)
{
    bool holds = turn_holds(pace);
    if (holds && !uv_is_active((uv_handle_t *)&pace->timer)) {
        uv_timer_start(&pace->timer, timer_run, WAIT_MS, 0);
    }
    return holds;
}

void wp_pace_left(struct wp_pace *pace)
{
    if (!turn_holds(pace)) { /* one that could not wait makes the others wait no longer */
        pace->left_us = pace->turn_us;
    }
}

void wp_pace_answered(struct wp_pace *pace)
{
    pace->left_us = 0;
    uv_timer_stop(&pace->timer);
}
