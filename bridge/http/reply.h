/* Reads and writes the JSON of the HTTP API (docs/integrator/openapi.yaml). */
#ifndef WP_BRIDGE_HTTP_REPLY_H
#define WP_BRIDGE_HTTP_REPLY_H

#include "bridge/core/adapter.h"

#define WP_JSON_MESSAGE_SIZE 128U
/* Reads `text` of the body as a JSON object, whose reference the caller owns. `flags` are further ones for
 * json_loadb. Returns WP_OK, WP_E_NOMEM, or WP_E_INVALID with the cause in `message`. */
int wp_json_parse(const struct wp_bridge_request *request, struct wp_slice text, size_t flags,
    json_t **ret_object, char message[WP_JSON_MESSAGE_SIZE]);
/* The URL's argument "lane", or else the lane that one such as "priority" asks for. It may be empty. */
const char *wp_json_lane_argument(struct wp_exchange *exchange, const struct wp_bridge_request *request);

/* Takes `value`, which may be NULL for lack of memory. */
void wp_json_reply(struct wp_exchange *exchange, struct wp_bridge_response response, json_t *value);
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
