/* Alert keys, with which an integration cancels or replaces its pages. For apply. */
#ifndef WP_ROUTER_STATE_PAGING_ALERT_H
#define WP_ROUTER_STATE_PAGING_ALERT_H

#include "router/state/paging/paging.h"

#define WP_ALERTS_MAX 20000U /* Keys in one shard. */

/* Takes a signal that has `alert`, and ignores a malformed one. WP_OK or WP_E_NOMEM. */
int wp_alert_signal_handle(struct wp_machine *machine, const Wp__TraceSignal *signal);
/* At the end of an entry, carries out what superseded pages have asked for. WP_OK or WP_E_NOMEM. */
int wp_alert_hand_overs_apply(struct wp_machine *machine);

#endif
