/* The loss of a majority and the recovery from it (SIM_FAULT_DISASTER). The product's code builds the new
 * data directory; this module plays the accident and the operator. salvage.h judges the messages. */
#ifndef WP_SIM_DISASTER_H
#define WP_SIM_DISASTER_H

#include "tests/sim/cluster.h"

/* Lets the survivors fall behind, destroys the others, recovers and begins to add routers. Runs the world for
 * some seconds, and returns false after a breach. */
bool sim_disaster_run(void);
/* Whether Raft messages of the group are dropped between these two replicas. */
bool sim_disaster_drops(uint32_t group, uint64_t from, uint64_t to);
/* Starts the lost routers on their old disks, and runs the world until they must have been refused (I17). */
void sim_disaster_return(void);

/* For stories, which have one router. The backup is a copy of its disk. */
void sim_backup_make(void);
/* Begins a new epoch from the backup or, without one, from the router's present disk. */
void sim_backup_restore(void);

#endif
