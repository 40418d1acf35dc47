/* What the ward's phones (ward.h) were last shown about each role, and the check that it is true (I44). */
#ifndef WP_SIM_ROLE_NOTICES_H
#define WP_SIM_ROLE_NOTICES_H

#include "router/state/machine.h"

void sim_role_notices_begin(void);
/* After each entry that a replica has applied. */
void sim_role_notices_look(const struct wp_machine *machine);
/* A phone of the user at `place` shows these positions of a lane, in this order. */
void sim_role_notices_show(
    int place, uint32_t phone, Wp__Lane lane, const uint64_t *sequences, uint32_t count);
/* Returns NULL, or what a usable phone still says that is not so. */
const char *sim_role_notices_untrue(void);

#endif
