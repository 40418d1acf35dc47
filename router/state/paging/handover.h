/* The holder's side of a hand-over. For apply. */
#ifndef WP_ROUTER_STATE_PAGING_HANDOVER_H
#define WP_ROUTER_STATE_PAGING_HANDOVER_H

#include "router/state/paging/paging.h"

/* Records what a role's shard says about a user of this shard, and notifies the user. It ignores a malformed
 * update. WP_OK or WP_E_NOMEM. */
int wp_holding_handle(struct wp_machine *machine, const Wp__RecordHolding *update);

#endif
