/* Jansson writes every response, so a sender's text cannot change their structure. */
#include "bridge/http/reply.h"

#include <stdlib.h>

#include "proto/value.h"

void wp_json_reply(struct wp_exchange *exchange, struct wp_bridge_response response, json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT);
    json_decref(value);
    if (!text) {
        wp_exchange_close(exchange);
        return;
    }
    size_t size = strlen(text);
    text[size] = '\n';
    response.type = "application/json";
    wp_exchange_respond(exchange, response, wp_slice(text, size + 1));
    free(text);
}

void wp_json_accepted(struct wp_exchange *exchange, json_t *value)
{
    const char *const *warning = wp_exchange_warnings(exchange);
    if (*warning) {
        json_t *sentences = json_array();
        for (; *warning; warning++) {
            json_array_append_new(sentences, json_string(*warning));
        }
        json_object_update_missing_new(
            value, json_pack("{s:s, s:o}", "warning", WP_WARNING_NOT_UNDERSTOOD, "warnings", sentences));
    }
    wp_json_reply(exchange, (struct wp_bridge_response){.status = 200}, value);
}

void wp_json_error(
    struct wp_exchange *exchange, unsigned status, int error, const char *message, const char *allow)
{
    struct wp_bridge_response response = {.status = status, .header = "Allow", .value = allow};
    if (status == 401) {
        response.header = "WWW-Authenticate";
        response.value = "Bearer";
    } else if (status == 429 || status == 503) {
        response.header = "Retry-After";
        response.value = "1";
    }
    wp_json_reply(
        exchange, response, json_pack("{s:s, s:s}", "error", wp_error_slug(error), "message", message));
}

void wp_json_invalid(struct wp_exchange *exchange, const char *message)
{
    wp_exchange_note(exchange, WP_BRIDGE_MALFORMED, message);
    wp_json_error(exchange, 400, WP_E_INVALID, message, NULL);
}

unsigned wp_json_status(const struct wp_bridge_outcome *outcome)
{
    switch (outcome->error) {
    case WP_E_INVALID:
        return 400;
    case WP_E_DENIED:
    case WP_E_PLAIN_REFUSED:
        return 403;
    case WP_E_NOT_FOUND:
        return 404;
    case WP_E_TOO_LARGE:
    case WP_E_BODY_TOO_LARGE:
        return 413;
    case WP_E_RATE:
        return 429;
    default:
        return outcome->verdict == WP_BRIDGE_DEFERRED ? 503 : 422;
    }
}

struct wp_slice wp_json_slice(const json_t *value)
{
    return wp_slice(json_string_value(value), json_string_length(value));
}
