/* One run: the cluster forms, people send while faults are drawn, everything is healed, and all that was
 * promised must be there. Once in a process. */
#ifndef WP_SIM_RUN_H
#define WP_SIM_RUN_H

#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/chronicle.h"
#include "tests/sim/digest.h"
#include "tests/sim/faults.h"

struct sim_options {
    uint64_t seed;
    uint64_t seconds;             /* with faults */
    uint32_t kinds;               /* enum sim_fault */
    uint32_t level;               /* The only feature level; 0: the seed picks one, and an upgrade follows. */
    bool without[SIM_FAULTS_MAX]; /* faults that are left out, by their number */
};

struct sim_result {
    uint64_t hash, events, sent, accepted, shown, faults;
    struct sim_digests digests;
    char breach[600]; /* empty: none */
    char story[SIM_STORY_SIZE]; /* of the page that the breach names */
};

/* The faults that are asked for, and that cannot run with a disaster or with real phones. */
uint32_t sim_run_left_out(const struct sim_options *options);
void sim_run(const struct sim_options *options, struct sim_result *ret_result);

#endif
