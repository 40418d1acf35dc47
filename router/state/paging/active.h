/* What concerns all of a shard's active pages at once. For apply. */
#ifndef WP_ROUTER_STATE_PAGING_ACTIVE_H
#define WP_ROUTER_STATE_PAGING_ACTIVE_H

#include "router/state/paging/paging.h"

/* Passes the role's open STAT messages from `former`, who may be "", to the holder in `role`. WP_OK or
 * WP_E_NOMEM. */
[[nodiscard]] int wp_stat_holder_changed(
    struct wp_machine *machine, const Wp__RecordRole *role, const char *former);

#endif
