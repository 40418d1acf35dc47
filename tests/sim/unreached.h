/* Checks that a page which cannot reach its recipient reaches a person, and that its sender is told as before
 * (I45). It follows the ward's pages from feature level 4: an integration's below STAT, and every refused
 * STAT. stat.c follows the accepted STAT messages, and the pages with an alert key. */
#ifndef WP_SIM_UNREACHED_H
#define WP_SIM_UNREACHED_H

#include "router/state/machine.h"

void sim_unreached_begin(void);
/* A page is about to be submitted for the first time. */
void sim_unreached_send(const Wp__Header *header);
/* A submit of the last page has its answer. `members` has a bit for the place of each copy that it carried.
 */
void sim_unreached_submitted(uint32_t members, int error);
/* Returns NULL, or what is still awaited. It holds once no page waits in a mailbox. */
const char *sim_unreached_unfinished(void);

#endif
