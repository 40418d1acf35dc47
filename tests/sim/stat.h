/* Acknowledges some STAT messages, and checks the deadlines of all (I13, I14). */
#ifndef WP_SIM_STAT_H
#define WP_SIM_STAT_H

#define SIM_STAT_DEADLINE_S "1"

void sim_stat_begin(void);
/* Returns NULL, or what is still awaited. */
const char *sim_stat_unfinished(void);

#endif
