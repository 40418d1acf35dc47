/* The shard's copy of the fallback. This is for apply. */
#ifndef WP_ROUTER_STATE_PAGING_FALLBACK_H
#define WP_ROUTER_STATE_PAGING_FALLBACK_H

#include "router/state/paging/paging.h"

/* Keeps what the alias's shard has signalled, and ignores a malformed address. WP_OK or WP_E_NOMEM. */
[[nodiscard]] int wp_fallback_store(struct wp_machine *machine, const Wp__Choice *fallback);

#endif
