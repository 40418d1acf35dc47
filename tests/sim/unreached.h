/* Checks that a page which cannot reach its recipient reaches a person, and that its sender is told (I45). It
 * follows the ward's messages from feature level 4. stat.c checks how the accepted STAT messages end. */
#ifndef WP_SIM_UNREACHED_H
#define WP_SIM_UNREACHED_H

#include "router/state/machine.h"

void sim_unreached_begin(void);
/* A page is about to be submitted for the first time. */
void sim_unreached_send(const Wp__Header *header);
/* A message is encrypted for these users. Sets of users have a bit for each place in the ward. */
void sim_unreached_sealed(const Wp__Header *header, uint32_t users);
/* A submit of the last page has its answer. It carried the copies of `members`. */
void sim_unreached_submitted(uint32_t members, int error);
/* After each entry that a replica has applied. */
void sim_unreached_look(const struct wp_machine *machine);
/* An alert key whose last page is a STAT that its sender knows to be acknowledged, or NULL. */
const uint8_t *sim_unreached_acknowledged_key(void);
/* Returns NULL, or what is still awaited. It holds once no page waits in a mailbox. */
const char *sim_unreached_unfinished(void);

#endif
