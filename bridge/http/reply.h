/* Writes the JSON of the HTTP API (docs/integrator/openapi.yaml). */
#ifndef WP_BRIDGE_HTTP_REPLY_H
#define WP_BRIDGE_HTTP_REPLY_H

#include "bridge/core/adapter.h"

/* Takes `value`, which may be NULL for lack of memory. */
void wp_json_reply(struct wp_exchange *exchange, struct wp_bridge_response response, json_t *value);
/* The same with status 200 and the exchange's warnings. */
void wp_json_accepted(struct wp_exchange *exchange, json_t *value);
/* {"error": slug, "message": sentence}. `allow` is for status 405. */
void wp_json_error(
    struct wp_exchange *exchange, unsigned status, int error, const char *message, const char *allow);
/* Status 400. `message` is also logged, so it holds nothing of the request. */
void wp_json_invalid(struct wp_exchange *exchange, const char *message);

/* The status for an outcome that is not ACCEPTED. */
unsigned wp_json_status(const struct wp_bridge_outcome *outcome);

/* A string's bytes, or an empty slice for anything else. */
struct wp_slice wp_json_slice(const json_t *value);

#endif
