/* A survivor's log may end with entries that a later, lost leader overwrote. The outbox items of those
 * entries then have numbers under which their destination has taken other items, and it would skip them as
 * repeats. */
#ifndef WP_ROUTER_RECOVERY_DIVERGENCE_H
#define WP_ROUTER_RECOVERY_DIVERGENCE_H

#include "router/state/machine.h"

/* Compares the items in the destination's log, as far as `survivor` retains it, with those that their sources
 * still have. The destination then expects each source's items from the first that differs. Earlier team
 * items that the log does not confirm are sent again, because devices discard a repeat by its id.
 *
 * `machines` is indexed by shard, and has NULL for a shard without a survivor. Returns WP_E_NOMEM or an
 * error of the stores. */
[[nodiscard]] int wp_divergence_repair(
    struct wp_machine *const *machines, uint32_t destination, struct wp_store *survivor);

#endif
