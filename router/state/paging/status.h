/* Publishes the status of a decided page (router/page/decision.h) to its people. These are for apply. An int
 * result is WP_OK or WP_E_NOMEM. */
#ifndef WP_ROUTER_STATE_PAGING_STATUS_H
#define WP_ROUTER_STATE_PAGING_STATUS_H

#include "proto/page/codec.h"
#include "router/state/paging/paging.h"

/* It must not be moved. */
struct wp_status_message {
    struct wp_page_status_message encoded;
    Wp__SignedAct *proofs[WP_PAGE_PARTS_MAX];
};

/* Returns the status with the epoch and the proofs. It points into `room`, and borrows from the trace. */
Wp__PageStatus *wp_status_encode(
    const struct wp_machine *machine, const struct wp_trace *trace, struct wp_status_message *room);
/* Publishes each status that has changed since the last call. */
[[nodiscard]] int wp_statuses_publish(struct wp_machine *machine);
/* Queues a status from another shard, and ignores a malformed one. */
[[nodiscard]] int wp_status_signal_handle(struct wp_machine *machine, const Wp__TraceSignal *signal);

#endif
