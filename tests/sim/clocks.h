/* Wrong clocks, and the operator who sets the cluster's time (--faults clock-steps). It checks, in the
 * world's true time, that no escalation is late (I50) and that a running cluster does not follow a false step
 * (I51). */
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
/* Whether any clock has been made wrong, and whether any shard has applied a correction. */
bool sim_clocks_disturbed(void);
bool sim_clocks_corrected(void);
/* A time of this shard, less its corrections. That scale never goes back, and keeps the pace of the true time
 * except where it catches up with the clocks (I5, I51). Oracles measure durations on it. */
uint64_t sim_elapsed_ms(const struct wp_machine *machine, uint64_t time_ms);
/* The least and the greatest that a shard has reached on that scale. Only with this fault. */
uint64_t sim_elapsed_min_ms(void);
uint64_t sim_elapsed_max_ms(void);
/* Whether a router has been down since then, while clocks may have been wrong. */
bool sim_clocks_restarted_since(uint64_t since_us);
/* Whether the entry that is being applied ends a round that began at this elapsed time, by TIME_LOST. */
bool sim_clocks_round_lost(const struct wp_machine *machine, uint64_t began_ms);
/* A replica adds this message to a mailbox. */
void sim_clocks_queued(const struct wp_machine *machine, const uint8_t *id);
/* Before each entry that any replica applies. */
void sim_clocks_applying(uint32_t shard, struct wp_slice entry);
/* After each entry that a replica has applied. */
void sim_clocks_applied(const struct wp_machine *machine);
/* Returns NULL, or what is still awaited. */
const char *sim_clocks_unfinished(void);

#endif
