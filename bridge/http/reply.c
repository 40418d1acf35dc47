/* Jansson writes every response, so a sender's text cannot change their structure. */
#include "bridge/http/reply.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/charset.h"

/* Each value takes an allocation, and the loop's time. */
#define VALUES_MAX 20000U

/* Counts the places where a value can begin. */
static size_t values_count(struct wp_slice text)
{
    size_t count = 0;
    bool in_string = false;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        if (byte == '"') {
            in_string = !in_string;
        } else if (in_string) {
            i += byte == '\\';
        } else {
            count += byte == ',' || byte == '[' || byte == '{';
        }
    }
    return count;
}

int wp_json_parse(const struct wp_bridge_request *request, struct wp_slice text, size_t flags,
    json_t **ret_object, char message[WP_JSON_MESSAGE_SIZE])
{
    /* Windows tools add a byte order mark, or do not send UTF-8 unless they are told to. */
    const char *type = request->header(request->context, "Content-Type");
    struct wp_arena arena;
    wp_arena_init(&arena, 4 * text.size + 4096);
    json_error_t problem = {.line = 1};
    int error = wp_charset_decode(&text, wp_text_slice(type ? type : ""), &arena);
    json_t *body = NULL;
    (void)snprintf(message, WP_JSON_MESSAGE_SIZE, "the body must be a JSON object");
    if (error >= 0 && values_count(text) > VALUES_MAX) {
        (void)snprintf(message, WP_JSON_MESSAGE_SIZE, "the body has more than %u values", VALUES_MAX);
    } else if (error >= 0 && text.size > 0) {
        body = json_loadb((const char *)text.data, text.size, JSON_REJECT_DUPLICATES | flags, &problem);
    }
    wp_arena_fini(&arena);
    if (json_is_object(body)) {
        *ret_object = body;
        return WP_OK;
    }
    if (error == WP_E_NOMEM || (!body && json_error_code(&problem) == json_error_out_of_memory)) {
        return WP_E_NOMEM;
    }
    if (!body && problem.text[0]) { /* Jansson's own text quotes the input. */
        enum json_error_code code = json_error_code(&problem);
        snprintf(message, WP_JSON_MESSAGE_SIZE, "the body %s at line %d, column %d",
            code == json_error_duplicate_key    ? "has a member twice"
            : code == json_error_stack_overflow ? "is nested too deeply"
                                                : "is not valid JSON",
            problem.line, problem.column);
    }
    json_decref(body);
    return WP_E_INVALID;
}

/* "0" is missing on purpose: as a priority, it may be the highest. */
static bool means_default(const char *value)
{
    static const char *const words[] = {"normal", "low", "false", "no"};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcasecmp(value, words[i]) == 0) {
            return true;
        }
    }
    return false;
}

const char *wp_json_lane_argument(struct wp_exchange *exchange, const struct wp_bridge_request *request)
{
    static const char *const names[] = {"lane", "wardpost_lane", "wp-priority", "priority", "prio", "urgency",
        "severity", "importance", "stat", "urgent"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const char *value = request->argument(request->context, names[i]);
        Wp__Lane lane;
        if (!value || !value[0] || (i > 0 && means_default(value))) {
            continue;
        }
        if (i == 0 || wp_bridge_lane_parse(wp_text_slice(value), &lane)) {
            return value;
        }
        wp_exchange_note(exchange, WP_BRIDGE_MALFORMED,
            "the URL has an unknown priority, which is paged as urgent; use lane=routine, urgent or stat");
        return "urgent";
    }
    return "";
}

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
