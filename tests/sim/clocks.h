/* Wrong clocks, and the operator who sets the cluster's time (fault 2097152). It checks, in the world's true
 * time, that no escalation is late (I50) and that a running cluster does not follow a false step (I51). */
#ifndef WP_SIM_CLOCKS_H
#define WP_SIM_CLOCKS_H

#include "router/state/machine.h"

void sim_clocks_init(bool enabled);
bool sim_clocks_enabled(void);
void sim_clocks_begin(void);
/* How far all routers' clocks are ahead of the true time, apart from each one's own skew. */
int64_t sim_clocks_error_ms(void);
/* How far the cluster's time has stepped from the true time. Devices and operators go by it. */
int64_t sim_clocks_calendar_ms(void);
/* Whether the invariant measures periods in the cluster's time, and the run has disturbed that. */
bool sim_clocks_void(const char *invariant);
/* After each entry that a replica has applied. */
void sim_clocks_applied(const struct wp_machine *machine);
/* Returns NULL, or what is still awaited. */
const char *sim_clocks_unfinished(void);

#endif
