/* Corrections of a shard's time. It belongs to the state machine's thread. */
#ifndef WP_ROUTER_STATE_RETIME_H
#define WP_ROUTER_STATE_RETIME_H

#include "router/state/machine.h"

/* The last correction that the shard has applied; its number is 0 if there was none. */
const Wp__CommandTimeSet *wp_machine_correction(const struct wp_machine *machine);

#endif
