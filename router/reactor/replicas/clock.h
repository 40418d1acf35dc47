/* Leader time, by which messages expire, deadlines pass and shifts change (docs/developer/cluster.md#time).
 * A router learns only from the others that its own clock is wrong, so it serves no shard before it has heard
 * them. Shared by router/reactor*.c only; the reactor's thread. */
#ifndef WP_ROUTER_REACTOR_CLOCK_H
#define WP_ROUTER_REACTOR_CLOCK_H

#include "router/reactor/shard.h"

/* A clock that is further from the median of the clocks is an alarm. */
#define WP_CLOCK_AHEAD_MS_MAX 500
/* Leader time that is further from the clocks is an alarm, and does not follow them. */
#define WP_TIME_TOLERANCE_MS 10000

/* How far the median of all known clocks (ours included) is ahead of ours. */
int64_t wp_clock_median_ms(const struct wp_reactor *reactor);
/* Whether so much is known of the other clocks that ours can be judged: all of them, or those that are known
 * 2 s after so many routers were heard as a group needs to elect its leader: with more, a group that has its
 * majority would wait for routers that are none of its own. A router that is a majority alone waits as
 * long, since others may be keeping the time. Once true it stays so. */
bool wp_clock_known(struct wp_reactor *reactor);
/* Leader time now. It stands still until the other clocks are known. From then on it advances as the boot
 * clock does, and runs back only by an operator's correction. */
uint64_t wp_reactor_time(struct wp_reactor *reactor);
/* The wall-clock time at which our wall clock was last set. Earlier readings cannot be compared with it. */
int64_t wp_clock_set_wall_ms(const struct wp_reactor *reactor);
/* Once a second: raises or ends the alarms. */
void wp_clock_check(struct wp_reactor *reactor);

/* Leader time catches up with a shard's time, which is on the scale of the shard's last correction. */
void wp_clock_observe(struct wp_reactor *reactor, uint64_t time_ms, const Wp__CommandTimeSet *correction);
/* The leader time at which this router last lost track of how much time had elapsed; 0: never. */
uint64_t wp_clock_doubt_ms(const struct wp_reactor *reactor);
/* How far leader time was ahead of the routers' clocks at the last check; 0: within the tolerance. */
int64_t wp_clock_time_ahead_s(const struct wp_reactor *reactor);
/* Adds what a router that starts needs to continue our time. */
void wp_clock_report(const struct wp_reactor *reactor, Wp__NodeState *state);
/* Whether the shard has yet to apply the last correction of the time. Until then it serves nobody. */
bool wp_shard_awaits_correction(const struct shard *shard);

#endif
