/* A theatre sends STAT messages to surgeons who have telephones and pagers, and some are answered or closed.
 * One surgeon covers for another, and a desk without members for a third. Two bridges ring them (ringers.h).
 * This checks that every due ring happens (I70). */
#ifndef WP_SIM_RINGS_H
#define WP_SIM_RINGS_H

#include "router/state/machine.h"

#define SIM_RINGS_SENDER "theatre"
#define SIM_RINGS_SECOND_SENDER "recovery"
#define SIM_RINGS_RINGER "ringer"
#define SIM_RINGS_SECRET "secret"
#define SIM_RINGS_PLACES 6U /* Addresses. The one at place n has the number 410n, and pager:410n. */

void sim_rings_begin(bool present);
bool sim_rings_present(void);
/* Each sender has its own bit, and anybody else 0. */
uint32_t sim_rings_sender_bit(const char *user);
/* Whether it is set up. */
bool sim_rings_ready(void);
/* After each entry that a replica has applied. */
void sim_rings_look(const struct wp_machine *machine, bool is_leader);
/* Whether a STAT for this place had been sent by now, and had not ended on its shard before `time_us`: on
 * any replica, or with `by_leader` on a leader. */
bool sim_rings_is_needed(uint32_t place, uint64_t time_us, bool by_leader);
/* Nothing new happens from now on. */
void sim_rings_calm(void);
/* Returns NULL, or what is still awaited. */
const char *sim_rings_unfinished(void);
/* The surgeons leave, which empties their mailboxes. */
void sim_rings_leave(void);
void sim_rings_free(void);

#endif
