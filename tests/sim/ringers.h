/* Two bridges with the product's dispatcher, and the telephones and pagers that they ring. The bridges are
 * killed and cut off, and their telephone system fails. This checks when a ring may begin and go on (I71),
 * and that it is doubled only if a bridge was cut off (I72). */
#ifndef WP_SIM_RINGERS_H
#define WP_SIM_RINGERS_H

#include "proto/ring.h"

#define SIM_RINGERS 2U

const char *sim_ringer_device(uint32_t index);
void sim_ringers_begin(void);
/* Lets them work, and with `has_faults` also fail. */
void sim_ringers_step(bool has_faults);
/* Whether the rings of this place for `sender` that began after `since_us` include a success, or two whole
 * attempts. */
bool sim_ringers_have_rung(uint32_t place, Wp__RingChannel channel, const char *sender, uint64_t since_us);
void sim_ringers_free(void);

#endif
