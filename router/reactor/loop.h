/* The callbacks that life.c registers with a reactor's libuv loop. They run on the reactor's thread. */
#ifndef WP_ROUTER_REACTOR_LOOP_H
#define WP_ROUTER_REACTOR_LOOP_H

#include "router/reactor/shard.h"

/* Every TICK_MS: runs the timers of groups and services, and advances a stop. `timer->data` is the reactor.
 */
void wp_reactor_on_timer(uv_timer_t *timer);
/* After a wake-up: takes the log's completions and runs posted jobs. `context` is the reactor. */
void wp_reactor_on_hand_over(void *context);
/* Before the loop sleeps: pushes the log's writes and measures the turn. `prepare->data` is the reactor. */
void wp_reactor_on_prepare(uv_prepare_t *prepare);

#endif
