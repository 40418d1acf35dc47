/* Reads the bodies of waiting messages from the store, for a device that catches up.
 *
 * A read never has the tables of state written (storage/behind.h): that takes many times as long as the read,
 * and would write rows that are about to be acknowledged. Any thread; it touches neither machine nor
 * dispatch. */
#ifndef WP_ROUTER_CATCH_UP_H
#define WP_ROUTER_CATCH_UP_H

#include <stdint.h>

#include "base/arena.h"
#include "router/delivery/dispatch.h"
#include "storage/store.h"

/* Fills `ret_rows`, which has room for request->count, in the order of the request; their envelopes are in
 * `arena`. A message that left since it was asked for may be left out. WP_OK, WP_E_CORRUPT, WP_E_IO,
 * WP_E_NOMEM, or the failure of the store. */
int wp_catch_up_read(struct wp_store *store, uint32_t shard, const struct wp_read_request *request,
    struct wp_arena *arena, struct wp_read_row *ret_rows, uint32_t *ret_count);

#endif
