/* Cancels and replaces an integration's pages by alert key. Only apply may call these functions. */
#ifndef WP_ROUTER_STATE_PAGING_ALERT_H
#define WP_ROUTER_STATE_PAGING_ALERT_H

#include "router/state/paging/paging.h"

#define WP_ALERTS_MAX 20000U /* A shard keeps so many keys. */

/* Handles a signal that has `alert`, and ignores a malformed signal. Returns WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_alert_signal_handle(struct wp_machine *machine, const Wp__TraceSignal *message);
/* At the end of an entry, carries out what superseded pages have asked for. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_alert_hand_overs_apply(struct wp_machine *machine);

#endif
