/* A person whose phones never connect, so that every message waits. An operator enrols, locks, replaces and
 * removes the phones, deactivates the user and reuses the name. The person goes off duty and returns. Checks
 * I11 and I12 (README.md). */
#ifndef WP_SIM_HOLDER_H
#define WP_SIM_HOLDER_H

#include "base/buffer.h"
#include "router/state/machine.h"
#include "tests/sim/history.h"

#define SIM_HOLDER 11u /* User number; above those of people.h. */
#define SIM_HOLDER_NAME "user-11"

/* Without this call a run has no such person. */
void sim_holder_create(void);
bool sim_holder_present(void);
/* Notes a message that is about to be sent to the person, or to a team: the person is in all of them. */
void sim_holder_address(struct sim_message *message);
/* Appends the packed Sealed that a person's device would send to the present phones. */
void sim_holder_seal(struct sim_message *message, struct wp_buffer *out);
/* Checks a replica of any shard after it applied entry `index`. */
void sim_holder_look(const struct wp_machine *machine, uint64_t index);
/* The user is deactivated for the last time, which must end all remaining messages. */
void sim_holder_leave(void);
/* NULL, or what has not ended yet. */
const char *sim_holder_unfinished(void);

#endif
