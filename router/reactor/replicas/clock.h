/* Leader time: by whose clock messages expire. A router learns only from the others that its own clock is
 * wrong, so it leads no shard before it has heard them. Shared by router/reactor*.c only; the reactor's
 * thread. */
#ifndef WP_ROUTER_REACTOR_CLOCK_H
#define WP_ROUTER_REACTOR_CLOCK_H

#include "router/reactor/shard.h"

/* Leader time beyond the median of the clocks; further off is an alarm. */
#define WP_CLOCK_AHEAD_MS_MAX 500

/* How far the median of all known clocks (ours included) is ahead of ours. */
int64_t wp_clock_median_ms(const struct wp_reactor *reactor);
/* Whether so much is known of the other clocks that ours can be judged: all of them, or those that are known
 * 2 s after so many routers were heard as a group needs to elect its leader: with more, a group that has its
 * majority would wait for routers that are none of its own. Once true it stays so. */
bool wp_clock_known(struct wp_reactor *reactor);
/* Leader time now, never running back. It stands still until the other clocks are known. From then on it
 * advances as the boot clock does, and follows our wall clock while that agrees with those of a majority. */
uint64_t wp_reactor_time(struct wp_reactor *reactor);
/* The wall-clock time at which our wall clock was last set. Earlier readings cannot be compared with it. */
int64_t wp_clock_set_wall_ms(const struct wp_reactor *reactor);
/* Once a second: raises or ends the alarm. */
void wp_clock_check(struct wp_reactor *reactor);

#endif
