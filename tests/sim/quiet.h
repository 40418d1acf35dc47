/* Quiet messages, such as a device's copies and read marks (I3).
 *
 * The simulated devices have no keys and cannot mark a message as quiet, so it is marked as it enters a
 * gateway. */
#ifndef WP_SIM_QUIET_H
#define WP_SIM_QUIET_H

#include "router/state/machine.h"

/* A shard accepts this message. A quiet one must not be reported as delivered, and one
 * to its sender's own user must not return to the device that wrote it. */
void sim_quiet_accepted(const struct wp_machine *machine, const Wp__Header *header);

#endif
