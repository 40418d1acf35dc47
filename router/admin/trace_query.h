/* A search of one shard's message traces, answered as JSON (docs/reference/page-traces.md). */
#ifndef WP_ROUTER_ADMIN_TRACE_QUERY_H
#define WP_ROUTER_ADMIN_TRACE_QUERY_H

#include <jansson.h>

#include "router/state/machine.h"

/* An empty text or a 0 matches everything. */
#define ADMIN_TRACE_ID_PROBLEM "invalid message ID: expected a UUID, as shown by wardpostctl message list"

struct admin_trace_query {
    uint64_t since_ms, until_ms;
    uint32_t limit;
    bool has_id;
    uint8_t id[WP_UUID_SIZE];
    char user[WP_ADDRESS_SIZE], team[WP_ADDRESS_SIZE], sender[WP_ADDRESS_SIZE], state[WP_ADDRESS_SIZE];
    char to[WP_ADDRESS_SIZE]; /* The address, with its sigil. */
    bool is_user_elsewhere;   /* The caller sets this if `user` is on another shard than the searched one. */
};

/* Returns NULL, or a sentence that says what is wrong with `body`. */
const char *admin_trace_query_read(const json_t *body, struct admin_trace_query *ret_query);

/* Returns a new {"messages", "steps", "more"}, or NULL when out of memory. Only a query with an id yields
 * steps. Call it on the machine's thread. */
json_t *admin_trace_query_run(const struct wp_machine *machine, const struct admin_trace_query *query);

#endif
