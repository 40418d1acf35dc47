/* Who is, and has been, at each address of the ward: the members of its teams and the holders of its roles. A
 * user is always at their own address. Times are true times, and sets have a bit for each place. */
#ifndef WP_SIM_STAFF_H
#define WP_SIM_STAFF_H

#include "router/state/machine.h"

void sim_staff_begin(void);
/* During or after the entry with this index. */
void sim_staff_look(const struct wp_machine *machine, uint64_t index);
/* Who has been at the address all the time since then. A role that was removed since has nobody. */
uint32_t sim_staff_throughout(const char *address, uint64_t since_us);
/* Who is at the address, or has been at any time since then. */
uint32_t sim_staff_ever(const char *address, uint64_t since_us);
/* Who is at the address that existed at this time. */
uint32_t sim_staff_present(const char *address, uint64_t existed_us);

#endif
