/* Checks that a page which cannot reach its recipient reaches a person, and that its sender is told (I45). It
 * follows the ward's messages. stat.c checks how the accepted STAT messages end. */
#ifndef WP_SIM_UNREACHED_H
#define WP_SIM_UNREACHED_H

#include "router/state/machine.h"

void sim_unreached_begin(void);
/* After each entry that a replica has applied. */
void sim_unreached_look(const struct wp_machine *machine);
/* Returns NULL, or what is still awaited. It holds once no page waits in a mailbox. */
const char *sim_unreached_unfinished(void);

#endif
