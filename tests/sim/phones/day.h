/* A random day on a ward with real phones (the fault `phones`). The day is made up as a story, line by line,
 * from what the screens offer. So a breach prints lines that a story file can repeat. */
#ifndef WP_SIM_PHONES_DAY_H
#define WP_SIM_PHONES_DAY_H

#include "tests/sim/run.h"

/* Takes the place of the other scenarios in sim_run, after sim_world_init. */
void sim_day_run(const struct sim_options *options, struct sim_result *ret_result);

#endif
