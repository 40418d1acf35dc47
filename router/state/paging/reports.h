/* The recent pages of each link key, at their sender's shard. An int result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_PAGING_REPORTS_H
#define WP_ROUTER_STATE_PAGING_REPORTS_H

#include "router/state/paging/paging.h"

#define WP_REPORTS_MAX 50000U /* A shard keeps so many pages. */
#define WP_REPORTS_KEEP_MS UINT64_C(86400000)

/* Handles a signal's `linked_page` during apply, and ignores a malformed one. */
[[nodiscard]] int wp_reports_signal_handle(struct wp_machine *machine, Wp__RecordLinkedPage *signal);
/* Answers the link key of the RPC "previous". The answer borrows from the table until the next apply. */
void wp_reports_describe(const struct wp_machine *machine, const char *sender, const Wp__PreviousAsk *ask,
    uint64_t now_ms, struct wp_previous *previous);

#endif
