/* Directory searches of devices. The gateway asks each shard for its part and merges the answers. */
#ifndef WP_GATEWAY_RELAY_SEARCH_H
#define WP_GATEWAY_RELAY_SEARCH_H

#include "gateway/relay/gateway_internal.h"

#define WP_SEARCH_METHOD "directory"

/* Starts a search; the caller then pumps the gateway's RPCs. WP_OK, WP_E_INVALID, WP_E_FULL or WP_E_NOMEM. */
[[nodiscard]] int wp_search_begin(
    struct wp_client *client, struct wp_slice question, struct wp_slice correlation);
/* Takes a shard's answer to an RPC with WP_SEARCH_METHOD. */
void wp_search_answered(struct wp_gateway *gateway, const struct wp_answer *answer);
/* Answers the searches that have run out of time with what they have found. */
void wp_searches_tick(struct wp_gateway *gateway);
void wp_searches_free(struct wp_gateway *gateway);

#endif
