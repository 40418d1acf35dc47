/* POST /v1/messages and GET /v1/messages/ID. Each request has a hook for its answer. */
#ifndef WP_BRIDGE_HTTP_MESSAGES_H
#define WP_BRIDGE_HTTP_MESSAGES_H

#include "bridge/core/adapter.h"

#define WP_MESSAGES_PATH "/v1/messages"

void wp_messages_post(struct wp_exchange *exchange, const struct wp_bridge_request *request);
/* The same with another default lane. */
void wp_messages_submit(struct wp_exchange *exchange, const struct wp_bridge_request *request, Wp__Lane lane);
void wp_messages_posted(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcomes, size_t count);

void wp_messages_get(struct wp_exchange *exchange, const struct wp_bridge_request *request);
void wp_messages_got(struct wp_exchange *exchange, const struct wp_bridge_outcome *outcomes, size_t count);

#endif
